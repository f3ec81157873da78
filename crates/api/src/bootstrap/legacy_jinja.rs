//! The stored annotation `k0smotron.io/legacy-jinja` of a Cluster. The texts of such a cluster were written for Jinja rules
//! that the renderer does not have, so no bootstrap data with a tag is made until the user has adapted them (C-33).

use std::collections::BTreeMap;

use bootstrap_data::has_jinja_tags;
use cluster_api::Cluster;
use kube::ResourceExt as _;
use serde_json::Value;

use crate::defaults::HostSpec;
use crate::shared::Rendering;

/// Annotation of a Cluster API Cluster: `true` while its texts are written for the former Jinja rules.
const ANNOTATION: &str = "k0smotron.io/legacy-jinja";

/// Whether the Cluster has the annotation.
pub fn is_requested(cluster: &Cluster) -> bool {
    cluster.annotations().get(ANNOTATION).is_some_and(|value| value == "true")
}

/// A message if the data of a host might be rendered differently. `spec` is the JSON of `host`, at `path` in its object, and
/// `contents` has what it refers to, by field.
pub fn blocker(
    path: &str,
    spec: &Value,
    host: HostSpec<'_>,
    contents: &BTreeMap<String, Vec<u8>>,
) -> Option<String> {
    let is_copied_as_it_is = |field: &str| {
        let mut files = host.files.iter().enumerate();
        files.any(|(index, file)| {
            file.rendering != Some(Rendering::Jinja) && field == format!("{path}.files[{index}].contentFrom")
        })
    };
    let field = field_with_tag(path.to_owned(), spec).or_else(|| {
        let mut rendered = contents.iter().filter(|(field, _)| !is_copied_as_it_is(field));
        rendered.find(|(_, content)| has_jinja_tags(content)).map(|(field, _)| field.clone())
    })?;
    Some(format!(
        "{field} has a Jinja tag, and the rules that the Cluster's annotation {ANNOTATION} asks for no longer exist; adapt \
         the text as \"Jinja\" in docs/machines/bootstrap.md describes, and then remove the annotation"
    ))
}

fn field_with_tag(path: String, value: &Value) -> Option<String> {
    match value {
        Value::String(text) => has_jinja_tags(text.as_bytes()).then_some(path),
        Value::Array(items) => items
            .iter()
            .enumerate()
            .find_map(|(index, item)| field_with_tag(format!("{path}[{index}]"), item)),
        // Under any rules, the content of such a file arrives as it is.
        Value::Object(fields) if fields.get("rendering").is_some_and(|it| it == "Literal") => {
            field_with_tag(format!("{path}.path"), fields.get("path")?)
        }
        Value::Object(fields) => {
            fields.iter().find_map(|(name, field)| field_with_tag(format!("{path}.{name}"), field))
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::K0sConfigSpec;

    fn field(spec: &Value, contents: &[(&str, &[u8])]) -> Option<String> {
        let typed: K0sConfigSpec = serde_json::from_value(spec.clone()).unwrap();
        let contents =
            contents.iter().map(|(field, content)| ((*field).to_owned(), content.to_vec())).collect();
        Some(blocker("spec", &json!(typed), typed.host(), &contents)?.split(' ').next()?.to_owned())
    }

    #[test]
    fn c33_the_first_text_with_a_tag_is_named() {
        assert_eq!(field(&json!({"args": ["--debug"], "k0s": {"spec": {"api": {}}}}), &[]), None);
        let literal = json!({"path": "/a", "content": "{{ machine }}", "rendering": "Literal"});
        assert_eq!(field(&json!({"files": [literal]}), &[]), None);
        for (spec, expected) in [
            (json!({"preK0sCommands": ["true", "echo {{ distro }}"]}), "spec.preK0sCommands[1]"),
            (
                json!({"files": [{"path": "/a", "content": "{% raw %}a{% endraw %}"}]}),
                "spec.files[0].content",
            ),
            (json!({"k0s": {"spec": {"api": {"address": "{{ v1.a }}"}}}}), "spec.k0s.spec.api.address"),
        ] {
            assert_eq!(field(&spec, &[]).as_deref(), Some(expected));
        }
    }

    #[test]
    fn c33_referenced_content_counts_only_if_it_is_rendered() {
        let source = json!({"secretRef": {"name": "s", "key": "k"}});
        let spec = json!({
            "files": [{"path": "/a", "contentFrom": source}, {"path": "/b", "contentFrom": source, "rendering": "Jinja"}],
            "provisioner": {"customUserDataRef": source},
        });
        let utf16: Vec<u8> = "\u{feff}a: {{ 1 + 1 }}".encode_utf16().flat_map(u16::to_le_bytes).collect();
        assert_eq!(field(&spec, &[("spec.files[0].contentFrom", b"{{ machine }}")]), None);
        for name in ["spec.files[1].contentFrom", "spec.provisioner.customUserDataRef"] {
            assert_eq!(field(&spec, &[(name, b"a: {b: 1}")]), None);
            assert_eq!(field(&spec, &[(name, &utf16)]).as_deref(), Some(name));
        }
    }
}
