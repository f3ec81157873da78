//! One connection to one host.

use std::time::Duration;

use russh::client::{self, Handle};
use russh::keys::Algorithm;
use russh::{Channel, ChannelMsg, Disconnect};
use tokio::sync::Mutex;

use super::algorithms::HOST_KEYS;
use super::handshake::{Guard, Peer, exchange_keys, greet, log_in, reach, with_accepted_key};
use super::host_key::Trust;
use super::jump::Jump;
use super::user_key::UserKey;
use crate::failure::{Failure, Reason};
use crate::hop::Hop;

/// More output than this is not kept, because the scripts of this crate print little.
const MOST_OUTPUT: usize = 256 * 1024;

/// Where to log in, and as which user.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Target {
    /// IP address or DNS name.
    pub address: String,
    pub port: u16,
    pub user: String,
    /// Time limit of each step: the connection, the first bytes of the host, the handshake and the login.
    pub connect: Duration,
    /// The jump host, which also resolves the address.
    pub via: Option<Box<Jump>>,
}

impl Target {
    pub(super) fn lost(&self) -> Failure {
        let via = self.via.as_ref().map_or_default(|jump| format!(" through jump host {}", jump.target));
        Failure::new(Reason::ConnectFailed, format!("the SSH connection{via} was lost"))
    }
}

impl std::fmt::Display for Target {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        if self.address.contains(':') {
            write!(f, "[{}]:{}", self.address, self.port)?;
        } else {
            write!(f, "{}:{}", self.address, self.port)?;
        }
        self.via.iter().try_for_each(|jump| write!(f, " behind jump host {}", jump.target))
    }
}

/// The result of a command.
#[derive(Clone, Debug, Default)]
pub struct Output {
    /// The command's exit code; `None` if a signal has ended it.
    pub code: Option<u32>,
    pub out: String,
    pub err: String,
}

/// A connection that is logged in. Dropping it closes it.
pub struct Connection {
    /// More than one if the host allows too few sessions on each.
    handles: Mutex<Vec<Handle<Guard>>>,
    target: Target,
    key: UserKey,
    /// The offer to which the host answers with the accepted key.
    host_keys: &'static [Algorithm],
    /// The fingerprint of the host key.
    pub fingerprint: String,
    /// The user who is logged in.
    pub user: String,
}

/// The fingerprint of the host key that a host prefers. Nothing is sent and nobody logs in.
pub async fn fingerprint_of(target: &Target) -> Result<String, Failure> {
    let (handle, fingerprint) = greet(Peer(Hop::Host, target), &Trust::Any, &HOST_KEYS).await?;
    // An error does not matter: the host notices the end of the connection either way.
    let _ = handle.disconnect(Disconnect::ByApplication, "", "en").await;
    Ok(fingerprint)
}

impl Connection {
    /// Connects, checks the host key, logs in.
    pub async fn open(target: &Target, trust: &Trust, key: &UserKey) -> Result<Self, Failure> {
        let host = Peer(Hop::Host, target);
        let ((mut handle, fingerprint), host_keys) =
            with_accepted_key(|offer| greet(host, trust, offer)).await?;
        log_in(&mut handle, host, key).await?;
        let (handles, user) = (Mutex::new(vec![handle]), target.user.clone());
        Ok(Self { handles, target: target.clone(), key: key.clone(), host_keys, fingerprint, user })
    }

    /// Opens a session. Up to three commands run at a time, so a low `MaxSessions` takes further logins.
    async fn session(&self) -> Result<Channel<client::Msg>, Failure> {
        let mut handles = self.handles.lock().await;
        for handle in handles.iter().rev() {
            // sshd still counts a session that has ended if the request for the next one arrives with its end.
            for _ in 0..2 {
                if let Some(channel) = session_on(handle, &self.target).await? {
                    return Ok(channel);
                }
            }
        }
        // The lock of the host may be held by now, so this does not give way to work on other hosts.
        let (target, same_host) =
            (Peer(Hop::Host, &self.target), Trust::Only([self.fingerprint.clone()].into()));
        let (mut handle, _) = exchange_keys(reach(target).await?, target, &same_host, self.host_keys).await?;
        log_in(&mut handle, target, &self.key).await?;
        let channel = session_on(&handle, &self.target).await?.ok_or_else(|| {
            let why = format!(
                "{target} accepts the login but no session; set MaxSessions in its sshd_config to 1 or more"
            );
            Failure::new(Reason::ConnectFailed, why)
        })?;
        handles.push(handle);
        Ok(channel)
    }

    /// Runs a command with this input until it ends.
    pub async fn run(&self, command: &str, input: &[u8], limit: Duration) -> Result<Output, Failure> {
        let all = async {
            let mut live = self.start(command, input).await?;
            live.finish_input().await?;
            let mut output = Output::default();
            let (mut out, mut err) = (Vec::new(), Vec::new());
            while let Some(message) = live.channel.wait().await {
                match message {
                    ChannelMsg::Data { data } if out.len() < MOST_OUTPUT => out.extend_from_slice(&data),
                    ChannelMsg::ExtendedData { data, .. } if err.len() < MOST_OUTPUT => {
                        err.extend_from_slice(&data);
                    }
                    ChannelMsg::ExitStatus { exit_status } => output.code = Some(exit_status),
                    ChannelMsg::Close => {
                        output.out = String::from_utf8_lossy(&out).into_owned();
                        output.err = String::from_utf8_lossy(&err).into_owned();
                        return Ok(output);
                    }
                    _ => {}
                }
            }
            Err(live.lost)
        };
        match in_time(limit, all).await {
            Some(done) => done,
            None => Err(Failure::new(
                Reason::Timeout,
                format!("a step on the host took longer than {} s", limit.as_secs()),
            )),
        }
    }

    /// Starts a command with the beginning of its input; its input stays open.
    pub async fn start(&self, command: &str, input: &[u8]) -> Result<Live, Failure> {
        let channel = Box::pin(self.session()).await?;
        channel.exec(true, command).await.map_err(|_| self.target.lost())?;
        let live = Live { channel, buffer: String::new(), lost: self.target.lost() };
        if !input.is_empty() {
            live.input(input).await?;
        }
        Ok(live)
    }

    pub async fn close(self) {
        // An error does not matter: the host notices the end of the connection either way.
        for handle in self.handles.into_inner() {
            let _ = handle.disconnect(Disconnect::ByApplication, "", "en").await;
        }
    }
}

/// A command that is running.
pub struct Live {
    channel: Channel<client::Msg>,
    buffer: String,
    lost: Failure,
}

impl Live {
    /// The next line of its output; `None` if it has ended.
    pub async fn line(&mut self) -> Result<Option<String>, Failure> {
        loop {
            if let Some((line, rest)) = self.buffer.split_once('\n') {
                let (line, rest) = (line.to_owned(), rest.to_owned());
                self.buffer = rest;
                return Ok(Some(line));
            }
            match self.channel.wait().await {
                Some(ChannelMsg::Data { data }) if self.buffer.len() < MOST_OUTPUT => {
                    self.buffer.push_str(&String::from_utf8_lossy(&data));
                }
                Some(ChannelMsg::Close) => return Ok(None),
                Some(_) => {}
                None => return Err(self.lost.clone()),
            }
        }
    }

    /// More input.
    pub async fn input(&self, data: &[u8]) -> Result<(), Failure> {
        self.channel.data(data).await.map_err(|_| self.lost.clone())
    }

    /// No more input follows.
    pub(crate) async fn finish_input(&mut self) -> Result<(), Failure> {
        self.channel.eof().await.map_err(|_| self.lost.clone())
    }
}

/// `None` if the host refuses it.
async fn session_on(
    handle: &Handle<Guard>,
    target: &Target,
) -> Result<Option<Channel<client::Msg>>, Failure> {
    match handle.channel_open_session().await {
        Ok(channel) => Ok(Some(channel)),
        Err(russh::Error::ChannelOpenFailure(_)) => Ok(None),
        Err(_) => Err(target.lost()),
    }
}

/// `None` if it takes longer than the limit.
async fn in_time<T>(limit: Duration, what: impl Future<Output = T>) -> Option<T> {
    tokio::time::timeout(limit, what).await.ok()
}
