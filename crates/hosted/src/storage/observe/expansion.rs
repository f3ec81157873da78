//! Whether volumes may grow.

use anyhow::Context as _;
use api::HostedCluster;
use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use k8s_openapi::api::storage::v1::StorageClass;
use kube::api::ListParams;
use kube::{Api, ResourceExt as _};
use reconcile::{ObjectId, Reconcile, part_of};

use crate::desired::observe::pod_security::if_allowed;
use crate::desired::observe::trial;
use crate::desired::{Desired, validation};
use crate::observe::Reader;
use crate::observed::{Observed, RefusedExpansion, names};
use crate::resources::template::Template;
use crate::resources::{control_plane, customise, etcd};
use crate::storage::growth::{self, Growth, Stage};
use crate::storage::{replacement, self_growth};

const IS_DEFAULT: &str = "storageclass.kubernetes.io/is-default-class";

impl Reader<'_> {
    /// Finds out once whether the volumes of a new cluster could grow later. A class that cannot be read counts as one that can.
    pub(crate) async fn read_storage_class(&self, observed: &mut Observed) -> anyhow::Result<()> {
        if !self_growth::lacks_size(observed) {
            return Ok(());
        }
        let name =
            observed.spec.etcd_volume().1.filter(|_| observed.storage().runs_etcd()).map(str::to_owned);
        let known = self.remember(|memory| memory.fixed_class.clone()).filter(|(of, _)| *of == name);
        observed.choice.cannot_expand = if let Some((_, is_fixed)) = known {
            is_fixed
        } else {
            let api = Api::<StorageClass>::all(self.hosted.context.client().clone());
            let classes = if_allowed(api.list(&ListParams::default().match_any()).await.map(Some));
            let classes = classes.context("cannot read the storage classes")?.into_iter().flatten();
            let fits = |class: &StorageClass| match &name {
                Some(name) => class.name_any() == *name,
                None => class.annotations().get(IS_DEFAULT).is_some_and(|it| it == "true"),
            };
            // Among several default classes, Kubernetes takes the newest.
            let class = classes.filter(fits).max_by_key(StorageClass::creation_timestamp);
            class.is_some_and(|class| class.allow_volume_expansion != Some(true))
        };
        self.remember(|memory| memory.fixed_class = Some((name, observed.choice.cannot_expand)));
        Ok(())
    }

    /// Finds what is in the way of the next step of each growth.
    pub(crate) async fn try_growths(&self, observed: &mut Observed) -> anyhow::Result<()> {
        let Ok(desired) = validation::desired(observed) else { return Ok(()) };
        let mut refused = Vec::new();
        for growth in growth::of(observed, &desired) {
            let message = match growth.stage() {
                Stage::Requesting => refused_request(observed, &growth, self.reconcile).await?,
                Stage::ReplacingStatefulSet => match self.foreign_record(observed, &growth.set().name).await?
                {
                    None => refused_successor(&growth, &desired, self.reconcile).await?,
                    message => message,
                },
                Stage::GrowingVolumes | Stage::GrowingFileSystems => None,
            };
            let (set, field) = (growth.set().name.clone(), growth.size.field.to_owned());
            refused.extend(message.map(|message| RefusedExpansion { set, field, message }));
        }
        observed.refused_expansions = refused;
        Ok(())
    }

    async fn foreign_record(&self, observed: &Observed, set: &str) -> anyhow::Result<Option<String>> {
        if replacement::record_of(observed, set).is_some() {
            return Ok(None);
        }
        let name = names::replaced(set);
        Ok(self.hosted.read_secret(&observed.metadata.namespace, &name).await?.map(|_| {
            format!(
                "StatefulSet {set} cannot be replaced, because Secret {name} has a name that the manager \
                 needs; delete that Secret"
            )
        }))
    }
}

/// Tries the request of each PVC that is about to get one. The API server checks storage class, quotas and limits.
async fn refused_request(
    observed: &Observed,
    growth: &Growth<'_>,
    reconcile: &Reconcile<HostedCluster>,
) -> anyhow::Result<Option<String>> {
    for claim in growth.to_request() {
        let what = ObjectId::of::<PersistentVolumeClaim>(&reconcile.key.namespace, &claim.name);
        let answer = reconcile.refusal(&part_of(&what, &claim.uid, growth.request())).await?;
        if let Some(status) = answer.filter(|status| trial::is_refusal(status)) {
            let class = match &*claim.fact.class {
                "" => "without a storage class".to_owned(),
                class => format!("of storage class {class}"),
            };
            let (field, size, name) = (growth.size.field, &growth.size.desired, &claim.name);
            let why = &status.message;
            return Ok(Some(match observed.spec.max_volume_size().filter(|_| growth.size.is_self_grown) {
                Some((field, _)) => format!(
                    "the database needs {size}, but PVC {name} {class} cannot grow: {why}; allow the \
                     expansion, or set {field} to {:?}",
                    claim.fact.capacity
                ),
                None => format!(
                    "{field}: {size:?}: PVC {name} {class} cannot grow: {why}; allow the expansion, or set \
                     it back to {:?}",
                    claim.fact.capacity
                ),
            }));
        }
    }
    Ok(None)
}

/// A policy may tolerate a StatefulSet that exists and refuse a new one. Its pods would then have no controller.
async fn refused_successor(
    growth: &Growth<'_>,
    desired: &Desired<'_>,
    reconcile: &Reconcile<HostedCluster>,
) -> anyhow::Result<Option<String>> {
    let (set, claims) = (growth.set(), growth.size.claim_templates());
    let build =
        if set.name == desired.names.etcd() { etcd::stateful_set } else { control_plane::stateful_set };
    let mut successor = build(desired, set.fact.replicas, &claims, &Template::of(set));
    if let Err(error) = customise::declared(desired, &mut successor) {
        return Ok(Some(format!("new PVCs keep the former size, because {error}")));
    }
    let refusal = reconcile.refusal_of_creation(&successor).await?;
    Ok(refusal.filter(|status| !is_one_too_many(&status.message)).map(|status| {
        let name = &set.name;
        format!(
            "new PVCs keep the former size, because StatefulSet {name} could not be created again: {}",
            status.message
        )
    }))
}

/// Whether a quota refuses the successor only because it still counts the StatefulSet that is replaced.
fn is_one_too_many(message: &str) -> bool {
    let counts = message.split_once(", used: ").and_then(|(_, counts)| counts.split_once(", limited: "));
    counts.is_some_and(|(used, limited)| used == limited)
}
