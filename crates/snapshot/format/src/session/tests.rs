use std::time::Duration;

use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use super::*;
use crate::{Bucket, Method, Store};

const ARN: (&str, &str) = ("AWS_ROLE_ARN", "arn:aws:iam::123456789012:role/a+b\n");

fn store(keys: &[(&str, &str)]) -> Result<Store, Failure> {
    let bucket = Bucket { name: "b", endpoint: None, region: None };
    Store::new(bucket, |key| keys.iter().find(|it| it.0 == key).map(|it| it.1.as_bytes()))
}

/// With the order and the line breaks of AWS.
fn answer([id, secret, token]: [&str; 3], ends: Timestamp) -> String {
    let [id, secret, token] = [id, secret, token].map(|it| it.replace('&', "&amp;").replace('<', "&lt;"));
    format!(
        "<AssumeRoleWithWebIdentityResponse xmlns=\"https://sts.amazonaws.com/doc/2011-06-15/\">\n<Credentials>\n  \
         <SessionToken>\n   {token}\n  </SessionToken>\n  <SecretAccessKey>{secret}</SecretAccessKey>\n  \
         <Expiration>{ends}</Expiration>\n  <AccessKeyId>{id}</AccessKeyId>\n</Credentials>\n\
         </AssumeRoleWithWebIdentityResponse>"
    )
}

fn error(code: &str, message: &str) -> String {
    format!("<ErrorResponse><Error><Code>{code}</Code><Message>{message}</Message></Error></ErrorResponse>")
}

fn session(id: &str, seconds: i64) -> Session {
    let answer = answer([id, "hunter2", "token"], Timestamp::from_second(seconds).unwrap());
    Session::parse(200, answer.as_bytes()).unwrap()
}

#[test]
fn the_request_has_the_role_the_namespace_and_an_hour() {
    let form = store(&[ARN]).unwrap().role().unwrap().request(&"n".repeat(63), &Hidden::new("a.b"));
    let expected = format!(
        "Action=AssumeRoleWithWebIdentity&Version=2011-06-15&RoleArn=arn%3Aaws%3Aiam%3A%3A123456789012%3Arole%2Fa%2Bb\
         &RoleSessionName=k0smotron-{}&DurationSeconds=3600&WebIdentityToken=a%2Eb",
        "n".repeat(54)
    );
    assert_eq!(form.expose(), expected);
}

#[test]
fn keys_count_before_a_role_as_they_did_before_roles_were_known() {
    let keys =
        [("AWS_ROLE_ARN", "anything"), ("AWS_ACCESS_KEY_ID", "ID"), ("AWS_SECRET_ACCESS_KEY", "hunter2")];
    assert_eq!(store(&keys).unwrap().role(), None);
    assert!(store(&[ARN, keys[1]]).unwrap_err().detail.contains("has no AWS_SECRET_ACCESS_KEY"));
    assert!(store(&[ARN, ("AWS_ACCESS_KEY_ID", "")]).unwrap().role().is_some());
}

#[test]
fn a_wrong_setting_names_its_key() {
    for minutes in ["14", "721", "1h", "-1"] {
        assert!(store(&[ARN, ("sessionMinutes", minutes)]).unwrap_err().detail.contains("sessionMinutes"));
    }
    for arn in ["backups", "arn:a b", &format!("arn:{}", "a".repeat(LONGEST_ARN))] {
        assert!(store(&[("AWS_ROLE_ARN", arn)]).unwrap_err().detail.contains("AWS_ROLE_ARN"));
    }
}

#[test]
fn s_16_a_url_ends_with_its_session() {
    let store = store(&[ARN]).unwrap().with_session(session("ID", 900));
    for (signed_at, hours, expires) in [(0, 2, 900), (100, 24, 800), (901, 2, 0)] {
        let signed_at = Timestamp::from_second(signed_at).unwrap();
        let url = store.url(Method::Get, "any", signed_at, Duration::from_hours(hours));
        assert!(url.expose().contains(&format!("X-Amz-Expires={expires}&")), "{}", url.expose());
        assert!(url.expose().contains("X-Amz-Security-Token=token"));
    }
    assert!(!format!("{store:?}").contains("hunter2"));
}

#[test]
fn another_role_changes_the_settings_and_another_session_does_not() {
    let first = store(&[ARN]).unwrap();
    assert_eq!(first.settings(), first.clone().with_session(session("ID", 900)).settings());
    assert_ne!(first.settings(), store(&[("AWS_ROLE_ARN", "arn:other")]).unwrap().settings());
}

#[test]
fn an_error_tells_whether_it_may_pass() {
    for (status, code, may_pass) in [
        (403, "AccessDenied", false),
        (400, "InvalidIdentityToken", false),
        (400, "IDPCommunicationError", true),
        (400, "Throttling", true),
        (503, "STSIAMNotInitialized", true),
    ] {
        let detail = format!("HTTP {status} {code}: not \"this\"");
        let answer = Session::parse(status, error(code, "not\n&#34;this&#34;").as_bytes());
        assert_eq!(answer, Err(NoSession { detail, may_pass }));
    }
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

    #[test]
    fn credentials_are_read_whole_or_not_at_all(
        values in prop::array::uniform3("[!-~]{1,60}"),
        seconds in 0..4_000_000_000_i64,
        cut: prop::sample::Index,
    ) {
        let ends = Timestamp::from_second(seconds).unwrap();
        let answer = answer(values.each_ref().map(String::as_str), ends);
        let [access_key, secret_key, token] = values.map(Hidden::new);
        let expected = Session { credentials: Credentials { access_key, secret_key, session_token: Some(token) }, ends };
        prop_assert_eq!(&Session::parse(200, answer.as_bytes()).unwrap(), &expected);
        prop_assert!(Session::parse(302, answer.as_bytes()).is_err());
        match Session::parse(200, &answer.as_bytes()[..cut.index(answer.len())]) {
            Ok(session) => prop_assert_eq!(session, expected),
            Err(why) => prop_assert_eq!(why.detail, "HTTP 200 without a session or an STS error"),
        }
    }

    #[test]
    fn any_error_is_one_short_line_without_the_token(
        noise in prop::array::uniform3("(\\PC|[\\x00-\\x20<>&]|</?(Code|Message|Credentials)>){0,300}"),
        signature in "[A-Za-z0-9_-]{86}",
        status in 100..600_u16,
    ) {
        let body = error(&noise[0], &format!("{:.40}a.b.{signature}{}", noise[1], noise[2]));
        let detail = Session::parse(status, body.as_bytes()).unwrap_err().detail;
        prop_assert!(detail.len() < 420 && !detail.contains(char::is_control) && !detail.contains(&signature[..20]));
    }
}
