//! The commands `sleep` and `wake`. `decide` chooses the edits, and says when they have taken effect.

mod decide;
#[cfg(test)]
mod tests;

use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};
use api::{HostedCluster, HostedControlPlaneSpec};
use cluster_api::conditions::AVAILABLE;
use kube::api::{ApiResource, GroupVersionKind, Patch, PatchParams};
use serde_json::{Value, from_value, json};

use crate::backup::step;
use crate::control_plane::ControlPlane;
use crate::find::Target;
use crate::management::{Management, kind};
use crate::object::{condition, name, text};
use crate::output::{self, Progress};
use decide::Edit;

#[derive(clap::Args)]
pub struct Options {
    /// The cluster
    name: Target,
    /// How long to wait for the result; with 0, the change is only requested
    #[arg(long, default_value = "15m", value_parser = api::time_to_live::parse)]
    timeout: Duration,
}

pub async fn sleep(management: &Management, options: &Options) -> Result<()> {
    Box::pin(change(management, options, true)).await
}

pub async fn wake(management: &Management, options: &Options) -> Result<()> {
    Box::pin(change(management, options, false)).await
}

async fn change(management: &Management, options: &Options, to_sleep: bool) -> Result<()> {
    let cluster = &options.name.name;
    let command = |verb| management.command(verb, &options.name.to_string());
    let mut control_plane = ControlPlane::of(management, &options.name).await?;
    ensure!(
        control_plane.kind.kind != "K0sControlPlane",
        "cluster {cluster} has its controllers on machines; only a hosted control plane can sleep"
    );
    let of_pods = kind::<HostedCluster>();
    let hosted = management.get(&of_pods, cluster).await?;
    let hosted = hosted.with_context(|| {
        format!("cluster {cluster} has no control plane yet; see `{}`", command("describe"))
    })?;
    // The refusal of an edit that Cluster API passes on would not come back to us.
    let spec = from_value::<HostedControlPlaneSpec>(hosted["spec"].clone()).ok().filter(|_| to_sleep);
    if let Some(why) = spec.and_then(|it| it.loss_by_hibernation()) {
        bail!("cluster {cluster} cannot sleep, because that {why}; see \"Hibernation\" in the manual");
    }
    // With the name of a `k0smotron.io` Cluster, that of Cluster API has not been read.
    if decide::is_of_class(&control_plane.object) && control_plane.cluster.is_none() {
        control_plane.cluster = management.get(&kind::<cluster_api::Cluster>(), cluster).await?;
    }
    for edit in decide::edits(&control_plane.object, control_plane.cluster.as_ref(), to_sleep) {
        apply(management, &control_plane, edit, to_sleep).await?;
    }
    if options.timeout.is_zero() {
        return Ok(());
    }
    let mut progress = Progress::default();
    let done = management.watch(&of_pods, &hosted, |state| {
        let state = state.context("somebody has deleted the cluster")?;
        if decide::is_done(&state, to_sleep, &command("wake"))? {
            return Ok(Some(()));
        }
        let available = condition(&state, AVAILABLE);
        if !to_sleep && available["status"] == "False" && !decide::is_hibernated(&state) {
            progress.show(&step(available));
        }
        Ok(None)
    });
    let state = if to_sleep { "asleep" } else { "awake" };
    tokio::time::timeout(options.timeout, done).await.ok().with_context(|| {
        format!("cluster {cluster} is not {state} after {:?}; see `{}`", options.timeout, command("describe"))
    })??;
    let next = if to_sleep { format!(" To wake it: {}", command("wake")) } else { String::new() };
    output::note(&format!("Cluster {cluster} is {state}.{next}"));
    Ok(())
}

async fn apply(
    management: &Management,
    control_plane: &ControlPlane,
    edit: Edit<'_>,
    to_sleep: bool,
) -> Result<()> {
    let (kind, object, field, patch) = match edit {
        Edit::Spec => {
            let object = &control_plane.object;
            // Without the field, the object is again as its manifest has it.
            let patch = json!({"metadata": {"uid": object["metadata"]["uid"]}, "spec": {"hibernate": to_sleep.then_some(true)}});
            (control_plane.kind.clone(), object, "spec.hibernate", Patch::Merge(patch))
        }
        Edit::Variable(cluster) => {
            if let Some(class) = class_of(management, cluster).await.filter(|_| to_sleep) {
                decide::check_class(&class, name(&control_plane.object))?;
            }
            let patch = Patch::Json(from_value(decide::variable_patch(cluster, to_sleep))?);
            (kind::<cluster_api::Cluster>(), cluster, "the variable hibernate", patch)
        }
    };
    let what = format!("{field} of {} {}", kind.kind, name(object));
    match management.api(&kind).patch(name(object), &PatchParams::default(), &patch).await {
        Err(kube::Error::Api(status)) if status.message.contains("variable is not defined") => {
            bail!(decide::lacks_variable(
                text(object, "/spec/topology/classRef/name"),
                name(&control_plane.object)
            ))
        }
        patched => patched.with_context(|| format!("cannot change {what}"))?,
    };
    output::note(&format!("Turned {} {what}.", if to_sleep { "on" } else { "off" }));
    Ok(())
}

/// A team may be unable to read a class in another namespace. Then the webhook of Cluster API refuses an unknown variable.
async fn class_of(management: &Management, cluster: &Value) -> Option<Value> {
    let reference = &cluster["spec"]["topology"]["classRef"];
    let namespace = reference["namespace"].as_str().unwrap_or(&management.namespace).to_owned();
    let kind = ApiResource::from_gvk(&GroupVersionKind::gvk("cluster.x-k8s.io", "v1beta2", "ClusterClass"));
    Management { namespace, ..management.clone() }.get(&kind, text(reference, "/name")).await.ok()?
}
