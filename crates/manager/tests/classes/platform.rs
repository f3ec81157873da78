//! The patch with the platform's settings, and the role for teams. The scenario `teams` has Cluster API run the patch.

use serde_json::{Value, json};

use super::{all, items, path, text};

/// The patches before the platform's, and that one.
fn split(class: &Value) -> (&[Value], &Value) {
    let patches = items(&class["spec"]["patches"]);
    let place = patches.iter().position(|it| it["name"] == "platform").unwrap();
    (&patches[..place], &patches[place])
}

/// The settings in a patch, and the template after them.
fn parts(patch: &Value) -> (Value, &str) {
    let template = text(&patch["definitions"][0]["jsonPatches"][0]["valueFrom"]["template"]);
    let [_, settings, rest] = template.split('`').collect::<Vec<_>>()[..] else { panic!("{template}") };
    (serde_json::from_str(settings).unwrap(), rest)
}

/// It replaces the spec of the control plane's template, which users may have edited.
#[test]
fn the_platform_patch_is_off_and_repeats_the_template_that_it_would_replace() {
    for (class, objects) in all() {
        let (_, patch) = split(&objects[0]);
        assert_eq!(patch["enabledIf"], "false", "{class}");
        let template = objects.iter().find(|it| text(&it["kind"]).ends_with("ControlPlaneTemplate")).unwrap();
        let mut spec = template["spec"]["template"]["spec"].as_object().unwrap().clone();
        spec.retain(|_, value| value.as_object().is_none_or(|it| !it.is_empty()));
        assert_eq!(parts(patch).0, Value::Object(spec), "{class}");
    }
}

#[test]
fn the_platform_patch_merges_each_variable_whose_patch_it_overwrites() {
    for (class, objects) in all() {
        let (earlier, patch) = split(&objects[0]);
        assert!(earlier.len() >= 3, "{class}");
        for overwritten in earlier.iter().map(|it| &it["definitions"][0]["jsonPatches"][0]) {
            let (variable, field) = (text(&overwritten["valueFrom"]["variable"]), text(&overwritten["path"]));
            let field = format!("\"{}\"", field.rsplit('/').next().unwrap());
            let merges = |line: &str| line.contains(&format!("with .{variable} ")) && line.contains(&field);
            assert!(parts(patch).1.lines().any(merges), "{class} would lose {variable}");
        }
    }
}

#[test]
fn the_platform_patch_refuses_each_field_that_a_later_patch_would_overwrite() {
    for (class, objects) in all() {
        let (earlier, patch) = split(&objects[0]);
        let refusal = parts(patch).1.lines().find(|it| it.contains("if has . (list")).unwrap();
        let later = items(&objects[0]["spec"]["patches"])[earlier.len() + 1..].iter();
        let of_control_plane = later
            .flat_map(|it| items(&it["definitions"]))
            .filter(|it| text(&it["selector"]["kind"]).ends_with("ControlPlaneTemplate"));
        for change in of_control_plane.flat_map(|it| items(&it["jsonPatches"])) {
            let field = text(&change["path"]).rsplit('/').next().unwrap();
            assert!(refusal.contains(&format!("\"{field}\"")), "{class} would lose {field}");
        }
    }
}

#[test]
fn all_classes_merge_alike_and_print_variables_only_as_json() {
    const SILENT: [&str; 11] =
        ["$", "fail ", "/*", "with ", "if ", "else", "end", "range ", "define ", "template ", "toJson "];
    let mut merges = Vec::new();
    for (class, objects) in all() {
        let (_, rest) = parts(split(&objects[0]).1);
        for action in rest.split("{{").skip(1).map(|it| it.split("}}").next().unwrap().trim()) {
            let is_only_a_value = action.starts_with('$') && !action.contains("= ");
            assert!(SILENT.iter().any(|it| action.starts_with(it)) && !is_only_a_value, "{class}: {action}");
        }
        merges.push(rest[rest.find("{{/*").unwrap()..].to_owned());
    }
    merges.dedup();
    assert_eq!(merges.len(), 1, "{merges:#?}");
}

#[test]
fn the_role_for_teams_changes_no_pool_grant_class_or_status() {
    let role = &testbed::yaml::read(&path("templates/team-role.yaml")).unwrap()[0];
    for rule in items(&role["rules"]).iter().filter(|it| it["verbs"] != json!(["list"])) {
        for word in ["apiGroups", "resources", "verbs"].iter().flat_map(|key| items(&rule[key])).map(text) {
            let forbidden = ["*", "poolgrant", "pooled", "clusterclass", "/status", "rbac", "namespaces"];
            assert!(!forbidden.iter().any(|it| word.contains(it)), "{rule}");
        }
    }
}
