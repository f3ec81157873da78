//! Writes the ClusterConfig `kube-system/k0s` (H-16).

use kube::Api;
use kube::api::{ApiResource, DynamicObject, GroupVersionKind, Patch, PatchParams};
use reconcile::FieldManager;
use serde_json::{Value, json};

use crate::tokens::KUBE_SYSTEM;
use crate::{Reach, WorkloadCluster, from_go, initial_config, rejection};

impl WorkloadCluster {
    /// Server-side apply of the ClusterConfig. `spec` contains all fields that we own there, so a field that was applied
    /// before and is missing now is removed. A rejection comes with its cause.
    pub async fn offer_cluster_config(&self, spec: Value) -> Reach<Result<(), String>> {
        let mut object =
            DynamicObject::new("k0s", &resource()).within(KUBE_SYSTEM).data(json!({"spec": spec}));
        remove_nulls(&mut object.data);
        avoid_empty_maps(&mut object.data);
        reveal_raw_args(&mut object.data);
        let done = self.ask("apply the k0s configuration", |client| async move {
            let api: Api<DynamicObject> = Api::namespaced_with(client, KUBE_SYSTEM, &resource());
            let applied = Box::pin(async {
                initial_config::release(&api).await?;
                let forced = PatchParams::apply(FieldManager::OPERATOR.name()).force();
                let live = api.patch("k0s", &forced, &Patch::Apply(&object)).await?;
                from_go::take_fields(&api, live, &object).await
            });
            verdict(applied.await, &object.data)
        });
        done.await
    }

    /// Sets these fields and leaves all others alone. A missing object is no error: k0s will create it from its file.
    pub async fn amend_cluster_config(&self, spec: Value) -> Reach<Result<(), String>> {
        let patch = json!({"spec": spec});
        let done = self.ask("amend the k0s configuration", |client| async move {
            let api: Api<DynamicObject> = Api::namespaced_with(client, KUBE_SYSTEM, &resource());
            match api
                .patch("k0s", &PatchParams::apply(FieldManager::OPERATOR.name()), &Patch::Merge(&patch))
                .await
            {
                Err(kube::Error::Api(status)) if status.code == 404 => Ok(Ok(())),
                result => verdict(result.map(drop), &patch),
            }
        });
        done.await
    }
}

fn resource() -> ApiResource {
    let kind = GroupVersionKind::gvk("k0s.k0sproject.io", "v1beta1", "ClusterConfig");
    ApiResource::from_gvk_with_plural(&kind, "clusterconfigs")
}

fn verdict(result: kube::Result<()>, config: &Value) -> kube::Result<Result<(), String>> {
    match result {
        Err(kube::Error::Api(status)) if let Some(why) = rejection::of(&status, config) => Ok(Err(why)),
        result => result.map(Ok),
    }
}

/// k0s restarts a component only if its `extraArgs` have changed, so `rawArgs` get a trace there: some nanoseconds on top
/// of the default interval at which the log is flushed.
fn reveal_raw_args(config: &mut Value) {
    const FLAG: &str = "log-flush-frequency";
    for section in ["/spec/scheduler", "/spec/controllerManager"] {
        let Some(Value::Object(settings)) = config.pointer_mut(section) else { continue };
        let Some(raw) = settings.get("rawArgs").filter(|raw| raw.get(0).is_some()) else { continue };
        let nanoseconds = u32::from_str_radix(&k0s::digest(raw)[..7], 16).unwrap_or_default();
        if let Value::Object(extra) = settings.entry("extraArgs").or_insert_with(|| json!({})) {
            extra.entry(FLAG).or_insert_with(|| format!("5.{nanoseconds:09}s").into());
        }
    }
}

/// A chart leaves a key such as `helm:` without a value when it has nothing to put there. k0s reads that as unset, but the
/// API server rejects it in an apply. It does not look into the `values` of a worker profile.
fn remove_nulls(value: &mut Value) {
    match value {
        Value::Array(items) => items.iter_mut().for_each(remove_nulls),
        Value::Object(map) => {
            map.retain(|_, below| !below.is_null());
            map.iter_mut().filter(|(key, _)| *key != "values").for_each(|(_, below)| remove_nulls(below));
        }
        _ => {}
    }
}

/// When an applied map loses its last key, the API server turns it into `null` and rejects that.
fn avoid_empty_maps(config: &mut Value) {
    remove_empty_maps(config);
    // k0s needs a worker profile's `values`, so they get a setting without effect.
    let profiles = config.pointer_mut("/spec/workerProfiles").and_then(Value::as_array_mut);
    for profile in profiles.into_iter().flatten().filter(|it| it["values"] == json!({})) {
        profile["values"] = json!({"systemReserved": {}});
    }
}

fn remove_empty_maps(value: &mut Value) {
    if let Value::Object(map) = value {
        map.values_mut().for_each(remove_empty_maps);
        map.retain(|_, below| below.as_object().is_none_or(|below| !below.is_empty()));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn h16_a_change_of_raw_args_alone_changes_the_extra_args() {
        let extra_args = |scheduler: Value| {
            let mut config = json!({"spec": {"scheduler": scheduler}});
            reveal_raw_args(&mut config);
            config["spec"]["scheduler"]["extraArgs"].take()
        };
        assert_ne!(extra_args(json!({"rawArgs": ["--v=2"]})), extra_args(json!({"rawArgs": ["--v=3"]})));
        assert_eq!(extra_args(json!({"rawArgs": []})), Value::Null);
        let own = json!({"log-flush-frequency": "1s"});
        assert_eq!(extra_args(json!({"rawArgs": ["--v=2"], "extraArgs": own})), own);
        let mut empty = json!({});
        reveal_raw_args(&mut empty);
        assert_eq!(empty, json!({}), "the API server refuses a spec that is null");
    }

    #[test]
    fn h16_keys_without_a_value_are_not_applied() {
        let profiles = json!([{"name": "a", "values": {"evictionHard": null}}]);
        let helm = json!({"repositories": null, "charts": [{"name": "a", "values": null}]});
        let mut config =
            json!({"spec": {"network": null, "extensions": {"helm": helm}, "workerProfiles": profiles}});
        remove_nulls(&mut config);
        let helm = json!({"charts": [{"name": "a"}]});
        assert_eq!(config, json!({"spec": {"extensions": {"helm": helm}, "workerProfiles": profiles}}));
    }

    #[test]
    fn h16_no_map_that_the_schema_knows_is_applied_empty() {
        let with = |values| json!({"spec": {"workerProfiles": [{"name": "a", "values": values}], "featureGates": []}});
        let mut config = with(json!({}));
        config["spec"]["scheduler"] = json!({"extraArgs": {}});
        avoid_empty_maps(&mut config);
        assert_eq!(config, with(json!({"systemReserved": {}})));
    }
}
