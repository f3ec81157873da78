//! `hack/quickstart` up to its first build, on computers whose commands are stubs. `hack/test stock` has the real ones.
#![allow(clippy::unwrap_used, reason = "a test")]

use std::fs;
use std::process::Command;

/// A Debian that lacks only socat. `changes` records a call that would change the computer.
const DEBIAN: &str = r#"
    set -a
    changes() { echo "$*" >>"$HOME/changes"; }
    uname() { if [ "$1" = -s ]; then echo Linux; else echo x86_64; fi; }
    id() { echo 1000; }
    sudo() { [ "$1" = nft ] || changes "$@"; }
    apt-get() { changes apt-get "$@"; }
    dpkg() { echo amd64; }
    dpkg-query() { [ "$4" = socat ] || echo ' installed'; }
    curl() { changes curl; false; }
    ss() { :; }
    ip() { [ "$1" != link ] && echo "${ROUTES:-default via 10.0.0.1 dev eth0}"; }
    cargo() { if [ "$1" = --version ]; then echo "cargo ${CARGO_VERSION:-1.200.0} (abc)"; else changes cargo "$@"; fi; }
    go() { echo go1.200.0; }
"#;

/// What the script prints, and what it changes.
fn run(differences: &str, argument: &str) -> (String, String) {
    let home = tempfile::tempdir().unwrap();
    let mut bash = Command::new("bash");
    bash.args(["-c", &format!("{DEBIAN}\n{differences}\n. \"$0\" {argument}")]);
    bash.arg(crate::checkout().join("hack/quickstart")).env_clear().env("PATH", "/usr/bin:/bin");
    let output = bash.env("HOME", home.path()).env("CARGO_TARGET_DIR", home.path()).output().unwrap();
    (
        String::from_utf8(output.stderr).unwrap(),
        fs::read_to_string(home.path().join("changes")).unwrap_or_default(),
    )
}

fn listening(address: &str) -> String {
    format!("ss() {{ echo 'LISTEN 0 128 {address} *:*'; }}")
}

#[test]
fn a_blocker_is_named_with_its_remedy_before_anything_changes() {
    for (computer, blocker, remedy) in [
        ("uname() { echo Darwin; }", "Darwin", "hack/install"),
        (r#"command() { [ "$2" != apt-get ]; }"#, "needs apt", "hack/install"),
        ("CARGO_VERSION=1.65.0", "cargo 1.65.0", "rustup"),
        (&listening("*:6443"), "taken: 6443", "Stop what uses"),
        (&listening("0.0.0.0:53"), "taken: 53", "Stop what uses"),
        ("ROUTES='10.210.0.0/24 dev eth0'", "10.210.0.0/24 dev eth0", "Disconnect"),
        ("ROUTES='10.211.3.4 dev wg0 table 52'", "10.211.3.4 dev wg0", "Disconnect"),
        ("K0SMOTRON_TIMEOUT_FACTOR=1.5", "K0SMOTRON_TIMEOUT_FACTOR", "whole number"),
    ] {
        let (printed, changes) = run(computer, "up");
        assert!(printed.contains(blocker) && printed.contains(remedy), "{computer}: {printed}");
        assert_eq!(changes, "", "{computer}");
    }
}

#[test]
fn what_is_not_in_the_way_gets_a_warning_at_most() {
    for (computer, warns) in [
        (listening("127.0.0.53%lo:53").as_str(), false),
        (&listening("127.0.0.1:6443"), false),
        (&listening("*:16443"), false),
        ("ROUTES='0.0.0.0/1 dev tun0'", false),
        ("ROUTES='10.209.0.0/16 dev tun0'", false),
        ("ROUTES='10.213.0.0/24 dev k0sm12345br'", false),
        ("ROUTES='10.0.0.0/8 dev tun0'", true),
        ("ROUTES='10.213.7.0/24 dev tun0'", true),
        (
            r"sudo() { printf 'table inet filter {\nchain in {\ntype filter hook input priority 0; policy drop;'; }",
            true,
        ),
    ] {
        let (printed, changes) = run(computer, "up");
        assert_eq!(printed.contains("Warning"), warns, "{computer}: {printed}");
        assert!(changes.contains("cargo build"), "{computer}: {printed}");
    }
}

#[test]
fn missing_packages_are_announced_and_none_may_be_removed_for_them() {
    let (printed, changes) = run("", "up");
    let first = printed.lines().next().unwrap();
    assert!(first.starts_with("Will install") && first.ends_with(" socat"), "{printed}");
    let install = changes.lines().find(|line| line.contains("apt-get install")).unwrap();
    assert!(install.contains(" --no-remove ") && install.ends_with(" socat"), "{install}");
}

#[test]
fn a_newer_go_is_unpacked_into_the_cache_without_root() {
    let old = "go() { echo go1.19.8; }; dpkg-query() { echo ' installed'; }";
    let (printed, _) = run(old, "up");
    assert!(printed.contains("cannot download") && printed.contains("first in PATH"), "{printed}");
    let online = r#"curl() { :; }; tar() { changes tar "${@: -1}"; mkdir "${@: -1}/go"; }"#;
    let (printed, changes) = run(&format!("{old}; {online}"), "up");
    let unpack = changes.lines().find(|line| line.starts_with("tar ")).unwrap();
    assert!(
        unpack.contains("/.cache/k0smotron-rs/go-") && changes.contains("cargo build"),
        "{printed}{changes}"
    );
}

#[test]
fn other_commands_install_and_compile_nothing() {
    for argument in ["down", "status", "shell", "--help", "dwon"] {
        let (printed, changes) = run("", argument);
        assert!(printed.contains("hack/quickstart") && changes.is_empty(), "{argument}: {printed}{changes}");
    }
}
