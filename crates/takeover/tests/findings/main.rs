//! Each finding of preflight has an example, and its remedy removes it.

#![allow(clippy::unwrap_used, clippy::needless_pass_by_value, reason = "examples are written in place")]

mod back;
mod forward;
mod world;

use std::collections::BTreeSet;

use serde_json::json;
use takeover::preflight::{self, Code, Report};
use world::World;

/// A finding, how it comes about, and what its remedy says.
type Example = (Code, fn(&mut World), fn(&mut World));

fn codes(report: &Report) -> BTreeSet<Code> {
    report.entries.iter().flat_map(|it| &it.findings).map(|it| it.code).collect()
}

fn check(examples: &[Example], start: &World, judge: fn(&World) -> Report) {
    let mut wrong = Vec::new();
    for (number, (code, cause, remedy)) in examples.iter().enumerate() {
        let mut world = start.clone();
        cause(&mut world);
        let before = judge(&world);
        remedy(&mut world);
        let after = judge(&world);
        if codes(&before) != [*code].into() || !codes(&after).is_empty() {
            wrong.push(format!("example {number}, {code:?}:\n{before}after the remedy:\n{after}"));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn t31_each_example_has_only_its_finding_and_none_after_the_remedy() {
    let judge = |world: &World| preflight::report(&world.inventory());
    let start = World::under_go();
    assert!(codes(&judge(&start)).is_empty(), "{}", judge(&start));
    check(forward::EXAMPLES, &start, judge);
}

#[test]
fn t33_the_same_holds_for_the_way_back() {
    check(back::EXAMPLES, &World::taken_over(), back::judge);
}

#[test]
fn t31_each_finding_has_an_example_and_is_in_the_manual() {
    for code in Code::ALL {
        assert!(forward::EXAMPLES.iter().chain(back::EXAMPLES).any(|it| it.0 == *code), "{code:?}");
        let row = format!("| `{code:?}` | {:?} |", code.severity());
        assert!(include_str!("../../../../docs/reference/preflight.md").contains(&row), "{row}");
    }
}

#[test]
fn nothing_that_go_adds_to_a_spec_blocks_and_no_password_is_printed() {
    let mut world = World::under_go();
    for row in takeover_fixtures::rows("n") {
        world.put(&row);
    }
    let ingress = json!({"apiHost": "a.test", "konnectivityHost": "k.test"});
    world.host(json!({"ingress": ingress, "k0sConfig": {"spec": {"api": {"sans": ["own.test"]}}}}));
    let report = preflight::report(&world.inventory());
    let expected =
        [Code::EmptyDirDatabase, Code::NatsRestart, Code::IngressCertificate, Code::SurplusMembers];
    assert_eq!(codes(&report), expected.into(), "{report}");
    assert!(!json!(report).to_string().contains("k0s:secret"));
}

#[test]
fn ordinary_arguments_commands_and_patches_get_no_warning() {
    let mut world = World::under_go();
    world.worker(json!({
        "args": ["--labels=a=b", "--enable-cloud-provider --debug", "--kubelet-extra-args=\"--eviction-hard=memory.available<1Gi\""],
        "preK0sCommands": ["export A=1", "cd /opt", "set -e\r\nmake\r\n", "f() { true; }; f", "echo {{ ds.meta_data.hostname }}"],
        "files": [{"path": "/chart", "content": "{{ .Values | indent(2) }}"}],
    }));
    world.patch_pods("json", "[{op: add, path: /spec/template/spec/containers/0/env/-, value: {name: A}}]");
    let report = preflight::report(&world.inventory());
    assert!(codes(&report).is_empty(), "{report}");
}

#[test]
fn under_1_10_fields_have_their_v1beta1_names() {
    let mut world = World::under_go();
    world.serve("k0smotron.io", "v1beta1");
    world.set("Cluster/c", "spec.controlPlaneFlags", ["--enable-worker"]);
    let report = preflight::report(&world.inventory()).to_string();
    assert!(report.contains("spec.controllerPlaneFlags"), "{report}");
}

#[test]
fn t32_a_class_that_reads_v1beta1_sees_the_same_fields_after_the_switch() {
    let mut world = World::under_go();
    world.hide_commands();
    world.class("v1beta1");
    assert!(codes(&preflight::report(&world.inventory())).is_empty());
}
