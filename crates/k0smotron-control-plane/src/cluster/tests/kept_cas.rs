//! Kept data keeps its CAs, and only a cluster that reuses the data gets them (H-9).

use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;
use kube::ResourceExt as _;
use reconcile::Effect;

use super::settled::{ETCD, condition, settled};
use super::world::{effects, exposed, named, with_keys, with_spec};
use crate::cluster::model::facts::{SecretFact, Seen};
use crate::cluster::model::observed::Observed;
use crate::cluster::model::served::SERVED_AS;
use crate::cluster::objects::nats;
use crate::cluster::plan::action::Action;
use crate::cluster::plan::plan;
use crate::cluster::rules::storage::kept_cas::{due, is_reused};

const COPY: &str = "etcd-data-kmc-one-etcd-cas";
const ALL: [&str; 4] = ["ca", "proxy", "sa", "etcd"];
const KEEPS_ALL: &str = "keep [Ca, Proxy, Sa, Etcd]";

/// What a plan does about CAs.
fn steps(seen: &Observed) -> Vec<String> {
    let plan = plan(seen);
    let acts = plan.all_effects().filter_map(|effect| match effect {
        Effect::Act(Action::KeepCas) => Some(format!("keep {:?}", due(seen).unwrap())),
        Effect::Act(Action::MakeKeys { cas, .. }) => {
            let (reused, new): (Vec<&_>, Vec<&_>) = cas.iter().partition(|ca| is_reused(seen, **ca));
            Some(format!("reuse {reused:?}, generate {new:?}"))
        }
        _ => None,
    });
    acts.chain(effects(&plan).into_iter().filter(|it| it.contains(COPY))).collect()
}

fn secret<'a>(seen: &'a mut Observed, name: &str) -> &'a mut Seen<SecretFact> {
    seen.secrets.iter_mut().find(|it| it.name == name).unwrap()
}

fn marked(spec: &str) -> Observed {
    let mut seen = settled(spec);
    secret(&mut seen, "one-ca").annotations.insert("k0smotron.io/keep-with-data".into(), "true".into());
    seen
}

pub fn with_copy(mut seen: Observed) -> Observed {
    let entries = ALL.iter().flat_map(|ca| [format!("{ca}.crt"), format!("{ca}.key")]);
    let fact =
        SecretFact { digests: entries.map(|it| (it, String::new())).collect(), ..SecretFact::default() };
    let owners =
        seen.claims.iter().map(|it| OwnerReference { uid: it.uid.clone(), ..OwnerReference::default() });
    let copy = Seen { owners: owners.collect(), controller: None, cluster: None, ..named(&seen, COPY, fact) };
    seen.secrets.push(copy);
    seen
}

/// A new cluster that finds the PVCs and the copy of a deleted one.
fn namesake(spec: &str, reuses: bool) -> Observed {
    let mut former = with_copy(settled(ETCD));
    let mut seen = with_spec(spec);
    seen.origin.uid = "uid-2".into();
    seen.secrets = vec![secret(&mut former, COPY).clone()];
    seen.claims = former.claims;
    seen.origin.annotations.extend(reuses.then(|| ("k0smotron.io/reuse-volumes".into(), "true".into())));
    seen
}

#[test]
fn the_cas_are_copied_before_a_deletion_in_the_foreground_could_take_them() {
    assert_eq!(steps(&marked(ETCD)), [KEEPS_ALL]);
    assert!(steps(&with_copy(marked(ETCD))).is_empty());
}

#[test]
fn nothing_is_copied_for_data_that_goes_with_its_cluster() {
    for storage in ["{etcd: {autoDeletePVCs: true}}", "{type: kine}"] {
        let mut seen = marked(&format!("version: v1.36.3+k0s.2\nstorage: {storage}"));
        assert!(steps(&seen).is_empty(), "{storage}");
        seen.deleting = true;
        assert!(steps(&seen).is_empty(), "{storage}");
    }
}

#[test]
fn cas_of_a_former_release_are_copied_during_the_next_rollout() {
    let mut seen = settled(ETCD);
    seen.origin.annotations.insert(SERVED_AS.into(), seen.origin.served_by("pod"));
    for (reason, expected) in [("AllReplicasUpToDate", &[][..]), ("NotAllReplicasUpToDate", &[KEEPS_ALL][..])]
    {
        let last = serde_json::json!({"type": "ControlPlaneUpToDate", "reason": reason, "lastTransitionTime": seen.now});
        seen.status.conditions = vec![serde_json::from_value(last).unwrap()];
        assert_eq!(steps(&seen), expected, "{reason}");
    }
}

#[test]
fn cas_of_a_former_release_are_copied_at_the_deletion() {
    let mut seen = settled(ETCD);
    assert!(steps(&seen).is_empty());
    seen.deleting = true;
    assert_eq!(steps(&seen), [KEEPS_ALL]);
    assert_eq!(effects(&plan(&seen))[1..], ["delete StatefulSet kmc-one"]);
    for finalizer in ["orphan", "foregroundDeletion"] {
        seen.other_finalizers = vec![finalizer.into()];
        assert!(steps(&seen).is_empty(), "{finalizer}");
    }
    let mut seen = with_copy(seen);
    (seen.control_plane, seen.etcd) = (None, None);
    assert!(plan(&seen).events.iter().any(|it| it.message.contains(COPY)));
}

#[test]
fn the_copy_follows_the_cas_and_the_pvcs_but_outlasts_a_lost_ca() {
    let mut seen = with_copy(settled(ETCD));
    seen.claims[0].uid = "replaced".into();
    assert_eq!(steps(&seen), [KEEPS_ALL]);
    seen.secrets.retain(|it| it.name != "one-sa");
    // Its data stays as it is, and it gets the new PVC as an owner.
    assert!(
        matches!(&steps(&seen)[..], [only] if only.starts_with("Patch") && only.contains("\"replaced\""))
    );

    let mut seen = with_copy(settled(ETCD));
    secret(&mut seen, "one-ca").fact.digests =
        ["tls.crt", "tls.key"].into_iter().map(|it| (it.into(), "new".into())).collect();
    assert_eq!(steps(&seen), [KEEPS_ALL]);
    secret(&mut seen, "one-ca").fact.certificate = Some("one that the pods do not trust".into());
    assert!(steps(&seen).is_empty());
}

#[test]
fn cas_of_the_user_are_not_copied() {
    let mut seen = with_copy(settled(ETCD));
    secret(&mut seen, "one-ca").controller = None;
    assert_eq!(steps(&seen), ["keep [Proxy, Sa, Etcd]"]);
    for ca in ALL {
        secret(&mut seen, &format!("one-{ca}")).controller = None;
    }
    assert_eq!(steps(&seen), [format!("delete Secret {COPY}")]);
}

#[test]
fn a_cluster_that_reuses_the_data_gets_the_cas_that_it_lacks() {
    let waits = namesake(ETCD, false);
    assert_eq!(condition(&plan(&waits), "Reconciled").reason, "VolumesOfFormerCluster");
    assert!(steps(&waits).is_empty());
    assert_eq!(condition(&plan(&waits), "EtcdHealthy").reason, "Scaling", "etcd has no fault");

    let mut seen = namesake(ETCD, true);
    assert_eq!(steps(&seen), ["reuse [Ca, Proxy, Sa, Etcd], generate []"]);
    assert!(plan(&seen).disruptive, "the cache may still show PVCs that are deleted");
    // As after a restore from a backup.
    secret(&mut seen, COPY).owners.clear();
    // A user has brought it, or the manager was killed after the first one.
    seen.secrets.push(secret(&mut settled(ETCD), "one-ca").clone());
    secret(&mut seen, "one-ca").controller = None;
    assert_eq!(steps(&seen), ["reuse [Proxy, Sa, Etcd], generate []"]);
}

#[test]
fn an_empty_namesake_gets_new_cas_although_the_copy_still_exists() {
    let mut seen = namesake(ETCD, true);
    for claim in &mut seen.claims {
        (claim.uid, claim.labels) = ("with other data".into(), [].into());
    }
    assert_eq!(steps(&seen), ["reuse [], generate [Ca, Proxy, Sa, Etcd]"]);
    seen.claims.clear();
    assert_eq!(steps(&seen), ["reuse [], generate [Ca, Proxy, Sa, Etcd]"]);
    let other_storage = namesake("version: v1.36.3+k0s.2\nstorage: {type: kine}", true);
    assert_eq!(steps(&other_storage), ["reuse [], generate [Ca, Proxy, Sa]"]);
}

#[test]
fn a_deletion_changes_the_copy_only_for_cas_that_the_pods_trust() {
    let mut seen = with_copy(settled(ETCD));
    seen.deleting = true;
    secret(&mut seen, "one-ca").fact.digests =
        ["tls.crt", "tls.key"].into_iter().map(|it| (it.into(), "new".into())).collect();
    assert_eq!(steps(&seen), [KEEPS_ALL]);
    let mut without_sets = seen.clone();
    (without_sets.control_plane, without_sets.etcd) = (None, None);
    secret(&mut seen, "one-ca").fact.certificate = Some("one that the pods do not trust".into());
    for mut seen in [seen, without_sets] {
        assert_eq!(steps(&seen), [""; 0], "a CA was edited");
        for ca in ALL {
            secret(&mut seen, &format!("one-{ca}")).controller = None;
        }
        assert_eq!(steps(&seen), [""; 0], "the CAs were replaced");
    }
}

#[test]
fn a_pvc_that_never_had_a_volume_brings_no_cas() {
    let mut seen = namesake(ETCD, true);
    seen.claims.truncate(2);
    (seen.claims[0].uid, seen.claims[0].labels) = ("with other data".into(), [].into());
    (seen.claims[1].fact.phase, seen.claims[1].fact.volume) = ("Pending".into(), String::new());
    assert_eq!(steps(&seen), ["reuse [], generate [Ca, Proxy, Sa, Etcd]"]);
}

#[test]
fn the_pvcs_of_a_control_plane_bring_cas_only_if_it_starts_from_their_data() {
    const PVC: &str = "{type: pvc, persistentVolumeClaim: {metadata: {name: data}, spec: {resources: {requests: {storage: 1Gi}}}}}";
    for (storage, replicas, left, reuses) in [
        ("kine", 1, &[0][..], true),
        ("kine", 1, &[1], false),
        ("nats", 1, &[0], true),
        ("nats", 1, &[2], false),
        ("nats", 3, &[0, 1, 2], true),
        ("nats", 3, &[1, 2, 3], true),
        ("nats", 3, &[2, 3, 4], false),
    ] {
        let persistence = if storage == "kine" { PVC } else { "{}" };
        let spec = format!(
            "version: v1.36.3+k0s.2\nreplicas: {replicas}\nstorage: {{type: {storage}}}\npersistence: {persistence}"
        );
        let mut seen = namesake(&spec, true);
        let stem = format!("{}-kmc-one", if storage == "kine" { "data" } else { nats::CLAIM });
        secret(&mut seen, COPY).name = format!("{stem}-cas");
        seen.claims.truncate(left.len());
        for (claim, ordinal) in seen.claims.iter_mut().zip(left) {
            claim.name = format!("{stem}-{ordinal}");
        }
        let expected =
            if reuses { "reuse [Ca, Proxy, Sa], generate []" } else { "reuse [], generate [Ca, Proxy, Sa]" };
        assert_eq!(steps(&seen), [expected], "{storage} with {replicas} replicas on {left:?}");
    }
}

#[test]
fn a_smaller_etcd_starts_from_all_pvcs_and_so_gets_their_cas() {
    let mut seen = namesake("version: v1.36.3+k0s.2", true);
    seen.claims.retain(|it| it.ordinal() != Some(0));
    assert_eq!(steps(&seen), ["reuse [Ca, Proxy, Sa, Etcd], generate []"]);
    let plan = plan(&with_keys(exposed(seen)));
    let applied = |kind: &str| {
        plan.all_effects().find_map(|effect| match effect {
            Effect::Apply(it)
                if it.types.as_ref()?.kind == kind && it.name_any().starts_with("kmc-one-etcd") =>
            {
                Some(it)
            }
            _ => None,
        })
    };
    assert_eq!(applied("StatefulSet").unwrap().data["spec"]["replicas"], 3);
    assert!(applied("ConfigMap").is_none(), "an empty member may start");
}

#[test]
fn members_that_start_one_after_another_on_kept_pvcs_have_not_lost_their_quorum() {
    let mut seen = settled(ETCD);
    for pod in &mut seen.etcd_pods[1..] {
        (pod.created, pod.fact.ready_since) = (Some(seen.now), None);
    }
    for (before, now) in [("Inspecting", "Scaling"), ("AllMembersHealthy", "QuorumLost")] {
        let last =
            serde_json::json!({"type": "EtcdHealthy", "reason": before, "lastTransitionTime": seen.now});
        seen.status.conditions = vec![serde_json::from_value(last).unwrap()];
        assert_eq!(condition(&plan(&seen), "EtcdHealthy").reason, now);
    }
}
