//! Hosted clusters in namespaces with a company's policies (H-174 to H-176).
//!
//! Scenario `policies`. It needs real k0s, and runs alone. Steps: `all` (a LimitRange, a quota, a required label,
//! pinned images, an injected proxy and default-deny at once; etcd and sqlite are upgraded, restored and recovered,
//! with a census); `limits`, `workers` (Jobs, workers and `persist`); `class`, `leftover`, `rewritten` (unbound PVCs).

mod all_at_once;
mod other_pods;
mod volumes;

use anyhow::{Result, bail};

use super::subject::Subject;
use crate::recovery::snapshots::steps;
use crate::support::{TIMEOUT, TestRun};

pub const NAME: &str = "policies";

pub async fn are_met(shared: &TestRun) -> Result<()> {
    let step = async |step: &str| {
        let story = async |subject: &Subject| match step {
            "all" => Box::pin(all_at_once::stop_no_operation(&subject.run)).await,
            "limits" => Box::pin(other_pods::jobs_fit_limits_and_quote_a_refusal(subject)).await,
            "workers" => Box::pin(other_pods::workers_and_persist_are_admitted(subject)).await,
            "class" => Box::pin(volumes::a_class_and_a_size_are_corrected(subject)).await,
            "leftover" => Box::pin(volumes::a_namesake_and_a_restore_are_corrected(subject)).await,
            "label" => Box::pin(volumes::a_missing_label_is_named_and_added(subject)).await,
            "rewritten" => Box::pin(volumes::a_rewritten_class_is_no_change(subject)).await,
            _ => bail!("there is no such step"),
        };
        Subject::within(shared, &format!("{NAME}-{step}"), TIMEOUT, story).await
    };
    steps(shared, "all,limits,workers,class,leftover,label,rewritten", step).await
}
