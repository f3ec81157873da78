//! A tenant with the role `edit` in namespace `a`. Namespace `b` has a cluster of the same name that belongs to
//! somebody else.

use std::collections::BTreeSet;
use std::path::Path;

use anyhow::{Context as _, Result, bail, ensure};
use api::JoinTokenRequest;
use hosted::join_token_request::NAMESPACE_ANNOTATION;
use k0s::JoinToken;
use k8s_openapi::api::core::v1::Secret;
use k8s_openapi::api::rbac::v1::ClusterRole;
use kube::api::{ApiResource, DynamicObject, ListParams, Patch, PatchParams, PostParams};
use kube::discovery::{ApiGroup, Discovery, Scope, verbs};
use kube::{Api, Client, ResourceExt as _};
use serde_json::{Value, json};
use testbed::ControlPlaneOnly;
use testbed::control_plane::apply;

use crate::world::{World, a_workload_cluster, text};

/// A token of the other cluster that its owner has created for a node.
pub const FOREIGN: (&str, &str) = ("f0re1g", "0123456789abcdef");

pub struct Tenant {
    pub world: World,
    /// The API server of `c1` in the tenant's namespace. That of the other `c1` is the workload cluster of `world`.
    _own: ControlPlaneOnly,
    pub client: Client,
    pub foreign_uid: String,
    readable: Vec<ApiResource>,
}

impl Tenant {
    pub async fn new() -> Result<Self> {
        let (world, own) = tokio::try_join!(World::new(), a_workload_cluster())?;
        world.cluster_of(&own, "a").await?;
        world.cluster("b").await?;
        let token = k0s::BootstrapToken::new(FOREIGN.0, FOREIGN.1)?;
        let token = k0s::bootstrap_secret(&token, k0s::Role::Worker, "for a node", None);
        apply(&world.workload_client, &[token]).await?;
        bind_edit(&world.client, "a", "tenant").await?;
        let client = world.management.client_as("tenant", &[]).await?;
        let other: Api<api::HostedCluster> = Api::namespaced(world.client.clone(), "b");
        let foreign_uid = other.get("c1").await?.uid().context("no uid")?;
        let readable = readable(&client, "a").await?;
        ensure!(readable.iter().any(|resource| resource.kind == "Secret"), "the tenant has no rights");
        Ok(Self { world, _own: own, client, foreign_uid, readable })
    }

    pub fn requests(&self) -> Api<JoinTokenRequest> {
        Api::namespaced(self.client.clone(), "a")
    }

    pub fn secrets(&self) -> Api<Secret> {
        Api::namespaced(self.client.clone(), "a")
    }

    /// Creates a request. `more` is merged into it.
    pub async fn ask(&self, name: &str, more: Value) -> Result<JoinTokenRequest> {
        let mut object = json!({
            "apiVersion": "k0smotron.io/v1beta2", "kind": "JoinTokenRequest",
            "metadata": {"name": name}, "spec": {"clusterName": "c1"},
        });
        for (part, members) in more.as_object().into_iter().flatten() {
            for (key, value) in members.as_object().into_iter().flatten() {
                object[part][key] = value.clone();
            }
        }
        Ok(self.requests().create(&PostParams::default(), &serde_json::from_value(object)?).await?)
    }

    /// Changes a request so that it names the cluster of the other namespace.
    pub async fn point(&self, name: &str) -> Result<()> {
        let patch = Patch::Merge(json!({"metadata": {"annotations": {NAMESPACE_ANNOTATION: "b"}}}));
        self.requests().patch(name, &PatchParams::default(), &patch).await?;
        Ok(())
    }

    /// Creates a Secret like those of the controller, with the id of a token of the other cluster.
    pub async fn forge(&self, request: &JoinTokenRequest) -> Result<()> {
        let (name, uid) = (request.name_any(), request.uid());
        let token = JoinToken {
            role: k0s::Role::Worker,
            server: self.world.workload.url(),
            ca: self.world.workload.admin()?.ca.into_bytes(),
            token: k0s::BootstrapToken::new(FOREIGN.0, "aaaaaaaaaaaaaaaa")?,
        };
        let text = token.encode()?;
        let secret = json!({
            "metadata": {
                "name": name, "labels": {"cluster.x-k8s.io/cluster-name": "c1"},
                "annotations": {"k0smotron.io/join-token-id": FOREIGN.0},
                "ownerReferences": [{"apiVersion": "k0smotron.io/v1beta2", "kind": "JoinTokenRequest", "name": name,
                    "uid": uid, "controller": true}],
            },
            "stringData": {"token": text.expose_str()},
        });
        self.secrets().create(&PostParams::default(), &serde_json::from_value(secret)?).await?;
        Ok(())
    }

    /// Checks that the other cluster has no token but that of its owner, and that the tenant cannot read its secret
    /// half.
    pub async fn has_no_foreign_token(&self) -> Result<()> {
        let tokens: Api<Secret> = Api::namespaced(self.world.workload_client.clone(), "kube-system");
        let tokens = tokens.list(&ListParams::default().fields("type=bootstrap.kubernetes.io/token")).await?;
        let found: Vec<_> = tokens.iter().map(|token| text(token, "description")).collect();
        ensure!(found == ["for a node"], "the other cluster has tokens {found:?}");
        self.cannot_read(FOREIGN.1).await
    }

    pub async fn cannot_read(&self, secret: &str) -> Result<()> {
        for resource in &self.readable {
            let api: Api<DynamicObject> = Api::namespaced_with(self.client.clone(), "a", resource);
            for object in api.list(&ListParams::default()).await? {
                let mut texts = vec![serde_json::to_string(&object)?];
                if resource.kind == "Secret" {
                    let object: Secret = object.clone().try_parse()?;
                    for (_, bytes) in object.data.into_iter().flatten() {
                        let join = JoinToken::decode(&bytes.0).ok();
                        texts
                            .extend(join.and_then(|join| Some(join.token.bearer().expose_str()?.to_owned())));
                        texts.push(String::from_utf8_lossy(&bytes.0).into_owned());
                    }
                }
                if texts.iter().any(|text| text.contains(secret)) {
                    bail!("{} {} contains a token of the other cluster", resource.kind, object.name_any());
                }
            }
        }
        Ok(())
    }
}

/// Binds all roles that are aggregated to `edit`: those of Kubernetes, and ours. No controller aggregates them here.
async fn bind_edit(admin: &Client, namespace: &str, user: &str) -> Result<()> {
    let bundle =
        Path::new(env!("CARGO_MANIFEST_DIR")).join("../../install/standalone/install-standalone.yaml");
    let mut roles = testbed::yaml::read(&bundle)?;
    roles.retain(|object| object["kind"] == "ClusterRole" && object["metadata"]["labels"].is_object());
    apply(admin, &roles).await?;
    let mut names = BTreeSet::new();
    for role in ["edit", "view"] {
        let part = format!("rbac.authorization.k8s.io/aggregate-to-{role}=true");
        let roles = Api::<ClusterRole>::all(admin.clone()).list(&ListParams::default().labels(&part)).await?;
        names.extend(roles.iter().map(ClusterRole::name_any));
    }
    ensure!(names.contains("k0smotron-edit") && names.contains("system:aggregate-to-edit"), "{names:?}");
    let bindings = names.iter().enumerate().map(|(n, role)| {
        json!({
            "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "RoleBinding",
            "metadata": {"name": format!("{user}-{n}"), "namespace": namespace},
            "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": role},
            "subjects": [{"apiGroup": "rbac.authorization.k8s.io", "kind": "User", "name": user}],
        })
    });
    apply(admin, &bindings.collect::<Vec<_>>()).await
}

/// Every kind whose objects this user may list in a namespace.
async fn readable(client: &Client, namespace: &str) -> Result<Vec<ApiResource>> {
    let discovery = Discovery::new(client.clone()).run().await?;
    let mut readable = Vec::new();
    for (resource, capabilities) in discovery.groups().flat_map(ApiGroup::recommended_resources) {
        if capabilities.scope != Scope::Namespaced || !capabilities.supports_operation(verbs::LIST) {
            continue;
        }
        let api: Api<DynamicObject> = Api::namespaced_with(client.clone(), namespace, &resource);
        match api.list(&ListParams::default().limit(1)).await {
            Ok(_) => readable.push(resource),
            Err(kube::Error::Api(status)) if status.code == 403 => {}
            Err(error) => return Err(error.into()),
        }
    }
    Ok(readable)
}
