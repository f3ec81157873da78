//! What a restore looks at. Nothing but caches is read unless one runs.

use api::K0sControlPlane;
use api::records::CLUSTER_ID;
use kube::ResourceExt as _;
use reconcile::Reconcile;
use workload::keys;

use super::misfit;
use super::stored::{Facts, Phase};
use crate::observed::Observed;
use crate::{ControlPlanes, resources};

pub async fn observe(
    controller: &ControlPlanes,
    reconcile: &Reconcile<K0sControlPlane>,
    observed: &Observed,
) -> anyhow::Result<Facts> {
    let (snapshots, object) = (&controller.snapshots, &*observed.object);
    let data_id =
        observed.cluster.as_ref().and_then(|it| it.annotations().get(CLUSTER_ID)).map(String::as_str);
    let mut facts =
        Facts { backup_ready: snapshots.backup_ready(object, data_id).await, ..Facts::of(object) };
    if observed.is_initialized() && (observed.workload.yes().is_none() || observed.joined().next().is_none())
    {
        facts.newest = snapshots.newest(observed.namespace(), observed.cluster_name()).await;
    }
    if let Some(name) = object.spec.snapshot_to_restore().filter(|_| observed.errors.is_empty()) {
        facts.named = snapshots.get(reconcile, name).await?;
        facts.passed_over = snapshots.passed_over(object).await;
        let stored = facts.named.as_ref().and_then(|it| it.spec.stored.as_ref());
        facts.has_original = stored.filter(|_| !observed.is_initialized()).is_some_and(|stored| {
            controller.clusters.all().iter().any(|it| it.annotation(CLUSTER_ID) == Some(&*stored.data_id))
        });
    }
    let Some(run) = &facts.record.run else { return Ok(facts) };
    facts.copy = snapshots.job(reconcile, &run.copy_job(object)).await?;
    facts.discard = snapshots.job(reconcile, &run.discard_job(object)).await?;
    if matches!(run.phase, Phase::Releasing | Phase::Founding) && !observed.machines.is_empty() {
        return Ok(facts);
    }
    if let Some(cluster) = &observed.cluster {
        let as_if_new = keys::DesiredKeys { in_use: false, ..resources::desired_keys(observed, cluster) };
        let action = keys::check(&keys::Purpose::ALL, &as_if_new, &observed.secrets, observed.now).action;
        facts.lacks_keys = matches!(action, Some(keys::Action::GenerateCas(_)));
    }
    let source = snapshots.open_keys(observed.namespace(), &run.snapshot).await?;
    match snapshots.image().await?.and(source) {
        Err(why) => facts.inaccessible = Some(why),
        Ok(source) => {
            facts.sealed = source.keyring.as_ref().map(|it| it.fact().clone());
            facts.misfit = misfit(observed, &source.stored)
                .or_else(|| keys::conflict(&source.keys, observed.cluster_name(), &observed.secrets));
            facts.inaccessible = snapshots.with_session(observed.namespace(), source.store).await.err();
            facts.lacks_session = facts.inaccessible.is_some();
        }
    }
    Ok(facts)
}
