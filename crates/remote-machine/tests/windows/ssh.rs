//! The data as a RemoteMachine runs it.

use std::time::Duration;

use bootstrap_data::NodeSetup;
use bootstrap_data::windows::Worker;
use remote_machine::facts::CleanUpFacts;
use remote_machine::failure::{Failure, Reason};
use remote_machine::host::{CleanUp, CleanedUp, Job, clean_up, log_in, present_owner};

use crate::host::Windows;
use crate::support::Host;
use crate::support::runs::{access, job_of, payload_of, run, undo};
use crate::{TOKEN, assert_installed, worker};

/// PowerShell starts slowly on a busy machine.
const LIMIT: Duration = Duration::from_mins(4);

fn job(uid: &str, setup: &NodeSetup) -> Job {
    Job { total_limit: LIMIT, command_limit: LIMIT, ..job_of(uid, payload_of(setup)) }
}

fn removal(job: &Job) -> CleanUp {
    CleanUp { limit: LIMIT, ..undo(job) }
}

#[track_caller]
fn assert_fails<T: std::fmt::Debug>(result: Result<T, Failure>, reason: Reason, words: &str) {
    let failure = result.unwrap_err();
    assert!(
        failure.reason == reason && failure.message.contains(words) && !failure.message.contains(TOKEN),
        "{failure}"
    );
}

#[tokio::test]
async fn r53_r54_a_bootstrap_outlasts_the_reboot_and_a_failure_and_only_its_owner_cleans_the_host() {
    let windows = Windows::start();
    let (host, setup) = (&windows.host, worker().setup());
    let (access, ours, other) = (access(host, host.port), job("a", &setup), job("b", &setup));
    host.sh("printf former >/opt/c/bytes; printf old >/opt/c/empty; touch /opt/state/fail-start");
    let reboot = async {
        while windows.state("reboots").is_empty() {
            tokio::time::sleep(Duration::from_millis(500)).await;
        }
        host.sshd.kill_connections();
        windows.run("sh /opt/state/task");
        std::future::pending().await
    };
    let ended = tokio::select! { ended = run(&access, &ours) => ended, never = reboot => never };
    assert_fails(ended, Reason::CommandFailed, "phase start failed: exit code 3: Error: bad");

    host.sh("rm /opt/state/fail-start");
    for _ in 0..2 {
        let found = run(&access, &ours).await.unwrap().host;
        assert_eq!(
            [found.operating_system, found.architecture, found.addresses.concat()],
            ["windows", "amd64", "192.0.2.7"]
        );
    }
    let left = clean_up(&access, &removal(&other)).await.unwrap();
    assert!(matches!(left, CleanedUp::NotOurs { in_use: true, .. }), "{left:?}");
    assert_installed(&windows, &setup);
    assert_eq!(windows.state("calls"), "install\nstart\nstart\n");

    host.sh("printf edited, >/opt/c/empty");
    assert_eq!(clean_up(&access, &removal(&ours)).await.unwrap(), CleanedUp::Clean(Vec::new()));
    assert_eq!(host.sh("cat /opt/c/empty /opt/c/empty.before-k0smotron; rm /opt/c/empty*"), "edited,old");
    assert_eq!(windows.args("reset"), ["reset", "--data-dir", r"C:\data"]);
    assert_eq!(host.sh("find /opt/c -type f -o -name bootstrap; cat /opt/c/bytes"), "/opt/c/bytes\nformer");
    assert_eq!(windows.state("task"), "");
    host.nothing_left().await;
}

#[tokio::test]
async fn r53_a_linux_host_and_a_user_who_is_no_administrator_are_refused_with_the_remedy() {
    let (linux, windows, files) = (Host::start(), Windows::start(), Worker::default().setup().files);
    assert_fails(
        log_in(&access(&linux, linux.port), "", &files).await,
        Reason::ConnectFailed,
        "provisioner.platform",
    );
    let host = &windows.host;
    host.sh("touch /opt/state/guest");
    assert_fails(
        log_in(&access(host, host.port), "", &files).await,
        Reason::PrivilegeDenied,
        "Administrators",
    );
    assert_eq!(host.sh("ls /opt/c"), "");
}

#[tokio::test]
#[ignore = "starts PowerShell 20 times; run sudo hack/test long"]
async fn long_run_r53_r54_time_limit_force_and_clean_ups_that_fail() {
    let windows = Windows::start();
    let (host, setup) = (&windows.host, worker().setup());
    let (access, mut ours) = (access(host, host.port), job("b", &setup));
    host.sh("printf old >/opt/c/empty");
    // Nobody starts the task after this reboot.
    let stuck = Job { total_limit: Duration::from_secs(30), ..job("a", &worker().setup()) };
    assert_fails(run(&access, &stuck).await, Reason::Timeout, "spec.timeouts.totalSeconds");
    assert_eq!([windows.state("stops"), windows.state("task")], ["task\n", ""]);

    assert_fails(run(&access, &ours).await, Reason::HostNotClean, "RemoteMachine ns/machine-a");
    ours.force = Some(present_owner(&access, &ours).await.unwrap());
    run(&access, &ours).await.unwrap();

    let lock = std::fs::File::create(format!("/proc/{}/root/opt/c/k0smotron.lock", host.sshd.pid)).unwrap();
    lock.lock().unwrap();
    assert_fails(clean_up(&access, &removal(&ours)).await, Reason::HostBusy, "k0smotron.lock");
    drop(lock);
    host.sh("touch /opt/state/fail-reset; : >/opt/c/etc/k0s.token");
    assert_fails(
        clean_up(&access, &removal(&ours)).await,
        Reason::CleanUpFailed,
        "resetting k0s: exit code 3",
    );
    let custom = |command: &str| CleanUp { commands: Some(vec![command.to_owned()]), ..removal(&ours) };
    assert_fails(
        clean_up(&access, &custom("exit 5")).await,
        Reason::CleanUpFailed,
        "[0] ended with exit code 5",
    );
    let left = clean_up(&access, &custom("echo a; Add-State mine 'é'")).await.unwrap();
    assert!(matches!(left, CleanedUp::K0sLeft(_)), "{left:?}");
    assert_eq!((&*windows.state("mine"), windows.file("/bytes").len()), ("é\n", 256));
    assert_eq!(host.sh("cat /opt/c/empty"), "old");

    // The host now looks like one of the Go implementation. This is the annotation that the manual gives for those.
    host.sh("rm /opt/state/fail-reset");
    let facts = CleanUpFacts::read(r#"{"windows":true,"k0s":"C:/Program Files/k0s.exe"}"#).unwrap();
    let of_go = CleanUp { facts, provisioned: true, marked: false, ..removal(&ours) };
    assert_eq!(clean_up(&access, &of_go).await.unwrap(), CleanedUp::Clean(Vec::new()));
}
