//! What released managers have stored. Clusters keep it for years, so these samples are never edited or regenerated: a new
//! format gets an additional one.

use membership::JoinRecord;
use serde_json::{from_str, from_value, json};

use crate::observed::annotations;
use crate::rollout::up_to_date;
use crate::scaling::placement;
use crate::{restore, tests, tunnel};

const NOON: &str = "2026-06-01T12:00:00Z";

/// Other values would replace all Machines.
#[test]
fn digests_of_the_config_and_of_the_tunnel() {
    let config =
        from_str(r#"{"args":["--enable-worker"],"files":[{"content":"hello","path":"/etc/motd"}]}"#).unwrap();
    assert_eq!(
        up_to_date::config_hash(&config),
        "v1:3e6ffb3404e40377b2768a90eebd7635052251b4d6a57dd9014ad6d010e5c3d8"
    );
    let text = r#"{"server":{"address":"a","port":31700,"serviceType":"NodePort"},"detected":true,
        "endpoint":{"host":"lb","port":443},"image":null,"onControllers":true,"credentials":"c",
        "former":[{"address":"b","port":7000,"serviceType":"LoadBalancer"}]}"#;
    let record: tunnel::stored::TunnelRecord = from_str(text).unwrap();
    assert_eq!(record.digest(), "b68c50f1b92f980c");
    assert_eq!((record.detected, record.former[0].socket().as_str()), (true, "b:7000"));
}

#[test]
fn records_on_a_control_plane() {
    let key = "controlplane.cluster.x-k8s.io/remediation-in-progress";
    let all = from_value(json!({
        "k0smotron.io/creating": "cp-abcde@7", "k0smotron.io/dangling": "a=192.0.2.1,b=",
        key: r#"{"machine":"a","timestamp":"2026-06-01T12:00:00Z","retryCount":2}"#,
    }))
    .unwrap();
    assert_eq!(annotations::creating(&all), Some(("cp-abcde", Some(7))));
    assert_eq!(annotations::dangling(&all).collect::<Vec<_>>(), [("a", "192.0.2.1"), ("b", "")]);
    let remediation = annotations::remediation(&all, key).unwrap();
    assert_eq!((remediation.at.to_string().as_str(), remediation.retries), (NOON, 2));
    assert_eq!(annotations::remediated(&all, key).as_deref(), Some("a"));
}

#[test]
fn the_record_of_failed_domains() {
    let mut observed = tests::with_controllers(0);
    let sample = r#"{"generation":1,"machine":"m","domains":["a"]}"#;
    let all = from_value(json!({"k0smotron.io/failed-domains": sample})).unwrap();
    std::sync::Arc::make_mut(&mut observed.object).metadata.annotations = all;
    assert_eq!(placement::next_domain(&observed, &observed.facts()).as_deref(), Some("b"));
}

#[test]
fn records_on_a_machine() {
    for (sample, record) in [
        (json!({"k0smotron.io/joining-since": NOON}), JoinRecord::Joining(NOON.parse().unwrap())),
        (json!({"k0smotron.io/joined-at": NOON}), JoinRecord::Joined(NOON.parse().unwrap())),
        (json!({"k0smotron.io/joined-at": "left"}), JoinRecord::Left),
    ] {
        assert_eq!(annotations::record(&from_value(sample).unwrap()), record);
    }
}

#[test]
fn plans_of_autopilot() {
    let binary =
        k0s::Binary { architecture: "amd64", url: "https://k0s.example".into(), sha256: Some("ab".into()) };
    let update = k0s::Update { version: "v1.36.3+k0s.2".into(), binaries: vec![binary] };
    assert_eq!(update.digest(), "c0f9fbcfb80944fd");
    assert_eq!(k0s::control_plane_prefix("cp"), "id-cp-");
    assert!(k0s::PlanFact { id: "k0smotron-workers-1".into(), ..k0s::PlanFact::default() }.is_for_workers());
}

#[test]
fn the_record_of_restores() {
    for phase in ["Checking", "Checked", "Releasing", "Founding", "Discarding"] {
        let run = json!({"snapshot": "s", "id": "a1", "phase": phase, "sha256": "ab", "failure": "f", "retry": NOON});
        let sample = json!({"restores": 1, "restored": "r", "hosts": ["192.0.2.1"], "run": run});
        let record: restore::stored::RestoreRecord = from_value(sample.clone()).unwrap();
        assert_eq!(json!(record), sample);
        let (run, owner) = (record.run.unwrap(), tests::with_controllers(0).object);
        let names = [run.copy_job(&owner), run.discard_job(&owner), run.secret(&owner)];
        assert_eq!(names, ["cp-copy-a1", "cp-discard-a1", "cp-restore-a1"]);
    }
}
