//! The stored form of a keyring, and a model of rotations.

mod model;

use pki::Keyring;
use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use crate::{Change, Start, errors, restored};

fn texts(ring: &Keyring) -> [Vec<u8>; 2] {
    ring.data().map(|(_, text)| text.expose().to_vec())
}

/// A stored format: only add to it.
#[test]
fn a_stored_keyring_opens() {
    let config = br#"{"apiVersion":"apiserver.config.k8s.io/v1","kind":"EncryptionConfiguration","resources":[{"providers":[
        {"identity":{}},{"secretbox":{"keys":[{"name":"66687aadf862","secret":"AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA="}]}}
        ],"resources":["secrets"]}]}"#;
    let ring =
        Keyring::parse(config, Some(br#"{"generation":3,"incoming":"66687aadf862","rewritten":false}"#));
    assert_eq!(ring, Some(Change::Create(Start::Running, 3).apply(None, [0; 32])));
    assert!(!format!("{ring:?}").contains("AAAA"));
}

#[test]
fn a_keyring_has_a_limited_number_of_keys() {
    let mut ring = Keyring::plain();
    for count in 1..=Keyring::MOST_KEYS + 1 {
        let mut key = [0; 32];
        key[..8].copy_from_slice(&u64::try_from(count).unwrap().to_be_bytes());
        ring.add(key, 1);
        if count >= Keyring::MOST_KEYS {
            let [config, rotation] = texts(&ring);
            assert_eq!(Keyring::parse(&config, Some(&rotation)).is_some(), count == Keyring::MOST_KEYS);
        }
    }
}

#[test]
fn a_full_keyring_gets_no_further_key() {
    let refusal = |count: usize, desired| {
        let names = (0..count).map(|it| it.to_string()).collect();
        let ring = pki::KeyringFact { names, generation: 7, ..pki::KeyringFact::default() };
        errors("c", Some(desired), Some(&ring), false).map(|it| it.remedy)
    };
    assert_eq!((refusal(499, 8), refusal(500, 7)), (None, None));
    assert!(refusal(500, 8).unwrap().contains("Removing old keys"));
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(59), ..ProptestConfig::with_cases(128) })]

    #[test]
    fn every_keyring_is_read_back_and_no_damaged_one(
        steps in prop::collection::vec((0..5, any::<[u8; 32]>()), 0..8),
        place: prop::sample::Index,
        flipped in 1..=255_u8,
    ) {
        let first = Change::Create(Start::Running, 1).apply(None, [1; 32]);
        let ring = steps.into_iter().fold(first.clone(), |ring, (step, key)| match step {
            0 => Change::Add(2).apply(Some(ring), key),
            1 => Change::Switch.apply(Some(ring), key),
            2 => Change::Finish.apply(Some(ring), key),
            _ => restored(Some(ring), (step == 3).then_some(&first), 2, key),
        });
        let [mut config, rotation] = texts(&ring);
        prop_assert_eq!(Keyring::parse(&config, Some(&rotation)), Some(ring));
        *place.get_mut(&mut config) ^= flipped;
        prop_assert_eq!(Keyring::parse(&config, Some(&rotation)), None);
    }
}
