//! Kept data keeps its CAs, and only a cluster that reuses the data gets them (H-9).

use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;
use kube::ResourceExt as _;
use reconcile::Effect;

use crate::action::Action;
use crate::certificates::kept_cas::{due, is_reused};
use crate::observed::Observed;
use crate::observed::facts::{Object, SecretFact};
use crate::observed::served::SERVED_AS;
use crate::reconcile::plan;
use crate::resources::nats;
use crate::tests::settled::{ETCD, condition, settled};
use crate::tests::world::{effects, exposed, named, with_keys, with_spec};

const COPY: &str = "etcd-data-kmc-one-etcd-cas";
const ALL: [&str; 4] = ["ca", "proxy", "sa", "etcd"];
const KEEPS_ALL: &str = "keep [Ca, Proxy, Sa, Etcd]";

/// What a plan does about CAs.
fn steps(observed: &Observed) -> Vec<String> {
    let plan = plan(observed);
    let acts = plan.all_effects().filter_map(|effect| match effect {
        Effect::Act(Action::KeepCas) => Some(format!("keep {:?}", due(observed).unwrap())),
        Effect::Act(Action::MakeKeys { cas, .. }) => {
            let (reused, new): (Vec<&_>, Vec<&_>) = cas.iter().partition(|ca| is_reused(observed, **ca));
            Some(format!("reuse {reused:?}, generate {new:?}"))
        }
        _ => None,
    });
    acts.chain(effects(&plan).into_iter().filter(|it| it.contains(COPY))).collect()
}

fn secret<'a>(observed: &'a mut Observed, name: &str) -> &'a mut Object<SecretFact> {
    observed.secrets.iter_mut().find(|it| it.name == name).unwrap()
}

fn marked(spec: &str) -> Observed {
    let mut observed = settled(spec);
    secret(&mut observed, "one-ca").annotations.insert("k0smotron.io/keep-with-data".into(), "true".into());
    observed
}

pub fn with_copy(mut observed: Observed) -> Observed {
    let entries = ALL.iter().flat_map(|ca| [format!("{ca}.crt"), format!("{ca}.key")]);
    let fact =
        SecretFact { digests: entries.map(|it| (it, String::new())).collect(), ..SecretFact::default() };
    let owners =
        observed.claims.iter().map(|it| OwnerReference { uid: it.uid.clone(), ..OwnerReference::default() });
    let copy =
        Object { owners: owners.collect(), controller: None, cluster: None, ..named(&observed, COPY, fact) };
    observed.secrets.push(copy);
    observed
}

/// A new cluster that finds the PVCs and the copy of a deleted one.
fn namesake(spec: &str, reuses: bool) -> Observed {
    let mut former = with_copy(settled(ETCD));
    let mut observed = with_spec(spec);
    observed.metadata.uid = "uid-2".into();
    observed.secrets = vec![secret(&mut former, COPY).clone()];
    observed.claims = former.claims;
    observed
        .metadata
        .annotations
        .extend(reuses.then(|| ("k0smotron.io/reuse-volumes".into(), "true".into())));
    observed
}

#[test]
fn the_cas_are_copied_before_a_deletion_in_the_foreground_could_take_them() {
    assert_eq!(steps(&marked(ETCD)), [KEEPS_ALL]);
    assert!(steps(&with_copy(marked(ETCD))).is_empty());
}

#[test]
fn nothing_is_copied_for_data_that_goes_with_its_cluster() {
    for storage in ["{etcd: {autoDeletePVCs: true}}", "{type: kine}"] {
        let mut observed = marked(&format!("version: v1.36.3+k0s.2\nstorage: {storage}"));
        assert!(steps(&observed).is_empty(), "{storage}");
        observed.deleting = true;
        assert!(steps(&observed).is_empty(), "{storage}");
    }
}

#[test]
fn cas_of_a_former_release_are_copied_during_the_next_rollout() {
    let mut observed = settled(ETCD);
    observed.metadata.annotations.insert(SERVED_AS.into(), observed.metadata.served_by("pod"));
    for (reason, expected) in [("AllReplicasUpToDate", &[][..]), ("NotAllReplicasUpToDate", &[KEEPS_ALL][..])]
    {
        let last = serde_json::json!({"type": "ControlPlaneUpToDate", "reason": reason, "lastTransitionTime": observed.now});
        observed.status.conditions = vec![serde_json::from_value(last).unwrap()];
        assert_eq!(steps(&observed), expected, "{reason}");
    }
}

#[test]
fn cas_of_a_former_release_are_copied_at_the_deletion() {
    let mut observed = settled(ETCD);
    assert!(steps(&observed).is_empty());
    observed.deleting = true;
    assert_eq!(steps(&observed), [KEEPS_ALL]);
    assert_eq!(effects(&plan(&observed))[1..], ["delete StatefulSet kmc-one"]);
    for finalizer in ["orphan", "foregroundDeletion"] {
        observed.other_finalizers = vec![finalizer.into()];
        assert!(steps(&observed).is_empty(), "{finalizer}");
    }
    let mut observed = with_copy(observed);
    (observed.control_plane, observed.etcd) = (None, None);
    assert!(plan(&observed).events.iter().any(|it| it.message.contains(COPY)));
}

#[test]
fn the_copy_follows_the_cas_and_the_pvcs_but_outlasts_a_lost_ca() {
    let mut observed = with_copy(settled(ETCD));
    observed.claims[0].uid = "replaced".into();
    assert_eq!(steps(&observed), [KEEPS_ALL]);
    observed.secrets.retain(|it| it.name != "one-sa");
    // Its data stays as it is, and it gets the new PVC as an owner.
    assert!(
        matches!(&steps(&observed)[..], [only] if only.starts_with("Patch") && only.contains("\"replaced\""))
    );

    let mut observed = with_copy(settled(ETCD));
    secret(&mut observed, "one-ca").fact.digests =
        ["tls.crt", "tls.key"].into_iter().map(|it| (it.into(), "new".into())).collect();
    assert_eq!(steps(&observed), [KEEPS_ALL]);
    secret(&mut observed, "one-ca").fact.certificate = Some("one that the pods do not trust".into());
    assert!(steps(&observed).is_empty());
}

#[test]
fn cas_of_the_user_are_not_copied() {
    let mut observed = with_copy(settled(ETCD));
    secret(&mut observed, "one-ca").controller = None;
    assert_eq!(steps(&observed), ["keep [Proxy, Sa, Etcd]"]);
    for ca in ALL {
        secret(&mut observed, &format!("one-{ca}")).controller = None;
    }
    assert_eq!(steps(&observed), [format!("delete Secret {COPY}")]);
}

#[test]
fn a_cluster_that_reuses_the_data_gets_the_cas_that_it_lacks() {
    let waits = namesake(ETCD, false);
    assert_eq!(condition(&plan(&waits), "Reconciled").reason, "VolumesOfFormerCluster");
    assert!(steps(&waits).is_empty());
    assert_eq!(condition(&plan(&waits), "EtcdHealthy").reason, "Scaling", "etcd has no fault");

    let mut observed = namesake(ETCD, true);
    assert_eq!(steps(&observed), ["reuse [Ca, Proxy, Sa, Etcd], generate []"]);
    assert!(plan(&observed).disruptive, "the cache may still show PVCs that are deleted");
    // As after a restore from a backup.
    secret(&mut observed, COPY).owners.clear();
    // A user has brought it, or the manager was killed after the first one.
    observed.secrets.push(secret(&mut settled(ETCD), "one-ca").clone());
    secret(&mut observed, "one-ca").controller = None;
    assert_eq!(steps(&observed), ["reuse [Proxy, Sa, Etcd], generate []"]);
}

#[test]
fn an_empty_namesake_gets_new_cas_although_the_copy_still_exists() {
    let mut observed = namesake(ETCD, true);
    for claim in &mut observed.claims {
        (claim.uid, claim.labels) = ("with other data".into(), [].into());
    }
    assert_eq!(steps(&observed), ["reuse [], generate [Ca, Proxy, Sa, Etcd]"]);
    observed.claims.clear();
    assert_eq!(steps(&observed), ["reuse [], generate [Ca, Proxy, Sa, Etcd]"]);
    let other_storage = namesake("version: v1.36.3+k0s.2\nstorage: {type: kine}", true);
    assert_eq!(steps(&other_storage), ["reuse [], generate [Ca, Proxy, Sa]"]);
}

#[test]
fn a_deletion_changes_the_copy_only_for_cas_that_the_pods_trust() {
    let mut observed = with_copy(settled(ETCD));
    observed.deleting = true;
    secret(&mut observed, "one-ca").fact.digests =
        ["tls.crt", "tls.key"].into_iter().map(|it| (it.into(), "new".into())).collect();
    assert_eq!(steps(&observed), [KEEPS_ALL]);
    let mut without_sets = observed.clone();
    (without_sets.control_plane, without_sets.etcd) = (None, None);
    secret(&mut observed, "one-ca").fact.certificate = Some("one that the pods do not trust".into());
    for mut observed in [observed, without_sets] {
        assert_eq!(steps(&observed), [""; 0], "a CA was edited");
        for ca in ALL {
            secret(&mut observed, &format!("one-{ca}")).controller = None;
        }
        assert_eq!(steps(&observed), [""; 0], "the CAs were replaced");
    }
}

#[test]
fn a_pvc_that_never_had_a_volume_brings_no_cas() {
    let mut observed = namesake(ETCD, true);
    observed.claims.truncate(2);
    (observed.claims[0].uid, observed.claims[0].labels) = ("with other data".into(), [].into());
    (observed.claims[1].fact.phase, observed.claims[1].fact.volume) = ("Pending".into(), String::new());
    assert_eq!(steps(&observed), ["reuse [], generate [Ca, Proxy, Sa, Etcd]"]);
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
        let mut observed = namesake(&spec, true);
        let stem = format!("{}-kmc-one", if storage == "kine" { "data" } else { nats::CLAIM });
        secret(&mut observed, COPY).name = format!("{stem}-cas");
        observed.claims.truncate(left.len());
        for (claim, ordinal) in observed.claims.iter_mut().zip(left) {
            claim.name = format!("{stem}-{ordinal}");
        }
        let expected =
            if reuses { "reuse [Ca, Proxy, Sa], generate []" } else { "reuse [], generate [Ca, Proxy, Sa]" };
        assert_eq!(steps(&observed), [expected], "{storage} with {replicas} replicas on {left:?}");
    }
}

#[test]
fn a_smaller_etcd_starts_from_all_pvcs_and_so_gets_their_cas() {
    let mut observed = namesake("version: v1.36.3+k0s.2", true);
    observed.claims.retain(|it| it.ordinal() != Some(0));
    assert_eq!(steps(&observed), ["reuse [Ca, Proxy, Sa, Etcd], generate []"]);
    let plan = plan(&with_keys(exposed(observed)));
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
    let mut observed = settled(ETCD);
    for pod in &mut observed.etcd_pods[1..] {
        (pod.created, pod.fact.ready_since) = (Some(observed.now), None);
    }
    for (before, now) in [("Inspecting", "Scaling"), ("AllMembersHealthy", "QuorumLost")] {
        let last =
            serde_json::json!({"type": "EtcdHealthy", "reason": before, "lastTransitionTime": observed.now});
        observed.status.conditions = vec![serde_json::from_value(last).unwrap()];
        assert_eq!(condition(&plan(&observed), "EtcdHealthy").reason, now);
    }
}
