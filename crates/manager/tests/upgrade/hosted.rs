//! Hosted control planes of each kind, with tokens and workers.

use anyhow::Result;
use serde_json::{Value, json};
use testbed::agent::StorageClass;
use testbed::control_plane::apply;

use crate::bed::{as_deployed, ca_of, forward};
use crate::managers::Release;
use crate::objects::{Objects, as_owner};
use crate::snapshot;
use crate::world::World;

pub const VERSION: &str = "v1.36.3+k0s.2";
pub const WITH_ETCD: &str = "members";
pub const WITH_VOLUME: &str = "volume";
/// The clusters with sqlite that set no `persistence`.
pub const ON_EMPTY_DIR: [&str; 6] = ["defaults", "ingress", "gateway", "remote", "restricted", "bare"];
const API_PORT: u16 = 30443;

pub fn data_volume(size: &str) -> Value {
    json!({"type": "pvc", "persistentVolumeClaim": {"metadata": {"name": "data"}, "spec": {
        "storageClassName": StorageClass::GrowsInUse.name(), "accessModes": ["ReadWriteOnce"],
        "resources": {"requests": {"storage": size}},
    }}})
}

/// The specs are sent as JSON, because the types of the new release could add something.
fn specs(namespace: &str) -> Value {
    let (sqlite, address) = (json!({"type": "kine"}), "127.0.0.1");
    json!({
        "defaults": {"storage": sqlite},
        WITH_ETCD: {
            "version": VERSION, "externalAddress": address, "monitoring": {"enabled": true},
            "storage": {"etcd": {"autoDeletePVCs": true, "persistence": {"storageClass": StorageClass::GrowsInUse.name()}}},
        },
        WITH_VOLUME: {"version": VERSION, "externalAddress": address, "storage": sqlite, "persistence": data_volume("1Gi")},
        "sql": {
            "version": VERSION, "externalAddress": address, "replicas": 2, "service": {"type": "NodePort"},
            "storage": {"type": "kine", "kine": {"dataSourceSecretName": "database"}},
            "controlPlaneFlags": ["--debug"], "resources": {"requests": {"cpu": "100m"}},
            "k0sConfig": {"spec": {"network": {"provider": "calico"}, "api": {"sans": ["api.example"]}}},
        },
        "nats": {"version": VERSION, "externalAddress": address, "replicas": 3, "storage": {"type": "nats"}},
        "external": {
            "version": VERSION, "externalAddress": address,
            "service": {"type": "NodePort", "portAllocation": "Auto"},
            "storage": {"etcd": {"external": {"endpoints": ["http://etcd.example:2379"]}}},
        },
        "ingress": {
            "version": VERSION, "storage": sqlite,
            "ingress": {"apiHost": "localhost", "konnectivityHost": "agents.localhost", "port": API_PORT},
        },
        "gateway": {
            "version": VERSION, "storage": sqlite,
            "gateway": {"apiHost": "a.localhost", "konnectivityHost": "b.localhost", "port": 1, "parentRefs": [{"name": "shared"}]},
        },
        "remote": {
            "version": VERSION, "externalAddress": address, "storage": sqlite,
            "remoteHostCluster": {"kubeconfigRef": {"name": "hosting", "namespace": namespace}},
        },
    })
}

pub async fn create(world: &World, hosting: &World, release: &Release) -> Result<()> {
    forward(API_PORT, hosting.server.url().replace("https://", "")).await?;
    let kubeconfig = hosting.server.access("hosting", &["system:masters"])?.kubeconfig();
    put(world, "v1 Secret", "hosting", json!({"stringData": {"value": kubeconfig}})).await?;
    let source = json!({"stringData": {"K0SMOTRON_KINE_DATASOURCE_URL": "postgres://a:b@db.example/d"}});
    put(world, "v1 Secret", "database", source).await?;
    let mut specs = specs(world.namespace());
    for name in [WITH_ETCD, "sql"] {
        release.secure(&mut specs[name]);
    }
    if release.records_features() {
        specs[WITH_VOLUME]["persistence"]["maxSize"] = json!("4Gi");
        specs["restricted"] = json!({
            "version": VERSION, "externalAddress": "127.0.0.1", "storage": {"type": "kine"},
            "podSecurity": "Restricted", "image": "registry.example/k0s-unpacked",
        });
    }
    for (name, spec) in specs.as_object().unwrap() {
        if name != "defaults" {
            let place = if name == "remote" { hosting } else { world };
            put(place, "v1 Secret", &format!("{name}-ca"), ca_of(&hosting.server)?).await?;
        }
        let cluster = json!({ "spec": spec });
        let cluster = if ["sql", "remote", WITH_VOLUME].contains(&name.as_str()) {
            as_deployed(cluster)
        } else {
            cluster
        };
        put(world, "k0smotron.io/v1beta2 Cluster", name, cluster).await?;
    }
    for (name, spec) in [
        ("expires", json!({"clusterName": "sql", "expiry": "24h"})),
        ("lasts", json!({"clusterName": "remote"})),
    ] {
        put(world, "k0smotron.io/v1beta2 JoinTokenRequest", name, as_deployed(json!({ "spec": spec })))
            .await?;
    }
    // A rollback pauses the cluster on an emptyDir, so the one with workers has a PVC.
    with_cluster_api(world, hosting, release, "hcp", Some(data_volume("1Gi"))).await?;
    with_cluster_api(world, hosting, release, "bare", None).await?;
    workers(world, hosting).await
}

async fn with_cluster_api(
    world: &World,
    hosting: &World,
    release: &Release,
    name: &str,
    persistence: Option<Value>,
) -> Result<()> {
    let objects = Objects {
        client: world.admin.clone(),
        workload: hosting.admin.clone(),
        namespace: world.namespace().into(),
    };
    objects.apply("Secret", &format!("{name}-ca"), ca_of(&hosting.server)?).await?;
    let spec = json!({
        "clusterNetwork": {"pods": {"cidrBlocks": ["10.1.0.0/16"]}, "apiServerPort": 6443},
        "controlPlaneRef": reference("controlplane", "K0smotronControlPlane", name),
        "infrastructureRef": reference("infrastructure", "RemoteCluster", name),
    });
    let cluster = objects.apply("Cluster", name, json!({ "spec": spec })).await?;
    let done = json!({"infrastructureProvisioned": true, "controlPlaneInitialized": true});
    objects.apply("Cluster", name, json!({"status": {"initialization": done}})).await?;
    let mut infrastructure = owned_by(name, &cluster, &json!({}));
    infrastructure["metadata"]["annotations"] = json!({"cluster.x-k8s.io/managed-by": "k0smotron"});
    objects.apply("RemoteCluster", name, infrastructure).await?;
    let mut spec = json!({"version": VERSION, "externalAddress": "127.0.0.1", "storage": {"type": "kine"}});
    if let Some(persistence) = persistence {
        spec["persistence"] = persistence;
    }
    release.secure(&mut spec);
    put(
        world,
        "controlplane.cluster.x-k8s.io/v1beta2 K0smotronControlPlane",
        name,
        as_deployed(owned_by(name, &cluster, &spec)),
    )
    .await
}

/// A Machine that has not joined yet, and a MachinePool.
async fn workers(world: &World, hosting: &World) -> Result<()> {
    let metadata = json!({"name": "worker-config-default-1.36", "namespace": "kube-system"});
    apply(&hosting.admin, &[json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata})]).await?;
    for (kind, name) in [("Machine", "machines"), ("MachinePool", "machinepools")] {
        let mut spec = json!({
            "clusterName": "hcp", "version": VERSION, "infrastructureRef": reference("infrastructure", "Cloud", name),
            "bootstrap": {"configRef": reference("bootstrap", "K0sWorkerConfig", name)},
        });
        if kind == "MachinePool" {
            spec = json!({"clusterName": "hcp", "replicas": 2, "template": {"spec": spec}});
        }
        let owner = json!({"metadata": {"labels": {"cluster.x-k8s.io/cluster-name": "hcp"}}, "spec": spec});
        put(world, &format!("cluster.x-k8s.io/v1beta2 {kind}"), name, owner).await?;
        let all = snapshot::read(&world.admin, &[("apis/cluster.x-k8s.io/v1beta2", name)]).await?;
        let config = owned_by("hcp", all.values().next().unwrap(), &json!({"args": ["--labels=a=b"]}));
        put(world, "bootstrap.cluster.x-k8s.io/v1beta2 K0sWorkerConfig", name, as_deployed(config)).await?;
    }
    Ok(())
}

pub fn reference(provider: &str, kind: &str, name: &str) -> Value {
    json!({"apiGroup": format!("{provider}.cluster.x-k8s.io"), "kind": kind, "name": name})
}

fn owned_by(cluster: &str, owner: &Value, spec: &Value) -> Value {
    json!({"metadata": {"ownerReferences": as_owner(owner), "labels": {"cluster.x-k8s.io/cluster-name": cluster}}, "spec": spec})
}

async fn put(world: &World, version_and_kind: &str, name: &str, mut object: Value) -> Result<()> {
    let (version, kind) = version_and_kind.split_once(' ').unwrap();
    (object["apiVersion"], object["kind"]) = (version.into(), kind.into());
    (object["metadata"]["name"], object["metadata"]["namespace"]) = (name.into(), world.namespace().into());
    apply(&world.admin, &[object]).await
}
