//! PVCs say whose data they hold, and which versions and network it needs (H-166).

use api::records::{DATA_MARK, DataMark};
use k0s::{UpgradeFacts, Version};
use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use reconcile::{Effect, Guard, ObjectId};
use serde_json::json;

use super::{claims, copies};
use crate::desired::Desired;
use crate::observed::data_record::DataPhase;
use crate::observed::facts::{Object, PvcFact};
use crate::observed::{Observed, history};
use crate::resources::{etcd, owner_check};

/// The id by which pods know the cluster's volumes. The ConfigMap keeps it while the PVCs are lost, and comes first because a
/// PVC may have been copied from another cluster. The PVCs bring it to a cluster with another uid.
pub fn id(observed: &Observed) -> String {
    let of_map =
        observed.config_map(&observed.names().telemetry()).and_then(|map| DataMark::of(&map.annotations));
    of_map.or_else(|| Some(newest(observed)?.1)).map_or_else(|| observed.metadata.uid.clone(), |mark| mark.id)
}

/// The PVC whose data the latest versions have served. One that no replica has mounted since may have an older mark.
fn newest(observed: &Observed) -> Option<(&Object<PvcFact>, DataMark)> {
    let marked =
        claims::with_data(observed).filter_map(|claim| Some((claim, DataMark::of(&claim.annotations)?)));
    marked.max_by_key(|(_, mark)| (version(mark), mark.etcd))
}

fn version(mark: &DataMark) -> Option<Version> {
    mark.k0s.as_ref()?.parse().ok()
}

/// The writes that keep the marks current.
pub fn updates<Action>(observed: &Observed, desired: &Desired<'_>) -> Vec<Effect<Action>> {
    let members = observed.etcd_pods.iter().filter(|pod| pod.fact.ready_since.is_some());
    let (k0s, etcd) =
        (history::ready_versions(observed).max(), members.map(|pod| etcd::minor(&pod.fact.image)).max());
    if k0s.is_none() || (desired.runs_etcd() && etcd.is_none()) || observed.data_phase() != DataPhase::Serving
    {
        return Vec::new();
    }
    let mark =
        DataMark { k0s: k0s.map(|it| it.to_string()), etcd: etcd.flatten(), ..owner_check::mark(desired) };
    let own =
        claims::with_data(observed).filter(|claim| !claim.deleting && observed.metadata.has_labelled(claim));
    let outdated = own.filter(|claim| DataMark::of(&claim.annotations).as_ref() != Some(&mark));
    let patch = |claim: &Object<PvcFact>| Effect::Patch {
        what: ObjectId::of::<PersistentVolumeClaim>(&observed.metadata.namespace, &claim.name),
        guard: Guard::Uid(claim.uid.clone()),
        patch: json!({"metadata": {"annotations": {DATA_MARK: json!(mark).to_string()}}}),
    };
    outdated.map(patch).collect()
}

/// Why a cluster that has never served cannot start on the PVCs that it finds, and the remedy. Afterwards its status and
/// its StatefulSets tell the same.
pub fn misfit(observed: &Observed, desired: &Desired<'_>) -> Option<String> {
    if observed.status.version.is_some() || observed.ready() > 0 || copies::are_in_bucket(observed) {
        return None;
    }
    let (Object { name, .. }, mark) = newest(observed)?;
    if let Some(last) = version(&mark) {
        let allowed =
            observed.metadata.annotations.get(api::records::ALLOW_DOWNGRADE).and_then(|it| it.parse().ok());
        let ran = std::slice::from_ref(&last);
        let (target, allow_downgrade) = (&desired.version, allowed.as_ref());
        let facts = UpgradeFacts { running: ran, served: ran, target, allow_downgrade, kubelets: &[] };
        if k0s::judge_upgrade(&facts).is_err() {
            return Some(format!(
                "PVC {name} has data of k0s {last}, from which there is no upgrade to {target}; set spec.version to {last}"
            ));
        }
    }
    if let Some(((major, minor), to)) = mark.etcd.zip(etcd::minor(&desired.etcd_image))
        && ![(major, minor), (major, minor.saturating_add(1))].contains(&to)
    {
        return Some(format!(
            "PVC {name} has data of etcd {major}.{minor}, from which there is no upgrade to {}.{}; set \
             spec.storage.etcd.image to an image of {major}.{minor}",
            to.0, to.1
        ));
    }
    let settings = mark.network.missing_in(&desired.config)?;
    Some(format!("PVC {name} has data of another network; set {settings} in spec.k0sConfig.spec.network"))
}
