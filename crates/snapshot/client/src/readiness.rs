//! `BackupReady` is True only if a restore would work now (S-2). Beyond the latest Snapshot's result, in this order:
//!
//! 1. Both Secrets of `spec.backup` are usable and a role gets a session, also before the first Snapshot.
//! 2. The latest Snapshot opens.
//! 3. It is not overdue.
//! 4. It was taken with the present store, credentials and key.

use api::Snapshot;
use api::backup::{Backup, S3};
use api::reasons::snapshot::{backup_ready as reasons, ready};
use api::snapshot::TAKEN_WITH;
use jiff::{SignedDuration, Timestamp};
use kube::ResourceExt as _;
use reconcile::{Condition, ConditionStatus, Key, clock};

use crate::control_plane::{is_in_place, own};
use crate::verdicts::{Question, Verdict};
use crate::{ControlPlane, Snapshots, backup_ready, is_ready};

/// As in the alert. No Job runs longer.
const GRACE: SignedDuration = SignedDuration::from_hours(1);

impl Snapshots {
    /// The condition `BackupReady`, if the control plane has `spec.backup`. It costs requests only after a change.
    pub async fn backup_ready(
        &self,
        control_plane: &impl ControlPlane,
        data_id: Option<&str>,
    ) -> Option<Condition> {
        let (backup, cluster) = (control_plane.backup()?, control_plane.cluster_name()?);
        let key = Key::new(control_plane.namespace()?, control_plane.name_any());
        let all = self.of_cluster(&key.namespace, cluster).await;
        let latest = backup_ready(control_plane, data_id, all.as_deref().map_err(String::as_str))?;
        let Some(all) =
            all.ok().filter(|_| control_plane.backup_source().is_ok() && backup.errors().is_empty())
        else {
            return Some(latest);
        };
        let mut stored = own(control_plane, data_id, &all);
        stored.retain(|it| is_ready(it));
        let schedule = backup.times().filter(|_| !control_plane.hibernates());
        let due = schedule.zip(stored.last()).and_then(|(times, last)| times.next_after(last.time()));
        let overdue_at = due.and_then(|due| due.checked_add(GRACE).ok());
        let ends = stored.first().copied().zip(stored.last().copied());
        let question = Question::new(backup, ends, overdue_at.filter(|at| *at > clock::now()));
        let is_overdue = overdue_at.is_some() && question.expires.is_none();
        Some(
            match self.verdicts.of(&key, question, Box::pin(self.examine(&key.namespace, backup, ends))).await
            {
                Ok(verdict) => judge(latest, verdict, due.filter(|_| is_overdue), cluster),
                // The cluster is maintained all the same.
                Err(error) => {
                    let why = reconcile::for_users(&error);
                    Condition::new(
                        reasons::TYPE,
                        ConditionStatus::Unknown,
                        reasons::SNAPSHOTS_UNAVAILABLE,
                        why,
                    )
                }
            },
        )
    }

    /// A digest of a store, its credentials and the identity that encrypts, or why they are unusable. The identity is its
    /// key, so it does not help to guess a password.
    pub async fn fingerprint(
        &self,
        namespace: &str,
        s3: &S3,
        encryption_secret: &str,
    ) -> anyhow::Result<Result<String, String>> {
        let (store, identities) =
            (self.store(namespace, s3).await?, self.identities(namespace, encryption_secret).await?);
        Ok(store.and_then(|store| {
            let key = identities?.file_key(TAKEN_WITH).map_err(|failure| failure.to_string())?;
            let digest = key.copy_key(store.settings().expose());
            Ok(format!("{:.16}", digest.expose()))
        }))
    }

    /// `ends` are the oldest and the latest Snapshot. An identity that is removed too early is missing for the oldest.
    async fn examine(
        &self,
        namespace: &str,
        backup: &Backup,
        ends: Option<(&Snapshot, &Snapshot)>,
    ) -> anyhow::Result<Verdict> {
        let present = match self.fingerprint(namespace, &backup.s3, &backup.encryption_secret_name).await? {
            Ok(present) => present,
            Err(why) => return Ok(Verdict::Unusable(why)),
        };
        if let Ok(store) = self.store(namespace, &backup.s3).await?
            && let Err(why) = self.with_session(namespace, store).await
        {
            return Ok(Verdict::NoSession(why));
        }
        let Some((oldest, latest)) = ends else { return Ok(Verdict::Good) };
        if let Err(why) = self.open_keys(namespace, &latest.name_any()).await? {
            return Ok(Verdict::LatestLost(why));
        }
        let has_moved = latest.spec.stored.as_ref().is_some_and(|it| !is_in_place(it, backup));
        if has_moved || latest.annotations().get(TAKEN_WITH).is_some_and(|it| *it != present) {
            return Ok(Verdict::Untried);
        }
        Ok(self
            .open_keys(namespace, &oldest.name_any())
            .await?
            .map_or_else(Verdict::OldestLost, |_| Verdict::Good))
    }
}

fn judge(latest: Condition, verdict: Verdict, missed: Option<Timestamp>, cluster: &str) -> Condition {
    let not = |reason, why: String| Condition::new(reasons::TYPE, false, reason, why);
    let taken = &latest.message;
    match (verdict, missed) {
        (Verdict::Unusable(why), _) if latest.status != ConditionStatus::False => {
            not(ready::SECRET_UNUSABLE, why)
        }
        (Verdict::NoSession(why), _) => not(ready::ROLE_UNAVAILABLE, why),
        _ if latest.status != ConditionStatus::True => latest,
        (Verdict::LatestLost(why), _) => not(reasons::NOT_RESTORABLE, why),
        (_, Some(due)) => not(
            reasons::OVERDUE,
            format!("{taken}, and the next was due at {due}; see kubectl k0smotron describe {cluster}"),
        ),
        (Verdict::Untried, _) => Condition::new(
            reasons::TYPE,
            ConditionStatus::Unknown,
            reasons::SETTINGS_CHANGED,
            format!(
                "{taken}, with another store or key; without a schedule, run: kubectl k0smotron backup {cluster}"
            ),
        ),
        (Verdict::OldestLost(why), _) => {
            Condition { message: format!("{taken}, but older ones cannot be restored: {why}"), ..latest }
        }
        (Verdict::Good | Verdict::Unusable(_), _) => latest,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn s_2_a_success_counts_only_while_it_can_be_restored_and_repeated() {
        let (why, late) = (String::new, Some(Timestamp::UNIX_EPOCH));
        for (succeeded, verdict, missed, expected) in [
            (true, Verdict::Good, None, "True/Latest"),
            (true, Verdict::OldestLost(why()), None, "True/Latest"),
            (true, Verdict::Untried, None, "Unknown/SettingsChanged"),
            (true, Verdict::Good, late, "False/Overdue"),
            (true, Verdict::LatestLost(why()), late, "False/NotRestorable"),
            (false, Verdict::Untried, late, "False/Latest"),
            (true, Verdict::Unusable(why()), None, "False/SecretUnusable"),
            (true, Verdict::NoSession(why()), None, "False/RoleUnavailable"),
        ] {
            let shown =
                judge(Condition::copied(reasons::TYPE, succeeded, "Latest", ""), verdict, missed, "shop");
            assert_eq!(format!("{:?}/{}", shown.status, shown.reason), expected);
        }
    }
}
