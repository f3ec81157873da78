//! The size to which the volumes with the database grow by themselves (H-127 to H-129).
//!
//! It takes the place of the size in the spec, and [`super::growth`] does the rest. A measurement only starts a step. From then
//! on the PVCs' requests carry the size, and once all have got it, an annotation of the Cluster, which outlasts them.

use std::collections::BTreeMap;

use api::defaults::FIXED_VOLUME_SIZE;
use api::quantity::{bytes, canonical};
use jiff::Timestamp;

use super::volumes::{SIZE, Size, sizes};
use super::{claims, space};
use crate::desired::Desired;
use crate::observed::facts::{Object, PvcFact, StatefulSetFact};
use crate::observed::space::Usage;
use crate::observed::storage::ChosenClaim;
use crate::observed::{Observed, RefusedExpansion, go_template};
use crate::preflight::permits::StatefulSetRole;

pub use api::records::GROWN_SIZE;

const MEBIBYTE: u64 = 1 << 20;

/// The size of the volumes with the database, if it exceeds the one in the spec.
pub fn size(observed: &Observed) -> Option<String> {
    let mut size = recorded(observed).or_else(|| bytes(&initial(observed)?));
    if let Some(max) = maximum(observed).filter(|_| follows_claims(observed)) {
        // A request that the provider has not met can be taken back by a lower maximum.
        let requested = bound(observed).filter_map(|claim| bytes(&claim.fact.requested)).max();
        size = size.max(reached(observed)).max(requested.map(|it| it.min(max)));
        size = size.max(step(observed, size.max(given(observed))?));
    }
    size.filter(|_| size > given(observed)).map(text)
}

/// The size that the manager chooses, until it is recorded: that of the volumes which exist, or a larger one for new volumes that
/// could never grow. `kubectl replace` removes the record, and a cluster on kept PVCs has none.
pub fn initial(observed: &Observed) -> Option<String> {
    if !is_open(observed) {
        return None;
    }
    let of_template =
        |set: &Object<StatefulSetFact>| bytes(set.fact.claim_templates().first()?.pointer(SIZE)?.as_str()?);
    let existing = set(observed)
        .filter(|_| !is_blank(observed))
        .map_or_else(|| reached(observed), of_template)
        .filter(|size| Some(*size) > given(observed));
    existing.map(text).or_else(|| {
        (observed.choice.cannot_expand && lacks_size(observed)).then(|| FIXED_VOLUME_SIZE.to_owned())
    })
}

/// Whether neither the spec nor the record has a size.
fn is_open(observed: &Observed) -> bool {
    let is_unset = if observed.storage().runs_etcd() {
        observed.spec.own_etcd_volume_size().is_none()
    } else {
        matches!(observed.choice.claim, Some(ChosenClaim::Whole | ChosenClaim::Moved))
    };
    is_unset && recorded(observed).is_none()
}

/// Whether the volumes with the database are yet to be created, and their size is up to the manager.
pub fn lacks_size(observed: &Observed) -> bool {
    is_open(observed)
        && !observed.is_disposable
        && is_blank(observed)
        && set(observed).is_none()
        && maximum(observed) >= bytes(FIXED_VOLUME_SIZE)
}

/// Whether the database has never had a volume, so that its PVCs still follow the spec (H-176).
fn is_blank(observed: &Observed) -> bool {
    !observed.has_served() && claims::with_data(observed).all(claims::is_unused)
}

/// Whether larger PVCs count as a step that has begun. Without a `maxSize` they do only while the database needs more than the
/// size in the spec, because a user may have enlarged them, or taken a size back.
fn follows_claims(observed: &Observed) -> bool {
    let has_outgrown = |usage: Usage| Some(space::volume_for(observed, usage.size)) > given(observed);
    observed.spec.own_max_volume_size().is_some()
        || content(observed).is_some()
        || observed.space.usage.is_some_and(has_outgrown)
}

/// Whether nobody has asked for this growth, and the database can do without it for now. Then it is no reason for a restart, and
/// its refusal is no error.
pub fn can_wait(observed: &Observed, size: &Size<'_>) -> bool {
    size.is_self_grown
        && observed.spec.own_max_volume_size().is_none()
        && !observed.space.usage.is_some_and(Usage::is_tight)
}

/// The first refused expansion that is an error.
pub fn refusal<'a>(observed: &'a Observed, desired: &Desired<'_>) -> Option<&'a RefusedExpansion> {
    let waits = |field: &str| {
        sizes(observed, desired).iter().any(|size| size.field == field && can_wait(observed, size))
    };
    observed.refused_expansions.iter().find(|refused| !waits(&refused.field))
}

/// The value that the annotation must get, and the news for users.
pub fn to_record(observed: &Observed) -> Option<(String, String)> {
    let (field, _) = observed.spec.max_volume_size().filter(|_| follows_claims(observed))?;
    let reached = reached(observed).filter(|size| Some(*size) > recorded(observed).max(given(observed)))?;
    let outlook = match largest_step(observed)? {
        end if reached < end => format!(", and can grow to {}", text(end)),
        end if Some(end) == maximum(observed) => {
            format!(", and cannot grow further unless you raise {field}")
        }
        _ => ", and cannot grow further, because etcd's quota would not follow".to_owned(),
    };
    Some((text(reached), format!("the volumes with the database have grown to {}{outlook}", text(reached))))
}

/// Whether the volumes may get larger than they are.
pub fn can_go_on(observed: &Observed) -> bool {
    smallest(observed) < largest_step(observed)
}

/// Whether a database that gets its space without a user is running out of it.
pub fn is_pressing(observed: &Observed) -> bool {
    maximum(observed).is_some()
        && observed.space.usage.is_some_and(|it| it.is_near_its_limit() && !it.is_limited_by_quota)
}

/// Whether writes would stop before the window opens, although the space is there: a pod has to restart for it, or the
/// StatefulSet of etcd has to be replaced first. Two members would lose their quorum, which only a full etcd is worth.
pub fn cannot_wait(
    observed: &Observed,
    set: StatefulSetRole,
    remounts: &BTreeMap<String, Timestamp>,
    is_replaced: bool,
) -> bool {
    let is_due =
        |name: &str, created| remounts.get(name).is_some_and(|at| created < Some(*at) && *at <= observed.now);
    is_pressing(observed)
        && observed.storage().runs_etcd() == (set == StatefulSetRole::Etcd)
        && observed.etcd_record().is_none_or(|record| record.members.len() != 2)
        && (is_replaced || set.pods(observed).iter().any(|pod| is_due(&pod.name, pod.created)))
}

/// The next size, if the database takes more than half of the space that this one gives it. It follows from the size and not
/// from the measured limit, which lags until pods have restarted.
fn step(observed: &Observed, size: u64) -> Option<u64> {
    let end = largest_step(observed)?;
    let needed = space::volume_for(observed, content(observed)?).min(end);
    // A provider may have rounded up.
    let size = size.max(smallest(observed).unwrap_or_default()).max(1);
    (size < needed).then(|| size.saturating_mul(needed.div_ceil(size).next_power_of_two()).min(end))
}

/// The size of the data, if it may need larger volumes. Before there are any, that is the Snapshot to start from.
fn content(observed: &Observed) -> Option<u64> {
    if set(observed).is_none() {
        let begun = observed.data_record().and_then(|record| record.snapshot.as_deref());
        let named = begun.or(observed.saved_as()).or(observed.spec.snapshot_to_restore());
        let snapshot = named.filter(|_| smallest(observed).is_none())?;
        return u64::try_from(observed.stored(snapshot)?.size).ok();
    }
    let usage = observed.space.usage.filter(|it| !it.is_limited_by_quota)?;
    // A volume cannot shrink again, so it does not grow for space that a defragmentation gives back.
    let is_defragmented = observed.storage().runs_etcd() && space::is_fitted(observed);
    let content = usage.size.saturating_sub(if is_defragmented { usage.free } else { 0 });
    // Many provisioners ignore the requested size, and then there is more space than that suggests.
    (content > usage.limit / 2).then_some(content)
}

fn maximum(observed: &Observed) -> Option<u64> {
    // Pods of the Go implementation restart for larger volumes, which the default is worth only near the limit.
    let waits =
        set(observed).is_some_and(go_template::is_in) && !observed.space.usage.is_some_and(Usage::is_tight);
    bytes(if waits { observed.spec.own_max_volume_size() } else { observed.spec.max_volume_size() }?.1)
}

fn largest_step(observed: &Observed) -> Option<u64> {
    Some(maximum(observed)?.min(space::largest_useful_volume(observed)))
}

/// The size in the spec.
fn given(observed: &Observed) -> Option<u64> {
    if observed.storage().runs_etcd() {
        return bytes(&observed.spec.etcd_volume().0.0);
    }
    bytes(&observed.spec.data_claim().resources?.requests?.get("storage")?.0)
}

fn recorded(observed: &Observed) -> Option<u64> {
    bytes(observed.metadata.annotations.get(GROWN_SIZE)?)
}

/// The size that all PVCs have asked for and got, even if a file system has yet to follow.
fn reached(observed: &Observed) -> Option<u64> {
    let reached = |claim: &Object<PvcFact>| {
        let requested = bytes(&claim.fact.requested);
        if claim.fact.file_system_pending.is_some() {
            requested
        } else {
            requested.min(bytes(&claim.fact.capacity))
        }
    };
    bound(observed).filter_map(reached).min()
}

fn smallest(observed: &Observed) -> Option<u64> {
    bound(observed).filter_map(|claim| bytes(&claim.fact.capacity)).min()
}

fn bound(observed: &Observed) -> impl Iterator<Item = &Object<PvcFact>> {
    let is_own = move |claim| set(observed).is_none_or(|set| !claims::is_stranger(observed, set, claim));
    claims::with_data(observed)
        .filter(move |claim| claim.fact.phase == "Bound" && !claim.deleting && is_own(*claim))
}

/// The StatefulSet with the database.
fn set(observed: &Observed) -> Option<&Object<StatefulSetFact>> {
    if observed.storage().runs_etcd() { observed.etcd.as_ref() } else { observed.control_plane.as_ref() }
}

fn text(size: u64) -> String {
    canonical(&if size.is_multiple_of(MEBIBYTE) {
        format!("{}Mi", size / MEBIBYTE)
    } else {
        size.to_string()
    })
}
