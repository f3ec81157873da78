//! What Ignition makes of our bootstrap data.

use bootstrap_data::{
    BOOTSTRAP_UNIT, Command, File, IgnitionOptions, NodeSetup, Permissions, Phase, ScriptOptions, Step,
    ignition, with_bootstrap_script,
};
use serde_json::{Value, json};

use super::{ask, dialects};

fn setup(files: Vec<File>) -> NodeSetup {
    let steps = [Step { phase: Phase::Install, command: Command::run(["k0s", "install", "worker"]) }];
    let options = ScriptOptions { working_dir: Some("/opt/100% k0s/"), ..ScriptOptions::default() };
    with_bootstrap_script(files, &steps, options).unwrap()
}

fn question(setup: &NodeSetup, variant: &str, version: &str, additional_config: Option<&str>) -> Value {
    let text = ignition(setup, IgnitionOptions { variant, version, additional_config }).unwrap();
    json!({"ignition": text.expose_str().unwrap(), "merge": true})
}

fn file<'a>(meaning: &'a Value, path: &str) -> &'a Value {
    meaning["storage"]["files"].as_array().unwrap().iter().find(|file| file["path"] == path).unwrap()
}

#[test]
fn ignition_reports_nothing_on_our_data_in_any_version() {
    let setup = setup(vec![
        File::new("/etc/hosts", Permissions::PUBLIC, "ours".to_owned()),
        File::new("/etc/k0s.token", Permissions::PRIVATE, "{{ é }} 100%\n".to_owned()),
        File::new("/etc/empty", Permissions::PUBLIC, String::new()),
        File::new("/etc//./hosts", Permissions::PUBLIC, "of the user".to_owned()),
        File::new("/etc/motd", Permissions::PUBLIC, "first".to_owned()),
        File {
            append: true,
            owner: Some("core:0".to_owned()),
            ..File::new("/etc/motd", Permissions::PUBLIC, "more".to_owned())
        },
    ]);
    let dialects = dialects();
    let answers = ask(dialects.iter().map(|(variant, version, _)| question(&setup, variant, version, None)));
    for ((variant, version, spec), answer) in dialects.iter().zip(answers) {
        assert_eq!(answer.report, "", "{variant} {version}");
        assert!(
            answer.text.starts_with(&format!(r#"{{"ignition":{{"version":"3.{spec}.0""#)),
            "{variant} {version}"
        );
        let token = file(&answer.meaning, "/etc/k0s.token");
        assert_eq!(
            (&token["mode"], &token["contents"]["content"]),
            (&json!(0o600), &json!("{{ é }} 100%\n"))
        );
        let hosts = file(&answer.meaning, "/etc/hosts");
        assert_eq!(
            (&hosts["overwrite"], &hosts["contents"]["content"]),
            (&json!(true), &json!("of the user"))
        );
        let motd = file(&answer.meaning, "/etc/motd");
        assert_eq!([&motd["contents"]["content"], &motd["append"][0]["content"]], ["first", "more"]);
        assert_eq!((&motd["user"], &motd["group"]), (&json!({"name": "core"}), &json!({"id": 0})));
    }
}

#[test]
fn c12_the_unit_runs_the_script_at_each_boot_until_it_has_succeeded() {
    let meaning = ask([question(&setup(Vec::new()), "flatcar", "1.1.0", None)]).remove(0).meaning;
    let unit = &meaning["systemd"]["units"][0];
    assert_eq!((&unit["name"], &unit["enabled"]), (&json!(BOOTSTRAP_UNIT), &json!(true)));
    insta::assert_snapshot!(unit["contents"].as_str().unwrap());
    let script =
        file(&meaning, "/opt/100% k0s/k0smotron-bootstrap.sh")["contents"]["content"].as_str().unwrap();
    assert!(script.contains("k0smotron_state=/var/lib/k0smotron\n"));
    assert!(script.contains(">\"$k0smotron_state/bootstrap.done\"\nexit 0"));
}

#[test]
fn an_additional_config_of_another_version_adds_to_ours_and_takes_precedence() {
    let additional = "variant: fcos
version: 1.6.0
storage: {files: [{path: /etc/a, contents: {inline: additional}}]}
systemd: {units: [{name: k0s-bootstrap.service, dropins: [{name: a.conf, contents: \"[Unit]\\nAfter=a.service\"}]}]}
";
    let setup = setup(vec![File::new("/etc/a", Permissions::PRIVATE, "ours".to_owned())]);
    let answer = ask([question(&setup, "fcos", "1.0.0", Some(additional))]).remove(0);
    assert_eq!(answer.report, "");
    let merged = file(&answer.meaning, "/etc/a");
    assert_eq!((&merged["mode"], &merged["contents"]["content"]), (&json!(0o600), &json!("additional")));
    let unit = &answer.meaning["systemd"]["units"][0];
    assert!(
        unit["contents"].as_str().unwrap().contains("ExecStart=") && unit["dropins"][0]["name"] == "a.conf"
    );
}
