//! Withholds the metrics API while nothing can serve it (H-171).
//!
//! Kubernetes deletes no namespace while a registered API does not answer, and k0s registers metrics-server whether it has a
//! Node or not. k0s creates the APIService again at each start, but not when a Node joins. So a ConfigMap keeps it meanwhile.

use std::convert::Infallible;
use std::time::Duration;

use futures::StreamExt as _;
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::apps::v1::Deployment;
use k8s_openapi::api::core::v1::{ConfigMap, Node};
use k8s_openapi::kube_aggregator::pkg::apis::apiregistration::v1::APIService;
use kube::api::{DeleteParams, ListParams, ObjectMeta, Patch, PatchParams, PostParams, WatchParams};
use kube::{Api, Client, ResourceExt as _};
use reconcile::clock;
use serde_json::json;
use tokio::time::timeout;
use workload::KUBE_SYSTEM;

const API_SERVICE: &str = "v1beta1.metrics.k8s.io";
const SERVER: &str = "metrics-server";
const CONFIG_MAP: &str = "k0smotron-withheld-metrics-api";
const KEY: &str = "apiService";
/// k0s registers the API ten seconds after its start, and later on a busy node.
const AFTER_START: SignedDuration = SignedDuration::from_mins(2);
const TIMEOUT: Duration = Duration::from_secs(5);

/// What a task remembers from one round to the next.
#[derive(Default)]
pub(super) struct Guard {
    /// The last start or change after which k0s was expected to register the API.
    start: Option<Timestamp>,
    /// The connection on which that is awaited, and until when.
    awaited: Option<(Client, Timestamp)>,
}

impl Guard {
    /// `start` is the time of a change that is still on trial.
    pub async fn check(&mut self, client: &Client, start: Option<Timestamp>, now: Timestamp) {
        if start > self.start {
            (self.start, self.awaited) = (start, Some((client.clone(), now + AFTER_START)));
        }
        let settled = timeout(TIMEOUT, Box::pin(settle(client))).await;
        if let Ok(Err(error)) = &settled {
            tracing::info!(%error, "cannot withhold the metrics API of a cluster, or give it back");
        }
        let was_registered = matches!(settled, Ok(Ok(true)));
        self.awaited.take_if(|(_, until)| was_registered || *until < now);
    }

    /// Acts between two rounds, as soon as k0s registers the API. Otherwise it would stall deletions for up to a minute.
    pub async fn between_rounds(&mut self) -> Infallible {
        while let Some((client, _)) = self.awaited.clone().filter(|(_, until)| clock::now() < *until) {
            let only = WatchParams::default().fields(&format!("metadata.name={API_SERVICE}"));
            let first_event = async {
                Api::<APIService>::all(client.clone()).watch(&only, "0").await.ok()?.boxed().next().await
            };
            if timeout(TIMEOUT * 4, Box::pin(first_event)).await.is_ok() {
                self.check(&client, None, clock::now()).await;
                clock::sleep(Duration::from_secs(1)).await;
            }
        }
        self.awaited = None;
        std::future::pending().await
    }
}

/// Whether the API should be registered. One that has worked stays while the cluster has Nodes, so that a cluster in use
/// never needs the manager to get it back.
fn is_due(is_registered: bool, has_nodes: bool, server: Option<&Deployment>) -> bool {
    let Some(status) = server.and_then(|it| it.status.as_ref()).filter(|_| has_nodes) else { return false };
    let has_worked =
        status.conditions.iter().flatten().any(|it| it.reason.as_deref() == Some("NewReplicaSetAvailable"));
    status.ready_replicas > Some(0) || (is_registered && has_worked)
}

/// Whether the APIService is the one of k0s, and does not answer.
fn stalls_deletions(service: &APIService) -> bool {
    let mut conditions = service.status.iter().flat_map(|it| it.conditions.iter().flatten());
    // The label stays when a user applies the APIService of another server over it.
    let server = service.spec.as_ref().and_then(|it| it.service.as_ref());
    service.labels().get("k0s.k0sproject.io/stack").is_some_and(|it| it == "metricserver")
        && server.is_some_and(|it| {
            it.namespace.as_deref() == Some(KUBE_SYSTEM) && it.name.as_deref() == Some(SERVER)
        })
        && !conditions.any(|it| it.type_ == "Available" && it.status == "True")
}

/// Withholds the API or gives it back, and returns whether it was registered before.
async fn settle(client: &Client) -> kube::Result<bool> {
    let services = Api::<APIService>::all(client.clone());
    let config_maps = Api::<ConfigMap>::namespaced(client.clone(), KUBE_SYSTEM);
    let registered = services.get_opt(API_SERVICE).await?;
    if registered.as_ref().is_some_and(|it| !stalls_deletions(it)) {
        return Ok(true);
    }
    let nodes = Api::<Node>::all(client.clone()).list_metadata(&ListParams::default().limit(1)).await?;
    let server = Api::<Deployment>::namespaced(client.clone(), KUBE_SYSTEM).get_opt(SERVER).await?;
    match (&registered, is_due(registered.is_some(), !nodes.items.is_empty(), server.as_ref())) {
        (Some(service), false) => {
            let data = json!({KEY: json!(as_manifest(service.clone())).to_string()});
            let kept = Patch::Apply(
                json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": CONFIG_MAP}, "data": data}),
            );
            config_maps.patch(CONFIG_MAP, &PatchParams::apply("k0smotron").force(), &kept).await?;
            services.delete(API_SERVICE, &DeleteParams::default()).await?;
        }
        (None, true) => {
            let kept = config_maps.get_opt(CONFIG_MAP).await?;
            if let Some(service) = kept.and_then(|it| serde_json::from_str(it.data?.get(KEY)?).ok()) {
                services.create(&PostParams::default(), &as_manifest(service)).await?;
                config_maps.delete(CONFIG_MAP, &DeleteParams::default()).await?;
            }
        }
        _ => {}
    }
    Ok(registered.is_some())
}

/// k0s knows its object by the labels and annotations. The name is fixed, so that the ConfigMap can register no other API.
fn as_manifest(APIService { metadata, spec, .. }: APIService) -> APIService {
    let ObjectMeta { labels, annotations, .. } = metadata;
    let metadata =
        ObjectMeta { name: Some(API_SERVICE.to_owned()), labels, annotations, ..ObjectMeta::default() };
    APIService { metadata, spec, status: None }
}

#[cfg(test)]
mod tests {
    use serde_json::from_value;

    use super::*;

    #[test]
    fn h171_the_api_is_withheld_until_its_server_is_ready_and_after_the_last_node() {
        let (starting, worked) = ("ReplicaSetUpdated", "NewReplicaSetAvailable");
        for (is_registered, has_nodes, ready, progress, expected) in [
            (true, false, 0, starting, false),
            (true, true, 0, starting, false),
            (false, true, 1, worked, true),
            (true, true, 0, worked, true),
            (true, false, 1, worked, false),
            (false, true, 0, worked, false),
        ] {
            let conditions = json!([{"type": "Progressing", "status": "True", "reason": progress}]);
            let server =
                from_value(json!({"status": {"readyReplicas": ready, "conditions": conditions}})).unwrap();
            let case = (is_registered, has_nodes, ready, progress);
            assert_eq!(is_due(is_registered, has_nodes, Some(&server)), expected, "{case:?}");
        }
        assert!(!is_due(true, true, None), "k0s creates the Deployment last");
    }

    #[test]
    fn h171_an_api_that_answers_or_that_a_user_has_registered_is_left_alone() {
        let stalls = |stack: &str, namespace: &str, available: &str| {
            let status = json!({"conditions": [{"type": "Available", "status": available}]});
            let spec = json!({"service": {"namespace": namespace, "name": SERVER}});
            let metadata = json!({"labels": {"k0s.k0sproject.io/stack": stack}});
            stalls_deletions(
                &from_value(json!({"metadata": metadata, "spec": spec, "status": status})).unwrap(),
            )
        };
        assert!(stalls("metricserver", KUBE_SYSTEM, "False"));
        assert!(!stalls("metricserver", KUBE_SYSTEM, "True"));
        assert!(!stalls("own", KUBE_SYSTEM, "False") && !stalls("metricserver", "monitoring", "False"));
    }
}
