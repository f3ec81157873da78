//! The writes for a cluster from the Go implementation that need more of an object than the caches keep.

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::batch::v1::CronJob;
use k8s_openapi::api::core::v1::Secret;
use kube::ResourceExt as _;
use kube::api::DynamicObject;
use reconcile::{FieldManager, ObjectId};
use serde_json::json;
use takeover::hosted::{self, TAKEN_OVER, TakeOverRecord};

use crate::act::Actor;
use crate::observed::go_template;

impl Actor<'_> {
    /// Replaces a certificate of Go. An apply would need a second write, to take the fields from Go's field manager.
    pub(crate) async fn renew(&self, uid: &str, secret: &DynamicObject) -> anyhow::Result<bool> {
        let metadata = json!({"labels": secret.labels(), "annotations": secret.annotations()});
        let what = ObjectId::of::<Secret>(&self.reconcile.key.namespace, &secret.name_any());
        self.reconcile.patch(&what, uid, &json!({"metadata": metadata, "data": secret.data["data"]})).await
    }

    /// Makes a StatefulSet ready for our apply, which restarts nothing.
    pub(crate) async fn prepare_conversion(&self, set: &str) -> anyhow::Result<bool> {
        let what = ObjectId::of::<StatefulSet>(&self.reconcile.key.namespace, set);
        let Some(live) = self.hosted.read(&what).await? else { return Ok(false) };
        let fields =
            hosted::with_one_template_owner(&json!(live.managed_fields()), FieldManager::OPERATOR.name());
        if fields.is_none() && live.data["spec"]["updateStrategy"]["type"] == "OnDelete" {
            return Ok(false);
        }
        let fields = fields.map_or_else(|| json!(live.managed_fields()), Into::into);
        let patch = json!({
            "metadata": {"resourceVersion": live.resource_version(), "managedFields": fields},
            // An apply cannot remove the defaulted `rollingUpdate`, beside which `OnDelete` is refused.
            "spec": {"updateStrategy": {"type": "OnDelete", "rollingUpdate": null}},
        });
        self.reconcile.patch(&what, &live.uid().unwrap_or_default(), &patch).await
    }

    /// Deletes Go's CronJob, and then records that.
    pub(crate) async fn end_cron_job(&self) -> anyhow::Result<bool> {
        let Self { hosted, reconcile, observed, .. } = *self;
        let Some((set, record)) = observed.etcd.as_ref().zip(go_template::record(observed.etcd.as_ref()))
        else {
            return Ok(false);
        };
        let metadata = &observed.metadata;
        let what = ObjectId::of::<CronJob>(&metadata.namespace, &hosted::cron_job(&metadata.name));
        let found = hosted.read(&what).await?;
        if let Some(job) =
            found.filter(|it| it.owner_references().iter().any(|owner| metadata.is(&owner.uid)))
        {
            reconcile.delete(&what, &job.uid().unwrap_or_default()).await?;
        }
        let patch = json!({"metadata": {"annotations": {TAKEN_OVER: TakeOverRecord { cron_job: None, ..record }.text()}}});
        reconcile.patch(&ObjectId::of::<StatefulSet>(&metadata.namespace, &set.name), &set.uid, &patch).await
    }
}
