//! Limits for clients. Any pod may connect, so each address gets only a share. Four or five addresses together can
//! still take everything; that keeps the API server from calling, but the process within its memory.

use std::collections::HashMap;
use std::net::IpAddr;
use std::sync::{Arc, Weak};

use tokio::sync::{OwnedSemaphorePermit, Semaphore};

pub const MIB: usize = 1 << 20;
/// Of one address and of all. An API server needs a connection for each request that is under way, and one needs about
/// 100 KiB.
const CONNECTIONS: (usize, usize) = (400, 2000);
/// Bytes of bodies, for one address and for all: three of the largest, and twelve.
const MEMORY: (usize, usize) = (36 * MIB, 144 * MIB);

#[derive(Debug)]
struct Limits {
    connections: Arc<Semaphore>,
    memory: Arc<Semaphore>,
}

impl Limits {
    fn new(connections: usize, memory: usize) -> Arc<Self> {
        Arc::new(Self {
            connections: Arc::new(Semaphore::new(connections)),
            memory: Arc::new(Semaphore::new(memory)),
        })
    }
}

/// The clients of one listener.
pub struct Peers {
    all: Arc<Limits>,
    by_address: HashMap<IpAddr, Weak<Limits>>,
}

/// The client of a connection, which counts until this is dropped.
#[derive(Debug)]
pub struct Peer {
    limits: [Arc<Limits>; 2],
    _connection: Share,
}

/// A part of the limit of an address, and of the limit of all.
pub type Share = [OwnedSemaphorePermit; 2];

impl Peers {
    pub fn new() -> Self {
        Self { all: Limits::new(CONNECTIONS.1, MEMORY.1), by_address: HashMap::new() }
    }

    /// `None` if there are too many connections.
    pub fn admit(&mut self, address: IpAddr) -> Option<Peer> {
        let own = self.by_address.get(&address).and_then(Weak::upgrade).unwrap_or_else(|| {
            let new = Limits::new(CONNECTIONS.0, MEMORY.0);
            self.by_address.retain(|_, limits| limits.strong_count() > 0);
            self.by_address.insert(address, Arc::downgrade(&new));
            new
        });
        let connection = take([&own.connections, &self.all.connections], 1)?;
        Some(Peer { limits: [own, self.all.clone()], _connection: connection })
    }
}

impl Peer {
    /// `None` if too much is in use.
    pub(crate) fn memory(&self, bytes: usize) -> Option<Share> {
        take(self.limits.each_ref().map(|limits| &limits.memory), bytes)
    }
}

fn take(limits: [&Arc<Semaphore>; 2], count: usize) -> Option<Share> {
    let [own, all] = limits.map(|limit| limit.clone().try_acquire_many_owned(count.try_into().ok()?).ok());
    Some([own?, all?])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_that_has_taken_all_it_can_leaves_enough_for_another() {
        let (mut peers, intruder, server) = (Peers::new(), [10, 0, 0, 1].into(), [10, 0, 0, 2].into());
        let connections: Vec<_> = std::iter::from_fn(|| peers.admit(intruder)).collect();
        let memory: Vec<_> = connections.iter().map_while(|peer| peer.memory(MIB)).collect();
        assert_eq!((connections.len(), memory.len()), (400, 36));
        assert!(peers.admit(server).and_then(|peer| peer.memory(12 * MIB)).is_some());
        drop((connections, memory));
        assert!(peers.admit(intruder).and_then(|peer| peer.memory(12 * MIB)).is_some());
    }
}
