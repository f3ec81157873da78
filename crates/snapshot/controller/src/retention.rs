//! Which Snapshots are deleted (S-4). All lists are the Snapshots of one cluster, oldest first.

use api::Snapshot;
use api::backup::Backup;
use api::snapshot::{BEFORE, BEFORE_DELETION, FINAL, KEEP, SCHEDULED, SETTINGS, Stored};
use kube::ResourceExt as _;
use snapshot_client::is_ready;

use crate::subject::{State, Subject};

/// Enough to show whether failures have one cause.
const FAILURES_KEPT: usize = 3;
/// Each attempt at the same upgrade takes a Snapshot, and one that never begins must not fill the bucket.
const ATTEMPTS_KEPT: usize = 3;

/// The Snapshot whose files are deleted next. One at a time, so that a store which refuses costs one Job for each new
/// Snapshot, however many have piled up. `neighbours` are the control planes of the namespace.
pub fn next_to_expire<'a>(
    subject: &Subject,
    neighbours: &[Subject],
    all: &'a [Snapshot],
) -> Option<&'a Snapshot> {
    let backup = subject.active_backup()?;
    // A restore that has begun keeps its Snapshot, whatever the spec names by now.
    if neighbours.iter().any(|it| it.state == State::Restoring) {
        return None;
    }
    // Nothing expires without a success, and only Snapshots of the same data: a newer one replaces no other database.
    let latest = subject.last_success(all)?;
    let data_id = &latest.spec.stored.as_ref()?.data_id;
    let is_kept = |it: &Snapshot| {
        it.annotations().get(KEEP).is_some_and(|it| it != "false") || must_be_marked(subject, it)
    };
    let own = all
        .iter()
        .rev()
        .filter(|it| is_automatic(it) && !is_kept(it) && has_own_file(subject, backup, data_id, it));
    // Otherwise credentials that change often would shorten the history.
    let (trials, counted): (Vec<_>, Vec<_>) = own.partition(|it| it.trigger() == Some(SETTINGS));
    let outdated_trials = trials.into_iter().filter(|it| it.time() < latest.time());
    // Those before an upgrade or a deletion count only once a user has released them (S-10).
    let (before, counted): (Vec<_>, Vec<_>) =
        counted.into_iter().partition(|it| is_before(it) && !it.annotations().contains_key(KEEP));
    // Later attempts supersede a Snapshot before the same upgrade, but nothing supersedes one before a deletion.
    let outdated_attempts = before.iter().copied().filter(|it| {
        let later = before.iter().filter(|later| later.trigger() == it.trigger() && later.time() > it.time());
        it.trigger() != Some(BEFORE_DELETION) && later.count() >= ATTEMPTS_KEPT
    });
    // A control plane whose `spec.restore` names a Snapshot may still need it.
    let is_named = |snapshot: &Snapshot| neighbours.iter().any(|it| it.restore == snapshot.metadata.name);
    let expired =
        counted.into_iter().skip(backup.effective_keep()).chain(outdated_trials).chain(outdated_attempts);
    expired.filter(|it| !is_named(it)).min_by_key(|it| it.time())
}

/// Whether a Snapshot has writes that a restore has undone, which no later one will have. The mark outlasts `spec.restore`.
pub fn must_be_marked(subject: &Subject, snapshot: &Snapshot) -> bool {
    let undone = subject.restored_to.zip(subject.restored_at);
    undone.is_some_and(|(from, to)| from < snapshot.time() && snapshot.time() < to)
        && is_automatic(snapshot)
        && is_ready(snapshot)
        && !snapshot.annotations().contains_key(KEEP)
}

/// Whether a failed Snapshot is deleted.
pub fn is_old_failure(subject: &Subject, all: &[Snapshot], name: &str) -> bool {
    let failed = all.iter().rev().filter(|it| is_automatic(it) && it.failure().is_some());
    // Attempts before an upgrade or a deletion repeat even while the cluster does not serve, and would pile up.
    let may_go = |it: &Snapshot| subject.state == State::Serving || is_before(it);
    failed.skip(FAILURES_KEPT).any(|it| it.name_any() == name && may_go(it))
}

fn is_before(snapshot: &Snapshot) -> bool {
    snapshot.trigger().is_some_and(|it| it.starts_with(BEFORE))
}

fn is_automatic(snapshot: &Snapshot) -> bool {
    (matches!(snapshot.trigger(), Some(SCHEDULED | FINAL | SETTINGS)) || is_before(snapshot))
        && snapshot.metadata.deletion_timestamp.is_none()
}

/// The path of an expired file under the present settings, whose endpoint may lead into another folder of the bucket.
pub fn present_path(backup: &Backup, stored: &Stored) -> Option<String> {
    stored.s3.key(&stored.path).strip_prefix(&backup.s3.key("")).map(str::to_owned)
}

/// Users can write `spec.stored`, so it must name a file that this cluster would store for this very name (S-6).
fn has_own_file(subject: &Subject, backup: &Backup, data_id: &str, snapshot: &Snapshot) -> bool {
    let Some(stored) = snapshot.spec.stored.as_ref().filter(|_| is_ready(snapshot)) else { return false };
    let beginning =
        format!("{}{}-", backup.s3.folder(&subject.namespace, &subject.cluster), snapshot.name_any());
    let key = stored.s3.key(&stored.path);
    let suffix = key.strip_prefix(&backup.s3.key(&beginning)).and_then(|rest| rest.strip_suffix(".age"));
    stored.data_id == data_id
        && stored.s3.is_same_bucket(&backup.s3)
        && suffix.is_some_and(|suffix| suffix.chars().all(|c| c.is_ascii_hexdigit()))
}
