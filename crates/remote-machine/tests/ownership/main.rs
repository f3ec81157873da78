//! To whom a host belongs, and what a clean-up does there: it touches nothing of others, leaves nothing of the
//! bootstrap, and restores what was there before (R-4, R-13).

#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    clippy::needless_pass_by_value,
    reason = "a test ends at the first surprise, and passes what it makes"
)]

mod adoption;
mod disks;
mod job;
mod remains;
#[path = "../support/mod.rs"]
mod support;

use std::collections::BTreeSet;

use bootstrap_data::{Command, File, Permissions, Phase, ScriptOptions, Step, with_bootstrap_script};
use remote_machine::data::Payload;
use remote_machine::failure::Reason;
use remote_machine::host::{Access, CleanUp, CleanedUp, Job, clean_up, present_owner};
use support::runs::{SENTINEL, access, job_of, payload, payload_of, run, undo};
use support::{Host, until};

const TOKEN: &str = "super-secret-join-token";

/// The bootstrap data of a worker, with options for `k0s install`.
fn worker(options: &str) -> Payload {
    let install = format!("/usr/local/bin/k0s install worker --token-file /etc/k0s.token {options}");
    let token = File::new("/etc/k0s.token", Permissions::PRIVATE, TOKEN.to_owned());
    payload(vec![token], &[&install, "/usr/local/bin/k0s start", SENTINEL])
}

/// The bootstrap data of a worker in the form of our bootstrap provider: one script, which also downloads k0s.
fn scripted(dir: &str, options: &[&str]) -> Payload {
    let step = |phase, text: String| Step { phase, command: Command::Script(text) };
    let mut install = vec![format!("{dir}/k0s"), "install".into(), "worker".into()];
    install.extend(options.iter().map(|option| (*option).to_owned()));
    let steps = [
        step(Phase::Download, format!("mkdir -p {dir}; cp /usr/local/bin/k0s-download {dir}/k0s")),
        Step { phase: Phase::Install, command: Command::run(install) },
        step(Phase::Start, format!("{dir}/k0s start")),
        step(Phase::Sentinel, SENTINEL.into()),
    ];
    let token = File::new("/etc/k0s.token", Permissions::PRIVATE, TOKEN.to_owned());
    payload_of(&with_bootstrap_script(vec![token], &steps, ScriptOptions::default()).unwrap())
}

/// Every file with its mode, owner, link target and checksum, and every process but those of this command.
fn everything(host: &Host) -> BTreeSet<String> {
    let places = "/etc /run /var/lib /var/log /opt /root /usr/local -not -path '/run/sshd*'";
    let all = host.sh(&format!(
        "find {places} -printf '%p %M %u %g %l\\n' 2>/dev/null | sort; \
         find {places} -type f -exec sha256sum {{}} + 2>/dev/null | sort; \
         ps -eo pid=,comm= | sed '/sshd\\|sh$\\|ps$\\|sed$/d'"
    ));
    all.lines().map(str::to_owned).collect()
}

/// Fails with the lines that have appeared or disappeared.
#[track_caller]
fn assert_unchanged(host: &Host, before: &BTreeSet<String>) {
    let now = everything(host);
    let difference: Vec<&String> = now.symmetric_difference(before).collect();
    assert!(difference.is_empty(), "{difference:#?}");
}

#[tokio::test]
async fn r4_deleting_a_machine_that_was_refused_changes_nothing_on_the_host() {
    let host = Host::start();
    host.add_k0s();
    let access = access(&host, host.port);
    let (first, second) = (job_of("uid-1", worker("")), job_of("uid-2", worker("")));
    run(&access, &first).await.unwrap();
    let before = everything(&host);
    assert!(before.iter().any(|line| line.ends_with(" k0s")));
    assert_eq!(run(&access, &second).await.unwrap_err().reason, Reason::HostNotClean);
    for commands in [None, Some(vec!["touch /opt/touched".to_owned()])] {
        clean_up(&access, &CleanUp { commands, ..undo(&second) }).await.unwrap();
        assert_unchanged(&host, &before);
    }
    // A k0s that was installed by hand is left alone too.
    clean_up(&access, &undo(&first)).await.unwrap();
    host.sh("/usr/local/bin/k0s install worker; /usr/local/bin/k0s start");
    let before = everything(&host);
    assert_eq!(run(&access, &second).await.unwrap_err().reason, Reason::HostNotClean);
    clean_up(&access, &undo(&second)).await.unwrap();
    assert_unchanged(&host, &before);
}

#[tokio::test]
async fn r13_custom_directories_are_removed_after_a_bootstrap_by_one_script() {
    let host = Host::start();
    host.add_k0s();
    host.sh("mv /usr/local/bin/k0s /usr/local/bin/k0s-download");
    let before = everything(&host);
    let options =
        ["--data-dir=/opt/data dir", "--kubelet-root-dir", "/opt/kubelet", "--cri-socket=remote:unix:///x"];
    let (access, job) = (access(&host, host.port), job_of("uid-1", scripted("/opt/k0s/bin", &options)));
    run(&access, &job).await.unwrap();
    assert!(host.test("[ -d '/opt/data dir' ] && [ -d /opt/kubelet/pods ] && [ -e /opt/k0s/bin/k0s ]"));
    clean_up(&access, &undo(&job)).await.unwrap();
    assert_unchanged(&host, &before);
    assert!(host.sh("cat /var/tmp/reset-args").contains("--cri-socket remote:unix:///x"));
}

#[tokio::test]
async fn r4_a_host_of_an_earlier_release_is_cleaned_also_after_a_move() {
    let host = Host::start();
    host.add_k0s();
    let before = everything(&host);
    let (access, job) =
        (access(&host, host.port), job_of("uid-1", worker("--kubelet-root-dir=/opt/kubelet")));
    for uid in ["uid-1", "moved"] {
        run(&access, &job).await.unwrap();
        // That release wrote only the uid, and only to the directory of the run.
        host.sh("rm -r /var/lib/k0smotron; for o in /etc/k0smotron/run/*/owner; do echo uid-1 > $o; done");
        let machine =
            |provisioned| CleanUp { provisioned, owner: job_of(uid, worker("")).owner, ..undo(&job) };
        if uid == "moved" {
            let there = everything(&host);
            assert!(matches!(
                clean_up(&access, &machine(false)).await.unwrap(),
                CleanedUp::NotOurs { in_use: true, .. }
            ));
            assert_unchanged(&host, &there);
        }
        assert_eq!(clean_up(&access, &machine(true)).await.unwrap(), CleanedUp::Clean(Vec::new()));
        assert_unchanged(&host, &before);
    }
}

#[tokio::test]
async fn a_clean_up_that_was_interrupted_starts_again() {
    let host = Host::start();
    host.add_k0s();
    host.sh(PRECIOUS);
    let before = everything(&host);
    let mut files = precious("/opt/file", "").files;
    files.extend(worker("").files);
    let job = job_of(
        "uid-1",
        payload(files, &["/usr/local/bin/k0s install worker", "/usr/local/bin/k0s start", SENTINEL]),
    );
    let access = access(&host, host.port);
    run(&access, &job).await.unwrap();
    // At first one file cannot be put back.
    host.sh("mv /etc/net /etc/away; echo > /etc/net");
    let failure = clean_up(&access, &undo(&job)).await.unwrap_err();
    assert!(failure.message.contains("cannot put back /etc/net/with space"), "{failure}");
    host.sh("rm /etc/net; mv /etc/away /etc/net");
    assert_eq!(clean_up(&access, &undo(&job)).await.unwrap(), CleanedUp::Clean(Vec::new()));
    assert_unchanged(&host, &before);
}

/// The command between backticks in a message.
fn command_in(message: &str) -> &str {
    message.split('`').nth(1).unwrap_or_else(|| panic!("no command in: {message}"))
}

#[tokio::test]
async fn the_command_in_the_message_about_an_unclean_host_cleans_it() {
    let host = Host::start();
    host.add_k0s();
    let access = access(&host, host.port);
    let second = job_of("uid-2", scripted("/usr/local/bin", &[]));
    host.sh("cp /usr/local/bin/k0s /usr/local/bin/k0s-download");
    // k0s was left by a machine that was deleted without a clean-up.
    run(&access, &job_of("uid-1", scripted("/usr/local/bin", &["--data-dir=/opt/data"]))).await.unwrap();
    let failure = run(&access, &second).await.unwrap_err();
    host.sh(command_in(&failure.message));
    run(&access, &second).await.unwrap();
    assert!(!host.test("[ -e /opt/data ]"));
    assert_eq!(host.sh("cat /var/lib/k0s/installs"), "installed\n");
    // k0s was installed by hand.
    clean_up(&access, &undo(&second)).await.unwrap();
    host.add_k0s();
    host.sh("mkdir /opt/by-hand; mv /usr/local/bin/k0s /opt/by-hand; /opt/by-hand/k0s install worker --data-dir=/opt/data; /opt/by-hand/k0s start");
    let failure = run(&access, &second).await.unwrap_err();
    host.sh(command_in(&failure.message));
    run(&access, &second).await.unwrap();
    assert!(!host.test("[ -e /opt/data ]"));
}

/// The bootstrap that may take the host from its present owner.
async fn forced(access: &Access, job: Job) -> Job {
    Job { force: Some(present_owner(access, &job).await.unwrap()), ..job }
}

#[tokio::test]
async fn force_takes_a_host_over_and_deleting_its_former_machine_changes_nothing_there() {
    let host = Host::start();
    host.add_k0s();
    host.sh("cp /usr/local/bin/k0s /usr/local/bin/k0s-download");
    let access = access(&host, host.port);
    let first = job_of("uid-1", scripted("/usr/local/bin", &["--data-dir=/opt/data"]));
    run(&access, &first).await.unwrap();
    let second = forced(&access, job_of("uid-2", scripted("/usr/local/bin", &[]))).await;
    run(&access, &second).await.unwrap();
    assert_eq!(host.sh("cat /var/lib/k0s/installs"), "installed\n");
    assert!(!host.test("[ -e /opt/data ]"));
    let taken = everything(&host);
    clean_up(&access, &undo(&first)).await.unwrap();
    assert_unchanged(&host, &taken);
}

/// Makes files without which nobody could log in or resolve names.
const PRECIOUS: &str = "mkdir -p /root/.ssh /etc/net; echo mine > /root/.ssh/authorized_keys; chmod 640 /root/.ssh/authorized_keys; \
     chown 7:8 /root/.ssh/authorized_keys; echo stub > /etc/net/stub; ln -sf net/stub /etc/resolv.conf; echo 'a b' > '/etc/net/with space'";

fn precious(path: &str, more: &str) -> Payload {
    let file = |path: &str| File::new(path, Permissions::PUBLIC, b"ours\n".to_vec());
    let appended = File { append: true, ..file("/etc/net/with space") };
    let files = vec![file("/root/.ssh/authorized_keys"), file("/etc/resolv.conf"), appended, file(path)];
    payload(files, &[&format!("true {more}"), SENTINEL])
}

#[tokio::test]
async fn r13_replaced_files_are_put_back_as_they_were() {
    let host = Host::start();
    host.sh(PRECIOUS);
    let before = everything(&host);
    let access = access(&host, host.port);
    // The first attempt fails while it writes files, and so does one with other data. The third succeeds.
    host.sh("echo in the way > /opt/dir");
    for more in ["1", "2"] {
        let job = job_of("uid-1", precious("/opt/dir/file", more));
        assert_eq!(run(&access, &job).await.unwrap_err().reason, Reason::UploadFailed);
        assert_eq!(host.sh("cat /etc/resolv.conf"), "ours\n");
    }
    host.sh("rm /opt/dir");
    let job = job_of("uid-1", precious("/opt/dir/file", "2"));
    run(&access, &job).await.unwrap();
    assert_eq!(host.sh("cat '/etc/net/with space' /opt/dir/file"), "a b\nours\nours\n");
    clean_up(&access, &undo(&job)).await.unwrap();
    assert_unchanged(&host, &before);
}

#[tokio::test]
async fn r13_files_that_were_not_replaced_yet_stay_if_the_bootstrap_fails_while_it_writes_files() {
    let host = Host::start();
    host.sh(PRECIOUS);
    let before = everything(&host);
    let access = access(&host, host.port);
    let mut files = precious("/opt/file", "").files;
    files.insert(1, File::new("/proc/nothing/here", Permissions::PUBLIC, b"x".to_vec()));
    let job = job_of("uid-1", payload(files, &[SENTINEL]));
    assert_eq!(run(&access, &job).await.unwrap_err().reason, Reason::UploadFailed);
    clean_up(&access, &undo(&job)).await.unwrap();
    assert_unchanged(&host, &before);
}

#[tokio::test]
async fn an_upload_does_not_follow_a_link_with_the_name_of_its_temporary_file() {
    let host = Host::start();
    host.sh("echo mine > /opt/victim; mkdir /opt/home");
    host.sh(r#"perl -e 'symlink "/opt/victim", "/opt/home/.k0smotron.$_" for 1..5000'"#);
    let file = File::new("/opt/home/file", Permissions::PUBLIC, b"ours\n".to_vec());
    run(&access(&host, host.port), &job_of("uid-1", payload(vec![file], &[SENTINEL]))).await.unwrap();
    assert_eq!(host.sh("cat /opt/victim /opt/home/file"), "mine\nours\n");
}

#[tokio::test]
async fn r13_directories_of_others_in_the_working_directory_stay() {
    let host = Host::start();
    host.add_k0s();
    // For example with workingDir /var: /var/run contains the state of every service.
    host.sh("mkdir -p /opt/var/run/database /opt/var/run/empty; echo 7 > /opt/var/run/database/pid");
    let before = everything(&host);
    let access = access(&host, host.port);
    let job = Job { working_dir: "/opt/var".into(), ..job_of("uid-1", worker("")) };
    run(&access, &job).await.unwrap();
    clean_up(&access, &undo(&job)).await.unwrap();
    assert_unchanged(&host, &before);
}

#[tokio::test]
async fn r13_files_that_were_changed_after_the_bootstrap_stay_as_they_are() {
    let host = Host::start();
    host.sh(PRECIOUS);
    let access = access(&host, host.port);
    let job = job_of("uid-1", precious("/opt/file", ""));
    run(&access, &job).await.unwrap();
    host.sh("echo new key > /root/.ssh/authorized_keys; echo c >> '/etc/net/with space'");
    let CleanedUp::Clean(remarks) = clean_up(&access, &undo(&job)).await.unwrap() else { panic!() };
    assert_eq!(host.sh("cat /root/.ssh/authorized_keys '/etc/net/with space'"), "new key\na b\nours\nc\n");
    assert_eq!(host.sh("readlink /etc/resolv.conf"), "net/stub\n");
    for path in ["/root/.ssh/authorized_keys", "/etc/net/with space"] {
        assert!(remarks.iter().any(|remark| remark.contains(path)), "{remarks:?}");
    }
}

#[tokio::test]
async fn force_takes_the_host_only_from_the_owner_that_it_was_set_for() {
    let host = Host::start();
    host.add_k0s();
    let access = access(&host, host.port);
    run(&access, &job_of("uid-1", worker(""))).await.unwrap();
    let second = forced(&access, job_of("uid-2", worker(""))).await;
    run(&access, &second).await.unwrap();
    let third = forced(&access, job_of("uid-3", worker(""))).await;
    run(&access, &third).await.unwrap();
    let taken = everything(&host);
    assert_eq!(run(&access, &second).await.unwrap_err().reason, Reason::HostNotClean);
    assert_unchanged(&host, &taken);
}

#[tokio::test]
async fn r4_having_the_lock_does_not_make_a_machine_the_owner_of_the_host() {
    let host = Host::start();
    host.add_k0s();
    let access = access(&host, host.port);
    let (first, second) = (job_of("uid-1", worker("")), job_of("uid-2", worker("")));
    run(&access, &first).await.unwrap();
    // The lock names process 1, which lives as long as the host.
    host.sh(&format!(
        "mkdir -p /run/k0smotron; echo {} none 1 $(sed 's/.*) //' /proc/1/stat | cut -d' ' -f20) > /run/k0smotron/lock",
        second.owner.mark()
    ));
    let before = everything(&host);
    assert!(matches!(clean_up(&access, &undo(&second)).await.unwrap(), CleanedUp::NotOurs { .. }));
    assert_unchanged(&host, &before);
}

/// Interrupts the connection of a clean-up that waits for /run/go. Nobody else may change the host before it ends.
async fn goes_on_without_connection(host: &Host, access: &Access, cleaning: CleanUp) {
    let first = tokio::spawn({
        let (access, cleaning) = (access.clone(), cleaning.clone());
        async move { clean_up(&access, &cleaning).await }
    });
    until("the clean-up", || host.test("[ -e /run/cleaning ]")).await;
    first.abort();
    until("the end of the connection", || !host.test("pgrep -f '[s]shd.*@notty' > /dev/null")).await;
    assert_eq!(clean_up(access, &cleaning).await.unwrap_err().reason, Reason::HostBusy);
    host.sh("touch /run/go");
    until("the end of the clean-up", || !host.test("[ -e /run/k0smotron/lock ]")).await;
}

const SLOW: &str = "touch /run/cleaning; until [ -e /run/go ]; do sleep 0.1; done";

#[tokio::test]
async fn r2_a_clean_up_that_goes_on_without_a_connection_keeps_the_lock() {
    let host = Host::start();
    host.add_k0s();
    let access = access(&host, host.port);
    let job = job_of("uid-1", worker(""));
    run(&access, &job).await.unwrap();
    host.sh(&format!("sed -i 's|^reset)|reset) {SLOW};|' /usr/local/bin/k0s"));
    goes_on_without_connection(&host, &access, undo(&job)).await;
    assert!(!host.test("[ -e /var/lib/k0smotron ] || [ -e /var/lib/k0s ]"));
}

#[tokio::test]
async fn r2_a_clean_up_command_of_the_user_that_goes_on_without_a_connection_keeps_the_lock() {
    let host = Host::start();
    host.add_k0s();
    let access = access(&host, host.port);
    let job = job_of("uid-1", worker(""));
    run(&access, &job).await.unwrap();
    let commands = Some(vec![SLOW.to_owned(), "[ \"$(umask)\" = 0022 ]".to_owned()]);
    let cleaning = CleanUp { commands, ..undo(&job) };
    goes_on_without_connection(&host, &access, cleaning.clone()).await;
    assert!(matches!(clean_up(&access, &cleaning).await.unwrap(), CleanedUp::K0sLeft(_)));
}

/// The first clean-up could not be reported, so the object still says that its host is provisioned.
#[tokio::test]
async fn a_repeated_clean_up_keeps_the_files_that_the_first_one_has_put_back() {
    let host = Host::start();
    host.add_k0s();
    let access = access(&host, host.port);
    host.sh("echo mine > /etc/k0s.token");
    let job = job_of("uid-1", worker(""));
    run(&access, &job).await.unwrap();
    let cleaning = CleanUp { provisioned: true, ..undo(&job) };
    assert!(matches!(clean_up(&access, &cleaning).await.unwrap(), CleanedUp::Clean(_)));
    assert_eq!(host.sh("cat /etc/k0s.token").trim(), "mine");
    let before = everything(&host);
    assert!(matches!(clean_up(&access, &cleaning).await.unwrap(), CleanedUp::NotOurs { in_use: false, .. }));
    assert_unchanged(&host, &before);
}

/// The Go implementation leaves no marks, and in this case it could not report the success either.
#[tokio::test]
async fn a_host_that_the_go_implementation_has_bootstrapped_is_taken_over_and_cleaned() {
    let host = Host::start();
    host.add_k0s();
    let access = access(&host, host.port);
    let everything = "find /etc /run /var/lib /opt -not -path '/run/sshd*' | sort";
    let before = host.sh(everything);
    let job = job_of("uid-1", worker(""));
    run(&access, &job).await.unwrap();
    host.sh("rm -rf /var/lib/k0smotron /etc/k0smotron");
    let installs = host.sh("cat /var/lib/k0s/installs");
    run(&access, &job).await.unwrap();
    assert_eq!(host.sh("cat /var/lib/k0s/installs"), installs, "nothing is run twice");
    assert!(matches!(clean_up(&access, &undo(&job)).await.unwrap(), CleanedUp::Clean(_)));
    assert_eq!(host.sh(everything), before);
}

#[tokio::test]
async fn t26_a_host_of_the_go_implementation_that_we_never_logged_in_to_loses_its_token() {
    let host = Host::start();
    host.add_k0s();
    let (access, job) = (access(&host, host.port), job_of("uid-1", worker("")));
    run(&access, &job).await.unwrap();
    host.sh("rm -rf /var/lib/k0smotron /etc/k0smotron; ls /etc/k0s.token");
    let mut undo = undo(&job);
    (undo.provisioned, undo.marked) = (true, false);
    undo.facts.files = takeover::hosts::files_to_remove(None);
    assert!(matches!(clean_up(&access, &undo).await.unwrap(), CleanedUp::Clean(_)));
    assert!(!host.test("[ -e /etc/k0s.token ] || [ -e /var/lib/k0s ]"));
}

/// A manager was suspended for a while. When it goes on, another one works on the host.
#[tokio::test]
async fn r2_a_manager_that_has_lost_the_lock_changes_nothing_more() {
    let host = Host::start();
    host.add_k0s();
    let access = access(&host, host.port);
    host.sh("printf '#!/bin/sh\\necho other run 1 1 > /run/k0smotron/lock\\n' > /usr/local/bin/chown; \
         chmod 755 /usr/local/bin/chown");
    let mut token = File::new("/etc/k0s.token", Permissions::PRIVATE, TOKEN.to_owned());
    token.owner = Some("root:root".to_owned());
    let job = job_of("uid-1", payload(vec![token], &["touch /run/it-ran", SENTINEL]));
    let failure = run(&access, &job).await.unwrap_err();
    assert!(failure.to_string().contains("another manager has taken the lock"), "{failure}");
    assert!(!host.test("[ -e /run/it-ran ]"));
}

/// If the node of a manager loses its power, the host does not notice that the connection has ended.
#[tokio::test]
async fn r2_a_silent_connection_loses_the_lock_and_one_in_use_does_not() {
    let host = Host::start();
    host.add_k0s();
    let access = access(&host, host.port);
    let job = job_of("uid-1", worker(""));
    host.sh("mkdir -p /run/k0smotron; setsid sleep 1000 < /dev/null > /dev/null 2>&1 & \
         echo \"other run $! $(sed 's/.*) //' /proc/$!/stat | cut -d' ' -f20) beats\" > /run/k0smotron/lock");
    assert_eq!(run(&access, &job).await.unwrap_err().reason, Reason::HostBusy);
    let silent = "touch -d '3 minutes ago' /run/k0smotron/lock";
    host.sh(silent);
    run(&access, &job).await.unwrap();
    assert!(!host.test("pgrep -x sleep > /dev/null"));

    let commands = Some(vec![SLOW.to_owned()]);
    let cleaning = CleanUp { commands, ..undo(&job) };
    let cleaning = tokio::spawn(async move { clean_up(&access, &cleaning).await });
    until("the clean-up", || host.test("[ -e /run/cleaning ]")).await;
    host.sh(silent);
    until("a sign of life", || host.test("[ -z \"$(find /run/k0smotron/lock -mmin +1)\" ]")).await;
    host.sh("touch /run/go");
    assert!(matches!(cleaning.await.unwrap().unwrap(), CleanedUp::K0sLeft(_)));
}
