//! etcd's own list of members, which each member serves to its peers, even without a quorum (I-45).

use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use jiff::Timestamp;
use k0s::PeerFact;
use kube::client::Body;
use pki::{Ca, ClientKubeconfig};
use serde::Deserialize;

use crate::answers::Bounded;
use crate::{kubeconfig, one_line};

/// The port at which members of etcd reach each other.
pub(crate) const PEER_PORT: u16 = 2380;
/// Firewalls often drop packets for that port.
const TIMEOUT: Duration = Duration::from_secs(3);
/// A member takes about 200 bytes.
const LARGEST_LIST: usize = 16 << 10;

#[derive(Deserialize)]
struct Member {
    id: u64,
    #[serde(default)]
    name: String,
    #[serde(default, rename = "peerURLs")]
    urls: Vec<String>,
    #[serde(default, rename = "isLearner")]
    is_learner: bool,
}

/// For each host, the list that its member has, sorted by ID. A host counts only with a certificate of this CA, and gets no
/// credentials that it could use elsewhere.
pub async fn etcd_peers(hosts: &[IpAddr], ca: &Ca, now: Timestamp) -> Vec<Option<Vec<PeerFact>>> {
    let each = hosts.iter().map(async |host| {
        tokio::time::timeout(TIMEOUT, Box::pin(ask(SocketAddr::new(*host, PEER_PORT), ca, now))).await.ok()?
    });
    reconcile::without_slot(futures::future::join_all(each)).await
}

async fn ask(address: SocketAddr, ca: &Ca, now: Timestamp) -> Option<Vec<PeerFact>> {
    let file = ClientKubeconfig {
        cluster: "etcd".to_owned(),
        user: "manager".to_owned(),
        server: format!("https://{address}"),
        proxy_url: None,
        server_name: None,
        certificate: pki::operator_etcd_client(),
    };
    let config = kubeconfig::config(file.issue(ca, now).ok()?.expose()).await.ok()?;
    let client = reconcile::connection::builder(crate::proxy::routed(config)).ok()?;
    let request = http::Request::get("/members").body(Body::empty()).ok()?;
    let answer = client.with_layer(&Bounded(LARGEST_LIST)).build().send(request).await.ok()?;
    read(&answer.into_body().collect_bytes().await.ok()?)
}

fn read(answer: &[u8]) -> Option<Vec<PeerFact>> {
    let peer = |member: Member| {
        let url: http::Uri = member.urls.first()?.parse().ok()?;
        let address = one_line(url.host()?.trim_matches(['[', ']']));
        Some(PeerFact { id: member.id, name: one_line(&member.name), address, is_learner: member.is_learner })
    };
    let members: Vec<Member> = serde_json::from_slice(answer).ok()?;
    let mut peers = members.into_iter().map(peer).collect::<Option<Vec<_>>>()?;
    peers.sort();
    Some(peers).filter(|peers| !peers.is_empty())
}

#[test]
fn a_list_is_read_whole_or_not_at_all() {
    let voter = r#"{"id":18446744073709551615,"peerURLs":["https://[fd00::1]:2380"],"name":"a","clientURLs":["https://127.0.0.1:2379"]}"#;
    let unstarted = r#"{"id":7,"peerURLs":["https://192.0.2.2:2380"],"isLearner":true}"#;
    let peer = |id, name: &str, address: &str, is_learner| PeerFact {
        id,
        name: name.into(),
        address: address.into(),
        is_learner,
    };
    assert_eq!(
        read(format!("[{voter},{unstarted}]").as_bytes()),
        Some(vec![peer(7, "", "192.0.2.2", true), peer(u64::MAX, "a", "fd00::1", false)])
    );
    for unusable in ["[]", "404 page not found", &format!(r#"[{voter},{{"id":1}}]"#)] {
        assert_eq!(read(unusable.as_bytes()), None);
    }
}
