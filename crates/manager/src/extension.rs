//! The program under its second name, which serves the runtime extension. It runs no controller and needs no Lease.

use std::ffi::OsString;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;

use anyhow::Context as _;
use clap::Parser;
use reconcile::{Context, Fence, Metrics, Ready, SHUTDOWN_GRACE, Scope};
use runtime_extension::Extension;
use tokio_util::sync::CancellationToken;
use webhook::tls;
use workload::WorkloadClusters;

use crate::flags::{LogFormat, address};
use crate::log;
use crate::operator_flags::{health_addresses, is_for_controllers};
use crate::run::{block_on, in_a_pod, own_namespace, stop_on_signal};
use crate::webhook_flags::WebhookFlags;

/// The second name.
pub const PROGRAM: &str = "extension-webhook-server";

/// The runtime extension of k0smotron, with which Cluster API updates k0s on workers in place.
#[derive(Debug, Parser)]
#[command(name = PROGRAM)]
pub struct Flags {
    /// Address of /healthz and /readyz, which are served without TLS.
    #[arg(long, default_value = ":8081", value_parser = address)]
    health_probe_bind_address: SocketAddr,
    /// A second address for them. With the same port it replaces the first.
    #[arg(long, value_parser = address)]
    health_addr: Option<SocketAddr>,
    /// Verbosity of the log: above 2 means debug, 7 and above trace.
    #[arg(short, long, default_value_t = log::USUAL_VERBOSITY)]
    v: i64,
    /// Format of log lines.
    #[arg(long, value_enum, default_value = "text")]
    logging_format: LogFormat,
    /// Accepted, but without effect.
    #[arg(long, default_value = "", hide = true)]
    profiler_address: String,
    /// Lowest TLS version of the server: VersionTLS12 or VersionTLS13.
    #[arg(long, default_value = "VersionTLS12", value_parser = tls::MinVersion::parse)]
    tls_min_version: tls::MinVersion,
    /// Cipher suites of the server by their names in Go, separated by commas. Default: all that are supported.
    #[arg(long, default_value = "", value_parser = tls::Suites::parse)]
    tls_cipher_suites: tls::Suites,
    /// Kubeconfig of the management cluster. Default: ~/.kube/config if it exists, else the credentials of the pod.
    #[arg(long, env = "KUBECONFIG")]
    kubeconfig: Option<PathBuf>,
    #[command(flatten)]
    webhook: WebhookFlags,
    #[command(flatten)]
    proxy: crate::proxy_flags::ProxyFlags,
    #[arg(skip)]
    ignored: Vec<OsString>,
}

impl Flags {
    /// The arguments of this process. Exits if they are invalid.
    pub fn of_process() -> Self {
        let (ignored, rest): (Vec<_>, Vec<_>) =
            std::env::args_os().partition(|one| one.to_str().is_some_and(is_for_controllers));
        Self { ignored, ..Self::parse_from(rest) }
    }
}

/// Runs until a signal arrives.
pub fn run(flags: &Flags) -> anyhow::Result<()> {
    log::start(log::of_verbosity(flags.v), flags.logging_format)?;
    if !flags.profiler_address.is_empty() {
        tracing::warn!("--profiler-address has no effect");
    }
    for flag in &flags.ignored {
        tracing::warn!("{} has no effect", flag.to_string_lossy());
    }
    block_on(serve(flags))
}

async fn serve(flags: &Flags) -> anyhow::Result<()> {
    let tls = tls::TlsOptions { min_version: flags.tls_min_version, suites: flags.tls_cipher_suites.clone() };
    let options = flags.webhook.of_extension(own_namespace(), tls).context(
        "there is nothing to serve; --webhook-port must not be 0, and outside of a pod POD_NAMESPACE must be set",
    )?;
    let stop = CancellationToken::new();
    stop_on_signal(stop.clone())?;
    flags.proxy.apply()?;
    let metrics = Metrics::new();
    let client = reconcile::client(
        crate::connection::config(flags.kubeconfig.as_deref())?,
        &metrics,
        &Fence::default(),
    )?;
    let context = Context::new(client.clone(), Scope::default(), metrics, stop.clone(), SHUTDOWN_GRACE);
    let extension = Extension::new(client.clone(), WorkloadClusters::new(&context, in_a_pod()))
        .with_features(crate::features::FEATURES);
    let namespace = options.service.namespace.clone();
    if namespace != crate::bundle::NAMESPACE && in_a_pod() {
        tokio::spawn(crate::extension_config::keep_in(client.clone(), namespace));
    }
    let (server, mut has_certificate) =
        webhook::start(client, context.metrics(), options, Some(Arc::new(extension)))?;
    let ready = Ready::new(true);
    for address in health_addresses(flags.health_probe_bind_address, flags.health_addr) {
        reconcile::serve_health(&context, address, ready.clone())
            .context("--health-probe-bind-address or --health-addr")?;
    }
    if stop.run_until_cancelled(has_certificate.wait_for(|yes| *yes)).await.is_some() {
        ready.yes();
    }
    stop.cancelled().await;
    tracing::info!("stopping");
    server.drain().await;
    Ok(())
}
