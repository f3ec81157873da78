//! Bootstrap and clean-up of a host with systemd: one that loses its power, and a controller that hangs. Needs root.

#![allow(clippy::unwrap_used, reason = "a test ends at the first surprise")]

use std::path::Path;
use std::process::Command;
use std::time::Duration;

use k8s_openapi::ByteString;
use remote_machine::data::Payload;
use remote_machine::facts::Role;
use remote_machine::failure::{Failure, Reason};
use remote_machine::host::{Access, CleanUp, CleanedUp, Job, Leave, clean_up, provision, service_failure};
use remote_machine::owner::Owner;
use remote_machine::ssh::{Target, Trust, UserKey, pins};
use testbed::machine::{Machine, MachineFile, MachineOptions, Mount, Network};
use testbed::wait::Polling;

/// As much of k0s as leaves a systemd unit, a process and data.
const K0S: &str = r#"#!/bin/sh
set -e
unit=/etc/systemd/system/k0sworker.service
case "$1" in
install)
  mkdir -p /var/lib/k0s; echo installed >> /var/lib/k0s/installs
  printf '[Service]\nExecStart=/usr/local/bin/k0s-sleep 1000000\n[Install]\nWantedBy=multi-user.target\n' > $unit
  cp /bin/sleep /usr/local/bin/k0s-sleep
  systemctl enable k0sworker ;;
start) systemctl start k0sworker ;;
reset) [ "$(systemctl is-active k0sworker)" != active ]; systemctl disable k0sworker; rm -rf /var/lib/k0s/* $unit /usr/local/bin/k0s-sleep; systemctl daemon-reload ;;
esac
"#;

const DATA: &str = "#cloud-config
write_files:
- {path: /etc/k0s.token, content: super-secret-join-token, permissions: '0600'}
runcmd:
- k0s install worker --token-file /etc/k0s.token
- echo waits >> /var/log/steps; until [ -e /var/go ]; do sleep 0.1; done
- [k0s, start]
- mkdir -p /run/cluster-api && touch /run/cluster-api/bootstrap-success.complete
";

/// A controller with a child process and a leave service. Both services hang when they stop, if /run/hangs exists.
const CONTROLLER: &str = r#"#cloud-config
write_files:
- path: /usr/local/bin/k0s
  permissions: '0755'
  content: |
    #!/bin/sh
    echo "$@" >> /var/log/calls
- path: /etc/systemd/system/k0scontroller.service
  content: |
    [Service]
    KillMode=process
    ExecStart=/bin/sh -c '[ ! -e /run/hangs ] || { trap "" TERM; sleep 7777 & }; exec sleep 7777'
- path: /etc/systemd/system/k0sleave.service
  content: |
    [Service]
    Type=oneshot
    RemainAfterExit=yes
    TimeoutStopSec=180
    ExecStop=/bin/test ! -e /run/refused
    ExecStop=/bin/sh -c '[ ! -e /run/hangs ] || sleep 7777; systemctl is-active k0scontroller >> /var/log/calls'
    [Install]
    WantedBy=multi-user.target
runcmd:
- systemctl enable --now k0sleave && systemctl start k0scontroller
- mkdir -p /run/cluster-api && touch /run/cluster-api/bootstrap-success.complete
"#;

struct Bed {
    machine: Machine,
    key: UserKey,
    _network: Network,
}

impl Bed {
    async fn start() -> Self {
        Self::with(Vec::new()).await
    }

    async fn with(mounts: Vec<Mount>) -> Self {
        let keys = tempfile::tempdir().unwrap();
        let path = keys.path().join("key");
        keygen(&path);
        let public = std::fs::read_to_string(path.with_extension("pub")).unwrap();
        let network = Network::scratch().await.unwrap();
        let options = MachineOptions {
            name: "host".to_owned(),
            authorized_keys: vec![public.trim().to_owned()],
            files: vec![MachineFile {
                path: "/usr/local/bin/k0s".to_owned(),
                content: K0S.to_owned(),
                mode: 0o755,
            }],
            mounts,
            ..MachineOptions::default()
        };
        let machine = Machine::start(&network, options).await.unwrap();
        machine.wait_for_ssh().await.unwrap();
        let key = UserKey::parse(&std::fs::read_to_string(path).unwrap(), None, None).unwrap();
        Self { machine, key, _network: network }
    }

    async fn loses_power(&self) {
        self.machine.kill().await.unwrap();
        self.machine.start_again().await.unwrap();
        self.machine.wait_for_ssh().await.unwrap();
    }

    /// Waits until a command succeeds on the host.
    async fn until(&self, command: &str) {
        let succeeds = || async { Ok(self.machine.exec(command).await.is_ok()) };
        Polling::of(Duration::from_mins(1)).until(command, succeeds).await.unwrap();
    }

    fn access(&self, user: &str) -> Access {
        let address = self.machine.address().to_string();
        let pinned = pins(&self.machine.host_keys().unwrap(), None, &address, 22).unwrap();
        Access {
            target: Target {
                address,
                port: 22,
                user: user.to_owned(),
                connect: Duration::from_secs(5),
                via: None,
            },
            trust: Trust::Only(pinned),
            key: self.key.clone(),
            privileged: user != "root",
        }
    }
}

fn keygen(path: &Path) {
    let made = Command::new("ssh-keygen").args(["-q", "-t", "ed25519", "-N", "", "-f"]).arg(path).status();
    assert!(made.unwrap().success());
}

fn job() -> Job {
    job_of(DATA, Role::Worker)
}

fn job_of(data: &str, role: Role) -> Job {
    let data = [("value".to_owned(), ByteString(data.as_bytes().to_vec()))].into();
    let payload = Payload::read(&data, Some(role)).unwrap();
    Job {
        owner: Owner::new("ns", "m", "uid", None),
        run: payload.run_id("uid"),
        working_dir: "/etc/k0smotron".to_owned(),
        payload,
        as_script: false,
        command_limit: Duration::from_mins(2),
        total_limit: Duration::from_mins(5),
        force: None,
        held: false,
    }
}

fn undo(job: &Job, leave: Leave) -> CleanUp {
    CleanUp {
        owner: job.owner.clone(),
        provisioned: true,
        marked: true,
        working_dir: "/etc/k0smotron".to_owned(),
        facts: job.payload.facts.clone(),
        commands: None,
        pooled: false,
        begun: true,
        must_remove_k0s: false,
        leave,
        limit: Duration::from_mins(1),
    }
}

async fn attempt(access: Access) -> Result<(), Failure> {
    provision(&access, &job(), &|_| {}).await.map(drop)
}

#[tokio::test]
async fn r2_after_a_power_failure_the_bootstrap_goes_on_at_the_interrupted_command() {
    let bed = Bed::start().await;
    let before = bed.machine.exec("find /etc /var/lib/k0s 2>/dev/null | sort || true").await.unwrap();
    let running = tokio::spawn(attempt(bed.access("ubuntu")));
    bed.until("cat /var/log/steps").await;
    bed.loses_power().await;
    let cut = tokio::time::timeout(Duration::from_mins(2), running).await.unwrap().unwrap();
    assert_eq!(cut.unwrap_err().reason, Reason::ConnectFailed);
    // The manager is killed, the commands finish, and the host loses its power before anybody has read their result.
    let unobserved = tokio::spawn(attempt(bed.access("ubuntu")));
    bed.until("[ $(wc -l < /var/log/steps) = 2 ]").await;
    unobserved.abort();
    bed.machine.exec("touch /var/go").await.unwrap();
    bed.until("ls /etc/k0smotron/run/*/ran").await;
    bed.loses_power().await;
    attempt(bed.access("ubuntu")).await.unwrap();
    assert_eq!(bed.machine.exec("cat /var/lib/k0s/installs").await.unwrap(), "installed\n");
    assert_eq!(bed.machine.exec("cat /var/log/steps").await.unwrap(), "waits\nwaits\n");
    bed.until("systemctl is-active k0sworker").await;

    clean_up(&bed.access("ubuntu"), &undo(&job(), Leave::IfRequested)).await.unwrap();
    assert_eq!(bed.machine.exec("find /etc /var/lib/k0s 2>/dev/null | sort || true").await.unwrap(), before);
    // One user for whom sudo requires a terminal, and one without sudo.
    attempt(bed.access("strict")).await.unwrap();
    let denied = attempt(bed.access("guest")).await.unwrap_err();
    assert_eq!(denied.reason, Reason::PrivilegeDenied, "{denied}");
}

#[tokio::test]
async fn r34_the_leave_service_stops_before_k0s_and_a_controller_that_hangs_is_killed() {
    let bed = Bed::start().await;
    let (access, job) = (bed.access("root"), job_of(CONTROLLER, Role::Controller));
    let traces = "find /etc | sort; systemctl list-units --all --no-legend 'k0s*'; grep -las 'sleep.777[7]' /proc/[0-9]*/cmdline; true";
    let before = bed.machine.exec(traces).await.unwrap();
    for (leave, prepare, calls) in [
        (Leave::IfRequested, "touch /run/refused", "active\nreset\n"),
        (Leave::Now, "true", "active\netcd leave\nreset\n"),
        (Leave::Never, "touch /run/hangs", "reset\n"),
    ] {
        bed.machine.exec(prepare).await.unwrap();
        provision(&access, &job, &|_| {}).await.unwrap();
        if leave == Leave::IfRequested {
            let failure = clean_up(&access, &undo(&job, leave)).await.unwrap_err();
            assert!(failure.message.contains("could not leave etcd"), "{failure}");
            bed.machine.exec("systemctl is-active k0scontroller && rm /run/refused").await.unwrap();
        }
        // This has a limit of one minute, which is less than systemd would wait for either service.
        clean_up(&access, &undo(&job, leave)).await.unwrap();
        assert_eq!(bed.machine.exec("cat /var/log/calls; rm /var/log/calls").await.unwrap(), calls);
        assert_eq!(bed.machine.exec(traces).await.unwrap(), before, "{leave:?}");
    }
}

#[tokio::test]
async fn r4_no_data_stays_on_a_disk_for_etcd_or_behind_a_link() {
    // Like k0s, this unmounts what is below its data directory before it removes that.
    let data = CONTROLLER.replace(
        r#"echo "$@" >> /var/log/calls"#,
        "systemctl stop pod; umount /var/lib/k0s/etcd; rm -rf /var/lib/k0s/* /data",
    );
    let bed = Bed::start().await;
    let (access, job) = (bed.access("root"), job_of(&data, Role::Controller));
    let disk = "mkdir -p /mnt/disk /var/lib/k0s/etcd && touch /mnt/disk/other && \
        echo '/mnt/disk /var/lib/k0s/etcd none bind 0 0' >> /etc/fstab && mount /var/lib/k0s/etcd";
    bed.machine.exec(disk).await.unwrap();
    provision(&access, &job, &|_| {}).await.unwrap();
    // A hosted control plane on this host outlives the service, and the disk is not mounted at first.
    let pod = "cp /bin/sleep /opt/k0s && systemd-run -u pod -p KillSignal=KILL unshare -pf /opt/k0s 999";
    bed.machine.exec(&format!("{pod} && mkdir /mnt/disk/member && umount /var/lib/k0s/etcd")).await.unwrap();
    let failure = clean_up(&access, &undo(&job, Leave::Never)).await.unwrap_err();
    assert!(failure.message.contains("was not mounted has a database"), "{failure}");
    clean_up(&access, &undo(&job, Leave::Never)).await.unwrap();
    assert_eq!(bed.machine.exec("ls /var/lib/k0s/etcd").await.unwrap(), "other\n");
    let again = clean_up(&access, &undo(&job, Leave::Never)).await;
    assert!(matches!(again, Ok(CleanedUp::NotOurs { in_use: false, .. })), "{again:?}");

    let job = job_of(
        &data.replace(
            "- systemctl enable",
            "- k0s install controller --data-dir=/data/\n- ln -s /mnt/disk /data\n- systemctl enable",
        ),
        Role::Controller,
    );
    provision(&access, &job, &|_| {}).await.unwrap();
    for _ in 0..2 {
        let failure = clean_up(&access, &undo(&job, Leave::Never)).await.unwrap_err();
        assert!(failure.message.contains("empty /mnt/disk yourself"), "{failure}");
    }
    bed.machine.exec("rm /mnt/disk/other").await.unwrap();
    clean_up(&access, &undo(&job, Leave::Never)).await.unwrap();
}

/// Installs a service and fails like k0s, where `K0S_BINARY` names no real one.
const CRASHING: &str = r#"#!/bin/sh
case "$1" in
install) printf '[Service]\nExecStart=/opt/k0s %s\nRestart=always\nRestartSec=10\n' "$2" > "/etc/systemd/system/k0s$2.service" ;;
worker) echo 'Error: failed to decode join token' >&2; exit 1 ;;
controller) echo 'Error: fork/exec /srv/nx/k0s/bin/etcd: permission denied' >&2; exit 1 ;;
esac
"#;

#[tokio::test]
async fn r37_the_last_error_of_a_worker_and_of_a_controller_is_found() {
    let real = std::env::var_os("K0S_BINARY").filter(|path| !path.is_empty());
    let mounts =
        real.iter().map(|path| Mount { source: path.into(), target: "/opt/k0s".into(), read_only: true });
    let bed = Bed::with(mounts.collect()).await;
    if real.is_none() {
        bed.machine.write_file("/opt/k0s", CRASHING).await.unwrap();
        bed.machine.exec("chmod +x /opt/k0s").await.unwrap();
    }
    let (access, owner) = (bed.access("ubuntu"), job().owner);
    let failure = async || service_failure(&access, &owner, "/etc/k0smotron", &[]).await.unwrap();
    assert_eq!(failure().await, None);
    bed.machine
        .exec("mkdir -p /srv/nx && mount -t tmpfs -o noexec nx /srv/nx && echo damaged > /etc/token")
        .await
        .unwrap();
    for (role, args, cause) in [
        ("worker", "--token-file /etc/token", "token"),
        ("controller", "--data-dir=/srv/nx/k0s", "permission denied"),
    ] {
        bed.machine
            .exec(&format!("/opt/k0s install {role} {args} --ignore-pre-flight-checks"))
            .await
            .unwrap();
        assert!(failure().await.unwrap().starts_with("k0s is not running;"));
        bed.machine.exec(&format!("systemctl start k0s{role}")).await.unwrap();
        bed.until(&format!("journalctl -u k0s{role} | grep 'Main process exited'")).await;
        let message = failure().await.unwrap();
        assert!(
            message.contains(cause) && message.contains(&format!("journalctl -u k0s{role}")),
            "{message}"
        );
        bed.machine
            .exec(&format!("systemctl stop k0s{role} && rm /etc/systemd/system/k0s{role}.service"))
            .await
            .unwrap();
    }
}

/// Autopilot restarts k0s with SIGTERM, and systemd starts it again ten seconds later.
#[tokio::test]
async fn r37_a_restart_for_an_update_is_no_failure_but_a_killed_k0s_is() {
    let bed = Bed::with(Vec::new()).await;
    let unit = "[Service]\nExecStart=/bin/sleep 7777\nRestart=always\nRestartSec=600\n";
    bed.machine.write_file("/etc/systemd/system/k0scontroller.service", unit).await.unwrap();
    let (access, owner) = (bed.access("ubuntu"), job().owner);
    for (signal, is_failure) in [("TERM", false), ("KILL", true)] {
        let end =
            format!("systemctl restart k0scontroller && systemctl kill --signal {signal} k0scontroller");
        bed.machine.exec(&end).await.unwrap();
        bed.until("systemctl show -p SubState k0scontroller | grep auto-restart").await;
        let failure = service_failure(&access, &owner, "/etc/k0smotron", &[]).await.unwrap();
        assert_eq!(failure.is_some(), is_failure, "{signal}: {failure:?}");
    }
}

#[tokio::test]
async fn r4_a_clean_up_leaves_what_is_on_volumes() {
    let real = std::env::var_os("K0S_BINARY").filter(|path| !path.is_empty());
    let mounts =
        real.iter().map(|path| Mount { source: path.into(), target: "/opt/k0s".into(), read_only: true });
    let bed = Bed::with(mounts.collect()).await;
    let sh = async |command: &str| bed.machine.exec(command).await.unwrap();
    if real.is_none() {
        let k0s = "#!/bin/sh\n[ $1 != reset ] || rm -rf \"${5:-$3/kubelet}\" \"$3\"\n";
        bed.machine.write_file("/opt/k0s", k0s).await.unwrap();
        sh("chmod +x /opt/k0s").await;
    }
    sh("mkdir -p /big/k0s /pv && echo x > /pv/file && ln -s /big/k0s /link && ln -s /big /parent").await;
    let access = bed.access("root");
    for (args, kubelet) in [
        ("--data-dir=/link", "/link/kubelet"),
        ("--data-dir=/parent/data", "/parent/data/kubelet"),
        ("--data-dir=/data --kubelet-root-dir=/parent/own", "/parent/own"),
    ] {
        let sentinel = DATA.lines().last().unwrap();
        let data = format!("#cloud-config\nruncmd:\n- /opt/k0s install worker {args}\n{sentinel}\n");
        let job = job_of(&data, Role::Worker);
        provision(&access, &job, &|_| {}).await.unwrap();
        sh(&format!(
            "set -e; mkdir -p {kubelet}; cd {kubelet}; \
             for v in pods/u/volumes/v 'pods/u/volume-subpaths/a 1' plugins/csi/globalmount; do \
             mkdir -p \"$v\"; mount --bind /pv \"$v\"; done; \
             systemd-run -p Type=exec -p WorkingDirectory={kubelet}/pods/u/volumes/v sleep 999"
        ))
        .await;
        let mut cleaned = clean_up(&access, &undo(&job, Leave::Never)).await;
        assert_eq!(sh("cat /pv/file").await, "x\n", "{args}");
        // A real k0s unpacks containerd behind the link.
        if cleaned.as_ref().is_err_and(|it| it.message.contains("empty /big/k0s yourself")) {
            sh("find /big/k0s -mindepth 1 -delete").await;
            cleaned = clean_up(&access, &undo(&job, Leave::Never)).await;
        }
        cleaned.unwrap();
    }
}
