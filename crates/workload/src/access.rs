//! Regular checks of a workload cluster. They keep its credentials but no connection, which would take ten times the memory.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use kube::{Client, Config};
use reconcile::Fence;
use tokio::net::{TcpStream, lookup_host};

use crate::proxy::{self, Stream};
use crate::{Handshake, Way, connect, handshake, kubeconfig};

/// The time limit for resolving a name.
const TIMEOUT: Duration = Duration::from_secs(5);
/// Ten large Nodes fit into this.
const LARGEST_ANSWER: usize = 512 << 10;
/// The metadata services of AWS and Alibaba Cloud whose addresses are not link-local.
const METADATA: [IpAddr; 2] = [
    IpAddr::V6(Ipv6Addr::new(0xfd00, 0xec2, 0, 0, 0, 0, 0, 0x254)),
    IpAddr::V4(Ipv4Addr::new(100, 100, 100, 200)),
];

/// What is checked regularly in all workload clusters.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Checks {
    /// The scheduler, the controller manager, konnectivity, and whether k0s accepts its configuration.
    pub components: bool,
    /// The published address.
    pub endpoints: bool,
}

/// The credentials in the kubeconfig of one workload cluster.
pub struct Access {
    pub(crate) digest: String,
    /// `None` if the kubeconfig cannot be used.
    config: Option<Box<Config>>,
    fence: Fence,
}

impl Access {
    pub(crate) async fn new(digest: String, kubeconfig: &[u8], fence: &Fence) -> Self {
        // A clone has no spare capacity.
        let config = kubeconfig::config(kubeconfig).await.as_ref().ok().cloned().map(Box::new);
        Self { digest, config, fence: fence.clone() }
    }

    /// A new client, whose connection ends with it.
    pub fn client(&self, way: &Way) -> Option<Client> {
        connect::by_way(self.config.as_deref()?.clone(), way, LARGEST_ANSWER, &self.fence).ok()
    }

    /// Who answers a TLS handshake at an address that a tenant has chosen. Nothing else is sent. `None` if the address would
    /// lead to this process's own host or to a metadata service, so that it is not dialled.
    pub async fn handshake(&self, host: &str, port: u16) -> Option<Handshake> {
        let ca = self.config.as_ref()?.root_cert.as_ref()?;
        let result = if proxy::is_proxied(host, port) {
            if is_local_name(host) {
                return None;
            }
            let block = |der| {
                format!("-----BEGIN CERTIFICATE-----\n{}\n-----END CERTIFICATE-----\n", STANDARD.encode(der))
            };
            handshake(host, port, ca.iter().map(block).collect::<String>().as_bytes()).await
        } else {
            let Ok(Ok(found)) = tokio::time::timeout(TIMEOUT, lookup_host((host, port))).await else {
                return Some(Handshake::Unreachable);
            };
            // The addresses that were checked are dialled, because a second lookup could give others.
            let addresses: Vec<_> = found.filter(|address| !is_local(address.ip())).collect();
            if addresses.is_empty() {
                return None;
            }
            handshake::over(first_to_accept(addresses), host, ca).await
        };
        Some(result.unwrap_or(Handshake::Unreachable))
    }
}

/// All at once, because a name may have addresses of a family that this process cannot reach.
async fn first_to_accept(addresses: Vec<SocketAddr>) -> anyhow::Result<Box<dyn Stream>> {
    const MOST: usize = 8;
    let attempts = addresses.into_iter().take(MOST).map(|address| Box::pin(TcpStream::connect(address)));
    Ok(Box::new(futures::future::select_ok(attempts).await?.0))
}

/// Whether an address leads to this process's own host or to a metadata service.
pub fn is_local(address: IpAddr) -> bool {
    let address = address.to_canonical();
    let is_on_link = match address {
        IpAddr::V4(v4) => v4.is_link_local() || v4.octets()[0] == 0,
        IpAddr::V6(v6) => v6.is_unicast_link_local() || v6.is_unspecified(),
    };
    is_on_link || address.is_loopback() || address.is_multicast() || METADATA.contains(&address)
}

/// What can be told without resolving a host. Resolvers read a name that ends in a number as an address.
fn is_local_name(host: &str) -> bool {
    let last = host.trim_end_matches('.').rsplit('.').next().unwrap_or_default();
    let is_disguised =
        last.eq_ignore_ascii_case("localhost") || last.starts_with(|it: char| it.is_ascii_digit());
    host.parse().map_or(is_disguised, is_local)
}

#[test]
fn h_107_no_notation_of_a_local_address_is_dialled() {
    let local =
        ["127.0.0.2", "::1", "::", "0.0.0.0", "169.254.0.1", "fe80::1", "::ffff:127.0.0.1", "fd00:ec2::254"];
    for host in local.into_iter().chain(["localhost", "a.LOCALHOST.", "2130706433", "0x7f.1"]) {
        assert!(is_local_name(host), "{host}");
    }
    for host in ["10.0.0.1", "192.0.2.1", "fd4b::1", "api.example.com", "3.example.com"] {
        assert!(!is_local_name(host), "{host}");
    }
}
