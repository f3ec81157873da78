//! The flags that the Cluster API operator generates from `spec.manager` of a provider. It appends them to those of the
//! bundle, so they override ours.

use std::ffi::OsString;
use std::net::SocketAddr;
use std::time::Duration;

use anyhow::Context as _;
use clap::Args;

use crate::flags::{address, go_duration};

/// The kinds that have a controller.
const KINDS: [&str; 10] = [
    "cluster",
    "jointokenrequest",
    "k0smotroncontrolplane",
    "k0scontrolplane",
    "k0scontrollerconfig",
    "k0sworkerconfig",
    "machine",
    "remotemachine",
    "pooledremotemachine",
    "remotecluster",
];

/// The flags that the manager has for the operator.
#[derive(Clone, Debug, Args)]
pub struct OperatorFlags {
    /// Verbosity of the log: above 2 means debug, 7 and above trace. Overrides --log-level.
    #[arg(short, long)]
    pub v: Option<i64>,
    /// Reconcile every object about this often, even if nothing changes. Default: never.
    #[arg(long, value_parser = go_duration)]
    pub sync_period: Option<Duration>,
    /// A second address of /healthz and /readyz. With the same port it replaces --health-probe-bind-address.
    #[arg(long, value_parser = address)]
    pub health_addr: Option<SocketAddr>,
    /// Overrides --diagnostics-address.
    #[arg(long)]
    pub metrics_bind_addr: Option<String>,
    /// Overrides --concurrency.
    #[arg(long, value_parser = clap::value_parser!(u16).range(1..))]
    max_concurrent_reconciles: Option<u16>,
    /// Concurrency for one kind; can be repeated, and also be written as --KIND-concurrency=N.
    #[arg(long, value_name = "KIND=N", value_parser = of_kind)]
    concurrency_of: Vec<(String, u16)>,
    /// Accepted, but without effect.
    #[arg(long, hide = true)]
    profiler_address: Option<String>,
}

impl OperatorFlags {
    pub(crate) fn concurrency(&self, kind: &str) -> Option<u16> {
        let own = self.concurrency_of.iter().rfind(|(name, _)| name.eq_ignore_ascii_case(kind));
        own.map(|(_, number)| *number).or(self.max_concurrent_reconciles)
    }

    /// A warning for each flag without effect.
    pub(crate) fn warnings(&self) -> impl Iterator<Item = String> {
        let unknown = self.concurrency_of.iter().filter(|(kind, _)| !KINDS.contains(&kind.as_str()));
        unknown
            .map(|(kind, _)| {
                format!("--{kind}-concurrency has no effect; the kinds are {}", KINDS.join(", "))
            })
            .chain(self.profiler_address.as_ref().map(|_| "--profiler-address has no effect".to_owned()))
    }
}

/// The kind may be followed by its group.
fn of_kind(text: &str) -> anyhow::Result<(String, u16)> {
    let (kind, number) = text.split_once('=').context("must have the form KIND=N")?;
    let number =
        number.parse::<u16>().ok().filter(|number| *number > 0).context("N must be from 1 to 65535")?;
    Ok((kind.split('.').next().unwrap_or(kind).to_lowercase(), number))
}

/// Rewrites `--KIND-concurrency=N`, because the parser knows only flags with fixed names.
pub fn with_fixed_name(argument: OsString) -> OsString {
    let rewritten = argument.to_str().and_then(|text| {
        let (name, number) = text.strip_prefix("--")?.split_once('=')?;
        let kind = name.strip_suffix("-concurrency").filter(|kind| !["remote", "snapshot"].contains(kind))?;
        Some(format!("--concurrency-of={kind}={number}"))
    });
    rewritten.map_or(argument, OsString::from)
}

/// Whether this is a flag of the operator about controllers or metrics, of which the runtime extension has none.
pub(crate) fn is_for_controllers(argument: &str) -> bool {
    const OTHERS: [&str; 7] = [
        "max-concurrent-reconciles",
        "sync-period",
        "namespace",
        "feature-gates",
        "metrics-bind-addr",
        "diagnostics-address",
        "insecure-diagnostics",
    ];
    argument.strip_prefix("--").and_then(|flag| flag.split_once('=')).is_some_and(|(name, _)| {
        name.starts_with("leader-elect") || name.ends_with("-concurrency") || OTHERS.contains(&name)
    })
}

/// The operator leaves the port of the pod's probes as it is, so that port must go on answering.
pub(crate) fn health_addresses(
    ours: SocketAddr,
    theirs: Option<SocketAddr>,
) -> impl Iterator<Item = SocketAddr> {
    theirs.is_none_or(|theirs| theirs.port() != ours.port()).then_some(ours).into_iter().chain(theirs)
}

#[cfg(test)]
mod tests {
    use clap::Parser as _;

    use super::*;
    use crate::flags::{CommandLine, Flags};

    /// Every flag that the operator can generate.
    const GENERATED: &str = "--k0scontrolplane.controlplane.cluster.x-k8s.io-concurrency=2 --awscluster-concurrency=3 \
        --max-concurrent-reconciles=9 --namespace=a --health-addr=:9440 --metrics-bind-addr=localhost:8082 \
        --diagnostics-address=:8080 --webhook-host=127.0.0.1 --webhook-cert-dir=/certs --profiler-address=localhost:6060 \
        --leader-elect=false --leader-election-id=leases/mine --leader-elect-lease-duration=30s \
        --leader-elect-renew-deadline=20s --leader-elect-retry-period=5s --insecure-diagnostics=true --webhook-port=9443 \
        --sync-period=600s --v=4 --feature-gates=CloudInitVars=true";

    fn parse(text: &str) -> Result<Flags, clap::Error> {
        let all = ["manager"].into_iter().chain(text.split(' ')).map(|one| with_fixed_name(one.into()));
        CommandLine::try_parse_from(all).map(|line| line.flags)
    }

    #[test]
    fn generated_flags_override_those_of_the_bundle() {
        let flags = parse(&format!("--leader-elect --remote-concurrency=7 {GENERATED}")).unwrap();
        assert!(!flags.leader_elect);
        assert_eq!(flags.lease_id(), (Some("leases"), Some("mine")));
        assert_eq!(flags.concurrency_of::<api::K0sControlPlane>(), 2);
        assert_eq!((flags.concurrency_of::<api::RemoteMachine>(), flags.remote_concurrency), (9, 7));
        assert_eq!(flags.diagnostics().unwrap().unwrap().address.to_string(), "127.0.0.1:8082");
        assert_eq!(flags.log_filter(), "debug");
        assert_eq!(flags.operator.warnings().count(), 2, "the kind of another provider, and the profiler");
        assert!(parse("--cluster-concurrency=0").is_err());
    }

    #[test]
    fn the_runtime_extension_accepts_them_too() {
        let rest = GENERATED.split(' ').filter(|one| !is_for_controllers(one));
        crate::extension::Flags::try_parse_from(["extension"].into_iter().chain(rest)).unwrap();
    }

    #[test]
    fn the_port_of_the_probes_is_served_exactly_once() {
        let ports = |theirs| -> Vec<_> {
            health_addresses(address(":8081").unwrap(), address(theirs).ok()).map(|it| it.port()).collect()
        };
        assert_eq!((ports(":9440"), ports(":8081")), (vec![8081, 9440], vec![8081]));
    }
}
