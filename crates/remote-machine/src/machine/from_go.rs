//! The clean-up of a host that the Go implementation has bootstrapped (T-26).

use bootstrap_data::windows;

use super::RemoteMachines;
use super::observe::Observed;
use crate::host::CleanUp;
use crate::names::CLEAN_UP;

/// Go recorded nothing, so the bootstrap data tells where the join token and the configuration are. Cluster API deletes
/// that data only after the RemoteMachine.
pub(super) async fn with_files(
    controller: &RemoteMachines,
    observed: &Observed,
    mut job: CleanUp,
) -> anyhow::Result<CleanUp> {
    if observed.annotation(CLEAN_UP).is_none() && job.facts.role.is_some() {
        let payload = controller.payload(observed).await?.and_then(Result::ok);
        if let Some(payload) = payload.as_ref().filter(|it| it.facts.windows) {
            let script = payload.files.iter().find(|it| it.path.eq_ignore_ascii_case(windows::SCRIPT));
            job.facts.k0s = script.and_then(|it| windows_program(it.content.expose_str()?));
            job.facts.windows = job.facts.k0s.is_some();
        }
        job.facts.files = takeover::hosts::files_to_remove(payload.map(|it| it.facts.files));
    }
    Ok(job)
}

/// The path of k0s.exe, if the install script leaves no doubt about how to reset it. Otherwise the clean-up fails until
/// the user records the facts, which is better than removing the service and leaving its data.
fn windows_program(script: &str) -> Option<String> {
    let texts = script.split(['"', '\'']).filter(|it| !it.contains(['\n', '$'])).map(windows::path);
    let mut paths = texts.filter(|it| windows::has_drive(it) && it.rsplit('\\').next() == Some("k0s.exe"));
    let first = paths.next()?;
    let has_options = crate::facts::RESET_OPTIONS.iter().any(|it| script.contains(*it));
    (!has_options && paths.all(|it| it == first)).then_some(first)
}

#[test]
fn t26_a_windows_host_is_reset_only_if_its_script_tells_how() {
    for (script, program) in [
        (
            r#"get "https://a.test/k0s.exe" "C:\k0s/k0s.exe"; & 'C:\k0s\k0s.exe' start"#,
            Some(r"C:\k0s\k0s.exe"),
        ),
        (r"& 'C:\k0s\k0s.exe' install worker --data-dir D:\k0s", None),
        (r"copy 'D:\k0s.exe' 'C:\k0s.exe'", None),
        ("k0s.exe start", None),
    ] {
        assert_eq!(windows_program(script).as_deref(), program);
    }
}
