//! Hosted control planes on a real API server, with the real StatefulSet controller. The pods do not run: a task of the
//! test reports that they are Ready.

mod autopilot;
mod availability;
mod bucket;
mod control_planes;
mod customise;
mod dead_node;
mod defragmentation;
mod etcds;
mod from_go;
mod growth;
mod history;
mod hosting;
mod kept_cas;
mod killed_manager;
mod lifecycle;
mod maintenance;
mod members;
mod names;
mod not_taken_over;
mod pruning;
mod restore;
mod restored;
mod routing;
mod runs;
mod simulated_rules;
mod snapshot;
mod stories;
mod unpacked;
mod unresponsive_etcd;
mod world;
