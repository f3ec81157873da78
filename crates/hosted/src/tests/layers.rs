//! Imports between the layers point one way.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use testbed::layers::{self, Layers};

const LAYERS: Layers = Layers {
    root: "crate::cluster::",
    modules: &[
        &["model"],
        &["objects"],
        &["rules"],
        &["situation", "decide", "plan", "status"],
        &["clients"],
        &["observe", "act"],
    ],
    pure: 4,
};

/// The text of each module in a layer, by its path below `cluster`.
fn modules() -> BTreeMap<String, String> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("src/cluster");
    layers::modules(&root, &["tests", "mod.rs"]).unwrap()
}

/// The paths that a module imports, with slashes and without braces.
fn imports(module: &str, text: &str) -> Vec<String> {
    let parent = module.rsplit_once('/').map_or("", |(parent, _)| parent);
    let text = text.replace("\npub use ", "\nuse ");
    let trees = text.split("\nuse ").skip(1).map(|rest| rest.split(';').next().unwrap());
    let mut list = trees.collect::<Vec<_>>().join(",").replace([' ', '\n'], "");
    while let Some(open) = list.rfind('{') {
        let (start, close) =
            (list[..open].rfind([',', '{']).map_or(0, |at| at + 1), open + list[open..].find('}').unwrap());
        let paths: Vec<_> =
            list[open + 1..close].split(',').map(|leaf| [&list[start..open], leaf].concat()).collect();
        list.replace_range(start..=close, &paths.join(","));
    }
    let absolute = |path: &str| match (path.strip_prefix("crate::cluster::"), path.strip_prefix("super")) {
        (Some(rest), _) => rest.to_owned(),
        (_, Some(rest)) => format!("{parent}{rest}"),
        _ => format!("{module}/{path}"),
    };
    list.split(',').map(|path| absolute(path).replace("::", "/")).collect()
}

#[test]
fn no_layer_imports_from_a_higher_one_and_the_lower_ones_are_pure() {
    for (module, text) in modules() {
        assert_eq!(LAYERS.violations(&module, &text), [""; 0], "{module}");
    }
}

#[test]
fn no_import_cycle_among_the_rules_has_more_than_five_modules() {
    let mut rules = modules();
    rules.retain(|module, _| module.starts_with("rules/"));
    let module_of = |path: String| rules.keys().rfind(|module| Path::new(&path).starts_with(module));
    let mut reached: BTreeMap<_, BTreeSet<_>> = rules
        .iter()
        .map(|(module, text)| (module, imports(module, text).into_iter().filter_map(module_of).collect()))
        .collect();
    for between in rules.keys() {
        let further = reached[between].clone();
        reached.values_mut().filter(|all| all.contains(between)).for_each(|all| all.extend(&further));
    }
    for (module, all) in &reached {
        let cycle: Vec<_> = all.iter().filter(|other| reached[*other].contains(module)).collect();
        assert!(cycle.len() <= 5, "{cycle:#?}");
    }
}

#[test]
fn each_form_of_an_import_is_read() {
    let text = "\nuse super::{b, c::{self, D}};\nuse crate::cluster::rules::e;\npub use f::G;";
    assert_eq!(imports("rules/a", text), ["rules/b", "rules/c/self", "rules/c/D", "rules/e", "rules/a/f/G"]);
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
    let mut all = modules();
    all.retain(|module, text| LAYERS.is_pure(module) && words.iter().any(|it| text.contains(it)));
    assert_eq!(all.keys().collect::<Vec<_>>(), ["plan/disrupt"]);
}
