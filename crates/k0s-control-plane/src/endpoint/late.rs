//! An endpoint that was corrected after the first controller was created, but before the cluster had answered (I-40).
//! No kubeconfig records that as a move, so the controller's own configuration has to tell.

use membership::JoinRecord;

use crate::desired::config::external_address;
use crate::endpoint;
use crate::observed::annotations::CREATED_FROM;
use crate::observed::{Desired, Observed, OwnMachine};
use crate::rollout::up_to_date;
use crate::tunnel::kubeconfigs;

/// What a Machine was set up for, if that is not the present endpoint.
fn set_up_for<'a>(observed: &Observed, machine: &'a OwnMachine) -> Option<&'a str> {
    // One from the present sources would only be followed by another like it.
    if machine.annotation(CREATED_FROM)? == up_to_date::created_from(observed) || machine.object.is_deleting()
    {
        return None;
    }
    let (is, desired) = (machine.k0s_config()?, Desired::of_existing(observed, machine)?.config);
    let own = observed.object.spec.k0s_config_spec.cluster_config().ok()?;
    if let Some(address) = external_address(is).filter(|_| external_address(&own).is_none())
        && let Some(present) = external_address(&desired)
        && is.api_port() == desired.api_port()
    {
        return (address != present).then_some(address);
    }
    let host = observed.cluster.as_ref()?.endpoint()?.host.trim_matches(['[', ']']);
    let sans =
        is.get("api.sans").and_then(|it| it.as_array()).into_iter().flatten().filter_map(|it| it.as_str());
    let mut names = sans.chain(external_address(is)).map(endpoint::host_of);
    names.all(|it| it != endpoint::host_of(host)).then_some("another endpoint")
}

/// Why a first controller is outdated. One that may have started is not: users could have reached it at the former
/// endpoint, and stored something there.
pub fn change(observed: &Observed, machine: &OwnMachine) -> Option<String> {
    let is_idle = !observed.is_founded() && !machine.can_join() && machine.record() == JoinRecord::None;
    is_idle
        .then(|| set_up_for(observed, machine))?
        .map(|_| "the endpoint of the Cluster has changed".to_owned())
}

/// What users read about a controller that stays.
pub fn advice(observed: &Observed) -> Option<String> {
    let (machine, former) = observed.machines.iter().find_map(|it| Some((it, set_up_for(observed, it)?)))?;
    let present = observed.cluster.as_ref()?.endpoint()?;
    let is_first =
        !observed.is_founded() && observed.machines.iter().filter(|it| !it.object.is_deleting()).count() == 1;
    let remedy = if is_first {
        "delete the Machine to have it replaced, which discards any data on it"
    } else if !observed.is_founded()
        || endpoint::former(observed).is_some()
        || kubeconfigs::is_or_was_way(observed)
    {
        // Lost records, a move and a tunnel each have their own advice.
        return None;
    } else if observed.storage() == membership::Storage::Local
        || endpoint::held_by(observed, machine) == Some(endpoint::host_of(&present.host))
    {
        "the Machine cannot be replaced while the cluster runs, so create the Cluster again, from a \
         Snapshot if you need its data"
    } else {
        "replace it by setting spec.rollout.after, and then replace the workers"
    };
    Some(format!(
        "Machine {} was set up for {former} and still uses that address, but the endpoint is now {present}; {remedy}",
        machine.name()
    ))
}
