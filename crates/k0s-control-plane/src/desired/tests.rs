//! The ranges of pods and Services.

use api::records::{CLUSTER_ID, KEPT_RANGES};

use super::ranges;
use crate::tests::providers::{edit_cluster, next_config, warning};
use crate::tests::*;
use crate::upkeep;

fn other_ranges(observed: &mut Observed) {
    let network =
        json!({"pods": {"cidrBlocks": ["192.168.0.0/16"]}, "services": {"cidrBlocks": ["10.128.0.0/12"]}});
    edit_cluster(observed, json!({ "clusterNetwork": network }));
}

#[test]
fn k0s31_a_running_cluster_keeps_its_ranges_replaces_nothing_and_grows() {
    let k0s = json!({"spec": {"network": {"provider": "calico"}}});
    let mut observed =
        with_spec(3, json!({"rollout": {"includeNodeLocalConfig": true}, "k0sConfigSpec": {"k0s": k0s}}));
    observed.push.applied = upkeep::config_digest(&observed);
    let before = next_config(&observed);
    assert_eq!(ranges::record(&observed), None);
    other_ranges(&mut observed);
    assert_eq!((plan(&observed).step, next_config(&observed)), ("Settled", before));
    assert!(
        warning(&observed, "RangesKept").unwrap().contains("keeps 10.244.0.0/16 for pods and 10.96.0.0/12")
    );
    edit(&mut observed, json!({"replicas": 5}));
    assert!(plan(&observed).message.starts_with("creating Machine"));
    edit(&mut observed, json!({"k0sConfigSpec": {"k0s": {"spec": {"network": {"podCIDR": "10.1.0.0/16"}}}}}));
    assert_eq!(plan(&observed).step, "ChangeRefused");
}

#[test]
fn k0s31_the_ranges_outlive_all_machines() {
    let mut observed = with_controllers(3);
    other_ranges(&mut observed);
    let Some(Effect::Patch { patch, .. }) = ranges::record(&observed) else { panic!("no record") };
    let record = patch["metadata"]["annotations"][KEPT_RANGES].as_str().unwrap();
    Arc::make_mut(&mut observed.object).annotations_mut().insert(KEPT_RANGES.into(), record.into());
    observed.machines.clear();
    assert_eq!(
        Desired::of(&observed).unwrap().config.pod_cidr(),
        "192.168.0.0/16",
        "a copy is a new cluster"
    );
    observed.cluster.as_mut().unwrap().annotations_mut().insert(CLUSTER_ID.into(), "id".into());
    assert_eq!(Desired::of(&observed).unwrap().config.pod_cidr(), "10.244.0.0/16");
}

#[test]
fn k0s32_an_endpoint_inside_a_range_is_named_and_holds_nothing_up() {
    let mut observed = with_controllers(0);
    edit_cluster(&mut observed, json!({"controlPlaneEndpoint": {"host": "192.168.1.5"}}));
    assert_eq!(warning(&observed, "AddressInRange"), None);
    other_ranges(&mut observed);
    assert!(warning(&observed, "AddressInRange").unwrap().contains("192.168.1.5 of the endpoint"));
    assert!(plan(&observed).message.starts_with("creating Machine"));
}

fn with_ranges(mut observed: Observed, pods: &Value, services: &Value) -> Observed {
    let network = json!({"pods": {"cidrBlocks": pods}, "services": {"cidrBlocks": services}});
    edit_cluster(&mut observed, json!({ "clusterNetwork": network }));
    observed
}

#[test]
fn k0s40_the_ranges_of_the_cluster_get_a_node_mask_or_a_warning() {
    let (wide, services) = (json!(["10.244.0.0/16", "fd4b:e::/56"]), json!(["10.96.0.0/12", "fd4b:f::/112"]));
    let observed = with_ranges(with_controllers(0), &wide, &services);
    let flags = &next_config(&observed)["k0s"]["spec"]["controllerManager"]["extraArgs"];
    assert_eq!(*flags, json!({"node-cidr-mask-size-ipv6": "64"}));
    assert_eq!((warning(&observed, "ConfigWarning"), warning(&observed, "RangeNotUsed")), (None, None));
    let narrow = with_ranges(with_controllers(0), &json!(["10.244.0.0/25"]), &json!([]));
    assert!(warning(&narrow, "ConfigWarning").unwrap().contains("extraArgs.node-cidr-mask-size: "));
    let dropped = with_ranges(with_controllers(0), &wide, &json!([]));
    assert!(warning(&dropped, "RangeNotUsed").unwrap().contains("does not use fd4b:e::/56 from"));
}

#[test]
fn k0s40_a_controller_without_the_node_mask_gets_it_dynamically_and_is_never_replaced_for_it() {
    let dual = json!({"enabled": true, "IPv6podCIDR": "fd00::/56", "IPv6serviceCIDR": "fd01::/108"});
    for is_dynamic in [true, false] {
        let spec = json!({"args": [format!("--enable-dynamic-config={is_dynamic}")], "k0s": {"spec": {"network": {"dualStack": dual}}}});
        let mut observed =
            with_spec(3, json!({"rollout": {"includeNodeLocalConfig": true}, "k0sConfigSpec": spec}));
        for machine in &mut observed.machines {
            let file = &mut Arc::make_mut(machine.config.as_mut().unwrap()).fact.k0s;
            let mut former = file.take().unwrap().to_value();
            former["spec"].as_object_mut().unwrap().shift_remove("controllerManager").unwrap();
            *file = k0s::ClusterConfig::from_user(Some(&former)).ok();
        }
        assert_eq!(plan(&observed).step, "Settled");
        assert!(observed.desired.as_ref().unwrap().config.dynamic_part()["controllerManager"].is_object());
        assert_eq!(
            warning(&observed, "ConfigWarning").is_some_and(|it| it.contains("mask-size-ipv6")),
            !is_dynamic
        );
    }
}
