//! When the data of a MachinePool is replaced.

use super::*;

/// Secrets store this digest, so a release that computed another one would replace the data of all pools.
pub const INPUTS: &str = "d36b9c26fca5b93f";
const UNTIL_EXTENSION: Next = Next::In(Duration::from_mins(30));

fn pool(changes: Value) -> Observed {
    let token = json!({"id": "abcdef", "expires": "2026-01-01T01:00:00Z"});
    let mut all = ready();
    let data = json!({"ours": true, "complete": true, "token": token, "inputs": INPUTS});
    merge(&mut all, json!({"owner": {"pool": true}, "data": data}));
    merge(&mut all, changes);
    with(all)
}

#[test]
fn c30_the_data_follows_version_and_spec() {
    assert_eq!(decide(&pool(json!({"owner": {"version": "v1.34.2"}}))), Step::ReplaceData);
    assert_eq!(decide(&pool(json!({"config": {"spec": {"args": ["--debug"]}}}))), Step::ReplaceData);
}

#[test]
fn c30_the_data_stays_if_a_change_means_nothing_for_it() {
    for changes in [
        json!({}),
        json!({"owner": {"version": "v1.34.1+k0s.0"}}),
        json!({"config": {"spec": {"preInstalledK0s": false}}}),
        json!({"owner": {"version": "v1.34.2"}, "config": {"spec": {"version": "v1.34.1"}}}),
        json!({"owner": {"version": "v1.34.2", "deleting": true}}),
    ] {
        let settled = Step::Host(HostStep::Settled { next: UNTIL_EXTENSION });
        assert_eq!(decide(&pool(changes.clone())), settled, "{changes}");
    }
    assert_eq!(plan(&pool(json!({"data": {"token": null, "inputs": null}}))).effects, [], "it is not ours");
}

#[test]
fn data_of_an_earlier_release_counts_as_current_unless_its_config_has_an_unseen_change() {
    let step = |seen: Value| {
        decide(&pool(json!({"data": {"inputs": null}, "status": {"observedGeneration": seen}})))
    };
    assert_eq!(step(json!(3)), Step::RecordInputs(INPUTS.to_owned()));
    assert_eq!(step(Value::Null), Step::RecordInputs(INPUTS.to_owned()));
    assert_eq!(step(json!(2)), Step::RecordInputs("outdated".to_owned()));
}

#[test]
fn c34_while_new_data_is_impossible_the_old_data_stays_usable() {
    for (version, why) in [("v1.35.0", "WorkerMinorNotServed"), ("nonsense", "InvalidSpec")] {
        let observed = pool(json!({"owner": {"version": version}}));
        let plan = plan(&observed);
        assert_eq!((&*reason(&observed).1, plan.effects.len()), (why, 0));
        assert_eq!(plan.next.or_sooner(UNTIL_EXTENSION), plan.next);
        assert_eq!(plan.status.unwrap().data_secret_name.as_deref(), Some("w1"));
        let later = pool(json!({"owner": {"version": version}, "now": "2026-01-01T00:30:00Z"}));
        assert_eq!(decide(&later), Step::Host(HostStep::ExtendToken));
    }
}
