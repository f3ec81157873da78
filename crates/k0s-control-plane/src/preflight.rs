//! What keeps the spec from being followed.

use api::reasons::k0s_control_plane::reconciled;
use cluster_api::names::ANNOTATION_UPGRADE_STEP;
use cluster_api::{Reason, ValidationError, reason};
use kube::ResourceExt;

use crate::desired::refused;
use crate::observed::{Observed, Template};
use crate::{encryption, endpoint, snapshot_gate, tunnel};

/// Why the number of replicas is not followed.
pub fn spec_blocker(observed: &Observed) -> Option<(Reason, String)> {
    if !observed.errors.is_empty() {
        return Some((reason::INVALID_SPEC, ValidationError::join(&observed.errors)));
    }
    let message = match &observed.cluster {
        None => "waiting for a Cluster that has this control plane in spec.controlPlaneRef",
        Some(cluster) if cluster.metadata.deletion_timestamp.is_some() => "the Cluster is being deleted",
        Some(cluster) if !cluster.infrastructure_provisioned() => {
            "waiting for the infrastructure of the Cluster"
        }
        Some(cluster) if cluster.endpoint().is_none() => {
            "waiting for spec.controlPlaneEndpoint of the Cluster; set it to the address of your load balancer unless \
             the infrastructure provider creates one"
        }
        Some(_) if observed.object.spec.desired_version().is_none() => {
            let message = "spec.version: the field is empty, and no Machine shows which version this cluster runs; \
                 set it to that version";
            return Some((reason::INVALID_SPEC, message.to_owned()));
        }
        Some(_) => return None,
    };
    Some((reconciled::WAITING_FOR_CLUSTER, message.to_owned()))
}

/// Why a new Machine could not work.
pub fn creation_blocker(observed: &Observed) -> Option<(Reason, String)> {
    if !observed.keys.available {
        return Some((
            reconciled::WAITING_FOR_CERTIFICATES,
            observed.keys.problem.clone().unwrap_or_default(),
        ));
    }
    if let Some(blocker) = encryption::blocker(observed) {
        return Some(blocker);
    }
    if let Some(why) = tunnel::blocker(observed) {
        return Some((reconciled::WAITING_FOR_TUNNEL, why));
    }
    if let Some(change) =
        refused::impossible_for_new_machine(observed).or_else(|| endpoint::taken_address(observed))
    {
        return Some((reconciled::CHANGE_REFUSED, change));
    }
    let conflicts = observed.object.spec.balancer_conflicts();
    if !conflicts.is_empty() {
        return Some((reason::INVALID_SPEC, ValidationError::join(&conflicts)));
    }
    if observed.missing.is_some() {
        return observed.missing.clone();
    }
    if let Err(missing) = &observed.template {
        return Some((reconciled::REFERENCE_MISSING, missing.clone()));
    }
    let is_remote = observed.template.as_ref().is_ok_and(Template::is_remote);
    let error = observed.object.spec.k0s_config_spec.error_on_remote_machine("spec.k0sConfigSpec");
    if let Some(error) = error.filter(|_| is_remote) {
        return Some((reason::INVALID_SPEC, error.to_string()));
    }
    // The topology keeps the version of a control plane that has no Machine, because that reports none.
    topology_blocker(observed)
        .filter(|_| !observed.machines.is_empty())
        .or_else(|| snapshot_gate::upgrade_blocker(observed))
}

/// What is built or installed now would be outdated as soon as the topology sets its version.
pub fn topology_blocker(observed: &Observed) -> Option<(Reason, String)> {
    let (cluster, own) = (observed.cluster.as_ref()?, observed.object.spec.desired_version());
    let topology = cluster.topology_version()?;
    let on_the_way = cluster.annotations().get(ANNOTATION_UPGRADE_STEP).map(String::as_str);
    (own != Some(topology) && own != on_the_way).then(|| {
        (
            reconciled::WAITING_FOR_CLUSTER,
            format!("waiting for the topology of the Cluster to set version {topology}"),
        )
    })
}
