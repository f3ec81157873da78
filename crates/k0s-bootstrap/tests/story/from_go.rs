//! Workers of a hosted cluster behind an ingress, which the Go implementation has created.

use anyhow::Result;
use k8s_openapi::api::apps::v1::DaemonSet;
use k8s_openapi::api::core::v1::Secret;
use kube::Api;
use kube::api::DeleteParams;
use serde_json::json;
use takeover::args::MARK;
use testbed::control_plane::apply;

use crate::world::{World, secret, text, until};

const NAMESPACE: &str = "of-go";

#[tokio::test]
async fn t23_t27_existing_data_stays_and_new_data_has_shell_arguments_and_the_certificate_of_the_proxy()
-> Result<()> {
    let world = World::new().await?;
    Box::pin(as_go_leaves_it(&world)).await?;
    let secrets = Api::<Secret>::namespaced(world.client.clone(), NAMESPACE);
    let (before, tokens) = (secrets.get("w1").await?, world.tokens().await?);
    let process = World::start(world.client.clone(), NAMESPACE);
    world.reason(NAMESPACE, "DataSecretAvailable", "Available").await?;
    assert_eq!((secrets.get("w1").await?, world.tokens().await?), (before, tokens));

    let new_data = async || {
        secrets.delete("w1", &DeleteParams::default()).await?;
        let found = until(async || Ok(secrets.get_opt("w1").await?)).await?;
        let setup = bootstrap_data::from_json(text(&found, "setup").as_bytes())?;
        let files =
            setup.files.iter().map(|file| format!("{}: {}\n", file.path, file.content.expose_str().unwrap()));
        anyhow::Ok(files.collect::<String>())
    };
    let data = new_data().await?;
    for part in [
        " --labels=os=$(uname) --debug ",
        "/etc/haproxy/certs/server.pem: CERTIFICATE\nKEY",
        "/etc/haproxy/certs/ca.crt: -----BEGIN",
        "chown 99 ",
    ] {
        assert!(data.contains(part), "{part} is not in {data}");
    }

    process.stop().await;
    world.patch(NAMESPACE, "Cluster", "c1", json!({"metadata": {"annotations": {MARK: "false"}}})).await?;
    let proxies = Api::<DaemonSet>::namespaced(world.workload_client.clone(), "default");
    proxies.delete("k0smotron-haproxy", &DeleteParams::background()).await?;
    let process = World::start(world.client.clone(), NAMESPACE);
    let data = new_data().await?;
    assert!(data.contains("'--labels=os=$(uname) --debug'") && !data.contains("haproxy"), "{data}");
    process.stop().await;
    Ok(())
}

async fn as_go_leaves_it(world: &World) -> Result<()> {
    world.complete(NAMESPACE).await?;
    world.worker(NAMESPACE, json!({"args": ["--labels=os=$(uname) --debug"]})).await?;
    world
        .patch(
            NAMESPACE,
            "Cluster",
            "c1",
            json!({"spec": {"controlPlaneRef": {"kind": "K0smotronControlPlane"}}}),
        )
        .await?;
    let uid = world.get(NAMESPACE, "K0sWorkerConfig", "w1").await?.unwrap().metadata.uid;
    for (name, uid) in [("w0", Some("other".to_owned())), ("w1", uid)] {
        let mut data = secret(NAMESPACE, name, "value", "#cloud-config\nruncmd: [k0s install worker]\n");
        data["metadata"]["ownerReferences"] = json!([{
            "apiVersion": "bootstrap.cluster.x-k8s.io/v1beta2", "kind": "K0sWorkerConfig", "name": name, "uid": uid,
            "controller": true,
        }]);
        world.apply(&[data]).await?;
    }
    let mut pair = secret(NAMESPACE, "c1-ingress-haproxy", "tls.crt", "CERTIFICATE");
    pair["stringData"]["tls.key"] = "KEY".into();
    world.apply(&[pair]).await?;
    let labels = json!({"app": "k0smotron-haproxy"});
    let proxy = json!({
        "apiVersion": "apps/v1", "kind": "DaemonSet", "metadata": {"name": "k0smotron-haproxy", "namespace": "default"},
        "spec": {"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": {
            "containers": [{"name": "haproxy", "image": "haproxy"}],
            "volumes": [{"name": "certs", "hostPath": {"path": "/etc/haproxy/certs"}}],
        }}},
    });
    apply(&world.workload_client, &[proxy]).await
}
