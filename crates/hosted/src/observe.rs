//! Every read of a reconcile.
//!
//! Nearly everything comes from the caches. Requests are made only for objects that the caches lack, for the size of the
//! database, and, while something changes there, to etcd and to the workload cluster. The objects of a new cluster are not
//! looked for: they are written so that they can only be created, and are read if that fails.

use std::sync::Arc;
use std::time::Duration;

use api::time_to_live::is_disposable;
use api::{HostedCluster, JoinTokenRequest};
use cluster_api::names::LABEL_CLUSTER_NAME;
use kube::api::ListParams;
use kube::{Resource as _, ResourceExt as _};
use reconcile::{Cache, Entry, Key, Reads, Reconcile};

use crate::clients::Memory;
use crate::clients::hosted::Hosted;
use crate::data_loss::loss::{self, Loss};
use crate::desired::choice::Choice;
use crate::desired::validation;
use crate::endpoint::exposure;
use crate::hosting_cluster::facts::{Hosting, Problem};
use crate::inquiry::{Inquiry, Read};
use crate::nodes::only_copy;
use crate::observed::facts::{BudgetFact, Object};
use crate::observed::labels::{CLUSTER_UID, ClusterMetadata, FINALIZER};
use crate::observed::names::Names;
use crate::observed::placement::Placement;
use crate::observed::survivor::pod_stem;
use crate::observed::{self, Observed, Request};
use crate::ownership::{self, former};
use crate::preflight::extent::Extent;
use crate::resources::inventory;
use crate::restore::request;
use crate::rollout::images;
use crate::storage::{claims, data_volume};
use crate::takeover::recognition;

/// How long a reconcile waits for the nodes of a hosting cluster when they are first needed.
pub(crate) const FIRST_LIST: Duration = Duration::from_secs(10);

/// What every read works with.
pub(crate) struct Reader<'a> {
    pub hosted: &'a Hosted,
    pub reconcile: &'a Reconcile<HostedCluster>,
}

impl Reader<'_> {
    /// Reads what does not depend on the spec. Returns the inquiry for the rest, if the observation goes so far.
    pub(crate) async fn begin(&self, observed: &mut Observed) -> anyhow::Result<Option<Inquiry>> {
        self.read_objects(observed).await?;
        if self.hosted.remote.is_some() {
            self.read_hosting(observed).await?;
        }
        data_volume::fill_in(observed);
        let takes_over = recognition::is_due(observed);
        if takes_over && !self.read_for_take_over(observed).await? {
            return Ok(None);
        }
        former::set_aside(observed);
        match Extent::of(observed) {
            Extent::Obstructed(_) => {}
            Extent::Deletion => {
                self.hosted.management.monitors.forget(&self.reconcile.key);
                self.read_before(observed).await;
                // A StatefulSet of somebody else must not be deleted.
                observed.control_plane.take_if(|set| !observed.metadata.ownership(set).is_own());
                observed.etcd.take_if(|set| !observed.metadata.ownership(set).is_own());
            }
            Extent::WithoutRootOwner | Extent::FormerCluster => self.read_restore(observed).await?,
            Extent::TakeOver | Extent::Whole => {
                self.read_replaced_sets(observed).await?;
                if observed.sets().any(|set| set.fact.recorded) {
                    self.read_by_go_labels(observed).await?;
                }
                images::fill_in(observed);
                self.read_key_secret(observed).await?;
                return Ok(Some(Inquiry::new(self.reconcile.reads == Reads::Live, takes_over)));
            }
        }
        Ok(None)
    }

    /// Makes one read that an inquiry has named.
    pub(crate) async fn read(
        &self,
        read: Read,
        observed: &mut Observed,
        choice: &mut Choice,
    ) -> anyhow::Result<()> {
        match read {
            Read::Routes => {
                self.read_routes(observed).await?;
                self.check_prefix(observed);
            }
            Read::DataSource => {
                let client = self.hosted.management.context.client();
                observed.source =
                    hosted_storage::read_source(client, &self.reconcile.key.namespace, &observed.spec)
                        .await?;
            }
            Read::PlaceOfData => self.check_place(observed).await?,
            Read::Namespace => self.read_namespace(observed).await?,
            Read::Spec(need) => self.answer(need, observed, choice).await?,
            Read::Surroundings => {
                self.read_nodes(observed).await;
                ownership::observe::set_aside(observed);
                self.read_storage_class(observed).await?;
                self.read_restore(observed).await?;
                self.read_before(observed).await;
            }
            Read::Secrets => {
                let parts: Vec<_> =
                    validation::desired(observed).iter().flat_map(inventory::needed).collect();
                self.read_secrets(observed, &parts).await?;
                self.read_pending_snapshot(observed).await?;
                self.read_foreign_objects(observed, &parts).await?;
            }
            Read::WhatRuns => self.read_what_runs(observed).await?,
            Read::ImageCheck(variants) => self.try_image_check(observed, &variants).await,
            Read::Handshake { .. } if observed.spec.routing().is_none() => {
                self.remember(|memory| memory.attempt = None);
            }
            Read::Handshake { is_awaited } => {
                observed.routes.attempt = self.shake_hands(observed, is_awaited).await?;
            }
            Read::Address => {
                self.find_forbidden_hosts(observed);
                // The type of the Service may be another one now.
                self.read_nodes(observed).await;
                self.recall_refused_successors(observed);
            }
            Read::Successor { set, pod } => self.try_successor(observed, &set, pod).await,
        }
        Ok(())
    }

    async fn read_what_runs(&self, observed: &mut Observed) -> anyhow::Result<()> {
        self.read_unwatched_claim(observed).await?;
        observed.missing_pods = self.try_missing_pods(observed).await;
        let Placement { user, refuses_root, image_check, .. } = std::mem::take(&mut observed.placement);
        observed.placement =
            Placement { user, refuses_root, image_check, ..self.read_placement(observed).await };
        self.read_local_data(observed).await?;
        self.read_members(observed).await?;
        self.read_survivors(observed).await?;
        self.read_databases(observed).await?;
        // A measurement may start a growth.
        self.try_growths(observed).await?;
        observed.budgets = read_budgets(&self.hosted.budgets, observed);
        self.read_workload_cluster(observed).await?;
        self.read_health(observed);
        Ok(())
    }

    /// The objects that the caches know as its own.
    async fn read_objects(&self, observed: &mut Observed) -> anyhow::Result<()> {
        let Self { hosted, reconcile } = *self;
        let (name, names) = (&*reconcile.key.name, Names::new(&reconcile.key.name));
        let (ours, of_secrets) = ([("app", "k0smotron"), ("cluster", name)], [(LABEL_CLUSTER_NAME, name)]);
        // For each live list, the API server searches the whole namespace. What a deletion may delete follows from StatefulSets
        // and PVCs alone, except in a hosting cluster, and while a record stands in for a StatefulSet.
        let exists =
            |record: String| hosted.secrets.get(&Key::new(&reconcile.key.namespace, record)).is_some();
        let is_replacing =
            || observed.status.volume_resize.is_some() || names.replaced_sets().into_iter().any(exists);
        let mut others = reconcile.clone();
        if observed.deleting && hosted.remote.is_none() && !is_replacing() {
            others.reads = Reads::Cached;
        }
        observed.services = all(others.list_here(&hosted.services, &ours).await?);
        observed.secrets = all(others.list_here(&hosted.secrets, &of_secrets).await?);
        if hosted.remote.is_some() {
            let here = all(reconcile.list_here(&hosted.management.secrets, &of_secrets).await?);
            let is_here = |secret: &Object<_>| names.is_in_management_cluster(&secret.name);
            observed.secrets.retain(|secret| !is_here(secret));
            observed.secrets.extend(here.into_iter().filter(is_here));
        }
        observed.config_maps = all(others.list_here(&hosted.config_maps, &ours).await?);
        observed.claims = all(reconcile.list_here(&hosted.claims, &ours).await?);
        // No disruptive step depends on them.
        observed.policies = all(hosted.policies.list(&reconcile.key.namespace, &ours));
        let pods = all(others.list_here(&hosted.pods, &ours).await?);
        // Other pods may have the same labels, such as those of Go's defragmentation Job.
        let (control_plane, etcd) = (names.control_plane(), names.etcd());
        (observed.etcd_pods, observed.pods) = pods.into_iter().partition(|pod| pod.stem() == etcd);
        let of_recovery = pod_stem(&names);
        observed.quorum.pods = observed.pods.extract_if(.., |pod| pod.stem() == of_recovery).collect();
        let of_check = names.image_check();
        observed.placement.image_check.pods =
            observed.pods.extract_if(.., |pod| pod.stem() == of_check).collect();
        observed.pods.retain(|pod| pod.stem() == control_plane);
        let set = |name: String| async move { reconcile.get_here(&hosted.sets, &name).await };
        observed.control_plane = set(control_plane).await?.map(|entry| Object::of(&entry));
        observed.etcd = set(etcd).await?.map(|entry| Object::of(&entry));
        self.read_by_go_labels(observed).await
    }

    /// With a part of the nodes, the one whose address is in use could seem to be gone.
    async fn read_nodes(&self, observed: &mut Observed) {
        if !observed.nodes.is_empty()
            || !exposure::needs_nodes(&observed.spec)
            || matches!(observed.hosting, Hosting::Unusable(..))
        {
            return;
        }
        match self.hosted.nodes().filled(FIRST_LIST).await {
            Ok(()) => observed.nodes = all(self.hosted.nodes().all()),
            Err(missing) => {
                let message =
                    format!("{missing}; allow that in the hosting cluster, or set spec.externalAddress");
                observed.hosting = Hosting::Unusable(Problem::Forbidden, message);
            }
        }
    }

    /// A PVC that a user has created may lack the labels by which PVCs are watched, and must not count as lost.
    async fn read_unwatched_claim(&self, observed: &mut Observed) -> anyhow::Result<()> {
        let Ok(desired) = validation::desired(observed) else { return Ok(()) };
        let name = claims::first_with_data(&desired);
        let matters =
            loss::of(observed, &desired) == Some(Loss::Claims) || request::target(observed).is_some();
        if matters && observed.claims.iter().all(|claim| claim.name != name) {
            // Our roles allow no get of PVCs.
            let api = self.hosted.api(&observed.metadata.namespace, self.hosted.claims.resource());
            for found in api.list(&ListParams::default().fields(&format!("metadata.name={name}"))).await? {
                observed.claims.push(Object::uncached(&found, observed::facts::claim(found.clone())?));
            }
        }
        Ok(())
    }

    pub(crate) fn remember<T>(&self, with: impl FnOnce(&mut Memory) -> T) -> T {
        self.hosted.remember(&self.reconcile.key, with)
    }
}

/// What is known of a cluster without a look at its generated objects.
pub(crate) fn itself(hosted: &Hosted, reconcile: &Reconcile<HostedCluster>) -> Observed {
    let object = &reconcile.object;
    let metadata = ClusterMetadata {
        name: object.name_any(),
        namespace: object.namespace().unwrap_or_default(),
        uid: object.uid().unwrap_or_default(),
        labels: object.labels().clone(),
        annotations: object.annotations().clone(),
        root_owner: None,
        go: None,
    };
    let (our_finalizer, other_finalizers): (Vec<_>, Vec<_>) =
        object.finalizers().iter().cloned().partition(|one| one == FINALIZER);
    let deleted = object.meta().deletion_timestamp.as_ref().map(|time| time.0);
    let mut spec = object.spec.clone();
    // Its errors are among those of the reconcile.
    spec.add_former_service(&metadata.annotations);
    let (pushed, push_failed) =
        hosted.remember(&reconcile.key, |memory| (memory.pushed.clone(), memory.push_failed.clone()));
    Observed {
        now: reconcile.now,
        operator: hosted.management.operator.clone(),
        generation: object.meta().generation,
        created: object.creation_timestamp().map(|time| time.0),
        deleting: deleted.is_some(),
        deleted,
        is_disposable: is_disposable(object.meta()),
        has_finalizer: !our_finalizer.is_empty(),
        other_finalizers,
        spec,
        errors: reconcile.errors.clone(),
        take_over_blocker: hosted.management.context.take_over_blocker(),
        status: object.status.clone().unwrap_or_default(),
        requests: deleted.map_or_default(|_| requests_for(hosted, &metadata.uid)),
        pushed,
        push_failed,
        rewrite: hosted.management.rewrites.observe(&reconcile.key),
        metadata,
        ..Observed::default()
    }
}

/// Join token requests for the cluster with this uid, in all namespaces.
pub(crate) fn requests_for(hosted: &Hosted, uid: &str) -> Vec<Request> {
    let uids = |entry: &Entry<JoinTokenRequest>| {
        let owners = entry.owners().iter().map(|owner| owner.uid.as_str());
        owners.chain(entry.label(CLUSTER_UID)).map(str::to_owned).collect()
    };
    let request = |entry: &Arc<Entry<JoinTokenRequest>>| Request {
        namespace: entry.key().namespace,
        name: entry.name().to_owned(),
        uid: entry.uid().to_owned(),
    };
    hosted.management.requests.find(uids, &[uid]).iter().filter(|it| !it.deleting()).map(request).collect()
}

pub(crate) fn all<F: Clone>(entries: Vec<Arc<Entry<F>>>) -> Vec<Object<F>> {
    entries.into_iter().map(|entry| Object::of(&entry)).collect()
}

/// The budgets that matter to a cluster.
fn read_budgets(cache: &Cache<BudgetFact>, observed: &Observed) -> Vec<Object<BudgetFact>> {
    let (namespace, names) = (&observed.metadata.namespace, observed.names());
    let own = [names.control_plane(), names.etcd()];
    let mut all: Vec<_> = own.iter().filter_map(|name| cache.get(&Key::new(&**namespace, &**name))).collect();
    if observed.spec.effective_replicas() > 1
        || observed.etcd_pods.len() > 1
        || only_copy::is_pinned(observed)
    {
        let author =
            |budget: &Entry<BudgetFact>| budget.fact.selector.iter().map(|_| "user".to_owned()).collect();
        all.extend(cache.find_in(namespace, author, &["user"]));
    }
    all.iter().map(|budget| Object::of(budget)).collect()
}
