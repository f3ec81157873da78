//! The files in `clusterctl/` and `install/` are up to date, and meet the requirements of clusterctl.
#![allow(clippy::unwrap_used, clippy::panic, reason = "a test")]

mod classes;

use std::collections::BTreeSet;
use std::path::Path;

use manager::bundle::{self, Bundle, IMAGE, extension};
use serde_json::Value;

fn objects(bundle: Bundle) -> Vec<Value> {
    bundle::objects(bundle, IMAGE).unwrap()
}

#[test]
fn the_committed_bundles_are_up_to_date() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    let of_managers = Bundle::ALL.map(|bundle| (bundle.name(), bundle.file()));
    for (name, file) in of_managers.into_iter().chain([(extension::NAME, extension::FILE)]) {
        let desired = bundle::named(name, IMAGE).unwrap();
        let charts: &[&str] = match name {
            "all" | "standalone" => &["k0smotron", "k0smotron-crds"],
            extension::NAME => &["k0smotron"],
            _ => &[],
        };
        let copies = charts.iter().map(|chart| format!("charts/{chart}/charts/definitions/{name}.yaml"));
        for path in copies.map(|copy| folder.join(copy)).chain([folder.join(file)]) {
            assert!(!path.is_symlink(), "Flux would drop the symbolic link {}", path.display());
            if std::env::var_os("UPDATE_BUNDLES").is_some() {
                std::fs::write(&path, &desired).unwrap();
            }
            let found = std::fs::read_to_string(&path).unwrap_or_default();
            assert!(
                found == desired,
                "{} is out of date; run UPDATE_BUNDLES=1 cargo test -p manager --test bundles",
                path.display()
            );
        }
    }
}

#[test]
fn p_8_names_and_selectors_are_those_of_the_go_implementation() {
    for (bundle, suffix) in [
        (Bundle::Bootstrap, "-bootstrap"),
        (Bundle::ControlPlane, "-control-plane"),
        (Bundle::Infrastructure, "-infrastructure"),
        (Bundle::Standalone, ""),
        (Bundle::Everything, ""),
    ] {
        let all = objects(bundle);
        let deployment = all.iter().find(|object| object["kind"] == "Deployment").unwrap();
        assert_eq!(deployment["metadata"]["name"], format!("k0smotron-controller-manager{suffix}"));
        let selector = &deployment["spec"]["selector"]["matchLabels"];
        assert_eq!(selector["control-plane"], "controller-manager");
        assert_eq!(selector.get("k0smotron-provider").is_some(), !suffix.is_empty());
        assert_eq!(selector.get("cluster.x-k8s.io/provider").is_some(), bundle != Bundle::Standalone);
        // The name of the Lease is derived from this flag.
        let args = deployment["spec"]["template"]["spec"]["containers"][0]["args"].to_string();
        assert_eq!(args.contains("--enable-controller"), bundle != Bundle::Everything);
        assert_eq!(*selector, deployment["spec"]["template"]["metadata"]["labels"]);
        let names = |kind: &str| {
            all.iter()
                .filter(|o| o["kind"] == kind)
                .map(|o| o["metadata"]["name"].as_str().unwrap().to_owned())
                .collect::<Vec<_>>()
        };
        assert!(names("ClusterRole").contains(&format!("k0smotron-manager-role{suffix}")));
        assert_eq!(names("ClusterRoleBinding"), [format!("k0smotron-manager-rolebinding{suffix}")]);
        assert_eq!(names("Namespace"), ["k0smotron"]);
    }
}

#[test]
fn every_kind_is_in_one_components_file_and_has_the_label_of_its_contract() {
    let mut observed = Vec::new();
    for bundle in [Bundle::Bootstrap, Bundle::ControlPlane, Bundle::Infrastructure] {
        let all = objects(bundle);
        for crd in all.iter().filter(|object| object["kind"] == "CustomResourceDefinition") {
            let labels = &crd["metadata"]["labels"];
            let contract = crd["spec"]["group"] != "k0smotron.io";
            assert_eq!(
                labels["cluster.x-k8s.io/v1beta2"] == "v1beta2",
                contract,
                "{}",
                crd["metadata"]["name"]
            );
            let called = &crd["spec"]["conversion"]["webhook"]["clientConfig"]["service"]["name"];
            let is_called =
                |object: &Value| object["kind"] == "Service" && object["metadata"]["name"] == *called;
            assert!(all.iter().any(is_called), "{called} belongs to another provider");
            observed.push(crd["metadata"]["name"].as_str().unwrap().to_owned());
        }
    }
    observed.sort();
    let mut all: Vec<_> = api::kinds::KINDS.iter().map(api::kinds::Kind::crd_name).collect();
    all.sort();
    assert_eq!(observed, all);
}

#[test]
fn every_variable_of_a_components_file_has_a_default() {
    for bundle in Bundle::ALL {
        for rest in bundle::yaml(bundle, IMAGE).unwrap().split("${").skip(1) {
            let inside = rest.split('}').next().unwrap();
            assert!(inside.starts_with("K0SMOTRON_") && inside.contains(":="), "{bundle:?}: ${{{inside}}}");
        }
    }
}

#[test]
fn p_24_the_pod_meets_the_restricted_level() {
    for bundle in Bundle::ALL {
        let all = objects(bundle);
        let pod =
            &all.iter().find(|object| object["kind"] == "Deployment").unwrap()["spec"]["template"]["spec"];
        let container = &pod["containers"][0];
        assert_eq!(container["name"], "manager");
        let security = &container["securityContext"];
        assert_eq!(
            (&security["readOnlyRootFilesystem"], &security["allowPrivilegeEscalation"]),
            (&Value::Bool(true), &Value::Bool(false))
        );
        assert_eq!(security["capabilities"]["drop"][0], "ALL");
        assert_eq!(pod["securityContext"]["runAsNonRoot"], true);
        for id in ["runAsUser", "runAsGroup", "fsGroup"] {
            assert!(security.get(id).or(pod["securityContext"].get(id)).is_none(), "OpenShift assigns {id}");
        }
        assert!(container["resources"]["limits"].get("cpu").is_none());
    }
}

#[test]
fn the_manager_of_all_controllers_has_the_rights_of_the_three_providers_and_no_others() {
    let rights = |bundles: &[Bundle]| -> BTreeSet<String> {
        let all = bundles.iter().flat_map(|bundle| objects(*bundle));
        let of_managers =
            all.filter(|it| it["metadata"]["name"].as_str().unwrap().starts_with("k0smotron-manager-role"));
        let rules = of_managers.flat_map(|role| role["rules"].as_array().cloned().unwrap_or_default());
        rules.map(|rule| format!("{} {} {}", rule["apiGroups"], rule["resources"], rule["verbs"])).collect()
    };
    assert_eq!(
        rights(&[Bundle::Everything]),
        rights(&[Bundle::Bootstrap, Bundle::ControlPlane, Bundle::Infrastructure])
    );
}

#[test]
fn k_28_clusterctl_move_sees_the_kinds_of_install_yaml_and_of_crds_yaml() {
    for file in [objects(Bundle::Everything), testbed::yaml::objects(&bundle::crds().unwrap()).unwrap()] {
        let observed = file.iter().filter(|it| it["metadata"]["labels"]["clusterctl.cluster.x-k8s.io"] == "");
        assert_eq!(observed.count(), api::kinds::KINDS.len());
    }
}

#[test]
fn p_54_gitops_tools_prune_neither_crds_nor_the_namespace() {
    for object in Bundle::ALL.into_iter().flat_map(objects).chain(extension::objects(IMAGE)) {
        let holds_clusters = object["kind"] == "CustomResourceDefinition" || object["kind"] == "Namespace";
        for (key, value) in [
            ("kustomize.toolkit.fluxcd.io/prune", "disabled"),
            ("argocd.argoproj.io/sync-options", "Prune=false,Delete=false"),
        ] {
            let metadata = &object["metadata"];
            assert_eq!(metadata["annotations"][key] == value, holds_clusters, "{metadata}");
        }
    }
}
