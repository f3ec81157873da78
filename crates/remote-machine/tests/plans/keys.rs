//! How long the Secret with an SSH key is kept.

use reconcile::Effect;
use remote_machine::key::User::{Leaving, LockedOut, Staying};
use remote_machine::key::{Observed, plan};
use serde_json::json;

#[test]
fn r35_a_deleted_key_stays_only_for_a_clean_up_or_in_a_deleted_namespace() {
    let (just_now, earlier) = (Some("2026-01-01T00:00:58Z"), Some("2026-01-01T00:00:00Z"));
    for (deleted, namespace_deleting, users, step) in [
        (None, false, vec![], "Release"),
        (None, false, vec![Staying], "Settled"),
        (just_now, false, vec![Staying], "WaitingForDeletion"),
        (earlier, false, vec![Staying, LockedOut], "Release"),
        (earlier, false, vec![Staying, LockedOut, Leaving], "WaitingForCleanUp"),
        (earlier, true, vec![Staying], "WaitingForCleanUp"),
        (earlier, true, vec![LockedOut], "WaitingForCleanUp"),
        (just_now, true, vec![], "Release"),
    ] {
        let secret = json!({"deletionTimestamp": deleted, "finalizers": ["a/b", "k0smotron.io/key-in-use"]});
        let (now, secret) =
            ("2026-01-01T00:01:00Z".parse().unwrap(), serde_json::from_value(secret).unwrap());
        let observed = Observed { now, secret, users, namespace_deleting };
        let plan = plan(&observed);
        let keeps_others = matches!(&plan.effects[..], [Effect::Patch { patch, .. }] if patch["metadata"]["finalizers"] == json!(["a/b"]));
        assert_eq!((plan.step, keeps_others), (step, step == "Release"), "{observed:?}");
    }
}
