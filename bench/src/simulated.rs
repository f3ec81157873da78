//! Answers requests to the API servers and the etcds of simulated clusters, so that the manager can reconcile them,
//! and counts these requests.
//!
//! Each cluster has its own local address as `spec.externalAddress`, by which its API is recognised. An API
//! behind an ingress and an etcd member are recognised by the server name in the TLS handshake.
//! Both have certificates of the CAs of their cluster.
//! The clusters of a namespace can also be made unresponsive.

use std::collections::{HashMap, HashSet};
use std::net::{IpAddr, Ipv4Addr};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, PoisonError};

use anyhow::{Context, Result};
use k8s_openapi::api::core::v1::{Pod, Secret};
use kube::{Api, Client};
use rustls::ServerConfig;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::server::Acceptor;
use serde_json::{Value, json};
use tokio::io::{AsyncBufRead, AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio_rustls::LazyConfigAcceptor;

/// The maximum size of a request. Those of the manager have a few hundred bytes.
const MAX_SIZE: usize = 64 << 10;

/// The default of `spec.service.apiPort`.
pub const API_PORT: u16 = 30443;

/// Namespace, name and address of a cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Place {
    /// Its namespace.
    pub namespace: &'static str,
    /// Its name.
    pub name: String,
    /// The address of its API.
    pub address: Ipv4Addr,
    /// The name of the cluster in the same namespace whose CAs it uses.
    pub cas_of: String,
}

impl Place {
    /// The host name of its API behind an ingress.
    pub fn host_name(&self) -> String {
        format!("{}.{}.test", self.name, self.namespace)
    }
}

/// A part of a cluster that answers requests.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Part {
    Api,
    Etcd,
}

impl Part {
    fn port(self) -> u16 {
        match self {
            Self::Api => API_PORT,
            Self::Etcd => 2379,
        }
    }

    /// The suffix of the name of the Secret with its CA.
    fn ca(self) -> &'static str {
        match self {
            Self::Api => "ca",
            Self::Etcd => "etcd",
        }
    }
}

/// The running servers, which end when this value is dropped.
pub struct Simulated {
    servers: Arc<Servers>,
    tasks: tokio::task::JoinSet<()>,
}

impl Simulated {
    /// Starts the servers for these clusters. They answer as soon as the CAs exist.
    pub async fn serve(admin: &Client, places: Vec<Place>) -> Result<Self> {
        let names = |(at, place): (usize, &Place)| [(place.host_name(), at), (member(place), at)];
        let servers = Arc::new(Servers {
            admin: admin.clone(),
            by_address: places.iter().enumerate().map(|(at, place)| (place.address, at)).collect(),
            by_name: places.iter().enumerate().flat_map(names).collect(),
            places,
            identities: Mutex::default(),
            requests: AtomicUsize::new(0),
            silent: watch::Sender::new(None),
            unanswered: Mutex::default(),
        });
        let mut tasks = tokio::task::JoinSet::new();
        for part in [Part::Api, Part::Etcd] {
            let listener = TcpListener::bind((Ipv4Addr::UNSPECIFIED, part.port())).await;
            let listener = listener.with_context(|| format!("listen on port {}", part.port()))?;
            let servers = servers.clone();
            tasks.spawn(async move {
                while let Ok((stream, _)) = listener.accept().await {
                    let servers = servers.clone();
                    // An error concerns only this connection.
                    tokio::spawn(async move { servers.answer(part, stream).await });
                }
            });
        }
        Ok(Self { servers, tasks })
    }

    /// The number of requests so far.
    pub fn request_count(&self) -> usize {
        self.servers.requests.load(Ordering::Relaxed)
    }

    /// From now on the clusters of this namespace accept connections and never answer; `None`: all answer again.
    pub fn silence(&self, namespace: Option<&'static str>) {
        self.servers.silent.send_replace(namespace);
    }

    /// The number of API servers and etcds that have left a connection unanswered.
    pub fn unanswered(&self) -> usize {
        self.servers.unanswered.lock().unwrap_or_else(PoisonError::into_inner).len()
    }
}

impl Drop for Simulated {
    fn drop(&mut self) {
        self.tasks.abort_all();
    }
}

struct Servers {
    admin: Client,
    places: Vec<Place>,
    by_address: HashMap<Ipv4Addr, usize>,
    by_name: HashMap<String, usize>,
    identities: Mutex<HashMap<(Part, Ipv4Addr), Arc<ServerConfig>>>,
    requests: AtomicUsize,
    silent: watch::Sender<Option<&'static str>>,
    unanswered: Mutex<HashSet<(Part, Ipv4Addr)>>,
}

impl Servers {
    async fn answer(&self, part: Part, stream: TcpStream) -> Result<()> {
        let IpAddr::V4(address) = stream.local_addr()?.ip() else { return Ok(()) };
        stream.set_nodelay(true)?;
        let hello = LazyConfigAcceptor::new(Acceptor::default(), stream).await?;
        let called = hello.client_hello().server_name().unwrap_or_default().to_owned();
        let at = if called.is_empty() { self.by_address.get(&address) } else { self.by_name.get(&called) };
        let place = at.map(|at| &self.places[*at]);
        let place = place.with_context(|| format!("there is no cluster at {address} {called}"))?;
        if part == Part::Api && address != place.address {
            // An ingress controller that sent a client to the pod of another cluster would go unnoticed otherwise.
            let pods: Api<Pod> = Api::namespaced(self.admin.clone(), place.namespace);
            let own =
                pods.get(&format!("kmc-{}-0", place.name)).await?.status.and_then(|status| status.pod_ip);
            anyhow::ensure!(own == Some(address.to_string()), "{called} has led to {address}");
        }
        let mut silent = self.silent.subscribe();
        if *silent.borrow_and_update() == Some(place.namespace) {
            self.unanswered.lock().unwrap_or_else(PoisonError::into_inner).insert((part, place.address));
            silent.changed().await?;
            return Ok(());
        }
        let mut stream = BufReader::new(hello.into_stream(self.identity(part, place).await?).await?);
        while let Some((method, path)) = request(&mut stream).await? {
            self.requests.fetch_add(1, Ordering::Relaxed);
            let (status, body) = answer(place, &method, &path);
            let (body, kind) = (body.to_string(), "application/json");
            let length = body.len();
            let head =
                format!("HTTP/1.1 {status}\r\nContent-Type: {kind}\r\nContent-Length: {length}\r\n\r\n");
            stream.write_all((head + &body).as_bytes()).await?;
            stream.flush().await?;
        }
        Ok(())
    }

    /// A certificate that is issued by the CA of the cluster.
    async fn identity(&self, part: Part, place: &Place) -> Result<Arc<ServerConfig>> {
        let key = (part, place.address);
        let known = self.identities.lock().unwrap_or_else(PoisonError::into_inner).get(&key).cloned();
        if let Some(identity) = known {
            return Ok(identity);
        }
        let secrets: Api<Secret> = Api::namespaced(self.admin.clone(), place.namespace);
        let data = secrets.get(&format!("{}-{}", place.cas_of, part.ca())).await?.data.unwrap_or_default();
        let bytes = |key: &str| data.get(key).with_context(|| format!("the CA has no {key}"));
        let ca = pki::Ca::parse(&bytes("tls.crt")?.0, Some(&bytes("tls.key")?.0))?;
        let template = pki::CertificateTemplate {
            common_name: "simulated".to_owned(),
            organizations: Vec::new(),
            sans: vec![
                pki::San::Ip(place.address.into()),
                pki::San::Dns(member(place)),
                pki::San::Dns(place.host_name()),
            ],
            usage: pki::Usage::Server,
            days: 1,
            not_after: None,
            key: Some(pki::KeyKind::EcdsaP256),
        };
        let pair = ca.issue(&template, now())?;
        let chain = vec![CertificateDer::from_pem_slice(pair.certificate.as_bytes())?];
        let private = PrivateKeyDer::from_pem_slice(pair.key.expose())?;
        let identity = Arc::new(
            ServerConfig::builder_with_provider(Arc::new(rustls::crypto::aws_lc_rs::default_provider()))
                .with_safe_default_protocol_versions()?
                .with_no_client_auth()
                .with_single_cert(chain, private)?,
        );
        let mut all = self.identities.lock().unwrap_or_else(PoisonError::into_inner);
        Ok(all.entry(key).or_insert(identity).clone())
    }
}

/// The server name of the only etcd member of a cluster.
fn member(place: &Place) -> String {
    let Place { namespace, name, .. } = place;
    format!("kmc-{name}-etcd-0.kmc-{name}-etcd.{namespace}.svc")
}

/// Reads a request and returns its method and path in lower case; `None` if the connection was closed.
async fn request(stream: &mut (impl AsyncBufRead + Unpin)) -> Result<Option<(String, String)>> {
    let mut head = Vec::new();
    while !head.ends_with(b"\r\n\r\n") {
        let mut limited = (&mut *stream).take(MAX_SIZE as u64);
        let Ok(1..) = limited.read_until(b'\n', &mut head).await else { return Ok(None) };
        anyhow::ensure!(head.len() < MAX_SIZE, "the headers of a request have more than {MAX_SIZE} bytes");
    }
    let head = String::from_utf8_lossy(&head).to_lowercase();
    let length = head.lines().find_map(|line| line.strip_prefix("content-length:")?.trim().parse().ok());
    let length: usize = length.unwrap_or_default();
    anyhow::ensure!(length < MAX_SIZE, "a request with {length} bytes");
    stream.read_exact(&mut vec![0; length]).await?;
    let mut words = head.split(' ').map(str::to_owned);
    Ok(words.next().zip(words.next()))
}

fn answer(place: &Place, method: &str, path: &str) -> (&'static str, Value) {
    const ID: &str = "2";
    const K0S: &str = "k0s.k0sproject.io/v1beta1";
    let header = json!({"cluster_id": "1", "member_id": ID});
    let name = &place.name;
    match (method, path.split('?').next().unwrap_or_default()) {
        // A join token, which is not read again.
        ("post", "/api/v1/namespaces/kube-system/secrets") => {
            ("201 Created", json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "token"}}))
        }
        (_, "/api/v1/namespaces/kube-system") => {
            let metadata = json!({"name": "kube-system", "uid": format!("simulated-{name}")});
            ("200 OK", json!({"apiVersion": "v1", "kind": "Namespace", "metadata": metadata}))
        }
        (_, "/api/v1/componentstatuses") => {
            let item = |name| json!({"metadata": {"name": name}, "conditions": [{"type": "Healthy", "status": "True"}]});
            ("200 OK", json!({"items": (["scheduler", "controller-manager", "etcd-0"].map(item))}))
        }
        (_, "/api/v1/nodes") => ("200 OK", json!({"metadata": {}, "items": []})),
        (_, "/api/v1/namespaces/kube-system/events") => {
            ("200 OK", json!({"items": [{"reason": "SuccessfulReconcile"}]}))
        }
        // The Go manager discovers the resources first, and writes the ClusterConfig.
        (_, "/api") => ("200 OK", json!({"kind": "APIVersions", "versions": ["v1"]})),
        (_, "/api/v1") => ("200 OK", resources("v1", "namespaces", "Namespace")),
        (_, "/apis") => {
            let version = json!({"groupVersion": K0S, "version": "v1beta1"});
            let group =
                json!({"name": "k0s.k0sproject.io", "versions": [version], "preferredVersion": version});
            ("200 OK", json!({"apiVersion": "v1", "kind": "APIGroupList", "groups": [group]}))
        }
        (_, "/apis/k0s.k0sproject.io/v1beta1") => {
            ("200 OK", resources(K0S, "clusterconfigs", "ClusterConfig"))
        }
        (_, "/apis/k0s.k0sproject.io/v1beta1/namespaces/kube-system/clusterconfigs/k0s") => {
            let metadata = json!({"name": "k0s", "namespace": "kube-system", "resourceVersion": "1"});
            ("200 OK", json!({"apiVersion": K0S, "kind": "ClusterConfig", "metadata": metadata, "spec": {}}))
        }
        (_, "/v3/cluster/member/list") => {
            let peer = format!("https://{}:2380", member(place));
            let one = json!({"ID": ID, "name": format!("kmc-{name}-etcd-0"), "peerURLs": [peer]});
            ("200 OK", json!({"header": header, "members": [one]}))
        }
        (_, "/v3/maintenance/status") => ("200 OK", json!({"header": header, "leader": ID})),
        (method, path) => {
            let message = format!("{method} {path} is not simulated");
            let failure = json!({"apiVersion": "v1", "kind": "Status", "status": "Failure", "message": message,
                "reason": "NotFound", "code": 404});
            ("404 Not Found", failure)
        }
    }
}

/// The discovery document of a group with one resource.
fn resources(version: &str, name: &str, kind: &str) -> Value {
    let one =
        json!({"name": name, "kind": kind, "namespaced": kind != "Namespace", "verbs": ["get", "patch"]});
    json!({"kind": "APIResourceList", "groupVersion": version, "resources": [one]})
}

/// The time from which a new certificate is valid.
#[allow(clippy::disallowed_methods)] // there is no reconcile with a clock here
pub fn now() -> jiff::Timestamp {
    jiff::Timestamp::now()
}
