//! What `spec.podSecurity` depends on: the IDs of the namespace, and the kind of the volumes.

use anyhow::Context as _;
use api::hosted::PodUser;
use cluster_api::ValidationError;
use jiff::SignedDuration;
use k8s_openapi::api::core::v1::{Namespace, PersistentVolume};
use k8s_openapi::api::storage::v1::CSIDriver;
use kube::{Api, ResourceExt as _};

use super::Reader;
use crate::cluster::model::observed::Observed;
use crate::cluster::rules::pods::switch;

/// Namespaces are not watched.
const RETRY: SignedDuration = SignedDuration::from_mins(5);
/// The same while nothing serves: OpenShift annotates a namespace only after its creation.
const RETRY_SOON: SignedDuration = SignedDuration::from_secs(10);

impl Reader<'_> {
    /// The user of restricted pods in this namespace, if that can be read (H-132).
    pub(super) async fn read_pod_user(&self, seen: &mut Observed) -> anyhow::Result<()> {
        if !seen.spec.is_restricted() {
            return Ok(());
        }
        let delay = if seen.ready() > 0 { RETRY } else { RETRY_SOON };
        let known = self.remember(|memory| memory.pod_user).filter(|(_, at)| seen.now < *at + delay);
        if let Some((user, _)) = known {
            seen.placement.user = user;
            return Ok(());
        }
        let namespaces = Api::<Namespace>::all(self.hosted.context.client().clone());
        let found = if_allowed(namespaces.get_metadata_opt(&seen.origin.namespace).await);
        let namespace = found.context("cannot read the namespace")?;
        seen.placement.user = namespace.map(|it| PodUser::assigned_by(it.annotations()).unwrap_or_default());
        self.remember(|memory| memory.pod_user = Some((seen.placement.user, seen.now)));
        Ok(())
    }

    /// An error if the spec switches pods whose volumes would keep their successors out (H-134).
    pub(super) async fn volume_against_switch(
        &self,
        seen: &Observed,
    ) -> anyhow::Result<Option<ValidationError>> {
        let volumes = Api::<PersistentVolume>::all(self.hosted.context.client().clone());
        for claim in switch::claims_to_hand_over(seen) {
            let found = if_allowed(volumes.get_opt(&claim.fact.volume).await);
            let volume = found.with_context(|| format!("cannot read the volume of PVC {}", claim.name))?;
            let Some(volume) = volume.and_then(|it| it.spec) else { continue };
            let policy = self.fs_group_policy(volume.csi.as_ref().map(|csi| &*csi.driver)).await?;
            if let Some(error) = switch::volume_error(&claim.name, &volume, policy.as_deref()) {
                return Ok(Some(error));
            }
        }
        Ok(None)
    }

    async fn fs_group_policy(&self, driver: Option<&str>) -> anyhow::Result<Option<String>> {
        let Some(name) = driver else { return Ok(None) };
        let found =
            if_allowed(Api::<CSIDriver>::all(self.hosted.context.client().clone()).get_opt(name).await);
        Ok(found
            .with_context(|| format!("cannot read CSIDriver {name}"))?
            .and_then(|it| it.spec.fs_group_policy))
    }
}

/// A hosting cluster need not let the manager read these kinds.
fn if_allowed<T>(answer: kube::Result<Option<T>>) -> kube::Result<Option<T>> {
    match answer {
        Err(kube::Error::Api(status)) if status.code == 403 => Ok(None),
        other => other,
    }
}
