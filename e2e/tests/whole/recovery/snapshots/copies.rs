//! A copy beside its original shares no credential with it, and a migration shares all (H-170).

use anyhow::{Result, ensure};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use serde_json::{Value, json};
use testbed::control_plane::apply;

use super::restores::node_port;
use super::{back_up, shown};
use crate::recovery::store::Store;
use crate::recovery::witness::Witness;
use crate::recovery::{apply_standalone, demo};
use crate::support::{CLUSTER, PlugIn, SECRET, TestRun, answer, hosted_ready, kubectl, workload_client};

/// Its controller manager issues the tokens in Secrets.
pub const FLAGS: [&str; 1] = ["--disable-components=kube-scheduler,metrics-server"];

pub async fn a_copy_and_its_original_are_strangers(run: &TestRun, store: &Store) -> Result<()> {
    // The CAs of another cluster stand in for those of a company.
    let mut references = Vec::new();
    for ca in ["ca", "proxy", "sa"] {
        let secret = run.get(SECRET, &format!("blog-{ca}")).await?;
        let name = format!("company-{ca}");
        let metadata = json!({"name": name, "namespace": run.namespace});
        run.apply(&[
            json!({"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "data": secret["data"]}),
        ])
        .await?;
        references.push(json!({"type": ca, "name": name}));
    }
    let common = json!({"service": node_port(), "secretsEncryption": {}, "backup": store.backup()});
    let create = async |name: &str, more: Value| {
        let mut spec = common.clone();
        k0s::merge(&mut spec, more);
        apply_standalone(run, name, spec).await?;
        run.patch(CLUSTER, name, json!({"spec": {"controlPlaneFlags": FLAGS}})).await
    };
    create("original", json!({"certificateRefs": references})).await?;
    hosted_ready(run, "original", 1, 1).await?;
    let original = Witness::writes(run, "original").await?;
    let token = furnish(run, &original).await?;
    let snapshot = back_up(run, "original").await?;

    for (name, option) in [("copy", None), ("migrated", Some("--keep-identity"))] {
        let own = option.map(|_| &references);
        create(name, json!({"restore": {"snapshot": snapshot}, "certificateRefs": own})).await?;
        run.log(&run.until_condition(CLUSTER, name, "Restoring", "ConfirmationNeeded", &[]).await?);
        let command = [&["restore", name, "--from", &snapshot, "--yes"], option.as_slice()].concat();
        shown(run, &PlugIn::of_administrator(run), &command).await?;
        hosted_ready(run, name, 1, 1).await?;
        compare_identities(run, name, &token, ["company-ca", "company-proxy"], option.is_some()).await?;
        run.delete(CLUSTER, name).await?;
    }
    run.delete(CLUSTER, "original").await
}

/// Compares a restored cluster with the furnished cluster `original`, which has this token and the CAs in these Secrets.
pub async fn compare_identities(
    run: &TestRun,
    name: &'static str,
    token: &str,
    cas: [&str; 2],
    is_same: bool,
) -> Result<()> {
    let restored = Witness::of(run, name)?;
    restored.finds_the_data().await?;
    let own_token = stored_token(&restored).await?;
    ensure!(opens(run, name, name, Some(&own_token)).await?, "{name} refuses the token in its Secret");
    for (user, server, token) in [(name, "original", own_token.as_str()), ("original", name, token)] {
        ensure!(opens(run, user, server, None).await? == is_same, "the kubeconfig of {user} at {server}");
        ensure!(opens(run, user, server, Some(token)).await? == is_same, "a token of {user} at {server}");
    }
    let ties = restored.ask(&["get", "nodes,secrets", "-A", "-o=name"]).await?;
    for tie in ["node/worker", "secret/bootstrap-token-abcdef"] {
        ensure!(ties.contains(tie) == is_same, "{name} has {ties}");
    }
    let trusted = restored.ask(&["get", "configmaps", "-A", "-o=jsonpath={.items[*].data}"]).await?;
    for ca in cas {
        let certificate =
            BASE64_STANDARD.decode(run.get(SECRET, ca).await?["data"]["tls.crt"].as_str().unwrap())?;
        let line = String::from_utf8(certificate)?.lines().nth(5).unwrap().to_owned();
        ensure!(trusted.contains(&line) == is_same, "{name} and the CA {ca}");
    }
    restored.ask(&["get", "configmap", "kube-root-ca.crt", "-n", "precious"]).await?;
    let refusal = restored.ask(&["create", "secret", "generic", "new", "-n", "precious"]).await;
    ensure!(
        format!("{refusal:?}").contains("failed calling webhook"),
        "the webhook of {name} is off: {refusal:?}"
    );
    Ok(())
}

/// Returns the token of a service account. The webhook comes last, because it refuses everything.
pub async fn furnish(run: &TestRun, original: &Witness) -> Result<String> {
    let object = |kind: &str, metadata: Value, mut rest: Value| {
        k0s::merge(&mut rest, json!({"apiVersion": "v1", "kind": kind, "metadata": metadata}));
        rest
    };
    let of_robot = json!({"name": "robot", "namespace": "precious", "annotations": {"kubernetes.io/service-account.name": "robot"}});
    let for_joins = json!({"type": "bootstrap.kubernetes.io/token", "stringData": {"token-id": "abcdef", "token-secret": "0123456789abcdef"}});
    let client = workload_client(run, "original").await?;
    let objects = [
        object("Node", json!({"name": "worker"}), json!({})),
        object("Secret", json!({"name": "bootstrap-token-abcdef", "namespace": "kube-system"}), for_joins),
        object("ServiceAccount", json!({"name": "robot", "namespace": "precious"}), json!({})),
        object("Secret", of_robot, json!({"type": "kubernetes.io/service-account-token"})),
    ];
    apply(&client, &objects).await?;
    let token = stored_token(original).await?;
    answer("the namespace has the root CA", || {
        original.ask(&["get", "configmap", "kube-root-ca.crt", "-n", "precious"])
    })
    .await?;
    let webhook = json!({
        "name": "guard.example.com", "admissionReviewVersions": ["v1"], "sideEffects": "None", "failurePolicy": "Fail",
        "clientConfig": {"url": "https://127.0.0.1:9/"},
        "rules": [{"apiGroups": [""], "apiVersions": ["v1"], "operations": ["*"], "resources": ["secrets", "configmaps", "nodes"]}],
        "objectSelector": {"matchExpressions": [{"key": "app.kubernetes.io/managed-by", "operator": "DoesNotExist"}, {"key": "k0s.k0sproject.io/stack", "operator": "DoesNotExist"}]},
    });
    let kind = json!({
        "apiVersion": "admissionregistration.k8s.io/v1", "kind": "ValidatingWebhookConfiguration",
        "metadata": {"name": "guard"}, "webhooks": [webhook],
    });
    apply(&client, &[kind]).await.map(|()| token)
}

async fn stored_token(cluster: &Witness) -> Result<String> {
    answer("the Secret has a token", || async {
        let token =
            cluster.ask(&["get", "secret", "robot", "-n", "precious", "-o=jsonpath={.data.token}"]).await?;
        ensure!(!token.is_empty(), "it has none");
        Ok(String::from_utf8(BASE64_STANDARD.decode(token)?)?)
    })
    .await
}

/// Whether the API server of one cluster knows the administrator of another, or else this token.
async fn opens(run: &TestRun, user: &str, server: &str, token: Option<&str>) -> Result<bool> {
    let read = |name: &str| -> Result<Value> {
        Ok(serde_saphyr::from_str(&std::fs::read_to_string(demo(run, name).kubeconfig(&run.bed.cluster)?)?)?)
    };
    let (mut file, credentials) = (read(server)?, read(user)?["users"][0]["user"].take());
    file["users"][0]["user"] = token.map_or(credentials, |token| json!({"token": token}));
    let path = tempfile::NamedTempFile::new()?;
    std::fs::write(&path, file.to_string())?;
    match kubectl(path.path(), &["get", "--raw=/api"]).await {
        Err(error) if !format!("{error:#}").contains("must be logged in") => Err(error),
        answer => Ok(answer.is_ok()),
    }
}
