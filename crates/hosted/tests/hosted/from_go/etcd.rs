//! Real members of etcd in pods of Go's shape.

use anyhow::Result;
use api::HostedCluster;
use k8s_openapi::api::core::v1::Pod;
use kube::api::ListParams;
use serde_json::json;
use takeover_fixtures::GoCluster;

use super::{assert_kept, has_layout, is_at_rest, state};
use crate::etcds::Etcds;
use crate::killed_manager::{Killed, KilledManager};
use crate::members::{etcd_is, members};
use crate::world::World;

/// Starts one of three members without our record.
const SCRIPT: &str = r#"cd /var/lib/k0s/pki/etcd
for n in 0 1 2; do all="${all:+$all,}$PEERS-$n=https://$PEERS-$n.$PEERS:2380"; done
exec etcd --name="$POD_NAME" --data-dir=/var/lib/k0s/etcd --initial-cluster="$all" \
  --listen-peer-urls=https://0.0.0.0:2380 --initial-advertise-peer-urls="https://$POD_NAME.$PEERS:2380" \
  --listen-client-urls=https://0.0.0.0:2379 --advertise-client-urls="https://$POD_NAME.$PEERS:2379" \
  --trusted-ca-file=ca.crt --cert-file=server.crt --key-file=server.key \
  --peer-trusted-ca-file=ca.crt --peer-cert-file=peer.crt --peer-key-file=peer.key
"#;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow; run sudo hack/test long"]
async fn long_run_t6_surplus_members_stay_through_the_conversion_until_a_user_sets_their_number() -> Result<()>
{
    let world = &World::new().await?;
    let spec = json!({"storage": {"etcd": {"scaleDownDelaySeconds": 0}}});
    GoCluster::new(world.namespace(), "one", spec).etcd_members(3).send(&world.admin).await?;
    // The argument belongs to another field manager, and would reach etcd if the conversion left it.
    let container = json!({"name": "etcd", "command": ["sh", "-c", SCRIPT], "args": ["of-go"]});
    let patch = json!({"spec": {"template": {"spec": {"containers": [container]}}}});
    world.kubectl(&["patch", "statefulset", "kmc-one-etcd", "-p", &patch.to_string()])?;
    world.kubectl(&["wait", "statefulset/kmc-one-etcd", "--for=jsonpath={.status.observedGeneration}=2"])?;
    world.kubectl(&["delete", "pods", "-l", "component=etcd", "--wait=false"])?;
    let mut etcds = Etcds::of(world, "one")?;
    etcds.until("Go's members run", || is_at_rest(world)).await?;
    etcds.ctl("kmc-one-etcd-0", &["put", "a", "before"]).await?;
    let before = state(world)?;

    let _manager = KilledManager::start(world.managers.clone(), Killed::AfterWrite(1));
    let has = async |size: usize| -> Result<bool> {
        let cluster: HostedCluster = world.clusters().get("one").await?;
        Ok(members(&cluster) == size && etcd_is(&cluster, "AllMembersHealthy") && has_layout("go")(&cluster))
    };
    etcds.until("three members are recorded", || has(3)).await?;
    assert_kept(world, &before)?;

    world.patch("one", json!({"spec": {"storage": {"etcd": {"args": ["--log-level warn"]}}}})).await?;
    for count in 1..=3 {
        let is_converted = || async move {
            let pods = world.api::<Pod>().list(&ListParams::default()).await?;
            Ok(pods.iter().filter(|pod| json!(pod.spec).to_string().contains("log-level")).count() >= count)
        };
        etcds.until("another one is converted", is_converted).await?;
    }
    etcds.until("they are converted", || has(3)).await?;
    let pods = world.kubectl(&["get", "pods", "-l", "component=etcd", "-o", "json"])?;
    assert!(pods.contains("log-level") && !pods.contains("of-go"), "{pods}");

    world.patch("one", json!({"spec": {"storage": {"etcd": {"replicas": 1}}}})).await?;
    etcds.until("one is left", || has(1)).await?;
    assert!(etcds.ctl("kmc-one-etcd-0", &["get", "a"]).await?.contains("before"));
    Ok(())
}
