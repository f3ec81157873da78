//! The rules of Kubernetes' StatefulSet and PVC protection controllers. This file imports nothing, because the suite `hosted`
//! includes it to compare it with the real kube-controller-manager.

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Replica {
    pub ordinal: i32,
    pub is_scheduled: bool,
    pub is_ready: bool,
    pub is_terminating: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Move {
    /// Creates the PVC if it is missing, and then the pod. It fails if the PVC is Terminating or the pod is refused.
    Create(i32),
    Delete(i32),
}

/// One sync of a StatefulSet with the strategy `OnDelete`. A move that fails ends the sync.
pub fn sync(replicas: i32, is_ordered: bool, pods: &[Replica]) -> Vec<Move> {
    let is_healthy = |pod: &Replica| pod.is_ready && !pod.is_terminating;
    let mut moves = Vec::new();
    for ordinal in 0..replicas {
        let pod = pods.iter().find(|pod| pod.ordinal == ordinal);
        moves.extend(pod.is_none().then_some(Move::Create(ordinal)));
        if is_ordered && !pod.is_some_and(is_healthy) {
            return moves;
        }
    }
    let mut surplus: Vec<_> = pods.iter().filter(|pod| pod.ordinal >= replicas).collect();
    surplus.sort_by_key(|pod| -pod.ordinal);
    if is_ordered {
        let first_unhealthy = surplus.iter().rfind(|pod| !is_healthy(pod)).map(|pod| pod.ordinal);
        surplus.truncate(1);
        surplus.retain(|pod| pod.is_ready || Some(pod.ordinal) == first_unhealthy);
    }
    moves.extend(surplus.iter().filter(|pod| !pod.is_terminating).map(|pod| Move::Delete(pod.ordinal)));
    moves
}

/// Whether the deleted PVC of this ordinal stays Terminating.
pub fn protects_claim(ordinal: i32, pods: &[Replica]) -> bool {
    pods.iter().any(|pod| pod.ordinal == ordinal && pod.is_scheduled)
}
