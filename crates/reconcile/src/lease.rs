//! Leader election with a Lease, as in client-go (P-7). The decisions are in [`rules`].
//!
//! A process that does not lead watches the Lease. So it needs no other requests, and it leads immediately when the
//! Lease is released (P-32). A write succeeds only if nobody else has written the Lease since it was read.

mod rules;

use std::time::Duration;

use anyhow::Context as _;
use futures::StreamExt;
use futures::stream::BoxStream;
use k8s_openapi::api::coordination::v1::Lease;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::MicroTime;
use kube::api::{Api, PostParams};
use kube::runtime::watcher;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

use crate::clock;
use crate::context::Context;
use crate::errors::{code, error_chain};
use crate::fence::Fence;
use crate::watching::{self, watch_config};
use rules::{Candidate, Step};

/// The time limit of a request is this part of the renew deadline, so that there is time to try again.
const REQUESTS_PER_DEADLINE: u32 = 3;
/// How long a process that ends tries to release the Lease. Otherwise the Lease expires by itself.
const RELEASE: Duration = Duration::from_secs(2);

/// Names and times of the Lease.
#[derive(Clone, Debug)]
pub struct LeaseOptions {
    /// Name of the Lease.
    pub name: String,
    /// Namespace of the Lease.
    pub namespace: String,
    /// The name of this process as holder of the Lease. It must be unique among the replicas.
    pub identity: String,
    /// The time after which a Lease expires that is not renewed.
    pub duration: Duration,
    /// The time after which a leader that cannot renew the Lease stops to lead.
    pub renew_deadline: Duration,
    /// The pause after a failed request.
    pub retry_period: Duration,
}

/// How far a process has come.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum State {
    /// The process has not read the Lease yet.
    Unknown,
    /// The process has read the Lease, and waits until it may lead.
    StandsBy,
    Leads,
}

/// A process that leads or waits until it may lead.
#[derive(Debug)]
pub struct Election {
    state: watch::Receiver<State>,
    stop: CancellationToken,
    task: tokio::task::JoinHandle<()>,
}

impl Election {
    /// Takes part in the election. `lost` is called when this process has led and does so no longer. From then on
    /// `fence` lets no write pass.
    pub fn stand(
        context: &Context,
        options: LeaseOptions,
        fence: Fence,
        lost: impl FnOnce() + Send + 'static,
    ) -> Self {
        let (sender, state) = watch::channel(State::Unknown);
        let stop = CancellationToken::new();
        context.metrics().leading(&options.name, false);
        let api = Api::namespaced(context.client().clone(), &options.namespace);
        let elector =
            Elector { context: context.clone(), api, options, fence, state: sender, stop: stop.clone() };
        let task = tokio::spawn(async move {
            if elector.run().await {
                lost();
            }
        });
        Self { state, stop, task }
    }

    /// Waits until the Lease has been read, so that this process leads or is ready to do so.
    pub async fn stands_by(&self) {
        // An error means that the election has ended, and then the process ends too.
        let _ = self.state.clone().wait_for(|state| *state >= State::StandsBy).await;
    }

    /// Waits until this process leads.
    pub async fn won(&self) {
        let _ = self.state.clone().wait_for(|state| *state == State::Leads).await;
    }

    /// Ends the election. If this process leads, the Lease is released, so that the next one leads immediately.
    pub async fn end(self) {
        self.stop.cancel();
        if tokio::time::timeout(RELEASE, self.task).await.is_err() {
            tracing::warn!("the lease could not be given back within {RELEASE:?}; it will expire");
        }
    }
}

struct Elector {
    context: Context,
    api: Api<Lease>,
    options: LeaseOptions,
    fence: Fence,
    state: watch::Sender<State>,
    stop: CancellationToken,
}

impl Elector {
    /// Returns `true` when leadership is lost, and `false` when the election was ended.
    async fn run(self) -> bool {
        let Some(mut candidate) = self.first_read().await else { return false };
        self.state.send_replace(State::StandsBy);
        let mut events = self.events();
        let mut listed = None;
        while !self.stop.is_cancelled() {
            match candidate.step(clock::instant()) {
                Step::Write => self.write(&mut candidate).await,
                Step::Lost(why) => {
                    self.fence.close();
                    self.context.metrics().leading(&self.options.name, false);
                    tracing::error!(lease = self.options.name, why, "leadership is lost");
                    return true;
                }
                Step::WaitUntil(at) => tokio::select! {
                    () = self.stop.cancelled() => {}
                    () = clock::sleep(at.saturating_duration_since(clock::instant())) => {}
                    Some(event) = events.next() => saw(&mut candidate, &mut listed, event),
                },
            }
        }
        if candidate.leads() {
            self.fence.close();
            self.release(&mut candidate).await;
        }
        false
    }

    async fn first_read(&self) -> Option<Candidate> {
        loop {
            match self.read().await {
                Ok(lease) => return Some(Candidate::new(self.options.clone(), lease, clock::instant())),
                Err(error) => tracing::warn!(error = format!("{error:#}"), "cannot read the lease yet"),
            }
            self.stop.run_until_cancelled(clock::sleep(self.options.retry_period)).await?;
        }
    }

    async fn write(&self, candidate: &mut Candidate) {
        let began = clock::instant();
        let desired = candidate.desired(MicroTime(clock::now()));
        match self.send(&desired).await {
            Ok(Some(lease)) => {
                let before = candidate.leads();
                candidate.wrote(lease, began, clock::instant());
                self.fence.until(candidate.deadline());
                if !before {
                    self.context.metrics().leading(&self.options.name, true);
                    tracing::info!(lease = self.options.name, namespace = self.options.namespace, "leading");
                    self.state.send_replace(State::Leads);
                }
            }
            Ok(None) => self.read_again(candidate).await,
            Err(error) => {
                tracing::warn!(error = format!("{error:#}"), "cannot write the lease");
                candidate.failed(clock::instant());
            }
        }
    }

    /// Somebody else has written the Lease since it was read.
    async fn read_again(&self, candidate: &mut Candidate) {
        match self.read().await {
            Ok(lease) => candidate.saw(lease, clock::instant()),
            Err(error) => {
                tracing::warn!(error = format!("{error:#}"), "cannot read the lease");
                candidate.failed(clock::instant());
            }
        }
    }

    async fn release(&self, candidate: &mut Candidate) {
        while let Some(released) = candidate.released(MicroTime(clock::now())) {
            match self.send(&released).await {
                Ok(Some(_)) => {
                    self.context.metrics().leading(&self.options.name, false);
                    tracing::info!(lease = self.options.name, "gave the lease back");
                    return;
                }
                Ok(None) => self.read_again(candidate).await,
                Err(error) => {
                    tracing::warn!(error = format!("{error:#}"), "cannot give the lease back");
                    return;
                }
            }
        }
    }

    /// Creates the Lease, or replaces the version that was read; `None` if somebody else has done so.
    async fn send(&self, lease: &Lease) -> anyhow::Result<Option<Lease>> {
        let how = PostParams {
            field_manager: Some(crate::FieldManager::OPERATOR.name().into()),
            ..PostParams::default()
        };
        let sent = async {
            match lease.metadata.resource_version {
                None => self.api.create(&how, lease).await,
                Some(_) => self.api.replace(&self.options.name, &how, lease).await,
            }
        };
        match self.in_time(sent).await? {
            Ok(written) => Ok(Some(written)),
            Err(error) if matches!(code(&error), Some(404 | 409)) && !no_namespace(&error) => Ok(None),
            Err(error) => Err(error).with_context(|| self.what()),
        }
    }

    async fn read(&self) -> anyhow::Result<Option<Lease>> {
        self.in_time(self.api.get_opt(&self.options.name)).await?.with_context(|| self.what())
    }

    async fn in_time<T>(&self, answer: impl Future<Output = T>) -> anyhow::Result<T> {
        let limit = self.options.renew_deadline / REQUESTS_PER_DEADLINE;
        let late = || format!("{}: no answer within {limit:?}", self.what());
        tokio::time::timeout(limit, answer).await.with_context(late)
    }

    fn what(&self) -> String {
        format!("lease {}/{}", self.options.namespace, self.options.name)
    }

    fn events(&self) -> BoxStream<'static, watcher::Result<watcher::Event<Lease>>> {
        let this_one = watch_config().fields(&format!("metadata.name={}", self.options.name));
        watching::watch(self.api.clone(), this_one).boxed()
    }
}

/// Handles an event of the watch. `listed` is what a new list has contained so far.
fn saw(candidate: &mut Candidate, listed: &mut Option<Lease>, event: watcher::Result<watcher::Event<Lease>>) {
    let now = clock::instant();
    match event {
        Ok(watcher::Event::Init) => *listed = None,
        Ok(watcher::Event::InitApply(lease)) => *listed = Some(lease),
        Ok(watcher::Event::InitDone) => candidate.saw(listed.take(), now),
        Ok(watcher::Event::Apply(lease)) => candidate.saw(Some(lease), now),
        Ok(watcher::Event::Delete(_)) => candidate.saw(None, now),
        Err(error) => tracing::warn!(error = error_chain(&error), "the watch on the lease failed, retrying"),
    }
}

/// Whether the namespace of the Lease does not exist. It would not help to try again immediately.
fn no_namespace(error: &kube::Error) -> bool {
    matches!(error, kube::Error::Api(status) if status.message.starts_with("namespaces "))
}
