//! The alerts, judged by Debian's promtool.

use std::collections::BTreeSet;
use std::process::Command;

use anyhow::Result;
use serde_json::{Value, json};
use testbed::{debian, manual, run};

pub const RULES: &str = "charts/k0smotron/monitoring/alerts.yaml";

// One sample per minute. A fault lasts from minute 11 to minute 101.
const ALWAYS: &str = "1x140";
const DURING: &str = "_x11 1x90 stale";
const FAILURES: &str = "0x10 0+1x90 90x40";
const AWAY: &str = "1x10 stale _x90 1x40";

type Series = (String, &'static str);

/// `metric` is a name, optionally followed by a blank and labels.
fn of(labels: &str, metric: &str, values: &'static str) -> Series {
    let (name, own) = metric.split_once(' ').unwrap_or((metric, ""));
    (format!("{name}{{{labels},{own}}}"), values)
}

fn manager(metric: &str, values: &'static str) -> Series {
    of("job='k0smotron',instance='a'", metric, values)
}

fn cluster(metric: &str, values: &'static str) -> Series {
    of("namespace='n',cluster='c'", &format!("k0smotron_{metric}"), values)
}

fn condition(type_: &str, status: &str, reason: &str) -> Series {
    cluster(&format!("object_condition type='{type_}',status='{status}',reason='{reason}'"), DURING)
}

fn etcd(members: &'static str, healthy: &'static str) -> Vec<Series> {
    vec![cluster("etcd_members", members), cluster("etcd_healthy_members", healthy)]
}

/// The only alert that must fire, if any, beside a healthy manager.
fn cases() -> Vec<(&'static str, Vec<Series>)> {
    let second = |metric, values| of("job='other',instance='b'", metric, values);
    let down = || condition("Available", "False", "NoReadyReplicas");
    let reported_by = |labels, values| of(labels, "k0smotron_pool_hosts pool='p',state='NotClean'", values);
    let (errors, all) = ("controller_runtime_reconcile_errors_total", "controller_runtime_reconcile_total");
    let (lease, ours) = ("leader_election_master_status name='b'", "k0smotron_build_info");
    let expiring = cluster("certificate_expiry_timestamp_seconds", "9e7x10 1e6x90 9e7x40");
    let overdue = cluster("backup_due_timestamp_seconds", "600x101 9e7x40");
    let doomed = || condition("Resilient", "False", "VolumesDeleted");
    let unrenewed = || condition("CertificatesRenewed", "False", "RestartNeeded");
    let paused = |values| cluster("object_condition type='Paused',status='True',reason='Paused'", values);
    let asleep = cluster("object_condition type='Available',status='False',reason='Hibernated'", ALWAYS);
    vec![
        ("NoLeader", vec![second(ours, ALWAYS), second(lease, "1x10 0x90 1x40")]),
        ("NoLeader", vec![second(ours, AWAY), second(lease, AWAY)]),
        ("", vec![second(ours, ALWAYS), second("leader_election_master_status name='a'", "0x140")]),
        ("", vec![second(lease, "0x140"), second(errors, FAILURES), second(all, FAILURES)]),
        ("ReconcileErrors", vec![manager(errors, FAILURES), manager(all, "0+5x140")]),
        ("", vec![manager(errors, FAILURES), manager(all, "0+50x140")]),
        ("WebhookFailing", vec![manager("controller_runtime_webhook_requests_total code='500'", FAILURES)]),
        ("WebhookFailing", vec![manager("k0smotron_conversion_works", "1x10 0x90 1x40")]),
        (
            "WebhookFailing",
            vec![manager("k0smotron_webhook_certificate_expiry_timestamp_seconds", "600x101 9e7x40")],
        ),
        ("ControlPlaneUnavailable", vec![down()]),
        ("", vec![down(), condition("Deleting", "True", "Deleting")]),
        ("", [vec![asleep, expiring.clone(), overdue.clone()], etcd("3x140", "0x140")].concat()),
        ("RolloutStuck", vec![down(), condition("Initialized", "False", "NotInitialized")]),
        ("RolloutStuck", vec![condition("RollingOut", "True", "RollingOut")]),
        ("RolloutStuck", vec![condition("ControlPlaneUpToDate", "False", "RolloutStalled")]),
        ("", vec![condition("ControlPlaneUpToDate", "False", "OutsideWindow")]),
        (
            "ComponentUnhealthy",
            vec![condition("ControlPlaneComponentsHealthy", "False", "SchedulerUnhealthy")],
        ),
        ("", vec![condition("ControlPlaneComponentsHealthy", "Unknown", "InspectionFailed")]),
        ("ConfigWithoutEffect", vec![condition("K0sConfigSynced", "False", "ConfigRolledBack")]),
        ("EndpointLost", vec![condition("EndpointReachable", "False", "EndpointLost")]),
        ("", vec![condition("EndpointReachable", "False", "EndpointUnreachable")]),
        ("EtcdQuorumAtRisk", etcd("3x140", "3x10 2x90 3x40")),
        ("", etcd("5x140", "4x140")),
        ("", etcd("2x140", "2x140")),
        ("", etcd(ALWAYS, ALWAYS)),
        ("VolumesDeleted", vec![doomed()]),
        ("VolumesDeleted", vec![doomed(), paused("_x61 1x40 stale")]),
        ("", vec![doomed(), condition("Deleting", "True", "Deleting")]),
        ("NotResilient", vec![condition("Resilient", "False", "NodeAddress")]),
        ("NotResilient", vec![condition("Resilient", "False", "QuorumInOnePlace")]),
        ("PausedTooLong", vec![paused(DURING), down(), condition("Resilient", "False", "NodeAddress")]),
        ("", vec![paused(DURING), condition("Available", "False", "Hibernated")]),
        (
            "DatabaseAlmostFull",
            vec![
                cluster("database_size_bytes", "69x10 71x90 5x40"),
                cluster("database_limit_bytes", "100x140"),
            ],
        ),
        ("CertificatesNotRenewed", vec![unrenewed()]),
        ("", vec![unrenewed(), condition("Deleting", "True", "Deleting")]),
        ("UnknownFeature", vec![condition("Paused", "True", "UnknownFeature"), down()]),
        ("UnknownFeature", vec![condition("Paused", "True", "FeaturePruned")]),
        (
            "UnknownFeature",
            vec![manager("k0smotron_waiting_objects reason='HeldByFeature'", "0x10 1x90 0x40")],
        ),
        ("CertificateExpiring", vec![expiring]),
        ("BackupStale", vec![overdue]),
        (
            "HostDirty",
            vec![
                reported_by("instance='a'", "_x11 1x45 stale"),
                reported_by("instance='b'", "_x57 1x44 stale"),
            ],
        ),
    ]
}

fn test(alert: &str, series: &[Series]) -> Value {
    let firing = |time, alert: &str| {
        let sample = json!({"labels": format!("{{alertname='K0smotron{alert}'}}"), "value": 1});
        let samples = if alert.is_empty() { vec![] } else { vec![sample] };
        json!({"expr": "count by (alertname) (ALERTS{alertstate='firing'})", "eval_time": time, "exp_samples": samples})
    };
    let input: Vec<_> =
        series.iter().map(|(name, values)| json!({"series": name, "values": values})).collect();
    json!({
        "name": format!("{series:?}"), "interval": "1m", "input_series": input,
        "promql_expr_test": [firing("13m", ""), firing("100m", alert), firing("130m", "")],
    })
}

#[test]
#[ignore = "slow; run sudo hack/test long"]
fn long_run_p_28_each_alert_fires_and_ends() -> Result<()> {
    let leader = |values| {
        vec![
            manager("k0smotron_build_info", values),
            manager("leader_election_master_status name='a'", values),
        ]
    };
    let mut tests = vec![test("NoLeader", &leader(AWAY)), test("NoLeader", &leader(AWAY)[..1])];
    tests.extend(cases().into_iter().map(|(alert, series)| test(alert, &[leader(ALWAYS), series].concat())));
    let file = tempfile::NamedTempFile::new()?;
    std::fs::write(&file, json!({"rule_files": [manual::file(RULES)], "tests": tests}).to_string())?;
    let promtool = debian::unpacked("prometheus", "usr/bin/promtool")?;
    let said = run::output(Command::new(promtool).args(["test", "rules"]).arg(file.path()))?;
    assert!(said.contains("SUCCESS"), "{said}");
    Ok(())
}

#[test]
fn each_alert_has_a_test_and_a_runbook_section() -> Result<()> {
    let named = |file, before| -> Result<BTreeSet<_>> {
        let text = std::fs::read_to_string(manual::file(file))?;
        Ok(text.lines().filter_map(|line| line.strip_prefix(before)).map(str::to_owned).collect())
    };
    let alerts = named(RULES, "  - alert: K0smotron")?;
    assert_eq!(alerts, named("docs/recover/alerts.md", "## K0smotron")?);
    assert_eq!(alerts, cases().iter().map(|it| it.0.to_owned()).filter(|it| !it.is_empty()).collect());
    Ok(())
}
