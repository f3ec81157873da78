//! The manifests of earlier releases keep working. `process/manual.rs` also sends them to an API server.

mod stored_formats;

use std::path::Path;

use anyhow::{Context as _, Result, ensure};
use api::kinds::{Kind, Version};
use cluster_api::{Validate, ValidationError};
use serde::de::DeserializeOwned;
use serde_json::Value;
use serde_json::value::{RawValue, to_raw_value};

fn released() -> Result<Vec<Value>> {
    testbed::yaml::read_dir(&Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/released"))
}

fn kind_of(object: &Value) -> Option<(&'static Kind, Version)> {
    let (_, version) = object["apiVersion"].as_str()?.split_once('/')?;
    Kind::named(object["kind"].as_str()?).zip(Version::named(version))
}

fn errors<K: Validate + DeserializeOwned>(object: &str) -> Result<Vec<ValidationError>> {
    Ok(serde_json::from_str::<K>(object)?.errors())
}

/// What admission or a controller has against an object.
fn objections(object: &Value) -> Result<Vec<String>> {
    let (kind, version) = kind_of(object).context("its kind or version is gone")?;
    let mut stored = String::new();
    api::conversion::convert(&to_raw_value(object)?, &kind.api_version(Version::V1Beta2), &mut stored)?;
    let mut errors = match kind.kind {
        "K0sControllerConfig" => errors::<api::K0sControllerConfig>(&stored)?,
        "RemoteMachine" => errors::<api::RemoteMachine>(&stored)?,
        "PooledRemoteMachine" => errors::<api::PooledRemoteMachine>(&stored)?,
        "JoinTokenRequest" => errors::<api::JoinTokenRequest>(&stored)?,
        "Snapshot" => errors::<api::Snapshot>(&stored)?,
        // Admission reports what their controllers would.
        _ => Vec::new(),
    };
    let stored = RawValue::from_string(stored)?;
    let entry = api::admission::ENTRIES.into_iter().find(|entry| entry.kind == kind.kind);
    let verdict = entry.map_or_default(|it| it.review(&stored, None, version));
    errors.extend(verdict.refusals);
    let held_back = verdict
        .warnings
        .into_iter()
        .filter(|it| it.ends_with("is not followed") || it.contains("has not checked"));
    Ok(errors.iter().map(ToString::to_string).chain(held_back).collect())
}

#[test]
fn no_object_is_refused_or_held_back() -> Result<()> {
    let all = released()?;
    for object in all.iter().filter(|it| it["kind"] != "ClusterClass") {
        assert_eq!(objections(object).with_context(|| object.to_string())?, [""; 0], "{object}");
    }
    let mut wrong =
        all.into_iter().find(|it| it["metadata"]["name"] == "placeholder").context("no fragments")?;
    wrong["spec"]["k0sConfigSpec"]["preK0sCommands"] = Value::Array(Vec::new());
    assert_eq!(objections(&wrong)?.len(), 1, "the test would not notice an objection");
    Ok(())
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

#[test]
fn the_fields_that_classes_patch_still_exist() -> Result<()> {
    let (all, mut checked) = (released()?, 0);
    for definition in
        all.iter().flat_map(|it| items(&it["spec"]["patches"])).flat_map(|it| items(&it["definitions"]))
    {
        let Some((kind, version)) = kind_of(&definition["selector"]) else { continue };
        let schema = api::crd::schema(kind, version);
        for path in items(&definition["jsonPatches"]).filter_map(|it| it["path"].as_str()) {
            let field = path.split('/').skip(1).try_fold(&schema, |here, key| {
                let free = (here["x-kubernetes-preserve-unknown-fields"] == true).then_some(here);
                here["properties"]
                    .get(key)
                    .or(here.get("items"))
                    .or(here.get("additionalProperties"))
                    .or(free)
            });
            ensure!(field.is_some(), "{} has no {path}", kind.kind);
            checked += 1;
        }
    }
    ensure!(checked > 0, "no class has a patch");
    Ok(())
}
