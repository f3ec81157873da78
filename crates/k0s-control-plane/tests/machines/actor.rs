//! Plays Cluster API, the providers of bootstrap data and hosts, and k0s. It knows the true members of etcd, and fails
//! the test when the manager does something that would endanger them. It shares no rule with the manager.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use api::records::JOINED_AT;
use cluster_api::names::{ANNOTATION_CONTROL_PLANE_HOOK, LABEL_CONTROL_PLANE};
use jiff::Timestamp;
use reconcile::clock;
use serde_json::{Value, json};
use testbed::faults::Relay;

use crate::objects::{Objects, as_owner, is_deleting, name};

/// Longer than the wait after a join, but too short to make certificates expire.
const A_WHILE: Duration = Duration::from_hours(1);
/// Each new manager waits for a renewal of the leases, and each renewal is work for the API server.
const RENEWAL: Duration = Duration::from_millis(600);
/// The k0s versions that stop a member while it still has its vote.
const STOP_FIRST: [&str; 1] = ["v1.35.2+k0s.0"];
/// The k0s versions that have no labels on their EtcdMembers.
const UNLABELLED: [&str; 1] = ["v1.33.4+k0s.0"];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum State {
    Joining,
    Voting,
    /// The controller votes, and is asked to leave.
    Asked,
    Left,
    Gone,
}

#[derive(Debug)]
pub struct Host {
    pub machine: String,
    pub state: State,
    pub k0s_runs: bool,
    pub kubelet_runs: bool,
    /// The host's name differs from the name of the Machine, and the lease is named after it.
    name: String,
    address: String,
    pub version: String,
    drained: bool,
    reported: Value,
}

impl Host {
    fn votes(&self) -> bool {
        matches!(self.state, State::Voting | State::Asked)
    }

    pub fn works(&self) -> bool {
        self.votes() && self.k0s_runs
    }

    pub fn lease(&self) -> String {
        format!("k0s-ctrl-{}", self.name)
    }
}

/// What does not happen until a test lets it.
#[derive(Default)]
pub struct Held {
    pub joins: bool,
    pub drains: bool,
    pub leaves: bool,
    pub clean_ups: bool,
    pub updates: bool,
}

pub struct Actor {
    pub objects: Objects,
    pub balancer: Relay,
    /// One for each Machine that has ever existed, in their order. The first one that works leads.
    pub hosts: Vec<Host>,
    pub held: Held,
    /// The whole control plane is deleted, so members need not leave.
    pub teardown: bool,
    /// Joins are moved into the past, so that the manager does not wait for a minute after each.
    pub hurries: bool,
    /// The fewest voters and the most Machines that there have been since a test has set this.
    pub extremes: (usize, usize),
    /// The holder of each lease, and when it has renewed it.
    pub leases: BTreeMap<String, (String, Instant)>,
}

impl Actor {
    /// Takes each host one step further. Requests are judged before the members change.
    pub async fn act(&mut self) -> Result<()> {
        let mut machines = self.objects.list("Machine").await?;
        machines.retain(|machine| machine["metadata"]["labels"][LABEL_CONTROL_PLANE].is_string());
        let before = self.states();
        self.judge_leaves().await?;
        for machine in &machines {
            match self.hosts.iter().position(|host| host.machine == name(machine)) {
                Some(index) => self.follow(index, machine).await?,
                None => self.provision(machine).await?,
            }
        }
        for (index, before) in before.into_iter().enumerate() {
            match (before, self.hosts[index].state) {
                (_, State::Joining) if !self.held.joins => self.join(index).await?,
                (State::Asked, State::Asked) if !self.held.leaves => self.leave(index).await?,
                _ => {}
            }
        }
        self.extremes = (self.extremes.0.min(self.count(Host::votes)), self.extremes.1.max(machines.len()));
        self.carry_out_plan().await?;
        self.renew_leases().await
    }

    async fn renew_leases(&mut self) -> Result<()> {
        let voters = self.hosts.iter().filter(|host| host.votes());
        let own = voters.map(|host| (host.lease(), if host.k0s_runs { host.name.as_str() } else { "" }));
        let leader = self.hosts.iter().find(|host| host.works());
        let lead = leader.map(|host| ("k0s-endpoint-reconciler".to_owned(), host.name.as_str()));
        for (lease, holder) in own.chain(lead) {
            if self.leases.get(&lease).is_none_or(|(former, at)| former != holder || at.elapsed() > RENEWAL) {
                self.renew(&lease, holder).await?;
                self.leases.insert(lease, (holder.to_owned(), Instant::now()));
            }
        }
        Ok(())
    }

    pub fn states(&self) -> Vec<State> {
        self.hosts.iter().map(|host| host.state).collect()
    }

    fn count(&self, which: impl Fn(&Host) -> bool) -> usize {
        self.hosts.iter().filter(|host| which(host)).count()
    }

    pub fn nobody_joins_or_leaves(&self) -> bool {
        self.count(|host| matches!(host.state, State::Joining | State::Asked)) == 0
    }

    async fn judge_leaves(&mut self) -> Result<()> {
        let members = self.objects.list("EtcdMember").await?;
        let mut new = Vec::new();
        for (index, host) in self.hosts.iter_mut().enumerate().filter(|(_, host)| host.votes()) {
            let member = members.iter().find(|member| name(member) == host.machine);
            ensure!(member.is_some(), "the EtcdMember of the voter {} was deleted", host.machine);
            if member.unwrap()["spec"]["leave"] != true {
                host.state = State::Voting;
            } else if host.state == State::Voting {
                new.push(index);
            }
        }
        for index in new {
            let host @ Host { machine, .. } = &self.hosts[index];
            ensure!(host.drained, "{machine} is asked to leave before it is drained");
            ensure!(
                self.nobody_joins_or_leaves(),
                "{machine} is asked to leave while another joins or leaves"
            );
            let (voters, others) =
                (self.count(Host::votes), self.count(|it| it.works() && it.machine != *machine));
            let helps = host.k0s_runs && !STOP_FIRST.contains(&host.version.as_str());
            ensure!(2 * (others + usize::from(helps)) > voters, "no quorum could remove {machine}");
            ensure!(2 * others > voters - 1, "there would be no quorum without {machine}");
            self.hosts[index].state = State::Asked;
        }
        Ok(())
    }

    async fn provision(&mut self, machine: &Value) -> Result<()> {
        let (name, number) = (name(machine), self.hosts.len() + 1);
        ensure!(self.nobody_joins_or_leaves(), "{name} is created while another joins or leaves");
        ensure!(self.count(Host::works) == self.count(Host::votes), "{name} is created beside a dead voter");
        for kind in ["RemoteMachine", "K0sControllerConfig"] {
            self.objects
                .patch(kind, name, json!({"metadata": {"ownerReferences": as_owner(machine)}}))
                .await?;
        }
        let data = json!({"spec": {"bootstrap": {"dataSecretName": name}}});
        self.objects.patch("Machine", name, data).await?;
        // The manager may connect to it. The API server listens at the first one.
        let address = format!("127.0.0.{number}");
        let status = json!({"status": {"addresses": [{"type": "InternalIP", "address": address}]}});
        self.objects.apply("RemoteMachine", name, status).await?;
        self.hosts.push(Host {
            machine: name.to_owned(),
            state: State::Joining,
            k0s_runs: true,
            kubelet_runs: machine["metadata"]["labels"]["k0smotron.io/control-plane-worker-enabled"]
                == "true",
            name: format!("host-{number}"),
            address,
            version: machine["spec"]["version"].as_str().unwrap().to_owned(),
            drained: false,
            reported: Value::Null,
        });
        Ok(())
    }

    /// What Cluster API does with a Machine that has its host.
    async fn follow(&mut self, index: usize, machine: &Value) -> Result<()> {
        let (host, name) = (&mut self.hosts[index], name(machine));
        if machine["metadata"]["annotations"][ANNOTATION_CONTROL_PLANE_HOOK].is_null() {
            ensure!(is_deleting(machine) && (self.teardown || !host.votes()), "the voter {name} has no hook");
            if !self.held.clean_ups {
                self.objects.delete("RemoteMachine", name).await?;
                self.objects.delete("K0sControllerConfig", name).await?;
                self.objects.patch("Machine", name, json!({"metadata": {"finalizers": null}})).await?;
                host.state = State::Gone;
            }
            return Ok(());
        }
        let joined =
            machine["metadata"]["annotations"][JOINED_AT].as_str().and_then(|time| time.parse().ok());
        let earlier = clock::now() - A_WHILE;
        if self.hurries && !is_deleting(machine) && joined.is_some_and(|at: Timestamp| at > earlier) {
            self.objects
                .patch("Machine", name, json!({"metadata": {"annotations": {JOINED_AT: earlier}}}))
                .await?;
        }
        let ready = host.works() && host.kubelet_runs;
        let mut conditions =
            Vec::from(["Ready", "Available", "NodeReady"].map(|it| condition(it, ready, it, "")));
        if is_deleting(machine) {
            host.drained |= !self.held.drains;
            let reason = if host.drained { "WaitingForPreTerminateHook" } else { "DrainingNode" };
            conditions.push(condition("Deleting", true, reason, ""));
        }
        let status = json!({"status": {"phase": "Running", "conditions": conditions}});
        if std::mem::replace(&mut host.reported, status.clone()) != status {
            self.objects.apply("Machine", name, status).await?;
        }
        Ok(())
    }

    async fn join(&mut self, index: usize) -> Result<()> {
        self.hosts[index].state = State::Voting;
        let host @ Host { machine, name, address, version, .. } = &self.hosts[index];
        self.renew(&host.lease(), name).await?;
        let addresses =
            json!([{"type": "InternalIP", "address": address}, {"type": "Hostname", "address": name}]);
        for body in [json!({}), json!({"status": {"k0sVersion": version, "addresses": addresses}})] {
            self.objects.apply("ControlNode", machine, body).await?;
        }
        let mut member = json!({"spec": {"leave": false}});
        if !UNLABELLED.contains(&version.as_str()) {
            member["metadata"]["labels"] = json!({
                "k0s.k0sproject.io/controller-lease": host.lease(), "k0s.k0sproject.io/shutdown-on-leave": name,
            });
        }
        self.objects.apply("EtcdMember", machine, member).await?;
        self.report(host, "True", "").await?;
        if index == 0 {
            self.balancer.open();
        }
        Ok(())
    }

    async fn leave(&mut self, index: usize) -> Result<()> {
        self.hosts[index].state = State::Left;
        let host = &self.hosts[index];
        self.renew(&host.lease(), "").await?;
        self.report(host, "False", "Member removed from cluster").await
    }

    async fn report(&self, host: &Host, joined: &str, message: &str) -> Result<()> {
        let conditions = json!([{"type": "Joined", "status": joined}]);
        let status =
            json!({"status": {"peerAddress": host.address, "message": message, "conditions": conditions}});
        self.objects.apply("EtcdMember", &host.machine, status).await.map(drop)
    }

    /// The clocks of the hosts are an hour behind.
    async fn renew(&self, lease: &str, holder: &str) -> Result<()> {
        let time = format!("{:.6}", clock::now() - jiff::SignedDuration::from_hours(1));
        let spec = json!({"spec": {"holderIdentity": holder, "renewTime": time}});
        self.objects.apply("Lease", lease, spec).await.map(drop)
    }
}

pub fn condition(type_: &str, holds: bool, reason: &str, message: &str) -> Value {
    json!({
        "type": type_, "status": if holds { "True" } else { "False" }, "reason": reason, "message": message,
        "lastTransitionTime": "2026-01-01T00:00:00Z",
    })
}
