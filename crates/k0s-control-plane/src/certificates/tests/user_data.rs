//! Controllers in a cloud: keys in their user data, and the only one.

use api::records::{CA_KEYS_IN_DATA, KEEPS_CLUSTER};

use crate::observed::annotations::DISCARD;
use crate::tests::*;

fn in_cloud(count: usize, rollout: &Value) -> Observed {
    let mut observed = with_spec(count, json!({"replicas": count, "rollout": rollout}));
    for at in 0..count {
        machine(&mut observed, at).spec.infrastructure_ref.kind = "AWSMachine".into();
    }
    observed
}

fn is_warned(observed: &Observed) -> bool {
    plan(observed).events.iter().any(|it| it.message.contains("has the key of a CA"))
}

#[test]
fn i49_only_the_founder_is_replaced_and_its_successor_gets_no_key() {
    for count in [1, 3] {
        let mut observed = in_cloud(count, &json!({"replaceFirstMachine": true}));
        let marks: Vec<_> =
            observed.machines.iter().map(|it| it.annotation(CA_KEYS_IN_DATA).unwrap()).collect();
        assert_eq!(marks, ["true", "false", "false"][..count]);
        let Some(Effect::Create(successor)) = plan(&observed).effects.pop() else {
            panic!("nothing is created")
        };
        assert_eq!(successor.annotations()[CA_KEYS_IN_DATA], "false");
        machine(&mut observed, 0).annotations_mut().insert(CA_KEYS_IN_DATA.into(), "false".into());
        assert!(plan(&observed).step == "Settled" && !is_warned(&observed));
    }
}

#[test]
fn i49_existing_machines_are_named_and_stay_when_the_new_template_is_applied() {
    let mut observed = in_cloud(3, &json!({}));
    edit(&mut observed, json!({"rollout": {"replaceFirstMachine": true}}));
    assert!(plan(&observed).step == "Settled" && is_warned(&observed));
    assert!(!is_warned(&with_controllers(3)));
}

#[test]
fn i48_the_host_of_each_controller_is_labelled() {
    let mut observed = in_cloud(3, &json!({}));
    for machine in &mut observed.machines {
        machine.infrastructure_kind =
            Some(ApiResource::from_gvk(&GroupVersionKind::gvk(INFRASTRUCTURE, "v1beta2", "AWSMachine")));
    }
    let labelled = plan(&observed).independent.into_iter().filter_map(|effect| match effect {
        Effect::Patch { what, patch, .. } if patch["metadata"]["labels"][KEEPS_CLUSTER] == "true" => {
            Some(what.resource.kind)
        }
        _ => None,
    });
    assert_eq!(labelled.collect::<Vec<_>>(), ["AWSMachine"; 3]);
}

#[test]
fn i48_the_only_controller_is_labelled_until_a_second_has_joined_or_its_loss_is_confirmed() {
    let labels = |observed: &Observed| -> Vec<Value> {
        let each = plan(observed).independent.into_iter().filter_map(|effect| match effect {
            Effect::Patch { patch, .. } => patch["metadata"]["labels"].get(KEEPS_CLUSTER).cloned(),
            _ => None,
        });
        each.collect()
    };
    assert_eq!(labels(&in_cloud(1, &json!({}))), ["true"]);
    for (count, confirmation, expected) in
        [(2, "", vec![Value::Null]), (1, "true", vec![]), (1, "m0", vec![Value::Null])]
    {
        let mut observed = in_cloud(count, &json!({}));
        machine(&mut observed, 0).labels_mut().insert(KEEPS_CLUSTER.into(), "true".into());
        machine(&mut observed, 0).annotations_mut().insert(DISCARD.into(), confirmation.into());
        assert_eq!(labels(&observed), expected);
    }
}
