//! Whether pods can start with the `spec.podSecurity` that is asked for. What is known to fail is refused before a pod ends,
//! because a namespace that already enforces `restricted` would not admit the former pods again (H-133, H-134).

use api::Image;
use api::defaults::K0S_IMAGE;
use api::hosted::PodUser;
use api::reasons::Phrase;
use cluster_api::ValidationError;
use hosted_storage::Location;
use k8s_openapi::api::core::v1::{CSIPersistentVolumeSource, PersistentVolumeSpec};
use serde_json::Value;

use super::Desired;
use crate::observed::Observed;
use crate::observed::facts::{Object, PvcFact, StatefulSetFact};
use crate::resources::restricted::{self, POD_USER};
use crate::storage::database_in_pod;

const FIELD: &str = "spec.podSecurity";

/// The errors that depend on the manager's settings, or on what runs.
pub fn errors(observed: &Observed, desired: &Desired<'_>) -> Vec<ValidationError> {
    let mut errors = Vec::new();
    if observed.spec.is_restricted() {
        errors = observed.spec.restricted_version_errors(&desired.version);
        let repository = Image::of(&desired.image).name;
        let official = [K0S_IMAGE, "docker.io/k0sproject/k0s", &observed.operator.image(K0S_IMAGE)];
        if errors.is_empty() && official.contains(&repository) {
            let remedy = format!(
                "{}, which the image {repository} lacks; set spec.image to the image with shared binaries, or \
                 leave it out and start the manager with --unpacked-k0s-image",
                Phrase::NeedsLauncher
            );
            errors.push(ValidationError::new(FIELD, "Restricted", remedy));
        }
    }
    if observed.control_plane.as_ref().is_some_and(|set| switches(observed, set))
        && data_ends_with_pod(observed)
    {
        let remedy = "cannot change, because the database is on an emptyDir and would be lost when the pod is \
             replaced; set it back, or create a new cluster";
        errors.push(ValidationError::new(FIELD, "", remedy));
    }
    errors
}

/// Whether a restart would cost the database.
pub fn data_ends_with_pod(observed: &Observed) -> bool {
    observed.storage().location() == Location::Pod
        && observed.has_served()
        && !database_in_pod::is_on_another_volume(observed)
}

/// Whether restricted pods exist with other IDs than these. Nobody has asked for that change, so it must cost no data.
pub fn has_pods_of_another_user(observed: &Observed, user: PodUser) -> bool {
    let mut users =
        observed.pods.iter().chain(&observed.etcd_pods).filter_map(|pod| pod.annotation(POD_USER));
    users.any(|text| PodUser::parse(text) != Some(user))
}

/// Whether the successor of the pod with sqlite needs the kubelet to apply `fsGroup`. For a `local` volume it does so only
/// if no other pod has that mounted, such as the Job of a Snapshot.
pub fn hands_over_sqlite(observed: &Observed) -> bool {
    let set = observed
        .control_plane
        .as_ref()
        .filter(|set| observed.storage().is_in_pod() && restricted::is_in(set));
    set.is_some_and(|set| {
        let template = set.fact.template();
        observed.pods.iter().any(|pod| pod.annotation(POD_USER) != restricted::user_in(&template))
    })
}

/// Whether the namespace would refuse the pods of a former template, while those of the present one may still recover.
pub fn bars_return(observed: &Observed, present: &Value, former: &Value) -> bool {
    observed.placement.refuses_root
        && restricted::user_in(present).is_some()
        && restricted::user_in(former).is_none()
}

fn switches(observed: &Observed, set: &Object<StatefulSetFact>) -> bool {
    restricted::is_in(set) != observed.spec.is_restricted()
}

/// The PVCs with files of one user that another one is about to need. Only k0s as root can open any file.
pub fn claims_to_hand_over(observed: &Observed) -> Vec<&Object<PvcFact>> {
    let has_files = observed.has_served() || !observed.pods.is_empty() || !observed.etcd_pods.is_empty();
    let sets =
        observed.etcd.iter().chain(observed.control_plane.iter().filter(|_| observed.spec.is_restricted()));
    let sets: Vec<_> = sets.filter(|set| has_files && switches(observed, set)).collect();
    let is_needed = |claim: &&Object<PvcFact>| sets.iter().any(|set| claim.stem().ends_with(&set.name));
    observed.claims.iter().filter(is_needed).filter(|claim| !claim.fact.volume.is_empty()).collect()
}

/// An error if the kubelet does not apply `fsGroup` to the volume of such a PVC. `policy` is the `fsGroupPolicy` of its CSI
/// driver, if that is known.
pub fn volume_error(
    observed: &Observed,
    claim: &str,
    volume: &PersistentVolumeSpec,
    policy: Option<&str>,
) -> Option<ValidationError> {
    let is_ignored = |csi: &&CSIPersistentVolumeSource| match policy {
        None | Some("File") => false,
        Some("None") => true,
        Some(_) => {
            csi.fs_type.as_deref().is_none_or(str::is_empty)
                || !volume.access_modes.iter().flatten().any(|mode| mode.starts_with("ReadWriteOnce"))
        }
    };
    let kind = match (&volume.host_path, &volume.nfs) {
        (Some(_), _) => "hostPath",
        (_, Some(_)) => "nfs",
        _ => volume.csi.as_ref().filter(is_ignored)?.driver.as_str(),
    };
    let instead = if observed.spec.backup_source().is_ok() { "restore a Snapshot into" } else { "create" };
    let remedy = format!(
        "cannot change, because the {kind} volume of PVC {claim} ignores fsGroup, so the new pods could not open their \
         data; set it back, and {instead} a new cluster with the other setting instead"
    );
    Some(ValidationError::new(FIELD, "", remedy))
}

/// What to do if Pod Security or OpenShift refuses a pod. `is_restricted`: the pod was built for that level.
pub fn remedy(observed: &Observed, is_restricted: bool, refusal: &str) -> Option<String> {
    let by_openshift = refusal.contains("security context constraint");
    if !by_openshift && !refusal.contains("PodSecurity") {
        return None;
    }
    let remedy = match (is_restricted, observed.spec.is_restricted()) {
        (true, _) if by_openshift => {
            "allow the manager to get the Namespace, whose annotations give the permitted user IDs, and \
             check spec.podTemplate and spec.patches"
        }
        (true, _) => "remove the refused setting from spec.podTemplate or spec.patches",
        (false, true) => {
            "the switch to spec.podSecurity: Restricted has not happened; correct the spec, or retry with a \
             new value of the annotation k0smotron.io/restart-at. To run the previous pods instead, allow \
             the Pod Security level baseline in the namespace"
        }
        (false, false) if by_openshift || refusal.contains("PodSecurity \"restricted") => {
            return Some(format!("{}, or allow the level baseline in the namespace", Phrase::SetRestricted));
        }
        (false, false) => "the pods need the Pod Security level baseline, or privileged for a hostPath",
    };
    Some(remedy.to_owned())
}
