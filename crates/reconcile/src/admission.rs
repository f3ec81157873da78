//! Which of several pods a namespace admits. Only a dry run can tell, because any webhook may have a say.

use kube::api::{ApiResource, DynamicObject, PostParams};
use kube::{Api, Client};
use serde_json::{Value, json};

use crate::redact;

/// The pods that a controller with this API version, kind and name would create from these templates.
pub fn pods_of((api_version, kind): (&str, &str), name: &str, templates: &[Value]) -> Vec<Value> {
    // Policies often refuse pods without a controller.
    let owner =
        json!({"apiVersion": api_version, "kind": kind, "name": name, "uid": "dry-run", "controller": true});
    let pod = |mut pod: Value| {
        (pod["metadata"]["name"], pod["metadata"]["ownerReferences"]) =
            (json!(format!("{name}-0")), json!([owner]));
        pod
    };
    templates.iter().cloned().map(pod).collect()
}

/// The index of the first pod that is admitted. If none is, that of the most promising one, with its refusal.
///
/// A policy may treat a controller's pod differently from the caller's, so a refusal is no proof.
pub async fn first_admitted(client: &Client, namespace: &str, pods: &[Value]) -> (usize, Option<String>) {
    let mut refusals = Vec::new();
    for (index, pod) in pods.iter().enumerate() {
        let Some(why) = refusal(client, namespace, pod.clone()).await else { return (index, None) };
        refusals.push(why);
    }
    // Quotas are checked last, and get room again. Other refusals that the last pod shares are not about resources.
    let index = refusals.iter().position(|why| why.contains("exceeded quota"));
    let index =
        index.or_else(|| refusals.iter().position(|why| Some(why) == refusals.last())).unwrap_or_default();
    (index, refusals.into_iter().nth(index))
}

/// A dry run that gets no answer, or that the caller may not make, holds up nothing.
async fn refusal(client: &Client, namespace: &str, pod: Value) -> Option<String> {
    let resource = ApiResource::erase::<k8s_openapi::api::core::v1::Pod>(&());
    let pods = Api::<DynamicObject>::namespaced_with(client.clone(), namespace, &resource);
    let dry_run = PostParams { dry_run: true, ..PostParams::default() };
    let Err(kube::Error::Api(status)) = pods.create(&dry_run, &serde_json::from_value(pod).ok()?).await
    else {
        return None;
    };
    let is_about_pod =
        [400, 403, 422].contains(&status.code) && !status.message.contains("cannot create resource");
    let why = status.message.split_once(" is forbidden: ").map_or(&*status.message, |(_, why)| why);
    is_about_pod.then(|| cluster_api::shortened(&redact(why, &[]), 600))
}
