//! Every object that existed in a namespace, however briefly: pods and PVCs by name, CAs by content.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Debug;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use futures::StreamExt as _;
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod, Secret};
use kube::api::Api;
use kube::runtime::watcher::{self, Event};
use kube::{Resource, ResourceExt};
use serde::de::DeserializeOwned;
use sha2::{Digest as _, Sha256};

use crate::world::World;

type Observations = Arc<Mutex<BTreeMap<String, BTreeSet<String>>>>;

pub struct History {
    observed: Observations,
    tasks: Vec<tokio::task::JoinHandle<()>>,
}

impl History {
    pub fn of(world: &World, cluster: &str) -> Self {
        let observed = Observations::default();
        let cas = ["ca", "proxy", "sa", "etcd"].map(|suffix| format!("{cluster}-{suffix}"));
        let tasks = vec![
            watch(world.api::<Pod>(), &observed, |pod| {
                let revision = pod.labels().get("controller-revision-hash")?;
                let image = pod.spec.as_ref()?.containers.first()?.image.as_ref()?;
                let created = pod.creation_timestamp()?.0;
                Some((
                    format!("Pod {}", pod.name_any()),
                    format!("{created} {revision} {image} {}", pod.uid()?),
                ))
            }),
            watch(world.api::<PersistentVolumeClaim>(), &observed, |pvc| {
                Some((format!("PersistentVolumeClaim {}", pvc.name_any()), pvc.uid()?))
            }),
            watch(world.api::<Secret>(), &observed, move |secret| {
                let name = secret.name_any();
                let content = hex::encode(Sha256::digest(serde_json::to_string(&secret.data).ok()?));
                cas.contains(&name).then_some((format!("Secret {name}"), content))
            }),
        ];
        Self { observed, tasks }
    }

    /// By kind and name: the objects, or the contents of a CA.
    pub fn objects(&self) -> BTreeMap<String, BTreeSet<String>> {
        lock(&self.observed).clone()
    }
}

impl Drop for History {
    fn drop(&mut self) {
        for task in &self.tasks {
            task.abort();
        }
    }
}

fn watch<K>(
    api: Api<K>,
    observed: &Observations,
    describe: impl Fn(&K) -> Option<(String, String)> + Send + 'static,
) -> tokio::task::JoinHandle<()>
where
    K: Resource + Clone + DeserializeOwned + Debug + Send + 'static,
{
    let observed = observed.clone();
    tokio::spawn(async move {
        let mut events = std::pin::pin!(watcher::watcher(api, watcher::Config::default()));
        while let Some(event) = events.next().await {
            if let Ok(Event::Apply(object) | Event::InitApply(object)) = event
                && let Some((name, what)) = describe(&object)
            {
                lock(&observed).entry(name).or_default().insert(what);
            }
        }
    })
}

fn lock(observed: &Observations) -> MutexGuard<'_, BTreeMap<String, BTreeSet<String>>> {
    observed.lock().unwrap_or_else(PoisonError::into_inner)
}
