//! The dynamic part of the k0s configuration, which is applied in the workload cluster and restarts no pods (H-16).

use api::hosted::DynamicConfigStatus;
use k0s::Feature;
use serde_json::json;
use workload::{PushFailure, Reach};

use super::dynamic_config::{Extent, extent, in_force};
use crate::act::Actor;

impl Actor<'_> {
    /// Applies the configuration. A failure is reported in a condition and tried again later. It holds up nothing else.
    pub(crate) async fn push_config(&self, config: &DynamicConfigStatus) -> anyhow::Result<bool> {
        let Self { hosted, reconcile, observed, desired, .. } = *self;
        let (mut part, _) = in_force(observed, desired);
        if let Some(port) = config.agent_port {
            part["konnectivity"]["agentPort"] = port.into();
        }
        // If the cluster was created behind an ingress, k0s has written this field too, so an apply cannot remove it.
        let runs = reconcile.object.status.as_ref().and_then(|status| status.version.as_ref()?.parse().ok());
        if part["konnectivity"].get("externalAddress").is_none()
            && runs.is_some_and(|runs| Feature::KonnectivityAddress.in_version(&runs))
        {
            part["konnectivity"]["externalAddress"] = "".into();
        }
        let extent = extent(observed, desired, config);
        let outcome = if extent == Extent::Nothing {
            Ok(())
        } else {
            let answer = match hosted.management.workloads.of(&reconcile.key, true).await? {
                Reach::No(why) => Reach::No(why),
                Reach::Yes(workload) if extent == Extent::All => workload.offer_cluster_config(part).await,
                Reach::Yes(workload) => {
                    workload.amend_cluster_config(json!({"konnectivity": part["konnectivity"]})).await
                }
            };
            match answer {
                Reach::Yes(answer) => answer.map_err(|why| (true, format!("{why}; correct spec.k0sConfig"))),
                Reach::No(why) => Err((false, why)),
            }
        };
        hosted.remember(&reconcile.key, |memory| match outcome {
            Ok(()) => (memory.pushed, memory.push_failed) = (Some(config.clone()), None),
            Err((refused, why)) => {
                let former = memory.push_failed.take();
                let failure = PushFailure::after(former, &config.digest, refused, why, reconcile.now);
                memory.push_failed = Some(failure);
            }
        });
        // This causes another reconcile, which writes the outcome to the status.
        Ok(true)
    }
}
