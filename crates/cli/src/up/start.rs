//! Creates a cluster, and makes it ready for a job.

use std::time::Duration;

use anyhow::{Context as _, Result, anyhow, ensure};
use api::HostedCluster;
use k8s_openapi::api::core::v1::Secret;
use kube::api::PostParams;
use pki::Kubeconfig;
use serde_json::{Value, from_value, json};
use tokio::time::timeout;

use super::recipe::{Options, Recipe};
use super::{add_ons, patiently, wait, workers};
use crate::connect::Connection;
use crate::management::{Management, kind, refusal};
use crate::object::{name, text};
use crate::{access, load, output};

/// An Available cluster, with the way to its API.
pub struct Reached {
    pub hosted: Value,
    /// The one in its Secret.
    pub kubeconfig: Kubeconfig,
    pub connection: Option<Connection>,
}

impl Reached {
    /// Unless a connection `is_needed`, the user needs no permission to forward ports.
    pub async fn of(
        management: &Management,
        hosted: Value,
        options: &Options,
        (is_needed, head_start): (bool, Duration),
    ) -> Result<Self> {
        let kubeconfig = patiently(|| access::read(management, name(&hosted), Some(&hosted))).await?;
        let open = || Connection::open(management, &hosted, &kubeconfig, head_start);
        let connection = match (is_needed, options.workers) {
            (true, _) => Some(open().await?),
            (false, 0) => access::direct(&kubeconfig, &hosted).await.map(Connection::direct),
            (false, _) => open().await.inspect_err(add_ons::warn).ok(),
        };
        Ok(Self { hosted, kubeconfig, connection })
    }

    /// The kubeconfig for a command.
    pub fn connected(&self) -> Result<&Kubeconfig> {
        Ok(&self.connection.as_ref().context("the cluster does not answer from here")?.kubeconfig)
    }

    pub async fn load(
        &self,
        management: &Management,
        archives: Vec<load::Archive>,
        limit: Duration,
    ) -> Result<()> {
        let loaded = timeout(limit, load::into_workers(management, &self.hosted, archives)).await;
        loaded.ok().with_context(|| format!("the images are not loaded after {limit:?}; see --timeout"))?
    }

    /// Loads the images, waits until pods work, and runs the script.
    pub async fn prepare(
        &self,
        management: &Management,
        recipe: &Recipe<'_>,
        archives: Vec<load::Archive>,
    ) -> Result<()> {
        let limit = recipe.options.timeout;
        self.load(management, archives, limit).await?;
        if let Some(connection) = &self.connection {
            let nodes = workers::names(&self.hosted, recipe.options);
            add_ons::until_they_work(&access::client(&connection.kubeconfig)?, &self.hosted, &nodes).await;
        }
        let Some(script) = &recipe.script else { return Ok(()) };
        let ended = timeout(limit, script.run(self.connected()?)).await;
        ended.ok().with_context(|| {
            format!("the script of --prepare has not ended after {limit:?}; see --timeout")
        })?
    }
}

/// Waits until a new cluster is Available and its workers are Ready.
pub async fn reach(
    management: &Management,
    hosted: &Value,
    options: &Options,
    is_needed: bool,
) -> Result<Reached> {
    // A quicker port forward would be taken only because kube-proxy does not know the new pod yet.
    let connect = async |hosted| Reached::of(management, hosted, options, (is_needed, access::TIMEOUT)).await;
    wait::until_usable(management, hosted, options, connect).await
}

/// Fails if the cluster or its workers would be refused.
pub async fn ensure_possible(management: &Management, manifest: &Value, options: &Options) -> Result<()> {
    ensure_no_foreign_ca(management, name(manifest)).await?;
    if options.workers > 0 {
        workers::Objects::planned(manifest, options).ensure_admitted(management).await?;
    }
    Ok(())
}

pub async fn ensure_no_foreign_ca(management: &Management, name: &str) -> Result<()> {
    // The manager would take the CA of another cluster with this name for one that the user has brought.
    let ca = management.get(&kind::<Secret>(), &cluster_api::names::ca_secret(name, "ca")).await?;
    ensure!(
        ca.is_none_or(|ca| text(&ca, "/metadata/ownerReferences/0/apiVersion").starts_with("k0smotron.io/")),
        "the name {name} is taken in namespace {}, because Secret {name}-ca exists; choose another name",
        management.namespace
    );
    Ok(())
}

pub async fn create(management: &Management, manifest: &Value) -> Result<Value> {
    let (name, namespace) = (name(manifest), &management.namespace);
    let created = management
        .api(&kind::<HostedCluster>())
        .create(&PostParams::default(), &from_value(manifest.clone())?)
        .await;
    let hosted = created.map_err(anyhow::Error::from).map_err(|error| match refusal(&error) {
        Some(409) => anyhow!(
            "the name {name} is taken in namespace {namespace}; choose another one, or use that cluster with `{}`",
            management.command("connect", name)
        ),
        Some(404) if !output::cause(&error).contains("namespaces") => {
            anyhow!(
                "k0smotron is not installed in this cluster, which does not serve clusters.k0smotron.io; choose the \
                 management cluster with --context, or run `hack/install` in a clone of k0smotron"
            )
        }
        Some(..500) => error.context(format!("cannot create cluster {name}")),
        _ => error.context(format!("cluster {name} may have been created, and `{}` deletes it", management.command("down", name))),
    })?;
    output::note(&format!("Cluster {name} is created in namespace {namespace}."));
    Ok(json!(hosted))
}
