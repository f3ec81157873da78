//! Reads the tables of the released API.

use std::collections::BTreeMap;
use std::path::Path;

use api::kinds::{Kind, Version};
use serde_json::Value;

/// A line of a table, after its path.
pub type Row = Vec<String>;

pub fn rows(file: &str) -> Vec<Row> {
    let text =
        std::fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/released").join(file));
    text.unwrap().lines().skip(1).map(|line| line.split('\t').map(str::to_owned).collect()).collect()
}

/// All fields of a kind by their paths, also those within types of Kubernetes.
pub fn fields(kind: &Kind, version: Version) -> BTreeMap<String, Row> {
    let mut all = BTreeMap::new();
    if kind.is_known_to_go() {
        add(&format!("{}_{}.tsv", kind.crd_name(), version.name()), "", &mut all);
    }
    all
}

fn add(file: &str, prefix: &str, all: &mut BTreeMap<String, Row>) {
    for mut row in rows(file) {
        let path = format!("{prefix}{}", row.remove(0));
        let first_word = row[0].split(' ').next().unwrap().to_owned();
        if first_word.contains('/') {
            add(&format!("types/{}.tsv", first_word.replace('/', "_")), &format!("{path}."), all);
        }
        if row[0].contains('/') {
            row[0] = "object".into();
        }
        all.insert(path, row);
    }
}

/// The schemas one level below, with their paths.
pub fn children<'a>(schema: &'a Value, path: &str) -> Vec<(String, &'a Value)> {
    let dot = if path.is_empty() { "" } else { "." };
    let fields = schema["properties"].as_object().into_iter().flatten();
    let values = [("[]", &schema["items"]), ("{}", &schema["additionalProperties"])];
    let values =
        values.into_iter().filter(|(_, it)| it.is_object()).map(|(end, it)| (format!("{path}{end}"), it));
    fields.map(|(name, field)| (format!("{path}{dot}{name}"), field)).chain(values).collect()
}
