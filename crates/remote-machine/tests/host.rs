//! Bootstrap and clean-up of a host, against a real sshd.

#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    clippy::needless_pass_by_value,
    reason = "a test ends at the first surprise, and passes what it makes"
)]

mod hardened;
mod jump_host;
mod support;

use std::sync::{Arc, Mutex};
use std::time::Duration;

use bootstrap_data::{Argv, Command, File, Permissions, Phase, ScriptOptions, Step, with_bootstrap_script};
use reconcile::with_slot;
use remote_machine::data::Payload;
use remote_machine::failure::Reason;
use remote_machine::host::{Access, CleanUp, CleanedUp, Job, Progress, clean_up, log_in, provision};
use remote_machine::ssh::{Connection, Trust, UserKey, fingerprint_of, pins};
use support::cable::Cable;
use support::runs::{SENTINEL, access, job, job_of, payload, payload_of, run, target, undo};
use support::{Host, until};
use tokio::sync::Semaphore;

fn worker() -> Payload {
    let token = File::new("/etc/k0s.token", Permissions::PRIVATE, b"super-secret-join-token".to_vec());
    payload(
        vec![token, File::new("/opt/app/conf/app.conf", Permissions::PUBLIC, b"x\n".to_vec())],
        &[
            "/usr/local/bin/k0s install worker --token-file /etc/k0s.token --kubelet-root-dir '/var/lib/my kubelet'",
            "/usr/local/bin/k0s start",
            SENTINEL,
        ],
    )
}

#[tokio::test]
async fn r1_the_host_key_is_learned_before_anybody_logs_in() {
    let host = Host::start();
    let shown = fingerprint_of(&target(host.port)).await.unwrap();
    assert!(pins(&[host.host_key_line()], None, "127.0.0.1", host.port).unwrap().contains(&shown));
}

#[tokio::test]
async fn r1_if_the_host_key_has_changed_no_bootstrap_data_is_sent() {
    let host = Host::start();
    let cable = Cable::to(host.port).await;
    let access = access(&host, cable.port);
    let job = job(worker());
    host.change_host_key();
    let before = cable.sent();
    let failure = run(&access, &job).await.unwrap_err();
    assert_eq!(failure.reason, Reason::HostKeyMismatch, "{failure}");
    assert!(failure.message.contains("accept-new-host-key"), "{failure}");
    assert_eq!(failure.message.matches("SHA256:").count(), 2, "{failure}");
    // Only key exchanges were sent, one for each type of host key, each of about two KiB.
    assert!(cable.sent() - before < 16 * 1024);
    assert_eq!(clean_up(&access, &undo(&job)).await.unwrap_err().reason, Reason::HostKeyMismatch);
    assert!(!host.test("[ -e /etc/k0smotron ]"));
    let any = Access { trust: Trust::Any, ..access };
    host.add_k0s();
    run(&any, &job).await.unwrap();
}

#[tokio::test]
async fn r28_keys_of_all_usual_types_and_formats_are_accepted() {
    let host = Host::start();
    let trust = access(&host, host.port).trust;
    for (args, passphrase) in [
        (&["-t", "ed25519"][..], None),
        (&["-t", "ecdsa", "-b", "256"], None),
        (&["-t", "ecdsa", "-b", "384", "-m", "PEM"], None),
        (&["-t", "ecdsa", "-b", "521", "-m", "PKCS8"], None),
        (&["-t", "rsa", "-b", "2048"], None),
        (&["-t", "rsa", "-b", "3072", "-m", "PEM"], None),
        (&["-t", "rsa", "-b", "4096", "-m", "PKCS8"], None),
        (&["-t", "rsa", "-b", "2048", "-N", "pass phrase"], Some("pass phrase")),
        (&["-t", "rsa", "-b", "2048", "-m", "PKCS8", "-N", "pass phrase"], Some("pass phrase")),
        (&["-t", "ed25519", "-N", "pass phrase"], Some("pass phrase")),
    ] {
        let text = host.new_key(args);
        let key = UserKey::parse(&text, passphrase, None).unwrap_or_else(|error| panic!("{args:?}: {error}"));
        let connection = Connection::open(&target(host.port), &trust, &key).await;
        connection.unwrap_or_else(|failure| panic!("{args:?}: {failure}")).close().await;
        if passphrase.is_some() {
            assert!(UserKey::parse(&text, Some("wrong"), None).is_err(), "{args:?}");
            assert!(
                UserKey::parse(&text, None, None).unwrap_err().to_string().contains("passphrase"),
                "{args:?}"
            );
        }
    }
}

#[tokio::test]
async fn r12_a_wrong_key_a_closed_port_and_a_silent_host_are_told_apart() {
    let (host, other) = (Host::start(), Host::start());
    let mut wrong = access(&host, host.port);
    wrong.key = UserKey::parse(&other.key(), None, None).unwrap();
    let failure = run(&wrong, &job(worker())).await.unwrap_err();
    assert_eq!(failure.reason, Reason::AuthFailed);
    assert!(failure.message.contains("root") && failure.message.contains("authorized_keys"), "{failure}");

    let silent = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let mut stalled = access(&host, silent.local_addr().unwrap().port());
    stalled.target.connect = Duration::from_secs(1);
    let failure = run(&stalled, &job(worker())).await.unwrap_err();
    assert_eq!(failure.reason, Reason::ConnectFailed);
    assert!(failure.message.contains("handshake"), "{failure}");
    drop(silent);
    let failure = run(&stalled, &job(worker())).await.unwrap_err();
    assert!(failure.message.contains("cannot connect"), "{failure}");
    assert!(UserKey::parse("hello", None, None).is_err());
}

#[tokio::test]
async fn r2_files_and_commands_arrive_and_nothing_runs_twice() {
    let host = Host::start();
    host.add_k0s();
    host.sh("echo old > /etc/k0s.token; chmod 644 /etc/k0s.token");
    let (access, job) = (access(&host, host.port), job(worker()));
    let reports = Mutex::new(Vec::new());
    let done =
        provision(&access, &job, &|progress| reports.lock().unwrap().push(progress.clone())).await.unwrap();
    assert_eq!(done.host.operating_system, "linux");
    assert!(reports.lock().unwrap().iter().any(|progress| matches!(progress, Progress::Step(_))));
    assert_eq!(host.sh("stat -c %a /etc/k0s.token"), "600\n");
    assert_eq!(host.sh("cat /etc/k0s.token"), "super-secret-join-token");
    assert_eq!(host.sh("stat -c %a /opt/app/conf/app.conf /opt/app"), "644\n755\n");
    // If the success could not be reported, the next attempt finds it on the host, also after a reboot.
    run(&access, &job).await.unwrap();
    host.sh("rm /run/cluster-api/bootstrap-success.complete");
    run(&access, &job).await.unwrap();
    assert_eq!(host.sh("cat /var/lib/k0s/installs"), "installed\n");
    assert!(!host.test("grep -rq super-secret /etc/k0smotron"));
    assert_eq!(host.sh("ls /run/k0smotron 2>/dev/null || true"), "");
}

#[tokio::test]
async fn r13_the_clean_up_leaves_the_host_as_it_was_and_a_second_machine_can_use_it_at_once() {
    let host = Host::start();
    host.add_k0s();
    let everything = "find /etc /run /var/lib /opt -not -path '/run/sshd*' | sort | sha256sum";
    let before = host.sh(everything);
    let (access, first) = (access(&host, host.port), job(worker()));
    run(&access, &first).await.unwrap();
    assert_ne!(host.sh(everything), before);
    assert_eq!(clean_up(&access, &undo(&first)).await.unwrap(), CleanedUp::Clean(Vec::new()));
    assert_eq!(host.sh(everything), before);
    assert_eq!(host.sh("cat /var/tmp/reset-args"), "--kubelet-root-dir /var/lib/my kubelet\n");
    // A repeated clean-up finds nothing to do.
    clean_up(&access, &undo(&first)).await.unwrap();
    run(&access, &job_of("uid-2", worker())).await.unwrap();
    let failure = run(&access, &job_of("uid-3", worker())).await.unwrap_err();
    assert_eq!(failure.reason, Reason::HostNotClean, "{failure}");
}

#[tokio::test]
async fn r6_a_reset_that_fails_is_reported_without_secrets() {
    let host = Host::start();
    host.add_k0s();
    let (access, job) = (access(&host, host.port), job(worker()));
    run(&access, &job).await.unwrap();
    host.sh("touch /run/reset-fails");
    let failure = clean_up(&access, &undo(&job)).await.unwrap_err();
    assert_eq!(failure.reason, Reason::CleanUpFailed);
    assert!(failure.message.contains("k0s reset ended with exit code 1"), "{failure}");
    assert!(!failure.message.contains("0123456789abcdef"), "{failure}");
    host.sh("rm /run/reset-fails");
    clean_up(&access, &undo(&job)).await.unwrap();
}

#[tokio::test]
async fn r6_r12_a_failing_command_is_named_without_its_secrets_and_the_run_resumes_there() {
    let host = Host::start();
    let token = File::new("/etc/secret", Permissions::PRIVATE, b"super-secret-join-token".to_vec());
    let step = "echo second >> /var/tmp/log; [ -e /var/tmp/go ] || { cat /etc/secret; echo password=hunter2; cat /etc/secret; exit 7; }";
    let job = job(payload(vec![token], &["echo first >> /var/tmp/log", step, SENTINEL]));
    let access = access(&host, host.port);
    let failure = run(&access, &job).await.unwrap_err();
    assert_eq!(failure.reason, Reason::CommandFailed);
    assert!(failure.message.contains("command 2 of 3 ended with exit code 7"), "{failure}");
    assert!(!failure.message.contains("super-secret") && !failure.message.contains("hunter2"), "{failure}");
    assert_eq!(host.sh("stat -c %a /etc/k0smotron/run/*/2.out"), "600\n");
    host.sh("touch /var/tmp/go");
    run(&access, &job).await.unwrap();
    assert_eq!(host.sh("cat /var/tmp/log"), "first\nsecond\nsecond\n");
}

#[tokio::test]
async fn a_bootstrap_that_does_not_report_success_to_cluster_api_has_failed() {
    let host = Host::start();
    let failure = run(&access(&host, host.port), &job(payload(vec![], &["true"]))).await.unwrap_err();
    assert_eq!(failure.reason, Reason::SentinelMissing, "{failure}");
}

#[tokio::test]
async fn r2_a_run_goes_on_without_a_connection_and_is_found_again() {
    let host = Host::start();
    let cable = Cable::to(host.port).await;
    let slow = "echo ran >> /var/tmp/log; until [ -e /var/tmp/go ]; do sleep 0.1; done";
    let job = job(payload(vec![], &[slow, "echo after >> /var/tmp/log", SENTINEL]));
    let through = access(&host, cable.port);
    let through = Access { trust: access(&host, host.port).trust, ..through };
    let running = tokio::spawn({
        let (access, job) = (through.clone(), job.clone());
        async move { run(&access, &job).await }
    });
    until("the first step", || host.test("[ -e /var/tmp/log ]")).await;
    cable.unplug();
    assert_eq!(running.await.unwrap().unwrap_err().reason, Reason::ConnectFailed);
    // Another machine is refused while it runs.
    let busy = run(&access(&host, host.port), &job_of("uid-2", job.payload.clone())).await.unwrap_err();
    assert_eq!(busy.reason, Reason::HostBusy, "{busy}");
    cable.plug();
    let again = tokio::spawn(async move { run(&through, &job).await });
    tokio::time::sleep(Duration::from_secs(1)).await;
    host.sh("touch /var/tmp/go");
    again.await.unwrap().unwrap();
    assert_eq!(host.sh("cat /var/tmp/log"), "ran\nafter\n");
}

/// Starts a bootstrap that waits for the file `/opt/go`, and drops its connection.
async fn abandoned_run(host: &Host, access: &Access) -> Job {
    let job =
        job(payload(vec![], &["echo >> /opt/runs; until [ -e /opt/go ]; do sleep 0.2; done", SENTINEL]));
    tokio::select! {
        ended = run(access, &job) => panic!("{ended:?}"),
        () = until("the command", || host.test("[ -e /opt/runs ]")) => {}
    }
    job
}

#[tokio::test]
async fn r2_a_run_that_ends_while_the_lock_is_examined_is_not_taken_for_another_manager() {
    let host = Host::start();
    let access = access(&host, host.port);
    let job = abandoned_run(&host, &access).await;
    until("the end of all sessions", || !host.test("grep -qs 'dd bs=[1]' /proc/[0-9]*/cmdline")).await;
    // The lock script calls rmdir to remove its guard, after it has found the lock taken.
    host.program(
        "/usr/local/bin/rmdir",
        "#!/bin/sh\nrm $0\ntouch /opt/go\nwhile [ -e /run/k0smotron/lock ]; do sleep 0.1; done\n\
         sleep 1\nexec /bin/rmdir \"$@\"\n",
    );
    run(&access, &job).await.unwrap();
    assert_eq!(host.sh("cat /opt/runs /opt/go"), "\n");
}

#[tokio::test]
async fn r2_two_managers_at_once_run_each_command_once() {
    let host = Host::start();
    let access = access(&host, host.port);
    let job = job(payload(vec![], &["sleep 1; echo ran >> /var/tmp/log", SENTINEL]));
    let results = futures::future::join_all((0..4).map(|_| run(&access, &job))).await;
    assert!(results.iter().any(Result::is_ok), "{results:#?}");
    for failure in results.into_iter().filter_map(Result::err) {
        assert_eq!(failure.reason, Reason::HostBusy, "{failure}");
    }
    assert_eq!(host.sh("cat /var/tmp/log"), "ran\n");
}

#[tokio::test]
async fn a_clean_up_during_the_bootstrap_stops_it_first() {
    let host = Host::start();
    host.add_k0s();
    let before = host.sh("ls -a /etc /run");
    let access = access(&host, host.port);
    let job = job(payload(vec![], &["/usr/local/bin/k0s install worker", "sleep 1000", SENTINEL]));
    let running = tokio::spawn({
        let (access, job) = (access.clone(), job.clone());
        async move { run(&access, &job).await }
    });
    until("the second command", || host.test("pgrep -f 'sleep [1]000' > /dev/null")).await;
    running.abort();
    clean_up(&access, &undo(&job)).await.unwrap();
    assert!(!host.test("pgrep -f 'sleep [1]000' > /dev/null"));
    assert_eq!(host.sh("ls -a /etc /run"), before);
}

/// While a host is being reached, others are worked on, and this one has to wait until a permit is free again.
#[tokio::test]
async fn r10_the_time_limit_of_a_clean_up_does_not_include_waiting_for_work_on_other_hosts() {
    let host = Host::start();
    let (access, limit) = (access(&host, host.port), Duration::from_secs(5));
    let job = CleanUp { limit, ..undo(&job(worker())) };
    let permits = Arc::new(Semaphore::new(1));
    let permit = permits.clone().acquire_owned().await.unwrap();
    let others = async {
        let _permit = permits.acquire().await.unwrap();
        tokio::time::sleep(limit + Duration::from_secs(1)).await;
    };
    // The others come first, so they get the permit as soon as the clean-up returns it.
    let clean_up = with_slot(permit, clean_up(&access, &job));
    let ((), cleaned) = tokio::join!(others, clean_up);
    assert!(matches!(cleaned, Ok(CleanedUp::NotOurs { .. })), "{cleaned:?}");
}

#[tokio::test]
async fn r10_a_command_that_exceeds_its_time_limit_is_stopped() {
    let host = Host::start();
    let job = Job { command_limit: Duration::from_secs(1), ..job(payload(vec![], &["sleep 1000"])) };
    let failure = run(&access(&host, host.port), &job).await.unwrap_err();
    assert_eq!(failure.reason, Reason::Timeout, "{failure}");
    assert!(failure.message.contains("commandSeconds"), "{failure}");
    assert!(!host.test("pgrep -f 'sleep [1]000' > /dev/null"));
}

/// Slow programs keep the runner at the points where the start time of a command is empty, or that of a former attempt.
#[tokio::test]
async fn r10_a_command_whose_start_is_not_yet_recorded_has_not_exceeded_its_time_limit() {
    let host = Host::start();
    let (access, job) = (access(&host, host.port), job(payload(vec![], &["[ -e /var/tmp/go ]", SENTINEL])));
    host.program(
        "/usr/local/bin/date",
        "#!/bin/sh\ncase $(readlink /proc/$$/fd/1) in */1.start) sleep 1 ;; esac\nexec /bin/date \"$@\"\n",
    );
    let failure = run(&access, &job).await.unwrap_err();
    assert_eq!(failure.reason, Reason::CommandFailed, "{failure}");
    host.sh("rm /usr/local/bin/date; touch /var/tmp/go; echo 1 | tee /etc/k0smotron/run/*/1.start");
    host.program(
        "/usr/local/bin/rm",
        "#!/bin/sh\ncase $2 in */1.code) sleep 1 ;; esac\nexec /bin/rm \"$@\"\n",
    );
    run(&access, &job).await.unwrap();
}

const AWKWARD: &str = "cd /tmp && echo \"a  'b' $HOME `echo c` \\$d\" | tr a-z A-Z >> /var/tmp/out; echo 'é;&|' >> /var/tmp/out\nx=1\necho \"${x:-2} !\" >> /var/tmp/out\n# comment";

#[tokio::test]
async fn r11_commands_do_the_same_with_sudo_and_as_script_whatever_they_contain() {
    let host = Host::start();
    host.add_user("deploy", true);
    host.add_user("guest", false);
    let mut expected = String::new();
    for (user, privileged, as_script) in
        [("root", false, false), ("deploy", true, false), ("root", true, true), ("deploy", true, true)]
    {
        let mut access = access(&host, host.port);
        access.target.user = user.into();
        access.privileged = privileged;
        let file = File {
            owner: Some("deploy".into()),
            ..File::new("/etc/by-deploy", Permissions::PRIVATE, b"\x00\xff'\"\n".to_vec())
        };
        let job =
            Job { as_script, ..job(payload(vec![file], &[AWKWARD, "id -u >> /var/tmp/out", SENTINEL])) };
        run(&access, &job).await.unwrap_or_else(|failure| panic!("{user}: {failure}"));
        let out = host.sh("cat /var/tmp/out; rm /var/tmp/out; stat -c '%U %a %s' /etc/by-deploy");
        assert!(out.ends_with("0\ndeploy 600 5\n"), "{user}: {out}");
        if expected.is_empty() {
            expected.clone_from(&out);
        }
        assert_eq!(out.replace("/VAR/TMP", "/ROOT"), expected, "{user}");
        assert!(!host.test("[ -e /etc/k0smotron/k0s_install.sh ]"));
        clean_up(&access, &undo(&job)).await.unwrap();
    }
    let mut access = access(&host, host.port);
    access.target.user = "guest".into();
    access.privileged = true;
    let failure = run(&access, &job(payload(vec![], &["true"]))).await.unwrap_err();
    assert_eq!(failure.reason, Reason::PrivilegeDenied, "{failure}");
    // Without useSudo nothing asks for the privileges of root.
    access.privileged = false;
    let job = Job { working_dir: "/var/tmp/k".into(), ..job(payload(vec![], &["id -un > /var/tmp/who"])) };
    host.sh("chmod 777 /var/tmp");
    assert_eq!(run(&access, &job).await.unwrap_err().reason, Reason::SentinelMissing);
    assert_eq!(host.sh("cat /var/tmp/who"), "guest\n");
}

#[tokio::test]
async fn missing_privileges_are_reported_and_nothing_is_left_on_the_host() {
    let host = Host::start();
    host.add_user("guest", false);
    host.add_user_with_password("asked");
    host.sh("mkdir -p /var/lib/k0smotron; echo other > /var/lib/k0smotron/owner");
    let everything = "find /etc /run /var/lib /opt -not -path '*/sudo*' | sort";
    let before = host.sh(everything);
    let job = job(payload(vec![], &[SENTINEL]));
    for (user, privileged, field) in [("guest", false, "spec.useSudo: true"), ("asked", true, "NOPASSWD")] {
        let mut access = access(&host, host.port);
        (access.target.user, access.privileged) = (user.into(), privileged);
        for _ in 0..3 {
            let failures = [
                log_in(&access, &job.working_dir, &job.payload.files).await.unwrap_err(),
                run(&access, &job).await.unwrap_err(),
                clean_up(&access, &undo(&job)).await.unwrap_err(),
            ];
            for failure in failures {
                assert_eq!(failure.reason, Reason::PrivilegeDenied, "{failure}");
                assert!(failure.message.contains(user) && failure.message.contains(field), "{failure}");
            }
        }
        host.nothing_left().await;
    }
    assert_eq!(host.sh(everything), before);
    // It is not enough that the user may write to the working directory: the files of the data are checked too.
    let mut access = access(&host, host.port);
    access.target.user = "guest".into();
    host.sh("chmod 777 /var/tmp");
    log_in(&access, "/var/tmp/k", &[]).await.unwrap();
    let failure = log_in(&access, "/var/tmp/k", &worker().files).await.unwrap_err();
    assert!(failure.message.contains("/etc/k0s.token"), "{failure}");
}

#[tokio::test]
async fn a_login_shell_may_print_text_and_one_that_runs_no_commands_is_reported() {
    let host = Host::start();
    host.add_k0s();
    host.sh("printf 'echo locked; echo failed; echo Welcome to $(hostname) >&2; printf ok' > /root/.bashrc");
    assert!(host.test("grep -q '^root:.*bash$' /etc/passwd"), "the login shell reads .bashrc");
    let (access, job) = (access(&host, host.port), job(worker()));
    log_in(&access, &job.working_dir, &job.payload.files).await.unwrap();
    run(&access, &job).await.unwrap();
    clean_up(&access, &undo(&job)).await.unwrap();
    host.sh("usermod -s /usr/sbin/nologin root");
    let failure = log_in(&access, &job.working_dir, &[]).await.unwrap_err();
    assert_eq!(failure.reason, Reason::AuthFailed, "{failure}");
    assert!(failure.message.contains("not available") && failure.message.contains("spec.user"), "{failure}");
}

#[tokio::test]
async fn r6_a_failed_bootstrap_shows_its_phase_and_then_the_cause_without_secrets() {
    let host = Host::start();
    let access = access(&host, host.port);
    let data = |steps: Vec<Step>| {
        let options = ScriptOptions { fail_on_command_error: true, ..ScriptOptions::default() };
        let token = File::new("/etc/k0s.token", Permissions::PRIVATE, b"super-secret-join-token".to_vec());
        payload_of(&with_bootstrap_script(vec![token], &steps, options).unwrap())
    };
    let users = |text: &str| Step { phase: Phase::Pre, command: Command::Script(text.to_owned()) };
    let curl =
        "exec >&2; cat /etc/k0s.token; echo; echo 'curl: (6) Could not resolve host: get.k0s.sh'; exit 6";
    let download = Command::Pipe(vec![Argv::new(["sh", "-c", curl]), Argv::new(["sh"])]);
    let steps = vec![users("exit 0"), Step { phase: Phase::Download, command: download }];
    let failure = run(&access, &job(data(steps))).await.unwrap_err();
    assert_eq!(failure.reason, Reason::CommandFailed);
    let begin = "phase download failed with exit code 6 (log: /var/log/k0smotron-bootstrap.log); ";
    assert!(failure.message.starts_with(begin), "{failure}");
    assert!(
        failure.message.contains("; [redacted]; curl: (6) Could not resolve host: get.k0s.sh ("),
        "{failure}"
    );
    let named = data(vec![users("true"), users("cat /etc/k0s.token /nowhere")]);
    let failure = run(&access, &job(named)).await.unwrap_err();
    let begin = "phase pre failed with exit code 1 in preK0sCommands[1] ";
    assert!(failure.message.starts_with(begin) && failure.message.contains("/nowhere"), "{failure}");
    assert!(!failure.message.contains("super-secret"), "{failure}");
}

#[tokio::test]
async fn all_clean_up_commands_of_the_user_are_run_and_their_failures_are_reported_together() {
    let host = Host::start();
    let (access, job) = (access(&host, host.port), job(payload(vec![], &[SENTINEL])));
    run(&access, &job).await.unwrap();
    let commands = Some(vec!["echo one >> /var/tmp/log; exit 3".into(), "echo two >> /var/tmp/log".into()]);
    let failure = clean_up(&access, &CleanUp { commands, ..undo(&job) }).await.unwrap_err();
    assert!(failure.message.contains("spec.cleanUpCommands[0] ended with exit code 3"), "{failure}");
    assert_eq!(host.sh("cat /var/tmp/log"), "one\ntwo\n");
    // The host belongs to the machine until all commands succeed, so the next attempt runs them again.
    let commands = Some(vec!["echo three >> /var/tmp/log".into()]);
    clean_up(&access, &CleanUp { commands, ..undo(&job) }).await.unwrap();
    assert_eq!(host.sh("cat /var/tmp/log"), "one\ntwo\nthree\n");
    assert!(!host.test("[ -e /etc/k0smotron ] || [ -e /run/cluster-api ]"));
}

#[tokio::test]
async fn a_file_that_cannot_be_written_is_named() {
    let host = Host::start();
    let file = File::new("/proc/nothing/here", Permissions::PUBLIC, b"x".to_vec());
    let failure = run(&access(&host, host.port), &job(payload(vec![file], &[SENTINEL]))).await.unwrap_err();
    assert_eq!(failure.reason, Reason::UploadFailed);
    assert!(failure.message.contains("/proc/nothing/here"), "{failure}");
}
