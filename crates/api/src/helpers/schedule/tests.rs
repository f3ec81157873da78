use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use super::*;

fn next(text: &str, after: &str) -> String {
    let after = format!("2026-{after}Z").parse().unwrap();
    text.parse::<Schedule>().unwrap().next_after(after).unwrap().strftime("%m-%d %H:%M").to_string()
}

#[test]
fn schedules_are_read_as_for_a_cronjob() {
    let monday = "06-01 12:00";
    for (text, time) in [
        ("0 12 * * *", "06-02 12:00"),
        ("*/15 * * * *", "06-01 12:15"),
        ("30 2 ? * sat,sun", "06-06 02:30"),
        ("@weekly", "06-07 00:00"),
        ("0 */24 * * *", "06-02 00:00"),
        ("5/1440\t* * * *\n", "06-01 12:05"),
        ("0,30, +13 *, * fri", "06-05 13:00"),
        ("0 0 */45 * fri", "06-05 00:00"),
        ("0 0 * * sun-tue/9", "06-07 00:00"),
        ("@every 6h", "06-01 18:00"),
        ("@every 1s", "06-01 12:01"),
        ("CRON_TZ=Europe/Oslo 0 3 * * *", "06-02 01:00"),
        ("TZ=Asia/Kathmandu @daily", "06-01 18:15"),
    ] {
        assert_eq!(next(text, monday), time, "{text}");
    }
}

#[test]
fn forms_of_crontab_keep_their_meaning() {
    for (text, day) in
        [("L * *", "30"), ("* * 7", "07"), ("* * FRI#2", "12"), ("*/2 * SAT", "13"), ("* * 5/2", "05")]
    {
        assert_eq!(next(&format!("0 0 {text}"), "06-01 12:00"), format!("06-{day} 00:00"), "{text}");
    }
}

#[test]
fn a_nightly_time_comes_once_when_the_clocks_change() {
    let nightly = |after| next("TZ=Europe/Oslo 30 2 * * *", after);
    assert_eq!(["03-28 12:00", "03-29 01:00"].map(nightly), ["03-29 01:00", "03-30 00:30"]);
    assert_eq!(
        ["10-24 12:00", "10-25 00:30", "10-25 01:10"].map(nightly),
        ["10-25 00:30", "10-26 01:30", "10-26 01:30"]
    );
}

#[test]
fn a_refusal_names_the_part_that_is_wrong() {
    for (text, zone, part) in [
        ("", "", "must be minute"),
        ("daily", "", "@daily"),
        ("0 0 0 * * *", "", "must be minute"),
        ("0 2 * * * Europe/Berlin", "", "must be minute"),
        ("0 25 * * *", "", "the hour \"25\""),
        ("*/0 * * * *", "", "the minute"),
        ("0 0 * * fri-mon", "", "the weekday"),
        ("0 0 30 2 *", "", "does not exist"),
        ("@every 1d", "", "@every needs"),
        ("CRON_TZ=Oslo @daily", "", "\"Oslo\" is not"),
        ("@daily", "CEST", "spec.timeZone"),
        ("TZ=UTC @daily", "Europe/Oslo", "another time zone"),
    ] {
        let error = Schedule::read("spec", text, Some(zone)).unwrap_err().to_string();
        assert!(error.contains(part), "{error}");
    }
}

#[test]
fn each_schedule_of_a_spec_has_a_time_zone() {
    let times = serde_json::json!({
        "schedule": "0 3 * * *", "timeZone": "Europe/Oslo", "enabled": true, "durationMinutes": 1,
        "encryptionSecretName": "k", "s3": {"bucket": "b", "secretName": "s"},
    });
    let spec = serde_json::json!({"backup": times, "rollout": {"window": times}, "storage": {"etcd": {"defragJob": times}}});
    let spec: crate::HostedControlPlaneSpec = serde_json::from_value(spec).unwrap();
    let all = [
        spec.defragmentation_times().unwrap().ok(),
        spec.rollout.unwrap().window.unwrap().openings().ok(),
        spec.backup.unwrap().times(),
    ];
    assert_eq!(all.map(|it| it.unwrap().next_after(Timestamp::UNIX_EPOCH).unwrap().as_second()), [7200; 3]);
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..Default::default() })]

    #[test]
    fn any_text_is_refused_or_has_a_time(text in "([-*?,/0-9LW#é]{1,4} |[*] |[1-6]/[0-9]{1,22} ){5}") {
        prop_assert!(text.parse::<Schedule>().ok().is_none_or(|it| it.next_after(Timestamp::UNIX_EPOCH).is_some()));
    }

    /// The days around both changes of the clocks.
    #[test]
    fn asking_later_does_not_move_a_time(
        text in "TZ=Europe/Oslo [1-5]?[0-9](/[1-9][0-9])? ([0-4]|[*]/[1-9][0-9]?) [*] [*] [*]",
        after in prop_oneof![1_774_730_000..1_774_760_000_i64, 1_792_875_000..1_792_900_000_i64],
    ) {
        let schedule: Schedule = text.parse().unwrap();
        let next = |after| schedule.next_after(Timestamp::from_second(after).unwrap()).unwrap().as_second();
        prop_assert!((1..=25 * 3600).contains(&(next(after) - after)));
        prop_assert_eq!(next(next(after) - 1), next(after));
    }
}
