//! The pages in `docs/reference/` are up to date with the types. Run with `UPDATE_CRDS=1` to write them.

#![allow(clippy::unwrap_used, clippy::panic, reason = "a test that cannot continue has failed")]

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::path::Path;

use api::conversion::with_names_of;
use api::crd::{KUBERNETES_TYPE, schema};
use api::kinds::{KINDS, Kind, Version};
use serde_json::Value;

mod released;

const GENERATED: &str =
    "<!-- Generated from crates/api; do not edit. UPDATE_CRDS=1 cargo test -p api --test reference -->";

/// The fields below `spec` and `status`, without those of types of Kubernetes.
fn fields(schema: &Value, path: &str, all: &mut Vec<(String, Value)>) {
    for (path, field) in released::children(schema, path) {
        if path.starts_with("spec.") || path.starts_with("status.") {
            all.extend((!path.ends_with([']', '}'])).then(|| (path.clone(), field.clone())));
        }
        if field.get(KUBERNETES_TYPE).is_none() {
            fields(field, &path, all);
        }
    }
}

fn type_of(schema: &Value) -> String {
    let values = schema["enum"].as_array().into_iter().flatten().filter_map(Value::as_str);
    let values: Vec<_> = values.map(|value| format!("`{value}`")).collect();
    match schema[KUBERNETES_TYPE].as_str().or(schema["type"].as_str()) {
        _ if !values.is_empty() => values.join(", "),
        _ if schema["additionalProperties"].is_object() => {
            format!("map of {}", type_of(&schema["additionalProperties"]))
        }
        Some("array") => format!("list of {}", type_of(&schema["items"])),
        Some(other) => other.to_owned(),
        None => "integer or string".to_owned(),
    }
}

fn page(kind: &Kind) -> String {
    let of = |version| {
        let mut all = Vec::new();
        fields(&schema(kind, version), "", &mut all);
        all
    };
    let (current, mut former) = (of(Version::V1Beta2), of(Version::V1Beta1));
    let (released, released_former) =
        (released::fields(kind, Version::V1Beta2), released::fields(kind, Version::V1Beta1));
    let mut text = format!(
        "{GENERATED}\n\n# {}\n\n`{}`. {}\n",
        kind.kind,
        kind.api_version(Version::V1Beta2),
        kind.description
    );
    let mut tables = BTreeMap::<&str, String>::new();
    let row = |path: &str, field: &Value, in_v1beta1: &str, is_released: bool| {
        let default = field.get("default").map_or_default(|value| format!("`{value}`"));
        let meaning = field["description"]
            .as_str()
            .unwrap_or_default()
            .split_whitespace()
            .collect::<Vec<_>>()
            .join(" ");
        let cells =
            [path, &type_of(field), &default, &meaning, in_v1beta1, if is_released { "2.1" } else { "3.0" }];
        format!("| {} |\n", cells.map(|cell| cell.replace('|', "\\|")).join(" | "))
    };
    for (path, field) in &current {
        let old = with_names_of(Version::V1Beta1, kind, path);
        former.retain(|(path, _)| *path != old);
        let is_released = released.contains_key(path) || released_former.contains_key(&old);
        *tables.entry(section(path, &current)).or_default() += &row(
            &format!("`{path}`"),
            field,
            &if old == *path { String::new() } else { format!("`{old}`") },
            is_released,
        );
    }
    for (path, field) in &former {
        *tables.entry("v1beta1 only").or_default() +=
            &row("only in v1beta1", field, &format!("`{path}`"), released_former.contains_key(path));
    }
    for (heading, rows) in tables {
        let head = "| field | type | default | meaning | in v1beta1 | since |\n|---|---|---|---|---|---|";
        write!(text, "\n## {heading}\n\n{head}\n{rows}").unwrap();
    }
    text
}

/// The heading of a field. Each top-level field of a spec has its own if there are fields below it.
fn section<'a>(path: &'a str, all: &[(String, Value)]) -> &'a str {
    const SEPARATORS: [char; 3] = ['.', '[', '{'];
    let Some(spec) = ["spec.template.spec.", "spec."].into_iter().find(|it| path.starts_with(it)) else {
        return "status";
    };
    let top = path[spec.len()..].find(SEPARATORS).map_or(path, |end| &path[..spec.len() + end]);
    let has_fields =
        all.iter().any(|(it, _)| it.strip_prefix(top).is_some_and(|rest| rest.starts_with(SEPARATORS)));
    if has_fields { top } else { spec.trim_end_matches('.') }
}

/// A page for each kind, and their index.
fn reasons() -> Vec<(String, String)> {
    let mut pages = Vec::new();
    let mut index = format!(
        "{GENERATED}\n\n# Conditions and events\n\n`kubectl k0smotron describe` shows the same sentences for a cluster.\n"
    );
    for kind in api::reasons::ALL {
        let name = if kind.kind.is_empty() { "Every kind" } else { kind.kind };
        let file = name.replace(' ', "-");
        let mut text = format!("{GENERATED}\n\n# {name}: conditions and events\n");
        writeln!(index, "\n## {name}\n").unwrap();
        let events = ("events", "Conditions that change are also published as events.", kind.events);
        let conditions = kind.conditions.iter().map(|it| (it.name, it.tells, it.reasons));
        for (type_, tells, reasons) in conditions.chain([events]).filter(|(.., all)| !all.is_empty()) {
            let anchor = type_.to_lowercase();
            writeln!(index, "- [{type_}](conditions/{file}.md#{anchor}): {tells}").unwrap();
            let head = "| reason | meaning | what happens next | what you can do |\n|---|---|---|---|";
            writeln!(text, "\n## {type_}\n\n{tells}\n\n{head}").unwrap();
            for it in reasons {
                let cells = [it.meaning, it.next, it.remedy].map(|cell| cell.replace('|', "\\|"));
                writeln!(text, "| `{}` | {} |", it.name, cells.join(" | ")).unwrap();
            }
        }
        pages.push((format!("conditions/{file}"), text));
    }
    pages.push(("conditions".to_owned(), index));
    pages
}

fn index() -> String {
    let line =
        |kind: &Kind| format!("| [{0}]({0}.md) | `{1}` | {2} |\n", kind.kind, kind.group, kind.description);
    format!(
        "{GENERATED}\n\n# Reference\n\nEach kind is served in v1beta2 and v1beta1. A field has the same path in both unless its \
         page names another.\n\"Since 2.1\" includes earlier releases. \
         [Conditions and events](conditions.md) have their own pages.\n\n| kind | group | |\n|---|---|---|\n{}",
        KINDS.iter().map(line).collect::<String>()
    )
}

#[test]
fn the_reference_pages_are_current() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/reference");
    let kinds = KINDS.iter().map(|kind| (kind.kind.to_owned(), page(kind)));
    for (name, text) in kinds.chain(reasons()).chain([("README".to_owned(), index())]) {
        let path = folder.join(format!("{name}.md"));
        if std::env::var_os("UPDATE_CRDS").is_some() {
            std::fs::create_dir_all(path.parent().unwrap()).unwrap();
            std::fs::write(&path, &text).unwrap();
        }
        let is_current = std::fs::read_to_string(&path).is_ok_and(|found| found == text);
        assert!(is_current, "{name}.md is out of date; run UPDATE_CRDS=1 cargo test -p api --test reference");
    }
}
