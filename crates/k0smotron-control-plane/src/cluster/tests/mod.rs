//! Tests of what follows from an observation.

mod accepted;
mod addresses;
mod availability;
mod certificates;
mod claims;
mod configuration;
mod customise;
mod defragmentation;
mod events;
mod former;
mod golden;
mod growth;
mod hosting;
mod images;
mod members;
mod model;
mod not_taken_over;
mod plans;
mod pruning;
mod retention;
mod rollouts;
mod routing;
mod settled;
mod storage;
mod volumes;
mod world;
