use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use super::*;

fn store(endpoint: &str, keys: &[(&str, &str)]) -> Result<Store, Failure> {
    let all = [keys, &[("AWS_ACCESS_KEY_ID", "ID"), ("AWS_SECRET_ACCESS_KEY", "hunter2")]].concat();
    let bucket = Bucket { name: "b", endpoint: Some(endpoint), region: None };
    Store::new(bucket, |key| all.iter().find(|it| it.0 == key).map(|it| it.1.as_bytes()))
}

fn url(store: &Store) -> String {
    store.url(Method::Get, "any", Timestamp::UNIX_EPOCH, Duration::ZERO).expose().to_owned()
}

#[test]
fn a_certificate_is_read_however_it_was_pasted() {
    let pem = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n";
    for end in ["\n", "\n    ", " \r\n\r\n", "\r"] {
        assert_eq!(store("", &[("ca.crt", &pem.replace('\n', end))]).unwrap().ca(), Some(pem));
    }
}

#[test]
fn a_value_for_urls_has_a_limited_size() {
    let longest = "a".repeat(LONGEST_VALUE << 10);
    assert!(store("", &[("AWS_SESSION_TOKEN", &longest), ("ca.crt", &longest.repeat(8))]).is_ok());
    for key in SHORT_KEYS {
        let failure = store("", &[(key, &format!("{longest}a"))]).unwrap_err();
        assert_eq!(failure.detail, format!("the key {key} must have at most 32 KiB"));
    }
}

#[test]
fn addressing_is_chosen_in_the_secret() {
    for (endpoint, style, expected) in [
        ("https://s.example:9000/", "Virtual\n", "https://b.s.example:9000/any?"),
        ("https://b.s.example", "virtual", "https://b.s.example/b/any?"),
        ("", "path", "https://s3.us-east-1.amazonaws.com/b/any?"),
        ("https://s.example/b", "virtual", "the key addressing must be path, because"),
        ("http://127.0.0.1:9000", "virtual", "the key addressing must be path, because"),
        ("", "dns", "the key addressing must be path or virtual"),
    ] {
        let found = store(endpoint, &[("addressing", style)]).map_or_else(|it| it.detail, |it| url(&it));
        assert!(found.starts_with(expected), "{found}");
    }
}

#[test]
fn a_proxy_is_read_as_people_paste_it() {
    for (text, expected) in [
        ("proxy.example:3128\n", "http://proxy.example:3128"),
        ("HTTPS://[fd00::1]/", "https://[fd00::1]:443"),
        (r"http://CORP\me:p@s/s:%21@proxy", "http://CORP%5Cme:p%40s%2Fs%3A%21@proxy:80"),
    ] {
        assert_eq!(store("", &[("proxy", text)]).unwrap().machine_proxy().unwrap().expose(), expected);
    }
    for text in ["socks5://me:hunter2@proxy", "http://me:hunter2", "http://proxy/proxy.pac", "http://"] {
        let detail = store("", &[("machineProxy", text)]).unwrap_err().detail;
        assert!(detail.contains("machineProxy") && !detail.contains("hunter2"), "{detail}");
    }
    let only_here = store("", &[("proxy", "p"), ("machineProxy", "none")]).unwrap();
    assert!(only_here.proxy().is_some() && only_here.machine_proxy().is_none());
}

#[test]
fn neither_an_upgrade_nor_a_new_session_counts_as_new_settings() {
    let plain = store("", &[("ca.crt", "CA")]).unwrap();
    assert_eq!(plain.settings().expose(), url(&plain) + "CA\n");
    assert_ne!(plain.settings(), store("", &[("ca.crt", "CA"), ("proxy", "p")]).unwrap().settings());
    let session =
        |endpoint, id| store(endpoint, &[("AWS_ACCESS_KEY_ID", id), ("AWS_SESSION_TOKEN", id)]).unwrap();
    assert!(url(&session("", "a+b")).contains("X-Amz-Security-Token=a%2Bb&"));
    assert_eq!(session("", "1").settings(), session("", "2").settings());
    assert_ne!(session("", "1").settings(), session("https://s.example", "1").settings());
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

    #[test]
    fn a_proxy_needs_no_quoting_and_is_read_the_same_again(text in r#"(https?://)?((\PC|[\n"\\%:@]){0,9}@)?(a|\[::1\]|\PC{0,3})(:[0-9]{0,5})?"#) {
        if let Ok(Some(url)) = proxy::parse("proxy", &Hidden::new(text)) {
            prop_assert!(url.expose().chars().all(|it| it.is_ascii_alphanumeric() || "%:/@[]._-".contains(it)));
            prop_assert_eq!(proxy::parse("proxy", &url), Ok(Some(url.clone())));
        }
    }
}
