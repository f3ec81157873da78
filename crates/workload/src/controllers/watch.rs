//! Follows the controllers of one cluster in rounds: everything is listed, and then watched until there is a doubt. All
//! watches end together, because behind a load balancer nobody knows which of them lead to a dead controller.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use futures::stream::{self, BoxStream};
use futures::{StreamExt, TryStreamExt};
use k0s::Controllers;
use kube::Client;
use reconcile::clock;

use super::autopilot::Plan;
use super::leases::Leases;
use super::objects::{ControlNode, EtcdMember, Kind, Lease};
use super::requests::{Change, Failure, served, watch};
use super::snapshot::{Listed, Snapshot};
use crate::follow::{Followed, Reporter};
use crate::reach::Reach;

/// For so long failures are not reported. A load balancer needs that time to notice that a controller has left.
const GRACE: Duration = Duration::from_secs(3);
/// Nor are so many failures. Each unused connection to a controller that was unplugged causes one.
const GRACE_FAILURES: u32 = 2;
/// The shortest time from the beginning of one round to the next, whatever a cluster does.
const SHORTEST_ROUND: Duration = Duration::from_millis(250);
/// More short rounds in a row than a starting cluster or a leaving controller causes.
const MOST_SHORT_ROUNDS: u32 = 20;
/// The interval of the rounds after that: as often as leases are renewed.
const POLLING: Duration = Duration::from_secs(5);
/// How often an unreachable cluster is tried, because its first controller may be about to start.
const OFTEN: Duration = Duration::from_secs(1);
/// For how long that is done: the time that a controller gets to start.
const STARTING: Duration = Duration::from_mins(20);
/// How often it is tried afterwards, and how often the message may change, which causes a write of a status.
const SELDOM: Duration = Duration::from_secs(15);
/// The delay of a list that is not urgent, so that one is enough for many changes.
const SOON: Duration = Duration::from_secs(10);
/// The interval of lists if nothing announces a new controller.
const UNANNOUNCED: Duration = Duration::from_mins(1);
/// The most leases that get a watch of their own. Each watch needs a connection.
const MOST_BY_NAME: usize = 16;

/// What the watches have seen.
#[derive(Clone)]
pub(crate) struct Watched {
    pub(crate) controllers: Controllers,
    pub(super) leases: Leases,
}

impl Followed for Watched {
    async fn watch(reporter: Reporter<Self>) {
        let mut follower = Follower {
            reporter,
            snapshot: Snapshot::default(),
            has_listed: false,
            list_at: None,
            outage: None,
        };
        let mut short_rounds = 0_u32;
        loop {
            let began = clock::instant();
            let interval = match follower.round().await {
                Ok(()) => SHORTEST_ROUND,
                Err(failure) => follower.failed(&failure),
            };
            // Behind a proxy that passes lists but no watches, the rounds become polling, which must not be fast.
            let was_listed = follower.outage.as_ref().is_none_or(|outage| outage.failures == 1);
            short_rounds =
                if was_listed && began.elapsed() < POLLING { short_rounds.saturating_add(1) } else { 0 };
            let interval = if short_rounds > MOST_SHORT_ROUNDS { interval.max(POLLING) } else { interval };
            clock::sleep(interval.saturating_sub(began.elapsed())).await;
        }
    }

    fn differs(&self, before: &Self) -> bool {
        self.controllers != before.controllers
    }
}

enum Event {
    Member(Change<EtcdMember>),
    ControlNode(Change<ControlNode>),
    Lease(Change<Lease>),
    Plan(Change<Plan>),
    /// A kind that was missing is served now.
    Served,
}

type Events = BoxStream<'static, Result<Event, Failure>>;

struct Follower {
    reporter: Reporter<Watched>,
    snapshot: Snapshot,
    has_listed: bool,
    /// When the selection of leases has to be made anew.
    list_at: Option<Instant>,
    outage: Option<Outage>,
}

struct Outage {
    since: Instant,
    failures: u32,
    reported: Option<Instant>,
}

impl Follower {
    /// Returns when everything has to be listed again.
    async fn round(&mut self) -> Result<(), Failure> {
        let client = self.reporter.workload.client();
        self.list_at.take_if(|at| *at <= clock::instant());
        let (snapshot, listed) = Box::pin(Snapshot::list(&client, &self.snapshot.leases)).await?;
        (self.snapshot, self.has_listed, self.outage) = (snapshot, true, None);
        self.reporter.workload.answered();
        let mut events = stream::select_all(self.watches(&client, &listed));
        let is_small = listed.without_kubelets.is_some();
        let processes = self.processes();
        if !is_small && processes.is_empty() {
            // Without EtcdMembers and ControlNodes, only a list shows the lease of a new controller.
            self.list_at.get_or_insert(clock::instant() + UNANNOUNCED);
        }
        loop {
            let now = clock::instant();
            let leases = &self.snapshot.leases;
            let controllers = self.snapshot.controllers(now);
            self.reporter.saw(Reach::Yes(Watched { controllers, leases: leases.clone() }));
            let event = tokio::select! {
                event = events.try_next() => event?,
                () = until(leases.next_late(now)) => continue,
                () = until(leases.next_list()) => return Ok(()),
                () = until(self.list_at) => return Ok(()),
            };
            self.reporter.workload.answered();
            let now = clock::instant();
            match event {
                Some(Event::Member(change)) => self.snapshot.member(change)?,
                Some(Event::ControlNode(change)) => self.snapshot.control_node(change)?,
                Some(Event::Lease(Change::Applied(lease))) if !lease.is_of_controller() => {
                    // A new kubelet, which the selector does not exclude yet.
                    self.list_at = self.list_at.or(is_small.then_some(now + SOON));
                }
                Some(Event::Lease(change)) => self.snapshot.lease(change, now)?,
                Some(Event::Plan(change)) => self.snapshot.plan(change),
                Some(Event::Served) | None => return Ok(()),
            }
            // Watches by name miss the lease of a new controller. The second list is for a lease that comes late.
            if !is_small && !self.processes().is_subset(&processes) {
                self.list_at = Some(now + SOON);
                return Ok(());
            }
        }
    }

    /// Identifiers, of which there is a new one when a controller has started.
    fn processes(&self) -> BTreeSet<String> {
        let members = self.snapshot.members.values().map(|one| one.holder.as_ref().unwrap_or(&one.uid));
        members.chain(self.snapshot.control_nodes.values().map(|one| &one.uid)).cloned().collect()
    }

    fn watches(&self, client: &Client, listed: &Listed) -> Vec<Events> {
        let labelled = self.snapshot.members.values().filter_map(|member| member.lease.as_ref());
        let names = self.snapshot.leases.names().chain(labelled).map(String::as_str);
        let names: BTreeSet<&str> = names.chain([k0s::LEADER_LEASE]).collect();
        let selectors = if listed.without_kubelets.is_none() && names.len() <= MOST_BY_NAME {
            names.iter().map(|name| Some(format!("metadata.name={name}"))).collect()
        } else {
            vec![listed.without_kubelets.clone()]
        };
        let leases = selectors
            .into_iter()
            .map(|fields| watch(client, fields, &listed.leases).map_ok(Event::Lease).boxed());
        let (members, nodes) = (listed.members.as_deref(), listed.control_nodes.as_deref());
        let others = [
            custom(client, members, "etcdmembers.etcd.k0sproject.io", Event::Member),
            custom(client, nodes, "controlnodes.autopilot.k0sproject.io", Event::ControlNode),
            custom(client, listed.plans.as_deref(), "plans.autopilot.k0sproject.io", Event::Plan),
        ];
        leases.chain(others).collect()
    }

    /// Reports a failure that lasts. Returns the interval of the attempts.
    fn failed(&mut self, failure: &Failure) -> Duration {
        let now = clock::instant();
        let outage = self.outage.get_or_insert(Outage { since: now, failures: 0, reported: None });
        outage.failures += 1;
        let may_pass = matches!(failure, Failure::Request(_));
        if may_pass && self.has_listed && (now < outage.since + GRACE || outage.failures <= GRACE_FAILURES) {
            return OFTEN / 2;
        }
        self.snapshot.leases.interrupt();
        if outage.reported.is_none_or(|reported| now >= reported + SELDOM) {
            outage.reported = Some(now);
            let cluster = self.reporter.workload.cluster();
            self.reporter
                .saw(Reach::No(format!("cannot watch the controllers of cluster {cluster}: {failure}")));
        }
        if may_pass && now < outage.since + STARTING { OFTEN } else { SELDOM }
    }
}

/// The changes of a kind of k0s. Its CRD comes some seconds after the API server has started, or never.
fn custom<K: Kind>(
    client: &Client,
    version: Option<&str>,
    crd: &'static str,
    event: fn(Change<K>) -> Event,
) -> Events {
    match version {
        Some(version) => watch(client, None, version).map_ok(event).boxed(),
        None => stream::once(served::<K>(client.clone(), crd)).map_ok(|()| Event::Served).boxed(),
    }
}

async fn until(time: Option<Instant>) {
    match time {
        Some(time) => clock::sleep(time.saturating_duration_since(clock::instant())).await,
        None => std::future::pending().await,
    }
}
