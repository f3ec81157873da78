//! The further reads for a cluster that the Go implementation has created.

use api::hosted::CertificateType;
use cluster_api::names::SECRET_KEY_VALUE;
use k8s_openapi::ByteString;
use k8s_openapi::api::core::v1::{ConfigMap, Secret};
use kube::ResourceExt;
use reconcile::{Entry, ObjectId, Reads};

use super::recognition;
use crate::hosting_cluster::root_owner::{TAKE_OVER, root_owner};
use crate::observe::{Reader, all};
use crate::observed::facts::{Object, PvcFact};
use crate::observed::labels::CLUSTER_UID;
use crate::observed::{Observed, go_template};
use crate::preflight::extent::Extent;

impl Reader<'_> {
    /// Go lets the labels of a Cluster replace `app` and `cluster`, by which we find objects. Several clusters may have
    /// the same ones, so names and owners decide.
    pub(crate) async fn read_by_go_labels(&self, observed: &mut Observed) -> anyhow::Result<()> {
        let Self { hosted, reconcile } = *self;
        observed.metadata.go = recognition::inherited(observed);
        // PVCs outlive the StatefulSets whose selectors lead to them.
        let uid = &*observed.metadata.uid;
        let by_uid = |claim: &Entry<PvcFact>| Vec::from_iter(claim.label(CLUSTER_UID).map(str::to_owned));
        let cached = || hosted.claims.find_in(&reconcile.key.namespace, by_uid, &[uid]);
        let is_new = |claim: &str| observed.claims.iter().all(|known| known.name != claim);
        let has_more = || cached().iter().any(|it| is_new(it.name()));
        if (observed.deleting && has_more())
            || ["app", "cluster"].iter().any(|key| observed.metadata.labels.contains_key(*key))
        {
            let claims = all(match reconcile.reads {
                Reads::Cached => cached(),
                Reads::Live => reconcile.list_here(&hosted.claims, &[(CLUSTER_UID, uid)]).await?,
            });
            add(&mut observed.claims, claims, |_| true);
        }
        if observed.metadata.go.is_none() {
            return Ok(());
        }
        let (name, names) = (&reconcile.key.name, observed.names());
        let sets = [
            (names.control_plane(), observed.metadata.control_plane_selector(), &mut observed.pods),
            (names.etcd(), observed.metadata.etcd_selector(), &mut observed.etcd_pods),
        ];
        for (set, selector, pods) in sets {
            let labels = ["app", "cluster"].map(|key| (key, selector.get(key).map_or("", String::as_str)));
            if labels == [("app", "k0smotron"), ("cluster", &**name)] {
                continue;
            }
            let is_own = |owner: Option<&String>| owner == Some(name);
            let suffix = format!("-{set}");
            add(pods, all(reconcile.list_here(&hosted.pods, &labels).await?), |it| it.stem() == set);
            let claims = all(reconcile.list_here(&hosted.claims, &labels).await?);
            add(&mut observed.claims, claims, |it| it.stem().ends_with(&suffix));
            let services = all(reconcile.list_here(&hosted.services, &labels).await?);
            add(&mut observed.services, services, |it| is_own(it.cluster.as_ref()));
            let maps = all(reconcile.list_here(&hosted.config_maps, &labels).await?);
            add(&mut observed.config_maps, maps, |it| is_own(it.cluster.as_ref()));
        }
        Ok(())
    }

    /// Reads what a take-over needs besides; `false` if the observation ends here.
    pub(crate) async fn read_for_take_over(&self, observed: &mut Observed) -> anyhow::Result<bool> {
        if matches!(Extent::of(observed), Extent::Obstructed(_)) {
            return Ok(false);
        }
        self.read_shared_ca(observed).await?;
        // Its StatefulSets would be set aside as those of a deleted cluster.
        if matches!(Extent::of(observed), Extent::WithoutRootOwner) {
            return Ok(false);
        }
        self.read_go_config(observed).await?;
        recognition::forget(observed);
        Ok(true)
    }

    /// The cache keeps no content of the ConfigMap from which Go's pods start.
    async fn read_go_config(&self, observed: &mut Observed) -> anyhow::Result<()> {
        if go_template::has_go_pods(observed) {
            let what = ObjectId::of::<ConfigMap>(&observed.metadata.namespace, &observed.names().config());
            let map = self.hosted.read(&what).await?.map_or_default(|it| it.data);
            observed.other_database =
                takeover::hosted::other_database(&observed.spec, &observed.metadata.name, &map["data"]);
        }
        Ok(())
    }

    /// Go's root owner does not say whose it is. It is this cluster's if its own kubeconfig has the CA there (T-10).
    async fn read_shared_ca(&self, observed: &mut Observed) -> anyhow::Result<()> {
        let Some(root) = root_owner(observed).filter(|_| self.hosted.remote.is_some()).cloned() else {
            return Ok(());
        };
        let (namespace, name) = (&observed.metadata.namespace, &observed.metadata.name);
        let value = |secret: Option<Secret>, key: &str| Some(secret?.data?.remove(key)?.0);
        let management = self.hosted.management.context.client();
        let here =
            reconcile::read_secret(management, namespace, &observed.names().secret("kubeconfig")).await?;
        // A copy from a backup has the same kubeconfig, but does not own it.
        let is_original =
            here.iter().flat_map(ResourceExt::owner_references).any(|it| it.uid == observed.metadata.uid);
        let here = value(here, SECRET_KEY_VALUE).and_then(|it| pki::Kubeconfig::parse(&it).ok());
        let ca_secret = observed.spec.certificate_secret(name, CertificateType::Ca);
        let there = self.hosted.read_secret(namespace, &ca_secret).await?;
        let digest = |pem: &[u8]| pki::certificates_digest(pem).ok();
        let trusted = here.and_then(|it| digest(&it.ca));
        observed.shared_ca =
            value(there, "tls.crt").filter(|ca| trusted.is_some() && digest(ca) == trusted).map(ByteString);
        let is_named = observed.metadata.annotations.get(TAKE_OVER) == Some(&root.uid);
        if !root.labels.contains_key(CLUSTER_UID)
            && ((is_original && observed.shared_ca.is_some()) || is_named)
        {
            observed.metadata.root_owner = Some(root.uid);
        }
        Ok(())
    }
}

fn add<F>(known: &mut Vec<Object<F>>, found: Vec<Object<F>>, belongs: impl Fn(&Object<F>) -> bool) {
    for object in found {
        if belongs(&object) && known.iter().all(|it| it.name != object.name) {
            known.push(object);
        }
    }
}
