//! Objects of the shape that the Go implementation gives a control plane with a tunnel, sent by its field managers.

use anyhow::Result;
use cluster_api::names::{ANNOTATION_CONTROL_PLANE_HOOK, SECRET_TYPE};
use kube::api::{Patch, PatchParams};
use serde_json::{Value, json};
use testbed::ControlPlaneOnly;
use testbed::certificates::Pair;

use crate::objects::{Objects, as_owner};
use crate::world::{KIND, World};

pub const VERSION: &str = "v1.36.3+k0s.0";
pub const RECORD: &str = "k0s.controlplane.cluster.x-k8s.io/k0s-config";

async fn send(objects: &Objects, manager: &str, kind: &str, name: &str, mut body: Value) -> Result<()> {
    let (api, version) = objects.api(kind);
    k0s::merge(&mut body, json!({"apiVersion": version, "kind": kind, "metadata": {"name": name}}));
    api.patch(name, &PatchParams::apply(manager), &Patch::Apply(&body)).await?;
    Ok(())
}

/// Two controllers, one from 1.10 and one from 2.1. The world's load balancer plays the tunnel, and the Cluster gets
/// this port as its endpoint.
pub async fn create(server: &ControlPlaneOnly, world: &mut World<'_>, endpoint: u16) -> Result<()> {
    let (objects, tunnel) = (world.objects.clone(), world.actor.balancer.port());
    let dynamic = json!({"konnectivity": {"agentPort": 8200}});
    let mut spec = json!({
        "args": ["--enable-worker"], "k0s": {"spec": dynamic},
        "tunneling": {"enabled": true, "tunnelingNodePort": tunnel},
    });
    spec["k0s"]["spec"]["api"]["port"] = endpoint.into();
    world.edit(json!({ "k0sConfigSpec": spec })).await?;
    let id = json!({"k0sproject.io/cluster-id": "kube-system:1"});
    let cluster =
        json!({"metadata": {"annotations": id}, "spec": {"controlPlaneEndpoint": {"port": endpoint}}});
    objects.patch("Cluster", "c", cluster).await?;
    let owners = as_owner(&objects.get(KIND, "cp").await?);
    secrets(server, &objects, &owners, [("c", endpoint), ("c-tunneled", tunnel)]).await?;
    tunnel_server(&objects, &owners).await?;

    objects.apply("ClusterConfig", "k0s", json!({"spec": {"telemetry": {"enabled": false}}})).await?;
    let as_go = PatchParams { field_manager: Some("k0smotron".into()), ..PatchParams::default() };
    // The second field was in an earlier spec, and Go never removes one.
    for fields in [dynamic, json!({"konnectivity": {"adminPort": 8201}})] {
        objects.api("ClusterConfig").0.patch("k0s", &as_go, &Patch::Merge(json!({ "spec": fields }))).await?;
    }

    spec["tunneling"]["serverAddress"] = "127.0.0.1".into();
    spec["k0s"]["spec"]["api"] =
        json!({"externalAddress": "127.0.0.1", "port": endpoint, "sans": ["127.0.0.1"]});
    for name in ["cp-0", "cp-x7k2p"] {
        spec["k0s"]["spec"]["storage"] = json!({"etcd": {"extraArgs": {"name": name}}});
        machine(&objects, &owners, name, &spec).await?;
        // One step provisions the host, and the next one lets it join.
        Box::pin(world.actor.act()).await?;
        Box::pin(world.actor.act()).await?;
        spec["provisioner"] = json!({"type": "cloud-config", "platform": "linux"});
    }
    Ok(())
}

async fn secrets(
    server: &ControlPlaneOnly,
    objects: &Objects,
    owners: &Value,
    ports: [(&str, u16); 2],
) -> Result<()> {
    let secret = async |name: &str, owners: &Value, data: Value| {
        let metadata = json!({"labels": {"cluster.x-k8s.io/cluster-name": "c"}, "ownerReferences": owners});
        send(
            objects,
            "manager",
            "Secret",
            name,
            json!({"metadata": metadata, "type": SECRET_TYPE, "stringData": data}),
        )
        .await
    };
    let pair = Pair::read(&server.dir().join("pki"), "ca")?;
    for name in ["c-etcd", "c-proxy", "c-sa"] {
        secret(name, owners, json!({"tls.crt": pair.certificate, "tls.key": pair.key})).await?;
    }
    secret("c-frp-token", owners, json!({"value": "token"})).await?;
    let ca = pki::Ca::parse(pair.certificate.as_bytes(), Some(pair.key.as_bytes()))?;
    let uid = objects.get("Cluster", "c").await?["metadata"]["uid"].take();
    let cluster =
        json!([{"apiVersion": "cluster.x-k8s.io/v1beta1", "kind": "Cluster", "name": "c", "uid": uid}]);
    for (name, port) in ports {
        let kubeconfig = pki::ClientKubeconfig {
            cluster: "c".into(),
            user: "c-admin".into(),
            server: format!("https://127.0.0.1:{port}"),
            proxy_url: None,
            server_name: None,
            certificate: pki::cluster_admin("kubernetes-admin", &["system:masters".to_owned()], 365),
        };
        let text = kubeconfig.issue(&ca, reconcile::clock::now())?;
        secret(&format!("{name}-kubeconfig"), &cluster, json!({"value": text.expose_str()})).await?;
    }
    Ok(())
}

async fn tunnel_server(objects: &Objects, owners: &Value) -> Result<()> {
    let labels = json!({"k0smotron_cluster": "cp", "app": "frps"});
    let pod =
        json!({"metadata": {"labels": labels}, "spec": {"containers": [{"name": "frps", "image": "frps"}]}});
    for (kind, spec) in [
        ("Deployment", json!({"selector": {"matchLabels": labels}, "template": pod})),
        (
            "Service",
            json!({"selector": labels, "ports": [{"name": "api", "port": 7000}, {"name": "tunnel", "port": 6443}]}),
        ),
    ] {
        send(
            objects,
            "k0s-bootstrap",
            kind,
            "cp-frps",
            json!({"metadata": {"ownerReferences": owners}, "spec": spec}),
        )
        .await?;
    }
    Ok(())
}

async fn machine(objects: &Objects, owners: &Value, name: &str, spec: &Value) -> Result<()> {
    let labels = json!({
        "cluster.x-k8s.io/cluster-name": "c", "cluster.x-k8s.io/control-plane": "true",
        "cluster.x-k8s.io/control-plane-name": "cp", "k0smotron.io/control-plane-worker-enabled": "true",
    });
    let reference = |group: &str, kind: &str| json!({"apiGroup": format!("{group}.cluster.x-k8s.io"), "kind": kind, "name": name});
    let machine = json!({
        "clusterName": "c", "version": VERSION, "providerID": format!("remote-machine://{name}:22"),
        "bootstrap": {"configRef": reference("bootstrap", "K0sControllerConfig")},
        "infrastructureRef": reference("infrastructure", "RemoteMachine"),
    });
    let of_machine = json!({
        "ownerReferences": owners, "finalizers": ["machine.cluster.x-k8s.io"],
        "annotations": {ANNOTATION_CONTROL_PLANE_HOOK: "", RECORD: spec.to_string()},
    });
    for (kind, mut metadata, spec) in [
        (
            "RemoteMachine",
            json!({"annotations": {"cluster.x-k8s.io/cloned-from-name": "hosts"}}),
            &json!({"pool": "pool"}),
        ),
        ("K0sControllerConfig", json!({}), spec),
        ("Machine", of_machine, &machine),
    ] {
        metadata["labels"] = labels.clone();
        send(objects, "k0smotron", kind, name, json!({"metadata": metadata, "spec": spec})).await?;
    }
    Ok(())
}
