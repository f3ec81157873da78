//! A host that accepts connections and never answers.

use std::io::{ErrorKind, Read as _};
use std::net::{SocketAddr, TcpStream};

use anyhow::Result;
use tokio::net::TcpListener;
use tokio::sync::watch;
use tokio::task::JoinHandle;

/// The host listens on loopback until it is dropped.
pub struct SilentHost {
    /// The host's address and port.
    pub address: SocketAddr,
    most: watch::Receiver<usize>,
    task: JoinHandle<std::io::Result<()>>,
}

impl SilentHost {
    pub(super) async fn open() -> Result<Self> {
        let listener = TcpListener::bind("127.0.0.1:0").await?;
        let (address, (sender, most)) = (listener.local_addr()?, watch::channel(0));
        let task = tokio::spawn(async move {
            let mut open = Vec::new();
            loop {
                open.push(listener.accept().await?.0.into_std()?);
                open.retain(is_open);
                sender.send_modify(|most| *most = open.len().max(*most));
            }
        });
        Ok(Self { address, most, task })
    }

    /// The most connections that were open at the same time.
    pub fn most_connections(&self) -> usize {
        *self.most.borrow()
    }
}

impl Drop for SilentHost {
    fn drop(&mut self) {
        self.task.abort();
    }
}

/// The stream does not block.
fn is_open(mut stream: &TcpStream) -> bool {
    loop {
        match stream.read(&mut [0; 1024]) {
            Ok(0) => return false,
            Ok(_) => {}
            Err(error) => return error.kind() == ErrorKind::WouldBlock,
        }
    }
}
