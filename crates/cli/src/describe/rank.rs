//! How much a finding explains.

/// The first explains most.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Rank {
    /// It says what has to be corrected.
    Cause,
    /// It says which part fails, and another finding may say why.
    Failure,
    /// The API does not answer the manager.
    Outage,
    /// The published address does not answer the manager. That may be harmless, or the reason why workers fail.
    Endpoint,
    /// It usually follows from something else.
    Symptom,
    /// It ends by itself.
    Progress,
    /// It only sums up other conditions.
    Summary,
    /// It is worth knowing, but explains no failure.
    Remark,
    /// Something could not be checked.
    Doubt,
}

const BY_REASON: [(Rank, &[&str]); 7] = [
    (Rank::Cause, &["Hibernated", "Recovering"]),
    (
        Rank::Failure,
        &[
            "RolloutStalled",
            "RolloutHalted",
            "QuorumLost",
            "MemberNotReady",
            "MembershipUnknown",
            "QuorumAtRisk",
            "ControllerUnhealthy",
            "NotHealthy",
            "NeverJoined",
            "DanglingMemberSuspected",
            "NodeSilent",
            "SchedulerUnhealthy",
            "ControllerManagerUnhealthy",
            "AddOnUnhealthy",
        ],
    ),
    (Rank::Outage, &["ConnectionDown", "NoReadyReplicas"]),
    (Rank::Endpoint, &["EndpointUnreachable", "EndpointLost"]),
    (
        Rank::Symptom,
        &["KonnectivityUnhealthy", "WorkloadClusterUnreachable", "UnhealthyNode", "NodeStartupTimeout"],
    ),
    (
        Rank::Remark,
        &[
            "AddingKey",
            "SwitchingKey",
            "Rewriting",
            "WaitingForSnapshot",
            "RewriteFailed",
            "NodeAddress",
            "QuorumInOnePlace",
            "UnevenlySpread",
            "RestartNeeded",
            "AlmostFull",
            "Insecure",
            "NotUpToDate",
        ],
    ),
    (Rank::Doubt, &["InspectionFailed"]),
];

/// What Go programs say when a peer does not answer.
const NO_ANSWER: [&str; 4] = ["dial tcp", "deadline exceeded", "i/o timeout", "no such host"];

impl Rank {
    pub fn of(reason: &str, why: &str, needs_user: bool) -> Self {
        match BY_REASON.iter().find(|(_, reasons)| reasons.contains(&reason)) {
            Some((rank, _)) => *rank,
            None if reason == "K0sFailing" && NO_ANSWER.iter().any(|it| why.contains(it)) => Self::Symptom,
            // A Service that does not exist yet needs no load balancer. Whatever holds it back has a finding of its own.
            None if reason == "WaitingForAddress" && why.ends_with("is being created") => Self::Progress,
            // What holds an upgrade up has a finding of its own.
            None if reason == "ClusterUpgrading" => Self::Progress,
            None if needs_user => Self::Cause,
            None => Self::Progress,
        }
    }

    /// Whether something is wrong for certain.
    pub fn is_fault(self) -> bool {
        self <= Self::Outage
    }
}

#[test]
fn every_ranked_reason_exists() {
    let ours =
        api::reasons::ALL.iter().flat_map(|it| it.conditions).flat_map(|it| it.reasons).map(|it| it.name);
    let known: Vec<_> = ours.chain(["UnhealthyNode", "NodeStartupTimeout"]).collect();
    for reason in BY_REASON.iter().flat_map(|(_, reasons)| *reasons) {
        assert!(known.contains(reason), "{reason}");
    }
}
