//! The defragmentation of etcd by `defragJob` (H-68), and when it is short of space (H-100).
//!
//! The manager does it instead of a CronJob, because only it knows whether members are changing or restarting. A manager
//! that has restarted asks the members again, and those that are done no longer meet the rule or have nothing to gain.

use api::DatabaseSize;
use jiff::{SignedDuration, Timestamp};
use sha2::{Digest as _, Sha256};

use super::membership::{MemberStep, Membership};
use crate::observed::Observed;
use crate::observed::space::Database;
use crate::preflight::mode;
use crate::storage::space;
use crate::takeover::kept;

/// Clusters with the same schedule begin at different times within this one.
const SPREAD: SignedDuration = SignedDuration::from_hours(1);

/// A defragmentation that is not done by then waits for the next scheduled time, because a later hour may be a busy one.
const LATEST: SignedDuration = SignedDuration::from_hours(1);

/// With less free space than this in its database, a member is not worth the pause.
const LEAST_GAIN: u64 = 1 << 20;

/// Space is reclaimed at most this often. In between, etcd purges the log of the writes that have used it.
pub(crate) const RELIEF: SignedDuration = SignedDuration::from_mins(1);

/// The next step of a defragmentation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Defragment {
    /// Drop the history, through this pod. API servers cannot while etcd refuses writes.
    Compact(String),
    /// Defragment this member.
    Member(Database),
    /// All members are below their quota again: end the alarm, through this pod.
    Disarm(String),
    /// Record the time. The volumes of these pods have no room for it.
    Done(Vec<String>),
}

/// When the current or next defragmentation begins.
pub fn start(observed: &Observed) -> Option<Timestamp> {
    let runs = observed.storage().runs_etcd() && !mode::is_down(observed) && !kept::has_cron_job(observed);
    let schedule = observed.spec.defragmentation_times().filter(|_| runs)?.ok()?;
    let last = observed.status.etcd.as_ref().and_then(|etcd| Some(etcd.last_defragmentation.as_ref()?.0));
    let [first, second, ..] = <[u8; 32]>::from(Sha256::digest(&observed.metadata.uid));
    let share = f64::from(u16::from_be_bytes([first, second])) / 65536.0;
    let mut after = last.or(observed.created).max(observed.now.checked_sub(SPREAD + LATEST).ok())?;
    loop {
        let scheduled = schedule.next_after(after)?;
        let spread = schedule
            .next_after(scheduled)
            .map_or(SPREAD, |next| SPREAD.min(next.duration_since(scheduled) / 2));
        let start = scheduled.checked_add(spread.mul_f64(share)).ok()?;
        if observed.now.duration_since(start) < LATEST {
            return Some(start);
        }
        after = scheduled;
    }
}

/// The next step, if one is due, all members have answered, and none is changing (H-31). If etcd is full, a quorum is enough.
pub fn step(observed: &Observed, etcd: Option<&Membership>, members: &MemberStep) -> Option<Defragment> {
    let answered = observed.databases.as_ref()?.yes()?;
    let (membership, relieves) = (etcd?, space::needs_relief(observed));
    let rule = if relieves { None } else { Some(observed.spec.defragmentation()?.1) };
    let record = membership.record.as_ref()?;
    let is_full = answered.iter().any(|member| member.full);
    let healthy =
        *members == MemberStep::Nothing && membership.pods.iter().all(|pod| pod.ready && !pod.deleting);
    let voters =
        record.members.iter().filter(|member| answered.iter().any(|it| it.pod == member.name)).count();
    let is_complete = record.joining.is_none() && voters == record.members.len() && voters == answered.len();
    // A full etcd takes no writes that a pause could delay, and its pods may not be Ready although it has a quorum.
    if !((healthy && is_complete) || (is_full && voters >= k0s::quorum(record.members.len()))) {
        return None;
    }
    let compacted = observed
        .space
        .compacted
        .filter(|(at, _)| observed.now.duration_since(*at) < RELIEF || !observed.defragmented.is_empty());
    if relieves && is_full && compacted.is_none() {
        return Some(Defragment::Compact(answered.first()?.pod.clone()));
    }
    // etcd counts freed pages only at a later write, and a full one takes none.
    let has_freed = is_full && compacted.is_some_and(|(_, dropped)| dropped);
    let size = |member: &Database| DatabaseSize { quota: space::quota(observed, member), ..member.size };
    let due = answered.iter().filter(|member| {
        let gain = member.size.total.saturating_sub(member.size.in_use);
        (gain >= LEAST_GAIN || has_freed)
            && !observed.defragmented.contains(&member.pod)
            && rule.is_none_or(|rule| size(member).meets(rule) == Ok(true))
    });
    let (fitting, skipped): (Vec<_>, Vec<_>) = due.partition(|member| has_room(observed, member));
    if let Some(member) = fitting.into_iter().min_by_key(|member| (member.leader, &member.pod)) {
        return Some(Defragment::Member(member.clone()));
    }
    // With nothing to spare, the next write would raise the alarm again.
    if is_full && answered.iter().map(size).all(|size| size.total + LEAST_GAIN < size.quota) {
        return Some(Defragment::Disarm(answered.first()?.pod.clone()));
    }
    rule.map(|_| Defragment::Done(skipped.into_iter().map(|member| member.pod.clone()).collect()))
}

/// etcd writes a copy of its data before it deletes the former file, and may crash if the volume is full.
fn has_room(observed: &Observed, member: &Database) -> bool {
    space::room(observed, member)
        .is_none_or(|room| member.size.total.saturating_add(member.size.in_use) <= room)
}
