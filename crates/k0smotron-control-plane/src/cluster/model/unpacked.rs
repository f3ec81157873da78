//! The k0s image whose pods share their binaries, which the manager chooses only for new and for restricted clusters (H-95).

use api::{HostedControlPlaneSpec, Image};
use k0s::Version;

use super::facts::{PodFact, Seen};
use super::labels::Origin;
use super::wanted::{Operator, Running};

/// Annotation of a Cluster: the repository that was chosen when it was new. Unlike the StatefulSet, it is in every backup
/// and travels with a move.
pub const UNPACKED_IMAGE: &str = "k0smotron.io/unpacked-k0s-image";

/// Earlier versions have their binaries at offsets that only k0s itself knows, so `images/k0s` cannot unpack them.
fn can_be_unpacked(version: &Version) -> bool {
    version.numbers() >= [1, 36, 0]
}

impl Origin {
    /// The repository in [`UNPACKED_IMAGE`].
    pub(crate) fn unpacked_image(&self) -> Option<&str> {
        Some(Image::of(self.annotations.get(UNPACKED_IMAGE)?).name).filter(|name| !name.is_empty())
    }
}

/// The repository that a new or restricted cluster gets from the settings, until its annotation records it.
pub fn newly_chosen<'a>(
    origin: &Origin,
    spec: &HostedControlPlaneSpec,
    version: &Version,
    running: &Running<'_>,
    operator: &'a Operator,
) -> Option<&'a str> {
    let is_due = running.is_new || spec.is_restricted();
    let is_open = is_due && origin.unpacked_image().is_none() && spec.own_image().is_none();
    operator.unpacked_k0s_image.as_deref().filter(|_| is_open && can_be_unpacked(version))
}

/// The repository of a cluster without `spec.image`; `None` means the default one.
pub fn repository<'a>(chosen: Option<&'a str>, runs: Option<&'a str>, version: &Version) -> Option<&'a str> {
    runs.or(chosen).filter(|name| Some(*name) != chosen || can_be_unpacked(version))
}

/// What to append to the problem of a pod that cannot pull such an image. The kubelet names the image, but users did not
/// choose it.
pub fn remedy(origin: &Origin, pods: &[Seen<PodFact>]) -> &'static str {
    let is_unpacked = |pod: &PodFact| origin.unpacked_image() == Some(Image::of(&pod.image).name);
    if pods.iter().any(|pod| pod.fact.lacks_image() && is_unpacked(&pod.fact)) {
        "; the manager's --unpacked-k0s-image chose this repository: publish the tag there, or set spec.image (with \
         Cluster API, that of the K0smotronControlPlane) to docker.io/k0sproject/k0s or another mirror of the official image"
    } else {
        ""
    }
}
