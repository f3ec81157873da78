//! Imports point one way, between layers and between operations.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use testbed::layers::{Layers, Modules};

const LAYERS: Layers = Layers {
    names: &[
        &["observed", "facts"],
        &["resources"],
        &[],
        &["action", "situation", "blockers", "disrupt", "proposal", "plan", "status", "reconcile", "inquiry"],
        &["clients", "client"],
        &["observe", "act"],
        &["controller"],
    ],
    exceptions: &[("desired", 0), ("desired/tuned", 0), ("desired/unpacked", 0), ("observed/history", 2)],
    rules: 2,
    pure: 4,
};

/// An operation imports only from those before it. All other folders serve every operation.
const OPERATIONS: [&str; 19] = [
    "join_token_request",
    "hosting_cluster",
    "endpoint",
    "storage",
    "hibernation",
    "certificates",
    "nodes",
    "takeover",
    "rollout",
    "ownership",
    "etcd",
    "restore",
    "ca_replacement",
    "snapshot_gate",
    "quorum_recovery",
    "health",
    "encryption",
    "data_loss",
    "deletion",
];
const SHARED: [&str; 6] = ["observed", "desired", "resources", "preflight", "status", "clients"];

fn modules() -> Modules {
    Modules::read(&Path::new(env!("CARGO_MANIFEST_DIR")).join("src"), &["lib.rs"]).unwrap()
}

fn folder(module: &str) -> &str {
    module.split('/').next().unwrap()
}

#[test]
fn no_layer_imports_from_a_higher_one_and_the_lower_ones_are_pure() {
    let modules = modules();
    // A controller of its own, in few files.
    let of_cluster = modules.code.keys().filter(|it| folder(it) != "join_token_request");
    let found: BTreeMap<_, _> = of_cluster
        .map(|it| (it, LAYERS.violations(&modules, it)))
        .filter(|(_, all)| !all.is_empty())
        .collect();
    assert!(found.is_empty(), "{found:#?}");
}

#[test]
fn imports_between_operations_have_no_cycle() {
    let (modules, mut backwards) = (modules(), Vec::new());
    let place = |module: &str| OPERATIONS.iter().position(|it| *it == folder(module));
    for module in modules.code.keys() {
        let Some(own) = place(module) else {
            assert!(
                !module.contains('/') || SHARED.contains(&folder(module)),
                "add {module} to the operations"
            );
            continue;
        };
        backwards.extend(
            modules.imports(module).into_iter().filter(|it| place(it) > Some(own)).map(|it| (module, it)),
        );
    }
    assert!(backwards.is_empty(), "{backwards:#?}");
}

#[test]
fn no_import_cycle_among_the_rules_has_more_than_five_modules() {
    let modules = modules();
    let is_rule = |module: &String| LAYERS.layer(module) == LAYERS.rules;
    let rules: Vec<_> = modules.code.keys().filter(|it| is_rule(it)).collect();
    let mut reached: BTreeMap<_, BTreeSet<_>> =
        rules.iter().map(|it| (*it, modules.imports(it).into_iter().filter(is_rule).collect())).collect();
    for between in rules {
        let further = reached[between].clone();
        reached.values_mut().filter(|all| all.contains(between)).for_each(|all| all.extend(further.clone()));
    }
    for (module, all) in &reached {
        let cycle: Vec<_> = all.iter().filter(|other| reached[other].contains(*module)).collect();
        assert!(cycle.len() <= 5, "{cycle:#?}");
    }
}

#[test]
fn no_read_calls_a_decision() {
    let modules = modules();
    for module in modules.code.keys().filter(|it| it.split('/').any(|part| part == "observe")) {
        let mut decisions = modules.imports(module);
        decisions.retain(|it| {
            ["situation", "proposal", "reconcile"].contains(&&**it)
                || it.split('/').any(|part| part == "plan")
        });
        assert_eq!(decisions, [""; 0], "{module}");
    }
}

/// Effects are plain data, so one could also be spelled out without a permit.
#[test]
fn h103_one_module_ends_pods() {
    let words = [
        "::<Pod>",
        "Act(Action::ForcePod",
        "Act(Action::Remove(",
        "{\"replicas\":",
        "apply(volumes::stateful_set",
    ];
    let mut all = modules().code;
    all.retain(|module, text| LAYERS.is_pure(module) && words.iter().any(|it| text.contains(it)));
    assert_eq!(all.keys().collect::<Vec<_>>(), ["preflight/disrupt"]);
}
