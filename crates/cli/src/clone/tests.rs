//! What a copy gets of its original.

use anyhow::Result;
use api::HostedCluster;
use api::kinds::{Kind, Version};
use api::records::{COPIED_DATA, GROWN_SIZE};
use api::time_to_live::{DELETE_AFTER, DELETION_PROTECTION};
use clap::Parser as _;
use cluster_api::Validate as _;
use serde_json::{Value, json};

use super::manifest;

fn backup() -> Value {
    json!({"encryptionSecretName": "key", "s3": {"bucket": "b", "secretName": "store"}})
}

fn copy_of(original: &Value, flags: &str) -> Result<Value> {
    let parsed =
        crate::Arguments::try_parse_from(format!("plug-in clone shop try {flags}").split_whitespace())?;
    let crate::Command::Clone(options) = parsed.command else { unreachable!() };
    let stored = json!({"version": "v1.36.1+k0s.0", "dataID": "data"});
    let all = [("old", "shop"), ("foreign", "blog")]
        .map(|(name, of)| json!({"metadata": {"name": name}, "spec": {"clusterName": of, "stored": stored}}));
    let copy = manifest::of(original, &manifest::snapshot(original, &all, &options)?, &options)?;
    assert_eq!(serde_json::from_value::<HostedCluster>(copy.clone())?.errors(), [], "{copy:#}");
    Ok(copy)
}

fn spec(mut spec: Value, flags: &str) -> Result<Value> {
    spec["backup"] = backup();
    Ok(copy_of(&json!({"metadata": {"name": "shop"}, "spec": spec}), flags)?["spec"].take())
}

#[test]
fn h_170_a_copy_is_marked_as_one_and_has_no_other_tie_in_its_metadata() {
    let metadata = json!({
        "name": "shop", "ownerReferences": [{"kind": "K0smotronControlPlane", "name": "shop"}],
        "labels": {DELETION_PROTECTION: "true", "cluster.x-k8s.io/cluster-name": "shop", "cluster.x-k8s.io/watch-filter": "a"},
        "annotations": {GROWN_SIZE: "4Gi", COPIED_DATA: "older", DELETE_AFTER: "1h", "metallb.io/loadBalancerIPs": "192.0.2.1"},
    });
    let copy = |flags| copy_of(&json!({"metadata": metadata, "spec": {}}), flags).unwrap()["metadata"].take();
    let expected = json!({
        "name": "try", "labels": {"cluster.x-k8s.io/watch-filter": "a"}, "annotations": {GROWN_SIZE: "4Gi", COPIED_DATA: "data"},
    });
    assert_eq!(copy("--from old"), expected);
    assert_eq!(copy("--from old --ttl 4h")["annotations"][DELETE_AFTER], "14400s");
}

#[test]
fn a_copy_has_the_settings_of_its_original_but_not_its_addresses_keys_or_schedule() {
    let patch = |kind| json!({"target": {"kind": kind, "component": "control-plane"}, "patch": {"type": "merge", "content": "{}"}});
    let original = json!({
        "replicas": 3, "hibernate": true, "externalAddress": "shop.test", "restore": {"snapshot": "first"},
        "service": {"type": "NodePort", "apiPort": 30001, "annotations": {"a": "b"}, "labels": {"a": "b"}},
        "ingress": {"apiHost": "a.test", "konnectivityHost": "k.test"}, "certificateRefs": [{"type": "ca", "name": "company"}],
        "k0sConfig": {"spec": {"api": {"externalAddress": "shop.test", "extraArgs": {"oidc-client-id": "shop"}}}},
        "storage": {"etcd": {"replicas": 5, "persistence": {"size": "2Gi"}}}, "secretsEncryption": {},
        "persistence": {"type": "hostPath", "hostPath": "/data"}, "rollout": {"surge": true},
        "kubeconfigSecretMetadata": {"labels": {"a": "b"}}, "joinTokenRequests": {"allowedNamespaces": ["*"]},
        "patches": [patch("Service"), patch("StatefulSet")],
    });
    let mut expected = json!({
        "version": "v1.36.1+k0s.0", "restore": {"snapshot": "old"}, "secretsEncryption": {}, "patches": [patch("StatefulSet")],
        "service": {"type": "NodePort", "apiPort": 30001, "portAllocation": "Auto"},
        "k0sConfig": {"spec": {"api": {"extraArgs": {"oidc-client-id": "shop"}}}},
        "storage": {"etcd": {"autoDeletePVCs": true, "persistence": {"size": "2Gi"}}},
    });
    assert_eq!(spec(original.clone(), "--from old").unwrap(), expected);
    expected["backup"] = backup();
    assert_eq!(spec(original, "--from old --backups").unwrap(), expected);
}

#[test]
fn a_load_balancer_is_created_only_on_request() {
    let service = json!({"type": "LoadBalancer", "externalTrafficPolicy": "Local", "loadBalancerSourceRanges": ["10.0.0.0/8"]});
    assert_eq!(spec(json!({"service": service}), "").unwrap()["service"], json!({"type": "ClusterIP"}));
    assert_eq!(spec(json!({"service": service}), "--expose LoadBalancer").unwrap()["service"], service);
}

#[test]
fn sqlite_gets_a_new_pvc_wherever_the_original_has_it() {
    let bound = json!({"spec": {"volumeName": "pv", "storageClassName": "fast", "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "3Gi"}}}});
    for (mut original, size) in [
        (json!({}), "1Gi"),
        (json!({"persistence": {"type": "hostPath", "hostPath": "/shop"}}), "1Gi"),
        (
            json!({"mounts": [{"path": "/var/lib/k0s/db", "persistentVolumeClaim": {"claimName": "shop"}}]}),
            "1Gi",
        ),
        (json!({"persistence": {"type": "pvc", "persistentVolumeClaim": bound}}), "3Gi"),
    ] {
        original["storage"] = json!({"type": "kine"});
        let copy = spec(original, "--ttl 1h").unwrap();
        let volume = &copy["persistence"];
        assert!(volume["type"] == "pvc" && volume["autoDeletePVCs"] == true, "{copy}");
        assert_eq!(volume["persistentVolumeClaim"]["spec"]["resources"]["requests"]["storage"], size);
        assert!(
            ["hostPath", "claimName", "volumeName"].iter().all(|it| !copy.to_string().contains(it)),
            "{copy}"
        );
    }
}

#[test]
fn a_digest_stays_only_with_its_version() {
    let image = format!("example.com/k0s@sha256:{}", "a".repeat(64));
    let with =
        |version| spec(json!({"image": image, "version": version}), "--from old").unwrap()["image"].take();
    assert_eq!([with("v1.36.1-k0s.0"), with("v1.36.3+k0s.0")], [json!(image), json!("example.com/k0s")]);
}

#[test]
fn what_cannot_be_separated_is_refused_with_its_cause() {
    let patch = json!({"target": {"kind": "StatefulSet", "component": "etcd"}, "patch": {"type": "merge", "content": "hostPort: 1"}});
    for (original, flags, cause) in [
        (
            json!({"storage": {"etcd": {"external": {"endpoints": ["http://a:1"]}}}}),
            "--from old",
            "external database",
        ),
        (
            json!({"storage": {"type": "kine", "kine": {"dataSourceSecretName": "db"}}}),
            "",
            "external database",
        ),
        (json!({"storage": {"type": "nats"}}), "", "NATS"),
        (json!({"hibernate": true}), "", "--from"),
        (json!({}), "--from foreign", "taken of blog"),
        (json!({}), "--from typo", "the newest Ready one of shop is old"),
        (json!({"remoteHostCluster": {"kubeconfigRef": {"name": "a", "namespace": "n"}}}), "", "--expose"),
        (
            json!({"mounts": [{"path": "/a", "readOnly": true, "persistentVolumeClaim": {"claimName": "a"}}]}),
            "",
            "claimName",
        ),
        (
            json!({"mounts": [{"path": "/a", "hostPath": {"path": "/a"}}]}),
            "",
            "spec.mounts of shop has hostPath",
        ),
        (json!({"podTemplate": {"spec": {"hostNetwork": true}}}), "", "hostNetwork"),
        (json!({"patches": [patch]}), "", "hostPort"),
        (json!({"k0sConfig": {"spec": {"api": {"extraArgs": {"etcd-servers": "a"}}}}}), "", "etcd-servers"),
        (json!({"controlPlaneFlags": ["--service-account-signing-key-file=/k"]}), "", "signing-key-file"),
    ] {
        let error = spec(original, flags).unwrap_err().to_string();
        assert!(error.contains(cause), "{cause}: {error}");
    }
    spec(json!({"mounts": [{"path": "/a", "readOnly": true, "hostPath": {"path": "/a"}}]}), "").unwrap();
    for flags in ["", "--from old --backups"] {
        let error = copy_of(&json!({"metadata": {"name": "shop"}, "spec": {}}), flags).unwrap_err();
        assert!(error.to_string().contains("spec.backup"), "{error}");
    }
}

/// A copy gets every field that `manifest` does not know, so a new one needs a decision.
#[test]
fn each_field_of_the_spec_is_left_out_or_known_to_be_safe() {
    const COPIED: &str = "audit backup controlPlaneFlags image k0sConfig kubeconfig manifests monitoring mounts networkPolicy \
        patches persistence podDisruptionBudget podSecurity podTemplate remoteHostCluster resources secretsEncryption service \
        serviceAccount storage topologySpreadConstraints version";
    let schema = api::crd::schema(Kind::named("Cluster").unwrap(), Version::V1Beta2);
    for field in schema["properties"]["spec"]["properties"].as_object().unwrap().keys() {
        let is_left_out = manifest::OF_ORIGINAL.contains(&&*format!("/{field}"));
        assert_ne!(is_left_out, COPIED.split(' ').any(|it| it == field), "{field}");
    }
}
