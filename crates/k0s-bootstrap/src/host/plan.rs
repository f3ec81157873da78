//! What follows from the step: effects, status and events.

use std::time::Duration;

use api::ConfigStatus;
use api::defaults::HostSpec;
use api::reasons::worker_config::events;
use reconcile::{Condition, Effect, Event, Plan, Requeue};

use super::act::Action;
use super::decide::{HostStep, Wait};
use super::observe::HostFacts;
use super::parts::Parts;
use super::setup::CUSTOM;
use super::{Spec, secret, size, status};

/// When a missing CA or missing content is looked for again: Secrets without the label of a Cluster are not watched,
/// and neither are ConfigMaps.
pub const CONTENT_RETRY: Duration = Duration::from_secs(15);
/// When a workload cluster that does not answer is asked again.
const WORKLOAD_CLUSTER_RETRY: Duration = Duration::from_secs(15);
/// When a workload cluster that does not answer is asked again for a controller. A new cluster often misses its first
/// request, and all further joins wait meanwhile.
const CONTROLLER_RETRY: Duration = Duration::from_secs(5);
/// When the plan is made again after a token was to be extended or removed, in case that this failed. The first attempt
/// is half an hour before the token expires.
const TOKEN_RETRY: Duration = Duration::from_mins(1);
/// Further events would repeat the same remedy.
const MOST_WARNINGS: usize = 5;

pub type HostPlan<How> = Plan<ConfigStatus, Action<How>>;

pub fn plan<S: Spec, How>(facts: &HostFacts<S>, step: HostStep) -> HostPlan<How> {
    match step {
        HostStep::Leave => Plan::nothing("Leave", "the config is being deleted"),
        HostStep::Ownerless => {
            Plan::nothing("Wait", "waiting for a Machine or MachinePool to own this config")
        }
        HostStep::Settled { requeue } => Plan {
            effects: Vec::from_iter(take_back(facts)),
            requeue,
            ..report(facts, "Settled", status::available(facts))
        },
        HostStep::Joined => report(facts, "Joined", status::joined::<S>()),
        HostStep::Occupied => warn(facts, "Occupied", status::occupied(facts)),
        HostStep::Reject(errors) => warn(facts, "Reject", status::invalid(&errors)),
        HostStep::Wait(wait) => {
            let requeue = retry::<S>(&wait);
            Plan { requeue, ..report(facts, "Wait", status::waiting(wait)) }
        }
        HostStep::ExtendToken => Plan {
            effects: vec![Effect::Act(Action::ExtendToken)],
            requeue: Requeue::In(TOKEN_RETRY),
            ..report(facts, "ExtendToken", status::available(facts))
        },
        HostStep::RemoveToken => Plan {
            effects: vec![Effect::Act(Action::RemoveToken)],
            requeue: Requeue::In(TOKEN_RETRY),
            events: vec![Event::normal(
                events::JOIN_TOKEN_REMOVED,
                format!("{}, so its join token is removed", why_no_token(facts)),
            )],
            ..report(facts, "RemoveToken", status::available(facts))
        },
    }
}

/// Without its owner, the Secret would outlive the config, and `clusterctl move` would leave it behind (K-38).
fn take_back<S: Spec, A>(facts: &HostFacts<S>) -> Option<Effect<A>> {
    let meta = facts.data.as_ref()?.to_take_back.as_ref()?;
    reconcile::take_back(secret::id(facts), meta, &secret::as_owner(&facts.config))
}

fn why_no_token<S: Spec>(facts: &HostFacts<S>) -> &'static str {
    if facts.owner.as_ref().is_some_and(|owner| owner.joined) {
        S::JOINED
    } else {
        "the Machine is being deleted"
    }
}

/// The plan that makes the data.
pub fn make_data<S: Spec, How>(facts: &HostFacts<S>, how: How) -> HostPlan<How> {
    // Objects that come from a template have had their warning at admission where nobody reads it.
    let ignored = facts.config.spec.common().ignored_field("spec");
    let ignored = ignored.map_or_default(|field| format!("; {field}"));
    let message = format!("the bootstrap data is in Secret {}{ignored}", facts.config.name);
    let unexpanded =
        facts.config.spec.common().unexpanded("spec").into_iter().filter(|_| !facts.shell_expansion);
    let warnings = unexpanded.take(MOST_WARNINGS).map(|why| Event::warning(events::NOT_EXPANDED, why));
    let drop_ins = facts.config.spec.common().drop_in_advice("spec");
    let drop_ins = drop_ins.map(|advice| Event::warning(events::OLD_DROP_IN, advice));
    let parts = facts.owner.as_ref().and_then(|owner| Parts::of(facts, owner).ok());
    let words = parts.map_or_default(|it| it.words);
    let refused = [
        (events::LABEL_REFUSED, HostSpec::label_advice("spec", S::ROLE, &words)),
        (events::ARGUMENT_REFUSED, HostSpec::argument_advice("spec", S::ROLE, &words)),
    ];
    let refused = refused.into_iter().flat_map(|(reason, all)| {
        all.into_iter().take(MOST_WARNINGS).map(move |why| Event::warning(reason, why))
    });
    let user_data = facts.user_data_flaw.as_ref().map(|flaw| {
        let why = format!("{CUSTOM}: {flaw}, so the host cannot apply this cloud-config; correct it, and replace the Machine");
        Event::warning(events::USER_DATA_INVALID, why)
    });
    let warnings =
        warnings.chain(super::node_address::warning(facts)).chain(drop_ins).chain(refused).chain(user_data);
    Plan {
        effects: vec![Effect::Act(Action::MakeData(how))],
        events: [Event::normal(events::DATA_SECRET_CREATED, message)].into_iter().chain(warnings).collect(),
        ..report(facts, "MakeData", status::generating(facts))
    }
}

/// When to look again if nothing that is watched changes.
fn retry<S: Spec>(wait: &Wait) -> Requeue {
    match wait {
        Wait::Cluster(_) | Wait::Infrastructure | Wait::Endpoint => Requeue::OnChange,
        Wait::Content(_) | Wait::LessContent(_) | Wait::AdaptedJinja(_) => Requeue::In(CONTENT_RETRY),
        Wait::WorkloadCluster(_) if S::ROLE == k0s::Role::Controller => Requeue::In(CONTROLLER_RETRY),
        Wait::WorkloadCluster(_) => Requeue::In(WORKLOAD_CLUSTER_RETRY),
    }
}

/// A plan that reports whether the bootstrap data exists.
pub fn report<S: Spec, How>(facts: &HostFacts<S>, step: &'static str, data: Condition) -> HostPlan<How> {
    let too_large = size::warning(facts).filter(|it| it.message == data.message);
    let changed_endpoint = status::changed_endpoint(facts).map(|it| Event::of(&it, true));
    Plan {
        status: Some(status::status(facts, &data)),
        conditions: status::conditions(facts, &data),
        events: changed_endpoint.into_iter().chain(too_large).collect(),
        ..Plan::nothing(step, data.message)
    }
}

/// Like `report`, with a warning event.
fn warn<S: Spec, How>(facts: &HostFacts<S>, step: &'static str, data: Condition) -> HostPlan<How> {
    Plan { events: vec![Event::of(&data, true)], ..report(facts, step, data) }
}
