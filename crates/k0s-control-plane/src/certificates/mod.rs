//! k0s issues its certificates only when it starts, so controllers are restarted or replaced before those expire (I-30).

mod by_hand;
mod expiry;
#[cfg(test)]
mod tests;
pub mod user_data;

use api::reasons::k0s_control_plane::{events, reconciled};
use cluster_api::Reason;
use jiff::{SignedDuration, Timestamp};
use k0s::Update;
use kube::ResourceExt as _;
use membership::{Cause, JoinRecord, Restarts};
use reconcile::Event;

use crate::observed::annotations::{self, CONFIG_HASH, CREATED_FROM, NODE_LOCAL_CONFIG, RENEWAL_NOT_BEFORE};
use crate::observed::{Observed, OwnMachine};
use crate::rollout::{in_place, restarts, up_to_date};

pub use by_hand::condition;
pub use expiry::{Validity, expiry_after, record};

/// Autopilot skips the restart if a Plan names the version that runs, even with `forceupdate`.
const NO_VERSION: &str = "v0.0.0";
/// Time to read the warning before a controller of another implementation is first restarted.
const AFTER_TAKE_OVER: SignedDuration = SignedDuration::from_hours(24);

/// Time to read the warning before the restart of a controller that is due when a manager first sees it. It gets at
/// most half of the time that is left.
const GRACE: SignedDuration = SignedDuration::from_hours(7 * 24);
const UPDATE_IS_DUE: &str = "not all controllers run spec.version";

/// How the certificates of a controller are renewed.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Renewal {
    Autopilot,
    Login,
    Replacement,
    /// The text says why autopilot cannot.
    ByHand(&'static str),
}

fn renewal(observed: &Observed, machine: &OwnMachine) -> Renewal {
    match update(observed) {
        Ok(_) => Renewal::Autopilot,
        Err(why) if is_too_short(observed) => Renewal::ByHand(why),
        Err(_) if machine.has_login() => Renewal::Login,
        Err(why) if why != UPDATE_IS_DUE && up_to_date::can_be_replaced(observed) => Renewal::Replacement,
        Err(why) => Renewal::ByHand(why),
    }
}

/// Whether every release renews these certificates in this way, so that an upgrade of the manager brings no surprise.
fn is_routine(observed: &Observed, machine: &OwnMachine) -> bool {
    observed.object.spec.updates_in_place() && renewal(observed, machine) == Renewal::Autopilot
}

fn is_too_short(observed: &Observed) -> bool {
    validities(observed).any(|(_, it)| it.is_too_short())
}

/// The beginning of the ids of the Plans.
pub fn plan_prefix(observed: &Observed) -> String {
    membership::restart_prefix(&in_place::plan_prefix(observed))
}

/// The update that installs the running version again, or why there is none.
pub fn update(observed: &Observed) -> Result<Update, &'static str> {
    let spec = &observed.object.spec;
    let has_other_way =
        || up_to_date::can_be_replaced(observed) || observed.joined().all(OwnMachine::has_login);
    let update = in_place::installation(observed).ok_or("spec.k0sConfigSpec.downloadURL cannot be used")?;
    let host = spec.k0s_config_spec.host();
    let runs_another = |it| observed.running_version(it).map(|it| it.completed()) != spec.k0s_version();
    match host.own_download_url() {
        _ if is_too_short(observed) => Err("certificatesExpireAfter is below 20m"),
        _ if !spec.updates_in_place() && has_other_way() => Err("spec.updateStrategy is not InPlace"),
        None if host.pre_installed_k0s => {
            Err("k0s is pre-installed and spec.k0sConfigSpec.downloadURL is unset")
        }
        Some(url) if url.starts_with("oci://") => Err("autopilot cannot download from a registry"),
        _ if observed.joined().any(runs_another) => Err(UPDATE_IS_DUE),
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
    let JoinRecord::Joined(at) = machine.record() else { return None };
    let is_taken_over = !machine.has(CONFIG_HASH) || !machine.has(CREATED_FROM);
    let grace = annotations::time(machine.object.annotations(), RENEWAL_NOT_BEFORE);
    grace.or(at.checked_add(AFTER_TAKE_OVER).ok().filter(|_| is_taken_over))
}

/// What is recorded as `RENEWAL_NOT_BEFORE` on a Machine that is seen for the first time. If its certificates should have
/// expired already, k0s has restarted since, and nobody knows when.
pub fn grace(observed: &Observed, machine: &OwnMachine) -> Option<String> {
    let validity = Validity::of(observed, machine).filter(|it| it.due() <= observed.now)?;
    let left = validity.until.duration_since(observed.now);
    let end = observed
        .now
        .checked_add(if left.is_positive() { GRACE.min(left / 2) } else { AFTER_TAKE_OVER })
        .ok()?;
    (!is_routine(observed, machine)).then(|| format!("{end:.0}"))
}

/// The Machines whose turn has come, the most urgent one first. A way that is no routine waits for the first record on a
/// Machine, which comes with its grace period.
fn due(observed: &Observed, way: Renewal) -> impl Iterator<Item = &OwnMachine> {
    expiring(observed).into_iter().map(|(machine, _)| machine).filter(move |it| {
        let is_known = is_routine(observed, it) || it.has(NODE_LOCAL_CONFIG);
        is_known && spared_until(it) <= Some(observed.now) && renewal(observed, it) == way
    })
}

/// `None` if autopilot cannot restart controllers.
pub fn restarts(observed: &Observed) -> Option<Restarts> {
    let digest = update(observed).ok()?.digest();
    Some(Restarts { digest, due: due(observed, Renewal::Autopilot).map(|it| it.name().to_owned()).collect() })
}

pub fn due_by_login(observed: &Observed) -> impl Iterator<Item = &OwnMachine> {
    due(observed, Renewal::Login)
}

/// Why a Machine that cannot be restarted is replaced.
pub fn change(observed: &Observed, machine: &OwnMachine) -> Option<String> {
    let is_due = due(observed, Renewal::Replacement).any(|it| it.name() == machine.name());
    is_due.then(|| "its certificates expire soon".to_owned())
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
    let due = expiring(observed);
    let (summary, (first, _)) = (summary(&due)?, due.first()?);
    let how = if renewal(observed, first) == Renewal::Replacement { "replaced" } else { "restarted" };
    let when =
        spared_until(first).filter(|at| observed.now < *at).map_or_default(|at| format!(", from {at:.0} on"));
    let message = condition(observed).map_or_else(
        || format!("{summary}; the controllers are {how} one at a time{when}; see the condition Reconciled"),
        |it| it.message,
    );
    Some(Event::warning(events::CERTIFICATES_EXPIRING, message))
}

/// The rules are those of updates, but users must not read of one.
pub fn of_cause(observed: &Observed, cause: &Cause) -> Option<(Reason, String)> {
    let by_login =
        observed.machines.iter().find(|it| restarts::is_under_way(observed, it)).map(OwnMachine::name);
    if let Some(name) = by_login.filter(|_| matches!(cause, Cause::Updating(_) | Cause::Unreachable)) {
        let purpose = restarts::purpose(observed, name);
        return Some((
            reconciled::WAITING_FOR_RESTART,
            format!("k0s on Machine {name} is restarting {purpose}"),
        ));
    }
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
