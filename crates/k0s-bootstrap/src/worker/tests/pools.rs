//! When the data of a MachinePool is replaced.

use super::*;

/// Secrets store this digest, so a release that computed another one would replace the data of all pools.
pub const INPUTS: &str = "d36b9c26fca5b93f";
const UNTIL_EXTENSION: Requeue = Requeue::In(Duration::from_mins(30));

fn pool(changes: Value) -> Observed {
    let token = json!({"id": "abcdef", "expires": "2026-01-01T01:00:00Z"});
    let mut all = ready();
    let data =
        json!({"ours": true, "complete": true, "token": token, "inputs": INPUTS, "version": "v1.34.1+k0s.0"});
    merge(&mut all, json!({"owner": {"pool": true}, "data": data}));
    merge(&mut all, changes);
    with(all)
}

#[test]
fn c30_the_data_follows_version_and_spec() {
    assert_eq!(decide(&pool(json!({"owner": {"version": "v1.34.2"}}))), Step::ReplaceData);
    assert_eq!(decide(&pool(json!({"config": {"spec": {"args": ["--debug"]}}}))), Step::ReplaceData);
}

#[test]
fn c30_the_data_stays_if_a_change_means_nothing_for_it() {
    for changes in [
        json!({}),
        json!({"owner": {"version": "v1.34.1+k0s.0"}}),
        json!({"config": {"spec": {"preInstalledK0s": false}}}),
        json!({"owner": {"version": "v1.34.2"}, "config": {"spec": {"version": "v1.34.1"}}}),
        json!({"owner": {"version": "v1.34.2", "deleting": true}}),
    ] {
        let settled = Step::Host(HostStep::Settled { requeue: UNTIL_EXTENSION });
        assert_eq!(decide(&pool(changes.clone())), settled, "{changes}");
    }
    assert_eq!(plan(&pool(json!({"data": {"token": null, "inputs": null}}))).effects, [], "it is not ours");
}

#[test]
fn c34_the_token_of_a_pool_is_replaced_without_a_new_name_an_event_or_another_status() {
    let due = pool(json!({"now": "2026-01-01T00:30:00Z"}));
    let (rotation, settled) = (plan(&due), plan(&pool(json!({}))));
    assert_eq!(rotation.effects, [Effect::Act(Action::MakeData(Write::Replace))]);
    assert_eq!((rotation.status, rotation.events), (settled.status, vec![]));
    assert_eq!(reason(&due).1, "Available");
    let silent = Observed { served: Some(workload::Reach::No("down".into())), ..due };
    assert_eq!(decide(&silent), Step::Host(HostStep::ExtendToken));
}

#[test]
fn data_of_an_earlier_release_counts_as_current_unless_its_config_has_an_unobserved_change() {
    let step = |observed: Value| {
        decide(&pool(json!({"data": {"inputs": null}, "status": {"observedGeneration": observed}})))
    };
    assert_eq!(step(json!(3)), Step::RecordInputs(INPUTS.to_owned()));
    assert_eq!(step(Value::Null), Step::RecordInputs(INPUTS.to_owned()));
    assert_eq!(step(json!(2)), Step::RecordInputs("outdated".to_owned()));
}

#[test]
fn c34_while_new_data_is_impossible_the_old_data_stays_usable() {
    for (version, why) in [("v1.35.0", "WorkerMinorNotServed"), ("nonsense", "InvalidSpec")] {
        let observed = pool(json!({"owner": {"version": version}}));
        let plan = plan(&observed);
        assert_eq!((&*reason(&observed).1, plan.effects.len()), (why, 0));
        assert_eq!(plan.requeue.or_sooner(UNTIL_EXTENSION), plan.requeue);
        assert_eq!(plan.status.unwrap().data_secret_name.as_deref(), Some("w1"));
        let later = pool(json!({"owner": {"version": version}, "now": "2026-01-01T00:30:00Z"}));
        assert_eq!(decide(&later), Step::Host(HostStep::ExtendToken));
    }
}

/// Pools store these names, so a release that knew other ones would replace their hosts.
const COPY: &str = "w1-9ce0d6-b";
const FORMER_COPY: &str = "w1-9ce0d6-a";

/// The name in the status, and the effects.
fn name_and_effects(changes: Value) -> (Option<String>, Vec<Effect<Action<Write>>>) {
    let plan = plan(&pool(changes));
    (plan.status.unwrap().data_secret_name, plan.effects)
}

#[test]
fn c30_a_copy_is_named_only_when_it_has_the_data_and_never_gives_way_to_the_original() {
    let copy = || vec![Effect::Act(Action::MakeData(Write::Copy))];
    let new = json!({"data": {"next": COPY}, "status": {"dataSecretName": "w1"}});
    assert_eq!(name_and_effects(new), (Some("w1".into()), copy()));
    assert_eq!(name_and_effects(json!({"owner": {"dataSecret": COPY}})), (None, copy()), "after a move");
    let of_former_config = json!({"owner": {"dataSecret": "w0"}});
    assert_eq!(name_and_effects(of_former_config), (Some("w1".into()), vec![]));
}

#[test]
fn c30_a_superseded_copy_stays_until_the_pool_has_left_it() {
    let in_use = |name: &str| {
        name_and_effects(json!({
            "owner": {"dataSecret": name}, "status": {"dataSecretName": COPY}, "data": {"next": COPY},
            "copies": {COPY: {"uid": "b", "current": true}, FORMER_COPY: {"uid": "a", "current": false}},
        }))
    };
    assert_eq!(in_use(FORMER_COPY), (Some(COPY.into()), vec![]));
    assert!(matches!(&in_use(COPY).1[..], [Effect::Patch { .. }, Effect::Delete { uid, .. }] if uid == "a"));
}

#[test]
fn c30_a_version_that_an_earlier_release_has_rendered_is_only_recorded() {
    for recorded in [Value::Null, json!("v1.33.0+k0s.0")] {
        let (name, effects) = name_and_effects(json!({"data": {"version": recorded}}));
        let record =
            json!({"metadata": {"annotations": {"k0smotron.io/bootstrap-version": "v1.34.1+k0s.0"}}});
        assert_eq!(name.as_deref(), Some("w1"));
        assert!(matches!(&effects[..], [Effect::Patch { patch, .. }] if *patch == record));
    }
}
