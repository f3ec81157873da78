//! What is no longer needed is deleted (H-8).

use jiff::SignedDuration;

use crate::endpoint::exposure::FORMER_SERVICE;
use crate::observed::facts::{Object, ServiceFact};
use crate::reconcile::plan;
use crate::storage::retention;
use crate::tests::settled::{ETCD, settled};
use crate::tests::world::{after, effects, running, serving, with_spec};

/// H-38: workers and users have ten minutes to learn the new address.
#[test]
fn the_service_of_a_former_type_is_deleted_ten_minutes_after_the_new_one_was_created() {
    let spec =
        |type_: &str| format!("version: v1.36.3+k0s.2\nstorage: {{type: kine}}\nservice: {{type: {type_}}}");
    let mut observed = serving(&spec("ClusterIP"));
    observed.spec = with_spec(&spec("LoadBalancer")).spec;
    let fact = ServiceFact { balancers: vec!["192.0.2.7".to_owned()], ..observed.services[0].fact.clone() };
    let balancer = Object {
        name: "kmc-one-lb".to_owned(),
        uid: "uid-of-lb".to_owned(),
        fact,
        ..observed.services[0].clone()
    };
    observed.services.push(balancer);
    for _ in 0..3 {
        let next = plan(&observed);
        observed = running(after(observed, &next));
    }
    let deleted = |later: SignedDuration| {
        let mut observed = observed.clone();
        observed.now = observed.now.checked_add(later).unwrap();
        let all = effects(&plan(&observed));
        all.into_iter().filter(|effect| effect.starts_with("delete Service")).collect::<Vec<_>>()
    };
    let moment = SignedDuration::from_secs(1);
    assert_eq!(deleted(FORMER_SERVICE - moment), Vec::<String>::new());
    assert_eq!(deleted(FORMER_SERVICE), ["delete Service kmc-one"]);

    // No pod is Ready, so users may still depend on the former address.
    observed.pods[0].fact.ready_since = None;
    let mut late = observed.clone();
    late.now = late.now.checked_add(FORMER_SERVICE).unwrap();
    assert!(effects(&plan(&late)).iter().all(|effect| !effect.starts_with("delete Service")));
}

/// H-5.
#[test]
fn a_label_by_which_a_tool_prunes_is_not_copied_and_old_copies_go_without_a_restart() {
    const PART_OF: &str = "applyset.kubernetes.io/part-of";
    let mut observed = settled(ETCD);
    observed.metadata.labels.insert(PART_OF.into(), "set".into());
    assert!(!format!("{:?}", plan(&observed).all_effects().collect::<Vec<_>>()).contains(PART_OF));
    let before = plan(&observed);
    // The second one is the user's own.
    (observed.secrets[1].controller, observed.secrets[1].labels) = (None, [].into());
    for secret in &mut observed.secrets[..2] {
        secret.labels.insert(PART_OF.into(), "set".into());
    }
    let after = plan(&observed);
    let new: Vec<_> = after.all_effects().filter(|it| before.all_effects().all(|old| old != *it)).collect();
    let [reconcile::Effect::Patch { what, patch, .. }] = &new[..] else { panic!("{new:?}") };
    assert_eq!(
        (&what.name, &patch["metadata"]["labels"]),
        (&observed.secrets[0].name, &serde_json::json!({PART_OF: null}))
    );
}

#[test]
fn a_ca_whose_owner_the_user_has_removed_outlives_its_cluster() {
    let mut observed = settled(ETCD);
    let before = effects(&plan(&observed));
    let ca = observed.secrets.iter_mut().find(|it| it.name == "one-ca").unwrap();
    (ca.controller, ca.owners) = (None, Vec::new());
    assert_eq!(effects(&plan(&observed)), before);
}

#[test]
fn a_clone_of_a_volume_is_not_deleted_with_the_cluster() {
    let mut observed = settled(&format!("{ETCD}\nstorage: {{etcd: {{autoDeletePVCs: true}}}}"));
    observed
        .claims
        .push(Object { name: format!("{}-copy", observed.claims[0].name), ..observed.claims[0].clone() });
    let kept: Vec<_> = retention::kept(&observed).map(|it| &*it.name).collect();
    assert_eq!(kept, ["etcd-data-kmc-one-etcd-0-copy"]);
}

#[test]
fn a_copy_of_the_configuration_is_neither_deleted_nor_given_an_owner() {
    let mut observed = settled(ETCD);
    let before = effects(&plan(&observed));
    let used = observed.secret(observed.pods[0].fact.config.as_deref().unwrap()).unwrap().clone();
    observed.secrets.push(Object {
        name: format!("{}-copy", used.name),
        controller: None,
        owners: Vec::new(),
        ..used
    });
    assert_eq!(effects(&plan(&observed)), before);
}
