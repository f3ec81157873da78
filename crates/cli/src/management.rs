//! The management cluster, as the user's kubeconfig leads to it.

mod options;

use std::pin::pin;
use std::time::Duration;

use anyhow::{Context as _, Result};
use futures::StreamExt as _;
use kube::api::{ApiResource, DynamicObject, GroupVersionKind, ListParams};
use kube::runtime::watcher;
use kube::{Api, Client, Resource};
use reconcile::connection;
use serde_json::{Value, json};
use tower::BoxError;
use tower::timeout::TimeoutLayer;
use tower::util::MapErrLayer;

pub use options::Options;

/// How long the beginning of an answer may take. The API server waits up to 30 s for a webhook.
const ANSWER: Duration = Duration::from_secs(40);
const CONNECTION: Duration = Duration::from_secs(10);
/// The delay before a watch that has failed is started again.
const WATCH_AGAIN: Duration = Duration::from_secs(1);

#[derive(Clone)]
pub struct Management {
    pub client: Client,
    pub namespace: String,
    pub flags: String,
}

/// A kind whose type is known.
pub fn kind<K: Resource<DynamicType = ()>>() -> ApiResource {
    ApiResource::erase::<K>(&())
}

/// A kind in the table of `api`.
pub fn our_kind(kind: &api::kinds::Kind) -> ApiResource {
    let version = api::kinds::Version::V1Beta2.name();
    ApiResource::from_gvk_with_plural(&GroupVersionKind::gvk(kind.group, version, kind.kind), kind.plural)
}

/// The HTTP status with which the API server has refused a request.
pub fn refusal(error: &anyhow::Error) -> Option<u16> {
    error.chain().find_map(|cause| match cause.downcast_ref() {
        Some(kube::Error::Api(status)) => Some(status.code),
        _ => None,
    })
}

impl Management {
    pub fn connect(options: &Options) -> Result<Self> {
        let (mut config, context) =
            options.config().context("cannot use the kubeconfig; see --kubeconfig and --context")?;
        config.connect_timeout = Some(CONNECTION);
        let namespace = options.namespace.clone().unwrap_or_else(|| config.default_namespace.clone());
        let limit =
            options.request_timeout.map_or(ANSWER, |it| if it.is_zero() { Duration::MAX } else { it });
        let server =
            config.cluster_url.authority().and_then(|it| it.as_str().rsplit('@').next()).unwrap_or_default();
        let context = context.map_or_default(|name| format!(" (context {name})"));
        let failure = format!("cannot talk to the server {server}{context}");
        let named = move |error: BoxError| BoxError::from(anyhow::Error::from_boxed(error).context(failure));
        let client = connection::builder(config)?
            .with_layer(&TimeoutLayer::new(limit))
            .with_layer(&MapErrLayer::new(named))
            .build();
        Ok(Self { client, flags: options.flags(&namespace), namespace })
    }

    pub fn api(&self, kind: &ApiResource) -> Api<DynamicObject> {
        Api::namespaced_with(self.client.clone(), &self.namespace, kind)
    }

    /// `None` also if the kind is not installed.
    pub async fn get(&self, kind: &ApiResource, name: &str) -> Result<Option<Value>> {
        match self.api(kind).get(name).await {
            Err(kube::Error::Api(status)) if status.code == 404 => Ok(None),
            found => Ok(Some(json!(found.with_context(|| format!("cannot read {} {name}", kind.kind))?))),
        }
    }

    /// The objects with these labels. There are none if the kind is not installed.
    pub async fn list(&self, kind: &ApiResource, labels: &str) -> Result<Vec<Value>> {
        self.select(kind, &ListParams::default().labels(labels)).await
    }

    pub async fn select(&self, kind: &ApiResource, which: &ListParams) -> Result<Vec<Value>> {
        let found = match self.api(kind).list(which).await {
            Err(kube::Error::Api(status)) if status.code == 404 => return Ok(Vec::new()),
            found => found.with_context(|| format!("cannot list {}", kind.plural))?,
        };
        let with_kind = |object: DynamicObject| {
            // The items of lists of built-in kinds do not say what they are.
            let types =
                kube::api::TypeMeta { api_version: kind.api_version.clone(), kind: kind.kind.clone() };
            json!(DynamicObject { types: Some(types), ..object })
        };
        Ok(found.into_iter().map(with_kind).collect())
    }

    /// Shows each state of an object to `look`, until that has a result. The state is `None` when the object with this uid
    /// is gone. An API server that is away for a while does not end this, so the caller has to limit the time.
    pub async fn watch<T>(
        &self,
        kind: &ApiResource,
        object: &Value,
        mut look: impl FnMut(Option<Value>) -> Result<Option<T>>,
    ) -> Result<T> {
        let mut states = pin!(watcher::watch_object(self.api(kind), crate::object::name(object)));
        loop {
            match states.next().await.context("the watch has ended")? {
                Ok(state) => {
                    let same =
                        state.filter(|it| it.metadata.uid.as_deref() == Some(crate::object::uid(object)));
                    if let Some(result) = look(same.map(|it| json!(it)))? {
                        return Ok(result);
                    }
                }
                Err(error) => {
                    let error = anyhow::Error::from(error);
                    if matches!(refusal(&error), Some(401 | 403)) {
                        return Err(error);
                    }
                    tokio::time::sleep(WATCH_AGAIN).await;
                }
            }
        }
    }

    /// Begins to delete this object, but not another one with its name.
    pub async fn delete(&self, kind: &ApiResource, object: &Value) -> Result<()> {
        let (name, uid) = (crate::object::name(object), crate::object::uid(object));
        let only = kube::api::Preconditions { uid: Some(uid.to_owned()), resource_version: None };
        match self.api(kind).delete(name, &kube::api::DeleteParams::background().preconditions(only)).await {
            Err(kube::Error::Api(status)) if matches!(status.code, 404 | 409) => Ok(()),
            other => other.map(drop).with_context(|| format!("cannot delete {} {name}", kind.kind)),
        }
    }

    /// A command of this plug-in for a cluster of this namespace, for messages.
    pub fn command(&self, verb: &str, name: &str) -> String {
        self.kubectl(&format!("k0smotron {verb}"), name)
    }

    /// Any command of kubectl for this namespace, for messages.
    pub fn kubectl(&self, verb: &str, names: &str) -> String {
        format!("kubectl {verb} {} {names}", self.flags)
    }
}
