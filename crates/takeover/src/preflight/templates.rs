//! Templates: their errors, and the fields that Go hides from them (T-32).

use api::admission::ENTRIES;
use api::defaults::{ETCD_IMAGE, VOLUME_SIZE};
use api::kinds::Version;
use cluster_api::Validate as _;
use serde_json::{Value, json};

use super::inventory::{list, members, name, namespace, text};
use super::{CAPI_CLUSTER, Code, Entry, Inventory, Key, bootstrap};

/// Go 2.x serves these kinds in both versions without converting them. If one is stored as v1beta1, its renamed fields
/// are missing in v1beta2, and appear with our webhook.
pub const WITHOUT_CONVERSION: [&str; 3] =
    ["K0sWorkerConfigTemplate", "K0sControlPlaneTemplate", "K0smotronControlPlaneTemplate"];

pub(super) fn entries(observed: &Inventory) -> Vec<Entry> {
    let all =
        WITHOUT_CONVERSION.into_iter().chain(["RemoteMachineTemplate"]).flat_map(|kind| observed.all(kind));
    all.map(|template| {
        let mut entry = Entry::of(&template);
        // Not a block: the template may be unused, or be completed by the patches of a class.
        entry.quote(Code::InvalidTemplate, errors(&template));
        bootstrap::check(observed, &template, &mut entry);
        check_hidden_fields(observed, &template, &mut entry);
        entry
    })
    .collect()
}

fn errors(template: &Value) -> Vec<String> {
    let admission = ENTRIES
        .iter()
        .find(|it| template["kind"] == it.kind)
        .zip(serde_json::value::to_raw_value(template).ok());
    let mut all = admission.map_or_default(|(it, raw)| it.review(&raw, None, Version::V1Beta2).warnings);
    if let Some((path, spec)) = bootstrap::written(template) {
        let about_the_shell = spec.host().unexpanded(path);
        all.retain(|it| !about_the_shell.contains(it));
        all.extend(spec.errors().iter().map(|it| it.to_string().replacen("spec", path, 1)));
    }
    all
}

fn check_hidden_fields(observed: &Inventory, template: &Value, entry: &mut Entry) {
    let fields =
        observed.former_specs.get(&entry.object).map_or_default(|it| hidden(it, &template["spec"], "spec"));
    if fields.is_empty() {
        return;
    }
    let message =
        format!("it is stored as v1beta1, and Go ignores {}, which will take effect", fields.join(", "));
    let remedy = "run `kubectl replace` with a v1beta2 manifest that has these fields only if you want them";
    let clusters = clusters_using(observed, template);
    if !clusters.is_empty() {
        entry.add(Code::TemplateRollsClusters, format!("{message} and roll {}", clusters.join(", ")), remedy);
    } else if classes_using(observed, template, "v1beta1").is_empty() {
        entry.add(Code::Difference, message, remedy);
    }
}

/// The paths that only `converted` has, unless they hold a default.
fn hidden(converted: &Value, served: &Value, path: &str) -> Vec<String> {
    if converted.is_object() {
        return members(converted)
            .flat_map(|(key, it)| hidden(it, &served[key], &format!("{path}.{key}")))
            .collect();
    }
    let defaults = json!([
        null,
        false,
        [],
        "",
        "0",
        "etcd",
        "emptyDir",
        "cloud-config",
        "linux",
        ETCD_IMAGE,
        VOLUME_SIZE
    ]);
    Vec::from_iter((served.is_null() && list(&defaults).all(|it| it != converted)).then(|| path.to_owned()))
}

/// Cluster API reads a template in the version that the class names.
pub(crate) fn classes_using(observed: &Inventory, template: &Value, version: &str) -> Vec<Key> {
    let classes = observed.all("ClusterClass").filter(|it| namespace(it) == namespace(template));
    classes.filter(|it| refers_to(&it["spec"], template, version)).map(|it| Key::of(&it)).collect()
}

fn clusters_using(observed: &Inventory, template: &Value) -> Vec<String> {
    let classes = classes_using(observed, template, "v1beta2");
    if classes.is_empty() {
        return Vec::new();
    }
    let clusters = observed.all(CAPI_CLUSTER).filter(|cluster| {
        let class = &cluster["spec"]["topology"]["classRef"];
        classes.contains(&Key::new(
            "ClusterClass",
            class["namespace"].as_str().unwrap_or(namespace(cluster)),
            text(&class["name"]),
        ))
    });
    clusters.map(|it| format!("{}/{}", namespace(&it), name(&it))).collect()
}

fn refers_to(value: &Value, template: &Value, version: &str) -> bool {
    (value["kind"] == template["kind"]
        && value["name"] == name(template)
        && text(&value["apiVersion"]).ends_with(version))
        || members(value).map(|it| it.1).chain(list(value)).any(|it| refers_to(it, template, version))
}
