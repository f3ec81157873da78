//! The part of the start script that shortens the stop of a k0s that has only just started (H-101).

use k0s::Version;

/// Since this version k0s stops nothing else before autopilot has ended.
const WAITS_FOR_AUTOPILOT: [u32; 3] = [1, 35, 0];

/// If SIGTERM arrives before autopilot has created its ControlNode, it retries with a cancelled context for 51 seconds.
/// These lines then stop the API server and kine in k0s's order, with five seconds for each, and end k0s with a second
/// SIGTERM. Clients cannot forge the message, because k0s quotes the output of its components and logs it as `info`.
const LINES: &str = r#"    if grep -q '^time="[^"]*" level=error msg="unable to get controlnode .*context canceled" component=setup'; then
      {
        for file in /run/k0s/kube-apiserver.pid /run/k0s/kine.pid; do
          [ -e $file ] && read -r pid < $file && kill "$pid" || continue
          for _ in `seq 50`; do [ -e $file ] && sleep 0.1 || break; done
        done
        kill "$self"
      } &
    fi
"#;

/// The lines read the log of k0s from standard input, and expect its process ID in `$self`.
pub fn lines(version: &Version) -> &'static str {
    if version.numbers() >= WAITS_FOR_AUTOPILOT { LINES } else { "" }
}

#[cfg(test)]
mod tests {
    use std::process::Command;

    use super::*;

    const STUCK: &str = r#"time="2026-01-01 12:00:00" level=error msg="unable to get controlnode 'kmc-a-0': client rate limiter Wait returned an error: context canceled" component=setup"#;

    /// Who gets a signal after this line of the log, in their order.
    fn stopped(minor: u32, running: &str, log: &str) -> String {
        let lines = lines(&Version::new(1, minor, 1, Some(0))).replace("/run/k0s/", "");
        let script = format!(
            "cd \"`mktemp -d`\"; self=k0s; kill() {{ printf '%s ' $1; rm -f $1.pid; }}\n\
             for name in {running}; do echo $name > $name.pid; done\n\
             printf '%s\\n' \"$0\" > log; exec < log\n{lines}wait; rm -f log *.pid; rmdir \"$PWD\""
        );
        let output = Command::new("/bin/sh").args(["-ec", &script, log]).output().unwrap();
        assert!(output.status.success() && output.stderr.is_empty(), "{output:?}");
        String::from_utf8(output.stdout).unwrap()
    }

    #[test]
    fn h_101_a_stuck_k0s_ends_after_its_api_server_and_its_database() {
        assert_eq!(stopped(36, "kine kube-apiserver", STUCK), "kube-apiserver kine k0s ");
        assert_eq!(stopped(35, "kube-apiserver", STUCK), "kube-apiserver k0s ");
    }

    #[test]
    fn h_101_any_other_k0s_is_left_alone() {
        let quoted =
            format!("time=\"2026-01-01 12:00:00\" level=info msg={STUCK:?} component=kube-apiserver");
        for (minor, log) in
            [(34, STUCK), (36, &quoted), (36, &STUCK.replace("canceled", "deadline exceeded"))]
        {
            assert_eq!(stopped(minor, "kube-apiserver", log), "", "{log}");
        }
    }
}
