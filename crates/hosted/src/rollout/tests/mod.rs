//! Planner tests of this folder.

mod availability;
mod config_repair;
mod etcd_upgrade;
mod image_check;
mod images;
mod pods;
mod quotas;
mod rewritten;
mod rollback;
mod rollouts;
