//! In which failure domain a new controller goes (I-42), and whether the controllers are spread evenly (I-43).

use api::reasons::k0s_control_plane::controllers_spread as spread;
use cluster_api::Cluster;
use kube::ResourceExt;
use membership::{Facts, JoinRecord, MachineFact};
use reconcile::Condition;
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::repair::Repair;
use crate::observed::Observed;
use crate::observed::annotations::FAILED_DOMAINS;

/// The domains in which a missing member has got no host.
#[derive(Default, Deserialize, Serialize)]
struct Failed {
    /// Another spec may have removed the cause.
    generation: Option<i64>,
    /// The last Machine that was given up.
    machine: String,
    domains: Vec<String>,
}

impl Failed {
    /// When all have failed, the cause is elsewhere, and they are tried again.
    fn of(observed: &Observed) -> Self {
        let text = observed.object.annotations().get(FAILED_DOMAINS);
        let recorded = text.and_then(|text| serde_json::from_str::<Self>(text).ok());
        let mut failed =
            recorded.filter(|it| it.generation == observed.object.metadata.generation).unwrap_or_default();
        if domains(observed).iter().all(|domain| failed.domains.contains(domain)) {
            failed.domains.clear();
        }
        failed
    }
}

fn domains(observed: &Observed) -> Vec<String> {
    observed.cluster.as_ref().map_or_default(Cluster::control_plane_failure_domains)
}

/// Of those that have not failed, the one with the fewest Machines that will stay.
pub fn next_domain(observed: &Observed, facts: &Facts) -> Option<String> {
    let failed = Failed::of(observed).domains;
    domains(observed).into_iter().filter(|domain| !failed.contains(domain)).min_by_key(|domain| {
        let there = facts.active().filter(|it| it.failure_domain.as_ref() == Some(domain));
        (there.clone().filter(|it| !it.outdated).count(), there.count(), domain.clone())
    })
}

/// The record that is due before a Machine is released which was to be a missing member, and has got no host. In a rollout
/// the cause may be the new spec, and a correction elsewhere would leave two voters in one domain.
pub fn failure(observed: &Observed, facts: &Facts) -> Option<String> {
    let hostless = observed.machines.iter().zip(&facts.machines).filter(|(machine, fact)| {
        let is_overdue = || machine.shows_no_host() && fact.is_overdue(facts.now);
        fact.hook && fact.deletion.is_some() && (machine.refusal().is_some() || is_overdue())
    });
    let (_, given_up) = hostless.max_by_key(|(_, fact)| fact.created)?;
    let repair = Repair::of(observed, facts);
    let facts = repair.as_ref().map_or(facts, |it| &it.facts);
    let is_outdated = facts.machines.iter().any(|it| it.name == given_up.name && it.outdated);
    let makes_room = facts.deletes_first() && facts.hold.is_none() && facts.active().any(|it| it.outdated);
    let mut failed = Failed::of(observed);
    if facts.active().count() >= facts.replicas?
        || makes_room
        || is_outdated
        || failed.machine == given_up.name
    {
        return None;
    }
    failed.domains.push(given_up.failure_domain.clone()?);
    let generation = observed.object.metadata.generation;
    Some(json!(Failed { generation, machine: given_up.name.clone(), ..failed }).to_string())
}

/// `None` without several domains, and while an uneven placement may end by itself or must not be touched.
pub fn condition(observed: &Observed, facts: &Facts) -> Option<Condition> {
    let all = Some(domains(observed)).filter(|all| all.len() > 1)?;
    let count =
        |domain: &String| facts.active().filter(|it| it.failure_domain.as_ref() == Some(domain)).count();
    let emptiest = all.iter().min_by_key(|domain| (count(domain), *domain))?;
    let crowded = facts.active().filter_map(|it| Some((it, it.failure_domain.as_ref()?)));
    let can_go = |it: &MachineFact| !(it.paused || it.skip_leave || it.is_endpoint);
    let surplus = crowded
        .filter(|(_, domain)| count(domain) >= count(emptiest) + 2)
        .max_by_key(|(it, domain)| (can_go(it), count(domain), it.created, &it.name));
    let Some((machine, domain)) = surplus else {
        return Some(Condition::new(spread::TYPE, true, spread::SPREAD, ""));
    };
    let stays = |it: &MachineFact| {
        matches!(it.record, JoinRecord::Joined(_))
            && !it.outdated
            && it.unhealthy_since.is_none()
            && it.mark.is_none()
    };
    let is_at_rest = facts.active().all(stays) && facts.dangling.is_empty();
    let size = facts.replicas.filter(|size| is_at_rest && *size == facts.active().count())?;
    let remedy = if can_go(machine) {
        let (name, namespace) = (&machine.name, observed.namespace());
        format!(
            "once {emptiest} can provide a host, move one there with `kubectl delete machines.cluster.x-k8s.io {name} \
             -n {namespace}`"
        )
    } else {
        "no controller can be moved, because each is paused, is annotated to skip leaving etcd, or has the \
         endpoint's address"
            .to_owned()
    };
    let (most, fewest) = (count(domain), count(emptiest));
    let message = format!(
        "failure domain {domain} has {most} of {size} controllers, and {emptiest} has {fewest}; {remedy}"
    );
    Some(Condition::new(spread::TYPE, false, spread::UNEVENLY_SPREAD, message))
}
