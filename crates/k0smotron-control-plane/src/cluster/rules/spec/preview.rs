//! The objects that follow from a spec, before any of them is written.

use cluster_api::ValidationError;
use kube::api::DynamicObject;
use serde_json::{Value, json};

use crate::cluster::model::observed::Observed;
use crate::cluster::model::wanted::Wanted;
use crate::cluster::objects::customise::{self, Customised};
use crate::cluster::objects::sample::{as_new, template, with_address};
use crate::cluster::objects::{
    config, control_plane, etcd, konnectivity, manifests, monitoring, nats, policies, routes, service,
};
use crate::cluster::rules::storage::volumes;

/// The objects with fields that come from the spec, after the changes of the user.
pub fn objects(seen: &Observed, wanted: &Wanted<'_>) -> Result<Vec<Customised>, ValidationError> {
    let pods = |target| as_new(template(wanted, target));
    let claims =
        volumes::live_or_new(seen, wanted, seen.control_plane.as_ref(), control_plane::claims(wanted));
    let mut all = vec![
        service::service(wanted),
        control_plane::stateful_set(
            wanted,
            wanted.spec.effective_replicas(),
            &claims,
            &pods(customise::CONTROL_PLANE),
        ),
    ];
    all.extend(routes::wanted_routes(wanted, &seen.routes, true).iter().map(|route| route.object(wanted)));
    all.extend(with_address(wanted, |discovered| policies::of_control_plane(wanted, discovered.ports)));
    // Of these objects only patches can be wrong.
    let mut constant = vec![manifests::telemetry(wanted)];
    if wanted.runs_etcd() {
        let claims = volumes::live_or_new(seen, wanted, seen.etcd.as_ref(), etcd::claims(wanted));
        let replicas = seen.etcd.as_ref().map_or(1, |set| set.fact.replicas);
        all.push(etcd::stateful_set(wanted, replicas, &claims, &pods(customise::ETCD)));
        constant.extend([etcd::peer_service(wanted), etcd::client_service(wanted)]);
        constant.extend(policies::budget_of_etcd(
            wanted,
            usize::try_from(wanted.spec.etcd_replicas()).unwrap_or_default(),
        ));
    }
    constant.extend(konnectivity::agents(wanted));
    constant.extend(policies::of_etcd(wanted));
    constant.extend(policies::budget_of_control_plane(wanted));
    constant.extend(wanted.runs_nats().then(|| nats::service(wanted)));
    with_address(wanted, |discovered| {
        constant.extend([
            config::config_map(wanted, discovered),
            manifests::endpoint(wanted, discovered.endpoint),
        ]);
        constant.extend(monitoring::config_map(wanted, discovered));
        config::config(wanted, discovered, None)
    })?;
    all.extend(constant.into_iter().filter(|object| customise::sources(wanted, object).is_some()));
    all.into_iter().map(|object| customise::apply(wanted, object)).collect()
}

/// A pod of a StatefulSet. Much is checked only when one is created, such as its priority class and Pod Security.
pub fn pod_of(set: &DynamicObject) -> Option<DynamicObject> {
    let mut pod = set.data.pointer("/spec/template")?.clone();
    let claims = set.data["spec"]["volumeClaimTemplates"].as_array().into_iter().flatten();
    let volume = |name: &Value| json!({"name": name, "persistentVolumeClaim": {"claimName": name}});
    pod.pointer_mut("/spec/volumes")?
        .as_array_mut()?
        .extend(claims.map(|claim| volume(&claim["metadata"]["name"])));
    let metadata = pod.get_mut("metadata")?.as_object_mut()?;
    metadata.insert("name".to_owned(), json!(format!("{}-0", set.metadata.name.as_ref()?)));
    metadata.insert("namespace".to_owned(), json!(set.metadata.namespace));
    (pod["apiVersion"], pod["kind"]) = (json!("v1"), json!("Pod"));
    serde_json::from_value(pod).ok()
}

/// What users should know about changes that are applied without an error: that they have no effect.
pub fn remarks(seen: &Observed, wanted: &Wanted<'_>) -> Vec<String> {
    if !wanted.spec.is_customised() {
        return Vec::new();
    }
    let all = objects(seen, wanted).unwrap_or_default();
    let mut remarks = Vec::new();
    for (index, patch) in wanted.spec.patches.iter().enumerate() {
        let target = (&*patch.target.kind, &*patch.target.component);
        if target != customise::ENTRYPOINT
            && all.iter().all(|one| customise::target(&one.object) != Some(target))
        {
            let (kind, component) = target;
            remarks.push(format!(
                "spec.patches[{index}] has no effect: there is no {kind} of component {component} to patch"
            ));
        }
    }
    for Customised { object, restored } in all.iter().filter(|one| !one.restored.is_empty()) {
        let sources = customise::sources(wanted, object).unwrap_or_default();
        remarks.push(format!("{sources} cannot change {}", restored.join(", ")));
    }
    remarks.dedup();
    remarks
}
