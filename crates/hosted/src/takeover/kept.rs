//! StatefulSets that still have Go's pod template, and the objects on which their pods depend (T-3).

use serde_json::{Value, json};
use takeover::hosted;

use crate::certificates::of_go;
use crate::observed::facts::{ConfigMapFact, Object, StatefulSetFact};
use crate::observed::go_template::{self, has_go_pods, is_in};
use crate::observed::{Observed, names};
use crate::resources::inventory::Part;
use crate::resources::template::{Template, stays};

/// Whether a part is left as Go has written it, given the templates of the control plane and of etcd.
pub fn is_frozen(observed: &Observed, part: Part, templates: [Option<&Template>; 2]) -> bool {
    let [control_plane, etcd] = templates.map(|template| template.is_some_and(stays));
    match part {
        // A container that restarted with our configuration would not find its database.
        Part::Config => has_go_pods(observed),
        Part::Monitoring | Part::MetricsClient | Part::Konnectivity | Part::EtcdClients => control_plane,
        Part::WorkerProxy => control_plane && of_go::proxy_lasts(observed),
        Part::Endpoint => control_plane && !is_missed(observed, &observed.names().endpoint()),
        Part::Telemetry => control_plane && !is_missed(observed, &observed.names().telemetry()),
        Part::NatsPeers => control_plane && observed.service(&observed.names().nats_peers()).is_some(),
        Part::EtcdPeers => etcd && observed.service(&observed.names().etcd_peers()).is_some(),
        _ => false,
    }
}

/// Whether the pods mount a ConfigMap that somebody has deleted.
fn is_missed(observed: &Observed, map: &str) -> bool {
    observed.absent.iter().any(|(_, name)| name == map)
        && observed.control_plane.as_ref().is_some_and(|set| set.fact.template.contains(&format!("{map:?}")))
}

/// The only changes of a kept StatefulSet, as a merge patch. An apply would replace Go's fields, which have the same
/// field manager as ours.
pub fn patch(set: &Object<StatefulSetFact>, replicas: i32) -> Option<Value> {
    let mut spec = Value::Null;
    if replicas != set.fact.replicas {
        spec["replicas"] = replicas.into();
    }
    // Only the manager deletes PVCs (H-74).
    if set.fact.deletes_claims || set.fact.go.as_ref().is_some_and(|go| go.deletes_when_scaled) {
        spec["persistentVolumeClaimRetentionPolicy"] =
            json!({"whenDeleted": "Retain", "whenScaled": "Retain"});
    }
    (!spec.is_null()).then(|| json!({"spec": spec}))
}

/// Whether Go's CronJob defragments etcd, so that we must not.
pub fn has_cron_job(observed: &Observed) -> bool {
    go_template::record(observed.etcd.as_ref()).is_some_and(|record| record.cron_job.is_some())
}

/// Whether Go's CronJob is to be deleted. It knows nothing of restarts, and our client Service would select its pods.
pub fn cron_job_ends(observed: &Observed) -> bool {
    let settings = go_template::record(observed.etcd.as_ref()).and_then(|record| record.cron_job);
    let zone = observed.spec.etcd().and_then(|etcd| etcd.defrag_job.as_ref()?.time_zone.as_ref());
    settings.is_some_and(|(schedule, rule)| {
        zone.is_some()
            || !observed.sets().all(is_in)
            || observed.spec.defragmentation() != Some((&schedule, &rule))
    })
}

/// The objects that only Go's pods have used, once the last of these is gone.
pub fn leftovers(observed: &Observed) -> Vec<&Object<ConfigMapFact>> {
    if observed.metadata.go.is_none() || has_go_pods(observed) {
        return Vec::new();
    }
    let names = hosted::leftovers(&observed.metadata.name).map(|name| names::label(&name));
    observed
        .config_maps
        .iter()
        .filter(|it| names.contains(&it.name) && !it.deleting && observed.metadata.controls(it))
        .collect()
}
