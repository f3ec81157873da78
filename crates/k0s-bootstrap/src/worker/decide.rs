//! What to do about the bootstrap data of a worker: the rules, in their order.

use api::defaults::HostSpec;
use api::worker_config::Platform;

use super::observe::Observed;
use super::pool::{self, Data};
use crate::host::decide::{HostStep, answered, has_content, needs_data, ready_cluster};
use crate::host::parts::Parts;

/// The decision of a reconcile.
#[derive(Clone, Debug, PartialEq)]
pub enum Step {
    /// A step that controllers have too.
    Host(HostStep),
    /// Something does not exist yet.
    Wait(Wait),
    /// Create the token, then the data.
    MakeData,
    /// Replace the data of a MachinePool.
    ReplaceData,
    /// Replace the data of a MachinePool only to give it a new token.
    RotateToken,
    /// Record these inputs for the data of a MachinePool, and leave the data as it is.
    RecordInputs(String),
}

/// How the data gets into its Secret.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Write {
    /// With a new Secret and a new token.
    Create,
    /// In place of other data, with a new token.
    Replace,
    /// From the original into the copy that a MachinePool uses.
    Copy,
}

/// What only a worker waits for.
#[derive(Clone, Debug, PartialEq)]
pub enum Wait {
    /// The control plane of the Cluster.
    ControlPlane,
    /// The control plane is hibernated.
    Hibernated,
    /// The control plane has no lasting address, as this message explains.
    Address(String),
    /// The Secret of this name with the CA of the Cluster.
    Ca(String),
    /// k0s has not written any worker configuration to the workload cluster yet.
    WorkerConfiguration,
    /// The workload cluster has worker configurations, but not the one that this worker needs.
    NotServed {
        /// The one that it needs.
        desired: String,
        /// The ones that exist.
        served: Vec<String>,
    },
}

/// The rules, in order:
///
/// 1. The config is being deleted: do nothing.
/// 2. No Machine or MachinePool owns it: wait, and write nothing (K-8).
/// 3. The data exists: its token is extended, and removed in the end (C-34). The rules below apply only if it is
///    that of a MachinePool whose version or config has changed (C-30), or whose token is due. That token is extended
///    only while they lead to no new data. Whenever nothing else is to be done, the copy that a pool uses is kept
///    current.
/// 4. The data does not exist, but the Machine has a Node: it needs none.
/// 5. The spec is invalid: report the errors.
/// 6. Cluster, infrastructure, endpoint, control plane or CA are missing, or the control plane is hibernated or needs an
///    address: wait.
/// 7. Content that the config refers to is missing, or was written for other Jinja rules: wait.
/// 8. The workload cluster does not answer: wait.
/// 9. The workload cluster does not serve the minor version or the profile of the worker: report what it serves
///    (K0S-21).
/// 10. Make the data, or replace it.
pub fn decide(observed: &Observed) -> Step {
    let step = before_reads(observed).unwrap_or_else(|| after_reads(observed).unwrap_or_else(Step::Host));
    let is_due = needs_data(&observed.host).err() == Some(HostStep::ExtendToken);
    match step {
        Step::ReplaceData if matches!(pool::compare(&observed.host), Data::Kept) => Step::RotateToken,
        Step::Host(_) | Step::Wait(_) if is_due => Step::Host(HostStep::ExtendToken),
        step => step,
    }
}

/// Rules 1 to 6, which depend only on what is watched. The rest is read only if they lead to no step.
pub fn before_reads(observed: &Observed) -> Option<Step> {
    let host = &observed.host;
    let owner = match (needs_data(host), pool::compare(host), &host.owner) {
        (Err(HostStep::Settled { .. } | HostStep::ExtendToken), Data::Unrecorded(inputs), _) => {
            return Some(Step::RecordInputs(inputs));
        }
        (Err(HostStep::Settled { .. }), Data::Outdated, Some(pool)) => Ok(pool),
        (Err(HostStep::ExtendToken), _, Some(owner)) if owner.pool && !owner.deleting => Ok(owner),
        (owner, ..) => owner,
    };
    match owner.and_then(|owner| ready_cluster(host, owner, Vec::new())) {
        Err(step) => Some(Step::Host(step)),
        Ok(cluster) if cluster.hibernated => Some(Step::Wait(Wait::Hibernated)),
        Ok(cluster) if let Some(why) = &cluster.address_needed => {
            Some(Step::Wait(Wait::Address(why.clone())))
        }
        Ok(cluster) if !cluster.control_plane_initialized => Some(Step::Wait(Wait::ControlPlane)),
        Ok(cluster) if !observed.has_ca => {
            Some(Step::Wait(Wait::Ca(cluster_api::names::ca_secret(&cluster.name, "ca"))))
        }
        Ok(_) => None,
    }
}

/// Rules 7 to 10.
fn after_reads(observed: &Observed) -> Result<Step, HostStep> {
    let host = &observed.host;
    has_content(host)?;
    let served = answered(observed.served.as_ref())?;
    let owner = host.owner.as_ref().ok_or(HostStep::Ownerless)?;
    let parts = Parts::of(host, owner).map_err(HostStep::Reject)?;
    Ok(match worker_configuration(&parts) {
        Some(_) if served.is_empty() => Step::Wait(Wait::WorkerConfiguration),
        Some(desired) if !served.contains(&desired) => {
            Step::Wait(Wait::NotServed { desired, served: served.clone() })
        }
        _ if host.data.as_ref().is_some_and(|data| data.complete) => Step::ReplaceData,
        _ => Step::MakeData,
    })
}

/// The worker configuration that k0s will read in the workload cluster, as `<profile>-<minor version>`; `None` if
/// the version is not known, or only the host knows the profile.
fn worker_configuration(parts: &Parts<'_>) -> Option<String> {
    let profile = profile(parts.spec);
    if profile.as_deref().is_some_and(|name| k0s::has_expansion(name) || bootstrap_data::is_template(name)) {
        return None;
    }
    let name = k0s::names::worker_config_map(profile.as_deref(), parts.version.as_ref()?);
    Some(name.strip_prefix("worker-config-").unwrap_or(&name).to_owned())
}

/// The newest served configuration of the worker's profile.
pub fn served_profile(observed: &Observed) -> Option<&String> {
    let profile = profile(observed.host.config.spec.host()).unwrap_or_else(|| "default".to_owned());
    let served = answered(observed.served.as_ref()).ok()?;
    served.iter().filter(|name| name.rsplit_once('-').is_some_and(|(name, _)| name == profile)).max()
}

/// The value of the last argument `--profile`, which k0s uses, or else its default on Windows.
fn profile(spec: HostSpec<'_>) -> Option<String> {
    let args = spec.words();
    let mut found = None;
    let mut args = args.iter();
    while let Some(arg) = args.next() {
        if arg == "--profile" {
            found = args.next().cloned();
        } else if let Some(value) = arg.strip_prefix("--profile=") {
            found = Some(value.to_owned());
        }
    }
    let default = (spec.platform() == Platform::Windows).then(|| "default-windows".to_owned());
    found.filter(|profile| !profile.is_empty()).or(default)
}
