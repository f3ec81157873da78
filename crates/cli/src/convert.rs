//! The command `convert`. It uses the conversion that the manager serves, and needs no cluster.

use std::io::{Read as _, Write as _};
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, ensure};
use api::kinds::{Kind, Version};
use serde_json::Value;

use crate::object::{name, text};
use crate::output;

#[derive(clap::Args)]
pub struct Options {
    /// YAML files; without one, or with -, standard input is read
    files: Vec<PathBuf>,
    /// Replace the files instead of printing them. Comments in converted documents are lost
    #[arg(long, short, requires = "files")]
    in_place: bool,
    /// Keep fields that v1beta1 does not have, instead of failing
    #[arg(long)]
    lenient: bool,
}

pub fn run(options: &Options) -> Result<()> {
    let input = [PathBuf::from("-")];
    let files = if options.files.is_empty() { &input[..] } else { &options.files };
    ensure!(!options.in_place || !files.contains(&input[0]), "--in-place cannot replace standard input");
    // An error in one file changes none.
    let each = files.iter().map(|file| {
        let converted = read(file).and_then(|text| Ok((documents(&text, options.lenient)?, text)));
        converted.with_context(|| file.display().to_string())
    });
    let converted = each.collect::<Result<Vec<_>>>()?;
    if !options.in_place {
        let texts =
            converted.iter().map(|(text, _)| format!("{}\n", text.strip_suffix('\n').unwrap_or(text)));
        return output::result(&texts.collect::<Vec<_>>().join("---\n"));
    }
    for (file, (new, _)) in files.iter().zip(&converted).filter(|(_, (new, old))| new != old) {
        replace(file, new).with_context(|| format!("cannot replace {}", file.display()))?;
    }
    Ok(())
}

fn read(file: &Path) -> Result<String> {
    if file != "-" {
        return Ok(std::fs::read_to_string(file)?);
    }
    let mut text = String::new();
    std::io::stdin().read_to_string(&mut text)?;
    Ok(text)
}

/// A full disk or a crash leaves the former file.
fn replace(file: &Path, text: &str) -> Result<()> {
    let file = file.canonicalize()?;
    let mut new = tempfile::NamedTempFile::new_in(file.parent().unwrap_or(&file))?;
    new.write_all(text.as_bytes())?;
    new.as_file().set_permissions(file.metadata()?.permissions())?;
    new.as_file().sync_all()?;
    new.persist(&file)?;
    Ok(())
}

/// Documents that need no conversion stay as they are, to the byte.
fn documents(file: &str, lenient: bool) -> Result<String> {
    let (mut converted, mut current, mut first_line) = (String::new(), String::new(), 1);
    let mut finish = |current: &mut String, first_line: usize, marker: &str| {
        let new = document(current, lenient).with_context(|| format!("the document at line {first_line}"))?;
        converted.extend([new.as_deref().unwrap_or(current), marker]);
        current.clear();
        anyhow::Ok(())
    };
    for (index, line) in file.split_inclusive('\n').enumerate() {
        // kubectl splits at the same lines.
        if line.strip_prefix("---").is_some_and(|rest| rest.trim().is_empty() || rest.trim().starts_with('#'))
        {
            finish(&mut current, first_line, line)?;
            first_line = index + 2;
        } else {
            current.push_str(line);
        }
    }
    finish(&mut current, first_line, "")?;
    Ok(converted)
}

/// `None` if it has nothing to convert.
fn document(text: &str, lenient: bool) -> Result<Option<String>> {
    if !text.contains(Version::V1Beta1.name()) {
        return Ok(None);
    }
    // kubectl reads YAML 1.1, in which 0644 is octal.
    let options = serde_saphyr::options! { legacy_octal_numbers: true, with_snippet: false };
    let former: Value = serde_saphyr::from_str_with_options(text, options)?;
    let mut value = former.clone();
    if value["kind"] == "List" {
        for item in value["items"].as_array_mut().into_iter().flatten() {
            object(item, lenient)?;
        }
    } else {
        object(&mut value, lenient)?;
    }
    if value == former {
        return Ok(None);
    }
    mark_quoted_variables(&mut value, text);
    // A folded line would make a text of a variable that stands for a list.
    let options = serde_saphyr::ser_options! { folded_wrap_chars: 1_000_000 };
    Ok(Some(serde_saphyr::to_string_with_options(&value, options)?.replace(NEEDS_QUOTES, "")))
}

/// A text that ends with this cannot be written without quotes.
const NEEDS_QUOTES: &str = " #k0smotron-keeps-these-quotes";

/// In a template for clusterctl, the quotes in `"${NAME}"` decide the type of the value.
fn mark_quoted_variables(value: &mut Value, source: &str) {
    let is_quoted =
        |text: &str| ['"', '\''].iter().any(|quote| source.contains(&format!("{quote}{text}{quote}")));
    match value {
        Value::String(text) if text.contains("${") && is_quoted(text) => text.push_str(NEEDS_QUOTES),
        Value::Array(items) => items.iter_mut().for_each(|it| mark_quoted_variables(it, source)),
        Value::Object(fields) => fields.values_mut().for_each(|it| mark_quoted_variables(it, source)),
        _ => {}
    }
}

fn object(object: &mut Value, lenient: bool) -> Result<()> {
    let kind = Kind::named(text(object, "/kind"));
    let Some(kind) = kind.filter(|kind| object["apiVersion"] == kind.api_version(Version::V1Beta1)) else {
        return Ok(());
    };
    object.as_object_mut().and_then(|fields| fields.remove("status"));
    let mut unknown = Vec::new();
    unknown_fields(object, &api::crd::schema(kind, Version::V1Beta1), "", &mut unknown);
    ensure!(
        lenient || unknown.is_empty(),
        "{} {} has no field {} in v1beta1; correct that, or use --lenient",
        kind.kind,
        name(object),
        unknown.join(", ")
    );
    let mut text = String::new();
    api::conversion::convert(
        &serde_json::value::to_raw_value(object)?,
        &kind.api_version(Version::V1Beta2),
        &mut text,
    )?;
    let mut converted: Value = serde_json::from_str(&text)?;
    // The conversion drops the metadata that the API server would take from the original.
    let mut metadata = object["metadata"].take();
    k0s::merge(&mut metadata, converted["metadata"].take());
    metadata.as_object_mut().and_then(|fields| fields.shift_remove("managedFields"));
    converted["metadata"] = metadata;
    *object = converted;
    Ok(())
}

fn unknown_fields(value: &Value, schema: &Value, path: &str, found: &mut Vec<String>) {
    for (index, item) in value.as_array().into_iter().flatten().enumerate() {
        unknown_fields(item, &schema["items"], &format!("{path}[{index}]"), found);
    }
    let is_closed =
        schema["properties"].is_object() && schema["x-kubernetes-preserve-unknown-fields"] != true;
    for (key, field) in value.as_object().into_iter().flatten() {
        let path = if path.is_empty() { key.clone() } else { format!("{path}.{key}") };
        match schema["properties"].get(key).or(schema.get("additionalProperties")) {
            Some(schema) => unknown_fields(field, schema, &path, found),
            None if is_closed => found.push(path),
            None => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    const FOREIGN: &str = "# A comment.\napiVersion: cluster.x-k8s.io/v1beta1\nkind:   Cluster\n--- # next\n";
    const OURS: &str = r#"apiVersion: k0smotron.io/v1beta1
kind: Cluster
metadata: {name: a, finalizers: [f], labels: {x: "no", y: "0644"}}
spec:
  kineDataSourceSecretName: database
  manifests: [{name: m, secret: {secretName: s, defaultMode: 0644}}]
status: {ready: true}
"#;

    #[test]
    fn our_documents_are_converted_and_all_others_keep_their_text() {
        let text = documents(&format!("{FOREIGN}{OURS}"), false).unwrap();
        let options = serde_saphyr::options! { legacy_octal_numbers: true };
        let ours: Value =
            serde_saphyr::from_str_with_options(text.strip_prefix(FOREIGN).unwrap(), options).unwrap();
        let expected = json!({
            "apiVersion": "k0smotron.io/v1beta2", "kind": "Cluster",
            "metadata": {"name": "a", "finalizers": ["f"], "labels": {"x": "no", "y": "0644"}},
            "spec": {
                "storage": {"type": "kine", "kine": {"dataSourceSecretName": "database"}},
                "manifests": [{"name": "m", "secret": {"secretName": "s", "defaultMode": 420}}],
            },
        });
        assert_eq!(ours, expected);
        assert_eq!(documents(&text, false).unwrap(), text);
    }

    #[test]
    fn variables_of_clusterctl_keep_their_quotes_and_get_none() {
        let flags = format!("controllerPlaneFlags: ${{FLAGS:=[{}b]}}\n", "a, ".repeat(50));
        let fields = format!("spec:\n  replicas: ${{COUNT:=1}}\n  version: \"${{VERSION}}\"\n  {flags}");
        let text = documents(&OURS.replace("spec:\n", &fields), false).unwrap();
        for line in
            ["replicas: ${COUNT:=1}\n", "version: \"${VERSION}\"\n", &flags.replace("controller", "control")]
        {
            assert!(text.contains(line), "{line}{text}");
        }
    }

    #[test]
    fn an_unknown_field_is_named_and_no_file_is_changed() {
        let folder = tempfile::tempdir().unwrap();
        let files = vec![folder.path().join("good"), folder.path().join("bad")];
        std::fs::write(&files[0], OURS).unwrap();
        std::fs::write(&files[1], format!("{FOREIGN}{}", OURS.replace("secretName: s", "secretNam: s")))
            .unwrap();
        let mut options = Options { files, in_place: true, lenient: false };
        let error = format!("{:#}", run(&options).unwrap_err());
        assert!(error.contains("line 5") && error.contains("spec.manifests[0].secret.secretNam"), "{error}");
        assert_eq!(read(&options.files[0]).unwrap(), OURS);
        options.lenient = true;
        run(&options).unwrap();
        assert!(options.files.iter().all(|file| read(file).unwrap().contains("k0smotron.io/v1beta2")));
    }
}
