//! The last valid spec.
//!
//! An invalid field must not end the maintenance of a running cluster: its certificates would expire, and members of
//! etcd that are lost would not be replaced. So a spec is recorded once the API server has accepted the objects that
//! follow from it, and while the user's spec has errors, the recorded one is followed. The record is a Secret, because
//! the spec may contain the address of a database with its password.

use std::collections::BTreeMap;

use api::HostedControlPlaneSpec;
use api::defaults::{Backend, MOST_MEMBERS};
use cluster_api::{Validate as _, ValidationError};
use jiff::Timestamp;
use k0s::sorted;
use k8s_openapi::ByteString;
use k8s_openapi::api::core::v1::Secret;
use kube::api::DynamicObject;
use serde_json::json;

use super::validation;
use crate::cluster::model::facts::{SecretFact, Seen, SetFact, data_digest};
use crate::cluster::model::labels::Component;
use crate::cluster::model::observed::{FollowedSpec, Observed};
use crate::cluster::model::wanted::Wanted;

const KEY: &str = "spec.json";

/// Follows the recorded spec instead of the one with these errors.
pub fn follow(seen: &mut Observed, accepted: HostedControlPlaneSpec, errors: Vec<ValidationError>) {
    fall_back(seen, accepted, errors, None);
}

/// The same, until the user's spec is tried again.
pub fn fall_back(
    seen: &mut Observed,
    accepted: HostedControlPlaneSpec,
    errors: Vec<ValidationError>,
    retry: Option<Timestamp>,
) {
    let live = |set: &Option<Seen<SetFact>>| set.as_ref().map_or(0, |set| set.fact.replicas);
    let (replicas, members) = (live(&seen.control_plane), live(&seen.etcd));
    let has_other_source = seen.spec.kine_source() != accepted.kine_source();
    // An error in the spec by itself neither wakes a cluster nor keeps it asleep.
    seen.spec = HostedControlPlaneSpec { hibernate: seen.spec.hibernate, ..accepted };
    seen.followed = FollowedSpec::LastValid { errors, retry, has_other_source };
    // The record may be older than the last change of the size, and an error in the spec must not remove replicas.
    let recorded = seen.spec.clone();
    let wanted = recorded.etcd_replicas();
    if replicas > recorded.effective_replicas() + i32::from(recorded.surges()) {
        seen.spec.replicas = Some(replicas);
    }
    if recorded.backend() == Backend::Members && (members > wanted || seen.spec.etcd_replicas() != wanted) {
        let etcd = seen.spec.storage.get_or_insert_default().etcd.get_or_insert_default();
        // While etcd grows, the number of its pods may be even, which a spec must not ask for.
        etcd.replicas = Some((members.max(wanted) | 1).min(MOST_MEMBERS));
    }
    // No user has written this spec, so it has not been validated yet.
    if !seen.spec.errors().is_empty() || validation::wanted(seen).is_err() {
        seen.spec = recorded;
    }
}

/// Sets the address and the ports of the API to those of the recorded spec. The rest of `service` does not matter to
/// pods.
pub fn keep_address(spec: &mut HostedControlPlaneSpec, recorded: HostedControlPlaneSpec) {
    let same_type = spec.service_type() == recorded.service_type();
    spec.external_address = recorded.external_address;
    (spec.ingress, spec.gateway) = (recorded.ingress, recorded.gateway);
    let Some(service) = spec.service.as_mut().filter(|_| same_type) else {
        spec.service = recorded.service;
        return;
    };
    let recorded = recorded.service.unwrap_or_default();
    service.api_port = recorded.api_port;
    service.konnectivity_port = recorded.konnectivity_port;
    service.port_allocation = recorded.port_allocation;
    service.ip_families = recorded.ip_families;
    service.ip_family_policy = recorded.ip_family_policy;
}

/// The Secret with the record.
pub fn record_of(seen: &Observed) -> Option<&Seen<SecretFact>> {
    seen.secret(&seen.names().accepted_spec())
}

/// Whether the current spec is the recorded one.
pub fn is_recorded(seen: &Observed) -> bool {
    record_of(seen).is_some_and(|record| record.fact.digest == digest(&seen.spec))
}

/// Whether pods exist for the recorded spec, and the user's has taken its place.
pub fn is_changing(seen: &Observed) -> bool {
    seen.control_plane.is_some()
        && seen.followed.is_current()
        && record_of(seen).is_some()
        && !is_recorded(seen)
}

/// Digest of the data of a record of this spec.
pub fn digest(spec: &HostedControlPlaneSpec) -> String {
    data_digest([(KEY, text(spec).as_bytes())].into_iter())
}

/// The Secret that records a spec.
pub fn record(wanted: &Wanted<'_>) -> DynamicObject {
    let data = json!({KEY: ByteString(text(wanted.spec).into_bytes())});
    let body = json!({"type": "Opaque", "data": data});
    wanted.origin.secret(&wanted.names.accepted_spec(), Component::ControlPlane, BTreeMap::new(), body)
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
