//! Controllers and workers come and go while a client writes through the load balancer.

use anyhow::{Context, Result, ensure};
use e2e::demo::condition;
use e2e::writer::Writer;
use jiff::Timestamp;
use serde_json::Value;

use super::deletion::ensure_clean;
use super::state::{LEASES, MEMBERS};
use super::{NAME, OnMachines};
use crate::support::{CONTROL_PLANE, MACHINE, POOLED, answer, kubectl, name, workload_client};

/// The longest acceptable time without an acknowledged write, in seconds.
const LONGEST_GAP: f64 = 10.0;
/// The longest acceptable time between a join and the next Machine, in seconds. The target is 2, but other tests keep
/// the computer busy.
const LONGEST_REACTION: f64 = 15.0;

impl OnMachines<'_> {
    /// Makes a change while a client writes and a user watches.
    pub(super) async fn observed(&self, what: &str, change: impl Future<Output = Result<()>>) -> Result<()> {
        self.observed_with_gaps_of(LONGEST_GAP, what, change).await
    }

    pub(super) async fn observed_with_gaps_of(
        &self,
        seconds: f64,
        what: &str,
        change: impl Future<Output = Result<()>>,
    ) -> Result<()> {
        let writer = Writer::start(workload_client(self.run, NAME).await?);
        self.users_see_which_machine_is_handled(Box::pin(change)).await?;
        let (written, gap) = writer.stop(workload_client(self.run, NAME).await?).await?;
        self.log(&format!("{what}; {written} acknowledged writes, none lost; longest gap {gap:.1} s"));
        ensure!(gap <= seconds, "{what}: {gap:.1} s without an acknowledged write");
        Ok(())
    }

    pub(super) async fn set_replicas(&self, kind: &str, name: &str, replicas: usize) -> Result<()> {
        kubectl(&self.run.kubeconfig(), &["scale", kind, name, &format!("--replicas={replicas}")])
            .await
            .map(drop)
    }

    pub(super) async fn scale(&self, replicas: usize) -> Result<()> {
        self.set_replicas("k0scontrolplane", NAME, replicas).await?;
        self.until_controllers(replicas).await
    }

    pub(super) async fn each_machine_followed_the_last_join_at_once(&self) -> Result<()> {
        let (members, audit) = (self.items(MEMBERS).await?, self.run.bed.cluster.audit()?);
        for pair in self.controllers().await?.windows(2) {
            let (last, next) = (name(&pair[0]), name(&pair[1]));
            let member = members.iter().find(|member| name(member) == last).context("no member")?;
            // Joined is the only condition. Its time is rounded down to a second.
            let joined =
                member["status"]["conditions"][0]["lastTransitionTime"].as_str().context("no time")?;
            let created =
                audit.iter().find(|one| one.resource == "machines" && one.name == next && one.code == 201);
            let created = created.with_context(|| format!("the audit log lacks the creation of {next}"))?.at;
            let seconds = created.duration_since(joined.parse::<Timestamp>()?).as_secs_f64();
            let text =
                format!("{next} was created at most {seconds:.1} s after {last} had joined (target: 2 s)");
            ensure!((0.0..LONGEST_REACTION).contains(&seconds), "{text}");
            self.log(&text);
        }
        Ok(())
    }

    async fn leader(&self) -> Result<String> {
        answer("k0s has a leader", || async {
            let leases = self.items(LEASES).await?;
            let holder = |lease: &Value| lease["spec"]["holderIdentity"].clone();
            let lead =
                leases.iter().find(|one| name(one) == "k0s-endpoint-reconciler").context("no lease")?;
            let mut held = leases.iter().filter(|one| holder(one) == holder(lead));
            Ok(held.find_map(|one| name(one).strip_prefix("k0s-ctrl-")).context("no holder")?.to_owned())
        })
        .await
    }

    /// Returns only if fewer members vote and are not asked to leave.
    pub(super) async fn always_vote(&self, count: usize) -> Result<()> {
        loop {
            let members = self.items(MEMBERS).await?;
            let staying =
                members.iter().filter(|one| condition(one, "Joined") && one["spec"]["leave"] != true);
            ensure!(staying.count() >= count, "fewer than {count} members stay: {members:#?}");
            tokio::time::sleep(std::time::Duration::from_millis(500)).await;
        }
    }

    /// The second one stays a voter until the replacement of the first has joined, and says so.
    pub(super) async fn the_leader_and_another_deleted_machine_leave_in_turn(&self) -> Result<()> {
        let (leader, machines) = (self.leader().await?, self.controllers().await?);
        let other = machines.iter().map(name).find(|one| *one != leader).context("no other controller")?;
        self.log(&format!("the Machines of the leader {leader} and of {other} are deleted"));
        let held =
            self.run.until_condition(CONTROL_PLANE, NAME, "Reconciled", "WaitingForJoin", &["is held"]);
        let deleted = async {
            tokio::try_join!(held, self.run.delete(MACHINE, &leader), self.run.delete(MACHINE, other))
        };
        let (why, (), ()) = tokio::select! {
            deleted = deleted => deleted?,
            failure = self.always_vote(2) => return failure,
        };
        self.log(&format!("one of them stayed until a replacement had joined: {why}"));
        self.until_controllers(3).await
    }

    pub(super) async fn the_host_of_a_worker_is_used_again(&self) -> Result<()> {
        let (worker, workers) = (self.until_worker().await?, format!("{NAME}-workers"));
        let host = self.host_of(&worker).await?;
        self.set_replicas("machinedeployment", &workers, 0).await?;
        self.run.until_deleted(MACHINE, name(&worker)).await?;
        let pooled = self.pooled(host).await?;
        self.run
            .until(POOLED, name(&pooled), "it is free", |observed| observed["status"]["reserved"] == false)
            .await?;
        ensure_clean(host).await?;
        self.set_replicas("machinedeployment", &workers, 1).await?;
        let next = self.until_worker().await?;
        ensure!(self.host_of(&next).await?.address() == host.address(), "{} has another host", name(&next));
        self.log("the worker's host returned clean to the pool, and the next worker uses it");
        Ok(())
    }
}
