//! Requests to stop. While they are received here they do not end the process, so that it can clean up.

use anyhow::Result;

/// The number of a signal.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Signal(pub i32);

impl Signal {
    pub const INTERRUPT: Self = Self(2);

    /// The exit code with which shells report a program that it has ended.
    pub fn exit_code(self) -> u8 {
        u8::try_from(128 + self.0).unwrap_or(u8::MAX)
    }
}

#[cfg(unix)]
pub struct Signals(Vec<(Signal, tokio::signal::unix::Signal)>);

#[cfg(unix)]
impl Signals {
    pub fn listen() -> Result<Self> {
        use tokio::signal::unix::{SignalKind, signal};
        // A handler for SIGHUP would undo `nohup`, also for the command.
        let kinds = [SignalKind::interrupt(), SignalKind::terminate()];
        let listen = |kind: SignalKind| Ok((Signal(kind.as_raw_value()), signal(kind)?));
        Ok(Self(kinds.into_iter().map(listen).collect::<Result<_>>()?))
    }

    pub async fn next(&mut self) -> Signal {
        let each = self.0.iter_mut().map(|(signal, stream)| {
            Box::pin(async {
                stream.recv().await;
                *signal
            })
        });
        futures::future::select_all(each).await.0
    }
}

#[cfg(windows)]
pub struct Signals(tokio::signal::windows::CtrlC);

#[cfg(windows)]
impl Signals {
    pub fn listen() -> Result<Self> {
        Ok(Self(tokio::signal::windows::ctrl_c()?))
    }

    pub async fn next(&mut self) -> Signal {
        self.0.recv().await;
        Signal::INTERRUPT
    }
}
