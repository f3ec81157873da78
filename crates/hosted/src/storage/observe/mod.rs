//! The reads about volumes and databases.

mod database;
mod expansion;
mod replaced;
mod sqlite;
