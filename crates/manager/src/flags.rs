//! The flags of the manager. Those of the Go implementation keep their names, types and defaults (P-10).

use std::net::{Ipv4Addr, SocketAddr};
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context, bail};
use clap::{ArgAction, Args, Parser, Subcommand, ValueEnum};
use webhook::tls;

use crate::diagnostics;
use crate::gates::unquoted;
use crate::mode::Mode;
use crate::operator_flags::OperatorFlags;
use crate::webhook_flags::WebhookFlags;

/// The controllers of k0smotron: k0s clusters for Cluster API.
#[derive(Debug, Parser)]
#[command(name = "manager", version = env!("CARGO_PKG_VERSION"), disable_version_flag = true, args_override_self = true)]
pub struct CommandLine {
    /// Prints something instead of running the controllers.
    #[command(subcommand)]
    pub print: Option<Print>,
    /// The flags.
    #[command(flatten)]
    pub flags: Flags,
}

/// What can be printed.
#[derive(Debug, Subcommand)]
pub enum Print {
    /// Prints the CustomResourceDefinitions of all kinds.
    Crds,
    /// Prints the objects of an installation.
    Bundle {
        /// all, standalone, bootstrap, control-plane, infrastructure or runtime-extension
        name: String,
        /// The image of the manager.
        #[arg(long, default_value = crate::bundle::IMAGE)]
        image: String,
    },
    /// Prints the images of the pods that the manager creates by default.
    Images,
    /// Prints the version.
    Version,
}

/// Format of log lines.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum LogFormat {
    /// One JSON object per line.
    Json,
    /// Plain text.
    Text,
}

/// The flags of a running manager.
#[derive(Clone, Debug, Args)]
#[allow(clippy::struct_excessive_bools)]
pub struct Flags {
    /// Address of /healthz and /readyz, which are served without TLS.
    #[arg(long, default_value = ":8081", value_parser = address)]
    pub health_probe_bind_address: SocketAddr,
    /// Run the controllers only while holding the Lease in the namespace of the pod.
    #[arg(long, default_value = "false", num_args = 0..=1, default_missing_value = "true", require_equals = true, action = ArgAction::Set)]
    pub leader_elect: bool,
    /// Feature gates: NAME=BOOL,... The environment variable K0SMOTRON_FEATURE_GATES replaces this flag if it is not
    /// empty.
    #[arg(long, default_value = "")]
    pub feature_gates: String,
    /// Maximum number of concurrent reconciles of each controller.
    #[arg(long, default_value_t = 5, value_parser = clap::value_parser!(u16).range(1..))]
    pub concurrency: u16,
    /// Which controllers run: all (or empty), bootstrap, control-plane, infrastructure or standalone.
    #[arg(long, default_value = "", value_parser = Mode::parse)]
    pub enable_controller: Mode,
    /// Handle only objects with the label cluster.x-k8s.io/watch-filter=VALUE.
    #[arg(long, default_value = "")]
    pub watch_filter: String,
    /// Handle only these namespaces, separated by commas. Default: all.
    #[arg(long, default_value = "")]
    pub namespace: String,
    /// Address of metrics and diagnostics; 0 disables them.
    #[arg(long, default_value = ":8443")]
    pub diagnostics_address: String,
    /// Serve metrics without TLS and without authentication, and no other diagnostics.
    #[arg(long, default_value = "false", num_args = 0..=1, default_missing_value = "true", require_equals = true, action = ArgAction::Set)]
    pub insecure_diagnostics: bool,
    /// Lowest TLS version of the webhook and diagnostics servers: VersionTLS12 or VersionTLS13.
    #[arg(long, default_value = "VersionTLS12", value_parser = tls::MinVersion::parse)]
    pub tls_min_version: tls::MinVersion,
    /// Cipher suites of these servers by their names in Go, separated by commas. Default: all that are
    /// supported.
    #[arg(long, default_value = "", value_parser = tls::Suites::parse)]
    pub tls_cipher_suites: tls::Suites,
    /// Deprecated: used when --diagnostics-address is absent or equals :8443.
    #[arg(long, default_value = ":8443", hide = true)]
    pub metrics_bind_address: String,
    /// Deprecated: used when --insecure-diagnostics is absent.
    #[arg(long, default_value = "true", num_args = 0..=1, default_missing_value = "true", require_equals = true, action = ArgAction::Set, hide = true)]
    pub metrics_secure: bool,
    /// Deprecated and without effect: the servers use HTTP/1.1.
    #[arg(long, default_value = "false", num_args = 0..=1, default_missing_value = "true", require_equals = true, action = ArgAction::Set, hide = true)]
    pub enable_http2: bool,
    /// Accepted, but without effect.
    #[arg(long, default_value = "true", num_args = 0..=1, default_missing_value = "true", require_equals = true, action = ArgAction::Set, hide = true)]
    pub zap_devel: bool,
    /// json or console: same as --log-format.
    #[arg(long, default_value = "", hide = true)]
    pub zap_encoder: String,
    /// debug, info, error, panic or a number: above 0 means debug, 5 and above trace.
    #[arg(long, default_value = "", hide = true)]
    pub zap_log_level: String,
    /// Accepted, but without effect.
    #[arg(long, default_value = "", hide = true)]
    pub zap_stacktrace_level: String,
    /// Accepted, but without effect.
    #[arg(long, default_value = "", hide = true)]
    pub zap_time_encoding: String,
    /// Kubeconfig of the management cluster. Default: ~/.kube/config if it exists, else the credentials of the pod.
    #[arg(long, env = "KUBECONFIG")]
    pub kubeconfig: Option<PathBuf>,

    /// Format of log lines.
    #[arg(long, env = "K0SMOTRON_LOG_FORMAT", value_enum, default_value = "json")]
    pub log_format: LogFormat,
    /// Log level, or a filter for each module (info,reconcile=debug).
    #[arg(long, env = "K0SMOTRON_LOG_LEVEL", default_value = "info")]
    pub log_level: String,
    /// Name of the Lease, or NAMESPACE/NAME. Default: derived from --enable-controller, --watch-filter and --namespace.
    #[arg(long, env = "K0SMOTRON_LEADER_ELECTION_ID")]
    pub leader_election_id: Option<String>,
    /// Namespace of the Lease. Default: that of the pod.
    #[arg(long, env = "K0SMOTRON_LEADER_ELECTION_NAMESPACE")]
    pub leader_election_namespace: Option<String>,
    /// How long the Lease is valid after its last renewal.
    #[arg(long, env = "K0SMOTRON_LEADER_ELECT_LEASE_DURATION", default_value = "15s", value_parser = go_duration)]
    pub leader_elect_lease_duration: Duration,
    /// How long the manager tries to renew the Lease before it gives up leadership.
    #[arg(long, env = "K0SMOTRON_LEADER_ELECT_RENEW_DEADLINE", default_value = "10s", value_parser = go_duration)]
    pub leader_elect_renew_deadline: Duration,
    /// How long to wait between attempts to acquire or renew the Lease.
    #[arg(long, env = "K0SMOTRON_LEADER_ELECT_RETRY_PERIOD", default_value = "2s", value_parser = go_duration)]
    pub leader_elect_retry_period: Duration,
    /// How long reconciles in progress may continue after SIGTERM. Must be shorter than the termination grace period
    /// of the pod.
    #[arg(long, env = "K0SMOTRON_SHUTDOWN_GRACE", default_value = "3s", value_parser = go_duration)]
    pub shutdown_grace: Duration,
    /// Registry that replaces the one of default images, for new objects.
    #[arg(long, env = "K0SMOTRON_IMAGE_REGISTRY", default_value = "")]
    pub image_registry: String,
    /// Repository of k0s images with unpacked binaries, which the pods on a node share. New hosted control planes with
    /// k0s 1.36 or later use it unless they set `spec.image`; existing ones keep their image. If a tag cannot be pulled, the
    /// official image takes its place.
    #[arg(long, env = "K0SMOTRON_UNPACKED_K0S_IMAGE", default_value = "", value_parser = repository)]
    pub unpacked_k0s_image: String,
    /// DNS domain of the management cluster.
    #[arg(long, env = "K0SMOTRON_CLUSTER_DOMAIN", default_value = "cluster.local")]
    pub cluster_domain: String,
    /// Namespaces whose pods reach the API of hosted control planes whatever their `networkPolicy.apiFrom` says, besides
    /// that of this manager. Separated by commas.
    #[arg(
        long,
        env = "K0SMOTRON_API_CLIENT_NAMESPACES",
        default_value = "capi-system",
        value_delimiter = ','
    )]
    pub api_client_namespaces: Vec<String>,
    /// required: a reference to an object of another namespace must be allowed by the owner of that object. off: it
    /// need not be.
    #[arg(long, env = "K0SMOTRON_CROSS_NAMESPACE_GRANTS", default_value = "required", value_parser = ["required", "off"])]
    pub cross_namespace_grants: String,
    /// The proxy for workload clusters.
    #[command(flatten)]
    pub proxy: crate::proxy_flags::ProxyFlags,
    /// Allow a proxy for hosting clusters: `proxy-url` in their kubeconfigs, or that of --workload-proxy.
    #[arg(long, env = "K0SMOTRON_ALLOW_HOSTING_PROXY", default_value = "false", num_args = 0..=1, default_missing_value = "true", require_equals = true, action = ArgAction::Set)]
    pub allow_hosting_proxy: bool,
    /// Ask each API server once a minute whether its scheduler, controller manager and konnectivity work. Without this,
    /// no setting is taken back and no rollout halts because of them.
    #[arg(long, env = "K0SMOTRON_CHECK_COMPONENTS", default_value = "true", num_args = 0..=1, default_missing_value = "true", require_equals = true, action = ArgAction::Set)]
    pub check_components: bool,
    /// Try a TLS handshake with the published address of each cluster once a minute.
    #[arg(long, env = "K0SMOTRON_CHECK_ENDPOINTS", default_value = "true", num_args = 0..=1, default_missing_value = "true", require_equals = true, action = ArgAction::Set)]
    pub check_endpoints: bool,
    /// Combine the commands of bootstrap data into one script, which stops at a failure and can be run again.
    #[arg(long, env = "K0SMOTRON_BOOTSTRAP_SCRIPT", default_value = "true", num_args = 0..=1, default_missing_value = "true", require_equals = true, action = ArgAction::Set)]
    pub bootstrap_script: bool,
    /// Let new hosts expand `$(...)` and variables in `args` and `downloadURL`, unless their config sets `shellExpansion`.
    #[arg(long, env = "K0SMOTRON_BOOTSTRAP_SHELL_EXPANSION", default_value = "false", num_args = 0..=1, default_missing_value = "true", require_equals = true, action = ArgAction::Set)]
    pub bootstrap_shell_expansion: bool,
    /// Maximum number of hosts that are provisioned or cleaned up over SSH at the same time.
    #[arg(long, env = "K0SMOTRON_REMOTE_CONCURRENCY", default_value_t = 50, value_parser = clap::value_parser!(u16).range(1..))]
    pub remote_concurrency: u16,
    /// Image of the Jobs that take and restore snapshots. Default: the image of the manager's own pod.
    #[arg(long, env = "K0SMOTRON_SNAPSHOT_IMAGE", default_value = "")]
    pub snapshot_image: String,
    /// Names of further pull secrets for those Jobs, separated by commas. Each is looked up in the Job's namespace.
    #[arg(long, env = "K0SMOTRON_SNAPSHOT_PULL_SECRETS", value_delimiter = ',')]
    pub snapshot_pull_secrets: Vec<String>,
    /// Maximum number of Snapshots that are taken at the same time. Final Snapshots do not wait.
    #[arg(long, env = "K0SMOTRON_SNAPSHOT_CONCURRENCY", default_value_t = 10, value_parser = clap::value_parser!(u16).range(1..))]
    pub snapshot_concurrency: u16,
    /// The STS for stores with a role.
    #[command(flatten)]
    pub(crate) sts: crate::sts_flags::StsFlags,
    /// The flags of the webhook server.
    #[command(flatten)]
    pub webhook: WebhookFlags,
    /// The flags that the Cluster API operator generates.
    #[command(flatten)]
    pub operator: OperatorFlags,
}

impl Flags {
    /// Concurrent reconciles of a kind.
    pub(crate) fn concurrency_of<K: kube::Resource<DynamicType = ()>>(&self) -> usize {
        self.operator.concurrency(&K::kind(&())).unwrap_or(self.concurrency).into()
    }

    /// Namespace and name of the Lease, as far as they are given.
    pub(crate) fn lease_id(&self) -> (Option<&str>, Option<&str>) {
        let id = self.leader_election_id.as_deref();
        match id.and_then(|id| id.split_once('/')) {
            Some((namespace, name)) => (Some(namespace), Some(name)),
            None => (self.leader_election_namespace.as_deref(), id),
        }
    }

    /// The namespaces; an empty list means all.
    pub fn namespaces(&self) -> Vec<String> {
        self.namespace
            .split(',')
            .map(str::trim)
            .filter(|one| !one.is_empty())
            .map(ToOwned::to_owned)
            .collect()
    }

    /// The value of `--watch-filter`, if it is set.
    pub fn filter(&self) -> Option<String> {
        Some(unquoted(&self.watch_filter).to_owned()).filter(|value| !value.is_empty())
    }

    /// The options of the diagnostics server; `None` if it is disabled.
    pub fn diagnostics(&self) -> anyhow::Result<Option<diagnostics::Options>> {
        let text = if let Some(text) = &self.operator.metrics_bind_addr {
            text
        } else if self.diagnostics_address == DIAGNOSTICS_ADDRESS {
            &self.metrics_bind_address
        } else {
            &self.diagnostics_address
        };
        if text == "0" {
            return Ok(None);
        }
        Ok(Some(diagnostics::Options {
            address: address(text).with_context(|| format!("--diagnostics-address={text}"))?,
            plain: self.insecure_diagnostics || !self.metrics_secure,
            tls: self.tls(),
        }))
    }

    /// The settings of TLS for all servers.
    pub fn tls(&self) -> tls::TlsOptions {
        tls::TlsOptions { min_version: self.tls_min_version, suites: self.tls_cipher_suites.clone() }
    }

    /// The feature gates: those of the environment variable, unless it is empty, else those of the flag.
    pub fn gates(&self, environment: Option<String>) -> String {
        environment.filter(|text| !unquoted(text).is_empty()).unwrap_or_else(|| self.feature_gates.clone())
    }

    /// A warning for each deprecated flag in use.
    pub fn deprecated(&self) -> Vec<&'static str> {
        let uses = [
            (
                self.metrics_bind_address != DIAGNOSTICS_ADDRESS,
                "--metrics-bind-address is deprecated: use --diagnostics-address",
            ),
            (!self.metrics_secure, "--metrics-secure is deprecated: use --insecure-diagnostics"),
            (self.enable_http2, "--enable-http2 is deprecated and has no effect: the servers use HTTP/1.1"),
        ];
        uses.into_iter().filter(|(used, _)| *used).map(|(_, warning)| warning).collect()
    }

    /// Checks the durations of the lease. With others, two managers could lead at the same time.
    pub(crate) fn lease_times(&self) -> anyhow::Result<()> {
        let (duration, deadline) = (self.leader_elect_lease_duration, self.leader_elect_renew_deadline);
        let retry = self.leader_elect_retry_period;
        if duration.subsec_nanos() != 0 {
            bail!("--leader-elect-lease-duration={duration:?}: must be a whole number of seconds");
        }
        if deadline >= duration || retry >= deadline || retry.is_zero() {
            bail!(
                "--leader-elect-lease-duration={duration:?} must be longer than --leader-elect-renew-deadline=\
                 {deadline:?}, which must be longer than --leader-elect-retry-period={retry:?}"
            );
        }
        Ok(())
    }

    /// The log filter. `--zap-log-level` overrides `--v`, which overrides `--log-level`.
    pub(crate) fn log_filter(&self) -> String {
        match self.zap_log_level.as_str() {
            "" => self.operator.v.map_or_else(|| self.log_level.clone(), crate::log::of_verbosity),
            "debug" => "debug".into(),
            "info" => "info".into(),
            "error" | "panic" => "error".into(),
            number => match number.parse::<i64>() {
                Ok(level) => crate::log::of_number(level),
                Err(_) => "info".into(),
            },
        }
    }

    /// The format of log lines. `--zap-encoder` overrides `--log-format`.
    pub(crate) fn log_format(&self) -> LogFormat {
        match self.zap_encoder.as_str() {
            "console" => LogFormat::Text,
            "json" => LogFormat::Json,
            _ => self.log_format,
        }
    }
}

/// The default of `--diagnostics-address`. With it, the deprecated flag counts.
const DIAGNOSTICS_ADDRESS: &str = ":8443";

/// Parses `:8081`, `localhost:8081`, `1.2.3.4:8081` or `[::1]:8081`. Without a host the server listens on all addresses.
pub(crate) fn address(text: &str) -> anyhow::Result<SocketAddr> {
    if let Some(port) = text.strip_prefix(':') {
        let port = port.parse().with_context(|| format!("port {port:?} must be a number from 0 to 65535"))?;
        return Ok(SocketAddr::from((Ipv4Addr::UNSPECIFIED, port)));
    }
    text.replacen("localhost:", "127.0.0.1:", 1)
        .parse()
        .with_context(|| format!("address {text:?} must have the form [HOST]:PORT"))
}

/// Parses the name of an image without tag and digest, or an empty text.
fn repository(text: &str) -> anyhow::Result<String> {
    let name = unquoted(text);
    if api::Image::of(name).name != name {
        bail!("remove the tag or digest, because the tag follows from the version of each cluster");
    }
    let (host, path) = name.split_once('/').unwrap_or(("host", name));
    let consists_of = |part: &str, others: &str| {
        !part.is_empty() && part.chars().all(|it| it.is_ascii_alphanumeric() || others.contains(it))
    };
    let is_path = path.split('/').all(|part| consists_of(part, "._-")) && path == path.to_lowercase();
    if name.is_empty() || (consists_of(host, "._-:[]") && is_path) {
        return Ok(name.to_owned());
    }
    bail!("must be an image repository in lower case, such as registry.example.com/k0s-unpacked")
}

/// Parses a duration as Go writes it: `15s`, `1m30s`, `250ms`.
pub(crate) fn go_duration(text: &str) -> anyhow::Result<Duration> {
    // The clock can add that much to any time.
    let parsed = k0s::parse_duration(text).and_then(|it| it.min(k0s::LONGEST_DURATION).try_into().ok());
    parsed.with_context(|| {
        format!("invalid duration {text:?}; use for example 15s or 1m30s, from 0 to 2562047h")
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(args: &[&str]) -> Result<Flags, clap::Error> {
        CommandLine::try_parse_from([&["manager"], args].concat()).map(|line| line.flags)
    }

    #[test]
    fn p_10_the_arguments_in_bundles_of_the_go_implementation_are_accepted() {
        let flags = parse(&[
            "--health-probe-bind-address=:8081",
            "--diagnostics-address=:8080",
            "--leader-elect",
            "--enable-controller=bootstrap",
            "--feature-gates=",
            "--insecure-diagnostics=true",
        ])
        .unwrap();
        assert!(flags.leader_elect);
        assert_eq!(flags.enable_controller, Mode::Bootstrap);
        let diagnostics = flags.diagnostics().unwrap().unwrap();
        assert_eq!((diagnostics.address, diagnostics.plain), ("0.0.0.0:8080".parse().unwrap(), true));
        assert!(flags.deprecated().is_empty());
    }

    #[test]
    fn p_10_deprecated_flags_count_if_the_new_ones_are_absent() {
        let flags = parse(&[
            "--metrics-bind-address=127.0.0.1:8080",
            "--metrics-secure=false",
            "--zap-devel=false",
            "--enable-http2",
        ])
        .unwrap();
        let diagnostics = flags.diagnostics().unwrap().unwrap();
        assert_eq!((diagnostics.address, diagnostics.plain), ("127.0.0.1:8080".parse().unwrap(), true));
        assert_eq!(flags.deprecated().len(), 3, "one warning for each");
        assert!(parse(&["--diagnostics-address", "0"]).unwrap().diagnostics().unwrap().is_none());
    }

    #[test]
    fn p_10_an_unknown_flag_or_mode_exits_with_2_and_names_it() {
        for args in [["--no-such-flag"], ["--enable-controller=nonsense"]] {
            let error = parse(&args).unwrap_err();
            assert_eq!(error.exit_code(), 2);
            assert!(error.to_string().contains(args[0].split('=').next_back().unwrap()), "{error}");
        }
    }

    #[test]
    fn h_95_the_unpacked_image_is_a_repository_without_a_tag() {
        let image = |value: &str| parse(&["--unpacked-k0s-image", value]).map(|it| it.unpacked_k0s_image);
        for good in ["", "k0s", "example.com:5000/a/k0s-unpacked", "[::1]:5000/k0s"] {
            assert_eq!(image(good).unwrap(), good);
        }
        assert_eq!(image(r#""""#).unwrap(), "", "the default of clusterctl");
        for (bad, remedy) in [
            ("example.com/k0s:v1.36.3-k0s.0", "remove the tag"),
            ("example.com/k0s@sha256:12", "remove the tag or digest"),
            ("https://example.com/k0s", "such as"),
            ("ghcr.io/Acme/k0s", "lower case"),
            ("example.com/", "such as"),
            ("a b", "such as"),
        ] {
            let error = image(bad).unwrap_err().to_string();
            assert!(error.contains("--unpacked-k0s-image") && error.contains(remedy), "{error}");
        }
    }

    #[test]
    fn p_11_gates_of_the_environment_replace_those_of_the_flag() {
        let flags = parse(&["--feature-gates=CloudInitVars=true"]).unwrap();
        assert_eq!(flags.gates(Some("InPlaceUpdates=true".into())), "InPlaceUpdates=true");
        for nothing in [None, Some(String::new()), Some("\"\"".into())] {
            assert_eq!(flags.gates(nothing), "CloudInitVars=true");
        }
    }

    #[test]
    fn p_7_durations_of_the_lease_that_would_allow_two_leaders_are_refused() {
        assert!(parse(&[]).unwrap().lease_times().is_ok());
        for bad in [
            "--leader-elect-lease-duration=10s",
            "--leader-elect-renew-deadline=2s",
            "--leader-elect-lease-duration=15s500ms",
        ] {
            assert!(parse(&[bad]).unwrap().lease_times().is_err(), "{bad}");
        }
    }

    #[test]
    fn durations_are_parsed_as_in_go() {
        assert_eq!(go_duration("1m30s").unwrap(), Duration::from_secs(90));
        assert_eq!(go_duration("250ms").unwrap(), Duration::from_millis(250));
        for (text, is_valid) in [
            ("0", true),
            ("500us", true),
            ("9999999h", true),
            ("15", false),
            ("-1s", false),
            ("99999999999999999999h", false),
        ] {
            assert_eq!(parse(&[&format!("--sync-period={text}")]).is_ok(), is_valid, "{text}");
        }
    }
}
