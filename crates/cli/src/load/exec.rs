//! Runs a command in a worker. kube's `AttachedProcess` sends input in frames of 4 KiB, and loses the output of a command
//! that fails while input is being sent.

use std::io::{self, BufWriter, Write};
use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};
use futures::{SinkExt as _, Stream, StreamExt as _};
use k8s_openapi::api::core::v1::Pod;
use kube::Resource as _;
use kube::api::AttachParams;
use serde_json::Value;
use tokio::sync::mpsc;

use crate::management::{Management, refusal};
use crate::object::text;

pub const CONTAINER: &str = "worker";
const BROKEN: &str = "the connection broke before the command had ended";

// The first byte of a frame.
const STDIN: u8 = 0;
const STDOUT: u8 = 1;
const STDERR: u8 = 2;
const STATUS: u8 = 3;

/// Together, these allow 1 MiB to wait for each worker.
const FRAME: usize = 64 << 10;
const FRAMES: usize = 16;
/// Of a longer output only the end is kept, where the error is.
const OUTPUT: usize = 4 << 10;
/// Load balancers close connections that are idle for half a minute, and unpacking may take longer.
const KEEP_ALIVE: Duration = Duration::from_secs(10);
/// How long output may still arrive after sending has failed.
const LAST_WORDS: Duration = Duration::from_secs(5);

pub type Frames = mpsc::Receiver<Vec<u8>>;

/// The standard input of a command. Writing blocks, so it needs a thread of its own.
pub fn input() -> (impl Write + Send, Frames) {
    let (sender, frames) = mpsc::channel(FRAMES);
    (BufWriter::with_capacity(FRAME, Input(sender)), frames)
}

struct Input(mpsc::Sender<Vec<u8>>);

impl Write for Input {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let bytes = &bytes[..bytes.len().min(FRAME)];
        self.0
            .blocking_send([&[STDIN], bytes].concat())
            .map_err(|_| io::Error::other("a worker has stopped reading"))?;
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Returns the standard output. The command must recognize the end of its input by itself, because only version 5 of the
/// protocol could close it.
pub async fn run(
    management: &Management,
    pod: &str,
    command: &[&str],
    mut input: Option<Frames>,
) -> Result<String> {
    let streams = AttachParams::default().container(CONTAINER).stdin(input.is_some());
    let pods = kube::core::Request::new(Pod::url_path(&(), Some(&management.namespace)));
    let connection = management.client.connect(pods.exec(pod, command.iter().copied(), &streams)?).await;
    let connection = connection.map_err(anyhow::Error::from).map_err(|error| match refusal(&error) {
        Some(403) => error.context("loading needs the right to get and create pods/exec"),
        _ => error,
    })?;
    let (mut sink, messages) = connection.into_stream().split();
    let send = async {
        let Some(input) = &mut input else { return std::future::pending().await };
        loop {
            let frame = tokio::select! {
                Some(frame) = input.recv() => frame,
                () = tokio::time::sleep(KEEP_ALIVE) => vec![STDIN],
            };
            if let Err(error) = sink.send(frame.into()).await {
                tokio::time::sleep(LAST_WORDS).await;
                return error;
            }
        }
    };
    let frames =
        messages.map(|it| it.map(|it| if it.is_binary() { it.into_data().to_vec() } else { Vec::new() }));
    tokio::select! {
        outcome = outcome(frames.map(|it| it.context(BROKEN))) => outcome,
        error = send => Err(error).context(BROKEN),
    }
}

pub async fn outcome(mut frames: impl Stream<Item = Result<Vec<u8>>> + Unpin) -> Result<String> {
    let (mut output, mut errors) = (Vec::new(), Vec::new());
    let as_text = |bytes: &[u8]| String::from_utf8_lossy(bytes).trim().to_owned();
    while let Some(frame) = frames.next().await {
        match frame?.as_slice() {
            [channel @ (STDOUT | STDERR), bytes @ ..] => {
                let kept = if *channel == STDOUT { &mut output } else { &mut errors };
                kept.extend_from_slice(bytes);
                kept.drain(..kept.len().saturating_sub(OUTPUT));
            }
            [STATUS, bytes @ ..] if !bytes.is_empty() => {
                let status: Value = serde_json::from_slice(bytes).context("the exit status is unreadable")?;
                // Each call of `ctr` repeats containerd's deprecation warnings.
                let errors = as_text(&errors);
                let errors: Vec<_> = errors.lines().filter(|it| !it.contains("DEPRECATION: ")).collect();
                let why =
                    if errors.is_empty() { text(&status, "/message").to_owned() } else { errors.join("\n") };
                ensure!(status["status"] == "Success", why);
                return Ok(as_text(&output));
            }
            _ => {}
        }
    }
    bail!(BROKEN)
}
