//! The file of `--spec`: a part of the Cluster's spec, which is laid over the one that `up` makes.

use std::path::Path;

use anyhow::{Context as _, Result, bail, ensure};
use api::kinds::{Kind, Version};
use serde_json::{Value, json};

use crate::convert::{Manifest, unknown_fields};

/// Far more than an object that the API server stores.
const MOST_VALUES: usize = 100_000;

pub fn read(file: &Path) -> Result<Value> {
    let part = Manifest::read(file).inspect(|it| it.warn_of_loss(file)).and_then(|it| parse(&it.text));
    part.with_context(|| format!("cannot use --spec {}", file.display()))
}

/// The text has the fields of the spec, or a whole Cluster.
fn parse(text: &str) -> Result<Value> {
    let mut documents = kubectl_yaml::read(text, MOST_VALUES)?;
    if let Some(line) = documents.repeated_key {
        bail!("line {line} repeats a key, so the first value would be lost; merge the two");
    }
    ensure!(
        documents.values.len() < 2,
        "it has several documents; keep only the one with the Cluster's spec"
    );
    let mut part = documents.values.pop().unwrap_or_else(|| json!({}));
    let example = "write fields of a k0smotron.io Cluster's spec, such as k0sConfig or controlPlaneFlags";
    if let Some(kind) = part["kind"].as_str() {
        let is_ours = kind == "Cluster" && part["apiVersion"] == "k0smotron.io/v1beta2";
        ensure!(is_ours, "it is a {kind} of {}; {example}", part["apiVersion"]);
    }
    if let Some(spec) = part.get_mut("spec") {
        let spec = spec.take();
        let is_envelope =
            |key: &&String| ["apiVersion", "kind", "metadata", "spec", "status"].contains(&key.as_str());
        if let Some(key) = part.as_object().into_iter().flat_map(|it| it.keys()).find(|it| !is_envelope(it)) {
            bail!("{key} stands beside spec; indent it");
        }
        part = spec;
    }
    ensure!(part.is_object(), "it has no fields; {example}");
    let schema = api::crd::schema(Kind::named("Cluster").context("no such kind")?, Version::V1Beta2);
    let mut unknown = Vec::new();
    unknown_fields(&part, &schema["properties"]["spec"], "spec", &mut unknown);
    ensure!(
        unknown.is_empty(),
        "a Cluster has no field {}; `kubectl explain clusters.k0smotron.io.spec` lists them",
        unknown.join(", ")
    );
    Ok(part)
}

/// Objects are merged, and so are items with the same name. Other items are appended, because workers need those of `up`.
pub fn overlay(base: &mut Value, part: &Value) {
    match (base, part) {
        (_, Value::Null) => {}
        (Value::Object(base), Value::Object(part)) => {
            for (key, value) in part.iter().filter(|(_, value)| !value.is_null()) {
                overlay(base.entry(key).or_insert(Value::Null), value);
            }
        }
        (Value::Array(base), Value::Array(part)) => {
            for item in part {
                match base.iter_mut().find(|it| it["name"].is_string() && it["name"] == item["name"]) {
                    Some(namesake) => overlay(namesake, item),
                    None => base.push(item.clone()),
                }
            }
        }
        (base, part) => *base = part.clone(),
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::*;

    const PART: &str = "k0sConfig:\n  spec:\n    featureGates: [{name: A, enabled: true}]\n";

    #[test]
    fn the_part_is_the_same_however_it_was_saved() {
        let indented = format!("spec:\n  {}", PART.trim_end().replace('\n', "\n  "));
        let whole = format!(
            "---\napiVersion: k0smotron.io/v1beta2\nkind: Cluster\nmetadata: {{name: a}}\n{indented}"
        );
        let windows = format!("\u{feff}{}", PART.replace('\n', "\r\n"));
        let utf16 = windows.encode_utf16().flat_map(u16::to_le_bytes).collect();
        for bytes in [indented.into_bytes(), whole.into_bytes(), windows.into_bytes(), utf16] {
            let file = tempfile::NamedTempFile::new().unwrap();
            std::fs::write(&file, &bytes).unwrap();
            assert_eq!(read(file.path()).unwrap(), parse(PART).unwrap(), "{bytes:?}");
        }
    }

    #[test]
    fn what_would_have_no_effect_is_refused() {
        for (text, cause) in [
            ("k0sconfig: {}", "no field spec.k0sconfig"),
            ("storage: {etcd: {replica: 3}}", "spec.storage.etcd.replica"),
            ("kind: Cluster\napiVersion: kind.x-k8s.io/v1alpha4", "kind.x-k8s.io"),
            ("kind: ClusterConfig\nspec: {}", "such as k0sConfig"),
            ("spec: {}\nreplicas: 2", "replicas stands beside spec"),
            ("replicas: 1\nreplicas: 2", "line 2"),
            ("replicas: 1\n---\nreplicas: 2", "several documents"),
            ("- --debug", "no fields"),
        ] {
            let error = parse(text).unwrap_err().to_string();
            assert!(error.contains(cause), "{text}: {error}");
        }
    }

    #[test]
    fn lists_keep_what_workers_need() {
        let mut base = json!({"flags": ["a"], "profiles": [{"name": "default", "values": {"a": 1, "b": 1}}]});
        overlay(
            &mut base,
            &json!({"flags": ["b"], "profiles": [{"name": "default", "values": {"b": 2}}], "c": null}),
        );
        assert_eq!(
            base,
            json!({"flags": ["a", "b"], "profiles": [{"name": "default", "values": {"a": 1, "b": 2}}]})
        );
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), cases: 64, ..ProptestConfig::default() })]

        #[test]
        fn any_text_is_an_object_or_an_error(text in r"((spec|kind|replicas|a|-|:|\{|\}|\[|\]|1) ?\n?){0,8}") {
            prop_assert!(parse(&text).ok().is_none_or(|it| it.is_object()));
        }
    }
}
