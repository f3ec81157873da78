//! Encryption keys that are new, lost, outdated or no longer needed (H-102).

use encryption::{Change, Start};
use serde_json::json;

use super::key_world::KeyWorld;
use super::world::ON_CLAIM;
use crate::observed::Observed;
use crate::observed::facts::SecretFact;
use crate::reconcile::plan;
use crate::tests::settled::{ETCD, SQLITE, condition, last_valid, settled};
use crate::tests::world::{after, effects, exposed, named, reconciled, with_keys, with_spec};

const ON: &str = "\nsecretsEncryption: {keyGeneration: 1}";
const TYPE: &str = "SecretsEncrypted";

fn rotated(mut it: KeyWorld) -> KeyWorld {
    it.raise();
    assert!(it.reaches(TYPE, "Encrypted"), "{}", it.says(TYPE));
    it
}

fn changes_nothing(observed: &Observed) -> bool {
    let next = plan(observed);
    !next.disruptive
        && after(observed.clone(), &next).control_plane.unwrap().fact
            == observed.control_plane.as_ref().unwrap().fact
}

#[test]
fn a_new_cluster_gets_its_key_before_its_first_pod() {
    for (spec, start) in [(ETCD, "Empty"), (SQLITE, "WithData")] {
        let all = effects(&plan(&exposed(with_keys(with_spec(&[spec, ON].concat())))));
        assert!(all.contains(&format!("ChangeKeyring(Create({start}, 1))")), "{all:?}");
        assert!(all.iter().all(|it| !it.contains("StatefulSet")), "{all:?}");
    }
}

#[test]
fn a_key_secret_that_is_lost_or_outdated_restarts_nothing() {
    let first = rotated(KeyWorld::new(ON_CLAIM));
    let mut it = rotated(first.clone());
    it.raise();
    for (ring, cause) in [(None, "is missing"), (first.ring, "has the keys")] {
        it.ring = ring;
        assert!(
            it.says(TYPE).starts_with("KeysUnusable") && it.says(TYPE).contains(cause),
            "{}",
            it.says(TYPE)
        );
        assert!(changes_nothing(&it.observed()));
    }
}

#[test]
fn a_spec_without_the_field_is_invalid_and_as_the_last_valid_one_keeps_the_keys() {
    let mut it = rotated(KeyWorld::new(ON_CLAIM));
    it.world.observed.spec.secrets_encryption = None;
    assert!(it.says("Reconciled").contains("cannot be lowered or removed; set it to 1"));
    it.world.observed.followed = last_valid(Vec::new());
    assert!(it.says(TYPE).starts_with("Encrypted") && changes_nothing(&it.observed()));
}

#[test]
fn sqlite_on_an_empty_dir_is_not_encrypted_later() {
    let observed = Observed { spec: with_spec(&[SQLITE, ON].concat()).spec, ..settled(SQLITE) };
    assert!(
        condition(&plan(&observed), "Reconciled").message.contains("only at creation")
            && changes_nothing(&observed)
    );
}

#[test]
fn a_restored_cluster_stays_down_while_its_template_lacks_the_keys() {
    let mut it = rotated(KeyWorld::new(ON_CLAIM));
    // Only a user removes keys.
    it.ring.as_mut().unwrap().drop_former();
    let mut it = rotated(it);
    it.world.restore("old");
    assert!(it.reaches("Restoring", "Starting"));
    let version = it.world.observed.spec.version.replace("v1.39.0+k0s.0".into());
    it.world.observed.status.version.clone_from(&version);
    assert!(it.reaches("Available", "Hibernated") && it.says("Available").contains("former keyring"));
    it.world.observed.spec.version = version;
    assert!(it.reaches(TYPE, "Encrypted"));
    assert_eq!(it.world.violation, None);
}

#[test]
fn the_keys_are_deleted_only_with_the_data() {
    let mut observed = rotated(KeyWorld::new(ETCD)).observed();
    (observed.deleting, observed.control_plane, observed.etcd) = (true, None, None);
    let deletes =
        |observed: &Observed| effects(&plan(observed)).contains(&"delete Secret one-encryption".to_owned());
    assert!(!deletes(&observed) && effects(&plan(&observed)).concat().contains(encryption::KEEP));
    observed.spec.storage = serde_json::from_value(json!({"etcd": {"autoDeletePVCs": true}})).unwrap();
    assert!(deletes(&observed));
    let mut inherited = observed.clone();
    inherited.secrets.last_mut().unwrap().annotations.insert(encryption::KEEP.into(), "true".into());
    assert!(!deletes(&inherited));
    observed.metadata.uid = "of a successor that has refused these PVCs".into();
    assert!(!deletes(&observed));
}

#[test]
fn the_right_keys_replace_those_with_which_a_cluster_has_never_served() {
    let mut observed = exposed(with_keys(with_spec(&[ON_CLAIM, ON].concat())));
    for key in [1, 2] {
        let ring = Change::Create(Start::Empty, 1).apply(None, [key; 32]).fact().clone();
        let fact = SecretFact { keyring: Some(Box::new(ring.clone())), ..SecretFact::default() };
        observed.secrets.retain(|it| it.name != "one-encryption");
        observed.secrets.push(named(&observed, "one-encryption", fact));
        observed = reconciled(observed);
        assert!(condition(&plan(&observed), TYPE).message.ends_with("latest Secret one-encryption"));
        assert!(observed.control_plane.as_ref().unwrap().fact.template.contains(&ring.fingerprint()));
    }
}

#[test]
fn another_secret_of_that_name_matters_only_with_the_field() {
    let mut observed = settled(ETCD);
    observed.secrets.push(named(&observed, "one-encryption", SecretFact::default()));
    assert_eq!(plan(&observed).conditions, plan(&settled(ETCD)).conditions);
    observed.spec = with_spec(&[ETCD, ON].concat()).spec;
    assert!(condition(&plan(&observed), "Reconciled").reason == "InvalidSpec" && changes_nothing(&observed));
}

#[test]
fn no_step_is_taken_while_a_snapshot_is_pending() {
    let mut it = rotated(KeyWorld::new(ON_CLAIM));
    it.raise();
    let mut observed = it.observed();
    assert!(!changes_nothing(&observed));
    observed.restore.pending = Some("nightly".into());
    assert!(condition(&plan(&observed), TYPE).reason == "WaitingForSnapshot" && changes_nothing(&observed));
}

#[test]
fn a_cluster_that_inherits_several_keys_rewrites_its_secrets() {
    let ring = rotated(rotated(KeyWorld::new(ON_CLAIM))).ring.unwrap();
    let mut observed = exposed(with_keys(with_spec(&[ON_CLAIM, &ON.replace('1', "2")].concat())));
    let fact = SecretFact { keyring: Some(Box::new(ring.fact().clone())), ..SecretFact::default() };
    observed.secrets.push(named(&observed, "one-encryption", fact));
    let all = effects(&plan(&observed));
    assert!(all.contains(&"ChangeKeyring(Reopen)".to_owned()), "{all:?}");
}
