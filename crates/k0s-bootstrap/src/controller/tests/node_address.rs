//! C-88.

use super::*;

/// What iproute2 prints on a host whose second interface is the right one.
const IP: &str = r#"sleep() { true; }; seq() { echo 1; }
k0s() { printf '%s\n' "$@"; }
ip() { case "$2 $7 $8" in
  '-4 dev eth1' | '-4 to 192.0.2.0/24') echo '3: eth1    inet 192.0.2.7/24 brd 192.0.2.255 scope global eth1\  valid_lft forever' ;;
  '-6 to fd00::/8') printf '3: eth1    inet6 fd00::%s/64 scope global %s \\  valid_lft forever\n' 9 temporary 7 dynamic ;;
esac; }"#;

/// The arguments of `k0s install` and the configuration, or the error.
fn run(mut given: Value) -> String {
    let dir = tempfile::tempdir().unwrap();
    merge(&mut given, json!({"workingDir": dir.path(), "preInstalledK0s": true, "k0sInstallDir": ""}));
    let setup = data(joining(spec(given)));
    let config = &setup.files[0];
    std::fs::write(&config.path, config.content.expose()).unwrap();
    let script = format!("{IP}\n{}cat {}", shell(&setup.commands[..2]).replace("/run/", "./"), config.path);
    let out = std::process::Command::new("sh").args(["-c", &script]).current_dir(&dir).output().unwrap();
    String::from_utf8([out.stdout, out.stderr].concat()).unwrap()
}

#[test]
fn the_first_choice_that_a_host_has_reaches_api_etcd_and_kubelet() {
    for (choice, expands, node_ip) in [
        (json!({"ipv4": ["ens4", "eth1"]}), false, "192.0.2.7"),
        (json!({"ipv4": ["192.0.2.0/24"], "ipv6": ["fd00::/8"]}), true, "192.0.2.7,fd00::7"),
    ] {
        let args = ["--enable-worker", "--kubelet-extra-args=--v=$((1+1))"];
        let out = run(json!({"nodeAddress": choice, "shellExpansion": expands, "args": args}));
        let kubelet = format!("=m1 --node-ip={node_ip} --v={}\n", if expands { "2" } else { "$((1+1))" });
        for part in [&*kubelet, r#""address":"192.0.2.7""#, r#""peerAddress":"192.0.2.7""#] {
            assert!(out.contains(part), "{part} is not in {out}");
        }
    }
}

#[test]
fn a_host_without_such_an_address_installs_nothing() {
    let out = run(json!({"nodeAddress": {"ipv4": ["eth2"]}}));
    assert!(out.starts_with("nodeAddress.ipv4: this host has none of eth2;"), "{out}");
}

#[test]
fn what_is_neither_an_interface_nor_a_range_of_its_family_is_refused() {
    for bad in
        ["", "192.0.2", "192.0.2.0/33", "192.0.2.0/024", "fd00::/8", "eth*", "eth0 eth1", "$(id)", "-4"]
    {
        let errors = first(spec(json!({"nodeAddress": {"ipv4": ["eth0.7", "192.0.2.1", bad]}}))).host.errors;
        assert!(format!("{errors:?}").contains("spec.nodeAddress.ipv4[2]"), "{bad}");
    }
}

#[test]
fn a_kubelet_without_addresses_gets_a_warning_in_a_dual_stack_cluster() {
    let warns = |given: Value| {
        let observed = first(json!({"config": {"spec": given}, "cluster": {"dualStack": true}}));
        format!("{:?}", plan(&observed).events).contains("NodeAddressMissing")
    };
    assert!(warns(json!({"args": ["--enable-worker"]})));
    assert!(!warns(
        json!({"args": ["--enable-worker"], "nodeAddress": {"ipv4": ["eth0"], "ipv6": ["eth0"]}})
    ));
    assert!(!warns(json!({})));
}
