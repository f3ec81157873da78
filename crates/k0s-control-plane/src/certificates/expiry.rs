//! When the certificates of a controller expire at the earliest.

use std::ops::Range;

use cluster_api::names::ANNOTATION_CERTIFICATES_EXPIRY as EXPIRY;
use jiff::{SignedDuration, Timestamp};
use k0s::ClusterConfig;
use kube::ResourceExt;
use membership::JoinRecord;
use reconcile::Effect;
use serde_json::json;

use crate::action::Action;
use crate::certificates;
use crate::observed::{Observed, OwnMachine, annotations, patch};
use crate::rollout::in_place;
use crate::rollout::up_to_date::{CERTIFICATE_LIFETIME, DAY};

/// The lifetime of a certificate begins five minutes before k0s issues it, rounded to a minute.
const BACKDATED: SignedDuration = SignedDuration::from_mins(6);
/// Enough for three restarts, if a sixth of the lifetime is not.
const LEAST_MARGIN: SignedDuration = SignedDuration::from_mins(15);
/// With shorter lifetimes, controllers would do little but restart.
const SHORTEST: SignedDuration = SignedDuration::from_mins(20);

/// The certificates of one controller.
#[derive(Clone, Copy)]
pub struct Validity {
    pub until: Timestamp,
    lifetime: SignedDuration,
    /// `until` follows from a start that only the workload cluster shows.
    is_new: bool,
}

impl Validity {
    /// `None` unless the controller has joined and its config has been read.
    pub fn of(observed: &Observed, machine: &OwnMachine) -> Option<Self> {
        let (JoinRecord::Joined(joined), true) = (machine.record(), machine.config_read) else { return None };
        let lifetime = lifetime(machine.k0s_config());
        let end = |start: Timestamp| start.checked_add(lifetime.saturating_sub(BACKDATED)).ok();
        // A move or a restore resets the creation time, and a take-over records the join late.
        let known = annotations::time(machine.object.annotations(), EXPIRY)
            .or_else(|| end(machine.created().min(joined)))?;
        let newer =
            last_start(observed, machine).and_then(end).filter(|it| it.as_second() > known.as_second());
        Some(Self { until: newer.unwrap_or(known), lifetime, is_new: newer.is_some() })
    }

    fn margin(self) -> SignedDuration {
        (self.lifetime / 6).max(LEAST_MARGIN.min(self.lifetime.saturating_sub(BACKDATED) / 2))
    }

    /// From when the controller should be restarted.
    pub fn due(self) -> Timestamp {
        self.until.checked_sub(self.margin()).unwrap_or(Timestamp::MIN)
    }

    /// Whether a rollout that begins then can end in time. With the default lifetime it gets six days, just below the
    /// smallest `certificatesExpiryDays`.
    pub fn leaves_time_after(self, at: Timestamp) -> bool {
        self.until.duration_since(at) >= (self.margin() / 10).min(DAY * 6)
    }

    /// A time until which the certificates last at least if the controller restarts at `now` or later.
    pub fn after_restart_from(self, now: Timestamp) -> Timestamp {
        self.step_at(now).start.checked_add(self.lifetime.saturating_sub(BACKDATED)).unwrap_or(Timestamp::MAX)
    }

    /// From `due` on, time counts in twelfths of the lifetime, so that a message does not change in every reconcile.
    pub fn step_at(self, now: Timestamp) -> Range<Timestamp> {
        let (late, length) =
            (now.duration_since(self.due()).as_secs(), (self.lifetime.as_secs() / 12).max(1));
        let start = late.max(0) / length * length;
        let after =
            |seconds| self.due().checked_add(SignedDuration::from_secs(seconds)).unwrap_or(Timestamp::MAX);
        after(start)..after(start.saturating_add(length))
    }

    pub fn is_too_short(self) -> bool {
        self.lifetime < SHORTEST
    }
}

/// The expiry that is recorded for a k0s that was started with this configuration, at this time or later.
pub fn expiry_after(start: Timestamp, config: Option<&ClusterConfig>) -> Option<String> {
    Some(format!("{:.0}", start.checked_add(lifetime(config).saturating_sub(BACKDATED)).ok()?))
}

fn lifetime(config: Option<&ClusterConfig>) -> SignedDuration {
    let of = |part: &str| {
        let text = config.and_then(|it| it.text(&format!("{part}.ca.certificatesExpireAfter")));
        let given = text.and_then(|it| it.parse::<SignedDuration>().ok());
        given.filter(SignedDuration::is_positive).unwrap_or(CERTIFICATE_LIFETIME)
    };
    let has_etcd = config.is_some_and(|it| k0s::Storage::of::<&str>(it, &[]) == k0s::Storage::OwnEtcd);
    if has_etcd { of("api").min(of("storage.etcd")) } else { of("api") }
}

/// When we made the last Plan that has restarted this controller. Its id has that time by our clock.
fn last_start(observed: &Observed, machine: &OwnMachine) -> Option<Timestamp> {
    let node = observed.control_node(machine.name())?;
    let signal = node.signal.as_ref()?;
    let millisecond = match signal.plan.strip_prefix(&certificates::plan_prefix(observed)) {
        Some(rest) => (signal.status == "Completed").then_some(rest)?,
        // An update also completes on a controller that has its version already, so only the change proves a start.
        None => in_place::new_version(observed, machine)
            .filter(|_| signal.version == node.version)
            .and(signal.plan.strip_prefix(&in_place::plan_prefix(observed)))?,
    };
    Timestamp::from_millisecond(millisecond.parse().ok()?).ok().filter(|at| *at <= observed.now)
}

/// Records an expiry that the next Plan or a move would make us forget.
pub fn record(observed: &Observed, machine: &OwnMachine) -> Option<Effect<Action>> {
    let validity = Validity::of(observed, machine)?;
    // With `certificatesExpiryDays`, the annotation would also change when the Machine is replaced.
    let rests_on_creation = !machine.has(EXPIRY)
        && observed.object.spec.certificates_expiry_days().is_none()
        && matches!(machine.record(), JoinRecord::Joined(at) if at.duration_since(machine.created()) > DAY);
    (validity.is_new || rests_on_creation)
        .then(|| patch::annotate(&machine.object, &json!({ EXPIRY: format!("{:.0}", validity.until) })))
}
