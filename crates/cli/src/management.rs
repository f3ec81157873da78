//! The management cluster, as the user's kubeconfig leads to it.

use std::path::PathBuf;
use std::pin::pin;
use std::time::Duration;

use anyhow::{Context as _, Result};
use futures::StreamExt as _;
use kube::api::{ApiResource, DynamicObject, GroupVersionKind, ListParams};
use kube::runtime::watcher;
use kube::{Api, Client, Resource};
use reconcile::connection;
use serde_json::{Value, json};
use tower::timeout::TimeoutLayer;

/// How long the beginning of an answer may take. The API server waits up to 30 s for a webhook.
const ANSWER: Duration = Duration::from_secs(40);
const CONNECTION: Duration = Duration::from_secs(10);
/// The delay before a watch that has failed is started again.
const WATCH_AGAIN: Duration = Duration::from_secs(1);

#[derive(clap::Args)]
#[command(next_help_heading = "Management cluster")]
#[group(id = "management")]
pub struct Options {
    /// The kubeconfig, instead of the one that kubectl uses
    #[arg(long, global = true)]
    kubeconfig: Option<PathBuf>,
    /// The context in the kubeconfig
    #[arg(long, global = true)]
    context: Option<String>,
    /// The namespace, instead of that of the context
    #[arg(long, short, global = true)]
    namespace: Option<String>,
}

impl Options {
    /// The flags with which another command reaches the same cluster and namespace. Without them, a line that the user
    /// copies could delete an object of the same name in the default cluster.
    fn flags(&self, namespace: &str) -> String {
        let kubeconfig = self.kubeconfig.as_ref().map(|path| format!("--kubeconfig={}", path.display()));
        let context = self.context.as_ref().map(|name| format!("--context={name}"));
        let all = kubeconfig.iter().chain(&context).map(String::as_str).chain(["-n", namespace]);
        all.map(bootstrap_data::quote_posix).collect::<Vec<_>>().join(" ")
    }
}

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
        let mut config = connection::of_process(options.kubeconfig.as_deref(), options.context.as_deref())
            .context("cannot use the kubeconfig; see --kubeconfig and --context")?;
        config.connect_timeout = Some(CONNECTION);
        let namespace = options.namespace.clone().unwrap_or_else(|| config.default_namespace.clone());
        let client = connection::builder(config)?.with_layer(&TimeoutLayer::new(ANSWER)).build();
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

#[test]
fn suggested_commands_reach_the_cluster_that_the_user_has_chosen() {
    let mut options = Options { kubeconfig: None, context: None, namespace: None };
    assert_eq!(options.flags("n"), "-n n");
    (options.kubeconfig, options.context) = (Some("my file".into()), Some("lab".into()));
    assert_eq!(options.flags("n"), "'--kubeconfig=my file' --context=lab -n n");
}
