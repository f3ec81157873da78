//! Probes of control plane pods, which ask `/readyz` of the API server (H-19).

use serde_json::{Value, json};

use crate::desired::Desired;

/// Seconds between two probes, seconds until one has failed, and failures until the pod counts as not ready.
type Timing = (i32, i32, i32);

/// A probe in both forms: an HTTPS request of the kubelet, and a command in the container for versions of k0s whose API
/// server answers `/readyz` only to callers with credentials.
struct Probe {
    https: Timing,
    exec: Timing,
    /// How long the command waits for an answer.
    request_timeout: &'static str,
    /// The part of the command that prints the failure, of which the kubelet makes an event. The answer of the API
    /// server is in `$answer`.
    report: &'static str,
}

/// The kubelet runs one probe at a time, and an API server that starts may accept a request and never answer it. So
/// each request gives up early, and the next one can find that the API server is ready. All failures have the same
/// text, because Kubernetes combines equal events into one.
const STARTUP: Probe = Probe {
    https: (1, 5, 600),
    exec: (1, 5, 600),
    request_timeout: "2s",
    report: "echo 'the API server is not ready yet'",
};
/// The answer lists all checks in one line. The first one that failed is enough for an event.
const READINESS: Probe = Probe {
    https: (10, 5, 3),
    exec: (30, 10, 2),
    request_timeout: "9s",
    report: r#"answer=${answer#*[[]-]}; echo "${answer%%\\n*}""#,
};

pub fn startup(desired: &Desired<'_>, api: u16) -> Value {
    render(desired.probes_anonymously(), api, &STARTUP)
}

pub fn readiness(desired: &Desired<'_>, api: u16) -> Value {
    render(desired.probes_anonymously(), api, &READINESS)
}

fn render(anonymous: bool, api: u16, probe: &Probe) -> Value {
    let (action, body, (period, timeout, failures)) = if anonymous {
        ("httpGet", json!({"path": "/readyz", "port": api, "scheme": "HTTPS"}), probe.https)
    } else {
        ("exec", json!({"command": ["/bin/sh", "-c", script(probe)]}), probe.exec)
    };
    json!({action: body, "periodSeconds": period, "timeoutSeconds": timeout, "failureThreshold": failures})
}

fn script(probe: &Probe) -> String {
    let Probe { request_timeout, report, .. } = probe;
    let kubeconfig = k0s::names::ADMIN_KUBECONFIG;
    format!(
        "answer=$(k0s kubectl --kubeconfig {kubeconfig} --request-timeout={request_timeout} get --raw /readyz 2>&1) && exit\n\
         {report}\nexit 1\n"
    )
}

#[cfg(test)]
mod tests {
    use std::process::{Command, Output};

    use super::*;

    /// Runs the command of a probe with this shell function in place of `k0s`.
    fn run(probe: &Probe, k0s: &str) -> Output {
        let rendered = render(false, 6443, probe);
        let command: Vec<String> = serde_json::from_value(rendered["exec"]["command"].clone()).unwrap();
        let [shell, flag, script] = &command[..] else { panic!("{command:?}") };
        Command::new(shell).arg(flag).arg(format!("k0s() {{ {k0s}; }}\n{script}")).output().unwrap()
    }

    /// As kubectl prints it: the body in quotes, with escaped line breaks.
    const PAGE: &str = r#"printf '%s\n' 'Error from server (InternalError): an error on the server ("[+]ping ok\n[-]etcd failed: reason withheld\n[-]poststarthook/rbac/bootstrap-roles failed: reason withheld\nreadyz check failed") has prevented the request from succeeding' >&2; return 1"#;
    const REFUSED: &str = "echo 'The connection to the server localhost:6443 was refused' >&2; return 1";

    #[test]
    fn failures_of_a_starting_api_server_make_one_short_event() {
        for answer in [PAGE, REFUSED] {
            let out = run(&STARTUP, answer);
            assert_eq!(out.status.code(), Some(1));
            assert_eq!(String::from_utf8_lossy(&out.stdout), "the API server is not ready yet\n");
            assert!(out.stderr.is_empty());
        }
    }

    #[test]
    fn the_event_of_a_failing_api_server_names_its_first_failed_check() {
        let printed = |answer| String::from_utf8(run(&READINESS, answer).stdout).unwrap();
        assert_eq!(printed(PAGE), "etcd failed: reason withheld\n");
        assert_eq!(printed(REFUSED), "The connection to the server localhost:6443 was refused\n");
        assert_eq!(run(&READINESS, PAGE).status.code(), Some(1));
    }

    #[test]
    fn a_ready_api_server_passes_both_probes() {
        for probe in [&STARTUP, &READINESS] {
            let out = run(probe, "echo ok");
            assert!(out.status.success() && out.stdout.is_empty());
        }
    }
}
