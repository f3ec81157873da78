//! The driver that all controllers share. A controller consists of `observe`, `plan` and `act` ([`Controller`]);
//! [`run`] does everything else.
//!
//! Promises: a write that would change nothing is not sent (H-22). A reconcile begins when the caches show what the
//! last one of the same object has written. A disruptive step is decided a second time on live reads. A failed
//! reconcile is repeated with increasing delays. When the process stops, it finishes the reconciles under way (P-32).
//! A cluster that uses a feature of a newer manager is left alone (P-44).
//!
//! Does not know k0s, and of the kinds of k0smotron only which one stands for a cluster. Of Cluster API it knows only how
//! an object is paused, how one is validated, and how a reference leads to one.

mod admission;
mod cache;
mod carry_out;
mod client;
pub mod clock;
pub mod connection;
mod context;
mod controller;
mod driver;
mod effect;
mod emptied;
mod entry;
mod errors;
mod events;
mod expected;
mod failures;
mod features;
mod fence;
mod field_manager;
mod health;
mod kstatus;
mod last_error;
mod lasting;
mod lease;
mod listen;
mod metrics;
mod objects;
mod optional;
mod output;
mod owned;
mod owners;
mod pairs;
mod pause;
mod progress;
mod queue;
mod redact;
mod references;
mod referred;
mod restored_fields;
mod selector;
mod slot;
mod start_up;
mod status;
mod stored;
mod triggers;
mod unreadable;
mod watching;
mod writer;

pub use admission::{first_admitted, pods_of};
pub use cache::index::Index;
pub use cache::{Cache, Select, nothing};
pub use client::client;
pub use context::{Context, Missing, SHUTDOWN_GRACE, Scope, WATCH_FILTER_LABEL};
pub use controller::{Controller, Primary, Reads, Reconcile};
pub use driver::run;
pub use effect::{Condition, ConditionStatus, Effect, Event, Guard, ObjectId, Plan, PublishWhen, Requeue};
pub use entry::{Change, Entry, Key};
pub use errors::{Unreached, error_chain, for_users};
pub use features::unknown_features;
pub use fence::Fence;
pub use field_manager::FieldManager;
pub use health::{Ready, serve_health};
pub use last_error::last_error;
pub use lease::{Election, LeaseOptions};
pub use listen::listen;
pub use metrics::computed::{Gauge, Series};
pub use metrics::{ActiveReconcile, Metrics};
pub use objects::{Holder, if_absent, is_object_name, part_of, read_secret, read_value};
pub use optional::{OptionalKind, Served, served_versions};
pub use output::{redact, redact_lines};
pub use owned::{Owned, STORED_FORM, stored_differently};
pub use owners::{Tie, take_back};
pub use pairs::Pairs;
pub use pause::PAUSED_ANNOTATION;
pub use redact::redacted;
pub use references::{LARGEST_SECRET, Reference, Referenced, read_referenced};
pub use referred::{Lookup, Referred};
pub use restored_fields::taken_back;
pub use slot::{change_slot, with_slot, without_slot};
pub use start_up::StartUp;
pub use status::{conditions as stored_conditions, merge_patch};
pub use stored::typed;
pub use triggers::{Triggered, Triggers};
pub use watching::{watch_config, watch_one};
