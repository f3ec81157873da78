//! What users read in the status: it tells what is observed, also when a reconcile fails (H-42).

mod conditions;
pub mod events;
pub mod grace_period;

use api::hosted::{
    CertificateStatus, DynamicConfigStatus, EtcdMemberStatus, EtcdStatus, HostedClusterStatus,
    HostedDeprecated, HostedDeprecatedV1Beta1, HostedEndpoint, TemplateStatus, VolumeResizeStatus,
};
use api::reasons::cluster::reconciled;
use cluster_api::ValidationError;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use reconcile::{Condition, ConditionStatus};

use crate::decide::Step;
use crate::endpoint::plan::former_routes;
use crate::endpoint::routing;
use crate::etcd::defragment::Defragment;
use crate::observed::history::ready_versions;
use crate::observed::{Observed, count};
use crate::resources::inventory::{self, Kind, Part};
use crate::resources::template::{INPUTS, LAYOUT};
use crate::rollout::upgrade;
use crate::situation::Situation;
use crate::storage::growth::Growth;
use crate::storage::replacement::{self, Replace};
use crate::{health, nodes, quorum_recovery, restore};

pub use conditions::invalid_spec;

type StatusAndConditions = (Option<HostedClusterStatus>, Vec<Condition>);

/// Status and conditions of a cluster with a valid spec.
pub fn of(situation: &Situation<'_>, step: &Step) -> StatusAndConditions {
    let observed = situation.observed;
    let mut conditions = conditions::of(situation, step);
    conditions.extend(nodes::status::of(situation));
    conditions.extend(situation.rotation.condition());
    quorum_recovery::status::add(situation, &mut conditions);
    let mut status = with_counts(observed);
    status.restore = restore::status::add(situation, &mut conditions).map(Box::new);
    status.health = health::status::add(situation, &mut conditions);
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
    status.etcd = situation.membership.as_ref().map(|_| etcd(situation, step));
    status.certificates = certificates(situation);
    status.dynamic_config = dynamic_config(situation);
    status.volume_resize = volume_resize(situation, step);
    status.template = observed.control_plane.as_ref().and_then(|set| {
        let text = |key: &str| set.annotation(key).map(ToOwned::to_owned);
        Some(TemplateStatus { layout: text(LAYOUT)?, inputs: text(INPUTS)? })
    });
    status.deprecated = Some(deprecated(observed, &conditions));
    (Some(status), conditions)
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

/// It may have written data that the lowest one cannot read, so it is remembered when its pods are gone (H-27).
fn highest_version(situation: &Situation<'_>, lowest: Option<&str>) -> Option<String> {
    let observed = situation.observed;
    let is_history = situation.is_rolled_out() || upgrade::starts_over(observed, &situation.desired);
    let known = observed.status.highest_version.as_ref().filter(|_| !is_history);
    let highest = ready_versions(observed).chain(known.and_then(|text| text.parse().ok())).max()?.to_string();
    (Some(&*highest) != lowest).then_some(highest)
}

fn etcd(situation: &Situation<'_>, step: &Step) -> EtcdStatus {
    let last_defragmentation = match step {
        Step::Defragment(Defragment::Done(_)) => Some(Time(situation.observed.now)),
        _ => situation.observed.status.etcd.as_ref().and_then(|etcd| etcd.last_defragmentation.clone()),
    };
    let recovery = situation.recovery_offer();
    let mut status = EtcdStatus { last_defragmentation, recovery, ..EtcdStatus::default() };
    let Some(membership) = &situation.membership else { return status };
    status.shrinking_since = membership.shrinking_since(situation.observed).map(Time);
    let Some(record) = &membership.record else { return status };
    let ready = |name: &str| membership.pods.iter().any(|pod| pod.name == name && pod.ready);
    let member = |name: &str, id: &str, learner: bool| EtcdMemberStatus {
        name: name.to_owned(),
        id: (!id.is_empty()).then(|| id.to_owned()),
        learner: learner.then_some(true),
        ready: Some(ready(name)),
    };
    status.replicas = Some(count(record.members.len()));
    status.members = record.members.iter().map(|one| member(&one.name, &one.id, false)).collect();
    status.members.extend(record.joining.iter().map(|one| member(&one.name, &one.id, true)));
    status
}

fn volume_resize(situation: &Situation<'_>, step: &Step) -> Option<VolumeResizeStatus> {
    let replaced = |growth: &&Growth<'_>| matches!(step, Step::Replace(set, Replace::Confirm | Replace::Delete) if *set == growth.set().name);
    let replaced = situation.growths.iter().find(replaced);
    // A record is worthless without its digest, and the caches may not show yet that it is needed.
    let former =
        situation.observed.status.volume_resize.as_ref().filter(|former| former.record_digest.is_some());
    if replaced.is_none() && former.is_some() && replacement::records(situation.observed).next().is_some() {
        return former.cloned();
    }
    let growth = replaced.or(situation.growths.first())?;
    Some(VolumeResizeStatus {
        claim: growth.size.template.clone(),
        step: format!("{:?}", growth.stage()),
        record_digest: replaced.map(|growth| replacement::digest(growth.set())),
    })
}

fn certificates(situation: &Situation<'_>) -> Vec<CertificateStatus> {
    let observed = situation.observed;
    let secrets = inventory::needed(&situation.desired).filter(|item| item.kind == Kind::Secret);
    let mut names: Vec<_> = secrets.map(|item| (item.name, item.part == Part::Ca)).collect();
    names.sort();
    let status = |(secret, is_ca): (String, bool)| {
        let (_, not_after) = observed.secret(&secret)?.fact.validity?;
        Some(CertificateStatus { secret, not_after: Time(not_after), is_ca: is_ca.then_some(true) })
    };
    names.into_iter().filter_map(status).collect()
}

fn dynamic_config(situation: &Situation<'_>) -> Option<DynamicConfigStatus> {
    let known = situation.observed.known_config();
    if known.is_some() || k0s::dynamic_config_enabled(&situation.desired.flags) {
        return known;
    }
    // Without dynamic configuration the field tells only which workload cluster it is.
    let workload = situation.observed.workload.as_ref()?.yes()?;
    Some(DynamicConfigStatus {
        digest: String::new(),
        workload_uid: Some(workload.uid.clone()),
        agent_port: None,
    })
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
