//! The reads that only the creation of a Machine needs.

pub mod original;

use anyhow::Context as _;
use api::reasons::k0s_control_plane::reconciled::{LEGACY_JINJA, REFERENCE_MISSING};
use api::records::{INIT_LOCK_KEY, init_lock};
use api::{K0sControlPlane, PooledRemoteMachine, legacy_jinja};
use cluster_api::names::LABEL_CONTROL_PLANE_NAME;
use cluster_api::{ContractVersionedObjectReference as Reference, Reason};
use k8s_openapi::api::core::v1::ConfigMap;
use kube::api::{ApiResource, DynamicObject, ListParams};
use kube::{Api, ResourceExt};
use reconcile::{Lookup, ObjectId, Reconcile};
use serde_json::json;

use crate::observe::config_named;
use crate::observed::{InitLock, Observed, Part, Template, annotations};
use crate::{ControlPlanes, resources};

/// The template, or the field that names it and what is wrong.
pub async fn template(
    controller: &ControlPlanes,
    reconcile: &Reconcile<K0sControlPlane>,
) -> Result<Template, String> {
    let (reference, field) = reconcile.object.spec.infrastructure_ref().ok_or_else(String::new)?;
    match controller.templates.get(reconcile, &reference).await {
        Lookup::Found(resource, entry) => Ok(Template { resource, entry }),
        Lookup::NoCrd(why) | Lookup::Unknown(why) => Err(format!("{field}: {why}")),
        Lookup::Absent => Err(missing(field, &format!("{} {}", reference.kind, reference.name))),
    }
}

pub async fn parts(
    controller: &ControlPlanes,
    reconcile: &Reconcile<K0sControlPlane>,
) -> anyhow::Result<Vec<Part>> {
    let object = &*reconcile.object;
    let Some((name, _)) = annotations::creating(object.annotations()) else { return Ok(Vec::new()) };
    let mut parts =
        Vec::from_iter(part(object, controller.configs.get(reconcile, &config_named(name)).await)?);
    if let Some((template, _)) = object.spec.infrastructure_ref() {
        let kind = template.kind.trim_end_matches("Template").to_owned();
        let clone = Reference { kind, name: name.to_owned(), ..template };
        parts.extend(part(object, controller.infrastructure.get(reconcile, &clone).await)?);
    }
    Ok(parts)
}

fn part<F>(owner: &K0sControlPlane, lookup: Lookup<F>) -> anyhow::Result<Option<Part>> {
    let (resource, entry) = match lookup {
        Lookup::Found(resource, entry) => (resource, entry),
        Lookup::Unknown(why) => anyhow::bail!(why),
        Lookup::Absent | Lookup::NoCrd(_) => return Ok(None),
    };
    let is_restored = entry.owners().is_empty()
        && entry.label(LABEL_CONTROL_PLANE_NAME) == Some(&resources::label_value(&owner.name_any()));
    let owners = entry.owners().iter();
    Ok(Some(Part {
        id: ObjectId { resource, namespace: owner.namespace(), name: entry.name().to_owned() },
        uid: entry.uid().to_owned(),
        ours: owners.map(|one| &one.uid).eq(&owner.metadata.uid) || is_restored,
        is_restored,
        deleting: entry.deleting(),
    }))
}

pub async fn lock(client: &kube::Client, namespace: &str, cluster: &str) -> anyhow::Result<Option<InitLock>> {
    let name = init_lock(cluster);
    let found = Api::<ConfigMap>::namespaced(client.clone(), namespace).get_opt(&name).await;
    Ok(found.with_context(|| format!("cannot read ConfigMap {name}"))?.map(|lock| InitLock {
        id: ObjectId::of::<ConfigMap>(namespace, &name),
        uid: lock.uid().unwrap_or_default(),
        machine: lock.data.and_then(|mut data| data.remove(INIT_LOCK_KEY)).unwrap_or_default(),
    }))
}

/// A CRD, Secret, ConfigMap or pool without which a new Machine would never start, or a text that its data would wait for.
pub async fn missing_reference(
    controller: &ControlPlanes,
    observed: &Observed,
) -> anyhow::Result<Option<(Reason, String)>> {
    if controller.configs.resource(&config_named("")).is_none() {
        let why = "the CRD of K0sControllerConfig is missing; install the bootstrap provider of k0smotron";
        return Ok(Some((REFERENCE_MISSING, why.to_owned())));
    }
    // What is wrong with the template is known without a request, and is reported first.
    let Ok(template) = &observed.template else { return Ok(None) };
    let (client, namespace) = (&controller.client, observed.namespace());
    let (path, spec) = ("spec.k0sConfigSpec", &observed.object.spec.k0s_config_spec);
    let sources = spec.host().sources(path).into_iter();
    let references = sources.filter_map(|(field, it)| reconcile::Reference::new(field, it.keys())).collect();
    let found = reconcile::read_referenced(client, namespace, references).await?;
    if let Some(why) = found.missing.first().map(|(field, what)| missing(field, what)).or(found.too_large) {
        return Ok(Some((REFERENCE_MISSING, why)));
    }
    if observed.cluster.as_ref().is_some_and(legacy_jinja::is_requested)
        && let Some(why) = legacy_jinja::blocker(path, &json!(spec), spec.host(), &found.contents)
    {
        return Ok(Some((LEGACY_JINJA, why)));
    }
    // What the pool of another namespace contains is not for this one to know.
    let is_shared = template.entry.fact["spec"]["poolNamespace"].as_str().is_some_and(|it| it != namespace);
    if !template.is_remote() || is_shared {
        return Ok(None);
    }
    let pool = template.entry.fact["spec"]["pool"].as_str().unwrap_or_default();
    let resource = ApiResource::erase::<PooledRemoteMachine>(&());
    let hosts = Api::<DynamicObject>::namespaced_with(client.clone(), namespace, &resource);
    let hosts = hosts.list(&ListParams::default()).await.context("cannot list PooledRemoteMachines")?;
    Ok(hosts.iter().all(|host| host.data["spec"]["pool"] != pool).then(|| {
        let field = format!("spec.template.spec.pool of RemoteMachineTemplate {}", template.entry.name());
        (REFERENCE_MISSING, missing(&field, &format!("a PooledRemoteMachine of the pool {pool:?}")))
    }))
}

fn missing(field: &str, what: &str) -> String {
    format!("{field}: {what} does not exist; create it, or correct the name")
}
