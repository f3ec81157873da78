//! The Nodes of one workload cluster, with a limit for their memory (H-62). Whoever administers that cluster can create
//! any number of Nodes, each with thousands of labels.

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1::Node;

use crate::nodes::NodeFact;

/// Enough for the 5,000 Nodes that Kubernetes supports, with 35 labels each.
const MAX_MIB: usize = 32;
/// About what a string needs besides its text: its place in a map or list, and its allocation.
const STRING_OVERHEAD: usize = 48;

/// Nodes by name.
#[derive(Default)]
pub(crate) struct NodeSet {
    nodes: BTreeMap<String, NodeFact>,
    bytes: usize,
}

impl NodeSet {
    /// Adds or replaces a Node, or says that there is no room for it.
    pub(crate) fn insert(&mut self, node: &Node) -> Result<(), String> {
        let fact = NodeFact::from(node);
        self.remove(&fact.name);
        let bytes = self.bytes + size(&fact);
        if bytes > MAX_MIB << 20 {
            return Err(format!(
                "they need more than {MAX_MIB} MiB of memory; delete unused Nodes or labels"
            ));
        }
        self.bytes = bytes;
        self.nodes.insert(fact.name.clone(), fact);
        Ok(())
    }

    pub(crate) fn remove(&mut self, name: &str) {
        self.bytes -= self.nodes.remove(name).as_ref().map_or(0, size);
    }

    /// All of them, sorted by name.
    pub(crate) fn to_vec(&self) -> Vec<NodeFact> {
        self.nodes.values().cloned().collect()
    }
}

fn size(node: &NodeFact) -> usize {
    let labels = node.labels.iter().flat_map(|(key, value)| [key, value]);
    let addresses = node.addresses.iter().flat_map(|one| [&one.type_, &one.address]);
    let others = [&node.name, &node.uid, &node.kubelet_version].into_iter().chain(&node.provider_id);
    let texts = labels.chain(addresses).chain(others);
    size_of::<NodeFact>() + texts.map(|text| text.len() + STRING_OVERHEAD).sum::<usize>()
}
