//! What each step does to a keyring.

use pki::Keyring;

/// The state of a cluster that gets its first key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Start {
    /// The cluster has neither data nor API servers.
    Empty,
    /// The cluster has no API servers yet, but its database may have data.
    WithData,
    /// The cluster may have both.
    Running,
}

/// One write of the key Secret.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Change {
    /// Create it, with this generation.
    Create(Start, i32),
    /// Add a key of this generation for reading.
    Add(i32),
    /// Let that one write.
    Switch,
    /// Record that all Secrets have it.
    Finish,
    /// Take that back, because an older copy of the data is about to serve.
    Reopen,
}

impl Change {
    /// Applies it. `key` is random, and is used if a new one is needed.
    pub fn apply(self, ring: Option<Keyring>, key: [u8; 32]) -> Keyring {
        let mut ring = ring.unwrap_or_else(Keyring::plain);
        match self {
            Self::Create(start, generation) => {
                ring.add(key, generation);
                if start != Start::Running {
                    ring.switch();
                }
                if start == Start::Empty {
                    ring.drop_former();
                    ring.finish();
                }
            }
            Self::Add(generation) => ring.add(key, generation),
            Self::Switch => ring.switch(),
            Self::Finish => ring.finish(),
            Self::Reopen => ring.reopen(),
        }
        ring
    }
}

/// The keyring with which a cluster starts from a Snapshot.
pub fn restored(ring: Option<Keyring>, sealed: Option<&Keyring>, desired: i32, key: [u8; 32]) -> Keyring {
    let ring = ring.or_else(|| sealed.cloned());
    let mut ring = ring.unwrap_or_else(|| Change::Create(Start::WithData, desired).apply(None, key));
    ring.receive(sealed, desired);
    ring
}
