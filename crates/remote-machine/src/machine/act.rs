//! Actions that are no Kubernetes writes: work on a host is started or cancelled. It goes on in the background.

use api::records::survey::Answer;
use api::remote_machine::RemoteMachine;
use reconcile::Reconcile;

use super::RemoteMachines;
use super::access::target;
use super::deletion::{is_unobserved_founder, leave};
use super::force::owner_to_replace;
use super::observe::{MachineFacts, Observed};
use super::route::Route;
use crate::data::Payload;
use crate::facts::{CleanUpFacts, Role};
use crate::failure::Failure;
use crate::hop::Hop;
use crate::host::{CleanUp, CleanedUp, Job, service_failure};
use crate::names::{CLEAN_UP, FORCE_PROVISION, HOST_OWNER};
use crate::pool::inventory::lender;
use crate::ssh::{fingerprint_of, fingerprint_of_jump_host};
use crate::tasks::{Reporter, State, Work};

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Action {
    /// Ask the host for its SSH host key.
    Learn,
    /// Log in, and find out whether the user may do what a bootstrap needs.
    LogIn,
    /// Bootstrap the host.
    Provision,
    /// Inspect a host that is to be adopted.
    Probe,
    /// Ask the host why k0s fails, and what an update needs to know.
    Check,
    /// Restart k0s for the control plane.
    Restart,
    /// Clean the host.
    CleanUp,
    /// Cancel work on the host, and forget how it ended.
    Forget,
}

/// Does one action; `true` if it was started or cancelled, `false` if something that it needs is missing by now. The
/// next reconcile then reports that.
pub(super) async fn act(
    controller: &RemoteMachines,
    reconcile: &Reconcile<RemoteMachine>,
    observed: &Observed,
    action: &Action,
) -> anyhow::Result<bool> {
    match action {
        Action::Forget => controller.tasks.cancel(&reconcile.key),
        Action::Learn => {
            let Some(hop) = super::host_keys::unknown(observed) else { return Ok(false) };
            let Some(login) = observed.login() else { return Ok(false) };
            let Some(target) = target(&controller.client, &login, hop).await? else { return Ok(false) };
            start(controller, reconcile, observed, Work::Learn, |_| async move {
                let fingerprint = match hop {
                    Hop::Jump => fingerprint_of_jump_host(&target).await?,
                    Hop::Host => fingerprint_of(&target).await?,
                };
                Ok(State::Learned { fingerprint })
            });
        }
        Action::LogIn => {
            let Some(route) = Route::of(controller, observed).await? else { return Ok(false) };
            let Some(Ok(payload)) = controller.payload(observed).await? else { return Ok(false) };
            let working_dir = observed.remote.spec.effective_working_dir().to_owned();
            start(controller, reconcile, observed, Work::LogIn, |_| async move {
                route.log_in(&working_dir, &payload.files).await?;
                Ok(State::LoggedIn)
            });
        }
        Action::Provision => {
            let Some(route) = Route::of(controller, observed).await? else { return Ok(false) };
            let Some(Ok(payload)) = controller.payload(observed).await? else { return Ok(false) };
            let spec = &observed.remote.spec;
            let limits = spec.deadlines();
            let owner = observed.owner();
            let mut job = Job {
                run: payload.run_id(owner.first_uid()),
                owner,
                working_dir: spec.effective_working_dir().to_owned(),
                payload,
                as_script: spec.runs_as_script(),
                command_limit: limits.command,
                total_limit: limits.total,
                force: None,
                held: observed.machine.as_ref().is_some_and(MachineFacts::is_held),
            };
            let force = observed.annotation(FORCE_PROVISION).is_some();
            let (client, remote) = (controller.client.clone(), observed.remote.clone());
            start(controller, reconcile, observed, Work::Provision, |reporter| async move {
                if force {
                    job.force = Box::pin(owner_to_replace(client, &remote, &route, &job)).await?;
                }
                let done = route.provision(&job, &reporter).await?;
                Ok(State::Provisioned { host: done.host })
            });
        }
        Action::Probe => {
            let Some(access) = Route::of(controller, observed).await?.and_then(Route::only_ssh) else {
                return Ok(false);
            };
            let expected = super::adoption::expected(observed);
            start(controller, reconcile, observed, Work::Probe, |_| async move {
                let found = Box::new(crate::host::probe(&access, &expected).await?);
                Ok(State::Probed { found, at: reconcile::clock::now() })
            });
        }
        Action::Check => check(controller, reconcile, observed).await?,
        Action::Restart => super::restart::act(controller, reconcile, observed).await?,
        Action::CleanUp => {
            let Some(route) = Route::of(controller, observed).await? else { return Ok(false) };
            let job = super::from_go::with_files(controller, observed, clean_up_job(observed)).await?;
            start(controller, reconcile, observed, Work::CleanUp, |_| async move {
                let Some(cleaned) = route.clean_up(&job).await? else { return Ok(State::NamespaceDeleted) };
                let (state, remarks) = match cleaned {
                    CleanedUp::Clean(remarks) => (State::Cleaned { remarks: remarks.clone() }, remarks),
                    CleanedUp::K0sLeft(remarks) => (State::K0sLeft, remarks),
                    CleanedUp::NotOurs { why, in_use } => return Ok(State::NotOurs { why, in_use }),
                };
                for remark in &remarks {
                    tracing::info!(remark, "clean-up");
                }
                Ok(state)
            });
        }
    }
    Ok(true)
}

async fn check(
    controller: &RemoteMachines,
    reconcile: &Reconcile<RemoteMachine>,
    observed: &Observed,
) -> anyhow::Result<()> {
    let access = Route::of(controller, observed).await?.and_then(Route::only_ssh);
    let payload = controller.payload(observed).await?.and_then(Result::ok);
    let access = access.filter(|_| payload.as_ref().is_none_or(|payload| !payload.facts.windows));
    let (owner, dir) = (observed.owner(), observed.remote.spec.effective_working_dir().to_owned());
    let requested = observed.machine.as_ref().and_then(|machine| machine.survey_requested);
    start(controller, reconcile, observed, Work::Check, |_| async move {
        let (mut failure, mut host) = (None, None);
        if let Some(access) = &access {
            let secrets = payload.as_ref().map_or_default(Payload::secret_words);
            // Some close SSH after the bootstrap, so that would neither explain the Machine nor hold an update.
            let note = |error: &Failure| tracing::info!(%error, "cannot ask a host about k0s");
            let answer = service_failure(access, &owner, &dir, &secrets).await.inspect_err(note);
            if answer.is_ok() && requested.is_some() {
                host = crate::host::survey(access).await.inspect_err(note).unwrap_or_default();
            }
            failure = answer.unwrap_or_default();
        }
        // A failed login is no answer, so it is tried again.
        let survey = requested
            .filter(|_| host.is_some() || access.is_none())
            .map(|requested| Answer { requested, host });
        Ok(State::Checked { failure, at: reconcile::clock::now(), survey })
    });
    Ok(())
}

pub(super) fn start<F>(
    controller: &RemoteMachines,
    reconcile: &Reconcile<RemoteMachine>,
    observed: &Observed,
    work: Work,
    what: impl FnOnce(Reporter) -> F,
) where
    F: Future<Output = Result<State, Failure>> + Send + 'static,
{
    tracing::info!(?work, address = observed.remote.spec.desired_address(), "work on the host begins");
    let run = observed.run().filter(|_| work == Work::Provision);
    let lender = lender(&observed.remote).map(str::to_owned);
    controller.tasks.start(&reconcile.key, observed.uid(), work, &observed.input_digest(), run, |reporter| {
        let running = Box::pin(what(reporter));
        async move {
            let mut result = running.await;
            if let Some(lender) = &lender {
                super::guest::censor(&mut result, lender);
            }
            result
        }
    });
}

/// The clean-up follows from the recorded facts. Hosts of the Go implementation have none, but the kind of the
/// Machine's bootstrap config still tells what k0s does there.
pub(super) fn clean_up_job(observed: &Observed) -> CleanUp {
    let spec = &observed.remote.spec;
    let machine = observed.machine.as_ref();
    let facts = observed.annotation(CLEAN_UP).and_then(CleanUpFacts::read).unwrap_or_else(|| CleanUpFacts {
        role: machine.and_then(|machine| Role::of_config(machine.config_kind.as_deref()?)),
        ..CleanUpFacts::default()
    });
    CleanUp {
        owner: observed.owner(),
        // A guest's word is no reason to reset a host without its mark.
        provisioned: observed.provisioned() && observed.same_host.is_none() && !observed.is_guest(),
        marked: observed.annotation(HOST_OWNER).is_some() || observed.is_guest(),
        begun: observed.remote.status.as_ref().and_then(|status| status.run.as_ref()?.step).is_some(),
        working_dir: spec.effective_working_dir().to_owned(),
        facts,
        commands: super::pooled::clean_up_commands(observed).cloned(),
        pooled: super::pooled::uses_pool(&observed.remote),
        must_remove_k0s: is_unobserved_founder(observed),
        leave: leave(observed),
        limit: spec.deadlines().clean_up,
    }
}
