//! Cloud-config: what is written, what can be read, and what is refused.

#![allow(clippy::unwrap_used, clippy::panic, reason = "a test fails by panicking, its helpers too")]

use bootstrap_data::{
    Argv, Command, Custom, File, NodeSetup, ParseError, Permissions, RenderError, Rendering, cloud_config,
    parse, quote_posix, quote_systemd,
};
use pki::SecretBytes;

fn small() -> NodeSetup {
    NodeSetup {
        files: vec![File::new("/etc/x", Permissions::PRIVATE, "hi".to_owned())],
        commands: vec![Command::run(["true"])],
        ..NodeSetup::default()
    }
}

fn with_custom(text: &str) -> String {
    let custom = Some(Custom { text: text.to_owned().into() });
    render(&NodeSetup { custom, ..small() })
}

fn render(setup: &NodeSetup) -> String {
    cloud_config(setup).unwrap().expose_str().unwrap().to_owned()
}

#[test]
fn a_small_setup_and_an_empty_one() {
    insta::assert_snapshot!(render(&small()));
    insta::assert_snapshot!(render(&NodeSetup::default()));
}

#[test]
fn contents_are_blocks_or_base64_and_commands_stay_on_a_line() {
    let file = |path: &str, content: &[u8]| File::new(path, Permissions::PUBLIC, content.to_vec());
    let setup = NodeSetup {
        files: vec![
            file("/etc/config", b"a: 1\n  indented\n\nlast\n"),
            File { owner: Some("root:root".into()), append: true, ..file("/etc/append", b"x\n") },
            file("/etc/binary", &[0, 159, 146, 150]),
            file("/etc/crlf", b"a\r\nb\r\n"),
            file("/etc/template", b"{{ .Values.x }}\n"),
            file("/etc/instance", b"{{ ds.meta_data.hostname }}\n"),
            File { rendering: Rendering::Literal, ..file("/etc/literal", b"{{ ds.meta_data.hostname }}\n") },
        ],
        commands: vec![
            Command::run([
                "k0s",
                "install",
                "worker",
                "--taints=a=b c:NoSchedule",
                "--kubelet-extra-args=--v=2 --x=\"$y\"",
            ]),
            Command::Script("docker inspect -f '{{.Id}}' x".into()),
            Command::Script("echo {{ v1.local_hostname }}".into()),
            Command::Script("cat <<E\nyes\nE".into()),
            Command::Script("yes".into()),
        ],
        ..NodeSetup::default()
    };
    insta::assert_snapshot!(render(&setup));
    assert!(cloud_config(&setup).is_ok());
}

#[test]
fn c13_cloud_config_of_the_user_is_merged_and_its_lists_follow_ours() {
    insta::assert_snapshot!(with_custom("#cloud-config\nruncmd: [b]\npackages: [c]\n"));
    let merged = with_custom(
        "## template: jinja\n#cloud-config\nwrite_files:\n- {path: /u, content: u, permissions: 0640}\nssh_pwauth: yes\nuser: 'yes'\n",
    );
    insta::assert_snapshot!(merged);
    let read = parse(merged.as_bytes()).unwrap();
    assert_eq!(read.files[1].permissions.to_string(), "0640");
}

#[test]
fn c13_other_user_data_of_the_user_becomes_a_mime_part() {
    insta::assert_snapshot!(with_custom("#cloud-boothook\necho hi\n"));
    let mime = with_custom(
        "Content-Type: multipart/mixed; boundary=u\n\n--u\n\n#cloud-config\nruncmd: [theirs]\nlaunch-index: 0\n--u--\n",
    );
    assert!(mime.starts_with("Content-Type: multipart"));
    let read = parse(mime.as_bytes()).unwrap();
    assert_eq!(read.commands, [Command::Script("true".into()), Command::Script("theirs".into())]);
    assert_eq!(read.files, small().files);
}

fn with_message(parts: &[&str]) -> String {
    with_custom(&format!(
        "Content-Type: multipart/mixed; boundary=u\n\n--u\n{}\n--u--\n",
        parts.join("\n--u\n")
    ))
}

/// The names of the programs that a single cloud-config runs.
fn programs(text: &str) -> Vec<String> {
    assert!(text.starts_with("## template: jinja\n#cloud-config\n"), "{text}");
    let name = |line: String| line.split(' ').next().unwrap().rsplit('/').next().unwrap().to_owned();
    parse(text.as_bytes()).unwrap().commands.iter().map(Command::to_posix).map(name).collect()
}

#[test]
fn c13_a_script_of_the_user_is_no_template_and_runs_before_our_commands() {
    let text = with_custom("#!/bin/sh\r\necho {{ v1.region }}\r\n");
    assert_eq!(programs(&text), ["part-002", "true"]);
    assert!(!text.contains("{{"), "{text}");
    let read = parse(text.as_bytes()).unwrap();
    assert_eq!(read.files[1].content.expose(), b"#!/bin/sh\necho {{ v1.region }}\n");
    assert_eq!(read.files[1].permissions, Permissions::PRIVATE_PROGRAM);
    let failing = read.commands[0].to_posix().replace(&read.files[1].path, "false");
    let output = std::process::Command::new("/bin/sh").args(["-c", &failing]).output().unwrap();
    assert!(output.status.success(), "the Docker provider would stop");
    assert_eq!(output.stderr, b"false failed with exit code 1\n");
}

const LATE_SCRIPT: &str = "Content-Disposition: attachment; filename=\"z.sh\"\n\n#!/bin/sh";

#[test]
fn c13_a_message_of_scripts_and_cloud_config_is_merged_in_the_order_of_cloud_init() {
    let text = with_message(&[
        LATE_SCRIPT,
        "Content-Type: text/x-shellscript\n\n#!/bin/sh",
        "Content-Type: text/cloud-config; charset=us-ascii\n\nhostname: h",
        "Content-Disposition: attachment; filename=a.sh\n\n#!/bin/sh",
    ]);
    assert_eq!(programs(&text), ["a.sh", "part-003", "true", "z.sh"]);
    assert!(text.contains("\nhostname: h\n"), "{text}");
    assert_eq!(programs(&with_message(&["\n#cloud-config\nruncmd: [theirs]"])), ["true", "theirs"]);
}

#[test]
fn c13_a_message_that_a_merge_could_change_stays_a_message() {
    for part in [
        LATE_SCRIPT,
        "\n#cloud-config\nruncmd: [again]",
        "\n#cloud-config\nbootcmd: [[echo, y]]",
        "\n#cloud-config\nfqdn: '{{ literal }}'",
        "\n#cloud-config\nmerge_how: dict(replace)",
        "Merge-Type: list(prepend)\n\n#cloud-config\nhostname: h",
        "Content-Type: text/x-shellscript-per-boot\n\n#!/bin/sh",
        "Content-Disposition: attachment; filename=../a\n\n#!/bin/sh",
        "\n#cloud-boothook\ntrue",
    ] {
        let text = with_message(&["\n#cloud-config\nruncmd: [exit]", part]);
        assert!(text.starts_with("Content-Type: multipart") && text.contains(part), "{text}");
    }
}

#[test]
fn files_and_commands_that_are_impossible_are_refused_with_their_place() {
    let error = |setup: NodeSetup| cloud_config(&setup).unwrap_err();
    let file = |path: &str| NodeSetup {
        files: vec![File::new(path, Permissions::PUBLIC, "x".to_owned())],
        ..NodeSetup::default()
    };
    let command = |text: &str| NodeSetup {
        commands: vec![Command::Script("true".into()), Command::Script(text.into())],
        ..NodeSetup::default()
    };
    for path in ["", "relative", "/a\nb", "/a\0b", "/{{x}}"] {
        assert_eq!(error(file(path)), RenderError::Path { index: 0, path: path.into() });
    }
    assert_eq!(error(command("a\0b")), RenderError::Nul { index: 1 });
    assert_eq!(error(command("{{x}} {% endraw %}")), RenderError::Template { index: 1 });
    let binary = File { rendering: Rendering::Jinja, ..File::new("/x", Permissions::PUBLIC, vec![0xff]) };
    let setup = NodeSetup { files: vec![binary], ..NodeSetup::default() };
    assert!(matches!(error(setup), RenderError::NoText { index: 0, .. }));
}

#[test]
fn r16_cloud_config_of_users_can_be_read() {
    let read = parse(
        b"## template: jinja\n#cloud-config\nhostname: x\nwrite_files:\n\
          - path: /a\n  content: |\n    one\n    two\n  permissions: '0600'\n  owner: root:root\n\
          - {path: /b, encoding: b64, content: aGk=, append: true}\n\
          - {path: /c, encoding: gz+b64, content: H4sIAAAAAAAAA8vIBACsKpPYAgAAAA==}\n\
          - {path: /d, permissions: 0755}\n\
          runcmd:\n- echo {{ x }}\n- [ls, -l, 5]\n---\nruncmd: [second]\n",
    );
    let read = match read {
        Ok(read) => read,
        Err(error) => panic!("{error}"),
    };
    assert_eq!(read.files[0].content, SecretBytes::from("one\ntwo\n".to_owned()));
    assert_eq!(read.files[0].owner.as_deref(), Some("root:root"));
    assert_eq!(read.files[1].content, SecretBytes::from("hi".to_owned()));
    assert!(read.files[1].append);
    assert_eq!(read.files[3].permissions.to_string(), "0755");
    assert_eq!(
        read.commands,
        [
            Command::Script("echo {{ x }}".into()),
            Command::Run(Argv::new(["ls", "-l", "5"])),
            Command::Script("second".into())
        ]
    );
}

#[test]
fn invalid_data_is_refused_without_printing_it() {
    let error = |text: &str| parse(text.as_bytes()).unwrap_err().to_string();
    assert!(
        error("write_files: [{path: /a, encoding: rot13, content: secret}]")
            .starts_with("write_files[0].encoding: \"rot13\"")
    );
    assert!(
        error("write_files: [{path: /a, permissions: '999'}]").starts_with("write_files[0].permissions:")
    );
    assert!(error("runcmd: [a, true]").starts_with("runcmd[1]:"));
    assert!(error("runcmd: [[]]").starts_with("runcmd[0]:"));
    let broken = error("write_files:\n- content: hunter2\n  path: [hunter2\n");
    assert!(!broken.contains("hunter2"), "{broken}");
    let shape = error("write_files: hunter2\n");
    assert!(!shape.contains("hunter2"), "{shape}");
    assert_eq!(parse(&[0xff]), Err(ParseError::NoText));
    let part =
        "MIME-Version: 1.0\nContent-Type: multipart/mixed; boundary=b\n\n--b\n\n#!/bin/sh\nrm x\n--b--\n";
    assert!(error(part).starts_with("part 1 of the MIME message is #!/bin/sh"));
}

#[test]
fn words_are_quoted_for_shells_and_for_systemd() {
    assert_eq!(quote_posix("--labels=a=b"), "--labels=a=b");
    assert_eq!(quote_posix("it's"), r"'it'\''s'");
    assert_eq!(quote_posix(""), "''");
    assert_eq!(quote_posix("--kubelet-extra-args=--v=2"), "--kubelet-extra-args=\"--v=2\"");
    assert_eq!(quote_systemd("/opt/a b/%x$y"), "\"/opt/a b/%%x$$y\"");
    assert_eq!(quote_systemd("/etc/k0s/k0smotron-bootstrap.sh"), "/etc/k0s/k0smotron-bootstrap.sh");
}

#[test]
fn c13_user_data_is_the_same_however_it_was_saved() {
    for text in
        ["#!/bin/sh\necho hello\n", "#cloud-boothook\necho hello\n", "#cloud-config\nruncmd:\n- [echo, y]\n"]
    {
        for saved in [
            format!("\u{feff}{text}"),
            text.replace('\n', "\r\n"),
            format!("\n{text}"),
            text.replace('\n', "\r\r\n"),
        ] {
            assert_eq!(with_custom(&saved), with_custom(text), "{saved:?}");
        }
    }
    assert_eq!(parse(b"runcmd: [[echo, y, n]]").unwrap().commands, [Command::run(["echo", "y", "n"])]);
    assert!(parse(b"write_files: [{path: /a, append: yes}]").unwrap().files[0].append);
}

/// The KubeVirt and Docker providers read it as YAML, before any template is rendered.
#[test]
fn c13_cloud_config_with_templates_stays_a_single_yaml_document() {
    for command in ["echo {{ ds.meta_data['a'] }}", "echo '{{.Id}}' y", "|\n  echo a\n  # b"] {
        let text = with_custom(&format!("#cloud-config\n---\n# é\nx: y\nruncmd:\n- {command}\n"));
        assert_eq!(programs(&text), ["true", "echo"]);
    }
}

#[test]
fn c33_tags_in_the_k0s_configuration_have_no_escaped_quotes() {
    let json = r#"{"a":{"b":"\"{{ ds[\"c\"] }}\" {{ include \"d\" }}"}}"#;
    assert_eq!(bootstrap_data::tags_in_json(json), json.replace(r#"\"c\""#, "'c'"));
}

/// The KubeVirt provider reads and writes the document with go-yaml 3, which puts the blocks of files in column 8 and
/// those of commands in column 6, and gives a block that begins with white space a wrong indentation indicator.
#[test]
fn the_data_means_the_same_after_the_kubevirt_provider_has_added_its_user() {
    let file = |text: &str| File::new("/a", Permissions::PUBLIC, text.to_owned());
    let setup = NodeSetup {
        files: ["  a\nb\n", "\na\n", "{{ ds.meta_data.motd }}\n"].map(file).into(),
        commands: vec![Command::Script("echo '{{ ds.meta_data.motd }}'".to_owned())],
        ..NodeSetup::default()
    };
    for users in [None, Some("write_files:\n- {path: /b}\nruncmd:\n- b\n")] {
        let custom = users.map(|text| Custom { text: text.to_owned().into() });
        let text = render(&NodeSetup { custom, ..setup.clone() });
        for part in [
            r#"content: "  a\nb\n""#,
            r#"content: "\na\n""#,
            "\n        {% filter indent(8) %}",
            "\n      echo '{% filter indent(6) %}",
        ] {
            assert!(text.contains(part), "{part} in {text}");
        }
    }
}
