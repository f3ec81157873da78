//! What is asked of the workload cluster: its identity once, its nodes before an upgrade to another minor version, and
//! whether it answers when its configuration is about to be applied (H-22).

use workload::Reach;

use crate::desired::{Desired, Running};
use crate::endpoint::exposure::chosen_agent_port;
use crate::health::dynamic_config::in_force;
use crate::observe::Reader;
use crate::observed::{Observed, WorkloadFacts};
use crate::rollout::upgrade::needs_kubelets;

/// How often a workload cluster that does not answer is asked for its identity if nothing depends on the answer. There
/// are new attempts when the number of Ready replicas changes.
const MAX_TRIES: u32 = 5;

impl Reader<'_> {
    pub(crate) async fn read_workload_cluster(&self, observed: &mut Observed) -> anyhow::Result<()> {
        if observed.ready() == 0 || observed.secret(&observed.names().secret("kubeconfig")).is_none() {
            return Ok(());
        }
        let image = observed.control_plane.as_ref().and_then(|set| set.fact.image());
        let running = Running {
            image: image.as_deref(),
            version: observed.status.version.as_deref(),
            ..Running::default()
        };
        let Ok(desired) =
            Desired::of(observed.metadata.clone(), &observed.spec, &running, &observed.operator)
        else {
            return Ok(());
        };
        let known = observed.known_config();
        let identity = known.as_ref().is_none_or(|known| known.workload_uid.is_none());
        // No replica was Ready before, so it may be another cluster now, for example one from a backup.
        // The question stays open until it is answered.
        let dynamic = k0s::dynamic_config_enabled(&desired.flags);
        let returned = self.remember(|memory| {
            memory.returned |= observed.status.ready_replicas.unwrap_or_default() == 0;
            memory.returned
        });
        let digest = in_force(observed, &desired).1;
        let agent_port = chosen_agent_port(observed, &desired);
        let differs =
            known.as_ref().is_none_or(|known| known.digest != digest || known.agent_port != agent_port)
                || observed.push_failure(&digest).is_some();
        let differs = dynamic && differs && !observed.push_waits(&digest);
        let kubelets = needs_kubelets(observed, &desired);
        if !kubelets {
            self.remember(|memory| memory.nodes_unknown_since = None);
        }
        if !identity && !returned && !differs && !kubelets {
            return Ok(());
        }
        let ready = observed.ready();
        let tries = self.remember(|memory| {
            if memory.workload_tries.0 != ready {
                memory.workload_tries = (ready, 0);
            }
            memory.workload_tries.1 += 1;
            memory.workload_tries.1
        });
        let needed = differs || kubelets || (returned && dynamic);
        if tries > MAX_TRIES && !needed {
            return Ok(());
        }
        let answer = self.ask_workload_cluster(kubelets).await?;
        observed.workload_tries = tries;
        let known_uid = known.and_then(|known| known.workload_uid);
        observed.nodes_unknown_since = self.remember(|memory| {
            if let Some(facts) = answer.yes() {
                (memory.workload_tries, memory.nodes_unknown_since) = ((ready, 0), None);
                // Another cluster needs the configuration, and this reconcile may not get as far as applying it.
                memory.returned = dynamic && known_uid.is_some_and(|uid| uid != facts.uid);
            } else if kubelets {
                memory.nodes_unknown_since.get_or_insert(observed.now);
            }
            memory.nodes_unknown_since
        });
        observed.workload = Some(answer);
        Ok(())
    }

    async fn ask_workload_cluster(&self, kubelets: bool) -> anyhow::Result<Reach<WorkloadFacts>> {
        let workload = match self.hosted.management.workloads.of(&self.reconcile.key, true).await? {
            Reach::Yes(workload) => workload,
            Reach::No(why) => return Ok(Reach::No(why)),
        };
        let uid = match workload.uid().await {
            Reach::Yes(uid) => uid,
            Reach::No(why) => return Ok(Reach::No(why)),
        };
        let nodes = if kubelets { workload.nodes().await } else { Reach::Yes(Vec::new()) };
        let version = |node: workload::NodeFact| (node.name, node.kubelet_version);
        Ok(nodes.map(|nodes| WorkloadFacts { uid, kubelets: nodes.into_iter().map(version).collect() }))
    }
}
