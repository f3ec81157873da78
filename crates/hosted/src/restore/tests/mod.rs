//! Restores, moves and new CAs (H-90 to H-94).

mod cases;
mod copies;
mod deleted_volumes;
mod hosting;
mod key_cases;
mod key_world;
mod manager;
mod moves;
mod new_cas;
mod world;
