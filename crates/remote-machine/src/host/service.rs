//! The last error of the k0s service on a host (R-37). Nothing is written there.

use super::access::Access;
use super::redact;
use super::script::{SERVICE, Script};
use super::shell::{SHORT, Shell};
use crate::failure::Failure;
use crate::owner::Owner;
use crate::ssh::Connection;

/// Why k0s fails, without `secrets`; `None` if it does not, or if the host belongs to somebody else by now.
pub async fn service_failure(
    access: &Access,
    owner: &Owner,
    working_dir: &str,
    secrets: &[&str],
) -> Result<Option<String>, Failure> {
    let connection = Connection::open(&access.target, &access.trust, &access.key).await?;
    let shell = Shell::open(&connection, access.privileged).await?;
    let output = shell.run(&Script::new(&[("W", working_dir)], SERVICE), &[], SHORT).await?;
    connection.close().await;
    Ok(message(&output.out, owner, secrets))
}

pub(super) fn message(output: &str, owner: &Owner, secrets: &[&str]) -> Option<String> {
    let value = |name: &str| output.lines().find_map(|line| line.strip_prefix(name));
    if value("owner ").is_some_and(|mark| !owner.is(mark)) {
        return None;
    }
    let state = if value("state ")? == "stopped" { "is not running" } else { "fails" };
    let log = redact(value("log ")?, &[]);
    let error = whole(value("error ")?, output.lines().filter_map(|line| line.strip_prefix("more ")));
    Some(match redact(&without_broken_url(&without_time(&error)), secrets).as_str() {
        "" => format!("k0s {state}; see `{log}` on the host"),
        error => format!("k0s {state}: {error}; see `{log}` on the host"),
    })
}

/// klog puts an error of several lines below `err=<`, each after a tab, and k0s logs them one by one, between those of
/// other components.
fn whole<'a>(first: &str, further: impl Iterator<Item = &'a str>) -> String {
    let Some((text, fields)) = first.split_once("err=<\"") else { return first.to_owned() };
    let own = further.filter_map(|line| line.strip_suffix(fields));
    let error: Vec<_> = own.map_while(|line| line.split_once(" msg=\"\\t")?.1.strip_suffix('"')).collect();
    format!("{text}err={}\"{fields}", error.join("; "))
}

/// A data source with `#` or `/` in its password is no URL, and the complaint of the parser quotes that password.
fn without_broken_url(line: &str) -> String {
    match line.split_once("://") {
        Some((before, _)) if before.contains("parse \"") => format!("{before}://[redacted]"),
        _ => line.to_owned(),
    }
}

/// A line of the log without time and process id, so that the same failure has the same message.
fn without_time(line: &str) -> String {
    let Some((_, rest)) = line.strip_prefix("time=").and_then(|rest| rest.split_once(" msg=\"")) else {
        return line.trim_start_matches("Error: ").to_owned();
    };
    let end = rest.match_indices('"').map(|(at, _)| at).find(|at| !rest[..*at].ends_with('\\'));
    let (text, fields) = rest.split_at(end.unwrap_or(rest.len()));
    let text = text.replace("\\\"", "\"");
    let text = text.split_once("\"command failed\" err=").map_or(text.as_str(), |(_, cause)| cause);
    let field = |name: &str| fields.split_whitespace().find_map(|field| field.strip_prefix(name));
    match (field("component="), field("pre-flight-check=")) {
        (Some(component), _) => format!("{component}: {text}"),
        (_, Some(check)) => format!("pre-flight check {check}: {text}"),
        _ => text.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn r37_the_message_has_no_time_no_secret_and_nothing_of_another_owner() {
        let owner = Owner::new("ns", "m", "u", None);
        let of = |mark: &str, error: &str| {
            message(&format!("owner {mark}\nstate running\nlog L\nerror {error}\n"), &owner, &["hunter2"])
        };
        let kubelet = r#"time="2026-01-01 00:00:00" level=info msg="E0101 00:00:00.1 77 run.go:72] \"command failed\" err=\"no hunter2\"" component=kubelet stream=stderr"#;
        assert_eq!(
            of("ns/m/u", kubelet).unwrap(),
            "k0s fails: kubelet: \"no [redacted]\"; see `L` on the host"
        );
        let check =
            r#"time="1" level=error msg="Rejected: no" pre-flight-check=os/cgroups property="version 1""#;
        assert!(of("ns/m/u", check).unwrap().contains("pre-flight check os/cgroups: Rejected: no;"));
        let kine = r#"time="1" level=fatal msg="parse \"postgres://u:s3cr/t@db\": invalid port \":s3cr\"""#;
        assert!(!of("ns/m/u", kine).unwrap().contains("s3cr"));
        assert_eq!(of("ns/other/x", kubelet), None);
        assert_eq!(message("owner ns/m/u\n", &owner, &[]), None);
    }

    /// What the script's filter makes of a log.
    fn from_log(log: &str) -> String {
        let filter = &SERVICE[SERVICE.find("last_error() {").unwrap()..SERVICE.find("\nfor s in").unwrap()];
        let script =
            format!("{filter}\nprintf 'state running\\nlog L\\nerror '; printf '%s\\n' \"$1\" | last_error");
        let output = std::process::Command::new("sh").args(["-c", &script, "sh", log]).output().unwrap();
        message(&String::from_utf8(output.stdout).unwrap(), &Owner::new("ns", "m", "u", None), &["hunter2"])
            .unwrap()
    }

    #[test]
    fn r37_a_waived_pre_flight_check_is_no_error_and_hides_none() {
        let check =
            |level| format!(r#"time="2" level={level} msg="Rejected: no" pre-flight-check=os/cgroups"#);
        let crash = r#"time="1" level=fatal msg="the cause""#;
        assert_eq!(from_log(&check("warning")), "k0s fails; see `L` on the host");
        assert!(from_log(&format!("{crash}\n{}", check("warning"))).contains("the cause"));
        assert!(
            from_log(&format!("{}\nError: pre-flight checks failed", check("error"))).contains("os/cgroups")
        );
    }

    #[test]
    fn r37_an_error_of_the_scheduler_or_of_konnectivity_explains_no_unhealthy_machine() {
        let line = r#"time="1" level=info msg="Error: unknown flag" component=kube-scheduler stream=stderr"#;
        assert!(!from_log(line).contains("unknown flag"));
        assert!(!from_log(&line.replace("kube-scheduler", "konnectivity")).contains("unknown flag"));
        assert!(from_log(&line.replace("kube-scheduler", "kube-apiserver")).contains("unknown flag"));
    }

    #[test]
    fn r37_an_error_of_several_lines_is_reported_whole() {
        let log = r#"time="1" level=info msg="E1 7 run.go:72] \"command failed\" err=<" component=kubelet stream=stderr
time="1" level=info msg="\tunknown labels: [hunter2]" component=kubelet stream=stderr
time="1" level=info msg="\tnoise" component=containerd stream=stderr
time="1" level=info msg="\t--node-labels must be \"allowed\"" component=kubelet stream=stderr
time="1" level=info msg=" >" component=kubelet stream=stderr
time="2" level=info msg="\tlater" component=kubelet stream=stderr"#;
        assert_eq!(
            from_log(log),
            "k0s fails: kubelet: unknown labels: [[redacted]]; --node-labels must be \"allowed\"; see `L` on the host"
        );
    }
}
