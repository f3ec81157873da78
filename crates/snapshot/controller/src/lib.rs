//! Takes Snapshots, on request and by schedule, and deletes old ones. Keeps what the Snapshot before a deletion needs.
//!
//! Promises: a Snapshot is Ready only after its file was read back (S-1). Jobs get presigned URLs, never the credentials
//! of a store (S-3). Files are deleted only on request, or by retention after a newer success (S-4). Between two
//! Snapshots there are no requests (S-5).
//!
//! Does not restore, and never connects to a store. The controller of a control plane writes its `BackupReady`.

mod gauges;
mod holds;
mod indexes;
mod release;
mod retention;
mod schedule;
mod snapshot;
mod subject;
#[cfg(test)]
mod tests;

use std::sync::{Arc, OnceLock};

use api::{HostedCluster, K0sControlPlane, Snapshot};
use reconcile::{Cache, Context, Triggered, Triggers};
use snapshot_client::{ControlPlane, Snapshots};
use tokio::sync::mpsc::{UnboundedSender, unbounded_channel};
use workload::WorkloadClusters;

use subject::Subject;

/// What the controllers need to know of their process.
#[derive(Clone, Debug)]
pub struct Options {
    /// The clients of the workload clusters.
    pub workloads: WorkloadClusters,
    /// The image whose tools copy and check the etcd of controllers on machines.
    pub etcd_image: String,
    /// How many Snapshots are taken at the same time.
    pub concurrency: usize,
}

/// The running controllers. They begin when the kind Snapshot is served, and nothing else waits for that.
#[derive(Clone, Debug)]
pub struct Backups {
    options: Options,
    snapshots: Snapshots,
    hosted: Cache<HostedCluster>,
    on_machines: Arc<OnceLock<Cache<K0sControlPlane>>>,
    wake: UnboundedSender<Triggered>,
}

impl Backups {
    /// Starts them for hosted control planes.
    pub fn start(context: &Context, options: Options) -> Self {
        let context = context.of_one_controller();
        let (wake, woken) = unbounded_channel();
        let (snapshots, hosted) = (Snapshots::new(&context), context.primary());
        let backups = Self { options, snapshots, hosted, on_machines: Arc::default(), wake };
        backups.follow::<HostedCluster>(&context);
        let own = backups.clone();
        backups.once_served(&context, |context, all| snapshot::run(context, own, all, woken));
        backups
    }

    /// Adds control planes on machines, which need Cluster API.
    pub fn add_machines(&self, context: &Context) {
        let context = context.of_one_controller();
        self.on_machines.get_or_init(|| context.primary());
        self.follow::<K0sControlPlane>(&context);
    }

    fn follow<K: schedule::Scheduled>(&self, context: &Context) {
        // A Secret must be released even if the CRD of Snapshots is gone.
        context.spawn(release::run::<K, release::HeldSecret>(context.of_one_controller()));
        context.spawn(release::run::<K, release::HeldAccount>(context.of_one_controller()));
        let (wake, access) = (self.wake.clone(), self.snapshots.clone());
        self.once_served(context, |context, snapshots| async move {
            let control_planes = context.primary::<K>();
            gauges::register(context.metrics(), &control_planes, &snapshots);
            of_control_planes(&control_planes, snapshots.clone()).send_to::<Snapshot>(&context, &wake);
            schedule::run(context, control_planes, snapshots, access).await;
        });
    }

    fn once_served<F: Future<Output = ()> + Send + 'static>(
        &self,
        context: &Context,
        run: impl FnOnce(Context, Cache<Snapshot>) -> F + Send + 'static,
    ) {
        let (own, snapshots) = (context.of_one_controller(), self.snapshots.clone());
        context.spawn(async move {
            if let Some(all) = own.stop().run_until_cancelled(snapshots.kind().served()).await {
                run(own, all).await;
            }
        });
    }
}

/// A control plane triggers its Snapshots when something that retention depends on has changed.
fn of_control_planes<K: ControlPlane>(control_planes: &Cache<K>, snapshots: Cache<Snapshot>) -> Triggers {
    Triggers::new().by(control_planes, move |change| {
        let changed = change.entry().filter(|_| change.differs(|it| Subject::of(&it.fact)));
        let cluster = changed.and_then(|it| it.fact.cluster_name());
        cluster.map_or_default(|name| snapshot::keys_of(&snapshots, &change.key.namespace, name))
    })
}
