//! Imports between the layers point one way.

use std::collections::BTreeMap;
use std::path::Path;

use testbed::layers::{Layers, Modules};

const LAYERS: Layers = Layers {
    names: &[
        &["observed", "facts", "stored", "action"],
        &[],
        &[
            "/decide",
            "/takeover",
            "/plan",
            "/upkeep",
            "/messages",
            "/status",
            "/etcd/status",
            "/restore/status",
        ],
        &["observe", "act", "gauges"],
    ],
    exceptions: &[],
    rules: 1,
    pure: 3,
};

#[test]
fn no_layer_imports_from_a_higher_one_and_the_lower_ones_are_pure() {
    let modules = Modules::read(&Path::new(env!("CARGO_MANIFEST_DIR")).join("src"), &["lib.rs"]).unwrap();
    let all = modules.code.keys().map(|it| (it, LAYERS.violations(&modules, it)));
    let found: BTreeMap<_, _> = all.filter(|(_, all)| !all.is_empty()).collect();
    assert!(found.is_empty(), "{found:#?}");
}
