//! `spec.rollout.includeReferencedContent`.

use workload::ContentDigests;

use crate::tests::*;

const FIELD: &str = "spec.files[0].contentFrom";

fn created(is_on: bool) -> Observed {
    let file = json!({"path": "/etc/a", "contentFrom": {"secretRef": {"name": "s", "key": "a"}}});
    with_spec(3, json!({"k0sConfigSpec": {"files": [file]}, "rollout": {"includeReferencedContent": is_on}}))
}

/// The step with this content, once the records are written.
fn step(observed: &mut Observed, content: Option<&str>) -> &'static str {
    observed.content.present = content.map(|it| (FIELD.into(), it.into())).into_iter().collect();
    let effects = plan(observed).independent;
    patch_machines(observed, &effects);
    plan(observed).step
}

#[test]
fn c84_only_a_change_while_it_is_on_replaces_machines() {
    let observed = &mut created(false);
    let turn = |it: &mut Observed, on: bool| edit(it, json!({"rollout": {"includeReferencedContent": on}}));
    turn(observed, true);
    assert_eq!([None, Some("1"), None, Some("1")].map(|it| step(observed, it)), ["Settled"; 4]);
    assert_eq!(step(observed, Some("2")), "Progressing");
    turn(observed, false);
    assert_eq!(step(observed, None), "Settled");
    turn(observed, true);
    assert_eq!(step(observed, Some("2")), "Settled");
}

#[test]
fn c84_what_was_rendered_counts_and_a_change_is_no_rollout_loop() {
    let (observed, mut rendered) = (&mut created(true), ContentDigests::new("salt".into()));
    rendered.add(FIELD, "1");
    observed.content.rendered.insert("m1".into(), rendered);
    assert_eq!(step(observed, Some("2")), "Progressing");
    assert!(observed.facts().machines.iter().map(|it| it.outdated).eq([false, true, false]));
}
