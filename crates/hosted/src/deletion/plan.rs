//! The writes of a deletion.

mod hosting;

use api::JoinTokenRequest;
use api::reasons::cluster::events as event;
use reconcile::{Effect, Event, ObjectId, Plan};

use super::Deletion;
use crate::action::Action;
use crate::hosting_cluster::facts::Hosting;
use crate::observed::facts::{Object, StatefulSetFact};
use crate::observed::{Observed, Request};
use crate::plan::{ClusterPlan, reject, until};
use crate::preflight::disrupt;
use crate::preflight::permits::{self, Disruption};
use crate::storage::replacement;
use crate::storage::retention::{self, Keep};
use crate::{certificates, deletion, encryption, hosting_cluster, resources, snapshot_gate, status};

/// A deletion first waits for its hosting cluster, and then for the Snapshot that `spec.backup.before` asks for (H-122).
pub(crate) fn plan(observed: &Observed) -> ClusterPlan {
    hosting::leave_or_wait(observed)
        .or_else(|| snapshot_gate::plan::deletion(observed))
        .unwrap_or_else(|| delete(observed, &deletion::deletion(observed)))
}

pub(crate) fn delete(observed: &Observed, deletion: &Deletion) -> ClusterPlan {
    // A deletion needs no valid spec, so it has no situation, and is permitted whatever blockers may apply.
    let Ok(permit) = permits::request(Disruption::DiscardData, |_| true) else {
        return reject(observed, &[]);
    };
    let set = |set: &Option<Object<StatefulSetFact>>| -> Vec<Effect<Action>> {
        let Some(set) = set else { return Vec::new() };
        // Only the StatefulSet shows that these PVCs are ours, so they are labelled before it goes. Otherwise the last
        // step would not find them.
        let labels =
            retention::unlabelled(observed, set).into_iter().map(|it| resources::plan::label(observed, it));
        labels.chain(disrupt::delete_set(permit, observed, set).filter(|_| !set.deleting)).collect()
    };
    let (mut message, last) = match deletion {
        Deletion::Keep(keep) => {
            ("marking the PVCs to be retained".to_owned(), retention::effects(observed, keep))
        }
        Deletion::ControlPlane | Deletion::AwaitPods(_) => {
            ("deleting the control plane".to_owned(), set(&observed.control_plane))
        }
        Deletion::Etcd => ("deleting etcd".to_owned(), set(&observed.etcd)),
        Deletion::RemoveFinalizer => {
            let claims = retention::without_owner(observed)
                .filter_map(|claim| disrupt::delete_claim(permit, observed, claim));
            let pods = replacement::pods_without_set(observed)
                .filter_map(|pod| disrupt::delete_pod(permit, observed, pod));
            let effects = pods
                .chain(claims)
                .chain(encryption::plan::removal(observed))
                .chain(hosting_cluster::plan::remove_root_owner(observed))
                .chain([Effect::RemoveFinalizer])
                .collect();
            ("removing the finalizer; garbage collection deletes the rest".to_owned(), effects)
        }
        Deletion::Orphan => (
            "removing the finalizer; all generated objects are retained".to_owned(),
            vec![Effect::RemoveFinalizer],
        ),
        Deletion::Done => (
            format!(
                "waiting for other controllers to remove their finalizers: {}",
                observed.other_finalizers.join(", ")
            ),
            Vec::new(),
        ),
    };
    if observed.hosting != Hosting::Here && observed.has_finalizer && *deletion != Deletion::Orphan {
        let remedy = format!(
            "; if the hosting cluster refuses the deletion, leave the objects there by setting the \
             annotation {}: \"true\"",
            hosting::ABANDON
        );
        message.push_str(&remedy);
    }
    let mut plan = Plan::nothing("Delete", message.clone());
    // PVCs are deleted too, now or by garbage collection, so which of them stay is decided again on live reads.
    plan.disruptive = last.iter().any(|effect| matches!(effect, Effect::Delete { .. }))
        // The cache may not know yet that pods have lost their StatefulSet.
        || (*deletion == Deletion::RemoveFinalizer && replacement::records(observed).next().is_some());
    // Join token requests go first, but are not waited for, because their tokens end with the workload cluster.
    let requests = if observed.orphans() { &[][..] } else { &observed.requests };
    let is_first_or_last = matches!(deletion, Deletion::ControlPlane | Deletion::RemoveFinalizer);
    // The CAs' own Secrets go with the cluster, so kept PVCs need their copy before the finalizer is removed (H-9).
    let cas = certificates::plan::keep_cas(observed).filter(|_| is_first_or_last);
    plan.effects = requests.iter().map(remove_request).chain(cas).chain(last).collect();
    (plan.status, plan.conditions) = status::of_deleted(observed, &message);
    if let Deletion::Keep(Keep::Wait(at)) | Deletion::AwaitPods(at) = deletion {
        plan.requeue = until(observed, *at);
    }
    if *deletion == Deletion::RemoveFinalizer {
        plan.events.extend(
            encryption::plan::kept(observed).into_iter().chain(certificates::plan::cas_kept(observed)),
        );
        plan.events.extend(snapshot_gate::plan::missed(observed));
        let kept: Vec<_> = retention::kept(observed).map(|claim| claim.name.as_str()).collect();
        if !kept.is_empty() {
            let message = format!("these PVCs stay: {}", kept.join(", "));
            plan.events.push(Event::normal(event::VOLUMES_KEPT, message));
        }
        if let Some(external) = observed.storage().external_etcd() {
            let prefix = external.prefix_of(&observed.metadata.namespace, &observed.metadata.name);
            let message = format!("the keys below /{}/ stay in the external etcd", prefix.trim_matches('/'));
            plan.events.push(Event::normal(event::DATA_KEPT, message));
        }
    }
    plan
}

pub(crate) fn remove_request(request: &Request) -> Effect<Action> {
    let what = ObjectId::of::<JoinTokenRequest>(&request.namespace, &request.name);
    Effect::Delete { what, uid: request.uid.clone() }
}
