//! What the health checks look at, and what follows from their findings (H-105 to H-107).

#[cfg(test)]
pub mod tests;

use std::net::SocketAddr;
use std::time::Duration;

use api::health::{CHECK_ENDPOINT, HealthStatus};
use api::reasons::k0s_control_plane::{
    control_plane_components_healthy as healthy, k0s_config_synced, reconciled, rolling_out,
};
use cluster_api::Reason;
use cluster_api::conditions::is_true;
use cluster_api::names::ANNOTATION_CLONED_FROM_NAME;
use health::{ANY_REPLICA, Component, Config, Halt, Place, Replica, Report, State, Subject};
use k0s::ClusterConfig;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Condition;
use kube::ResourceExt;
use membership::{Cause, Facts, JoinRecord, MachineFact, Step};
use reconcile::Key;
use serde_json::{Value, json};
use workload::Way;

use crate::adoption;
use crate::observed::annotations::CONFIG_HASH;
use crate::observed::{Observed, OwnMachine};
use crate::rollout::up_to_date;

const PLACE: Place =
    Place { field: "spec.k0sConfigSpec.k0s", log: "`journalctl -u k0scontroller` on the host" };

/// What is checked.
pub fn subject(observed: &Observed) -> Option<Subject> {
    let cluster = observed.cluster.as_ref().filter(|it| it.metadata.deletion_timestamp.is_none())?;
    let spec = &observed.object.spec.k0s_config_spec;
    let controllers = observed.joined().filter(|it| !it.object.is_deleting());
    // The arguments of controllers that we did not install are unknown, and so is which components they run.
    let is_known = !observed.is_adopting() && !controllers.clone().any(OwnMachine::is_hand_made);
    let (words, config) = (spec.words(), spec.cluster_config().ok()?);
    let is_single = k0s::flags(&words).iter().any(|flag| flag.name == "--single" && flag.is_true());
    let is_desired = observed.object.annotations().get(CHECK_ENDPOINT).is_none_or(|value| value != "false");
    let endpoint = cluster.endpoint().filter(|_| is_desired && spec.tunnel().is_none());
    let config_digest = observed.push.applied.clone().filter(|_| is_pushed(observed)).unwrap_or_default();
    let is_proven = config_digest.is_empty() || with_record(observed).is_some_and(|it| it.is_proven());
    Some(Subject {
        cluster: Key::of(cluster),
        way: Way::AsWritten,
        replicas: controllers.map(|machine| replica(observed, machine, &config)).collect(),
        components: if is_known { Component::probed(&words, &config) } else { Vec::new() },
        config: config_digest,
        has_konnectivity: is_known && !is_single && !k0s::is_disabled(&words, "konnectivity-server"),
        guards_metrics_api: false,
        expects_nodes: true,
        endpoint: endpoint
            .and_then(|it| Some((it.host.trim_matches(['[', ']']).to_owned(), it.port.try_into().ok()?))),
        is_cut_off: observed.workload.why_not().is_some(),
        pods: None,
        is_proven: is_proven
            && is_true(conditions(observed), healthy::TYPE)
            && !is_true(conditions(observed), rolling_out::TYPE),
    })
}

fn replica(observed: &Observed, machine: &OwnMachine, config: &ClusterConfig) -> Replica {
    let port = machine.k0s_config().unwrap_or(config).api_port();
    let usable = observed.direct_addresses(machine);
    Replica {
        name: machine.name().to_owned(),
        id: observed.running_version(machine).map_or_default(|version| version.to_string()),
        ways: usable.map(|address| Way::Controller(SocketAddr::new(address, port))).collect(),
    }
}

fn is_pushed(observed: &Observed) -> bool {
    up_to_date::is_dynamic(observed) && !adoption::keeps_config(observed)
}

fn conditions(observed: &Observed) -> &[Condition] {
    observed.object.status.as_ref().map_or(&[], |status| &status.conditions)
}

fn record(observed: &Observed) -> Option<&HealthStatus> {
    observed.object.status.as_ref()?.health.as_ref()
}

fn with_record(observed: &Observed) -> Option<Config<'_>> {
    // The k0s configuration is left out, or each replaced controller would bring back the settings that have failed.
    let revision = |machine: &OwnMachine| {
        let template =
            machine.infrastructure.as_ref().and_then(|it| it.annotation(ANNOTATION_CLONED_FROM_NAME));
        k0s::digest(&json!([machine.annotation(CONFIG_HASH), template, machine.object.spec.version]))
    };
    let revisions = observed.joined().filter(|it| !it.object.is_deleting()).map(revision).collect();
    let desired = observed.desired.as_ref()?.config.dynamic_part();
    Some(Config { desired, revisions, record: record(observed) })
}

/// The dynamic configuration that the running cluster should have. It lacks settings that were taken back.
pub fn in_force(observed: &Observed) -> Option<Value> {
    Some(with_record(observed)?.in_force())
}

/// What the status should remember. It stays as it is while the spec is invalid.
pub fn next_record(observed: &Observed) -> Option<HealthStatus> {
    let Some(config) = with_record(observed) else { return record(observed).cloned() };
    let applied = Some(k0s::digest(&config.in_force())).filter(|digest| observed.push.is_applied(digest));
    config.next_record(applied.as_deref(), observed.health.as_ref(), observed.now)
}

/// Settings are taken back once the status records that, and a change of the status alone triggers no reconcile.
pub fn next(observed: &Observed) -> Option<Duration> {
    let rolled_back = record(observed).and_then(|it| it.rolled_back.as_ref());
    (next_record(observed).and_then(|it| it.rolled_back).as_ref() != rolled_back)
        .then_some(Duration::from_secs(1))
}

/// The conditions that follow from the findings.
pub struct Verdicts {
    /// Components that cannot be inspected leave the verdict to the leases, because `Unknown` means an outage here.
    pub failing_component: Option<reconcile::Condition>,
    pub endpoint: Option<reconcile::Condition>,
    pub config_without_effect: Option<reconcile::Condition>,
}

impl Verdicts {
    pub fn of(observed: &Observed) -> Self {
        let next = next_record(observed);
        let config = &Config { record: next.as_ref(), ..with_record(observed).unwrap_or_default() };
        let report =
            Report { findings: observed.health.as_ref(), config, former: conditions(observed), place: PLACE };
        Self {
            failing_component: report.components().filter(health::is_warning),
            endpoint: report.endpoint(),
            config_without_effect: report.config(k0s_config_synced::TYPE),
        }
    }
}

/// The step, unless it would end a working controller for one whose components may not work. Repairs and restarts for new
/// certificates go on.
pub fn unless_halted(observed: &Observed, facts: &Facts, step: Step) -> Result<Step, (Reason, String)> {
    let step = failing_first(observed, facts, &step).unwrap_or(step);
    let voters = facts.active().filter(|it| matches!(it.record, JoinRecord::Joined(_)));
    let (old, new): (Vec<_>, Vec<_>) = voters.partition(|it| it.outdated || it.behind);
    let Some(halt) = halt(observed, &old, &new) else { return Ok(step) };
    let goes_on = match &step {
        Step::Delete(name) | Step::Replace(name) => {
            old.iter().any(|it| it.name == *name && it.unhealthy_since.is_none()) && !fails(observed, name)
        }
        Step::Create(None) => Some(facts.active().count()) >= facts.replicas,
        Step::StartUpdate(_) | Step::Wait(Cause::UpdateFailed(_)) => true,
        _ => false,
    };
    let is_updating =
        step == Step::Wait(Cause::PlanRuns) && facts.own_plan().is_some() && facts.restart_plan().is_none();
    match halt {
        Halt::Starting(message) if goes_on => Err((reconciled::WAITING_FOR_JOIN, message)),
        Halt::Regression(_) if is_updating => Ok(Step::CancelUpdate),
        Halt::Regression(message) if goes_on => restart(facts).ok_or((reconciled::ROLLOUT_HALTED, message)),
        _ => Ok(step),
    }
}

fn fails(observed: &Observed, name: &str) -> bool {
    let mut states =
        observed.health.iter().flat_map(|it| Component::ALL.map(|component| it.state(component, name)));
    states.any(|state| matches!(state, State::Failing(_)))
}

/// If an outdated Machine goes anyway, it should be one whose components fail.
fn failing_first(observed: &Observed, facts: &Facts, step: &Step) -> Option<Step> {
    let (Step::Delete(name) | Step::Replace(name)) = step else { return None };
    let is_preferred = |it: &MachineFact| it.outdated && !it.is_endpoint && fails(observed, &it.name);
    let chosen = facts.active().find(|it| it.name == *name)?;
    if chosen.delete_first || is_preferred(chosen) || !facts.active().any(is_preferred) {
        return None;
    }
    let mut marked = facts.clone();
    marked.machines.iter_mut().for_each(|it| it.delete_first |= is_preferred(it));
    Some(membership::decide(&marked)).filter(|other| matches!(other, Step::Delete(_) | Step::Replace(_)))
}

/// The restart for new certificates that would be due without the rollout.
fn restart(facts: &Facts) -> Option<Step> {
    let mut as_it_is = Facts { replicas: Some(facts.active().count()), ..facts.clone() };
    as_it_is.machines.iter_mut().for_each(|it| (it.outdated, it.behind) = (false, false));
    Some(membership::decide(&as_it_is))
        .filter(|step| matches!(step, Step::Restart(..) | Step::RestartByLogin(_)))
}

fn halt(observed: &Observed, old: &[&MachineFact], new: &[&MachineFact]) -> Option<Halt> {
    let findings = observed.health.as_ref()?;
    let [old_names, new_names] =
        [old, new].map(|all| all.iter().map(|it| it.name.as_str()).collect::<Vec<_>>());
    findings.halt(&old_names, &new_names).or_else(|| {
        // Behind a load balancer it is unknown which controller fails, so the order of events decides.
        let since = record(observed)?.failing_since.as_ref().filter(|_| fails(observed, ANY_REPLICA))?.0;
        let first_new = new.iter().map(|it| it.created).min()?;
        let message = "the rollout has stopped, because a component has failed since the rollout began; correct the \
             spec as the condition ControlPlaneComponentsHealthy says, or revert the change";
        let is_regression = old.iter().map(|it| it.created).max()? < first_new && first_new < since;
        is_regression.then(|| Halt::Regression(message.to_owned()))
    })
}
