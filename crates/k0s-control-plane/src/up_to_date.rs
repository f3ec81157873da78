//! How Machines differ from the spec. What a Machine has no record of counts as equal.

use api::{K0sConfigSpec, K0sControlPlaneSpec};
use cluster_api::names::{ANNOTATION_CLONED_FROM_GROUP_KIND, ANNOTATION_CLONED_FROM_NAME};
use k0s::{ClusterConfig, Flag, NODE_LOCAL, Storage};
use kube::ResourceExt;
use serde_json::{Value, json};

use crate::annotations::{CONFIG_HASH, FIXED, SAME_DATABASE, TEMPLATE};
use crate::observe::{Observed, OwnMachine};

/// The digest of what is written to a host only once. It does not depend on whether defaults are spelled out.
pub fn config_hash(spec: &K0sConfigSpec) -> String {
    let host = spec.host();
    let mut value = json!(K0sConfigSpec { k0s: None, tunneling: None, ..spec.clone() });
    value["k0sInstallDir"] = json!(host.install_dir());
    value["downloadURL"] = json!(host.own_download_url());
    value["provisioner"]["type"] = json!(host.provisioner_type());
    value["provisioner"]["platform"] = json!(host.platform());
    format!("v1:{}", workload::digest(k0s::canonical(&value).to_string().as_bytes()))
}

/// The metadata and settings in `machineTemplate`.
pub fn template_record(spec: &K0sControlPlaneSpec) -> String {
    let template = &spec.machine_template;
    let mut settings = template.spec.clone().unwrap_or_default();
    settings.infrastructure_ref = None;
    let metadata = template.metadata.clone().unwrap_or_default();
    k0s::sorted(&json!({ "metadata": metadata, "spec": k0s::canonical(&json!(settings)) })).to_string()
}

/// The differences of one Machine, in the form that Cluster API expects in the condition UpToDate.
pub fn differences(spec: &K0sControlPlaneSpec, machine: &OwnMachine) -> Vec<String> {
    let mut all = Vec::new();
    if let Some((is, wanted)) = machine.version().zip(spec.k0s_version())
        && is != wanted
    {
        all.push(format!("Version {is}, {wanted} required"));
    }
    if let Some((clone, (template, field))) = machine.infrastructure.as_ref().zip(spec.infrastructure_ref()) {
        let differs = |key, wanted: &str| clone.annotation(key).is_some_and(|is| is != wanted);
        let kind = format!("{}.{}", template.kind, template.api_group);
        if differs(ANNOTATION_CLONED_FROM_NAME, &template.name)
            || differs(ANNOTATION_CLONED_FROM_GROUP_KIND, &kind)
        {
            all.push(format!("{field} has changed"));
        }
    }
    for (key, wanted, field) in [
        (CONFIG_HASH, config_hash(&spec.k0s_config_spec), "spec.k0sConfigSpec"),
        (TEMPLATE, template_record(spec), "spec.machineTemplate"),
    ] {
        if machine.object.annotations().get(key).is_some_and(|is| *is != wanted) {
            all.push(format!("{field} has changed"));
        }
    }
    all
}

/// A change with which a new controller would not fit the running cluster, and the remedy.
pub fn impossible_change(observed: &Observed) -> Option<String> {
    let wanted = &observed.desired.as_ref()?.version;
    let versions: Vec<_> = observed.joined().filter_map(OwnMachine::version).collect();
    match versions.iter().max() {
        Some(running) if !versions.contains(wanted) => Some(format!(
            "spec.version: a change from {running} to {wanted} is not supported yet; set it back"
        )),
        _ => refused_config(observed),
    }
}

/// The same for the k0s configuration alone.
pub fn refused_config(observed: &Observed) -> Option<String> {
    let wanted = &observed.desired.as_ref()?.config;
    let wanted = fixed(observed.object.spec.storage(), wanted);
    let recorded: Vec<_> = observed.joined().filter_map(fixed_of).collect();
    let differs = |key: &str| recorded.first().filter(|_| recorded.iter().all(|is| is[key] != wanted[key]));
    if differs("storage").is_some() {
        return Some(
            "spec.k0sConfigSpec: the kind of storage (k0s.spec.storage, --single) cannot change in a cluster that \
             exists; set it back"
                .to_owned(),
        );
    }
    if let Some(port) = differs("joinPort").and_then(|is| is["joinPort"].as_u64()) {
        return Some(format!(
            "spec.k0sConfigSpec.k0s.spec.api.k0sApiPort: {}: a new controller could not join the others at this port; \
             set it back to {port}",
            wanted["joinPort"]
        ));
    }
    let confirmed =
        observed.object.annotations().get(SAME_DATABASE).is_some_and(|it| wanted["database"] == **it);
    if differs("database").is_some() && !confirmed {
        return Some(format!(
            "spec.k0sConfigSpec.k0s.spec.storage names another database, in which a new controller would found a \
             second cluster; set it back, or annotate the control plane with {SAME_DATABASE}={} if only its address \
             has changed",
            wanted["database"]
        ));
    }
    let network =
        |of: &Value| ClusterConfig::from_user(Some(&json!({"spec": {"network": of["network"]}}))).ok();
    let refused = k0s::changes_refused(&network(differs("network")?)?, &network(&wanted)?);
    refused.first().map(|error| format!("spec.k0sConfigSpec.k0s.{error}"))
}

/// What must be the same for all controllers of a cluster.
pub fn fixed(storage: Storage, config: &ClusterConfig) -> Value {
    json!({
        "storage": storage, "database": k0s::digest(&database(config)), "network": config.network(),
        "joinPort": config.join_port(),
    })
}

/// The storage with which a Machine was created.
pub fn storage_of(machine: &OwnMachine) -> Option<Storage> {
    serde_json::from_value(fixed_of(machine)?.get("storage")?.clone()).ok()
}

/// A Machine has its own record, because its config can be deleted while our hook holds it. An adopted one has none.
fn fixed_of(machine: &OwnMachine) -> Option<Value> {
    let config = machine.config.as_ref().and_then(|it| Some(fixed(it.fact.storage, it.fact.k0s.as_ref()?)));
    config.or_else(|| serde_json::from_str(machine.object.annotations().get(FIXED)?).ok())
}

/// What tells one shared database from another. Credentials may change.
fn database(config: &ClusterConfig) -> Value {
    if config.text("storage.type") == Some("kine") {
        let source = config.text("storage.kine.dataSource").unwrap_or_default();
        let (address, query) = source.split_once('?').unwrap_or((source, ""));
        let locates = |pair: &&str| {
            matches!(pair.split('=').next(), Some("host" | "port" | "dbname" | "search_path" | "bucket"))
        };
        return json!([address.rsplit('@').next(), query.split('&').filter(locates).collect::<Vec<_>>()]);
    }
    json!(
        ["endpoints", "etcdPrefix"].map(|field| config.get(&format!("storage.etcd.externalCluster.{field}")))
    )
}

/// Whether the file on a host differs from the spec in a part that k0s does not take from the running cluster.
pub fn has_drifted(observed: &Observed, machine: &OwnMachine) -> bool {
    let dynamic = is_dynamic(observed);
    let local = |config: &ClusterConfig| if dynamic { config.cut(&NODE_LOCAL).listed } else { config.spec() };
    let is = machine.config.as_ref().and_then(|config| config.fact.k0s.as_ref());
    is.zip(observed.desired.as_ref())
        .is_some_and(|(is, desired)| local(is) != local(&desired.config_of(machine.name())))
}

/// Whether k0s takes a part of its configuration from the running cluster.
pub fn is_dynamic(observed: &Observed) -> bool {
    let flags = k0s::flags(&observed.object.spec.k0s_config_spec.args);
    flags.iter().rfind(|flag| flag.name == "--enable-dynamic-config").is_none_or(Flag::is_true)
}
