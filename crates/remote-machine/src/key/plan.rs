//! When a Secret is released.

use std::time::Duration;

use jiff::Timestamp;
use kube::api::ObjectMeta;
use reconcile::{Effect, Guard, ObjectId, Plan, Requeue};
use serde_json::json;

use super::HeldSecret;
use crate::names::KEY_IN_USE;

/// `kubectl delete -f` and `helm uninstall` may delete the Secret a moment before the Cluster.
const GRACE: Duration = Duration::from_secs(10);

/// Everything that the decision looks at.
#[derive(Clone, Debug, PartialEq)]
pub struct Observed {
    pub now: Timestamp,
    /// The metadata of the Secret.
    pub secret: ObjectMeta,
    /// The RemoteMachines that need it.
    pub users: Vec<User>,
    /// The Secret's namespace is being deleted. Only read if the Secret is, too.
    pub namespace_deleting: bool,
}

/// A RemoteMachine that needs a Secret.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum User {
    /// No clean-up is due.
    Staying,
    /// The RemoteMachine is being deleted, or its Machine or Cluster is.
    Leaving,
    /// The RemoteMachine's clean-up fails with the present keys.
    LockedOut,
}

/// The rules, in order:
///
/// 1. A Secret that no RemoteMachine needs is released.
/// 2. A deleted one stays if its namespace is being deleted, because it could not be created again.
/// 3. It also stays for a clean-up that is due and can use it.
/// 4. Otherwise it is released after a short wait: the user is replacing or withdrawing the key.
pub fn plan(observed: &Observed) -> Plan<()> {
    let Observed { now, secret, users, namespace_deleting } = observed;
    if users.is_empty() {
        return release(secret, "no RemoteMachine needs the Secret");
    }
    let Some(deleted) = &secret.deletion_timestamp else {
        return Plan::nothing("Settled", "RemoteMachines need the Secret");
    };
    if *namespace_deleting || users.contains(&User::Leaving) {
        return Plan::nothing("WaitingForCleanUp", "the Secret stays until its hosts are clean");
    }
    let left = GRACE.saturating_sub(Duration::try_from(now.duration_since(deleted.0)).unwrap_or_default());
    if left.is_zero() {
        return release(secret, "the Secret was deleted without its RemoteMachines");
    }
    Plan {
        requeue: Requeue::In(left),
        ..Plan::nothing("WaitingForDeletion", "its RemoteMachines may be deleted next")
    }
}

fn release(secret: &ObjectMeta, why: &str) -> Plan<()> {
    let [namespace, name, version] =
        [&secret.namespace, &secret.name, &secret.resource_version].map(|it| it.clone().unwrap_or_default());
    let others: Vec<_> = secret.finalizers.iter().flatten().filter(|one| *one != KEY_IN_USE).collect();
    let effect = Effect::Patch {
        what: ObjectId::of::<HeldSecret>(&namespace, &name),
        guard: Guard::Version(version),
        patch: json!({"metadata": {"finalizers": others, "labels": {KEY_IN_USE: null}}}),
    };
    Plan { effects: vec![effect], disruptive: true, ..Plan::nothing("Release", why) }
}
