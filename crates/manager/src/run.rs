//! Runs the manager: client, health, webhooks, lease, controllers, and an orderly end.

use std::process;
use std::time::Duration;

use anyhow::Context as _;
use k0smotron_control_plane::time_to_live;
use kube::Config;
use nix::sys::resource::{Resource, getrlimit, setrlimit};
use prometheus_client::metrics::gauge::Gauge;
use reconcile::{Context, Election, Fence, LeaseOptions, Metrics, Ready, Scope};
use snapshot_controller::Backups;
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;
use workload::WorkloadClusters;

use crate::core_api::{CLUSTERS, CoreApi, NEEDED};
use crate::flags::Flags;
use crate::log::Level;
use crate::mode::Mode;
use crate::operator_flags::health_addresses;
use crate::{about, diagnostics, gates, in_use, log, versions};

/// Two are enough, because most work is waiting (for watches and SSH); decisions take microseconds.
const WORKER_THREADS: usize = 2;
/// How much longer than the reconciles other tasks may take to end. That is far more than they need, and the Lease is
/// still released within the pod's termination grace period of 10 s.
const EXTRA_TIME: Duration = Duration::from_secs(1);

/// Runs until a signal arrives or the Lease is lost.
pub fn run(flags: &Flags) -> anyhow::Result<()> {
    let level = log::start(flags.log_filter(), flags.log_format())?;
    block_on(serve(flags, level))
}

/// Prepares the process, and does its work.
pub(crate) fn block_on(work: impl Future<Output = anyhow::Result<()>>) -> anyhow::Result<()> {
    allow_many_connections();
    reconcile::connection::install_crypto();
    let runtime =
        tokio::runtime::Builder::new_multi_thread().worker_threads(WORKER_THREADS).enable_all().build()?;
    let result = runtime.block_on(work);
    // The remaining tasks answer probes and serve metrics, so there is no need to wait for them.
    runtime.shutdown_background();
    result
}

/// Each workload cluster and each host needs a connection, and systems often allow only 1,024 open files unless a
/// process asks for more.
fn allow_many_connections() {
    let raised = getrlimit(Resource::RLIMIT_NOFILE)
        .and_then(|(_, most)| setrlimit(Resource::RLIMIT_NOFILE, most, most));
    if let Err(error) = raised {
        tracing::warn!(%error, "cannot raise the limit of open files");
    }
}

async fn serve(flags: &Flags, level: Level) -> anyhow::Result<()> {
    let stop = CancellationToken::new();
    stop_on_signal(stop.clone())?;
    let (gates, warning) = gates::of(flags);
    for warning in warning.as_deref().into_iter().chain(flags.deprecated()) {
        tracing::warn!("{warning}");
    }
    for warning in flags.operator.warnings() {
        tracing::warn!("{warning}");
    }
    let metrics = Metrics::new();
    let core_present = about::register(&metrics, &gates);
    let fence = Fence::default();
    flags.proxy.apply()?;
    if let Some(sts) = flags.sts.sts()? {
        snapshot_client::use_sts(sts);
    }
    let config = crate::connection::config(flags.kubeconfig.as_deref())?;
    let client = reconcile::client(config.clone(), &metrics, &fence)?;
    let namespaces = flags.namespaces();
    let scope = Scope { namespaces: namespaces.clone(), watch_filter: flags.filter() };
    let context = Context::fenced(client, scope, metrics, stop.clone(), flags.shutdown_grace, fence.clone());
    context.set_features(crate::features::FEATURES);
    if let Some(period) = flags.operator.sync_period.filter(|period| !period.is_zero()) {
        context.sync_every(period);
    }

    let (server, mut can_be_called) = start_webhooks(flags, config, context.metrics())?.unzip();
    let ready = Ready::new(server.is_some());
    for address in health_addresses(flags.health_probe_bind_address, flags.operator.health_addr) {
        reconcile::serve_health(&context, address, ready.clone())
            .context("--health-probe-bind-address or --health-addr")?;
    }
    diagnostics::serve(&context, flags.diagnostics()?, level)?;

    let lease = flags.leader_elect.then(|| lease(flags, &namespaces)).transpose()?;
    let mut election = None;
    let work = async {
        if let Some(can_be_called) = &mut can_be_called {
            // The sender lives as long as the server.
            let _ = can_be_called.wait_for(|yes| *yes).await;
        }
        if let Some(options) = lease {
            let namespace = options.namespace.clone();
            // Without the Lease another process may lead, so this one must not write anything any more.
            let election = election.insert(Election::stand(&context, options, fence, || process::exit(1)));
            election.stands_by().await;
            ready.yes();
            // Whoever names the Lease decides which managers exclude each other.
            if flags.lease_id().1.is_none() {
                crate::go_manager::give_way(&context, flags.enable_controller, &namespace).await;
            }
            election.won().await;
        }
        in_use::start(&context, flags.enable_controller, own_namespace());
        if can_be_called.is_some() {
            ready.yes();
            versions::start(&context, flags.enable_controller).await;
        }
        start(&context, flags, &core_present).await;
        ready.yes();
        std::future::pending::<()>().await;
    };
    stop.run_until_cancelled(work).await;
    tracing::info!("stopping");
    let drained = server.map(webhook::Server::drain);
    // The driver aborts reconciles that take longer than the grace period, so a task that is still running hangs.
    if tokio::time::timeout(flags.shutdown_grace + EXTRA_TIME, context.ended()).await.is_err() {
        tracing::warn!("some tasks did not end in time and are aborted");
    }
    if let Some(election) = election {
        election.end().await;
    }
    if let Some(drained) = drained {
        drained.await;
    }
    tracing::info!("stopped");
    Ok(())
}

/// The server, and whether the API server can call it; `None` if there is none.
fn start_webhooks(
    flags: &Flags,
    config: Config,
    metrics: &Metrics,
) -> anyhow::Result<Option<(webhook::Server, watch::Receiver<bool>)>> {
    let Some(options) = flags.webhook.options(flags.enable_controller, own_namespace(), flags.tls()) else {
        tracing::info!(
            "no webhooks are served, because --webhook-port is 0 or this process has no POD_NAMESPACE"
        );
        return Ok(None);
    };
    // Every replica keeps the certificate, whether it leads or not.
    let client = reconcile::client(config, metrics, &Fence::default())?;
    webhook::start(client, metrics, options, None).map(Some)
}

/// Starts the controllers of the mode; those that need Cluster API start when it is installed. Returns when all
/// controllers that could start at once are running.
async fn start(context: &Context, flags: &Flags, core_present: &Gauge) {
    let core = CoreApi::watch(context);
    let mode = flags.enable_controller;
    core.known(mode).await;
    let missing = core.missing();
    core_present.set(i64::from(missing.is_empty()));
    // The standalone mode does not use Cluster API and has no right to read it.
    let with_core = mode != Mode::Standalone;
    if with_core && core.serves(CLUSTERS) {
        context.watch_clusters();
    }
    let checks = workload::Checks { components: flags.check_components, endpoints: flags.check_endpoints };
    let workloads = WorkloadClusters::new(context, in_a_pod()).with_checks(checks);
    let backups = mode.hosted().then(|| start_backups(context, flags, &workloads));
    let mut started = 0;
    if mode.hosted() {
        started += start_hosted(context, flags, &workloads);
    }
    if with_core && missing.is_empty() {
        started += start_with_core(context, flags, &workloads, backups.as_ref());
    } else {
        if with_core {
            tracing::warn!(
                missing = missing.join(", "),
                "waiting for Cluster API (version v1beta2); controllers that need it start when it is installed"
            );
        }
        let (later, flags, core_present) = (context.clone(), flags.clone(), core_present.clone());
        context.spawn(async move {
            let stop = later.stop().clone();
            let installed = async {
                if with_core {
                    // A Cluster can be paused before the other CRDs exist.
                    core.until_served(&[CLUSTERS]).await;
                    later.watch_clusters();
                }
                core.until_served(&NEEDED).await;
            };
            if stop.run_until_cancelled(installed).await.is_none() {
                return;
            }
            core_present.set(1);
            if with_core {
                tracing::info!("Cluster API is installed");
                start_with_core(&later, &flags, &workloads, backups.as_ref());
            }
        });
    }
    context.running(started).await;
}

/// The image for snapshot Jobs of controllers on machines.
fn etcd_image(flags: &Flags) -> String {
    use api::defaults::ETCD_IMAGE;
    match (flags.image_registry.trim_end_matches('/'), ETCD_IMAGE.split_once('/')) {
        ("", _) | (_, None) => ETCD_IMAGE.to_owned(),
        (registry, Some((_, path))) => format!("{registry}/{path}"),
    }
}

/// The backup controllers are not counted, so that a manager without the CRD of Snapshots becomes ready.
fn start_backups(context: &Context, flags: &Flags, workloads: &WorkloadClusters) -> Backups {
    if !flags.snapshot_image.is_empty() {
        context.set_job_image(&flags.snapshot_image);
    }
    context.set_job_pull_secrets(&flags.snapshot_pull_secrets);
    let etcd_image = etcd_image(flags);
    let concurrency = usize::from(flags.snapshot_concurrency);
    Backups::start(
        context,
        snapshot_controller::Options { workloads: workloads.clone(), etcd_image, concurrency },
    )
}

/// Returns the number of started controllers.
fn start_hosted(context: &Context, flags: &Flags, workloads: &WorkloadClusters) -> usize {
    use hosted::join_token_request;
    let concurrency = flags.concurrency_of::<api::HostedCluster>();
    let cross_namespace_grants = flags.cross_namespace_grants == "required";
    let operator = hosted::Operator {
        cluster_domain: flags.cluster_domain.clone(),
        image_registry: Some(flags.image_registry.clone()).filter(|registry| !registry.is_empty()),
        unpacked_k0s_image: Some(flags.unpacked_k0s_image.clone()).filter(|name| !name.is_empty()),
        namespace: own_namespace(),
        api_client_namespaces: flags
            .api_client_namespaces
            .iter()
            .filter(|name| !name.is_empty())
            .cloned()
            .collect(),
        cross_namespace_grants,
        allow_hosting_proxy: flags.allow_hosting_proxy,
        ..hosted::Operator::default()
    };
    let options = hosted::Options { operator, workloads: workloads.clone(), concurrency };
    context.spawn(hosted::run(context.of_one_controller(), options));
    let options = join_token_request::Options {
        workloads: workloads.clone(),
        concurrency: flags.concurrency_of::<api::JoinTokenRequest>(),
        cross_namespace_grants,
    };
    context.spawn(join_token_request::run(context.of_one_controller(), options));
    context.spawn(time_to_live::run::<api::HostedCluster>(context.of_one_controller(), concurrency));
    3
}

/// Returns the number of started controllers.
fn start_with_core(
    context: &Context,
    flags: &Flags,
    workloads: &WorkloadClusters,
    backups: Option<&Backups>,
) -> usize {
    use k0s_bootstrap::{controller, node_link, worker};
    let mode = flags.enable_controller;
    let mut started = 0;
    if let Some(backups) = backups {
        backups.add_machines(context);
    }
    if mode.control_plane() {
        started += 3;
        let concurrency = flags.concurrency_of::<cluster_api::Cluster>();
        context.spawn(time_to_live::run::<cluster_api::Cluster>(context.of_one_controller(), concurrency));
        let concurrency = flags.concurrency_of::<api::K0sControlPlane>();
        let (own, image) = (context.of_one_controller(), etcd_image(flags));
        context.spawn(k0s_control_plane::run(own, workloads.clone(), concurrency, image));
        let concurrency = flags.concurrency_of::<api::K0smotronControlPlane>();
        context.spawn(k0smotron_control_plane::control_plane::run(context.of_one_controller(), concurrency));
    }
    if mode.bootstrap() {
        started += 2;
        let bootstrap_script = flags.bootstrap_script;
        let concurrency = flags.concurrency_of::<api::K0sControllerConfig>();
        let options = k0s_bootstrap::Options {
            workloads: workloads.clone(),
            concurrency,
            bootstrap_script,
            shell_expansion: flags.bootstrap_shell_expansion,
            cloud_init_vars: gates::of(flags).0[gates::CLOUD_INIT_VARS],
        };
        context.spawn(controller::run(context.of_one_controller(), options.clone()));
        let concurrency = flags.concurrency_of::<api::K0sWorkerConfig>();
        context.spawn(worker::run(
            context.of_one_controller(),
            k0s_bootstrap::Options { concurrency, ..options },
        ));
    }
    // Each of the two providers can link Nodes. If both run in this process, it is done once.
    if mode.bootstrap() || mode.infrastructure() {
        started += 1;
        let concurrency = flags.concurrency_of::<cluster_api::Machine>();
        let options =
            node_link::Options { workloads: workloads.clone(), concurrency, links_pools: mode.bootstrap() };
        context.spawn(node_link::run(context.of_one_controller(), options));
    }
    if mode.infrastructure() {
        started += 5;
        let concurrency = flags.concurrency_of::<api::RemoteMachine>();
        let options =
            remote_machine::machine::Options { concurrency, hosts: usize::from(flags.remote_concurrency) };
        context.spawn(remote_machine::machine::run(context.of_one_controller(), options));
        context.spawn(remote_machine::key::run(context.of_one_controller(), concurrency));
        let concurrency = flags.concurrency_of::<api::PooledRemoteMachine>();
        context.spawn(remote_machine::pool::run(context.of_one_controller(), concurrency));
        context.spawn(remote_machine::template::run(context.of_one_controller(), concurrency));
        let concurrency = flags.concurrency_of::<api::RemoteCluster>();
        context.spawn(remote_machine::cluster::run(
            context.of_one_controller(),
            remote_machine::cluster::Options { concurrency },
        ));
    }
    started
}

/// Whether the manager runs in a pod, where this variable is always set. Only there can the Services of the
/// management cluster be reached by name.
pub(crate) fn in_a_pod() -> bool {
    std::env::var_os("KUBERNETES_SERVICE_HOST").is_some()
}

fn lease(flags: &Flags, namespaces: &[String]) -> anyhow::Result<LeaseOptions> {
    flags.lease_times()?;
    let derived = || flags.enable_controller.lease(&flags.filter().unwrap_or_default(), namespaces);
    let (namespace, name) = flags.lease_id();
    let namespace = namespace.map(str::to_owned).or_else(own_namespace);
    Ok(LeaseOptions {
        name: name.map_or_else(derived, str::to_owned),
        namespace: namespace
            .context("--leader-elect outside of a pod requires --leader-election-namespace")?,
        identity: identity(),
        duration: flags.leader_elect_lease_duration,
        renew_deadline: flags.leader_elect_renew_deadline,
        retry_period: flags.leader_elect_retry_period,
    })
}

/// The identity of the holder of the Lease: the name of the pod and a random number, so that it differs between
/// replicas and restarts.
fn identity() -> String {
    let name = std::env::var("POD_NAME").unwrap_or_else(|_| format!("process-{}", process::id()));
    format!("{name}_{:08x}", reconcile::clock::seed())
}

pub(crate) fn own_namespace() -> Option<String> {
    const MOUNTED: &str = "/var/run/secrets/kubernetes.io/serviceaccount/namespace";
    std::env::var("POD_NAMESPACE").ok().or_else(|| std::fs::read_to_string(MOUNTED).ok())
}

/// Handles signals from now on, so that one that arrives during startup ends the process in an orderly way too.
pub(crate) fn stop_on_signal(stop: CancellationToken) -> anyhow::Result<()> {
    let mut terminate = signal(SignalKind::terminate()).context("cannot listen for SIGTERM")?;
    let mut interrupt = signal(SignalKind::interrupt()).context("cannot listen for SIGINT")?;
    tokio::spawn(async move {
        tokio::select! {
            _ = terminate.recv() => {}
            _ = interrupt.recv() => {}
        }
        stop.cancel();
    });
    Ok(())
}
