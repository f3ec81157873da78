//! The actions: to link or delete a Node in the workload cluster.

use cluster_api::Machine;
use k8s_openapi::api::core::v1::Node;
use kube::api::{Api, DeleteParams, Preconditions};
use reconcile::Reconcile;
use workload::NodeFact;

use super::NodeLink;
use super::observe::Observed;

/// What is no plain write to the management cluster.
#[derive(Clone, Debug, PartialEq)]
pub enum Action {
    /// Set the label of a Node and, if given, its provider ID.
    Link {
        /// The Node. Another one of the same name is not changed.
        node: Box<NodeFact>,
        /// The provider ID, if the Node has none.
        provider_id: Option<String>,
    },
    /// Delete this Node, but no other one of the same name.
    Delete(Box<NodeFact>),
}

/// Does an action; `true` if it changed something.
pub(super) async fn act(
    controller: &NodeLink,
    reconcile: &Reconcile<Machine>,
    observed: &Observed,
    action: &Action,
) -> anyhow::Result<bool> {
    let machine = &observed.machine;
    let workload = controller.workloads.of(&machine.cluster_key(), machine.hosted).await?.required()?;
    match action {
        Action::Link { node, provider_id } => {
            let labels = [(crate::MACHINE_NAME_LABEL, &*machine.name)];
            workload.link_node(node, provider_id.as_deref(), &labels).await.required()?;
            controller.recent_links.insert(&reconcile.key, node.uid.clone());
            Ok(true)
        }
        Action::Delete(node) => workload.ask("delete a node", |client| delete(client, node)).await.required(),
    }
}

async fn delete(client: kube::Client, node: &NodeFact) -> kube::Result<bool> {
    let same = Preconditions { uid: Some(node.uid.clone()), resource_version: None };
    match Api::<Node>::all(client).delete(&node.name, &DeleteParams::default().preconditions(same)).await {
        // The other provider that runs this controller was faster.
        Err(kube::Error::Api(status)) if status.code == 404 => Ok(false),
        answer => answer.map(|_| true),
    }
}
