//! The key Secret, and the keys of each controller. At rest only caches are read.

use api::K0sControlPlane;
use cluster_api::names::LABEL_CLUSTER_NAME;
use encryption::secret_name;
use reconcile::{Change, Key, Reads, Reconcile};
use workload::SecretFact;
use workload::keys::on_host::ENCRYPTION_KEYS;

use crate::ControlPlanes;
use crate::observed::Observed;

/// Follows the Machines, and precedes all that depends on the errors of the spec.
pub async fn observe(
    controller: &ControlPlanes,
    reconcile: &Reconcile<K0sControlPlane>,
    observed: &mut Observed,
) -> anyhow::Result<()> {
    if observed.cluster.is_none() {
        return Ok(());
    }
    let key = Key::new(observed.namespace(), secret_name(observed.cluster_name()));
    observed.keyring.secret = controller.secrets.get(&key);
    if observed.needs_keyring() || observed.keyring.ring().is_some() {
        if reconcile.reads == Reads::Live || observed.keyring.secret.is_none() {
            observed.keyring.secret = controller.secrets.get_live(&key).await?;
        }
        for machine in observed.machines.iter().filter(|it| !it.is_hand_made()) {
            let Some(name) = machine.object.data_secret_name() else { continue };
            let data = reconcile.get_here(&controller.secrets, name).await?;
            let fingerprint = data.as_ref().and_then(|it| it.annotation(ENCRYPTION_KEYS));
            observed
                .keyring
                .rendered
                .extend(fingerprint.map(|it| (machine.name().to_owned(), it.to_owned())));
        }
        observed.keyring.snapshot = controller.snapshots.pending(reconcile, observed.cluster_name()).await?;
        observed.keyring.progress = controller.rewrites.observe(&reconcile.key);
    }
    crate::encryption::validate(observed);
    Ok(())
}

/// Whether this is a key Secret, or bootstrap data with keys.
pub fn matters(change: &Change<SecretFact>) -> bool {
    change.entry().is_some_and(|it| {
        it.annotation(ENCRYPTION_KEYS).is_some()
            || it.label(LABEL_CLUSTER_NAME).is_some_and(|cluster| secret_name(cluster) == it.name())
    })
}
