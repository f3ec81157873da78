//! The commands `kubeconfig --for` and `access`. Each name is a ServiceAccount in the workload cluster, because a certificate
//! could not be revoked. `grant` decides, and `accounts` makes the requests.

mod accounts;
mod grant;
#[cfg(test)]
mod tests;

use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use pki::{Credentials, Kubeconfig, SecretBytes};
use serde_json::Value;

use crate::find::{Target, find};
use crate::management::Management;
use crate::{access, connect, output, token};
use accounts::Accounts;
use grant::Grant;

/// For all requests to the workload cluster. Its API server waits up to 30 s for a webhook.
const TIMEOUT: Duration = Duration::from_mins(1);

#[derive(clap::Args)]
pub struct Request {
    /// Issue a personal kubeconfig for this name, which expires and can be revoked
    #[arg(long = "for", value_name = "NAME", value_parser = grant::holder)]
    holder: Option<String>,
    /// The ClusterRole that it gets; edit and admin need --in
    #[arg(long, default_value = "view", requires = "holder")]
    role: String,
    /// Grant the role only in this namespace of the workload cluster
    #[arg(long = "in", value_name = "NAMESPACE", requires = "holder", value_parser = grant::namespace)]
    within: Option<String>,
    /// How long it is valid, such as 8h or 30d; at least 10m
    #[arg(long, default_value = "1h", requires = "holder", value_parser = grant::seconds)]
    ttl: u32,
    /// Call the context, cluster and user in the file so, to merge it with that of a cluster of the same name
    #[arg(long, value_name = "NAME", value_parser = clap::builder::NonEmptyStringValueParser::new())]
    context_name: Option<String>,
}

#[derive(clap::Args)]
pub struct Options {
    /// The cluster
    name: Target,
    /// Revoke all kubeconfigs that were issued for this name
    #[arg(long, value_name = "NAME", value_parser = grant::holder)]
    revoke: Option<String>,
}

/// The command `kubeconfig`.
pub async fn kubeconfig(management: &Management, target: &Target, request: &Request) -> Result<()> {
    let context_name = request.context_name.as_deref();
    let Some(holder) = &request.holder else { return access::print(management, target, context_name).await };
    let grant = Grant { role: request.role.clone(), namespace: request.within.clone() };
    grant.check()?;
    let cluster = Workload::reach(management, target).await?;
    let revoke = format!("{} --revoke {holder}", management.command("access", &target.to_string()));
    let issued = cluster.ask(async |accounts| accounts.issue(holder, &grant, request.ttl, &revoke).await);
    let (secret, expiry) = issued.await?;
    output::result(&file(&cluster.admin, &target.name, holder, &grant, secret, context_name)?)?;
    output::note(&format!("This gives {holder} the role {grant} until {expiry}.\nTo revoke it: {revoke}"));
    if ["edit", "admin", "cluster-admin"].contains(&&*grant.role) {
        output::note(
            "This role can create other credentials, which neither expire nor are revoked with this one.",
        );
    }
    cluster.hosted.iter().for_each(token::warn_if_internal);
    Ok(())
}

/// The command `access`.
pub async fn run(management: &Management, options: &Options) -> Result<()> {
    let cluster = Workload::reach(management, &options.name).await?;
    let command = |verb| management.command(verb, &options.name.to_string());
    let Some(holder) = &options.revoke else {
        let (holders, bindings) =
            cluster.ask(async |accounts| tokio::try_join!(accounts.all(), accounts.bindings())).await?;
        if holders.is_empty() {
            output::note(&format!(
                "There are no personal kubeconfigs; `{} --for NAME` issues one.",
                command("kubeconfig")
            ));
            return Ok(());
        }
        return output::result(&grant::table(&holders, &bindings, reconcile::clock::now()));
    };
    // A misspelt name must not look like a success.
    let existed = cluster.ask(async |accounts| accounts.revoke(holder).await).await?;
    ensure!(existed, "{holder} has no personal kubeconfig; `{}` lists the names", command("access"));
    output::note(&format!(
        "The kubeconfigs of {holder} stop working within 10 s. Open watches and exec sessions may continue, and credentials \
         that {holder} has created stay valid."
    ));
    Ok(())
}

struct Workload {
    hosted: Option<Value>,
    /// The kubeconfig has the cluster's own address or tunnel, while `accounts` may use a forwarded port.
    admin: Kubeconfig,
    accounts: Accounts,
}

impl Workload {
    async fn reach(management: &Management, target: &Target) -> Result<Self> {
        let hosted = find(management, target).await?.hosted;
        let admin = access::read(management, &target.name, hosted.as_ref()).await?;
        let client = match &hosted {
            Some(hosted) => access::client(&connect::from_here(management, hosted, &admin).await?),
            None => access::client(&admin),
        };
        Ok(Self { hosted, admin, accounts: Accounts(client?) })
    }

    async fn ask<T>(&self, requests: impl AsyncFnOnce(&Accounts) -> Result<T>) -> Result<T> {
        let server = &self.admin.server;
        let answer = tokio::time::timeout(TIMEOUT, Box::pin(requests(&self.accounts))).await.ok();
        answer
            .with_context(|| {
                format!("{server} has not answered within {TIMEOUT:?}; repeat the command when it does")
            })?
            .with_context(|| format!("cluster at {server}"))
    }
}

/// User and context get their own names, so that the file can be merged with the administrator's.
fn file(
    admin: &Kubeconfig,
    cluster: &str,
    holder: &str,
    grant: &Grant,
    token: SecretBytes,
    context_name: Option<&str>,
) -> Result<String> {
    let user = format!("{holder}@{cluster}");
    let personal =
        Kubeconfig { context: user.clone(), user, credentials: Credentials::Token(token), ..admin.clone() };
    access::in_namespace(&access::renamed(personal, context_name), grant.namespace.as_deref())
}
