//! How much a finding explains.

use api::reasons::cluster::control_plane_exposed::WAITING_FOR_ADDRESS;
use api::reasons::remote_machine::k0s_running::K0S_FAILING;
use api::reasons::{self, Phrase};
pub use cluster_api::reason::Rank;

/// What Go programs say when a peer does not answer.
const NO_ANSWER: [&str; 4] = ["dial tcp", "deadline exceeded", "i/o timeout", "no such host"];

pub fn of(reason: &str, why: &str, needs_user: bool) -> Rank {
    reasons::rank(reason).unwrap_or_else(|| match reason {
        _ if K0S_FAILING == reason && NO_ANSWER.iter().any(|it| why.contains(it)) => Rank::Symptom,
        // A Service that does not exist yet needs no load balancer. Whatever holds it back has a finding of its own.
        _ if WAITING_FOR_ADDRESS == reason && Phrase::ServiceIsBeingCreated.is_in(why) => Rank::Progress,
        // These are Cluster API's reasons.
        "UnhealthyNode" | "NodeStartupTimeout" => Rank::Symptom,
        // What holds an upgrade up has a finding of its own.
        "ClusterUpgrading" => Rank::Progress,
        _ if needs_user => Rank::Cause,
        _ => Rank::Progress,
    })
}
