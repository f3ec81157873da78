//! Ports on loopback that lead to the etcd of controllers.
//!
//! k0s issues etcd's certificate for loopback only, and etcdctl cannot expect another name than the one it dials. The relay
//! passes TLS through, so both ends still verify each other.

use std::io;
use std::net::{Ipv4Addr, Shutdown, SocketAddr, TcpListener, TcpStream, ToSocketAddrs as _};
use std::thread;
use std::time::Duration;

use snapshot_format::{Cause, Failure};

use crate::Result;

const TIME_TO_CONNECT: Duration = Duration::from_secs(5);

/// Calls `read` with a URL for each of these addresses that accepts connections.
pub fn to_etcd<T>(addresses: &[String], read: impl FnOnce(&[String]) -> Result<T>) -> Result<T> {
    let attempts: Vec<_> = addresses.iter().cloned().map(|it| thread::spawn(move || open(&it))).collect();
    let (mut urls, mut reached, mut errors) = (Vec::new(), Vec::new(), Vec::new());
    for (address, attempt) in addresses.iter().zip(attempts) {
        match attempt.join().unwrap_or_else(|_| Err(io::ErrorKind::Other.into())) {
            Ok(local) => {
                urls.push(format!("https://{local}"));
                reached.push(address);
            }
            Err(error) => errors.push(format!("{address}: {error}")),
        }
    }
    if urls.is_empty() {
        return Err(Failure::new(
            Cause::EtcdUnreachable,
            format!("cannot connect to etcd ({})", errors.join(", ")),
        ));
    }
    read(&urls).map_err(|Failure { cause, detail }| {
        Failure::new(
            cause,
            urls.iter().zip(reached).fold(detail, |text, (url, address)| text.replace(url, address)),
        )
    })
}

/// The port stays open until the program ends.
fn open(address: &str) -> io::Result<SocketAddr> {
    let mut probe = Err(io::ErrorKind::NotFound.into());
    for candidate in address.to_socket_addrs()? {
        probe = probe.or_else(|_| TcpStream::connect_timeout(&candidate, TIME_TO_CONNECT).map(|_| candidate));
    }
    let (member, listener) = (probe?, TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?);
    let local = listener.local_addr();
    thread::spawn(move || {
        for client in listener.incoming().map_while(io::Result::ok) {
            thread::spawn(move || join(&client, member));
        }
    });
    local
}

/// etcdctl reports what goes wrong.
fn join(client: &TcpStream, member: SocketAddr) {
    let Ok(server) = TcpStream::connect_timeout(&member, TIME_TO_CONNECT) else { return };
    let pass = |mut from: &TcpStream, mut to: &TcpStream| {
        let _ = to.set_nodelay(true).and_then(|()| io::copy(&mut from, &mut to));
        let _ = to.shutdown(Shutdown::Write);
    };
    thread::scope(|scope| {
        scope.spawn(|| pass(client, &server));
        pass(&server, client);
    });
}
