//! The k0s image whose pods share their binaries, which the manager chooses only for new and for restricted clusters (H-95).

use api::{HostedControlPlaneSpec, Image};
use k0s::Version;

use super::{Operator, Running};
use crate::observed::labels::ClusterMetadata;

pub use api::records::UNPACKED_IMAGE;

/// Annotation of a Cluster: the reference of the last unpacked image that could not be pulled. The official image takes
/// its place.
pub const MISSING_IMAGE: &str = "k0smotron.io/missing-k0s-image";

/// Earlier versions have their binaries at offsets that only k0s itself knows, so `images/k0s` cannot unpack them.
fn can_be_unpacked(version: &Version) -> bool {
    version.numbers() >= [1, 36, 0]
}

impl ClusterMetadata {
    /// The repository in [`UNPACKED_IMAGE`].
    pub(crate) fn unpacked_image(&self) -> Option<&str> {
        Some(Image::of(self.annotations.get(UNPACKED_IMAGE)?).name).filter(|name| !name.is_empty())
    }
}

/// The repository that a new or restricted cluster gets from the settings, until its annotation records it.
pub fn newly_chosen<'a>(
    metadata: &ClusterMetadata,
    spec: &HostedControlPlaneSpec,
    version: &Version,
    running: &Running<'_>,
    operator: &'a Operator,
) -> Option<&'a str> {
    let is_due = running.is_new || spec.is_restricted();
    let is_open = is_due && metadata.unpacked_image().is_none() && spec.own_image().is_none();
    operator.unpacked_k0s_image.as_deref().filter(|_| is_open && can_be_unpacked(version))
}

/// The repository of a cluster without `spec.image`; `None` means the official one, whose name is `official`.
pub fn repository<'a>(
    metadata: &ClusterMetadata,
    spec: &HostedControlPlaneSpec,
    (chosen, official): (Option<&'a str>, &str),
    runs: Option<Image<'a>>,
    (tag, version): (&str, &Version),
) -> Option<&'a str> {
    // Only the chosen image is known to have the launcher.
    let missing = metadata.annotations.get(MISSING_IMAGE).filter(|_| !spec.is_restricted());
    // Pods restart for another version anyway, and that one may have been published.
    let returns = missing.is_some() && runs.is_some_and(|it| it.name == official && it.tag != Some(tag));
    let name = chosen.filter(|_| returns || spec.is_restricted()).or(runs.map(|it| it.name)).or(chosen)?;
    let is_usable = can_be_unpacked(version) && missing != Some(&format!("{name}:{tag}"));
    (Some(name) != chosen || is_usable).then_some(name)
}
