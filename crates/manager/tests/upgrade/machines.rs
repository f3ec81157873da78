//! Control planes on the hosts of a pool. Each is `cp` of Cluster `c` in a namespace of its own.

use std::collections::BTreeMap;

use anyhow::Result;
use k8s_openapi::api::core::v1::Secret;
use kube::api::{Api, Patch, PatchParams};
use serde_json::{Value, json};
use testbed::ControlPlaneOnly;
use testbed::faults::Relay;

use crate::actor::{Actor, Held, State};
use crate::bed::{as_deployed, ca_of, forward};
use crate::hosted::{VERSION, reference};
use crate::managers::Release;
use crate::objects::{Objects, as_owner};
use crate::world::World;

/// The control plane's endpoint has port 443, and its controllers have no kubelet.
pub async fn in_a_topology(world: &World) -> Result<Actor> {
    let metadata =
        json!({"labels": {"topology.cluster.x-k8s.io/owned": "", "cluster.x-k8s.io/cluster-name": "c"}});
    let cluster = json!({"metadata": metadata, "spec": {
        "topology": {"classRef": {"name": "class"}, "version": VERSION}, "clusterNetwork": {"apiServerPort": 443},
    }});
    // With this, any difference in the generated configuration replaces the Machine.
    let rollout = json!({"includeNodeLocalConfig": true});
    let spec = json!({"k0sConfigSpec": {}, "machineTemplate": {"metadata": metadata}, "rollout": rollout});
    create(world, &world.server, ("topology", 443), cluster, json!({"metadata": metadata, "spec": spec}))
        .await
}

pub async fn with_a_tunnel(world: &World, workload: &ControlPlaneOnly, release: &Release) -> Result<Actor> {
    let config = json!({
        "args": ["--enable-worker"], "tunneling": {"enabled": true, "serverAddress": "127.0.0.1"},
        "files": [{"path": "/etc/motd", "content": "hello"}], "k0s": {"spec": {"network": {"provider": "calico"}}},
    });
    let mut control_plane = as_deployed(json!({"spec": {"k0sConfigSpec": config}}));
    release.secure(&mut control_plane["spec"]);
    create(world, workload, ("tunnel", 6443), as_deployed(json!({})), control_plane).await
}

async fn create(
    world: &World,
    workload: &ControlPlaneOnly,
    (namespace, port): (&str, u16),
    mut cluster: Value,
    mut control_plane: Value,
) -> Result<Actor> {
    let objects = Objects {
        client: world.admin.clone(),
        workload: workload.client().await?,
        namespace: namespace.into(),
    };
    let balancer = Relay::to(&workload.url()).await?;
    forward(port, format!("127.0.0.1:{}", balancer.port())).await?;
    objects.apply("Namespace", namespace, json!({})).await?;
    objects.apply("Secret", "c-ca", ca_of(workload)?).await?;
    for number in 1..=3 {
        // The port tells the hosts of the two pools apart.
        let host =
            json!({"address": format!("192.0.2.{number}"), "port": port, "sshKeyRef": {"name": "ssh"}});
        let host = json!({"spec": {"pool": "pool", "machine": host}});
        let host = if namespace == "tunnel" { as_deployed(host) } else { host };
        objects.apply("PooledRemoteMachine", &format!("host-{number}"), host).await?;
    }
    objects
        .apply("RemoteMachineTemplate", "hosts", json!({"spec": {"template": {"spec": {"pool": "pool"}}}}))
        .await?;

    cluster["spec"]["controlPlaneEndpoint"] = json!({"host": "127.0.0.1", "port": port});
    cluster["spec"]["controlPlaneRef"] = reference("controlplane", "K0sControlPlane", "cp");
    let cluster = objects.apply("Cluster", "c", cluster).await?;
    objects
        .apply("Cluster", "c", json!({"status": {"initialization": {"infrastructureProvisioned": true}}}))
        .await?;
    control_plane["metadata"]["ownerReferences"] = as_owner(&cluster);
    control_plane["metadata"]["labels"]["cluster.x-k8s.io/cluster-name"] = json!("c");
    let spec = &mut control_plane["spec"];
    (spec["replicas"], spec["version"]) = (json!(1), json!(VERSION));
    spec["machineTemplate"]["spec"]["infrastructureRef"] =
        reference("infrastructure", "RemoteMachineTemplate", "hosts");
    objects.apply("K0sControlPlane", "cp", control_plane).await?;
    Ok(Actor {
        objects,
        balancer,
        hosts: Vec::new(),
        held: Held::default(),
        teardown: false,
        hurries: true,
        extremes: (0, 0),
        leases: BTreeMap::new(),
    })
}

/// A controller joins only when the real providers have made its bootstrap data and reserved its host.
pub async fn act(actor: &mut Actor) -> Result<()> {
    actor.held.joins = true;
    if let Some(host) = actor.hosts.iter().find(|it| it.state == State::Joining) {
        let Objects { client, namespace, .. } = &actor.objects;
        let data = Api::<Secret>::namespaced(client.clone(), namespace).get_opt(&host.machine).await?;
        let remote = actor.objects.get("RemoteMachine", &host.machine).await?;
        if let Some(address) = data.and(remote["spec"]["address"].as_str()) {
            let id = format!("remote-machine://{address}:{}", remote["spec"]["port"]);
            actor.objects.patch("RemoteMachine", &host.machine, json!({"spec": {"providerID": id}})).await?;
            let status =
                Patch::Merge(json!({"status": {"addresses": [{"type": "InternalIP", "address": address}]}}));
            let machines = Api::<cluster_api::Machine>::namespaced(client.clone(), namespace);
            machines.patch_status(&host.machine, &PatchParams::default(), &status).await?;
            actor.held.joins = false;
        }
    }
    actor.act().await
}
