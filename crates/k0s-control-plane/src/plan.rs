//! What follows from the step: effects, status and events.

use api::K0sControlPlaneStatus;
use api::reasons::k0s_control_plane::{events, reconciled};
use api::records::{ADDRESSES, JOINED_AT, LEAVES_AT_SHUTDOWN, LEFT};
use cluster_api::names::{
    ANNOTATION_CONTROL_PLANE_HOOK as HOOK, ANNOTATION_REMEDIATION_IN_PROGRESS as REMEDIATION,
};
use cluster_api::{Machine, Reason};
use kube::ResourceExt;
use membership::{Facts, Members};
use reconcile::{Effect, Event, Guard, Plan, PublishWhen};
use serde_json::json;

use crate::action::Action;
use crate::certificates::{self, user_data};
use crate::decide::{Step, decide};
use crate::desired::{config, ranges};
use crate::endpoint::{self, health_paths};
use crate::etcd::outage;
use crate::observed::annotations::{
    self, CREATING, DANGLING, FAILED_DOMAINS, JOINING_SINCE, REPAIR_TO, RETRIED_JOIN, RETRY_JOIN,
    UNHEALTHY_SINCE,
};
use crate::observed::patch::{annotate, id, if_unchanged, record};
use crate::observed::{Observed, OwnMachine};
use crate::resources::{self, label};
use crate::restore::stored::Action::HandOver;
use crate::rollout::{content, in_place, machine_template, node_local, restarts, up_to_date, update_checks};
use crate::scaling::{copy, last_controller};
use crate::status::Report;
use crate::{adoption, messages, ownership, restore, snapshot_gate, takeover, tunnel, upkeep};

type OwnPlan = Plan<K0sControlPlaneStatus, Action>;

pub fn plan(observed: &Observed) -> OwnPlan {
    let facts = observed.facts();
    let step = decide(observed, &facts);
    let (reason, message) = messages::of_step(observed, &facts, &step);
    let name = if reason == reconciled::RECONCILED { "Settled" } else { reason.name };
    let mut plan = Plan::nothing(name, &message);
    plan.effects = match &step {
        Step::AddFinalizer => vec![Effect::AddFinalizer],
        Step::Adopt(machine) => vec![adopt(observed, machine)],
        Step::SetVersion(version) => vec![Effect::Patch {
            what: id(&*observed.object),
            guard: Guard::Version(observed.object.resource_version().unwrap_or_default()),
            patch: json!({ "spec": { "version": version } }),
        }],
        Step::RecordSize(size) => {
            vec![record(observed, &json!({ REPAIR_TO: size.map(|it| it.to_string()) }))]
        }
        Step::ForgetJoin(machine) => vec![annotate(machine, &json!({ JOINING_SINCE: null }))],
        Step::AvoidDomains(text) => vec![record(observed, &json!({ FAILED_DOMAINS: text }))],
        Step::RecordRestart => restarts::record(observed).unwrap_or_default(),
        Step::GenerateCas => Vec::from_iter(observed.keys.action.clone().map(Action::Keys).map(Effect::Act)),
        Step::WriteKeyring(change) => {
            plan.events.extend(crate::encryption::backup_warning(observed, *change));
            vec![Effect::Act(Action::WriteKeyring(*change))]
        }
        Step::Members(step) => {
            plan.events.extend(event(step).map(|reason| Event::normal(reason, &message)));
            plan.events.extend(update_checks::warnings(observed, step));
            plan.events.extend(
                snapshot_gate::missed(observed).filter(|_| *step == membership::Step::RemoveFinalizer),
            );
            effects(observed, &facts, step).unwrap_or_default()
        }
        Step::Adoption(step) => {
            plan.events.extend(adoption::events(observed, &facts, step));
            adoption::effects(observed, &facts, step)
        }
        Step::Restore(step) => restore::effects(observed, step),
        Step::TakeOver => takeover::effects(observed),
        Step::Wait(..) => Vec::new(),
    };
    if takeover::is_due(observed) {
        return before_take_over(plan, observed, &facts, reason);
    }
    // Records are decided on live reads too, because later steps rely on them.
    let harmless = matches!(step, Step::AddFinalizer | Step::Members(membership::Step::EndCreation));
    plan.disruptive = !plan.effects.is_empty() && !harmless;
    plan.independent = upkeep::effects(observed, &facts);
    if plan.effects.is_empty() && facts.replicas.is_some() && !facts.deleting && !observed.is_paused() {
        plan.effects = machine_template::effects(observed);
    }
    if plan.effects.is_empty() {
        plan.effects = ownership::effects(observed);
        // A deletion with `--cascade=orphan` removes owners too, and the cache may not show it yet.
        plan.disruptive = !plan.effects.is_empty();
    }
    if !plan.disruptive && !facts.deleting && !observed.is_paused() {
        plan.independent.extend(endpoint::marks(observed).into_iter().chain(ranges::record(observed)));
        plan.independent.extend(observed.joined().filter_map(pass_on_addresses));
        plan.independent.extend(observed.joined().filter_map(|it| certificates::record(observed, it)));
        plan.independent.extend(observed.machines.iter().filter_map(|it| content::record(observed, it)));
        plan.independent.extend(observed.machines.iter().filter_map(|it| node_local::record(observed, it)));
        plan.independent
            .extend(observed.machines.iter().flat_map(|it| last_controller::effects(observed, it)));
        plan.independent.extend(observed.machines.iter().filter_map(|it| restarts::forget(observed, it)));
        plan.independent.extend(update_checks::requests(observed));
        plan.independent.extend(snapshot_gate::use_up_skip(observed));
        add_encryption(&mut plan, observed, &facts);
        // After the addresses, which the bootstrap provider reads as soon as it sees this.
        plan.independent.extend(resources::hand_over_config(observed));
    }
    add_restore(&mut plan, observed, &facts);
    plan.events.extend(tunnel::route_event(observed));
    let warnings = label::warnings(observed)
        .chain(certificates::warning(observed))
        .chain(user_data::warning(observed))
        .chain(config::port_warning(observed))
        .chain(ranges::warnings(observed))
        .chain(config::doubts(observed))
        .chain(content::warnings(observed))
        .chain(health_paths::warning(observed));
    plan.events.extend(warnings.map(|warning| Event { publish: PublishWhen::New, ..warning }));
    plan.requeue = upkeep::next(observed, &facts).or_sooner(restore::next(observed)).or_sooner(plan.requeue);
    if let Some(wait) = snapshot_gate::due(observed, reason) {
        wait.add_to(&mut plan, observed.now);
    }

    let compared = up_to_date::compare(observed);
    let report = Report { observed, facts: &facts, members: Members::of(&facts), compared, reason, message };
    if !report.is_premature() {
        plan.status = Some(report.status());
        plan.conditions = report.conditions();
        plan.events.extend(report.events(&plan.conditions));
        // Their messages may differ between caches and live reads, which would hold up the step.
        if !plan.disruptive {
            plan.independent.extend(report.machine_conditions());
        }
    }
    plan
}

/// The take-over itself writes no status, because the cluster may answer only through a tunnel that is not in use yet.
fn before_take_over(mut plan: OwnPlan, observed: &Observed, facts: &Facts, reason: Reason) -> OwnPlan {
    plan.disruptive = !plan.effects.is_empty();
    if observed.take_over_blocker.is_some() {
        plan.requeue = reconcile::Requeue::In(std::time::Duration::from_mins(1));
    }
    if plan.disruptive {
        plan.events = takeover::events(observed);
    } else {
        let (compared, message) = (up_to_date::compare(observed), plan.message.clone());
        let report = Report { observed, facts, members: Members::of(facts), compared, reason, message };
        if !report.is_premature() {
            plan.status = Some(report.status());
            plan.conditions = report.conditions();
            plan.events = report.events(&plan.conditions);
        }
    }
    plan
}

fn add_encryption(plan: &mut OwnPlan, observed: &Observed, facts: &Facts) {
    let next = crate::encryption::next(observed, facts);
    plan.requeue = crate::encryption::requeue(observed, &next);
    plan.independent
        .extend(observed.machines.iter().filter_map(|it| crate::encryption::record(observed, it)));
    plan.independent.extend(crate::encryption::keep(observed));
    if let encryption::Next::Rewrite(pass, _) = next {
        plan.independent.push(Effect::Act(Action::RewriteSecrets(pass)));
    }
}

/// The steps of a restore that hold nothing up, so that a Job which cannot be created delays no repair.
fn add_restore(plan: &mut OwnPlan, observed: &Observed, facts: &Facts) {
    if facts.deleting || observed.is_paused() || observed.cluster.is_none() {
        return;
    }
    let step = restore::decide(observed, facts);
    if plan.effects.is_empty() && !step.holds(observed) {
        plan.effects = restore::effects(observed, &step);
    }
    if let restore::Step::End(Some(why)) = step {
        let message = format!("a file ending in .copy may be left beside the Snapshot's file: {why}");
        plan.events.push(Event::warning(events::TEMPORARY_COPY_LEFT, message));
    }
}

/// `None` if the step names something that was not observed, which the rules exclude.
fn effects(observed: &Observed, facts: &Facts, step: &membership::Step) -> Option<Vec<Effect<Action>>> {
    use membership::Step;
    let machine = |name: &str| observed.machine(name).map(|machine| &*machine.object);
    let now = observed.now.strftime("%FT%TZ").to_string();
    let recorded = observed.object.annotations();
    Some(match step {
        Step::Settled | Step::Wait(_) => Vec::new(),
        Step::Create(begun) => {
            let original = observed.original.as_ref().and_then(|it| it.as_ref().ok());
            let name = begun
                .clone()
                .unwrap_or_else(|| resources::new_name(original.map_or(observed, |it| &it.observed)));
            let all = match original {
                Some(original) => copy::objects(original, facts, &name),
                None => resources::of_machine(observed, facts, &name),
            };
            let generation = observed.object.metadata.generation.unwrap_or_default();
            let record = begun
                .is_none()
                .then(|| record(observed, &json!({ CREATING: format!("{name}@{generation}") })));
            let missing = all?.into_iter().filter(|object| {
                let kind = object.types.as_ref().map(|types| &types.kind);
                observed.parts.iter().all(|part| Some(&part.id.resource.kind) != kind)
            });
            let source = observed.awaits_founder().then_some(Action::Restore(HandOver));
            record.into_iter().chain(source.map(Effect::Act)).chain(missing.map(Effect::create)).collect()
        }
        Step::EndCreation => vec![record(observed, &json!({ CREATING: null, REMEDIATION: null }))],
        Step::EndRemediation => vec![record(observed, &json!({ REMEDIATION: null }))],
        Step::AbandonCreation(_) => {
            let parts = observed.parts.iter().filter(|part| part.ours && !part.deleting && !part.is_restored);
            let deletions = parts.map(|part| Effect::Delete { what: part.id.clone(), uid: part.uid.clone() });
            deletions.chain([record(observed, &json!({ CREATING: null }))]).collect()
        }
        Step::ReleaseInitLock => {
            let lock = observed.init_lock.clone()?;
            vec![Effect::Delete { what: lock.id, uid: lock.uid }]
        }
        Step::RecordJoining(name) => vec![annotate(machine(name)?, &json!({ JOINING_SINCE: now }))],
        Step::RecordJoined(name) => {
            let end =
                recorded.get(FAILED_DOMAINS).map(|_| record(observed, &json!({ FAILED_DOMAINS: null })));
            let joined = annotate(machine(name)?, &json!({ JOINED_AT: now, JOINING_SINCE: null }));
            end.into_iter().chain([joined]).collect()
        }
        Step::RecordLeft(name) => {
            let at_shutdown = (facts.storage == membership::Storage::EtcdWithoutMembers).then_some("true");
            vec![annotate(machine(name)?, &json!({ JOINED_AT: LEFT, LEAVES_AT_SHUTDOWN: at_shutdown }))]
        }
        Step::RecordDangling(name) => {
            let address = observed.machine(name)?.peer_address();
            let new = address.map_or_else(|| name.clone(), |address| format!("{name}={address}"));
            let all: Vec<_> = recorded.get(DANGLING).cloned().into_iter().chain([new]).collect();
            vec![record(observed, &json!({ DANGLING: all.join(",") }))]
        }
        Step::ClearDangling => {
            vec![record(observed, &json!({ DANGLING: null, RETRIED_JOIN: recorded.get(RETRY_JOIN) }))]
        }
        Step::RecordUnhealthy(name) => vec![annotate(machine(name)?, &json!({ UNHEALTHY_SINCE: now }))],
        Step::RecordHealthy(name) => vec![annotate(machine(name)?, &json!({ UNHEALTHY_SINCE: null }))],
        Step::RecordVersion(name) | Step::RecordDownload(name) => {
            let expiry = certificates::record(observed, observed.machine(name)?);
            expiry.into_iter().chain([record_version(observed, name)?]).collect()
        }
        Step::Delete(name) | Step::Replace(name) => vec![delete(machine(name)?)],
        Step::Remediate(name, retries) => {
            let text = annotations::remediation_text(name, &now, *retries);
            let is_new = annotations::remediated(recorded, REMEDIATION).as_ref() != Some(name);
            let record = is_new.then(|| record(observed, &json!({ REMEDIATION: text })));
            record.into_iter().chain([delete(machine(name)?)]).collect()
        }
        Step::RemoveMember(name) => vec![Effect::Act(Action::RemoveMember(name.clone()))],
        Step::RevokeToken(name) => vec![Effect::Act(Action::RevokeToken(name.clone()))],
        Step::RemoveStray(peer) => vec![Effect::Act(Action::RemoveStray(peer.clone()))],
        Step::Forget(name) => vec![Effect::Act(Action::Forget(name.clone()))],
        Step::StartUpdate(attempt) => vec![Effect::Act(Action::StartUpdate(*attempt))],
        Step::Restart(name, attempt) => vec![Effect::Act(Action::Restart(name.clone(), *attempt))],
        Step::RestartByLogin(name) => restarts::request(observed, name)?,
        Step::CancelUpdate => vec![Effect::Act(Action::CancelUpdate)],
        Step::AskToLeave(name) => vec![Effect::Act(Action::SetLeave(name.clone(), true))],
        Step::WithdrawLeave(name, _) => vec![Effect::Act(Action::SetLeave(name.clone(), false))],
        Step::SignalLeave(name) => vec![Effect::Act(Action::SignalLeave(name.clone()))],
        Step::DeleteControlNode(name) => vec![Effect::Act(Action::DeleteControlNode(name.clone()))],
        Step::DeleteLease(name) => vec![Effect::Act(Action::DeleteLease(name.clone()))],
        Step::CleanUp(name) => {
            let guard = Guard::Uid(machine(name)?.uid().unwrap_or_default());
            vec![Effect::Act(Action::CleanUp(name.clone())), outage::release(observed, machine(name)?, guard)]
        }
        Step::Release(name) => {
            // It may get its bootstrap data just now.
            let guard = Guard::Version(machine(name)?.resource_version().unwrap_or_default());
            vec![outage::release(observed, machine(name)?, guard)]
        }
        Step::DeleteAll => {
            let each = observed.machines.iter().flat_map(|machine| {
                let deletion = (!machine.object.is_deleting()).then(|| delete(&machine.object));
                [deletion, machine.has(HOOK).then(|| annotate(&machine.object, &json!({ HOOK: null })))]
            });
            // The policy knows Cluster API only by the usual name of its account.
            let unlabelled = observed.machines.iter().flat_map(|it| last_controller::effects(observed, it));
            crate::encryption::keep(observed).into_iter().chain(unlabelled).chain(each.flatten()).collect()
        }
        Step::RemoveFinalizer => {
            crate::encryption::deletion(observed).into_iter().chain([Effect::RemoveFinalizer]).collect()
        }
    })
}

fn event(step: &membership::Step) -> Option<Reason> {
    use membership::Step;
    match step {
        Step::Create(_) => Some(events::MACHINE_CREATED),
        Step::RecordJoined(_) => Some(events::MACHINE_JOINED),
        Step::Delete(_) | Step::Replace(_) | Step::Remediate(..) | Step::DeleteAll => {
            Some(events::MACHINE_DELETED)
        }
        Step::StartUpdate(_) => Some(events::UPDATE_STARTED),
        Step::Restart(..) | Step::RestartByLogin(_) => Some(events::RESTART_STARTED),
        Step::CancelUpdate => Some(events::UPDATE_CANCELLED),
        Step::RecordVersion(_) => Some(events::MACHINE_UPDATED),
        Step::AskToLeave(_) | Step::SignalLeave(_) | Step::RemoveMember(_) | Step::RemoveStray(_) => {
            Some(events::LEAVE_REQUESTED)
        }
        Step::WithdrawLeave(..) => Some(events::LEAVE_WITHDRAWN),
        Step::CleanUp(_) | Step::Release(_) => Some(events::MACHINE_RELEASED),
        _ => None,
    }
}

/// Version and download are one patch. With only the first, the Machine would be replaced for its URL.
fn record_version(observed: &Observed, name: &str) -> Option<Effect<Action>> {
    let (machine, found) =
        observed.machines.iter().zip(up_to_date::compare(observed)).find(|(it, _)| it.name() == name)?;
    let version = in_place::new_version(observed, machine).or_else(|| machine.version())?;
    let mut patch = json!({ "spec": { "version": version.to_string() } });
    if found.download {
        patch["metadata"]["annotations"] =
            resources::config_records(&observed.object.spec.k0s_config_spec).into_iter().collect();
    }
    Some(Effect::Patch {
        what: id(&*machine.object),
        guard: Guard::Uid(machine.object.uid().unwrap_or_default()),
        patch,
    })
}

/// Tells the bootstrap provider where the next controller can join.
fn pass_on_addresses(machine: &OwnMachine) -> Option<Effect<Action>> {
    let addresses = &machine.infrastructure.as_ref()?.fact.addresses;
    if addresses.is_empty() || !machine.object.addresses().is_empty() {
        return None;
    }
    let text = json!(addresses).to_string();
    (machine.annotation(ADDRESSES) != Some(&text))
        .then(|| annotate(&machine.object, &json!({ ADDRESSES: text })))
}

fn adopt(observed: &Observed, machine: &Machine) -> Effect<Action> {
    let ours = resources::as_controller(observed);
    let others = machine.owner_references().iter().filter(|owner| owner.uid != ours.uid);
    let mut metadata = json!({ "ownerReferences": others.chain([&ours]).collect::<Vec<_>>() });
    let awaits_adoption =
        machine.spec.bootstrap.config_ref.is_none() && !machine.annotations().contains_key(JOINED_AT);
    if !machine.is_deleting() && !awaits_adoption {
        metadata["annotations"] = json!({ HOOK: "" });
    }
    if_unchanged(machine, &metadata)
}

fn delete(machine: &Machine) -> Effect<Action> {
    Effect::Delete { what: id(machine), uid: machine.uid().unwrap_or_default() }
}
