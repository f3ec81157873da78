//! Connections through a jump host. It only forwards TCP, so it sees neither keys nor bootstrap data.
//!
//! sshd drops connections while ten have not logged in, and may lock out an address from which many never do. So hosts
//! share the login and the question for the host key, and other handshakes take turns.

use std::sync::Arc;

use futures::FutureExt as _;
use reconcile::without_slot;
use russh::client::Handle;
use russh::{ChannelOpenFailure, Disconnect};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use super::algorithms::HOST_KEYS;
use super::connection::Target;
use super::handshake::{Guard, Peer, Socket, dial, exchange_keys, log_in, with_accepted_key, within};
use super::host_key::Trust;
use super::shared::{Recent, Shared};
use super::user_key::UserKey;
use crate::failure::{Failure, Reason};
use crate::hop::Hop;

/// This leaves room below the default of `MaxStartups` for people, and for connections that are just closing.
const HANDSHAKES: usize = 4;

static TURNS: Shared<(String, u16), Semaphore> = Shared::new();
static FINGERPRINTS: Recent<Target, String> = Shared::new();
static LOGINS: Recent<Jump, Login> = Shared::new();

/// A login on a jump host.
pub(super) type Login = Arc<Handle<Guard>>;

/// A jump host. Only equal values share a login.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Jump {
    /// Address, port and user. It is reached directly.
    pub target: Target,
    /// Which of its host keys are accepted.
    pub trust: Trust,
    /// The private key of the user.
    pub key: UserKey,
}

/// The fingerprint of the host key that a jump host prefers. Nobody logs in.
pub async fn fingerprint_of_jump_host(target: &Target) -> Result<String, Failure> {
    let jump = Peer(Hop::Jump, target);
    let ask = async {
        let _turn = turn(target).await;
        let (handle, fingerprint) = exchange_keys(dial(jump).await?, jump, &Trust::Any, &HOST_KEYS).await?;
        // An error does not matter: the server notices the end of the connection either way.
        let _ = handle.disconnect(Disconnect::ByApplication, "", "en").await;
        Ok(fingerprint)
    };
    without_slot(FINGERPRINTS.once(target, ask.boxed())).await
}

async fn turn(jump: &Target) -> Option<OwnedSemaphorePermit> {
    let turns = TURNS.get(&(jump.address.to_ascii_lowercase(), jump.port), || Semaphore::new(HANDSHAKES));
    // The semaphore is never closed, so there is no error.
    turns.acquire_owned().await.ok()
}

impl Jump {
    /// Has the jump host connect to this host.
    pub(super) async fn forward(&self, host: Peer<'_>) -> Result<Socket, Failure> {
        LOGINS.forget(|_, login| matches!(login.get(), Some(Ok(login)) if login.is_closed()));
        let login = LOGINS.once(self, self.log_in().boxed()).await?;
        let opening = login.channel_open_direct_tcpip(host.address.clone(), host.port.into(), "127.0.0.1", 0);
        let why = match within(host, "connecting", opening).await? {
            Ok(channel) => return Socket::answered(channel.into_stream(), host, Some(login)).await,
            Err(russh::Error::ChannelOpenFailure(ChannelOpenFailure::AdministrativelyProhibited)) => format!(
                "the jump host forbids forwarding for user {}; check AllowTcpForwarding, DisableForwarding and \
                 PermitOpen in its sshd_config, and the key's options in authorized_keys",
                self.target.user
            ),
            Err(russh::Error::ChannelOpenFailure(_)) => {
                "the jump host cannot resolve or reach it; is the host up, and are spec.address and spec.port right \
                 as seen from there?"
                    .to_owned()
            }
            Err(_) => return Err(host.lost()),
        };
        Err(Failure::new(Reason::ConnectFailed, format!("cannot connect to {host}: {why}")))
    }

    /// This never waits for a permit to work, because those who have one may be waiting for this login.
    async fn log_in(&self) -> Result<Login, Failure> {
        let jump = Peer(Hop::Jump, &self.target);
        let _turn = turn(&self.target).await;
        let greet =
            |offer| async move { exchange_keys(dial(jump).await?, jump, &self.trust, offer).await }.boxed();
        let ((mut handle, _), _) = with_accepted_key(greet).await.inspect_err(|_| {
            // A user who now accepts a new key must not get the former one.
            FINGERPRINTS.forget(|target, _| *target == self.target);
        })?;
        log_in(&mut handle, jump, &self.key).await?;
        Ok(Arc::new(handle))
    }
}
