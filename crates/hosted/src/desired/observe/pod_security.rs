//! What `spec.podSecurity` depends on: the IDs of the namespace, and the kind of the volumes.

use anyhow::Context as _;
use api::hosted::PodUser;
use cluster_api::ValidationError;
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::core::v1::{Namespace, PersistentVolume};
use k8s_openapi::api::storage::v1::CSIDriver;
use kube::{Api, ResourceExt as _};

use crate::desired::pod_security;
use crate::observe::Reader;
use crate::observed::Observed;
use crate::observed::facts::{Object, PvcFact};

/// Namespaces are not watched.
const RETRY: SignedDuration = SignedDuration::from_mins(5);
/// The shorter time between reads while nothing serves: OpenShift annotates a namespace only after its creation.
const RETRY_SOON: SignedDuration = SignedDuration::from_secs(10);

const ENFORCED_LEVEL: &str = "pod-security.kubernetes.io/enforce";

impl Reader<'_> {
    /// What the namespace means for restricted pods, if it can be read (H-132).
    pub(crate) async fn read_namespace(&self, observed: &mut Observed) -> anyhow::Result<()> {
        if !observed.spec.is_restricted() {
            return Ok(());
        }
        let delay = if observed.ready() > 0 { RETRY } else { RETRY_SOON };
        let known = self.remember(|memory| memory.namespace).filter(|(.., at)| observed.now < *at + delay);
        let answer = match known {
            Some(known) => known,
            None => Box::pin(self.ask_namespace(observed)).await?,
        };
        self.remember(|memory| memory.namespace = Some(answer));
        (observed.placement.user, observed.placement.refuses_root, _) = answer;
        Ok(())
    }

    async fn ask_namespace(&self, observed: &Observed) -> anyhow::Result<(Option<PodUser>, bool, Timestamp)> {
        let namespaces = Api::<Namespace>::all(self.hosted.context.client().clone());
        let found = if_allowed(namespaces.get_metadata_opt(&observed.metadata.namespace).await);
        let Some(namespace) = found.context("cannot read the namespace")? else {
            return Ok((None, false, observed.now));
        };
        let user = PodUser::assigned_by(namespace.annotations()).unwrap_or_default();
        let claims = observed.claims.iter().filter(|claim| !claim.fact.volume.is_empty()).collect();
        // The recorded IDs stay while new ones would cost the data.
        let costs_data = pod_security::has_pods_of_another_user(observed, user)
            && (pod_security::data_ends_with_pod(observed)
                || self.volume_against_switch(observed, claims).await?.is_some());
        let refuses_root = namespace.labels().get(ENFORCED_LEVEL).is_some_and(|level| level == "restricted");
        Ok(((!costs_data).then_some(user), refuses_root, observed.now))
    }

    /// An error if the volume of one of these PVCs would keep the pods of another user out (H-134).
    pub(crate) async fn volume_against_switch(
        &self,
        observed: &Observed,
        claims: Vec<&Object<PvcFact>>,
    ) -> anyhow::Result<Option<ValidationError>> {
        let volumes = Api::<PersistentVolume>::all(self.hosted.context.client().clone());
        for claim in claims {
            let found = if_allowed(volumes.get_opt(&claim.fact.volume).await);
            let volume = found.with_context(|| format!("cannot read the volume of PVC {}", claim.name))?;
            let Some(volume) = volume.and_then(|it| it.spec) else { continue };
            let policy = self.fs_group_policy(volume.csi.as_ref().map(|csi| &*csi.driver)).await?;
            if let Some(error) = pod_security::volume_error(observed, &claim.name, &volume, policy.as_deref())
            {
                return Ok(Some(error));
            }
        }
        Ok(None)
    }

    async fn fs_group_policy(&self, driver: Option<&str>) -> anyhow::Result<Option<String>> {
        let Some(name) = driver else { return Ok(None) };
        let found = Api::<CSIDriver>::all(self.hosted.context.client().clone()).get_opt(name).await;
        // The kubelet uses the default also for a driver without such an object.
        let policy = found.map(|driver| {
            let own = driver.and_then(|driver| driver.spec.fs_group_policy);
            own.or_else(|| Some("ReadWriteOnceWithFSType".to_owned()))
        });
        if_allowed(policy).with_context(|| format!("cannot read CSIDriver {name}"))
    }
}

/// A hosting cluster need not let the manager read these kinds.
pub(crate) fn if_allowed<T>(answer: kube::Result<Option<T>>) -> kube::Result<Option<T>> {
    match answer {
        Err(kube::Error::Api(status)) if status.code == 403 => Ok(None),
        other => other,
    }
}
