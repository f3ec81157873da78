//! What users read in the status: it tells what is observed, also when a reconcile fails (H-42).

mod conditions;
pub mod events;
pub mod grace_period;

use api::hosted::{
    HostedClusterStatus, HostedDeprecated, HostedDeprecatedV1Beta1, HostedEndpoint, TemplateStatus,
};
use api::reasons::cluster::reconciled;
use cluster_api::ValidationError;
use reconcile::{Condition, ConditionStatus, Plan};

use crate::certificates::status::expiries;
use crate::endpoint::plan::former_routes;
use crate::endpoint::routing;
use crate::etcd::status::members;
use crate::health::status::dynamic_config;
use crate::nodes;
use crate::observed::history::ready_versions;
use crate::observed::{Observed, count};
use crate::plan::{ClusterPlan, SOON, until};
use crate::proposal::Decision;
use crate::resources::template::{INPUTS, LAYOUT};
use crate::rollout::status::highest_version;
use crate::rollout::upgrade;
use crate::situation::Situation;
use crate::storage::status::{database_size, volume_resize};

pub use conditions::invalid_spec;

type StatusAndConditions = (Option<HostedClusterStatus>, Vec<Condition>);

/// The status and the conditions of a cluster with a valid spec, while operations add to them.
pub struct Report {
    pub status: HostedClusterStatus,
    pub conditions: Vec<Condition>,
}

impl Report {
    /// `downtime` is the message of an operation other than a hibernation that keeps the cluster down.
    pub fn of(situation: &Situation<'_>, decision: &Decision<'_>, downtime: Option<&str>) -> Self {
        let mut conditions = conditions::of(situation, decision, downtime);
        conditions.extend(nodes::status::of(situation));
        conditions.extend(situation.rotation.condition());
        Self { status: of(situation), conditions }
    }

    pub fn condition(&mut self, type_: &str) -> Option<&mut Condition> {
        self.conditions.iter_mut().find(|it| it.type_ == type_)
    }

    /// A plan that has no effects yet.
    pub fn into_plan(self, situation: &Situation<'_>, decision: &Decision<'_>) -> ClusterPlan {
        let (Self { mut status, conditions }, observed) = (self, situation.observed);
        status.deprecated = Some(deprecated(observed, &conditions));
        let mut events = events::of_conditions(&conditions);
        events.extend(events::of_changes(situation, &conditions));
        let end_of_grace = grace_period::timer(observed, &conditions);
        let mut requeue = decision.requeue.or_sooner(end_of_grace.map_or_default(|end| until(observed, end)));
        // Settings are taken back once the status records that, and a change of the status alone triggers no reconcile.
        let rolled_back = |status: &HostedClusterStatus| status.health.clone().and_then(|it| it.rolled_back);
        if rolled_back(&status) != rolled_back(&observed.status) {
            requeue = requeue.or_sooner(SOON);
        }
        let nothing = Plan::nothing(decision.step.name, &decision.step.message);
        Plan { status: Some(status), conditions, events, requeue, ..nothing }
    }
}

fn of(situation: &Situation<'_>) -> HostedClusterStatus {
    let observed = situation.observed;
    let mut status = with_counts(observed);
    status.upgrade_blocked_by =
        situation.blocked.as_ref().and_then(|_| upgrade::blocked_by(observed, &situation.desired));
    status.observed_generation = observed.generation;
    status.updated_replicas = Some(situation.updated_replicas());
    // Pods that have the template of this spec run its version, even if admission has left no tag in that template.
    let asked = || {
        observed
            .spec
            .version
            .as_ref()
            .filter(|_| situation.is_rolled_out())
            .map(|_| situation.desired.version.to_string())
    };
    status.version =
        ready_versions(observed).min().map(|version| version.to_string()).or(status.version).or_else(asked);
    status.highest_version = highest_version(situation, status.version.as_deref());
    if let Some(endpoint) = situation.endpoint().filter(|_| situation.outgoing.is_none()) {
        status.former_external_addresses.clone_from(&situation.former_addresses);
        status.external_address = Some(endpoint.host.clone());
        status.endpoint = Some(HostedEndpoint {
            host: endpoint.host.clone(),
            port: i32::from(endpoint.port),
            node: endpoint.node.clone(),
        });
    }
    status.routing = routing::status(observed, former_routes::unused_since(situation));
    status.etcd = situation.membership.as_ref().map(|_| members(situation));
    status.database_size = database_size(observed);
    status.certificates = expiries(situation);
    status.dynamic_config = dynamic_config(situation);
    status.volume_resize = volume_resize(situation);
    status.template = observed.control_plane.as_ref().and_then(|set| {
        let text = |key: &str| set.annotation(key).map(ToOwned::to_owned);
        Some(TemplateStatus { layout: text(LAYOUT)?, inputs: text(INPUTS)? })
    });
    status
}

/// Status and conditions of a cluster whose spec is invalid and has never been valid.
pub fn of_rejected(observed: &Observed, errors: &[ValidationError]) -> StatusAndConditions {
    let conditions = conditions::of_rejected(observed, errors);
    let mut status = with_counts(observed);
    status.observed_generation = observed.generation;
    if let Some(routing) = &mut status.routing {
        routing.host_names.retain(|host| !observed.routes.forbidden.contains(host));
    }
    status.deprecated = Some(deprecated(observed, &conditions));
    (Some(status), conditions)
}

/// Status and conditions of a cluster that is being deleted.
pub fn of_deleted(observed: &Observed, message: &str) -> StatusAndConditions {
    (Some(with_counts(observed)), conditions::of_deleted(observed, message))
}

/// Status and conditions of a cluster whose pods cannot be observed.
pub fn of_unobserved(observed: &Observed, mut conditions: Vec<Condition>) -> StatusAndConditions {
    conditions.extend(conditions::hosting(observed));
    conditions.extend(conditions::last_observed(observed));
    let deprecated = Some(deprecated(observed, &conditions));
    (Some(HostedClusterStatus { conditions: Vec::new(), deprecated, ..observed.status.clone() }), conditions)
}

/// The last status with the current number of replicas. The driver adds the conditions.
fn with_counts(observed: &Observed) -> HostedClusterStatus {
    let selector = observed.metadata.control_plane_selector();
    let selector: Vec<_> = selector.iter().map(|(key, value)| format!("{key}={value}")).collect();
    let mut status = observed.status.clone();
    status.conditions = Vec::new();
    status.replicas = Some(count(observed.pods.len()));
    status.ready_replicas = Some(observed.ready());
    status.selector = Some(selector.join(","));
    status
}

fn deprecated(observed: &Observed, conditions: &[Condition]) -> HostedDeprecated {
    let problem = conditions
        .iter()
        .find(|condition| condition.type_ == reconciled::TYPE && condition.status != ConditionStatus::True);
    let text = match problem {
        Some(problem) => format!("Failed reconciling {}, {}", problem.reason, problem.message),
        None => "Reconciliation successful".to_owned(),
    };
    HostedDeprecated {
        v1beta1: Some(HostedDeprecatedV1Beta1 {
            ready: Some(observed.ready() >= observed.spec.effective_replicas()),
            reconciliation_status: Some(text),
        }),
    }
}
