//! Which Snapshot is to be restored, and whether it fits (H-90).

use api::Image;
use api::backup::REINITIALIZE;
use api::hosted::CertificateType;
use api::snapshot::{Database, Stored};
use hosted_storage::Location;

use crate::desired::Desired;
use crate::observed::Observed;
use crate::observed::data_record::{DataPhase, DataRecord};
use crate::observed::facts::{Object, StatefulSetFact};
use crate::preflight::keys;
use crate::resources::etcd::minor;
use crate::rollout::upgrade;
use crate::storage::{claims, copies, database_in_pod, space};
use crate::{certificates, hibernation};

/// Whether this is a new cluster that must start from its Snapshot.
pub fn is_for_new_cluster(observed: &Observed) -> bool {
    observed.spec.snapshot_to_restore().is_some()
        && !observed.has_run()
        && observed.etcd.is_none()
        && !claims::bring_a_database(observed)
}

/// Whether no API server may run, whatever `spec.hibernate` says.
pub fn keeps_down(observed: &Observed) -> bool {
    !matches!(observed.data_phase(), DataPhase::Serving | DataPhase::Starting) || is_for_new_cluster(observed)
}

/// The value that confirms the next restore, and that tells its objects from those of others.
pub fn confirmation(observed: &Observed, snapshot: &str) -> String {
    let restores = observed
        .data_record()
        .map_or_else(|| DataRecord::first(&observed.metadata).restores, |it| it.restores);
    api::restore::confirmation(&observed.metadata.uid, snapshot, restores)
}

/// The value that confirms it as a copy beside its original. The other one keeps the original's identity.
pub fn confirmation_of_copy(observed: &Observed, snapshot: &str) -> String {
    confirmation(observed, &format!("a copy of {snapshot}"))
}

fn is_confirmed_as_copy(observed: &Observed, snapshot: &str) -> bool {
    observed.metadata.annotations.get(REINITIALIZE) == Some(&confirmation_of_copy(observed, snapshot))
}

/// Whether the cluster gets the data of this Snapshot, but not its CAs (H-170).
pub fn is_copy(observed: &Observed, snapshot: &str) -> bool {
    let original = observed.data_record().and_then(|it| it.copy_of.as_ref());
    is_confirmed_as_copy(observed, snapshot)
        || observed.stored(snapshot).is_some_and(|it| Some(&it.data_id) == original)
}

/// The Snapshot in the spec, if it has its confirmation or needs none.
pub fn confirmed(observed: &Observed) -> Option<&str> {
    observed.spec.snapshot_to_restore().filter(|snapshot| {
        (is_for_new_cluster(observed) && !observed.restore.has_twin)
            || observed.metadata.annotations.get(REINITIALIZE) == Some(&confirmation(observed, snapshot))
            || is_confirmed_as_copy(observed, snapshot)
    })
}

/// Whether a cluster may have the data of a Snapshot. The id of its data is not known if its hosting cluster has not
/// answered since the manager started. That id is its uid, unless a restore or a move has brought the data.
pub fn may_have_data_of(
    cluster: &api::HostedCluster,
    data_id: Option<&str>,
    snapshot: &api::Snapshot,
) -> bool {
    let (own, theirs) = (&cluster.metadata, snapshot.spec.stored.as_ref().map(|it| &*it.data_id));
    let is_named = own.namespace == snapshot.metadata.namespace
        && own.name.as_ref() == Some(&snapshot.spec.cluster_name);
    data_id.or(own.uid.as_deref()) == theirs || (data_id.is_none() && is_named)
}

/// The Snapshot to restore now.
pub fn target(observed: &Observed) -> Option<&str> {
    let record = observed.data_record();
    if observed.data_phase() == DataPhase::Replacing {
        return confirmed(observed).or(record?.snapshot.as_deref());
    }
    let after_move = || record?.final_snapshot.as_deref().filter(|_| copies::are_in_bucket(observed));
    confirmed(observed).or_else(after_move).filter(|_| !hibernation::is_desired(observed))
}

/// The database, or why no Snapshot can be restored into it.
pub fn database(observed: &Observed) -> Result<Database, &'static str> {
    if database_in_pod::is_on_another_volume(observed) {
        return Err(
            "a mount at /var/lib/k0s/db would hide the restored database; restore it into a new cluster without that mount",
        );
    }
    observed.spec.backup_source().ok().filter(|_| observed.storage().location() == Location::Claims).ok_or(
        "a restore needs etcd, or sqlite with spec.persistence.type pvc; restore it into a new cluster of that kind",
    )
}

/// The version of k0s and the image of etcd with which the pods would start.
pub fn versions(observed: &Observed, desired: &Desired<'_>) -> (k0s::Version, String) {
    let image = |set: &Option<Object<StatefulSetFact>>| set.as_ref().and_then(|set| set.fact.image());
    let (k0s, etcd) = (image(&observed.control_plane), image(&observed.etcd));
    let goes_back = target(observed).is_some_and(|name| upgrade::is_way_back(observed, desired, name));
    let stay = !goes_back && upgrade::blocked(observed, desired).is_some();
    let version = k0s.filter(|_| stay).and_then(|image| Image::of(&image).k0s_version());
    (
        version.unwrap_or_else(|| desired.version.clone()),
        etcd.filter(|_| stay).unwrap_or_else(|| desired.etcd_image.clone()),
    )
}

/// The CAs that must come from the Snapshot, or be generated for a copy.
pub fn missing_keys(observed: &Observed, desired: &Desired<'_>) -> Vec<CertificateType> {
    desired
        .storage
        .cas()
        .into_iter()
        .filter(|ca| observed.secret(&desired.certificate_secret(*ca)).is_none())
        .collect()
}

/// Checks all that needs no Job. The error names cause and remedy.
pub fn fit(observed: &Observed, desired: &Desired<'_>, stored: &Stored, is_copy: bool) -> Result<(), String> {
    let (version, etcd_image) = versions(observed, desired);
    if let Some(why) = stored.misfit(database(observed)?, &version, minor(&etcd_image)) {
        return Err(why);
    }
    if let Some(settings) = stored.network.as_ref().and_then(|it| it.missing_in(&desired.config)) {
        return Err(format!(
            "it was taken with another network; restore it into a new cluster with {settings} in \
             spec.k0sConfig.spec.network"
        ));
    }
    if let Some(why) = stored.exceeds_quota(space::own_quota(observed), "spec.storage.etcd.args") {
        return Err(why);
    }
    if desired.runs_etcd() && stored.etcd_prefix.is_none() {
        return Err(
            "it was taken from a control plane on machines; restore it into a K0sControlPlane".to_owned()
        );
    }
    let keys = observed.restore.keys.as_ref().ok_or("it has not been opened yet")?.as_ref()?;
    let (generation, sealed) = (keys::generation(observed), observed.restore.keyring.as_ref());
    if let Some(why) = encryption::misfit(&observed.metadata.name, generation, keys::found(observed), sealed)
    {
        return Err(why);
    }
    for ca in desired.storage.cas() {
        let (name, theirs) = (desired.certificate_secret(ca), keys.get(ca.as_str()));
        match observed.secret(&name) {
            Some(ours) if is_copy && theirs.is_some() && ours.fact.certificate.as_ref() == theirs => {
                let action = if certificates::is_named(desired, ca) {
                    "remove it from spec.certificateRefs, or name a Secret with new keys there"
                } else {
                    "delete it, or give the copy another name"
                };
                return Err(format!(
                    "Secret {name} has a key of the original, which a copy must not share; {action}"
                ));
            }
            None if is_copy && certificates::is_named(desired, ca) => {
                return Err(format!("Secret {name} does not exist; create it with new keys"));
            }
            _ if is_copy => {}
            Some(ours) if theirs.is_some() && ours.fact.certificate.as_ref() != theirs => {
                return Err(workload::keys::other_keys(&name));
            }
            None if theirs.is_none() || certificates::is_named(desired, ca) => {
                return Err(format!(
                    "Secret {name} does not exist; create it with the keys of the original cluster"
                ));
            }
            _ => {}
        }
    }
    // A pod template that is held back would keep its prefix.
    let other_prefix = stored.etcd_prefix.as_ref().filter(|it| *it != observed.metadata.etcd_prefix());
    match other_prefix.filter(|_| observed.control_plane.is_some()) {
        Some(other) => Err(format!("it holds the data of cluster {other}; restore it into a new cluster")),
        None => Ok(()),
    }
}
