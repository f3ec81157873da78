//! The requests of the checks. No answer is an observation.

use std::time::Duration;

use jiff::Timestamp;
use k8s_openapi::api::core::v1::Pod;
use kube::api::LogParams;
use kube::{Api, Client};
use serde_json::Value;

use crate::{Acceptance, Answer, Component};

/// The time limit for a request, including its connection.
const TIMEOUT: Duration = Duration::from_secs(5);

/// The body of an answer or the message of an error; `None` if there is no answer in time.
async fn get_text(client: &Client, path: &str) -> Option<Result<String, String>> {
    get_within(TIMEOUT, client, path).await
}

/// Like `get_text`, with another time limit.
pub(super) async fn get_within(
    limit: Duration,
    client: &Client,
    path: &str,
) -> Option<Result<String, String>> {
    let request = http::Request::get(path).body(Vec::new()).ok()?;
    match tokio::time::timeout(limit, Box::pin(client.request_text(request))).await.ok()? {
        Ok(text) => Some(Ok(text)),
        Err(kube::Error::Api(status)) => Some(Err(status.message)),
        Err(_) => None,
    }
}

pub(super) async fn get(client: &Client, path: &str) -> Option<Value> {
    serde_json::from_str(&get_text(client, path).await?.ok()?).ok()
}

pub(super) fn list(value: &Value) -> impl Iterator<Item = &Value> + Clone {
    value.as_array().into_iter().flatten()
}

pub(super) fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

/// What an API server finds when it probes the components on its own host. The kind is deprecated, so it may not be served.
pub(super) async fn components(client: &Client) -> Option<Answer> {
    let body = get_text(client, "/api/v1/componentstatuses").await?;
    Some(body.ok().and_then(|text| serde_json::from_str(&text).ok()).map_or_default(|list| answer_in(&list)))
}

fn answer_in(statuses: &Value) -> Answer {
    let all = list(&statuses["items"]).map(|item| (text(&item["metadata"]["name"]), &item["conditions"][0]));
    if all.clone().any(|(name, condition)| name.starts_with("etcd-") && condition["status"] != "True") {
        return Answer::new();
    }
    let verdict = |component: Component| {
        let (_, condition) =
            all.clone().find(|(name, _)| component.binary().strip_prefix("kube-") == Some(name))?;
        // Other errors mean that the probe is refused or that the host is slow.
        let is_down = ["connection refused", "statuscode: 500"]
            .iter()
            .any(|it| text(&condition["message"]).contains(it));
        (is_down || condition["status"] == "True").then_some((component, !is_down))
    };
    Component::ALL.into_iter().filter_map(verdict).collect()
}

/// What k0s has said about the present version of its ClusterConfig.
pub(super) async fn acceptance(client: &Client) -> Option<Acceptance> {
    let config =
        get(client, "/apis/k0s.k0sproject.io/v1beta1/namespaces/kube-system/clusterconfigs/k0s").await?;
    let version: u64 = text(&config["metadata"]["resourceVersion"]).parse().ok()?;
    let fields = format!("involvedObject.kind%3DClusterConfig,involvedObject.resourceVersion%3D{version}");
    acceptance_in(
        &get(client, &format!("/api/v1/namespaces/kube-system/events?limit=50&fieldSelector={fields}"))
            .await?,
    )
}

fn acceptance_in(events: &Value) -> Option<Acceptance> {
    /// k0s also reports passing errors of its components, which do not concern the configuration.
    const REJECTIONS: [&str; 3] = ["failed to validate", "worker profile", "cannot change CNI provider"];
    let events = list(&events["items"]);
    let second = |event: &Value| text(&event["lastTimestamp"]).parse().map_or(0, Timestamp::as_second);
    // Each controller reports when it starts, and earlier reports may be those of another version.
    let newest = events.clone().map(second).max()?;
    let failures =
        events.filter(|event| event["reason"] == "FailedReconciling" && second(event) > newest - 10);
    let rejection =
        failures.map(|it| text(&it["message"])).find(|it| REJECTIONS.iter().any(|mark| it.contains(mark)));
    let cause = |message: &str| {
        workload::one_line(message.trim_start_matches("failed to validate cluster configuration: "))
    };
    Some(rejection.map_or(Acceptance::Applied, |message| Acceptance::Ignored(cause(message))))
}

/// The end of the log of k0s in a pod. A component that refuses a flag prints some 500 lines of help first.
pub(super) async fn log(client: &Client, namespace: &str, pod: &str) -> Option<String> {
    let end = LogParams {
        container: Some("controller".to_owned()),
        tail_lines: Some(2000),
        limit_bytes: Some(1 << 20),
        ..LogParams::default()
    };
    let pods = Api::<Pod>::namespaced(client.clone(), namespace);
    tokio::time::timeout(TIMEOUT, Box::pin(pods.logs(pod, &end))).await.ok()?.ok()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn h_105_only_a_closed_port_or_a_failed_check_beside_a_working_database_counts_as_down() {
        let answer = |scheduler: &str, etcd: &str| {
            let item = |name, message: &str| {
                let status = if message == "ok" { "True" } else { "False" };
                json!({"metadata": {"name": name}, "conditions": [{"status": status, "message": message}]})
            };
            let items =
                [item("scheduler", scheduler), item("controller-manager", "ok"), item("etcd-0", etcd)];
            answer_in(&json!({"items": items})).get(&Component::Scheduler).copied()
        };
        let closed =
            "Get \"https://127.0.0.1:10259/healthz\": dial tcp 127.0.0.1:10259: connect: connection refused";
        assert_eq!([answer("ok", "ok"), answer(closed, "ok")], [Some(true), Some(false)]);
        assert_eq!(
            [answer(closed, ""), answer("HTTP probe failed with statuscode: 403", "ok")],
            [None, None]
        );
    }

    #[test]
    fn a_passing_error_of_k0s_is_no_rejection() {
        let of = |message: &str| {
            acceptance_in(&json!({"items": [{"reason": "FailedReconciling", "message": message}]}))
        };
        assert_eq!(of("stopped concurrently"), Some(Acceptance::Applied));
        let invalid = of("failed to validate cluster configuration: spec: a\nspec: b");
        assert_eq!(invalid, Some(Acceptance::Ignored("spec: a spec: b".to_owned())));
        assert_eq!(acceptance_in(&json!({"items": []})), None);
        let outdated = json!({"items": [
            {"reason": "SuccessfulReconcile", "lastTimestamp": "2026-01-01T00:01:00Z"},
            {"reason": "FailedReconciling", "message": "failed to validate", "lastTimestamp": "2026-01-01T00:00:00Z"},
        ]});
        assert_eq!(acceptance_in(&outdated), Some(Acceptance::Applied));
    }
}
