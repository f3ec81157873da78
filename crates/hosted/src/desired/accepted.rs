//! The last valid spec.
//!
//! An invalid field must not end the maintenance of a running cluster: its certificates would expire, and members of
//! etcd that are lost would not be replaced. So a spec is recorded once the API server has accepted the objects that
//! follow from it, and while the user's spec has errors, the recorded one is followed. The record is a Secret, because
//! the spec may contain the address of a database with its password.

use api::HostedControlPlaneSpec;
use k0s::sorted;
use k8s_openapi::api::core::v1::Secret;
use kube::api::DynamicObject;
use serde_json::json;

use super::Desired;
use crate::observed::Observed;
use crate::observed::facts::{Object, SecretFact, data_digest};
use crate::resources::secrets;

const KEY: &str = "spec.json";

/// The Secret with the record.
pub fn record_of(observed: &Observed) -> Option<&Object<SecretFact>> {
    observed.secret(&observed.names().accepted_spec())
}

/// Whether the current spec is the recorded one.
pub fn is_recorded(observed: &Observed) -> bool {
    record_of(observed).is_some_and(|record| record.fact.digest == digest(&observed.spec))
}

/// Whether pods exist for the recorded spec, and the user's has taken its place.
pub fn is_changing(observed: &Observed) -> bool {
    observed.control_plane.is_some()
        && observed.followed.is_current()
        && record_of(observed).is_some()
        && !is_recorded(observed)
}

/// Digest of the data of a record of this spec.
pub fn digest(spec: &HostedControlPlaneSpec) -> String {
    data_digest([(KEY, text(spec).as_bytes())].into_iter())
}

/// The Secret that records a spec.
pub fn record(desired: &Desired<'_>) -> DynamicObject {
    secrets::record(desired, &desired.names.accepted_spec(), KEY, text(desired.spec))
}

/// The spec in such a Secret.
pub fn read(secret: &Secret) -> Option<HostedControlPlaneSpec> {
    let text = str::from_utf8(&secret.data.as_ref()?.get(KEY)?.0).ok()?;
    if api::is_too_large_to_decode(text) {
        return None;
    }
    serde_json::from_str(text).ok()
}

fn text(spec: &HostedControlPlaneSpec) -> String {
    sorted(&json!(HostedControlPlaneSpec { hibernate: None, ..spec.clone() })).to_string()
}
