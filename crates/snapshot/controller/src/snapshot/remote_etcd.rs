//! The etcd of controllers without kubelets, which a Job in the management cluster reads over the network (S-8).

use std::collections::BTreeSet;

use api::records::{ADDRESSES, JOINED_AT};
use api::{K0sConfigSpec, K0sControllerConfig};
use cluster_api::{ApiEndpoint, Machine, MachineAddress};
use jiff::{SignedDuration, Timestamp};
use kube::ResourceExt as _;
use pki::{Ca, CertificateTemplate, PemPair, PkiError};
use snapshot_format::Pair;
use snapshot_jobs::Source;

/// As long as the Job's URLs.
const LIFETIME: SignedDuration = SignedDuration::from_hours(2);

/// A controller's own config counts, because one from before the port was opened still has it closed.
pub fn source<'a>(
    spec: &K0sConfigSpec,
    controllers: impl Iterator<Item = &'a Machine>,
    configs: &[K0sControllerConfig],
) -> Result<Source, &'static str> {
    let mut addresses = BTreeSet::new();
    for machine in controllers.filter(|it| it.annotations().contains_key(JOINED_AT)) {
        let name = machine.spec.bootstrap.config_ref.as_ref().map(|it| &it.name);
        let config =
            configs.iter().find(|it| it.metadata.name.as_ref() == name).map_or(spec, |it| &it.spec.config);
        if let Some(port) = config.open_etcd_port() {
            addresses.extend(hosts(machine).map(|host| ApiEndpoint { host, port: port.into() }.to_string()));
        }
    }
    if addresses.is_empty() {
        return Err(
            "no controller that exposes its etcd port has joined; set spec.rollout.after to replace the \
             controllers that were created without that port",
        );
    }
    Ok(Source::RemoteEtcd { addresses: addresses.into_iter().collect() })
}

/// Only the Job can tell which of them it reaches. A bare host name rarely resolves, so it is the last resort.
fn hosts(machine: &Machine) -> impl Iterator<Item = String> {
    let mut all: Vec<MachineAddress> = match machine.addresses() {
        [] => machine
            .annotations()
            .get(ADDRESSES)
            .and_then(|it| serde_json::from_str(it).ok())
            .unwrap_or_default(),
        shown => shown.to_vec(),
    };
    if all.iter().any(|it| it.type_ != "Hostname") {
        all.retain(|it| it.type_ != "Hostname");
    }
    all.into_iter().map(|it| it.address.trim_matches(['[', ']']).to_owned())
}

/// The certificate of one Job.
pub fn client(ca: &Pair, now: Timestamp) -> Result<PemPair, PkiError> {
    let template = CertificateTemplate {
        common_name: "k0smotron-snapshot".to_owned(),
        not_after: Some(now + LIFETIME),
        ..pki::operator_etcd_client()
    };
    Ca::parse(ca.public.as_bytes(), Some(ca.private.expose().as_bytes()))?.issue(&template, now)
}
