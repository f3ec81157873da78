//! The replacement of the CAs.

use api::backup::REPLACE_CAS;

use super::world::World;
use crate::tests::settled::ETCD;

#[test]
fn h94_new_cas_are_completed_once_and_get_a_final_snapshot_of_their_own() {
    for wakes_early in [false, true] {
        let mut world = World::new(ETCD);
        assert!(!world.confirm("CertificatesAvailable", REPLACE_CAS));
        world.hibernate(true);
        assert!(world.confirm("CertificatesAvailable", REPLACE_CAS));
        world.rounds(2);
        assert!(!world.moves());
        world.hibernate(!wakes_early);
        assert_eq!(world.bucket.len(), if wakes_early { 2 } else { 3 });
        world.hibernate(false);
        world.says("CertificatesAvailable", "Created", "");
        let value = world.observed.metadata.annotations.get(REPLACE_CAS);
        assert_eq!(
            world.observed.secrets.iter().filter(|it| it.fact.certificate.as_ref() == value).count(),
            4
        );
        world.restore("old");
        world.says("Restoring", "Refused", "into a new cluster");
    }
}

#[test]
fn h94_a_ca_of_the_user_is_never_overwritten() {
    let mut world = World::new(ETCD);
    (world.observed.secrets[0].controller, world.observed.secrets[0].labels) = (None, [].into());
    world.observed.secrets[0].fact.public_key = Some("leaked".into());
    world.hibernate(true);
    world.says("CertificatesAvailable", "Created", "your own Secrets one-ca");
    world.observed.secrets[0].fact.certificate = Some("theirs".into());
    assert!(!world.confirm("CertificatesAvailable", REPLACE_CAS), "a new certificate is not enough");
    world.observed.secrets[0].fact.public_key = Some("new".into());
    assert!(world.confirm("CertificatesAvailable", REPLACE_CAS));
    world.rounds(6);
    world.says("CertificatesAvailable", "Created", "");
    assert_eq!(world.observed.secrets[0].fact.certificate.as_deref(), Some("theirs"));
}

#[test]
fn h94_every_ca_of_the_user_must_be_new() {
    let mut world = World::new(ETCD);
    for secret in &mut world.observed.secrets[..2] {
        (secret.controller, secret.labels) = (None, [].into());
    }
    world.hibernate(true);
    world.observed.secrets[0].fact.certificate = Some("first".into());
    world.rounds(1);
    let unchanged = format!("your own Secrets {}", world.observed.secrets[1].name);
    assert!(world.condition("CertificatesAvailable").unwrap().message.contains(&unchanged));
    assert!(!world.confirm("CertificatesAvailable", REPLACE_CAS));
    world.observed.secrets[1].fact.certificate = Some("second".into());
    assert!(world.confirm("CertificatesAvailable", REPLACE_CAS));
}
