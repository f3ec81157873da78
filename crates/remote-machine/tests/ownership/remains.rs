//! Databases and keys that a former cluster, or the clean-up commands of a user, have left on a host.

use remote_machine::failure::Reason;
use remote_machine::host::{CleanUp, CleanedUp, Job, clean_up};

use crate::support::Host;
use crate::support::runs::{SENTINEL, access, job_of, payload, run, undo};
use crate::{forced, scripted, worker};

#[tokio::test]
async fn r4_data_that_the_commands_of_the_user_leave_behind_is_noticed() {
    let host = Host::start();
    host.add_k0s();
    let (access, job) = (access(&host, host.port), job_of("uid-1", worker("")));
    let cleaning = |command: &str| CleanUp { commands: Some(vec![command.to_owned()]), ..undo(&job) };
    run(&access, &job).await.unwrap();
    assert!(matches!(clean_up(&access, &cleaning("k0s stop; k0s reset")).await, Ok(CleanedUp::Clean(_))));
    run(&access, &job).await.unwrap();
    let partial = cleaning("k0s stop; rm /etc/init.d/k0sworker");
    assert!(matches!(clean_up(&access, &partial).await, Ok(CleanedUp::K0sLeft(_))));
    // A manager that was restarted comes to the same conclusion.
    assert!(matches!(clean_up(&access, &partial).await, Ok(CleanedUp::NotOurs { in_use: true, .. })));
}

#[tokio::test]
async fn r4_a_pooled_host_keeps_no_file_of_the_bootstrap_after_the_commands_of_the_user() {
    let host = Host::start();
    host.add_k0s();
    let (access, job) = (access(&host, host.port), job_of("uid-1", worker("")));
    for pooled in [true, false] {
        run(&access, &job).await.unwrap();
        let commands = Some(vec!["k0s stop; k0s reset".to_owned()]);
        clean_up(&access, &CleanUp { commands, pooled, ..undo(&job) }).await.unwrap();
        assert_eq!(host.test("[ -e /etc/k0s.token ]"), !pooled);
    }
}

#[tokio::test]
async fn a_host_with_the_database_of_a_former_cluster_is_used_only_after_a_reset() {
    let host = Host::start();
    host.add_k0s();
    host.sh("mkdir -p /var/lib/k0s/etcd/member");
    let (access, job) = (access(&host, host.port), job_of("uid-1", worker("")));
    let failure = run(&access, &job).await.unwrap_err();
    assert_eq!(failure.reason, Reason::HostNotClean);
    assert!(failure.message.contains("k0s reset --data-dir /var/lib/k0s"), "{failure}");
    run(&access, &forced(&access, job).await).await.unwrap();
    assert!(!host.test("[ -e /var/lib/k0s/etcd ]"));
}

#[tokio::test]
async fn r4_a_file_that_a_forced_bootstrap_replaces_is_put_back() {
    let host = Host::start();
    host.add_k0s();
    host.sh("mkdir -p /var/lib/k0s/etcd/member; printf original > /etc/k0s.token");
    let access = access(&host, host.port);
    let job = forced(&access, job_of("uid-1", worker(""))).await;
    run(&access, &job).await.unwrap();
    clean_up(&access, &undo(&job)).await.unwrap();
    assert!(host.test("grep -qx original /etc/k0s.token"));
}

#[tokio::test]
async fn r4_after_a_forced_bootstrap_that_could_not_reset_the_host_only_the_former_k0s_is_removed() {
    let host = Host::start();
    host.add_k0s();
    host.sh("/usr/local/bin/k0s install worker --data-dir /opt/former; touch /run/reset-fails");
    host.sh("echo original > /etc/k0s.token; mkdir -p /opt/kubelet/pki; touch /opt/kubelet/pki/kubelet.key");
    let access = access(&host, host.port);
    let job = forced(&access, job_of("uid-1", worker("--kubelet-root-dir=/opt/kubelet"))).await;
    assert_eq!(run(&access, &job).await.unwrap_err().reason, Reason::CleanUpFailed);
    host.sh("rm /run/reset-fails");
    clean_up(&access, &undo(&job)).await.unwrap();
    let left = host.sh("find /etc/k0s.token /opt /var/lib -type f 2>/dev/null | sort");
    assert_eq!(left, "/etc/k0s.token\n/opt/kubelet/pki/kubelet.key\n");
}

/// A host with a k0s whose reset removes the service, and leaves the data behind a link.
fn host_with_linked_data(data_dir: &str) -> Host {
    let host = Host::start();
    host.add_k0s();
    host.sh(&format!("mkdir /opt/disk; ln -s /opt/disk {data_dir}"));
    host.sh(&format!("/usr/local/bin/k0s install worker --data-dir {data_dir}"));
    host
}

#[tokio::test]
async fn a_forced_reset_that_has_failed_after_the_service_was_removed_is_repeated() {
    let adopted = "mkdir /var/lib/k0smotron; cd /var/lib/k0smotron; touch adopted; echo ns/a/uid-0 > owner";
    for marks in ["true", adopted] {
        let host = host_with_linked_data("/var/lib/k0s");
        host.sh(&format!("touch /opt/disk/kubelet/pods/one; {marks}"));
        let access = access(&host, host.port);
        let job = forced(&access, job_of("uid-1", worker(""))).await;
        for _ in 0..2 {
            let failure = run(&access, &job).await.unwrap_err();
            assert!(failure.message.contains("empty /opt/disk yourself"), "{failure}");
        }
        // Deleting the new machine would not reset a member of the former cluster that cannot leave, either.
        assert_eq!(host.test("grep -qx LEAVE=if-requested /var/lib/k0smotron/facts"), marks != adopted);
        host.sh("rm -r /opt/disk/*");
        run(&access, &job).await.unwrap();
    }
}

#[tokio::test]
async fn r4_the_commands_of_the_user_do_not_make_up_for_a_forced_reset_that_has_failed() {
    let host = host_with_linked_data("/opt/former");
    let access = access(&host, host.port);
    let job = forced(&access, job_of("uid-1", worker(""))).await;
    run(&access, &job).await.unwrap_err();
    let cleaned = clean_up(&access, &CleanUp { commands: Some(vec!["true".into()]), ..undo(&job) }).await;
    assert!(matches!(cleaned, Ok(CleanedUp::K0sLeft(_))), "{cleaned:?}");
}

#[tokio::test]
async fn r4_the_directory_of_another_kubelet_is_neither_used_nor_removed() {
    let host = Host::start();
    host.add_k0s();
    host.sh("mkdir -p /opt/kubelet/pki && touch /opt/kubelet/pki/kubelet.key");
    let (access, job) =
        (access(&host, host.port), job_of("uid-1", worker("--kubelet-root-dir=/opt/kubelet")));
    assert!(run(&access, &job).await.unwrap_err().message.contains("of another kubelet"));
    clean_up(&access, &undo(&job)).await.unwrap();
    host.sh("mkdir -p /var/lib/k0s/etcd/member && touch /var/lib/k0s/kubelet.conf");
    run(&access, &Job { force: Some("unmarked".into()), ..job }).await.unwrap_err();
    assert!(host.test("[ -e /opt/kubelet/pki/kubelet.key ]"));
}

#[tokio::test]
async fn a_former_worker_that_has_lost_only_its_service_does_not_join_its_former_cluster() {
    let host = Host::start();
    host.add_k0s();
    let (access, job) = (access(&host, host.port), job_of("uid-1", worker("")));
    for left in ["kubelet.conf", "kubelet/pki/kubelet.key", "kubelet/pods/one"] {
        host.sh(&format!(
            "rm -rf /var/lib/k0s; mkdir -p $(dirname /var/lib/k0s/{left}); touch /var/lib/k0s/{left}"
        ));
        let failure = run(&access, &job).await.unwrap_err();
        assert!(
            failure.message.contains("stop that kubelet") && !failure.message.contains("force"),
            "{failure}"
        );
    }
}

#[tokio::test]
async fn directories_of_pods_that_a_reset_leaves_on_a_disk_do_not_count_unless_a_volume_is_mounted() {
    let host = Host::start();
    host.add_k0s();
    let (access, job) = (access(&host, host.port), job_of("uid-1", worker("")));
    for dir in ["kubelet", "kubelet/pods/one"] {
        host.sh(&format!("mkdir -p /var/lib/k0s/{dir} && mount -t tmpfs none /var/lib/k0s/{dir}"));
    }
    assert!(run(&access, &job).await.unwrap_err().message.contains("of another kubelet"));
    host.sh("umount /var/lib/k0s/kubelet/pods/one");
    run(&access, &job).await.unwrap();
}

#[tokio::test]
async fn r4_pods_behind_a_link_are_noticed_and_a_k0s_in_a_container_is_left_alone() {
    let host = Host::start();
    host.add_k0s();
    host.sh("mkdir /opt/disk && ln -s /opt/disk /opt/kubelet && cp /bin/sleep /opt/k0s");
    host.sh("unshare -pf /opt/k0s 999 < /dev/null > /dev/null 2>&1 &");
    let (access, job) =
        (access(&host, host.port), job_of("uid-1", worker("--kubelet-root-dir=/opt/kubelet")));
    run(&access, &job).await.unwrap();
    let failure = clean_up(&access, &undo(&job)).await.unwrap_err();
    assert!(failure.message.contains("empty /opt/disk yourself"), "{failure}");
    host.sh("rmdir /opt/disk/pods");
    clean_up(&access, &undo(&job)).await.unwrap();
    assert!(host.test("grep -qx k0s /proc/[0-9]*/comm"));
}

#[tokio::test]
async fn a_database_that_the_reset_of_another_data_directory_leaves_is_not_used() {
    let host = Host::start();
    host.add_k0s();
    host.sh("mkdir -p /var/lib/k0s/etcd/member; /usr/local/bin/k0s install worker --data-dir /opt/other");
    let access = access(&host, host.port);
    let job = forced(&access, job_of("uid-1", worker(""))).await;
    assert!(run(&access, &job).await.unwrap_err().message.contains("database of a former cluster"));
}

#[tokio::test]
async fn r4_a_kubelet_directory_that_the_commands_of_the_user_leave_is_noticed_and_k0s_stays_to_remove_it() {
    let host = Host::start();
    host.add_k0s();
    host.sh("mv /usr/local/bin/k0s /usr/local/bin/k0s-download");
    let job = job_of("uid-1", scripted("/opt/bin", &["--kubelet-root-dir", "/opt/kubelet"]));
    let access = access(&host, host.port);
    run(&access, &job).await.unwrap();
    let commands = Some(vec!["/opt/bin/k0s stop; /opt/bin/k0s reset".to_owned()]);
    let cleaned = clean_up(&access, &CleanUp { commands, pooled: true, ..undo(&job) }).await;
    assert!(matches!(cleaned, Ok(CleanedUp::K0sLeft(_))), "{cleaned:?}");
    assert!(host.test("[ -d /opt/kubelet/pods ] && [ -x /opt/bin/k0s ] && [ ! -e /etc/k0s.token ]"));
}

#[tokio::test]
async fn i6_commands_that_leave_the_k0s_of_a_first_controller_fail_each_time() {
    let host = Host::start();
    host.add_k0s();
    let commands = ["k0s install controller", "mkdir -p /var/lib/k0s/etcd/member", SENTINEL];
    let job = job_of("uid-1", payload(vec![], &commands));
    let access = access(&host, host.port);
    run(&access, &job).await.unwrap();
    let with =
        |command: &str| CleanUp { commands: Some(vec![command.into()]), must_remove_k0s: true, ..undo(&job) };
    let without_marks = format!("rm -rf /var/lib/k0smotron {}", job.working_dir);
    for command in ["true", "rm /etc/init.d/k0sworker", &without_marks, "true"] {
        let failure = clean_up(&access, &with(command)).await.unwrap_err();
        assert_eq!(failure.reason, Reason::CleanUpFailed, "{command}");
    }
    // For a RemoteMachine that has run nothing there, this is the database of somebody else.
    let refused = clean_up(&access, &CleanUp { begun: false, ..with("true") }).await;
    assert!(matches!(refused, Ok(CleanedUp::NotOurs { in_use: true, .. })), "{refused:?}");
    host.sh("rm -r /var/lib/k0s");
    let cleaned = clean_up(&access, &with("true")).await;
    assert!(matches!(cleaned, Ok(CleanedUp::NotOurs { in_use: false, .. })), "{cleaned:?}");
}

#[tokio::test]
async fn r34_changed_bootstrap_data_resets_no_controller_that_has_started() {
    for (install, database) in
        [("true", "/var/lib/k0s/etcd/member"), ("k0s install controller", "/var/lib/k0s/disk")]
    {
        let host = Host::start();
        host.add_k0s();
        let access = access(&host, host.port);
        let held = |commands: &[&str]| Job { held: true, ..job_of("uid-1", payload(vec![], commands)) };
        run(&access, &held(&["false"])).await.unwrap_err();
        let started =
            run(&access, &held(&[install, &format!("mkdir -p {database}"), "false"])).await.unwrap_err();
        assert_eq!(started.reason, Reason::CommandFailed);
        let refusal = run(&access, &held(&["k0s install controller", SENTINEL])).await.unwrap_err();
        assert!(refusal.message.contains("delete the Machine"), "{refusal}");
        assert!(host.test(&format!("[ -d {database} ]")));
    }
}
