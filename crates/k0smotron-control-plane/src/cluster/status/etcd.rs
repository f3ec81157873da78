//! The condition `EtcdHealthy`.

use api::reasons::cluster::etcd_healthy;
use k0s::quorum;
use reconcile::{Condition, ConditionStatus};

use crate::cluster::model::facts::pod_problem;
use crate::cluster::model::observed::count;
use crate::cluster::model::record::{Phase, Record};
use crate::cluster::rules::etcd::membership::{MemberStep, Membership, Pod};
use crate::cluster::rules::mode;
use crate::cluster::rules::pods::hibernation;
use crate::cluster::situation::Situation;

pub(super) fn healthy(situation: &Situation<'_>, membership: &Membership) -> Condition {
    let seen = situation.seen;
    let type_ = etcd_healthy::TYPE;
    if mode::is_down(seen) {
        return Condition::new(type_, false, etcd_healthy::HIBERNATED, "");
    }
    let is_starting = |pod: &Pod| pod.ready || pod.deleting || membership.is_about_to_be_ready(&[&pod.name]);
    // After a restore into a new cluster or a move, both StatefulSets are created at once.
    let is_first_start = seen.data_record().is_some()
        && seen.status.version.is_none()
        && matches!(membership.next(), MemberStep::QuorumLost(_));
    if (is_first_start || hibernation::waits_for_etcd(seen, membership))
        && membership.pods.iter().all(is_starting)
    {
        let state = if situation.loss.is_some() { "wait for their missing data" } else { "are waking up" };
        return Condition::new(type_, false, etcd_healthy::SCALING, format!("the members {state}"));
    }
    if let MemberStep::Unknown(message) = membership.next() {
        return Condition::new(type_, ConditionStatus::Unknown, etcd_healthy::MEMBERSHIP_UNKNOWN, message);
    }
    let Some(record) = &membership.record else {
        return Condition::new(type_, false, etcd_healthy::SCALING, "the initial members are about to start");
    };
    let ready = |name: &str| membership.pods.iter().any(|pod| pod.name == name && pod.ready);
    let down: Vec<_> =
        record.members.iter().map(|member| member.name.as_str()).filter(|name| !ready(name)).collect();
    let (all, healthy) = (record.members.len(), record.members.len() - down.len());
    let has_served = seen.ready() > 0 || seen.status.version.is_some();
    if record.phase == Phase::Bootstrapping && !down.is_empty() && !has_served {
        let message = format!("{healthy} of {all} initial members are Ready");
        return Condition::new(type_, false, etcd_healthy::SCALING, message);
    }
    let was_scaling = seen
        .status
        .conditions
        .iter()
        .any(|condition| condition.type_ == type_ && condition.reason == etcd_healthy::SCALING);
    if !down.is_empty() && membership.is_about_to_be_ready(&down) && was_scaling {
        let message = format!("new members are about to be Ready: {}", down.join(", "));
        return Condition::new(type_, false, etcd_healthy::SCALING, message);
    }
    if healthy < quorum(all) {
        let message = format!(
            "{healthy} of {all} members are Ready, {} are needed; nothing is changed until they are back or a backup is restored",
            quorum(all)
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
    if record.joining.is_some() || count(all) != membership.wanted {
        let message = match &situation.member_step {
            MemberStep::Wait(why) if record.joining.is_none() => why.clone(),
            _ => format!("there are {all} members, {} are needed", membership.wanted),
        };
        return Condition::new(type_, false, etcd_healthy::SCALING, message);
    }
    let is_alone = all == 1 && membership.asked_for(record).is_some();
    let remark =
        if is_alone { "; to replace the only member, set spec.storage.etcd.replicas to 3" } else { "" };
    let message = format!("{all} of {all} members are Ready{remark}");
    Condition::new(type_, true, etcd_healthy::ALL_MEMBERS_HEALTHY, message)
}

/// The members that are not Ready, why, and the command that replaces the first of them.
fn member_not_ready(situation: &Situation<'_>, record: &Record, down: &[&str]) -> String {
    let origin = &situation.wanted.origin;
    let why = pod_problem(&situation.seen.etcd_pods).map(|why| format!(" ({why})")).unwrap_or_default();
    let first = record.members.iter().find(|member| down.contains(&&*member.name));
    let first = first.cloned().unwrap_or_default();
    format!(
        "not Ready: {}{why}; if the volume of {} is lost, replace the member: kubectl annotate clusters.k0smotron.io -n {} {} \
         --overwrite k0smotron.io/replace-etcd-member={}",
        down.join(", "),
        first.name,
        origin.namespace,
        origin.name,
        if first.id.is_empty() { &first.name } else { &first.id }
    )
}
