use std::time::Duration;

use age::secrecy::ExposeSecret as _;
use base64::prelude::{BASE64_STANDARD, Engine as _};
use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use super::*;

fn identity() -> String {
    Hidden::from(FileKey::generate()).expose().to_owned()
}

fn parse(text: &str) -> Identities {
    Identities::parse(text.as_bytes()).unwrap()
}

fn keys() -> Keys {
    let pair = Pair { public: "certificate".into(), private: Hidden::new("hunter2") };
    Keys { file: FileKey::generate(), cluster: [("ca".into(), pair)].into() }
}

fn store(name: &str, endpoint: Option<&str>, region: Option<&str>) -> Result<Store, Failure> {
    Store::new(Bucket { name, endpoint, region }, |key| match key {
        "AWS_ACCESS_KEY_ID" => Some(b"ID\n".as_slice()),
        "AWS_SECRET_ACCESS_KEY" => Some(b"hunter2".as_slice()),
        _ => None,
    })
}

fn url(store: &Store, path: &str) -> String {
    store.url(Method::Get, path, jiff::Timestamp::UNIX_EPOCH, Duration::from_hours(1)).expose().to_owned()
}

#[test]
fn the_first_identity_seals_and_all_open() {
    let (old, new, keys) = (identity(), identity(), keys());
    let both = parse(&format!("{new}\n{old}"));
    assert_eq!(both.open(&parse(&old).seal(&keys, None, "a").unwrap(), "a").unwrap(), keys);
    let sealed = both.seal(&keys, None, "a").unwrap();
    assert_eq!(parse(&new).open(&sealed, "a").unwrap(), keys);
    assert_eq!(parse(&old).open(&sealed, "a").unwrap_err().cause, Cause::WrongKey);
}

#[test]
fn an_identity_file_is_read_as_editors_and_powershell_save_it() {
    let key = identity();
    let windows = format!("\u{feff}# created\r\n\r\n  {key} \r\n");
    let utf16: Vec<_> = windows.encode_utf16().flat_map(u16::to_le_bytes).collect();
    assert_eq!(parse(&windows), parse(&key));
    assert_eq!(Identities::parse(&utf16).unwrap(), parse(&key));
    assert_eq!(parse(&format!("# created\r\u{feff}# public key\r {key} \r")), parse(&key));
    let public = Identities::parse(format!("# key\n{}", parse(&key).recipient()).as_bytes()).unwrap_err();
    assert!(public.detail.starts_with("line 2 of the encryption key is a public key"), "{public}");
}

#[test]
fn a_file_key_depends_on_identity_and_snapshot() {
    let (one, other) = (parse(&identity()), parse(&identity()));
    let key = one.file_key("a").unwrap();
    assert_eq!(key, one.file_key("a").unwrap());
    assert_ne!(key, one.file_key("b").unwrap());
    assert_ne!(key, other.file_key("a").unwrap());
    assert_ne!(key.copy_key("1"), key.copy_key("2"));
}

#[test]
fn a_post_quantum_identity_gets_file_keys_of_its_type() {
    let identities = parse(age::pq::Identity::generate().to_string().expose_secret());
    let keys = Keys { file: identities.file_key("a").unwrap(), ..keys() };
    assert!(keys.file.recipient().starts_with("age1pq1"));
    assert!(encryptor(&[keys.file.recipient().into(), identities.recipient()]).is_ok());
    assert_eq!(identities.open(&identities.seal(&keys, None, "a").unwrap(), "a").unwrap(), keys);
}

#[test]
fn a_later_format_is_not_taken_for_damage() {
    let identity = age::pq::Identity::generate();
    let identities = parse(identity.to_string().expose_secret());
    let recipient = identity.to_public();
    let sealed = BASE64_STANDARD.encode(age::encrypt(&recipient, br#"{"format":3,"file":[]}"#).unwrap());
    assert_eq!(identities.open(&sealed, "a").unwrap_err().cause, Cause::UnknownFormat);
}

#[test]
fn the_recipient_is_not_enough_to_forge_a_snapshot() {
    let identity = age::pq::Identity::generate();
    let identities = parse(identity.to_string().expose_secret());
    let sealed = identities.seal(&keys(), None, "a").unwrap();
    assert_eq!(identities.open(&sealed, "b").unwrap_err().cause, Cause::Damaged);
    let plain = age::decrypt(&identity, &BASE64_STANDARD.decode(sealed).unwrap()).unwrap();
    let plain = String::from_utf8(plain).unwrap();
    let open = |text: &str| {
        let bytes = age::encrypt(&identity.to_public(), text.as_bytes()).unwrap();
        identities.open(&BASE64_STANDARD.encode(bytes), "a")
    };
    assert!(open(&plain).is_ok());
    for part in ["certificate", "hunter2", "mac"] {
        let failure = open(&plain.replace(part, "other")).unwrap_err();
        assert!(failure.detail.contains("forged"), "{failure}");
    }
}

#[test]
fn format_2_can_be_neither_changed_nor_downgraded() {
    let identity = age::pq::Identity::generate();
    let identities = parse(identity.to_string().expose_secret());
    let parts = ["<keyring>", "<rotation>", "<name>", "<time>", "<data>", "<prefix>"];
    let [keyring, rotation, name, taken_at, data_id, etcd_prefix] = parts.map(String::from);
    let snapshot = Origin { name, taken_at, data_id, etcd_prefix };
    let extension = Extension { keyring: Hidden::new(keyring), rotation, snapshot };
    assert!(!format!("{extension:?}").contains("<keyring>"));
    let sealed = identities.seal(&keys(), Some(&extension), "a").unwrap();
    assert_eq!(identities.open(&sealed, "a").unwrap_err().cause, Cause::UnknownFormat);
    let plain = age::decrypt(&identity, &BASE64_STANDARD.decode(sealed).unwrap()).unwrap();
    let plain = String::from_utf8(plain).unwrap();
    let open = |text: &str| {
        let bytes = age::encrypt(&identity.to_public(), text.as_bytes()).unwrap();
        identities.open_extended(&BASE64_STANDARD.encode(bytes), "a")
    };
    assert_eq!(open(&plain).unwrap().1, Some(extension));
    for part in parts.into_iter().chain(["hunter2", "etcdPrefix"]) {
        assert_eq!(open(&plain.replace(part, "other")).unwrap_err().cause, Cause::Damaged, "{part}");
    }
    assert_eq!(open(&plain.replace(r#""format":2"#, r#""format":1"#)).unwrap_err().cause, Cause::Damaged);
}

#[test]
fn debug_output_has_no_secret() {
    let text = format!("{:?}", (parse(&identity()), keys(), store("b", None, None).unwrap()));
    assert!(!text.contains("hunter2") && !text.contains("AGE-SECRET"), "{text}");
}

#[test]
fn only_aws_has_the_bucket_in_its_host_name() {
    for (name, endpoint, region, start) in [
        ("b", None, None, "https://b.s3.us-east-1.amazonaws.com/f?"),
        ("a.b", None, Some("eu-west-1"), "https://s3.eu-west-1.amazonaws.com/a.b/f?"),
        ("b", Some("http://store.example:9000/s3"), None, "http://store.example:9000/s3/b/f?"),
    ] {
        let url = url(&store(name, endpoint, region).unwrap(), "f");
        assert!(url.starts_with(start) && url.contains("Credential=ID%2F"), "{url}");
    }
    assert_eq!(store("b", Some("store.example:9000"), None).unwrap_err().cause, Cause::InvalidStore);
}

#[test]
fn a_report_cannot_bring_other_text_into_a_snapshot() {
    let read = |report| read_message(&message(&Ok(report)));
    assert_eq!(read(Report::default()), Some(Ok(Report::default())));
    assert_eq!(read(Report { sha256: "a\nb: c".into(), ..Report::default() }), None);
    assert_eq!(read(Report { size: u64::MAX, ..Report::default() }), None);
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), cases: 128, ..ProptestConfig::default() })]

    #[test]
    fn other_bytes_are_neither_an_identity_nor_a_report(bytes: Vec<u8>) {
        prop_assert_eq!(Identities::parse(&bytes).unwrap_err().cause, Cause::InvalidKey);
        prop_assert_eq!(read_message(&String::from_utf8_lossy(&bytes)), None);
    }

    #[test]
    fn a_mistyped_identity_is_refused_without_being_quoted(at in 1..74_usize, typo in "[!-~]") {
        let mut key = identity();
        key.insert_str(at, &typo);
        let failure = Identities::parse(key.as_bytes()).unwrap_err();
        prop_assert_eq!(failure.detail, "line 1 of the encryption key is not an identity from age-keygen");
    }

    #[test]
    fn changed_sealed_keys_never_open(at: prop::sample::Index, change in 1..=255_u8) {
        let identities = parse(&identity());
        let mut bytes = BASE64_STANDARD.decode(identities.seal(&keys(), None, "a").unwrap()).unwrap();
        *at.get_mut(&mut bytes) ^= change;
        prop_assert!(identities.open(&BASE64_STANDARD.encode(bytes), "a").is_err());
    }

    #[test]
    fn any_failure_fits_into_half_a_termination_message(cause in prop::sample::select(Cause::ALL), detail in "(?s).{1,9}") {
        let result = Err(Failure::new(cause, detail.repeat(5000)));
        prop_assert!(message(&result).len() <= 2048);
        prop_assert_eq!(read_message(&message(&result)), Some(result));
    }

    #[test]
    fn no_prefix_leads_out_of_the_bucket(prefix in r"(\.\.|%2e|[/\\?# .]|\PC){0,12}") {
        let url = url(&store("b", Some("https://s.example"), None).unwrap(), &file_path(&prefix, "n", "c", "s", "u"));
        prop_assert!(url.starts_with("https://s.example/b/") && url.contains("/n/c/s-u.age?X-Amz-"), "{}", url);
    }
}

#[test]
fn too_many_identities_and_recipients_are_refused_with_the_limit() {
    use base64::prelude::{BASE64_STANDARD, Engine as _};
    let line = format!("{}\n", Hidden::from(FileKey::generate()).expose());
    assert!(Identities::parse(line.repeat(257).as_bytes()).unwrap_err().detail.contains("limit of 256"));
    let stanza = format!("-> X25519 {0}\n{0}\n", "A".repeat(43));
    let sealed = format!("age-encryption.org/v1\n{}--- {}\n", stanza.repeat(10_000), "A".repeat(43));
    let refusal = Identities::parse(line.as_bytes()).unwrap().open(&BASE64_STANDARD.encode(sealed), "");
    assert!(refusal.unwrap_err().detail.contains("limit of 4096"));
}
