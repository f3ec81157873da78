//! A directory for one test: its files, the process IDs of its programs, its ports. It is locked by the test, so an
//! unlocked one was left by an interrupted run.

use std::fs::{self, File, TryLockError};
use std::net::TcpListener;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use anyhow::{Context, Result, bail};

use crate::process::Process;

/// Ports for programs. They are below those that the kernel uses for outgoing connections (from 32768) and below node
/// ports (from 30000). So a free port stays free until the program listens on it.
const PORTS: std::ops::Range<u16> = 20_000..29_000;

/// The number of directories that this process has created.
static COUNT: AtomicU32 = AtomicU32::new(0);

/// A directory that is removed when this value is dropped, after its processes were stopped.
#[derive(Debug)]
pub struct RunDir {
    path: PathBuf,
    _lock: File,
}

impl RunDir {
    /// Creates a directory, after removing what interrupted runs have left.
    pub fn new(kind: &str) -> Result<Self> {
        let base = base()?;
        let guard = File::create(base.join("lock"))?;
        guard.lock()?;
        remove_unlocked(&base);
        let path =
            base.join(format!("{kind}-{}-{}", std::process::id(), COUNT.fetch_add(1, Ordering::Relaxed)));
        fs::create_dir_all(&path).with_context(|| path.display().to_string())?;
        let lock = File::create(path.join("owner"))?;
        lock.lock()?;
        Ok(Self { path, _lock: lock })
    }

    pub fn path(&self) -> &Path {
        &self.path
    }
}

impl Drop for RunDir {
    fn drop(&mut self) {
        remove(&self.path);
    }
}

fn base() -> Result<PathBuf> {
    // One for each user, because other users cannot write to it.
    let path = std::env::temp_dir().join(format!("k0smotron-testbed-{}", nix::unistd::getuid()));
    fs::create_dir_all(path.join("ports")).with_context(|| path.display().to_string())?;
    Ok(path)
}

/// Removes the directories that interrupted runs have left.
fn remove_unlocked(base: &Path) {
    let Ok(entries) = fs::read_dir(base) else { return };
    for path in entries.flatten().map(|entry| entry.path()) {
        let Ok(owner) = File::open(path.join("owner")) else { continue };
        if owner.try_lock().is_ok() {
            remove(&path);
        }
    }
}

fn remove(path: &Path) {
    for mut process in Process::found_in(path) {
        process.stop(Duration::ZERO);
    }
    let _ = fs::remove_dir_all(path);
}

/// A TCP port of this computer that is reserved within the test bed while this value exists.
#[derive(Debug)]
pub struct Port {
    number: u16,
    _lock: File,
}

impl Port {
    /// Reserves a port on which nothing listens.
    pub fn reserve() -> Result<Self> {
        let ports = base()?.join("ports");
        // Each process begins its search at another port, so that they rarely try the same one.
        let span = u32::from(PORTS.end - PORTS.start);
        let first = std::process::id().wrapping_mul(61) % span;
        for offset in 0..span {
            let number = PORTS.start + u16::try_from((first + offset) % span)?;
            let lock = File::create(ports.join(number.to_string()))?;
            match lock.try_lock() {
                Ok(()) => {}
                Err(TryLockError::WouldBlock) => continue,
                Err(TryLockError::Error(error)) => return Err(error).context("lock a port"),
            }
            if TcpListener::bind(("127.0.0.1", number)).is_ok() {
                return Ok(Self { number, _lock: lock });
            }
        }
        bail!("no free port in {PORTS:?}")
    }

    pub fn number(&self) -> u16 {
        self.number
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::process::{Lifetime, Program};

    #[test]
    fn directories_of_ended_tests_are_removed_and_those_of_running_ones_are_not() -> Result<()> {
        let running = RunDir::new("running")?;
        let ended = base()?.join(format!("ended-{}", std::process::id()));
        fs::create_dir_all(&ended)?;
        let mut child =
            Program::new("child", Path::new("sleep"), Lifetime::Independent).args(["600"]).start(&ended)?;
        // The file is not locked, as if its owner had been killed while its program was running. It comes last, because
        // from now on a test in any other process may remove the directory.
        File::create(ended.join("owner"))?;

        let next = RunDir::new("next")?;
        assert!(!ended.exists());
        child.stop(Duration::ZERO);
        assert!(!child.is_alive());
        assert!(running.path().exists() && next.path().exists());
        Ok(())
    }

    #[test]
    fn no_port_is_reserved_twice() -> Result<()> {
        let ports: Vec<Port> = (0..20).map(|_| Port::reserve()).collect::<Result<_>>()?;
        let numbers: std::collections::BTreeSet<u16> = ports.iter().map(Port::number).collect();
        assert_eq!(numbers.len(), ports.len());
        Ok(())
    }
}
