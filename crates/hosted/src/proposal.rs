//! What an operation asks for in one reconcile.

use api::restore::AwaitedDeletion;
use cluster_api::Reason;
use jiff::Timestamp;
use reconcile::{Effect, Event, Requeue};

use crate::action::Action;
use crate::observed::Observed;
use crate::plan::{ClusterPlan, IN_A_MINUTE, until};
use crate::preflight::permits::{Blocker, Disruption, Permit};
use crate::resources::plan::{Change, declare};
use crate::situation::Situation;

/// An operation that has nothing to do returns the default.
#[derive(Default)]
pub(crate) struct Proposal<'a> {
    /// Only the first permitted step of all proposals is taken.
    pub step: Option<Step<'a>>,
    /// What the step needs a permit for. An operation names it before the step is due, so that the status can say what
    /// blocks it.
    pub disruption: Option<Disruption>,
    /// What the operation waits for. If no step is taken, the first progress names the reconcile.
    pub progress: Option<Progress>,
    /// When time alone changes something. It counts whichever step is taken.
    pub requeue: Requeue,
    pub upkeep: Vec<Upkeep>,
}

impl<'a> Proposal<'a> {
    pub fn step(step: Step<'a>) -> Self {
        Self { step: Some(step), ..Self::default() }
    }

    pub fn wait(name: &'static str, message: impl Into<String>) -> Self {
        Self { progress: Some(Progress::new(name, message)), ..Self::default() }
    }

    pub fn needs(self, disruption: impl Into<Option<Disruption>>) -> Self {
        Self { disruption: disruption.into(), ..self }
    }

    pub fn again(self, requeue: Requeue) -> Self {
        Self { requeue: self.requeue.or_sooner(requeue), ..self }
    }

    pub fn again_at(self, observed: &Observed, times: impl IntoIterator<Item = Timestamp>) -> Self {
        self.again(times.into_iter().min().map_or_default(|at| until(observed, at)))
    }

    /// Adds writes that go along with the steps for which `goes_with` holds.
    pub fn along(mut self, goes_with: fn(&Kind, bool) -> bool, writes: Writes) -> Self {
        self.upkeep.push(Upkeep { goes_with, writes });
        self
    }
}

type Write<'a> = Box<dyn FnOnce(&mut ClusterPlan, Option<Permit>) + 'a>;

/// The one thing that a reconcile does.
pub(crate) struct Step<'a> {
    /// The value of a metric label, so it never changes.
    pub name: &'static str,
    pub message: String,
    pub kind: Kind,
    /// Adds the effects to the plan. It gets the permit for the disruption of its proposal.
    pub write: Write<'a>,
}

impl<'a> Step<'a> {
    pub fn new(
        name: &'static str,
        message: impl Into<String>,
        write: impl FnOnce(&mut ClusterPlan, Option<Permit>) + 'a,
    ) -> Self {
        Self { name, message: message.into(), kind: Kind::Other, write: Box::new(write) }
    }

    /// Writes nothing until the user has acted.
    pub fn refuse(reason: Reason, message: impl Into<String>) -> Self {
        // An object of somebody else may have none of the labels by which objects are watched.
        Self::new(reason.name, message, |plan, _| plan.requeue = plan.requeue.or_sooner(IN_A_MINUTE))
            .of_kind(Kind::Refusal(reason))
    }

    /// Declares all objects, and waits.
    pub fn declare(
        situation: &'a Situation<'a>,
        Progress { name, message, until: end, .. }: Progress,
    ) -> Self {
        let write = move |plan: &mut ClusterPlan, _| {
            declare(plan, situation, Change::Nothing);
            plan.requeue = plan.requeue.or_sooner(end.map_or_default(|at| until(situation.observed, at)));
        };
        Self::new(name, message, write).of_kind(Kind::Declaration)
    }

    /// A write of an operation that works on the volumes of a stopped cluster. It is decided again on live reads, because
    /// most rest on the absence of pods or PVCs.
    pub fn offline(message: String, write: impl FnOnce(&mut ClusterPlan, Option<Permit>) + 'a) -> Self {
        let write = |plan: &mut ClusterPlan, permit| {
            plan.disruptive = true;
            plan.effects.push(Effect::AddFinalizer);
            write(plan, permit);
        };
        Self::new("Recover", message, write).of_kind(Kind::Records)
    }

    pub fn of_kind(self, kind: Kind) -> Self {
        Self { kind, ..self }
    }
}

/// What other operations need to know of a step.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Kind {
    /// The condition `Reconciled` gets this reason.
    Refusal(Reason),
    /// The step only declares the objects.
    Declaration,
    /// The step changes the records of the data, or the owner of the objects.
    Records,
    /// The step restarts the pod of this name.
    Restart(String),
    Surge,
    Other,
}

impl Kind {
    pub fn is_refusal(&self) -> bool {
        matches!(self, Self::Refusal(_))
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Progress {
    /// The reason of a condition, or another CamelCase word.
    pub name: &'static str,
    pub message: String,
    /// When to look again while the reconcile waits for this.
    pub until: Option<Timestamp>,
    /// The PVCs or pods that only the user may delete.
    pub in_the_way: Vec<AwaitedDeletion>,
}

impl Progress {
    pub(crate) fn new(name: &'static str, message: impl Into<String>) -> Self {
        Self { name, message: message.into(), until: None, in_the_way: Vec::new() }
    }
}

/// Writes that go along with the step of any operation, so that one which waits or fails holds up no other.
pub(crate) struct Upkeep {
    /// It gets the kind of the step, and whether the plan is disruptive so far.
    pub goes_with: fn(&Kind, bool) -> bool,
    pub writes: Writes,
}

/// The fields mean the same as in a plan.
#[derive(Default)]
pub(crate) struct Writes {
    pub effects: Vec<Effect<Action>>,
    pub independent: Vec<Effect<Action>>,
    pub events: Vec<Event>,
    pub requeue: Requeue,
    pub disruptive: bool,
}

impl Writes {
    pub fn independent(effects: impl IntoIterator<Item = Effect<Action>>) -> Self {
        Self { independent: effects.into_iter().collect(), ..Self::default() }
    }

    pub fn add_to(self, plan: &mut ClusterPlan) {
        plan.effects.extend(self.effects);
        plan.independent.extend(self.independent);
        plan.events.extend(self.events);
        plan.requeue = plan.requeue.or_sooner(self.requeue);
        plan.disruptive |= self.disruptive;
    }
}

/// What has come of all proposals.
pub struct Decision<'a> {
    pub(crate) step: Step<'a>,
    pub(crate) permit: Option<Permit>,
    /// Each disruption that an operation has named, and what blocks it.
    pub(crate) blockers: Vec<(Disruption, Option<Blocker>)>,
    /// The progress of the operation that works on the volumes.
    pub(crate) offline: Option<Progress>,
    pub(crate) requeue: Requeue,
    pub(crate) upkeep: Vec<Upkeep>,
}

impl<'a> Decision<'a> {
    /// Takes the first step that the table of permits allows. Without one, all objects are declared.
    pub(crate) fn of(
        situation: &'a Situation<'a>,
        proposals: Vec<Proposal<'a>>,
        offline: Option<Progress>,
    ) -> Self {
        let (mut taken, mut progress, mut requeue) = (None, None, Requeue::OnChange);
        let (mut blockers, mut upkeep) = (Vec::new(), Vec::new());
        for proposal in proposals {
            let permit = proposal.disruption.map(|it| situation.permit(it)).transpose();
            blockers.extend(proposal.disruption.map(|it| (it, permit.err())));
            taken = taken.or(proposal.step.zip(permit.ok()));
            progress = progress.or(proposal.progress);
            requeue = requeue.or_sooner(proposal.requeue);
            upkeep.extend(proposal.upkeep);
        }
        let (step, permit) = taken.unwrap_or_else(|| {
            (
                Step::declare(
                    situation,
                    progress.unwrap_or_else(|| Progress::new("Settled", "nothing to do")),
                ),
                None,
            )
        });
        Self { step, permit, blockers, offline, requeue, upkeep }
    }
}
