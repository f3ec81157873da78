//! When a minor upgrade or a deletion waits for the Snapshot that `spec.backup.before` asks for (H-121, H-122).

use api::backup::SKIP_SNAPSHOT;
use api::reasons::cluster::control_plane_up_to_date as up_to_date;
use api::snapshot::Database;
use cluster_api::Reason;
use jiff::SignedDuration;
use snapshot_client::before::{Gate, Occasion, RECENT, Wait};

use crate::observed::Observed;
use crate::observed::data_record::DataPhase;
use crate::preflight::permits::StatefulSetRole;
use crate::resources::etcd::minor;
use crate::resources::template::{ENDPOINT, Template};
use crate::rollout::window;
use crate::storage::claims;

/// The Snapshot begins this long before the rollout window opens, so that it does not use up a short one.
const AHEAD_OF_WINDOW: SignedDuration = SignedDuration::from_mins(5);

/// An upgrade that does not begin yet.
pub struct HeldUpgrade {
    /// The StatefulSets that keep their pod templates.
    pub sets: Vec<StatefulSetRole>,
    /// The reason of the condition `ControlPlaneUpToDate`.
    pub reason: Reason,
    pub wait: Wait,
}

pub fn gate(observed: &Observed) -> Gate<'_> {
    Gate {
        namespace: &observed.metadata.namespace,
        cluster: &observed.metadata.name,
        backup: observed.spec.backup.as_ref().filter(|_| observed.has_served()),
        is_covered: observed.spec.backup_source().is_ok() && observed.spec.shares_its_database(),
        annotations: &observed.metadata.annotations,
        created: observed.created,
        conditions: &observed.status.conditions,
        facts: &observed.restore.before,
        now: observed.now,
    }
}

/// Judges the templates that the StatefulSets would get now, so that no Snapshot is taken for an upgrade that something
/// else holds back. That of the control plane comes first. A restore starts from a Snapshot anyway.
pub fn upgrade(
    observed: &Observed,
    templates: [(StatefulSetRole, Option<&Template>); 2],
) -> Option<HeldUpgrade> {
    let gate = gate(observed);
    let raised =
        templates.into_iter().filter_map(|(set, template)| Some((set, raises(observed, set, template?)?)));
    let (sets, occasions): (Vec<_>, Vec<_>) = raised.unzip();
    let occasion = *occasions
        .first()
        .filter(|it| gate.is_desired(**it) && observed.data_phase() == DataPhase::Serving)?;
    let mut wait = gate.upgrade(occasion, RECENT);
    // A template that no restart follows would let the Snapshot grow old, and any evicted pod would begin the upgrade.
    // Pods restart for a new address in any case.
    let address = templates[0].1.and_then(|it| it.annotations.get(ENDPOINT)).map(String::as_str);
    if observed.control_plane.as_ref().is_some_and(|live| live.annotation(ENDPOINT) == address) {
        let postponed = |reason, until: &str, again| {
            let message = format!(
                "{occasion} begins after a Snapshot, when {until}; other changes to the pods wait too. To \
                 apply those sooner, set spec.version back"
            );
            let wait = Wait { has_failed: false, message, request: None, again };
            Some(HeldUpgrade { sets: sets.clone(), reason, wait })
        };
        if let Some(opening) = window::closed_until(&observed.spec, observed.now) {
            let start = opening.checked_sub(AHEAD_OF_WINDOW).ok().filter(|start| *start > observed.now);
            if start.is_some() || wait.is_none() {
                let until = format!("spec.rollout.window opens at {opening}");
                return postponed(up_to_date::OUTSIDE_WINDOW, &until, start.or(Some(opening)));
            }
        }
        if observed.ready() > 0 && etcd_lacks_a_member(observed) {
            return postponed(up_to_date::NOT_ALL_REPLICAS_UP_TO_DATE, "all members of etcd are Ready", None);
        }
    }
    if let Some(wait) = wait.as_mut().filter(|_| observed.control_plane.is_none()) {
        wait.message.push_str(
            "; the control plane's StatefulSet is missing, so the API is down. To start it without the \
             upgrade, set spec.version back",
        );
    }
    let wait = wait?;
    let reason = wait.reason(up_to_date::TAKING_SNAPSHOT, up_to_date::SNAPSHOT_FAILED);
    Some(HeldUpgrade { sets, reason, wait })
}

/// Follows the version that has served while sqlite lacks its StatefulSet, because the Snapshot before the upgrade needs a pod.
pub fn start_without_upgrade(observed: &mut Observed) {
    let parse = |text: &str| text.parse::<k0s::Version>().ok().map(|it| (it.major(), it.minor()));
    let (from, to) =
        (observed.status.version.as_deref().and_then(parse), observed.spec.desired_version().and_then(parse));
    if observed.control_plane.is_none()
        && observed.storage().is_in_pod()
        && observed.data_phase() == DataPhase::Serving
        && from
            .zip(to)
            .is_some_and(|(from, to)| from < to && gate(observed).is_desired(Occasion::K0s(to.0, to.1)))
    {
        observed.spec.version.clone_from(&observed.status.version);
    }
}

/// No Ready pod restarts until that has changed.
fn etcd_lacks_a_member(observed: &Observed) -> bool {
    let ready = observed.etcd_pods.iter().filter(|pod| pod.fact.ready_since.is_some()).count();
    observed
        .etcd_record()
        .is_some_and(|it| it.joining.is_some() || ready < it.members.len().max(observed.etcd_pods.len()))
}

/// The upgrade that begins with this template.
fn raises(observed: &Observed, set: StatefulSetRole, template: &Template) -> Option<Occasion> {
    let to = minor(api::records::image_of(&template.body)?)?;
    let from = if let Some(live) = set.of(observed) {
        minor(&live.fact.image()?)?
    } else {
        let served = observed.status.version.as_ref().filter(|_| set == StatefulSetRole::ControlPlane)?;
        served.parse::<k0s::Version>().ok().map(|version| (version.major(), version.minor()))?
    };
    (from < to).then_some(if set == StatefulSetRole::Etcd {
        Occasion::Etcd(to.0, to.1)
    } else {
        Occasion::K0s(to.0, to.1)
    })
}

/// The annotation that has skipped a Snapshot, once its upgrade has begun.
pub fn used_skip(observed: &Observed) -> Option<String> {
    // Each reconcile asks, and the images are in JSON text.
    observed.metadata.annotations.get(SKIP_SNAPSHOT)?;
    let version = |set: StatefulSetRole| minor(&set.of(observed)?.fact.image()?);
    gate(observed)
        .used_skip(version(StatefulSetRole::ControlPlane), version(StatefulSetRole::Etcd))
        .map(str::to_owned)
}

/// After a hibernation and during a restore, a Snapshot has every write already.
fn deletes_unsaved_data(observed: &Observed) -> bool {
    let last =
        observed.data_record().and_then(|it| it.final_snapshot.as_ref()).filter(|_| observed.pods.is_empty());
    let mut stored = observed.restore.before.snapshots.iter().filter(|it| it.spec.stored.is_some());
    let is_saved = last.is_some_and(|name| stored.any(|it| it.metadata.name.as_ref() == Some(name)))
        || matches!(observed.data_phase(), DataPhase::Replacing | DataPhase::Starting);
    observed.has_finalizer && !observed.orphans() && !is_saved
}

/// The Snapshot that a deletion lacks.
pub fn lacking_at_deletion(observed: &Observed) -> Option<Wait> {
    gate(observed).lacking_at_deletion().filter(|_| deletes_unsaved_data(observed))
}

/// The Snapshot that a deletion lacks, if it can still be taken. In the foreground, an admission policy keeps the
/// StatefulSets and the CAs from garbage collection (H-161).
pub fn deletion(observed: &Observed) -> Option<Wait> {
    let (gate, is_etcd) = (gate(observed), observed.spec.backup_source() == Ok(Database::Etcd));
    let set = if is_etcd { StatefulSetRole::Etcd } else { StatefulSetRole::ControlPlane }
        .of(observed)
        .filter(|set| !set.deleting)?;
    // No pod starts again, and without one a Job can only read the sqlite of a hibernation.
    let is_served = set.fact.replicas > 0 || (!is_etcd && observed.data_phase() != DataPhase::Serving);
    // The Job for sqlite mounts the PVC, which Kubernetes refuses once that is deleted.
    let is_readable = is_served && (is_etcd || !claims::with_data(observed).any(|claim| claim.deleting));
    gate.deletion().filter(|_| deletes_unsaved_data(observed) && (is_readable || !gate.is_default()))
}
