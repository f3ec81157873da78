//! A port that leads to an API server, for clients that the code under test makes itself. It fails in the ways of a load
//! balancer.

use anyhow::Result;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Mode {
    Open,
    Closed,
}

/// Passes connections on until it is dropped.
#[derive(Debug)]
pub struct Relay {
    port: u16,
    mode: watch::Sender<Mode>,
    silence: watch::Sender<()>,
    task: tokio::task::AbortHandle,
}

impl Relay {
    /// A relay on the loopback interface to the server with this URL. It is closed at first.
    pub async fn to(url: &str) -> Result<Self> {
        let target = url.trim_start_matches("https://").to_owned();
        let listener = TcpListener::bind("127.0.0.1:0").await?;
        let port = listener.local_addr()?.port();
        let (mode, silence) = (watch::Sender::new(Mode::Closed), watch::Sender::new(()));
        let senders = (mode.clone(), silence.clone());
        let task = tokio::spawn(async move {
            while let Ok((client, _)) = listener.accept().await {
                tokio::spawn(pass(client, target.clone(), senders.0.subscribe(), senders.1.subscribe()));
            }
        });
        Ok(Self { port, mode, silence, task: task.abort_handle() })
    }

    pub fn port(&self) -> u16 {
        self.port
    }

    /// Passes new connections on.
    pub fn open(&self) {
        self.mode.send_if_modified(|mode| std::mem::replace(mode, Mode::Open) != Mode::Open);
    }

    /// Closes all connections, and new ones at once.
    pub fn close(&self) {
        self.mode.send_replace(Mode::Closed);
    }

    /// The connections that exist stay open but carry no more data, as if their host was unplugged. New ones work.
    pub fn silence(&self) {
        self.silence.send_replace(());
    }
}

impl Drop for Relay {
    fn drop(&mut self) {
        self.task.abort();
    }
}

async fn pass(
    mut client: TcpStream,
    target: String,
    mut mode: watch::Receiver<Mode>,
    mut silence: watch::Receiver<()>,
) -> Result<()> {
    if *mode.borrow_and_update() == Mode::Closed {
        return Ok(());
    }
    let mut server = TcpStream::connect(target).await?;
    client.set_nodelay(true)?;
    server.set_nodelay(true)?;
    tokio::select! {
        biased;
        _ = mode.changed() => {}
        _ = silence.changed() => mode.changed().await?,
        _ = tokio::io::copy_bidirectional(&mut client, &mut server) => {}
    }
    Ok(())
}
