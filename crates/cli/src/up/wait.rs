//! Waits for a new cluster, and says what it waits for.

use std::convert::Infallible;
use std::time::Duration;

use anyhow::{Context as _, Result, anyhow, ensure};
use api::HostedCluster;
use api::reasons::Phrase;
use api::reasons::cluster::{available, reconciled};
use serde_json::Value;

use super::recipe::Options;
use super::workers;
use crate::describe;
use crate::management::{Management, kind};
use crate::object::{condition, is_deleting, is_true, name, text};
use crate::output::{self, Progress};

/// A control plane whose image is on the node is Available sooner, so that nobody needs an explanation.
const USUAL_START: Duration = Duration::from_secs(15);
const USUAL_START_WITH_WORKERS: Duration = Duration::from_mins(1);
const EXPLAIN_AGAIN: Duration = Duration::from_secs(5);

/// Starts the workers beside the control plane, and waits for both. `then` gets the cluster as soon as it is Available.
pub async fn until_usable<T>(
    management: &Management,
    hosted: &Value,
    options: &Options,
    then: impl AsyncFnOnce(Value) -> Result<T>,
) -> Result<T> {
    let (name, limit, mut explained) = (name(hosted), options.timeout, Progress::default());
    let usable = Box::pin(async {
        let (hosted, set) = tokio::try_join!(
            until_available(management, hosted),
            workers::start(management, hosted, options)
        )?;
        output::note(&format!("Cluster {name} is Available."));
        let Some(set) = set else { return then(hosted).await };
        let (result, ()) =
            tokio::try_join!(then(hosted.clone()), workers::join(management, &hosted, options, &set))?;
        output::note("Its workers are Ready.");
        Ok(result)
    });
    let usual = if options.workers > 0 { USUAL_START_WITH_WORKERS } else { USUAL_START };
    let result = tokio::select! {
        result = usable => result,
        () = tokio::time::sleep(limit) => Err(anyhow!("cluster {name} is not ready after {limit:?}; see --timeout")),
        never = explain(management, name, usual, &mut explained) => match never {},
    };
    if result.is_err() {
        explained.show(&describe::without_times(management, name).await);
    }
    result
}

pub async fn until_available(management: &Management, hosted: &Value) -> Result<Value> {
    let clusters = kind::<HostedCluster>();
    let available = management.watch(&clusters, hosted, |state| {
        let state = state.filter(|it| !is_deleting(it));
        let state = state
            .context("the cluster was deleted, by somebody else or because its time to live was over")?;
        ensure_hope(&state)?;
        Ok(is_true(&state, available::TYPE).then_some(state))
    });
    available.await
}

async fn explain(
    management: &Management,
    name: &str,
    usual: Duration,
    explained: &mut Progress,
) -> Infallible {
    tokio::time::sleep(usual).await;
    loop {
        explained.show(&describe::without_times(management, name).await);
        tokio::time::sleep(EXPLAIN_AGAIN).await;
    }
}

/// Fails if waiting does not help.
fn ensure_hope(hosted: &Value) -> Result<()> {
    let refusal = condition(hosted, reconciled::TYPE);
    let is_final = [reconciled::INVALID_SPEC, reconciled::VOLUMES_OF_FORMER_CLUSTER]
        .iter()
        .any(|it| refusal["reason"] == it.name);
    let message = text(refusal, "/message");
    let without_launcher = Phrase::NeedsLauncher.is_in(message);
    ensure!(!without_launcher, "--restricted needs the image with shared binaries; name it with --image");
    ensure!(!is_final, "{message}");
    ensure!(
        !Phrase::SetRestricted.is_in(message),
        "the namespace admits no pods that run as root; add --restricted"
    );
    let problem = text(condition(hosted, available::TYPE), "/message");
    let is_refused = Phrase::ExitCode.is_in(problem)
        && ["unknown flag", "invalid argument \"", "feature gate"].iter().any(|it| problem.contains(it));
    ensure!(!is_refused, "the control plane exits on a flag or a feature gate; correct --spec");
    // Other failures of a pull, such as a rate limit, pass. The words are those of containerd and of CRI-O.
    let is_missing = problem.contains("ImagePull")
        && !Phrase::OfficialImageFollows.is_in(problem)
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
    fn a_namespace_that_refuses_root_ends_the_wait_and_a_full_quota_does_not() {
        let with = |message| {
            let refusal = json!({"type": "Reconciled", "reason": "PodRefused", "message": message});
            ensure_hope(&json!({"status": {"conditions": [refusal]}}))
        };
        let error = with("violates PodSecurity; set spec.podSecurity to Restricted").unwrap_err();
        assert!(error.to_string().ends_with("add --restricted"));
        assert!(with("exceeded quota").is_ok());
    }

    #[test]
    fn a_mistyped_flag_ends_the_wait_and_another_crash_does_not() {
        let with = |cause: &str| {
            let message = format!("kmc-a-0: CrashLoopBackOff; before that Error (exit code 1): {cause}");
            ensure_hope(&json!({"status": {"conditions": [{"type": "Available", "message": message}]}}))
        };
        assert!(with("kube-apiserver: unknown flag: --verbos").is_err());
        assert!(with("APIServer health-check timed out").is_ok());
    }

    #[test]
    fn a_missing_image_ends_the_wait_and_a_busy_registry_does_not() {
        let with = |message| {
            ensure_hope(&json!({"status": {"conditions": [{"type": "Available", "message": message}]}}))
        };
        assert!(
            with("kmc-a-0: ErrImagePull: failed to resolve reference: quay.io/k0s:v9: not found").is_err()
        );
        assert!(
            with(
                "kmc-a-0: ErrImagePull: own/k0s:v9: not found; the cluster takes the official image instead"
            )
            .is_ok()
        );
        assert!(with("kmc-a-0: ErrImagePull: 429 Too Many Requests").is_ok());
    }
}
