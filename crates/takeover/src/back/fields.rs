//! The fields that Go's CRDs would prune. They follow from the tables of its API, so a new field needs nothing here.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use serde_json::Value;

use crate::preflight::inventory::{list, members, text};

type Types = BTreeMap<&'static str, &'static str>;

macro_rules! tables {
    ($($group:literal: $($plural:literal),+;)+) => {
        [$($(($plural, include_str!(concat!("../../../api/tests/released/", $plural, ".", $group, "_v1beta2.tsv"))),)+)+]
    };
}

/// The type of each path, by the plural of the kind.
static TYPES: LazyLock<BTreeMap<&str, Types>> = LazyLock::new(|| {
    let tables = tables! {
        "k0smotron.io": "clusters", "jointokenrequests";
        "bootstrap.cluster.x-k8s.io": "k0scontrollerconfigs", "k0sworkerconfigs", "k0sworkerconfigtemplates";
        "controlplane.cluster.x-k8s.io": "k0scontrolplanes", "k0scontrolplanetemplates", "k0smotroncontrolplanes",
            "k0smotroncontrolplanetemplates";
        "infrastructure.cluster.x-k8s.io": "pooledremotemachines", "remoteclusters", "remoteclustertemplates",
            "remotemachines", "remotemachinetemplates";
    };
    let row = |line: &'static str| line.split('\t').next().zip(line.split('\t').nth(1));
    tables.map(|(plural, table)| (plural, table.lines().filter_map(row).collect())).into()
});

pub(super) fn unknown_to_go(object: &Value) -> Vec<String> {
    let Some(types) = api::kinds::Kind::named(text(&object["kind"])).and_then(|it| TYPES.get(it.plural))
    else {
        return Vec::new();
    };
    let mut spec = object["spec"].clone();
    // An edit puts these into Go's form.
    for pointer in ["/machineTemplate/spec/infrastructureRef", "/machineTemplate/infrastructureRef"] {
        spec.pointer_mut(pointer).map(Value::take);
    }
    let mut all = unknown(types, &spec, "spec");
    all.dedup();
    all
}

fn unknown(types: &Types, value: &Value, path: &str) -> Vec<String> {
    match types.get(path).copied() {
        None if is_empty(value) => Vec::new(),
        None => vec![path.to_owned()],
        Some("array") => list(value).flat_map(|it| unknown(types, it, &format!("{path}[]"))).collect(),
        Some("object") if !types.contains_key(&*format!("{path}{{}}")) => {
            members(value).flat_map(|(key, it)| unknown(types, it, &format!("{path}.{key}"))).collect()
        }
        Some(_) => Vec::new(),
    }
}

fn is_empty(value: &Value) -> bool {
    match value {
        Value::Object(all) => all.values().all(is_empty),
        Value::Array(all) => all.is_empty(),
        other => other.is_null() || other == "",
    }
}
