//! One round of questions to a cluster.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::time::Duration;

use futures::future::{join_all, select_ok};
use jiff::{SignedDuration, Timestamp};
use kube::Client;
use reconcile::{Key, clock};
use workload::{Access, Handshake, Way, WorkloadClusters};

use super::{Lapse, Replica, State, Subject, add_ons, konnectivity, lock, metrics_api, questions};
use crate::history::{OFTEN, SELDOM};
use crate::{ANY_REPLICA, Acceptance, Answer, Contact, Findings};

/// How often a cluster that expects no Nodes is asked whether it has some.
const RARELY: SignedDuration = SignedDuration::from_mins(5);

/// What a task keeps from one round to the next.
pub(super) struct Checker {
    workloads: WorkloadClusters,
    access: Option<Access>,
    /// The way on which each replica last answered.
    ways: BTreeMap<String, Way>,
    nodes: konnectivity::Known,
    konnectivity: Lapse,
    add_ons: Lapse,
    endpoint: Lapse,
    pub metrics_api: metrics_api::Guard,
}

impl Checker {
    pub fn new(workloads: WorkloadClusters) -> Self {
        let (nodes, konnectivity, add_ons, endpoint, metrics_api) = Default::default();
        Self {
            workloads,
            access: None,
            ways: BTreeMap::new(),
            nodes,
            konnectivity,
            add_ons,
            endpoint,
            metrics_api,
        }
    }

    /// This sends a request only if the kubeconfig has changed.
    pub async fn read_credentials(&mut self, cluster: &Key) {
        self.access = self.workloads.access(cluster, self.access.take()).await;
    }

    /// Returns the pause until the next round, and whether the findings have changed.
    pub async fn round(&mut self, shared: &Mutex<State>) -> (Duration, bool) {
        let now = clock::now();
        let (subject, changed, before, mut history) = {
            let state = lock(shared);
            (state.subject.clone(), state.changed, state.findings(now), state.history.clone())
        };
        let mut others = before.clone();
        self.read_credentials(&subject.cluster).await;
        let (answers, client) = self.ask_replicas(&subject).await;
        history.record(now, &answers);
        read_errors(&subject, &history.findings(now), &mut others).await;
        if let Some(client) = client {
            // k0s reports within seconds, and its event expires after an hour.
            let is_awaited = history.pause(now) == OFTEN && now.duration_since(changed) < SELDOM * 2;
            if others.acceptance != Some(Acceptance::Applied) && !subject.config.is_empty() && is_awaited {
                others.acceptance = questions::acceptance(&client).await.or(others.acceptance);
            }
            if subject.guards_metrics_api {
                self.metrics_api.check(&client, (history.pause(now) == OFTEN).then_some(changed), now).await;
            }
            self.try_konnectivity(&subject, client.clone(), (now, changed), &mut others).await;
            self.try_add_ons(&subject, &client, (now, changed), &mut others).await;
        } else {
            (self.konnectivity, self.add_ons) = Default::default();
        }
        self.try_endpoint(&subject, (now, changed), &mut others).await;

        let mut state = lock(shared);
        if state.changed != changed {
            // The answers are older than the change.
            return (Duration::ZERO, false);
        }
        state.history.record(now, &answers);
        let has_own_answer = self.ways.keys().any(|name| answers.get(name).is_some_and(|it| !it.is_empty()));
        let blames_endpoint =
            state.subject.is_cut_off && self.endpoint.failing_since.is_some() && has_own_answer;
        let Findings { errors, acceptance, konnectivity, add_ons, endpoint, .. } = others;
        state.others = Findings {
            errors,
            acceptance,
            konnectivity,
            add_ons,
            endpoint,
            blames_endpoint,
            ..Findings::default()
        };
        let is_open =
            [&self.konnectivity, &self.add_ons, &self.endpoint].iter().any(|it| it.is_open(changed));
        let pause = state.history.pause(now).min(if is_open { Lapse::RETRY } else { SELDOM });
        (pause.unsigned_abs(), state.findings(now) != before)
    }

    /// The answers, and a client that has got one.
    async fn ask_replicas(&mut self, subject: &Subject) -> (BTreeMap<String, Answer>, Option<Client>) {
        if subject.components.is_empty() && !subject.has_konnectivity && !subject.guards_metrics_api {
            return Default::default();
        }
        let direct = join_all(subject.replicas.iter().map(|replica| self.ask_replica(replica))).await;
        let (mut answers, mut any) = (BTreeMap::new(), None);
        self.ways.clear();
        for (replica, (way, client, answer)) in
            subject.replicas.iter().zip(direct).filter_map(|(it, got)| Some((it, got?)))
        {
            self.ways.insert(replica.name.clone(), way);
            answers.insert(replica.name.clone(), answer);
            any.get_or_insert(client);
        }
        if answers.is_empty()
            && let Ok((_, client, answer)) = self.ask(&subject.way).await
        {
            let name = if let [only] = &subject.replicas[..] { &only.name } else { ANY_REPLICA };
            return ([(name.to_owned(), answer)].into(), Some(client));
        }
        (answers, any)
    }

    async fn ask_replica(&self, replica: &Replica) -> Option<(Way, Client, Answer)> {
        let known = self.ways.get(&replica.name).filter(|way| replica.ways.contains(way));
        let ways = known.map_or(&replica.ways[..], std::slice::from_ref);
        if ways.is_empty() {
            return None;
        }
        Some(select_ok(ways.iter().map(|way| Box::pin(self.ask(way)))).await.ok()?.0)
    }

    async fn ask(&self, way: &Way) -> Result<(Way, Client, Answer), ()> {
        let client = self.access.as_ref().and_then(|access| access.client(way)).ok_or(())?;
        let answer = questions::components(&client).await.ok_or(())?;
        Ok((way.clone(), client, answer))
    }

    async fn try_konnectivity(
        &mut self,
        subject: &Subject,
        client: Client,
        (now, changed): (Timestamp, Timestamp),
        findings: &mut Findings,
    ) {
        let has_nodes = self.nodes.node.is_some() || self.konnectivity.failing_since.is_some();
        let is_idle = !has_nodes && !subject.expects_nodes && findings.konnectivity.is_some();
        let interval = if is_idle { RARELY } else { SELDOM };
        if !subject.has_konnectivity {
            (self.konnectivity, findings.konnectivity) = (Lapse::default(), None);
        } else if self.konnectivity.is_due(now, changed, interval) {
            // Agents need not reach a replica to which the cluster's address never leads.
            let is_one_of_several = subject.replicas.len() > 1 && !self.ways.is_empty();
            let usual =
                self.access.as_ref().filter(|_| is_one_of_several).and_then(|it| it.client(&subject.way));
            let result = konnectivity::check(&usual.unwrap_or(client), &mut self.nodes, now).await;
            if self.konnectivity.counts(!matches!(result, Some(Err(_))), now, changed) && result.is_some() {
                findings.konnectivity = result;
            }
        }
    }

    async fn try_add_ons(
        &mut self,
        subject: &Subject,
        client: &Client,
        (now, changed): (Timestamp, Timestamp),
        findings: &mut Findings,
    ) {
        let lacks_nodes = subject.has_konnectivity
            && self.nodes.node.is_none()
            && self.konnectivity.failing_since.is_none();
        if lacks_nodes {
            (self.add_ons, findings.add_ons) = (Lapse::default(), Some(Ok(())));
        } else if self.add_ons.is_due(now, changed, SELDOM) {
            let result = add_ons::check(client).await;
            if self.add_ons.counts(!matches!(result, Some(Err(_))), now, changed) && result.is_some() {
                findings.add_ons = result;
            }
        }
    }

    async fn try_endpoint(
        &mut self,
        subject: &Subject,
        (now, changed): (Timestamp, Timestamp),
        findings: &mut Findings,
    ) {
        let (Some((host, port)), Some((_, known)), Some(access)) =
            (&subject.endpoint, &mut findings.endpoint, &self.access)
        else {
            self.endpoint = Lapse::default();
            return;
        };
        if !self.endpoint.is_due(now, changed, SELDOM) {
            return;
        }
        let contact = match access.handshake(host, *port).await {
            None => Contact::Avoided,
            Some(Handshake::Passed) => Contact::Own,
            Some(Handshake::Foreign(_)) => Contact::Foreign,
            // The difference would tell a tenant which ports are open in the manager's network.
            Some(Handshake::Broken | Handshake::Unreachable) => Contact::Nobody,
        };
        if self.endpoint.counts(matches!(contact, Contact::Own | Contact::Avoided), now, changed) {
            *known = Some(contact);
        }
    }
}

/// Reads the log once for each failure and configuration, so that a broken cluster costs the management cluster no more requests.
async fn read_errors(subject: &Subject, next: &Findings, known: &mut Findings) {
    let is_failing = |state: &crate::State| matches!(state, crate::State::Failing(_));
    for component in &subject.components {
        let pod = |it: &Findings| {
            it.states
                .iter()
                .find(|(key, state)| key.0 == *component && is_failing(state))
                .map(|(key, _)| key.1.clone())
        };
        let Some(failing) = pod(next) else {
            known.errors.remove(component);
            continue;
        };
        let is_new = pod(known).is_none() || (next.trial != known.trial && next.trial != crate::Trial::Open);
        let replica = subject.replicas.iter().find(|it| it.name == failing).or(subject.replicas.first());
        if let Some((client, replica)) = subject.pods.as_ref().zip(replica).filter(|_| is_new) {
            let log = questions::log(client, &subject.cluster.namespace, &replica.name).await;
            known.errors.extend(
                log.and_then(|log| crate::log::last_error(&log, *component)).map(|it| (*component, it)),
            );
        }
    }
}
