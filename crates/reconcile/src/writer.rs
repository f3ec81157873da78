//! The writes of a reconcile. An apply is sent only if it would change something, and the next reconcile of the object
//! begins when the caches show all writes.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};

use anyhow::Context as _;
use either::Either;
use kube::api::{
    Api, ApiResource, DeleteParams, DynamicObject, ListParams, Patch, PatchParams, PostParams, Preconditions,
};
use kube::core::{DynamicResourceScope, GroupVersionKind, Status};
use kube::{Client, Resource, ResourceExt};
use serde_json::{Value, json};

use crate::cache::AnyCache;
use crate::context::Context;
use crate::effect::{Guard, ObjectId};
use crate::emptied;
use crate::entry::Key;
use crate::errors::code;
use crate::expected::{Expected, What};
use crate::field_manager::FieldManager;
use crate::objects::NO_VERSION;
use crate::owned::{Digest, Part, STORED_FORM, desired_digest, forms, is_empty};
use crate::redact::redacted;
use crate::restored_fields::taken_back;
use crate::stored::Stored;

/// The writes of one reconcile. Clones share what they record.
#[derive(Clone)]
pub(crate) struct Writer {
    pub(crate) context: Context,
    controller: &'static str,
    manager: FieldManager,
    expected: Arc<Mutex<Vec<Expected>>>,
    applied: Arc<Mutex<Applied>>,
    restored: Arc<Mutex<Vec<String>>>,
}

/// What the writes of former reconciles have shown.
#[derive(Default)]
pub(crate) struct Applied {
    /// The desired state of each object when it was last as desired. If it is not, although the same is still desired,
    /// somebody else has changed the object. Only hashes are kept, because there are many objects.
    states: BTreeMap<u64, u64>,
    /// An object that had to be new existed already.
    name_taken: bool,
}

fn refusal_in(dry_run: kube::Result<DynamicObject>) -> kube::Result<Option<Box<Status>>> {
    match dry_run {
        Ok(_) => Ok(None),
        // A webhook does not support this, so only a real write shows whether it refuses the object.
        Err(kube::Error::Api(status)) if status.message.contains("does not support dry run") => Ok(None),
        Err(kube::Error::Api(status)) => Ok(Some(status)),
        Err(error) => Err(error),
    }
}

fn hash(what: impl std::hash::Hash) -> u64 {
    use std::hash::{DefaultHasher, Hasher as _};
    let mut hasher = DefaultHasher::new();
    what.hash(&mut hasher);
    hasher.finish()
}

impl std::fmt::Debug for Writer {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Writer({})", self.controller)
    }
}

impl Writer {
    pub(crate) fn new(
        context: Context,
        controller: &'static str,
        manager: FieldManager,
        applied: Applied,
    ) -> Self {
        Self {
            context,
            controller,
            manager,
            expected: Arc::default(),
            applied: Arc::new(Mutex::new(applied)),
            restored: Arc::default(),
        }
    }

    /// The writer of the same reconcile for the cluster of this context.
    pub(crate) fn to(&self, context: &Context) -> Self {
        Self { context: context.clone(), ..self.clone() }
    }

    /// The objects that were restored after somebody else had edited or deleted them, as `Kind name`.
    pub(crate) fn restored(&self) -> Vec<String> {
        std::mem::take(&mut *lock(&self.restored))
    }

    /// What the writer of the next reconcile needs.
    pub(crate) fn applied(&self) -> Applied {
        std::mem::take(&mut *lock(&self.applied))
    }

    /// Records that an object which had to be new exists already. Returns the error that repeats the reconcile.
    pub(crate) fn name_is_taken(&self) -> anyhow::Error {
        lock(&self.applied).name_taken = true;
        Outdated.into()
    }

    pub(crate) fn found_name_taken(&self) -> bool {
        lock(&self.applied).name_taken
    }

    /// What the next reconcile has to wait for.
    pub(crate) fn expected(&self) -> Vec<Expected> {
        std::mem::take(&mut *lock(&self.expected))
    }

    pub(crate) async fn apply(&self, object: &DynamicObject) -> anyhow::Result<bool> {
        self.apply_part(object, self.manager, Part::Main).await
    }

    pub(crate) async fn apply_as(
        &self,
        manager: FieldManager,
        object: &DynamicObject,
    ) -> anyhow::Result<bool> {
        self.apply_part(object, manager, Part::Main).await
    }

    pub(crate) async fn apply_status(&self, object: &DynamicObject) -> anyhow::Result<bool> {
        self.apply_part(object, self.manager, Part::Status).await
    }

    /// Why the API server would refuse to apply this object.
    pub(crate) async fn refusal(&self, object: &DynamicObject) -> anyhow::Result<Option<Box<Status>>> {
        let resource = resource_of(object)?;
        let key = Key::of(object);
        let api: Api<DynamicObject> = api(self.context.client(), &resource, &key.namespace);
        let how = PatchParams::apply(self.manager.name()).force().dry_run();
        let sent = api.patch(&key.name, &how, &Patch::Apply(object)).await;
        refusal_in(sent.map_err(|error| redacted(error, &resource.kind, &object.data)))
            .with_context(|| format!("cannot try {} {key}", resource.kind))
    }

    /// Why the API server would refuse to create this object if its name were free, which it checks last.
    pub(crate) async fn refusal_of_creation(
        &self,
        object: &DynamicObject,
    ) -> anyhow::Result<Option<Box<Status>>> {
        let resource = resource_of(object)?;
        let key = Key::of(object);
        let api: Api<DynamicObject> = api(self.context.client(), &resource, &key.namespace);
        let how = PostParams { dry_run: true, field_manager: Some(self.manager.name().into()) };
        let sent = api.create(&how, object).await;
        let refusal = refusal_in(sent.map_err(|error| redacted(error, &resource.kind, &object.data)))
            .with_context(|| format!("cannot try {} {key}", resource.kind))?;
        Ok(refusal.filter(|status| status.reason != "AlreadyExists"))
    }

    async fn apply_part(
        &self,
        object: &DynamicObject,
        manager: FieldManager,
        part: Part,
    ) -> anyhow::Result<bool> {
        let resource = resource_of(object)?;
        let key = Key::of(object);
        let caches = self.context.caches_of(&resource.group, &resource.kind);
        let known = caches.iter().find_map(|cache| cache.known(&key, manager, part));
        let desired = desired_digest(object);
        let desired_hash = hash(&desired);
        let name = hash((&resource.kind, &key, manager, part));
        let as_desired = known.as_ref().is_some_and(|(_, owned)| match owned {
            Some(owned) => *owned == desired,
            // The API server does not list a field manager that owns nothing.
            None => is_empty(&desired),
        });
        if as_desired {
            lock(&self.applied).states.insert(name, desired_hash);
            return Ok(false);
        }
        let api: Api<DynamicObject> = api(self.context.client(), &resource, &key.namespace);
        let how = PatchParams::apply(manager.name()).force();
        let what = || format!("cannot apply {} {key}", resource.kind);
        // Without a cache it is not known what the object was before. One with a uid is created by somebody else.
        let restorable = part == Part::Main && !caches.is_empty() && object.metadata.uid.is_none();
        let is_first = restorable && known.as_ref().is_none_or(|(_, owned)| owned.is_none());
        // Before the apply, which could otherwise be refused for a list with both old and new items.
        if is_first && known.is_some() && object.metadata.resource_version.is_none() {
            // Roles allow a list of each kind that is watched, but not always a get.
            let by_name = ListParams::default().fields(&format!("metadata.name={}", key.name));
            for live in api.list(&by_name).await.with_context(what)? {
                self.take_fields(&resource, &live, object, manager).await?;
            }
        }
        let annotated = self.with_stored_form(&resource, object, manager, &desired).await;
        let object = annotated.as_ref().unwrap_or(object);
        let sent = match part {
            Part::Main => emptied::apply(&api, &key.name, &how, object).await,
            Part::Status => api.patch_status(&key.name, &how, &Patch::Apply(object)).await,
        };
        let written = match sent {
            Ok(written) => written,
            Err(error)
                if code(&error) == Some(409) && object.resource_version().as_deref() == Some(NO_VERSION) =>
            {
                return Err(self.name_is_taken().context(what()));
            }
            // The object with this uid is gone.
            Err(error)
                if (code(&error) == Some(409) || is_another(&error)) && object.metadata.uid.is_some() =>
            {
                return Err(Outdated).with_context(what);
            }
            Err(error) => {
                return Err(redacted(error, &resource.kind, &object.data)).with_context(what);
            }
        };
        self.wrote("apply", &resource, &written);
        // The object may have been restored so recently that the cache did not have it.
        if is_first && caches.iter().any(|cache| cache.selects(written.metadata.labels.as_ref())) {
            self.take_fields(&resource, &written, object, manager).await?;
        }
        let before = lock(&self.applied).states.insert(name, desired_hash);
        let changed = known
            .as_ref()
            .is_none_or(|(version, _)| Some(version) != written.metadata.resource_version.as_ref());
        if changed && restorable && before == Some(desired_hash) {
            lock(&self.restored).push(format!("{} {}", resource.kind, key.name));
        }
        Ok(changed)
    }

    /// Makes `manager` the only owner of the fields that it applies, if it is not.
    async fn take_fields(
        &self,
        resource: &ApiResource,
        live: &DynamicObject,
        desired: &DynamicObject,
        manager: FieldManager,
    ) -> anyhow::Result<()> {
        if let Some(fields) = taken_back(live, desired, manager) {
            let patch =
                json!({"metadata": {"resourceVersion": live.resource_version(), "managedFields": fields}});
            self.merge(resource, &Key::of(live), None, &patch).await?;
        }
        Ok(())
    }

    /// The object with the digest of its stored form, if it is marked for that. If the dry run fails, the apply itself
    /// reports why; if that passes, the next one tries again.
    async fn with_stored_form(
        &self,
        resource: &ApiResource,
        object: &DynamicObject,
        manager: FieldManager,
        desired: &Digest,
    ) -> Option<DynamicObject> {
        object.annotations().get(STORED_FORM)?;
        let key = Key::of(object);
        let api: Api<Stored> = api(self.context.client(), resource, &key.namespace);
        let how = PatchParams::apply(manager.name()).force().dry_run();
        let stored = api.patch(&key.name, &how, &Patch::Apply(object)).await.ok()?;
        let forms = forms(desired, stored.owned().digest(manager, Part::Main)?);
        let mut annotated = object.clone();
        annotated.annotations_mut().insert(STORED_FORM.to_owned(), forms);
        Some(annotated)
    }

    pub(crate) async fn create(&self, object: &DynamicObject) -> anyhow::Result<bool> {
        let resource = resource_of(object)?;
        let key = Key::of(object);
        let how = PostParams { field_manager: Some(self.manager.name().into()), ..PostParams::default() };
        let api: Api<DynamicObject> = api(self.context.client(), &resource, &key.namespace);
        match api.create(&how, object).await {
            Ok(written) => {
                self.wrote("create", &resource, &written);
                Ok(true)
            }
            Err(error) if code(&error) == Some(409) => Ok(false),
            Err(error) => Err(redacted(error, &resource.kind, &object.data))
                .with_context(|| format!("cannot create {} {key}", resource.kind)),
        }
    }

    pub(crate) async fn delete(
        &self,
        what: &ObjectId,
        uid: &str,
        version: Option<&str>,
    ) -> anyhow::Result<bool> {
        self.delete_with(DeleteParams::background(), what, uid, version).await
    }

    pub(crate) async fn orphan(&self, what: &ObjectId, uid: &str, version: &str) -> anyhow::Result<bool> {
        self.delete_with(DeleteParams::orphan(), what, uid, Some(version)).await
    }

    pub(crate) async fn delete_with(
        &self,
        how: DeleteParams,
        what: &ObjectId,
        uid: &str,
        version: Option<&str>,
    ) -> anyhow::Result<bool> {
        let namespace = what.namespace.clone().unwrap_or_default();
        let key = Key::new(namespace.as_str(), &*what.name);
        lock(&self.applied).states.remove(&hash((&what.resource.kind, &key, self.manager, Part::Main)));
        let how = how.preconditions(Preconditions {
            uid: Some(uid.to_owned()),
            resource_version: version.map(str::to_owned),
        });
        let api: Api<Stored> = api(self.context.client(), &what.resource, &namespace);
        match api.delete(&what.name, &how).await {
            // The object still has finalizers.
            Ok(Either::Left(deleting)) => {
                self.wrote("delete", &what.resource, &deleting);
                Ok(true)
            }
            Ok(Either::Right(_)) => {
                self.context.metrics().wrote(self.controller, "delete", &what.resource.kind);
                let gone = What::Gone(key, uid.to_owned());
                for cache in self.context.caches_of(&what.resource.group, &what.resource.kind) {
                    self.expect(cache, &namespace, gone.clone());
                }
                Ok(true)
            }
            Err(error) if code(&error) == Some(409) && version.is_some() => {
                Err(Outdated).with_context(|| format!("cannot delete {} {key}", what.resource.kind))
            }
            // The object with this uid is gone already.
            Err(error) if matches!(code(&error), Some(404 | 409)) => Ok(false),
            Err(error) => Err(error)
                .with_context(|| format!("cannot delete {} {namespace}/{}", what.resource.kind, what.name)),
        }
    }

    /// A merge patch of an object, or of its status.
    pub(crate) async fn patch(
        &self,
        what: &ObjectId,
        part: Option<&str>,
        guard: &Guard,
        patch: &Value,
    ) -> anyhow::Result<bool> {
        let key = Key::new(what.namespace.as_deref().unwrap_or_default(), &*what.name);
        let mut patch = patch.clone();
        match guard {
            Guard::Uid(uid) => patch["metadata"]["uid"] = uid.as_str().into(),
            Guard::Version(version) => patch["metadata"]["resourceVersion"] = version.as_str().into(),
        }
        self.merge(&what.resource, &key, part, &patch).await
    }

    /// Replaces the finalizers of an object, unless somebody has changed it since it was observed.
    pub(crate) async fn finalizers(
        &self,
        resource: &ApiResource,
        object: &impl ResourceExt,
        desired: Vec<String>,
    ) -> anyhow::Result<bool> {
        let key = Key::of(object);
        let patch =
            json!({"metadata": {"resourceVersion": object.resource_version(), "finalizers": desired}});
        self.merge(resource, &key, None, &patch).await
    }

    /// A merge patch of the status.
    pub(crate) async fn status(
        &self,
        resource: &ApiResource,
        key: &Key,
        patch: &Value,
    ) -> anyhow::Result<bool> {
        self.merge(resource, key, Some("status"), &json!({ "status": patch })).await
    }

    async fn merge(
        &self,
        resource: &ApiResource,
        key: &Key,
        part: Option<&str>,
        patch: &Value,
    ) -> anyhow::Result<bool> {
        let api: Api<Stored> = api(self.context.client(), resource, &key.namespace);
        let how = PatchParams { field_manager: Some(self.manager.name().into()), ..PatchParams::default() };
        let sent = match part {
            None => api.patch(&key.name, &how, &Patch::Merge(patch)).await,
            Some(part) => api.patch_subresource(part, &key.name, &how, &Patch::Merge(patch)).await,
        };
        match sent {
            Ok(written) => {
                self.wrote("patch", resource, &written);
                Ok(true)
            }
            // The object is gone already.
            Err(error) if code(&error) == Some(404) || is_another(&error) => Ok(false),
            Err(error) if code(&error) == Some(409) && patch["metadata"]["resourceVersion"].is_string() => {
                Err(Outdated).with_context(|| format!("cannot patch {} {key}", resource.kind))
            }
            Err(error) => Err(redacted(error, &resource.kind, patch)).with_context(|| {
                format!("cannot patch {} of {} {key}", part.unwrap_or("metadata or spec"), resource.kind)
            }),
        }
    }

    /// Counts a write, and records that the caches must show it.
    fn wrote(&self, verb: &'static str, resource: &ApiResource, written: &impl ResourceExt) {
        self.context.metrics().wrote(self.controller, verb, &resource.kind);
        let written = written.meta();
        let version = written.resource_version.as_deref().and_then(|text| text.parse().ok());
        let Some(version) = version else { return };
        for cache in self.context.caches_of(&resource.group, &resource.kind) {
            if cache.selects(written.labels.as_ref()) {
                let namespace = written.namespace.as_deref().unwrap_or_default();
                self.expect(cache, namespace, What::Observed(version));
            }
        }
    }

    /// The next reconcile waits for this, unless the namespace is not watched.
    fn expect(&self, cache: Arc<dyn AnyCache>, namespace: &str, what: What) {
        if let Some(observed) = cache.observed(namespace) {
            lock(&self.expected).push(Expected { cache, observed, what });
        }
    }
}

/// Somebody has changed an object since it was read, so another decision may be right now. An action that returns this
/// error has not failed, but the reconcile is repeated.
#[derive(Debug)]
pub(crate) struct Outdated;

impl std::fmt::Display for Outdated {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("the object has changed since it was read")
    }
}

impl std::error::Error for Outdated {}

/// Whether the API server has refused to change the uid, because another object has this name by now.
fn is_another(error: &kube::Error) -> bool {
    let kube::Error::Api(status) = error else { return false };
    let causes = status.details.iter().flat_map(|details| &details.causes);
    status.code == 422 && causes.into_iter().any(|cause| cause.field == "metadata.uid")
}

fn lock<T>(what: &Mutex<T>) -> std::sync::MutexGuard<'_, T> {
    what.lock().unwrap_or_else(PoisonError::into_inner)
}

fn api<K>(client: &Client, resource: &ApiResource, namespace: &str) -> Api<K>
where
    K: Resource<DynamicType = ApiResource, Scope = DynamicResourceScope>,
{
    if namespace.is_empty() {
        Api::all_with(client.clone(), resource)
    } else {
        Api::namespaced_with(client.clone(), namespace, resource)
    }
}

/// The plurals that are not the kind in lower case with an `s`, among the kinds that controllers apply.
const IRREGULAR: [(&str, &str); 3] =
    [("NetworkPolicy", "networkpolicies"), ("Ingress", "ingresses"), ("Endpoints", "endpoints")];

fn resource_of(object: &DynamicObject) -> anyhow::Result<ApiResource> {
    let types = object.types.as_ref().context("an object without apiVersion and kind")?;
    let gvk =
        GroupVersionKind::try_from(types).with_context(|| format!("apiVersion {:?}", types.api_version))?;
    let irregular: BTreeMap<_, _> = IRREGULAR.into();
    Ok(match irregular.get(gvk.kind.as_str()) {
        Some(plural) => ApiResource::from_gvk_with_plural(&gvk, plural),
        None => ApiResource::from_gvk_with_plural(&gvk, &format!("{}s", gvk.kind.to_lowercase())),
    })
}
