//! All objects for each kind of storage, volume and Service, as somebody has approved them, in the order in which they
//! are sent.

use super::world::{as_json, exposed, with_keys, with_spec};
use crate::observed::facts::{NodeFact, Object};
use crate::reconcile::plan;

fn check(name: &str, spec: &str) {
    let mut observed = exposed(with_keys(with_spec(spec)));
    if observed.spec.service_type() == api::hosted::ServiceType::NodePort {
        let fact = NodeFact {
            schedulable: true,
            ready: true,
            ipv4: Some("192.0.2.1".into()),
            ..NodeFact::default()
        };
        observed.nodes.push(Object { name: "node".into(), fact, ..Object::default() });
    }
    if observed.spec.kine_source() != api::defaults::KineSource::Sqlite {
        observed.source = hosted_storage::Source::Known("digest of the address".into());
    }
    for service in &mut observed.services {
        service.fact.balancers = vec!["192.0.2.9".into()];
    }
    insta::assert_yaml_snapshot!(name, as_json(&plan(&observed)));
}

#[test]
fn sqlite_on_an_emptydir_behind_node_ports() {
    check(
        "sqlite-emptydir-nodeport",
        "version: v1.36.3+k0s.2\nservice: {type: NodePort}\nstorage: {type: kine}\npersistence: {type: emptyDir}",
    );
}

#[test]
fn sqlite_on_a_pvc_with_an_older_k0s() {
    check(
        "sqlite-pvc-clusterip",
        "version: v1.34.1\nstorage: {type: kine}\npersistence:\n  type: pvc\n  autoDeletePVCs: true\n  persistentVolumeClaim:\n    metadata: {name: data}\n    spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1024Mi}}}",
    );
}

#[test]
fn sql_behind_a_load_balancer_with_everything_a_user_can_add() {
    check(
        "sql-loadbalancer",
        r#"version: v1.36.3+k0s.2
replicas: 2
service: {type: LoadBalancer, apiPort: 443, annotations: {lb: small}, loadBalancerSourceRanges: [10.0.0.0/8]}
storage: {type: kine, kine: {dataSourceSecretName: db}}
persistence: {type: hostPath, hostPath: /data}
serviceAccount: runner
controlPlaneFlags: ["--debug", "--disable-components=konnectivity-server"]
resources: {requests: {cpu: 1000m, memory: 1024Mi}}
manifests: [{name: addons, configMap: {name: addons}}]
mounts: [{path: /etc/audit, secret: {secretName: audit}}, {path: /var/log/audit, emptyDir: {}}]
certificateRefs: [{type: ca, name: one-ca}]
topologySpreadConstraints: [{maxSkew: 1, topologyKey: zone, whenUnsatisfiable: DoNotSchedule}]
k0sConfig:
  spec:
    api: {sans: [api.example.com], extraArgs: {v: "2"}}
    network: {provider: calico, serviceCIDR: 10.100.0.0/16}"#,
    );
}

#[test]
fn three_members_of_etcd() {
    check(
        "etcd-3",
        "version: v1.36.3+k0s.2\nreplicas: 3\nstorage: {etcd: {args: [--quota-backend-bytes=1], autoDeletePVCs: true, persistence: {storageClass: fast, size: 2Gi}}}",
    );
}

#[test]
fn three_replicas_of_nats() {
    check("nats-3", "version: v1.36.3+k0s.2\nreplicas: 3\nstorage: {type: nats}");
}

#[test]
fn sidecars_for_metrics_and_network_policies() {
    check(
        "monitoring-policies",
        "version: v1.36.3+k0s.2\nmonitoring: {enabled: true}\nnetworkPolicy: {enabled: true, apiFrom: [{ipBlock: {cidr: 10.0.0.0/8}}]}",
    );
}
