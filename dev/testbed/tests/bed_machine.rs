//! Tests of machines on this computer. They need root. The first run builds the root file system, which takes a
//! minute.

#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    reason = "a helper of a test fails like a test"
)]

mod machine_support;

use machine_support::{announced, busybox_image, left_behind, options, ssh};
use std::time::{Duration, Instant};
use testbed::machine::{
    Machine, MachineOptions, Mount, Network, NetworkOptions, fleet, rootfs, sweep, sysctls,
};

const NOTHING: Vec<String> = Vec::new();

#[tokio::test]
async fn a_machine_answers_ssh_within_a_minute_for_root_and_for_those_who_need_sudo() {
    rootfs::ensure().await.unwrap();
    let network = Network::scratch().await.unwrap();
    let start = Instant::now();
    let machine = Machine::start(&network, options("host")).await.unwrap();
    machine.wait_for_ssh().await.unwrap();
    eprintln!("ssh answered after {:.1} s", start.elapsed().as_secs_f32());
    assert!(start.elapsed() < Duration::from_mins(1));
    assert_eq!(ssh(&machine, "root", "id -un; hostname").unwrap(), "root\nhost\n");
    assert_eq!(ssh(&machine, "ubuntu", "sudo -n id -un").unwrap(), "root\n");
    let no_terminal = ssh(&machine, "strict", "sudo -n id -un").unwrap_err();
    assert!(no_terminal.contains("tty"), "{no_terminal}");
    assert!(ssh(&machine, "guest", "sudo -n id -un").is_err());
}

#[tokio::test]
async fn cloud_init_executes_the_user_data() {
    let network = Network::scratch().await.unwrap();
    let user_data = "#cloud-config\nwrite_files:\n- {path: /etc/written, content: by cloud-init, permissions: '0600'}\n\
                     runcmd:\n- [sh, -c, 'echo ran > /var/ran']\n";
    let options = MachineOptions { user_data: Some(user_data.to_owned()), ..options("cloudy") };
    let machine = Machine::start(&network, options).await.unwrap();
    machine.wait_for_cloud_init().await.unwrap();
    assert_eq!(machine.read_file("/etc/written").await.unwrap(), "by cloud-init");
    assert_eq!(machine.read_file("/var/ran").await.unwrap(), "ran\n");
    assert_eq!(machine.exec("systemctl --failed --no-legend --plain").await.unwrap(), "", "units failed");
}

#[tokio::test]
async fn three_machines_reach_each_other_and_this_computer_but_no_others() {
    let network = Network::scratch().await.unwrap();
    let start = Instant::now();
    let (one, two, three) = tokio::try_join!(
        Machine::start(&network, options("one")),
        Machine::start(&network, options("two")),
        Machine::start(&network, options("three")),
    )
    .unwrap();
    tokio::try_join!(one.wait_for_ssh(), two.wait_for_ssh(), three.wait_for_ssh()).unwrap();
    eprintln!("three answered ssh after {:.1} s", start.elapsed().as_secs_f32());
    for peer in [two.address(), three.address(), network.gateway()] {
        one.exec(&format!("ping -c 1 -W 2 {peer}")).await.unwrap();
    }
    let listener = tokio::net::TcpListener::bind("0.0.0.0:0").await.unwrap();
    let port = listener.local_addr().unwrap().port();
    let dial = format!("timeout 5 bash -c '</dev/tcp/{}/{port}'", network.gateway());
    let (accepted, dialled) = tokio::join!(listener.accept(), two.exec(&dial));
    dialled.unwrap();
    assert_eq!(accepted.unwrap().1.ip(), two.address());
    // The connection is refused at once; after a timeout the exit code would be 124.
    let outside = three.try_exec("timeout 5 bash -c '</dev/tcp/198.51.100.1/80'").await.unwrap();
    assert_eq!(outside.code, 1, "{}", outside.stderr);
}

#[tokio::test]
async fn a_killed_machine_starts_again_with_its_disk_and_its_host_keys() {
    let network = Network::scratch().await.unwrap();
    let machine = Machine::start(&network, options("phoenix")).await.unwrap();
    machine.wait_for_ssh().await.unwrap();
    let keys = machine.host_keys().unwrap();
    machine.write_file("/etc/kept", "on the root disk").await.unwrap();
    machine.write_file("/var/lib/k0s/kept", "on the k0s disk").await.unwrap();
    machine.write_file("/run/lost", "in memory").await.unwrap();
    machine.kill().await.unwrap();
    assert!(!machine.is_running().unwrap());
    machine.start_again().await.unwrap();
    machine.wait_for_ssh().await.unwrap();
    assert_eq!(machine.read_file("/etc/kept").await.unwrap(), "on the root disk");
    assert_eq!(machine.read_file("/var/lib/k0s/kept").await.unwrap(), "on the k0s disk");
    assert!(machine.read_file("/run/lost").await.is_err());
    assert_eq!(machine.host_keys().unwrap(), keys);
    assert_eq!(ssh(&machine, "root", "hostname").unwrap(), "phoenix\n");
    machine.power_off().await.unwrap();
    assert!(!machine.is_running().unwrap());
}

#[tokio::test]
async fn a_disconnected_or_paused_machine_does_not_answer_until_it_is_connected_or_resumed() {
    let network = Network::scratch().await.unwrap();
    let machine = Machine::start(&network, options("mute")).await.unwrap();
    machine.wait_for_ssh().await.unwrap();
    machine.unplug().await.unwrap();
    assert!(ssh(&machine, "root", "true").is_err());
    machine.exec("true").await.unwrap();
    machine.plug().await.unwrap();
    ssh(&machine, "root", "true").unwrap();
    machine.pause().await.unwrap();
    assert!(ssh(&machine, "root", "true").is_err());
    machine.resume().await.unwrap();
    ssh(&machine, "root", "true").unwrap();
    machine.pause().await.unwrap();
    machine.kill().await.unwrap();
    assert!(!machine.is_running().unwrap());
}

#[tokio::test]
async fn a_machine_uses_its_new_host_keys_after_a_rotation() {
    let network = Network::scratch().await.unwrap();
    let machine = Machine::start(&network, options("changeling")).await.unwrap();
    machine.wait_for_ssh().await.unwrap();
    let before = machine.host_keys().unwrap();
    let after = machine.rotate_host_keys().await.unwrap();
    assert!(before.iter().all(|key| !after.contains(key)));
    // The SSH client accepts only the keys in `after`.
    ssh(&machine, "root", "true").unwrap();
}

#[tokio::test]
async fn a_worker_has_the_mounted_files_and_runs_containers_on_overlayfs() {
    let network = Network::scratch().await.unwrap();
    let scratch = tempfile::tempdir().unwrap();
    let tool = scratch.path().join("tool");
    std::fs::write(&tool, "#!/bin/sh\necho mounted\n").unwrap();
    std::fs::set_permissions(&tool, std::os::unix::fs::PermissionsExt::from_mode(0o755)).unwrap();
    let worker = MachineOptions {
        worker: true,
        mounts: vec![Mount { source: tool, target: "/usr/local/bin/tool".into(), read_only: true }],
        pod_network: true,
        ..options("worker")
    };
    let machine = Machine::start(&network, worker).await.unwrap();
    machine.wait_for_ssh().await.unwrap();
    assert_eq!(machine.exec("tool").await.unwrap(), "mounted\n");
    assert!(machine.exec("echo over > /usr/local/bin/tool").await.is_err());
    machine.exec("timeout 30 sh -c 'until ctr version; do sleep 0.2; done'").await.unwrap();
    machine.import_image(&busybox_image(scratch.path(), "localhost/busybox:test")).await.unwrap();
    let output = machine
        .exec("ctr -n k8s.io run --rm --snapshotter overlayfs localhost/busybox:test first /bin/busybox echo inside")
        .await
        .unwrap();
    assert_eq!(output, "inside\n");
    // kube-proxy and network add-ons need these programs.
    machine.exec("iptables -t nat -S && nft list ruleset && ipset list && conntrack -L").await.unwrap();
    assert_eq!(machine.exec("ctr plugins ls | awk '$2 == \"cri\" {print $NF}'").await.unwrap(), "ok\n");
}

#[tokio::test]
async fn pods_of_two_machines_and_this_computer_reach_each_other() {
    let network = Network::scratch().await.unwrap();
    let scratch = tempfile::tempdir().unwrap();
    let image = busybox_image(scratch.path(), "localhost/busybox:test");
    let worker = |number: u8| MachineOptions {
        worker: true,
        pod_network: true,
        ..options(&format!("worker-{number}"))
    };
    let (one, two) =
        tokio::try_join!(Machine::start(&network, worker(1)), Machine::start(&network, worker(2))).unwrap();
    for machine in [&one, &two] {
        machine.exec("timeout 30 sh -c 'until ctr version; do sleep 0.2; done'").await.unwrap();
        machine.import_image(&image).await.unwrap();
        // host-local assigns .2 first, because .1 is the address of the bridge.
        machine
            .exec("ctr -n k8s.io run -d --cni --snapshotter overlayfs localhost/busybox:test pod /bin/busybox httpd -f -p 80")
            .await
            .unwrap();
    }
    let pod = |machine: &Machine| {
        let (base, _) = machine.pod_subnet().unwrap().split_once('/').unwrap();
        std::net::Ipv4Addr::from(u32::from(base.parse::<std::net::Ipv4Addr>().unwrap()) + 2)
    };
    let ping =
        format!("ctr -n k8s.io task exec --exec-id ping pod /bin/busybox ping -c 1 -W 3 {}", pod(&two));
    one.exec(&ping).await.unwrap();
    let dial = tokio::net::TcpStream::connect((pod(&one), 80));
    tokio::time::timeout(Duration::from_secs(5), dial).await.unwrap().unwrap();
}

#[tokio::test]
async fn nothing_is_left_whether_machine_or_network_is_removed_first_and_after_a_panic() {
    let network = Network::scratch().await.unwrap();
    let (tag, folder) = (network.tag(), network.folder().to_owned());
    let machine = Machine::start(&network, options("brief")).await.unwrap();
    let longer = Machine::start(&network, options("longer")).await.unwrap();
    assert_ne!(left_behind(&tag, &folder), NOTHING, "the search must find a network that exists");
    machine.remove().await.unwrap();
    network.remove().await.unwrap();
    drop(longer);
    assert_eq!(left_behind(&tag, &folder), NOTHING);

    let network = Network::scratch().await.unwrap();
    let (tag, folder) = (network.tag(), network.folder().to_owned());
    let failing = tokio::spawn(async move {
        let _machine = Machine::start(&network, options("doomed")).await.unwrap();
        panic!("this panic is intended");
    });
    failing.await.unwrap_err();
    assert_eq!(left_behind(&tag, &folder), NOTHING);
}

#[tokio::test]
async fn a_sweep_removes_what_a_killed_process_has_left_and_nothing_of_running_ones() {
    let running = Network::scratch().await.unwrap();
    let mut child = std::process::Command::new(std::env::current_exe().unwrap())
        .args(["--exact", "a_process_that_is_killed", "--ignored", "--nocapture"])
        .stdout(std::process::Stdio::piped())
        .spawn()
        .unwrap();
    let (tag, folder) = announced(&mut child);
    child.kill().unwrap();
    child.wait().unwrap();
    // Another test may run a sweep at the same time, and may already be removing the network.
    let start = Instant::now();
    while left_behind(&tag, &folder) != NOTHING && start.elapsed() < Duration::from_secs(20) {
        sweep().await.unwrap();
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    assert_eq!(left_behind(&tag, &folder), NOTHING);
    assert_ne!(left_behind(&running.tag(), running.folder()), NOTHING);
}

#[tokio::test]
#[ignore = "run by the test above, which kills it"]
async fn a_process_that_is_killed() {
    let network = Network::scratch().await.unwrap();
    let _machine = Machine::start(&network, options("orphan")).await.unwrap();
    println!("\nstarted {} {}", network.tag(), network.folder().display());
    std::future::pending::<()>().await;
}

#[tokio::test]
async fn a_fleet_outlives_its_process_and_is_found_by_name_until_it_is_removed() {
    let scratch = tempfile::tempdir().unwrap();
    let state = scratch.path();
    let machines = fleet::up(1, state, false, &MachineOptions::default()).await.unwrap();
    let again = fleet::up(1, state, false, &MachineOptions::default()).await.unwrap();
    assert_eq!(machines, again);
    sweep().await.unwrap();
    assert_eq!(fleet::list(state).unwrap(), machines);
    let machine = Machine::attach(&machines[0].network, "machine-1").unwrap();
    assert_eq!(machine.exec("hostname").await.unwrap(), "machine-1\n");
    assert!(fleet::ssh_key(state).exists());
    let network = Network::attach(&machines[0].network).unwrap();
    let (tag, folder) = (network.tag(), network.folder().to_owned());
    drop((machine, network));
    fleet::down(state).await.unwrap();
    assert_eq!(left_behind(&tag, &folder), NOTHING);
    assert_eq!(fleet::list(state).unwrap(), Vec::new());
}

#[tokio::test]
async fn invalid_options_are_refused_with_the_field_and_the_value() {
    let subnet = Some("10.1.2.3".into());
    let options_of_network = NetworkOptions { name: "refused".into(), subnet, ..NetworkOptions::default() };
    let error = Network::create(options_of_network).await.unwrap_err().to_string();
    assert!(error.contains("subnet \"10.1.2.3\""), "{error}");
    let full = tempfile::tempdir().unwrap();
    std::fs::write(full.path().join("thesis.txt"), "years of work").unwrap();
    let folder = Some(full.path().to_owned());
    let precious = NetworkOptions { name: "precious".into(), folder, ..NetworkOptions::default() };
    let error = Network::create(precious).await.unwrap_err().to_string();
    assert!(error.contains("\"thesis.txt\", which is not a machine"), "{error}");
    assert!(full.path().join("thesis.txt").exists());
    let network = Network::scratch().await.unwrap();
    let far = MachineOptions { ip: Some([192, 0, 2, 7].into()), ..options("far") };
    let nowhere = Mount { source: "/nowhere".into(), target: "/x".into(), read_only: true };
    let poor = MachineOptions { mounts: vec![nowhere], ..options("poor") };
    for (refused, why) in [
        (options("Big"), "machine name \"Big\""),
        (far, "192.0.2.7 is outside"),
        (poor, "/nowhere does not exist"),
    ] {
        let error = Machine::start(&network, refused).await.unwrap_err().to_string();
        assert!(error.contains(why), "{error}");
    }
}

#[test]
fn a_kernel_setting_is_restored_when_its_last_holder_releases_it() {
    let read = || {
        let text = std::fs::read_to_string("/proc/sys/fs/inotify/max_queued_events").unwrap();
        text.trim().parse::<u64>().unwrap()
    };
    let before = read();
    let desired = (before + 1000).to_string();
    let setting = [("fs.inotify.max_queued_events", desired.as_str())];
    sysctls::hold("test-one", &setting).unwrap();
    sysctls::remember("test-two", &[setting[0].0]).unwrap();
    assert_eq!(read(), before + 1000);
    sysctls::release("test-one").unwrap();
    assert_eq!(read(), before + 1000);
    sysctls::release("test-two").unwrap();
    assert_eq!(read(), before);
}
