//! The Service of the webhooks and their configurations. Each bundle has its own, so that no provider needs another one.
//! They contain no CA bundle: the manager adds that, and a later apply leaves it alone.

use api::admission::{ENTRIES, Entry};
use api::kinds::Kind;
use serde_json::{Value, json};

use super::objects::selector;
use super::{Bundle, NAMESPACE};
use crate::mode::Mode;

/// Where the Secret of cert-manager is mounted, if it exists.
pub(crate) const CERTIFICATE_DIR: &str = "/tmp/k8s-webhook-server/serving-certs";

/// With it, labels and finalizers can be changed without a webhook (P-13).
const SPEC_CHANGES: &str =
    "oldObject == null || !has(object.spec) || !has(oldObject.spec) || object.spec != oldObject.spec";

pub(crate) struct WebhookNames {
    pub service: String,
    /// The Secret of a self-signed certificate.
    pub secret: String,
    pub validating: String,
}

impl WebhookNames {
    pub fn of(mode: Mode) -> Self {
        let suffix = mode.suffix();
        Self {
            service: format!("{}{suffix}", api::crd::WEBHOOK_SERVICE),
            secret: format!("k0smotron-webhook-tls{suffix}"),
            validating: format!("k0smotron-validating-webhook-configuration{suffix}"),
        }
    }
}

pub(super) fn convert_by_own_service(crd: &mut Value, bundle: Bundle) {
    crd["spec"]["conversion"]["webhook"]["clientConfig"]["service"]["name"] =
        WebhookNames::of(bundle.runs()).service.into();
}

pub(super) fn objects(bundle: Bundle) -> Vec<Value> {
    let names = WebhookNames::of(bundle.runs());
    let validating = bundle.runs().kinds().filter_map(|kind| {
        let entry = ENTRIES.iter().find(|entry| entry.kind == kind.kind)?;
        Some(validating(entry, kind, &names.service))
    });
    let mut all = vec![
        json!({
            "apiVersion": "v1", "kind": "Service",
            "metadata": { "name": names.service, "namespace": NAMESPACE },
            "spec": {
                "selector": selector(bundle),
                "ports": [{ "port": 443, "protocol": "TCP", "targetPort": 9443 }],
            },
        }),
        json!({
            "apiVersion": "admissionregistration.k8s.io/v1", "kind": "ValidatingWebhookConfiguration",
            "metadata": { "name": names.validating },
            "webhooks": validating.collect::<Vec<_>>(),
        }),
    ];
    if bundle != Bundle::Infrastructure {
        // Nothing is mutated. This replaces the configuration of the Go implementation, which would still be called.
        // With an empty list in place of none, the second server-side apply would count as a change.
        all.push(json!({
            "apiVersion": "admissionregistration.k8s.io/v1", "kind": "MutatingWebhookConfiguration",
            "metadata": { "name": format!("k0smotron-mutating-webhook-configuration{}", bundle.suffix()) },
        }));
    }
    all
}

fn validating(entry: &Entry, kind: &Kind, service: &str) -> Value {
    json!({
        "name": entry.name,
        "admissionReviewVersions": ["v1"],
        "clientConfig": { "service": { "namespace": NAMESPACE, "name": service, "path": entry.path() } },
        "rules": [{
            "apiGroups": [kind.group], "apiVersions": ["v1beta2"], "resources": [kind.plural],
            "operations": ["CREATE", "UPDATE"],
        }],
        "matchPolicy": "Equivalent",
        "matchConditions": [{ "name": "spec-changes", "expression": SPEC_CHANGES }],
        "sideEffects": "None",
        // The controllers know all rules too, and a manager that is away must not stop a restore.
        "failurePolicy": "Ignore",
        "timeoutSeconds": 5,
    })
}
