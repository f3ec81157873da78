//! Compares our verdicts with those of `k0s config validate`.

use std::io::Write as _;
use std::process::{Command, Output, Stdio};

use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};

use super::Flaw;
use super::table::{DOCUMENT, Type, each};
use crate::{ClusterConfig, Version};

fn k0s(arguments: &[&str], input: &str) -> Output {
    let mut command = Command::new(std::env::var_os("K0S_BINARY").expect("set K0S_BINARY to a real k0s"));
    command.args(arguments).stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = command.spawn().unwrap();
    child.stdin.take().unwrap().write_all(input.as_bytes()).unwrap();
    child.wait_with_output().unwrap()
}

/// A valid document with all required fields, so that one change decides the verdict.
fn valid() -> Value {
    let patches = json!({"patches": [{"target": {"kind": "A", "name": "a"}, "patch": {"type": "JSON"}}]});
    json!({"spec": {
        "metricsServer": patches,
        "workerProfiles": [{"name": "a", "values": {"failCgroupV1": false}}],
        "storage": {"etcd": {"externalCluster": {"endpoints": ["http://127.0.0.1"], "etcdPrefix": "a"}}},
        "extensions": {"helm": {
            "repositories": [{"name": "a", "url": "b"}],
            "charts": [{"name": "a", "chartname": "b", "namespace": "c"}],
        }},
        "network": {
            "provider": "custom", "calico": patches, "kuberouter": patches, "kubeProxy": patches, "coreDNS": patches,
            "dualStack": {"enabled": true, "IPv6podCIDR": "fd00::/108", "IPv6serviceCIDR": "fd01::/108"},
            "controlPlaneLoadBalancing": {"keepalived": {
                "vrrpInstances": [{"interface": "lo", "authPass": "a", "virtualIPs": ["192.0.2.1/24"]}],
                "virtualServers": [{"ipAddress": "192.0.2.1"}],
            }},
        },
    }})
}

/// Each path with values of its type, and an unknown name in each object.
fn places(path: &str, type_: &Type, all: &mut Vec<(String, Value)>) {
    let values = match type_ {
        Type::Any | Type::Before(..) => return,
        Type::Since(_, inner) | Type::Lenient(inner) | Type::Unlisted(inner) => {
            return places(path, inner, all);
        }
        Type::Keys(fields) => {
            for (name, type_) in each(fields).chain([("typo", &Type::Bool)]) {
                places(&format!("{path}/{name}"), type_, all);
            }
            json!([{}])
        }
        Type::List(inner) => {
            places(&format!("{path}/0"), inner, all);
            json!([[]])
        }
        Type::Map(inner) => {
            places(&format!("{path}/key"), inner, all);
            json!([{}])
        }
        Type::Text => json!([
            "",
            "word",
            "Two words",
            "192.0.2.1",
            "10.1.0.0/16",
            "fd00::/64",
            "a.test:443",
            "*.a.test"
        ]),
        Type::Bool => json!([true, false]),
        Type::Integer(..) => json!([0, -1, 80, 70_000, 5_000_000_000_i64]),
        Type::Duration | Type::Timeout => json!(["1h30m", "0", "1.5s", "365d", "30", ""]),
    };
    all.push((path.to_owned(), values));
}

fn with(path: &str, value: &Value) -> Value {
    let mut document = valid();
    *path.split('/').skip(1).fold(&mut document, |here, key| {
        if key == "0" && here.is_null() {
            *here = json!([null]);
        }
        if key == "0" { &mut here[0] } else { &mut here[key] }
    }) = value.clone();
    document
}

/// Our verdict and that of k0s, if they differ otherwise than the manual says.
fn difference(path: &str, document: &Value, version: &Version) -> Option<String> {
    let mut config = ClusterConfig::from_user(Some(document)).unwrap();
    let flaws = config.flaws(version);
    config.leave_out_unreadable(false);
    let we_accept = flaws.iter().all(|(flaw, _)| *flaw == Flaw::Doubt);
    let output = k0s(&["config", "validate", "--config=-"], &config.to_value().to_string());
    let said = String::from_utf8_lossy(&output.stderr);
    let agrees = if output.status.success() {
        we_accept
    } else {
        // The host's interfaces and the kubelet's own rules are not checked.
        let of_kubelet = path.contains("/workerProfiles/0/values") && !said.contains("unmarshal");
        !we_accept || of_kubelet || said.contains("default NIC")
    };
    (!agrees).then(|| format!("{path} = {:?}: we say {flaws:?}, k0s says {said:?}", document.pointer(path)))
}

#[test]
#[ignore = "needs real k0s; run sudo hack/test long"]
fn long_run_k0s7_real_k0s_gives_the_same_verdicts() {
    let version = String::from_utf8(k0s(&["version"], "").stdout).unwrap().trim().parse().unwrap();
    let output = k0s(&["config", "validate", "--config=-"], &valid().to_string());
    assert!(output.status.success(), "{output:?}");
    let seed = std::env::var("K0SMOTRON_SEED").unwrap_or_default();
    let of_any_type = json!([30, 1.5, true, "30", ["a"], {"a": "b"}]);
    let mut all = Vec::new();
    places("", &Type::Keys(DOCUMENT), &mut all);
    all.retain(|(path, _)| path.matches('/').count() > 1 || path == "/typo");
    let mut differences = Vec::new();
    for (path, value) in [
        ("/telemetry", json!({"enabled": false})),
        ("/spec/api/sans", json!("a.example")),
        ("/spec/api/sans", json!(["", 1, "a.example"])),
        ("/spec/extensions/helm/charts/0/chartName", json!("b")),
    ] {
        differences.extend(difference(path, &with(path, &value), &version));
    }
    for (path, of_its_type) in &all {
        for (values, random) in
            [of_its_type, &of_any_type].into_iter().zip(Sha256::digest(format!("{seed}{path}")))
        {
            let value = &values[usize::from(random) % values.as_array().unwrap().len()];
            // For an object this is an unknown name, which has its own place.
            if !(value["a"] == "b" && of_its_type[0].is_object()) {
                differences.extend(difference(path, &with(path, value), &version));
            }
        }
    }
    assert!(differences.is_empty(), "seed {seed:?}, {} places:\n{}", all.len(), differences.join("\n"));
}
