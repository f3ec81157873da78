//! The examples for the take-over.

use serde_json::json;
use takeover::preflight::{Code, HostingProblem, Key};
use takeover_fixtures::GoCluster;

use crate::Example;
use crate::world::{NOW, World, owned_by};

const IN_PLACE: &str = "in-place-updates.internal.cluster.x-k8s.io/update-in-progress";
const LONG_AGO: &str = "2026-03-01T00:00:00Z";

fn upgrade(world: &mut World) {
    world.manager("v2.1.0", &["--leader-elect"]);
}

fn stop(world: &mut World) {
    world.set("Deployment/manager", "spec.replicas", 0);
}

fn hosting_fails(world: &mut World, problem: fn(String) -> HostingProblem) {
    world.host_elsewhere("n");
    world.observed.hosting_problems.insert(Key::new("Cluster", "n", "c"), problem("why".to_owned()));
}

fn start_pod(world: &mut World, at: &str) {
    let status = json!({"name": "controller", "state": {"running": {"startedAt": at}}});
    world.set("Pod/kmc-c-0", "status.containerStatuses", [status]);
}

pub const EXAMPLES: &[Example] = &[
    (Code::GoTooOld, |w| w.manager("v1.9.3", &["--leader-elect"]), upgrade),
    (Code::UnknownVersion, |w| w.manager("latest", &["--leader-elect"]), upgrade),
    (Code::NoWayBackToV1, |w| w.manager("v1.10.9@sha256:0a", &["--leader-elect"]), upgrade),
    (
        Code::KubernetesTooOld,
        |w| w.observed.kubernetes = "v1.29.8-eks-1".into(),
        |w| w.observed.kubernetes = "v1.30.0+k0s".into(),
    ),
    (
        Code::ClusterApiTooOld,
        |w| w.serve("cluster.x-k8s.io", "v1beta1"),
        |w| w.serve("cluster.x-k8s.io", "v1beta2"),
    ),
    (Code::SecondManager, |w| w.copy("Deployment/manager", "second"), stop),
    (Code::DifferentLease, |w| w.manager("v2.1.0", &["--leader-elect", "--watch-filter", "a"]), stop),
    (
        Code::DifferentLease,
        |w| w.set("Deployment/manager", "metadata.namespace", "kcm-system"),
        |w| w.set("Deployment/manager", "metadata.labels", json!({"clusterctl.cluster.x-k8s.io": ""})),
    ),
    (
        Code::ManagedInstallation,
        |w| w.annotate("Deployment/manager", "meta.helm.sh/release-name", "r"),
        |w| w.annotate("Deployment/manager", "meta.helm.sh/release-name", ()),
    ),
    // Hosted control planes.
    (
        Code::UnknownShape,
        |w| w.set("StatefulSet/kmc-c", "spec.template.spec.volumes", ()),
        |w| w.host(json!({})),
    ),
    (
        Code::InvalidSpec,
        |w| w.set("Cluster/c", "spec.controlPlaneFlags", ["--enable-worker"]),
        |w| w.set("Cluster/c", "spec.controlPlaneFlags", ()),
    ),
    (
        Code::InvalidSpec,
        |w| w.set("Cluster/c", "spec.k0sConfig.spec.api.rawArgs", "--v=2"),
        |w| w.set("Cluster/c", "spec.k0sConfig.spec.api.rawArgs", ["--v=2"]),
    ),
    (
        Code::RolloutUnderWay,
        |w| w.set("StatefulSet/kmc-c", "status.updateRevision", "next"),
        |w| w.set("StatefulSet/kmc-c", "status.currentRevision", "next"),
    ),
    (
        Code::RolloutUnderWay,
        |w| {
            w.set("K0smotronControlPlane/p", "metadata.ownerReferences", owned_by("Cluster", "c"));
            w.set("K0smotronControlPlane/p", "spec.replicas", 3);
        },
        |w| w.host(json!({"replicas": 3})),
    ),
    (Code::MissingCA, |w| w.delete("Secret/c-etcd"), |w| w.pair("Secret/c-etcd")),
    (
        Code::HostingKubeconfig,
        |w| hosting_fails(w, HostingProblem::Refused),
        |w| w.observed.hosting_problems.clear(),
    ),
    (
        Code::NotChecked,
        |w| hosting_fails(w, HostingProblem::Unreachable),
        |w| w.observed.hosting_problems.clear(),
    ),
    (
        Code::MissingGrant,
        |w| w.host_elsewhere("other"),
        |w| w.annotate("Secret/hosting", "k0smotron.io/allow-use-from", "a, n"),
    ),
    (Code::MissingGrant, |w| w.host_elsewhere("other"), |w| w.observed.grants_are_off = true),
    (
        Code::MissingGrant,
        |w| {
            w.merge(
                "JoinTokenRequest/j",
                json!({"metadata": {"namespace": "other"}, "spec": {"clusterName": "c"}}),
            );
            w.annotate("JoinTokenRequest/j", "k0smotron.io/cluster-ref-namespace", "n");
        },
        |w| w.set("JoinTokenRequest/j", "metadata.namespace", "n"),
    ),
    (
        Code::CertificateRestart,
        |w| w.set("Secret/c-apiserver-etcd-client", "expires", "2027-03-01T00:00:00Z"),
        World::convert,
    ),
    (Code::CertificateRestart, |w| start_pod(w, LONG_AGO), |w| start_pod(w, NOW)),
    (
        Code::PendingChange,
        |w| w.set("Cluster/c", "spec.resources.limits.memory", "1Gi"),
        |w| w.host(json!({"resources": {"limits": {"memory": "1Gi"}}})),
    ),
    (
        Code::PodPatch,
        |w| w.patch_pods("json", "[{op: add, path: /spec/template/spec/volumes/2/emptyDir, value: {}}]"),
        |w| w.patch_pods("strategic", "spec: {template: {spec: {volumes: [{name: kmc-c, emptyDir: {}}]}}}"),
    ),
    (Code::EmptyDirDatabase, |w| w.host(json!({"storage": {"type": "kine"}})), |w| w.host(json!({}))),
    (
        Code::EmptyDirDatabase,
        |w| {
            w.host(
                json!({"storage": {"type": "kine", "kine": {"dataSourceURL": "sqlite:///var/lib/k0s/a.db"}}}),
            );
        },
        |w| w.host(json!({})),
    ),
    (Code::NatsRestart, |w| w.host(json!({"replicas": 3, "storage": {"type": "nats"}})), World::convert),
    (
        Code::IngressCertificate,
        |w| w.host(json!({"ingress": {"apiHost": "a.test", "konnectivityHost": "k.test"}})),
        World::convert,
    ),
    (
        Code::SurplusMembers,
        |w| w.put(&GoCluster::new("n", "c", json!({})).etcd_members(3)),
        |w| w.set("Cluster/c", "spec.storage.etcd.replicas", 3),
    ),
    (
        Code::ShellSyntax,
        |w| w.set("Cluster/c", "spec.controlPlaneFlags", ["--debug=$DEBUG"]),
        |w| w.set("Cluster/c", "spec.controlPlaneFlags", ["--debug=true"]),
    ),
    (
        Code::UnknownShape,
        |w| w.set("ConfigMap/kmc-c-config", "data.K0SMOTRON_K0S_YAML", "spec: {storage: {type: kine}}"),
        |w| w.host(json!({})),
    ),
    (
        Code::InvalidSpec,
        |w| w.host(json!({"storage": {"type": "kine", "kine": {"dataSourceSecretName": "db"}}})),
        |w| w.set("Secret/db", "data.K0SMOTRON_KINE_DATASOURCE_URL", "mysql://db.test"),
    ),
    (
        Code::EmptyDirDatabase,
        |w| {
            w.host(json!({"storage": {"type": "kine", "kine": {"dataSourceSecretName": "db"}}}));
            w.set("Secret/db", "data.K0SMOTRON_KINE_DATASOURCE_URL", "sqlite:///var/lib/k0s/a.db\n");
        },
        |w| w.host(json!({})),
    ),
    // Machines.
    (Code::MissingCA, |w| w.set("Secret/m-ca", "data", json!({"tls.key": null})), |w| w.pair("Secret/m-ca")),
    (
        Code::RolloutUnderWay,
        |w| w.set("K0sControlPlane/m", "spec.version", "v1.36.4+k0s.0"),
        |w| w.set("Machine/m-0", "spec.version", "v1.36.4+k0s.0"),
    ),
    (
        Code::RolloutUnderWay,
        |w| w.set("K0sControlPlane/m", "spec.replicas", 3),
        |w| w.annotate("K0sControlPlane/m", takeover::machines::FORCE, "true"),
    ),
    (
        Code::PendingChange,
        |w| w.set("K0sControlPlane/m", "spec.k0sConfigSpec.args", ["--debug"]),
        |w| w.set("K0sControlPlane/m", "spec.k0sConfigSpec.args", ()),
    ),
    (
        Code::CertificateRestart,
        |w| w.set("Machine/m-0", "metadata.creationTimestamp", LONG_AGO),
        |w| w.annotate("Machine/m-0", "machine.cluster.x-k8s.io/certificates-expiry", "2028-01-01T00:00:00Z"),
    ),
    (Code::KeptTunnel, |w| w.tunnel(Some("value")), |w| w.tunnel(None)),
    (
        Code::BootstrapUnderWay,
        |w| w.set("RemoteMachine/w", "status", ()),
        |w| w.set("RemoteMachine/w", "status.initialization.provisioned", true),
    ),
    (
        Code::BootstrapUnderWay,
        |w| w.merge("Machine/w", json!({"spec": {"providerID": null}, "status": null})),
        |w| w.delete("Machine/w"),
    ),
    (
        Code::NotJoined,
        |w| w.set("Machine/w", "status", ()),
        |w| w.set("Machine/w", "status.nodeRef.name", "w"),
    ),
    (
        Code::RolloutUnderWay,
        |w| w.annotate("Machine/w", IN_PLACE, ""),
        |w| w.annotate("Machine/w", IN_PLACE, ()),
    ),
    (
        Code::RolloutUnderWay,
        |w| w.annotate("Machine/m-0", "cluster.x-k8s.io/cloned-from-name", "former"),
        |w| w.annotate("Machine/m-0", "cluster.x-k8s.io/cloned-from-name", "t"),
    ),
    (
        Code::Paused,
        |w| w.set("Cluster.cluster.x-k8s.io/m", "spec.paused", true),
        |w| w.set("Cluster.cluster.x-k8s.io/m", "spec.paused", false),
    ),
    (
        Code::NotTakenOver,
        |w| {
            w.manager("v3.0.0", &[]);
            let refusal = json!({"type": "Reconciled", "reason": "NotTakenOver", "message": "a Plan runs"});
            w.set("K0sControlPlane/m", "status.conditions", [refusal]);
        },
        |w| w.set("K0sControlPlane/m", "status", ()),
    ),
    (
        Code::Difference,
        |w| w.set("Machine/m-0", "spec.bootstrap.configRef", ()),
        |w| w.annotate("Machine/m-0", api::records::JOINED_AT, LONG_AGO),
    ),
    // Bootstrap data.
    (
        Code::Difference,
        |w| w.manager("v2.1.0", &["--leader-elect", "--feature-gates=CloudInitVars=true"]),
        |w| w.manager("v2.1.0", &["--leader-elect"]),
    ),
    (
        Code::InvalidSpec,
        |w| w.set("K0sWorkerConfig/w", "spec.workingDir", "opt"),
        |w| w.set("K0sWorkerConfig/w", "spec.workingDir", "/opt"),
    ),
    (
        Code::InvalidTemplate,
        |w| w.worker(json!({"workingDir": "opt"})),
        |w| w.worker(json!({"workingDir": "/opt"})),
    ),
    (Code::TemplateRollsClusters, World::hide_commands, |w| w.worker(json!({"preK0sCommands": ["true"]}))),
    (
        Code::ShellSyntax,
        |w| w.worker(json!({"args": ["--labels=a=$(hostname | tr . -)"]})),
        |w| w.worker(json!({"shellExpansion": true})),
    ),
    (
        Code::Difference,
        |w| w.worker(json!({"args": ["--data-dir=/a&&sync"]})),
        |w| w.worker(json!({"args": ["--data-dir=/a"], "postK0sCommands": ["sync"]})),
    ),
    (
        Code::Difference,
        |w| w.worker(json!({"preK0sCommands": ["umask 077\r\n", "touch /a"]})),
        |w| w.worker(json!({"preK0sCommands": ["umask 077; touch /a"]})),
    ),
    (
        Code::Difference,
        |w| w.worker(json!({"preK0sCommands": ["log () { echo; }", "log a"]})),
        |w| w.worker(json!({"preK0sCommands": ["log () { echo; }; log a"]})),
    ),
    (
        Code::Difference,
        |w| w.worker(json!({"preK0sCommands": ["{% if distro %}", "a", "{% endif %}"]})),
        |w| w.worker(json!({"preK0sCommands": ["{% if distro %}a{% endif %}"]})),
    ),
    (
        Code::Difference,
        |w| w.worker(json!({"files": [{"path": "/a", "content": "{{ ds.a | indent(6) }}"}]})),
        |w| w.worker(json!({"files": [{"path": "/a", "content": "{{ ds.a }}"}]})),
    ),
    (
        Code::Difference,
        |w| {
            w.set("ConfigMap/f", "data.k", "{{ ds.a }}");
            w.worker(json!({"files": [{"path": "/a", "contentFrom": {"configMapRef": {"name": "f", "key": "k"}}}]}));
        },
        |w| w.worker(json!({"files": [{"path": "/a", "content": "{{ ds.a }}"}]})),
    ),
];
