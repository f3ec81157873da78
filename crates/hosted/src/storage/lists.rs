//! Complete lists where several API servers can run on kine (H-150, H-151).

use cluster_api::ValidationError;
use hosted_storage::{Source, Storage};

use crate::observed::Observed;
use crate::resources::nats;

/// Whether new pods run without the watch cache. On a database server even a single pod does, because a surge or an
/// autoscaler adds a second one without restarting it.
pub fn need_the_database(observed: &Observed) -> bool {
    match observed.storage() {
        Storage::Server | Storage::Unknown => true,
        Storage::EmbeddedNats => observed.spec.effective_replicas() > 1,
        Storage::ManagedEtcd | Storage::ExternalEtcd(_) | Storage::InPod { .. } => false,
    }
}

/// Refuses several replicas on NATS, unless the cluster has data or its creation has begun.
pub fn error(observed: &Observed) -> Option<ValidationError> {
    let replicas = observed.spec.effective_replicas();
    let is_on_nats = observed.storage().runs_nats() || matches!(observed.source, Source::Nats(_));
    let has_begun = || {
        nats::secret_name(&observed.spec, &observed.metadata.name)
            .is_some_and(|it| observed.secret(&it).is_some())
    };
    (is_on_nats && replicas > 1 && observed.is_new() && !has_begun())
        .then(|| ValidationError::new("spec.replicas", replicas, k0s::NATS_NEEDS_ONE_REPLICA))
}
