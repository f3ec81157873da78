//! Imports between the layers point one way.

use std::fs;
use std::path::Path;

const LAYERS: [&[&str]; 4] = [
    &["model"],
    &["rules"],
    &["decide", "take_over", "plan", "upkeep", "messages", "status"],
    // The last two are in lib.rs.
    &["observe", "act", "gauges", "ControlPlanes", "those"],
];
const PURE_LAYERS: usize = 3;

fn layer(module: &str) -> Option<usize> {
    LAYERS.iter().position(|modules| modules.contains(&module))
}

/// The first segment of a path, or of each path in braces.
fn heads(path: &str) -> Vec<&str> {
    let (mut depth, mut starts) = (0, vec![0]);
    for (at, letter) in path.char_indices() {
        depth += i32::from(letter == '{') - i32::from(letter == '}');
        match (depth, letter) {
            (0, _) => break,
            (1, '{' | ',') => starts.push(at + 1),
            _ => {}
        }
    }
    let word = |at: usize| {
        path[at..].trim_start().split(|it: char| !it.is_alphanumeric() && !"_*".contains(it)).next()
    };
    starts.into_iter().filter_map(word).filter(|word| !word.is_empty()).collect()
}

/// What the module with this path must not contain.
fn violations(module: &str, text: &str) -> Vec<String> {
    let Some(own) = module.split('/').next().and_then(layer) else { return vec!["no layer".into()] };
    let lines = text.lines().take_while(|line| *line != "mod tests {");
    let code = lines.filter(|line| !line.trim_start().starts_with("//")).collect::<Vec<_>>().join("\n");
    let code = code.replace(&"super::".repeat(module.split('/').count()), "crate::");
    let imported = code.split("crate::").skip(1).flat_map(heads);
    let mut found: Vec<_> = imported.filter(|head| layer(head).is_none_or(|other| other > own)).collect();
    found.extend((own < PURE_LAYERS && code.contains("async ")).then_some("async "));
    found.into_iter().map(str::to_owned).collect()
}

#[test]
fn no_layer_imports_from_a_higher_one_and_the_lower_ones_are_pure() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("src");
    let (mut paths, mut found) = (vec![root.clone()], Vec::new());
    while let Some(path) = paths.pop() {
        let name = path.strip_prefix(&root).unwrap().to_str().unwrap();
        if ["tests", "tests.rs", "lib.rs"].contains(&name) {
            continue;
        }
        if path.is_dir() {
            paths.extend(fs::read_dir(&path).unwrap().map(|entry| entry.unwrap().path()));
        } else if let Some(module) = name.strip_suffix(".rs") {
            let all = violations(module.trim_end_matches("/mod"), &fs::read_to_string(&path).unwrap());
            found.extend(all.iter().map(|what| format!("{name}: {what}")));
        }
    }
    assert!(found.is_empty(), "{found:#?}");
}

#[test]
fn each_form_of_a_violation_is_found() {
    for (module, code, expected) in [
        ("model/a", "use crate::rules::b;", "rules"),
        ("rules/a", "use super::super::{model::{b, c}, plan};", "plan"),
        ("plan", "super::act::b()", "act"),
        ("model/a", "use crate::Action;", "Action"),
        ("status/a", "async fn b() {}", "async "),
        ("other", "", "no layer"),
    ] {
        assert_eq!(violations(module, code), [expected]);
    }
}
