//! Extends the time to live of a cluster while a command uses it.

use std::convert::Infallible;
use std::time::{Duration, Instant};

use api::HostedCluster;
use api::time_to_live::DELETE_AFTER;
use jiff::Timestamp;
use kube::api::{Patch, PatchParams};
use reconcile::clock;
use serde_json::{Value, json};

use super::in_seconds;
use crate::management::{Management, kind};
use crate::object::{name, uid};
use crate::output::{self, Progress};

/// How often this looks whether an extension is due, or repeats one that has failed.
const TICK: Duration = Duration::from_secs(1);

/// The time since the creation of the cluster. It is measured here, because this computer may have the wrong date.
#[derive(Clone, Copy)]
pub struct Age {
    first: Duration,
    since: (Instant, Timestamp),
}

impl Age {
    /// Of a cluster that is now so old.
    pub fn begins(first: Duration) -> Self {
        Self { first, since: (clock::instant(), clock::now()) }
    }

    /// The first clock stops while the computer is suspended, and the second one can be set back.
    pub fn now(self) -> Duration {
        let by_date = Duration::try_from(clock::now().duration_since(self.since.1)).unwrap_or_default();
        self.first + clock::instant().duration_since(self.since.0).max(by_date)
    }
}

/// Keeps the deletion between 70 and 100 percent of `time` away.
pub async fn for_ever(management: &Management, hosted: &Value, age: Age, time: Duration) -> Infallible {
    let (clusters, period) = (management.api(&kind::<HostedCluster>()), time * 3 / 10);
    let (mut due, mut warnings) = (age.first + period, Progress::default());
    loop {
        tokio::time::sleep(TICK).await;
        let now = age.now();
        if now < due {
            continue;
        }
        let patch =
            json!({"metadata": {"uid": uid(hosted), "annotations": {DELETE_AFTER: in_seconds(now + time)}}});
        let failure = match clusters.patch(name(hosted), &PatchParams::default(), &Patch::Merge(patch)).await
        {
            Ok(_) => {
                due = now + period;
                continue;
            }
            Err(error) => output::cause(&error.into()),
        };
        warnings
            .show(&format!("Warning: cannot extend the time to live of cluster {}: {failure}", name(hosted)));
    }
}
