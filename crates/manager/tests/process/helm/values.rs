//! What the values make of the objects.

use std::process::Command;

use anyhow::Result;
use manager::bundle::{self, Bundle, IMAGE};
use release::install::Manager;
use serde_json::{Value, json};
use testbed::run::output;

use super::{by_name, chart, helm, rendered, text};

const MANAGER: &str = env!("CARGO_BIN_EXE_manager");
const CHARTS: [&str; 2] = ["k0smotron-crds", "k0smotron"];

#[test]
#[ignore = "needs Helm; run hack/test long"]
fn long_run_clone_and_package_have_the_objects_of_the_bundles() -> Result<()> {
    let (folder, mirror) = (tempfile::tempdir()?, "registry.example.com/m:v1");
    release::charts::files(Manager { program: MANAGER.as_ref(), image: mirror })?.write(folder.path())?;
    let package = |name| folder.path().join(format!("{name}-{}.tgz", env!("CARGO_PKG_VERSION")));
    for ([crds, rest], image) in [(CHARTS.map(chart), IMAGE), (CHARTS.map(package), mirror)] {
        for (bundle, values) in
            [(Bundle::Everything, json!({})), (Bundle::Standalone, json!({"mode": "standalone"}))]
        {
            let mut of_helm = by_name([rendered(&crds, &values)?, rendered(&rest, &values)?].concat());
            for (name, mut object) in by_name(bundle::objects(bundle, image)?) {
                object["metadata"]["labels"]["app.kubernetes.io/managed-by"] = json!("Helm");
                assert!(of_helm.remove(&name) == Some(object), "{name} of {bundle:?} differs, with {image}");
            }
            assert!(of_helm.is_empty(), "{:?}", of_helm.keys());
        }
    }
    Ok(())
}

#[test]
#[ignore = "needs Helm; run hack/test long"]
fn long_run_both_charts_need_kubernetes_1_30() -> Result<()> {
    for chart in CHARTS.map(chart) {
        let on =
            |version| helm(&["template", "--kube-version", version], &chart, &json!({"mode": "standalone"}));
        assert!(on("v1.29.9").unwrap_err().to_string().contains("kubeVersion"));
        on("v1.30.0-eks-1")?;
    }
    Ok(())
}

#[test]
#[ignore = "needs Helm; run hack/test long"]
fn long_run_a_wrong_value_is_named() {
    for (name, values, named) in [
        ("k0smotron", json!({"replicaCount": 2}), "replicaCount"),
        ("k0smotron", json!({"instanceLabels": "copy"}), "instanceLabels"),
        ("k0smotron", json!({"image": {"tags": "a"}}), "tags"),
        ("k0smotron", json!({"featureGates": {"InPlace": true}}), "InPlace"),
        ("k0smotron", json!({"securityContext": {"fsGroup": 1}}), "fsGroup"),
        ("k0smotron", json!({"podSecurityContext": {"runAsUser": "me"}}), "runAsUser"),
        ("k0smotron", json!({"proxy": {"httpsProxy": "a b"}}), "httpsProxy"),
        ("k0smotron", json!({"proxy": {"noProxy": "a,<local>"}}), "noProxy"),
        ("k0smotron", json!({"serviceMonitor": {"interval": "30"}}), "interval"),
        (
            "k0smotron",
            json!({"certManager": {"enabled": true, "issuerRef": {"kind": "Issuer"}}}),
            "issuerRef.name",
        ),
        (
            "k0smotron-providers",
            json!({"version": "v3.0.0", "components": "r.example/c:v3.0.0"}),
            "components",
        ),
        (
            "k0smotron-providers",
            json!({"version": "v3.0.0", "components": "http://r.example:5000/c", "config": {"A": "b"}}),
            "configSecret.create",
        ),
        ("k0smotron-crds", json!({"certManager": true}), "certManager"),
        ("k0smotron-crds", json!({"mode": "some"}), "standalone"),
    ] {
        let refusal = rendered(&chart(name), &values).unwrap_err().to_string();
        assert!(refusal.contains(named), "{refusal}");
    }
}

#[test]
#[ignore = "needs Helm; run hack/test long"]
fn long_run_each_value_reaches_its_field() -> Result<()> {
    let values = json!({
        "runtimeExtension": {"enabled": true}, "image": {"repository": "example.com:5000/m"},
        "imagePullSecrets": [{"name": "s"}], "replicas": 2,
        "images": {"registry": "example.com", "unpackedK0s": "example.com/u"},
        "resources": {"limits": {"memory": "2Gi"}}, "nodeSelector": {"a": "b"}, "tolerations": [{"key": "t"}],
        "priorityClassName": "p", "networkPolicy": {"enabled": false},
        "featureGates": {"CloudInitVars": false, "InPlaceUpdates": true}, "watchFilter": "w", "namespaces": ["x", "y"],
        "logLevel": "debug", "webhooks": {"certs": "files"}, "extraArgs": ["--concurrency=9"],
        "extraEnv": [{"name": "E", "value": "1"}], "instanceLabels": "omit",
        "podSecurityContext": {"fsGroup": 1_000_680_000}, "securityContext": {"readOnlyRootFilesystem": false},
    });
    let all = by_name(rendered(&chart("k0smotron"), &values)?);
    assert!(!all.keys().any(|name| name.starts_with("NetworkPolicy")));
    for name in ["k0smotron-controller-manager", "extension-webhook"] {
        let spec = &all[&format!("Deployment {name}")]["spec"];
        assert_eq!(all[&format!("PodDisruptionBudget {name}")]["spec"]["selector"], spec["selector"]);
        assert_eq!(spec["replicas"], 2);
        for (field, desired) in [
            ("containers/0/image", json!(format!("example.com:5000/m:{}", release::TAG))),
            (
                "containers/0/resources",
                json!({"requests": {"cpu": "10m", "memory": "64Mi"}, "limits": {"memory": "2Gi"}}),
            ),
            ("securityContext/fsGroup", json!(1_000_680_000)),
            ("securityContext/runAsNonRoot", json!(true)),
            ("containers/0/securityContext/readOnlyRootFilesystem", json!(false)),
            ("containers/0/securityContext/capabilities/drop/0", json!("ALL")),
            ("imagePullSecrets/0/name", json!("s")),
            ("nodeSelector", json!({"a": "b", "kubernetes.io/os": "linux"})),
            ("tolerations/0/key", json!("t")),
            ("tolerations/2/key", json!("node.kubernetes.io/unreachable")),
            ("priorityClassName", json!("p")),
            ("affinity/podAntiAffinity/preferredDuringSchedulingIgnoredDuringExecution/0/weight", json!(100)),
        ] {
            assert_eq!(spec.pointer(&format!("/template/spec/{field}")), Some(&desired), "{field} of {name}");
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
         --namespace=x,y --unpacked-k0s-image=example.com/u --watch-filter=w --webhook-certs=files \
         --concurrency=9"
    );
    // The manager parses its flags before it looks at the subcommand.
    output(Command::new(MANAGER).args(args).arg("version")).map(drop)
}

#[test]
#[ignore = "needs Helm; run hack/test long"]
fn long_run_proxy_variables_have_no_empty_entries_and_yield_to_extra_ones() -> Result<()> {
    let own = json!({"name": "HTTP_PROXY", "value": "http://own"});
    let proxy = json!({"httpProxy": "http://a", "httpsProxy": "http://b:3128", "noProxy": ".svc, fd00::/8,,", "workloadClusters": true});
    let all = by_name(rendered(&chart("k0smotron"), &json!({"proxy": proxy, "extraEnv": [own]}))?);
    let pod = &all["Deployment k0smotron-controller-manager"]["spec"]["template"]["spec"];
    let variable = |name: &str, value: &str| json!({"name": name, "value": value});
    assert_eq!(
        pod["containers"][0]["env"].as_array().unwrap()[2..],
        [
            variable("HTTPS_PROXY", "http://b:3128"),
            variable("K0SMOTRON_WORKLOAD_PROXY", "true"),
            variable("NO_PROXY", ".svc,fd00::/8"),
            own
        ]
    );
    Ok(())
}

#[test]
#[ignore = "needs Helm; run hack/test long"]
fn long_run_the_extension_serves_the_certificate_of_the_given_issuer() -> Result<()> {
    let issuer = json!({"kind": "ClusterIssuer", "name": "company"});
    let values =
        json!({"runtimeExtension": {"enabled": true}, "certManager": {"enabled": true, "issuerRef": issuer}});
    let all = by_name(rendered(&chart("k0smotron"), &values)?);
    assert!(!all.keys().any(|name| name.starts_with("Issuer")));
    let certificate = &all["Certificate k0smotron-extension-webhook-server"]["spec"];
    let config = &all["ExtensionConfig inplace-version-update-extensionconfig"];
    let pod = &all["Deployment extension-webhook"]["spec"]["template"]["spec"];
    let (secret, service) =
        (text(&certificate["secretName"]), text(&config["spec"]["clientConfig"]["service"]["name"]));
    assert_eq!(certificate["issuerRef"], issuer);
    assert_eq!(certificate["dnsNames"], json!([format!("{service}.k0smotron.svc")]));
    assert_eq!(
        config["metadata"]["annotations"]["runtime.cluster.x-k8s.io/inject-ca-from-secret"],
        format!("k0smotron/{secret}")
    );
    assert_eq!(pod["volumes"][1]["secret"]["secretName"], secret);
    assert_eq!(pod["containers"][0]["args"], json!(["--logging-format=json", "--webhook-certs=files"]));
    Ok(())
}

#[test]
#[ignore = "needs Helm; run hack/test long"]
fn long_run_no_token_is_sent_to_metrics_without_tls() -> Result<()> {
    let values = json!({"serviceMonitor": {"enabled": true}, "extraArgs": ["--insecure-diagnostics"]});
    let all = by_name(rendered(&chart("k0smotron"), &values)?);
    let endpoint = &all["ServiceMonitor k0smotron"]["spec"]["endpoints"][0];
    assert_eq!((text(&endpoint["scheme"]), endpoint.get("authorization")), ("http", None));
    Ok(())
}
