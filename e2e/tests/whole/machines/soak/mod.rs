//! Random operations overlap on controllers without kubelets, while a client writes. It checks with real k0s what the
//! model in `membership` assumes.
//!
//! Scenario `soak-machines`: rounds include outages of hosts and mistyped flags. After each, the cluster must reach its
//! spec with every acknowledged write, etcd must have one voter for each Machine and no other member, and the free
//! hosts must be clean. It shortens the minute after a join to ten seconds, and needs the same k0s as `soak`.
//! `K0SMOTRON_ONLY` selects among the clusters `three` and `one` (controllers).

mod rounds;
mod user;

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use e2e::k0s::K0s;
use e2e::wait::answer_within;
use e2e::writer::Writer;
use futures::future::{join_all, try_join_all};
use jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};
use testbed::dice::Dice;
use tokio::time::sleep;

use super::downloads::Downloads;
use super::state::JOINED_AT;
use super::{NAME, OnMachines, ensure_clean, members};
use crate::operations::{all_passed, rounds_or, selected};
use crate::recovery::store::Store;
use crate::support::{CONTROL_PLANE, MACHINE, TestRun, condition, name, seed, store_secret, workload_client};
use rounds::Round;
use user::User;

/// Each cluster, and how many controllers it usually has.
const CLUSTERS: [(&str, usize); 2] = [("three", 3), ("one", 1)];
/// The clusters share them, unless `K0SMOTRON_ROUNDS` sets another number.
const ROUNDS: usize = 20;
/// A round can replace three controllers three times, and k0s removes a dead member only after five minutes.
const TIMEOUT: Duration = Duration::from_mins(20);
const WRITER_PAUSE: Duration = Duration::from_millis(500);
/// What is left of the minute after a join in which no controller is removed.
const AFTER_A_JOIN: SignedDuration = SignedDuration::from_secs(10);
const MINUTE: SignedDuration = SignedDuration::from_mins(1);
/// These must be True after each round, and their changes are printed.
const CONDITIONS: [&str; 6] = [
    "Reconciled",
    "Available",
    "EtcdClusterHealthy",
    "ControlPlaneComponentsHealthy",
    "K0sConfigSynced",
    "SecretsEncrypted",
];

pub async fn clusters_settle_and_lose_no_write(shared: &TestRun) -> Result<()> {
    ensure!(shared.bed.k0s.genuine(), "this scenario needs real k0s");
    let (names, seed) = (selected(&CLUSTERS.map(|it| it.0))?, seed()?);
    let count = rounds_or(ROUNDS)?.div_ceil(names.len());
    shared.log(&format!("the rounds are random: K0SMOTRON_SEED={seed}"));
    let (versions, store) = (&[shared.bed.k0s.clone(), shared.next_version()?], &Store::start(shared).await?);
    let mut seeds = Dice::new(seed, 0);
    // With dice of its own, a cluster's first rounds depend neither on their number nor on the other cluster.
    let all = CLUSTERS.map(|(name, replicas)| {
        (name, replicas, rounds::draw(&mut Dice::new(seeds.roll(u64::MAX), 0), replicas, count))
    });
    let each = all.iter().filter(|it| names.contains(&it.0)).map(async |(name, replicas, rounds)| {
        let run = &shared.within(&format!("soak-machines-{name}"), shared.bed.k0s.clone())?;
        let result = Box::pin(soak(run, *replicas, rounds, versions, store)).await;
        result.with_context(|| run.namespace.clone()).inspect_err(|it| run.log(&format!("FAILED: {it:#}")))
    });
    all_passed(join_all(each).await).with_context(|| format!("K0SMOTRON_SEED={seed}"))
}

async fn soak(
    run: &TestRun,
    replicas: usize,
    rounds: &[Round],
    versions: &[K0s; 2],
    store: &Store,
) -> Result<()> {
    let pool = OnMachines::pool(run, 4, e2e::pool::JOIN_PORT).await?;
    for host in &pool.hosts {
        // Only kubelets need the test bed's links there, and a host that was never used must count as clean.
        host.exec("rm -r /var/lib/k0s/bin").await?;
    }
    let downloads = Downloads::of(run, &pool, &versions.each_ref()).await?;
    let this = OnMachines::without_workers(run, pool, |spec| {
        // With open health paths, the older k0s could not be installed in place.
        let api = json!({"extraArgs": {"anonymous-auth": "false"}});
        // Without a kubelet, the Job of a Snapshot must reach etcd from outside.
        let storage = json!({"etcd": {"extraArgs": {"listen-client-urls": "https://0.0.0.0:2379"}}});
        let settings = json!({
            "replicas": replicas, "secretsEncryption": {"keyGeneration": 1}, "backup": store.backup(),
            // About half of the power cuts last long enough for a repair to begin.
            "remediation": {"lostNodeTimeoutSeconds": 60, "joinTimeoutSeconds": 180},
            "k0sConfigSpec": {"args": ["--disable-components=metrics-server"], "k0s": {"spec": {"api": api, "storage": storage}}},
        });
        k0s::merge(spec, settings);
        downloads.choose(&versions[0], spec);
    })?;
    let all_rounds = async {
        store.apply_secrets(run).await?;
        this.until_settled().await?;
        for (number, round) in (1..).zip(rounds) {
            let steps: Vec<_> = round.iter().map(|(second, it)| format!("{it:?} at {second} s")).collect();
            let (id, title) = (format!("round-{number}"), format!("round {number}: {}", steps.join(", ")));
            this.log(&title);
            let is_first = run.get(CONTROL_PLANE, NAME).await?["spec"]["version"] == versions[0].version;
            let other_version = &versions[usize::from(is_first)];
            let user = User { cluster: &this, downloads: &downloads, other_version, id: &id };
            Box::pin(play(&user, round)).await.context(title)?;
        }
        Ok(())
    };
    let steps = async {
        tokio::select! {
            result = Box::pin(all_rounds) => result,
            failure = Box::pin(this.is_followed()) => failure,
        }?;
        this.forget_snapshots().await?;
        this.nothing_is_left(this.start_deletion().await?).await
    };
    this.explain_failure(Box::pin(steps)).await
}

async fn play(user: &User<'_>, round: &Round) -> Result<()> {
    let (cluster, run, began) = (user.cluster, user.cluster.run, Instant::now());
    store_secret(run, NAME, user.id).await?;
    let earlier = cluster.stored().await?;
    let writer = Writer::with_pause(workload_client(run, NAME).await?, WRITER_PAUSE);
    try_join_all(round.iter().map(async |(second, operation)| {
        sleep(Duration::from_secs(*second)).await;
        Box::pin(user.perform(*operation)).await.with_context(|| format!("{operation:?}"))
    }))
    .await?;
    cluster.until_settled().await?;
    for (_, operation) in round {
        user.sees_the_effect(*operation).await.with_context(|| format!("after {operation:?}"))?;
    }
    store_secret(run, NAME, &format!("after-{}", user.id)).await?;
    let present = cluster.stored().await?;
    let lost: Vec<_> = earlier.difference(&present).collect();
    ensure!(lost.is_empty(), "{} writes of earlier rounds are lost, such as {}", lost.len(), lost[0]);
    let (count, gap) = writer.stop(workload_client(run, NAME).await?).await?;
    let (id, took) = (user.id, began.elapsed());
    cluster.log(&format!("{id} took {took:.0?}; {count} writes, none lost; longest gap {gap:.1} s"));
    Ok(())
}

impl OnMachines<'_> {
    /// The names of all that was written. Secrets can be listed only if each has a key that the API server knows.
    async fn stored(&self) -> Result<BTreeSet<String>> {
        let mut all = self.items("/api/v1/namespaces/default/configmaps").await?;
        all.extend(self.items("/api/v1/namespaces/default/secrets").await?);
        Ok(all.iter().map(|it| name(it).to_owned()).collect())
    }

    /// Waits until the status, the Machines, etcd and the hosts all match the spec.
    async fn until_settled(&self) -> Result<()> {
        answer_within(TIMEOUT, "the cluster has reached its spec", || async {
            let observed = self.run.get(CONTROL_PLANE, NAME).await?;
            let key = format!("generation {}", observed["spec"]["secretsEncryption"]["keyGeneration"]);
            for type_ in CONDITIONS {
                let (found, part) =
                    (condition(&observed, type_), if type_ == "SecretsEncrypted" { &*key } else { "" });
                ensure!(
                    found.is_some_and(|it| it.0 == "True" && it.2.contains(part)),
                    "{type_} is {found:?}"
                );
            }
            self.has_controllers(serde_json::from_value(observed["spec"]["replicas"].clone())?).await?;
            let machines = self.controllers().await?;
            members::are_exactly(&machines, async |it: &Value| self.host_of(it).await).await?;
            let used = try_join_all(machines.iter().map(|it| self.host_of(it))).await?;
            for host in &self.pool.hosts {
                if used.iter().any(|it| it.address() == host.address()) {
                    // The status may not yet know that the host was down.
                    host.exec("timeout 20 k0s kubectl get --raw /readyz").await?;
                } else {
                    ensure_clean(host).await?;
                }
            }
            Ok(())
        })
        .await
    }

    /// Prints how the conditions change, and shortens the wait after each join. Returns only if it fails.
    async fn is_followed(&self) -> Result<()> {
        let mut shown = BTreeMap::new();
        loop {
            sleep(Duration::from_secs(2)).await;
            let observed = self.run.get(CONTROL_PLANE, NAME).await?;
            for type_ in CONDITIONS {
                let Some((status, reason, message)) = condition(&observed, type_) else { continue };
                let line = format!("  {type_}={status} {reason} {message}");
                if shown.insert(type_, line.clone()).as_ref() != Some(&line) {
                    self.log(&line);
                }
            }
            for machine in self.controllers().await? {
                let metadata = &machine["metadata"];
                let joined = metadata["annotations"][JOINED_AT].as_str();
                let joined = joined.and_then(|it| it.parse::<Timestamp>().ok());
                let now = reconcile::clock::now();
                if joined.is_some_and(|it| (AFTER_A_JOIN..MINUTE).contains(&now.duration_since(it))) {
                    // The manager also records a leave there. After a conflict with it, the next pass looks again.
                    let change = json!({"resourceVersion": metadata["resourceVersion"], "annotations": {JOINED_AT: format!("{:.0}", now - MINUTE * 2)}});
                    let _ = self.run.patch(MACHINE, name(&machine), json!({"metadata": change})).await;
                }
            }
        }
    }
}
