//! Fields and annotations that the kinds of several API groups share.

pub mod backup;
pub mod health;
pub mod records;
pub mod restore;
pub mod security;
pub mod shared;
pub mod time_to_live;
