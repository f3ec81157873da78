//! Removes what ties a restored copy to its original (H-170). The copy has new CAs, so what is left are its objects.

use anyhow::Result;
use futures::{StreamExt as _, TryStreamExt as _, stream};
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::admissionregistration::v1::{
    MutatingWebhookConfiguration, ValidatingAdmissionPolicy, ValidatingWebhookConfiguration,
};
use k8s_openapi::api::core::v1::{ConfigMap, Node, Secret, ServiceAccount};
use k8s_openapi::api::rbac::v1::{ClusterRoleBinding, RoleBinding};
use kube::api::{ApiResource, DeleteParams, DynamicObject, ListParams, ObjectMeta, Patch, PatchParams};
use kube::{Api, Client, ResourceExt as _};
use serde_json::{Value, json};

use crate::cluster::WorkloadCluster;

/// As a label of a binding in a workload cluster it has the holder. As an annotation of a ServiceAccount it has the grant, which
/// must be known even after the binding was deleted with its namespace.
pub const PERSONAL_ACCESS: &str = "k0smotron.io/access";

/// The match condition that turns a webhook or a policy off meanwhile. No webhook in the copy has a pod that could answer.
const OFF: &str = "k0smotron-copy";
/// Annotation of a token Secret: when the token of the original was removed from it.
const EMPTIED: &str = "k0smotron.io/token-removed-at";
/// The controller manager is the leader by then, unless it is disabled.
const GRACE_PERIOD: SignedDuration = SignedDuration::from_mins(1);
const PAGE: u32 = 100;
const AT_ONCE: usize = 8;
/// The API server adds its CAs to this ConfigMap, and never takes one out.
const TRUSTED_CAS: &str = "metadata.namespace=kube-system,metadata.name=extension-apiserver-authentication";

fn kind<K: kube::Resource<DynamicType = ()>>() -> ApiResource {
    ApiResource::erase::<K>(&())
}

fn with_fields(fields: &str) -> ListParams {
    ListParams::default().fields(fields)
}

impl WorkloadCluster {
    /// Works on the objects that were created before `copied_at`, and returns whether that is complete. It can be repeated.
    /// `ca` is the certificate of the copy's CA.
    pub async fn separate_from_original(
        &self,
        (copied_at, now): (Timestamp, Timestamp),
        ca: &[u8],
    ) -> Result<bool> {
        self.switch_admission(false).await?;
        let personal = || ListParams::default().labels(PERSONAL_ACCESS);
        let is_old = |it: &ObjectMeta| it.creation_timestamp.as_ref().is_none_or(|time| time.0 < copied_at);
        for (kind, which) in [
            (kind::<Secret>(), with_fields("type=bootstrap.kubernetes.io/token")),
            (kind::<ClusterRoleBinding>(), personal()),
            (kind::<RoleBinding>(), personal()),
            (kind::<ServiceAccount>(), with_fields("metadata.namespace=k0smotron-access")),
            (kind::<Node>(), ListParams::default()),
            // The API server creates it again.
            (kind::<ConfigMap>(), with_fields(TRUSTED_CAS)),
        ] {
            let old = self.find(&kind, which).await?.into_iter().filter(|it| is_old(&it.metadata));
            each(old, async |it| self.remove(&kind, &it).await).await?;
        }
        // No pod starts without this ConfigMap, so it cannot be left to a controller that a webhook may refuse.
        let (maps, text) = (kind::<ConfigMap>(), String::from_utf8_lossy(ca));
        let roots = self.find(&maps, with_fields("metadata.name=kube-root-ca.crt")).await?.into_iter();
        let outdated = roots.filter(|it| it.data["data"]["ca.crt"] != *text);
        each(outdated, async |it| self.change(&maps, &it, json!({"data": {"ca.crt": text}})).await).await?;
        // k0s may have put the key of the copy's own API proxy into one of these.
        let (secrets, own) = (kind::<Secret>(), json!(k8s_openapi::ByteString(ca.to_vec())));
        let is_foreign = |it: &DynamicObject| it.data["data"]["ca.crt"] != own;
        let proxies = self.find(&secrets, with_fields("metadata.name=k0smotron-haproxy-tls")).await?;
        each(proxies.into_iter().filter(is_foreign), async |it| self.remove(&secrets, &it).await).await?;
        let is_renewed = self.find(&kind::<ConfigMap>(), with_fields(TRUSTED_CAS)).await?;
        if is_renewed.is_empty() {
            return Ok(false);
        }
        let mut tokens = self.find(&secrets, with_fields("type=kubernetes.io/service-account-token")).await?;
        let emptied = |it: &DynamicObject| {
            it.annotations()
                .get(EMPTIED)
                .and_then(|time| time.parse::<Timestamp>().ok())
                .filter(|time| *time >= copied_at)
        };
        tokens.retain(|it| is_old(&it.metadata));
        // The controller manager gives up on a Secret that a webhook refuses, so the webhooks wait for it.
        let is_awaited = |it: &DynamicObject| {
            emptied(it)
                .is_none_or(|at| it.data["data"]["token"].is_null() && now.duration_since(at) < GRACE_PERIOD)
        };
        if !tokens.iter().any(is_awaited) {
            return self.switch_admission(true).await.map(|()| true);
        }
        each(tokens.into_iter().filter(|it| emptied(it).is_none()), async |it| {
            if it.data["immutable"] == true {
                return self.remove(&secrets, &it).await;
            }
            // Kubernetes issues a token only into a Secret that has none.
            self.change(
                &secrets,
                &it,
                json!({"metadata": {"annotations": {EMPTIED: now}}, "data": {"token": null}}),
            )
            .await
        })
        .await
        .map(|()| false)
    }

    /// Policies come first, because they can refuse changes of webhooks, while nothing can refuse those of policies.
    async fn switch_admission(&self, on: bool) -> Result<()> {
        let mut kinds = [
            kind::<ValidatingAdmissionPolicy>(),
            kind::<ValidatingWebhookConfiguration>(),
            kind::<MutatingWebhookConfiguration>(),
        ];
        if on {
            kinds.reverse();
        }
        for kind in kinds {
            for object in self.find(&kind, ListParams::default()).await? {
                if let Some(mut patch) = switched(&object.data, on) {
                    patch["metadata"] = json!({"resourceVersion": object.metadata.resource_version});
                    self.change(&kind, &object, patch).await?;
                }
            }
        }
        Ok(())
    }

    async fn find(&self, kind: &ApiResource, which: ListParams) -> Result<Vec<DynamicObject>> {
        let (mut all, mut page) = (Vec::new(), which.limit(PAGE));
        loop {
            let list = |client| async { Api::<DynamicObject>::all_with(client, kind).list(&page).await };
            let list = self.ask(&format!("list the {}", kind.plural), list).await.required()?;
            all.extend(list.items);
            page.continue_token = list.metadata.continue_.filter(|token| !token.is_empty());
            if page.continue_token.is_none() {
                return Ok(all);
            }
        }
    }

    /// A finalizer goes first, because its controller would later end the original's instance of a deleted Node.
    async fn remove(&self, kind: &ApiResource, object: &DynamicObject) -> Result<()> {
        if object.metadata.finalizers.is_some() {
            self.change(kind, object, json!({"metadata": {"finalizers": null}})).await?;
        }
        let delete = |client| async {
            let (api, name) = place(client, kind, object);
            unless_gone(api.delete(name, &DeleteParams::default()).await.map(drop))
        };
        self.ask(&format!("delete one of the original's {}", kind.plural), delete).await.required()
    }

    async fn change(&self, kind: &ApiResource, object: &DynamicObject, patch: Value) -> Result<()> {
        let change = |client| async {
            let (api, name) = place(client, kind, object);
            unless_gone(api.patch(name, &PatchParams::default(), &Patch::Merge(&patch)).await.map(drop))
        };
        self.ask(&format!("change one of the original's {}", kind.plural), change).await.required()
    }
}

/// The patch that turns the webhooks or the policy of an object on or off, if that changes anything.
fn switched(object: &Value, on: bool) -> Option<Value> {
    let field = ["webhooks", "spec"].into_iter().find(|it| object.get(it).is_some())?;
    let mut changed = object[field].clone();
    let parts = match &mut changed {
        Value::Array(webhooks) => &mut webhooks[..],
        policy => std::slice::from_mut(policy),
    };
    for part in parts {
        let mut conditions = part["matchConditions"].as_array().cloned().unwrap_or_default();
        if conditions.iter().any(|it| it["name"] == OFF) == on {
            conditions.retain(|it| it["name"] != OFF);
            conditions.extend((!on).then(|| json!({"name": OFF, "expression": "false"})));
            part["matchConditions"] = conditions.into();
        }
    }
    (changed != object[field]).then(|| json!({field: changed}))
}

async fn each<F: Future<Output = Result<()>>>(
    objects: impl Iterator<Item = DynamicObject>,
    work: impl Fn(DynamicObject) -> F,
) -> Result<()> {
    stream::iter(objects.map(work).collect::<Vec<_>>()).buffer_unordered(AT_ONCE).try_collect().await
}

fn place<'a>(client: Client, kind: &ApiResource, object: &'a DynamicObject) -> (Api<DynamicObject>, &'a str) {
    let api = match &object.metadata.namespace {
        Some(namespace) => Api::namespaced_with(client, namespace, kind),
        None => Api::all_with(client, kind),
    };
    (api, object.metadata.name.as_deref().unwrap_or_default())
}

fn unless_gone(answer: kube::Result<()>) -> kube::Result<()> {
    answer.or_else(
        |error| if matches!(&error, kube::Error::Api(it) if it.code == 404) { Ok(()) } else { Err(error) },
    )
}

#[test]
fn admission_is_turned_off_once_and_comes_back_with_its_own_conditions() {
    let own = json!([{"name": "own", "expression": "true"}]);
    for object in [
        json!({"webhooks": [{"name": "a", "matchConditions": own}]}),
        json!({"spec": {"matchConditions": own}}),
    ] {
        assert_eq!(switched(&object, true), None);
        let off = switched(&object, false).unwrap();
        assert!(off.to_string().contains(OFF) && switched(&off, false).is_none());
        assert_eq!(switched(&off, true), Some(object));
    }
}
