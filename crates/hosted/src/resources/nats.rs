//! NATS in the control plane pods: kine runs it as an embedded server.

use api::defaults::{MOST_MEMBERS, NATS_PORT};
use hosted_storage::{Source, Storage};
use jiff::Timestamp;
use kube::api::DynamicObject;
use pki::{Ca, CaKind, KeyKind};
use serde_json::Value;

use super::control_plane::sized_claim;
use super::{secrets, service};
use crate::desired::Desired;
use crate::observed::labels::Component;

/// The name of the claim template.
pub(crate) const CLAIM: &str = "nats-data";
/// Where the volume of NATS is mounted.
pub(crate) const DATA: &str = "/nats-data";
/// Where the configuration and the certificate are mounted.
pub(crate) const FILES: &str = "/run/k0smotron/nats";

/// JetStream keeps at most so many copies.
const MOST_COPIES: i32 = 5;

/// The data source of kine.
pub(crate) fn data_source(desired: &Desired<'_>) -> String {
    let embedded = format!("nats://?serverConfig={FILES}/nats.conf");
    match desired.spec.effective_replicas().min(MOST_COPIES) {
        1 => embedded,
        // k0s elects a leader among its controllers only if it finds `noEmbed`. kine reads no options of a second address.
        copies => format!("{embedded}&replicas={copies},nats://unused?&noEmbed"),
    }
}

/// The configuration of the server. A write is on the disk before it is acknowledged, as with etcd. Without a limit for
/// files, NATS derives one from the space that is free at its start, and a half-full volume would exceed that.
pub(crate) fn config(desired: &Desired<'_>) -> String {
    let own = format!(
        "server_name: $HOSTNAME
host: 127.0.0.1
max_payload: 4MB
jetstream {{ store_dir: {DATA:?}, sync_interval: always, max_file_store: 1TB }}
"
    );
    let (set, domain, replicas) =
        (desired.names.control_plane(), domain(desired), desired.spec.effective_replicas().min(MOST_MEMBERS));
    if replicas == 1 {
        return own;
    }
    let routes: Value =
        (0..replicas).map(|ordinal| format!("nats://{set}-{ordinal}.{domain}:{NATS_PORT}")).collect();
    format!(
        r#"{own}cluster {{
  name: {set:?}
  port: {NATS_PORT}
  routes: {routes}
  tls {{ ca_file: "{FILES}/ca.crt", cert_file: "{FILES}/tls.crt", key_file: "{FILES}/tls.key", verify: true }}
}}
"#
    )
}

fn domain(desired: &Desired<'_>) -> String {
    format!("{}.{}.svc", desired.names.nats_peers(), desired.metadata.namespace)
}

/// The name of the Secret with the certificate of the replicas, if the spec has several.
pub fn secret_name(spec: &api::HostedControlPlaneSpec, cluster: &str) -> Option<String> {
    (Storage::of(spec, &Source::None).runs_nats() && spec.effective_replicas() > 1)
        .then(|| format!("{cluster}-nats"))
}

/// A new such Secret. Its CA signs nothing else, so only the replicas can connect to each other.
pub(crate) fn secret(desired: &Desired<'_>, name: &str, now: Timestamp) -> anyhow::Result<DynamicObject> {
    let ca = pki::generate_ca(CaKind::Nats, KeyKind::EcdsaP256, now)?;
    let pair = Ca::from_pair(&ca)?.issue(&pki::nats_peer(&domain(desired)), now)?;
    Ok(secrets::pair_with_ca(desired, name, &pair, ca.certificate.as_bytes()))
}

/// The headless Service: replicas must find each other before they are Ready.
pub(crate) fn service(desired: &Desired<'_>) -> DynamicObject {
    let body = service::headless(&desired.metadata.control_plane_selector(), &[("cluster", NATS_PORT)]);
    desired.metadata.object(("v1", "Service"), &desired.names.nats_peers(), Component::Nats, body)
}

/// The claim template.
pub(crate) fn claim(desired: &Desired<'_>) -> Value {
    sized_claim(CLAIM, desired.spec.nats_volume())
}
