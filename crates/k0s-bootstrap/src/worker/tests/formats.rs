//! Windows (C-85, C-86) and the variables of CloudInitVars (C-87).

use bootstrap_data::NodeSetup;

use super::*;
use crate::host::setup::{CUSTOM, Circumstances, user_data};

const CLOUD: Circumstances = Circumstances { script: true, variables: true, remote: false };
const REMOTE: Circumstances = Circumstances { remote: true, ..CLOUD };
const TEMPLATE: &str =
    "write_files: {{ k0smotron_files | tojson }}\nruncmd:\n- {{ k0smotron_k0sStartCommand }}\n";

fn windows(format: &str, mut spec: Value) -> Observed {
    spec["provisioner"] = json!({"platform": "windows", "type": format});
    with(
        json!({"config": {"spec": spec}, "owner": {"version": "v1.34.2"}, "served": {"Yes": ["default-windows-1.34"]}}),
    )
}

fn render(
    observed: &Observed,
    custom: &str,
    given: Circumstances,
) -> Result<(NodeSetup, &'static str, String), String> {
    let parts = Parts::of(&observed.host, observed.host.owner.as_ref().unwrap()).unwrap();
    let contents =
        (!custom.is_empty()).then(|| (CUSTOM.to_owned(), custom.to_owned().into())).into_iter().collect();
    // A token with an RSA CA has about this size.
    let ours = ours(&parts, &parts.words, "T".repeat(1800).into());
    let (setup, format, text) =
        user_data(&parts, &contents, ours, given).map_err(|why| format!("{why:#}"))?;
    Ok((setup, format, text.expose_str().unwrap().to_owned()))
}

fn script(setup: &NodeSetup) -> &str {
    setup.files.last().unwrap().content.expose_str().unwrap()
}

#[test]
fn c85_each_format_is_ascii_fits_ec2_and_downloads_the_version_of_the_machine() {
    for (format, first) in
        [("powershell", "#ps1"), ("powershell-xml", "<powershell>\n"), ("cloud-config", "##")]
    {
        let observed = windows(format, json!({"preK0sCommands": ["echo 'é</powershell>'"]}));
        assert_eq!(decide(&observed), Step::MakeData);
        let (setup, named, text) = render(&observed, "", CLOUD).unwrap();
        assert!(named == format && text.starts_with(first) && text.is_ascii(), "{text}");
        assert_eq!(text.matches("</powershell>").count(), usize::from(format == "powershell-xml"));
        assert!(text.len() < 13 * 1024, "{} bytes", text.len());
        assert!(script(&setup).contains(r"k0s.0-amd64.exe' '' 'C:\usr\local\bin\k0s.exe'"));
        assert!(script(&setup).contains("/k0s-v1.34.2") && !script(&setup).contains("TTT"));
    }
}

#[test]
fn c85_paths_keep_their_backslashes_and_a_url_gets_its_placeholders_filled() {
    let spec = json!({
        "k0sInstallDir": r"D:\k0s\", "workingDir": "D:/w", "useSystemHostname": true,
        "args": [r"--data-dir D:\data", r#"--kubelet-root-dir="D:\a b\""#],
        "downloadURL": "https://mirror.example/{arch}.exe", "downloadSHA256": {"amd64": "a".repeat(64)},
    });
    let (setup, ..) = render(&windows("powershell", spec), "", CLOUD).unwrap();
    assert!(script(&setup).contains("'https://mirror.example/amd64.exe' 'aaaa"));
    assert_eq!(setup.files[0].path, r"D:\w\k0s.token");
    assert_eq!(
        setup.install.unwrap().join("|"),
        r"D:\k0s\k0s.exe|install|worker|--token-file|D:\w\k0s.token|--labels=k0smotron.io/machine-name=m1|--data-dir|D:\data|--kubelet-root-dir=D:\a b\"
    );
}

#[test]
fn c85_a_mode_that_excludes_others_limits_the_file_to_administrators() {
    for (mode, is_private) in [("0600", true), ("0640", true), ("0440", true), ("0644", false)] {
        let spec = json!({"files": [{"path": "/mine", "content": "a", "permissions": mode}]});
        let (_, _, text) = render(&windows("powershell", spec), "", CLOUD).unwrap();
        let line = text.lines().find(|line| line.starts_with(r"Write-K0sFile 'C:\mine'")).unwrap();
        assert_eq!(line.ends_with(" -Private"), is_private, "{mode}");
    }
}

#[test]
fn c85_custom_user_data_is_part_of_the_install_script_unless_the_host_merges_it() {
    let (setup, ..) = render(&windows("powershell", json!({})), "\u{feff}echo mine", CLOUD).unwrap();
    assert!(script(&setup).contains("'echo mine'"));
    let config = "write_files: [{path: /mine}]\nruncmd: [echo mine, [a, b c]]";
    let observed = windows("cloud-config", json!({}));
    let (setup, ..) = render(&observed, config, REMOTE).unwrap();
    assert!(script(&setup).contains("'echo mine'") && script(&setup).contains("''a'' @(''b c'')"));
    assert_eq!((&*setup.files[1].path, setup.custom), (r"C:\mine", None));
    assert!(render(&observed, config, CLOUD).unwrap().2.contains("echo mine"));
}

#[test]
fn c86_what_cannot_work_on_windows_is_refused_with_the_remedy() {
    for (spec, version, remedy) in [
        (json!({}), Some("v1.34.1"), "too old for Windows workers; use v1.34.2+k0s.0"),
        (json!({"version": "v1.33.9+k0s.0"}), Some("v1.34.2"), "too old for Windows workers"),
        (json!({}), None, "needs a version"),
        (json!({"downloadURL": "oci://r.example/k0s@sha256:ab"}), None, "use an http(s) URL"),
        (json!({"downloadSHA256": {"arm": "a".repeat(64)}}), Some("v1.34.2"), "only for amd64"),
        (json!({"args": ["--labels=a={{ v1.region }}"]}), Some("v1.34.2"), "spec.args[0]: Jinja"),
    ] {
        let mut observed = windows("powershell", spec);
        observed.host.owner.as_mut().unwrap().version = version.map(str::to_owned);
        let (_, reason, message) = reason(&observed);
        assert!(reason == "InvalidSpec" && message.contains(remedy), "{message}");
    }
    for (custom, remedy) in
        [("<PowerShell>a</PowerShell>", "without tags"), ("#cloud-config\n", "use type cloud-config")]
    {
        let why = render(&windows("powershell-xml", json!({})), custom, CLOUD).unwrap_err();
        assert!(why.starts_with(CUSTOM) && why.contains(remedy), "{why}");
    }
}

#[test]
fn c86_a_windows_worker_behind_an_ingress_gets_its_data_and_a_warning() {
    for lacks_proxy in [false, true] {
        let plan = plan(&Observed { lacks_proxy, ..windows("powershell", json!({})) });
        assert_eq!(plan.effects.len(), 1);
        assert_eq!(plan.events.iter().any(|event| event.reason == "NoProxyOnWindows"), lacks_proxy);
    }
}

#[test]
fn c87_the_gate_changes_only_data_whose_template_uses_the_variables() {
    let (observed, off) = (
        with(json!({"config": {"spec": {"preK0sCommands": ["mine"]}}})),
        Circumstances { variables: false, ..CLOUD },
    );
    for custom in ["", "runcmd: [echo k0smotron_files]"] {
        assert_eq!(render(&observed, custom, CLOUD).unwrap(), render(&observed, custom, off).unwrap());
    }
    assert!(!render(&observed, TEMPLATE, off).unwrap().2.contains("{% set"));
    let (setup, _, text) = render(&observed, TEMPLATE, CLOUD).unwrap();
    assert!(text.contains("\n{% set k0smotron_files") && text.ends_with(TEMPLATE));
    let order =
        ["\nmine\n", "= download ]", "curl", "= install ]", "install worker", "= start ]", "start k0sworker"];
    assert!(order.map(|part| script(&setup).find(part).unwrap()).is_sorted());
}

#[test]
fn c87_variables_that_could_not_work_are_refused_with_the_remedy() {
    let linux = with(json!({}));
    for (observed, custom, given, remedy) in [
        (&linux, TEMPLATE, REMOTE, "use preK0sCommands"),
        (&windows("cloud-config", json!({})), TEMPLATE, CLOUD, "use preK0sCommands"),
        (&linux, "runcmd:\n- {{ k0smotron_k0sStartCommand }}", CLOUD, "add a loop"),
        (&linux, "{% for f in k0smotron_files %}", CLOUD, "has no partner"),
        (&with(json!({"config": {"spec": {"workingDir": "/a #b"}}})), TEMPLATE, CLOUD, "workingDir"),
    ] {
        let why = render(observed, custom, given).unwrap_err();
        assert!(why.starts_with(CUSTOM) && why.contains(remedy), "{why}");
    }
}

#[test]
fn c86_admission_says_that_windows_is_experimental() {
    let host = json!({"provisioner": {"platform": "windows"}});
    for (kind, spec) in
        [("K0sWorkerConfigTemplate", json!({"template": {"spec": host}})), ("K0sWorkerConfig", host)]
    {
        let object = serde_json::value::to_raw_value(&json!({"metadata": {"name": "w"}, "spec": spec}));
        let entry = api::admission::ENTRIES.into_iter().find(|entry| entry.kind == kind).unwrap();
        let verdict = entry.review(&object.unwrap(), None, api::kinds::Version::V1Beta2);
        assert!(verdict.refusals.is_empty() && verdict.warnings[0].contains("experimental"), "{verdict:?}");
    }
}

#[test]
fn t23_windows_paths_keep_their_backslashes_in_a_cluster_that_was_taken_over() {
    let mut observed = windows("powershell", json!({"args": [r"--data-dir=D:\data"]}));
    observed.host.cluster.as_mut().unwrap().shell_arguments = true;
    let (setup, ..) = render(&observed, "", CLOUD).unwrap();
    assert!(setup.install.unwrap().join("|").contains(r"D:\data"));
}
