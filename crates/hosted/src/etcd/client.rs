//! A client of etcd. It uses the JSON gateway of etcd and not gRPC, which would need a code generator and a second TLS
//! library.

mod forward;

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, bail};
use http::Method;
use k8s_openapi::api::core::v1::Pod;
use kube::client::ClientBuilder;
use kube::config::AuthInfo;
use kube::{Api, Client};
use reconcile::{Fence, without_slot};
use serde_json::{Value, json};
use workload::Bounded;

use super::facts::{Answer, MemberList, decimal_id, error_message};
use crate::endpoint::facts::host_and_port;
use crate::observed::facts::{Object, PodFact};
use crate::observed::space::Database;
use forward::Forward;

const CLIENT_PORT: u16 = 2379;
const PEER_PORT: u16 = 2380;

/// The time limit of a request. A change of the members may have to wait for the election of a leader.
const TIMEOUT: Duration = Duration::from_secs(5);
/// The time limit of a defragmentation, which copies the whole database.
const DEFRAGMENTATION: Duration = Duration::from_mins(5);
/// The time limit of a hash of the keys, which reads the whole database.
const HASH: Duration = Duration::from_secs(20);

/// The size limit of an answer, which usually has a few hundred bytes per member. Users choose the image of etcd, so
/// an answer may be endless.
const MAX_BYTES: usize = 256 * 1024;

/// The client certificate for etcd, as PEM.
#[derive(Debug)]
pub struct Keys {
    /// The versions of the Secrets from which it was read.
    pub versions: [Option<String>; 2],
    /// The certificate of etcd's CA.
    pub ca: Vec<u8>,
    pub certificate: Vec<u8>,
    pub key: pki::SecretBytes,
}

/// What a connection to etcd needs.
pub struct Identity {
    pub keys: Arc<Keys>,
    /// The domain of the members in their certificates.
    pub domain: String,
    /// The fence closes when this process loses its Lease, because it must not change members then (P-7).
    pub fence: Fence,
    /// The pods in a hosting cluster, which are reached through its API server.
    pub remote: Option<Api<Pod>>,
}

/// A connection to one member.
pub struct Connection {
    client: Client,
    _forward: Option<Forward>,
}

impl Connection {
    /// Connects to a pod. Its certificate must be valid for `<pod>.<domain>`, because the address may belong to a pod
    /// of another cluster by now. (The domain is the whole one, because the TLS library refuses wildcards like
    /// `*.<service>`, as it does `*.com`.)
    pub async fn to(pod: &Object<PodFact>, identity: &Identity) -> anyhow::Result<Self> {
        Self::at(CLIENT_PORT, pod, identity).await
    }

    /// How far the member in a pod has got; that needs no quorum. A member that has restarted since the quorum was lost
    /// serves no clients, and tells its revision only to peers, along with a hash.
    pub async fn progress(pod: &Object<PodFact>, identity: &Identity) -> anyhow::Result<Answer> {
        if let Ok(status) = Self::to(pod, identity).await?.call("/v3/maintenance/status", &json!({})).await {
            return Answer::read(&status);
        }
        let peer = Self::at(PEER_PORT, pod, identity).await?;
        Answer::read(&peer.request(Method::GET, HASH, "/members/hashkv", &json!({})).await?)
    }

    /// The members that the one in a pod last knew. That needs no quorum, so the list may be outdated.
    pub async fn known_members(pod: &Object<PodFact>, identity: &Identity) -> anyhow::Result<MemberList> {
        let peer = Self::at(PEER_PORT, pod, identity).await?;
        MemberList::read_of_peer(peer.request(Method::GET, TIMEOUT, "/members", &json!({})).await?)
    }

    async fn at(port: u16, pod: &Object<PodFact>, identity: &Identity) -> anyhow::Result<Self> {
        let ip = pod.fact.ip.as_ref().with_context(|| format!("pod {} has no address", pod.name))?;
        let encode = |bytes: &[u8]| {
            use base64::Engine as _;
            base64::engine::general_purpose::STANDARD.encode(bytes)
        };
        let forward = match &identity.remote {
            Some(pods) => Some(without_slot(Forward::open(pods.clone(), pod.name.clone(), port)).await?),
            None => None,
        };
        let address = forward.as_ref().map_or_else(|| host_and_port(ip, port), |it| it.address.to_string());
        // No kubeconfig is loaded, so the proxy variables are never read.
        let mut config = kube::Config::new(format!("https://{address}").parse()?);
        config.root_cert =
            Some(reconcile::connection::certificates(&identity.keys.ca).context("cannot reach etcd")?);
        config.tls_server_name = Some(format!("{}.{}", pod.name, identity.domain));
        config.auth_info = AuthInfo {
            client_certificate_data: Some(encode(&identity.keys.certificate)),
            client_key_data: Some(encode(identity.keys.key.expose()).into()),
            ..AuthInfo::default()
        };
        Ok(Self { _forward: forward, ..Self::with(config, &identity.fence)? })
    }

    fn with(mut config: kube::Config, fence: &Fence) -> anyhow::Result<Self> {
        config.connect_timeout = Some(TIMEOUT);
        config.read_timeout = None;
        config.write_timeout = Some(TIMEOUT);
        let client =
            ClientBuilder::try_from(config).context("cannot use the certificates of the etcd client")?;
        Ok(Self { client: client.with_layer(fence).with_layer(&Bounded(MAX_BYTES)).build(), _forward: None })
    }

    async fn call(&self, path: &str, body: &Value) -> anyhow::Result<Value> {
        self.call_within(TIMEOUT, path, body).await
    }

    async fn call_within(&self, limit: Duration, path: &str, body: &Value) -> anyhow::Result<Value> {
        self.request(Method::POST, limit, path, body).await
    }

    async fn request(
        &self,
        method: Method,
        limit: Duration,
        path: &str,
        body: &Value,
    ) -> anyhow::Result<Value> {
        let request = http::Request::builder()
            .method(method)
            .uri(path)
            .header("content-type", "application/json")
            .body(body.to_string().into_bytes())
            .context("cannot build a request to etcd")?;
        let answer = tokio::time::timeout(limit, self.client.request_text(request));
        match without_slot(answer).await {
            Err(_) => bail!("etcd did not answer {path} within {} s", limit.as_secs()),
            Ok(Err(kube::Error::Api(status))) => {
                bail!("etcd refused {path}: {}", error_message(&status.message))
            }
            Ok(Err(error)) => Err(error).with_context(|| format!("etcd did not answer {path}")),
            Ok(Ok(text)) => {
                serde_json::from_str(&text).with_context(|| format!("etcd's answer to {path} cannot be read"))
            }
        }
    }

    pub async fn members(&self) -> anyhow::Result<MemberList> {
        let list = self.call("/v3/cluster/member/list", &json!({"linearizable": true})).await?;
        let status = self.call("/v3/maintenance/status", &json!({})).await?;
        MemberList::read(list, &status)
    }

    /// The database of this member. The read before it succeeds only with a quorum, and not during a defragmentation.
    pub async fn database(&self, pod: &str) -> anyhow::Result<Database> {
        self.call("/v3/kv/range", &json!({"key": "AA==", "count_only": true})).await?;
        Database::read(pod, &self.call("/v3/maintenance/status", &json!({})).await?)
    }

    /// Defragments this member, which serves no request meanwhile.
    pub async fn defragment(&self) -> anyhow::Result<()> {
        self.call_within(DEFRAGMENTATION, "/v3/maintenance/defragment", &json!({})).await.map(drop)
    }

    /// Drops all former revisions; `false` if there are none.
    pub async fn compact(&self) -> anyhow::Result<bool> {
        let status = self.call("/v3/maintenance/status", &json!({})).await?;
        let request = json!({"revision": status["header"]["revision"], "physical": true});
        match self.call_within(DEFRAGMENTATION, "/v3/kv/compaction", &request).await {
            Err(error) if format!("{error:#}").contains("has been compacted") => Ok(false),
            answer => answer.map(|_| true),
        }
    }

    /// Ends the alarms about the quota, which etcd never does by itself; `false` if there are none.
    pub async fn disarm(&self) -> anyhow::Result<bool> {
        const ALARM: &str = "/v3/maintenance/alarm";
        let all = self.call(ALARM, &json!({"action": "GET"})).await?;
        let alarms: Vec<_> =
            all["alarms"].as_array().into_iter().flatten().filter(|one| one["alarm"] == "NOSPACE").collect();
        for alarm in &alarms {
            self.call(
                ALARM,
                &json!({"action": "DEACTIVATE", "memberID": alarm["memberID"], "alarm": "NOSPACE"}),
            )
            .await?;
        }
        Ok(!alarms.is_empty())
    }

    /// Changes the members. etcd may apply a request whose answer is lost, and then refuses its repetition with a message
    /// that ends with `done`.
    async fn change_members(&self, verb: &str, body: &Value, done: &str) -> anyhow::Result<()> {
        match self.call(&format!("/v3/cluster/member/{verb}"), body).await {
            Err(error) if format!("{error:#}").ends_with(done) => Ok(()),
            answer => answer.map(drop),
        }
    }

    pub async fn add_learner(&self, peer_url: &str) -> anyhow::Result<()> {
        let learner = json!({"peerURLs": [peer_url], "isLearner": true});
        self.change_members("add", &learner, "Peer URLs already exists").await
    }

    /// Whether this pod answers. A learner answers, too.
    pub async fn answers(&self) -> bool {
        self.call("/v3/maintenance/status", &json!({})).await.is_ok()
    }

    /// Makes a learner a voting member; `false` if it has not caught up yet.
    pub async fn promote(&self, id: &str) -> anyhow::Result<bool> {
        let learner = json!({"ID": decimal_id(id)?});
        match self.change_members("promote", &learner, "can only promote a learner member").await {
            Err(error) if format!("{error:#}").contains("in sync with leader") => Ok(false),
            answer => answer.map(|()| true),
        }
    }

    pub async fn remove(&self, id: &str) -> anyhow::Result<()> {
        self.change_members("remove", &json!({"ID": decimal_id(id)?}), "member not found").await
    }

    /// Moves the leadership to another member. This must be a connection to the leader.
    pub async fn move_leader(&self, to: &str) -> anyhow::Result<()> {
        self.call("/v3/maintenance/transfer-leadership", &json!({"targetID": decimal_id(to)?})).await?;
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};

    use super::*;

    async fn connected(fence: &Fence) -> (tokio::net::TcpListener, Connection) {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let etcd = format!("http://{}", listener.local_addr().unwrap());
        (listener, Connection::with(kube::Config::new(etcd.parse().unwrap()), fence).unwrap())
    }

    #[tokio::test]
    async fn p_7_a_manager_without_the_lease_removes_no_member() {
        let fence = Fence::default();
        let (listener, connection) = connected(&fence).await;
        fence.close();
        let removed = tokio::select! {
            removed = connection.remove("ff") => removed,
            _ = listener.accept() => panic!("etcd was asked"),
        };
        let error = format!("{:#}", removed.unwrap_err());
        assert!(error.contains("no longer leads"), "{error}");
    }

    /// A connection to a server that refuses one request with this message.
    async fn refusing(message: &str) -> Connection {
        let (listener, connection) = connected(&Fence::default()).await;
        let body = json!({"code": 9, "message": format!("etcdserver: {message}")}).to_string();
        tokio::spawn(async move {
            let (mut stream, _) = listener.accept().await.unwrap();
            assert!(stream.read(&mut [0; 4096]).await.unwrap() > 0);
            let answer = format!("HTTP/1.1 400 Bad Request\r\ncontent-length: {}\r\n\r\n{body}", body.len());
            stream.write_all(answer.as_bytes()).await.unwrap();
            std::future::pending::<()>().await;
        });
        connection
    }

    #[tokio::test]
    async fn a_change_of_the_members_that_etcd_has_already_made_is_no_failure() {
        refusing("Peer URLs already exists").await.add_learner("https://a:2380").await.unwrap();
        assert!(refusing("can only promote a learner member").await.promote("ff").await.unwrap());
        refusing("member not found").await.remove("ff").await.unwrap();

        let lagging = refusing("can only promote a learner member which is in sync with leader").await;
        assert!(!lagging.promote("ff").await.unwrap());
        refusing("member not found").await.promote("ff").await.unwrap_err();
        refusing("too many learner members in cluster")
            .await
            .add_learner("https://a:2380")
            .await
            .unwrap_err();
    }

    #[tokio::test]
    async fn h62_an_answer_is_not_read_beyond_its_limit() {
        let (listener, connection) = connected(&Fence::default()).await;
        let never_ends = async {
            let (mut stream, _) = listener.accept().await.unwrap();
            assert!(stream.read(&mut [0; 4096]).await.unwrap() > 0);
            stream.write_all(b"HTTP/1.1 200 OK\r\n\r\n").await.unwrap();
            let _ = stream.write_all(&vec![b' '; 2 * MAX_BYTES]).await;
            std::future::pending().await
        };
        let answer =
            tokio::select! { answer = connection.members() => answer, answer = never_ends => answer };
        let error = format!("{:#}", answer.unwrap_err());
        assert!(error.contains("length limit exceeded"), "{error}");
    }
}
