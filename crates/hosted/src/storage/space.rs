//! How large the database may get, and what follows when it nears that (H-100).

use api::defaults::{Backend, MAX_VOLUME_SIZE};
use api::quantity;
use api::reasons::cluster::storage_available::{self, ALMOST_FULL, FULL};
use cluster_api::{Reason, conditions};
use jiff::{SignedDuration, Timestamp};

use super::{database_in_pod, self_growth};
use crate::hosting_cluster::facts::Hosting;
use crate::observed::Observed;
use crate::observed::data_record::DataPhase;
use crate::observed::space::{Database, Usage};
use crate::resources::etcd::minor;
use crate::resources::etcd_quota;

/// Room for the write-ahead log of an etcd with its own defaults. It keeps six files of 64 MB.
const LOG: u64 = 448 << 20;
/// The quota of such an etcd.
const DEFAULT_QUOTA: u64 = 2 << 30;
/// Room beside sqlite, for its journal and for the binaries that k0s unpacks.
const BESIDE_SQLITE: u64 = 576 << 20;
/// Room for the log of an etcd that derives its quota, as in `resources/etcd_quota.rs`.
const FITTED_LOG: u64 = 256 << 20;
/// The bytes per second with which a database that grows by itself cannot fill up between two measurements.
const FASTEST_GROWTH: u64 = 4 << 20;

/// Whether etcd derives its quota from its volume. Only a cluster that starts nearly empty does, because existing data may
/// exceed that quota. Before 3.6, etcd would not tell its quota.
pub fn fits_quota(observed: &Observed) -> bool {
    let is_old = observed.spec.own_etcd_image().and_then(minor).is_some_and(|version| version < (3, 6));
    match &observed.etcd {
        Some(set) => etcd_quota::is_fitted(set),
        None => {
            !is_old
                && ((observed.is_new() && observed.spec.restore.is_none())
                    || starts_from_little(observed) == Some(true))
        }
    }
}

/// Whether etcd starts from a Snapshot, or from measured data, that takes about half of that quota at most.
fn starts_from_little(observed: &Observed) -> Option<bool> {
    let size = match observed.data_record().filter(|it| it.phase == DataPhase::Starting) {
        Some(record) => u64::try_from(observed.stored(record.snapshot.as_ref()?)?.size).ok()?,
        None => observed.space.usage?.size,
    };
    let volume =
        quantity::bytes(&self_growth::size(observed).unwrap_or_else(|| observed.spec.etcd_volume().0.0))?;
    Some(
        size <= volume / 8
            || (observed.spec.max_volume_size().is_some() && volume_for(observed, size) <= volume),
    )
}

/// The smallest volume on which a database of this size has used half of its space.
pub fn volume_for(observed: &Observed, size: u64) -> u64 {
    let limit = size.saturating_mul(2);
    if observed.storage().runs_etcd() {
        limit.saturating_mul(3).saturating_add(FITTED_LOG)
    } else {
        limit.saturating_add(BESIDE_SQLITE).min(limit.saturating_mul(4))
    }
}

/// The volume beyond which etcd's quota does not rise. It leaves a gibibyte for the log and the file system.
pub fn largest_useful_volume(observed: &Observed) -> u64 {
    let quota = own_quota(observed).and_then(|text| text.parse::<u64>().ok()).filter(|quota| *quota > 0);
    let of_etcd = quota.unwrap_or(DEFAULT_QUOTA).saturating_mul(3).saturating_add(1 << 30);
    if observed.storage().runs_etcd() { of_etcd } else { u64::MAX }
}

/// The value of `--quota-backend-bytes` in the spec.
pub fn own_quota(observed: &Observed) -> Option<&str> {
    let flags = k0s::flags(observed.spec.etcd().map_or(&[][..], |etcd| &etcd.args));
    flags.into_iter().rfind(|flag| flag.name == "--quota-backend-bytes")?.value
}

/// Whether the quota of a running etcd follows its volume.
pub fn is_fitted(observed: &Observed) -> bool {
    fits_quota(observed) && own_quota(observed).is_none()
}

/// The size at which a member refuses writes.
pub fn quota(observed: &Observed, member: &Database) -> u64 {
    let known = [Some(member.size.quota), own_quota(observed).and_then(|text| text.parse().ok())];
    known.into_iter().flatten().find(|quota| *quota > 0).unwrap_or(DEFAULT_QUOTA)
}

/// The room for a member's database and its copy, unless the quota ensures that there is enough.
pub fn room(observed: &Observed, member: &Database) -> Option<u64> {
    let capacity =
        capacity(observed, &member.pod).filter(|_| !is_fitted(observed) || member.size.quota == 0)?;
    Some(capacity.saturating_sub(LOG).max(capacity / 4))
}

fn capacity(observed: &Observed, pod: &str) -> Option<u64> {
    let suffix = format!("-{pod}");
    quantity::bytes(&observed.claims.iter().find(|claim| claim.name.ends_with(&suffix))?.fact.capacity)
}

/// The usage of the member with the least space left.
pub fn of_etcd(observed: &Observed, members: &[Database]) -> Option<Usage> {
    let all = members.iter().map(|member| {
        let quota = quota(observed, member);
        let limit = room(observed, member).map_or(quota, |room| quota.min(room / 2));
        Usage {
            size: member.size.total,
            free: member.size.total.saturating_sub(member.size.in_use),
            limit,
            is_limited_by_quota: limit == quota && (quota >= DEFAULT_QUOTA || !is_fitted(observed)),
            is_full: member.full,
        }
    });
    all.min_by_key(|usage| usage.limit.saturating_sub(usage.size))
}

/// How large sqlite may get, if it is on a PVC. Other volumes have no size of their own.
pub fn sqlite_limit(observed: &Observed) -> Option<u64> {
    let is_on_data_volume =
        observed.spec.backend() == Backend::Sqlite && !database_in_pod::is_on_another_volume(observed);
    let capacity = capacity(observed, &observed.pods.first().filter(|_| is_on_data_volume)?.name)?;
    Some(capacity.saturating_sub(BESIDE_SQLITE).max(capacity / 4))
}

/// When a new pod can be asked. Its Service may not know it yet, and a failure would make all users of the client pause.
pub fn sqlite_settles(observed: &Observed) -> Option<Timestamp> {
    let newest = observed.pods.iter().filter_map(|pod| pod.fact.ready_since).max()?;
    newest.checked_add(SignedDuration::from_secs(30)).ok().filter(|at| *at > observed.now)
}

/// Whether etcd is measured now. A member that has restarted may have another quota. Pods have their times in seconds.
pub fn is_outdated(observed: &Observed) -> bool {
    let newest = observed.etcd_pods.iter().filter_map(|pod| pod.fact.ready_since).max();
    observed.space.again.is_none()
        || newest.map(Timestamp::as_second) >= observed.space.asked.map(Timestamp::as_second)
}

/// When to measure again after this measurement. Asking an API server, or through one, costs far more than asking etcd.
pub fn next_measurement(observed: &Observed, usage: Option<Usage>) -> Option<Timestamp> {
    let before = observed.space.usage.map_or(0, |it| it.size);
    let is_urgent = usage.is_some_and(|it| it.is_tight() || it.size.saturating_sub(before) > it.limit / 50);
    let is_cheap = observed.hosting == Hosting::Here && observed.storage().runs_etcd();
    let (fast, slow) = if is_cheap { (6, 60) } else { (30, 300) };
    let left = usage.filter(|_| self_growth::can_go_on(observed)).map(|it| it.limit.saturating_sub(it.size));
    let usual = left.map_or(slow, |left| (left / FASTEST_GROWTH).clamp(fast, slow));
    observed.now.checked_add(std::time::Duration::from_secs(if is_urgent { fast } else { usual })).ok()
}

/// Whether etcd is defragmented now, whatever `defragJob` says.
pub fn needs_relief(observed: &Observed) -> bool {
    observed
        .space
        .usage
        .is_some_and(|it| it.is_full || (is_fitted(observed) && it.is_tight() && it.free > it.limit / 5))
}

/// etcd reads its quota at its start. A StatefulSet is replaced when its volumes have grown, so pods that are older than
/// it restart, once they need the space. A user who has set `maxSize` wants it as soon as the volumes have grown.
pub fn restarts(observed: &Observed) -> impl Iterator<Item = (String, Timestamp)> {
    let is_short = |it: Usage| {
        it.is_near_its_limit() || (observed.spec.own_max_volume_size().is_some() && it.size > it.limit / 2)
    };
    let helps =
        observed.space.usage.is_some_and(|it| is_short(it) && !it.is_limited_by_quota) && is_fitted(observed);
    let grown = observed.etcd.as_ref().filter(|_| helps).and_then(|set| set.created);
    // One that is not Ready would restart at once, as a repair, although its probe may only be slow while another one starts.
    let is_full = observed.space.usage.is_some_and(|it| it.is_full);
    let pods = observed.etcd_pods.iter().filter(move |pod| is_full || pod.fact.ready_since.is_some());
    pods.filter_map(move |pod| Some((pod.name.clone(), grown.filter(|at| pod.created < Some(*at))?)))
}

/// The warning. It stays while the database cannot be measured, because a full volume may be why.
pub fn problem(observed: &Observed) -> Option<(Reason, String)> {
    let Some(usage) = observed.space.usage else {
        let last = conditions::find(&observed.status.conditions, storage_available::TYPE)?;
        return Some((if last.reason == FULL { FULL } else { ALMOST_FULL }, last.message.clone()));
    };
    if usage.is_full && !usage.is_near_its_limit() {
        return Some((
            FULL,
            "etcd has free space again, but refuses writes until the manager has cleared its NOSPACE alarm"
                .into(),
        ));
    }
    let also = if !observed.storage().runs_etcd() {
        ". Deleting objects does not help at once, because in sqlite a deletion takes more space at first"
    } else if !is_fitted(observed) && observed.spec.defragmentation().is_none() {
        ", or delete objects and enable spec.storage.etcd.defragJob"
    } else {
        ", or delete objects"
    };
    let (reason, state) = if usage.is_full {
        (FULL, "refuses writes, having used")
    } else {
        (ALMOST_FULL, "has used over 70% of")
    };
    let limit = usage.limit >> 20;
    usage
        .is_tight()
        .then(|| (reason, format!("the database {state} its {limit} MiB; {}{also}", remedy(observed, usage))))
}

fn remedy(observed: &Observed, usage: Usage) -> String {
    let awaits_restart = || restarts(observed).next().is_some();
    let field = match observed.spec.max_volume_size() {
        _ if usage.is_limited_by_quota => {
            "--quota-backend-bytes in spec.storage.etcd.args, up to a third of the volume"
        }
        Some(_) if !observed.refused_expansions.is_empty() => {
            return "its volumes cannot grow, so fix the error in the condition Reconciled".to_owned();
        }
        Some(_)
            if self_growth::can_go_on(observed)
                || observed.status.volume_resize.is_some()
                || awaits_restart() =>
        {
            return "it is getting more space, so wait (the condition ControlPlaneUpToDate shows the progress)"
                .to_owned();
        }
        Some((field, _)) if observed.spec.own_max_volume_size().is_none() => {
            return format!("set {field} above {MAX_VOLUME_SIZE}");
        }
        Some((field, _)) => field,
        None if observed.storage().runs_etcd() => "spec.storage.etcd.persistence.size",
        None => "the request in spec.persistence.persistentVolumeClaim",
    };
    format!("raise {field}")
}
