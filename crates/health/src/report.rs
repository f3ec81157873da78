//! The findings as conditions.

use api::reasons::cluster::{components_healthy as healthy, config_applied, endpoint_reachable as endpoint};
use cluster_api::conditions::find;
use k8s_openapi::apimachinery::pkg::apis::meta::v1 as meta;
use reconcile::{Condition, ConditionStatus};

use crate::{Config, Contact, Findings, State};

/// So many differing settings are named.
const MOST_NAMED: usize = 5;

/// Where users find the configuration and the log of a kind of control plane.
#[derive(Clone, Copy, Debug)]
pub struct Place {
    /// The field with the k0s configuration.
    pub field: &'static str,
    /// The log of k0s.
    pub log: &'static str,
}

/// What the conditions of one control plane follow from.
#[derive(Clone, Copy, Debug)]
pub struct Report<'a> {
    /// `None` while nothing is checked.
    pub findings: Option<&'a Findings>,
    /// The configuration, with the next record.
    pub config: &'a Config<'a>,
    /// The conditions that were written last. They stay until there is a verdict, so that a restarted manager writes nothing.
    pub former: &'a [meta::Condition],
    /// The words of this kind.
    pub place: Place,
}

impl Report<'_> {
    /// `ControlPlaneComponentsHealthy`.
    pub fn components(self) -> Option<Condition> {
        let findings = self.findings.filter(|it| !it.states.is_empty() || it.has_konnectivity)?;
        let failed = |reason, message: String| Some(Condition::new(healthy::TYPE, false, reason, message));
        if let Some((component, failure, replicas)) = findings.first_failure() {
            let Place { field, log } = self.place;
            let remedy = if findings.errors.contains_key(&component) {
                format!("correct that in {field} or the flags of k0s")
            } else {
                format!("find its error in {log}, and correct that in {field} or the flags of k0s")
            };
            return failed(
                component.reason(),
                format!("{}; {remedy}", findings.problem(component, failure, &replicas)),
            );
        }
        let has = |state| findings.states.values().any(|it| *it == state);
        let former = self.former(healthy::TYPE);
        let was = |reason| {
            former.as_ref().is_some_and(|it| it.status == ConditionStatus::False && it.reason == reason)
        };
        let is_unproven = crate::Component::ALL.into_iter().any(|component| {
            was(component.reason()) && (has(State::Starting) || findings.trial == crate::Trial::Open)
        });
        match &findings.konnectivity {
            _ if findings.is_silent => {
                let message =
                    "no API server answers a request for /api/v1/componentstatuses from the manager";
                Some(Condition::new(
                    healthy::TYPE,
                    ConditionStatus::Unknown,
                    healthy::INSPECTION_FAILED,
                    message,
                ))
            }
            _ if is_unproven => former,
            _ if let Some(Err(problem)) = &findings.add_ons => {
                failed(healthy::ADD_ON_UNHEALTHY, problem.clone())
            }
            _ if findings.add_ons.is_none() && was(healthy::ADD_ON_UNHEALTHY) => former,
            Some(Err(problem)) => failed(healthy::KONNECTIVITY_UNHEALTHY, problem.clone()),
            None if was(healthy::KONNECTIVITY_UNHEALTHY) => former,
            None if findings.states.is_empty() => former,
            _ if has(State::Working) || findings.states.is_empty() => {
                Some(Condition::new(healthy::TYPE, true, healthy::HEALTHY, ""))
            }
            _ => former,
        }
    }

    /// `EndpointReachable`.
    pub fn endpoint(self) -> Option<Condition> {
        let (address, contact) = self.findings?.endpoint.as_ref()?;
        let Some(contact) = contact else {
            return self
                .former(endpoint::TYPE)
                .filter(|former| former.message.starts_with(&format!("{address} ")));
        };
        let has_answered = self.config.record.and_then(|it| it.reached_endpoint.as_ref()) == Some(address);
        let unless_lost = |reason| if has_answered { endpoint::ENDPOINT_LOST } else { reason };
        let (status, reason, message) = match contact {
            Contact::Own => (ConditionStatus::True, endpoint::REACHABLE, "can be reached from the manager"),
            Contact::Avoided => (ConditionStatus::Unknown, endpoint::NOT_CHECKED, "is a local address"),
            Contact::Nobody => (
                ConditionStatus::False,
                unless_lost(endpoint::ENDPOINT_UNREACHABLE),
                "cannot be reached from the manager; check the address, its DNS record and its load balancer",
            ),
            Contact::Foreign => (
                ConditionStatus::False,
                unless_lost(endpoint::ENDPOINT_FOREIGN),
                "answers the manager with a certificate that is not this cluster's; check the address, its \
                 DNS record, and that its load balancer passes TLS through",
            ),
        };
        Some(Condition::new(endpoint::TYPE, status, reason, format!("{address} {message}")))
    }

    /// The condition of this type, if the configuration in the spec has no effect.
    pub fn config(self, type_: &'static str) -> Option<Condition> {
        let field = self.place.field;
        if let Some(ignored) = self.config.record?.ignored.as_ref() {
            let message =
                format!("k0s ignores the configuration: {}; correct that in {field}", ignored.cause);
            return Some(Condition::new(type_, false, config_applied::CONFIG_IGNORED, message));
        }
        let rolled_back = self.config.rolled_back()?;
        let differences = self.config.differences(&rolled_back.replacement).into_iter().take(MOST_NAMED);
        let paths: Vec<_> = differences.map(|path| format!("{field}.spec{path}")).collect();
        // The API server takes its gates from a file, which follows the spec.
        let has_gates = paths.iter().any(|path| path.contains(".spec.featureGates"));
        let urgency = if has_gates {
            " before a replica is replaced, because a new API server would still get these feature gates"
        } else {
            ""
        };
        let message = format!(
            "with the new settings {}; rolled back to the previous settings, so correct {}{urgency}",
            rolled_back.cause,
            paths.join(", ")
        );
        Some(Condition::new(type_, false, config_applied::CONFIG_ROLLED_BACK, message))
    }

    fn former(self, type_: &'static str) -> Option<Condition> {
        let former = find(self.former, type_)?;
        let status = if former.status == "Unknown" {
            ConditionStatus::Unknown
        } else {
            (former.status == "True").into()
        };
        Some(Condition::copied(type_, status, &*former.reason, &*former.message))
    }
}

/// Whether one of these conditions deserves a warning event. An address that has never answered may be a private one.
pub fn is_warning(condition: &Condition) -> bool {
    let warnings = [
        healthy::SCHEDULER_UNHEALTHY,
        healthy::CONTROLLER_MANAGER_UNHEALTHY,
        healthy::KONNECTIVITY_UNHEALTHY,
        healthy::ADD_ON_UNHEALTHY,
        endpoint::ENDPOINT_LOST,
        config_applied::CONFIG_ROLLED_BACK,
        config_applied::CONFIG_IGNORED,
    ];
    warnings.iter().any(|reason| condition.reason == *reason)
}
