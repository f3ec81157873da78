//! When k0s is restarted for its control plane, and how the outcome reaches the Machine (I-47).

use std::time::Duration;

use api::records::restart::{self, ANSWER, Answer, BEGINS_WITHIN, Outcome, Request};
use api::remote_machine::RemoteMachine;
use cluster_api::Machine;
use kube::ResourceExt as _;
use reconcile::{Effect, Guard, ObjectId, Reconcile, Requeue};
use serde_json::json;

use super::RemoteMachines;
use super::act::{Action, start};
use super::observe::Observed;
use super::route::Route;
use crate::data::Payload;
use crate::host::{self, Restart};
use crate::tasks::{State, Work};

/// After a lost connection, the host is asked this often how the restart has ended.
const AGAIN: Duration = Duration::from_secs(20);

/// The request that has no answer. It never lapses: a host that has rebooted in the middle may still have to take a change back.
fn pending(observed: &Observed) -> Option<Request> {
    let annotations = &observed.machine.as_ref().filter(|it| it.of_control_plane)?.annotations;
    Request::of(annotations).filter(|it| it.outcome(annotations).is_none())
}

/// What is done for that request, and when to look again; `None` if there is none.
pub(super) fn next(observed: &Observed) -> Option<(Option<Effect<Action>>, Requeue)> {
    let (request, machine) = (pending(observed)?, observed.machine.as_ref()?);
    let effect = match observed.task.as_ref().filter(|it| it.work == Work::Restart).map(|it| &it.state) {
        Some(State::Running { .. }) => None,
        Some(State::Failed { at, .. }) if observed.now.duration_since(*at).unsigned_abs() < AGAIN => None,
        Some(State::Restarted { answer }) if answer.requested == request.at => Some(Effect::Patch {
            what: ObjectId::of::<Machine>(&observed.remote.namespace().unwrap_or_default(), &machine.name),
            guard: Guard::Uid(machine.uid.clone()),
            patch: json!({"metadata": {"annotations": {ANSWER: json!(answer).to_string()}}}),
        }),
        _ => Some(Effect::Act(Action::Restart)),
    };
    Some((effect, Requeue::In(AGAIN)))
}

pub(super) async fn act(
    controller: &RemoteMachines,
    reconcile: &Reconcile<RemoteMachine>,
    observed: &Observed,
) -> anyhow::Result<()> {
    let (Some(request), Some(machine)) = (pending(observed), &observed.machine) else { return Ok(()) };
    let access = Route::of(controller, observed).await?.and_then(Route::only_ssh);
    let payload = controller.payload(observed).await?.and_then(Result::ok);
    let name = restart::secret(&machine.name);
    let secret = reconcile::read_secret(&controller.client, &reconcile.key.namespace, &name).await?;
    let change = secret.and_then(|it| request.change(&it.data?));
    let job = Restart {
        id: format!("{} {}", machine.name, request.at),
        owner: observed.owner(),
        working_dir: observed.remote.spec.effective_working_dir().to_owned(),
        may_begin: observed.now.duration_since(request.at) < BEGINS_WITHIN,
        is_first_attempt: observed.now.duration_since(request.at).unsigned_abs() < AGAIN,
        patch: change.map(|it| it.patch),
        secrets: payload
            .as_ref()
            .map_or_default(Payload::secret_words)
            .into_iter()
            .map(str::to_owned)
            .collect(),
    };
    start(controller, reconcile, observed, Work::Restart, |_| async move {
        let outcome = match access {
            _ if request.config.is_some() && job.patch.is_none() => {
                Outcome::Failed(format!("Secret {name} is missing"))
            }
            None => {
                Outcome::Failed("the SSH key or the host key of its RemoteMachine cannot be used".to_owned())
            }
            Some(access) => Box::pin(host::restart(&access, &job)).await?,
        };
        Ok(State::Restarted { answer: Answer { requested: request.at, outcome } })
    });
    Ok(())
}
