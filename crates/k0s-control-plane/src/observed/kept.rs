//! What caches keep of objects.

#![allow(
    clippy::unnecessary_wraps,
    clippy::needless_pass_by_value,
    reason = "the signature that a cache needs"
)]

use std::sync::Arc;

use api::reasons::remote_machine::bootstrap_exec_succeeded as bootstrap;
use api::{K0sConfigSpec, K0sControllerConfig};
use cluster_api::names::LABEL_CONTROL_PLANE;
use cluster_api::{Machine, MachineAddress, contract};
use jiff::Timestamp;
use k0s::{ClusterConfig, Flag, Storage};
use kube::ResourceExt;
use kube::api::DynamicObject;
use serde_json::{Map, Value};

use super::{KIND, annotations, refusal};

/// What matters of a K0sControllerConfig.
#[derive(Clone)]
pub struct Config {
    pub k0s: Option<ClusterConfig>,
    pub storage: Storage,
    pub is_dynamic: bool,
    /// The controller does not read `k0s`.
    pub has_own_file: bool,
    /// The config's tunnel, in case the Go implementation has created it.
    pub tunnel: Option<takeover::tunnel::Kept>,
    /// Why it is not ready.
    pub problem: Option<String>,
}

/// What matters of an infrastructure machine.
#[derive(Clone, Default)]
pub struct Infrastructure {
    pub addresses: Vec<MachineAddress>,
    /// The infrastructure machine has a provider ID or an address, or is provisioned.
    pub shows_host: bool,
    /// Why its provider has failed to create the host.
    pub refusal: Option<String>,
    /// The infrastructure machine's status was written after the deletion of its Machine.
    pub knows_of_deletion: bool,
    /// A RemoteMachine is running the bootstrap commands.
    pub bootstrapping: bool,
    /// The infrastructure machine is a RemoteMachine whose host the manager reaches over SSH.
    pub has_login: bool,
    /// When they succeeded, or else when they were first tried.
    pub bootstrapped: Option<Timestamp>,
    /// Why it is not ready.
    pub problem: Option<String>,
}

/// A Machine of a control plane; `None` for a worker.
pub fn machine(mut object: DynamicObject) -> anyhow::Result<Option<Arc<Machine>>> {
    let owned = object.owner_references().iter().any(|owner| owner.kind == KIND);
    if !owned && !object.labels().contains_key(LABEL_CONTROL_PLANE) {
        return Ok(None);
    }
    // The rest is compared by its digest, and can be large.
    if object.annotations().contains_key(annotations::CONFIG_HASH)
        && let Some(config) = object.annotations_mut().get_mut(annotations::CONFIG)
    {
        let mut fields: Map<String, Value> = serde_json::from_str(config).unwrap_or_default();
        fields.retain(|key, _| key.starts_with("download"));
        *config = Value::from(fields).to_string();
    }
    Ok(Some(Arc::new(reconcile::typed(object)?)))
}

pub fn config(object: DynamicObject) -> anyhow::Result<Config> {
    let problem = problem(&object);
    let spec = reconcile::typed::<K0sControllerConfig>(object)?.spec.config;
    let k0s = spec.cluster_config().ok();
    let storage = k0s.as_ref().map_or_default(|config| Storage::of(config, &spec.words()));
    Ok(Config {
        k0s,
        storage,
        is_dynamic: is_dynamic(&spec),
        has_own_file: has_own_file(&spec),
        tunnel: takeover::tunnel::Kept::of(&spec),
        problem,
    })
}

/// Whether a controller that we install takes a part of its configuration from the running cluster.
pub fn is_dynamic(spec: &K0sConfigSpec) -> bool {
    k0s::flags(&spec.words())
        .iter()
        .rfind(|flag| flag.name == "--enable-dynamic-config")
        .is_none_or(Flag::is_true)
}

/// Whether a file of the user takes the place of the k0s configuration that we write.
fn has_own_file(spec: &K0sConfigSpec) -> bool {
    let ours = k0s::names::rendered_config_path(spec.host().working_dir);
    k0s::config_file(&spec.words()).is_some_and(|path| path != ours)
        || spec.files.iter().any(|file| file.path.as_ref() == Some(&ours))
}

pub fn infrastructure(object: DynamicObject) -> anyhow::Result<Infrastructure> {
    let addresses = contract::addresses(&object.data);
    // Only our RemoteMachine has this condition and `status.run`.
    let knows_of_deletion = contract::condition(&object.data, bootstrap::TYPE)
        .is_some_and(|it| it["reason"] == bootstrap::DELETING.name);
    let run = &object.data["status"]["run"];
    let bootstrapping = object.metadata.deletion_timestamp.is_none()
        && run["phase"].as_str().is_some_and(|phase| !matches!(phase, "Done" | "Failed"));
    let bootstrapped = ["finishTime", "startTime"].iter().find_map(|key| run[key].as_str()?.parse().ok());
    let has_key = object.data["spec"]["sshKeyRef"]["name"].as_str().is_some_and(|name| !name.is_empty());
    // The key of a lent host stays in its pool's namespace.
    let has_pool_elsewhere = object.data["spec"]["poolNamespace"].is_string();
    Ok(Infrastructure {
        addresses,
        shows_host: refusal::shows_host(&object.data),
        refusal: refusal::of(&object).map(one_line),
        knows_of_deletion,
        bootstrapping,
        has_login: (has_key || has_pool_elsewhere) && object.data["spec"]["provisionJob"].is_null(),
        bootstrapped,
        problem: problem(&object),
    })
}

pub fn template(object: DynamicObject) -> anyhow::Result<Value> {
    Ok(contract::template(&object.data).clone())
}

fn problem(object: &DynamicObject) -> Option<String> {
    let message = |type_: &str, bad: &str| {
        let found = contract::condition(&object.data, type_).filter(|it| it["status"] == bad)?;
        found["message"].as_str().filter(|message| !message.is_empty())
    };
    message("Deleting", "True").or_else(|| message("Ready", "False")).map(one_line)
}

/// Summaries are bulleted lists, and a column of kubectl shows only one line.
fn one_line(message: &str) -> String {
    /// Several of these are quoted in one message.
    const LONGEST: usize = 600;
    message.trim_start_matches("* ").replace("\n* ", "; ").chars().take(LONGEST).collect()
}
