//! The first layer: plain data, and the names under which it is stored.

mod action;
pub mod adoption;
pub mod annotations;
mod facts;
pub mod joins;
pub mod kept;
pub mod keyring;
mod machine;
mod observed;
pub mod patch;
pub mod recovery;
mod refusal;
pub mod tunnel;

pub use action::Action;
pub use facts::{Content, Desired, HealthCheck, InitLock, LostQuorum, Original, Part, Template};
pub use machine::{OwnMachine, WORKER_ENABLED};
pub use observed::{Observed, machines_of_go};

pub const GROUP: &str = "controlplane.cluster.x-k8s.io";
pub const KIND: &str = "K0sControlPlane";
pub const FINALIZER: &str = "k0s.controlplane.cluster.x-k8s.io";
