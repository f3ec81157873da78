//! A host that runs k0s already is inspected instead of bootstrapped.
//!
//! It counts as provisioned only when its control plane has accepted the cluster. Until then a deletion leaves it alone.

use std::time::Duration;

use api::reasons::remote_machine::events;
use api::records::JOINED_AT;
use api::records::adoption::{ADOPT, INSTALLATION};
use cluster_api::names::{
    LABEL_CLUSTER_NAME, LABEL_CONTROL_PLANE, SECRET_KEY_CERTIFICATE, ca_secret, kubeconfig_secret,
};
use kube::ResourceExt as _;
use reconcile::{Effect, Event, Guard, Requeue};
use serde_json::{Value, json};

use super::act::Action;
use super::decide::{Step, before_login, missing_access};
use super::observe::{MachineFacts, Observed};
use super::{host_keys, namesakes, objects};
use crate::facts::{CleanUpFacts, Role};
use crate::failure::{Failure, Reason};
use crate::host::{Expected, Probed};
use crate::names::CLEAN_UP;
use crate::tasks::{State, Task};

/// Users change their hosts in response to the report.
const PROBE_AGAIN: Duration = Duration::from_mins(1);
/// The record of a host to which there is no login.
const NOT_PROBED: &str = "null";

/// A step of an adoption.
#[derive(Clone, Debug, PartialEq)]
pub enum Adoption {
    /// Take address and port from the provider ID of the Machine.
    SetAddress(String, u16),
    /// Inspect the host.
    Probe,
    /// Tell the control plane what was found; `None` withdraws that.
    Record(Option<String>),
    /// The control plane has not accepted the host.
    Wait,
    /// Write the provider ID.
    Finish,
}

/// A kubeconfig in place of bootstrap data is how manifests for the Go implementation ask for it.
pub(super) fn is_desired(observed: &Observed) -> bool {
    let names_kubeconfig = observed.machine.as_ref().is_some_and(|machine| {
        let kubeconfig = machine.labels.get(LABEL_CLUSTER_NAME).map(|it| kubeconfig_secret(it));
        machine.config_kind.is_none() && kubeconfig.is_some() && machine.data_secret == kubeconfig
    });
    !observed.touched_host() && (observed.requested(ADOPT) || names_kubeconfig)
}

/// A RemoteMachine whose stored status has a refusal leaves its host alone when it is deleted. An upgrade must not change
/// that unasked. The refusal keeps its reason, by which the next reconcile recognises it.
fn earlier_refusal(observed: &Observed) -> Option<Failure> {
    let conditions = &observed.remote.status.as_ref()?.conditions;
    let has = |reason: Reason| conditions.iter().any(|it| it.reason == reason.name());
    let was_refused = has(Reason::UnsupportedBootstrapFormat)
        || has(Reason::BootstrapSecretMissing)
        || (has(Reason::UnsupportedField) && observed.remote.spec.provision_job.is_some());
    (was_refused && !observed.requested(ADOPT)).then(|| {
        let message = format!(
            "the Machine names a kubeconfig as its bootstrap data; to adopt the running host, set annotation \
             {ADOPT}: \"true\" on the RemoteMachine, after which deleting the Machine resets the host"
        );
        Failure::new(Reason::UnsupportedBootstrapFormat, message)
    })
}

/// The next step, unless an earlier refusal still holds:
///
/// 1. Without an address, take that in the provider ID.
/// 2. With an SSH key, inspect the host. A failure withdraws what was found before.
/// 3. Record what was found.
/// 4. A K0sControlPlane has not adopted this controller, or the cluster of this worker: wait.
/// 5. Report the host as provisioned.
pub(super) fn decide(observed: &Observed, machine: &MachineFacts) -> Step {
    if let Some(failure) = earlier_refusal(observed) {
        return Step::Refuse(failure);
    }
    let (spec, recorded) = (&observed.remote.spec, observed.annotation(INSTALLATION));
    if spec.desired_address().is_none()
        && let Some((address, port)) = machine.provider_id.as_deref().and_then(endpoint)
    {
        return Step::Adoption(Adoption::SetAddress(address.to_owned(), port));
    }
    let has_login = spec.ssh_key_secret().is_some() && spec.provision_job.is_none();
    let missing = missing_access(observed).filter(|_| has_login || spec.desired_address().is_none());
    let found = match missing.or_else(|| namesakes::refusal(observed)) {
        Some(failure) => Err(Step::Refuse(failure)),
        None if has_login => inspect(observed).map(|found| json!(found.k0s).to_string()),
        None => Ok(NOT_PROBED.to_owned()),
    };
    Step::Adoption(match found {
        Err(Step::Refuse(_) | Step::Failed { .. }) if recorded.is_some() => Adoption::Record(None),
        Err(step) => return step,
        Ok(found) if recorded != Some(&found) => Adoption::Record(Some(found)),
        Ok(_) if is_accepted(observed, machine) => Adoption::Finish,
        Ok(_) => Adoption::Wait,
    })
}

fn endpoint(provider_id: &str) -> Option<(&str, u16)> {
    let (address, port) = provider_id.strip_prefix("remote-machine://")?.rsplit_once(':')?;
    Some((Some(address.trim_matches(['[', ']'])).filter(|it| !it.is_empty())?, port.parse().ok()?))
}

/// A recent result, or the step that leads to one.
fn inspect(observed: &Observed) -> Result<&Probed, Step> {
    if host_keys::withdrawn(observed).is_some() {
        return Err(Step::ForgetHostKey);
    }
    match &observed.task {
        Some(Task { state: State::Probed { found, at }, input, .. })
            if *input == observed.input_digest()
                && observed.now.duration_since(*at).unsigned_abs() < PROBE_AGAIN =>
        {
            Ok(found)
        }
        _ => Err(before_login(observed).unwrap_or(Step::Adoption(Adoption::Probe))),
    }
}

fn role(machine: &MachineFacts) -> Role {
    if machine.labels.contains_key(LABEL_CONTROL_PLANE) { Role::Controller } else { Role::Worker }
}

fn is_accepted(observed: &Observed, machine: &MachineFacts) -> bool {
    let cluster = observed.cluster.unwrap_or_default();
    let is_checked = match role(machine) {
        Role::Controller => machine.annotations.contains_key(JOINED_AT),
        Role::Worker => cluster.initialized,
    };
    (is_checked || !cluster.on_machines) && !machine.deleting && !cluster.deleting
}

/// Whether the RemoteMachine has told the control plane what it has found. Its status then stays while the host is
/// inspected again.
pub(super) fn is_reported(observed: &Observed) -> bool {
    is_desired(observed) && observed.annotation(INSTALLATION).is_some()
}

/// Whether the RemoteMachine was adopted without a way to its host, and still has none.
pub(super) fn is_out_of_reach(observed: &Observed) -> bool {
    let spec = &observed.remote.spec;
    observed.annotation(INSTALLATION) == Some(NOT_PROBED)
        && spec.ssh_key_secret().is_none()
        && spec.provision_job.is_none()
}

pub(super) fn plan(observed: &Observed, step: &Adoption) -> (Vec<Effect<Action>>, Vec<Event>, Requeue) {
    let (remote, mut events) = (&observed.remote, Vec::new());
    let patch = |patch: Value| Effect::Patch {
        what: objects::id(remote),
        guard: Guard::Uid(observed.uid().to_owned()),
        patch,
    };
    let effect = match step {
        Adoption::Wait => return (Vec::new(), events, Requeue::In(PROBE_AGAIN)),
        Adoption::SetAddress(address, port) => patch(json!({"spec": {"address": address, "port": port}})),
        Adoption::Probe => Effect::Act(Action::Probe),
        Adoption::Record(found) => patch(json!({"metadata": {"annotations": {INSTALLATION: found}}})),
        Adoption::Finish => {
            // The Node may have that of the Machine already.
            let given = observed.machine.as_ref().and_then(|it| it.provider_id.clone());
            let own = remote.spec.provider_id.clone().filter(|id| !id.is_empty());
            let id = own.or(given).unwrap_or_else(|| objects::provider_id(remote));
            let facts = match observed.task.as_ref().map(|task| &task.state) {
                Some(State::Probed { found, .. }) => found.facts.text(),
                _ => CleanUpFacts::default().text(),
            };
            events.push(Event::normal(
                events::ADOPTED,
                format!("the running host is adopted; its provider ID is {id}"),
            ));
            Effect::apply(objects::own_fields(remote, &[(CLEAN_UP, &facts)], Some(&id)))
        }
    };
    (vec![effect], events, Requeue::OnChange)
}

pub(super) fn expected(observed: &Observed) -> Expected {
    Expected {
        owner: observed.owner(),
        working_dir: observed.remote.spec.effective_working_dir().to_owned(),
        role: observed.machine.as_ref().map_or(Role::Worker, role),
        ca: observed.cluster_ca.clone(),
    }
}

/// [`Expected::ca`] of a worker. The keys of controllers are compared by their control plane.
pub(super) async fn cluster_ca(
    client: &kube::Client,
    observed: &Observed,
) -> anyhow::Result<Option<(String, String)>> {
    let worker = observed.machine.as_ref().filter(|it| is_desired(observed) && role(it) == Role::Worker);
    let Some(cluster) = worker.and_then(|it| it.labels.get(LABEL_CLUSTER_NAME)) else { return Ok(None) };
    let name = ca_secret(cluster, "ca");
    let secret =
        reconcile::read_secret(client, &observed.remote.namespace().unwrap_or_default(), &name).await?;
    Ok(secret.and_then(|it| {
        Some((name, pki::certificates_digest(&it.data?.get(SECRET_KEY_CERTIFICATE)?.0).ok()?))
    }))
}
