//! What a Cluster must know that takes over a control plane. It comes without the status of its predecessor, and admission
//! has not compared the two specs.

use api::hosted::HostedEndpoint;
use serde::{Deserialize, Serialize};

use super::root_owner::root_owner;
use crate::observed::Observed;

/// Annotation of the root owner: a [`Handover`] as JSON.
pub const ANNOTATION: &str = "k0smotron.io/handover";

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Handover {
    endpoint: HostedEndpoint,
    former_external_addresses: Vec<String>,
    /// Without pods, as in a hibernation, only these two prevent a downgrade.
    version: Option<String>,
    highest_version: Option<String>,
    storage: String,
    /// The endpoints of an external etcd, of which one must stay.
    etcd_endpoints: Vec<String>,
}

/// The value of [`ANNOTATION`], once the address of the API is known.
pub fn text(observed: &Observed) -> Option<String> {
    let status = &observed.status;
    let handover = Handover {
        endpoint: status.endpoint.clone()?,
        former_external_addresses: status.former_external_addresses.clone(),
        version: status.version.clone(),
        highest_version: status.highest_version.clone(),
        storage: storage(observed),
        etcd_endpoints: etcd_endpoints(observed).to_vec(),
    };
    serde_json::to_string(&handover).ok()
}

/// Fills the status from the record.
pub fn inherit(observed: &mut Observed) {
    let Some(handover) = recorded(observed) else { return };
    let status = &mut observed.status;
    status.external_address = Some(handover.endpoint.host.clone());
    status.endpoint = Some(handover.endpoint);
    status.former_external_addresses = handover.former_external_addresses;
    (status.version, status.highest_version) = (handover.version, handover.highest_version);
}

/// The storage that the control plane has, if pods with this spec would not find the data.
pub fn other_storage(observed: &Observed) -> Option<String> {
    let Handover { storage: recorded, etcd_endpoints: urls, .. } = recorded(observed)?;
    let is_elsewhere = !urls.is_empty() && urls.iter().all(|url| !etcd_endpoints(observed).contains(url));
    if is_elsewhere {
        return Some(format!("{recorded} at {}", urls.join(", ")));
    }
    (recorded != storage(observed)).then_some(recorded)
}

fn etcd_endpoints(observed: &Observed) -> &[String] {
    observed.spec.etcd().and_then(|etcd| etcd.external.as_ref()).map_or(&[], |external| &external.endpoints)
}

fn recorded(observed: &Observed) -> Option<Handover> {
    serde_json::from_str(root_owner(observed)?.annotation(ANNOTATION)?).ok()
}

fn storage(observed @ Observed { metadata, spec, .. }: &Observed) -> String {
    observed.storage().identity(&metadata.namespace, &metadata.name, spec.effective_replicas())
}
