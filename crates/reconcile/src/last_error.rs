//! The cause of a crash in the end of a log (H-79).

use serde_json::Value;

/// The last error of a component and the one with which the process has ended, or else the last line.
pub fn last_error(log: &str) -> Option<String> {
    let lines: Vec<_> = log.lines().filter(|line| !line.trim().is_empty()).collect();
    let is_fatal =
        |line: &&str| ["Error: ", "panic: ", "flag provided "].iter().any(|it| line.starts_with(it));
    let end = lines.iter().rposition(is_fatal).or(lines.len().checked_sub(1))?;
    let is_of_component =
        |line: &&str| ["msg=\"Error: ", "level=fatal", "command failed"].iter().any(|it| line.contains(it));
    let chosen = lines[..end].iter().rposition(is_of_component).into_iter().chain([end]);
    let shown: Vec<_> = chosen.map(|at| crate::redact(&without_login(&entry(&lines[at..])), &[])).collect();
    // k0s logs so much while it stops that the API server's own error is rarely among the lines that the kubelet keeps.
    let remedy = lines[end].contains("APIServer health-check timed out").then_some(
        "; check the database, api.extraArgs and api.rawArgs, and the lines of kube-apiserver in the pod's log",
    );
    Some(shown.join("; ") + remedy.unwrap_or_default())
}

/// The message of the first line. klog puts an error of several lines below `err=<`, each after a tab, and k0s logs them
/// one by one, between those of other components.
fn entry(lines: &[&str]) -> String {
    let Some((first, further)) = lines.split_first() else { return String::new() };
    let (text, fields) = first.split_once("err=<\"").unwrap_or_default();
    let further = further.iter().filter(|_| !text.is_empty()).filter_map(|line| line.strip_suffix(fields));
    let error = further.map_while(|line| line.split_once(" msg=\"\\t")?.1.strip_suffix('"'));
    match error.collect::<Vec<_>>().join("; ") {
        error if error.is_empty() => message(first),
        error => message(&format!("{text}err={error}\"{fields}")),
    }
}

/// A line without its time, which would change the condition at every attempt.
fn message(line: &str) -> String {
    if let Ok(entry @ Value::Object(_)) = serde_json::from_str(line) {
        return ["msg", "error"].iter().filter_map(|key| entry[key].as_str()).collect::<Vec<_>>().join(": ");
    }
    line.rsplit_once(" msg=").map_or(line, |(_, message)| message).replace('\\', "")
}

/// A data source often fails because of special characters in its password, so it cannot be read as a URL. The
/// complaint of a URL parser quotes a part of the password again.
fn without_login(line: &str) -> String {
    let Some((before, after)) = line.rsplit_once('@') else {
        // Go quotes a URL only up to its first `#`, which may be in the password.
        return match line.split_once("://") {
            Some((before, _)) if before.contains("parse \"") => format!("{before}://[redacted]"),
            _ => line.to_owned(),
        };
    };
    let start = before.find("://").map(|at| at + 3).or_else(|| Some(before.rfind(' ')? + 1)).unwrap_or(0);
    let after = if before.contains("parse") { after.split(' ').next().unwrap_or_default() } else { after };
    format!("{}[redacted]@{after}", &before[..start])
}

#[test]
fn h_79_a_password_is_hidden_in_a_url_that_is_cut_off() {
    let log = r#"Error: parse "postgres://u:hunter": invalid port ":hunter" after host"#;
    assert_eq!(last_error(log).as_deref(), Some("Error: parse \"postgres://[redacted]"));
}

#[test]
fn h_79_an_error_of_several_lines_is_shown_whole() {
    let log = r#"time="1" level=info msg="E1 run.go:72] \"command failed\" err=<" component=kube-apiserver stream=stderr
time="1" level=info msg="\tinvalid flags" component=kube-apiserver stream=stderr
time="1" level=info msg="\tnoise" component=kine stream=stderr
time="1" level=info msg="\t--a needs --b" component=kube-apiserver stream=stderr
time="1" level=info msg=" >" component=kube-apiserver stream=stderr
time="1" level=info msg="\tlater" component=kube-apiserver stream=stderr
Error: it ends"#;
    let shown = last_error(log).unwrap();
    assert!(shown.contains(r#"err=invalid flags; --a needs --b" component=kube-apiserver"#), "{shown}");
}
