//! What an observation says about the members.

use api::reasons::cluster::etcd_healthy;
use cluster_api::conditions::find;
use jiff::{SignedDuration, Timestamp};

use super::{Claim, Membership, Pod};
use crate::desired::Desired;
use crate::nodes::only_copy;
use crate::observed::facts::{Object, PvcFact};
use crate::observed::names::ordinal;
use crate::observed::{Observed, count, go_template, labels};
use crate::rollout::window;
use crate::storage::claims::{claims_of, is_blank, is_stranger, is_unused};

impl Membership {
    pub fn of(observed: &Observed, desired: &Desired<'_>) -> Self {
        let set = desired.names.etcd();
        let revision = observed.etcd.as_ref().map(|etcd| etcd.fact.update_revision.as_str());
        let is_draining = only_copy::draining(observed).is_some();
        let restarts_wait = is_draining || window::closed_until(desired.spec, observed.now).is_some();
        let pods = observed.etcd_pods.iter().map(|pod| Pod {
            name: pod.name.clone(),
            uid: pod.uid.clone(),
            running: pod.fact.running_since.is_some(),
            ready: pod.fact.ready_since.is_some(),
            current: restarts_wait || revision == Some(&*pod.fact.revision),
            created: pod.created,
            deleting: pod.deleting,
        });
        let prefix = "etcd-data-";
        let record = observed.etcd_record();
        let is_foreign = |claim: &Object<PvcFact>| {
            record.as_ref().zip(observed.etcd.as_ref()).is_some_and(|(record, etcd)| {
                ordinal(&claim.name) >= Some(record.pods())
                    && !record.retired.contains(&claim.uid)
                    && is_stranger(observed, etcd, claim)
            })
        };
        let claims =
            claims_of(observed, "etcd-data", &set).filter(|claim| !is_foreign(claim)).map(|claim| Claim {
                pod: claim.name.strip_prefix(prefix).unwrap_or(&claim.name).to_owned(),
                uid: claim.uid.clone(),
                lost: claim.fact.phase == "Lost"
                    || observed.placement.stranded_claims.contains_key(&claim.name),
                is_blank: record.is_none() && is_blank(observed, claim),
                is_unbound: is_unused(claim),
                deleting: claim.deleting,
            });
        let delay = scale_down_delay(desired);
        let since = shrinking_since(observed).and_then(|since| since.checked_add(delay).ok());
        Self {
            replicas: observed.etcd.as_ref().map(|etcd| etcd.fact.replicas),
            live: observed.members.as_ref().and_then(|members| members.yes().cloned()),
            views: observed.quorum.views.clone(),
            is_overdue: find(&observed.status.conditions, etcd_healthy::TYPE)
                .is_some_and(|it| it.reason == etcd_healthy::MEMBERSHIP_UNKNOWN),
            pods: pods.collect(),
            claims: claims.collect(),
            replace: observed
                .metadata
                .annotations
                .get(labels::REPLACE_MEMBER)
                .filter(|name| !name.is_empty())
                .cloned(),
            leaving: only_copy::leaving(observed).cloned(),
            desired: only_copy::members(observed).unwrap_or_else(|| desired.spec.etcd_replicas()),
            may_shrink: is_draining || delay.is_zero() || since.is_some_and(|at| at <= observed.now),
            is_kept: go_template::is_in_etcd(observed),
            now: observed.now,
            record,
            set,
        }
    }

    /// Since when fewer members have been desired than there are, including a learner; `None` if that is not so.
    pub fn shrinking_since(&self, observed: &Observed) -> Option<Timestamp> {
        let size =
            self.record.as_ref().map(|record| count(record.members.len() + record.joining.iter().count()))?;
        (size > self.desired).then(|| shrinking_since(observed).unwrap_or(observed.now))
    }

    /// When members may be removed because fewer are desired, if that is later.
    pub fn shrinks_at(&self, observed: &Observed, desired: &Desired<'_>) -> Option<Timestamp> {
        let at = self.shrinking_since(observed)?.checked_add(scale_down_delay(desired)).ok()?;
        (at > observed.now).then_some(at)
    }
}

/// Since when fewer members have been desired, according to the status.
fn shrinking_since(observed: &Observed) -> Option<Timestamp> {
    Some(observed.status.etcd.as_ref()?.shrinking_since.as_ref()?.0)
}

fn scale_down_delay(desired: &Desired<'_>) -> SignedDuration {
    SignedDuration::from_secs(i64::from(desired.spec.etcd_scale_down_delay_seconds()))
}
