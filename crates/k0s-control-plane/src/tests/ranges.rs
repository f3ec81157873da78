//! The ranges of pods and Services.

use api::records::{CLUSTER_ID, KEPT_RANGES};

use super::providers::{edit_cluster, next_config, warning};
use super::*;
use crate::rules::ranges;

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
    observed.push.applied = crate::upkeep::config_digest(&observed);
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
