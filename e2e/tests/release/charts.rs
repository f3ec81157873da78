//! What Helm makes of the charts (P-33).

use std::collections::BTreeMap;
use std::process::Command;

use anyhow::Result;
use serde_json::{Value, json};
use testbed::run::output;
use testbed::yaml;
use tools::Tool;

use crate::dist;

fn rendered(chart: &str, values: &Value) -> Result<Vec<Value>> {
    let file = tempfile::NamedTempFile::new()?;
    serde_json::to_writer(&file, values)?;
    let chart = dist(&format!("{chart}-{}.tgz", env!("CARGO_PKG_VERSION")));
    let mut helm = Command::new(tools::path(Tool::Helm)?);
    yaml::objects(&output(
        helm.args(["template", "--namespace=default", "--values"]).arg(file.path()).arg(chart),
    )?)
}

fn by_name(objects: Vec<Value>) -> BTreeMap<String, Value> {
    let name =
        |it: &Value| format!("{} {}", it["kind"].as_str().unwrap(), it["metadata"]["name"].as_str().unwrap());
    objects.into_iter().map(|it| (name(&it), it)).collect()
}

#[test]
fn their_objects_are_those_of_the_plain_files() -> Result<()> {
    for (file, values) in
        [("install.yaml", json!({})), ("install-standalone.yaml", json!({"mode": "standalone"}))]
    {
        let mut plain = yaml::read(&dist(file))?;
        for object in &mut plain {
            object["metadata"]["labels"]["app.kubernetes.io/managed-by"] = json!("Helm");
        }
        let of_helm = [rendered("k0smotron-crds", &values)?, rendered("k0smotron", &values)?].concat();
        assert_eq!(of_helm.len(), plain.len());
        let of_helm = by_name(of_helm);
        for (name, object) in by_name(plain) {
            assert!(of_helm.get(&name) == Some(&object), "{name} of {file} differs");
        }
    }
    Ok(())
}

#[test]
fn an_unknown_value_is_named() {
    for (chart, values, named) in [
        ("k0smotron", json!({"replicaCount": 2}), "replicaCount"),
        ("k0smotron", json!({"image": {"tags": "a"}}), "tags"),
        ("k0smotron", json!({"featureGates": {"InPlace": true}}), "InPlace"),
        ("k0smotron-crds", json!({"mode": "some"}), "standalone"),
    ] {
        let refusal = rendered(chart, &values).unwrap_err().to_string();
        assert!(refusal.contains(named), "{refusal}");
    }
}

#[test]
fn each_value_reaches_its_field() -> Result<()> {
    let values = json!({
        "runtimeExtension": {"enabled": true}, "image": {"repository": "example.com:5000/m"},
        "imagePullSecrets": [{"name": "s"}], "images": {"registry": "example.com"}, "replicas": 2,
        "resources": {"limits": {"memory": "2Gi"}}, "nodeSelector": {"a": "b"}, "tolerations": [{"key": "t"}],
        "priorityClassName": "p", "networkPolicy": {"enabled": false},
        "featureGates": {"CloudInitVars": false, "InPlaceUpdates": true}, "watchFilter": "w", "namespaces": ["x", "y"],
        "logLevel": "debug", "webhooks": {"certs": "files"}, "extraArgs": ["--concurrency=9"],
        "extraEnv": [{"name": "E", "value": "1"}],
    });
    let all = by_name(rendered("k0smotron", &values)?);
    assert!(!all.keys().any(|name| name.starts_with("NetworkPolicy")));
    for name in ["k0smotron-controller-manager", "extension-webhook"] {
        let spec = &all[&format!("Deployment {name}")]["spec"];
        assert_eq!(all[&format!("PodDisruptionBudget {name}")]["spec"]["selector"], spec["selector"]);
        assert_eq!(spec["replicas"], 2);
        for (field, wanted) in [
            ("containers/0/image", json!(format!("example.com:5000/m:{}", release::TAG))),
            (
                "containers/0/resources",
                json!({"requests": {"cpu": "10m", "memory": "64Mi"}, "limits": {"memory": "2Gi"}}),
            ),
            ("imagePullSecrets/0/name", json!("s")),
            ("nodeSelector", json!({"a": "b", "kubernetes.io/os": "linux"})),
            ("tolerations/1/key", json!("t")),
            ("priorityClassName", json!("p")),
            ("affinity/podAntiAffinity/preferredDuringSchedulingIgnoredDuringExecution/0/weight", json!(100)),
        ] {
            assert_eq!(spec.pointer(&format!("/template/spec/{field}")), Some(&wanted), "{field} of {name}");
        }
    }
    let manager =
        &all["Deployment k0smotron-controller-manager"]["spec"]["template"]["spec"]["containers"][0];
    assert_eq!(manager["env"][2]["name"], "E");
    let args: Vec<_> = manager["args"].as_array().unwrap().iter().filter_map(Value::as_str).collect();
    assert_eq!(
        args[3..].join(" "),
        "--feature-gates=CloudInitVars=false,InPlaceUpdates=true --image-registry=example.com \
         --leader-election-id=d41d8cd98f00b204e9800998ecf8427e.k0smotron.io --log-level=debug \
         --namespace=x,y --watch-filter=w --webhook-certs=files --concurrency=9"
    );
    // The manager parses its flags before it looks at the subcommand.
    let program = dist(&format!("programs/linux-{}/manager", tools::architecture()));
    output(Command::new(program).args(args).arg("version")).map(drop)
}
