//! Changes of the spec that a running cluster cannot follow.

use api::records::ALLOW_DOWNGRADE;
use k0s::{ClusterConfig, LeaveLevel, Storage, UpgradeBlocked, UpgradeFacts, Version};
use kube::ResourceExt;
use serde_json::{Value, json};

use super::config;
use crate::observed::annotations::{FIXED, SAME_DATABASE};
use crate::observed::{Observed, OwnMachine};
use crate::rollout::{in_place, up_to_date, update_checks};
use crate::{adoption, restore};

pub use k0s::fixed;

/// A change that the running cluster cannot follow, and the remedy.
pub fn impossible_change(observed: &Observed) -> Option<String> {
    refused_version(observed, &observed.joined().collect::<Vec<_>>())
        .or_else(|| refused_config(observed).filter(|_| !adoption::keeps_config(observed)))
}

/// Like `impossible_change`, for a new controller. A deleted Machine that is too old does not count, because it may be
/// held until its replacement has joined.
pub fn impossible_for_new_machine(observed: &Observed) -> Option<String> {
    // The first controller of a restore joins nobody, so it may also undo an upgrade.
    if observed.restore.record.run_in(restore::stored::Phase::Checked).is_some() {
        return None;
    }
    let target = &observed.desired.as_ref()?.version;
    let mut machines: Vec<_> = observed.joined().collect();
    if machines.iter().any(|it| !it.object.is_deleting()) {
        machines
            .retain(|it| !it.object.is_deleting() || observed.running_version(it).as_ref() >= Some(target));
    }
    refused_version(observed, &machines)
        .or_else(|| adoption::would_lose_config(observed))
        .or_else(|| refused_config(observed))
        .or_else(|| needs_static_config(observed))
}

/// A controller with dynamic configuration gets its vote in etcd, and then waits for a ClusterConfig that only a leader
/// with dynamic configuration provides (C-82). If we have ever written that object, it exists.
pub fn needs_static_config(observed: &Observed) -> Option<String> {
    let is_static = |machine: &&OwnMachine| match &machine.config {
        Some(config) => !config.fact.is_dynamic,
        None => machine
            .installation()
            .map_or(observed.adoption.lacks_cluster_config, |it| !it.has("--enable-dynamic-config")),
    };
    let machine = observed.joined().find(is_static)?;
    (up_to_date::is_dynamic(observed) && observed.push.applied.is_none()).then(|| {
        format!(
            "spec.k0sConfigSpec.args: Machine {} runs without dynamic configuration, so a controller with it could \
             not join; add --enable-dynamic-config=false",
            machine.name()
        )
    })
}

fn refused_version(observed: &Observed, machines: &[&OwnMachine]) -> Option<String> {
    let (spec, target) = (&observed.object.spec, &observed.desired.as_ref()?.version);
    machines.iter().find_map(|machine| in_place::other_version(observed, machine))?;
    if let Err(why) = judge(observed, machines, target) {
        return Some(
            installed_too_old(observed, machines, &why).unwrap_or_else(|| format!("spec.version: {why}")),
        );
    }
    if let Some(why) = update_checks::blocker(observed) {
        return Some(why);
    }
    if spec.updates_in_place()
        && let Some(why) = machines.iter().find_map(|machine| would_not_start(observed, machine, target))
    {
        return Some(why);
    }
    let url = spec.k0s_config_spec.host().own_download_url().filter(|url| url.starts_with("oci://"))?;
    spec.updates_in_place().then(|| {
        format!(
            "spec.k0sConfigSpec.downloadURL: {url:?}: an update in place cannot download from a registry; use an \
             http(s) URL, or set spec.updateStrategy to Recreate"
        )
    })
}

/// An update in place keeps the configuration file of a host.
fn would_not_start(observed: &Observed, machine: &OwnMachine, target: &Version) -> Option<String> {
    let (config, running) = (machine.k0s_config()?, observed.running_version(machine)?);
    let setting =
        config::unsupported(config, target).filter(|it| config::unsupported(config, &running) != Some(it))?;
    Some(format!(
        "spec.version: k0s {target} would not start with {setting} of Machine {}; set it back, or set \
         spec.updateStrategy to Recreate",
        machine.name()
    ))
}

fn judge(observed: &Observed, machines: &[&OwnMachine], target: &Version) -> Result<(), UpgradeBlocked> {
    // Somebody else may have updated the hosts, and the Machines do not say that.
    let running: Vec<_> = machines.iter().filter_map(|machine| observed.running_version(machine)).collect();
    let allowed = observed.object.annotations().get(ALLOW_DOWNGRADE).and_then(|text| text.parse().ok());
    k0s::judge_upgrade(&UpgradeFacts {
        running: &running,
        served: &running,
        target,
        allow_downgrade: allowed.as_ref(),
        kubelets: &[],
    })
}

/// A pre-installed k0s is started whatever its version is. A Machine can be deleted only if a recent one stays.
fn installed_too_old(observed: &Observed, machines: &[&OwnMachine], why: &UpgradeBlocked) -> Option<String> {
    let UpgradeBlocked::VersionSkip { from, to } = why else { return None };
    if from > to {
        return None;
    }
    let is_old = |it: &&&OwnMachine| {
        observed.running_version(it).as_ref() == Some(from) && it.version().as_ref() == Some(to)
    };
    let old = machines.iter().filter(is_old).min_by_key(|it| it.object.is_deleting())?;
    let is_recent = |it: &OwnMachine| {
        let version = observed.control_node(it.name()).and_then(|node| node.version.parse::<Version>().ok());
        !it.object.is_deleting()
            && version.is_some_and(|version| version.numbers()[1].saturating_add(1) >= to.numbers()[1])
    };
    let can_leave = observed.joined().count() > 2 || LeaveLevel::of(from) != LeaveLevel::L2;
    let remedy = if can_leave && !old.object.is_deleting() && observed.joined().any(is_recent) {
        format!("install {to} on the hosts for new Machines, and delete that Machine")
    } else if judge(observed, machines, from).is_ok() {
        format!("set spec.version to {from}, and then raise it by one minor version at a time")
    } else {
        "update k0s on that host yourself, by one minor version at a time".to_owned()
    };
    let name = old.name();
    Some(format!(
        "Machine {name} has started the k0s {from} that was installed on its host, which is too old for an update to {to}; {remedy}"
    ))
}

/// Why the k0s configuration alone is refused.
pub fn refused_config(observed: &Observed) -> Option<String> {
    let desired = &observed.desired.as_ref()?.config;
    let desired = fixed(observed.object.spec.storage(), desired);
    let recorded: Vec<_> = observed.joined().filter_map(fixed_of).collect();
    let differs = |key: &str| recorded.first().filter(|_| recorded.iter().all(|is| is[key] != desired[key]));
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
            desired["joinPort"]
        ));
    }
    let flags = |config: &ClusterConfig| {
        ["etcd-prefix", "etcd-servers"].map(|name| config.flag("api", name).map(str::to_owned))
    };
    let running: Vec<_> = observed.joined().filter_map(OwnMachine::k0s_config).map(flags).collect();
    if !running.is_empty() && !running.contains(&flags(&observed.desired.as_ref()?.config)) {
        return Some("spec.k0sConfigSpec.k0s.spec.api: with another etcd-prefix or etcd-servers, the API server would not find the cluster's data; set it back".to_owned());
    }
    let confirmed =
        observed.object.annotations().get(SAME_DATABASE).is_some_and(|it| desired["database"] == **it);
    if differs("database").is_some() && !confirmed {
        return Some(format!(
            "spec.k0sConfigSpec.k0s.spec.storage names another database, in which a new controller would \
             initialize a second cluster; set it back, or annotate the control plane with \
             {SAME_DATABASE}={} if only the database's address has changed",
            desired["database"]
        ));
    }
    let network =
        |of: &Value| ClusterConfig::from_user(Some(&json!({"spec": {"network": of["network"]}}))).ok();
    let refused = k0s::changes_refused(&network(differs("network")?)?, &network(&desired)?);
    refused.first().map(|error| format!("spec.k0sConfigSpec.k0s.{error}"))
}

/// The storage with which a Machine was created.
pub fn storage_of(machine: &OwnMachine) -> Option<Storage> {
    serde_json::from_value(fixed_of(machine)?.get("storage")?.clone()).ok()
}

/// A Machine has its own record, because its config can be deleted while our hook holds it.
pub fn fixed_of(machine: &OwnMachine) -> Option<Value> {
    let config = machine.config.as_ref().and_then(|it| Some(fixed(it.fact.storage, it.fact.k0s.as_ref()?)));
    config
        .or_else(|| serde_json::from_str(machine.object.annotations().get(FIXED)?).ok())
        .or_else(|| machine.installation()?.fixed)
}
