//! Validation errors of specs name the field, its value and the remedy (H-3).

#![allow(clippy::unwrap_used, clippy::panic, reason = "a test that cannot continue has failed")]

use api::{HostedControlPlaneSpec, JoinTokenRequestSpec, K0sWorkerConfigSpec, RemoteMachineSpec};
use cluster_api::{Validate, ValidationError};
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

fn message<T: Validate + DeserializeOwned>(spec: &Value) -> String {
    let spec: T = serde_json::from_value(spec.clone()).unwrap_or_else(|error| panic!("{spec}: {error}"));
    ValidationError::join(&spec.errors())
}

fn each<T: Validate + DeserializeOwned>(table: &[(Value, &str)]) {
    let wrong: Vec<String> = table
        .iter()
        .map(|(spec, expected)| (spec, expected, message::<T>(spec)))
        .filter(|(_, expected, message)| message != *expected)
        .map(|(spec, expected, message)| format!("{spec}\n  message:  {message}\n  expected: {expected}"))
        .collect();
    assert!(wrong.is_empty(), "{}", wrong.join("\n\n"));
}

#[test]
fn h_3_errors_of_a_hosted_control_plane_name_field_value_and_remedy() {
    each::<HostedControlPlaneSpec>(&[
        (json!({}), ""),
        (json!({"replicas": 0, "version": "", "service": {"apiPort": 0, "konnectivityPort": 0}}), ""),
        (
            json!({"replicas": 3, "storage": {"type": "kine"}}),
            "spec.replicas: \"3\": must be 1 with storage kine and no data source, because each pod would have its own \
             database; set storage.kine.dataSourceSecretName",
        ),
        (json!({"replicas": 3, "storage": {"type": "kine", "kine": {"dataSourceSecretName": "s"}}}), ""),
        (
            json!({"storage": {"etcd": {"replicas": 4}}}),
            "spec.storage.etcd.replicas: \"4\": must be 1, 3, 5 or 7",
        ),
        (
            json!({"version": "latest"}),
            "spec.version: \"latest\": must look like v1.34.1+k0s.0 or v1.34.1-k0s.0",
        ),
        (
            json!({"externalAddress": "https://a/"}),
            "spec.externalAddress: \"https://a/\": must be a host name or IP address without scheme or path",
        ),
        (json!({"externalAddress": "fd00::1"}), ""),
        (
            json!({"service": {"apiPort": 65536}}),
            "spec.service.apiPort: \"65536\": must be between 1 and 65535",
        ),
        (
            json!({"service": {"konnectivityPort": -1}}),
            "spec.service.konnectivityPort: \"-1\": must be between 1 and 65535",
        ),
        (
            json!({"service": {"apiPort": 9443}}),
            "spec.service.apiPort: \"9443\": is used by k0s itself; choose another port",
        ),
        (
            json!({"service": {"apiPort": 6443, "konnectivityPort": 6443}}),
            "spec.service.konnectivityPort: \"6443\": must differ from apiPort",
        ),
        (
            json!({"service": {"portAllocation": "Auto"}}),
            "spec.service.portAllocation: \"Auto\": requires type NodePort",
        ),
        (
            json!({"service": {"type": "NodePort", "loadBalancerClass": "x"}}),
            "spec.service.loadBalancerClass: requires type LoadBalancer",
        ),
        (
            json!({"service": {"externalTrafficPolicy": "Local"}}),
            "spec.service.externalTrafficPolicy: requires type NodePort or LoadBalancer",
        ),
        (
            json!({"persistence": {"type": "nfs"}}),
            "spec.persistence.type: \"nfs\": must be emptyDir, hostPath or pvc",
        ),
        (
            json!({"persistence": {"type": "pvc"}}),
            "spec.persistence.persistentVolumeClaim: is required with type pvc",
        ),
        (
            json!({"persistence": {"type": "pvc", "persistentVolumeClaim": {}}}),
            "spec.persistence.persistentVolumeClaim.spec: is required with type pvc: size, storage class and access modes",
        ),
        (
            json!({"persistence": {"type": "hostPath", "hostPath": "x"}}),
            "spec.persistence.hostPath: \"x\": must be an absolute path with type hostPath",
        ),
        (
            json!({"certificateRefs": [{"type": "ca", "name": "a"}, {"type": "ca", "name": "b"}]}),
            "spec.certificateRefs[1].type: \"ca\": is listed twice; remove one of the entries",
        ),
        (
            json!({"manifests": [{"name": "m", "emptyDir": {}}, {"name": "m", "emptyDir": {}}]}),
            "spec.manifests[1].name: \"m\": is already used by spec.manifests[0].name; choose another name",
        ),
        (
            json!({"mounts": [{"path": "/a", "emptyDir": {}}, {"path": "/a/", "emptyDir": {}}]}),
            "spec.mounts[1].path: \"/a/\": is already used by spec.mounts[0].path; choose another path",
        ),
        (
            json!({"manifests": [{"name": "a-b", "emptyDir": {}}], "mounts": [{"path": "/a/b", "emptyDir": {}}]}),
            "spec.mounts[0].path: \"/a/b\": makes the volume name \"a-b\", which spec.manifests[0].name already uses; \
             choose another path",
        ),
        (
            json!({"manifests": [{"name": "certs", "emptyDir": {}}, {"name": "config", "emptyDir": {}}]}),
            "spec.manifests[0].name: \"certs\": is used by the control plane itself; choose another name",
        ),
        (
            json!({"mounts": [{"path": "/kmc-a", "emptyDir": {}}, {"path": "/certs/", "emptyDir": {}}]}),
            "spec.mounts[0].path: \"/kmc-a\": makes the volume name \"kmc-a\", which the control plane uses itself; \
             choose another path",
        ),
        (
            json!({"mounts": [{"path": "data", "emptyDir": {}}]}),
            "spec.mounts[0].path: \"data\": must be an absolute path without a colon or line break",
        ),
        (
            json!({"mounts": [{"path": "/var/lib/k0s/", "emptyDir": {}}]}),
            "spec.mounts[0].path: \"/var/lib/k0s/\": is used by the control plane itself; choose another path",
        ),
        (
            json!({"controlPlaneFlags": ["--debug", "--x=$(id)"]}),
            "spec.controlPlaneFlags[1]: \"--x=$(id)\": has an unquoted '$'; no shell interprets the flags, so such \
             characters must be quoted",
        ),
        (
            json!({"controlPlaneFlags": ["--enable-worker"]}),
            "spec.controlPlaneFlags[0]: \"--enable-worker\": --enable-worker is not possible for a control plane in a pod; \
             remove it",
        ),
        (json!({"controlPlaneFlags": ["--enable-worker=false"]}), ""),
        (
            json!({"k0sConfig": {"kind": "Pod"}}),
            "spec.k0sConfig.kind: \"Pod\": must be ClusterConfig or absent",
        ),
        (
            json!({"k0sConfig": {"apiVersion": "v1"}}),
            "spec.k0sConfig.apiVersion: \"v1\": must be k0s.k0sproject.io/v1beta1 or absent",
        ),
        (json!({"k0sConfig": {"spec": []}}), "spec.k0sConfig.spec: must be an object"),
    ]);
}

#[test]
fn host_names_must_tell_clusters_apart_and_k0s_must_work_behind_them() {
    let ingress = |api: &str| json!({"apiHost": api, "konnectivityHost": "k.example.com"});
    assert_eq!(message::<HostedControlPlaneSpec>(&json!({"ingress": ingress("a.example.com")})), "");
    for host in ["", "192.0.2.1", "*.example.com", "a:443", "A.example.com", "a.example.com.", "a\nb"] {
        let message = message::<HostedControlPlaneSpec>(&json!({"ingress": ingress(host)}));
        assert!(message.starts_with("spec.ingress.apiHost") && message.contains("DNS name"), "{message}");
    }
    let balanced = json!({"spec": {"network": {"nodeLocalLoadBalancing": {"enabled": true}}}});
    each::<HostedControlPlaneSpec>(&[
        (
            json!({"gateway": {"parentRefs": [{"name": "g"}], "apiHost": "a", "konnectivityHost": "a"}}),
            "spec.gateway.konnectivityHost: \"a\": must differ from apiHost",
        ),
        (
            json!({"ingress": ingress("a"), "version": "v1.34.0+k0s.0"}),
            "spec.ingress: needs k0s v1.34.1 or newer, not v1.34.0+k0s.0; upgrade first, or use service.type \
             LoadBalancer or NodePort",
        ),
        (
            json!({"ingress": ingress("a"), "k0sConfig": balanced}),
            "spec.k0sConfig.spec.network.nodeLocalLoadBalancing.enabled: \"true\": cannot be combined with \
             spec.ingress; set it to false",
        ),
    ]);
}

#[test]
fn a_patch_must_be_readable() {
    let with = |type_: &str, content: &str| {
        let target = json!({"kind": "Service", "component": "etcd"});
        json!({"patches": [{"target": target, "patch": {"type": type_, "content": content}}]})
    };
    for (spec, expected) in [
        (with("merge", "a: [b"), "spec.patches[0].patch.content: is neither JSON nor YAML"),
        (
            with("merge", "{a: &x b, c: *x}"),
            "spec.patches[0].patch.content: is neither JSON nor YAML without aliases",
        ),
        (with("json", "a: b"), "spec.patches[0].patch.content: must be a list of operations"),
        (with("strategic", "[]"), "spec.patches[0].patch.content: must be a part of the object"),
        (with("merge", &"a".repeat(200_000)), "spec.patches: at most 50 are possible"),
    ] {
        let message = message::<HostedControlPlaneSpec>(&spec);
        assert!(message.starts_with(expected), "{message}");
    }
    assert_eq!(message::<HostedControlPlaneSpec>(&with("merge", "a: b")), "");
}

#[test]
fn h_3_errors_of_storage_and_schedules_name_their_field() {
    let external = |external: Value| json!({"storage": {"etcd": {"external": external}}});
    let job = |job: Value| json!({"storage": {"etcd": {"defragJob": job}}});
    for (spec, expected) in [
        (
            external(json!({"endpoints": ["https://e:2379"]})),
            "endpoints[0]: \"https://e:2379\": without secretName",
        ),
        (
            external(json!({"endpoints": ["http://e"], "secretName": "s"})),
            "endpoints[0]: \"http://e\": with secretName",
        ),
        (external(json!({"endpoints": ["http://e"], "prefix": "a/../b"})), "external.prefix"),
        (
            job(json!({"enabled": true, "schedule": "noon"})),
            "defragJob.schedule: \"noon\": must be minute, hour",
        ),
        (
            job(json!({"enabled": true, "rule": "size > 1"})),
            "defragJob.rule: \"size > 1\": needs a number, dbSize",
        ),
        (
            json!({"rollout": {"window": {"schedule": "0 0 31 2 *", "durationMinutes": 1}}}),
            "a day that does not exist",
        ),
        (
            json!({"storage": {"type": "kine"}, "persistence": {"type": "emptyDir"}, "hibernate": true}),
            "spec.hibernate: \"true\": would delete the data",
        ),
        (
            json!({"storage": {"type": "kine"}, "mounts": [{"path": "/var/lib/k0s/db", "emptyDir": {}}], "persistence": {"type": "pvc"}, "hibernate": true}),
            "spec.hibernate: \"true\": would delete the data",
        ),
        (json!({"storage": {"type": "nats"}, "rollout": {"surge": true}}), "spec.rollout.surge"),
    ] {
        let message = message::<HostedControlPlaneSpec>(&spec);
        assert!(message.contains(expected), "{message}");
    }
    let at = |endpoints: &[&str]| -> HostedControlPlaneSpec {
        serde_json::from_value(external(json!({"endpoints": endpoints}))).unwrap()
    };
    assert!(at(&["http://a", "http://b"]).errors_of_change(&at(&["http://a"])).is_empty());
    assert_eq!(
        at(&["http://b"]).errors_of_change(&at(&["http://a"]))[0].path,
        "spec.storage.etcd.external.endpoints"
    );
}

#[test]
fn a_field_without_effect_is_refused_unless_it_asks_for_what_happens_anyway() {
    each::<JoinTokenRequestSpec>(&[
        (json!({"clusterName": "c", "expiry": "1h"}), ""),
        (json!({"clusterName": "c", "role": "controller"}), ""),
        (
            json!({"clusterName": "c", "expiry": "1h; id"}),
            "spec.expiry: \"1h; id\": must be a duration such as 90m or 1h30m; 0s means never",
        ),
        (
            json!({"clusterName": ""}),
            "spec.clusterName: is required: the name of a k0smotron.io Cluster in this namespace",
        ),
    ]);
    each::<RemoteMachineSpec>(&[
        (json!({"pool": ""}), ""),
        (json!({"pool": "p"}), ""),
        (
            json!({"provisionJob": {}}),
            "spec.provisionJob.jobSpecTemplate.spec.template.spec.containers[0].image: is required: an image with sh and the ssh and scp commands",
        ),
        (json!({"jumpHost": {"address": "j"}}), ""),
    ]);
}

#[test]
fn h_3_errors_of_a_worker_config_name_field_value_and_remedy() {
    let source = json!({"secretRef": {"name": "s", "key": "k"}});
    each::<K0sWorkerConfigSpec>(&[
        (json!({}), ""),
        (json!({"version": "v1.34.1-k0s.0", "downloadURL": "https://get.k0s.sh"}), ""),
        (json!({"version": "one"}), "spec.version: \"one\": must look like v1.34.1+k0s.0"),
        (json!({"workingDir": "x"}), "spec.workingDir: \"x\": must be an absolute path without a line break"),
        (
            json!({"args": ["--kubelet-root-dir=x"]}),
            "spec.args: \"x\": the value of --kubelet-root-dir must be an absolute path without a line break",
        ),
        (json!({"k0sInstallDir": "C:\\k0s", "provisioner": {"platform": "windows"}}), ""),
        (
            json!({"k0sInstallDir": "C:\\k0s"}),
            "spec.k0sInstallDir: \"C:\\\\k0s\": must be an absolute path without a line break",
        ),
        (
            json!({"downloadURL": "file:///k0s"}),
            "spec.downloadURL: \"file:///k0s\": must begin with https://, http:// or oci://",
        ),
        (
            json!({"files": [{"path": "/a", "content": ""}, {"path": "/a", "content": ""}]}),
            "spec.files[1].path: \"/a\": is already used by spec.files[0]",
        ),
        (
            json!({"files": [{"content": "x"}]}),
            "spec.files[0].path: must be an absolute path without a line break",
        ),
        (json!({"files": [{"path": "/a"}]}), "spec.files[0]: requires content or contentFrom"),
        (
            json!({"files": [{"path": "/a", "content": "x", "contentFrom": source}]}),
            "spec.files[0]: content and contentFrom cannot both be set; remove one of them",
        ),
        (json!({"files": [{"path": "/a", "content": "", "contentFrom": source}]}), ""),
        (
            json!({"files": [{"path": "/a", "contentFrom": {}}]}),
            "spec.files[0].contentFrom: requires exactly one of secretRef and configMapRef",
        ),
        (
            json!({"files": [{"path": "/a", "contentFrom": {"configMapRef": {"name": "", "key": "k"}}}]}),
            "spec.files[0].contentFrom.configMapRef: requires name and key",
        ),
        (
            json!({"files": [{"path": "/a", "content": "x", "permissions": "rw-"}]}),
            "spec.files[0].permissions: \"rw-\": must be an octal number such as \"0644\"",
        ),
        (json!({"files": [{"path": "/a", "content": "x", "permissions": "0o600"}]}), ""),
        (
            json!({"provisioner": {"type": "ignition", "ignition": {"variant": "fcos", "version": "1.0.0"}}}),
            "",
        ),
        (json!({"provisioner": {"type": "powershell", "platform": "windows"}}), ""),
        (
            json!({"version": "v1.34.1+k0s.0", "provisioner": {"platform": "windows"}}),
            "spec.version: \"v1.34.1+k0s.0\": is too old for Windows workers; use v1.34.2+k0s.0 or newer",
        ),
    ]);
}

#[test]
fn h_3_what_cannot_work_with_ignition_names_field_value_and_remedy() {
    let with = |variant: &str, version: &str, mut spec: Value| {
        spec["provisioner"] =
            json!({"type": "ignition", "ignition": {"variant": variant, "version": version}});
        spec
    };
    let flatcar = |spec: Value| with("flatcar", "1.1.0", spec);
    let template = "{{ ds.meta_data.hostname }}";
    each::<K0sWorkerConfigSpec>(&[
        (
            with("flatcar", "3.4.0", json!({})),
            "spec.provisioner.ignition.version: \"3.4.0\": is not a known version of Butane variant flatcar; use one of \
             1.0.0, 1.1.0",
        ),
        (
            flatcar(json!({"files": [{"path": "/a", "content": template}]})),
            "spec.files[0].content: uses instance data of cloud-init, which Ignition does not fill in; write the file in \
             preK0sCommands, or set rendering to Literal to keep the text",
        ),
        (flatcar(json!({"files": [{"path": "/a", "content": template, "rendering": "Literal"}]})), ""),
        (flatcar(json!({"files": [{"path": "/a", "content": "{{ .Values.region }}"}]})), ""),
        (
            flatcar(json!({"files": [{"path": "/a", "content": "", "rendering": "Jinja"}]})),
            "spec.files[0].rendering: \"Jinja\": only cloud-init renders templates; with Ignition use Literal",
        ),
        (
            flatcar(json!({"postK0sCommands": ["true", template]})),
            "spec.postK0sCommands[1]: uses instance data of cloud-init, which Ignition does not fill in; let the shell \
             find the value, for example with $(hostname)",
        ),
        (
            flatcar(json!({"args": ["--labels=zone={{ v1.region }}"]})),
            "spec.args[0]: \"--labels=zone={{ v1.region }}\": uses instance data of cloud-init, which Ignition does not \
             fill in; write the value itself",
        ),
        (
            flatcar(json!({"files": [{"path": "/usr/local/bin/a", "content": ""}]})),
            "spec.files[0].path: \"/usr/local/bin/a\": is read-only on flatcar; use a path below /opt or /etc",
        ),
        (with("fcos", "1.4.0", json!({"files": [{"path": "/usr/local/bin/a", "content": ""}]})), ""),
        (
            with("fcos", "1.4.0", json!({"k0sInstallDir": "/usr/bin"})),
            "spec.k0sInstallDir: \"/usr/bin\": is read-only on fcos; use a path below /usr/local or /etc",
        ),
        (flatcar(json!({"k0sInstallDir": "/usr/bin", "preInstalledK0s": true})), ""),
        (
            json!({"args": [template], "provisioner": {"ignition": {"variant": "fcos", "version": "unused"}}}),
            "",
        ),
    ]);
}

#[test]
fn h_3_errors_of_a_remote_machine_name_field_value_and_remedy() {
    each::<RemoteMachineSpec>(&[
        (json!({"address": "10.0.0.1", "port": 0, "user": "", "sshKeyRef": {"name": ""}}), ""),
        (json!({"port": 70000}), "spec.port: \"70000\": must be between 1 and 65535; 0 means 22"),
        (
            json!({"address": "-oProxyCommand=id"}),
            "spec.address: \"-oProxyCommand=id\": must not contain white space or begin with a dash",
        ),
        (
            json!({"address": "a".repeat(254)}),
            "spec.address: has 254 characters, but host names have at most 253; use the IP address or DNS name of the host",
        ),
        (json!({"user": "a b"}), "spec.user: \"a b\": must not contain white space or begin with a dash"),
        (
            json!({"workingDir": "tmp"}),
            "spec.workingDir: \"tmp\": must be an absolute path without a line break",
        ),
        (
            json!({"hostKeyPolicy": "Pinned"}),
            "spec.hostKeyPolicy: \"Pinned\": requires hostKeys or hostKeysRef",
        ),
        (
            json!({"hostKeys": ["abc"]}),
            "spec.hostKeys[0]: \"abc\": must be a fingerprint (SHA256:...) or a public key (ssh-ed25519 AAAA...)",
        ),
    ]);
}

fn change(old: &Value, new: &Value) -> String {
    let read = |spec: &Value| -> HostedControlPlaneSpec { serde_json::from_value(spec.clone()).unwrap() };
    ValidationError::join(&read(new).new_errors(&read(old)))
}

#[test]
fn h_3_an_error_that_was_there_before_is_no_reason_to_refuse_another_change() {
    let old = json!({"version": "latest"});
    assert_eq!(change(&old, &json!({"version": "latest", "replicas": 3})), "");
    assert!(change(&old, &json!({"version": "newest"})).starts_with("spec.version: \"newest\""));
}

#[test]
fn a_change_that_loses_data_or_skips_a_minor_version_is_refused() {
    let skew = "upgrading more than one minor version at a time is not allowed by the Kubernetes skew policy";
    let network = |cidr: &str| json!({"k0sConfig": {"spec": {"network": {"podCIDR": cidr}}}});
    assert_eq!(
        change(&json!({"version": "v1.33.0"}), &json!({"version": "v1.35.0"})),
        format!("spec.version: \"v1.35.0\": {skew}")
    );
    assert_eq!(change(&json!({"version": "v1.33.0"}), &json!({"version": "v1.34.9+k0s.1"})), "");
    assert_eq!(change(&json!({"version": "v1.33.0"}), &json!({"version": "v1.32.0"})), "");
    assert!(
        change(&json!({}), &json!({"storage": {"type": "kine"}}))
            .starts_with("spec.storage.type: cannot be changed")
    );
    assert_eq!(change(&json!({}), &json!({"storage": {"type": "etcd"}})), "");
    let kine = |source: &str| json!({"storage": {"type": "kine", "kine": {"dataSourceSecretName": source}}});
    assert!(change(&kine(""), &kine("db")).starts_with("spec.storage.kine: cannot switch"));
    assert!(change(&kine("db"), &kine("")).starts_with("spec.storage.kine: cannot switch"));
    assert_eq!(change(&kine("db"), &kine("moved")), "");
    assert!(
        change(&network("10.1.0.0/16"), &network("10.2.0.0/16"))
            .starts_with("spec.k0sConfig.spec.network.podCIDR: cannot")
    );
}

#[test]
fn a_database_password_is_in_no_error_and_in_no_debug_text() {
    let spec: HostedControlPlaneSpec = serde_json::from_value(json!({
        "replicas": 3,
        "version": "bad",
        "storage": {"type": "kine", "kine": {"dataSourceURL": "postgres://u:hunter2@db/x"}},
        "k0sConfig": {"spec": {"storage": {"kine": {"dataSource": "mysql://u:hunter2@db"}}}},
    }))
    .unwrap();
    let debug = format!("{spec:?} {:?}", spec.errors());
    assert!(!debug.contains("hunter2"), "{debug}");
}
