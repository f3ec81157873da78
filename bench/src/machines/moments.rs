//! When a new cluster gets each of its members and Nodes, which shows where the time goes.

use std::time::Instant;

use anyhow::Result;
use kube::Client;

use super::{CONTROLLERS, MEMBERS, until_true};

/// What has happened, and the seconds until then.
pub type Moments = Vec<(String, f64)>;

/// Waits until all controllers vote and all Nodes are Ready. The API must answer already.
pub async fn until_complete(workload: &Client, began: Instant) -> Result<Moments> {
    let each = async |what: &str, path: &str, condition: &str, all: usize| {
        let mut moments = Moments::new();
        for count in 1..=all {
            until_true(workload, path, condition, count).await?;
            moments.push((format!("{what} {count} {condition}"), began.elapsed().as_secs_f64()));
        }
        anyhow::Ok(moments)
    };
    let (members, nodes) = tokio::try_join!(
        each("member", MEMBERS, "Joined", CONTROLLERS),
        each("Node", "/api/v1/nodes", "Ready", CONTROLLERS + 1)
    )?;
    Ok([members, nodes].concat())
}

/// The seconds until the last of them.
pub fn last(moments: &Moments) -> f64 {
    moments.iter().map(|(_, seconds)| *seconds).fold(0.0, f64::max)
}
