//! The scripts of `spec.provisionJob`, with OpenSSH but without a pod.

use std::os::unix::fs::PermissionsExt as _;
use std::os::unix::process::CommandExt as _;
use std::time::Duration;
use std::{fs, process};

use api::RemoteMachine;
use remote_machine::failure::Failure;
use remote_machine::host::batch::{self, Batch, Courier};
use remote_machine::job::entrypoint;
use serde_json::json;
use tempfile::TempDir;

use super::*;

struct Pod {
    dir: TempDir,
    remote: RemoteMachine,
}

impl Pod {
    fn new(host: &Host, user: &str) -> Self {
        let dir = TempDir::new().unwrap();
        fs::write(dir.path().join("the key"), host.key()).unwrap();
        fs::set_permissions(dir.path().join("the key"), fs::Permissions::from_mode(0o600)).unwrap();
        fs::write(dir.path().join("known"), format!("* {}", host.host_key_line())).unwrap();
        let options = "-F none -i 'the key' -o 'UserKnownHostsFile known' -o BatchMode=yes";
        let how = json!({"sshCommand": format!("env A=b ssh {options}\n"), "scpCommand": format!("scp -O {options}")});
        let spec = json!({"address": "127.0.0.1", "port": host.port, "user": user, "useSudo": true, "provisionJob": how});
        let remote = json!({"metadata": {"uid": format!("test-{}", host.port)}, "spec": spec});
        Self { dir, remote: serde_json::from_value(remote).unwrap() }
    }
}

/// Kills the processes of a pod that has not ended.
struct Running(process::Child);

impl Drop for Running {
    fn drop(&mut self) {
        if self.0.try_wait().unwrap().is_none() {
            process::Command::new("kill")
                .args(["-KILL", "--", &format!("-{}", self.0.id())])
                .status()
                .unwrap();
            self.0.wait().unwrap();
        }
    }
}

impl Courier for Pod {
    async fn deliver(&self, batch: Batch) -> Result<String, Failure> {
        let at = |name| self.dir.path().join(name);
        let how = self.remote.spec.provision_job.as_ref().unwrap();
        fs::write(at("entrypoint"), entrypoint(&self.remote, how, "message")).unwrap();
        fs::write(at("batch.sh"), &*batch.script).unwrap();
        let mut sh = process::Command::new("sh");
        sh.arg(at("entrypoint"))
            .current_dir(&self.dir)
            .process_group(0)
            .stderr(fs::File::create(at("log")).unwrap());
        let mut running = Running(sh.spawn().unwrap());
        while running.0.try_wait().unwrap().is_none() {
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
        let [message, log] = ["message", "log"].map(|name| fs::read_to_string(at(name)).unwrap());
        assert!(!message.contains(TOKEN) && !log.contains(TOKEN), "{message}{log}");
        let stage = format!("k0smotron-{}.", self.remote.metadata.uid.as_ref().unwrap());
        assert!(
            !fs::read_dir("/tmp").unwrap().any(|it| it
                .unwrap()
                .file_name()
                .to_string_lossy()
                .starts_with(&stage))
        );
        message
            .strip_prefix("report\n")
            .map(str::to_owned)
            .ok_or_else(|| Failure::new(Reason::JobFailed, &*message))
    }

    fn privileged(&self) -> bool {
        true
    }
}

async fn until_unlocked(host: &Host) {
    until("the lock is released", || !host.test("pgrep -f 'K0SMOTRON_PAR[T]' > /dev/null")).await;
}

#[tokio::test]
async fn r41_a_second_pod_continues_the_run_and_the_clean_up_leaves_nothing() {
    let host = Host::start();
    host.add_k0s();
    host.add_user("admin", true);
    host.sh("su admin -c 'sudo -n true'");
    let (pod, before) = (Pod::new(&host, "admin"), everything(&host));
    let text = "'a' \"b\" $c `d` \\ ü\r\n\0";
    let wait = "echo 'it'\\''s $a' >> /var/tmp/runs; until [ -e /var/tmp/go ]; do sleep 0.1; done";
    let files = vec![File::new("/opt/a b/it's@c", Permissions::PRIVATE, text.to_owned())];
    let job = job_of(
        "a",
        payload(files, &[wait, "k0s install worker --data-dir /opt/data", "k0s start", SENTINEL]),
    );
    batch::log_in(&pod, &job.working_dir, &job.payload.files).await.unwrap();
    tokio::select! {
        ended = batch::provision(&pod, &job) => panic!("{ended:?}"),
        () = until("the first command runs", || host.test("[ -e /var/tmp/runs ]")) => {}
    }
    let log = pod.dir.path().join("log");
    fs::remove_file(&log).unwrap();
    let (done, _) = tokio::join!(batch::provision(&pod, &job), async {
        until("the second pod follows", || fs::read_to_string(&log).is_ok_and(|it| it.contains("command 1")))
            .await;
        host.sh("touch /var/tmp/go")
    });
    assert_eq!(done.unwrap().host.operating_system, "linux");
    batch::provision(&pod, &job).await.unwrap();
    assert_eq!(
        host.sh("cat /var/tmp/runs /opt/a*/*; stat -c %a%U /opt/a*/*"),
        format!("it's $a\n{text}600root\n")
    );
    assert_eq!(batch::clean_up(&pod, &undo(&job)).await.unwrap(), CleanedUp::Clean(Vec::new()));
    assert!(matches!(
        batch::clean_up(&pod, &undo(&job)).await.unwrap(),
        CleanedUp::NotOurs { in_use: false, .. }
    ));
    host.nothing_left().await;
    assert_unchanged(&host, &before);
}

#[tokio::test]
async fn r41_a_command_that_forces_a_terminal_bootstraps_and_cleans_the_host() {
    let host = Host::start();
    host.add_k0s();
    host.add_user("admin", true);
    host.sh("su admin -c 'sudo -n true'");
    let (mut pod, job) = (Pod::new(&host, "admin"), job_of("a", worker("")));
    pod.remote.spec.provision_job.as_mut().unwrap().ssh_command.as_mut().unwrap().push_str(" -tt");
    let all = async {
        batch::log_in(&pod, &job.working_dir, &job.payload.files).await.unwrap();
        assert_eq!(batch::provision(&pod, &job).await.unwrap().host.operating_system, "linux");
        assert_eq!(batch::clean_up(&pod, &undo(&job)).await.unwrap(), CleanedUp::Clean(Vec::new()));
    };
    tokio::time::timeout(Duration::from_mins(2), all).await.unwrap();
    host.nothing_left().await;
}

#[tokio::test]
async fn r42_a_host_that_refuses_the_job_or_is_in_use_stays_as_it_was_unless_forced() {
    let host = Host::start();
    host.add_k0s();
    host.add_user_with_password("guest");
    for (user, cause) in [("guest", "password is required"), ("stranger", "Permission denied")] {
        let failure = batch::log_in(&Pod::new(&host, user), "/etc/k0smotron", &[]).await.unwrap_err();
        assert!(failure.message.contains(cause), "{failure}");
    }
    run(&access(&host, host.port), &job_of("a", worker(""))).await.unwrap();
    let (pod, before, mut job) = (Pod::new(&host, "root"), everything(&host), job_of("b", worker("")));
    assert_eq!(batch::provision(&pod, &job).await.unwrap_err().reason, Reason::HostNotClean);
    assert!(matches!(
        batch::clean_up(&pod, &undo(&job)).await.unwrap(),
        CleanedUp::NotOurs { in_use: true, .. }
    ));
    until_unlocked(&host).await;
    assert_unchanged(&host, &before);

    job.force = Some(batch::present_owner(&pod, &job).await.unwrap());
    batch::provision(&pod, &job).await.unwrap();
    assert_eq!(host.sh("cat /var/lib/k0smotron/owner").trim(), job.owner.mark());
    let own = |command: &str| CleanUp { commands: Some(vec![command.to_owned()]), ..undo(&job) };
    let failure = batch::clean_up(&pod, &own("echo 'no way'; exit 3")).await.unwrap_err();
    assert_eq!(failure.message, "spec.cleanUpCommands[0] ended with exit code 3 (no way)");
    assert!(matches!(batch::clean_up(&pod, &own("true")).await.unwrap(), CleanedUp::K0sLeft(_)));

    // That has left k0s without a mark, as the Go implementation does.
    let of_go = CleanUp { provisioned: true, marked: false, ..undo(&job) };
    assert!(matches!(batch::clean_up(&pod, &of_go).await.unwrap(), CleanedUp::Clean(_)));
    assert!(!host.test("[ -e /var/lib/k0s ]"));
}

#[tokio::test]
async fn r42_a_command_that_fails_or_hangs_is_named_without_secrets() {
    let host = Host::start();
    let pod = Pod::new(&host, "root");
    let failing = job_of("a", payload(worker("").files, &["cat /etc/k0s.token; echo; echo no disk; exit 7"]));
    let failure = batch::provision(&pod, &failing).await.unwrap_err();
    assert!(failure.message.starts_with("[redacted]; no disk (exit code 7"), "{failure}");
    batch::clean_up(&pod, &undo(&failing)).await.unwrap();
    let hanging = Job { total_limit: Duration::ZERO, ..job_of("a", payload(Vec::new(), &["sleep 1000"])) };
    assert_eq!(batch::provision(&pod, &hanging).await.unwrap_err().reason, Reason::Timeout);
    host.nothing_left().await;
}
