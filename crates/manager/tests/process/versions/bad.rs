//! Objects that the schemas refuse, and a part of the message.

use serde_json::{Value, json};

pub fn objects() -> Vec<(&'static str, Value, &'static str)> {
    let mut all = Vec::new();
    // Three kinds share this schema; each case is tried on one of them in turn.
    let hosted = [
        (
            json!({"replicas": 3, "storage": {"type": "kine"}}),
            "replicas must be 1 with storage kine and no data source",
        ),
        (
            json!({"replicas": 2, "storage": {"type": "kine", "kine": {"dataSourceURL": ""}}}),
            "set storage.kine.dataSourceSecretName",
        ),
        (
            json!({"replicas": 2, "storage": {"type": "kine", "kine":
                {"dataSourceURL": "__K0SMOTRON_KINE_DATASOURCE_URL_PLACEHOLDER__"}}}),
            "each pod would have its own database",
        ),
        (
            json!({"ingress": {"apiHost": "a", "konnectivityHost": "k"},
                "gateway": {"parentRefs": [{"name": "g"}], "apiHost": "a", "konnectivityHost": "k"}}),
            "ingress and gateway cannot both be set",
        ),
        (json!({"replicas": -1}), "replicas must not be negative"),
        (json!({"version": "latest"}), "version must look like v1.34.1+k0s.0 or v1.34.1-k0s.0"),
        (json!({"version": "v1.34"}), "version must look like"),
        (json!({"version": "v1.34.1+rke2"}), "version must look like"),
        (json!({"service": {"apiPort": 70000}}), "apiPort must be between 1 and 65535"),
        (json!({"service": {"apiPort": -1}}), "apiPort must be between 1 and 65535"),
        (json!({"service": {"konnectivityPort": 65536}}), "konnectivityPort must be between 1 and 65535"),
        (json!({"service": {"apiPort": 30132}}), "apiPort and konnectivityPort must differ"),
        (
            json!({"service": {"apiPort": 6443, "konnectivityPort": 6443}}),
            "apiPort and konnectivityPort must differ",
        ),
        (json!({"service": {"portAllocation": "Auto"}}), "portAllocation Auto requires type NodePort"),
        (
            json!({"service": {"type": "ExternalName"}}),
            "supported values: \"ClusterIP\", \"NodePort\", \"LoadBalancer\"",
        ),
        (json!({"service": {"externalTrafficPolicy": "Some"}}), "supported values: \"Cluster\", \"Local\""),
        (json!({"service": {"ipFamilies": ["IPv4", "IPv6", "IPv4"]}}), "must have at most 2 items"),
        (json!({"persistence": {"type": "nfs"}}), "persistence.type must be emptyDir, hostPath or pvc"),
        (
            json!({"persistence": {"type": "pvc"}}),
            "persistence.type pvc requires persistence.persistentVolumeClaim",
        ),
        (json!({"persistence": {"type": "hostPath"}}), "requires an absolute path in persistence.hostPath"),
        (json!({"persistence": {"type": "hostPath", "hostPath": "data"}}), "requires an absolute path"),
        (json!({"storage": {"type": "sqlite"}}), "supported values: \"etcd\", \"kine\", \"nats\""),
        (json!({"storage": {"etcd": {"replicas": 2}}}), "storage.etcd.replicas must be 1, 3, 5 or 7"),
        (json!({"storage": {"etcd": {"replicas": 9}}}), "storage.etcd.replicas"),
        (json!({"storage": {"etcd": {"scaleDownDelaySeconds": -1}}}), "should be greater than or equal to 0"),
        (
            json!({"storage": {"etcd": {"persistence": {"size": "much"}}}}),
            "spec.storage.etcd.persistence.size",
        ),
        (json!({"certificateRefs": [{"type": "client"}]}), "spec.certificateRefs[0].type: Unsupported value"),
        (json!({"certificateRefs": [{"name": "x"}]}), "spec.certificateRefs[0].type: Required value"),
        (json!({"manifests": [{"configMap": {"name": "m"}}]}), "spec.manifests[0].name: Required value"),
        (json!({"mounts": [{"configMap": {"name": "m"}}]}), "spec.mounts[0].path: Required value"),
        (
            json!({"patches": [{"target": {"kind": "Service", "component": "x"}, "patch": {"type": "sed", "content": ""}}]}),
            "supported values: \"json\", \"strategic\", \"merge\"",
        ),
        (json!({"rollout": {"progressDeadlineSeconds": 0}}), "should be greater than or equal to 1"),
        (json!({"kubeconfig": {"validityDays": 0}}), "should be greater than or equal to 1"),
        (
            json!({"gateway": {"apiHost": "a", "konnectivityHost": "k", "parentRefs": []}}),
            "should have at least 1 items",
        ),
    ];
    for (index, (spec, message)) in hosted.into_iter().enumerate() {
        match index % 3 {
            0 => all.push(("Cluster", spec, message)),
            1 => all.push(("K0smotronControlPlane", spec, message)),
            _ => all.push(("K0smotronControlPlaneTemplate", json!({"template": {"spec": spec}}), message)),
        }
    }
    all.push((
        "K0sControlPlaneTemplate",
        json!({"template": {"spec": {"k0sConfigSpec": {}, "machineTemplate": {"nodeDrainTimeout": "10"}}}}),
        "nodeDrainTimeout must be a duration such as 90s or 10m",
    ));
    let worker = [
        (json!({"version": "1.34"}), "version must look like v1.34.1+k0s.0"),
        (json!({"workingDir": "tmp"}), "workingDir must be an absolute path"),
        (json!({"k0sInstallDir": "bin"}), "k0sInstallDir must be an absolute path"),
        (json!({"downloadURL": "ftp://host/k0s"}), "downloadURL must begin with https://, http:// or oci://"),
        (json!({"downloadURL": "/tmp/k0s"}), "downloadURL must begin with"),
        (json!({"files": [{"path": "/a"}]}), "exactly one of content and contentFrom must be given"),
        (
            json!({"files": [{"path": "/a", "content": "x", "contentFrom": {"secretRef": {"name": "s", "key": "k"}}}]}),
            "exactly one of content and contentFrom must be given",
        ),
        (
            json!({"files": [{"path": "/a", "content": "x", "rendering": "Yes"}]}),
            "\"Auto\", \"Literal\", \"Jinja\"",
        ),
        (
            json!({"provisioner": {"type": "ignition"}}),
            "provisioner.type ignition requires provisioner.ignition",
        ),
        (json!({"provisioner": {"type": "powershell"}}), "require provisioner.platform windows"),
        (json!({"provisioner": {"platform": "plan9"}}), "supported values: \"linux\", \"windows\""),
    ];
    for (index, (spec, message)) in worker.into_iter().enumerate() {
        all.push(("K0sControllerConfig", spec.clone(), message));
        match index % 2 {
            0 => all.push(("K0sWorkerConfig", spec, message)),
            _ => all.push(("K0sWorkerConfigTemplate", json!({"template": {"spec": spec}}), message)),
        }
    }
    for (spec, message) in [
        (json!({"port": 65536}), "port must be between 1 and 65535; 0 means 22"),
        (json!({"port": -22}), "port must be between 1 and 65535; 0 means 22"),
        (json!({"workingDir": "k0smotron"}), "workingDir must be an absolute path"),
        (json!({"workingDir": "/a\nb"}), "workingDir must be an absolute path"),
        (json!({"address": "-oProxyCommand=x"}), "address must not contain white space or begin with a dash"),
        (json!({"address": "10.0.0.1 "}), "address must not contain white space or begin with a dash"),
        (json!({"user": "root; rm"}), "user must not contain white space or begin with a dash"),
        (json!({"hostKeyPolicy": "Pinned"}), "hostKeyPolicy Pinned requires hostKeys or hostKeysRef"),
        (json!({"hostKeyPolicy": "Maybe"}), "\"TrustOnFirstUse\", \"Pinned\", \"Insecure\""),
        (json!({"timeouts": {"totalSeconds": 0}}), "should be greater than or equal to 1"),
        (json!({"cleanUpPolicy": "Never"}), "\"Required\", \"BestEffort\", \"Skip\""),
        (json!({"sshKeyRef": {}}), "spec.sshKeyRef.name: Required value"),
        (
            json!({"provisionJob": {"jobSpecTemplate": {"spec": {}}}}),
            "jobSpecTemplate.spec.template: Required value",
        ),
        (
            json!({"provisionJob": {"jobSpecTemplate": {"spec": {"template": {"spec": {"containers": []}}}}}}),
            "provisionJob.jobSpecTemplate requires at least one container",
        ),
    ] {
        all.push(("RemoteMachine", spec, message));
    }
    for (kind, spec, message) in [
        (
            "PooledRemoteMachine",
            json!({"pool": "", "machine": {"address": "h", "sshKeyRef": {"name": "k"}}}),
            "pool must name the pool",
        ),
        (
            "PooledRemoteMachine",
            json!({"pool": "p", "machine": {"address": "", "sshKeyRef": {"name": "k"}}}),
            "address must be the IP address or DNS name",
        ),
        (
            "PooledRemoteMachine",
            json!({"pool": "p", "machine": {"address": "h", "port": 70000, "sshKeyRef": {"name": "k"}}}),
            "port must be between 1 and 65535",
        ),
        (
            "RemoteMachineTemplate",
            json!({"template": {"spec": {}}}),
            "spec.template.spec.pool: Required value",
        ),
        (
            "RemoteCluster",
            json!({"controlPlaneEndpoint": {"host": "h", "port": 0}}),
            "greater than or equal to 1",
        ),
        ("RemoteCluster", json!({"controlPlaneEndpoint": {"host": "", "port": 1}}), "at least 1 chars long"),
        ("K0sControllerConfig", json!({"tunneling": {"serverNodePort": 70000}}), "between 0 and 65535"),
        ("RemoteClusterTemplate", json!({"template": {}}), "spec.template.spec: Required value"),
        ("JoinTokenRequest", json!({}), "spec.clusterName: Required value"),
        ("JoinTokenRequest", json!({"clusterName": ""}), "at least 1 chars long"),
        (
            "JoinTokenRequest",
            json!({"clusterName": "c", "expiry": "1h; id"}),
            "expiry must be a duration such as 90m",
        ),
        (
            "JoinTokenRequest",
            json!({"clusterName": "c", "expiry": "1d"}),
            "expiry must be a duration such as 90m",
        ),
        (
            "JoinTokenRequest",
            json!({"clusterName": "c", "expiry": "-1h"}),
            "expiry must be a duration such as 90m",
        ),
        (
            "JoinTokenRequest",
            json!({"clusterName": "c", "role": "admin"}),
            "supported values: \"worker\", \"controller\"",
        ),
    ] {
        all.push((kind, spec, message));
    }
    all
}

/// A valid spec of a K0sControlPlane in which these fields are replaced.
pub fn control_plane(fields: &Value) -> Value {
    let template = json!({"apiVersion": "infrastructure.cluster.x-k8s.io/v1beta1", "kind": "RemoteMachineTemplate", "name": "t"});
    let mut spec = json!({"version": "v1.36.3+k0s.0", "k0sConfigSpec": {}, "machineTemplate": {"infrastructureRef": template}});
    spec.as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
    spec
}

pub fn control_planes() -> impl Iterator<Item = (&'static str, Value, &'static str)> {
    let single = json!({"args": ["--single"]});
    let all = [
        (json!({"replicas": 0}), "spec.replicas: Invalid value: 0: replicas must be at least 1"),
        (json!({"replicas": 3, "k0sConfigSpec": single}), "replicas must be 1 with --single"),
        (
            json!({"updateStrategy": "Recreate", "k0sConfigSpec": single}),
            "UpdateStrategy Recreate strategy is not allowed when the cluster is running in single mode",
        ),
        (json!({"version": ""}), "version must look like"),
        (json!({"version": "latest"}), "\"latest\": version must look like v1.34.1+k0s.0"),
        (json!({"k0sConfigSpec": {"provisioner": {"platform": "windows"}}}), "must not be windows"),
        (json!({"k0sConfigSpec": {"workingDir": "k0s"}}), "workingDir must be an absolute path"),
        (json!({"machineTemplate": {}}), "machineTemplate.spec.infrastructureRef is required"),
        (json!({"machineNaming": {"template": "fixed"}}), "template must contain {{ .random }}"),
    ];
    all.into_iter().map(|(fields, message)| ("K0sControlPlane", control_plane(&fields), message))
}
