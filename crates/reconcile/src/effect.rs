//! What a reconcile wants to change: plain data, which tests can compare and the driver carries out.

use std::convert::Infallible;
use std::fmt::Debug;
use std::time::Duration;

use cluster_api::Reason;
use kube::api::{ApiResource, DynamicObject};
use serde_json::Value;

use crate::field_manager::FieldManager;

/// One write to the management cluster, or an action that only the controller can carry out.
#[derive(Clone, Debug, PartialEq)]
pub enum Effect<Action = Infallible> {
    /// Server-side apply with the field manager of the controller. It is not sent if it would change nothing.
    /// An object with a `metadata.uid` is not created if it does not exist.
    Apply(Box<DynamicObject>),
    /// Like `Apply`, with another field manager, for fields that are added and removed independently of the others,
    /// such as labels that a user wants on generated objects.
    ApplyAs(FieldManager, Box<DynamicObject>),
    /// Server-side apply of the subresource `status` of an object that another controller owns.
    ApplyStatus(Box<DynamicObject>),
    /// Creates an object with a fixed name. If there is one already, that is no failure: the next reconcile observes
    /// it.
    Create(Box<DynamicObject>),
    /// Deletes an object. If it is gone already, that is no failure.
    Delete {
        what: ObjectId,
        /// The uid that was observed. Another object with the same name is left alone.
        uid: String,
    },
    /// Deletes an object, unless somebody has changed it since it was read. Then the reconcile is repeated.
    DeleteUnchanged {
        what: ObjectId,
        /// The uid that was observed.
        uid: String,
        /// The `resourceVersion` that was observed.
        version: String,
    },
    /// Like `DeleteUnchanged`, but the objects that it owns stay. It exists until garbage collection has made them
    /// independent.
    Orphan {
        what: ObjectId,
        /// The uid that was observed.
        uid: String,
        /// The `resourceVersion` that was observed.
        version: String,
    },
    /// Merge patch, for what a server-side apply cannot do: to remove fields of other field managers, or to change an
    /// object only if nobody else has changed it. If the object is gone already, that is no failure.
    Patch {
        what: ObjectId,
        /// What must still be true of it.
        guard: Guard,
        patch: Value,
    },
    /// Like `Patch`, for the subresource `status`.
    PatchStatus {
        what: ObjectId,
        /// The `resourceVersion` that it must still have. The API server ignores a uid in a patch of the status of a
        /// custom resource.
        version: String,
        patch: Value,
    },
    /// Adds the finalizer of the controller to the object of this reconcile.
    AddFinalizer,
    /// Removes the finalizer of the controller from the object of this reconcile.
    RemoveFinalizer,
    /// What only this controller can do; see [`crate::Controller::act`].
    Act(Action),
}

impl<Action> Effect<Action> {
    /// Server-side apply of `object`.
    pub fn apply(object: DynamicObject) -> Self {
        Self::Apply(Box::new(object))
    }

    /// Creates `object`, which has a fixed name.
    pub fn create(object: DynamicObject) -> Self {
        Self::Create(Box::new(object))
    }
}

/// What must be true of an object, otherwise a patch does not change it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Guard {
    /// The object has this uid. Another object with the same name is left alone.
    Uid(String),
    /// The object has this `resourceVersion`. If somebody has changed it since it was read, that is no failure, but the
    /// reconcile is repeated.
    Version(String),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ObjectId {
    /// The object's kind, with the plural that the API paths use.
    pub resource: ApiResource,
    /// The object's namespace; `None` for a cluster-scoped object.
    pub namespace: Option<String>,
    pub name: String,
}

impl ObjectId {
    /// An object whose type is known at compile time.
    pub fn of<K>(namespace: &str, name: &str) -> Self
    where
        K: kube::Resource<DynamicType = ()>,
    {
        Self {
            resource: ApiResource::erase::<K>(&()),
            namespace: Some(namespace.to_owned()),
            name: name.to_owned(),
        }
    }
}

/// When to reconcile again. A change of something that is watched triggers a reconcile in any case.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Requeue {
    /// When something that is watched changes.
    #[default]
    OnChange,
    /// After this time, or when something that is watched changes.
    In(Duration),
}

impl Requeue {
    /// The earlier of the two.
    #[must_use]
    pub fn or_sooner(self, other: Self) -> Self {
        match (self, other) {
            (Self::In(a), Self::In(b)) => Self::In(a.min(b)),
            (Self::In(a), Self::OnChange) | (Self::OnChange, Self::In(a)) => Self::In(a),
            (Self::OnChange, Self::OnChange) => Self::OnChange,
        }
    }
}

/// The status of a condition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ConditionStatus {
    True,
    False,
    Unknown,
}

impl ConditionStatus {
    /// The text the API uses.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::True => "True",
            Self::False => "False",
            Self::Unknown => "Unknown",
        }
    }
}

impl From<bool> for ConditionStatus {
    fn from(yes: bool) -> Self {
        if yes { Self::True } else { Self::False }
    }
}

/// A condition without times, which the driver adds.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Condition {
    /// `Available`, `Ready` ...
    pub type_: &'static str,
    pub status: ConditionStatus,
    /// One CamelCase word, never empty.
    pub reason: String,
    /// The cause and the remedy for people. It may be empty if all is well.
    pub message: String,
}

impl Condition {
    pub fn new(
        type_: &'static str,
        status: impl Into<ConditionStatus>,
        reason: Reason,
        message: impl Into<String>,
    ) -> Self {
        Self::copied(type_, status, reason.name, message)
    }

    /// A condition with the reason of another one. That reason must not be empty.
    pub fn copied(
        type_: &'static str,
        status: impl Into<ConditionStatus>,
        reason: impl Into<String>,
        message: impl Into<String>,
    ) -> Self {
        let message = cluster_api::shortened(&message.into(), LONGEST_MESSAGE);
        Self { type_, status: status.into(), reason: reason.into(), message }
    }
}

/// The API server refuses a whole status if one message is longer, and messages quote what others have written.
const LONGEST_MESSAGE: usize = 32_768;

/// When an event is published.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PublishWhen {
    /// An effect of this reconcile changed something.
    Changed,
    /// The status or reason of this condition differs from the one in the live object.
    ConditionChanged(&'static str),
    /// The message of this condition differs from the one in the live object, for what is reported again from time to
    /// time.
    MessageChanged(&'static str),
    /// The former plan did not have this event. That is for controllers without conditions, because it is published again
    /// after each start of the manager.
    New,
    /// Every plan has had an event with this reason for a minute. That is for states which healthy clusters pass through,
    /// too. It is published again after each start of the manager.
    Lasted,
}

/// One event for `kubectl describe`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Event {
    /// Whether the event's type is Warning; otherwise it is Normal.
    pub warning: bool,
    /// One CamelCase word.
    pub reason: String,
    /// What has happened.
    pub message: String,
    /// When to publish it.
    pub publish: PublishWhen,
}

impl Event {
    /// A Normal event, published when the reconcile changed something.
    pub fn normal(reason: Reason, message: impl Into<String>) -> Self {
        let reason = reason.name.to_owned();
        Self { warning: false, reason, message: message.into(), publish: PublishWhen::Changed }
    }

    /// A Warning event, published when the reconcile changed something.
    pub fn warning(reason: Reason, message: impl Into<String>) -> Self {
        Self { warning: true, ..Self::normal(reason, message) }
    }

    /// An event that repeats a condition, published when that condition changes.
    pub fn of(condition: &Condition, warning: bool) -> Self {
        Self {
            warning,
            reason: condition.reason.clone(),
            message: condition.message.clone(),
            publish: PublishWhen::ConditionChanged(condition.type_),
        }
    }

    /// A Warning event that repeats a condition, published once its reason has lasted for a minute.
    pub fn if_lasting(condition: &Condition) -> Self {
        Self { publish: PublishWhen::Lasted, ..Self::of(condition, true) }
    }
}

/// All that follows from one observation.
#[derive(Clone, Debug, PartialEq)]
pub struct Plan<Status, Action = Infallible> {
    /// Carried out in this order until one fails. So a failure or a crash leaves the first of them done, and the next
    /// reconcile observes that and does the others.
    pub effects: Vec<Effect<Action>>,
    /// Effects on which nothing depends. They are carried out after `effects`, each of them even if others have failed,
    /// but none if the finalizer could not be added.
    pub independent: Vec<Effect<Action>>,
    /// The whole status without `conditions`; `None` leaves the status as it is.
    pub status: Option<Status>,
    /// All conditions, in the order in which they are shown. The driver adds `Paused`, unless the list is empty.
    pub conditions: Vec<Condition>,
    /// When to reconcile again.
    pub requeue: Requeue,
    /// The name of the step that was decided, one CamelCase word. It is the value of a metric label, so there must not
    /// be many of them. `Settled` means that there is nothing to wait for.
    pub step: &'static str,
    /// The step in one sentence, for the log.
    pub message: String,
    /// Events that may be published after this reconcile.
    pub events: Vec<Event>,
    /// An effect deletes or restarts something that is in use, such as a pod, a member of etcd or a machine. The driver
    /// then observes and plans again with live reads, and goes on only if the effects are still the same.
    pub disruptive: bool,
}

impl<Status, Action> Plan<Status, Action> {
    /// A plan without effects. The next reconcile comes when something that is watched changes.
    pub fn nothing(step: &'static str, message: impl Into<String>) -> Self {
        Self {
            effects: Vec::new(),
            independent: Vec::new(),
            status: None,
            conditions: Vec::new(),
            requeue: Requeue::OnChange,
            step,
            message: message.into(),
            events: Vec::new(),
            disruptive: false,
        }
    }

    /// All effects, in the order in which they are carried out.
    pub fn all_effects(&self) -> impl Iterator<Item = &Effect<Action>> {
        self.effects.iter().chain(&self.independent)
    }
}
