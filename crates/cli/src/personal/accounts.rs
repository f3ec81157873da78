//! The requests to the workload cluster. A command that was interrupted can be repeated.

use anyhow::{Context as _, Result, bail, ensure};
use jiff::Timestamp;
use k8s_openapi::api::core::v1::{Namespace, ServiceAccount};
use k8s_openapi::api::rbac::v1::{ClusterRole, ClusterRoleBinding, RoleBinding};
use kube::api::{ApiResource, DeleteParams, DynamicObject, ListParams, Patch, PatchParams, PostParams};
use kube::{Api, Client};
use pki::SecretBytes;
use serde_json::{Value, from_value, json};

use super::grant::{ACCOUNTS, EXPIRES, Grant, POD_SECURITY, binds, expiry, is_issued};
use crate::management::kind;
use crate::object::{name, text, uid};
use crate::output;

pub struct Accounts(pub Client);

impl Accounts {
    /// Returns a token and its expiry, which the server may have brought forward. `revoke` is a command, for messages.
    pub async fn issue(
        &self,
        holder: &str,
        grant: &Grant,
        seconds: u32,
        revoke: &str,
    ) -> Result<(SecretBytes, Timestamp)> {
        self.check_references(grant).await?;
        let bindings = self.bindings().await?;
        // If only the ServiceAccount was deleted, a new one would inherit its binding.
        if let Some(former) =
            bindings.iter().filter(|it| is_issued(it, holder)).map(Grant::of).find(|it| it != grant)
        {
            bail!(
                "{holder} already has the role {former}; choose another name for --for, or first run `{revoke}`"
            );
        }
        let account = self.account(holder, grant).await.context("cannot create the ServiceAccount")?;
        grant.check_account(&account, revoke)?;
        let (binding, force) = (grant.binding(holder), PatchParams::apply("kubectl-k0smotron").force());
        let applied = self.api_of(&binding).patch(name(&binding), &force, &Patch::Apply(&binding)).await;
        applied.context("cannot bind the role")?;
        warn_of_other_roles(&bindings, holder);
        let request = json!({
            "apiVersion": "authentication.k8s.io/v1", "kind": "TokenRequest",
            "metadata": {"uid": uid(&account)}, "spec": {"expirationSeconds": seconds},
        });
        let answer = self.api().create_subresource("token", holder, &PostParams::default(), &request).await;
        let answer: Value = answer.context("cannot request a token")?;
        let token = answer["status"]["token"].as_str().context("the answer has no token")?;
        let until =
            text(&answer, "/status/expirationTimestamp").parse().context("the answer has no expiry")?;
        self.record_expiry(account, until).await.context("cannot record the expiry")?;
        Ok((SecretBytes::new(token), until))
    }

    /// An earlier token may last longer, also one that is issued at the same time.
    async fn record_expiry(&self, mut account: Value, until: Timestamp) -> Result<()> {
        while expiry(&account).is_some_and(|recorded| recorded < until) {
            let version = &account["metadata"]["resourceVersion"];
            let patch = Patch::Merge(
                json!({"metadata": {"resourceVersion": version, "annotations": {EXPIRES: until}}}),
            );
            if unless(409, self.api().patch(name(&account), &PatchParams::default(), &patch).await)?.is_some()
            {
                break;
            }
            account = json!(self.api().get(name(&account)).await?);
        }
        Ok(())
    }

    /// Returns whether there was anything to revoke. The account goes first, because that ends its tokens.
    pub async fn revoke(&self, holder: &str) -> Result<bool> {
        let deleted = unless(404, self.api().delete(holder, &DeleteParams::default()).await);
        let mut existed = deleted.context("cannot delete the ServiceAccount")?.is_some();
        let bindings = self.bindings().await?;
        for binding in bindings.iter().filter(|it| is_issued(it, holder)) {
            unless(404, self.api_of(binding).delete(name(binding), &DeleteParams::default()).await)
                .context("the tokens are revoked, but their binding is left; repeat the command")?;
            existed = true;
        }
        warn_of_other_roles(&bindings, holder);
        Ok(existed)
    }

    pub async fn all(&self) -> Result<Vec<Value>> {
        let all = self.api().list(&ListParams::default()).await.context("cannot list serviceaccounts")?;
        Ok(all.iter().map(|it| json!(it)).filter(|it| name(it) != "default").collect())
    }

    /// The bindings of both kinds, in all namespaces.
    pub async fn bindings(&self) -> Result<Vec<Value>> {
        let mut all = self.list(&kind::<ClusterRoleBinding>()).await?;
        all.extend(self.list(&kind::<RoleBinding>()).await?);
        Ok(all)
    }

    /// Kubernetes accepts a binding to a missing role, and a misspelt namespace would be recorded in the account.
    async fn check_references(&self, grant: &Grant) -> Result<()> {
        let Grant { role, namespace } = grant;
        ensure!(
            self.list(&kind::<ClusterRole>()).await?.iter().any(|it| name(it) == role),
            "--role: there is no ClusterRole {role:?}; create it, or use view, edit, admin or cluster-admin"
        );
        if let Some(namespace) = namespace {
            let found = Api::<Namespace>::all(self.0.clone()).get_opt(namespace).await?;
            ensure!(found.is_some(), "--in: there is no namespace {namespace}; create it first");
            if grant.reaches_nodes(&json!(found)) {
                output::note(&format!(
                    "Warning: the role {grant} can take over a node with a privileged pod; to prevent that, label the \
                     namespace with {POD_SECURITY}=baseline."
                ));
            }
        }
        Ok(())
    }

    /// The new or existing account. It is never updated, so of two commands with different roles only one succeeds.
    async fn account(&self, holder: &str, grant: &Grant) -> Result<Value> {
        let (post, namespace) = (PostParams::default(), from_value(json!({"metadata": {"name": ACCOUNTS}}))?);
        let namespaces = Api::<Namespace>::all(self.0.clone());
        // Admission comes before the conflict, and may demand labels that the administrator has already set.
        if namespaces.get_opt(ACCOUNTS).await?.is_none() {
            unless(409, namespaces.create(&post, &namespace).await)?;
        }
        Ok(match unless(409, self.api().create(&post, &from_value(grant.account(holder))?).await)? {
            Some(new) => json!(new),
            None => json!(self.api().get(holder).await?),
        })
    }

    async fn list(&self, kind: &ApiResource) -> Result<Vec<Value>> {
        let all = Api::<DynamicObject>::all_with(self.0.clone(), kind).list(&ListParams::default()).await;
        Ok(all.with_context(|| format!("cannot list {}", kind.plural))?.iter().map(|it| json!(it)).collect())
    }

    fn api(&self) -> Api<ServiceAccount> {
        Api::namespaced(self.0.clone(), ACCOUNTS)
    }

    fn api_of(&self, binding: &Value) -> Api<DynamicObject> {
        match Grant::of(binding).namespace {
            Some(namespace) => Api::namespaced_with(self.0.clone(), &namespace, &kind::<RoleBinding>()),
            None => Api::all_with(self.0.clone(), &kind::<ClusterRoleBinding>()),
        }
    }
}

fn warn_of_other_roles(bindings: &[Value], holder: &str) {
    for binding in bindings.iter().filter(|it| binds(it, holder) && !is_issued(it, holder)) {
        output::note(&format!(
            "Warning: binding {}, which the plugin does not manage, gives {} to whoever has the name {holder}.",
            output::one_line(name(binding)),
            Grant::of(binding)
        ));
    }
}

/// `None` if the server has answered with this HTTP status.
fn unless<T>(code: u16, answer: kube::Result<T>) -> Result<Option<T>> {
    match answer {
        Err(kube::Error::Api(status)) if status.code == code => Ok(None),
        other => Ok(Some(other?)),
    }
}
