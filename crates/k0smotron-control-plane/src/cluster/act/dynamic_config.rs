//! The dynamic part of the k0s configuration, which is applied in the workload cluster and restarts no pods (H-16).

use api::HostedCluster;
use api::hosted::DynamicConfigStatus;
use k0s::Feature;
use reconcile::Reconcile;
use workload::{PushFailure, Reach};

use crate::cluster::clients::hosted::Hosted;
use crate::cluster::model::data_record::RESTORES;
use crate::cluster::model::wanted::Wanted;
use crate::cluster::objects::config::dynamic_part;

impl Hosted {
    /// Applies the configuration. A failure is reported in a condition and tried again later. It holds up nothing else.
    pub(super) async fn push_config(
        &self,
        reconcile: &Reconcile<HostedCluster>,
        wanted: &Wanted<'_>,
        config: &DynamicConfigStatus,
    ) -> anyhow::Result<bool> {
        let (mut part, _) = dynamic_part(wanted);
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
        let empty = wanted.config.cut(&k0s::NODE_LOCAL).rest.is_empty() && wanted.spec.routing().is_none();
        // k0s creates the object in the workload cluster from its own file. So if the spec has nothing to add, it is
        // right already, unless something was applied before that must be removed now.
        let first = self.remember(&reconcile.key, |memory| memory.pushed.is_none())
            && !wanted.origin.annotations.contains_key(RESTORES)
            && reconcile.object.status.as_ref().is_none_or(|status| status.dynamic_config.is_none());
        let outcome = if empty && first {
            Ok(())
        } else {
            match self.management.workloads.of(&reconcile.key, true).await? {
                Reach::No(why) => Err((false, why)),
                Reach::Yes(workload) => match workload.offer_cluster_config(part).await {
                    Reach::Yes(answer) => {
                        answer.map_err(|why| (true, format!("{why}; correct spec.k0sConfig")))
                    }
                    Reach::No(why) => Err((false, why)),
                },
            }
        };
        self.remember(&reconcile.key, |memory| match outcome {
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
