//! Which Secrets a RemoteMachine needs for its clean-up, and how it holds them.

use std::collections::BTreeSet;

use api::RemoteMachine;
use api::reasons::remote_machine::keys_usable;
use api::remote_machine::{CleanUpPolicy, RemoteMachineSpec};
use kube::ResourceExt as _;
use reconcile::{Controller as _, Effect, ObjectId, part_of};
use serde_json::json;

use super::{HeldSecret, Keys};
use crate::hop::Hop;
use crate::machine::touched_host;
use crate::names::{FINALIZER, KEY_IN_USE};

pub(crate) fn needed_by(remote: &RemoteMachine) -> BTreeSet<String> {
    let spec = &remote.spec;
    let will_clean = remote.finalizers().iter().any(|one| one == FINALIZER)
        && touched_host(remote)
        && spec.effective_clean_up_policy() != CleanUpPolicy::Skip;
    let of_hop = |(_, spec): (Hop, RemoteMachineSpec)| {
        [spec.ssh_key_secret().map(str::to_owned), spec.host_keys_ref.map(|it| it.name)]
    };
    if will_clean { Hop::all(spec).into_iter().flat_map(of_hop).flatten().collect() } else { BTreeSet::new() }
}

/// Whether the RemoteMachine's clean-up fails because of what the Secrets contain.
pub(super) fn is_locked_out(remote: &RemoteMachine) -> bool {
    let mut conditions = remote.status.iter().flat_map(|status| &status.conditions);
    conditions.any(|it| it.type_ == keys_usable::TYPE && it.status == "False")
}

/// An apply, so that RemoteMachines with the same key do not conflict.
pub(crate) fn hold<A>(namespace: &str, name: &str, uid: &str) -> Effect<A> {
    let mut part = part_of(&ObjectId::of::<HeldSecret>(namespace, name), uid, json!({}));
    part.labels_mut().insert(KEY_IN_USE.to_owned(), "true".to_owned());
    part.finalizers_mut().push(KEY_IN_USE.to_owned());
    Effect::ApplyAs(Keys::FIELD_MANAGER, Box::new(part))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn r35_only_the_condition_keys_usable_decides() {
        let condition = |type_: &str, status: &str, message: &str| json!({"type": type_, "status": status, "reason": "R", "message": message, "lastTransitionTime": "2026-01-01T00:00:00Z"});
        for (usable, message, expected) in [
            (Some("False"), "reworded", true),
            (Some("True"), "AuthFailed: x", false),
            (None, "AuthFailed: x", false),
        ] {
            let mut conditions = vec![condition("Deleting", "True", message)];
            conditions.extend(usable.map(|status| condition(keys_usable::TYPE, status, "")));
            let remote = json!({"metadata": {}, "spec": {}, "status": {"conditions": conditions}});
            assert_eq!(
                is_locked_out(&serde_json::from_value(remote).unwrap()),
                expected,
                "{usable:?} {message}"
            );
        }
    }
}
