use api::snapshot::Database::{Etcd, Sqlite};
use cluster_api::Machine;
use snapshot_jobs::{Source, Volume};

use super::*;
use crate::snapshot::remote_etcd;
use crate::snapshot::source::{Blocker, Found, Hosted, on_machines};

fn pod_spec() -> Value {
    json!({"containers": [{"name": "sidecar"},
        {"name": "controller", "volumeMounts": [{"name": "data", "mountPath": "/var/lib/k0s"}]}]})
}

/// With one pod that runs but is not Ready, and one that is pending.
fn hosted(cluster: &HostedCluster) -> Hosted<'_> {
    let pod = |name, phase| {
        let mut spec = pod_spec();
        spec["nodeName"] = "n".into();
        json!({"metadata": {"name": name, "creationTimestamp": at(0)}, "spec": spec, "status": {"phase": phase}})
    };
    let spec = json!({"serviceName": "peers", "selector": {}, "template": {"spec": pod_spec()}});
    Hosted {
        cluster,
        config_maps: from_value(
            json!([{"data": {"a": "b"}}, {"data": {"dataID": "d", "etcdPrefix": "former"}}]),
        )
        .unwrap(),
        set: from_value(json!({"metadata": {"name": "kmc"}, "spec": spec})).unwrap(),
        pods: from_value(json!([pod("kmc-0", "Running"), pod("kmc-1", "Pending")])).unwrap(),
    }
}

fn set_phase(hosted: &mut Hosted<'_>, phase: &str) {
    hosted.config_maps[1].data.as_mut().unwrap().insert("phase".into(), phase.into());
}

pub fn etcd() -> Found {
    hosted(&cluster()).find(Etcd, at(1)).unwrap()
}

#[test]
fn a_member_without_a_quorum_is_read_but_one_that_starts_is_waited_for() {
    let endpoints = vec!["https://kmc-0.peers.team.svc:2379".into()];
    let (ca_secret, client_secret) = ("shop-etcd".into(), "shop-apiserver-etcd-client".into());
    assert_eq!(etcd().source, Source::HostedEtcd { endpoints, ca_secret, client_secret });
    assert_eq!(hosted(&cluster()).find(Etcd, at(0)), Err("no pod of the database runs".into()));
}

#[test]
fn h168_the_network_is_the_one_that_the_control_plane_has_recorded() {
    let cluster = cluster();
    let mut hosted = hosted(&cluster);
    let network = json!({"podCIDR": "10.1.0.0/16", "serviceCIDR": "10.2.0.0/16", "provider": "calico"});
    let mark = json!({"id": "a", "network": network}).to_string();
    hosted.config_maps[0].metadata.annotations = Some([(api::records::DATA_MARK.into(), mark)].into());
    assert_eq!(json!(hosted.find(Etcd, at(1)).unwrap().network), network);
    assert_eq!(etcd().network, None);
}

#[test]
fn sqlite_is_read_beside_its_pod_or_after_a_stop_but_never_while_it_is_filled() {
    let cluster = cluster();
    let mut hosted = hosted(&cluster);
    let source = |hosted: &Hosted<'_>| hosted.find(Sqlite, at(1)).map(|found| found.source);
    let on = |node| {
        Ok(Source::HostedSqlite {
            volume: Volume::Claim("data-kmc-0".into()),
            path: "db/state.db".into(),
            node,
        })
    };
    assert_eq!(source(&hosted), on(Some("n".into())));
    hosted.pods.clear();
    assert_eq!(source(&hosted), Err("no pod of the database runs".into()));
    set_phase(&mut hosted, "Stopping");
    assert_eq!(source(&hosted), on(None));
    set_phase(&mut hosted, "Replacing");
    assert_eq!(source(&hosted), Err("the cluster is being restored".into()));
}

#[test]
fn sqlite_is_found_on_a_volume_that_the_user_has_mounted_over_it() {
    let cluster = cluster();
    let mut hosted = hosted(&cluster);
    let spec = hosted.pods[0].spec.as_mut().unwrap();
    let mount = json!({"name": "own", "mountPath": "/var/lib/k0s/db/", "subPath": "shop"});
    spec.containers[1].volume_mounts.as_mut().unwrap().push(from_value(mount).unwrap());
    spec.volumes = from_value(json!([{"name": "own", "hostPath": {"path": "/srv"}}])).unwrap();
    let (volume, path) = (Volume::HostPath("/srv".into()), "shop/state.db".into());
    assert_eq!(
        hosted.find(Sqlite, at(1)).unwrap().source,
        Source::HostedSqlite { volume, path, node: Some("n".into()) }
    );
}

#[test]
fn a_volume_for_a_single_pod_is_refused() {
    let cluster = cluster();
    let mut hosted = hosted(&cluster);
    hosted.set.as_mut().unwrap().spec.as_mut().unwrap().volume_claim_templates =
        from_value(json!([{"spec": {"accessModes": ["ReadWriteOncePod"]}}])).unwrap();
    assert!(
        matches!(hosted.find(Sqlite, at(1)), Err(Blocker::Never(why)) if why.1.contains("ReadWriteOncePod"))
    );
}

#[test]
fn any_controller_with_a_ready_node_is_read() {
    let spec =
        json!({"k0sConfigSpec": {"args": ["--enable-worker", "--data-dir=/d"]}, "machineTemplate": {}});
    let control_plane = from_value(json!({"spec": spec, "status": {"version": "v1.36.3"}})).unwrap();
    let cluster =
        from_value(json!({"metadata": {"annotations": {"k0sproject.io/cluster-id": "d"}}})).unwrap();
    let machines = [("a", "Other"), ("b", "NodeReady"), ("c", "NodeReady")].map(|(node, type_)| {
        let status = json!({"nodeRef": {"name": node}, "conditions": [condition(type_)]});
        from_value(json!({"metadata": {"labels": {"cluster.x-k8s.io/control-plane": ""}}, "status": status}))
            .unwrap()
    });
    let source = |all: &[Machine], seed| {
        on_machines(&control_plane, Some(&cluster), all, &[], Etcd, seed).map(|it| it.source)
    };
    for (seed, node) in [(0, "b"), (1, "c"), (2, "b")] {
        assert_eq!(
            source(&machines, seed),
            Ok(Source::NodeEtcd { node: node.into(), data_dir: "/d".into() })
        );
    }
    assert_eq!(source(&machines[..1], 1), Err("no controller has a Node that is Ready".into()));
}

#[test]
fn s_8_without_kubelets_all_members_with_an_open_port_are_asked() {
    let etcd = json!({"extraArgs": {"listen-client-urls": "https://0.0.0.0:2379"}});
    let spec = from_value(json!({"k0s": {"spec": {"storage": {"etcd": etcd}}}})).unwrap();
    let addresses = |ip| json!([{"type": "InternalIP", "address": ip}, {"type": "Hostname", "address": "h"}]);
    let joined =
        json!({"k0smotron.io/joined-at": at(0), "k0smotron.io/addresses": addresses("fd00::4").to_string()});
    let machines: [Machine; 4] = [
        ("closed", &joined, addresses("192.0.2.1")),
        ("joining", &json!({}), addresses("192.0.2.2")),
        ("open", &joined, addresses("192.0.2.3")),
        ("recorded", &joined, json!([])),
    ]
    .map(|(name, annotations, addresses)| {
        let spec = json!({"bootstrap": {"configRef": {"apiGroup": "g", "kind": "K0sControllerConfig", "name": name}}});
        from_value(json!({"metadata": {"annotations": annotations}, "spec": spec, "status": {"addresses": addresses}})).unwrap()
    });
    let configs = [from_value(json!({"metadata": {"name": "closed"}, "spec": {}})).unwrap()];
    let addresses = vec!["192.0.2.3:2379".into(), "[fd00::4]:2379".into()];
    assert_eq!(remote_etcd::source(&spec, machines.iter(), &configs), Ok(Source::RemoteEtcd { addresses }));
    assert!(remote_etcd::source(&spec, machines[..2].iter(), &configs).is_err());
}

#[test]
fn s_8_the_certificate_of_a_job_lasts_two_hours() {
    let ca = pki::generate_ca(pki::CaKind::Etcd, pki::KeyKind::EcdsaP256, at(0)).unwrap();
    let private = snapshot_format::Hidden::new(String::from_utf8_lossy(ca.key.expose()));
    let client =
        remote_etcd::client(&snapshot_format::Pair { public: ca.certificate, private }, at(0)).unwrap();
    let (_, pem) = x509_parser::pem::parse_x509_pem(client.certificate.as_bytes()).unwrap();
    assert_eq!(pem.parse_x509().unwrap().validity().not_after.timestamp(), at(120).as_second());
}
