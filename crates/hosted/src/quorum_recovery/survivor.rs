//! From which member an etcd without a quorum can restart (H-124).

use api::quorum::{MemberFinding, RecoveryOffer};
use k0s::{digest, quorum};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use serde_json::json;

use crate::etcd::facts::Answer;
use crate::etcd::membership::Membership;
use crate::nodes::dead::dead_node;
use crate::observed::Observed;
use crate::preflight::permits::Blocker;

/// The offer, once the members have been asked. `blocker` is what the table of permits has against a recovery.
pub fn offer(observed: &Observed, etcd: &Membership, blocker: Option<Blocker>) -> Option<RecoveryOffer> {
    let (answers, record) = (observed.quorum.answers.as_ref()?, etcd.record.as_ref()?);
    // A learner is never used, because it may not have received the data yet.
    let members: Vec<_> =
        record.members.iter().map(|it| finding(observed, etcd, &it.name, answers.get(&it.name))).collect();
    let usable: Vec<_> = members.iter().filter(|it| it.problem.is_none()).collect();
    let answering = members.iter().filter(|it| it.revision.is_some()).count();
    // A recovery discards the data of all members but one. It is refused if that one may be corrupt, or if etcd can
    // regain its quorum without any loss.
    let survivor = if answers.values().any(|it| it.has_corruption_alarm) {
        Err("etcd has the alarm CORRUPT, so the data of any member may be wrong; restore a Snapshot"
            .to_owned())
    } else if answers.values().any(|it| it.has_leader) {
        Err("etcd has a leader, so it has a quorum; check why its pods are not Ready".to_owned())
    } else if answering >= quorum(members.len()) {
        Err(format!(
            "{answering} members run, which is enough for a quorum; check the network between their pods"
        ))
    } else if etcd.is_kept {
        Err("the etcd pods still have the template of the Go implementation, which this recovery does not \
             support; restore a Snapshot"
            .to_owned())
    } else if let Some(blocker) = blocker {
        Err(explain(observed, blocker))
    } else {
        // The highest revision loses the fewest writes. Of equal members the first wins, because fewer pods start
        // beside it.
        usable.iter().rev().max_by_key(|it| it.revision).ok_or_else(|| {
            "no member with data answers, so there is nothing to recover from; get a member running again, \
             or restore a Snapshot"
                .to_owned()
        })
    };
    // The confirmation covers the survivor's PVC and revision, so consent for one state of the data fits no other.
    let confirmation = survivor.as_ref().ok().map(|it| {
        let claim = observed.etcd_claim(&it.name).map(|claim| &claim.uid);
        digest(&json!([observed.metadata.uid, record.cluster, claim, it.revision]))[..10].to_owned()
    });
    let (survivor, refusal) = (survivor.as_ref().ok().map(|it| it.name.clone()), survivor.err());
    Some(RecoveryOffer { members, survivor, confirmation, refusal })
}

fn finding(observed: &Observed, etcd: &Membership, name: &str, answer: Option<&Answer>) -> MemberFinding {
    let pod = observed.etcd_pods.iter().find(|pod| pod.name == name);
    let problem = match answer {
        Some(_) if etcd.has_durable_data(name) => None,
        // The member still answers, but a recovery stops its pod, and its data would end with the pod.
        Some(_) => Some("its PVC has been deleted or replaced".to_owned()),
        None if !etcd.has_durable_data(name) => Some("its volume is lost".to_owned()),
        None => {
            let cause = pod.map_or(Some("it has no pod"), |pod| pod.fact.cause());
            let cause = cause.map_or_default(|it| format!(" ({it})"));
            Some(format!("it does not answer{cause}, and its volume may have newer data"))
        }
    };
    MemberFinding {
        name: name.to_owned(),
        revision: answer.map(|it| it.revision),
        ready_until: answer.and(pod).and_then(|pod| pod.fact.unready_since).map(Time),
        problem,
    }
}

fn explain(observed: &Observed, blocker: Blocker) -> String {
    match (blocker, dead_node(observed)) {
        (Blocker::PodOnDeadNode, Some(node)) => {
            format!(
                "pods may still run on node {node}, which is down; start the node again, or power it off \
                 and delete the Node"
            )
        }
        (Blocker::AnyPvcDeleted, _) => {
            "a recovery stops all pods, and the deleted PVCs would end with their pods and lose their data; \
             follow the message of the condition Resilient"
                .to_owned()
        }
        (Blocker::CertificatesUnusable, _) => {
            "the certificates are unusable, so no pod could start again; follow the message of the \
             condition CertificatesAvailable"
                .to_owned()
        }
        _ => "a hibernation or a restore is stopping the cluster; end that first".to_owned(),
    }
}
