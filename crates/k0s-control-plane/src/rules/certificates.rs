//! k0s issues its certificates only when it starts, so controllers are restarted before those expire (I-30).

mod by_hand;
mod expiry;

use api::reasons::k0s_control_plane::{events, reconciled};
use cluster_api::Reason;
use jiff::{SignedDuration, Timestamp};
use k0s::Update;
use membership::{Cause, Record, Restarts};
use reconcile::Event;

pub use by_hand::condition;
pub use expiry::{Validity, record};

use crate::model::annotations::{CONFIG_HASH, CREATED_FROM};
use crate::model::{Observed, OwnMachine};
use crate::rules::{in_place, up_to_date};

/// Autopilot skips the restart if a Plan names the version that runs, even with `forceupdate`.
const NO_VERSION: &str = "v0.0.0";
/// Time to read the warning before a controller of another implementation is first restarted.
const AFTER_TAKE_OVER: SignedDuration = SignedDuration::from_hours(24);

/// The beginning of the ids of the Plans.
pub fn plan_prefix(observed: &Observed) -> String {
    membership::restart_prefix(&in_place::plan_prefix(observed))
}

/// The update that installs the running version again, or why there is none.
pub fn update(observed: &Observed) -> Result<Update, &'static str> {
    let spec = &observed.object.spec;
    let update = in_place::update(observed).ok_or("spec.updateStrategy is not InPlace")?;
    let host = spec.k0s_config_spec.host();
    let runs_another = |it| observed.running_version(it).map(|it| it.completed()) != spec.k0s_version();
    match host.own_download_url() {
        None if host.pre_installed_k0s => {
            Err("k0s is pre-installed and spec.k0sConfigSpec.downloadURL is unset")
        }
        Some(url) if url.starts_with("oci://") => Err("autopilot cannot download from a registry"),
        _ if observed.joined().any(runs_another) => Err("not all controllers run spec.version"),
        _ if validities(observed).any(|(_, it)| it.is_too_short()) => {
            Err("certificatesExpireAfter is below 20m")
        }
        _ => Ok(Update { version: NO_VERSION.to_owned(), ..update }),
    }
}

pub fn validities(observed: &Observed) -> impl Iterator<Item = (&OwnMachine, Validity)> {
    let staying = observed.joined().filter(|it| !it.object.is_deleting());
    staying.filter_map(|machine| Some((machine, Validity::of(observed, machine)?)))
}

/// The most urgent one first. A Machine is left to `certificatesExpiryDays` only if that comes in time: it counts from
/// the Machine's creation, which a move resets.
fn expiring(observed: &Observed) -> Vec<(&OwnMachine, Validity)> {
    let mut all: Vec<_> = validities(observed).filter(|(_, it)| it.due() <= observed.now).collect();
    all.retain(|(machine, validity)| {
        up_to_date::replaced_for_expiry(observed, machine)
            .is_none_or(|at| at <= observed.now || !validity.leaves_time_after(at))
    });
    all.sort_by_key(|(_, validity)| validity.until);
    all
}

fn spared_until(machine: &OwnMachine) -> Option<Timestamp> {
    let Record::Joined(at) = machine.record() else { return None };
    at.checked_add(AFTER_TAKE_OVER).ok().filter(|_| !machine.has(CONFIG_HASH) || !machine.has(CREATED_FROM))
}

/// `None` if controllers cannot be restarted.
pub fn restarts(observed: &Observed) -> Option<Restarts> {
    let due = expiring(observed).into_iter().filter(|(it, _)| spared_until(it) <= Some(observed.now));
    let due = due.map(|(machine, _)| machine.name().to_owned()).collect();
    Some(Restarts { digest: update(observed).ok()?.digest(), due })
}

/// When time alone makes a warning or a restart due, or changes the advice.
pub fn times(observed: &Observed) -> impl Iterator<Item = Timestamp> {
    validities(observed).flat_map(|(machine, it)| {
        [it.due(), it.step_at(observed.now).end, it.until].into_iter().chain(spared_until(machine))
    })
}

/// Whose certificates expire, and when the first do.
fn summary(due: &[(&OwnMachine, Validity)]) -> Option<String> {
    let until = due.first()?.1.until;
    let names = due.iter().map(|(machine, _)| machine.name()).collect::<Vec<_>>().join(", ");
    Some(format!("the k0s certificates of {names} may expire as early as {until:.0}"))
}

pub fn warning(observed: &Observed) -> Option<Event> {
    let summary = summary(&expiring(observed))?;
    let message = condition(observed).map_or_else(
        || format!("{summary}; they are renewed one controller at a time; see the condition Reconciled"),
        |it| it.message,
    );
    Some(Event::warning(events::CERTIFICATES_EXPIRING, message))
}

/// The rules are those of updates, but users must not read of one.
pub fn of_cause(observed: &Observed, cause: &Cause) -> Option<(Reason, String)> {
    let plan =
        observed.controllers()?.plan.as_ref().filter(|it| it.id.starts_with(&plan_prefix(observed)))?;
    let (reason, text) = match cause {
        Cause::Updating(name) => (reconciled::WAITING_FOR_RESTART, format!("Machine {name} is restarting")),
        Cause::PlanRuns => (reconciled::WAITING_FOR_RESTART, "waiting for a restart".to_owned()),
        Cause::UpdateFailed(again) => (
            reconciled::RESTART_FAILED,
            format!(
                "the restart has failed and is retried at {again}; check that the host can download its k0s"
            ),
        ),
        Cause::UpdateCannotDrain(name) => (
            reconciled::RESTART_FAILED,
            format!(
                "the Node of Machine {name} cannot be drained; check the workload cluster's PodDisruptionBudgets"
            ),
        ),
        _ => return None,
    };
    Some((reason, format!("renewing certificates: {text} ({})", in_place::progress(observed, plan))))
}
