//! The command `restore`. `course` decides, and `request` writes.

mod asked;
mod course;
mod request;
#[cfg(test)]
mod tests;
mod warnings;

use std::io::IsTerminal as _;
use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};
use api::Snapshot;
use api::time_to_live::DELETION_PROTECTION;
use cluster_api::Machine;
use cluster_api::names::LABEL_CONTROL_PLANE;
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod};
use kube::api::{ApiResource, Patch, PatchParams};
use serde_json::{Value, json};

use crate::backup::{self, is_stored};
use crate::control_plane::ControlPlane;
use crate::find::Target;
use crate::management::{Management, kind};
use crate::object::{is_deleting, members_of, name, text, uid};
use crate::output::{self, Progress};
use course::{Course, Next};
pub use request::patch;

#[derive(clap::Args)]
pub struct Options {
    /// The cluster
    name: Target,
    /// The Snapshot; `describe` shows the newest ones
    #[arg(long, value_name = "SNAPSHOT", value_parser = crate::find::snapshot_name)]
    from: String,
    /// Replace the cluster's data without asking
    #[arg(long, short)]
    yes: bool,
    /// Also delete, without asking, PVCs, pods or controller Machines that may hold data that no Snapshot has
    #[arg(long)]
    discard_unsaved: bool,
    /// Give a new hosted cluster the CAs and Nodes of an original that still exists, to replace that. By default it is a copy
    /// with its own
    #[arg(long)]
    keep_identity: bool,
    /// How long to wait until the API is back
    #[arg(long, default_value = "30m", value_parser = api::time_to_live::parse)]
    timeout: Duration,
}

pub async fn run(management: &Management, options: &Options) -> Result<()> {
    let (cluster, from) = (&options.name.name, &options.from);
    let control_plane = ControlPlane::of(management, &options.name).await?;
    let snapshots = management.list(&kind::<Snapshot>(), "").await?;
    let snapshot = choose(&snapshots, cluster, from)?;
    output::note(&format!(
        "This stops cluster {}/{cluster} and replaces its data with Snapshot {from}, taken of {} at {}.",
        management.namespace,
        text(snapshot, "/spec/clusterName"),
        backup::time(snapshot)
    ));
    let access = management.command("access", &options.name.to_string());
    output::note(&warnings::of(&control_plane.object, snapshot, &access).join("\n"));
    ensure!(
        options.yes || agrees("Restore it?")?,
        "nothing was changed; to restore without a question, pass --yes"
    );
    request::set(management, &control_plane, &json!({"snapshot": from})).await?;
    let followed = tokio::time::timeout(options.timeout, follow(management, &control_plane, options)).await;
    followed.ok().with_context(|| {
        let describe = management.command("describe", cluster);
        format!(
            "the restore is not finished after {:?}, and stays requested; see `{describe}`",
            options.timeout
        )
    })?
}

pub fn choose<'a>(snapshots: &'a [Value], cluster: &str, from: &str) -> Result<&'a Value> {
    let problem = match snapshots.iter().find(|it| name(it) == from) {
        Some(snapshot) if is_stored(snapshot) => return Ok(snapshot),
        Some(_) => "is not Ready",
        None => "does not exist in this namespace",
    };
    match backup::of_cluster(snapshots, cluster).into_iter().find(|it| is_stored(it)) {
        Some(newest) => {
            bail!("Snapshot {from} {problem}; the newest Ready one of {cluster} is {}", name(newest))
        }
        None => bail!(
            "Snapshot {from} {problem}; apply the manifest that is stored beside a snapshot in the bucket"
        ),
    }
}

/// Confirms and follows the restore with which a new standalone cluster starts, and then removes `spec.restore`, which would
/// exempt the Snapshot from retention for good.
pub async fn into_new(management: &Management, hosted: &Value, snapshot: &str) -> Result<()> {
    let control_plane =
        ControlPlane { kind: kind::<api::HostedCluster>(), object: hosted.clone(), cluster: None };
    let (mut course, mut progress) = (Course::default(), Progress::default());
    loop {
        let next =
            next_step(management, &control_plane, &mut course, snapshot, |_, line| progress.show(line));
        match next.await? {
            Next::Confirm(value) => request::confirm(management, &control_plane, Some(&value)).await?,
            Next::Done(_) => return request::set(management, &control_plane, &Value::Null).await,
            Next::Refused(message) => bail!("{message}"),
            Next::Withdrawn => bail!("somebody else has changed spec.restore or its confirmation"),
            _ => bail!("a former cluster {} has left data; choose another name", name(hosted)),
        }
    }
}

/// Until there is something to do, `show` gets each state with its line of progress.
async fn next_step(
    management: &Management,
    control_plane: &ControlPlane,
    course: &mut Course,
    snapshot: &str,
    mut show: impl FnMut(&Value, &str),
) -> Result<Next> {
    let next = management.watch(&control_plane.kind, &control_plane.object, |state| {
        let state = state.filter(|it| !is_deleting(it)).context("somebody has deleted the cluster")?;
        let next = course.next(&state, snapshot);
        let Next::Wait(line) = next else { return Ok(Some(next)) };
        show(&state, &line);
        Ok(None)
    });
    next.await
}

async fn follow(management: &Management, control_plane: &ControlPlane, options: &Options) -> Result<()> {
    let (cluster, mut course, mut progress) = (&options.name.name, Course::default(), Progress::default());
    course.keeps_identity = options.keep_identity;
    let mut has_discarded = false;
    loop {
        let next = next_step(management, control_plane, &mut course, &options.from, |state, line| {
            // The manager's message asks the user to do what this command has done.
            let is_done = has_discarded && course::awaits_deletion(state, &options.from);
            progress.show(if is_done { "Waiting for the deletions to finish." } else { line });
        });
        match next.await? {
            Next::Wait(_) => {}
            Next::Confirm(value) => request::confirm(management, control_plane, Some(&value)).await?,
            Next::DeleteVolumes => {
                has_discarded =
                    discard(management, control_plane, &kind::<PersistentVolumeClaim>(), "", options).await?;
            }
            Next::DeletePods => {
                has_discarded = discard(management, control_plane, &kind::<Pod>(), "", options).await?;
            }
            Next::DeleteMachines => {
                output::note("Hosts of the former controllers that cannot be cleaned must stay off.");
                let (kind, labels) =
                    (kind::<Machine>(), format!("{},{LABEL_CONTROL_PLANE}", members_of(cluster)));
                has_discarded = discard(management, control_plane, &kind, &labels, options).await?;
            }
            Next::Refused(message) => {
                // Otherwise the cluster would stop unannounced as soon as somebody removes the cause.
                request::withdraw(management, control_plane).await.with_context(|| {
                    format!("{message}\nThe restore is still requested; remove spec.restore")
                })?;
                bail!("{message}\nThe cluster's data is unchanged.");
            }
            Next::Withdrawn => bail!(
                "somebody else has changed spec.restore or its confirmation; if the cluster is managed from Git, request \
                 the restore there"
            ),
            Next::Done(message) => {
                output::note(&format!("{message}\nCluster {cluster} is restored."));
                return Ok(());
            }
        }
    }
}

/// Deletes what the manager never deletes by itself, or says how to. Returns whether all of it is being deleted.
async fn discard(
    management: &Management,
    control_plane: &ControlPlane,
    kind: &ApiResource,
    labels: &str,
    options: &Options,
) -> Result<bool> {
    if control_plane.object["spec"]["remoteHostCluster"]["kubeconfigRef"].is_object() {
        let state =
            management.get(&control_plane.kind, name(&control_plane.object)).await?.unwrap_or_default();
        let asked = backup::step(crate::object::condition(&state, api::reasons::cluster::restoring::TYPE));
        output::note(&format!(
            "{asked}\nThis command cannot delete {} in a hosting cluster, and waits for you.",
            kind.plural
        ));
        return Ok(false);
    }
    let waiting = async || {
        let now = management.get(&control_plane.kind, name(&control_plane.object)).await?;
        anyhow::Ok(now.filter(|it| course::awaits_deletion(it, &options.from)))
    };
    // In this order, the list has nothing that the restore has created since.
    let mut all = management.list(kind, labels).await?;
    let Some(state) = waiting().await? else { return Ok(false) };
    all.retain(|it| asked::is_in_the_way(&state, it));
    let names = all.iter().filter(|it| !is_deleting(it)).map(name).collect::<Vec<_>>().join(" ");
    if names.is_empty() {
        return Ok(!all.is_empty());
    }
    output::note(&format!("These {} must go, and may hold data that no Snapshot has: {names}", kind.plural));
    if !(options.discard_unsaved || !options.yes && agrees("Delete them?")?) {
        let delete = format!("delete {}.{}", kind.plural, kind.group);
        let delete = management.kubectl(delete.trim_end_matches('.'), &names);
        output::note(&format!(
            "The restore waits until you run `{delete}`, or repeat this with --discard-unsaved."
        ));
        return Ok(false);
    }
    // While the question was open, somebody may have cancelled the restore, and the cluster serves again.
    if waiting().await?.is_none() {
        output::note("The restore no longer waits for that, so nothing was deleted.");
        return Ok(false);
    }
    for object in &all {
        delete_even_if_protected(management, kind, object).await?;
    }
    Ok(true)
}

/// An admission policy can only choose the status code and the message, in which ours name the label.
fn is_by_protection(error: &anyhow::Error) -> bool {
    matches!(error.downcast_ref(), Some(kube::Error::Api(it)) if it.code == 403 && it.message.contains(DELETION_PROTECTION))
}

/// The user has agreed to lose this object, so its protection is lifted. The rest of the cluster keeps it.
async fn delete_even_if_protected(management: &Management, kind: &ApiResource, object: &Value) -> Result<()> {
    match management.delete(kind, object).await {
        Err(error) if is_by_protection(&error) => {
            let lifted = json!({"metadata": {"uid": uid(object), "labels": {DELETION_PROTECTION: "false"}}});
            let (api, options) = (management.api(kind), PatchParams::default());
            api.patch(name(object), &options, &Patch::Merge(lifted)).await.context(error)?;
            management.delete(kind, object).await
        }
        other => other,
    }
}

/// Without a terminal the answer is no.
pub fn agrees(question: &str) -> Result<bool> {
    let mut answer = String::new();
    if std::io::stdin().is_terminal() {
        output::note(&format!("{question} [y/N]"));
        std::io::stdin().read_line(&mut answer)?;
    }
    Ok(["y", "yes"].contains(&&*answer.trim().to_lowercase()))
}
