//! What clients were told. It is an annotation of the Secret with their manifest, so both change in one write, and
//! `clusterctl move` takes both along.

use std::net::IpAddr;

use api::hosted::ServiceType;
use cluster_api::ApiEndpoint;
use serde::{Deserialize, Serialize};
use serde_json::json;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Record {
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

impl Record {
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

    /// Its address with another port.
    pub fn at(&self, port: u16) -> String {
        ApiEndpoint { host: self.address.clone(), port: port.into() }.to_string()
    }

    pub fn has_dns_name(&self) -> bool {
        self.address.parse::<IpAddr>().is_err()
    }
}

#[cfg(test)]
pub fn example(port: u16) -> Record {
    let record = json!({
        "server": {"address": "10.0.0.1", "port": port, "serviceType": "NodePort"}, "detected": true, "former": [],
        "endpoint": {"host": "lb", "port": 6443}, "onControllers": true, "credentials": "",
    });
    serde_json::from_value(record).unwrap()
}
