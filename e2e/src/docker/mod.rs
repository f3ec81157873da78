//! Cluster API's Docker provider on a real Docker engine, with locally built images.

pub mod conformance;
mod engine;
mod images;
mod provider;

use anyhow::Result;
pub use engine::Engine;
pub use images::NODE as NODE_IMAGE;

use crate::bed::Bed;
use crate::k0s::K0s;

/// Starts an engine and installs the provider. Nodes have the test bed's k0s, and can also run the pods of `other`.
pub async fn up(bed: &Bed, other: Option<&K0s>) -> Result<Engine> {
    let engine = Engine::attach_or_start(bed).await?;
    images::load(&engine, &bed.k0s, other).await?;
    provider::install(&bed.cluster, &engine).await?;
    Ok(engine)
}
