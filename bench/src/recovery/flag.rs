//! A flag with which the API server cannot start.

use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use e2e::wait::eventually;
use serde_json::{Value, json};

use super::bed::Bed;
use super::subject::Subject;

const FLAG: &str = "oidc-isuer-url";
/// How long the mistake stays after it was reported, in case the manager tries it all the same.
const LEFT: Duration = Duration::from_secs(45);

pub async fn mistype(bed: &Bed, event: &str) -> Result<()> {
    let subject = Subject::start(bed, event, Some(["a", "a"]), json!({})).await?;
    let set = async |api: Value| subject.patch(&json!({"k0sConfig": {"spec": {"api": api}}})).await;
    set(json!({"extraArgs": {FLAG: "https://id.example.com"}})).await?;
    let began = Instant::now();
    let what = "a condition names the flag";
    match eventually(what, || async { Ok(subject.observed.borrow().first(FLAG).is_some()) }).await {
        Ok(()) => bed.report_time(what, began.elapsed(), ""),
        Err(_) => bed.report(what, "never", ""),
    }
    tokio::time::sleep(LEFT).await;
    let outage = subject.writes_go_on_within(LEFT).await;
    let outage =
        outage.with_context(|| format!("no API {} s after the change", began.elapsed().as_secs()))?;
    bed.report_time("longest time without API", outage.longest, "30 s");
    set(Value::Null).await?;
    bed.report_time("the same after the correction", subject.until_writes_go_on().await?.longest, "");
    subject.finish(false).await
}
