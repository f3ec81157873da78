//! Restarts of k0s over a login, which the controller of RemoteMachines carries out (I-47).

use api::K0sControllerConfig;
use api::reasons::k0s_control_plane::reconciled;
use api::records::restart::{
    self, ANSWER, BEGINS_WITHIN, CHANGE_KEY, Change, ENDS_WITHIN, Outcome, REQUEST, Request,
};
use base64::Engine as _;
use cluster_api::Reason;
use cluster_api::names::{ANNOTATION_CERTIFICATES_EXPIRY, LABEL_CLUSTER_NAME};
use jiff::Timestamp;
use k0s::ClusterConfig;
use k8s_openapi::api::core::v1::Secret;
use kube::Resource as _;
use kube::api::{ApiResource, DynamicObject};
use reconcile::{Effect, Guard, ObjectId};
use serde_json::{Map, Value, json};

use super::node_local;
use crate::action::Action;
use crate::certificates;
use crate::observed::annotations::NODE_LOCAL_CONFIG;
use crate::observed::{Observed, OwnMachine, patch};

/// Whether the host may be restarting k0s.
pub fn is_under_way(observed: &Observed, machine: &OwnMachine) -> bool {
    matches!(machine.restart(), Some((request, None)) if observed.now.duration_since(request.at) < ENDS_WITHIN)
}

/// Identifies the present configuration on this k0s. A flag that it lacks is tried again after an update.
fn attempt(observed: &Observed, machine: &OwnMachine) -> String {
    format!("{} {}", node_local::digest(observed), machine.object.spec.version.as_deref().unwrap_or_default())
}

/// The Machine that has taken back the present configuration, and why.
fn taken_back(observed: &Observed) -> Option<(&OwnMachine, String)> {
    observed.machines.iter().find_map(|machine| match machine.restart()? {
        (request, Some(Outcome::TakenBack(why))) if request.config == Some(attempt(observed, machine)) => {
            Some((machine, why))
        }
        _ => None,
    })
}

/// When the restart of this Machine is tried again, and why it has failed.
fn failure(observed: &Observed, machine: &OwnMachine) -> Option<(Timestamp, String)> {
    let (wait, why) = match machine.restart()? {
        (request, Some(Outcome::Failed(why))) => (request.at.checked_add(BEGINS_WITHIN), why),
        (request, None) if !is_under_way(observed, machine) => (
            request.at.checked_add(ENDS_WITHIN + BEGINS_WITHIN),
            "its RemoteMachine has not answered; check that its host is up and that the infrastructure provider is as new as this one".to_owned(),
        ),
        _ => return None,
    };
    Some((wait.ok().filter(|again| observed.now < *again)?, why))
}

fn desired(observed: &Observed) -> impl Iterator<Item = &OwnMachine> {
    let edited = observed.joined().filter(|it| patch(observed, it).is_some());
    certificates::due_by_login(observed).chain(edited).filter(|it| !it.object.is_deleting())
}

/// The Machines that are due. One that has failed holds up neither the others nor an update.
pub fn due(observed: &Observed) -> Vec<String> {
    desired(observed).filter(|it| failure(observed, it).is_none()).map(|it| it.name().to_owned()).collect()
}

/// What the next restart of this Machine changes in its file.
pub fn patch(observed: &Observed, machine: &OwnMachine) -> Option<Map<String, Value>> {
    node_local::patch_for_restart(observed, machine).filter(|_| taken_back(observed).is_none())
}

/// Why this Machine is restarted, or was last.
pub fn purpose(observed: &Observed, name: &str) -> &'static str {
    match observed.machine(name).and_then(|it| patch(observed, it)) {
        Some(_) => "to apply the changed configuration",
        None => "to renew its certificates",
    }
}

/// Why a desired restart is not due.
pub fn blocker(observed: &Observed) -> Option<(Reason, String)> {
    if let Some((machine, why)) = taken_back(observed).filter(|(it, _)| node_local::is_pending(observed, it))
    {
        let message = format!(
            "Machine {} keeps its former configuration, because the changed one does not work ({why}); correct \
             spec.k0sConfigSpec.k0s",
            machine.name()
        );
        return Some((reconciled::CONFIG_TAKEN_BACK, message));
    }
    let (name, (again, why)) = desired(observed).find_map(|it| Some((it.name(), failure(observed, it)?)))?;
    let purpose = purpose(observed, name);
    Some((
        reconciled::RESTART_FAILED,
        format!("Machine {name} could not be restarted {purpose}, which is tried again at {again}: {why}"),
    ))
}

/// Forgets a configuration that was taken back once the spec has another, so that the user can try it again.
pub fn forget(observed: &Observed, machine: &OwnMachine) -> Option<Effect<Action>> {
    let (request, Some(Outcome::TakenBack(_))) = machine.restart()? else { return None };
    (request.config != Some(attempt(observed, machine)))
        .then(|| patch::annotate(&machine.object, &json!({ REQUEST: null, ANSWER: null })))
}

/// Asks for the restart. The Secret comes first, because the host is changed as soon as the request is there.
pub fn request(observed: &Observed, name: &str) -> Option<Vec<Effect<Action>>> {
    let machine = observed.machine(name)?;
    let at = Timestamp::from_second(observed.now.as_second()).ok()?;
    let change = patch(observed, machine).map(|patch| Change { requested: at, patch });
    let request = Request { at, config: change.as_ref().map(|_| attempt(observed, machine)) };
    let secret = change.map(|change| {
        let data = base64::engine::general_purpose::STANDARD.encode(json!(change).to_string());
        let mut secret = DynamicObject::new(&restart::secret(name), &ApiResource::erase::<Secret>(&()))
            .within(observed.namespace())
            .data(json!({ "data": { CHANGE_KEY: data } }));
        secret.metadata.labels =
            Some([(LABEL_CLUSTER_NAME.to_owned(), observed.cluster_name().to_owned())].into());
        secret.metadata.owner_references = Some(Vec::from_iter(machine.object.owner_ref(&())));
        Effect::apply(secret)
    });
    let annotations = json!({ REQUEST: json!(request).to_string(), ANSWER: null });
    Some(secret.into_iter().chain([patch::annotate(&machine.object, &annotations)]).collect())
}

/// A Machine whose restart has succeeded and is not recorded yet.
pub fn completed(observed: &Observed) -> Option<(&OwnMachine, Request)> {
    observed.machines.iter().find_map(|machine| match machine.restart()? {
        (request, Some(Outcome::Restarted)) if machine.config_read => Some((machine, request)),
        _ => None,
    })
}

/// Records what that host has now: its configuration in the K0sControllerConfig, and the expiry of its certificates.
pub fn record(observed: &Observed) -> Option<Vec<Effect<Action>>> {
    let (machine, request) = completed(observed)?;
    let (mut effects, mut config) = (Vec::new(), machine.k0s_config().cloned());
    let mut annotations = json!({ REQUEST: null, ANSWER: null });
    if let Some((change, stored)) = observed.applied_change.as_ref().zip(machine.config.as_ref()) {
        let mut spec = config.map_or_default(|it| it.spec());
        k0s::apply_config_patch(&mut spec, &change.patch);
        config = ClusterConfig::from_user(Some(&json!({ "spec": spec }))).ok();
        effects.push(Effect::Patch {
            what: ObjectId::of::<K0sControllerConfig>(observed.namespace(), stored.name()),
            guard: Guard::Uid(stored.uid().to_owned()),
            patch: json!({ "spec": { "k0s": { "spec": change.patch } } }),
        });
        // The user may have undone the edit meanwhile, which is then a change like any other.
        annotations[NODE_LOCAL_CONFIG] = json!("");
    }
    annotations[ANNOTATION_CERTIFICATES_EXPIRY] =
        json!(certificates::expiry_after(request.at, config.as_ref()));
    effects.push(patch::annotate(&machine.object, &annotations));
    Some(effects)
}

/// When a request is repeated.
pub fn times(observed: &Observed) -> impl Iterator<Item = Timestamp> {
    let requests = observed.machines.iter().filter_map(OwnMachine::restart);
    requests
        .flat_map(|(request, _)| {
            [BEGINS_WITHIN, ENDS_WITHIN, ENDS_WITHIN + BEGINS_WITHIN]
                .map(|wait| request.at.checked_add(wait).ok())
        })
        .flatten()
}
