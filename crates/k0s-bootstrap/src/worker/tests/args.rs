//! What k0s and curl get from a real shell (C-32).

use super::*;

fn observed(spec: Value, flag: bool) -> Observed {
    with(json!({"config": {"spec": spec}, "shellExpansion": flag}))
}

/// The words of the command that contains `program`, each followed by `|`.
fn received(spec: Value, flag: bool, program: &str) -> String {
    let observed = observed(spec, flag);
    assert_eq!(decide(&observed), Step::MakeData);
    let parts = Parts::of(&observed.host, observed.host.owner.as_ref().unwrap()).unwrap();
    let setup =
        setup(&parts, &BTreeMap::new(), ours(&parts, &parts.words, SecretBytes::new("T")), false).unwrap();
    let command =
        setup.commands.iter().map(bootstrap_data::Command::to_posix).find(|it| it.contains(program));
    // A download is the second command of a loop.
    let (before, command) =
        command.as_ref().unwrap().split_at(command.as_ref().unwrap().find("curl ").unwrap_or(0));
    let script = format!("A='--debug -v'; B=b; {before}printf '%s|' {command}");
    let output = std::process::Command::new("sh").args(["-c", &script]).output().unwrap();
    String::from_utf8([output.stdout, output.stderr].concat()).unwrap()
}

#[test]
fn c32_expansions_stay_text_unless_the_spec_or_else_the_manager_asks_for_them() {
    let table = [
        (
            r#"--kubelet-extra-args="--node-ip=$(echo 127.0.0.7)""#,
            " --node-ip=$(echo 127.0.0.7)|",
            " --node-ip=127.0.0.7|",
        ),
        (
            "--kubelet-extra-args=--hostname-override=$(echo a | tr -d b) --v=2",
            "NAME=$(echo a | tr -d b)|",
            "NAME=a|",
        ),
        ("--labels a=`echo 1`,b=${B}", "|--labels|a=`echo 1`,b=${B}|", "|--labels|a=1,b=b|"),
        ("$A", "|$A|", "|--debug|-v|"),
        ("--env 'P=$B'", "|P=$B|", "|P=$B|"),
        (r#"--env "P=\$B""#, "|P=$B|", "|P=$B|"),
        ("--env=P=a;b c", "|--env=P=a;b c|", "|--env=P=a;b c|"),
        ("--labels=a={{ ds['$(echo 1)'] }}", "$(echo 1)", "|--labels=a={{"),
        (
            "--labels=n=$((1 + 2)),m=${C:-\"d\"}",
            "|--labels=n=$((1 + 2)),m=${C:-\"d\"}|",
            "|--labels=n=3,m=d|",
        ),
        ("--kubelet-extra-args=\"--v=2\n  --node-labels=b=$B\"\n", "b=$B|", "b=b|"),
        ("--kubelet-extra-args=--eviction-hard=memory.available<1Gi --x=$B", "<1Gi --x=$B|", "<1Gi --x=b|"),
        (" --labels=a=$B # the rack", "|--labels=a=$B|--kubelet", "|--labels=a=b|--kubelet"),
        ("--env=URL=http://h/?a=$B&c", "?a=$B&c|", "?a=b&c|"),
    ];
    let mut wrong = Vec::new();
    for (item, text, expanded) in table {
        for (field, flag, desired) in [
            (None, false, text),
            (Some(false), true, text),
            (None, true, expanded),
            (Some(true), false, expanded),
        ] {
            let words = received(json!({"args": [item], "shellExpansion": field}), flag, "install worker");
            wrong.extend((!words.contains(desired)).then(|| format!("{item} {field:?} {flag}: {words}")));
        }
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
    let spec = json!({"downloadURL": "https://h/k0s-$(echo a b | tr -d ' ')?c&d=$B"});
    assert!(received(spec.clone(), true, "curl").contains("|https://h/k0s-ab?c&d=b|"));
    assert!(received(spec, false, "curl").contains("')?c&d=$B|"));
}

#[test]
fn c32_an_event_names_what_stays_text_and_the_remedy() {
    let warnings = |field: Option<bool>, flag| {
        let spec = json!({"args": ["--labels a=b", "--env=P=$ecret"], "shellExpansion": field});
        format!("{:?}", &plan(&observed(spec, flag)).events[1..])
    };
    let text = warnings(None, false);
    assert!(
        text.contains("spec.args[1]") && text.contains("spec.shellExpansion") && !text.contains("ecret"),
        "{text}"
    );
    assert_eq!([warnings(None, true), warnings(Some(true), false), warnings(Some(false), false)], ["[]"; 3]);
}

#[test]
fn c32_the_flag_of_the_manager_does_not_outdate_the_data_of_a_pool() {
    let inputs = |flag| {
        crate::worker::pool::inputs(&with(json!({"owner": {"pool": true}, "shellExpansion": flag})).host)
    };
    assert_eq!(inputs(true).unwrap(), inputs(false).unwrap());
}

#[test]
fn what_would_fail_on_the_host_is_reported_with_its_field() {
    for (spec, remote, message) in [
        (json!({"args": ["--profile 'gpu'"]}), false, "gpu"),
        (json!({"args": ["--data-dir k0s"]}), false, "must be an absolute path"),
        (json!({"args": ["--data-dir /mnt/$B"]}), true, "cannot be expanded"),
        (json!({"preK0sCommands": ["a", "{% if distro %}"]}), false, "spec.preK0sCommands[1]"),
        (json!({"files": [{"path": "/a", "content": "{{ distro }}\u{1b}"}]}), false, "spec.files[0].content"),
    ] {
        let found = reason(&with(
            json!({"config": {"spec": spec}, "owner": {"remote": remote}, "shellExpansion": true}),
        ));
        assert!(found.2.contains(message), "{found:?}");
    }
}

#[test]
fn c92_the_config_names_a_label_on_which_its_kubelet_exits() {
    let warnings = |label: &str| {
        let events = plan(&observed(json!({"args": [format!("--labels={label}=a")]}), false)).events;
        events
            .into_iter()
            .filter(|it| it.warning)
            .map(|it| format!("{}: {}", it.reason, it.message))
            .collect::<Vec<_>>()
            .concat()
    };
    assert!(
        warnings("node-role.kubernetes.io/oven").starts_with("LabelRefused: spec.args: the kubelet exits")
    );
    assert_eq!(warnings("topology.kubernetes.io/zone"), "");
}

#[test]
fn c92_the_config_names_a_taint_without_an_effect() {
    let events = plan(&observed(json!({"args": ["--taints=gpu=true"]}), false)).events;
    let warning = events.into_iter().find(|it| it.warning).unwrap();
    assert_eq!(warning.reason, "ArgumentRefused");
    assert!(
        warning.message.starts_with("spec.args: no Node joins with the taint \"gpu=true\""),
        "{warning:?}"
    );
}
