//! The command `recover`. The manager finds the survivor and does the work, so the command may be interrupted and repeated.

use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};
use api::HostedCluster;
use api::quorum::{MemberFinding, RECOVER_ETCD, RecoveryOffer};
use api::reasons::cluster::{available, etcd_healthy};
use serde_json::{Value, json};
use tokio::time::timeout;

use crate::find::{Target, find};
use crate::management::{Management, kind};
use crate::object::{condition, is_deleting, is_true, items, text};
use crate::output::{self, Progress};
use crate::restore::{agrees, patch};

/// The manager asks the members within seconds of reporting the lost quorum.
const FIRST_OFFER: Duration = Duration::from_secs(40);

#[derive(clap::Args)]
pub struct Options {
    /// The cluster
    name: Target,
    /// Restart from the survivor without asking
    #[arg(long, short)]
    yes: bool,
    /// Also give up, without asking, the PVCs of members that do not answer and may have newer data
    #[arg(long)]
    discard_unsaved: bool,
    /// How long to wait until the API and all members are back
    #[arg(long, default_value = "30m", value_parser = api::time_to_live::parse)]
    timeout: Duration,
}

pub async fn run(management: &Management, options: &Options) -> Result<()> {
    let (name, found) = (&options.name.name, find(management, &options.name).await?);
    // The annotation of a `k0smotron.io` Cluster stays, even if a K0smotronControlPlane owns that.
    let Some(cluster) = found.hosted else {
        return Err(found.unreadable.unwrap_or_else(|| {
            anyhow::anyhow!("cluster {name} has no hosted control plane; follow the steps in the conditions of its control plane")
        }));
    };
    let describe = management.command("describe", &options.name.to_string());
    let look = |state: Option<Value>| {
        let state = present(state)?;
        Ok(if is_recovering(&state) { Some(None) } else { offer(&state)?.map(Some) })
    };
    let offer = timeout(FIRST_OFFER, management.watch(&kind::<HostedCluster>(), &cluster, look)).await;
    let offer = offer
        .ok()
        .with_context(|| format!("no manager reports what the members have; see `{describe}`"))??;
    let mut course = Course::of(&cluster);
    if let Some(offer) = offer {
        output::note(&format!(
            "etcd of cluster {}/{name} has no quorum.\n{}",
            management.namespace,
            findings(&offer)
        ));
        output::note(&consequences(&offer)?);
        ensure!(
            options.yes || agrees("Recover it?")?,
            "nothing was changed; to recover without a question, pass --yes"
        );
        if let claims @ [_, ..] = &maybe_newer(&offer)[..] {
            output::note(&format!("These PVCs may have newer data than the survivor: {}", claims.join(" ")));
            ensure!(
                options.discard_unsaved || !options.yes && agrees("Give them up?")?,
                "nothing was changed; bring back one of their members, or pass --discard-unsaved"
            );
        }
        request(management, &cluster, offer.confirmation.as_deref()).await?;
        course.awaited = offer.confirmation;
    } else {
        output::note("A recovery has already begun.");
    }
    let mut progress = Progress::default();
    let look = |state| {
        Ok(match course.next(&present(state)?) {
            Next::Wait(line) => {
                progress.show(&line);
                None
            }
            end => Some(end),
        })
    };
    let end = timeout(options.timeout, management.watch(&kind::<HostedCluster>(), &cluster, look)).await;
    let end = end.ok().with_context(|| {
        format!(
            "the recovery is not finished after {:?}, and stays requested; see `{describe}`",
            options.timeout
        )
    })??;
    // A confirmation that was not followed must not start a recovery later.
    request(management, &cluster, None).await?;
    match end {
        Next::Done(message) => output::note(&format!("Cluster {name} is recovered: {message}.")),
        _ => bail!("the members have changed, or somebody has cancelled the recovery; see `{describe}`"),
    }
    Ok(())
}

async fn request(management: &Management, cluster: &Value, confirmation: Option<&str>) -> Result<()> {
    let change = json!({"metadata": {"annotations": {RECOVER_ETCD: confirmation}}});
    patch(management, &kind::<HostedCluster>(), cluster, change).await
}

fn present(state: Option<Value>) -> Result<Value> {
    state.filter(|it| !is_deleting(it)).context("somebody has deleted the cluster")
}

fn health(cluster: &Value) -> (&str, &str) {
    let condition = condition(cluster, etcd_healthy::TYPE);
    (text(condition, "/reason"), text(condition, "/message"))
}

fn is_recovering(cluster: &Value) -> bool {
    health(cluster).0 == etcd_healthy::RECOVERING.name
}

/// The manager's offer, or `None` while that is still to come.
fn offer(cluster: &Value) -> Result<Option<RecoveryOffer>> {
    let (reason, message) = health(cluster);
    ensure!(
        !is_true(cluster, "Paused"),
        "the cluster is paused, so no manager looks at it; end the pause first"
    );
    ensure!(
        !reason.is_empty(),
        "the cluster has no etcd of its own; see docs/recover/README.md for how to get its data back"
    );
    let is_unknown =
        [etcd_healthy::INSPECTING, etcd_healthy::MEMBERSHIP_UNKNOWN].iter().any(|it| it.name == reason);
    ensure!(!is_unknown, "the members of etcd are not known, so nothing was changed: {message}");
    ensure!(
        reason == etcd_healthy::QUORUM_LOST.name,
        "etcd has not lost its quorum, so nothing was changed; its state is {}",
        format!("{reason}: {message}").trim_end_matches([':', ' '])
    );
    let offer = cluster.pointer("/status/etcd/recovery").filter(|it| it.is_object()).cloned();
    offer.map(serde_json::from_value).transpose().context("cannot read status.etcd.recovery")
}

fn findings(offer: &RecoveryOffer) -> String {
    let line = |member: &MemberFinding| {
        let revision = member.revision.map(|it| format!("has the writes up to revision {it}"));
        let ready = member.ready_until.as_ref().map(|it| format!("was Ready until {}", it.0));
        let all: Vec<_> = [revision, ready, member.problem.clone()].into_iter().flatten().collect();
        format!("  {}: {}", member.name, all.join("; "))
    };
    offer.members.iter().map(line).collect::<Vec<_>>().join("\n")
}

/// What the user agrees to, or the manager's refusal.
fn consequences(offer: &RecoveryOffer) -> Result<String> {
    let survivor = offer.members.iter().find(|it| Some(&it.name) == offer.survivor.as_ref());
    let Some(MemberFinding { name, revision: Some(revision), .. }) = survivor else {
        bail!(
            "nothing was changed: {}",
            offer.refusal.as_deref().unwrap_or("the manager offers no recovery")
        );
    };
    Ok(format!(
        "This stops the cluster and restarts etcd from {name}.\n\
         Writes after revision {revision} are lost for good.\n\
         When the API is back, the other members' PVCs are deleted, and new members join."
    ))
}

/// The PVCs that may be ahead of the survivor's. A finding in words that this release does not know counts as such.
fn maybe_newer(offer: &RecoveryOffer) -> Vec<String> {
    let survivor = offer.members.iter().find(|it| Some(&it.name) == offer.survivor.as_ref());
    let is_doubtful = |member: &&MemberFinding| match member.revision {
        Some(_) => member.revision > survivor.and_then(|it| it.revision),
        None => member.problem.as_deref() != Some("its volume is lost"),
    };
    offer.members.iter().filter(is_doubtful).map(|it| format!("etcd-data-{}", it.name)).collect()
}

#[derive(Debug, PartialEq, Eq)]
enum Next {
    Wait(String),
    Done(String),
    /// The manager will not finish this recovery.
    Dropped,
}

/// What the command remembers between two states of the cluster.
struct Course {
    /// The confirmation, until the manager has followed it.
    awaited: Option<String>,
    /// The ids of the members that have lost their quorum. The new etcd has none of them.
    former: Vec<String>,
}

fn ids(cluster: &Value) -> impl Iterator<Item = &str> {
    items(cluster, "/status/etcd/members").iter().filter_map(|it| it["id"].as_str())
}

impl Course {
    fn of(cluster: &Value) -> Self {
        // A single member is already that of the new etcd.
        let former = ids(cluster).filter(|_| ids(cluster).count() > 1);
        Self { awaited: None, former: former.map(str::to_owned).collect() }
    }

    fn next(&mut self, cluster: &Value) -> Next {
        let (reason, message) = health(cluster);
        let is_new = ids(cluster).all(|id| self.former.iter().all(|former| former != id));
        // The manager removes a confirmation that it does not follow.
        let is_requested = cluster["metadata"]["annotations"][RECOVER_ETCD].is_string();
        let offered = text(cluster, "/status/etcd/recovery/confirmation");
        if is_recovering(cluster) {
            self.awaited = None;
            Next::Wait(message.to_owned())
        } else if is_requested && self.awaited.as_deref() == Some(offered) {
            Next::Wait(String::new())
        } else if !is_new {
            Next::Dropped
        } else if reason == etcd_healthy::ALL_MEMBERS_HEALTHY.name && is_true(cluster, available::TYPE) {
            Next::Done(message.to_owned())
        } else {
            Next::Wait(message.to_owned())
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn cluster(reason: &str, ids: &[&str], offer: &Value) -> Value {
        let conditions = json!([
            {"type": "EtcdHealthy", "reason": reason, "message": "why"},
            {"type": "Available", "status": if reason == "AllMembersHealthy" { "True" } else { "False" }},
        ]);
        let members: Vec<_> = ids.iter().map(|id| json!({"id": id})).collect();
        let status = json!({"conditions": conditions, "etcd": {"members": members, "recovery": offer}});
        json!({"metadata": {"annotations": {RECOVER_ETCD: "yes"}}, "status": status})
    }

    #[test]
    fn an_etcd_with_a_quorum_and_a_cluster_without_etcd_are_refused() {
        let refusal = |cluster: &Value| offer(cluster).unwrap_err().to_string();
        assert!(refusal(&cluster("MemberNotReady", &[], &Value::Null)).contains("has not lost its quorum"));
        let without_etcd = refusal(&json!({"status": {}}));
        assert!(without_etcd.contains("no etcd of its own") && !without_etcd.contains("Snapshot"));
        assert!(refusal(&cluster("MembershipUnknown", &[], &Value::Null)).contains("are not known"));
        assert_eq!(offer(&cluster("QuorumLost", &[], &Value::Null)).unwrap(), None);
    }

    #[test]
    fn the_user_reads_each_member_and_which_writes_are_lost() {
        let members =
            json!([{"name": "e-0", "problem": "its volume is lost"}, {"name": "e-1", "revision": 7}]);
        let read = |it: Value| offer(&cluster("QuorumLost", &[], &it)).unwrap().unwrap();
        let offered = read(json!({"members": members, "survivor": "e-1", "confirmation": "c"}));
        assert_eq!(findings(&offered), "  e-0: its volume is lost\n  e-1: has the writes up to revision 7");
        assert!(consequences(&offered).unwrap().contains("from e-1.\nWrites after revision 7 are lost"));
        let refused = read(json!({"members": members, "refusal": "a node is down"}));
        assert_eq!(consequences(&refused).unwrap_err().to_string(), "nothing was changed: a node is down");
    }

    #[test]
    fn a_member_that_keeps_its_volume_and_does_not_answer_needs_its_own_consent() {
        let members = json!([
            {"name": "e-0", "problem": "its volume is lost"}, {"name": "e-1", "revision": 7},
            {"name": "e-2", "problem": "it does not answer"}, {"name": "e-3", "revision": 6},
        ]);
        let offer = serde_json::from_value(json!({"members": members, "survivor": "e-1"})).unwrap();
        assert_eq!(maybe_newer(&offer), ["etcd-data-e-2"]);
    }

    #[test]
    fn only_a_new_etcd_with_all_its_members_counts_as_recovered() {
        let lost = |offered: &str| cluster("QuorumLost", &["a", "b", "c"], &json!({"confirmation": offered}));
        let after = |states: &[Value]| {
            let mut course = Course { awaited: Some("yes".to_owned()), ..Course::of(&lost("yes")) };
            states.iter().map(|state| course.next(state)).collect::<Vec<_>>().pop().unwrap()
        };
        let state = |reason, ids| cluster(reason, ids, &Value::Null);
        let begun = || state("Recovering", &["a", "b", "c"]);
        assert_eq!(after(&[lost("yes")]), Next::Wait(String::new()));
        assert_eq!(after(&[lost("other")]), Next::Dropped);
        assert_eq!(after(&[begun(), lost("yes")]), Next::Dropped);
        assert_eq!(after(&[begun(), state("AllMembersHealthy", &["a", "b", "c"])]), Next::Dropped);
        assert_eq!(after(&[begun(), state("Scaling", &["d"])]), Next::Wait("why".to_owned()));
        assert_eq!(after(&[state("AllMembersHealthy", &["d", "e", "f"])]), Next::Done("why".to_owned()));
    }
}
