//! The program with the tasks that the manager builds, against real SeaweedFS, MinIO, Squid, etcd, kine, age and
//! openssl. Needs root.

mod bad_files;
mod bad_stores;
mod databases;
mod round_trips;
mod stores;
mod world;
