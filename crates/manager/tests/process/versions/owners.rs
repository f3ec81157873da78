//! Managed fields of those who write in v1beta1. The API server drops them all if it cannot convert during a patch.

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::Result;
use api::kinds::Version::{V1Beta1, V1Beta2};
use kube::api::{Patch, PatchParams};
use manager::bundle::Bundle;
use serde_json::{Value, json};
use tokio::net::{TcpListener, TcpStream};

use super::{HANDLED, Installation, object};
use crate::bed::{Manager, eventually};

const FLUX: &str = "kustomize-controller";
const OWNERS: [&str; 3] = [FLUX, "argocd-controller", "kubectl-patch"];

pub async fn keep_their_fields_when_the_manager_is_killed(
    this: &Installation,
    manager: Manager,
) -> Result<Manager> {
    let (old, new) = (this.api("Cluster", V1Beta1, "default"), this.api("Cluster", V1Beta2, "default"));
    let apply = async |owner, spec: Value| {
        let mut manifest = object("Cluster", V1Beta1, "shared", &spec);
        manifest["metadata"]["labels"] = json!({reconcile::WATCH_FILTER_LABEL: HANDLED});
        old.patch("shared", &PatchParams::apply(owner), &Patch::Apply(manifest)).await
    };
    let spec = json!({"version": "v1.36.3+k0s.0", "kineDataSourceSecretName": "database"});
    let mut with_flags = spec.clone();
    with_flags["controllerPlaneFlags"] = json!(["--debug"]);
    apply(FLUX, with_flags).await?;
    apply(OWNERS[1], json!({"serviceAccount": "a"})).await?;
    let params = PatchParams { field_manager: Some(OWNERS[2].into()), ..PatchParams::default() };
    old.patch("shared", &params, &Patch::Merge(json!({"spec": {"externalAddress": "api.example.com"}})))
        .await?;
    let is_observed = || async {
        let found = new.get("shared").await?;
        Ok(found.data["status"]["observedGeneration"].as_i64() == found.metadata.generation)
    };
    eventually("the manager has written the status", is_observed).await?;

    // The next manager has a status to write, and its Service leads to it only some seconds after it is ready.
    let spoil = Patch::Merge(
        json!({"metadata": {"labels": {reconcile::WATCH_FILTER_LABEL: "next"}}, "spec": {"replicas": 2}}),
    );
    new.patch("shared", &PatchParams::default(), &spoil).await?;
    drop(manager);
    let reserved = testbed::Port::reserve()?;
    let port = reserved.number();
    let args = [&format!("--webhook-port={port}"), "--watch-filter=next"];
    let next = this.bed.manager("next", Bundle::ControlPlane, &args)?;
    next.until_ready().await?;
    tokio::time::sleep(Duration::from_secs(3)).await;
    let service = TcpListener::bind(("127.0.0.1", this.ports["control-plane"].number())).await?;
    let checks = async {
        eventually("the next manager has written the status", is_observed).await?;
        let entries = new.get("shared").await?.metadata.managed_fields.unwrap_or_default();
        let owners: BTreeSet<_> = entries.iter().filter_map(|entry| entry.manager.as_deref()).collect();
        assert!(owners.is_superset(&OWNERS.into()), "{owners:?}");
        old.patch(
            "shared",
            &PatchParams::apply(FLUX),
            &Patch::Apply(object("Cluster", V1Beta1, "shared", &spec)),
        )
        .await?;
        let left = new.get("shared").await?.data["spec"].take();
        assert_eq!((&left["controlPlaneFlags"], &left["serviceAccount"]), (&Value::Null, &json!("a")));
        Ok(())
    };
    tokio::select! {
        result = checks => result,
        failure = forward(service, port) => failure,
    }?;
    Ok(next)
}

async fn forward(service: TcpListener, port: u16) -> Result<()> {
    loop {
        let ((mut client, _), mut server) =
            (service.accept().await?, TcpStream::connect(("127.0.0.1", port)).await?);
        tokio::spawn(async move { tokio::io::copy_bidirectional(&mut client, &mut server).await });
    }
}
