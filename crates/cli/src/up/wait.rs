//! Waits for a new cluster, and says what it waits for.

use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};
use api::HostedCluster;
use api::reasons::cluster::{available, reconciled};
use serde_json::Value;

use crate::describe;
use crate::management::{Management, kind};
use crate::object::{condition, is_deleting, is_true, name, text};
use crate::output::{self, Progress};

/// A control plane whose image is on the node is Available sooner, so that nobody needs an explanation.
const USUAL_START: Duration = Duration::from_secs(15);
const EXPLAIN_AGAIN: Duration = Duration::from_secs(5);

/// Returns the cluster as it is then.
pub async fn until_available(management: &Management, hosted: &Value, limit: Duration) -> Result<Value> {
    let (clusters, name, mut explained) = (kind::<HostedCluster>(), name(hosted), Progress::default());
    let available = management.watch(&clusters, hosted, |state| {
        let state = state.filter(|it| !is_deleting(it));
        let state = state
            .context("the cluster was deleted, by somebody else or because its time to live was over")?;
        ensure_hope(&state)?;
        Ok(is_true(&state, available::TYPE).then_some(state))
    });
    let explain = async {
        tokio::time::sleep(USUAL_START).await;
        loop {
            explained.show(&describe::without_times(management, name).await);
            tokio::time::sleep(EXPLAIN_AGAIN).await;
        }
    };
    let result = tokio::select! {
        result = available => result,
        () = tokio::time::sleep(limit) => Err(anyhow::anyhow!("cluster {name} is not Available after {limit:?}; see --timeout")),
        () = explain => bail!("cannot describe the cluster"),
    };
    match &result {
        Ok(_) => output::note(&format!("Cluster {name} is Available.")),
        Err(_) => explained.show(&describe::without_times(management, name).await),
    }
    result
}

/// Fails if waiting does not help.
fn ensure_hope(hosted: &Value) -> Result<()> {
    let refusal = condition(hosted, reconciled::TYPE);
    let is_final = [reconciled::INVALID_SPEC, reconciled::VOLUMES_OF_FORMER_CLUSTER]
        .iter()
        .any(|it| refusal["reason"] == it.name);
    ensure!(!is_final, "{}", text(refusal, "/message"));
    // Other failures of a pull, such as a rate limit, pass. The words are those of containerd and of CRI-O.
    let problem = text(condition(hosted, available::TYPE), "/message");
    let is_missing = problem.contains("ImagePull")
        && [": not found", "manifest unknown"].iter().any(|it| problem.contains(it));
    ensure!(
        !is_missing,
        "the image does not exist; choose a --version that k0s has released, or another --image"
    );
    Ok(())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_missing_image_ends_the_wait_and_a_busy_registry_does_not() {
        let with = |message| {
            ensure_hope(&json!({"status": {"conditions": [{"type": "Available", "message": message}]}}))
        };
        assert!(
            with("kmc-a-0: ErrImagePull: failed to resolve reference: quay.io/k0s:v9: not found").is_err()
        );
        assert!(with("kmc-a-0: ErrImagePull: 429 Too Many Requests").is_ok());
    }
}
