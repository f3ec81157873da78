//! The documents that are refused, each with its remedy.

use std::fmt::Write as _;

use bootstrap_data::translate_butane;
use serde_json::json;

use super::ask;

/// Butane translates these, if it is given the local files or with a warning.
const ONLY_BY_US: &str = r"
fcos 1.5.0 storage: {disks: [{device: /dev/sdb, partitions: [{number: 1, size_mb: 100}]}]}
fcos 1.5.0 storage: {disks: [{device: /dev/sdb, wipeTable: true}]}
fcos 1.3.0 kernel_arguments: {should_exist: [quiet]}
flatcar 1.1.0 storage: {luks: [{name: a, device: /dev/sdb, cex: {enabled: true}}]}
fcos 1.5.0 storage: {files: [{path: /a, contents: {local: a}}]}
fcos 1.5.0 storage: {trees: [{local: a}]}
fcos 1.5.0 systemd: {units: [{name: a.service, contents_local: a}]}
fcos 1.5.0 passwd: {users: [{name: core, ssh_authorized_keys_local: [a]}]}
fcos 1.5.0 boot_device: {mirror: {devices: [/dev/sda, /dev/sdb]}}
fcos 1.5.0 grub: {users: [{name: root, password_hash: SECRET}]}
openshift 4.19.0 openshift: {fips: true}
fcos 1.7.0-experimental storage: {}
fcos 1.5.0 passwd: {users: [{password_hash: SECRET}]}
";

/// Butane refuses these too.
const BY_BOTH: &str = r"
fcos 3.4.0 storage: {}
ubuntu 1.0.0 storage: {}
fcos 1.5.0 passwd: {users: [{name: a, password_hash: SECRET}
fcos 1.5.0 storage: {files: [{path: /a, path: /b}]}
fcos 1.5.0 storage: {files: {path: /a}}
fcos 1.5.0 storage: {files: [{path: /a, contents: SECRET}]}
fcos 1.5.0 storage: {files: [{path: /a, contents: {inline: [SECRET]}}]}
fcos 1.5.0 storage: {files: [{path: /a, mode: rw, overwrite: maybe}]}
fcos 1.5.0 storage: {files: [{path: /a, mode: 7777}]}
fcos 1.5.0 storage: {files: [{path: a}], directories: [{path: /a//b/}]}
fcos 1.5.0 storage: {files: [{path: /a}], links: [{path: /a, target: /b}]}
fcos 1.5.0 storage: {files: [{path: /a/b}], links: [{path: /a, target: /c}]}
fcos 1.5.0 storage: {links: [{path: /a}]}
fcos 1.5.0 storage: {files: [{path: /a, overwrite: true}]}
fcos 1.5.0 storage: {files: [{path: /a, user: {id: 0, name: root}}]}
fcos 1.5.0 storage: {files: [{path: /a, contents: {inline: a, source: 'https://h'}}]}
fcos 1.5.0 storage: {files: [{path: /a, contents: {source: 'ftp://u:SECRET@h'}}]}
fcos 1.1.0 storage: {files: [{path: /a, contents: {source: 'gs://b/a'}}]}
fcos 1.5.0 storage: {files: [{path: /a, contents: {source: 'https://h', compression: xz}}]}
fcos 1.5.0 storage: {files: [{path: /a, contents: {source: 'https://h', verification: {hash: md5-0}}}]}
fcos 1.5.0 storage: {files: [{path: /a, append: [{inline: a, http_headers: [{name: a, value: SECRET}]}]}]}
fcos 1.5.0 storage: {disks: [{device: sdb}]}
fcos 1.5.0 storage: {disks: [{device: /dev/sdb, partitions: [{size_mib: 1}]}]}
fcos 1.5.0 storage: {disks: [{device: /dev/sdb, partitions: [{number: 5}, {number: 5}]}]}
fcos 1.5.0 storage: {disks: [{device: /dev/sdb, partitions: [{label: 'a:b', type_guid: 8300}]}]}
fcos 1.5.0 storage: {disks: [{device: /dev/sdb, partitions: [{number: 5, should_exist: false, size_mib: 1}]}]}
fcos 1.5.0 storage: {filesystems: [{device: /dev/sdb, format: zfs}]}
fcos 1.5.0 storage: {filesystems: [{device: /dev/sdb, format: xfs, label: kubernetes-data}]}
fcos 1.5.0 storage: {filesystems: [{device: /dev/sdb, format: xfs, with_mount_unit: true}]}
fcos 1.6.0 storage: {filesystems: [{device: /dev/sdb, format: xfs, path: /data, with_mount_unit: true}]}
fcos 1.5.0 storage: {raid: [{name: a, level: raid2}]}
fcos 1.5.0 storage: {raid: [{name: a, level: raid0, devices: [/dev/sdb], spares: 1}]}
fcos 1.5.0 storage: {luks: [{name: a, device: /dev/sdb, clevis: {tang: [{url: tang}]}}]}
flatcar 1.1.0 storage: {luks: [{name: a, device: /dev/sdb, clevis: {tpm2: true}}]}
r4e 1.1.0 storage: {disks: [{device: /dev/sdb}]}
fiot 1.0.0 kernel_arguments: {should_exist: [quiet]}
fcos 1.5.0 kernel_arguments: {should_exist: [quiet], should_not_exist: [quiet]}
fcos 1.5.0 systemd: {units: [{name: docker, dropins: [{name: proxy}]}]}
fcos 1.5.0 systemd: {units: [{name: a.service}, {name: a.service}]}
fcos 1.5.0 passwd: {users: [{name: core, groups: [wheel, wheel]}]}
fcos 1.5.0 ignition: {proxy: {https_proxy: 'u:SECRET@proxy:3128'}}
fcos 1.5.0 ignition: {proxy: {no_proxy: [a, a]}}
fcos 1.5.0 storage: {raid: [{name: a, level: raid1, devices: [/dev/sdb, /dev/sdb]}]}
fcos 1.5.0 ignition: {config: {merge: [{inline: 'variant: fcos'}]}}
fcos 1.5.0 ignition: {security: {tls: {certificate_authorities: [{}]}}}
";

const WITHOUT_VARIANT: &str = r#"
storage: {}
#cloud-config
echo SECRET
{"ignition": {"version": "2.3.0"}}
{"ignition": {"version": "3.6.0-experimental"}}
{"ignition": {"version": "3.4.0"}, "storage": {"files": [{"path": "a", "content": "SECRET"}]}}
{"ignition": {"version": "3.4.0"}, "storage": {"files": [{"path": "/a", "mode": "0644"}]}}
"#;

fn document(line: &str) -> String {
    let [variant, version, rest] = line.splitn(3, ' ').collect::<Vec<_>>()[..] else { panic!("{line}") };
    format!("variant: {variant}\nversion: {version}\n{rest}\n")
}

#[test]
fn each_refusal_names_the_path_and_the_remedy_and_no_secret() {
    let mut table = String::new();
    let butane = ONLY_BY_US.trim().lines().chain(BY_BOTH.trim().lines()).map(|line| (line, document(line)));
    for (line, text) in butane.chain(WITHOUT_VARIANT.trim().lines().map(|line| (line, line.to_owned()))) {
        writeln!(table, "{line}").unwrap();
        for problem in translate_butane(&text).expect_err(line) {
            assert!(!problem.to_string().contains("SECRET"), "{problem}");
            writeln!(table, "  {problem}").unwrap();
        }
    }
    insta::assert_snapshot!(table);
}

#[test]
fn butane_refuses_what_we_take_for_a_mistake() {
    let lines: Vec<_> = BY_BOTH.trim().lines().collect();
    for (line, answer) in lines.iter().zip(ask(lines.iter().map(|line| json!({"butane": document(line)})))) {
        assert!(answer.meaning.is_null(), "{line}");
    }
}

#[test]
fn what_only_butane_translates_is_accepted_as_its_output() {
    let lines = ONLY_BY_US.lines().filter(|line| line.contains(" boot_device: ") || line.contains(" grub: "));
    let answers = ask(lines.map(|line| json!({"butane": document(line)})));
    assert_eq!(answers.len(), 2);
    for answer in answers {
        assert!(translate_butane(&answer.text).unwrap()["storage"]["filesystems"].is_array());
    }
}

#[test]
fn aliases_cannot_make_a_document_larger_than_a_secret() {
    let keys = format!("[&a {}, {}]", "a".repeat(100_000), ["*a"; 20].join(", "));
    let text = document(&format!("fcos 1.5.0 kernel_arguments: {{should_exist: {keys}}}"));
    assert!(translate_butane(&text).unwrap_err()[0].remedy.starts_with("is larger than 1 MiB"));
}

#[test]
fn a_path_that_would_take_minutes_to_check_is_refused() {
    for (slashes, remedy) in [(900_000, "shorten it"), (1_400_000, "larger than 1 MiB")] {
        let link = json!({"path": "/".repeat(slashes), "target": "/a"});
        let config = json!({"ignition": {"version": "3.3.0"}, "storage": {"links": [link]}});
        let problems = translate_butane(&config.to_string()).unwrap_err();
        assert!(problems.iter().any(|problem| problem.remedy.contains(remedy)), "{slashes}");
    }
}
