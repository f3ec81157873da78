//! Adds `Reconciling` or `Stalled` to the conditions of a plan.

use cluster_api::conditions::READY;
use cluster_api::kstatus::{RECONCILING, STALLED, Summary};
use cluster_api::{Reason, reason};

use crate::effect::{Condition, ConditionStatus};

/// A plan may have its own, which stays.
pub(crate) fn summary(rules: &Summary, all: &[Condition]) -> Option<Condition> {
    if all.iter().any(|it| [RECONCILING, STALLED].contains(&it.type_)) {
        return None;
    }
    let read =
        || rules.done.iter().chain(rules.busy).filter_map(|type_| all.iter().find(|it| it.type_ == *type_));
    let is_among = |it: &Condition, reasons: &[Reason]| reasons.iter().any(|one| one.name == it.reason);
    let repeated = |type_, it: &Condition| Condition::copied(type_, true, &*it.reason, &*it.message);
    if let Some(failure) =
        read().find(|it| is_among(it, rules.failures) || is_among(it, &[reason::INVALID_SPEC]))
    {
        return Some(repeated(STALLED, failure));
    }
    let is_open = |it: &&Condition| {
        let holds = it.status == ConditionStatus::True;
        if rules.busy.contains(&it.type_) { holds } else { !holds && !is_among(it, rules.harmless) }
    };
    // kstatus reads `Ready` itself.
    read().find(is_open).filter(|it| it.type_ != READY).map(|it| repeated(RECONCILING, it))
}

#[test]
fn a_failure_beats_progress_and_a_settled_object_has_neither() {
    let rules = Summary {
        done: &[READY, "Done"],
        busy: &["Busy"],
        harmless: &[reason::PAUSED],
        failures: &[reason::RESTORED],
    };
    for (conditions, expected) in [
        (vec![("Done", true, "A"), ("Busy", false, "B"), ("Other", false, "InvalidSpec")], ""),
        (vec![("Busy", true, "B"), ("Done", false, "A")], "Reconciling A"),
        (vec![("Done", false, "Paused"), ("Busy", true, "B")], "Reconciling B"),
        (vec![("Done", false, "A"), ("Busy", false, "Restored")], "Stalled Restored"),
        (vec![(READY, false, "A"), ("Done", false, "B")], ""),
        (vec![(READY, false, "InvalidSpec")], "Stalled InvalidSpec"),
        (vec![("Done", false, "InvalidSpec"), (RECONCILING, true, "Own")], ""),
    ] {
        let all: Vec<_> =
            conditions.into_iter().map(|(type_, is, why)| Condition::copied(type_, is, why, "")).collect();
        let found = summary(&rules, &all).map(|it| format!("{} {}", it.type_, it.reason));
        assert_eq!(found.unwrap_or_default(), expected, "{all:?}");
    }
}
