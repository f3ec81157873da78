//! A changed spec is tried before it is followed.
//!
//! The API server finds errors that the manager cannot: a taken node port, requests above limits, a quota, a policy. If
//! the objects were applied one after the other until one is refused, only a part of the new spec would take effect,
//! such as an address that leads to no pod.

use std::collections::BTreeMap;

use api::HostedCluster;
use api::hosted::former_service_annotations;
use cluster_api::ValidationError;
use jiff::{SignedDuration, Timestamp};
use kube::api::DynamicObject;
use kube::core::Status;
use reconcile::{Key, Reconcile};

use super::exposure::Endpoint;
use super::objects::config::Discovered;
use super::objects::{control_plane, etcd, routes, service};
use super::observe::Observed;
use super::template::Template;
use super::validation::wanted;
use super::wanted::Wanted;
use super::{Hosted, volumes};

/// A refused spec is tried again after this time, because a quota or a policy may have changed, which is not watched.
const RETRY: SignedDuration = SignedDuration::from_mins(5);
/// The same if the cause often ends soon: a taken node port, or a webhook that does not answer.
const RETRY_SOON: SignedDuration = SignedDuration::from_mins(1);

/// The generation of a spec, and the annotations that add to it.
type Revision = (Option<i64>, BTreeMap<String, String>);

fn revision(seen: &Observed) -> Revision {
    let mut annotations = seen.origin.service_annotations();
    annotations.extend(former_service_annotations(&seen.origin.annotations));
    (seen.generation, annotations)
}

/// What the API server answered about a spec.
#[derive(Clone, Debug)]
pub struct Trial {
    of: Revision,
    /// Why the spec cannot be followed.
    pub refusal: Option<ValidationError>,
    /// Until when the answer counts, unless the spec changes.
    pub until: Timestamp,
}

impl Hosted {
    /// Tries a spec, unless the last answer still counts.
    pub(super) async fn try_spec(
        &self,
        seen: &Observed,
        reconcile: &Reconcile<HostedCluster>,
    ) -> anyhow::Result<Option<Trial>> {
        let known = self.remember(&reconcile.key, |memory| memory.trial.clone());
        if let Some(known) = known.filter(|known| known.of == revision(seen) && known.until > seen.now) {
            return Ok(Some(known));
        }
        let Ok(wanted) = wanted(seen) else { return Ok(None) };
        for object in objects(seen, &wanted) {
            if let Some(status) = reconcile.refusal(&object).await? {
                return Ok(Some(self.remember_refusal(seen, &status).await));
            }
        }
        let until = seen.now.checked_add(RETRY).unwrap_or(seen.now);
        let trial = Trial { of: revision(seen), refusal: None, until };
        self.remember(&reconcile.key, |memory| memory.trial = Some(trial.clone()));
        Ok(Some(trial))
    }

    /// Remembers that the API server has refused an object that follows from the spec.
    pub(super) async fn remember_refusal(&self, seen: &Observed, status: &Status) -> Trial {
        let origin = &seen.origin;
        let port = workload::taken_node_port(&status.message);
        let delay = if port.is_none() && is_refusal(status) { RETRY } else { RETRY_SOON };
        let error = match port {
            Some(port) => {
                let holder = workload::node_port_holder(self.context.client(), &origin.namespace, port).await;
                let message =
                    format!("{port} is held by {holder}; choose another port, or portAllocation: Auto");
                ValidationError::new("spec.service", "", message)
            }
            None => ValidationError::new(
                "spec",
                "",
                format!("the API server refuses an object generated from it: {}", status.message),
            ),
        };
        let until = seen.now.checked_add(delay).unwrap_or(seen.now);
        let trial = Trial { of: revision(seen), refusal: Some(error), until };
        let key = Key::new(&*origin.namespace, &*origin.name);
        self.remember(&key, |memory| memory.trial = Some(trial.clone()));
        trial
    }
}

/// Whether the API server, a quota or a policy refuses an object because of its content.
pub fn is_refusal(status: &Status) -> bool {
    [400, 403, 422].contains(&status.code)
}

/// The objects with fields that come from the spec and that only the API server checks.
fn objects(seen: &Observed, wanted: &Wanted<'_>) -> Vec<DynamicObject> {
    let spec = wanted.spec;
    // The address of the API may not be known yet. Nothing that is checked depends on it.
    let endpoint = Endpoint { host: "192.0.2.1".to_owned(), port: spec.api_port(), node: None };
    let ports = (spec.api_port(), spec.konnectivity_port());
    let discovered = Discovered {
        endpoint: &endpoint,
        cluster_ips: &[],
        ports,
        former_addresses: &[],
        other_addresses: Vec::new(),
    };
    let template = |body| Template { body, annotations: BTreeMap::new(), is_new: true };
    let pods = control_plane::template(wanted, &discovered, &wanted.names.config_revision("trial"));
    let claims =
        volumes::live_or_new(seen, wanted, seen.control_plane.as_ref(), control_plane::claims(wanted));
    let mut objects =
        vec![service::service(wanted), control_plane::stateful_set(wanted, &claims, &template(pods))];
    objects
        .extend(routes::wanted_routes(wanted, &seen.routes, true).iter().map(|route| route.object(wanted)));
    if wanted.uses_etcd() {
        let claims = volumes::live_or_new(seen, wanted, seen.etcd.as_ref(), etcd::claims(wanted));
        let replicas = seen.etcd.as_ref().map_or(1, |set| set.fact.replicas);
        objects.push(etcd::stateful_set(wanted, replicas, &claims, &template(etcd::template(wanted))));
    }
    objects
}
