//! The part of the start script that saves memory, and time at the start (H-144 to H-146).

use super::storage;
use crate::desired::Desired;

/// Most of an idle control plane is the Go heap of the API server. Lower values than this one save more, but cost still more
/// CPU under load. k0s gives a variable with the name of a component to that component alone: kine and
/// konnectivity keep Go's default, because their small heaps would be collected all the time while data passes through.
/// The Kubernetes components cannot get values of their own, because shells drop variables with a hyphen in their name,
/// and `k0s` in the image with shared binaries is a shell script.
///
/// With 80 Nodes and 1,800 Pods, k0s 1.36.3 and etcd had 765 MiB of anonymous memory at 100, 621 MiB at 60
/// and 580 MiB at 50. Creating those objects took 8% more CPU at 60, and 12% more at 50. These figures are
/// from a single run, and vary by a tenth.
const COLLECTOR: &str = r#"if [ -z "${GOGC:-}${GOMEMLIMIT:-}" ]; then
  export GOGC=60 KINE_GOGC="${KINE_GOGC:-100}" KONNECTIVITY_GOGC="${KONNECTIVITY_GOGC:-100}"
fi
"#;

/// Longer than most volumes take to be provisioned and attached. Afterwards the API server reports what it cannot reach.
const SECONDS_FOR_ETCD: u32 = 60;

/// The lines, which come just before k0s starts.
pub(crate) fn lines(desired: &Desired<'_>) -> String {
    if !desired.metadata.is_tuned() {
        return String::new();
    }
    let wait = desired.runs_etcd().then(|| wait_for_etcd(&storage::etcd_host(desired), SECONDS_FOR_ETCD));
    wait.unwrap_or_default() + COLLECTOR
}

/// An API server that misses etcd doubles its pauses, so it may connect eight seconds after etcd has become Ready.
fn wait_for_etcd(host: &str, seconds: u32) -> String {
    format!(
        r"if hash nc timeout 2> /dev/null; then
  echo 'waiting for etcd at {host}'
  timeout {seconds} sh -c 'until nc -w 1 {host} 2379; do sleep 0.2; done' < /dev/null > /dev/null 2>&1 || true
fi
"
    )
}

#[cfg(test)]
mod tests {
    use std::process::Command;

    use super::*;

    fn printed(script: &str, variables: &[(&str, &str)]) -> String {
        let mut shell = Command::new("/bin/sh");
        shell.args(["-ec", script]).env_clear().env("PATH", "/usr/bin:/bin").envs(variables.iter().copied());
        let output = shell.output().unwrap();
        assert!(output.status.success(), "{output:?}");
        String::from_utf8(output.stdout).unwrap()
    }

    #[test]
    fn h_145_the_collector_settings_of_users_win() {
        let script = format!("{COLLECTOR}exec sh -c 'printf %s \"$GOGC,$KINE_GOGC,$KONNECTIVITY_GOGC\"'");
        for (variables, expected) in [
            (&[][..], "60,100,100"),
            (&[("GOGC", "")], "60,100,100"),
            (&[("KINE_GOGC", "30")], "60,30,100"),
            (&[("GOGC", "25")], "25,,"),
            (&[("GOMEMLIMIT", "1GiB")], ",,"),
        ] {
            assert_eq!(printed(&script, variables), expected, "{variables:?}");
        }
    }

    /// The calls that an `nc` with this last line has got when the script goes on.
    fn calls(answer: &str, seconds: u32) -> Vec<String> {
        let script = format!(
            "cd \"`mktemp -d`\"; PATH=$PWD:$PATH\n\
             printf '%s\\n' '#!/bin/sh' 'echo \"$*\" >> calls' '{answer}' > nc; chmod +x nc\n\
             {}cat calls; rm -r \"$PWD\"",
            wait_for_etcd("etcd.n.svc", seconds)
        );
        printed(&script, &[]).lines().skip(1).map(str::to_owned).collect()
    }

    #[test]
    fn h_146_k0s_starts_as_soon_as_etcd_accepts_a_connection() {
        assert_eq!(calls("[ `wc -l < calls` -eq 3 ]", SECONDS_FOR_ETCD), ["-w 1 etcd.n.svc 2379"; 3]);
    }

    #[test]
    fn h_146_k0s_also_starts_without_etcd_and_in_an_image_without_nc() {
        assert!(!calls("exit 1", 2).is_empty());
        let script = wait_for_etcd("etcd.n.svc", SECONDS_FOR_ETCD) + "echo started";
        assert_eq!(printed(&script, &[("PATH", "/nonexistent")]), "started\n");
    }
}
