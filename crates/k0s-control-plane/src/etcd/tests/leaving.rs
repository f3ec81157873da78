//! A leave while the endpoint stays with the leaving controller (I-33).

use jiff::SignedDuration;
use reconcile::Effect;
use serde_json::{from_value, json};
use workload::Reach;

use crate::plan::plan;
use crate::tests::{delete_first, machine, shown, with_controllers};

#[test]
fn i33_the_other_controllers_are_asked_directly_only_while_one_leaves() {
    let mut observed = with_controllers(2);
    let address = json!({"addresses": [{"type": "InternalIP", "address": "192.0.2.2"}]});
    machine(&mut observed, 1).status = from_value(address).unwrap();
    assert_eq!(observed.direct_api_servers(), []);
    delete_first(&mut observed);
    assert_eq!(observed.direct_api_servers(), ["192.0.2.2:6443".parse().unwrap()]);

    observed.workload = Reach::No("connection refused".into());
    let message = plan(&observed).message;
    assert!(message.starts_with("Machine m0 is leaving") && message.contains("skip-etcd-leave"), "{message}");
}

#[test]
fn i33_cluster_api_gets_time_to_delete_the_node_unless_a_user_has_chosen_a_limit() {
    for (limit, expected) in [(10, json!(780)), (0, json!(null)), (30, json!(null))] {
        let mut observed = with_controllers(3);
        delete_first(&mut observed);
        observed.now += SignedDuration::from_secs(200);
        shown(&mut observed).members.as_mut().unwrap()[0].joined = Some(false);
        let leaver = machine(&mut observed, 0);
        leaver.metadata.annotations.as_mut().unwrap().insert(api::records::JOINED_AT.into(), "left".into());
        leaver.status.as_mut().unwrap().node_ref = from_value(json!({"name": "m0"})).unwrap();
        leaver.spec.deletion = from_value(json!({"nodeDeletionTimeoutSeconds": limit})).unwrap();
        let plan = plan(&observed);
        let [Effect::Act(_), Effect::Patch { patch, .. }] = &plan.effects[..] else {
            panic!("{:?}", plan.effects)
        };
        assert_eq!(patch["spec"]["deletion"]["nodeDeletionTimeoutSeconds"], expected);
    }
}
