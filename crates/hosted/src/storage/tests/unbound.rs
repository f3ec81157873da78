//! PVCs that have never had a volume follow the spec, and no others are deleted for that (H-176).

use crate::observed::Observed;
use crate::observed::facts::{Object, PvcFact};
use crate::reconcile::plan;
use crate::restore::new_volume;
use crate::rollout::missing;
use crate::tests::settled::condition;
use crate::tests::world::{applied, desired, effects, exposed, named, reconciled, with_keys, with_spec};

const TYPO: &str = "storage: {etcd: {persistence: {storageClass: standrad}}}";
const RIGHT: &str = "storage: {etcd: {persistence: {storageClass: standard}}}";
const CLAIM: &str = "etcd-data-kmc-one-etcd-0";
const ON_A_PVC: &str = "storage: {type: kine}\npersistence: {type: pvc, persistentVolumeClaim: {metadata: {name: data}, spec: {resources: {requests: {storage: 1Gi}}}}}";

fn pending(observed: &Observed, name: &str) -> Object<PvcFact> {
    let mut claim = named(observed, name, PvcFact { phase: "Pending".into(), ..PvcFact::default() });
    claim.labels.clear();
    claim
}

/// A new cluster whose PVC gets no volume, and whose spec has changed since.
fn stuck(before: &str, claim: &str, after: &str) -> Observed {
    let mut observed = reconciled(reconciled(exposed(with_keys(with_spec(before)))));
    observed.claims.push(pending(&observed, claim));
    observed.spec = with_spec(after).spec;
    observed
}

fn deleted(observed: &Observed) -> Vec<String> {
    effects(&plan(observed)).iter().filter_map(|it| Some(it.strip_prefix("delete ")?.to_owned())).collect()
}

#[test]
fn h176_class_size_name_and_type_follow_the_spec() {
    let (renamed, without) =
        (ON_A_PVC.replace("data", "other"), "storage: {type: kine}\npersistence: {type: emptyDir}");
    for (before, after, set, claim) in [
        (TYPO, RIGHT, "kmc-one-etcd", CLAIM),
        (&TYPO.replace("storageClass: standrad", "size: 9Ti"), "replicas: 1", "kmc-one-etcd", CLAIM),
        (ON_A_PVC, &renamed, "kmc-one", "data-kmc-one-0"),
        (ON_A_PVC, without, "kmc-one", "data-kmc-one-0"),
    ] {
        assert!(deleted(&stuck(before, claim, before)).is_empty(), "{before}");
        let observed = stuck(before, claim, after);
        assert_eq!(
            deleted(&observed),
            [format!("StatefulSet {set}"), format!("PersistentVolumeClaim {claim}")],
            "{after}"
        );
        assert!(
            plan(&observed).disruptive && condition(&plan(&observed), "Reconciled").reason == "Reconciled",
            "{after}"
        );
    }
}

#[test]
fn h176_a_pvc_that_is_left_goes_before_the_next_stateful_set_is_created() {
    let mut observed = stuck(TYPO, CLAIM, RIGHT);
    observed.etcd = None;
    assert_eq!(effects(&plan(&observed)), [format!("delete PersistentVolumeClaim {CLAIM}")]);
    observed.claims.clear();
    let set = applied(&observed, ("StatefulSet", "kmc-one-etcd"));
    assert_eq!(set["spec"]["volumeClaimTemplates"][0]["spec"]["storageClassName"], "standard");
}

#[test]
fn h176_the_pvc_of_a_restore_stays_until_the_spec_changes() {
    let mut observed = stuck(TYPO, CLAIM, TYPO);
    observed.etcd = None;
    observed.claims[0].annotations =
        new_volume::claim(&observed, &desired(&observed), "r").metadata.annotations.unwrap();
    assert!(deleted(&observed).is_empty());
    observed.spec = with_spec(RIGHT).spec;
    assert_eq!(deleted(&observed), [format!("PersistentVolumeClaim {CLAIM}")]);
}

#[test]
fn h176_whatever_may_have_data_stays() {
    let cases: [fn(&mut Observed); 5] = [
        |observed| observed.claims[0].fact.phase = "Bound".into(),
        |observed| observed.claims[0].fact.volume = "retained".into(),
        |observed| observed.claims[0].labels = named(observed, "", ()).labels,
        |observed| (observed.claims[0].fact.is_prefilled, observed.claims[0].created) = (true, None),
        |observed| observed.status.version = Some("v1.36.3+k0s.2".into()),
    ];
    for (case, change) in cases.into_iter().enumerate() {
        let mut observed = stuck(TYPO, CLAIM, RIGHT);
        change(&mut observed);
        assert!(deleted(&observed).is_empty(), "{case}");
        observed.etcd = None;
        assert!(deleted(&observed).is_empty(), "{case}");
    }
}

#[test]
fn h176_a_refused_pvc_is_quoted_and_gets_the_labels_that_cluster_and_pods_share() {
    let labelled = "storage: {etcd: {podTemplate: {metadata: {labels: {team: a, pods: b, app.kubernetes.io/instance: c}}}}}";
    let mut observed = stuck(labelled, CLAIM, labelled);
    let labels = [("team", "a"), ("cluster-only", "b"), ("app.kubernetes.io/instance", "c")];
    observed.metadata.labels.extend(labels.map(|(key, value)| (key.to_owned(), value.to_owned())));
    assert!(deleted(&observed).is_empty(), "a PVC that was admitted needs no label");

    observed.claims.clear();
    observed.etcd_pods.clear();
    observed.etcd.as_mut().unwrap().fact.current = true;
    let why = missing::pods(&observed)[0].explain_claim(&observed, Some("label team is required")).unwrap();
    assert!(why.starts_with(&format!("PVC {CLAIM} is refused: label team is required; ")), "{why}");
    assert_eq!(deleted(&observed), ["StatefulSet kmc-one-etcd"]);
    observed.etcd = None;
    let set = applied(&observed, ("StatefulSet", "kmc-one-etcd"));
    assert_eq!(
        set["spec"]["volumeClaimTemplates"][0]["metadata"]["labels"],
        serde_json::json!({"team": "a"})
    );
}

#[test]
fn h175_a_class_that_admission_has_rewritten_is_no_change_of_the_spec() {
    let mut observed = stuck(TYPO, CLAIM, TYPO);
    let set = &mut observed.etcd.as_mut().unwrap().fact;
    set.claims = set.claims.replace("standrad", "company").replace("1Gi", "10Gi");
    assert!(deleted(&observed).is_empty());
    assert_eq!(condition(&plan(&observed), "Reconciled").reason, "Reconciled");
    assert_ne!(condition(&plan(&observed), "ControlPlaneUpToDate").reason, "VolumesGrowing");
}
