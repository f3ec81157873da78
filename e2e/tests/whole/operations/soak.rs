//! Random operations overlap while a client writes. It checks with real pods what the controller's simulation assumes.
//!
//! Scenario `soak`: after each round of two or three operations, the cluster must reach its spec with every
//! acknowledged write. It needs real k0s, and a `K0S_BINARY_NEXT` of the same minor version. `K0SMOTRON_ONLY` selects
//! among the clusters `three`, `one` (etcd members) and `sqlite`.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use e2e::writer::Writer;
use futures::future::{join_all, try_join_all};
use k8s_openapi::api::core::v1::ConfigMap;
use kube::api::ListParams;
use kube::{Api, ResourceExt as _};
use serde_json::{Value, json};
use testbed::dice::Dice;
use tokio::time::{sleep, timeout};

use super::rounds::{self, Operation, Round};
use super::state::State;
use super::subject::{MISSING_IMAGE, REPLACE_MEMBER, Subject, with_etcd};
use super::{import_next_version, rounds_or, selected};
use crate::recovery::store::Store;
use crate::recovery::{PVC, ask};
use crate::support::{TestRun, name, seed};

pub const NAME: &str = "soak";

/// Each cluster, and the members of its etcd.
const CLUSTERS: [(&str, usize); 3] = [("three", 3), ("one", 1), ("sqlite", 0)];
/// The rounds of each cluster, unless `K0SMOTRON_ROUNDS` sets another number.
const ROUNDS_EACH: usize = 10;
/// A round can need six starts of k0s in a row, beside two other clusters.
const TIMEOUT: Duration = Duration::from_mins(6);
const WRITER_PAUSE: Duration = Duration::from_millis(300);
const RESTART_AT: &str = "k0smotron.io/restart-at";

pub async fn clusters_settle_and_lose_no_write(run: &TestRun) -> Result<()> {
    let names = selected(&CLUSTERS.map(|it| it.0))?;
    let (seed, count) = (seed()?, rounds_or(ROUNDS_EACH)?);
    run.log(&format!("the rounds are random: K0SMOTRON_SEED={seed}"));
    let (next, store) = (&import_next_version(run)?, &Store::start(run).await?);
    let mut dice = Dice::new(seed, 0);
    let all = CLUSTERS.map(|(name, members)| (name, members, rounds::draw(&mut dice, members, count)));
    let each = all.iter().filter(|it| names.contains(&it.0)).map(async |(name, members, rounds)| {
        let steps = async |cluster: &Subject| {
            cluster.create(cluster.with_backups(store, spec(*members)).await?).await?;
            for (number, round) in (1..=count).zip(rounds) {
                let steps: Vec<_> =
                    round.iter().map(|(second, it)| format!("{it:?} at {second} s")).collect();
                let title = format!("round {number}: {}", steps.join(", "));
                cluster.log(&title);
                Box::pin(play(cluster, number, round, next)).await.context(title)?;
            }
            Ok(())
        };
        Subject::within(run, &format!("{NAME}-{name}"), TIMEOUT, steps).await
    });
    super::all_passed(join_all(each).await).with_context(|| format!("K0SMOTRON_SEED={seed}"))
}

fn spec(members: usize) -> Value {
    let mut spec = with_etcd(members);
    spec["secretsEncryption"] = json!({"keyGeneration": 1});
    if members == 0 {
        let claim = json!({"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "2Gi"}}});
        spec["storage"] = json!({"type": "kine"});
        spec["persistence"] = json!({"type": "pvc", "persistentVolumeClaim": {"spec": claim}});
    }
    spec
}

async fn play(cluster: &Subject, number: usize, round: &Round, next: &str) -> Result<()> {
    let (began, id) = (Instant::now(), format!("round-{number}"));
    let earlier = writes(cluster).await?;
    let restores = round.iter().any(|it| it.1 == Operation::Restore);
    // No writer runs yet, so this Snapshot has exactly the writes of earlier rounds.
    if restores {
        cluster.back_up(&format!("before-{id}")).await?;
    }
    cluster.write(&id).await?;
    let writer = RefCell::new(start_writer(cluster).await?);
    let user = User { cluster, round, id: &id, next, before: cluster.state().await?, writer };
    try_join_all(round.iter().map(async |(second, operation)| {
        sleep(Duration::from_secs(*second)).await;
        user.perform(*operation).await.with_context(|| format!("{operation:?}"))
    }))
    .await?;
    let is_done = |now: &State| {
        now.is_settled()?;
        round.iter().try_for_each(|it| user.sees_the_effect(it.1, now))
    };
    cluster.until("the cluster has reached its spec", is_done).await?;
    cluster.serves().await?;
    ensure!(cluster.has(&id).await? != restores, "Secret {id} must be gone after a restore, and only then");

    // The writer gives a hanging request two seconds, and after a restore none of its writes may have succeeded yet.
    sleep(Duration::from_secs(4)).await;
    let present = writes(cluster).await?;
    let lost: Vec<_> = earlier.difference(&present).collect();
    ensure!(lost.is_empty(), "{} writes of earlier rounds are lost, such as {}", lost.len(), lost[0]);
    let stopped = user.writer.into_inner().stop(cluster.client().await?);
    let (count, gap) = timeout(TIMEOUT, stopped).await??;
    cluster.log(&format!(
        "round {number} took {:.0?}; {count} writes, none lost; longest gap {gap:.1} s",
        began.elapsed()
    ));
    // A restored member can have the ID of a former one.
    cluster.annotate(REPLACE_MEMBER, "").await
}

async fn start_writer(cluster: &Subject) -> Result<Writer> {
    Ok(Writer::with_pause(cluster.client().await?, WRITER_PAUSE))
}

/// The names of all that writers have stored.
async fn writes(cluster: &Subject) -> Result<BTreeSet<String>> {
    let list = async || {
        let api = Api::<ConfigMap>::namespaced(cluster.client().await?, "default");
        Ok(api.list(&ListParams::default()).await?.iter().map(ConfigMap::name_any).collect())
    };
    cluster.retry("the API lists the writes", list).await
}

/// The user of a cluster during one round.
struct User<'a> {
    cluster: &'a Subject,
    round: &'a Round,
    id: &'a str,
    /// The other version of k0s.
    next: &'a str,
    before: State,
    writer: RefCell<Writer>,
}

impl User<'_> {
    async fn perform(&self, operation: Operation) -> Result<()> {
        let (cluster, id, spec) = (self.cluster, self.id, &self.before.cluster["spec"]);
        let change = match operation {
            Operation::Snapshot => return self.back_up().await,
            Operation::Restore => return self.restore().await,
            Operation::KillPod(number) => return self.kill(number).await,
            Operation::RestartEtcd => return cluster.annotate(RESTART_AT, &format!("etcd/{id}")).await,
            Operation::ReplaceMember(number) => {
                return cluster.annotate(REPLACE_MEMBER, &self.member(number)).await;
            }
            Operation::Rollout => {
                let container = json!({"name": "controller", "env": [{"name": "ROUND", "value": id}]});
                json!({"podTemplate": {"spec": {"containers": [container]}}})
            }
            Operation::ChangeVersion if spec["version"] == self.next => {
                json!({"version": cluster.run.version()})
            }
            Operation::ChangeVersion => json!({"version": self.next}),
            Operation::RotateKey => {
                let generation = spec["secretsEncryption"]["keyGeneration"].as_u64().context("no key")?;
                json!({"secretsEncryption": {"keyGeneration": generation + 1}})
            }
            Operation::ScaleControlPlane(replicas) => json!({"replicas": replicas}),
            Operation::ScaleEtcd(members) => json!({"storage": {"etcd": {"replicas": members}}}),
            Operation::Hibernate => {
                cluster.change(json!({"hibernate": true})).await?;
                cluster.until("the cluster hibernates", State::is_hibernated).await?;
                json!({"hibernate": false})
            }
            Operation::Doze { seconds } => {
                cluster.change(json!({"hibernate": true})).await?;
                sleep(Duration::from_secs(seconds)).await;
                json!({"hibernate": false})
            }
            Operation::MistypeFlag { seconds } => {
                cluster.mistype_a_flag().await?;
                sleep(Duration::from_secs(seconds)).await;
                json!({"k0sConfig": null})
            }
            Operation::MistypeImage { seconds } => {
                cluster.change(json!({"image": MISSING_IMAGE})).await?;
                sleep(Duration::from_secs(seconds)).await;
                json!({"image": null})
            }
        };
        cluster.change(change).await
    }

    /// Checks what [`State::is_settled`] does not.
    fn sees_the_effect(&self, operation: Operation, now: &State) -> Result<()> {
        let has_variable = |pod: &&Value| {
            pod["spec"]["containers"][0]["env"]
                .as_array()
                .into_iter()
                .flatten()
                .any(|it| it["value"] == self.id)
        };
        let has_restarted = |pod: &&Value| pod["metadata"]["annotations"][RESTART_AT] == self.id;
        let is_observed = match operation {
            Operation::Rollout => now.pods_of("cluster").iter().all(has_variable),
            Operation::RestartEtcd => now.pods_of("etcd").iter().all(has_restarted),
            Operation::ReplaceMember(number) => !now.voters().contains(&self.member(number)),
            _ => true,
        };
        ensure!(is_observed, "{operation:?} has not taken effect");
        Ok(())
    }

    fn member(&self, number: usize) -> String {
        let mut voters = self.before.voters();
        voters.remove(number % voters.len())
    }

    async fn kill(&self, number: usize) -> Result<()> {
        let pods = self.cluster.state().await?.pods;
        let Some(pod) = pods.iter().cycle().nth(number).map(name) else { return Ok(()) };
        self.cluster.log(&format!("killing {pod}"));
        // Without any grace period, its successor could open the volume while it still runs.
        let delete = ["delete", "pod", pod, "--grace-period=1", "--wait=false", "--ignore-not-found"];
        ask(&self.cluster.run, &delete).await.map(drop)
    }

    /// Whether another operation of this round can make this one's Snapshot fail.
    fn is_interrupted(&self, operation: Operation) -> bool {
        self.round.iter().any(|it| it.1 != operation && it.1.interrupts_snapshots())
    }

    async fn back_up(&self) -> Result<()> {
        match self.cluster.try_backup(self.id).await? {
            Some(failure) if self.is_interrupted(Operation::Snapshot) => self.cluster.log(&failure),
            Some(failure) => bail!(failure),
            None => {}
        }
        Ok(())
    }

    async fn restore(&self) -> Result<()> {
        let cluster = self.cluster;
        cluster.start_restore(&format!("before-{}", self.id)).await?;
        let has_replaced_the_data = async || {
            let now = cluster.state().await?;
            // Without a final Snapshot, only the user may give up the volumes (H-91).
            let awaited = now.cluster["status"]["restore"]["awaitedDeletions"].as_array();
            for claim in awaited.filter(|_| self.is_interrupted(Operation::Restore)).into_iter().flatten() {
                let name = claim["name"].as_str().context("no name")?;
                if cluster.run.get(PVC, name).await?["metadata"]["uid"] == claim["uid"] {
                    cluster.log(&format!("the restore asks for consent: deleting PVC {name}"));
                    cluster.run.start_deletion(PVC, name).await?;
                }
            }
            now.says("Restoring", "Starting", "").or_else(|_| now.says("Restoring", "Restored", ""))
        };
        cluster.retry("the restore replaces the data", has_replaced_the_data).await?;
        // The restore has undone this round's writes, and all from now on must last.
        self.writer.replace(start_writer(cluster).await?);
        Ok(())
    }
}
