//! A spare is an ordinary Cluster with a time to live and a few labels. Its state only moves forward, from preparing to free
//! to taken, and each write tests the state that it expects. So no cluster is used twice.

use std::time::Duration;

use anyhow::{Context as _, Result};
use api::HostedCluster;
use api::reasons::cluster::available;
use api::time_to_live::{self, DELETE_AFTER};
use jiff::Timestamp;
use jiff::fmt::rfc2822::DateTimeParser;
use kube::Resource as _;
use kube::api::{ListParams, Patch, PatchParams};
use kube::core::Request;
use serde_json::{Value, from_value, json};

use super::fingerprint::Fingerprint;
use crate::management::{Management, kind};
use crate::object::{containers, is_deleting, is_true, items, label, name, text, uid};
use crate::up::extend::Age;
use crate::up::{in_seconds, patiently};

/// Label of a spare cluster: [`PREPARING`], [`FREE`] or `taken`.
pub const STATE: &str = "k0smotron.io/spare";
pub const PREPARING: &str = "preparing";
pub const FREE: &str = "free";
pub const TAKEN: &str = "taken";
/// Label of a spare cluster: the digest of the recipe.
pub const RECIPE: &str = "k0smotron.io/recipe";
/// Annotation of a spare cluster: the [`Fingerprint`].
const PARTS: &str = "k0smotron.io/recipe-parts";
/// Annotation of a spare cluster: the digest of its pods and their restarts, from before it was prepared.
const PODS: &str = "k0smotron.io/spare-pods";
/// Annotation of a spare cluster: the random ID of the keeper that has made it, or of whoever has taken it.
const HOLDER: &str = "k0smotron.io/claimed-by";

pub struct Spare {
    pub hosted: Value,
    /// By the clock of the API server, from which the time to live counts.
    pub age: Age,
}

/// An ID for [`HOLDER`].
pub fn new_holder() -> String {
    format!("{:016x}", reconcile::clock::seed())
}

/// Makes the manifest of a cluster that of a spare.
pub fn mark(manifest: &mut Value, fingerprint: &Fingerprint, keeper: &str) {
    let annotations = json!({PARTS: json!(fingerprint).to_string(), HOLDER: keeper});
    let labels = json!({STATE: PREPARING, RECIPE: fingerprint.label()});
    k0s::merge(&mut manifest["metadata"], json!({"labels": labels, "annotations": annotations}));
}

/// The spares with these labels that are not being deleted, the oldest first.
pub async fn list(management: &Management, labels: &str) -> Result<Vec<Spare>> {
    let path = HostedCluster::url_path(&(), Some(&management.namespace));
    let request = Request::new(path).list(&ListParams::default().labels(labels))?;
    let answer = management.client.send(request.map(Into::into)).await?;
    let (status, date) = (answer.status(), answer.headers().get(http::header::DATE).cloned());
    let body = answer.into_body().collect_bytes().await?;
    let all: Value = serde_json::from_slice(&body).unwrap_or_default();
    anyhow::ensure!(
        status.is_success(),
        "cannot list clusters.k0smotron.io: {status} {}",
        text(&all, "/message")
    );
    let now = DateTimeParser::new().parse_timestamp(date.context("the API server has sent no date")?)?;
    let spare = |hosted: &Value| {
        let created: Timestamp = text(hosted, "/metadata/creationTimestamp").parse().ok()?;
        let age = Duration::try_from(now.duration_since(created)).unwrap_or_default();
        // Both times lack their fractions.
        Some(Spare { hosted: hosted.clone(), age: Age::begins(age + Duration::from_secs(1)) })
    };
    let mut found: Vec<_> =
        items(&all, "/items").iter().filter(|it| !is_deleting(it)).filter_map(spare).collect();
    found.sort_by_cached_key(|it| text(&it.hosted, "/metadata/creationTimestamp").to_owned());
    Ok(found)
}

/// A value that changes when a pod of this cluster is replaced, or one of its containers restarts. sqlite ends with its pod,
/// and a worker loses its images.
pub fn digest_of_pods(cluster: &str, pods: &[Value]) -> String {
    let own = pods.iter().filter(|it| label(it, "cluster") == Some(cluster) && !is_deleting(it));
    let state = |pod| (uid(pod).to_owned(), containers(pod).map(|it| it["restartCount"].clone()).collect());
    k0s::digest(&Value::Object(own.map(state).collect()))
}

impl Spare {
    pub fn name(&self) -> &str {
        name(&self.hosted)
    }

    fn annotation(&self, key: &str) -> &str {
        self.hosted["metadata"]["annotations"][key].as_str().unwrap_or_default()
    }

    /// The value of [`STATE`].
    pub fn state(&self) -> &str {
        label(&self.hosted, STATE).unwrap_or_default()
    }

    pub fn is_free(&self) -> bool {
        self.state() == FREE
    }

    pub fn is_held_by(&self, holder: &str) -> bool {
        self.annotation(HOLDER) == holder
    }

    pub fn fingerprint(&self) -> Fingerprint {
        serde_json::from_str(self.annotation(PARTS)).unwrap_or_default()
    }

    /// Whether the spare is still as it was prepared.
    pub fn is_sound(&self, pods: &[Value]) -> bool {
        is_true(&self.hosted, available::TYPE) && self.annotation(PODS) == digest_of_pods(self.name(), pods)
    }

    /// The time until the manager deletes it.
    pub fn time_left(&self) -> Duration {
        time_to_live::parse(self.annotation(DELETE_AFTER)).unwrap_or_default().saturating_sub(self.age.now())
    }

    /// Offers a prepared cluster to jobs.
    pub async fn release(&self, management: &Management, pods: &str, time: Duration) -> Result<()> {
        self.advance(management, (PREPARING, FREE), time, Some((PODS, pods))).await.map(drop)
    }

    /// Deletes it unless it has left this state, because then a job may have it. Returns whether it had that state.
    pub async fn discard(&self, management: &Management, state: &str, time: Duration) -> Result<bool> {
        let is_ours = self.advance(management, (state, TAKEN), time, None).await?.is_some();
        if is_ours {
            management.delete(&kind::<HostedCluster>(), &self.hosted).await?;
        }
        Ok(is_ours)
    }

    pub async fn extend(&self, management: &Management, time: Duration) -> Result<()> {
        self.advance(management, (FREE, FREE), time, None).await.map(drop)
    }

    /// The cluster, if this holder has got it.
    pub async fn take(&self, management: &Management, holder: &str, time: Duration) -> Result<Option<Value>> {
        let taken = match self.advance(management, (FREE, TAKEN), time, Some((HOLDER, holder))).await? {
            // An earlier attempt may have succeeded, whose answer was lost.
            None => management.get(&kind::<HostedCluster>(), self.name()).await?,
            taken => taken,
        };
        Ok(taken.filter(|it| it["metadata"]["annotations"][HOLDER] == holder && !is_deleting(it)))
    }

    /// Gives it a state, `time` to live from now, and an annotation. `None` if it is gone or in another state.
    async fn advance(
        &self,
        management: &Management,
        (from, to): (&str, &str),
        time: Duration,
        annotation: Option<(&str, &str)>,
    ) -> Result<Option<Value>> {
        let step = |op: &str, map: &str, key: &str, value: &str| json!({"op": op, "path": format!("/metadata/{map}/{}", key.replace('/', "~1")), "value": value});
        let mut steps = vec![
            json!({"op": "test", "path": "/metadata/uid", "value": uid(&self.hosted)}),
            step("test", "labels", STATE, from),
            step("add", "labels", STATE, to),
            step("add", "annotations", DELETE_AFTER, &in_seconds(self.age.now() + time)),
        ];
        steps.extend(annotation.map(|(key, value)| step("add", "annotations", key, value)));
        let (patch, clusters) =
            (Patch::<()>::Json(from_value(steps.into())?), management.api(&kind::<HostedCluster>()));
        let once = || async {
            match clusters.patch(self.name(), &PatchParams::default(), &patch).await {
                Err(kube::Error::Api(status)) if matches!(status.code, 404 | 409 | 422) => Ok(None),
                patched => Ok(Some(json!(patched?))),
            }
        };
        patiently(once).await.with_context(|| format!("cannot update spare {}", self.name()))
    }
}

#[test]
fn a_restart_or_a_new_pod_spoils_a_spare_and_a_neighbour_does_not() {
    let pod = |cluster: &str, uid: &str, restarts: u32| {
        let status = json!({"containerStatuses": [{"restartCount": restarts}]});
        json!({"metadata": {"uid": uid, "labels": {"cluster": cluster}}, "status": status})
    };
    let prepared = digest_of_pods("a", &[pod("a", "1", 0), pod("a", "2", 0)]);
    assert_eq!(digest_of_pods("a", &[pod("a", "2", 0), pod("b", "3", 5), pod("a", "1", 0)]), prepared);
    for second in [pod("a", "2", 1), pod("a", "3", 0), pod("b", "2", 0)] {
        assert_ne!(digest_of_pods("a", &[pod("a", "1", 0), second]), prepared);
    }
}
