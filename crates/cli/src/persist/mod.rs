//! The command `persist`: moves a database from an emptyDir to a PVC (H-154).
//!
//! Nothing is deleted before the copy is verified. The manager then creates the StatefulSet again, and takes the labelled PVC as
//! the sign that this needs a claim template. So the spec stays as it is, and the command may be interrupted and repeated.

mod copy;
mod objects;

use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context as _, Result, anyhow, bail, ensure};
use api::HostedCluster;
use api::reasons::cluster::{available, control_plane_up_to_date as up_to_date};
use api::records::{CLUSTER_UID, KEEPS_POD};
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod};
use kube::api::{ApiResource, DeleteParams, PostParams, Preconditions};
use serde_json::{Value, json};
use tokio::time::timeout;

use crate::find::{Target, find};
use crate::management::{self, Management, kind};
use crate::object::{condition, is_deleting, is_true, label, name, own_container, parts_of, text, uid};
use crate::output;
use crate::restore::patch;
use crate::signals::Signals;

#[derive(clap::Args)]
pub struct Options {
    /// The cluster
    name: Target,
    /// A kubeconfig for the hosting cluster, if the pod runs in one
    #[arg(long)]
    hosting_kubeconfig: Option<PathBuf>,
    /// How long to wait for the PVC, and then for the API
    #[arg(long, default_value = "10m", value_parser = api::time_to_live::parse)]
    timeout: Duration,
}

pub async fn run(management: &Management, options: &Options) -> Result<()> {
    let found = find(management, &options.name).await?;
    let missing = || anyhow!("cluster {} has no hosted control plane, so it has no emptyDir", options.name);
    let cluster = found.hosted.ok_or_else(|| found.unreadable.unwrap_or_else(missing))?;
    let host =
        &match (&options.hosting_kubeconfig, cluster["spec"]["remoteHostCluster"]["kubeconfigRef"].is_null())
        {
            (_, true) => management.clone(),
            (Some(file), _) => Management::connect(&management::Options::of_file(
                file.clone(),
                management.namespace.clone(),
            ))?,
            (None, _) => {
                bail!("the pod runs in a hosting cluster; pass its kubeconfig with --hosting-kubeconfig")
            }
        };
    let set = set_of(host, &cluster).await?;
    let Some(claim_name) = objects::claim_name(&cluster, &set) else {
        output::note(&format!(
            "The data volume of cluster {} is no emptyDir, so nothing was changed.",
            name(&cluster)
        ));
        return Ok(());
    };
    // Any other manager would create the StatefulSet with an emptyDir again.
    ensure!(
        label(&cluster, KEEPS_POD).is_some(),
        "the manager does not keep a database in this cluster's pod, so it would not start the cluster on the PVC; upgrade \
         k0smotron first, and remove the cluster's time to live if it has one"
    );
    let (sets, pods) = (kind::<StatefulSet>(), kind::<Pod>());
    let trial = host.api(&sets).delete(name(&set), &DeleteParams::default().dry_run()).await;
    trial.with_context(|| format!("StatefulSet {} has to be replaced, but cannot be deleted", name(&set)))?;
    let claim = host.get(&kind::<PersistentVolumeClaim>(), &claim_name).await?;
    let pod = host.get(&pods, &format!("{}-0", name(&set))).await?.filter(|it| !is_deleting(it));
    let signals = &mut Signals::listen()?;
    match &pod {
        Some(pod) => {
            fill(host, &cluster, (&set, pod), claim.ok_or(claim_name.as_str()), options.timeout, signals)
                .await?;
        }
        // The pod has ended since an earlier run was interrupted.
        None if claim.is_some_and(|it| label(&it, CLUSTER_UID) == Some(uid(&cluster))) => {
            output::note(
                "The pod is gone, so the cluster gets the copy that an earlier run has left on the PVC.",
            );
        }
        None => bail!(
            "the pod with the database does not exist; see `{}`",
            management.command("describe", name(&cluster))
        ),
    }
    let again = || {
        format!(
            "the API is paused for up to 15 minutes; run `{}` again",
            management.command("persist", name(&cluster))
        )
    };
    host.delete(&sets, &set).await.with_context(again)?;
    if let Some(pod) = &pod {
        // k0s would wait for the stopped kine until the end of the usual grace period.
        let only = Preconditions { uid: Some(uid(pod).to_owned()), resource_version: None };
        let _ = host
            .api(&pods)
            .delete(name(pod), &DeleteParams::default().grace_period(1).preconditions(only))
            .await;
    }
    output::note("Starting the control plane on the PVC");
    let served_by = |state: &Value| text(state, "/metadata/annotations/k0smotron.io~1served-as").to_owned();
    let look = |state: Option<Value>| {
        let state = state.context("somebody has deleted the cluster")?;
        Ok((served_by(&state) != served_by(&cluster) && is_true(&state, available::TYPE)).then_some(()))
    };
    let clusters = kind::<HostedCluster>();
    let started = tokio::select! {
        started = timeout(options.timeout, management.watch(&clusters, &cluster, look)) => started.ok(),
        _ = signals.next() => None,
    };
    started.with_context(|| {
        let describe = management.command("describe", name(&cluster));
        format!("the database is on PVC {claim_name}, but the API is not back yet; see `{describe}`")
    })??;
    output::note(&format!("The database of cluster {} is on PVC {claim_name}.", name(&cluster)));
    Ok(())
}

/// The StatefulSet of the control plane, if the manager would create it again.
async fn set_of(management: &Management, cluster: &Value) -> Result<Value> {
    ensure!(
        !is_true(cluster, "Paused"),
        "the cluster is paused, so no manager would start it again; end the pause first"
    );
    let outdated = condition(cluster, up_to_date::TYPE);
    ensure!(
        outdated["reason"] != up_to_date::UPGRADE_BLOCKED.name,
        "no new pod could start: {}",
        text(outdated, "/message")
    );
    let sets = management.list(&kind::<StatefulSet>(), &parts_of(name(cluster))).await?;
    let set = sets.into_iter().find(|set| {
        own_container(&set["spec"]["template"]["spec"])["name"] == "controller"
            && label(set, CLUSTER_UID) == Some(uid(cluster))
    });
    let set = set.context("the control plane has no StatefulSet yet; wait until it runs")?;
    let layout = set["metadata"]["annotations"][takeover::hosted::LAYOUT].as_str();
    ensure!(
        layout.is_some_and(|it| it != takeover::hosted::KEPT),
        "the pod is still that of the Go implementation; see \"Conversion\" in docs/install/from-go.md"
    );
    Ok(set)
}

/// Copies the database to the PVC, which is created under this name if it is missing, and labels that. kine stays stopped if all
/// went well.
async fn fill(
    management: &Management,
    cluster: &Value,
    (set, pod): (&Value, &Value),
    claim: Result<Value, &str>,
    start_timeout: Duration,
    signals: &mut Signals,
) -> Result<()> {
    let (claims, pods) = (kind::<PersistentVolumeClaim>(), kind::<Pod>());
    let database = copy::find(management, pod).await?;
    let claim = match claim {
        Ok(claim) => claim,
        Err(name) => create(management, &claims, objects::claim(name, cluster, pod)?).await?,
    };
    ensure!(
        claim["metadata"]["annotations"][objects::COPIED_FROM] == uid(pod) && !is_deleting(&claim),
        "PVC {} exists, and may hold other data; save what you need, and delete it",
        name(&claim)
    );
    let set_labels = async |labels: Value| {
        patch(management, &claims, &claim, json!({"metadata": {"labels": labels}})).await
    };
    set_labels(Value::Null).await?;
    let mut receivers = objects::receivers(&claim, set);
    let (index, _) = reconcile::first_admitted(&management.client, &management.namespace, &receivers).await;
    let receiver = create(management, &pods, receivers.swap_remove(index)).await?;
    let steps = async {
        output::note(&format!("Waiting for PVC {}", name(&claim)));
        let runs = |state: Option<Value>| {
            Ok((state.context("somebody has deleted its pod")?["status"]["phase"] == "Running").then_some(()))
        };
        timeout(start_timeout, management.watch(&pods, &receiver, runs)).await.ok().with_context(
            || {
                format!(
                    "the PVC could not be mounted; see `{}`",
                    management.kubectl("events", &format!("--for pod/{}", name(&receiver)))
                )
            },
        )??;
        output::note("Copying the database; the API pauses until the new pod is Ready");
        let copied = async {
            copy::copy(management, pod, &receiver, &database).await?;
            set_labels(objects::labels(cluster)).await?;
            // Meanwhile the manager learns of the labels.
            management.delete(&pods, &receiver).await?;
            management.watch(&pods, &receiver, |state| Ok(state.is_none().then_some(()))).await?;
            copy::is_current(management, pod).await
        };
        timeout(copy::TIME_LIMIT, copied).await.context("the copy took more than ten minutes")?
    };
    let outcome = tokio::select! {
        outcome = steps => outcome,
        _ = signals.next() => Err(anyhow!("interrupted")),
    };
    if outcome.is_err() {
        // Each of these is repaired by the next run, or by time.
        let _ = (
            set_labels(Value::Null).await,
            copy::thaw(management, pod).await,
            management.delete(&pods, &receiver).await,
        );
    }
    outcome.context("the database stays on its emptyDir")
}

async fn create(management: &Management, kind: &ApiResource, object: Value) -> Result<Value> {
    let created = management.api(kind).create(&PostParams::default(), &serde_json::from_value(object)?).await;
    Ok(json!(created.with_context(|| format!("cannot create a {}", kind.kind))?))
}
