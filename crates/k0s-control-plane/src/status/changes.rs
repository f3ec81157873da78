//! The conditions about Machines that are outdated or unhealthy.

use api::reasons::k0s_control_plane::{
    in_place_update as update, machines_up_to_date as current, reconciled, remediating, rolling_out,
};
use membership::{Cause, MachineFact, may_remediate, trouble};
use reconcile::Condition;

use super::Report;
use super::conditions::unless;
use crate::messages::{of_cause, of_trouble};
use crate::rollout::in_place;
use crate::scaling::repair::Repair;
use crate::status;

/// Why an unhealthy Machine is still there.
pub struct Deferral {
    /// Only a user can end it.
    pub for_good: bool,
    pub why: String,
}

impl Report<'_> {
    pub(crate) fn machines_up_to_date(&self) -> Condition {
        let all = || self.observed.machines.iter().zip(&self.compared);
        let outdated = all().filter(|(_, found)| !found.is_up_to_date());
        let outdated =
            outdated.map(|(it, found)| format!("Machine {}: {}", it.name(), found.differences().join(", ")));
        let unknown = all().filter(|(_, found)| found.unknown).map(|(it, _)| {
            format!(
                "Machine {} has no readable record of its k0sConfigSpec, so no change of that replaces it",
                it.name()
            )
        });
        let unknown = unknown.chain(self.observed.content.unwatched.iter().cloned());
        let holds = self.compared.iter().all(status::Comparison::is_up_to_date);
        let reason = if holds { current::UP_TO_DATE } else { current::NOT_UP_TO_DATE };
        Condition::new(current::TYPE, holds, reason, outdated.chain(unknown).collect::<Vec<_>>().join("; "))
    }

    pub(crate) fn rolling_out(&self, step: &str) -> Condition {
        let outdated = self.compared.iter().filter(|found| !found.is_up_to_date()).count();
        unless(
            rolling_out::TYPE,
            (false, rolling_out::NOT_ROLLING_OUT),
            (true, rolling_out::ROLLING_OUT),
            (outdated > 0)
                .then(|| format!("{outdated} of {} Machines are outdated; {step}", self.compared.len())),
        )
    }

    pub(crate) fn in_place_update(&self) -> Condition {
        match self.facts.own_plan() {
            _ if self.reason == reconciled::UPDATE_FAILED => {
                Condition::new(update::TYPE, false, update::FAILED, &self.message)
            }
            Some(plan) if plan.is_running() && self.facts.restart_plan().is_none() => Condition::new(
                update::TYPE,
                true,
                update::PROGRESSING,
                in_place::progress(self.observed, plan),
            ),
            _ => Condition::new(update::TYPE, false, update::IDLE, ""),
        }
    }

    pub(crate) fn remediating(&self, step: &str) -> Condition {
        let (mut lines, mut goes_on) = (Vec::new(), self.facts.remediation.is_some());
        lines.extend(goes_on.then(|| format!("an unhealthy Machine is being replaced: {step}")));
        for machine in &self.facts.machines {
            let one = self.members.as_ref().and_then(|members| members.named(&machine.name));
            let Some(trouble) = trouble(self.facts, machine, one) else { continue };
            let (name, Deferral { for_good, why }) = (&machine.name, self.deferral(machine));
            let cause = of_trouble(self.observed, name, trouble);
            // The step that deletes it gives the cause itself.
            let is_said = why.contains(name.as_str()) && why.contains(&cause);
            lines.push(if is_said {
                why
            } else {
                format!("Machine {name} is to be replaced, because {cause}: {why}")
            });
            goes_on |= !for_good;
        }
        let reason = match (goes_on, lines.is_empty()) {
            (true, _) => remediating::REMEDIATING,
            (false, true) => remediating::NOT_REMEDIATING,
            (false, false) => remediating::CANNOT_BE_REMEDIATED,
        };
        Condition::new(remediating::TYPE, goes_on, reason, lines.join("; "))
    }

    pub(crate) fn deferral(&self, machine: &MachineFact) -> Deferral {
        let repair = Repair::of(self.observed, self.facts);
        match may_remediate(
            repair.as_ref().map_or(self.facts, |it| &it.facts),
            self.members.as_ref(),
            machine,
        ) {
            Ok(_) => Deferral { for_good: false, why: self.message.clone() },
            Err(cause) => Deferral {
                for_good: matches!(cause, Cause::OnlyController(_) | Cause::RetriesExhausted(_)),
                why: of_cause(self.observed, &cause).1,
            },
        }
    }
}
