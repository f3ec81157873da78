//! Objects of somebody else under names that this cluster needs (H-7).

use api::HostedCluster;
use kube::api::DynamicObject;
use kube::core::PartialObjectMeta;
use kube::{Api, ResourceExt as _};
use reconcile::{Cache, Reconcile, Served};

use crate::cluster::clients::hosted::Hosted;
use crate::cluster::model::facts::Seen;
use crate::cluster::model::labels::Origin;
use crate::cluster::model::observed::{ForeignObject, Observed};
use crate::cluster::objects::inventory::{Item, Kind};
use crate::cluster::objects::routes::{self, wanted_routes};
use crate::cluster::rules::spec::validation;

/// What has a name that the cluster needs.
enum Found {
    Ours,
    Foreign(ForeignObject),
    /// Kind and name.
    Nothing(String, String),
}

impl Hosted {
    /// Finds them, and the objects that are missing. Those that the caches know are not read again.
    pub(super) async fn read_foreign_objects(
        &self,
        reconcile: &Reconcile<HostedCluster>,
        seen: &mut Observed,
        parts: &[Item],
    ) -> anyhow::Result<()> {
        let origin = &seen.origin;
        let ask = reconcile.found_name_taken() || !seen.is_new();
        let mut found = Vec::new();
        let wanted = seen.spec.routing().and_then(|_| validation::wanted(seen).ok());
        for route in
            wanted.iter().flat_map(|wanted| wanted_routes(wanted, &seen.routes, false)).collect::<Vec<_>>()
        {
            let cache = match (route.kind, self.known_tls_routes()) {
                (routes::Kind::Tls(..), Served::Yes(cache)) => cache,
                (routes::Kind::Tls(..), _) => continue,
                (routes::Kind::Ingress(_), _) => self.ingresses.clone(),
            };
            found.push(self.find(reconcile, origin, ask, &cache, &route.name).await?);
        }
        for Item { kind, name, .. } in parts {
            found.push(match kind {
                Kind::Service => self.find(reconcile, origin, ask, &self.services, name).await?,
                Kind::ConfigMap => self.find(reconcile, origin, ask, &self.config_maps, name).await?,
                Kind::StatefulSet => self.find(reconcile, origin, ask, &self.sets, name).await?,
                Kind::NetworkPolicy => self.find(reconcile, origin, ask, &self.policies, name).await?,
                // Those of users are used, or given way to.
                Kind::Secret | Kind::PodDisruptionBudget => continue,
            });
        }
        for one in found {
            match one {
                Found::Ours => {}
                Found::Foreign(object) => seen.foreign.push(object),
                Found::Nothing(kind, name) => seen.absent.push((kind, name)),
            }
        }
        Ok(())
    }

    /// What has this name. `ask`: the API server may be asked.
    async fn find<F: Clone + Send + Sync + 'static>(
        &self,
        reconcile: &Reconcile<HostedCluster>,
        origin: &Origin,
        ask: bool,
        cache: &Cache<F>,
        name: &str,
    ) -> anyhow::Result<Found> {
        let kind = &cache.resource().kind;
        if let Some(entry) = reconcile.get_here(cache, name).await? {
            let foreign = foreign_object(&Seen::of(&entry), origin, kind);
            return Ok(foreign.map_or(Found::Ours, Found::Foreign));
        }
        let nothing = Found::Nothing(kind.clone(), name.to_owned());
        if !ask {
            return Ok(nothing);
        }
        // The watch does not select it: it does not exist, or somebody else has created it.
        let api: Api<PartialObjectMeta<DynamicObject>> =
            Api::namespaced_with(self.context.client().clone(), &reconcile.key.namespace, cache.resource());
        let Some(found) = api.get_metadata_opt(name).await? else { return Ok(nothing) };
        let labels = found.labels();
        let ours = labels.get("app").is_some_and(|app| app == "k0smotron")
            && labels.get("cluster") == Some(&reconcile.key.name);
        let belongs = found.owner_references().iter().any(|owner| origin.is(&owner.uid));
        if ours || belongs {
            return Ok(Found::Ours);
        }
        let controller = found.owner_references().iter().find(|owner| owner.controller == Some(true));
        let owner = controller.map(|owner| format!("{} {}", owner.kind, owner.name));
        Ok(Found::Foreign(ForeignObject { object: format!("{kind} {name}"), owner }))
    }
}

/// The object, if it is somebody else's.
fn foreign_object<F>(object: &Seen<F>, origin: &Origin, kind: &str) -> Option<ForeignObject> {
    (!origin.ownership(object).is_writable()).then(|| ForeignObject {
        object: format!("{kind} {}", object.name),
        owner: object.controller.as_ref().and(object.controller_name.clone()),
    })
}

/// Takes StatefulSets of others out of the observation, so that nothing is derived from them.
pub(super) fn set_aside(seen: &mut Observed) {
    for set in [&mut seen.control_plane, &mut seen.etcd] {
        let taken = set.take_if(|set| !seen.origin.ownership(set).is_writable());
        seen.foreign.extend(taken.and_then(|set| foreign_object(&set, &seen.origin, "StatefulSet")));
    }
}
