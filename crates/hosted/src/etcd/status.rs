//! The condition `EtcdHealthy`.

use api::hosted::{EtcdMemberStatus, EtcdStatus};
use api::reasons::cluster::etcd_healthy;
use k0s::quorum;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use reconcile::{Condition, ConditionStatus};

use super::membership::{MemberStep, Membership, Pod};
use crate::observed::count;
use crate::observed::facts::{Object, PodFact, pod_problem};
use crate::observed::members_record::{MembersRecord, Phase};
use crate::preflight::mode;
use crate::resources::script;
use crate::situation::Situation;
use crate::status::grace_period;
use crate::storage::claims;

pub(crate) fn healthy(situation: &Situation<'_>, membership: &Membership) -> Condition {
    let observed = situation.observed;
    let type_ = etcd_healthy::TYPE;
    if mode::is_down(observed) {
        return Condition::new(type_, false, etcd_healthy::HIBERNATED, "");
    }
    let is_starting = |pod: &Pod| pod.ready || pod.deleting || membership.is_about_to_be_ready(&[&pod.name]);
    // After a restore into a new cluster or a move, both StatefulSets are created at once.
    let is_first_start = observed.data_record().is_some()
        && observed.status.version.is_none()
        && matches!(membership.next(), MemberStep::QuorumLost(_));
    if (is_first_start || situation.waits_for_etcd()) && membership.pods.iter().all(is_starting) {
        let state = if situation.loss.is_some() { "wait for their missing data" } else { "are waking up" };
        return Condition::new(type_, false, etcd_healthy::SCALING, format!("the members {state}"));
    }
    if let MemberStep::Unknown(message) = membership.next() {
        // On the PVCs of a former cluster, the members must start before one can be asked.
        if observed.etcd.is_none() && !observed.has_run() {
            return Condition::new(type_, false, etcd_healthy::SCALING, "no member has been started yet");
        }
        let starts = observed.metadata.served().is_none() && claims::bring_a_database(observed);
        let is_awaited = membership.record.is_none() && (starts || membership.needs_member_list());
        if is_awaited && grace_period::waits_for_etcd(observed) {
            let message = "waiting for etcd to list its members";
            return Condition::new(type_, ConditionStatus::Unknown, etcd_healthy::INSPECTING, message);
        }
        return Condition::new(type_, ConditionStatus::Unknown, etcd_healthy::MEMBERSHIP_UNKNOWN, message);
    }
    let Some(record) = &membership.record else {
        return Condition::new(type_, false, etcd_healthy::SCALING, "the initial members are about to start");
    };
    let ready = |name: &str| membership.pods.iter().any(|pod| pod.name == name && pod.ready);
    let down: Vec<_> =
        record.members.iter().map(|member| member.name.as_str()).filter(|name| !ready(name)).collect();
    let (all, healthy) = (record.members.len(), record.members.len() - down.len());
    let has_served = observed.ready() > 0 || observed.status.version.is_some();
    if record.phase == Phase::Bootstrapping && !down.is_empty() && !has_served {
        let message = format!("{healthy} of {all} initial members are Ready");
        return Condition::new(type_, false, etcd_healthy::SCALING, message);
    }
    let was_scaling = cluster_api::conditions::find(&observed.status.conditions, type_)
        .is_some_and(|it| it.reason == etcd_healthy::SCALING || it.reason == etcd_healthy::INSPECTING);
    if !down.is_empty()
        && membership.is_about_to_be_ready(&down)
        && was_scaling
        && !record.has_too_few_claims()
    {
        let message = format!("new members are about to be Ready: {}", down.join(", "));
        return Condition::new(type_, false, etcd_healthy::SCALING, message);
    }
    let has_volumes = down.iter().all(|name| membership.has_durable_data(name));
    if let Some(why) = refusal(situation).filter(|_| has_volumes && healthy < quorum(all)) {
        return Condition::new(type_, false, etcd_healthy::POD_REFUSED, why);
    }
    if let [name] = down[..]
        && has_volumes
        && membership.claims.iter().all(|claim| !claim.deleting)
        && is_being_replaced(situation, name)
        && grace_period::waits_for_etcd(observed)
    {
        return Condition::new(type_, false, etcd_healthy::RESTARTING, format!("{name} is restarting"));
    }
    if healthy < quorum(all) {
        let message = format!(
            "{healthy} of {all} members are Ready, {} are needed for a quorum{}; nothing is changed until \
             enough members are Ready again or a backup is restored{}",
            quorum(all),
            in_brackets(pod_problem(&observed.etcd_pods)),
            recover_command(situation, membership, record)
        );
        return Condition::new(type_, false, etcd_healthy::QUORUM_LOST, message);
    }
    if !down.is_empty() {
        let is_asked_for = membership.asked_for(record).is_some_and(|name| down.contains(&name));
        let message = match &situation.member_step {
            MemberStep::Wait(why) if is_asked_for => format!("not Ready: {}; {why}", down.join(", ")),
            _ => member_not_ready(situation, record, &down),
        };
        return Condition::new(type_, false, etcd_healthy::MEMBER_NOT_READY, message);
    }
    if record.joining.is_some() || count(all) != membership.desired {
        let message = match &situation.member_step {
            MemberStep::Wait(why) if record.joining.is_none() => why.clone(),
            _ => format!("there are {all} members, {} are needed", membership.desired),
        };
        return Condition::new(type_, false, etcd_healthy::SCALING, message);
    }
    let is_alone = all == 1 && membership.asked_for(record).is_some();
    let remark =
        if is_alone { "; to replace the only member, set spec.storage.etcd.replicas to 3" } else { "" };
    let message = format!("{all} of {all} members are Ready{remark}");
    Condition::new(type_, true, etcd_healthy::ALL_MEMBERS_HEALTHY, message)
}

/// How to restart from one of several members, if any still has its volume.
fn recover_command(situation: &Situation<'_>, membership: &Membership, record: &MembersRecord) -> String {
    let (metadata, members) = (&situation.observed.metadata, &record.members);
    if members.len() == 1 || !members.iter().any(|it| membership.has_durable_data(&it.name)) {
        return String::new();
    }
    format!(
        ". If the volumes of the failed members are lost, restart from a surviving member: kubectl \
         k0smotron recover {} -n {}",
        metadata.name, metadata.namespace
    )
}

fn refusal(situation: &Situation<'_>) -> Option<String> {
    let observed = situation.observed;
    observed.refusal_in(observed.etcd.as_ref()?).and(observed.pod_refusal())
}

/// Whether the pod of a member is ending, is about to be created, or starts without an error.
fn is_being_replaced(situation: &Situation<'_>, name: &str) -> bool {
    match situation.observed.etcd_pods.iter().find(|pod| pod.name == name) {
        None => refusal(situation).is_none(),
        Some(pod) => pod.deleting || (pod.fact.unready_since.is_none() && pod.fact.cause().is_none()),
    }
}

fn in_brackets(why: Option<String>) -> String {
    why.map_or_default(|why| format!(" ({why})"))
}

/// The members that are not Ready, and why. Unless the cause is known to be another one, their volume may be lost.
fn member_not_ready(situation: &Situation<'_>, record: &MembersRecord, down: &[&str]) -> String {
    let metadata = &situation.desired.metadata;
    let (pods, refusal) = (&situation.observed.etcd_pods, refusal(situation));
    let is_refused = refusal.is_some();
    let why = in_brackets(pod_problem(pods).or(refusal));
    let first = record.members.iter().find(|member| down.contains(&&*member.name));
    let first = first.cloned().unwrap_or_default();
    let fails_with_new_template = |pod: &Object<PodFact>| {
        let is_new =
            situation.observed.etcd.as_ref().is_some_and(|set| set.fact.update_revision == pod.fact.revision);
        let former_works = pods
            .iter()
            .filter(|it| it.fact.ready_since.is_some())
            .all(|it| it.fact.revision != pod.fact.revision);
        is_new
            && former_works
            && pod.fact.has_crashed()
            && !pod.fact.has_failed_to_join()
            && !script::found_no_data(pod)
    };
    let pod = pods.iter().find(|pod| pod.name == first.name);
    if is_refused || pod.is_some_and(|pod| pod.fact.lacks_image() || fails_with_new_template(pod)) {
        return format!("not Ready: {}{why}", down.join(", "));
    }
    format!(
        "not Ready: {}{why}; if the volume of {} is lost, replace the member: kubectl annotate clusters.k0smotron.io -n {} {} \
         --overwrite k0smotron.io/replace-etcd-member={}",
        down.join(", "),
        first.name,
        metadata.namespace,
        metadata.name,
        if first.id.is_empty() { &first.name } else { &first.id }
    )
}

pub(crate) fn members(situation: &Situation<'_>) -> EtcdStatus {
    let former = situation.observed.status.etcd.as_ref();
    let last_defragmentation = former.and_then(|etcd| etcd.last_defragmentation.clone());
    let mut status = EtcdStatus { last_defragmentation, ..EtcdStatus::default() };
    let Some(membership) = &situation.membership else { return status };
    status.shrinking_since = membership.shrinking_since(situation.observed).map(Time);
    let Some(record) = &membership.record else { return status };
    let ready = |name: &str| membership.pods.iter().any(|pod| pod.name == name && pod.ready);
    let member = |name: &str, id: &str, learner: bool| EtcdMemberStatus {
        name: name.to_owned(),
        id: (!id.is_empty()).then(|| id.to_owned()),
        learner: learner.then_some(true),
        ready: Some(ready(name)),
    };
    status.replicas = Some(count(record.members.len()));
    status.members = record.members.iter().map(|one| member(&one.name, &one.id, false)).collect();
    status.members.extend(record.joining.iter().map(|one| member(&one.name, &one.id, true)));
    status
}
