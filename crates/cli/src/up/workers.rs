//! Workers in privileged pods, for tests that run pods. They belong to the Cluster, so Kubernetes deletes them with it even if
//! this program is killed.

use std::time::Duration;

use anyhow::{Context as _, Result, anyhow};
use api::defaults::{K0S_IMAGE, K0S_VERSION};
use api::records::{CLUSTER_UID, image_of};
use api::{JoinTokenRequest, auxiliary_pod};
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::Pod;
use kube::api::{ApiResource, Patch, PatchParams, PostParams};
use serde_json::{Value, from_value, json};

use super::recipe::Options;
use super::{patiently, worker_pod};
use crate::management::{Management, kind, refusal};
use crate::object::{WORKER, containers, is_deleting, name, parts_of, text, uid};
use crate::{output, token};

const SUFFIX: &str = "-worker";
/// The pods of a StatefulSet whose name has more than 52 characters get an invalid label.
pub const LONGEST_NAME: usize = 52 - SUFFIX.len();

const COMPONENT: &str = "worker";
/// For a namespace that demands a limit. With less, a worker needs minutes to start.
const LEAST_CPU_LIMIT: &str = "1";

/// What Pod Security and common policy engines say about a privileged pod.
const REFUSALS: [&str; 3] = ["violates PodSecurity", "Privileged container", "Privileged mode"];

/// Annotation of a worker pod: a value that differs with each round. A change makes the kubelet fill the token's volume
/// at once, and not a minute later.
const TOKEN_ISSUED: &str = "k0smotron.io/token-issued";
const CREATED: &str = "/metadata/creationTimestamp";
const POLL_INTERVAL: Duration = Duration::from_millis(250);

/// The names of the workers' pods, which are also those of their Nodes.
pub fn names(hosted: &Value, options: &Options) -> Vec<String> {
    (0..options.workers).map(|number| format!("{}{SUFFIX}-{number}", name(hosted))).collect()
}

pub struct Objects {
    pub request: Value,
    pub set: Value,
    /// The workers' pod template, followed by its variants for a namespace that refuses it.
    templates: Vec<Value>,
}

impl Objects {
    /// For a cluster that does not exist yet. The manager may choose another image.
    pub fn planned(manifest: &Value, options: &Options) -> Self {
        let or = |field: &str, default| manifest["spec"][field].as_str().unwrap_or(default);
        let image = format!("{}:{}", or("image", K0S_IMAGE), k0s::image_tag(or("version", K0S_VERSION)));
        Self::of(manifest, options, &image, false)
    }

    fn of(hosted: &Value, options: &Options, image: &str, starts_without_token: bool) -> Self {
        let (cluster, name) = (name(hosted), format!("{}{SUFFIX}", name(hosted)));
        let mut labels = json!({"app": WORKER, "cluster": cluster});
        let mut metadata = json!({"name": name, "namespace": hosted["metadata"]["namespace"]});
        metadata["labels"] = auxiliary_pod::labels(&model(hosted), COMPONENT);
        k0s::merge(&mut metadata["labels"], labels.clone());
        if !uid(hosted).is_empty() {
            labels[CLUSTER_UID] = json!(uid(hosted));
            metadata["ownerReferences"] = json!([{"apiVersion": hosted["apiVersion"], "kind": hosted["kind"], "name": cluster, "uid": uid(hosted)}]);
        }
        // The token does not expire, because a pod that is created again has lost its data and joins again.
        let request = json!({
            "apiVersion": "k0smotron.io/v1beta2", "kind": "JoinTokenRequest", "metadata": metadata,
            "spec": {"clusterName": cluster, "expiry": "0s"},
        });
        // Nobody sets `TOKEN_ISSUED` on pods from `--dry-run`, so they start sooner if they wait for the Secret.
        let pod = worker_pod::spec(image, &name, &options.worker_memory, starts_without_token);
        let (model, own) = (model(hosted), json!({"metadata": {"labels": labels}, "spec": pod}));
        let template = auxiliary_pod::template(&model, COMPONENT, own);
        let mut templates =
            auxiliary_pod::variants(&template, &model, (LEAST_CPU_LIMIT, &options.worker_memory));
        templates.retain(|it| {
            it["spec"]["containers"][0]["resources"]["limits"]["memory"] == options.worker_memory
        });
        for template in &mut templates {
            k0s::merge(&mut template["metadata"]["labels"], labels.clone());
        }
        let set = json!({
            "apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": metadata,
            "spec": {
                "replicas": options.workers, "serviceName": name, "podManagementPolicy": "Parallel",
                "selector": {"matchLabels": labels},
                "template": templates.first(),
            },
        });
        Self { request, set, templates }
    }

    /// With the first pod template that the namespace admits, or else with its refusal (H-174).
    async fn fitted(mut self, management: &Management) -> (Self, Option<String>) {
        let pods = reconcile::pods_of(("apps/v1", "StatefulSet"), name(&self.set), &self.templates);
        let (index, refusal) =
            reconcile::first_admitted(&management.client, &management.namespace, &pods).await;
        self.set["spec"]["template"] = self.templates.swap_remove(index);
        (self, refusal)
    }

    /// Asks the API server, so that nothing is created if the namespace refuses workers. Pod Security only warns about a
    /// StatefulSet, so a pod is tried, too.
    pub async fn ensure_admitted(self, management: &Management) -> Result<()> {
        let (Self { request, set, .. }, _) = self.fitted(management).await;
        let (name, namespace) = (name(&set), &management.namespace);
        let pod = reconcile::pods_of(("apps/v1", "StatefulSet"), name, &[set["spec"]["template"].clone()])
            .remove(0);
        let dry_run = PostParams { dry_run: true, ..PostParams::default() };
        let all =
            [(kind::<Pod>(), &pod), (kind::<StatefulSet>(), &set), (kind::<JoinTokenRequest>(), &request)];
        for (kind, object) in all {
            let Err(error) = management.api(&kind).create(&dry_run, &from_value(object.clone())?).await
            else {
                continue;
            };
            let error = anyhow::Error::from(error);
            return Err(match refusal(&error) {
                Some(409) => anyhow!("the name is taken, because namespace {namespace} has a {} for {name}; choose another one", kind.kind),
                // The creation of the cluster says what is missing.
                Some(404) => continue,
                Some(..500) if REFUSALS.iter().any(|it| output::cause(&error).contains(it)) => error.context(format!(
                    "--workers needs privileged pods, which namespace {namespace} refuses. Choose one with the label \
                     pod-security.kubernetes.io/enforce=privileged, or let hosts join with `kubectl k0smotron token`"
                )),
                Some(400 | 422) if ["quantit", "memory limit"].iter().any(|it| output::cause(&error).contains(it)) => {
                    error.context("--worker-memory must be a size such as 4Gi, and at least 512Mi")
                }
                _ => error.context(format!("cannot create the {} of the workers", kind.kind)),
            });
        }
        Ok(())
    }
}

/// The control plane's StatefulSet as far as workers are modelled on it. It does not exist yet when they are first tried.
fn model(hosted: &Value) -> Value {
    let mut template = hosted["spec"]["podTemplate"].clone();
    template["spec"]["containers"] = json!([{"resources": hosted["spec"]["resources"]}]);
    json!({"metadata": hosted["metadata"], "spec": {"template": template}})
}

/// Creates the StatefulSet, if there are workers, as soon as the control plane has its image: until then the manager may
/// choose another. The workers are scheduled and pull it while the control plane starts.
pub async fn start(management: &Management, hosted: &Value, options: &Options) -> Result<Option<Value>> {
    if options.workers == 0 {
        return Ok(None);
    }
    let (sets, pods) = (kind::<StatefulSet>(), kind::<Pod>());
    let labels = format!("{},component=cluster", parts_of(name(hosted)));
    // The pod of a former cluster with this name may still be there.
    let is_own = |pod: &Value| !is_deleting(pod) && text(pod, CREATED) >= text(hosted, CREATED);
    let control_plane = loop {
        tokio::time::sleep(POLL_INTERVAL).await;
        let all = patiently(|| management.list(&pods, &labels)).await?;
        let has_image = |it: &Value| it["name"] == "controller" && !text(it, "/imageID").is_empty();
        if let Some(found) = all.into_iter().find(|pod| is_own(pod) && containers(pod).any(has_image)) {
            break found;
        }
    };
    let image = image_of(&control_plane).unwrap_or_default();
    let (objects, refusal) = Objects::of(hosted, options, image, true).fitted(management).await;
    if let Some(why) = refusal {
        output::note(&format!("Warning: the namespace refuses the workers' pods: {why}"));
    }
    let set = create(management, &sets, &objects.set).await?;
    output::note(
        "Its workers are privileged pods: whoever can run pods in it can become root on their nodes.",
    );
    Ok(Some(set))
}

/// Hands the workers of an Available cluster their token, and waits until their Nodes are Ready.
pub async fn join(management: &Management, hosted: &Value, options: &Options, set: &Value) -> Result<()> {
    let request =
        create(management, &kind::<JoinTokenRequest>(), &Objects::planned(hosted, options).request).await?;
    token::until_issued(management, &request).await?;
    let (sets, pods) = (kind::<StatefulSet>(), management.api(&kind::<Pod>()));
    // The kubelet may hear of the first change before it hears of the Secret.
    for round in ["1", "2"] {
        let patch = Patch::Merge(json!({"metadata": {"annotations": {TOKEN_ISSUED: round}}}));
        for pod in names(hosted, options) {
            // This only saves time, and a pod that does not exist yet will find the Secret.
            let _ = pods.patch(&pod, &PatchParams::default(), &patch).await;
        }
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
    let ready = management.watch(&sets, set, |state| {
        let state = state.context("the workers were deleted")?;
        Ok((state["status"]["readyReplicas"].as_u64() >= Some(options.workers.into())).then_some(()))
    });
    ready.await
}

/// An object that exists with the same owner is the result of an attempt whose answer was lost.
async fn create(management: &Management, kind: &ApiResource, object: &Value) -> Result<Value> {
    const OWNER: &str = "/metadata/ownerReferences/0/uid";
    let once = || async {
        Ok(json!(management.api(kind).create(&PostParams::default(), &from_value(object.clone())?).await?))
    };
    let created = match patiently(once).await {
        Err(error) if refusal(&error) == Some(409) => {
            let found = management.get(kind, name(object)).await?;
            found.filter(|it| text(it, OWNER) == text(object, OWNER)).ok_or(error)
        }
        other => other,
    };
    created.with_context(|| format!("cannot create {} {}", kind.kind, name(object)))
}
