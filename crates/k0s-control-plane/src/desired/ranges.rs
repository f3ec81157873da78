//! A running cluster keeps its ranges (K0S-31). Addresses inside them get a warning (K0S-32), and so do ranges that
//! cannot work (K0S-40) or are not used (K0S-41).

use api::reasons::k0s_control_plane::events;
use api::records::KEPT_RANGES;
use cluster_api::ValidationError;
use k0s::Ranges;
use kube::ResourceExt;
use reconcile::{Effect, Event};
use serde_json::json;

use super::refused;
use crate::action::Action;
use crate::observed::{Observed, OwnMachine, patch};
use crate::rollout::up_to_date;

/// The ranges of the controllers. Their configs come first, because only these have the second address family.
pub fn running(observed: &Observed) -> Option<Ranges> {
    let recorded = observed.object.annotations().get(KEPT_RANGES).filter(|_| observed.is_initialized());
    let fixed = || {
        serde_json::from_value(observed.voters().find_map(refused::fixed_of)?.get("network")?.clone()).ok()
    };
    let configured = observed.voters().find_map(|it| Some(it.k0s_config()?.ranges()));
    configured.or_else(|| serde_json::from_str(recorded?).ok()).or_else(fixed)
}

pub fn kept(observed: &Observed) -> Option<&Ranges> {
    observed.desired.as_ref()?.kept_ranges.as_ref()
}

/// The first controller of a restore needs the ranges when no Machine is left to tell them.
pub fn record(observed: &Observed) -> Option<Effect<Action>> {
    let desired = observed.desired.as_ref()?.kept_ranges.as_ref().map(|it| json!(it).to_string());
    (observed.object.annotations().get(KEPT_RANGES) != desired.as_ref())
        .then(|| patch::record(observed, &json!({ KEPT_RANGES: desired })))
}

pub fn warnings(observed: &Observed) -> Vec<Event> {
    let Some(desired) = &observed.desired else { return Vec::new() };
    let ranges = running(observed).unwrap_or_else(|| desired.config.ranges());
    let endpoint =
        observed.cluster.as_ref().and_then(|it| ranges.overlap("the endpoint", &it.endpoint()?.host));
    // Some providers also list the addresses that the pod network gives to a host.
    let hosts = observed
        .machines
        .iter()
        .filter_map(|it| ranges.overlap(&format!("Machine {}", it.name()), &it.peer_address()?.to_string()));
    let network = observed.cluster.as_ref().and_then(|it| it.spec.cluster_network.as_ref());
    let unused =
        network.filter(|_| kept(observed).is_none()).and_then(|it| desired.config.ranges().unused(it));
    let overlaps = endpoint.into_iter().chain(hosts).map(|why| Event::warning(events::ADDRESS_IN_RANGE, why));
    overlaps.chain(unused.map(|why| Event::warning(events::RANGE_NOT_USED, why))).collect()
}

/// What shows only together with the network of the Cluster. Without dynamic configuration, a controller has only the
/// node mask in its own file.
pub fn problems(observed: &Observed) -> Vec<ValidationError> {
    let Some(desired) = &observed.desired else { return Vec::new() };
    let words = observed.object.spec.k0s_config_spec.words();
    let files =
        observed.joined().filter(|_| !up_to_date::is_dynamic(observed)).filter_map(OwnMachine::k0s_config);
    let mask = [&desired.config]
        .into_iter()
        .chain(files)
        .find_map(|it| it.node_range_problem(&desired.version, &words, true));
    let all = mask.into_iter().chain(desired.config.unused_second_family());
    all.map(|it| ValidationError::new(format!("spec.k0sConfigSpec.k0s.{}", it.path), "", it.why)).collect()
}
