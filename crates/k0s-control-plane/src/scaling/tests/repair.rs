//! Repairs while no Machine can be made from the spec (I-32).

use cluster_api::Validate as _;

use crate::action;
use crate::observed::Original;
use crate::observed::annotations::{CONFIG, CONFIG_HASH, REPAIR_TO};
use crate::scaling::copy;
use crate::tests::{providers, *};

/// Controllers, and then an edit. The last one is the original.
fn edited(count: usize, before: Value, change: Value) -> Observed {
    let mut observed = with_spec(count, before);
    let config = observed.desired.as_ref().unwrap().spec_of(&observed.object.spec, "m1");
    edit(&mut observed, change);
    observed.errors = observed.object.errors();
    let original = copy::original(&observed).unwrap();
    let asking = Box::new(copy::asking_for(&observed, original, config).unwrap());
    observed.original = Some(Ok(Original { machine: original.name().to_owned(), observed: asking }));
    observed
}

pub fn repairing(mut observed: Observed) -> Observed {
    Arc::make_mut(&mut observed.object).annotations_mut().insert(REPAIR_TO.into(), "3".into());
    observed
}

pub fn created(observed: &Observed) -> [Value; 3] {
    let plan = plan(observed);
    let all =
        plan.effects.iter().filter_map(|it| if let Effect::Create(it) = it { Some(json!(it)) } else { None });
    all.collect::<Vec<_>>().try_into().expect(&plan.message)
}

fn findings() -> [Value; 6] {
    [
        json!({"replicas": 5, "k0sConfigSpec": {"args": ["--debug"], "k0s": {"spec": {"netwrok": {}}}}}),
        json!({"version": "latest", "machineTemplate": {"metadata": {"labels": {"a": "new"}}}}),
        json!({"version": "v1.38.1"}),
        json!({"replicas": 0}),
        json!({"machineNaming": {"template": "UPPER"}}),
        json!({"k0sConfigSpec": {"k0s": {"spec": {"network": {"podCIDR": "10.1.0.0/16"}}}}}),
    ]
}

#[test]
fn i32_the_replacement_gets_nothing_of_the_edit() {
    let before = json!({
        "version": api::defaults::K0S_VERSION,
        "k0sConfigSpec": {"preInstalledK0s": true, "args": ["--enable-worker"]},
        "machineTemplate": {"metadata": {"labels": {"a": "b"}}, "nodeDrainTimeout": "1m"},
    });
    let essence = |all: [Value; 3]| {
        all.map(|it| {
            json!([it["spec"], it["metadata"]["labels"], it["metadata"]["annotations"][CONFIG_HASH]])
        })
    };
    for change in findings() {
        let observed = repairing(edited(2, before.clone(), change));
        assert_eq!(essence(created(&observed)), essence(created(&with_spec(2, before.clone()))));
    }
}

#[test]
fn i32_only_a_loss_leads_to_a_step_and_the_size_is_recorded_first() {
    for change in findings() {
        assert_eq!(plan(&edited(2, json!({}), change.clone())).effects, [], "{change}");
        let mut observed = edited(3, json!({}), change);
        let recorded = |observed: &Observed| match &plan(observed).effects[..] {
            [Effect::Patch { patch, .. }] => patch["metadata"]["annotations"].clone(),
            other => panic!("{other:?}"),
        };
        assert_eq!(recorded(&repairing(observed.clone())), json!({REPAIR_TO: null}));
        delete_first(&mut observed);
        assert_eq!(recorded(&observed), json!({REPAIR_TO: "3"}));
        let mut observed = repairing(observed);
        assert_eq!(plan(&observed).effects, [Effect::Act(action::Action::SetLeave("m0".into(), true))]);
        shown(&mut observed).members.as_mut().unwrap()[0].leave = true;
        assert_eq!(plan(&observed).effects, [], "the request is not withdrawn");
    }
}

#[test]
fn i32_a_controller_from_the_second_of_a_deletion_is_not_its_successor() {
    let mut observed = edited(3, json!({}), json!({"version": "latest"}));
    delete_first(&mut observed);
    let deleted = machine(&mut observed, 0).metadata.deletion_timestamp.clone();
    machine(&mut observed, 2).metadata.creation_timestamp = deleted;
    assert_eq!(
        plan(&observed).message,
        "scaling back to 3 controllers, although the current spec cannot be applied"
    );
}

#[test]
fn i32_no_machine_is_deleted_whose_replacement_could_not_work() {
    let mut observed = repairing(edited(3, json!({}), json!({"version": "latest"})));
    machine(&mut observed, 0)
        .annotations_mut()
        .insert("cluster.x-k8s.io/remediate-machine".into(), String::new());
    assert!(matches!(plan(&observed).effects[..], [_, Effect::Delete { .. }]));
    observed.original = Some(Err("its Secret is gone".into()));
    let plan = plan(&observed);
    assert!(plan.effects.is_empty() && plan.message.ends_with("its Secret is gone"), "{}", plan.message);
}

#[test]
fn i32_a_configuration_that_runs_gets_bootstrap_data_whatever_our_checks_say() {
    let doubted = json!({"k0sConfigSpec": {"k0s": {"spec": {"ofALaterPatchRelease": true}}}});
    let [_, config, _] = created(&repairing(edited(2, doubted, json!({}))));
    let config: api::K0sControllerConfig = from_value(config).unwrap();
    assert_eq!((config.spec.errors().len(), config.errors().len()), (1, 0));
}

#[test]
fn i32_a_copy_has_the_version_and_the_download_of_an_update_in_place() {
    let mut observed = with_controllers(2);
    machine(&mut observed, 0).spec.version = Some("v1.36.4+k0s.0".into());
    machine(&mut observed, 0)
        .annotations_mut()
        .insert(CONFIG.into(), r#"{"downloadURL":"https://new"}"#.into());
    let asking =
        copy::asking_for(&observed, copy::original(&observed).unwrap(), api::K0sConfigSpec::default());
    let config = providers::next_config(&asking.unwrap());
    assert_eq!([&config["version"], &config["downloadURL"]], ["v1.36.4+k0s.0", "https://new"]);
}
