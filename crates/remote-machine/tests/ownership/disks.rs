//! Volumes, disks and directories of others, which a clean-up must leave.

use remote_machine::host::{Job, clean_up};

use crate::support::Host;
use crate::support::runs::{SENTINEL, access, job_of, payload, run, undo};
use crate::worker;

#[tokio::test]
async fn r4_k0s_is_not_reset_while_a_volume_stays_mounted() {
    let host = Host::start();
    host.add_k0s();
    let (access, job) = (access(&host, host.port), job_of("uid-1", worker("")));
    run(&access, &job).await.unwrap();
    host.sh("v=/var/lib/k0s/kubelet/pods/v; mkdir -p $v /opt/pv/data && mount --bind /opt/pv $v");
    host.sh("cp /bin/umount /opt/umount && mount --bind /bin/false /bin/umount");
    let failure = clean_up(&access, &undo(&job)).await.unwrap_err();
    assert!(failure.message.contains("unmount /var/lib/k0s/kubelet/pods/v"), "{failure}");
    host.sh("/opt/umount /bin/umount");
    clean_up(&access, &undo(&job)).await.unwrap();
    assert!(host.test("[ -d /opt/pv/data ]"));
}

#[tokio::test]
async fn r4_the_database_on_a_disk_that_was_not_mounted_stays() {
    // As after a reboot, and as after the bootstrap of an earlier release.
    for meanwhile in ["mkdir /var/lib/k0s/etcd && mount /var/lib/k0s/etcd", "rm -f /var/lib/k0smotron/disks"]
    {
        let host = Host::start();
        host.add_k0s();
        host.sh("mkdir -p /opt/disk/member && echo '/opt/disk /var/lib/k0s/etcd none bind 0 0' > /etc/fstab");
        let (access, job) = (access(&host, host.port), job_of("uid-1", worker("")));
        run(&access, &job).await.unwrap();
        host.sh(meanwhile);
        for _ in 0..2 {
            let failure = clean_up(&access, &undo(&job)).await.unwrap_err();
            assert!(failure.message.contains("another cluster's database"), "{failure}");
        }
        host.sh("umount /var/lib/k0s/etcd && : > /etc/fstab");
        clean_up(&access, &undo(&job)).await.unwrap();
        assert!(host.test("[ -d /opt/disk/member ] && [ ! -e /var/lib/k0smotron ]"));
    }
}

/// Bootstraps a host with a command that mounts a disk, which the bootstrap cannot see before that.
async fn with_unseen_disk(host: &Host) -> Job {
    host.add_k0s();
    let mount = "mkdir -p /opt/disk /var/lib/k0s/etcd && mount --bind /opt/disk /var/lib/k0s/etcd";
    let commands = [mount, "k0s install worker", "mkdir -p /var/lib/k0s/etcd/member", SENTINEL];
    let job = job_of("uid-1", payload(vec![], &commands));
    run(&access(host, host.port), &job).await.unwrap();
    job
}

#[tokio::test]
async fn r4_a_database_that_is_older_than_the_bootstrap_stays_on_a_disk_that_it_could_not_see() {
    let host = Host::start();
    // Times are compared in whole seconds.
    host.sh("mkdir -p /opt/disk/member && sleep 1.1");
    let (access, job) = (access(&host, host.port), with_unseen_disk(&host).await);
    for _ in 0..2 {
        let failure = clean_up(&access, &undo(&job)).await.unwrap_err();
        assert!(failure.message.contains("another cluster's database"), "{failure}");
    }
    host.sh("umount /var/lib/k0s/etcd");
    clean_up(&access, &undo(&job)).await.unwrap();
    assert!(host.test("[ -d /opt/disk/member ] && [ ! -e /var/lib/k0smotron ]"));
}

#[tokio::test]
async fn r4_the_machines_own_database_goes_from_a_disk_that_the_bootstrap_could_not_see() {
    // The second is as after the bootstrap of an earlier release.
    for meanwhile in ["true", "rm -f /var/lib/k0smotron/disks"] {
        let host = Host::start();
        let job = with_unseen_disk(&host).await;
        host.sh(meanwhile);
        clean_up(&access(&host, host.port), &undo(&job)).await.unwrap();
        assert!(host.test("[ -d /opt/disk ] && [ ! -e /opt/disk/member ]"));
    }
}

#[tokio::test]
async fn r4_a_file_named_owner_does_not_make_a_directory_ours() {
    let host = Host::start();
    host.add_k0s();
    let (access, job) = (access(&host, host.port), job_of("uid-1", worker("")));
    run(&access, &job).await.unwrap();
    host.sh("mkdir /etc/k0smotron/run/app && echo alice > /etc/k0smotron/run/app/owner");
    clean_up(&access, &undo(&job)).await.unwrap();
    assert_eq!(host.sh("ls /etc/k0smotron/run"), "app\n");
}

#[tokio::test]
async fn a_host_with_another_system_is_refused_before_anything_is_written() {
    let host = Host::start();
    host.program("/opt/uname", "#!/bin/sh\necho FreeBSD\n");
    host.sh("mount --bind /opt/uname /bin/uname");
    let failure = run(&access(&host, host.port), &job_of("uid-1", worker(""))).await.unwrap_err();
    assert!(failure.message.ends_with("the bootstrap data is for Linux"), "{failure}");
    assert!(!host.test("[ -e /var/lib/k0smotron ]"));
}
