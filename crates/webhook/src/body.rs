//! Reads bodies within limits of size, time and memory.

use std::time::Duration;

use http_body_util::BodyExt as _;
use hyper::StatusCode;
use hyper::body::Incoming;

use crate::peers::{MIB, Peer, Share};

/// An admission review has two objects of up to 3 MiB, in which each character may be escaped.
const LARGEST: usize = 12 * MIB;
/// Memory is counted in these steps. The first is a part of what a connection costs, so usual objects always pass.
const STEP: usize = 32 * 1024;
const TIME: Duration = Duration::from_secs(10);

/// The status and the text of an answer.
pub type Refusal = (StatusCode, String);

/// Bytes that count against the limits of their client until they are dropped.
#[derive(Default)]
pub struct Counted {
    pub bytes: Vec<u8>,
    memory: Vec<Share>,
}

impl AsRef<[u8]> for Counted {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}

impl Counted {
    /// Puts the answer in the place of the request, because a client may never read it.
    pub fn replace(mut self, answer: String, peer: &Peer) -> Result<Self, Refusal> {
        self.bytes = answer.into_bytes();
        self.count(self.bytes.len(), peer).map(|()| self)
    }

    fn count(&mut self, length: usize, peer: &Peer) -> Result<(), Refusal> {
        while length > STEP * (1 + self.memory.len()) {
            let busy = || (StatusCode::TOO_MANY_REQUESTS, "too many large requests are under way".to_owned());
            self.memory.push(peer.memory(STEP).ok_or_else(busy)?);
        }
        Ok(())
    }
}

pub async fn read(body: Incoming, peer: &Peer) -> Result<Counted, Refusal> {
    let late = |_| (StatusCode::REQUEST_TIMEOUT, format!("the body has not arrived within {TIME:?}"));
    tokio::time::timeout(TIME, collect(body, peer)).await.map_err(late)?
}

async fn collect(mut body: Incoming, peer: &Peer) -> Result<Counted, Refusal> {
    let mut read = Counted::default();
    while let Some(frame) = body.frame().await {
        let frame =
            frame.map_err(|error| (StatusCode::BAD_REQUEST, format!("cannot read the body: {error}")))?;
        let Some(data) = frame.data_ref() else { continue };
        let length = read.bytes.len() + data.len();
        if length > LARGEST {
            return Err((
                StatusCode::PAYLOAD_TOO_LARGE,
                format!("the body is larger than {} MiB", LARGEST / MIB),
            ));
        }
        read.count(length, peer)?;
        read.bytes.extend_from_slice(data);
    }
    Ok(read)
}
