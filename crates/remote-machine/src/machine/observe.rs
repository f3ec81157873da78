//! What a reconcile looks at: everything is read once, into plain data. Of Secrets only digests are kept.

use std::collections::BTreeMap;

use api::records::adoption::ADOPT;
use api::records::survey;
use api::remote_machine::RemoteMachine;
use cluster_api::names::{ANNOTATION_CONTROL_PLANE_HOOK, LABEL_CLUSTER_NAME};
use cluster_api::{Cluster, Machine, ValidationError, machine_owner};
use jiff::Timestamp;
use kube::ResourceExt as _;
use reconcile::{Controller as _, Entry, Key, Reconcile};
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

use super::pooled::{self, PoolFacts};
use super::{RemoteMachines, guest};
use crate::facts::CleanUpFacts;
use crate::failure::Failure;
use crate::host::HostFacts;
use crate::names::{CLEAN_UP, FINALIZER, HOST_OWNER, JUMP_HOST_KEY, SKIP_ETCD_LEAVE, SSH_HOST_KEY};
use crate::owner::Owner;
use crate::pool::facts;
use crate::pool::inventory::lender;
use crate::tasks::{Run, State, Task};

/// Everything that a decision looks at.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Observed {
    pub now: Timestamp,
    pub remote: RemoteMachine,
    #[serde(default)]
    pub errors: Vec<ValidationError>,
    /// The Machine that owns it.
    #[serde(default)]
    pub machine: Option<MachineFacts>,
    /// The Cluster of that Machine.
    #[serde(default)]
    pub cluster: Option<ClusterFacts>,
    /// Another RemoteMachine that is not being deleted and also reports the same host as provisioned. Only looked for
    /// during a deletion.
    #[serde(default)]
    pub same_host: Option<String>,
    /// See [`super::namesake`]. Only looked for before its bootstrap begins.
    #[serde(default)]
    pub namesake: Option<String>,
    /// See [`crate::host::Expected::ca`]. Only read for a worker that is to be adopted.
    #[serde(default)]
    pub cluster_ca: Option<(String, String)>,
    /// The RemoteMachine's pool, if it uses one.
    #[serde(default)]
    pub pool: PoolFacts,
    /// What this process does on the host, or has done last.
    #[serde(default)]
    pub task: Option<Task>,
    /// What work on the host would be started with. Only read when such work may be started.
    #[serde(default)]
    pub input: Option<Input>,
    /// The Secrets that its clean-up needs and that are not held yet: the name, and the uid if the Secret exists.
    #[serde(default)]
    pub unheld: Vec<(String, Option<String>)>,
}

/// What is used of a Machine.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct MachineFacts {
    pub name: String,
    pub uid: String,
    /// The Secret with the bootstrap data.
    pub data_secret: Option<String>,
    pub provider_id: Option<String>,
    /// The kind of its bootstrap config.
    pub config_kind: Option<String>,
    /// The failure domain that it asks for.
    pub failure_domain: Option<String>,
    /// The Machine's host stays in the etcd cluster.
    pub skip_etcd_leave: bool,
    /// A K0sControlPlane owns it, and takes care of its member of etcd.
    pub of_control_plane: bool,
    pub deleting: bool,
    /// The step at which Cluster API is with its deletion.
    pub deletion_reason: Option<String>,
    /// Since when its controller or its Node is missing or not healthy.
    pub unhealthy_since: Option<Timestamp>,
    /// When its pending update asked for a survey of the host.
    pub survey_requested: Option<Timestamp>,
    /// The recorded answer to that.
    pub survey: Option<survey::Answer>,
    pub labels: BTreeMap<String, String>,
    pub annotations: BTreeMap<String, String>,
    /// This controller has written labels or annotations to it.
    pub ours: bool,
}

impl MachineFacts {
    /// Whether the Machine's host may still be a member of etcd. A control plane restores the hook of a Machine that
    /// stays.
    pub(super) fn is_held(&self) -> bool {
        self.annotations.contains_key(ANNOTATION_CONTROL_PLANE_HOOK)
            || (self.of_control_plane && !self.deleting)
    }
}

/// What is used of a Cluster.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct ClusterFacts {
    /// The Cluster's infrastructure is provisioned, so machines may be created.
    pub infrastructure_provisioned: bool,
    /// The Cluster's control plane has answered.
    pub initialized: bool,
    /// The Cluster's control plane is a K0sControlPlane.
    pub on_machines: bool,
    /// The Cluster as a whole is being deleted.
    pub deleting: bool,
}

impl ClusterFacts {
    pub(super) fn of(cluster: &Cluster) -> Self {
        Self {
            infrastructure_provisioned: cluster.infrastructure_provisioned(),
            initialized: cluster.control_plane_initialized(),
            on_machines: cluster
                .spec
                .control_plane_ref
                .as_ref()
                .is_some_and(|it| it.kind == "K0sControlPlane"),
            deleting: cluster.metadata.deletion_timestamp.is_some(),
        }
    }
}

/// What work on the host needs, or why it is missing.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Input {
    /// Digest of the private key of the user who logs in.
    pub key: Result<String, Failure>,
    /// Digest of the host keys that the spec names; the one of an empty list if it names none.
    pub host_keys: Result<String, Failure>,
    /// The bootstrap data; not read for a clean-up.
    #[serde(default)]
    pub data: Option<Result<DataFacts, Failure>>,
}

/// What is used of the bootstrap data.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct DataFacts {
    /// The id of the run.
    pub run: String,
    /// How many commands it has.
    pub steps: usize,
    /// What the clean-up will need.
    pub facts: CleanUpFacts,
}

pub(super) async fn observe(
    controller: &RemoteMachines,
    reconcile: &Reconcile<RemoteMachine>,
) -> anyhow::Result<Observed> {
    let remote = reconcile.object.as_ref();
    let owner = machine_owner(&remote.metadata).map(|owner| owner.name.to_owned());
    let machine = match &owner {
        Some(name) => reconcile.get_here(&controller.machines, name).await?,
        // A restore or `kubectl replace` may have removed the owner reference.
        None if remote.metadata.deletion_timestamp.is_some() => {
            reconcile.list_here(&controller.machines, &[]).await?.into_iter().find(|machine| {
                let reference = &machine.fact.spec.infrastructure_ref;
                reference.is("infrastructure.cluster.x-k8s.io", "RemoteMachine", &reconcile.key.name)
                    && Some(machine_facts(machine)).is_some_and(|it| it.of_control_plane || it.is_held())
            })
        }
        None => None,
    };
    let cluster_name = machine
        .as_ref()
        .and_then(|machine| machine.label(LABEL_CLUSTER_NAME).map(ToOwned::to_owned))
        .or_else(|| cluster_api::cluster_name_label(&remote.metadata).map(ToOwned::to_owned));
    // No disruptive step depends on the Cluster, so it is never read live.
    let cluster =
        cluster_name.and_then(|name| controller.clusters.get(&Key::new(&*reconcile.key.namespace, name)));
    let uid = remote.metadata.uid.as_deref().unwrap_or_default();
    let mut observed = Observed {
        now: reconcile.now,
        remote: remote.clone(),
        errors: reconcile.errors.clone(),
        machine: machine.as_deref().map(machine_facts),
        cluster: cluster.map(|entry| ClusterFacts::of(&entry.fact)),
        same_host: None,
        cluster_ca: None,
        namesake: None,
        pool: PoolFacts::default(),
        task: controller.tasks.of(&reconcile.key, uid),
        input: None,
        unheld: controller.unheld(remote).await?,
    };
    if observed.deleting() {
        observed.same_host = same_host(controller, &observed);
    } else if !observed.touched_host() {
        let remotes = controller.all_remotes.list(&reconcile.key.namespace, &[]);
        observed.namesake = super::namesake(remote, &facts(&remotes));
    }
    let domain = observed.machine.as_ref().and_then(|machine| machine.failure_domain.as_deref());
    if let Some(lender) = lender(remote) {
        observed.pool = guest::pool(controller, reconcile, (lender, domain)).await?;
        observed.distrust_guest();
    } else if pooled::uses_pool(remote) {
        let hosts = reconcile.list_here(&controller.hosts, &[]).await?;
        let remotes = controller.all_remotes.list(&reconcile.key.namespace, &[]);
        observed.pool = PoolFacts::of(domain, remote, &facts(&hosts), &facts(&remotes));
    }
    if observed.needs_input() {
        observed.input = Some(input(controller, &observed).await?);
        observed.cluster_ca = super::adoption::cluster_ca(&controller.client, &observed).await?;
    }
    observed.distrust_task();
    Ok(observed)
}

/// A copied manifest contains the provider ID of the original, and thereby says that the host of the original was
/// provisioned for the copy.
fn same_host(controller: &RemoteMachines, observed: &Observed) -> Option<String> {
    let others = controller.remotes.all();
    let other = others.iter().find(|entry| {
        entry.uid() != observed.uid()
            && !entry.deleting()
            && super::namesakes::may_be_same_host(&observed.remote, &entry.fact)
            && is_provisioned(&entry.fact)
    })?;
    Some(other.key().to_string())
}

async fn input(controller: &RemoteMachines, observed: &Observed) -> anyhow::Result<Input> {
    let [key, host_keys] = match observed.login() {
        Some(login) => controller.key_digests(&login).await?,
        None => [Err(guest::not_reserved()), Ok(String::new())],
    };
    let data = if observed.deleting() || super::adoption::is_desired(observed) {
        None
    } else {
        controller.payload(observed).await?
    };
    Ok(Input {
        key,
        host_keys,
        data: data.map(|data| {
            data.map(|payload| DataFacts {
                run: payload.run_id(observed.owner().first_uid()),
                steps: if observed.remote.spec.runs_as_script() { 1 } else { payload.steps.len() },
                facts: payload.facts,
            })
        }),
    })
}

fn machine_facts(entry: &Entry<Machine>) -> MachineFacts {
    let machine = &entry.fact;
    let annotations = machine.metadata.annotations.clone().unwrap_or_default();
    MachineFacts {
        name: machine.metadata.name.clone().unwrap_or_default(),
        uid: machine.metadata.uid.clone().unwrap_or_default(),
        data_secret: machine.data_secret_name().map(ToOwned::to_owned),
        provider_id: machine.spec.provider_id.clone().filter(|id| !id.is_empty()),
        config_kind: machine.spec.bootstrap.config_ref.as_ref().map(|reference| reference.kind.clone()),
        failure_domain: machine.spec.failure_domain.clone(),
        skip_etcd_leave: annotations.get(SKIP_ETCD_LEAVE).is_some_and(|value| value != "false"),
        of_control_plane: entry.controller("controlplane.cluster.x-k8s.io", "K0sControlPlane").is_some(),
        deleting: entry.deleting(),
        deletion_reason: machine.deletion_reason().map(ToOwned::to_owned),
        unhealthy_since: super::service::unhealthy_since(machine),
        survey_requested: survey::requested(machine),
        survey: survey::answer(machine),
        labels: machine.metadata.labels.clone().unwrap_or_default(),
        annotations,
        ours: entry.owned.has(RemoteMachines::FIELD_MANAGER),
    }
}

/// Whether the status says so, or the provider ID is set, which happens only at the end of a bootstrap.
fn is_provisioned(remote: &RemoteMachine) -> bool {
    let status = remote.status.as_ref();
    let reported = status.and_then(|status| status.initialization.as_ref()?.provisioned) == Some(true);
    // A host that is to be adopted may come with the ID of its Node.
    let recorded = remote.annotations();
    let is_unchecked = recorded.get(ADOPT).is_some_and(|it| it == "true") && !recorded.contains_key(CLEAN_UP);
    reported || (remote.spec.provider_id.as_deref().is_some_and(|id| !id.is_empty()) && !is_unchecked)
}

/// Whether something may have been sent to the host. The annotation is written before the first byte is.
pub(crate) fn touched_host(remote: &RemoteMachine) -> bool {
    remote.annotations().contains_key(CLEAN_UP) || is_provisioned(remote)
}

impl Observed {
    /// The uid of the RemoteMachine.
    pub fn uid(&self) -> &str {
        self.remote.metadata.uid.as_deref().unwrap_or_default()
    }

    /// The RemoteMachine as the owner of its host.
    pub fn owner(&self) -> Owner {
        let metadata = &self.remote.metadata;
        let namespace = metadata.namespace.as_deref().unwrap_or_default();
        let name = metadata.name.as_deref().unwrap_or_default();
        Owner::new(namespace, name, self.uid(), self.annotation(HOST_OWNER))
    }

    /// Whether the RemoteMachine is being deleted.
    pub fn deleting(&self) -> bool {
        self.remote.metadata.deletion_timestamp.is_some()
    }

    /// Whether the RemoteMachine's host is bootstrapped.
    pub fn provisioned(&self) -> bool {
        is_provisioned(&self.remote)
    }

    /// The value of an annotation.
    pub fn annotation(&self, key: &str) -> Option<&str> {
        self.remote.metadata.annotations.as_ref()?.get(key).map(String::as_str)
    }

    /// Whether the user has set this annotation to `true`.
    pub fn requested(&self, key: &str) -> bool {
        self.annotation(key) == Some("true")
    }

    /// Whether the RemoteMachine has our finalizer.
    pub(crate) fn has_finalizer(&self) -> bool {
        self.remote.metadata.finalizers.iter().flatten().any(|one| one == FINALIZER)
    }

    /// The run that is in progress, else the one that would be started.
    pub fn run(&self) -> Option<Run> {
        let data = self.input.as_ref().and_then(|input| input.data.as_ref()?.as_ref().ok());
        let running = self.task.as_ref().and_then(|task| task.run.clone());
        running.or_else(|| data.map(|data| Run { id: data.run.clone(), steps: data.steps }))
    }

    /// What is known of the host, if this process has bootstrapped it.
    pub fn host(&self) -> Option<&HostFacts> {
        match &self.task.as_ref()?.state {
            State::Provisioned { host } => Some(host),
            State::Probed { found, .. } => Some(&found.host),
            _ => None,
        }
    }

    pub(super) fn touched_host(&self) -> bool {
        touched_host(&self.remote)
    }

    /// Whether the RemoteMachine needs a host of its pool, and none is free.
    pub(super) fn waits_for_host(&self) -> bool {
        pooled::needs_host(&self.remote) && !self.pool.has_host()
    }

    /// Whether the RemoteMachine's Machine belongs to a K0sControlPlane.
    pub(super) fn of_control_plane(&self) -> bool {
        self.machine.as_ref().is_some_and(|machine| machine.of_control_plane)
    }

    /// Secrets are read only if work on the host may follow, so a machine that is settled or waits costs no requests.
    fn needs_input(&self) -> bool {
        let running = self.task.as_ref().is_some_and(|task| matches!(task.state, State::Running { .. }));
        if self.deleting() {
            return self.has_finalizer() && !running;
        }
        let waiting =
            self.cluster.is_none_or(|cluster| !cluster.infrastructure_provisioned) || self.waits_for_host();
        let has_data = self.machine.as_ref().is_some_and(|machine| machine.data_secret.is_some());
        !self.provisioned()
            && !running
            && !waiting
            && (has_data || super::adoption::is_desired(self))
            && self.has_finalizer()
    }

    /// Digest of what work on the host is started with. If it changes, work that has failed is tried again at once.
    pub fn input_digest(&self) -> String {
        let mut hasher = Sha256::new();
        hasher.update(self.remote.metadata.generation.unwrap_or_default().to_be_bytes());
        hasher.update(
            [SSH_HOST_KEY, JUMP_HOST_KEY].map(|key| self.annotation(key).unwrap_or_default()).join(" "),
        );
        if let Some(host) = pooled::host(self).filter(|_| self.is_guest()) {
            hasher.update(format!("{:?} {:?}", host.metadata.uid, host.metadata.generation));
        }
        hasher.update(self.cluster_ca.as_ref().map_or("", |(_, digest)| digest));
        if let Some(input) = &self.input {
            // This is plain data, which always has a JSON form.
            hasher.update(serde_json::to_vec(input).unwrap_or_default());
        }
        hex::encode(&hasher.finalize()[..8])
    }
}
