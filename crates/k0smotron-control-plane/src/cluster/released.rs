//! The public paths of the modules in the layers. No layer imports from here.

pub use super::model::{facts, labels, names, quantity, record, wanted};
pub use super::objects::{customise, inputs, template};
pub use super::rules::spec::{accepted, validation};
pub use super::rules::storage::{growth, replacement, volumes};
pub use super::rules::{address::exposure, certificates, etcd::membership, pods::rollout};
pub use super::status::events;

/// The defragmentation of etcd.
pub mod defragment {
    pub use crate::cluster::rules::etcd::defragment::*;
    use crate::cluster::{membership::MemberStep, situation::Situation};

    /// The [`step`] in this situation.
    pub fn next(situation: &Situation<'_>, members: &MemberStep) -> Option<Defragment> {
        step(situation.seen, situation.membership.as_ref(), members)
    }
}

/// Control planes whose pods run in another cluster.
pub mod hosting {
    pub use crate::cluster::model::hosting::*;
    pub use crate::cluster::rules::adoption::{handover, root_owner::*};
}

/// Clusters behind an Ingress or a Gateway.
pub mod routing {
    pub use crate::cluster::model::{attempt::Attempt, routes::*};
    pub use crate::cluster::{rules::address::routing::*, situation::former_routes as former};
}
