//! Whether a worker has the version of its Machine or MachinePool (C-90).

use api::K0sWorkerConfigSpec;
use api::reasons::worker_config::version_matches as reasons;
use k0s::{Notation, Version};
use reconcile::Condition;

use crate::host::observe::{HostFacts, OwnerFacts};

/// The condition, if something differs.
pub fn mismatch(facts: &HostFacts<K0sWorkerConfigSpec>) -> Option<Condition> {
    let owner = facts.owner.as_ref().filter(|owner| !owner.deleting && !facts.config.deleting)?;
    let text = owner.version.as_deref()?;
    let desired: Version = text.parse().ok()?;
    let (reason, message) = if let Some(own) = other_in_config(&facts.config.spec, text, &desired) {
        (reasons::CONFIG_DIFFERS, config_differs(owner, text, own))
    } else {
        let (reported, runs) = other_kubelet(owner, text, &desired)?;
        let effect = format!(
            "the kubelet reports {reported} instead of {text}, so Cluster API counts the worker as not up to date \
                 and refuses to upgrade a topology"
        );
        if runs.numbers() == desired.numbers() && Notation::of(reported) != Notation::of(text) {
            (reasons::NOTATION_DIFFERS, format!("{effect}; {}", way_out(owner, reported)))
        } else {
            let remedy = format!("install k0s {} on the host, or replace the Machine", desired.completed());
            (reasons::KUBELET_DIFFERS, format!("{effect}; {remedy}"))
        }
    };
    Some(Condition::new(reasons::TYPE, false, reason, message))
}

/// A Machine without a build number leaves the build to its config.
fn other_in_config<'a>(spec: &'a K0sWorkerConfigSpec, text: &str, desired: &Version) -> Option<&'a str> {
    let own = spec.version.as_deref()?;
    let version = own.parse::<Version>().ok()?.completed();
    let names_build = matches!(Notation::of(text), Notation::Build | Notation::Dashed);
    (version.numbers() != desired.numbers() || (names_build && version != *desired)).then_some(own)
}

fn config_differs(owner: &OwnerFacts, desired: &str, own: &str) -> String {
    let (kind, remedy) = if owner.pool {
        ("MachinePool", "remove spec.version")
    } else {
        (
            "Machine",
            "remove the version from the config or its K0sWorkerConfigTemplate, and replace the Machine",
        )
    };
    format!(
        "spec.version is {own}, so the host gets that k0s although {kind} {} has {desired}; {remedy}",
        owner.name
    )
}

/// The hosts of a pool have other numbers or another build during each of its rollouts.
fn other_kubelet<'a>(owner: &'a OwnerFacts, text: &str, desired: &Version) -> Option<(&'a str, Version)> {
    let others = owner.kubelets.iter().filter(|reported| *reported != text);
    others.filter_map(|reported| Some((reported.as_str(), reported.parse::<Version>().ok()?))).find(
        |(reported, runs)| {
            !owner.pool
                || (runs.completed() == desired.completed() && Notation::of(reported) != Notation::of(text))
        },
    )
}

fn way_out(owner: &OwnerFacts, reported: &str) -> String {
    let replace = if owner.pool {
        "change this config so that its data is rendered again, and replace the pool's hosts".to_owned()
    } else {
        format!("delete Machine {} to replace it", owner.name)
    };
    format!(
        "{replace}. If the replacement reports the wrong version too, as it does on hosts without systemd, \
         scale the workers to 0 and set the version to {reported}"
    )
}
