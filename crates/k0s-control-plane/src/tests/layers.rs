//! Imports between the layers point one way.

use std::path::Path;

use testbed::layers::{Layers, modules};

const LAYERS: Layers = Layers {
    root: "crate::",
    modules: &[
        &["model"],
        &["rules"],
        &["decide", "take_over", "plan", "upkeep", "messages", "status"],
        // The last two are in lib.rs.
        &["observe", "act", "gauges", "ControlPlanes", "those"],
    ],
    pure: 3,
};

#[test]
fn no_layer_imports_from_a_higher_one_and_the_lower_ones_are_pure() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("src");
    for (module, text) in modules(&root, &["tests", "tests.rs", "lib.rs"]).unwrap() {
        assert_eq!(LAYERS.violations(&module, &text), [""; 0], "{module}");
    }
}
