//! The Snapshot that a minor upgrade or a deletion waits for, unless `spec.backup.before` turns that off (S-9, H-160).
//!
//! Only a skip that is used up is recorded on the control plane. The label of each Snapshot names its occasion, and a
//! Snapshot is requested only while that occasion is held back, so it has the former version.

#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use api::Snapshot;
use api::backup::{Backup, Before, SKIP_SNAPSHOT, SKIPPED_SNAPSHOT};
use api::reasons::cluster::restoring;
use api::reasons::snapshot::ready;
use api::snapshot::{BEFORE, BEFORE_DELETION};
use api::time_to_live::TimeToLive;
use cluster_api::Reason;
use cluster_api::conditions::find;
use cluster_api::names::ANNOTATION_DELETE_FOR_MOVE;
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Condition;
use kube::api::{ApiResource, DynamicObject, PostParams};
use kube::{Api, ResourceExt as _};
use reconcile::{Effect, Key, Plan, Requeue};

use crate::{ControlPlane, Snapshots, request};

/// For so long after it was stored, a Snapshot lets its upgrade begin.
pub const RECENT: SignedDuration = SignedDuration::from_mins(10);
/// No Snapshot takes longer. One that is applied from a bucket gets Ready at any later time.
const LONGEST: SignedDuration = SignedDuration::from_mins(80);
/// The minutes until another attempt after one, two, and more failures.
const RETRIES: [i64; 3] = [1, 2, 10];
/// A deletion that waits only by default goes on after so many failures. Retention keeps as many.
const ATTEMPTS: usize = 3;
/// A deletion that waits only by default also goes on when the attempts have taken this long, as they do if the
/// database does not run.
const TIMEOUT: SignedDuration = SignedDuration::from_mins(10);
/// If a name is taken, the next minute has another one.
const AGAIN: SignedDuration = SignedDuration::from_secs(20);

/// What cannot be taken back.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Occasion {
    /// The upgrade to this major and minor version of k0s.
    K0s(u32, u32),
    /// The upgrade to this major and minor version of a hosted etcd.
    Etcd(u32, u32),
    /// The deletion of the control plane.
    Deletion,
}

impl Occasion {
    /// The label of its Snapshot ends with this, and the annotation that skips the Snapshot begins with it.
    fn id(self) -> String {
        match self {
            Self::K0s(major, minor) => format!("v{major}.{minor}"),
            Self::Etcd(major, minor) => format!("etcd-{major}.{minor}"),
            Self::Deletion => "deletion".to_owned(),
        }
    }

    /// The occasion in a value of that annotation, and how often it has been skipped then. The second time is `v1.36-2`.
    fn of_skip(value: &str) -> Option<(Self, u32)> {
        let with_version = |rest: &str, upgrade: fn(u32, u32) -> Self| {
            let (version, count) = rest.split_once('-').unwrap_or((rest, "1"));
            let (major, minor) = version.split_once('.')?;
            Some((upgrade(major.parse().ok()?, minor.parse().ok()?), count.parse().ok()?))
        };
        match (value.strip_prefix('v'), value.strip_prefix("etcd-")) {
            (Some(rest), _) => with_version(rest, Self::K0s),
            (_, Some(rest)) => with_version(rest, Self::Etcd),
            _ => (value == "deletion").then_some((Self::Deletion, 1)),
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

/// What is read for a control plane with `spec.backup`.
#[derive(Clone, Debug, Default)]
pub struct Facts {
    /// The Snapshots with the name of its cluster.
    pub snapshots: Vec<Snapshot>,
    /// Why the Snapshots are not known.
    pub unavailable: Option<String>,
    /// The control plane is being deleted with its namespace, in which no Snapshot can be created any more.
    pub namespace_ends: bool,
    /// The control plane is being deleted, and a quota, a policy or a missing CRD keeps its Snapshot from being created.
    pub is_refused: bool,
    /// The control plane has a time to live, or its Cluster of Cluster API has one.
    pub is_disposable: bool,
}

/// A control plane of either kind, as far as these Snapshots depend on it.
#[derive(Clone, Copy, Debug)]
pub struct Gate<'a> {
    /// The namespace of the control plane.
    pub namespace: &'a str,
    /// The name of its cluster.
    pub cluster: &'a str,
    /// The control plane's `spec.backup`.
    pub backup: Option<&'a Backup>,
    /// Whether Snapshots cover its storage.
    pub is_covered: bool,
    /// The control plane's annotations.
    pub annotations: &'a BTreeMap<String, String>,
    /// When it was created. Older Snapshots may be those of another cluster.
    pub created: Option<Timestamp>,
    /// The control plane's conditions. A Snapshot from before its last restore lacks what was written since.
    pub conditions: &'a [Condition],
    /// What was read for it.
    pub facts: &'a Facts,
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
    pub fn is_desired(&self, occasion: Occasion) -> bool {
        let kind = if occasion == Occasion::Deletion { Before::Deletion } else { Before::MinorUpgrade };
        self.backup.is_some_and(|backup| backup.may_wait_for(kind))
            && (!self.is_default() || (self.is_covered && !self.facts.is_disposable))
            && self.skip().is_none_or(|(_, skipped)| skipped != occasion)
    }

    /// Whether `spec.backup.before` is not set. Nobody has then asked for a deletion that waits without end.
    pub fn is_default(&self) -> bool {
        self.backup.is_some_and(|backup| backup.before.is_none())
    }

    /// The annotation that skips a Snapshot, and its occasion, unless it is used up.
    fn skip(&self) -> Option<(&str, Occasion)> {
        let value = self.annotations.get(SKIP_SNAPSHOT);
        let value = value.filter(|_| value != self.annotations.get(SKIPPED_SNAPSHOT))?;
        Some((value, Occasion::of_skip(value)?.0))
    }

    /// The value for [`SKIPPED_SNAPSHOT`], once k0s or etcd has reached the minor version that the skip names (H-163).
    /// Removing the user's annotation would not do, because a GitOps tool would bring it back.
    pub fn used_skip(&self, k0s: Option<(u32, u32)>, etcd: Option<(u32, u32)>) -> Option<&str> {
        let (value, occasion) = self.skip()?;
        let has_begun = match occasion {
            Occasion::K0s(major, minor) => k0s >= Some((major, minor)),
            Occasion::Etcd(major, minor) => etcd >= Some((major, minor)),
            Occasion::Deletion => false,
        };
        has_begun.then_some(value)
    }

    /// The value that skips the Snapshot of this occasion now.
    fn next_skip(&self, occasion: Occasion) -> String {
        let used = self.annotations.get(SKIPPED_SNAPSHOT).and_then(|it| Occasion::of_skip(it));
        match used.filter(|(skipped, _)| *skipped == occasion) {
            Some((_, count)) => format!("{}-{}", occasion.id(), count.wrapping_add(1)),
            None => occasion.id(),
        }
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

    /// What a deletion waits for. By default it gives up on a Snapshot that cannot be taken (H-160).
    pub fn deletion(&self) -> Option<Wait> {
        let mut wait = self.lacking_at_deletion()?;
        if !self.is_default() {
            return Some(wait);
        }
        let own = self.attempts(BEFORE_DELETION);
        let (pending, failed): (Vec<_>, Vec<_>) = own.into_iter().partition(|it| it.is_pending());
        // No Snapshot controller may be there to end it.
        let end = pending.first().and_then(|it| it.time().checked_add(LONGEST).ok());
        let is_over = end.map_or_else(
            || {
                failed.len() >= ATTEMPTS
                    || failed.last().is_some_and(|it| self.now.duration_since(it.time()) >= TIMEOUT)
            },
            |end| end <= self.now,
        );
        wait.again = wait.again.or(end);
        wait.message.push_str(
            ". It also goes on after three failures or ten minutes of attempts, unless you add Deletion to spec.backup.before",
        );
        // The last one that a quota allows may be under way.
        (!is_over && (!self.facts.is_refused || end.is_some())).then_some(wait)
    }

    /// The Snapshot that a deletion lacks. A move deletes no data, and a namespace must end (S-11).
    pub fn lacking_at_deletion(&self) -> Option<Wait> {
        let is_exempt =
            self.facts.namespace_ends || self.annotations.contains_key(ANNOTATION_DELETE_FOR_MOVE);
        self.wait(Occasion::Deletion, |_| true).filter(|_| !is_exempt)
    }

    /// The Snapshots of the present data with this label, newest first.
    fn attempts(&self, trigger: &str) -> Vec<&Snapshot> {
        let restored = find(self.conditions, restoring::TYPE).filter(|it| it.reason == restoring::RESTORED);
        let since = self.created.max(restored.map(|it| it.last_transition_time.0));
        let is_own = |it: &&Snapshot| {
            it.trigger() == Some(trigger)
                && Some(it.time()) >= since
                && it.metadata.deletion_timestamp.is_none()
        };
        let mut own: Vec<_> = self.facts.snapshots.iter().filter(is_own).collect();
        own.sort_by_key(|it| std::cmp::Reverse(it.time()));
        own
    }

    fn wait(&self, occasion: Occasion, still_counts: impl Fn(&Snapshot) -> bool) -> Option<Wait> {
        let (trigger, now) = (format!("{BEFORE}{}", occasion.id()), self.now);
        let mut own = self.attempts(&trigger);
        if !self.is_desired(occasion) || own.iter().any(|it| it.spec.stored.is_some() && still_counts(it)) {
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
                 {SKIP_SNAPSHOT}={}",
                self.next_skip(occasion)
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
            plan.requeue = plan.requeue.or_sooner(Requeue::In(again.duration_since(now).unsigned_abs()));
        }
    }
}

impl Snapshots {
    /// The facts for a control plane that follows this `spec.backup`. Only a deletion costs requests.
    pub async fn before(&self, control_plane: &impl ControlPlane, backup: Option<&Backup>) -> Facts {
        let Some(backup) = backup else { return Facts::default() };
        let namespace = control_plane.namespace().unwrap_or_default();
        let cluster = control_plane.cluster_name().unwrap_or_default();
        let all = self.of_cluster(&namespace, cluster).await;
        let may_wait =
            control_plane.meta().deletion_timestamp.is_some() && backup.may_wait_for(Before::Deletion);
        let refusal = if may_wait { Box::pin(self.refusal(&namespace, cluster)).await } else { None };
        let mut causes = refusal.iter().flat_map(|it| &it.details).flat_map(|it| &it.causes);
        let owner = cluster_api::cluster_name(control_plane.meta())
            .and_then(|name| self.context.clusters()?.get(&Key::new(&*namespace, name)));
        let owner_expires = owner.is_some_and(|it| TimeToLive::of_hosted(&it.meta()).is_limited());
        Facts {
            unavailable: all.as_ref().err().cloned(),
            snapshots: all.unwrap_or_default(),
            namespace_ends: causes.any(|cause| cause.reason == "NamespaceTerminating"),
            is_refused: refusal.as_ref().is_some_and(|it| matches!(it.code, 400 | 403 | 404 | 422)),
            is_disposable: control_plane.is_disposable(owner_expires),
        }
    }

    /// Why no Snapshot can be created. A dry run tells, so the manager needs no right to read namespaces.
    async fn refusal(&self, namespace: &str, cluster: &str) -> Option<Box<kube::core::Status>> {
        let kind = ApiResource::erase::<Snapshot>(&());
        let api = Api::<DynamicObject>::namespaced_with(self.context.client().clone(), namespace, &kind);
        let trial = request(namespace, cluster, cluster, BEFORE_DELETION);
        match api.create(&PostParams { dry_run: true, ..PostParams::default() }, &trial).await {
            Err(kube::Error::Api(status)) => Some(status),
            _ => None,
        }
    }
}
