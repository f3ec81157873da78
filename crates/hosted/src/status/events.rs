//! Events: one for each change, none while nothing changes (H-43).

use api::reasons::cluster::{
    available, certificates_available, config_applied, control_plane_exposed, control_plane_functional,
    control_plane_scaling, control_plane_up_to_date, etcd_healthy, events as event,
    kubeconfig_secret_available, nodes_available, reconciled, resilient, restoring, secrets_encrypted,
    storage_available,
};
use cluster_api::Reason;
use reconcile::{Condition, ConditionStatus, Effect, Event, PublishWhen};

use crate::observed::facts::{Object, StatefulSetFact};
use crate::observed::go_template;
use crate::resources::template::Template;
use crate::situation::Situation;

/// Events that repeat a condition when it changes. While a cluster is being created some conditions are not true yet,
/// which needs no warning.
pub fn of_conditions(conditions: &[Condition]) -> Vec<Event> {
    /// Reasons that mean that something has failed or that a user must act.
    const WARNINGS: [Reason; 41] = [
        secrets_encrypted::KEYS_UNUSABLE,
        secrets_encrypted::REWRITE_FAILED,
        nodes_available::NODE_DOWN,
        nodes_available::MOST_NODES_DOWN,
        nodes_available::VOLUME_STRANDED,
        storage_available::ALMOST_FULL,
        storage_available::FULL,
        resilient::VOLUMES_DELETED,
        resilient::NODE_ADDRESS,
        resilient::ADDRESS_NEEDED,
        resilient::DRAIN_BLOCKED,
        resilient::QUORUM_IN_ONE_PLACE,
        control_plane_exposed::NODE_NOT_READY,
        control_plane_up_to_date::PENDING_CHANGE,
        reconciled::DATA_MISSING,
        certificates_available::CA_LOST,
        certificates_available::SIGNING_KEY_MISSING,
        certificates_available::INVALID_CERTIFICATE_REF,
        certificates_available::NOT_OURS,
        kubeconfig_secret_available::NOT_OURS,
        config_applied::WORKLOAD_CLUSTER_UNREACHABLE,
        config_applied::REJECTED,
        control_plane_exposed::NODE_PORT_TAKEN,
        control_plane_exposed::NO_READY_NODE,
        control_plane_exposed::ROUTE_NOT_ACCEPTED,
        control_plane_exposed::TLS_NOT_PASSED_THROUGH,
        control_plane_up_to_date::ROLLOUT_STALLED,
        control_plane_up_to_date::UPGRADE_BLOCKED,
        control_plane_up_to_date::SNAPSHOT_FAILED,
        etcd_healthy::QUORUM_LOST,
        etcd_healthy::MEMBERSHIP_UNKNOWN,
        etcd_healthy::MEMBER_NOT_READY,
        reconciled::INVALID_SPEC,
        reconciled::INVALID_PATCH,
        reconciled::HOST_TAKEN,
        reconciled::GATEWAY_API_MISSING,
        reconciled::DATA_SOURCE_MISSING,
        reconciled::VOLUMES_OF_FORMER_CLUSTER,
        reconciled::EXPANSION_NOT_ALLOWED,
        reconciled::POD_REFUSED,
        reconciled::APPLY_FAILED,
    ];
    /// Conditions whose message repeats that of another one.
    const SUMMARIES: [&str; 2] = [available::TYPE, control_plane_scaling::TYPE];
    let warns = |condition: &&Condition| {
        WARNINGS.iter().any(|reason| condition.reason == *reason) || health::is_warning(condition)
    };
    let is_repeated = |it: &Condition| {
        SUMMARIES.contains(&it.type_)
            || (it.type_ == etcd_healthy::TYPE && it.reason == reconciled::POD_REFUSED)
    };
    let warnings = conditions.iter().filter(|condition| !is_repeated(condition)).filter(warns);
    let available =
        conditions.iter().filter(|condition| condition.type_ == available::TYPE).filter(|condition| {
            condition.status == ConditionStatus::True
                || condition.reason == control_plane_functional::HIBERNATED
        });
    warnings
        .map(|condition| Event::of(condition, true))
        .chain(available.map(|condition| Event::of(condition, false)))
        .chain(conditions.iter().filter(|condition| condition.type_ == restoring::TYPE).map(|condition| {
            let problems =
                [restoring::REFUSED, restoring::RESTORE_FAILED, restoring::WAITING_FOR_VOLUME_DELETION];
            Event::of(condition, problems.iter().any(|reason| condition.reason == *reason))
        }))
        .collect()
}

/// The event for objects that were deleted because nothing needs them any more (H-8). Disruptive plans have their own
/// events.
pub fn of_pruned<'a, Action: 'a>(
    effects: impl Iterator<Item = &'a Effect<Action>>,
    disruptive: bool,
) -> Option<Event> {
    let deleted = |effect: &Effect<Action>| match effect {
        Effect::Delete { what, .. } => Some(format!("{} {}", what.resource.kind, what.name)),
        _ => None,
    };
    let deleted: Vec<_> = effects.filter_map(deleted).collect();
    (!disruptive && !deleted.is_empty()).then(|| {
        Event::normal(event::PRUNED, format!("deleted, because not needed any more: {}", deleted.join(", ")))
    })
}

/// The first event of a cluster.
pub fn created() -> Event {
    Event::normal(event::CREATED, "the objects of the control plane are being created")
}

/// Events about what changes in this reconcile.
pub fn of_changes(situation: &Situation<'_>, conditions: &[Condition]) -> Vec<Event> {
    let observed = situation.observed;
    let mut events = Vec::new();
    if !observed.has_finalizer {
        events.push(created());
    }
    if let (Some(known), Some(endpoint)) = (&observed.status.external_address, situation.endpoint())
        && *known != endpoint.host
        && situation.template.as_ref().is_none_or(|template| template.is_new)
    {
        let message = format!(
            "the address of the API changes from {known} to {}; workers use the old one until they join again",
            endpoint.host
        );
        // Nobody has asked for a move from one node to another.
        let warning =
            endpoint.node.is_some() && observed.status.endpoint.as_ref().is_some_and(|it| it.node.is_some());
        events.push(Event { warning, ..Event::normal(event::ENDPOINT_CHANGED, message) });
    }
    let rolls_out = |set: &Option<Object<StatefulSetFact>>, template: &Option<Template>| {
        set.is_some() && template.as_ref().is_some_and(|template| template.is_new)
    };
    if rolls_out(&observed.control_plane, &situation.template) {
        events.push(Event::normal(event::ROLLOUT_STARTED, "control plane pods restart one at a time"));
    }
    if rolls_out(&observed.etcd, &situation.etcd_template) {
        let message = "etcd pods restart one at a time, the leader last";
        events.push(Event::normal(event::ROLLOUT_STARTED, message));
    }
    let due = situation.certificates.due.iter().map(|certificate| certificate.secret(&situation.desired));
    for name in due.filter(|name| observed.secret(name).is_some()) {
        let message = format!("the certificate in Secret {name} is renewed");
        events.push(Event::normal(event::CERTIFICATE_RENEWED, message));
    }
    // These conditions stay true. Their message announces something, and is reported whenever it changes.
    let announcement = |type_: &'static str, warning, reason: Reason| {
        let condition = conditions.iter().find(|condition| is_true(condition, type_))?;
        let message = Some(condition.message.clone()).filter(|message| !message.is_empty())?;
        let publish = PublishWhen::MessageChanged(type_);
        Some(Event { warning, publish, ..Event::normal(reason, message) })
    };
    if situation.certificates.expiring.is_some() {
        events.extend(announcement(certificates_available::TYPE, true, event::CA_EXPIRING));
    }
    events.extend(announcement(control_plane_up_to_date::TYPE, false, event::CERTIFICATE_RESTART_DUE));
    let up_to_date = conditions
        .iter()
        .any(|condition| condition.reason == control_plane_up_to_date::ALL_REPLICAS_UP_TO_DATE);
    if up_to_date && observed.status.version.is_some() && !observed.sets().all(go_template::is_in) {
        let publish = PublishWhen::ConditionChanged(control_plane_up_to_date::TYPE);
        let finished = Event::normal(event::ROLLOUT_FINISHED, "all replicas are up to date");
        events.push(Event { publish, ..finished });
    }
    events
}

fn is_true(condition: &Condition, type_: &str) -> bool {
    condition.type_ == type_ && condition.status == ConditionStatus::True
}
