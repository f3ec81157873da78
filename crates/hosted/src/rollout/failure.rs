//! Whether a new pod template is the reason why its pods do not start, so that the former one would cure that (H-25).

use api::quantity::is_less;
use jiff::{SignedDuration, Timestamp};
use k0s::quorum;
use serde_json::{Map, Value};

use crate::observed::Observed;
use crate::observed::facts::{Object, PodFact, list};
use crate::observed::quota::Shortage;
use crate::preflight::permits::StatefulSetRole;
use crate::resources::{owner_check, script};

/// The kubelet has tried three times to pull an image by then, and the scheduler has found a node if one is free.
pub const START_TIMEOUT: SignedDuration = SignedDuration::from_mins(1);
/// The scheduler's word for a node that is full.
pub const NO_ROOM: &str = "Insufficient";

/// A pod that fails where one of the `former` template would not, and how.
pub fn of(observed: &Observed, which: StatefulSetRole, former: &Value) -> Option<String> {
    let (set, pods) = (which.of(observed)?, which.pods(observed));
    let (former, present) = (&former["spec"], &set.fact.template()["spec"]);
    let is_placed_alike = placement(former) == placement(present);
    let has_grown = asks_for_more(former, present);
    // A pod that is ending still counts against a quota.
    let is_down = pods.iter().all(|pod| !pod.deleting && pod.fact.ready_since.is_none());
    let is_own_refusal = |why: &&str| has_grown || !is_placed_alike || Shortage::parse(why).is_none();
    if let Some(why) = observed.refusal_in(set).filter(|why| is_down && is_own_refusal(why)) {
        return Some(format!("the next pod of {} is refused: {why}", set.name));
    }
    let is_held_up = |pod: &Object<PodFact>| {
        let is_too_large = has_grown && pod.fact.is_unschedulable_for(NO_ROOM);
        observed.placement.stranded_since(pod).is_some()
            || (is_placed_alike && !is_too_large && pod.fact.is_unschedulable())
    };
    let size = usize::try_from(set.fact.replicas).unwrap_or_default();
    let lacks_peers =
        which == StatefulSetRole::Etcd && pods.iter().filter(|pod| !is_held_up(pod)).count() < quorum(size);
    let needs_etcd = which == StatefulSetRole::ControlPlane && observed.storage().runs_etcd();
    let displaces_etcd = needs_etcd && has_grown && etcd_lacks_room(observed);
    let pod = set.fact.updated(pods).find(|pod| {
        let is_late = deadline(observed, pods, pod).is_some_and(|at| at <= observed.now)
            && !(lacks_peers && (pod.fact.running_since.is_some() || pod.fact.has_failed_to_join()));
        let was_ready = |member: &Object<PodFact>| {
            member.fact.ready_since.is_some()
                && member.fact.ready_since <= pod.created.max(pod.fact.last_attempt)
        };
        ((pod.fact.has_crashed() && !pod.fact.has_failed_to_join()) || is_late)
            && pod.fact.ready_since.is_none()
            && !script::found_no_data(pod)
            && !owner_check::has_refused(pod)
            && !is_held_up(pod)
            && (!needs_etcd
                || pod.fact.lacks_image()
                || pod.fact.is_unschedulable()
                || (displaces_etcd && is_late)
                || observed.etcd_pods.iter().any(was_ready))
    })?;
    let otherwise =
        if displaces_etcd { "its requests leave no room for etcd" } else { "it is not Ready in time" };
    let why = pod.fact.last_failure.as_ref().map(|it| &*it.text).or(pod.fact.cause()).unwrap_or(otherwise);
    Some(format!("{} cannot start: {why}", pod.name))
}

/// When a pod that is not Ready has had its time. That begins when it and its peers have nodes that work.
pub fn deadline(observed: &Observed, peers: &[Object<PodFact>], pod: &Object<PodFact>) -> Option<Timestamp> {
    let progress = SignedDuration::from_secs(observed.spec.progress_deadline_seconds().into());
    let placed = |it: &Object<PodFact>| {
        it.fact.started.max(observed.placement.host(it).and_then(|host| host.ready_since))
    };
    let since = peers.iter().filter_map(placed).chain(pod.created).max()?;
    since.checked_add(if pod.fact.lacks_image() { START_TIMEOUT } else { progress }).ok()
}

/// A pod without its resources, and without what is known to matter to no scheduler.
fn placement(spec: &Value) -> Value {
    let is_local = |volume: &&Value| {
        ["secret", "configMap", "projected", "emptyDir"].iter().any(|kind| volume[kind].is_object())
    };
    let ports = list(&spec["containers"]).flat_map(|container| list(&container["ports"]));
    let mut rest = spec.clone();
    rest["containers"] = ports.filter(|port| port["hostPort"].is_number()).cloned().collect();
    rest["volumes"] = list(&spec["volumes"]).filter(|volume| !is_local(volume)).cloned().collect();
    rest
}

/// Whether a container may have a higher request or limit than before. A LimitRange can fill in any that is missing.
fn asks_for_more(former: &Value, present: &Value) -> bool {
    list(&present["containers"]).any(|new| {
        let Some(old) = list(&former["containers"]).find(|old| old["name"] == new["name"]) else {
            return true;
        };
        ["requests", "limits"].into_iter().any(|kind| {
            let [old, new] = [old, new].map(|container| &container["resources"][kind]);
            let mut names = [old, new].into_iter().filter_map(Value::as_object).flat_map(Map::keys);
            names.any(|name| {
                old[name].as_str().zip(new[name].as_str()).is_none_or(|(old, new)| is_less(old, new))
            })
        })
    })
}

fn etcd_lacks_room(observed: &Observed) -> bool {
    observed.etcd.as_ref().and_then(|etcd| Shortage::parse(observed.refusal_in(etcd)?)).is_some()
        || observed.etcd_pods.iter().any(|pod| pod.fact.is_unschedulable_for(NO_ROOM))
}
