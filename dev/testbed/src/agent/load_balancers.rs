//! Assigns an address to each Service of type LoadBalancer. kube-proxy forwards its traffic.

use std::collections::BTreeSet;

use anyhow::{Context, Result};
use k8s_openapi::api::core::v1::Service;
use kube::api::{ListParams, Patch, PatchParams};
use kube::{Api, Client, ResourceExt as _};
use serde_json::json;

use super::react::each;
use crate::cluster::network::{LOAD_BALANCER_PREFIX_V6, LOAD_BALANCER_SUBNET};

pub async fn assign(client: Client) -> Result<()> {
    each(Api::all(client.clone()), async |service| address(&client, &service).await).await
}

async fn address(client: &Client, service: &Service) -> Result<()> {
    let spec = service.spec.as_ref().context("a Service without spec")?;
    // A Service with a class belongs to another implementation.
    if spec.type_.as_deref() != Some("LoadBalancer")
        || spec.load_balancer_class.is_some()
        || assigned(service).is_some()
    {
        return Ok(());
    }
    let all: Api<Service> = Api::all(client.clone());
    let taken: BTreeSet<String> =
        all.list(&ListParams::default()).await?.iter().filter_map(assigned).collect();
    let base = LOAD_BALANCER_SUBNET.trim_end_matches("0/24");
    let free = || (1..255).map(|last| format!("{base}{last}")).find(|address| !taken.contains(address));
    let desired = spec.load_balancer_ip.clone().filter(|ip| ip.starts_with(base) && !taken.contains(ip));
    let address = desired.or_else(free).context("all load balancer addresses are taken")?;
    let namespace = service.namespace().context("a Service without namespace")?;
    let api: Api<Service> = Api::namespaced(client.clone(), &namespace);
    let mut addresses = vec![json!({"ip": address})];
    if spec.ip_families.iter().flatten().any(|family| family == "IPv6") {
        addresses.push(json!({"ip": address.replace(base, LOAD_BALANCER_PREFIX_V6)}));
    }
    let patch = json!({"status": {"loadBalancer": {"ingress": addresses}}});
    api.patch_status(&service.name_any(), &PatchParams::default(), &Patch::Merge(patch)).await?;
    Ok(())
}

fn assigned(service: &Service) -> Option<String> {
    service.status.as_ref()?.load_balancer.as_ref()?.ingress.as_ref()?.first()?.ip.clone()
}
