//! Sequences of operations that are each harmless alone, and together can cost the API or the data.
//!
//! Scenario `overlaps`: each recipe has its own hosted cluster. It needs real k0s. `K0SMOTRON_ONLY` selects among `1`,
//! `6` (quotas); `2`, `8`, `9` (deleted PVCs); `3-hibernation`, `3-restore`, `4` (typos); `5` (a member's replacement);
//! `7a`, `7b` (a full etcd on a tmpfs).

use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use futures::{StreamExt as _, stream};
use serde_json::{Value, json};

use super::state::{State, is_deleted};
use super::subject::{
    MISSING_IMAGE, MISTYPED_FLAG, REPLACE_MEMBER, Subject, etcd_claim, etcd_pod, with_etcd,
};
use super::{full_etcd, import_next_version};
use crate::recovery::store::{BUCKET, SNAPSHOT, Store};
use crate::recovery::{PVC, ask};
use crate::support::{POD, TestRun, condition, name};

pub const NAME: &str = "overlaps";
/// The namespaces in which a quota refuses the manager's dry runs.
pub const WITH_QUOTA: [&str; 2] = ["overlaps-1", "overlaps-6"];

/// The slowest come first, so that none runs alone at the end.
const RECIPES: &str = "9,8,7a,7b,6,3-restore,2,3-hibernation,5,1,4";
/// With more, pods would miss their deadline on two cores.
const AT_ONCE: usize = 4;
const TIMEOUT: Duration = Duration::from_mins(4);
/// The progress deadline, and the time for which the manager waits for a second pod.
const DEADLINE: Duration = Duration::from_mins(1);
const FIRST_POD: &str = "kmc-c-0";

pub async fn cost_neither_api_nor_data(run: &TestRun) -> Result<()> {
    let only = std::env::var("K0SMOTRON_ONLY").ok().filter(|it| !it.is_empty());
    let recipes: Vec<_> = only.as_deref().unwrap_or(RECIPES).split(',').collect();
    for recipe in &recipes {
        ensure!(
            RECIPES.split(',').any(|it| it == *recipe),
            "K0SMOTRON_ONLY: {recipe:?} is none of {RECIPES}"
        );
    }
    let (next, store) = (&import_next_version(run)?, &Store::start(run).await?);
    let follow = async |recipe: &str| {
        let steps = async |cluster: &Subject| match recipe {
            "1" => a_request_above_the_quota_keeps_the_pod(cluster).await,
            "2" => etcd_does_not_shrink_to_a_deleted_volume(cluster).await,
            "3-hibernation" => a_stalled_cluster_wakes_up(cluster).await,
            "3-restore" => a_stalled_cluster_is_restored(cluster, store).await,
            "4" => a_mistyped_image_is_taken_back(cluster).await,
            "5" => the_only_member_is_replaced_after_growth(cluster).await,
            "6" => a_quota_for_one_pod_allows_rollouts(cluster, next).await,
            "7a" => full_etcd::grows_after_a_rollback(cluster, spec(1)).await,
            "7b" => full_etcd::recovers_without_one_member(cluster, spec(3)).await,
            "8" => hibernation_waits_for_safe_volumes(cluster, store).await,
            "9" => a_restore_keeps_the_last_copy(cluster, store).await,
            _ => bail!("there is no such recipe"),
        };
        Subject::within(run, &format!("{NAME}-{recipe}"), TIMEOUT, steps).await
    };
    super::all_passed(stream::iter(recipes).map(follow).buffer_unordered(AT_ONCE).collect().await)
}

fn spec(members: usize) -> Value {
    let mut spec = with_etcd(members);
    spec["rollout"] = json!({"progressDeadlineSeconds": DEADLINE.as_secs()});
    spec
}

async fn create_under_a_quota(cluster: &Subject) -> Result<State> {
    ask(&cluster.run, &["create", "quota", "memory", "--hard=requests.memory=2Gi"]).await?;
    // All pods are refused until the quota has a status.
    ask(&cluster.run, &["wait", "quota/memory", "--for=jsonpath={.status.used}", "--timeout=2m"]).await?;
    let mut spec = spec(1);
    // More CPU than the others, because a good template that is late without a second pod is rolled back.
    spec["resources"]["requests"] = json!({"cpu": "100m", "memory": "512Mi"});
    spec["storage"]["etcd"]["resources"]["requests"]["memory"] = json!("128Mi");
    cluster.create(spec).await
}

fn has_the_same_pod(before: &State, now: &State, pod: &str) -> Result<()> {
    ensure!(now.ready_pod(pod)? == before.ready_pod(pod)?, "{pod} was replaced");
    Ok(())
}

/// The UIDs of the PVCs that outlive their pods.
async fn lasting_claims(cluster: &Subject) -> Result<Vec<Value>> {
    let all = cluster.run.list(PVC, "").await?;
    Ok(all.iter().filter(|it| !is_deleted(it)).map(|it| it["metadata"]["uid"].clone()).collect())
}

async fn a_request_above_the_quota_keeps_the_pod(cluster: &Subject) -> Result<()> {
    let before = create_under_a_quota(cluster).await?;
    cluster.change(json!({"resources": {"requests": {"memory": "4Gi"}}})).await?;
    cluster.until_condition("Reconciled", "InvalidSpec", "exceeded quota").await?;
    cluster
        .stays(DEADLINE + Duration::from_secs(10), |now| has_the_same_pod(&before, now, FIRST_POD))
        .await?;
    cluster.serves().await
}

async fn etcd_does_not_shrink_to_a_deleted_volume(cluster: &Subject) -> Result<()> {
    let before = cluster.create(spec(3)).await?;
    cluster.run.start_deletion(PVC, &etcd_claim(0)).await?;
    let deleted = Instant::now();
    cluster.until_condition("Resilient", "VolumesDeleted", &etcd_claim(0)).await?;
    ensure!(deleted.elapsed() < Duration::from_secs(30), "the deleted PVC was not reported at once");
    cluster.change(json!({"storage": {"etcd": {"replicas": 1}}})).await?;
    cluster
        .stays(DEADLINE, |now| (0..3).try_for_each(|it| has_the_same_pod(&before, now, &etcd_pod(it))))
        .await?;
    ensure!(lasting_claims(cluster).await?.len() == 2, "a good PVC was deleted");
    cluster.run.start_deletion(POD, &etcd_pod(0)).await?;
    cluster.settles().await?;
    // Only a restart shows that the data is on a volume that lasts.
    cluster.run.start_deletion(POD, &etcd_pod(0)).await?;
    cluster.settles().await.map(drop)
}

async fn stall(cluster: &Subject) -> Result<()> {
    cluster.mistype_a_flag().await?;
    cluster.until_condition("ControlPlaneUpToDate", "RolloutStalled", MISTYPED_FLAG).await.map(drop)
}

/// No API server starts with the flag, so one that answers has the former template.
async fn serves_with_the_last_good_template(cluster: &Subject) -> Result<()> {
    cluster.serves().await?;
    cluster.until_condition("ControlPlaneUpToDate", "RolloutStalled", "").await.map(drop)
}

async fn a_stalled_cluster_wakes_up(cluster: &Subject) -> Result<()> {
    cluster.create(spec(1)).await?;
    stall(cluster).await?;
    cluster.change(json!({"hibernate": true})).await?;
    cluster.until("the cluster hibernates", State::is_hibernated).await?;
    cluster.change(json!({"hibernate": false})).await?;
    serves_with_the_last_good_template(cluster).await
}

async fn a_stalled_cluster_is_restored(cluster: &Subject, store: &Store) -> Result<()> {
    cluster.create(cluster.with_backups(store, spec(1)).await?).await?;
    cluster.back_up("earlier").await?;
    cluster.write("later").await?;
    stall(cluster).await?;
    cluster.start_restore("earlier").await?;
    cluster.until_condition("Restoring", "Restored", "earlier").await?;
    ensure!(!cluster.has("later").await?, "a later write has survived the restore");
    serves_with_the_last_good_template(cluster).await
}

async fn a_mistyped_image_is_taken_back(cluster: &Subject) -> Result<()> {
    cluster.create(spec(1)).await?;
    cluster.change(json!({"image": MISSING_IMAGE})).await?;
    cluster.until_condition("ControlPlaneUpToDate", "RolloutStalled", "").await?;
    cluster.change(json!({"image": null})).await?;
    cluster.settles().await.map(drop)
}

async fn the_only_member_is_replaced_after_growth(cluster: &Subject) -> Result<()> {
    let member = cluster.create(spec(1)).await?.voters().remove(0);
    let claim = lasting_claims(cluster).await?.pop().context("no PVC")?;
    cluster.annotate(REPLACE_MEMBER, &etcd_pod(0)).await?;
    cluster.change(json!({"storage": {"etcd": {"replicas": 3}}})).await?;
    cluster.until("member 0 is replaced", |now| has_replaced(now, &member)).await?;
    cluster.settles().await?;
    ensure!(!lasting_claims(cluster).await?.contains(&claim), "member 0 has kept its PVC");
    Ok(())
}

fn has_replaced(now: &State, member: &String) -> Result<()> {
    let voters = now.voters();
    ensure!(voters.len() == 3 && !voters.contains(member), "the voting members are {voters:?}");
    now.says("EtcdHealthy", "AllMembersHealthy", "")
}

/// The quota has room for an old pod and a new one, but not for two new ones.
async fn a_quota_for_one_pod_allows_rollouts(cluster: &Subject, next: &str) -> Result<()> {
    create_under_a_quota(cluster).await?;
    for change in [json!({"resources": {"requests": {"memory": "1Gi"}}}), json!({"version": next})] {
        cluster.change(change).await?;
        // For a while the only pod is the second one.
        cluster
            .until("the first pod has the change", |now| now.ready_pod(FIRST_POD).and(now.is_settled()))
            .await?;
        cluster.serves().await?;
    }
    Ok(())
}

async fn hibernation_waits_for_safe_volumes(cluster: &Subject, store: &Store) -> Result<()> {
    let before = cluster.create(cluster.with_backups(store, spec(3)).await?).await?;
    ask(&cluster.run, &["delete", "pvc", "--all", "--wait=false"]).await?;
    cluster.until_condition("Resilient", "VolumesDeleted", &etcd_claim(2)).await?;
    cluster.change(json!({"hibernate": true})).await?;
    cluster.until("the manager has seen spec.hibernate", State::is_observed).await?;
    cluster.back_up("rescue").await?;
    cluster.write("later").await?;
    for (ordinal, member) in before.voters().iter().enumerate() {
        // Two new volumes are a quorum, so the hibernation need not wait for the third.
        if ordinal < 2 {
            has_the_same_pod(&before, &cluster.state().await?, FIRST_POD)
                .context("it hibernates too early")?;
        }
        cluster.run.start_deletion(POD, &etcd_pod(ordinal)).await?;
        let what = format!("member {ordinal} is replaced, or the cluster hibernates");
        cluster.until(&what, |now| now.is_hibernated().or_else(|_| has_replaced(now, member))).await?;
    }
    cluster.until("the cluster hibernates", State::is_hibernated).await?;
    ensure!(lasting_claims(cluster).await?.len() >= 2, "it hibernates without a quorum of volumes");
    cluster.change(json!({"hibernate": false})).await?;
    cluster.settles().await?;
    ensure!(cluster.has("later").await?, "a write after the Snapshot is lost");
    Ok(())
}

async fn a_restore_keeps_the_last_copy(cluster: &Subject, store: &Store) -> Result<()> {
    let before = cluster.create(cluster.with_backups(store, spec(1)).await?).await?;
    cluster.back_up("earlier").await?;
    cluster.write("later").await?;
    cluster.run.start_deletion(PVC, &etcd_claim(0)).await?;
    cluster.change(json!({"backup": {"s3": {"bucket": "absent"}}})).await?;
    cluster.start_restore("earlier").await?;
    final_snapshot(cluster, "False").await?;
    cluster.until_condition("Restoring", "TakingFinalSnapshot", "kubectl delete pod").await?;
    cluster.stays(DEADLINE / 2, |now| has_the_same_pod(&before, now, &etcd_pod(0))).await?;

    cluster.change(json!({"backup": {"s3": {"bucket": BUCKET}}})).await?;
    let last = final_snapshot(cluster, "True").await?;
    cluster.until_condition("Restoring", "Restored", "earlier").await?;
    cluster.settles().await?;
    ensure!(!cluster.has("later").await?, "a later write has survived the restore");

    cluster.start_restore(&last).await?;
    cluster.until_condition("Restoring", "Restored", &last).await?;
    ensure!(cluster.has("later").await?, "the final Snapshot lacks the last write");
    Ok(())
}

/// Waits for a final Snapshot with this status of `Ready`, and returns its name.
async fn final_snapshot(cluster: &Subject, status: &str) -> Result<String> {
    let label = format!("{}={}", api::snapshot::TRIGGER, api::snapshot::FINAL);
    let find = async || {
        let all = cluster.run.list(SNAPSHOT, &label).await?;
        let found = all.iter().find(|it| condition(it, "Ready").is_some_and(|ready| ready.0 == status));
        Ok(name(found.context("there is none")?).to_owned())
    };
    cluster.retry(&format!("a final Snapshot has Ready={status}"), find).await
}
