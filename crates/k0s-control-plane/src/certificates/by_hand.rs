//! What users must do about certificates that the manager cannot renew (C-96, C-97).

use api::reasons::k0s_control_plane::certificates_renewed::{RESTART_NEEDED, TYPE};
use cluster_api::names::ANNOTATION_CERTIFICATES_EXPIRY as EXPIRY;
use kube::ResourceExt;
use reconcile::Condition;

use super::{Renewal, expiring, renewal, summary};
use crate::observed::Observed;

/// The condition `CertificatesRenewed`, which exists only while the user has to act.
pub fn condition(observed: &Observed) -> Option<Condition> {
    let due = expiring(observed);
    let is_locked_out = due.first()?.1.until <= observed.now && observed.workload.why_not().is_some();
    let (first, validity, why) =
        due.iter().find_map(|(machine, validity)| match renewal(observed, machine) {
            Renewal::ByHand(why) => Some((machine, validity, why)),
            _ if is_locked_out => Some((machine, validity, "the cluster's API does not answer")),
            // The replacement is tried all the same, because k0s may have restarted since it joined.
            Renewal::Replacement if validity.until <= observed.now => {
                Some((machine, validity, "no controller can join after that"))
            }
            _ => None,
        })?;
    let (name, namespace) = (first.name(), first.object.namespace().unwrap_or_default());
    let message = format!(
        "{}, and are not renewed automatically because {why}; restart k0s on the host of Machine {name}, and record that \
         with `kubectl annotate machines.cluster.x-k8s.io {name} -n {namespace} --overwrite {EXPIRY}={:.0}`",
        summary(&due)?,
        validity.after_restart_from(observed.now)
    );
    Some(Condition::new(TYPE, false, RESTART_NEEDED, message))
}
