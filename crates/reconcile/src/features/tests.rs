use std::collections::BTreeMap;

use kube::core::GroupVersionKind;
use serde_json::json;

use super::*;

const RECORD: &str = "k0smotron.io/features";
const COPY: &str = "k0smotron.io/features.k0scontrolplane";
const GIVE_UP: &str = "k0smotron.io/give-up-features";

fn place(group: &str, kind: &str, annotations: &[(&str, &str)]) -> Place {
    let resource = ApiResource::from_gvk(&GroupVersionKind::gvk(group, "v1beta2", kind));
    let all: BTreeMap<_, _> = annotations.iter().map(|&(key, it)| (key.to_owned(), it.to_owned())).collect();
    Place {
        id: ObjectId { resource, namespace: Some("n".into()), name: "shop".into() },
        annotations: all.into(),
    }
}

fn control_plane(own: &[(&str, &str)], of_cluster: &[(&str, &str)]) -> Records {
    Records {
        clusters: vec![place(cluster_api::GROUP, "Cluster", of_cluster)],
        own: place("controlplane.cluster.x-k8s.io", "K0sControlPlane", own),
    }
}

/// The kind and the annotations.
fn next_write(records: &Records, desired: &[&str]) -> Value {
    let desired = desired.iter().copied().collect();
    let own = records.own_patch(&desired).map(|patch| (&records.own.id, patch));
    let write = own.or_else(|| records.copy_patch(&desired, true));
    json!(write.map(|(id, patch)| json!([id.resource.kind, patch["metadata"]["annotations"]])))
}

#[test]
fn p43_the_name_of_a_feature_tells_whether_an_object_uses_it() {
    let object = json!({
        "metadata": {"annotations": {"a.io/set": ""}, "labels": {"a.io/kind": "new"}},
        "spec": {"off": false, "none": null, "empty": [], "files": [{}, {"modes": ["a", "b"]}], "map": {"k": {"x": 0}}},
    });
    let used =
        "spec.off spec.files.modes spec.files.modes=b spec.map.*.x a.io/set a.io/kind=new spec.off+a.io/set";
    let unused = "spec.none spec.empty spec.off.below spec.files.modes=c spec.map.*.y a.io/b a.io/kind=old spec.off+spec.b";
    for (features, expected) in [(used, true), (unused, false)] {
        for feature in features.split(' ') {
            assert_eq!(signs::uses(&object, feature), expected, "{feature}");
        }
    }
}

#[test]
fn p43_a_control_plane_is_recorded_first_and_then_its_cluster_and_nothing_else_is_written() {
    assert_eq!(next_write(&control_plane(&[], &[]), &[]), json!(null));
    let first = next_write(&control_plane(&[], &[]), &["b", "a"]);
    assert_eq!(first, json!(["K0sControlPlane", {RECORD: "a,b", GIVE_UP: null}]));
    let second = next_write(&control_plane(&[(RECORD, "a,b")], &[]), &["a", "b"]);
    assert_eq!(second, json!(["Cluster", {COPY: "a,b", GIVE_UP: null}]));
    assert_eq!(next_write(&control_plane(&[(RECORD, "b, a,")], &[(COPY, "a,b")]), &["a", "b"]), json!(null));
    // The other objects of the cluster still have to see what was given up.
    assert_eq!(
        next_write(&control_plane(&[], &[(COPY, "a"), (GIVE_UP, "a")]), &[]),
        json!(["Cluster", {COPY: null}])
    );

    let snapshot =
        Records { own: place("k0smotron.io", "Snapshot", &[(RECORD, "a")]), ..control_plane(&[], &[]) };
    assert_eq!(next_write(&snapshot, &["a"]), json!(null));
}

#[test]
fn p43_each_copy_has_one_writer() {
    let copy = |mut own: Place, name: &str, has_owner| {
        name.clone_into(&mut own.id.name);
        Records { own, ..control_plane(&[], &[]) }.copy_patch(&Names::from(["a"]), has_owner).is_some()
    };
    let (hosted, on_machines) = (|| place("k0smotron.io", "Cluster", &[]), || control_plane(&[], &[]).own);
    assert!(copy(hosted(), "shop", false) && copy(on_machines(), "any", true));
    assert!(!copy(hosted(), "labelled", false) && !copy(on_machines(), "labelled", false));
    assert!(!copy(place(cluster_api::GROUP, "Cluster", &[]), "shop", false));
}

#[test]
fn p44_the_command_in_the_message_gives_up_all_that_is_unknown_in_the_whole_cluster() {
    let records = control_plane(&[(RECORD, "a,b,c")], &[(COPY, "a,b"), (GIVE_UP, "earlier")]);
    assert_eq!(
        records.unknown(&["a"]).unwrap().message,
        "Cluster shop uses b,c, which this version of k0smotron does not know; upgrade k0smotron again, or continue \
         without those features by running: kubectl annotate -n n clusters.cluster.x-k8s.io shop --overwrite \
         'k0smotron.io/give-up-features=b,c,earlier'"
    );
    assert_eq!(records.unknown(&["a", "b", "c"]), None);
    let given_up = control_plane(&[(RECORD, "a,b,c")], &[(COPY, "a,b"), (GIVE_UP, "b,c")]);
    assert_eq!((given_up.unknown(&["a"]), given_up.own()), (None, Names::from(["a"])));
}

#[test]
fn p44_either_record_is_enough() {
    let own = control_plane(&[(RECORD, "b")], &[]).unknown(&[]).unwrap();
    assert!(own.message.contains("k0scontrolplanes.controlplane.cluster.x-k8s.io shop"), "{own:?}");
    assert!(control_plane(&[], &[(COPY, "b")]).unknown(&[]).is_some());
}

#[test]
fn p44_any_list_is_read_back_as_it_was_written() {
    const PARTS: [&str; 7] = ["a", "spec.b", "x.io/c=d+e", ",", " ", "ä", "\n"];
    let mut seed = 83_u64;
    for _ in 0..2000 {
        let mut part = || {
            seed = seed.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
            PARTS[usize::from(seed.to_be_bytes()[0]) % PARTS.len()]
        };
        let text: String = (0..8).map(|_| part()).collect();
        let read = control_plane(&[(RECORD, &text)], &[]);
        let names = Vec::from_iter(read.own());
        let written = next_write(&control_plane(&[], &[]), &names);
        let again = control_plane(&[(RECORD, written[1][RECORD].as_str().unwrap_or_default())], &[]);
        assert_eq!(again.own(), read.own(), "{text:?}");
        assert_eq!(
            (again.unknown(&names), again.unknown(&[]).is_none()),
            (None, names.is_empty()),
            "{text:?}"
        );
    }
}

#[test]
fn p45_only_a_whole_field_can_have_been_pruned() {
    let records = control_plane(
        &[(RECORD, "spec.a,spec.b,spec.c=d,spec.e+spec.f,x.io/g,spec.h")],
        &[(GIVE_UP, "spec.h")],
    );
    assert_eq!(records.absent(&Names::from(["spec.a"])), Names::from(["spec.b"]));
    assert_eq!(records.pruned(&Names::new()), None);

    let map = json!({"additionalProperties": {"properties": {"x": {}}}});
    let schema = json!({"properties": {"list": {"items": {"properties": {"map": map}}}}});
    for (field, expected) in
        [("list", true), ("list.map.*.x", true), ("list.map.*.y", false), ("other.map", false)]
    {
        assert_eq!(signs::is_in_schema(&schema, field), expected, "{field}");
    }
}
