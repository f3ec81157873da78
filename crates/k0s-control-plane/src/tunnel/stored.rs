//! The record, facts and actions of a tunnel.

use std::net::IpAddr;
use std::sync::Arc;

use api::hosted::ServiceType;
use cluster_api::ApiEndpoint;
use k8s_openapi::api::core::v1::ServicePort;
use reconcile::Entry;
use serde::{Deserialize, Serialize};
use serde_json::json;
use workload::{SecretFact, TunnelClients, keys};

/// What clients were told. It is an annotation of the Secret with their manifest, so both change in one write, and
/// `clusterctl move` takes both along.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct TunnelRecord {
    /// Where clients connect.
    pub server: Server,
    /// The address was not chosen by the user.
    pub detected: bool,
    /// The endpoint of the Cluster, to which clients pass connections.
    pub endpoint: ApiEndpoint,
    /// The image, if the user has chosen one.
    pub image: Option<String>,
    /// Controllers have kubelets, so clients run only there.
    pub on_controllers: bool,
    /// A digest of the token and the certificates.
    pub credentials: String,
    /// Where some clients may still connect.
    pub former: Vec<Server>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Server {
    pub address: String,
    pub port: u16,
    pub service_type: ServiceType,
}

impl TunnelRecord {
    /// Identifies the manifest. It does not cover our defaults, so that a new release replaces no Machine.
    pub fn digest(&self) -> String {
        let Self { server, endpoint, image, on_controllers, credentials, .. } = self;
        let settings =
            json!([server.address, server.port, endpoint.to_string(), image, on_controllers, credentials]);
        workload::digest(settings.to_string().as_bytes())[..16].to_owned()
    }
}

impl Server {
    /// `address:port`
    pub fn socket(&self) -> String {
        self.at(self.port)
    }

    /// The server's address with another port.
    pub fn at(&self, port: u16) -> String {
        ApiEndpoint { host: self.address.clone(), port: port.into() }.to_string()
    }

    pub fn has_dns_name(&self) -> bool {
        self.address.parse::<IpAddr>().is_err()
    }
}

pub type Found<F> = Option<Arc<Entry<F>>>;

/// What exists of a tunnel.
#[derive(Clone, Default)]
pub struct Facts {
    /// The Secret with the credentials and the manifest.
    pub secret: Found<SecretFact>,
    pub record: Option<TunnelRecord>,
    pub config: Found<SecretFact>,
    /// The Deployment, and whether its pod is Ready, which means that a client is connected.
    pub server: Found<bool>,
    pub public: Found<ServiceFact>,
    pub internal: Found<ServiceFact>,
    /// The kubeconfig that Cluster API uses.
    pub kubeconfig: Found<SecretFact>,
    /// The kubeconfigs for users, of both modes.
    pub user_kubeconfigs: Vec<Arc<Entry<SecretFact>>>,
    /// The words in their names with which these would be the kubeconfigs of other Clusters.
    pub taken_words: Vec<&'static str>,
    /// The state of those of the present mode.
    pub keys: keys::Verdict,
    /// The address of a node of the management cluster. It is read only when one has to be chosen.
    pub node_address: Option<String>,
    /// All clients use the present address and port. It is read only when the Machines have been replaced for that.
    pub clients_have_moved: bool,
    /// The tunnel's clients are read only before a Machine is deleted, and while they keep a former port open.
    pub clients: TunnelClients,
}

/// What matters of a Service.
#[derive(Clone, Default)]
pub struct ServiceFact {
    pub ports: Vec<ServicePort>,
    pub cluster_ip: Option<String>,
    pub balancers: Vec<String>,
}

#[derive(Clone, Debug, PartialEq)]
pub enum Action {
    /// Generate the credentials that are missing, and store the manifest with this record.
    WriteSecret(TunnelRecord),
    WriteKubeconfigs(keys::Action),
    /// Give the pods of the client in the workload cluster the settings of this record.
    CorrectClients(TunnelRecord),
    /// Delete the client in the workload cluster, and then the Secret with this uid.
    Remove(String),
}

#[cfg(test)]
pub fn example(port: u16) -> TunnelRecord {
    let record = json!({
        "server": {"address": "10.0.0.1", "port": port, "serviceType": "NodePort"}, "detected": true, "former": [],
        "endpoint": {"host": "lb", "port": 6443}, "onControllers": true, "credentials": "",
    });
    serde_json::from_value(record).unwrap()
}
