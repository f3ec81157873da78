//! Features that older managers lack. The driver records those that an object uses before its controller acts (P-43),
//! and leaves a cluster alone whose record has one that it does not know (P-44), or a field that a rollback of the CRDs has
//! pruned (P-45).

mod records;
mod signs;
#[cfg(test)]
mod tests;

use std::time::Duration;

use anyhow::Context as _;
use cluster_api::conditions::PAUSED;
use cluster_api::reason::{FEATURE_PRUNED, UNKNOWN_FEATURE};
use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use kube::api::{Api, ApiResource, DynamicObject, ListParams};
use serde_json::Value;

use crate::controller::Controller;
use crate::driver::{Driver, Failure};
use crate::effect::{Condition, Event, Guard, ObjectId, Requeue};
use crate::entry::{Entry, Key};
use crate::errors::for_users;
use crate::events::reference;
use crate::queue::Lane;
use crate::writer::{Outdated, Writer};
use crate::{clock, status};
pub use records::unknown_features;
use records::{Names, Place, Records};

/// When an object that is left alone is reconciled again. Its controller may not watch the Cluster on which the user gives
/// a feature up, and the reconcile sends no request.
const WHILE_HELD: Duration = Duration::from_secs(5);
/// The pause after a failed write to a Cluster. A webhook that does not answer delays each attempt by ten seconds.
const RETRY_COPY: Duration = Duration::from_secs(20);

/// What one reconcile knows about the features of its object.
pub(crate) struct Features {
    records: Records,
    used: Names<'static>,
    /// The driver has left the object alone because of a feature.
    was_held: bool,
}

impl<C: Controller> Driver<C> {
    /// `object` is the entry's fact as JSON.
    pub(crate) fn features(&self, entry: &Entry<C::Kind>, object: &Value) -> Features {
        let paused = status::condition(&object["status"], PAUSED).unwrap_or(&Value::Null);
        // Controllers that handle a pause themselves name no Cluster.
        let labelled = || cluster_api::cluster_name(kube::Resource::meta(&entry.fact)).map(str::to_owned);
        Features {
            records: self
                .records(entry, self.controller.cluster_of(&entry.fact).or_else(labelled).as_deref()),
            used: self.context.features().iter().copied().filter(|it| signs::uses(object, it)).collect(),
            was_held: [UNKNOWN_FEATURE, FEATURE_PRUNED].iter().any(|it| paused["reason"] == it.name),
        }
    }

    fn records<F>(&self, entry: &Entry<F>, cluster: Option<&str>) -> Records {
        let place = |resource: &ApiResource, name: &str, annotations| {
            let namespace = Some(entry.namespace().to_owned());
            Place {
                id: ObjectId { resource: resource.clone(), namespace, name: name.to_owned() },
                annotations,
            }
        };
        let clusters = [cluster_api::GROUP, "k0smotron.io"].into_iter().filter_map(|group| {
            let key = Key::new(entry.namespace(), cluster?);
            let caches = self.context.caches_of(group, "Cluster");
            caches.iter().find_map(|cache| Some(place(cache.resource(), &key.name, cache.annotations(&key)?)))
        });
        Records {
            clusters: clusters.collect(),
            own: place(&self.resource, entry.name(), entry.annotations().clone()),
        }
    }

    /// The condition `Paused` of an object that may be unreadable only because a newer manager allows more values.
    pub(crate) fn hold_of_unreadable(&self, entry: &Entry<String>) -> Option<Condition> {
        self.records(entry, cluster_api::cluster_name(&entry.meta())).unknown(self.context.features())
    }

    /// The condition `Paused`, if the object must be left alone because of a feature.
    pub(crate) async fn hold(&self, key: &Key, features: &Features) -> anyhow::Result<Option<Condition>> {
        let Features { records, used, was_held } = features;
        if let Some(unknown) = records.unknown(self.context.features()) {
            return Ok(Some(unknown));
        }
        let mut absent = records.absent(used);
        // A field that the user has removed looks like a pruned one. Only the CRD tells them apart, and it is large.
        if !was_held {
            let removed: Vec<_> = absent.iter().map(|it| (*it).to_owned()).collect();
            if absent.is_empty() || self.remember(key, |memory| memory.removed_fields == removed) {
                absent.clear();
            } else {
                let schema = self.installed_schema().await?;
                absent.retain(|field| !signs::is_in_schema(&schema, field));
            }
            let removed = if absent.is_empty() { removed } else { Vec::new() };
            self.remember(key, |memory| memory.removed_fields = removed);
        }
        Ok(records.pruned(&absent))
    }

    async fn installed_schema(&self) -> anyhow::Result<Value> {
        let ApiResource { plural, group, version, .. } = &self.resource;
        let crds = ApiResource::erase::<CustomResourceDefinition>(&());
        let by_name = ListParams::default().fields(&format!("metadata.name={plural}.{group}"));
        let found = Api::<DynamicObject>::all_with(self.context.client().clone(), &crds).list(&by_name).await;
        let found = found.with_context(|| format!("cannot read the CRD {plural}.{group}"))?;
        let mut versions = found.iter().filter_map(|crd| crd.data["spec"]["versions"].as_array()).flatten();
        let served = versions.find(|it| it["name"] == **version).unwrap_or(&Value::Null);
        Ok(served["schema"]["openAPIV3Schema"].clone())
    }

    /// Reports that an object with the status `live` is left alone. Only one with a record of its own gets an event,
    /// because a cluster can have hundreds of others.
    pub(crate) async fn report_hold<F: Sync>(
        &self,
        entry: &Entry<F>,
        live: &Value,
        hold: &Condition,
        writer: &Writer,
    ) -> Result<Requeue, Failure> {
        if C::REPORTS_PAUSE {
            self.record_wait(&entry.key(), Some("HeldByFeature"));
            if entry.annotation(records::RECORD).is_some() && status::message_changed(hold, live) {
                self.send(&reference::<C::Kind>(&entry.meta()), "Pause", &Event::of(hold, true)).await;
            }
            self.write_condition(&entry.key(), live, entry.generation(), hold, writer).await?;
        }
        Ok(Requeue::In(WHILE_HELD))
    }

    /// Corrects one record, and returns when to go on if it had to. What is no longer used stays until the object
    /// `has_settled`, because pods and Machines may still depend on it.
    pub(crate) async fn record_features(
        &self,
        entry: &Entry<C::Kind>,
        Features { records, used, .. }: &Features,
        has_settled: bool,
        writer: &Writer,
    ) -> Result<Option<Requeue>, Failure> {
        let desired = if has_settled { used.clone() } else { used | &records.own() };
        let Some(patch) = records.own_patch(&desired) else {
            let has_owner = cluster_api::cluster_owner(kube::Resource::meta(&entry.fact)).is_some();
            let Some((cluster, patch)) = records.copy_patch(&desired, has_owner).filter(|_| C::REPORTS_PAUSE)
            else {
                return Ok(None);
            };
            return Ok(self.write_copy(entry.key(), cluster, &patch, writer).await);
        };
        match writer.patch(&records.own.id, None, &Guard::Version(entry.version().to_owned()), &patch).await {
            Ok(true) => Ok(Some(Requeue::In(Duration::ZERO))),
            Err(error) if !error.is::<Outdated>() => {
                let error = error.context("cannot record the features in use");
                self.report_alone(entry, for_users(&error), writer).await;
                Err(error.into())
            }
            _ => Ok(Some(self.requeue(&entry.key()))),
        }
    }

    /// A failure holds up no work, because the outage that a control plane recovers from may also have hit the webhooks
    /// of Cluster API.
    async fn write_copy(
        &self,
        key: Key,
        cluster: &ObjectId,
        patch: &Value,
        writer: &Writer,
    ) -> Option<Requeue> {
        if self
            .remember(&key, |memory| memory.copy_failed)
            .is_none_or(|at| clock::instant() >= at + RETRY_COPY)
        {
            let caches = self.context.caches_of(cluster_api::GROUP, "Cluster");
            let uid =
                caches.iter().find_map(|cache| cache.uid(&Key::new(&*key.namespace, &*cluster.name)))?;
            match writer.patch(cluster, None, &Guard::Uid(uid), patch).await {
                Ok(written) => return written.then_some(Requeue::In(Duration::ZERO)),
                Err(error) => {
                    tracing::warn!(error = for_users(&error), "cannot copy the record of features yet");
                }
            }
            self.remember(&key, |memory| memory.copy_failed = Some(clock::instant()));
        }
        self.enqueue(key, Lane::Begun, RETRY_COPY);
        None
    }
}
