//! Jobs in a hosting cluster, whose kubeconfig may lack the rights for them (S-12).

use std::time::Duration;

use k8s_openapi::api::authorization::v1::{
    ResourceAttributes, SelfSubjectAccessReview, SelfSubjectAccessReviewSpec,
};
use kube::Api;
use kube::api::PostParams;
use reconcile::{Context, without_slot};

use crate::Snapshots;
use crate::jobs::{self, FIRST_LIST};

impl Snapshots {
    /// These Snapshots and Secrets, with the Jobs of a hosting cluster. These are watched from now on, and the
    /// connection works without that watch.
    #[must_use]
    pub fn in_hosting_cluster(&self, hosting: &Context) -> Self {
        let of_jobs = hosting.of_one_controller();
        let (jobs, pods) = jobs::watch(&of_jobs);
        Self { of_jobs, jobs, pods, ..self.clone() }
    }

    /// The right that is missing to watch Jobs, with the remedy. It costs requests only after a refusal.
    pub async fn missing_right_to_watch(&self) -> Option<String> {
        let is_listed = async || self.jobs.filled(Duration::ZERO).await.is_ok();
        if !is_listed().await {
            without_slot(tokio::time::timeout(FIRST_LIST, self.of_jobs.synced_or_refused())).await.ok()?;
        }
        if is_listed().await && self.of_jobs.refused_watch().is_none() {
            return None;
        }
        let namespace = self.of_jobs.scope().namespaces.first().map(String::as_str);
        self.missing_right(namespace, [("list", "batch", "jobs"), ("watch", "batch", "jobs")]).await
    }

    /// The right that a restore would miss only after it has deleted the volumes, with the remedy.
    pub async fn missing_right_to_restore(&self, namespace: &str) -> Option<String> {
        self.missing_right(
            Some(namespace),
            [("create", "batch", "jobs"), ("create", "", "persistentvolumeclaims")],
        )
        .await
    }

    /// A question that gets no answer refuses nothing, because the request itself will tell.
    async fn missing_right(
        &self,
        namespace: Option<&str>,
        rights: [(&str, &str, &str); 2],
    ) -> Option<String> {
        for (verb, group, resource) in rights {
            let resource_attributes = Some(ResourceAttributes {
                namespace: namespace.map(str::to_owned),
                verb: Some(verb.to_owned()),
                group: Some(group.to_owned()),
                resource: Some(resource.to_owned()),
                ..ResourceAttributes::default()
            });
            let spec = SelfSubjectAccessReviewSpec { resource_attributes, non_resource_attributes: None };
            let review = SelfSubjectAccessReview { spec, ..SelfSubjectAccessReview::default() };
            let (api, how) = (Api::all(self.of_jobs.client().clone()), PostParams::default());
            if !without_slot(api.create(&how, &review)).await.ok()?.status?.allowed {
                let scope = namespace.map_or("all namespaces".to_owned(), |it| format!("namespace {it}"));
                return Some(format!(
                    "the user of the hosting kubeconfig may not {verb} {resource} in {scope}; apply \
                     install/hosting-roles.yaml of this release in the hosting cluster"
                ));
            }
        }
        None
    }
}
