//! PVCs that have never had a volume follow the spec, and no others are deleted for that (H-176).

use super::settled::condition;
use super::world::{applied, effects, exposed, named, reconciled, wanted, with_keys, with_spec};
use crate::cluster::model::facts::{ClaimFact, Seen};
use crate::cluster::model::observed::Observed;
use crate::cluster::plan::plan;
use crate::cluster::rules::pods::missing;
use crate::cluster::rules::recovery::new_volume;

const TYPO: &str = "storage: {etcd: {persistence: {storageClass: standrad}}}";
const RIGHT: &str = "storage: {etcd: {persistence: {storageClass: standard}}}";
const CLAIM: &str = "etcd-data-kmc-one-etcd-0";
const ON_A_PVC: &str = "storage: {type: kine}\npersistence: {type: pvc, persistentVolumeClaim: {metadata: {name: data}, spec: {resources: {requests: {storage: 1Gi}}}}}";

fn pending(seen: &Observed, name: &str) -> Seen<ClaimFact> {
    let mut claim = named(seen, name, ClaimFact { phase: "Pending".into(), ..ClaimFact::default() });
    claim.labels.clear();
    claim
}

/// A new cluster whose PVC gets no volume, and whose spec has changed since.
fn stuck(before: &str, claim: &str, after: &str) -> Observed {
    let mut seen = reconciled(reconciled(exposed(with_keys(with_spec(before)))));
    seen.claims.push(pending(&seen, claim));
    seen.spec = with_spec(after).spec;
    seen
}

fn deleted(seen: &Observed) -> Vec<String> {
    effects(&plan(seen)).iter().filter_map(|it| Some(it.strip_prefix("delete ")?.to_owned())).collect()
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
        let seen = stuck(before, claim, after);
        assert_eq!(
            deleted(&seen),
            [format!("StatefulSet {set}"), format!("PersistentVolumeClaim {claim}")],
            "{after}"
        );
        assert!(
            plan(&seen).disruptive && condition(&plan(&seen), "Reconciled").reason == "Reconciled",
            "{after}"
        );
    }
}

#[test]
fn h176_a_pvc_that_is_left_goes_before_the_next_stateful_set_is_created() {
    let mut seen = stuck(TYPO, CLAIM, RIGHT);
    seen.etcd = None;
    assert_eq!(effects(&plan(&seen)), [format!("delete PersistentVolumeClaim {CLAIM}")]);
    seen.claims.clear();
    let set = applied(&seen, ("StatefulSet", "kmc-one-etcd"));
    assert_eq!(set["spec"]["volumeClaimTemplates"][0]["spec"]["storageClassName"], "standard");
}

#[test]
fn h176_the_pvc_of_a_restore_stays_until_the_spec_changes() {
    let mut seen = stuck(TYPO, CLAIM, TYPO);
    seen.etcd = None;
    seen.claims[0].annotations = new_volume::claim(&seen, &wanted(&seen), "r").metadata.annotations.unwrap();
    assert!(deleted(&seen).is_empty());
    seen.spec = with_spec(RIGHT).spec;
    assert_eq!(deleted(&seen), [format!("PersistentVolumeClaim {CLAIM}")]);
}

#[test]
fn h176_whatever_may_have_data_stays() {
    let cases: [fn(&mut Observed); 5] = [
        |seen| seen.claims[0].fact.phase = "Bound".into(),
        |seen| seen.claims[0].fact.volume = "retained".into(),
        |seen| seen.claims[0].labels = named(seen, "", ()).labels,
        |seen| (seen.claims[0].fact.is_prefilled, seen.claims[0].created) = (true, None),
        |seen| seen.status.version = Some("v1.36.3+k0s.2".into()),
    ];
    for (case, change) in cases.into_iter().enumerate() {
        let mut seen = stuck(TYPO, CLAIM, RIGHT);
        change(&mut seen);
        assert!(deleted(&seen).is_empty(), "{case}");
        seen.etcd = None;
        assert!(deleted(&seen).is_empty(), "{case}");
    }
}

#[test]
fn h176_a_refused_pvc_is_quoted_and_gets_the_labels_that_cluster_and_pods_share() {
    let labelled = "storage: {etcd: {podTemplate: {metadata: {labels: {team: a, pods: b, app.kubernetes.io/instance: c}}}}}";
    let mut seen = stuck(labelled, CLAIM, labelled);
    let labels = [("team", "a"), ("cluster-only", "b"), ("app.kubernetes.io/instance", "c")];
    seen.origin.labels.extend(labels.map(|(key, value)| (key.to_owned(), value.to_owned())));
    assert!(deleted(&seen).is_empty(), "a PVC that was admitted needs no label");

    seen.claims.clear();
    seen.etcd_pods.clear();
    seen.etcd.as_mut().unwrap().fact.current = true;
    let why = missing::pods(&seen)[0].explain_claim(&seen, Some("label team is required")).unwrap();
    assert!(why.starts_with(&format!("PVC {CLAIM} is refused: label team is required; ")), "{why}");
    assert_eq!(deleted(&seen), ["StatefulSet kmc-one-etcd"]);
    seen.etcd = None;
    let set = applied(&seen, ("StatefulSet", "kmc-one-etcd"));
    assert_eq!(
        set["spec"]["volumeClaimTemplates"][0]["metadata"]["labels"],
        serde_json::json!({"team": "a"})
    );
}

#[test]
fn h175_a_class_that_admission_has_rewritten_is_no_change_of_the_spec() {
    let mut seen = stuck(TYPO, CLAIM, TYPO);
    let set = &mut seen.etcd.as_mut().unwrap().fact;
    set.claims = set.claims.replace("standrad", "company").replace("1Gi", "10Gi");
    assert!(deleted(&seen).is_empty());
    assert_eq!(condition(&plan(&seen), "Reconciled").reason, "Reconciled");
    assert_ne!(condition(&plan(&seen), "ControlPlaneUpToDate").reason, "VolumesGrowing");
}
