//! The rules of an adoption, in order.

use api::records::adoption::ADOPT;
use cluster_api::names::{ANNOTATION_PAUSED, ca_secret};
use k0s::{CONTROLLER_LEASE_PREFIX, Liveness, Version};
use kube::ResourceExt;
use membership::{Controller, Facts, Members, Role, Storage};
use workload::Reach;
use workload::keys::Purpose;

use super::facts::{ADOPTED, REPORT};
use crate::desired::refused;
use crate::etcd::outage;
use crate::observed::{Observed, OwnMachine, annotations};
use crate::preflight::spec_blocker;
use crate::rollout::up_to_date;

#[derive(Clone, Debug, PartialEq)]
pub enum Step {
    /// Record that this control plane founds no cluster, even if its Machines are deleted again.
    Begin,
    Wait(String),
    /// Each problem, with its remedy.
    Refuse(Vec<String>),
    Report,
    Commit,
}

/// The next step; `None` if there is nothing to adopt:
///
/// 1. Record that the cluster exists already.
/// 2. The Cluster, the Machines or their hosts are not known yet: wait.
/// 3. A key, a member, the version or the number of replicas does not match: refuse (C-81).
/// 4. The members are not known yet: wait.
/// 5. The user asks only for the report: show it.
/// 6. Record that the controllers have joined.
pub fn decide(observed: &Observed, facts: &Facts) -> Option<Step> {
    if !observed.is_adopting() {
        return None;
    }
    let is_on = |key| annotations::is_on(observed.object.annotations(), key);
    if !is_on(ADOPT) {
        return Some(Step::Begin);
    }
    if let Some(why) = spec_blocker(observed).map(|(_, why)| why).or_else(|| unknown_host(observed)) {
        return Some(Step::Wait(why));
    }
    let members = known_members(observed, facts);
    let mut problems = of_keys(observed);
    if let Ok(members) = &members {
        problems.extend(of_members(observed, facts, members));
        problems.extend(of_spec(observed, facts));
    }
    Some(match members {
        _ if !problems.is_empty() => Step::Refuse(problems),
        Err(why) => Step::Wait(why),
        Ok(_) if is_on(REPORT) => Step::Report,
        Ok(_) => Step::Commit,
    })
}

fn unknown_host(observed: &Observed) -> Option<String> {
    if observed.machines.is_empty() {
        return Some(format!(
            "waiting for a Machine for each running controller; to initialize a new cluster instead, remove \
             the annotations {ADOPT} and {REPORT}"
        ));
    }
    observed.candidates().find_map(|machine| {
        let name = machine.name();
        if machine.object.is_deleting() {
            return Some(format!("waiting for the deletion of Machine {name}"));
        }
        if machine.has(ANNOTATION_PAUSED) {
            return Some(format!("Machine {name} is paused; remove its annotation {ANNOTATION_PAUSED}"));
        }
        let (host, reference) = (machine.infrastructure.as_ref(), &machine.object.spec.infrastructure_ref);
        let why = host
            .and_then(|it| it.fact.problem.as_deref())
            .unwrap_or("check that it exists and is not paused");
        (!machine.is_host_known())
            .then(|| format!("waiting for {} {} of Machine {name}: {why}", reference.kind, reference.name))
    })
}

fn known_members<'a>(observed: &Observed, facts: &'a Facts) -> Result<Members<'a>, String> {
    let members = Members::of(facts).ok_or_else(|| {
        format!(
            "{}; check spec.controlPlaneEndpoint of the Cluster, and the Secrets {cluster}-kubeconfig and {cluster}-ca",
            outage::why_unknown(observed),
            cluster = observed.cluster_name()
        )
    })?;
    if let Some(Reach::No(why)) = &observed.adoption.trusted {
        return Err(why.clone());
    }
    if members.controllers.iter().any(|one| one.liveness == Some(Liveness::Unknown)) {
        return Err("waiting for the controllers to renew their leases".to_owned());
    }
    Ok(members)
}

fn of_keys(observed: &Observed) -> Vec<String> {
    let own = &observed.adoption;
    let hosts = observed
        .candidates()
        .filter_map(|it| Some((format!("Machine {}", it.name()), it.installation()?.keys)));
    let trusted = own.trusted.as_ref().and_then(|it| it.yes()?.clone());
    let trusted = trusted.map(|ca| ("the API server".to_owned(), [("ca".to_owned(), ca)].into()));
    let users: Vec<_> = hosts.chain(trusted).collect();
    let needed = k0s::names::KEY_PAIRS
        .into_iter()
        .filter(|(suffix, ..)| needed_keys(observed).iter().any(|it| it.suffix() == *suffix));
    let each = needed.filter_map(|(suffix, public, private)| {
        let name = ca_secret(observed.cluster_name(), suffix);
        let problem = match own.secrets.get(suffix).map(|it| &it.digest) {
            None => "is missing".to_owned(),
            Some(Err(why)) => format!("cannot be used ({why})"),
            Some(Ok(digest)) => {
                let (user, _) = users.iter().find(|(_, keys)| keys.get(suffix).is_some_and(|it| it != digest))?;
let is_in_use = observed.is_initialized() || users.iter().any(|(_, keys)| keys.get(suffix) == Some(digest));
// A controller that joins by token creates its own CA for the front proxy.
if is_in_use && suffix == k0s::names::FRONT_PROXY_KEY_PAIR.0 { return None; }
if is_in_use {
                    return Some(format!(
                        "{user} has a pki/{public} that differs from Secret {name} and from the other \
                         controllers; check its address, or copy that key pair from another controller and \
                         restart its k0s"
                    ));
                }
                format!("differs from what {user} uses")
            }
        };
        Some(format!(
            "Secret {name} {problem}; create it as a generic Secret, with a controller's pki/{public} as tls.crt and \
             pki/{private} as tls.key"
        ))
    });
    each.collect()
}

fn of_members(observed: &Observed, facts: &Facts, members: &Members) -> Vec<String> {
    let mut problems = Vec::new();
    for member in &members.without_machine {
        problems.push(format!(
            "etcd member {} at {} has no Machine; create one with that address or name, or remove the member with \
             `k0s etcd leave` if its host is gone",
            member.name, member.peer_address
        ));
    }
    let leases = observed
        .controllers()
        .filter(|_| facts.storage != Storage::Etcd)
        .into_iter()
        .flat_map(|it| &it.leases);
    for lease in leases.filter(|it| it.liveness != Liveness::Stale) {
        if let Some(name) = lease.name.strip_prefix(CONTROLLER_LEASE_PREFIX)
            && members.controllers.iter().all(|one| one.lease != Some(lease))
        {
            problems.push(format!("controller {name} runs and has no Machine; create one with that name"));
        }
    }
    for one in observed.candidates().filter_map(|it| members.named(it.name())) {
        let name = one.name();
        let is_twin = |other: &&Controller| {
            other.name() != name
                && other.member == one.member
                && (one.member.is_some() || other.lease == one.lease)
        };
        if one.role != Role::Voter {
            problems.push(format!(
                "Machine {name} matches no controller of this cluster by name or address; correct its address, or delete it"
            ));
        } else if let Some(twin) = members.with_role(Role::Voter).find(is_twin) {
            problems.push(format!(
                "Machine {name} matches the same controller as Machine {}; correct its address",
                twin.name()
            ));
        }
    }
    problems
}

/// What would make the first step after the adoption a disruptive one.
fn of_spec(observed: &Observed, facts: &Facts) -> Vec<String> {
    let (mut problems, count) = (Vec::new(), facts.active().count());
    if let Some(replicas) = facts.replicas.filter(|it| *it < count) {
        problems.push(format!("spec.replicas: {replicas}: controllers would be deleted; set it to {count}"));
    }
    let other = observed.candidates().find_map(|it| {
let (is, desired) = running_version(observed, it).zip(observed.object.spec.k0s_version())?;
(is != desired).then(|| format!("spec.version: {desired}: Machine {} runs {is}; set it to the version that all controllers run, and update after the adoption", it.name()))
});
    problems.extend(other);
    for (machine, found) in observed.machines.iter().zip(up_to_date::compare(observed)) {
        if let Some(why) = found.others.first().filter(|_| machine.awaits_adoption()) {
            problems.push(format!(
                "Machine {} would be replaced at once ({why}); correct that field, or remove the cloned-from annotations of \
                 its infrastructure machine",
                machine.name()
            ));
        }
    }
    problems
}

/// If only the Machine tells, the spec supplies the build.
pub(crate) fn running_version(observed: &Observed, machine: &OwnMachine) -> Option<Version> {
    let reported = observed.control_node(machine.name()).map(|it| it.version.clone());
    let mut versions = reported.into_iter().chain(machine.installation().map(|it| it.version));
    versions.find_map(|it| Some(it.parse::<Version>().ok()?.completed())).or_else(|| {
        let desired = observed.object.spec.k0s_version()?;
        machine.version().filter(|it| it.numbers() != desired.numbers()).or(Some(desired))
    })
}

/// Whether the spec says nothing about the k0s configuration of an adopted cluster, which then stays as it is (C-82).
pub fn keeps_config(observed: &Observed) -> bool {
    observed.object.spec.k0s_config_spec.k0s.is_none() && observed.machines.iter().any(|it| it.has(ADOPTED))
}

/// Even with dynamic configuration, only the file has settings such as the encryption of Secrets.
pub fn would_lose_config(observed: &Observed) -> Option<String> {
    let file = observed.machines.iter().find_map(|it| it.installation()?.config_file)?;
    keeps_config(observed).then(|| {
        format!(
            "spec.k0sConfigSpec.k0s is not set, so a new controller would lack the configuration of the adopted ones; copy \
             {file} there, without the host's own addresses"
        )
    })
}

/// k0s creates a CA for etcd only if it runs etcd itself.
pub fn needed_keys(observed: &Observed) -> &'static [Purpose] {
    let is_adopted = annotations::is_on(observed.object.annotations(), ADOPT);
    let storage = || {
        observed
            .machines
            .iter()
            .find_map(refused::storage_of)
            .unwrap_or_else(|| observed.object.spec.storage())
    };
    if is_adopted && storage() != k0s::Storage::OwnEtcd {
        &[Purpose::Ca, Purpose::Proxy, Purpose::Sa]
    } else {
        &Purpose::ALL
    }
}
