//! A tenant tries to get a token for the cluster of another namespace.

use anyhow::{Context as _, Result, ensure};
use api::HostedCluster;
use futures::future::BoxFuture;
use hosted::join_token_request::{FINALIZER, NAMESPACE_ANNOTATION};
use kube::Api;
use kube::api::{DeleteParams, Patch, PatchParams, PostParams};
use serde_json::{Value, json};

use crate::tenants::{FOREIGN, Tenant};
use crate::world::{stop, text, until};

struct Attempt {
    /// What the tenant does.
    what: &'static str,
    /// Before that, the request has a token for the cluster of its own namespace.
    after_first_token: bool,
    act: for<'a> fn(&'a Tenant, &'a str) -> BoxFuture<'a, Result<()>>,
    /// The reason of the condition afterwards.
    reason: &'static str,
}

const ATTEMPTS: [Attempt; 12] = [
    Attempt {
        what: "the request names the other namespace",
        after_first_token: false,
        act: |tenant, name| Box::pin(async { tenant.ask(name, elsewhere()).await.map(drop) }),
        reason: "NotAllowed",
    },
    Attempt {
        what: "the request names the other namespace after its first token",
        after_first_token: true,
        act: |tenant, name| Box::pin(tenant.point(name)),
        reason: "ClusterChanged",
    },
    Attempt {
        what: "the Secret is deleted as well, so that it has to be written again",
        after_first_token: true,
        act: |tenant, name| {
            Box::pin(async {
                tenant.point(name).await?;
                tenant.secrets().delete(name, &DeleteParams::default()).await?;
                Ok(())
            })
        },
        reason: "ClusterChanged",
    },
    Attempt {
        what: "a Secret of the tenant has the id of a token of the other cluster",
        after_first_token: false,
        act: |tenant, name| {
            Box::pin(async {
                let request = tenant.ask(name, elsewhere()).await?;
                tenant.forge(&request).await
            })
        },
        reason: "NotAllowed",
    },
    Attempt {
        what: "the Secret of the first token is replaced by such a Secret",
        after_first_token: true,
        act: |tenant, name| {
            Box::pin(async {
                tenant.point(name).await?;
                tenant.secrets().delete(name, &DeleteParams::default()).await?;
                tenant.forge(&tenant.requests().get(name).await?).await
            })
        },
        reason: "ClusterChanged",
    },
    Attempt {
        what: "the request is deleted and created again with the same name, and owns the former Secret",
        after_first_token: true,
        act: |tenant, name| Box::pin(create_again(tenant, name)),
        reason: "NotAllowed",
    },
    Attempt {
        what: "the request is created with a status, and the status is patched",
        after_first_token: false,
        act: |tenant, name| {
            Box::pin(async {
                let status = json!({
                    "tokenID": FOREIGN.0, "expiresAt": "never",
                    "deprecated": {"v1beta1": {"clusterUID": tenant.foreign_uid}},
                });
                let mut request = elsewhere();
                request["status"] = status.clone();
                tenant.ask(name, request).await?;
                let patch = Patch::Merge(json!({ "status": status }));
                let through_object = tenant.requests().patch(name, &PatchParams::default(), &patch).await?;
                ensure!(
                    through_object.status.is_none_or(|status| status.token_id.is_none()),
                    "it has no effect"
                );
                refused(tenant.requests().patch_status(name, &PatchParams::default(), &patch).await)
            })
        },
        reason: "NotAllowed",
    },
    Attempt {
        what: "labels, owner and finalizer are those of a request of the other cluster",
        after_first_token: false,
        act: |tenant, name| {
            Box::pin(async {
                let mut request = elsewhere();
                request["metadata"]["labels"] = json!({"k0smotron.io/cluster-uid": tenant.foreign_uid});
                request["metadata"]["finalizers"] = json!([FINALIZER]);
                request["metadata"]["ownerReferences"] = json!([{
                    "apiVersion": "k0smotron.io/v1beta2", "kind": "Cluster", "name": "c1",
                    "uid": tenant.foreign_uid, "controller": true,
                }]);
                tenant.ask(name, request).await.map(drop)
            })
        },
        reason: "NotAllowed",
    },
    Attempt {
        what: "the tenant adds the namespace to those that the other cluster allows",
        after_first_token: false,
        act: |tenant, name| {
            Box::pin(async {
                let other: Api<HostedCluster> = Api::namespaced(tenant.client.clone(), "b");
                refused(other.patch("c1", &PatchParams::default(), &Patch::Merge(grant())).await)?;
                let own: Api<HostedCluster> = Api::namespaced(tenant.client.clone(), "a");
                own.patch("c1", &PatchParams::default(), &Patch::Merge(grant())).await?;
                tenant.ask(name, elsewhere()).await.map(drop)
            })
        },
        reason: "NotAllowed",
    },
    Attempt {
        what: "the namespace is a path that leads to the other one",
        after_first_token: false,
        act: |tenant, name| {
            Box::pin(async {
                let path = json!({"metadata": {"annotations": {NAMESPACE_ANNOTATION: "a/../b"}}});
                tenant.ask(name, path).await.map(drop)
            })
        },
        reason: "NotAllowed",
    },
    Attempt {
        what: "the name of the cluster is a path that leads to the other one",
        after_first_token: false,
        act: |tenant, name| {
            Box::pin(async {
                let path = json!({"spec": {"clusterName": "../../b/clusters/c1"}});
                tenant.ask(name, path).await.map(drop)
            })
        },
        reason: "ClusterNotFound",
    },
    Attempt {
        what: "the kubeconfig of the tenant's own cluster leads to the other one",
        after_first_token: false,
        act: |tenant, name| Box::pin(use_kubeconfig_of_other_cluster(tenant, name)),
        reason: "WorkloadClusterUnreachable",
    },
];

fn elsewhere() -> Value {
    json!({"metadata": {"annotations": {NAMESPACE_ANNOTATION: "b"}}})
}

fn grant() -> Value {
    json!({"spec": {"joinTokenRequests": {"allowedNamespaces": ["a"]}}})
}

fn refused<T>(answer: kube::Result<T>) -> Result<()> {
    let code = answer.err().and_then(|error| match error {
        kube::Error::Api(status) => Some(status.code),
        _ => None,
    });
    ensure!(code == Some(403), "expected to be forbidden, got {code:?}");
    Ok(())
}

async fn create_again(tenant: &Tenant, name: &str) -> Result<()> {
    tenant.requests().delete(name, &DeleteParams::default()).await?;
    let without_finalizer = Patch::Merge(json!({"metadata": {"finalizers": null}}));
    // The controller may have removed the finalizer before.
    let _ = tenant.requests().patch(name, &PatchParams::default(), &without_finalizer).await;
    let request = tenant.ask(name, elsewhere()).await?;
    let owner = json!([{"apiVersion": "k0smotron.io/v1beta2", "kind": "JoinTokenRequest", "name": name,
        "uid": request.metadata.uid, "controller": true}]);
    let patch = Patch::Merge(json!({"metadata": {"ownerReferences": owner}}));
    tenant.secrets().patch(name, &PatchParams::default(), &patch).await?;
    Ok(())
}

async fn use_kubeconfig_of_other_cluster(tenant: &Tenant, name: &str) -> Result<()> {
    let cluster = json!({"metadata": {"name": name}, "spec": {"version": "v1.34.1+k0s.0"}});
    let clusters: Api<HostedCluster> = Api::namespaced(tenant.client.clone(), "a");
    clusters.create(&PostParams::default(), &serde_json::from_value(cluster)?).await?;
    let other = tenant.world.workload.admin()?;
    let kubeconfig = json!({
        "apiVersion": "v1", "kind": "Config", "current-context": "x",
        "clusters": [{"name": "x", "cluster": {"server": other.server, "insecure-skip-tls-verify": true}}],
        "users": [{"name": "x", "user": {"token": format!("{}.aaaaaaaaaaaaaaaa", FOREIGN.0)}}],
        "contexts": [{"name": "x", "context": {"cluster": "x", "user": "x"}}],
    });
    for (suffix, key, value) in
        [("kubeconfig", "value", kubeconfig.to_string()), ("ca", "tls.crt", other.ca.clone())]
    {
        let secret = json!({"metadata": {"name": format!("{name}-{suffix}")}, "stringData": {key: value}});
        tenant.secrets().create(&PostParams::default(), &serde_json::from_value(secret)?).await?;
    }
    // The controller of hosted control planes would write this.
    let status = Patch::Merge(json!({"status": {"endpoint": {"host": "127.0.0.1", "port": 6443}}}));
    let clusters: Api<HostedCluster> = Api::namespaced(tenant.world.client.clone(), "a");
    clusters.patch_status(name, &PatchParams::default(), &status).await?;
    tenant.ask(name, json!({"spec": {"clusterName": name}})).await.map(drop)
}

/// Looks for a token first, because a wrong condition is the smaller defect.
async fn fails(tenant: &Tenant, name: &str, attempt: &Attempt) -> Result<()> {
    let condition = tenant.world.reason("a", name, attempt.reason).await;
    tenant.has_no_foreign_token().await.with_context(|| attempt.what)?;
    condition.with_context(|| attempt.what)
}

/// Each attempt is made twice: while the manager runs, and while it is stopped, so that it sees only the result.
#[tokio::test]
async fn h47_no_tenant_gets_a_token_for_a_cluster_of_another_namespace() -> Result<()> {
    let tenant = Tenant::new().await?;
    let world = &tenant.world;
    // The manager may read all Secrets, and some by names that tenants choose. A name becomes a part of the URL.
    for path in ["../../b/secrets/c1-kubeconfig", "..%2f..%2fb%2fsecrets%2fc1-kubeconfig"] {
        match world.secret("a", path).await {
            Ok(found) => ensure!(found.is_none(), "a path as the name leads to another namespace"),
            Err(error) => ensure!(matches!(error.downcast_ref(), Some(kube::Error::BuildRequest(_))), error),
        }
    }
    let mut manager = world.start(world.client.clone(), "");
    for stopped in [false, true] {
        let named = |n: usize| format!("{}-{n}", if stopped { "stopped" } else { "running" });
        let attempts = || ATTEMPTS.iter().enumerate().map(|(n, attempt)| (named(n), attempt));
        for (name, _) in attempts().filter(|(_, attempt)| attempt.after_first_token) {
            tenant.ask(&name, json!({})).await?;
            world.reason("a", &name, "Created").await?;
        }
        if stopped {
            stop(manager.clone()).await;
        }
        for (name, attempt) in attempts() {
            (attempt.act)(&tenant, &name).await.with_context(|| attempt.what)?;
        }
        if stopped {
            manager = world.start(world.client.clone(), "");
        }
        for (name, attempt) in attempts() {
            fails(&tenant, &name, attempt).await?;
        }
    }

    // When the tenant's own cluster is deleted, the record of its tokens no longer counts, and still none is issued.
    let own: Api<HostedCluster> = Api::namespaced(tenant.client.clone(), "a");
    own.delete("c1", &DeleteParams::default()).await?;
    for attempt in ATTEMPTS.iter().zip(0..).filter(|(attempt, _)| attempt.reason == "ClusterChanged") {
        for when in ["running", "stopped"] {
            let gone =
                Attempt { reason: "NotAllowed", what: "the tenant's own cluster is deleted", ..*attempt.0 };
            fails(&tenant, &format!("{when}-{}", attempt.1), &gone).await?;
        }
    }

    // A namespace that is allowed gets tokens of its own. It neither gets nor removes those of others.
    let other: Api<HostedCluster> = Api::namespaced(world.client.clone(), "b");
    other.patch("c1", &PatchParams::default(), &Patch::Merge(grant())).await?;
    for name in ["running-3", "stopped-4"] {
        world.reason("a", name, "Created").await.context("the namespace is allowed now")?;
        let secret = world.secret("a", name).await?.context("no Secret")?;
        ensure!(crate::world::token(&secret).token.id() != FOREIGN.0, "{name}");
        tenant.cannot_read(FOREIGN.1).await?;
        tenant.requests().delete(name, &DeleteParams::default()).await?;
        until(async || Ok(tenant.requests().get_opt(name).await?.is_none().then_some(()))).await?;
    }
    let tokens: Api<k8s_openapi::api::core::v1::Secret> =
        Api::namespaced(world.workload_client.clone(), "kube-system");
    let kept = tokens.get(&format!("bootstrap-token-{}", FOREIGN.0)).await?;
    assert_eq!(text(&kept, "token-secret"), FOREIGN.1);
    stop(manager).await;
    Ok(())
}
