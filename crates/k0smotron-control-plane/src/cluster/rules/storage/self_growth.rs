//! The size to which the volumes with the database grow by themselves (H-127 to H-129).
//!
//! It takes the place of the size in the spec, and [`super::growth`] does the rest. A measurement only starts a step. From then
//! on the PVCs' requests carry the size, and once all have got it, an annotation of the Cluster, which outlasts them.

use std::collections::BTreeMap;

use api::defaults::FIXED_VOLUME_SIZE;
use jiff::Timestamp;

use super::volumes::{SIZE, Size, sizes};
use super::{claims, space};
use crate::cluster::model::facts::{ClaimFact, Seen, SetFact};
use crate::cluster::model::observed::{Observed, RefusedExpansion};
use crate::cluster::model::quantity::{bytes, canonical};
use crate::cluster::model::space::Usage;
use crate::cluster::model::storage::ChosenClaim;
use crate::cluster::model::wanted::Wanted;
use crate::cluster::rules::from_go::go_template;
use crate::cluster::rules::permits::Set;

/// Annotation of a Cluster: the size to which its volumes have grown.
pub const GROWN_SIZE: &str = "k0smotron.io/grown-size";

const MEBIBYTE: u64 = 1 << 20;

/// The size of the volumes with the database, if it exceeds the one in the spec.
pub fn size(seen: &Observed) -> Option<String> {
    let mut size = recorded(seen).or_else(|| bytes(&initial(seen)?));
    if let Some(max) = maximum(seen).filter(|_| follows_claims(seen)) {
        // A request that the provider has not met can be taken back by a lower maximum.
        let requested = bound(seen).filter_map(|claim| bytes(&claim.fact.requested)).max();
        size = size.max(reached(seen)).max(requested.map(|it| it.min(max)));
        size = size.max(step(seen, size.max(given(seen))?));
    }
    size.filter(|_| size > given(seen)).map(text)
}

/// The size that the manager chooses, until it is recorded: that of the volumes which exist, or a larger one for new volumes that
/// could never grow. `kubectl replace` removes the record, and a cluster on kept PVCs has none.
pub fn initial(seen: &Observed) -> Option<String> {
    if !is_open(seen) {
        return None;
    }
    let of_template =
        |set: &Seen<SetFact>| bytes(set.fact.claim_templates().first()?.pointer(SIZE)?.as_str()?);
    let existing = set(seen)
        .filter(|_| !is_blank(seen))
        .map_or_else(|| reached(seen), of_template)
        .filter(|size| Some(*size) > given(seen));
    existing
        .map(text)
        .or_else(|| (seen.choice.cannot_expand && lacks_size(seen)).then(|| FIXED_VOLUME_SIZE.to_owned()))
}

/// Whether neither the spec nor the record has a size.
fn is_open(seen: &Observed) -> bool {
    let is_unset = if seen.storage().runs_etcd() {
        seen.spec.own_etcd_volume_size().is_none()
    } else {
        matches!(seen.choice.claim, Some(ChosenClaim::Whole | ChosenClaim::Moved))
    };
    is_unset && recorded(seen).is_none()
}

/// Whether the volumes with the database are yet to be created, and their size is up to the manager.
pub fn lacks_size(seen: &Observed) -> bool {
    is_open(seen)
        && !seen.is_disposable
        && is_blank(seen)
        && set(seen).is_none()
        && maximum(seen) >= bytes(FIXED_VOLUME_SIZE)
}

/// Whether the database has never had a volume, so that its PVCs still follow the spec (H-176).
fn is_blank(seen: &Observed) -> bool {
    !seen.has_served() && claims::with_data(seen).all(claims::is_unused)
}

/// Whether larger PVCs count as a step that has begun. Without a `maxSize` they do only while the database needs more than the
/// size in the spec, because a user may have enlarged them, or taken a size back.
fn follows_claims(seen: &Observed) -> bool {
    let has_outgrown = |usage: Usage| Some(space::volume_for(seen, usage.size)) > given(seen);
    seen.spec.own_max_volume_size().is_some()
        || content(seen).is_some()
        || seen.space.usage.is_some_and(has_outgrown)
}

/// Whether nobody has asked for this growth, and the database can do without it for now. Then it is no reason for a restart, and
/// its refusal is no error.
pub fn can_wait(seen: &Observed, size: &Size<'_>) -> bool {
    size.is_self_grown
        && seen.spec.own_max_volume_size().is_none()
        && !seen.space.usage.is_some_and(Usage::is_tight)
}

/// The first refused expansion that is an error.
pub fn refusal<'a>(seen: &'a Observed, wanted: &Wanted<'_>) -> Option<&'a RefusedExpansion> {
    let waits =
        |field: &str| sizes(seen, wanted).iter().any(|size| size.field == field && can_wait(seen, size));
    seen.refused_expansions.iter().find(|refused| !waits(&refused.field))
}

/// The value that the annotation must get, and the news for users.
pub fn to_record(seen: &Observed) -> Option<(String, String)> {
    let (field, _) = seen.spec.max_volume_size().filter(|_| follows_claims(seen))?;
    let reached = reached(seen).filter(|size| Some(*size) > recorded(seen).max(given(seen)))?;
    let outlook = match largest_step(seen)? {
        end if reached < end => format!(", and can grow to {}", text(end)),
        end if Some(end) == maximum(seen) => format!(", and cannot grow further unless you raise {field}"),
        _ => ", and cannot grow further, because etcd's quota would not follow".to_owned(),
    };
    Some((text(reached), format!("the volumes with the database have grown to {}{outlook}", text(reached))))
}

/// Whether the volumes may get larger than they are.
pub fn can_go_on(seen: &Observed) -> bool {
    smallest(seen) < largest_step(seen)
}

/// Whether a database that gets its space without a user is running out of it.
pub fn is_pressing(seen: &Observed) -> bool {
    maximum(seen).is_some()
        && seen.space.usage.is_some_and(|it| it.is_near_its_limit() && !it.is_limited_by_quota)
}

/// Whether writes would stop before the window opens, although the space is there: a pod has to restart for it, or the
/// StatefulSet of etcd has to be replaced first. Two members would lose their quorum, which only a full etcd is worth.
pub fn cannot_wait(
    seen: &Observed,
    set: Set,
    remounts: &BTreeMap<String, Timestamp>,
    is_replaced: bool,
) -> bool {
    let is_due =
        |name: &str, created| remounts.get(name).is_some_and(|at| created < Some(*at) && *at <= seen.now);
    is_pressing(seen)
        && seen.storage().runs_etcd() == (set == Set::Etcd)
        && seen.etcd_record().is_none_or(|record| record.members.len() != 2)
        && (is_replaced || set.pods(seen).iter().any(|pod| is_due(&pod.name, pod.created)))
}

/// The next size, if the database takes more than half of the space that this one gives it. It follows from the size and not
/// from the measured limit, which lags until pods have restarted.
fn step(seen: &Observed, size: u64) -> Option<u64> {
    let end = largest_step(seen)?;
    let needed = space::volume_for(seen, content(seen)?).min(end);
    // A provider may have rounded up.
    let size = size.max(smallest(seen).unwrap_or_default()).max(1);
    (size < needed).then(|| size.saturating_mul(needed.div_ceil(size).next_power_of_two()).min(end))
}

/// The size of the data, if it may need larger volumes. Before there are any, that is the Snapshot to start from.
fn content(seen: &Observed) -> Option<u64> {
    if set(seen).is_none() {
        let begun = seen.data_record().and_then(|record| record.snapshot.as_deref());
        let named = begun.or(seen.saved_as()).or(seen.spec.snapshot_to_restore());
        let snapshot = named.filter(|_| smallest(seen).is_none())?;
        return u64::try_from(seen.stored(snapshot)?.size).ok();
    }
    let usage = seen.space.usage.filter(|it| !it.is_limited_by_quota)?;
    // A volume cannot shrink again, so it does not grow for space that a defragmentation gives back.
    let is_defragmented = seen.storage().runs_etcd() && space::is_fitted(seen);
    let content = usage.size.saturating_sub(if is_defragmented { usage.free } else { 0 });
    // Many provisioners ignore the requested size, and then there is more space than that suggests.
    (content > usage.limit / 2).then_some(content)
}

fn maximum(seen: &Observed) -> Option<u64> {
    // Pods of the Go implementation restart for larger volumes, which the default is worth only near the limit.
    let waits = set(seen).is_some_and(go_template::is_in) && !seen.space.usage.is_some_and(Usage::is_tight);
    bytes(if waits { seen.spec.own_max_volume_size() } else { seen.spec.max_volume_size() }?.1)
}

fn largest_step(seen: &Observed) -> Option<u64> {
    Some(maximum(seen)?.min(space::largest_useful_volume(seen)))
}

/// The size in the spec.
fn given(seen: &Observed) -> Option<u64> {
    if seen.storage().runs_etcd() {
        return bytes(&seen.spec.etcd_volume().0.0);
    }
    bytes(&seen.spec.data_claim().resources?.requests?.get("storage")?.0)
}

fn recorded(seen: &Observed) -> Option<u64> {
    bytes(seen.origin.annotations.get(GROWN_SIZE)?)
}

/// The size that all PVCs have asked for and got, even if a file system has yet to follow.
fn reached(seen: &Observed) -> Option<u64> {
    let reached = |claim: &Seen<ClaimFact>| {
        let requested = bytes(&claim.fact.requested);
        if claim.fact.file_system_pending.is_some() {
            requested
        } else {
            requested.min(bytes(&claim.fact.capacity))
        }
    };
    bound(seen).filter_map(reached).min()
}

fn smallest(seen: &Observed) -> Option<u64> {
    bound(seen).filter_map(|claim| bytes(&claim.fact.capacity)).min()
}

fn bound(seen: &Observed) -> impl Iterator<Item = &Seen<ClaimFact>> {
    let is_own = move |claim| set(seen).is_none_or(|set| !claims::is_stranger(seen, set, claim));
    claims::with_data(seen)
        .filter(move |claim| claim.fact.phase == "Bound" && !claim.deleting && is_own(*claim))
}

/// The StatefulSet with the database.
fn set(seen: &Observed) -> Option<&Seen<SetFact>> {
    if seen.storage().runs_etcd() { seen.etcd.as_ref() } else { seen.control_plane.as_ref() }
}

fn text(size: u64) -> String {
    canonical(&if size.is_multiple_of(MEBIBYTE) {
        format!("{}Mi", size / MEBIBYTE)
    } else {
        size.to_string()
    })
}
