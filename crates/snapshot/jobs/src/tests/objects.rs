use std::collections::{BTreeMap, BTreeSet};

use base64::prelude::{BASE64_STANDARD, Engine as _};
use k8s_openapi::api::batch::v1::JobSpec;
use serde_json::{Value, json};
use snapshot_format::{Bucket, FileKey, Storage, Store};

use crate::{File, Placement, Request, Source, Volume, Work, job_name};

/// The pod spec and the task, after checking what holds for every Job.
fn build(work: &Work<'_>, placement: &Placement) -> (Value, String) {
    let values = BTreeMap::from([
        ("AWS_ACCESS_KEY_ID", "public"),
        ("AWS_SECRET_ACCESS_KEY", "hunter2"),
        ("proxy", "here"),
        ("machineProxy", "there"),
    ]);
    let secret = |key: &str| values.get(key).map(|it| it.as_bytes());
    let request = Request {
        name: "job",
        namespace: "team",
        owner: None,
        image: "manager",
        etcd_image: "etcd",
        placement,
        store: &Store::new(Bucket { name: "b", endpoint: None, region: None }, secret).unwrap(),
        signed_at: jiff::Timestamp::UNIX_EPOCH,
    };
    let objects = request.build(work);
    let spec = &objects.job.data["spec"];
    for object in [json!(objects.secret), json!(objects.job), spec["template"].clone()] {
        assert_eq!(object["metadata"]["labels"]["velero.io/exclude-from-backup"], "true");
    }
    assert_eq!(json!(serde_json::from_value::<JobSpec>(spec.clone()).unwrap()), *spec, "unknown fields");
    assert!(!spec.to_string().contains("X-Amz") && !spec.to_string().contains("AGE-"));
    assert_eq!(spec["template"]["spec"]["automountServiceAccountToken"], false);
    let task = BASE64_STANDARD.decode(objects.secret.data["data"]["task.json"].as_str().unwrap()).unwrap();
    let task = String::from_utf8(task).unwrap();
    assert!(!task.contains("hunter2"));
    (spec["template"]["spec"].clone(), task)
}

fn take(source: Source) -> (Value, String) {
    build(
        &Work::Take { source, path: "f.age", key: &FileKey::generate(), recipient: "age1" },
        &Placement::default(),
    )
}

#[test]
fn a_job_in_a_workload_cluster_can_only_upload() {
    for (source, mounted) in [
        (
            Source::NodeEtcd { node: "n".into(), data_dir: "/k0s/".into() },
            "/k0s/pki/apiserver-etcd-client.key",
        ),
        (Source::NodeSqlite { node: "n".into(), path: "/k0s/db/state.db".into() }, "/k0s/db"),
    ] {
        let (pod, task) = take(source);
        assert!(!task.contains("AGE-SECRET") && task.matches("/f.age?").count() == 1);
        assert!(task.contains("//there:80") && !task.contains("//here:80"));
        assert_eq!(json!([pod["nodeName"], pod["hostNetwork"]]), json!(["n", true]));
        assert_eq!(pod["volumes"].as_array().unwrap().last().unwrap()["hostPath"]["path"], mounted);
    }
}

#[test]
fn a_job_for_hosted_etcd_gets_neither_root_nor_the_key_of_the_ca() {
    let (pod, _) = take(Source::HostedEtcd {
        endpoints: vec![],
        ca_secret: "ca".into(),
        client_secret: "client".into(),
    });
    assert_eq!(pod["securityContext"]["runAsNonRoot"], true);
    let ca = &pod["volumes"][3]["projected"]["sources"][0]["secret"];
    assert_eq!(*ca, json!({"name": "ca", "items": [{"key": "tls.crt", "path": "ca.crt"}]}));
}

#[test]
fn a_job_for_hosted_sqlite_is_scheduled_beside_the_database() {
    let (pod, _) = take(Source::HostedSqlite {
        volume: Volume::Claim("c".into()),
        path: "db".into(),
        node: Some("n7".into()),
    });
    assert!(
        pod["nodeName"].is_null()
            && pod["initContainers"].is_null()
            && pod["affinity"].to_string().contains("n7")
    );
    assert_eq!(pod["containers"][0]["volumeMounts"][2], json!({"name": "data", "mountPath": "/job/data"}));
}

#[test]
fn a_volume_is_filled_where_and_as_whom_the_database_runs() {
    let database = json!({
        "nodeName": "old", "nodeSelector": {"zone": "a"},
        "tolerations": [{"key": "etcd"}], "imagePullSecrets": [{"name": "pull"}],
        "affinity": {"nodeAffinity": {}, "podAntiAffinity": {}},
        "securityContext": {"runAsUser": 5, "fsGroup": 6, "seLinuxOptions": {"level": "s0:c1,c2"}},
        "containers": [{"name": "sidecar"}, {"name": "etcd", "securityContext": {"runAsUser": 7}, "resources": {"requests": {"memory": "3Gi"}}}],
    });
    let file = File {
        path: "f.age",
        sha256: "00",
        size: 1 << 30,
        storage: Storage::Etcd,
        key: &FileKey::generate(),
    };
    let work = Work::FillEtcd { file, claim: "c", member: "m", peer_url: "u", token: "t" };
    let (pod, _) = build(&work, &Placement::like(json!({"spec": {"template": {"spec": database}}})));
    for field in ["nodeSelector", "tolerations", "imagePullSecrets"] {
        assert_eq!(pod[field], database[field]);
    }
    assert_eq!(
        json!([pod["nodeName"], pod["serviceAccountName"], pod["affinity"]]),
        json!([null, null, database["affinity"]])
    );
    assert_eq!(pod["securityContext"]["seLinuxOptions"]["level"], "s0:c1,c2");
    let requests = json!({"cpu": "50m", "memory": "3Gi", "ephemeral-storage": "2048Mi"});
    assert_eq!(pod["containers"][0]["resources"]["requests"], requests);
    let (private, _) =
        build(&work, &Placement::default().with_pull_secrets(&["a", "", "a"].map(String::from)));
    assert_eq!(private["imagePullSecrets"], json!([{"name": "a"}]));
    assert_eq!(
        json!(["runAsUser", "runAsGroup", "fsGroup"].map(|id| &pod["securityContext"][id])),
        json!([7, 6, 6])
    );
}

#[test]
fn names_stay_short_and_distinct() {
    let bases = ["a.b".into(), "a-b".into(), "a".repeat(58), "a".repeat(59), "a".repeat(253)];
    let names = BTreeSet::from(bases.map(|base| job_name(&base, "take")));
    assert_eq!(names.len(), 5);
    assert!(
        names.iter().all(|name| name.len() <= 63 && name.ends_with("-take") && !name.contains('.')),
        "{names:?}"
    );
}
