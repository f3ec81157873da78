//! The script, with a shell function in place of k0s, and a log that grows while it sleeps.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;

use k0s::{BootstrapToken, Role};

use super::*;
use crate::controller::tests::{joining, spec};

const EXITS: &str = r#"time="1" level=info msg="Error: unknown flag: --typo" component=kube-apiserver stream=stderr
time="1" level=error msg="Failed to wait for process: exit status 1" component=kube-apiserver"#;

/// Like the real one, it parses its flags, prints its version if asked, and only then checks them together.
const ETCD: &str = r#"#!/bin/sh
case $* in
  *--typo*) echo 'flag provided but not defined: -typo'; echo Usage:; exit 2 ;;
  --version*) exit ;;
  *config-file*) echo 'it has started'; exit 2 ;;
  *interval=500*timeout=5000*) ;;
  *interval=500*) echo '{"level":"warn","msg":"failed to verify flags","error":"the timeout is too short"}' ;;
esac
echo '{"level":"fatal","msg":"failed to list data directory","error":"not a directory"}'; exit 1"#;

/// Runs the script for 30 rounds at most, and returns the calls of k0s that change something.
fn calls(k0s: &Value, argument: &str, logged: &str, failing_calls: &str) -> Vec<String> {
    let folder = tempfile::tempdir().unwrap();
    let data = folder.path().to_str().unwrap();
    let k0s = json!({"spec": k0s});
    let args = [format!("--data-dir={data}"), format!("--config={data}/k0s.yaml")];
    let observed = joining(spec(json!({"args": args, "k0s": k0s})));
    let spec = &observed.host.config.spec;
    let parts = Parts::new(spec, observed.host.owner.as_ref().unwrap(), None).unwrap();
    let token = BootstrapToken::new("abcdef", "0123456789abcdef").unwrap();
    let token =
        JoinToken { role: Role::Controller, server: "https://[::1]:9443".into(), ca: Vec::new(), token };
    let mut ours = Ours::default();
    add(&mut ours, &parts, &spec.config, ("lb:6443", &token)).unwrap();

    let script = ours.files[0].content.expose_str().unwrap();
    let script =
        script.replace("/run/", "./").replace("/var/log/", "./").replace("k0s=/usr/local/bin/k0s", "k0s=k0s");
    let host = format!(
        r#"timeout() {{ shift; "$@"; }}
        k0s() {{ echo "$*" >>calls; case "$*" in {failing_calls}) return 1; esac; }}
        sleep() {{ echo >>rounds; printf '%s\n' {} >>k0scontroller.log; [ "$(wc -l <rounds)" -le 30 ]; }}
        mkdir -p k0s; : >k0s/kube-apiserver.pid; : >calls
        {script}
        wait"#,
        quote_posix(logged)
    );
    let etcd = folder.path().join("bin/etcd");
    fs::create_dir(folder.path().join("bin")).unwrap();
    fs::write(&etcd, ETCD).unwrap();
    fs::set_permissions(&etcd, fs::Permissions::from_mode(0o755)).unwrap();
    fs::write(folder.path().join("k0s.yaml"), k0s.to_string().replace("PLACEHOLDER", "1")).unwrap();
    std::process::Command::new("sh").args(["-c", &host, "sh", argument]).current_dir(data).output().unwrap();

    let summary = |call: &str| {
        let Some((_, patch)) = call.split_once(" patch secret bootstrap-token-abcdef -p ") else {
            return call.split(" --data-dir").next().unwrap().to_owned();
        };
        let secret: k8s_openapi::api::core::v1::Secret = serde_json::from_str(patch).unwrap();
        let (texts, log) = (secret.string_data.unwrap(), &secret.data.unwrap()[JOIN_LOG].0);
        assert!(CONTROLLER_USAGES.iter().all(|key| texts[*key] == "false"));
        format!("{} {}", texts[JOIN_WITHDRAWN], reconcile::last_error(str::from_utf8(log).unwrap()).unwrap())
    };
    let all = fs::read_to_string(folder.path().join("calls")).unwrap();
    all.lines().filter(|call| !call.contains(" get ")).map(summary).collect()
}

#[test]
fn i44_a_controller_whose_api_server_exits_reports_that_and_then_removes_its_member() {
    let error = r#""Error: unknown flag: --typo" component=kube-apiserver stream=stderr"#;
    let expected = [&format!("false {error}"), "etcd leave", &format!("true {error}"), "stop"];
    assert_eq!(calls(&json!({}), "", EXITS, "*/readyz"), expected);
}

#[test]
fn i44_a_member_that_could_not_be_removed_keeps_running_and_is_not_reported_as_gone() {
    let calls = calls(&json!({}), "", EXITS, "*/readyz|etcd*");
    assert!(
        calls.len() > 4 && calls.iter().all(|it| it.starts_with("false ") || it == "etcd leave"),
        "{calls:?}"
    );
}

#[test]
fn i44_a_controller_stays_if_it_is_ready_or_slow_or_has_no_token_any_more() {
    for (logged, failing) in [(EXITS, "none"), ("starting", "*/readyz"), (EXITS, "*/readyz|*secret*")] {
        assert_eq!(calls(&json!({}), "", logged, failing), [""; 0], "{logged} {failing}");
    }
}

#[test]
fn i44_a_component_that_hangs_in_several_starts_is_given_up() {
    for component in ["APIServer", "Konnectivity"] {
        let calls = calls(&json!({}), "", &format!("Error: {component} health-check timed out"), "*/readyz");
        assert_eq!(calls[2], "true the API server does not become ready");
    }
}

#[test]
fn i44_flags_that_etcd_refuses_are_reported_before_the_controller_asks_to_join() {
    let (unknown, short) = (Some("flag provided but not defined: -typo"), Some("the timeout is too short"));
    for (etcd, error) in [
        (json!({"extraArgs": {"typo": "it's \"$(1)\""}}), unknown),
        (json!({"rawArgs": ["--typo", "1"]}), unknown),
        (json!({"extraArgs": {"typo": "1", "election-timeout": "PLACEHOLDER"}}), unknown),
        (json!({"extraArgs": {"heartbeat-interval": "500"}}), short),
        (json!({"extraArgs": {"heartbeat-interval": "200"}}), None),
        (json!({"extraArgs": {"heartbeat-interval": "500"}, "rawArgs": ["--election-timeout=5000"]}), None),
        (json!({"extraArgs": {"heartbeat-interval": "500", "typo": "PLACEHOLDER"}}), None),
        (json!({"extraArgs": {"config-file": "/etc/etcd.yaml"}}), None),
    ] {
        let calls = calls(&json!({"storage": {"etcd": etcd}}), "try", "", "none");
        assert_eq!(calls[0], "controller --init-only --ignore-pre-flight-checks");
        assert_eq!(calls[1..], Vec::from_iter(error.map(|it| format!("true etcd: {it}"))), "{etcd}");
    }
}

#[test]
fn i44_a_missing_template_of_keepalived_is_reported_before_the_controller_asks_to_join() {
    let with = |path: &str| {
        let balancer = json!({"enabled": true, "keepalived": {"configTemplateVRRP": path}});
        calls(&json!({"network": {"controlPlaneLoadBalancing": balancer}}), "try", "", "none")
    };
    assert_eq!(with("/nowhere/vrrp.conf")[1..], ["true keepalived: cannot read /nowhere/vrrp.conf"]);
    assert_eq!(with("/bin/sh"), [""; 0]);
}
