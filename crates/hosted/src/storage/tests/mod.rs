//! Planner tests of this folder.

mod back_ends;
mod claims;
mod growth;
mod lists;
mod marks;
mod nats_and_external_etcd;
mod retention;
mod self_growth;
mod space;
mod unbound;
mod volumes;
