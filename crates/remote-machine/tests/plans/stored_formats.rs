//! What released managers have stored. Clusters keep it for years, so these samples are never edited or regenerated: a new
//! format gets an additional one.

use std::fs;
use std::process::Command;

use k8s_openapi::ByteString;
use remote_machine::data::Payload;
use remote_machine::facts::{CleanUpFacts, Role};
use remote_machine::host::{Inspection, Verdict, judge};
use remote_machine::owner::Owner;

const SETUP: &str = r##"{"form":1,"files":[{"path":"/etc/a","content":{"text":"a"},"permissions":"0600"},
    {"path":"/etc/b","content":{"base64":"/w=="},"permissions":"0644","owner":"root:root","append":true,"rendering":"Literal"}],
    "commands":[{"script":"true"},{"pipe":[{"words":["echo"]},{"env":[["A","b"]],"words":["cat"]}]},{"run":{"words":["sync"]}}],
    "custom":{"text":"#cloud-config\nruncmd: [date]"},"install":["/opt/k0s","install","worker"]}"##;

/// With another id, or other numbers of the steps, an interrupted bootstrap would repeat commands.
#[test]
fn bootstrap_data_and_the_id_of_its_run() {
    let data = Payload::read(&[("setup".to_owned(), ByteString(SETUP.into()))].into(), None).unwrap();
    assert_eq!(data.run_id("uid-1"), "9c090f7ca0612a77");
    assert_eq!((data.files.len(), data.steps.len()), (2, 4));
    assert_eq!(data.facts.text(), r#"{"role":"worker","k0s":"/opt/k0s","files":["/etc/a"]}"#);
}

#[test]
fn facts_for_the_clean_up() {
    let text =
        r#"{"role":"controller","k0s":"/opt/k0s","resetArgs":["--data-dir","/data"],"files":["/etc/a"]}"#;
    let facts = CleanUpFacts::read(text).unwrap();
    assert_eq!(
        (facts.role, facts.data_dir(), facts.text().as_str()),
        (Some(Role::Controller), "/data", text)
    );
}

#[test]
fn files_on_a_host() {
    let script = concat!(
        include_str!("../../src/host/scripts/common.sh"),
        "H=$W\n",
        include_str!("../../src/host/scripts/inspect.sh")
    );
    for (progress, verdict) in [("run/r/started", Verdict::Resume), ("run/r/done", Verdict::Done)] {
        let dir = tempfile::tempdir().unwrap();
        fs::create_dir_all(dir.path().join("run/r")).unwrap();
        for (file, text) in
            [("owner", "ns/a/uid-1\n"), ("clean-up.sh", "true\n"), ("resetting", ""), (progress, "")]
        {
            fs::write(dir.path().join(file), text).unwrap();
        }
        let output = Command::new("sh")
            .args(["-c", script])
            .envs([("W", dir.path()), ("DATA_DIR", dir.path())])
            .env("RUN", "r")
            .output()
            .unwrap();
        let found = Inspection::parse(&String::from_utf8_lossy(&output.stdout)).unwrap();
        let owner = Owner::new("ns", "a", "after-a-move", Some("ns/a/uid-1"));
        assert!(
            owner.is(found.owner.as_ref().unwrap()) && found.resetting && found.clean_up.is_some(),
            "{found:?}"
        );
        assert_eq!(judge(&found, &owner, true, None).unwrap(), verdict);
    }
}
