//! Connections to the store.
//!
//! Two things set them apart from ureq's own: they use our certificate verifier, and plain HTTP passes a proxy without
//! CONNECT, which proxies usually allow only for port 443.

use std::io::{self, Read, Write};
use std::sync::Arc;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use rustls::{ClientConfig, ClientConnection};
use ureq::unversioned::transport::{
    Buffers, ConnectProxyConnector, ConnectionDetails, Connector, LazyBuffers, NextTimeout, TcpConnector,
    Transport, TransportAdapter,
};
use ureq::{Error, Proxy, ProxyProtocol};

use crate::disk::CHUNK;

#[derive(Debug)]
pub struct Route(pub Arc<ClientConfig>);

/// The link carries one request.
pub struct Link {
    socket: TransportAdapter,
    tls: Option<ClientConnection>,
    /// For a proxy that forwards the request: what goes before its path, and further headers.
    forward: Option<(String, String)>,
    buffers: LazyBuffers,
    /// The last wait has read from the socket.
    has_read: bool,
}

impl Connector for Route {
    type Out = Link;

    fn connect(&self, details: &ConnectionDetails, _: Option<()>) -> Result<Option<Link>, Error> {
        let applies = |it: &&Proxy| {
            matches!(it.protocol(), ProxyProtocol::Http | ProxyProtocol::Https)
                && !it.is_no_proxy(details.uri)
        };
        let link = match details.config.proxy().filter(applies) {
            None => self.open(&TcpConnector::default(), details),
            Some(_) if details.needs_tls() => self.open(&ConnectProxyConnector::default(), details),
            Some(proxy) => self.forwarded(proxy, details),
        };
        link.map(Some)
    }
}

impl Route {
    fn open(&self, by: &impl Connector, details: &ConnectionDetails) -> Result<Link, Error> {
        let below = by.connect(details, None)?.ok_or(Error::ConnectionFailed)?;
        let mut socket = TransportAdapter::new(below.boxed(), details.current_time.clone());
        socket.set_timeout(details.timeout);
        let mut tls = None;
        if details.needs_tls() {
            let host = details.uri.host().unwrap_or_default().trim_matches(['[', ']']).to_owned();
            let session =
                ClientConnection::new(self.0.clone(), host.try_into().map_err(|_| Error::HostNotFound)?)?;
            tls.insert(session).complete_io(&mut socket)?;
        }
        Ok(Link { socket, tls, forward: None, has_read: false, buffers: LazyBuffers::new(CHUNK, CHUNK) })
    }

    fn forwarded(&self, proxy: &Proxy, details: &ConnectionDetails) -> Result<Link, Error> {
        let to_proxy = ConnectionDetails {
            uri: proxy.uri(),
            addrs: details.resolver.resolve(proxy.uri(), details.config, details.timeout)?,
            current_time: details.current_time.clone(),
            run_connector: details.run_connector.clone(),
            register_shutdown: details.register_shutdown.clone(),
            ..*details
        };
        let origin = format!("http://{}", details.uri.authority().ok_or(Error::HostNotFound)?);
        let login = proxy.username().map(|user| {
            let pair = format!("{user}:{}", proxy.password().unwrap_or_default());
            format!("proxy-authorization: Basic {}\r\n", BASE64_STANDARD.encode(pair))
        });
        Ok(Link {
            forward: Some((origin, login.unwrap_or_default())),
            ..self.open(&TcpConnector::default(), &to_proxy)?
        })
    }
}

fn for_proxy(head: &[u8], origin: &str, headers: &str) -> Option<Vec<u8>> {
    let path = head.iter().position(|it| *it == b'/')?;
    let end = head.iter().position(|it| *it == b'\n')? + 1;
    Some([&head[..path], origin.as_bytes(), head.get(path..end)?, headers.as_bytes(), &head[end..]].concat())
}

fn send(mut to: impl Write, bytes: &[u8]) -> io::Result<()> {
    to.write_all(bytes).and_then(|()| to.flush())
}

impl Transport for Link {
    fn buffers(&mut self) -> &mut dyn Buffers {
        &mut self.buffers
    }

    fn transmit_output(&mut self, amount: usize, timeout: NextTimeout) -> Result<(), Error> {
        self.socket.set_timeout(timeout);
        let bytes = &self.buffers.output()[..amount];
        let head = self.forward.take().and_then(|(origin, headers)| for_proxy(bytes, &origin, &headers));
        let bytes = head.as_deref().unwrap_or(bytes);
        Ok(match &mut self.tls {
            Some(tls) => send(rustls::Stream::new(tls, &mut self.socket), bytes),
            None => send(&mut self.socket, bytes),
        }?)
    }

    fn await_input(&mut self, timeout: NextTimeout) -> Result<bool, Error> {
        // ureq overlooks a refusal that came in place of `100 Continue`, and would wait until the store hangs up.
        if std::mem::take(&mut self.has_read) && self.buffers.input().starts_with(b"HTTP/1.") {
            return Ok(true);
        }
        self.socket.set_timeout(timeout);
        let room = self.buffers.input_append_buf();
        let count = match &mut self.tls {
            Some(tls) => rustls::Stream::new(tls, &mut self.socket).read(room),
            None => self.socket.read(room),
        }?;
        self.buffers.input_appended(count);
        self.has_read = count != 0;
        Ok(self.has_read)
    }

    /// This keeps it out of ureq's pool.
    fn is_open(&mut self) -> bool {
        false
    }

    fn is_tls(&self) -> bool {
        self.tls.is_some()
    }
}

impl std::fmt::Debug for Link {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Link").finish_non_exhaustive()
    }
}
