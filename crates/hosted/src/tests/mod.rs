//! Tests of what follows from an observation.

mod alarms;
mod defaults;
mod events;
mod golden;
mod layers;
mod plans;
pub mod settled;
mod simulation;
mod stored_formats;
pub mod world;
