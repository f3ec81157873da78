//! Settled clusters, in which tests change one fact.

use cluster_api::ValidationError;
use workload::Reach;

use super::world::{after, serving};
use crate::desired::{Desired, Running};
use crate::etcd::facts::{Member, MemberList};
use crate::observed::facts::{Object, StatefulSetFact};
use crate::observed::{FollowedSpec, Observed};
use crate::plan::ClusterPlan;
use crate::reconcile::plan;
use crate::resources::config::dynamic_part;
use crate::resources::template::RENDERED;

pub const SQLITE: &str = "version: v1.36.3+k0s.2\nstorage: {type: kine}\npersistence: {type: emptyDir}";
/// sqlite without `persistence`.
pub const KINE: &str = "version: v1.36.3+k0s.2\nstorage: {type: kine}";
pub const ETCD: &str = "version: v1.36.3+k0s.2\nreplicas: 3";

pub fn condition<'a>(plan: &'a ClusterPlan, type_: &str) -> &'a reconcile::Condition {
    plan.conditions.iter().find(|condition| condition.type_ == type_).unwrap()
}

/// A cluster with this spec for which nothing is to do.
pub fn settled(spec: &str) -> Observed {
    let mut observed = serving(spec);
    let desired =
        Desired::of(observed.metadata.clone(), &observed.spec, &Running::default(), &observed.operator)
            .unwrap();
    let (_, digest) = dynamic_part(&desired);
    observed.pushed = Some(api::hosted::DynamicConfigStatus {
        digest,
        workload_uid: Some("workload".into()),
        agent_port: None,
    });
    observed.status.ready_replicas = Some(1);
    if observed.etcd.is_some() {
        observed.members = Some(Reach::Yes(three_members()));
        for _ in 0..2 {
            let next = plan(&observed);
            observed = after(observed, &next);
        }
        observed.members = None;
    }
    observed
}

/// The answer of etcd if all three members have started.
pub fn three_members() -> MemberList {
    let member = |n: i32| Member {
        name: format!("kmc-one-etcd-{n}"),
        id: n.to_string(),
        started: true,
        leader: n == 2,
        learner: false,
    };
    MemberList { cluster: "c".into(), members: (0..3).map(member).collect() }
}

/// The user's spec has these errors.
pub fn last_valid(errors: Vec<ValidationError>) -> FollowedSpec {
    FollowedSpec::LastValid { errors, retry: None, has_other_source: false }
}

/// The same observation so many seconds later.
pub fn later(mut observed: Observed, seconds: i64) -> Observed {
    observed.now += jiff::SignedDuration::from_secs(seconds);
    observed
}

/// A settled cluster with a time to live, so that no safeguard keeps a pod with sqlite on an emptyDir.
pub fn disposable(spec: &str) -> Observed {
    Observed { is_disposable: true, ..settled(spec) }
}

/// Gives a StatefulSet the pod template that another release has built from the same inputs.
pub(crate) fn store_template(set: &mut Object<StatefulSetFact>, template: String) {
    set.annotations.insert(RENDERED.into(), k0s::digest(&serde_json::from_str(&template).unwrap()));
    set.fact.template = template;
}
