//! The routes of a cluster behind an Ingress or a Gateway, and the handshake through them.

use anyhow::bail;
use api::hosted::CertificateType;
use api::{HostedCluster, HostedControlPlaneSpec};
use cluster_api::ValidationError;
use reconcile::{Key, Reconcile, Served};
use serde_json::json;

use super::{Observed, all};
use crate::cluster::routing::{self, Attempt, Obstacle};
use crate::cluster::{Hosted, accepted};

impl Hosted {
    /// Finds the routes that exist, and what keeps those of the user's spec from being created. No disruptive step
    /// depends on them, so they always come from the caches.
    pub(super) async fn read_routes(
        &self,
        reconcile: &Reconcile<HostedCluster>,
        seen: &mut Observed,
    ) -> anyhow::Result<()> {
        let Key { namespace, name } = &reconcile.key;
        let ours = [("app", "k0smotron"), ("cluster", &**name)];
        let routes = &mut seen.routes;
        routes.objects = all(self.ingresses.list(namespace, &ours));
        let concerned = seen.spec.gateway.is_some() || seen.status.routing.is_some();
        let served = if concerned { self.tls_routes.listed().await } else { self.tls_routes.now() };
        let missing = match served {
            Served::Yes(cache) => {
                routes.objects.extend(all(cache.list(namespace, &ours)));
                routes.tls_route_version = Some(cache.resource().api_version.clone());
                None
            }
            _ if seen.spec.gateway.is_none() => None,
            Served::Pending => bail!("TLSRoutes have not been listed yet"),
            Served::Unknown(why) => Some(why),
            Served::No => Some(
                "needs the kind TLSRoute, which is not installed; install the CRDs of the Gateway API, before v1.5 those \
                 of its experimental channel"
                    .to_owned(),
            ),
        };
        routes.objects.retain(|route| route.controller.as_ref() == Some(&seen.origin.uid));
        if seen.spec.routing().is_some() {
            let clusters = self.clusters.all();
            let taken = routing::taken(&reconcile.object, clusters.iter().map(|entry| &entry.fact));
            let missing = missing.map(|why| ValidationError::new("spec.gateway", "", why));
            routes.obstacle = taken.map(Obstacle::HostTaken).or(missing.map(Obstacle::GatewayApiMissing));
        }
        Ok(())
    }

    /// Tries the routes. A running cluster keeps its recorded address for as long as new ones do not work.
    pub(super) async fn try_routes(
        &self,
        reconcile: &Reconcile<HostedCluster>,
        seen: &mut Observed,
    ) -> anyhow::Result<()> {
        if seen.spec.routing().is_none() {
            self.remember(&reconcile.key, |memory| memory.attempt = None);
            return Ok(());
        }
        seen.routes.attempt = self.shake_hands(&reconcile.key, seen).await?;
        let may_move = seen.control_plane.is_some()
            && seen.refused.is_empty()
            && accepted::record_of(seen).is_some()
            && !accepted::is_recorded(seen);
        if may_move
            && let Some(recorded) = self.recorded_spec(reconcile).await?
            && address(&recorded) != address(&seen.spec)
        {
            seen.routes.next = Some(Box::new(seen.spec.clone()));
            match routing::problem(seen) {
                Some(_) => accepted::keep_address(&mut seen.spec, recorded),
                None => seen.routes.next = None,
            }
        }
        Ok(())
    }

    /// The last handshake with these settings, which is made now if one is due.
    async fn shake_hands(&self, key: &Key, seen: &Observed) -> anyhow::Result<Option<Attempt>> {
        let spec = &seen.spec;
        let Some(routing) = spec.routing() else { return Ok(None) };
        let digest = k0s::digest(&json!([spec.ingress, spec.gateway, seen.origin.service_annotations()]));
        let last = self.remember(key, |memory| memory.attempt.clone()).filter(|last| last.digest == digest);
        let status = seen.status.routing.as_ref();
        let due = match &last {
            Some(last) => last.again.is_some_and(|again| again <= seen.now),
            None => {
                !status.is_some_and(|it| it.verified == Some(true) && it.checked.as_ref() == Some(&digest))
            }
        };
        let ca = spec.certificate_secret(&key.name, CertificateType::Ca);
        let has_ca = seen.secret(&ca).is_some_and(|ca| ca.fact.certificate.is_some());
        let is_valid = seen.errors.is_empty() || !seen.refused.is_empty();
        // Without a Ready pod the routes lead nowhere.
        if !due || !is_valid || !has_ca || seen.ready() == 0 {
            return Ok(last);
        }
        let (ca, _) = workload::keys::read_ca(self.context.client(), &key.namespace, &ca).await?;
        let result = workload::handshake(routing.api_host, routing.port, &ca).await?;
        let attempt = Attempt::after(last.as_ref(), status, digest, result, seen.now);
        self.remember(key, |memory| memory.attempt = Some(attempt.clone()));
        Ok(Some(attempt))
    }
}

/// What workers know of the routes, and the kind of these.
fn address(spec: &HostedControlPlaneSpec) -> Option<(&str, &str, &str, u16)> {
    spec.routing().map(|routing| (routing.path, routing.api_host, routing.konnectivity_host, routing.port))
}
