//! Passes an API server from one test to the next, because its start and its CRDs cost more than most tests do.

use std::collections::BTreeSet;
use std::io::Write as _;
use std::ops::{Deref, DerefMut};
use std::process::{Command, Stdio};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::time::Duration;

use anyhow::{Context, Result, ensure};

use super::ControlPlaneOnly;
use crate::tools::{self, Tool};

/// The time for the last requests of the former test.
const PAUSE: Duration = Duration::from_millis(300);
/// etcd accepts no more operations in one transaction.
const OPERATIONS: usize = 128;
/// The API server registers and removes these by itself, some time after their CRDs.
const API_SERVICES: &str = "/registry/apiregistration.k8s.io/";

/// Servers that no test uses. They are stopped when the last [`Reusable`] is dropped.
type Idle = Mutex<Vec<Prepared>>;

#[derive(Debug)]
struct Prepared {
    server: ControlPlaneOnly,
    /// `None` if no other test may use it.
    purpose: Option<&'static str>,
    /// The keys in etcd before the first test.
    keys: BTreeSet<String>,
}

/// A control plane that belongs to one test at a time.
#[derive(Debug)]
pub struct Reusable {
    prepared: Option<Prepared>,
    idle: Arc<Idle>,
}

impl Reusable {
    /// Takes the server of an earlier test with the same purpose, without the objects and the audit log of that test. If
    /// there is none, `start` provides one. The test must not change or delete what `start` has created.
    pub async fn take(
        purpose: &'static str,
        start: impl Future<Output = Result<ControlPlaneOnly>>,
    ) -> Result<Self> {
        let idle = idle();
        let found = lock(&idle).extract_if(.., |one| one.purpose == Some(purpose)).next();
        let prepared = if let Some(mut used) = found {
            tokio::time::sleep(PAUSE).await;
            used.reset()?;
            used
        } else {
            let server = start.await?;
            Prepared { keys: keys(&server)?, server, purpose: Some(purpose) }
        };
        Ok(Self { prepared: Some(prepared), idle })
    }

    /// A server that is stopped after this test.
    pub fn never(server: ControlPlaneOnly) -> Self {
        Self { prepared: Some(Prepared { server, purpose: None, keys: BTreeSet::new() }), idle: idle() }
    }
}

impl Prepared {
    /// Deletes in etcd itself, where neither finalizers nor a missing controller manager are in the way.
    fn reset(&mut self) -> Result<()> {
        let all = keys(&self.server)?;
        let new: Vec<_> = all.difference(&self.keys).filter(|key| !key.starts_with(API_SERVICES)).collect();
        for some in new.chunks(OPERATIONS) {
            let deletions: Vec<_> = some.iter().map(|key| format!("del {key:?}")).collect();
            etcdctl(&self.server, &["txn"], &format!("\n{}\n\n\n", deletions.join("\n")))?;
        }
        self.server.audit_start = self.server.audit_position()?;
        Ok(())
    }
}

fn idle() -> Arc<Idle> {
    static IDLE: Mutex<Weak<Idle>> = Mutex::new(Weak::new());
    let mut known = lock(&IDLE);
    let idle = known.upgrade().unwrap_or_default();
    *known = Arc::downgrade(&idle);
    idle
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

fn keys(server: &ControlPlaneOnly) -> Result<BTreeSet<String>> {
    let listed = etcdctl(server, &["get", "--prefix", "--keys-only", "/registry/"], "")?;
    Ok(listed.lines().filter(|line| !line.is_empty()).map(ToOwned::to_owned).collect())
}

fn etcdctl(server: &ControlPlaneOnly, args: &[&str], input: &str) -> Result<String> {
    let mut child = Command::new(tools::path(Tool::Etcdctl)?)
        .arg(format!("--endpoints=127.0.0.1:{}", server.etcd_port.number()))
        .args(["--dial-timeout=1m", "--command-timeout=1m"])
        .args(args)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()?;
    child.stdin.take().context("etcdctl has no input")?.write_all(input.as_bytes())?;
    let out = child.wait_with_output()?;
    ensure!(out.status.success(), "etcdctl {args:?}: {}", String::from_utf8_lossy(&out.stderr));
    Ok(String::from_utf8(out.stdout)?)
}

impl Deref for Reusable {
    type Target = ControlPlaneOnly;

    fn deref(&self) -> &ControlPlaneOnly {
        let Some(prepared) = &self.prepared else { unreachable!("it is taken only by drop") };
        &prepared.server
    }
}

impl DerefMut for Reusable {
    fn deref_mut(&mut self) -> &mut ControlPlaneOnly {
        let Some(prepared) = &mut self.prepared else { unreachable!("it is taken only by drop") };
        &mut prepared.server
    }
}

impl Drop for Reusable {
    fn drop(&mut self) {
        let is_of_use = |it: &Prepared| it.purpose.is_some() && it.server.apiserver.is_alive();
        if let Some(prepared) = self.prepared.take().filter(is_of_use) {
            lock(&self.idle).push(prepared);
        }
    }
}
