//! What users must do about certificates that the manager cannot renew (C-96, C-97).

use api::reasons::k0s_control_plane::certificates_renewed::{REPLACEMENT_NEEDED, RESTART_NEEDED, TYPE};
use cluster_api::names::ANNOTATION_CERTIFICATES_EXPIRY as EXPIRY;
use kube::ResourceExt;
use membership::Storage;
use reconcile::Condition;

use super::{expiring, summary, update};
use crate::model::{Observed, OwnMachine};
use crate::rules::{endpoint, up_to_date};

/// The condition `CertificatesRenewed`, which exists only while the user has to act.
pub fn condition(observed: &Observed) -> Option<Condition> {
    let mut due = expiring(observed);
    let may_have_expired = due.first()?.1.until <= observed.now;
    let is_locked_out = may_have_expired && observed.workload.why_not().is_some();
    let why = update(observed).err().or(is_locked_out.then_some("the cluster's API does not answer"))?;
    // After the expiry no controller can join, even while our own older connections still work.
    let replaces = !may_have_expired && can_be_replaced(observed);
    // `rollout.after` cannot ask for more than a replacement that is due already.
    due.retain(|(machine, _)| !(replaces && is_due_for_replacement(observed, machine)));
    let (first, validity) = due.first()?;
    let (reason, action) = if replaces && !observed.object.spec.updates_in_place() {
        let in_topology = observed.cluster.as_ref().is_some_and(|it| it.topology_version().is_some());
        let field = if in_topology {
            "spec.topology.controlPlane.rollout.after of the Cluster"
        } else {
            "spec.rollout.after"
        };
        (REPLACEMENT_NEEDED, format!("set {field} to the current time, which replaces the Machines"))
    } else {
        let (name, namespace) = (first.name(), first.object.namespace().unwrap_or_default());
        let action = format!(
            "restart k0s on the host of Machine {name}, and record that with `kubectl annotate \
             machines.cluster.x-k8s.io {name} -n {namespace} --overwrite {EXPIRY}={:.0}`",
            validity.after_restart_from(observed.now)
        );
        (RESTART_NEEDED, action)
    };
    let message = format!("{}, and are not renewed automatically because {why}; {action}", summary(&due)?);
    Some(Condition::new(TYPE, false, reason, message))
}

/// Whether a rollout can end: it removes neither a controller that has the only database, nor the endpoint.
fn can_be_replaced(observed: &Observed) -> bool {
    observed.storage() != Storage::Local
        && observed.joined().all(|it| endpoint::held_by(observed, it).is_none())
}

fn is_due_for_replacement(observed: &Observed, machine: &OwnMachine) -> bool {
    up_to_date::rollout_times(observed, machine).iter().any(|(at, _)| *at <= observed.now)
}
