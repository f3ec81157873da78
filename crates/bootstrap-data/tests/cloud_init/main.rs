//! Templates and user data mean in our document what they mean to cloud-init on their own (C-13, C-33). Debian's
//! cloud-init judges all cases in one process, on a host without a route to the outside.

#![allow(clippy::unwrap_used, reason = "a test fails by panicking, its helpers too")]

mod variables;

use std::io::Write as _;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use bootstrap_data::{
    Command, Custom, File, NodeSetup, Permissions, Phase, ScriptOptions, Step, cloud_config,
    with_bootstrap_script,
};
use fastrand::Rng;
use serde_json::{Value, json};
use testbed::machine::{Machine, MachineOptions, Network};

const TEMPLATES: [&str; 14] = [
    "{{ ds.meta_data['local-ipv4'] }}",
    "{{ ds.meta_data[\"hostname\"] }}",
    "{{ ds.meta_data[\"it's\"] }}",
    "{{ distro }}",
    "{{v1.region}}",
    "{{- distro -}}",
    "{{ ds.meta_data.motd }}",
    "{{ public_ssh_keys | join('\\n') }}",
    "{{ v1.none | default('a }} \"b\"') }}",
    "{% raw %}{{ .Name }}{% endraw %}",
    "{% if distro == 'debian' %}\n  a\n{% else %}\nb\n{% endif %}c",
    "{%- for key in public_ssh_keys %}\n{{ key }}{% endfor %}",
    "{# it's #}\n{% set x = distro -%}\n {{ x }}",
    "name={{ ds.meta_data.hostname }}\r\n",
];

const TEXTS: [&str; 24] = [
    "\n",
    "\n\n",
    " ",
    "  a",
    "\t",
    "'",
    "\"",
    "\\",
    ": ",
    " #",
    "- ",
    "$A",
    "é✓",
    "y",
    "off",
    "0644",
    "1_000",
    "12:30:45",
    "2030-01-01",
    "=",
    "<<",
    "~",
    "---",
    "0b1",
];

/// Entries of cloud-config. Those in one group have the same key.
const ENTRIES: [&[&str]; 5] = [
    &["bootcmd:\n  - [echo, y, n]\n", "bootcmd: [[sleep, 1e3, 0644, 1:30, 1.10, on, 'on']]\n"],
    &[
        "fqdn: {{ ds.meta_data.hostname }}.lab.test\n",
        "fqdn: {{ distro }}\n",
        "fqdn: \"{{ ds.meta_data['hostname'] }}: a\"\n",
        "{% if distro %}\nfqdn: a\n{% endif %}\n",
    ],
    &[
        "runcmd:\n- a # b\n\n- [c, y]\n",
        "runcmd: [a b, 'c',\n  [d, no]] # e\n",
        "runcmd:\n",
        "\"runcmd\":\n\n  # a\n    - |\n      # b\n      \tc\n",
        "runcmd:\n{% for key in public_ssh_keys %}\n - echo {{ key }}\n{% endfor %}\n",
    ],
    &[
        "write_files:\n- path: /a\n  permissions: 0640\n  content: |+\n    é\n\n",
        "write_files: [{path: /a, content: !!binary /w==}]\n",
        "write_files: []\n",
    ],
    &[
        "users:\n- &a {name: a, expiredate: 2030-01-01}\n- {<<: *a, name: b}\n",
        "packages: [jq]\n",
        "x: >\n a\n b\n",
    ],
];

/// A setup that is refused has no data, so the judge reports it.
fn data(setup: &NodeSetup) -> String {
    cloud_config(setup).map_or_default(|data| STANDARD.encode(data.expose()))
}

fn case(place: &str, setup: &NodeSetup, text: &str, render: bool) -> Value {
    json!({"place": place, "name": text, "data": data(setup), "text": text, "render": render})
}

/// A script that logs what this command prints.
fn script(phase: Phase, command: Command) -> NodeSetup {
    with_bootstrap_script(Vec::new(), &[Step { phase, command }], ScriptOptions::default()).unwrap()
}

/// A text as a file, as a command, in two kinds of argument and in a variable.
fn everywhere(text: &str, render: bool) -> [Value; 5] {
    let setup = NodeSetup {
        files: vec![File::new("/a", Permissions::PUBLIC, text.to_owned())],
        commands: vec![Command::Script(text.to_owned())],
        ..NodeSetup::default()
    };
    let [label, kubelet] = ["--labels", "--kubelet-extra-args"].map(|flag| {
        let word = format!("{flag}={text}.");
        case("script", &script(Phase::Guard, Command::run(["printf", "%s", &word])), &word, render)
    });
    [
        case("file", &setup, text, render),
        case("command", &setup, text, render),
        label,
        kubelet,
        variables::file_case(text, render),
    ]
}

/// `given` must mean what `meant` means to cloud-init.
fn custom(given: &[u8], meant: &str) -> Value {
    let setup = NodeSetup {
        files: vec![File::new("/ours", Permissions::PUBLIC, "ö ✓\n\n".to_owned())],
        commands: vec![Command::run(["ours"])],
        custom: Some(Custom { text: given.to_vec().into() }),
        install: None,
    };
    json!({"place": "custom", "name": String::from_utf8_lossy(given), "data": data(&setup), "text": STANDARD.encode(meant)})
}

fn generated(seed: u64) -> Vec<Value> {
    let mut dice = Rng::with_seed(seed);
    let mut pieces: Vec<_> = (0..dice.usize(1..5)).map(|_| dice.choice(TEXTS).unwrap()).collect();
    let templates = dice.usize(0..3);
    pieces.extend((0..templates).map(|_| dice.choice(TEMPLATES).unwrap()));
    dice.shuffle(&mut pieces);
    let mut entries = ENTRIES.map(|group| *dice.choice(group).unwrap());
    dice.shuffle(&mut entries);
    let body = entries[dice.usize(..3)..].concat();
    let headers =
        ["", "#cloud-config\n", "\u{feff}#cloud-config\n---\n", "## template: jinja\n#cloud-config\n"];
    let given =
        [dice.choice(headers).unwrap(), &body].concat().replace('\n', dice.choice(["\n", "\r\n"]).unwrap());
    let user_data = custom(given.as_bytes(), &format!("## template: jinja\n#cloud-config\n{body}"));
    everywhere(&pieces.concat(), templates > 0).into_iter().chain([user_data]).collect()
}

fn fixed() -> Vec<Value> {
    let mut cases: Vec<_> = TEMPLATES.iter().flat_map(|text| everywhere(text, true)).collect();
    let foreign =
        ["{{ .Values.region }}", "{{ include \"region\" . }}", "{{ $labels.machine }}", "{% if x %}"];
    cases.extend(TEXTS.iter().chain(&foreign).flat_map(|text| everywhere(text, false)));
    for (command, printed) in [
        ("A={{ distro }}; echo ${#A} '{{.Id}}'", "6 {{.Id}}\n"),
        ("echo {{ distro }} '{% x %} {{ end }} {{#a}}'", "debian {% x %} {{ end }} {{#a}}\n"),
        ("{% if distro %}echo a{% endif %}", "a\n"),
        ("cat <<E\n{% for key in public_ssh_keys %}\n{{ key[-1] }}\n{% endfor %}\nE", "a\nb\n"),
        ("{% macro m(x) %}echo {{ x }}\necho b{% endmacro %}\n{{ m(distro) }}", "debian\nb\n"),
    ] {
        cases.push(case("script", &script(Phase::Pre, Command::Script(command.to_owned())), printed, false));
    }
    for entry in ENTRIES.concat() {
        let text = format!("#cloud-config\n{entry}a: b\n");
        cases.push(custom(text.as_bytes(), &format!("## template: jinja\n{text}")));
    }
    let same = [
        "#cloud-config\nruncmd:\n- docker inspect -f '{{.Id}}' ${#A}\n",
        "#cloud-config\n  runcmd:\n  - a\n  x: |\n    y",
        "#cloud-config\n{\"runcmd\": [\"a\"], \"x\": \"2030-01-01\"}",
        "#cloud-config\nruncmd: [a]\nruncmd: [b]\n",
        "#cloud-config\nbootcmd: &both [a]\nruncmd: *both\n",
        "#cloud-config\nmerge_how: dict(replace)+list()\nruncmd: &a [a]\n",
        "#cloud-config-archive\n- type: text/cloud-config\n  content: 'runcmd: [a]'\n",
        "## template: jinja\n#!/bin/sh\necho on: {{ distro }}\n",
        "## template: jinja\n#cloud-config\n# {% if not distro %}\n\nruncmd:\n- a\n# {% endif %}\n\nx: y\n",
        "MIME-Version: 1.0\nContent-Type: multipart/mixed; boundary=u\n\n--u\n\n#cloud-config\nruncmd: [[echo, y]]\n--u--\n",
    ];
    cases.extend(same.map(|text| custom(text.as_bytes(), text)));
    let plain = "#cloud-config\nruncmd: [[curl, 'a?b']]\n";
    let mut packed = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
    packed.write_all(plain.as_bytes()).unwrap();
    let saved = [
        packed.finish().unwrap(),
        format!("\u{feff}{plain}").encode_utf16().flat_map(u16::to_le_bytes).collect(),
        b"runcmd: [[curl, a?b]]\t\n".to_vec(),
    ];
    cases.extend(saved.map(|bytes| custom(&bytes, plain)));
    cases
}

#[tokio::test]
async fn c13_c33_cloud_init_reads_the_texts_of_users_as_it_reads_them_alone() {
    let seeds = if testbed::is_long_run() { 0..2000 } else { 0..100 };
    let cases: Value = fixed().into_iter().chain(seeds.flat_map(generated)).collect();
    let network = Network::scratch().await.unwrap();
    let options = MachineOptions { name: "judge".to_owned(), ..MachineOptions::default() };
    let host = Machine::start(&network, options).await.unwrap();
    host.wait_for_cloud_init().await.unwrap();
    host.write_file("/judge.py", include_str!("judge.py")).await.unwrap();
    let verdict = host.exec_with_input("TMPDIR=/run python3 /judge.py", &cases.to_string()).await.unwrap();
    host.remove().await.unwrap();
    assert_eq!(verdict.code, 0, "{}", verdict.stderr);
    let failures: Vec<String> = serde_json::from_str(&verdict.stdout).unwrap();
    assert!(failures.is_empty(), "{} cases fail:\n{}", failures.len(), failures.join("\n"));
}
