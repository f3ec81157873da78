//! The infrastructure provider for hosts that exist already: RemoteMachine, PooledRemoteMachine, PoolGrant and RemoteCluster.
//!
//! Promises: a host is never bootstrapped twice for one machine, and never by two managers at once. The SSH host key is
//! checked before anything is sent. When a RemoteMachine is deleted its host is cleaned; if that fails, a condition
//! tells the cause and how to go on without it. No secret reaches a log, an event or a condition. A host of a pool
//! serves one machine at a time, and returns to the pool only when it is clean. Nothing that another namespace writes
//! changes how the host is reached or whether it is cleaned.
//!
//! Does not know how bootstrap data is made, and reads no Node.

pub mod cluster;
pub mod data;
pub mod facts;
pub mod failure;
mod hop;
pub mod host;
pub mod job;
pub mod key;
pub mod machine;
mod names;
mod own_status;
pub mod owner;
pub mod pool;
pub mod ssh;
mod tasks;
pub mod template;
mod windows;
