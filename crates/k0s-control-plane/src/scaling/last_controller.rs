//! The label by which an admission policy refuses the deletions that would end a cluster (I-48). Our hook holds a Machine, but
//! providers take its host out of the load balancer at once, and destroy a host as soon as its infrastructure machine is deleted.

use api::records::KEEPS_CLUSTER;
use kube::ResourceExt as _;
use reconcile::{Effect, Guard, ObjectId};
use serde_json::json;

use crate::action::Action;
use crate::observed::annotations::DISCARD;
use crate::observed::{Observed, OwnMachine, patch};
use crate::restore::stored::Phase;

/// Whether a user has confirmed the loss of this one Machine.
pub fn is_discarded(machine: &OwnMachine) -> bool {
    machine.annotation(DISCARD).is_some_and(|uid| Some(uid) == machine.object.metadata.uid.as_deref())
}

/// Sets or removes the label. A RemoteMachine leaves its host alone while the hook is there, so it needs none, and a
/// confirmed restore has the user delete all Machines.
pub fn effects(observed: &Observed, machine: &OwnMachine) -> Vec<Effect<Action>> {
    let keeps_host = observed.joined().any(|it| it.name() == machine.name())
        && !observed.is_deleting()
        && !machine.is_remote()
        && !is_discarded(machine)
        && observed.restore.record.run_in(Phase::Checked).is_none();
    let staying = observed.joined().filter(|it| !it.object.is_deleting() && !it.is_host_gone());
    let is_only = keeps_host && staying.map(OwnMachine::name).eq([machine.name()]);
    let label = |what: ObjectId, uid: String, is_there: bool, is_desired: bool| {
        let patch = json!({ "metadata": { "labels": { KEEPS_CLUSTER: is_desired.then_some("true") } } });
        (is_there != is_desired).then_some(Effect::Patch { what, guard: Guard::Uid(uid), patch })
    };
    let host = machine.infrastructure.as_ref().zip(machine.infrastructure_kind.clone()).and_then(
        |(host, resource)| {
            let what =
                ObjectId { resource, namespace: machine.object.namespace(), name: host.name().to_owned() };
            label(what, host.uid().to_owned(), host.label(KEEPS_CLUSTER).is_some(), keeps_host)
        },
    );
    let object = &*machine.object;
    let own = label(
        patch::id(object),
        object.uid().unwrap_or_default(),
        object.labels().contains_key(KEEPS_CLUSTER),
        is_only,
    );
    host.into_iter().chain(own).collect()
}
