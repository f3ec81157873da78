//! When a minor upgrade or a deletion waits for the Snapshot that `spec.backup.before` asks for (C-94, C-95).

#[cfg(test)]
mod tests;

use api::backup::SKIPPED_SNAPSHOT;
use api::control_plane::UpdateStrategy;
use api::reasons::k0s_control_plane::events::DELETED_WITHOUT_SNAPSHOT;
use api::reasons::k0s_control_plane::reconciled;
use cluster_api::Reason;
use cluster_api::names::FINALIZER_ORPHAN;
use jiff::SignedDuration;
use k0s::Version;
use kube::ResourceExt as _;
use reconcile::{Effect, Event};
use serde_json::json;
use snapshot_client::before::{Gate, Occasion, RECENT, Wait};

use crate::action::Action;
use crate::observed::Observed;
use crate::observed::patch::record;
use crate::restore::stored::Phase;

/// The reasons of a step that waits for a Snapshot.
pub const REASONS: [Reason; 2] = [reconciled::TAKING_SNAPSHOT, reconciled::SNAPSHOT_FAILED];
/// A rollout that deletes first has no Machine of the new version until a drain has ended. Its Snapshot lasts that long.
const LONGEST_DRAIN: SignedDuration = SignedDuration::from_hours(24);

fn gate(observed: &Observed) -> Gate<'_> {
    let object = &observed.object;
    Gate {
        namespace: observed.namespace(),
        cluster: observed.cluster_name(),
        backup: object.spec.backup.as_ref().filter(|_| observed.is_initialized()),
        is_covered: object.spec.backup_source().is_ok(),
        annotations: object.annotations(),
        created: object.creation_timestamp().map(|time| time.0),
        conditions: object.status.as_ref().map_or(&[], |status| &status.conditions),
        facts: &observed.before,
        now: observed.now,
    }
}

fn minor(version: &Version) -> (u32, u32) {
    (version.major(), version.minor())
}

fn newest(observed: &Observed) -> Option<(u32, u32)> {
    let machines = observed.machines.iter().filter(|it| !it.is_released());
    machines.flat_map(|it| [it.version(), observed.running_version(it)]).flatten().max().as_ref().map(minor)
}

/// Records that the upgrade has used up the annotation that skipped its Snapshot.
pub fn use_up_skip(observed: &Observed) -> Option<Effect<Action>> {
    let gate = gate(observed);
    Some(record(observed, &json!({ SKIPPED_SNAPSHOT: gate.used_skip(newest(observed), None)? })))
}

/// An upgrade has begun once a Machine has the new minor version. A restore starts from a Snapshot anyway.
fn upgrade(observed: &Observed) -> Option<Wait> {
    let (spec, to) = (&observed.object.spec, minor(&observed.desired.as_ref()?.version));
    let is_restoring = observed.restore.record.run_in(Phase::Checked).is_some();
    if newest(observed)? >= to || observed.joined().next().is_none() || is_restoring {
        return None;
    }
    let staying = observed.machines.iter().filter(|it| !it.object.is_deleting()).count();
    let has_deleted_first = spec.update_strategy == Some(UpdateStrategy::RecreateDeleteFirst)
        && i32::try_from(staying + 1) == Ok(spec.effective_replicas());
    gate(observed).upgrade(Occasion::K0s(to.0, to.1), if has_deleted_first { LONGEST_DRAIN } else { RECENT })
}

/// A deletion needs a controller to read. In the foreground, an admission policy keeps them from garbage collection (H-161).
fn deletion(observed: &Observed) -> Option<Wait> {
    let is_possible = observed.cluster.is_some() && observed.joined().any(|it| !it.object.is_deleting());
    gate(observed).deletion().filter(|_| is_possible)
}

fn as_blocker(wait: Wait) -> (Reason, String) {
    (wait.reason(reconciled::TAKING_SNAPSHOT, reconciled::SNAPSHOT_FAILED), wait.message)
}

/// Why no controller may get the desired version yet.
pub fn upgrade_blocker(observed: &Observed) -> Option<(Reason, String)> {
    upgrade(observed).map(as_blocker)
}

/// Why the controllers may not be deleted yet.
pub fn deletion_blocker(observed: &Observed) -> Option<(Reason, String)> {
    deletion(observed).map(as_blocker)
}

/// The Snapshot that is due with a step of this reason. That of a deleted Cluster begins while its workers are still
/// there, because they may carry the tunnel or a webhook that its Job needs.
pub fn due(observed: &Observed, reason: Reason) -> Option<Wait> {
    let cluster_ends = observed.cluster.as_ref().is_some_and(|it| it.metadata.deletion_timestamp.is_some());
    if observed.is_paused() || (!cluster_ends && !REASONS.contains(&reason)) {
        None
    } else if cluster_ends || observed.is_deleting() {
        deletion(observed)
    } else {
        upgrade(observed)
    }
}

/// The warning for the last step of a deletion whose Snapshot could not be taken.
pub fn missed(observed: &Observed) -> Option<Event> {
    let orphans = observed.object.finalizers().iter().any(|it| it == FINALIZER_ORPHAN);
    let lacking = gate(observed).lacking_at_deletion().filter(|_| !orphans);
    lacking.map(|_| Event::warning(DELETED_WITHOUT_SNAPSHOT, DELETED_WITHOUT_SNAPSHOT.meaning))
}
