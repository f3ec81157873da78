//! From single answers to verdicts (H-105).
//!
//! One answer proves nothing. k0s restarts a component when its settings change, and five seconds after each exit. A controller
//! manager with a bad network range answers for some 15 seconds, until it has taken its Lease. And both components exit when they
//! cannot renew their Leases, which is the database's fault.

use std::collections::BTreeMap;

use jiff::{SignedDuration, Timestamp};

use crate::{ANY_REPLICA, Component, Failure, Findings, State, Trial};

/// The time between two questions while something is open. It is shorter than the pause of k0s after an exit.
pub(crate) const OFTEN: SignedDuration = SignedDuration::from_secs(4);
/// The time between two questions at rest.
pub(crate) const SELDOM: SignedDuration = SignedDuration::from_mins(1);
/// After this time a component that has run before is failing, and a replica that does not answer is unknown.
const DOWN_LIMIT: SignedDuration = SignedDuration::from_secs(40);
/// A new replica that does not answer for this time holds up no rollout any more.
const SILENCE_LIMIT: SignedDuration = SignedDuration::from_secs(12);
/// k0s starts the components only after its API server is Ready.
const START_LIMIT: SignedDuration = SignedDuration::from_mins(1);
/// A component that has run for this time has had its turn at the Lease.
const STEADY: SignedDuration = SignedDuration::from_secs(30);
/// Exits that are closer than this have one cause, such as new settings.
const SAME_CAUSE: SignedDuration = SignedDuration::from_secs(10);
/// So many exits on any replicas, each at most this long after the last, are a failure.
const REPEATED: (u32, SignedDuration) = (3, SignedDuration::from_secs(75));

/// The components that an API server reports on, and whether each runs. It is empty if there was no usable answer.
pub type Answer = BTreeMap<Component, bool>;

/// The recent answers of a cluster's replicas.
#[derive(Clone, Debug, Default)]
pub struct History {
    config: String,
    /// The id of each replica, which changes when it restarts.
    replicas: Vec<(String, String)>,
    series: BTreeMap<(Component, String), Series>,
    /// How often each component has exited in a row, and when it last did.
    exits: BTreeMap<Component, (u32, Timestamp)>,
    /// When the configuration or a replica was last new, or a replica left during the trial.
    changed: Option<Timestamp>,
    trial: Trial,
}

/// One component on one replica.
#[derive(Clone, Copy, Debug)]
struct Series {
    state: State,
    /// The last answer, and since when it has been the same.
    answer: Option<(Option<bool>, Timestamp)>,
    has_exited: bool,
    /// The component's failure has been seen with the present configuration.
    is_confirmed: bool,
}

impl Series {
    const fn new(state: State) -> Self {
        Self { state, answer: None, has_exited: false, is_confirmed: false }
    }

    /// For how long it has given this answer.
    fn lasts(&self, answer: Option<bool>, now: Timestamp) -> Option<SignedDuration> {
        self.answer.filter(|(last, _)| *last == answer).map(|(_, since)| now.duration_since(since))
    }

    fn failure(&self) -> Option<Failure> {
        if let State::Failing(failure) = self.state { Some(failure) } else { None }
    }
}

impl History {
    /// Sets what is checked: the digest of the applied configuration, and name and id of each replica. Returns whether
    /// something is new.
    pub fn follow(
        &mut self,
        now: Timestamp,
        config: &str,
        replicas: &[(String, String)],
        components: &[Component],
    ) -> bool {
        let stays = |name: &String| replicas.iter().any(|it| it.0 == *name && self.replicas.contains(it));
        self.series.retain(|(component, name), _| {
            components.contains(component) && (name == ANY_REPLICA || stays(name))
        });
        let known = self.series.len();
        for key in components.iter().flat_map(|it| replicas.iter().map(|(name, _)| (*it, name.clone()))) {
            self.series.entry(key).or_insert(Series::new(State::Starting));
        }
        let is_new = self.config != config || self.series.len() > known;
        if self.config != config {
            self.series.values_mut().for_each(|series| *series = Series::new(series.state));
        }
        if is_new {
            self.exits.clear();
            (self.changed, self.trial) = (Some(now), Trial::Open);
        } else if self.trial == Trial::Open && self.replicas.len() > replicas.len() {
            // The one that has left may have held the Lease, so the others have not had their turn.
            self.changed = self.changed.and(Some(now));
        }
        (self.config, self.replicas) = (config.to_owned(), replicas.to_vec());
        is_new
    }

    /// Skips the close watch of what is new, because an earlier manager has kept it.
    pub fn trust(&mut self) {
        self.changed = None;
    }

    /// Adds the answers of one round, by the name of the replica. Those that are missing have not answered.
    pub fn record(&mut self, now: Timestamp, answers: &BTreeMap<String, Answer>) {
        for component in Component::ALL {
            let is_checked = self.series.keys().any(|key| key.0 == component);
            let any = (component, ANY_REPLICA.to_owned());
            if answers.contains_key(ANY_REPLICA) && is_checked {
                self.series.entry(any).or_insert(Series::new(State::Starting));
            } else if !answers.is_empty() {
                self.series.remove(&any);
            }
            self.note_answers(component, now, answers);
            self.judge(component, now);
        }
        self.trial = self.trial_at(now);
    }

    fn note_answers(&mut self, component: Component, now: Timestamp, answers: &BTreeMap<String, Answer>) {
        let mut exits =
            self.exits.remove(&component).filter(|(_, last)| now.duration_since(*last) <= REPEATED.1);
        for ((_, name), series) in self.series.iter_mut().filter(|(key, _)| key.0 == component) {
            let answer = answers.get(name).and_then(|answer| answer.get(&component)).copied();
            series.has_exited &= exits.is_some();
            match (series.answer.map(|(former, _)| former), answer) {
                (Some(former), _) if former == answer => continue,
                (Some(Some(true)), Some(false)) => {
                    series.has_exited = true;
                    if exits.is_none_or(|(_, last)| now.duration_since(last) >= SAME_CAUSE) {
                        exits = Some((exits.map_or(0, |(count, _)| count).saturating_add(1), now));
                    }
                }
                // What fails together with an API server or its database is not at fault.
                (Some(Some(_)), None) => exits = None,
                _ => {}
            }
            series.answer = Some((answer, now));
        }
        self.exits.extend(exits.map(|exits| (component, exits)));
    }

    fn judge(&mut self, component: Component, now: Timestamp) {
        let exits = self.exits.get(&component);
        let is_calm = exits.is_none_or(|(_, last)| now.duration_since(*last) >= STEADY);
        let repeats = exits.is_some_and(|(count, _)| *count >= REPEATED.0) && !is_calm;
        // That series exists only while no replica can be reached directly, so their answers are not worth a wait.
        let is_indirect = self.series.contains_key(&(component, ANY_REPLICA.to_owned()));
        let silence_limit = if is_indirect { SignedDuration::ZERO } else { SILENCE_LIMIT };
        // k0s starts both components together, so one that runs shows that the replica's start is over.
        let steady = self.series.iter().filter(|(_, series)| series.lasts(Some(true), now) >= Some(STEADY));
        let started: Vec<_> = steady.map(|((_, name), _)| name.clone()).collect();
        for ((_, name), series) in self.series.iter_mut().filter(|(key, _)| key.0 == component) {
            let is_new = matches!(series.state, State::Starting | State::Unknown);
            let [up, down, silent] = [Some(true), Some(false), None].map(|answer| series.lasts(answer, now));
            if down >= Some(if is_new && !started.contains(name) { START_LIMIT } else { DOWN_LIMIT }) {
                (series.state, series.is_confirmed) = (State::Failing(Failure::Down), true);
            } else if repeats && series.has_exited {
                (series.state, series.is_confirmed) = (State::Failing(Failure::Exits), true);
            } else if (up.is_some() && is_new) || (up >= Some(STEADY) && is_calm) {
                series.state = State::Working;
            } else if silent >= Some(if is_new { silence_limit } else { DOWN_LIMIT }) {
                series.state = State::Unknown;
            } else if down.is_some() && is_new {
                series.state = State::Starting;
            }
        }
    }

    fn trial_at(&self, now: Timestamp) -> Trial {
        let answering = self.series.iter().filter(|(_, series)| series.lasts(None, now).is_none());
        for component in Component::ALL {
            let own = answering.clone().filter(|(key, _)| key.0 == component);
            let failures: Vec<_> = own.map(|(_, it)| it.failure().filter(|_| it.is_confirmed)).collect();
            // Only the leader exits late, so the others prove nothing.
            if failures.contains(&Some(Failure::Exits)) {
                return Trial::Failed(component, Failure::Exits);
            } else if !failures.is_empty() && failures.iter().all(Option::is_some) {
                return Trial::Failed(component, Failure::Down);
            }
        }
        let is_steady = |it: &Series| it.state == State::Working && it.lasts(Some(true), now) >= Some(STEADY);
        let all: Vec<_> = answering.map(|(_, series)| is_steady(series)).collect();
        if self.is_recent(now) || all.is_empty() || all.contains(&false) {
            Trial::Open
        } else {
            Trial::Passed
        }
    }

    /// k0s takes some seconds to restart a component with new settings.
    fn is_recent(&self, now: Timestamp) -> bool {
        self.changed.is_some_and(|at| now.duration_since(at) < SAME_CAUSE + STEADY)
    }

    /// How long after this round the next one is due.
    pub fn pause(&self, now: Timestamp) -> SignedDuration {
        let is_open = |series: &Series| {
            let [up, down] = [true, false].map(|answer| series.lasts(Some(answer), now));
            let is_on_trial = self.changed.is_some() && up.is_some_and(|up| up < STEADY);
            is_on_trial
                || series.state == State::Starting
                || down.is_some_and(|down| down < START_LIMIT * 2)
                || (up.is_some() && series.failure().is_some())
        };
        let is_open = self.is_recent(now) || !self.exits.is_empty() || self.series.values().any(is_open);
        if is_open { OFTEN } else { SELDOM }
    }

    /// What follows from the answers so far.
    pub fn findings(&self, now: Timestamp) -> Findings {
        let is_silent = |it: &Series| it.state == State::Unknown && it.lasts(None, now) >= Some(DOWN_LIMIT);
        Findings {
            states: self.series.iter().map(|(key, series)| (key.clone(), series.state)).collect(),
            is_silent: !self.series.is_empty() && self.series.values().all(is_silent),
            config: self.config.clone(),
            trial: self.trial,
            ..Findings::default()
        }
    }
}
