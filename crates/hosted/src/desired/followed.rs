//! The three ways in which the followed spec can differ from the user's, in the order in which they apply.

use api::HostedControlPlaneSpec;
use api::defaults::{Backend, MOST_MEMBERS};
use cluster_api::{Validate as _, ValidationError};
use jiff::Timestamp;
use takeover::hosted;

use super::validation;
use crate::observed::facts::{Object, StatefulSetFact};
use crate::observed::{FollowedSpec, Observed};
use crate::rollout::surge;
use crate::takeover::recognition;

/// The spec without what Go has added, and its errors then. A spec with Go's manifests has never been valid for us, so a
/// copy of one gets the same treatment, and no digest of our own clusters changes.
pub fn without_go_additions(observed: &Observed) -> Option<(HostedControlPlaneSpec, Vec<ValidationError>)> {
    let metadata = &observed.metadata;
    if metadata.go.is_none()
        && !observed.spec.manifests.iter().any(|it| hosted::is_added_manifest(it, &metadata.name))
    {
        return None;
    }
    let cluster_ips = || observed.services.iter().flat_map(|service| &service.fact.cluster_ips);
    let mut spec = observed.spec.clone();
    hosted::remove_sans(&mut spec, |san| cluster_ips().any(|ip| ip == san));
    let mut spec = hosted::without_additions(&spec, &metadata.namespace, &metadata.name);
    let outside_spec =
        observed.errors.iter().filter(|error| !error.path.starts_with("spec.")).cloned().collect();
    let errors = ValidationError::merge(hosted::errors(&spec), outside_spec);
    let members = (recognition::members(observed) | 1).min(MOST_MEMBERS);
    if spec.backend() == Backend::Members && members > spec.etcd_replicas() {
        spec.storage.get_or_insert_default().etcd.get_or_insert_default().replicas.get_or_insert(members);
    }
    Some((spec, errors))
}

/// The recorded spec, in place of the one with these errors.
pub fn last_valid(
    observed: &Observed,
    recorded: HostedControlPlaneSpec,
    errors: Vec<ValidationError>,
    retry: Option<Timestamp>,
) -> (HostedControlPlaneSpec, FollowedSpec) {
    let live = |set: &Option<Object<StatefulSetFact>>| set.as_ref().map_or(0, |set| set.fact.replicas);
    let (replicas, members) = (live(&observed.control_plane), live(&observed.etcd));
    let has_other_source = observed.spec.kine_source() != recorded.kine_source();
    let followed = FollowedSpec::LastValid { errors, retry, has_other_source };
    // An error in the spec by itself neither wakes a cluster nor keeps it asleep.
    let recorded = HostedControlPlaneSpec { hibernate: observed.spec.hibernate, ..recorded };
    // The record may be older than the last change of the size, and an error in the spec must not remove replicas.
    let (mut spec, desired) = (recorded.clone(), recorded.etcd_replicas());
    if replicas > recorded.effective_replicas() + i32::from(recorded.surges() || surge::checks(observed)) {
        spec.replicas = Some(replicas);
    }
    if recorded.backend() == Backend::Members && (members > desired || spec.etcd_replicas() != desired) {
        let etcd = spec.storage.get_or_insert_default().etcd.get_or_insert_default();
        // While etcd grows, the number of its pods may be even, which a spec must not ask for.
        etcd.replicas = Some((members.max(desired) | 1).min(MOST_MEMBERS));
    }
    // No user has written this spec, so it has not been validated yet.
    let resized = Observed { spec, followed, ..observed.clone() };
    let is_valid = resized.spec.errors().is_empty() && validation::desired(&resized).is_ok();
    (if is_valid { resized.spec } else { recorded }, resized.followed)
}

/// A spec with the address and the ports of the recorded one. The rest of `service` does not matter to pods.
pub fn with_address_of(
    spec: &HostedControlPlaneSpec,
    recorded: HostedControlPlaneSpec,
) -> HostedControlPlaneSpec {
    let same_type = spec.service_type() == recorded.service_type();
    let mut spec = spec.clone();
    spec.external_address = recorded.external_address;
    (spec.ingress, spec.gateway) = (recorded.ingress, recorded.gateway);
    let Some(service) = spec.service.as_mut().filter(|_| same_type) else {
        return HostedControlPlaneSpec { service: recorded.service, ..spec };
    };
    let recorded = recorded.service.unwrap_or_default();
    service.api_port = recorded.api_port;
    service.konnectivity_port = recorded.konnectivity_port;
    service.port_allocation = recorded.port_allocation;
    service.ip_families = recorded.ip_families;
    service.ip_family_policy = recorded.ip_family_policy;
    spec
}

/// Follows the recorded address in place of the user's.
pub fn hold_address(observed: &mut Observed, recorded: HostedControlPlaneSpec) {
    let asked = inputs_of_address(&observed.spec);
    observed.spec = with_address_of(&observed.spec, recorded);
    observed.holds_address = asked != inputs_of_address(&observed.spec);
}

fn inputs_of_address(spec: &HostedControlPlaneSpec) -> serde_json::Value {
    let routes = spec.routing().map(|it| (it.api_host, it.konnectivity_host, it.port));
    serde_json::json!([
        spec.pinned_address(),
        routes,
        spec.service_type(),
        spec.api_port(),
        spec.konnectivity_port()
    ])
}
