//! The tokens of controllers that join, and etcd's own list of members.

use std::collections::HashMap;
use std::sync::{Mutex, MutexGuard, PoisonError};

use cluster_api::names::ca_secret;
use k0s::PeerFact;
use membership::{Members, Storage};
use pki::Ca;
use reconcile::Key;
use workload::Reach;

use crate::ControlPlanes;
use crate::etcd::facts::Token;
use crate::observed::{Observed, OwnMachine};

/// What the last reading of etcd's list has found, for each control plane.
#[derive(Default)]
pub struct Checked(Mutex<HashMap<Key, Found>>);

#[derive(PartialEq)]
enum Found {
    /// The list is read again when these Machines change, so a settled cluster costs one reading for each manager.
    Nothing(Vec<String>),
    /// etcd's list is read until it shows no stray member.
    Stray,
}

impl Checked {
    pub fn forget(&self, key: &Key) {
        self.lock().remove(key);
    }

    fn lock(&self) -> MutexGuard<'_, HashMap<Key, Found>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// The tokens come first: a list proves that a controller stays outside only if it was read after the revocation.
pub async fn observe(
    controller: &ControlPlanes,
    observed: &mut Observed,
    (own, cluster): (&Key, &Key),
) -> anyhow::Result<()> {
    if observed.controllers().is_none() || !observed.is_founded() || observed.is_adopting() {
        return Ok(());
    }
    let is_joining = observed.joiners().next().is_some();
    if is_joining
        && let Reach::Yes(workload) = controller.workloads.of(cluster, false).await?
        && let Reach::Yes(all) = workload.tokens().await
    {
        let tokens = observed.joiners().map(|it| (it.name().to_owned(), Token::of(it, &all)));
        observed.joins.tokens = tokens.collect();
    }
    let nothing = Found::Nothing(observed.machines.iter().map(|it| it.name().to_owned()).collect());
    let in_doubt = observed.doubts_members();
    if !in_doubt && (is_joining || controller.checked.lock().get(own) == Some(&nothing)) {
        return Ok(());
    }
    let mut facts = observed.facts();
    let Some(members) = Members::of(&facts).filter(|_| facts.storage == Storage::Etcd) else { return Ok(()) };
    let is_known = members.unobserved().is_none();
    facts.peers = agreed_list(controller, observed, &members).await;
    let has_stray = Members::of(&facts).is_some_and(|members| members.strays().next().is_some());
    let mut checked = controller.checked.lock();
    if has_stray || (facts.peers.is_none() && checked.get(own) == Some(&Found::Stray)) {
        checked.insert(own.clone(), Found::Stray);
    } else if is_known && !in_doubt {
        checked.insert(own.clone(), nothing);
    } else {
        checked.remove(own);
    }
    observed.joins.peers = facts.peers;
    Ok(())
}

/// The list of the controllers that work, if all that answer have the same. Any other controller may be behind.
pub async fn agreed_list(
    controller: &ControlPlanes,
    observed: &Observed,
    members: &Members<'_>,
) -> Option<Vec<PeerFact>> {
    let alive = observed
        .machines
        .iter()
        .filter(|it| members.named(it.name()).is_some_and(membership::Controller::is_alive));
    let mut all = lists(controller, observed, alive.collect()).await.into_iter().map(|(_, list)| list);
    all.next().filter(|first| all.all(|other| other == *first))
}

/// The list of each of these Machines whose member answers. None does if the etcd CA cannot be used.
pub async fn lists<'a>(
    controller: &ControlPlanes,
    observed: &Observed,
    machines: Vec<&'a OwnMachine>,
) -> Vec<(&'a OwnMachine, Vec<PeerFact>)> {
    let (mut asked, mut hosts) = (Vec::new(), Vec::new());
    for machine in machines {
        hosts.extend(observed.direct_addresses(machine));
        asked.resize(hosts.len(), machine);
    }
    if hosts.is_empty() {
        return Vec::new();
    }
    let secret = ca_secret(observed.cluster_name(), "etcd");
    let ca = workload::keys::read_ca(&controller.client, observed.namespace(), &secret).await;
    let Some(ca) = ca.ok().and_then(|(certificate, key)| Ca::parse(&certificate, key.as_deref()).ok()) else {
        return Vec::new();
    };
    let answers = workload::etcd_peers(&hosts, &ca, observed.now).await;
    let mut lists: Vec<_> =
        asked.into_iter().zip(answers).filter_map(|(it, list)| Some((it, list?))).collect();
    lists.dedup_by_key(|(machine, _)| machine.name().to_owned());
    lists
}
