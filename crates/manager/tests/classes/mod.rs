//! The files in `templates/` keep the rules for a class that docs/machines/cluster-classes.md gives.

mod platform;

use std::path::{Path, PathBuf};

use api::kinds::{Kind, Version};
use serde_json::{Value, json};

/// Each class with the flavor that uses it.
const CLASSES: [(&str, &str); 3] =
    [("k0smotron-docker", "docker"), ("k0smotron-remote-2", "hcp-topology"), ("k0s-remote-2", "topology")];

fn path(file: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").join(file)
}

/// The objects in the file that clusterctl looks for. The first one is the class.
fn objects(class: &str) -> Vec<Value> {
    testbed::yaml::read(&path(&format!("templates/clusterclass-{class}.yaml"))).unwrap()
}

fn all() -> impl Iterator<Item = (&'static str, Vec<Value>)> {
    CLASSES.into_iter().map(|(class, ..)| (class, objects(class)))
}

fn items(list: &Value) -> &[Value] {
    list.as_array().unwrap()
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

/// Each JSON patch of a class, with the kind to which it applies.
fn patches(class: &Value) -> Vec<(&str, &Value)> {
    let definitions = items(&class["spec"]["patches"]).iter().flat_map(|patch| items(&patch["definitions"]));
    definitions
        .flat_map(|it| items(&it["jsonPatches"]).iter().map(|patch| (text(&it["selector"]["kind"]), patch)))
        .collect()
}

/// What the schema of a variable allows, and the schema of the field that receives it does not.
fn misfits(path: &str, variable: &Value, field: &Value) -> Vec<String> {
    let is_text = field["x-kubernetes-int-or-string"] == true && variable["type"] == "string";
    if variable["type"] != field["type"] && !is_text {
        return vec![format!("{path} is {}, but its field is {}", variable["type"], field["type"])];
    }
    let mut found = Vec::new();
    if let Some(allowed) = field["enum"].as_array()
        && !variable["enum"].as_array().is_some_and(|all| all.iter().all(|value| allowed.contains(value)))
    {
        found.push(format!("{path} allows more than {}", field["enum"]));
    }
    for (name, part) in variable["properties"].as_object().into_iter().flatten() {
        found.extend(misfits(&format!("{path}.{name}"), part, &field["properties"][name]));
    }
    for key in ["items", "additionalProperties"].into_iter().filter(|key| variable[key].is_object()) {
        found.extend(misfits(&format!("{path}[]"), &variable[key], &field[key]));
    }
    found
}

#[test]
fn each_class_has_a_cluster_template_with_the_version_that_kubelets_report() {
    let files = std::fs::read_dir(path("templates")).unwrap().map(|entry| entry.unwrap().file_name());
    assert_eq!(
        files.filter(|name| name.to_string_lossy().starts_with("clusterclass-")).count(),
        CLASSES.len()
    );
    for (class, flavor) in CLASSES {
        let template =
            testbed::yaml::read(&path(&format!("templates/cluster-template-{flavor}.yaml"))).unwrap();
        let topology = &template[0]["spec"]["topology"];
        assert_eq!(topology["classRef"]["name"], class);
        assert_eq!(topology["version"], "${KUBERNETES_VERSION}+k0s");
    }
}

#[test]
fn the_hosted_templates_request_what_the_manual_recommends() {
    let manual = std::fs::read_to_string(path("docs/hosted/sizing.md")).unwrap();
    // CPU and memory of the control plane, then of etcd.
    let recommended = |size: &str| -> Vec<&str> {
        let row = manual.lines().find(|line| line.starts_with(&format!("| {size} |"))).unwrap();
        row.split('|').skip(3).take(2).flat_map(|cell| cell.split(',')).map(str::trim).collect()
    };
    let template =
        |flavor| testbed::yaml::read(&path(&format!("templates/cluster-template-{flavor}.yaml"))).unwrap();
    let spec = &template("hcp")[1]["spec"];
    let defaults = [&spec["resources"], &spec["storage"]["etcd"]["resources"]].map(|it| {
        ["cpu", "memory"]
            .map(|name| text(&it["requests"][name]).split_once(":=").unwrap().1.trim_end_matches('}'))
    });
    assert_eq!(defaults.concat(), recommended("small"));

    for (class, flavor) in CLASSES.into_iter().filter(|(class, ..)| class.starts_with("k0smotron-")) {
        assert_eq!(
            template(flavor)[0]["metadata"]["annotations"]["k0smotron.io/size"],
            "${CLUSTER_SIZE:=small}"
        );
        let sources: String =
            patches(&objects(class)[0]).iter().map(|(_, it)| text(&it["valueFrom"]["template"])).collect();
        for size in ["small", "medium", "large"] {
            let [cpu, memory, etcd_cpu, etcd_memory] = recommended(size)[..] else {
                panic!("{size} lacks a request")
            };
            for line in [
                format!(r#""{size}" }}}}requests: {{cpu: {cpu}, memory: {memory}}}"#),
                format!(r#""{size}" (dict "cpu" "{etcd_cpu}" "memory" "{etcd_memory}")"#),
            ] {
                assert!(sources.contains(&line), "{class} lacks {line}");
            }
        }
    }
}

#[test]
fn all_names_begin_with_that_of_the_class_so_that_classes_share_a_namespace() {
    for (class, objects) in all() {
        assert_eq!(
            (text(&objects[0]["kind"]), text(&objects[0]["metadata"]["name"])),
            ("ClusterClass", class)
        );
        for object in &objects {
            assert!(text(&object["metadata"]["name"]).starts_with(class), "{class}: {}", object["metadata"]);
        }
    }
}

#[test]
fn no_template_depends_on_versions_replicas_or_the_uid_of_the_cluster() {
    for (class, objects) in all() {
        for (kind, patch) in patches(&objects[0]) {
            let source = patch["valueFrom"].to_string().replace("builtin.cluster.name ", "");
            let source = source.replace("builtin.cluster.metadata.annotations ", "");
            assert!(!source.contains("builtin"), "{class}: {kind}: {patch}");
        }
        for object in &objects[1..] {
            let spec = &object["spec"]["template"]["spec"];
            assert!(spec["version"].is_null() && spec["replicas"].is_null(), "{class}: {object}");
        }
    }
}

#[test]
fn service_and_storage_are_patched_whole() {
    for class in ["k0smotron-remote-2", "k0smotron-docker"] {
        let objects = objects(class);
        for field in ["/spec/template/spec/service", "/spec/template/spec/storage"] {
            let mut paths: Vec<_> =
                patches(&objects[0]).iter().map(|(_, patch)| text(&patch["path"])).collect();
            paths.retain(|path| path.starts_with(field));
            paths.dedup();
            assert_eq!(paths, [field], "{class}");
        }
    }
}

#[test]
fn workers_of_a_pool_are_replaced_without_a_free_host() {
    for class in ["k0smotron-remote-2", "k0s-remote-2"] {
        for workers in items(&objects(class)[0]["spec"]["workers"]["machineDeployments"]) {
            let limits = &workers["rollout"]["strategy"]["rollingUpdate"];
            assert_eq!(*limits, json!({"maxSurge": 0, "maxUnavailable": 1}), "{class}");
        }
    }
}

#[test]
fn plain_templates_pin_no_version_and_treat_workers_as_the_classes_do() {
    let of_class = &objects("k0s-remote-2")[0]["spec"]["workers"]["machineDeployments"][0];
    for flavor in ["", "-keepalived", "-hcp", "-docker-machines"] {
        let all = testbed::yaml::read(&path(&format!("templates/cluster-template{flavor}.yaml"))).unwrap();
        let spec = |kind: &str| &all.iter().rfind(|it| text(&it["kind"]).starts_with(kind)).unwrap()["spec"];
        assert!(!spec("K0sWorkerConfig").to_string().contains("version"), "{flavor}");
        if ["", "-keepalived"].contains(&flavor) {
            assert_eq!(spec("MachineDeployment")["rollout"], of_class["rollout"]);
            assert_eq!(spec("MachineDeployment")["template"]["spec"]["deletion"], of_class["deletion"]);
            assert_eq!(spec("RemoteMachineTemplate")["template"]["spec"]["cleanUpPolicy"], "BestEffort");
            for part in ["checks", "remediation"] {
                assert_eq!(spec("MachineHealthCheck")[part], of_class["healthCheck"][part]);
            }
        }
    }
}

#[test]
fn the_docker_provider_starts_no_load_balancer_and_derives_no_image_from_the_version() {
    let objects = objects("k0smotron-docker");
    let template = |kind| &objects.iter().find(|it| it["kind"] == kind).unwrap()["spec"]["template"];
    let annotations = &template("DevClusterTemplate")["metadata"]["annotations"];
    assert_eq!(annotations["cluster.x-k8s.io/managed-by"], "k0smotron");
    assert!(template("DevMachineTemplate")["spec"]["backend"]["docker"]["customImage"].is_string());
}

/// Otherwise a Cluster would be accepted, and its topology would then fail to be applied.
#[test]
fn each_variable_fits_the_field_that_receives_it() {
    let mut found = Vec::new();
    for (class, objects) in all() {
        for (kind, patch) in patches(&objects[0]) {
            let (Some(kind), Some(name)) = (Kind::named(kind), patch["valueFrom"]["variable"].as_str())
            else {
                continue;
            };
            let (first, rest) =
                name.split_once('.').map_or((name, None), |(first, rest)| (first, Some(rest)));
            let variable =
                items(&objects[0]["spec"]["variables"]).iter().find(|it| it["name"] == first).unwrap();
            let variable = &variable["schema"]["openAPIV3Schema"];
            let schema = api::crd::schema(kind, Version::V1Beta2);
            let field = schema.pointer(&text(&patch["path"]).replace('/', "/properties/"));
            found.extend(misfits(
                &format!("{class}: {name}"),
                rest.map_or(variable, |rest| &variable["properties"][rest]),
                field.unwrap_or(&Value::Null),
            ));
        }
    }
    assert_eq!(found, [""; 0]);
}

#[test]
fn each_variable_is_used_and_is_in_the_manual() {
    let manual = std::fs::read_to_string(path("docs/machines/cluster-classes.md")).unwrap();
    for (class, objects) in all() {
        let sources: Vec<_> = patches(&objects[0]).iter().map(|(_, patch)| &patch["valueFrom"]).collect();
        for variable in items(&objects[0]["spec"]["variables"]) {
            let name = text(&variable["name"]);
            let uses = |source: &&Value| {
                text(&source["variable"]).split('.').next() == Some(name)
                    || text(&source["template"]).contains(&format!(" .{name} "))
            };
            assert!(sources.iter().any(uses), "{class}: no patch uses {name}");
            assert!(manual.contains(&format!("| `{name}` |")), "the manual lacks {name}");
        }
    }
}

#[test]
fn c98_no_template_overrides_a_pod_disruption_budget() {
    let files =
        ["templates", "templates/clouds"].into_iter().flat_map(|it| std::fs::read_dir(path(it)).unwrap());
    for file in files.map(|it| it.unwrap().path()).filter(|it| it.is_file()) {
        assert!(!std::fs::read_to_string(&file).unwrap().contains("nodeDrainTimeout"), "{}", file.display());
    }
}
