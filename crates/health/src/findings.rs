//! What the checks have found, as plain data for the rules.

use std::collections::BTreeMap;

use crate::Component;

/// The name for whichever replica answers at the cluster's address, if the manager can reach none directly.
pub const ANY_REPLICA: &str = "";

/// All that is known about one cluster. `None` means that there is no verdict yet.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Findings {
    /// The components of each replica, by its name.
    pub states: BTreeMap<(Component, String), State>,
    /// No replica has answered for a while.
    pub is_silent: bool,
    /// The last error in the log of each failing component.
    pub errors: BTreeMap<Component, String>,
    /// The digest of the k0s configuration that `trial` and `acceptance` are about.
    pub config: String,
    /// How the components have fared since it was applied.
    pub trial: Trial,
    /// What k0s has said about it.
    pub acceptance: Option<Acceptance>,
    /// Konnectivity is checked.
    pub has_konnectivity: bool,
    /// Whether the API server reaches Nodes, or the cause and the remedy.
    pub konnectivity: Option<Result<(), String>>,
    /// Whether CoreDNS and kube-proxy run, or the cause and the remedy.
    pub add_ons: Option<Result<(), String>>,
    /// The published address, if it is checked, and who answers there.
    pub endpoint: Option<(String, Option<Contact>)>,
    /// The controller is cut off, and the published address is why: replicas answer at their own addresses.
    pub blames_endpoint: bool,
}

/// The state of one component on one replica.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum State {
    /// The component has not been seen to run yet. Within a minute it gets another state.
    Starting,
    /// The component runs, or has been down only for a moment.
    Working,
    /// The component does not work.
    Failing(Failure),
    /// The component's API server does not tell.
    Unknown,
}

/// How a component fails.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Failure {
    /// The component stays down.
    Down,
    /// The component runs for a while each time, for example until it has taken its Lease.
    Exits,
}

/// How the components have fared with a configuration.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Trial {
    /// The outcome is not known yet, or the replicas differ.
    #[default]
    Open,
    /// All have run for a while.
    Passed,
    /// This one works on no replica.
    Failed(Component, Failure),
}

/// What k0s has said about a configuration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Acceptance {
    /// k0s has applied the configuration.
    Applied,
    /// k0s rejects the configuration with this error.
    Ignored(String),
}

/// Who answers at the published address.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Contact {
    /// The cluster.
    Own,
    /// A server with a certificate of another CA.
    Foreign,
    /// Nobody.
    Nobody,
    /// The address is not dialled.
    Avoided,
}

/// Why a rollout does not go on.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Halt {
    /// Whether the components of a new replica run is not known yet.
    Starting(String),
    /// A component that works on an old replica fails on a new one.
    Regression(String),
}

impl Findings {
    /// The state of a component on a replica.
    pub fn state(&self, component: Component, replica: &str) -> State {
        self.states.get(&(component, replica.to_owned())).copied().unwrap_or(State::Unknown)
    }

    /// Why the `old` replicas stay for now, although the `new` ones are Ready (H-106).
    pub fn halt(&self, old: &[&str], new: &[&str]) -> Option<Halt> {
        let mut starting = None;
        for component in Component::ALL {
            let may_work =
                |name: &&&str| matches!(self.state(component, name), State::Working | State::Starting);
            let Some(kept) = old.iter().find(may_work) else { continue };
            for name in new {
                match (self.state(component, name), self.state(component, kept)) {
                    (State::Failing(failure), State::Working) => {
                        let problem = self.problem(component, failure, name);
                        return Some(Halt::Regression(format!(
                            "{problem}; it works on {kept}, so the rollout has stopped. To continue, \
                             correct the spec or revert the change"
                        )));
                    }
                    (State::Failing(_) | State::Starting, _) => {
                        starting = Some(format!("waiting for {} to run on {name}", component.binary()));
                    }
                    (State::Working | State::Unknown, _) => {}
                }
            }
        }
        starting.map(Halt::Starting)
    }

    /// The first failing component, with the names of its replicas.
    pub(crate) fn first_failure(&self) -> Option<(Component, Failure, String)> {
        let failing = self.states.iter().filter_map(|((component, name), state)| match state {
            State::Failing(failure) => Some((*component, *failure, name.as_str())),
            _ => None,
        });
        let (component, failure, _) = failing.clone().next()?;
        let names: Vec<_> = failing.filter(|it| it.0 == component).map(|it| it.2).collect();
        Some((component, failure, names.join(", ")))
    }

    /// A failure in words.
    pub(crate) fn problem(&self, component: Component, failure: Failure, replicas: &str) -> String {
        let how = if failure == Failure::Down { "does not start" } else { "keeps exiting" };
        let place = if replicas.is_empty() { String::new() } else { format!(" on {replicas}") };
        let error = self.errors.get(&component).map_or_default(|error| format!(": {error}"));
        format!("{} {how}{place}{error}", component.binary())
    }
}
