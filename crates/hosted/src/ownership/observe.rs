//! Objects of somebody else under names that this cluster needs (H-7).

use kube::ResourceExt as _;
use reconcile::{Cache, Served};

use crate::desired::validation;
use crate::observe::Reader;
use crate::observed::facts::Object;
use crate::observed::labels::ClusterMetadata;
use crate::observed::{ForeignObject, Observed};
use crate::resources::inventory::{Item, Kind};
use crate::resources::routes::{self, Route, desired_routes};

impl Reader<'_> {
    /// Finds the objects of others, and the objects that are missing. Those that the caches know are not read again.
    pub(crate) async fn read_foreign_objects(
        &self,
        observed: &mut Observed,
        parts: &[Item],
    ) -> anyhow::Result<()> {
        let desired = observed.spec.routing().and_then(|_| validation::desired(observed).ok());
        let routes = desired.iter().flat_map(|desired| desired_routes(desired, &observed.routes, false));
        let with_cache = |route: Route<'_>| match (route.kind, self.hosted.known_tls_routes()) {
            (routes::Kind::Tls(..), Served::Yes(cache)) => Some((route.name, cache)),
            (routes::Kind::Tls(..), _) => None,
            (routes::Kind::Ingress(_), _) => Some((route.name, self.hosted.ingresses.clone())),
        };
        for (name, cache) in routes.filter_map(with_cache).collect::<Vec<_>>() {
            self.find(observed, &cache, &name).await?;
        }
        for Item { kind, name, .. } in parts {
            match kind {
                Kind::Service => self.find(observed, &self.hosted.services, name).await?,
                Kind::ConfigMap => self.find(observed, &self.hosted.config_maps, name).await?,
                Kind::StatefulSet => self.find(observed, &self.hosted.sets, name).await?,
                Kind::NetworkPolicy => self.find(observed, &self.hosted.policies, name).await?,
                // Those of users are used, or given way to.
                Kind::Secret | Kind::PodDisruptionBudget => {}
            }
        }
        Ok(())
    }

    /// Notes if nothing has this name, or an object of somebody else.
    async fn find<F: Clone + Send + Sync + 'static>(
        &self,
        observed: &mut Observed,
        cache: &Cache<F>,
        name: &str,
    ) -> anyhow::Result<()> {
        let kind = &cache.resource().kind;
        if let Some(entry) = self.reconcile.get_here(cache, name).await? {
            observed.foreign.extend(foreign_object(&Object::of(&entry), &observed.metadata, kind));
            return Ok(());
        }
        // The watch does not select it: it does not exist, or somebody else has created it.
        let ask = self.reconcile.found_name_taken() || !observed.is_new();
        let api = self.hosted.api(&self.reconcile.key.namespace, cache.resource());
        let found = if ask { api.get_metadata_opt(name).await? } else { None };
        let Some(found) = found else {
            observed.absent.push((kind.clone(), name.to_owned()));
            return Ok(());
        };
        let labels = found.labels();
        let ours = labels.get("app").is_some_and(|app| app == "k0smotron")
            && labels.get("cluster") == Some(&self.reconcile.key.name);
        let belongs = found.owner_references().iter().any(|owner| observed.metadata.is(&owner.uid));
        if !ours && !belongs {
            let controller = found.owner_references().iter().find(|owner| owner.controller == Some(true));
            let owner = controller.map(|owner| format!("{} {}", owner.kind, owner.name));
            observed.foreign.push(ForeignObject { object: format!("{kind} {name}"), owner });
        }
        Ok(())
    }
}

/// The object, if it is somebody else's.
fn foreign_object<F>(object: &Object<F>, metadata: &ClusterMetadata, kind: &str) -> Option<ForeignObject> {
    (!metadata.ownership(object).is_writable()).then(|| ForeignObject {
        object: format!("{kind} {}", object.name),
        owner: object.controller.as_ref().and(object.controller_name.clone()),
    })
}

/// Takes StatefulSets of others out of the observation, so that nothing is derived from them.
pub(crate) fn set_aside(observed: &mut Observed) {
    for set in [&mut observed.control_plane, &mut observed.etcd] {
        let taken = set.take_if(|set| !observed.metadata.ownership(set).is_writable());
        observed
            .foreign
            .extend(taken.and_then(|set| foreign_object(&set, &observed.metadata, "StatefulSet")));
    }
}
