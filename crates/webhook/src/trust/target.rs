//! An object that tells the API server whom to trust: a CRD or a webhook configuration.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use kube::ResourceExt;
use kube::api::DynamicObject;
use serde_json::{Value, json};

use crate::Service;
use crate::renewal::Bundle;

/// With this annotation cert-manager would replace the bundles again.
const INJECTION: &str = "cert-manager.io/inject-ca-from";

pub struct Target {
    version: String,
    is_injected: bool,
    /// The bundle of each webhook that calls our Service, and the JSON pointer to its `clientConfig`.
    pub bundles: Vec<(String, Bundle)>,
}

impl Target {
    pub fn of(object: &DynamicObject, service: &Service) -> Self {
        let webhooks = object.data["webhooks"].as_array().map_or(0, Vec::len);
        let pointers = (0..webhooks).map(|index| format!("/webhooks/{index}/clientConfig"));
        let bundles =
            pointers.chain(["/spec/conversion/webhook/clientConfig".to_owned()]).filter_map(|pointer| {
                let config = object.data.pointer(&pointer)?;
                let called = &config["service"];
                (called["name"] == service.name && called["namespace"] == service.namespace)
                    .then(|| (pointer, decode(config["caBundle"].as_str().unwrap_or_default())))
            });
        Self {
            version: object.resource_version().unwrap_or_default(),
            is_injected: object.annotations().contains_key(INJECTION),
            bundles: bundles.collect(),
        }
    }

    /// The JSON patch after which each bundle has `ours`, and no others unless they are to stay; `None` if that is so.
    pub fn patch(&self, ours: &[&[u8]], others_stay: bool) -> Option<Value> {
        let mut operations = Vec::new();
        for (pointer, bundle) in &self.bundles {
            let mut desired = bundle.clone();
            desired.retain(|der| others_stay || ours.contains(&der.as_slice()));
            desired.extend(ours.iter().map(|der| der.to_vec()).filter(|der| !bundle.contains(der)));
            if desired != *bundle {
                operations.push(
                    json!({"op": "add", "path": format!("{pointer}/caBundle"), "value": encode(&desired)}),
                );
            }
        }
        if operations.is_empty() {
            return None;
        }
        if self.is_injected && others_stay {
            let path = format!("/metadata/annotations/{}", INJECTION.replace('/', "~1"));
            operations.push(json!({"op": "remove", "path": path}));
        }
        operations.push(json!({"op": "replace", "path": "/metadata/resourceVersion", "value": self.version}));
        Some(operations.into())
    }
}

/// What is no certificate is left out, and so disappears with the next write.
fn decode(text: &str) -> Bundle {
    let blocks = pem::parse_many(STANDARD.decode(text).unwrap_or_default()).unwrap_or_default();
    let mut all: Bundle = blocks.into_iter().map(pem::Pem::into_contents).collect();
    all.retain(|der| x509_parser::parse_x509_certificate(der).is_ok());
    all.sort();
    all.dedup();
    all
}

fn encode(bundle: &Bundle) -> String {
    let blocks: Vec<_> = bundle.iter().map(|der| pem::Pem::new("CERTIFICATE", der.as_slice())).collect();
    STANDARD.encode(pem::encode_many_config(
        &blocks,
        pem::EncodeConfig::new().set_line_ending(pem::LineEnding::LF),
    ))
}
