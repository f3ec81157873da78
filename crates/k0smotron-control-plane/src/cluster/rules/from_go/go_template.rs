//! StatefulSets that still have Go's pod template, and the objects on which their pods depend (T-3).

use kube::ResourceExt as _;
use kube::api::DynamicObject;
use serde_json::{Value, json};
use takeover::hosted::{self, KEPT, TAKEN_OVER};

use super::{keys, recognition};
use crate::cluster::model::facts::{ConfigMapFact, Object, StatefulSetFact};
use crate::cluster::model::names;
use crate::cluster::model::observed::Observed;
use crate::cluster::objects::inventory::Part;
use crate::cluster::objects::template::{LAYOUT, Template};

/// Whether a StatefulSet keeps Go's template.
pub fn is_in(set: &Object<StatefulSetFact>) -> bool {
    set.annotation(LAYOUT) == Some(KEPT)
}

/// Whether it still does with this template.
pub fn stays(template: &Template) -> bool {
    template.annotations.get(LAYOUT).is_some_and(|layout| layout == KEPT)
}

/// Whether that of the control plane does. Its Cluster then gets no annotation, because Go would copy it to the pod
/// template if it came back.
pub fn is_in_control_plane(observed: &Observed) -> bool {
    observed.control_plane.as_ref().is_some_and(is_in)
}

/// Whether that of etcd does.
pub fn is_in_etcd(observed: &Observed) -> bool {
    observed.etcd.as_ref().is_some_and(is_in)
}

/// Whether a control plane pod has Go's template, or may get it.
pub fn has_go_pods(observed: &Observed) -> bool {
    let has_go_template =
        |set: &Object<StatefulSetFact>| set.fact.go.as_ref().is_some_and(|go| go.has_go_template);
    observed.metadata.go.is_some()
        && (observed.control_plane.as_ref().is_some_and(|set| is_in(set) || has_go_template(set))
            || observed.pods.iter().any(|pod| pod.fact.config.is_none()))
}

/// Whether a part is left as Go has written it, given the templates of the control plane and of etcd.
pub fn is_frozen(observed: &Observed, part: Part, templates: [Option<&Template>; 2]) -> bool {
    let [control_plane, etcd] = templates.map(|template| template.is_some_and(stays));
    match part {
        // A container that restarted with our configuration would not find its database.
        Part::Config => has_go_pods(observed),
        Part::Monitoring | Part::MetricsClient | Part::Konnectivity | Part::EtcdClients => control_plane,
        Part::WorkerProxy => control_plane && keys::proxy_lasts(observed),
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

/// Gives a generated StatefulSet what stays for ever of the one that was taken over.
pub fn inherit(live: Option<&Object<StatefulSetFact>>, mut set: DynamicObject) -> DynamicObject {
    if let Some((go, record)) = live.and_then(|live| live.fact.go.as_ref().zip(live.annotation(TAKEN_OVER))) {
        set.data["spec"]["serviceName"] = json!(go.service_name);
        set.data["spec"]["podManagementPolicy"] = json!(go.pod_management);
        set.annotations_mut().insert(TAKEN_OVER.to_owned(), record.to_owned());
    }
    set
}

/// Whether Go's CronJob defragments etcd, so that we must not.
pub fn has_cron_job(observed: &Observed) -> bool {
    recognition::record(observed.etcd.as_ref()).is_some_and(|record| record.cron_job.is_some())
}

/// Whether that ends now. It knows nothing of restarts, and our client Service would select its pods.
pub fn cron_job_ends(observed: &Observed) -> bool {
    let settings = recognition::record(observed.etcd.as_ref()).and_then(|record| record.cron_job);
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
