//! Events about what a reconcile has done, about conditions that have changed, and about failures. Each is published
//! once (H-43).

use cluster_api::reason;
use k8s_openapi::api::core::v1::ObjectReference;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use kube::Resource;
use kube::runtime::events::{Event as KubeEvent, EventType};
use serde_json::Value;

use crate::client::is_connection_lost;
use crate::controller::Controller;
use crate::driver::Driver;
use crate::effect::{Event, Plan, PublishWhen};
use crate::entry::{Entry, Key};
use crate::errors::{Unreached, for_users};
use crate::{clock, status};

/// The object that an event is about.
pub(crate) fn reference<K: Resource<DynamicType = ()>>(meta: &ObjectMeta) -> ObjectReference {
    ObjectReference {
        api_version: Some(K::api_version(&()).into_owned()),
        kind: Some(K::kind(&()).into_owned()),
        name: meta.name.clone(),
        namespace: meta.namespace.clone(),
        uid: meta.uid.clone(),
        ..ObjectReference::default()
    }
}

/// Whether the last of so many failures in a row may still end by itself.
fn is_passing(error: &anyhow::Error, failures: u32) -> bool {
    /// The pauses between that many attempts add up to a minute at most.
    const LASTING: u32 = 7;
    failures < LASTING
        && (is_connection_lost(error) || error.chain().any(<dyn std::error::Error>::is::<Unreached>))
}

impl<C: Controller> Driver<C> {
    /// Publishes the events about what a plan has changed.
    pub(crate) async fn publish_changes(&self, object: &ObjectReference, plan: &Plan<C::Status, C::Action>) {
        for event in plan.events.iter().filter(|event| matches!(event.publish, PublishWhen::Changed)) {
            self.send(object, plan.step, event).await;
        }
    }

    /// Publishes the events that wait for nothing but being new, or having lasted.
    pub(crate) async fn publish_new(
        &self,
        key: &Key,
        object: &ObjectReference,
        plan: &Plan<C::Status, C::Action>,
    ) {
        let events = || plan.events.iter().filter(|event| event.publish == PublishWhen::New);
        let former = self
            .remember(key, |memory| std::mem::replace(&mut memory.published, events().cloned().collect()));
        let lasted = self.remember(key, |memory| memory.lasting.due(&plan.events, clock::instant()));
        for event in events().filter(|event| !former.contains(event)).chain(lasted) {
            self.send(object, plan.step, event).await;
        }
    }

    /// Publishes the events about conditions that differ from `live`, and are about to be written.
    pub(crate) async fn publish_conditions(
        &self,
        object: &ObjectReference,
        plan: &Plan<C::Status, C::Action>,
        live: &Value,
    ) {
        let now = |type_| plan.conditions.iter().find(|condition| condition.type_ == type_);
        for event in &plan.events {
            let publish = match event.publish {
                PublishWhen::Changed | PublishWhen::New | PublishWhen::Lasted => false,
                PublishWhen::ConditionChanged(type_) => {
                    now(type_).is_some_and(|now| status::condition_changed(now, live))
                }
                PublishWhen::MessageChanged(type_) => {
                    now(type_).is_some_and(|now| status::message_changed(now, live))
                }
            };
            if publish {
                self.send(object, plan.step, event).await;
            }
        }
    }

    /// Reports that generated objects were restored, which somebody else had edited or deleted (H-8).
    pub(crate) async fn publish_restored(&self, entry: &Entry<C::Kind>, restored: Vec<String>) {
        if restored.is_empty() {
            return;
        }
        let message =
            format!("restored after an edit or a deletion by somebody else: {}", restored.join(", "));
        let event = Event::normal(reason::RESTORED, message);
        self.send(&reference::<C::Kind>(&entry.meta()), "Restore", &event).await;
    }

    /// Reports a failure, unless the last event was about the same one.
    pub(crate) async fn publish_failure(&self, key: &Key, object: &ObjectReference, error: &anyhow::Error) {
        if is_passing(error, self.remember(key, |memory| memory.failures)) {
            return;
        }
        let message = for_users(error);
        let last = self.remember(key, |memory| memory.reported_failure.replace(message.clone()));
        if last.as_ref() != Some(&message) {
            self.send(object, "Reconcile", &Event::warning(reason::RECONCILE_FAILED, message)).await;
        }
    }

    pub(crate) async fn send(&self, object: &ObjectReference, action: &str, event: &Event) {
        /// The API server accepts no longer messages.
        const MOST_BYTES: usize = 1024;
        let note = cluster_api::shortened(&event.message, MOST_BYTES);
        let recorder = self.context.recorder(&note);
        let event = KubeEvent {
            type_: if event.warning { EventType::Warning } else { EventType::Normal },
            reason: event.reason.clone(),
            note: Some(note),
            action: action.to_owned(),
            secondary: None,
        };
        if let Err(error) = recorder.publish(&event, object).await {
            tracing::warn!(reason = event.reason, %error, "cannot publish an event");
        }
    }
}

#[test]
fn h_43_a_peer_that_does_not_answer_is_reported_only_after_several_attempts() {
    let unreached =
        anyhow::Error::new(Unreached("no answer within 2 s".into())).context("cannot label a node");
    assert!(is_passing(&unreached, 1) && !is_passing(&unreached, 7));
    assert!(!is_passing(&anyhow::anyhow!("refused"), 1));
}
