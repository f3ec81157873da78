//! The command `token`. It asks the manager, because the API of the cluster often cannot be reached from here.

use std::time::Duration;

use anyhow::{Context as _, Result, bail};
use api::JoinTokenRequest;
use api::reasons::join_token_request::join_token_secret_created as created;
use k8s_openapi::api::core::v1::Secret;
use kube::api::PostParams;
use serde_json::{Value, from_value, json};

use crate::find::{Target, find};
use crate::management::{Management, kind};
use crate::object::{condition, is_true, name, text, uid};
use crate::output::{self, Progress};
use crate::signals::Signals;

#[derive(clap::Args)]
pub struct Options {
    /// The cluster
    name: Target,
    /// How long hosts can join with the token; 0 means for ever
    #[arg(long, default_value = "1h", value_parser = api::time_to_live::parse)]
    ttl: Duration,
    /// How long to wait for the token
    #[arg(long, default_value = "1m", value_parser = api::time_to_live::parse)]
    timeout: Duration,
}

pub async fn run(management: &Management, options: &Options) -> Result<()> {
    let (cluster, expiry) = (&options.name.name, crate::up::in_seconds(options.ttl));
    let found = find(management, &options.name).await?;
    let Some(hosted) = found.hosted else {
        return Err(found.unreadable.unwrap_or_else(|| {
            anyhow::anyhow!(
                "cluster {cluster} has no control plane in pods; run `k0s token create --role worker --expiry {expiry}` \
                 on one of its controllers"
            )
        }));
    };
    let request = from_value(json!({
        "apiVersion": "k0smotron.io/v1beta2", "kind": "JoinTokenRequest",
        "metadata": {"generateName": format!("{cluster}-token-")},
        "spec": {"clusterName": cluster, "expiry": expiry},
    }))?;
    let (requests, mut signals) = (kind::<JoinTokenRequest>(), Signals::listen()?);
    let request = management.api(&requests).create(&PostParams::default(), &request).await;
    let request = json!(request.context("cannot create a JoinTokenRequest")?);
    let printed = tokio::select! {
        printed = print(management, &request) => printed,
        () = tokio::time::sleep(options.timeout) => Err(anyhow::anyhow!(
            "there is no token after {:?}; see `{}`", options.timeout, management.command("describe", cluster)
        )),
        _ = signals.next() => Err(anyhow::anyhow!("interrupted")),
    };
    if printed.is_err() {
        // Otherwise a token that nobody knows about would be issued later.
        management.delete(&requests, &request).await?;
        return printed;
    }
    output::note(&format!(
        "On the host, with the token in a file: k0s install worker --token-file FILE && k0s start\n\
         To revoke it: {}",
        management.kubectl("delete jointokenrequest", name(&request))
    ));
    warn_if_internal(&hosted);
    Ok(())
}

pub fn warn_if_internal(hosted: &Value) {
    if condition(hosted, "ControlPlaneExposed")["reason"] == "InClusterService" {
        output::note(
            "Warning: the API has a Service of type ClusterIP, which hosts outside the management cluster cannot reach.",
        );
    }
}

/// Waits until the Secret of a JoinTokenRequest exists, and says what it waits for.
pub async fn until_issued(management: &Management, request: &Value) -> Result<()> {
    let mut progress = Progress::default();
    let requests = kind::<JoinTokenRequest>();
    let issued = management.watch(&requests, request, |state| {
        let state = state.context("somebody has deleted the JoinTokenRequest")?;
        let issued = condition(&state, created::TYPE);
        if issued["status"] == "False" && issued["reason"] != created::ISSUING.name {
            progress.show(&format!("Waiting: {}", text(issued, "/message")));
        }
        Ok(is_true(&state, created::TYPE).then_some(()))
    });
    issued.await
}

async fn print(management: &Management, request: &Value) -> Result<()> {
    until_issued(management, request).await?;
    let secret = management.get(&kind::<Secret>(), name(request)).await?.unwrap_or_default();
    if text(&secret, "/metadata/ownerReferences/0/uid") != uid(request) {
        bail!("Secret {} does not belong to the JoinTokenRequest", name(request));
    }
    let token =
        pki::secret_text(&crate::access::secret_value(&secret, "token")?).context("the token is not text")?;
    output::result(&format!("{}\n", output::printable(token.trim())))
}
