//! The Snapshot that a minor upgrade or a deletion waits for, if `spec.backup.before` asks for one (S-9).
//!
//! Nothing is recorded on the control plane. The label of each Snapshot names its occasion, and a Snapshot is requested
//! only while that occasion is held back, so it has the former version.

#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use api::Snapshot;
use api::backup::{Backup, Before, SKIP_SNAPSHOT};
use api::reasons::cluster::restoring;
use api::reasons::snapshot::ready;
use api::snapshot::BEFORE;
use cluster_api::Reason;
use cluster_api::conditions::find;
use cluster_api::names::ANNOTATION_DELETE_FOR_MOVE;
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Condition;
use kube::api::{ApiResource, DynamicObject, PostParams};
use kube::{Api, ResourceExt as _};
use reconcile::{Effect, Next, Plan};

use crate::{ControlPlane, Snapshots, request};

/// For so long after it was stored, a Snapshot lets its upgrade begin.
pub const RECENT: SignedDuration = SignedDuration::from_mins(10);
/// No Snapshot takes longer. One that is applied from a bucket gets Ready at any later time.
const LONGEST: SignedDuration = SignedDuration::from_mins(80);
/// The minutes until another attempt after one, two, and more failures.
const RETRIES: [i64; 3] = [1, 2, 10];
/// If a name is taken, the next minute has another one.
const AGAIN: SignedDuration = SignedDuration::from_secs(20);

/// What cannot be taken back.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Occasion {
    /// The upgrade to this major and minor version of k0s.
    K0s(u32, u32),
    /// The same for a hosted etcd.
    Etcd(u32, u32),
    /// The deletion of the control plane.
    Deletion,
}

impl Occasion {
    /// The value of the annotation that skips its Snapshot. The label of that Snapshot ends with it.
    fn id(self) -> String {
        match self {
            Self::K0s(major, minor) => format!("v{major}.{minor}"),
            Self::Etcd(major, minor) => format!("etcd-{major}.{minor}"),
            Self::Deletion => "deletion".to_owned(),
        }
    }
}

impl std::fmt::Display for Occasion {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::K0s(major, minor) => write!(f, "the upgrade to k0s v{major}.{minor}"),
            Self::Etcd(major, minor) => write!(f, "the upgrade to etcd {major}.{minor}"),
            Self::Deletion => write!(f, "the deletion"),
        }
    }
}

/// What is read for a control plane with `spec.backup.before`.
#[derive(Clone, Debug, Default)]
pub struct Facts {
    /// The Snapshots with the name of its cluster.
    pub snapshots: Vec<Snapshot>,
    /// Why the Snapshots are not known.
    pub unavailable: Option<String>,
    /// The control plane is being deleted with its namespace, in which no Snapshot can be created any more.
    pub namespace_ends: bool,
}

/// A control plane of either kind, as far as these Snapshots depend on it.
#[derive(Clone, Copy, Debug)]
pub struct Gate<'a> {
    /// The namespace of the control plane.
    pub namespace: &'a str,
    /// The name of its cluster.
    pub cluster: &'a str,
    /// Its `spec.backup`.
    pub backup: Option<&'a Backup>,
    /// Its annotations.
    pub annotations: &'a BTreeMap<String, String>,
    /// When it was created. Older Snapshots may be those of another cluster.
    pub created: Option<Timestamp>,
    /// Its conditions. A Snapshot from before its last restore lacks what was written since.
    pub conditions: &'a [Condition],
    /// What was read for it.
    pub facts: &'a Facts,
    /// The present time.
    pub now: Timestamp,
}

/// Why an occasion is held back, and what is done about that.
#[derive(Clone, Debug, PartialEq)]
pub struct Wait {
    /// The last attempt has failed, so a user may have to act.
    pub has_failed: bool,
    /// The cause, and how to go on.
    pub message: String,
    /// The Snapshot to create now.
    pub request: Option<DynamicObject>,
    /// When time alone changes something.
    pub again: Option<Timestamp>,
}

impl Gate<'_> {
    /// Whether the spec asks for a Snapshot before this occasion, and no annotation skips it.
    pub fn is_wanted(&self, occasion: Occasion) -> bool {
        let kind = if occasion == Occasion::Deletion { Before::Deletion } else { Before::MinorUpgrade };
        self.backup.is_some_and(|backup| backup.before.contains(&kind))
            && self.annotations.get(SKIP_SNAPSHOT) != Some(&occasion.id())
    }

    /// What an upgrade waits for, unless its Snapshot was stored within `recent`.
    pub fn upgrade(&self, occasion: Occasion, recent: SignedDuration) -> Option<Wait> {
        self.wait(occasion, |snapshot| {
            let ready = ready_condition(snapshot).filter(|it| it.status == "True");
            let stored_at = ready.map_or(self.now, |it| it.last_transition_time.0);
            self.now.duration_since(stored_at) < recent
                && self.now.duration_since(snapshot.time()) < LONGEST + recent
        })
    }

    /// What a deletion waits for. A move deletes no data, and a namespace must end (S-11).
    pub fn deletion(&self) -> Option<Wait> {
        let is_exempt =
            self.facts.namespace_ends || self.annotations.contains_key(ANNOTATION_DELETE_FOR_MOVE);
        self.wait(Occasion::Deletion, |_| true).filter(|_| !is_exempt)
    }

    fn wait(&self, occasion: Occasion, still_counts: impl Fn(&Snapshot) -> bool) -> Option<Wait> {
        let (id, now) = (occasion.id(), self.now);
        let trigger = format!("{BEFORE}{id}");
        let restored = find(self.conditions, restoring::TYPE).filter(|it| it.reason == restoring::RESTORED);
        let since = self.created.max(restored.map(|it| it.last_transition_time.0));
        let is_own = |it: &&Snapshot| {
            it.trigger() == Some(&*trigger)
                && Some(it.time()) >= since
                && it.metadata.deletion_timestamp.is_none()
        };
        let mut own: Vec<_> = self.facts.snapshots.iter().filter(is_own).collect();
        own.sort_by_key(|it| std::cmp::Reverse(it.time()));
        if !self.is_wanted(occasion) || own.iter().any(|it| it.spec.stored.is_some() && still_counts(it)) {
            return None;
        }
        // The failures of an attempt that was taken back say nothing about the present one.
        own.retain(|it| {
            it.spec.stored.is_none() && (it.is_pending() || now.duration_since(it.time()) < LONGEST)
        });
        let (pending, failed): (Vec<_>, Vec<_>) = own.into_iter().partition(|it| it.is_pending());
        let failure = failed.first().and_then(|it| Some((it.name_any(), it.failure()?.1)));
        let state = match (&self.facts.unavailable, &failure, pending.first()) {
            (Some(why), ..) => format!("a Snapshot: {why}"),
            (_, Some((name, why)), _) => format!("another Snapshot, because {name} has failed: {why}"),
            (.., Some(it)) => match ready_condition(it).filter(|it| !it.message.is_empty()) {
                Some(progress) => format!("Snapshot {}: {}", it.name_any(), progress.message),
                None => format!("Snapshot {}", it.name_any()),
            },
            (.., None) => "a Snapshot".to_owned(),
        };
        let pause = RETRIES.into_iter().take(failed.len()).next_back().map(SignedDuration::from_mins);
        let retry = failed.first().zip(pause).and_then(|(it, pause)| it.time().checked_add(pause).ok());
        let retry = retry.filter(|at| *at > now);
        let name = format!("{}-{}-{}", self.cluster, trigger.replace('.', "-"), now.strftime("%Y%m%d-%H%M"));
        let is_due = pending.is_empty() && retry.is_none() && self.facts.unavailable.is_none();
        Some(Wait {
            has_failed: failure.is_some() || self.facts.unavailable.is_some(),
            message: format!(
                "{occasion} waits for {state}; to go on without a Snapshot, annotate the control plane with \
                 {SKIP_SNAPSHOT}={id}"
            ),
            request: is_due.then(|| request(self.namespace, &name, self.cluster, &trigger)),
            again: retry.or(now.checked_add(AGAIN).ok()).filter(|_| pending.is_empty()),
        })
    }
}

fn ready_condition(snapshot: &Snapshot) -> Option<&Condition> {
    find(&snapshot.status.as_ref()?.conditions, ready::TYPE)
}

impl Wait {
    /// Which of a condition's two reasons applies.
    pub fn reason(&self, waiting: Reason, failed: Reason) -> Reason {
        if self.has_failed { failed } else { waiting }
    }

    /// Adds the request and the timer to a plan. A request that is refused holds up no other effect.
    pub fn add_to<Status, Action>(&self, plan: &mut Plan<Status, Action>, now: Timestamp) {
        plan.independent.extend(self.request.clone().filter(|_| !plan.disruptive).map(Effect::create));
        if let Some(again) = self.again {
            plan.next = plan.next.or_sooner(Next::In(again.duration_since(now).unsigned_abs()));
        }
    }
}

impl Snapshots {
    /// The facts for a control plane that follows this `spec.backup`. Only a deletion costs requests.
    pub async fn before(&self, control_plane: &impl ControlPlane, backup: Option<&Backup>) -> Facts {
        let Some(backup) = backup.filter(|it| !it.before.is_empty()) else { return Facts::default() };
        let namespace = control_plane.namespace().unwrap_or_default();
        let cluster = control_plane.cluster_name().unwrap_or_default();
        let all = self.of_cluster(&namespace, cluster).await;
        let may_wait =
            control_plane.meta().deletion_timestamp.is_some() && backup.before.contains(&Before::Deletion);
        Facts {
            unavailable: all.as_ref().err().cloned(),
            snapshots: all.unwrap_or_default(),
            namespace_ends: may_wait && Box::pin(self.namespace_ends(&namespace, cluster)).await,
        }
    }

    /// A dry run tells, so the manager needs no right to read namespaces.
    async fn namespace_ends(&self, namespace: &str, cluster: &str) -> bool {
        let kind = ApiResource::erase::<Snapshot>(&());
        let api = Api::<DynamicObject>::namespaced_with(self.context.client().clone(), namespace, &kind);
        let trial = request(namespace, cluster, cluster, api::snapshot::BEFORE_DELETION);
        let answer = api.create(&PostParams { dry_run: true, ..PostParams::default() }, &trial).await;
        let Err(kube::Error::Api(status)) = answer else { return false };
        status.details.iter().flat_map(|it| &it.causes).any(|cause| cause.reason == "NamespaceTerminating")
    }
}
