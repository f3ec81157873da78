//! Data that exists already: PVCs and the record of etcd's members.

use reconcile::ConditionStatus;
use serde_json::{Value, json};

use crate::observed::Observed;
use crate::observed::served::SERVED_AS;
use crate::reconcile::plan;
use crate::tests::settled::{ETCD, condition, settled};
use crate::tests::world::{after, applied, effects, with_spec};

/// H-36.
#[test]
fn volumes_of_a_former_cluster_are_not_used_unless_the_user_says_so() {
    let mut observed = settled(ETCD);
    observed.etcd = None;
    for claim in &mut observed.claims {
        claim.labels.insert("k0smotron.io/cluster-uid".into(), "former".into());
    }
    assert_eq!(condition(&plan(&observed), "Reconciled").reason, "VolumesOfFormerCluster");
    observed.metadata.annotations.insert("k0smotron.io/reuse-volumes".into(), "true".into());
    assert_eq!(condition(&plan(&observed), "Reconciled").status, ConditionStatus::True);
    // The former cluster has left no copy of its CAs.
    let mut new = with_spec(ETCD);
    (new.claims, new.metadata.annotations) = (observed.claims, observed.metadata.annotations);
    new.metadata.annotations.remove(SERVED_AS);
    assert!(effects(&plan(&new)).iter().any(|effect| effect.starts_with("MakeKeys")));
    new.claims[0].labels.insert("k0smotron.io/cluster-uid".into(), new.metadata.uid.clone());
    assert_eq!(condition(&plan(&new), "CertificatesAvailable").reason, "CALost");
}

/// H-36: PVCs get their label when they have a volume. If the StatefulSet is deleted before, they stay without one.
#[test]
fn a_pvc_that_never_had_a_volume_does_not_count_as_one_of_a_former_cluster() {
    let mut observed = settled(ETCD);
    observed.etcd = None;
    for claim in &mut observed.claims {
        claim.labels.clear();
        claim.fact.phase = "Pending".into();
        claim.fact.volume.clear();
    }
    assert_eq!(condition(&plan(&observed), "Reconciled").status, ConditionStatus::True);
    observed.claims[0].fact.volume = "promised".into();
    assert_eq!(condition(&plan(&observed), "Reconciled").reason, "VolumesOfFormerCluster");
}

/// Another write between two of the scheduler would send the pod back to its queue, which takes seconds.
#[test]
fn a_pvc_is_not_labelled_before_it_has_its_volume() {
    let mut observed = settled(ETCD);
    let claim = observed.claims[0].name.clone();
    observed.claims[0].labels.clear();
    let labelled = |observed: &Observed| {
        effects(&plan(observed))
            .iter()
            .any(|effect| effect.contains(&format!("PersistentVolumeClaim {claim}")))
    };
    assert!(labelled(&observed));
    observed.claims[0].fact.phase = "Pending".into();
    assert!(labelled(&observed), "its pod is Ready");
    observed.etcd_pods[0].fact.ready_since = None;
    assert!(!labelled(&observed));
}

/// H-30.
#[test]
fn a_deleted_etcd_statefulset_comes_back_at_its_recorded_size() {
    let mut observed = settled(ETCD);
    observed.etcd = None;
    observed.spec.replicas = Some(1);
    let next = plan(&observed);
    assert_eq!(after(observed, &next).etcd.unwrap().fact.replicas, 3);
}

/// H-30.
#[test]
fn without_a_record_data_is_never_started_as_a_new_cluster() {
    let mut observed = settled(ETCD);
    observed.config_maps.clear();
    observed.etcd = None;
    observed.etcd_pods.clear();
    let next = plan(&observed);
    assert_eq!(condition(&next, "EtcdHealthy").reason, "MembershipUnknown");
    assert!(!effects(&next).iter().any(|effect| effect.contains("etcd-members")));
    assert_eq!(
        after(observed, &next).etcd.unwrap().fact.replicas,
        3,
        "members with data start by themselves"
    );
}

/// A backup selects by these labels.
#[test]
fn h147_existing_pvcs_get_only_the_name_of_their_cluster_and_no_pod_changes() {
    const NAME: &str = "cluster.x-k8s.io/cluster-name";
    let before = settled(ETCD);
    let mut observed = before.clone();
    let labels = [(NAME, "one"), ("app", "shop"), ("example.com/argo-application", "one")];
    observed.metadata.labels = labels.map(|(key, value)| (key.to_owned(), value.to_owned())).into();
    observed.claims[1].labels.insert(NAME.into(), "other".into());
    observed.claims[2].labels.insert("k0smotron.io/cluster-uid".into(), "former".into());
    observed.claims[2].name = "etcd-data-kmc-one-etcd-7".into();
    let written = |observed: &Observed, index: usize| {
        applied(observed, ("PersistentVolumeClaim", &observed.claims[index].name))["metadata"]["labels"]
            .take()
    };
    let desired = json!({NAME: "one", "k0smotron.io/cluster-uid": "uid-1"});
    assert_eq!([0, 1, 2].map(|index| written(&observed, index)), [desired.clone(), desired, Value::Null]);
    let [old, new] =
        [&before, &observed].map(|it| applied(it, ("StatefulSet", "kmc-one-etcd"))["spec"].take());
    assert!(old.is_object() && old == new);
    observed.claims[0].labels.insert(NAME.into(), "one".into());
    assert_eq!(written(&observed, 0), Value::Null);
}
