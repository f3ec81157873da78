//! Layer 6: every read of a reconcile.
//!
//! Nearly everything comes from the caches. Requests are made only for objects that the caches lack, for the size of the
//! database, and, while something changes there, to etcd and to the workload cluster. The objects of a new cluster are not
//! looked for: they are written so that they can only be created, and are read if that fails.

pub(crate) mod database;
mod defragmentation;
mod expansion;
mod foreign_objects;
mod from_go;
mod health;
mod members;
mod placement;
mod pod_security;
mod quorum;
mod records;
mod recovery;
mod refused_pods;
mod routes;
mod secrets;
mod spec;
mod sqlite;
pub(super) mod trial;
mod workload_cluster;

use std::sync::Arc;
use std::time::Duration;

use api::time_to_live::is_disposable;
use api::{HostedCluster, JoinTokenRequest};
use cluster_api::names::LABEL_CLUSTER_NAME;
use kube::api::ListParams;
use kube::{Resource as _, ResourceExt as _};
use reconcile::{Cache, Entry, Key, Reads, Reconcile};

use super::clients::Memory;
use super::clients::hosted::Hosted;
use super::model::facts::{self, BudgetFact, Seen};
use super::model::hosting::{Hosting, Problem};
use super::model::labels::{CLUSTER_UID, FINALIZER, Origin};
use super::model::names::Names;
use super::model::placement::Placement;
use super::model::quorum::pod_stem;
use super::objects::inventory;
use super::rules::address::exposure;
use super::rules::adoption::former;
use super::rules::extent::Extent;
use super::rules::from_go::recognition;
use super::rules::nodes::only_copy;
use super::rules::pods::images;
use super::rules::recovery::{before, request};
use super::rules::spec::validation;
use super::rules::storage::loss::{self, Loss};
use super::rules::storage::{claims, data_volume};

pub use super::model::observed::Observed;
pub(crate) use super::model::observed::Request;
pub(crate) use super::model::storage::Source;
pub(super) use recovery::has_control_plane;

/// How long a reconcile waits for the nodes of a hosting cluster when they are first needed.
const FIRST_LIST: Duration = Duration::from_secs(10);

/// What every read works with.
struct Reader<'a> {
    hosted: &'a Hosted,
    reconcile: &'a Reconcile<HostedCluster>,
}

/// Every read of a reconcile.
pub(super) async fn observe(
    hosted: &Hosted,
    reconcile: &Reconcile<HostedCluster>,
    mut seen: Observed,
) -> anyhow::Result<Observed> {
    let reader = Reader { hosted, reconcile };
    reader.read_objects(&mut seen).await?;
    if hosted.remote.is_some() {
        reader.read_hosting(&mut seen).await?;
    }
    data_volume::fill_in(&mut seen);
    let takes_over = recognition::is_due(&seen);
    if takes_over && !reader.read_for_take_over(&mut seen).await? {
        return Ok(seen);
    }
    former::set_aside(&mut seen);
    match Extent::of(&seen) {
        Extent::Obstructed(_) => {}
        Extent::Deletion => {
            hosted.management.monitors.forget(&reconcile.key);
            reader.read_before(&mut seen).await;
            // A StatefulSet of somebody else must not be deleted.
            seen.control_plane.take_if(|set| !seen.origin.ownership(set).is_own());
            seen.etcd.take_if(|set| !seen.origin.ownership(set).is_own());
        }
        Extent::WithoutRootOwner | Extent::FormerCluster => {
            reader.read_recovery(&mut seen).await?;
        }
        Extent::TakeOver | Extent::Whole => {
            reader.read_inputs(&mut seen).await?;
            if !takes_over {
                reader.read_what_runs(&mut seen).await?;
            }
        }
    }
    Ok(seen)
}

impl Reader<'_> {
    /// The spec to follow, and what it refers to.
    async fn read_inputs(&self, seen: &mut Observed) -> anyhow::Result<()> {
        self.read_replaced_sets(seen).await?;
        if seen.sets().any(|set| set.fact.recorded) {
            self.read_by_go_labels(seen).await?;
        }
        images::fill_in(seen);
        self.read_key_secret(seen).await?;
        self.choose_spec(seen).await?;
        self.read_nodes(seen).await;
        foreign_objects::set_aside(seen);
        self.read_storage_class(seen).await?;
        self.read_recovery(seen).await?;
        self.read_before(seen).await;
        before::start_without_upgrade(seen);
        let parts: Vec<_> = validation::wanted(seen).iter().flat_map(inventory::needed).collect();
        self.read_secrets(seen, &parts).await?;
        self.read_pending_snapshot(seen).await?;
        self.read_foreign_objects(seen, &parts).await
    }

    async fn read_what_runs(&self, seen: &mut Observed) -> anyhow::Result<()> {
        self.read_unwatched_claim(seen).await?;
        seen.missing_pods = self.try_missing_pods(seen).await;
        let Placement { user, refuses_root, image_check, .. } = std::mem::take(&mut seen.placement);
        seen.placement = Placement { user, refuses_root, image_check, ..self.read_placement(seen).await };
        self.read_local_data(seen).await?;
        self.read_members(seen).await?;
        self.read_survivors(seen).await?;
        self.read_databases(seen).await?;
        // A measurement may start a growth.
        self.try_growths(seen).await?;
        seen.budgets = read_budgets(&self.hosted.budgets, seen);
        self.read_workload_cluster(seen).await?;
        self.read_health(seen);
        if let Some((variant, refusal)) = self.try_image_check(seen).await {
            (seen.placement.image_check.variant, seen.placement.image_check.refusal) = (variant, refusal);
        }
        self.keep_address_of_held_back_pods(seen).await?;
        self.try_routes(seen).await?;
        self.find_forbidden_hosts(seen);
        // The type of the Service may be another one now.
        self.read_nodes(seen).await;
        self.try_successor(seen).await;
        Ok(())
    }

    /// The objects that the caches know as its own.
    async fn read_objects(&self, seen: &mut Observed) -> anyhow::Result<()> {
        let Self { hosted, reconcile } = *self;
        let (name, names) = (&*reconcile.key.name, Names::new(&reconcile.key.name));
        let (ours, of_secrets) = ([("app", "k0smotron"), ("cluster", name)], [(LABEL_CLUSTER_NAME, name)]);
        // For each live list, the API server searches the whole namespace. What a deletion may delete follows from StatefulSets
        // and PVCs alone, except in a hosting cluster, and while a record stands in for a StatefulSet.
        let exists =
            |record: String| hosted.secrets.get(&Key::new(&reconcile.key.namespace, record)).is_some();
        let is_replacing =
            || seen.status.volume_resize.is_some() || names.replaced_sets().into_iter().any(exists);
        let mut others = reconcile.clone();
        if seen.deleting && hosted.remote.is_none() && !is_replacing() {
            others.reads = Reads::Cached;
        }
        seen.services = all(others.list_here(&hosted.services, &ours).await?);
        seen.secrets = all(others.list_here(&hosted.secrets, &of_secrets).await?);
        if hosted.remote.is_some() {
            let here = all(reconcile.list_here(&hosted.management.secrets, &of_secrets).await?);
            let is_here = |secret: &Seen<_>| names.is_in_management_cluster(&secret.name);
            seen.secrets.retain(|secret| !is_here(secret));
            seen.secrets.extend(here.into_iter().filter(is_here));
        }
        seen.config_maps = all(others.list_here(&hosted.config_maps, &ours).await?);
        seen.claims = all(reconcile.list_here(&hosted.claims, &ours).await?);
        // No disruptive step depends on them.
        seen.policies = all(hosted.policies.list(&reconcile.key.namespace, &ours));
        let pods = all(others.list_here(&hosted.pods, &ours).await?);
        // Other pods may have the same labels, such as those of Go's defragmentation Job.
        let (control_plane, etcd) = (names.control_plane(), names.etcd());
        (seen.etcd_pods, seen.pods) = pods.into_iter().partition(|pod| pod.stem() == etcd);
        let of_recovery = pod_stem(&names);
        seen.recovery.quorum.pods = seen.pods.extract_if(.., |pod| pod.stem() == of_recovery).collect();
        let of_check = names.image_check();
        seen.placement.image_check.pods = seen.pods.extract_if(.., |pod| pod.stem() == of_check).collect();
        seen.pods.retain(|pod| pod.stem() == control_plane);
        let set = |name: String| async move { reconcile.get_here(&hosted.sets, &name).await };
        seen.control_plane = set(control_plane).await?.map(|entry| Seen::of(&entry));
        seen.etcd = set(etcd).await?.map(|entry| Seen::of(&entry));
        self.read_by_go_labels(seen).await
    }

    /// With a part of the nodes, the one whose address is in use could seem to be gone.
    async fn read_nodes(&self, seen: &mut Observed) {
        if !seen.nodes.is_empty()
            || !exposure::needs_nodes(&seen.spec)
            || matches!(seen.hosting, Hosting::Unusable(..))
        {
            return;
        }
        match self.hosted.nodes().filled(FIRST_LIST).await {
            Ok(()) => seen.nodes = all(self.hosted.nodes().all()),
            Err(missing) => {
                let message =
                    format!("{missing}; allow that in the hosting cluster, or set spec.externalAddress");
                seen.hosting = Hosting::Unusable(Problem::Forbidden, message);
            }
        }
    }

    /// A PVC that a user has created may lack the labels by which PVCs are watched, and must not count as lost.
    async fn read_unwatched_claim(&self, seen: &mut Observed) -> anyhow::Result<()> {
        let Ok(wanted) = validation::wanted(seen) else { return Ok(()) };
        let name = claims::first_with_data(&wanted);
        let matters = loss::of(seen, &wanted) == Some(Loss::Claims) || request::target(seen).is_some();
        if matters && seen.claims.iter().all(|claim| claim.name != name) {
            // Our roles allow no get of PVCs.
            let api = self.hosted.api(&seen.origin.namespace, self.hosted.claims.resource());
            for found in api.list(&ListParams::default().fields(&format!("metadata.name={name}"))).await? {
                seen.claims.push(Seen::uncached(&found, facts::claim(found.clone())?));
            }
        }
        Ok(())
    }

    fn remember<T>(&self, with: impl FnOnce(&mut Memory) -> T) -> T {
        self.hosted.remember(&self.reconcile.key, with)
    }
}

/// What is known of a cluster without a look at its generated objects.
pub(super) fn itself(hosted: &Hosted, reconcile: &Reconcile<HostedCluster>) -> Observed {
    let object = &reconcile.object;
    let origin = Origin {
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
    spec.add_former_service(&origin.annotations);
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
        take_over_obstacle: hosted.management.context.take_over_obstacle(),
        status: object.status.clone().unwrap_or_default(),
        requests: deleted.map_or_default(|_| requests_for(hosted, &origin.uid)),
        pushed,
        push_failed,
        rewrite: hosted.management.rewrites.observe(&reconcile.key),
        origin,
        ..Observed::default()
    }
}

/// Join token requests for the cluster with this uid, in all namespaces.
fn requests_for(hosted: &Hosted, uid: &str) -> Vec<Request> {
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

fn all<F: Clone>(entries: Vec<Arc<Entry<F>>>) -> Vec<Seen<F>> {
    entries.into_iter().map(|entry| Seen::of(&entry)).collect()
}

/// The budgets that matter to a cluster.
fn read_budgets(cache: &Cache<BudgetFact>, seen: &Observed) -> Vec<Seen<BudgetFact>> {
    let (namespace, names) = (&seen.origin.namespace, seen.names());
    let own = [names.control_plane(), names.etcd()];
    let mut all: Vec<_> = own.iter().filter_map(|name| cache.get(&Key::new(&**namespace, &**name))).collect();
    if seen.spec.effective_replicas() > 1 || seen.etcd_pods.len() > 1 || only_copy::is_pinned(seen) {
        let author =
            |budget: &Entry<BudgetFact>| budget.fact.selector.iter().map(|_| "user".to_owned()).collect();
        all.extend(cache.find_in(namespace, author, &["user"]));
    }
    all.iter().map(|budget| Seen::of(budget)).collect()
}
