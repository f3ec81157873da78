//! What users read about large data.

use super::*;
use crate::host::size::Verbatim;

fn of_size(size: usize, infrastructure: &Value, is_ignition: bool) -> Observed {
    let verbatim = Verbatim::of(infrastructure, is_ignition);
    with(json!({"data": {"ours": true, "complete": true, "size": size}, "verbatim": verbatim}))
}

#[test]
fn data_that_ec2_will_refuse_stays_available_and_gets_a_warning_with_its_remedy() {
    let skips = json!({"insecureSkipSecretsManager": true});
    for (spec, is_ignition, remedy) in [
        (json!({"cloudInit": skips}), false, "uncompressedUserData: false"),
        (json!({"cloudInit": skips, "uncompressedUserData": true}), false, "uncompressedUserData: false"),
        (
            json!({"ignition": {"storageType": "UnencryptedUserData"}, "uncompressedUserData": false}),
            true,
            "ClusterObjectStore",
        ),
        (json!({"awsLaunchTemplate": {}}), true, "ClusterObjectStore"),
        (json!({"awsLaunchTemplate": {}}), false, "into the image"),
    ] {
        let fits = of_size(16384, &spec, is_ignition);
        assert_eq!((&*reason(&fits).2, plan(&fits).events.len()), ("", 0));
        let observed = of_size(16385, &spec, is_ignition);
        let ((status, _, message), plan) = (reason(&observed), plan(&observed));
        assert_eq!(status, ConditionStatus::True);
        assert!(message.contains("16385 bytes") && message.contains(remedy), "{message}");
        let events: Vec<_> = plan.events.iter().map(|it| (it.warning, &*it.reason, &it.message)).collect();
        assert_eq!(events, [(true, "UserDataTooLarge", &message)]);
        assert_eq!(plan.conditions.iter().find(|one| one.type_ == "Ready").unwrap().message, "");
    }
}

#[test]
fn large_data_that_takes_another_way_is_only_measured() {
    for (spec, is_ignition) in [
        (json!({"template": "ubuntu", "numCPUs": 2}), false),
        (json!({"cloudInit": {"secureSecretsBackend": "secrets-manager"}}), false),
        (json!({"cloudInit": {"insecureSkipSecretsManager": true}, "uncompressedUserData": false}), false),
        (json!({"instanceType": "t3.large"}), true),
        (json!({"ignition": {"storageType": "ClusterObjectStore"}}), true),
        (json!({"awsLaunchTemplate": {}, "ignition": {"storageType": "ClusterObjectStore"}}), true),
    ] {
        let observed = of_size(20000, &spec, is_ignition);
        assert_eq!(
            (&*reason(&observed).2, plan(&observed).events.len()),
            ("the bootstrap data has 20000 bytes", 0),
            "{spec}"
        );
    }
}
