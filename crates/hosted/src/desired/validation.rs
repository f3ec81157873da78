//! Whether a spec can be followed: the errors of the spec by itself, which the driver hands over, those of texts that
//! k0s cannot read, and changes that are impossible in a cluster that exists.

use api::{ConfigStage, HostedControlPlaneSpec};
use cluster_api::ValidationError;
use serde_json::{Value, json};

use super::{Desired, Operator, Running, config_error, pod_security, preview};
use crate::encryption::rotation;
use crate::observed::Observed;
use crate::observed::labels::ClusterMetadata;
use crate::resources::template::NETWORK;
use crate::resources::{config, restricted, sample, script};
use crate::rollout::rollback;
use crate::storage::{database_in_pod, lists, marks, volumes};

/// All errors of the spec.
pub fn errors(observed: &Observed) -> Vec<ValidationError> {
    let own = match desired(observed) {
        Ok(desired) => {
            let mut errors =
                desired.spec.check_config(&desired.config, &desired.version, ConfigStage::Complete).errors;
            let is_customised = observed.spec.is_customised() && observed.errors.is_empty();
            let patched = if is_customised { check_patched(&desired) } else { None };
            if matches!(patched, Some(Ok(()))) {
                // Other parts also reach the workload cluster, unpatched.
                errors.retain(|error| !error.path.starts_with("spec.k0sConfig.spec.api."));
            }
            if is_customised && errors.is_empty() {
                errors.extend(preview::objects(observed, &desired).err().or_else(|| patched?.err()));
            }
            errors.extend(pod_security::errors(observed, &desired));
            errors
        }
        Err(errors) => errors,
    };
    let mut errors = ValidationError::merge(observed.errors.clone(), own);
    errors.extend(rotation::error(observed));
    errors.extend(lists::error(observed));
    // A cluster that exists has its database elsewhere, and must go on with it.
    errors.extend(
        observed.spec.ignored_data_source().filter(|_| observed.is_new() && observed.sets().next().is_none()),
    );
    errors.extend(observed.routes.blocker.as_ref().map(|blocker| blocker.explained().1.clone()));
    errors
}

/// Checks what patches have made of the k0s configuration; `None` if none applies.
fn check_patched(desired: &Desired<'_>) -> Option<Result<(), ValidationError>> {
    let (path, patched) =
        sample::with_address(desired, |discovered| config::patched(desired, discovered)).ok()??;
    let found = desired.spec.check_config(&patched, &desired.version, ConfigStage::Complete);
    let Some(first) = found.errors.first() else { return Some(Ok(())) };
    let why = first.to_string().replacen("spec.k0sConfig.", "", 1);
    Some(Err(ValidationError::new(path, "", format!("leaves no valid k0s configuration: {why}"))))
}

/// The settings in `k0sConfig` that have no effect, or could not be checked.
pub fn warnings(desired: &Desired<'_>) -> Vec<ValidationError> {
    let check =
        |_| desired.spec.check_config(&desired.config, &desired.version, ConfigStage::Complete).warnings;
    let mut all = desired.spec.k0s_config.as_ref().map_or_default(check);
    if desired.spec.is_customised()
        && let Ok(Some((path, mut patched))) =
            sample::with_address(desired, |it| config::patched(desired, it))
    {
        let left_out = patched.leave_out_unreadable(false);
        all.extend(left_out.iter().map(|why| ValidationError::new(&path, "", why.to_string())));
    }
    all
}

/// The desired state, or the errors that only this controller can find.
pub fn desired(observed: &Observed) -> Result<Desired<'_>, Vec<ValidationError>> {
    let image = observed.control_plane.as_ref().and_then(|set| rollback::proven_image(observed, set));
    let etcd_image = observed.etcd.as_ref().and_then(|set| rollback::proven_image(observed, set));
    let running = Running {
        image: image.as_deref(),
        etcd_image: etcd_image.as_deref(),
        version: observed.status.version.as_deref().or_else(|| observed.version_of_data()),
        source_in_pod: observed.storage().is_in_pod(),
        is_new: !observed.has_run(),
    };
    let mut metadata = observed.metadata.clone();
    metadata
        .annotations
        .extend(observed.placement.user.map(|user| (restricted::POD_USER.to_owned(), user.to_string())));
    let mut desired = Desired::of(metadata, &observed.spec, &running, &observed.operator)?;
    desired.keys = observed.keyring().map(pki::KeyringFact::fingerprint);
    desired.mark_id = marks::id(observed);
    let mut errors = changed_network(observed, &desired).unwrap_or_default();
    errors.extend(volumes::replaced(observed, &desired));
    errors.extend(database_in_pod::changed_mount(observed, &desired));
    if errors.is_empty() { Ok(desired) } else { Err(errors) }
}

/// Errors for changes of the network that k0s cannot make in a cluster that exists. They cannot be found if the stored
/// StatefulSet has no record of the network.
fn changed_network(observed: &Observed, desired: &Desired<'_>) -> Option<Vec<ValidationError>> {
    let network: Value = serde_json::from_str(observed.control_plane.as_ref()?.annotation(NETWORK)?).ok()?;
    let made_with = k0s::ClusterConfig::from_user(Some(&json!({"spec": {"network": network}}))).ok()?;
    Some(k0s::changes_refused(&made_with, &desired.config).into_iter().map(config_error).collect())
}

impl<'a> Desired<'a> {
    /// Reads a valid spec, and applies its patches to the script that starts k0s.
    pub fn of(
        metadata: ClusterMetadata,
        spec: &'a HostedControlPlaneSpec,
        running: &Running<'_>,
        operator: &Operator,
    ) -> Result<Self, Vec<ValidationError>> {
        let desired = Self::unpatched(metadata, spec, running, operator)?;
        Ok(Self { script: script::patched(&desired).map_err(|error| vec![error])?, ..desired })
    }
}
