//! The work on a host that has no RemoteMachine any more.

use std::time::Duration;

use api::{PooledRemoteMachine, RemoteMachine};
use kube::ResourceExt as _;
use reconcile::Key;

use super::turns::Queue;
use super::{Action, Pending, input, is_silence};
use crate::failure::{Failure, Reason};
use crate::host::{Access, CleanUp, CleanedUp, Leave, clean_up};
use crate::owner::Owner;
use crate::pool::Pools;
use crate::pool::inventory::borrower;
use crate::ssh::Connection;
use crate::tasks::{State, Work};

/// For about so long a controller that has returned may get requests.
const PAUSE: Duration = Duration::from_secs(15);

pub(in crate::pool) async fn act(
    pools: &Pools,
    key: &Key,
    host: &PooledRemoteMachine,
    action: Action,
) -> anyhow::Result<bool> {
    let Some(pending) = Pending::of(host).filter(|_| action != Action::Forget) else {
        pools.tasks.cancel(key);
        return Ok(true);
    };
    let remote = crate::machine::login_of(host);
    let access = crate::machine::access(&pools.client, &remote).await?.ok_or_else(|| {
        Failure::new(
            Reason::SSHKeyMissing,
            "the SSH key or the host key of spec.machine is missing or invalid",
        )
    });
    let job = job(pending, &remote, borrower(host));
    let queue = pools.turns.of(&host.namespace().unwrap_or_default());
    let work = if action == Action::Await { Work::LogIn } else { Work::CleanUp };
    pools.tasks.start(key, &host.uid().unwrap_or_default(), work, &input(host), None, |_| async move {
        if action == Action::Await {
            return until_it_answers(&access?, &queue).await;
        }
        Ok(match queue.run(Box::pin(clean_up(&access?, &job))).await? {
            CleanedUp::Clean(remarks) => State::Cleaned { remarks },
            CleanedUp::K0sLeft(_) => State::K0sLeft,
            CleanedUp::NotOurs { why, in_use } => State::NotOurs { why, in_use },
        })
    });
    Ok(true)
}

async fn until_it_answers(access: &Access, queue: &Queue) -> Result<State, Failure> {
    loop {
        match queue.run(Box::pin(Connection::open(&access.target, &access.trust, &access.key))).await {
            Err(failure) if is_silence(&failure) => tokio::time::sleep(PAUSE).await,
            opened => {
                opened?.close().await;
                return Ok(State::LoggedIn);
            }
        }
    }
}

/// The cleanup touches only a host that still has the mark of that RemoteMachine, in the pool's own namespace or in the one
/// to which the host was lent.
fn job(pending: Pending, remote: &RemoteMachine, borrower: Option<&str>) -> CleanUp {
    let namespace = borrower.or(remote.metadata.namespace.as_deref()).unwrap_or_default();
    let mut parts = pending.owner.rsplit('/');
    let (uid, name) = (parts.next().unwrap_or_default(), parts.next().unwrap_or_default());
    CleanUp {
        owner: Owner::new(namespace, name, uid, None),
        provisioned: false,
        marked: true,
        begun: true,
        working_dir: pending.working_dir,
        facts: pending.facts,
        commands: remote.spec.clean_up_commands.clone(),
        pooled: true,
        must_remove_k0s: false,
        leave: Leave::Never,
        limit: remote.spec.deadlines().clean_up,
    }
}
