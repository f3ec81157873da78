//! One control plane with its manager and its actor. The actor works only while a test waits.

use std::collections::BTreeMap;
use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail, ensure};
use reconcile::{Context, Metrics, Scope, clock};
use serde_json::{Value, json};
use testbed::certificates::Pair;
use testbed::faults::{FaultHandle, Relay};
use testbed::{ControlPlaneOnly, Reusable, yaml};
use tokio_util::sync::CancellationToken;
use workload::WorkloadClusters;

use crate::actor::{self, Actor, Held, State};
use crate::objects::{Objects, as_owner, condition};

/// Longer than any wait takes on a busy machine.
pub const TIMEOUT: Duration = Duration::from_mins(5);
/// The users of the manager in the management cluster and in the workload cluster.
const USERS: [&str; 2] = ["manager", "kubernetes-admin"];
pub const KIND: &str = "K0sControlPlane";

/// An API server with the kinds that the controller needs.
pub async fn api_server() -> Result<Reusable> {
    Reusable::take("both clusters", Box::pin(new_api_server())).await
}

async fn new_api_server() -> Result<ControlPlaneOnly> {
    let server = ControlPlaneOnly::start().await?;
    let mut crds = testbed::cluster_api::crds()?;
    crds.extend(testbed::cluster_api::crds_of(&["machinehealthchecks"])?);
    crds.extend(yaml::read(Path::new("../../e2e/k0s-stand-in/internal/controlplane/manifests/crds.yaml"))?);
    server.apply_crds(&crds).await?;
    server.apply_our_crds(&["k0scontrolplanes", "k0scontrollerconfigs", "snapshots"]).await?;
    server.apply_our_crds(&["remotemachines", "remotemachinetemplates", "pooledremotemachines"]).await?;
    Ok(server)
}

pub struct World<'a> {
    server: &'a ControlPlaneOnly,
    pub objects: Objects,
    pub actor: Actor,
    /// Sets up the faults of each manager that is started.
    pub prepare: Box<dyn Fn(&FaultHandle)>,
    /// The faults of the manager that runs.
    pub faults: FaultHandle,
    pub starts: usize,
    pub watch_filter: Option<String>,
    manager: Option<Context>,
}

impl<'a> World<'a> {
    /// Creates Cluster `c` with control plane `cp` in a new namespace. The manager starts with the first wait.
    pub async fn new(
        server: &'a ControlPlaneOnly,
        namespace: &str,
        replicas: u32,
        version: &str,
    ) -> Result<Self> {
        let client = server.client().await?;
        let objects = Objects { workload: client.clone(), client, namespace: namespace.to_owned() };
        for kind in ["EtcdMember", "ControlNode", "Lease", "ClusterConfig", "Plan"] {
            for name in objects.names(kind).await? {
                objects.delete(kind, &name).await?;
            }
        }
        let balancer = Relay::to(&server.url()).await?;
        objects.apply("Namespace", namespace, json!({})).await?;
        // With the CA of the server, the kubeconfig that the manager issues works. It generates the other keys.
        let ca = Pair::read(&server.dir().join("pki"), "ca")?;
        objects
            .apply("Secret", "c-ca", json!({"stringData": {"tls.crt": ca.certificate, "tls.key": ca.key}}))
            .await?;
        let host = json!({"pool": "pool", "machine": {"address": "192.0.2.1", "sshKeyRef": {"name": "ssh"}}});
        objects.apply("PooledRemoteMachine", "host", json!({ "spec": host })).await?;
        objects.apply("RemoteMachineTemplate", "hosts", template("pool")).await?;
        let cluster = json!({"spec": {
            "controlPlaneEndpoint": {"host": "127.0.0.1", "port": balancer.port()},
            "controlPlaneRef": {"apiGroup": "controlplane.cluster.x-k8s.io", "kind": KIND, "name": "cp"},
        }});
        let cluster = objects.apply("Cluster", "c", cluster).await?;
        let provisioned = json!({"status": {"initialization": {"infrastructureProvisioned": true}}});
        objects.apply("Cluster", "c", provisioned).await?;
        let control_plane = json!({
            "metadata": {"ownerReferences": as_owner(&cluster), "labels": {"cluster.x-k8s.io/cluster-name": "c"}},
            "spec": {
                "replicas": replicas, "version": version, "k0sConfigSpec": {"args": ["--enable-worker"]},
                "machineTemplate": {"infrastructureRef": {
                    "apiVersion": "infrastructure.cluster.x-k8s.io/v1beta2", "kind": "RemoteMachineTemplate",
                    "name": "hosts", "namespace": namespace,
                }},
            },
        });
        objects.apply(KIND, "cp", control_plane).await?;
        let actor = Actor {
            objects: objects.clone(),
            balancer,
            hosts: vec![],
            held: Held::default(),
            teardown: false,
            hurries: false,
            extremes: (0, 0),
            leases: BTreeMap::new(),
        };
        let (prepare, faults) = (Box::new(|_: &FaultHandle| ()), FaultHandle::new());
        Ok(Self { server, objects, actor, prepare, faults, starts: 0, watch_filter: None, manager: None })
    }

    /// Starts a manager that shares nothing with the one before.
    pub async fn restart(&mut self) -> Result<()> {
        if let Some(former) = self.manager.take() {
            former.stop().cancel();
            former.ended().await;
        }
        self.faults = FaultHandle::new();
        (self.prepare)(&self.faults);
        let client = self.server.faulty_client(USERS[0], &["system:masters"], &self.faults).await?;
        let scope = Scope {
            namespaces: vec![self.objects.namespace.clone()],
            watch_filter: self.watch_filter.clone(),
        };
        let context =
            Context::new(client, scope, Metrics::default(), CancellationToken::new(), Duration::ZERO);
        context.set_job_image("manager");
        context.watch_clusters();
        context.spawn(k0s_control_plane::run(
            context.clone(),
            WorkloadClusters::new(&context, false),
            2,
            api::defaults::ETCD_IMAGE.to_owned(),
        ));
        self.manager = Some(context);
        self.starts += 1;
        Ok(())
    }

    /// Lets manager and actor work until this holds of the world and the control plane.
    pub async fn until(&mut self, what: &str, holds: impl Fn(&Self, &Value) -> bool) -> Result<Value> {
        let began = Instant::now();
        loop {
            if self.manager.is_none() || self.faults.is_cut() {
                self.restart().await?;
            }
            let acted = Box::pin(self.actor.act()).await;
            let object = self.objects.get(KIND, "cp").await?;
            let (namespace, states) = (&self.objects.namespace, self.actor.states());
            let situation =
                || format!("{namespace}: waiting for {what} with {states:?} and {}", object["status"]);
            acted.with_context(situation)?;
            if holds(self, &object) {
                return Ok(object);
            }
            if began.elapsed() > TIMEOUT {
                bail!(situation());
            }
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    }

    /// Waits until reason and message of a condition contain all these texts.
    pub async fn says(&mut self, type_: &str, texts: &[&str]) -> Result<Value> {
        let said = |_: &Self, object: &Value| {
            let condition = condition(object, type_);
            texts.iter().all(|text| condition.contains(text))
        };
        self.until(&format!("{type_} {texts:?}"), said).await
    }

    pub async fn reaches(&mut self, states: &[State]) -> Result<()> {
        self.until(&format!("{states:?}"), |world, _| world.actor.states() == states).await.map(drop)
    }

    /// Checks that the hosts are in these states when the manager has had time to do something wrong.
    pub async fn stays(&mut self, states: &[State]) -> Result<()> {
        self.pass(Duration::from_millis(700)).await?;
        let (namespace, found) = (&self.objects.namespace, self.actor.states());
        ensure!(found == states, "{namespace}: {found:?} instead of {states:?}");
        Ok(())
    }

    pub async fn pass(&mut self, time: Duration) -> Result<()> {
        let began = Instant::now();
        self.until("time to pass", |_, _| began.elapsed() > time).await.map(drop)
    }

    /// Waits until so many controllers are ready, and checks that nothing is left of others.
    pub async fn settles(&mut self, replicas: usize) -> Result<Value> {
        let settled = |world: &Self, object: &Value| {
            let status = &object["status"];
            world.actor.states().into_iter().filter(|it| *it != State::Gone).eq(vec![State::Voting; replicas])
                && status["observedGeneration"] == object["metadata"]["generation"]
                && ["replicas", "readyReplicas", "upToDateReplicas"]
                    .iter()
                    .all(|count| status[count] == replicas)
                && condition(object, "Reconciled").starts_with("Reconciled")
                && condition(object, "Available").starts_with("Available")
                && condition(object, "K0sConfigSynced").starts_with("Synced")
        };
        let object = self.until(&format!("{replicas} controllers"), settled).await?;
        let voters = self.actor.hosts.iter().filter(|host| host.state == State::Voting);
        let (mut names, mut leases): (Vec<_>, Vec<_>) =
            voters.map(|it| (it.machine.clone(), it.lease())).unzip();
        names.sort();
        leases.sort();
        for kind in ["Machine", "RemoteMachine", "K0sControllerConfig", "EtcdMember", "ControlNode"] {
            assert_eq!(self.objects.names(kind).await?, names, "{kind}");
        }
        leases.push("k0s-endpoint-reconciler".to_owned());
        assert_eq!(self.objects.names("Lease").await?, leases);
        Ok(object)
    }

    pub async fn delete(&mut self) -> Result<()> {
        self.actor.teardown = true;
        self.objects.delete(KIND, "cp").await
    }

    /// Waits until the control plane is gone, and checks that its Machines went before.
    pub async fn vanishes(&mut self) -> Result<()> {
        self.until("the deletion", |_, object| object.is_null()).await?;
        for kind in ["Machine", "RemoteMachine", "K0sControllerConfig"] {
            assert_eq!(self.objects.names(kind).await?, [""; 0], "{kind}");
        }
        Ok(())
    }

    pub async fn edit(&self, spec: Value) -> Result<()> {
        self.objects.patch(KIND, "cp", json!({ "spec": spec })).await
    }

    /// Lets a Machine fail its health check, or pass it again.
    pub async fn health_check(&self, host: usize, passed: bool) -> Result<()> {
        let mut check = actor::condition("HealthCheckSucceeded", passed, "Checked", "its disk is full");
        check["lastTransitionTime"] = format!("{:.0}", clock::now()).into();
        let machine = self.objects.get("Machine", &self.machine(host)).await?;
        let mut all = machine["status"]["conditions"].as_array().into_iter().flatten();
        let waiting = actor::condition("OwnerRemediated", false, "WaitingForRemediation", "");
        let answer = all.find(|one| one["type"] == "OwnerRemediated").unwrap_or(&waiting);
        self.objects.report_health(&self.machine(host), json!([check, answer])).await
    }

    /// Waits until a Machine is as desired.
    pub async fn until_machine(
        &mut self,
        host: usize,
        what: &str,
        holds: impl Fn(&Value) -> bool,
    ) -> Result<Value> {
        let began = Instant::now();
        loop {
            let machine = self.objects.get("Machine", &self.machine(host)).await?;
            if holds(&machine) {
                return Ok(machine);
            }
            ensure!(began.elapsed() < TIMEOUT, "waiting for {what} with {machine}");
            self.pass(Duration::from_millis(50)).await?;
        }
    }

    /// The name of the Machine of a host.
    pub fn machine(&self, host: usize) -> String {
        self.actor.hosts[host].machine.clone()
    }

    /// Moves a time that the manager has recorded on a Machine into the past.
    pub async fn backdate(&self, machine: &str, annotation: &str, minutes: u64) -> Result<()> {
        let recorded = &self.objects.get("Machine", machine).await?["metadata"]["annotations"][annotation];
        let time: jiff::Timestamp = recorded.as_str().with_context(|| format!("no {annotation}"))?.parse()?;
        let patch = json!({"metadata": {"annotations": {annotation: time - Duration::from_mins(minutes)}}});
        self.objects.patch("Machine", machine, patch).await
    }

    /// Ends the minute after a join in which no Machine is deleted.
    pub async fn age(&self) -> Result<()> {
        for machine in self.objects.names("Machine").await? {
            self.backdate(&machine, api::records::JOINED_AT, 2).await?;
        }
        Ok(())
    }

    pub fn kubectl(&self, command: &str) -> Result<String> {
        let words: Vec<_> = command.split(' ').chain(["--namespace", &self.objects.namespace]).collect();
        self.server.kubectl(&words)
    }

    pub fn audit_position(&self) -> Result<u64> {
        self.server.audit_position()
    }

    /// The requests of the manager to both clusters since a position of the audit log, without watches.
    pub fn requests_since(&self, position: u64) -> Result<Vec<testbed::control_plane::AuditEntry>> {
        let mut all = self.server.audit_since(position)?;
        all.retain(|one| USERS.contains(&one.user.as_str()) && one.verb != "watch");
        Ok(all)
    }

    /// Waits for an event that no condition announces.
    pub async fn until_event(&mut self, reason: &str) -> Result<()> {
        let began = Instant::now();
        while self.has_event(reason).await.is_err() && began.elapsed() < TIMEOUT {
            self.pass(Duration::from_millis(50)).await?;
        }
        self.has_event(reason).await
    }

    /// Checks that an event with this reason was published.
    pub async fn has_event(&self, reason: &str) -> Result<()> {
        let reasons: Vec<_> =
            self.objects.list("Event").await?.iter().map(|one| one["reason"].clone()).collect();
        ensure!(reasons.iter().any(|one| one == reason), "no event {reason} among {reasons:?}");
        Ok(())
    }
}

impl Drop for World<'_> {
    fn drop(&mut self) {
        if let Some(manager) = &self.manager {
            manager.stop().cancel();
        }
    }
}

pub fn template(pool: &str) -> Value {
    json!({"spec": {"template": {"spec": {"pool": pool}}}})
}
