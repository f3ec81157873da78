//! The keys of the Secret are spelled out, because another release of the control plane provider may have written it.

use api::K0sControllerConfigSpec;
use serde_json::{from_value, json};

use super::*;
use crate::controller::decide::{Start, start};
use crate::host::observe::OwnerFacts;

fn rendered(storage: &str, args: &[&str]) -> anyhow::Result<Ours> {
    rendered_with(storage, args, None)
}

fn rendered_with(storage: &str, args: &[&str], proxy: Option<&str>) -> anyhow::Result<Ours> {
    let spec: K0sControllerConfigSpec = from_value(json!({ "args": args })).unwrap();
    let owner = OwnerFacts::default();
    let source = [
        ("url", "https://s3/c?signed"),
        ("passphrase", "open"),
        ("sha256", "ab"),
        ("ca.crt", "CA"),
        ("storage", storage),
    ];
    let source = source
        .into_iter()
        .chain(proxy.map(|it| ("proxy", it)))
        .map(|(key, value)| (key.to_owned(), value.to_owned().into()));
    add(Ours::default(), &Parts::new(&spec, &owner, None).unwrap(), Some(source.collect()))
}

#[test]
fn the_restore_follows_the_flags_of_k0s_and_keeps_the_url_in_a_private_file() {
    let ours = rendered("etcd", &["--data-dir=/data/", "--config=/own.yaml"]).unwrap();
    let script = ours.start[0].command.to_posix();
    assert!(
        script.contains("/data/etcd/member") && script.contains("/own.yaml") && !script.contains("signed")
    );
    assert_eq!(ours.files[0].content.expose(), b"url = \"https://s3/c?signed\"\ncacert = ca.crt\n");
    assert!(ours.files.iter().all(|file| file.permissions == Permissions::PRIVATE));
    assert!(
        rendered("sqlite", &[]).unwrap().start[0].command.to_posix().contains("/var/lib/k0s/db/state.db")
    );
    assert!(rendered("tape", &[]).is_err());
}

#[test]
fn i31_data_on_the_host_stays_and_stops_the_bootstrap_unless_this_restore_has_put_it_there() {
    let folder = tempfile::Builder::new().prefix("it's $a ").tempdir().unwrap();
    let dir = folder.path().to_str().unwrap();
    let target = format!("{dir}/state.db");
    std::fs::write(&target, "data").unwrap();
    for (mark, goes_on) in [("other", false), ("ab", true)] {
        std::fs::write(format!("{dir}/restored"), mark).unwrap();
        let text = format!("{}\necho k0s starts", script(dir, &target, "ab", "false"));
        let output = std::process::Command::new("sh").args(["-c", &text]).output().unwrap();
        assert_eq!(output.stdout == b"k0s starts\n", goes_on, "{output:?}");
        assert_eq!(std::fs::read(&target).unwrap(), b"data");
    }
}

#[test]
fn i31_a_cluster_is_founded_again_only_by_a_restore_and_without_other_controllers() {
    for (secret, peers, expected) in [
        (Some("s"), json!([]), Start::Initialize),
        (Some("s"), json!([{"name": "former", "deleting": true}]), Start::Join),
        (None, json!([]), Start::Join),
    ] {
        let observed = json!({
            "now": "2026-01-01T00:00:00Z", "config": {"name": "c", "namespace": "ns", "uid": "u"},
            "cluster": {"controlPlaneInitialized": true},
            "missing": [], "missingKeys": [], "peers": peers, "restoresFrom": secret,
        });
        assert_eq!(start(&from_value(observed).unwrap()), expected);
    }
}

#[test]
fn the_proxy_is_in_the_private_file_too() {
    let ours = rendered_with("etcd", &[], Some("http://me:hunter2@p:80")).unwrap();
    let options = b"proxy = \"http://me:hunter2@p:80\"\nnoproxy = \"\"\nproxy-cacert = ca.crt\n";
    assert!(ours.files[0].content.expose().ends_with(options));
    assert!(!ours.start[0].command.to_posix().contains("hunter2"));
}
