//! Deletes what is no longer needed (H-8): config Secrets that no pod uses, the record of a StatefulSet that has been
//! replaced, the Service of a former type, and former routes.

use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::core::v1::{ConfigMap, Secret, Service};
use k8s_openapi::api::networking::v1::Ingress;
use kube::ResourceExt as _;
use kube::api::{ApiResource, GroupVersionKind};
use reconcile::{Effect, ObjectId};

use super::remove;
use crate::cluster::act::Action;
use crate::cluster::facts::{SecretFact, Seen, SetFact};
use crate::cluster::growth::Growth;
use crate::cluster::labels::{CLUSTER_UID, COMPONENT};
use crate::cluster::objects::{konnectivity, routes};
use crate::cluster::observe::count;
use crate::cluster::replacement;
use crate::cluster::routing::TLS_ROUTE;
use crate::cluster::situation::Situation;

/// How long the Service of a former type stays after the new one was created, so that workers and users can learn the
/// new address (H-38).
pub const FORMER_SERVICE: SignedDuration = SignedDuration::from_mins(10);

pub(super) fn prune(situation: &Situation<'_>) -> Vec<Effect<Action>> {
    let (seen, wanted) = (situation.seen, &situation.wanted);
    let mut effects = Vec::new();
    // While a pod is being replaced, all pods that exist may be Ready. So their number matters, too.
    let rolled_out = situation.control_plane_applied()
        && seen.ready() >= wanted.spec.effective_replicas()
        && seen.pods.iter().all(|pod| pod.fact.ready_since.is_some());
    if rolled_out {
        let in_use = |name: &str| {
            situation.config_secret.as_deref() == Some(name)
                || seen.pods.iter().any(|pod| pod.fact.config.as_deref() == Some(name))
        };
        let ours = |secret: &&Seen<SecretFact>| {
            secret.labels.get(CLUSTER_UID) == Some(&seen.origin.uid)
                && secret.labels.get(COMPONENT).is_some_and(|component| component == "cluster-config")
        };
        let unused =
            seen.secrets.iter().filter(ours).filter(|secret| !secret.deleting && !in_use(&secret.name));
        effects.extend(unused.map(|secret| remove::<Secret>(seen, &secret.name, &secret.uid)));
    }
    let is_replaced = |set: &Seen<SetFact>| {
        let outdated = |growth: &Growth<'_>| growth.set().name == set.name && growth.size.differs();
        set.deleting || set.fact.recorded || situation.growths.iter().any(outdated)
    };
    let sets = seen.etcd.iter().chain(&seen.control_plane).filter(|set| !is_replaced(set));
    let records = sets.filter_map(|set| replacement::record_of(seen, &set.name));
    effects.extend(records.map(|record| remove::<Secret>(seen, &record.name, &record.uid)));
    let serves = situation.endpoint().is_some() && rolled_out && seen.ready() > 0;
    if serves && former_service_until(situation).is_some_and(|until| until <= seen.now) {
        let needed = services(situation);
        let former = seen.services.iter().filter(|service| {
            !service.deleting
                && !needed.contains(&service.name)
                && service.labels.get(CLUSTER_UID) == Some(&seen.origin.uid)
        });
        effects.extend(former.map(|service| remove::<Service>(seen, &service.name, &service.uid)));
    }
    if serves && !situation.templates_held_back && situation.updated_replicas() == count(seen.pods.len()) {
        effects.extend(former_routing(situation));
    }
    effects
}

/// Routes that the spec no longer has, and the manifests for workers behind them. No pod mounts these any more.
fn former_routing(situation: &Situation<'_>) -> Vec<Effect<Action>> {
    let (seen, wanted) = (situation.seen, &situation.wanted);
    let needed = routes::routes(wanted, &seen.routes);
    let mut effects = Vec::new();
    for route in &seen.routes.objects {
        if route.deleting || needed.iter().any(|needed| needed.name_any() == route.name) {
            continue;
        }
        let mut what = ObjectId::of::<Ingress>(&seen.origin.namespace, &route.name);
        if !route.fact.is_ingress {
            let version = seen.routes.tls_route_version.as_deref().and_then(|it| it.split_once('/'));
            let Some((group, version)) = version else { continue };
            what.resource = ApiResource::from_gvk_with_plural(
                &GroupVersionKind::gvk(group, version, TLS_ROUTE.1),
                TLS_ROUTE.2,
            );
        }
        effects.push(Effect::Delete { what, uid: route.uid.clone() });
    }
    let ours = |controller: &Option<String>| controller.as_ref() == Some(&seen.origin.uid);
    let proxy = seen.secret(&wanted.names.worker_proxy()).filter(|_| wanted.spec.routing().is_none());
    let proxy = proxy.filter(|secret| !secret.deleting && ours(&secret.controller));
    effects.extend(proxy.map(|secret| remove::<Secret>(seen, &secret.name, &secret.uid)));
    let agents = seen.config_map(&wanted.names.konnectivity()).filter(|_| !konnectivity::is_needed(wanted));
    let agents = agents.filter(|map| !map.deleting && ours(&map.controller));
    effects.extend(agents.map(|map| remove::<ConfigMap>(seen, &map.name, &map.uid)));
    effects
}

/// When the Service of a former type may be deleted, if there is one and that is later.
pub(super) fn former_service_timer(situation: &Situation<'_>) -> Option<Timestamp> {
    let (seen, needed) = (situation.seen, services(situation));
    let former = seen.services.iter().any(|service| !service.deleting && !needed.contains(&service.name));
    former_service_until(situation).filter(|until| former && *until > seen.now)
}

fn former_service_until(situation: &Situation<'_>) -> Option<Timestamp> {
    let service = situation.seen.service(&situation.wanted.service_name())?;
    service.created?.checked_add(FORMER_SERVICE).ok()
}

/// The names of the Services that the cluster needs.
fn services(situation: &Situation<'_>) -> [String; 3] {
    let names = &situation.wanted.names;
    [situation.wanted.service_name(), names.etcd_peers(), names.etcd_clients()]
}
