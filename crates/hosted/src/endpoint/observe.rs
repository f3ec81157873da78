//! The routes of a cluster behind an Ingress or a Gateway, and the handshake through them.

use anyhow::bail;
use api::hosted::CertificateType;
use cluster_api::ValidationError;
use jiff::SignedDuration;
use reconcile::{Key, Served};

use super::facts::attempt::Attempt;
use super::facts::routes::{Port, RouteBlocker};
use super::routing;
use crate::observe::{Reader, all};
use crate::observed::Observed;
use crate::observed::names::Names;

/// A host name may be held by the route of a deleted cluster, whose removal triggers no other cluster.
const ROUTE_MAY_BE_GONE: SignedDuration = SignedDuration::from_secs(10);

impl Reader<'_> {
    /// Finds the routes that exist, and what keeps those of the user's spec from being created. No disruptive step
    /// depends on them, so they always come from the caches.
    pub(crate) async fn read_routes(&self, observed: &mut Observed) -> anyhow::Result<()> {
        let Self { hosted, reconcile } = *self;
        let Key { namespace, name } = &reconcile.key;
        let ours = [("app", "k0smotron"), ("cluster", &**name)];
        let routes = &mut observed.routes;
        routes.objects = all(hosted.ingresses.list(namespace, &ours));
        let concerned = observed.spec.gateway.is_some() || observed.status.routing.is_some();
        let served = if concerned { hosted.tls_routes().listed().await } else { hosted.known_tls_routes() };
        let missing = match served {
            Served::Yes(cache) => {
                routes.objects.extend(all(cache.list(namespace, &ours)));
                routes.tls_route_version = Some(cache.resource().api_version.clone());
                None
            }
            _ if observed.spec.gateway.is_none() => None,
            Served::Pending => bail!("TLSRoutes have not been listed yet"),
            Served::Unknown(why) => Some(why),
            Served::No => Some(
                "needs the kind TLSRoute, which is not installed; install the CRDs of the Gateway API, before v1.5 those \
                 of its experimental channel"
                    .to_owned(),
            ),
        };
        let names = Names::new(name);
        let generated =
            [names.ingress(), names.tls_route(Port::Api.name()), names.tls_route(Port::Konnectivity.name())];
        routes.objects.retain(|route| generated.contains(&route.name) && observed.metadata.controls(route));
        routes.blocker =
            missing.map(|why| RouteBlocker::GatewayApiMissing(ValidationError::new("spec.gateway", "", why)));
        let mut hosts = observed.spec.routing().into_iter().flat_map(|routing| routing.hosts());
        let taken =
            hosts.find_map(|(path, host)| Some((path, host, hosted.other_owner(&reconcile.object, host)?)));
        if let Some((path, host, owner)) = taken {
            let remedy = if hosted.management.clusters.get(&owner).is_some() {
                format!("belongs to Cluster {owner}; choose another host name")
            } else {
                routes.retry = observed.now.checked_add(ROUTE_MAY_BE_GONE).ok();
                format!(
                    "belongs to a route of Cluster {owner}; choose another host name, or delete that route"
                )
            };
            routes.blocker = Some(RouteBlocker::HostTaken(ValidationError::new(path, host, remedy)));
        }
        Ok(())
    }

    /// Finds the host names that the cluster must not have, although they are in its routes or in the spec that it
    /// follows. Two clusters may have taken one at the same moment, and the recorded spec can be edited.
    pub(crate) fn find_forbidden_hosts(&self, observed: &mut Observed) {
        let cluster = &*self.reconcile.object;
        let mut hosts = routing::host_names(observed);
        hosts.retain(|host| {
            !api::is_host_name(host)
                || !routing::was_admitted(observed, cluster, host)
                || self.hosted.other_owner(cluster, host).is_some()
        });
        observed.routes.forbidden = hosts;
    }

    /// The last handshake with these settings, which is made now if one is due. `awaited`: the cluster waits for it.
    pub(crate) async fn shake_hands(
        &self,
        observed: &Observed,
        awaited: bool,
    ) -> anyhow::Result<Option<Attempt>> {
        let (key, spec) = (&self.reconcile.key, &observed.spec);
        let Some(routing) = spec.routing() else { return Ok(None) };
        let digest = routing::settings(observed);
        let last = self.remember(|memory| memory.attempt.clone()).filter(|last| last.digest == digest);
        let due = match &last {
            Some(last) => last.again.is_some_and(|again| again <= observed.now),
            None => !routing::was_verified(observed),
        };
        let ca = spec.certificate_secret(&key.name, CertificateType::Ca);
        let has_ca = observed.secret(&ca).is_some_and(|ca| ca.fact.certificate.is_some());
        // Without a Ready pod the routes lead nowhere.
        if !due || !api::is_host_name(routing.api_host) || !has_ca || observed.ready() == 0 {
            return Ok(last);
        }
        let (ca, _) = workload::keys::read_ca(self.hosted.context.client(), &key.namespace, &ca).await?;
        let result = workload::handshake(routing.api_host, routing.port, &ca).await?;
        let attempt =
            Attempt::after(last.as_ref(), observed.status.routing.as_ref(), digest, result, observed.now);
        let attempt = if awaited { attempt.awaited(observed.now) } else { attempt };
        self.remember(|memory| memory.attempt = Some(attempt.clone()));
        Ok(Some(attempt))
    }
}
