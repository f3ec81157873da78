//! Kept data keeps its CAs (H-9).
//!
//! Like the encryption keys, they stay in a Secret that the cluster does not own. It is a copy, which the PVCs with the
//! database own. The CAs' own Secrets cannot do that: any namesake would adopt them, and `clusterctl move` leaves behind
//! what a PVC owns. The copy is made while the cluster runs, because a deletion in the foreground waits for no manager.

use api::hosted::CertificateType;
use api::reasons::cluster::control_plane_up_to_date as up_to_date;
use cluster_api::conditions;
use cluster_api::names::{SECRET_KEY_CERTIFICATE, SECRET_KEY_PRIVATE_KEY};

use super::{claims, retention};
use crate::cluster::model::facts::{ClaimFact, SecretFact, Seen};
use crate::cluster::model::labels::CLUSTER_UID;
use crate::cluster::model::observed::{Observed, count};
use crate::cluster::model::storage::Location;
use crate::cluster::objects::secrets::{KEEP_WITH_DATA, kept_entries};
use crate::cluster::objects::template::TRUSTED_CAS;
use crate::cluster::rules::certificates::digest_of_cas;
use crate::cluster::rules::rotation;

const PAIR: [&str; 2] = [SECRET_KEY_CERTIFICATE, SECRET_KEY_PRIVATE_KEY];

/// The name of the copy. It follows from the PVCs, so a namesake with another storage leaves it alone.
pub fn name(seen: &Observed) -> Option<String> {
    claims::with_data(seen).next().map(|claim| format!("{}-cas", claim.stem()))
}

/// The copy, if it was made for the data in the present PVCs. One of deleted PVCs may not be collected yet.
pub fn copy(seen: &Observed) -> Option<&Seen<SecretFact>> {
    let copy = seen.secret(&name(seen)?).filter(|it| !it.deleting)?;
    claims::with_data(seen).any(|claim| fits(claim, copy)).then_some(copy)
}

fn fits(claim: &Seen<ClaimFact>, copy: &Seen<SecretFact>) -> bool {
    let Some(made_by) = copy.labels.get(CLUSTER_UID) else { return false };
    // A restore from a backup keeps only the labels.
    let belongs = owns(claim, copy) || claim.labels.get(CLUSTER_UID) == Some(made_by);
    belongs && !claim.deleting && claim.fact.phase != "Lost"
}

fn owns(claim: &Seen<ClaimFact>, copy: &Seen<SecretFact>) -> bool {
    copy.owners.iter().any(|owner| owner.uid == claim.uid)
}

fn has(copy: &Seen<SecretFact>, ca: CertificateType) -> bool {
    kept_entries(ca).iter().all(|entry| copy.fact.digests.contains_key(entry))
}

/// The PVCs that must own the copy.
pub fn owners(seen: &Observed) -> impl Iterator<Item = &Seen<ClaimFact>> {
    claims::with_data(seen).filter(|claim| seen.origin.has_labelled(claim) && !claim.deleting)
}

/// Whether any of them stays when the cluster is deleted.
pub fn data_stays(seen: &Observed) -> bool {
    owners(seen).any(|claim| retention::kept(seen).any(|kept| kept.uid == claim.uid))
}

/// The CAs that the copy must have, if it must change. Those of users stay by themselves.
pub fn due(seen: &Observed) -> Option<Vec<CertificateType>> {
    owners(seen).next()?;
    let secret = |ca| seen.secret(&seen.spec.certificate_secret(&seen.origin.name, ca));
    let all = seen.storage().cas();
    let mut generated: Vec<_> = all.iter().filter_map(|ca| Some((*ca, secret(*ca)?))).collect();
    generated.retain(|(_, it)| {
        seen.origin.controls(it) && PAIR.iter().all(|key| it.fact.digests.contains_key(key))
    });
    let is_due = if let Some(copy) = copy(seen) {
        let is_copied = |(ca, found): &(CertificateType, &Seen<SecretFact>)| {
            let mut entries = kept_entries(*ca).into_iter().zip(PAIR);
            entries.all(|(entry, key)| copy.fact.digests.get(&entry) == found.fact.digests.get(key))
        };
        let copied = || all.iter().filter(|ca| has(copy, **ca));
        let is_current = generated.iter().all(is_copied)
            && copied().count() == generated.len()
            && seen.origin.has_labelled(copy)
            && owners(seen).all(|claim| owns(claim, copy));
        // It may be all that is left of a CA.
        !is_current && copied().all(|ca| secret(*ca).is_some()) && (!seen.deleting || are_trusted(seen))
    } else {
        let is_marked = generated.iter().any(|(_, it)| it.annotation(KEEP_WITH_DATA) == Some("true"));
        (is_marked || ((seen.deleting || replaces_pods(seen)) && !generated.is_empty()))
            && seen.storage().location() == Location::Claims
            && !rotation::has_lasting_data(seen)
            && data_stays(seen)
    };
    is_due.then(|| generated.into_iter().map(|(ca, _)| ca).collect())
}

/// The copy, if a PVC does not own it yet. While a lost CA keeps it from being written, it would go with the older PVCs.
pub fn lacking_an_owner(seen: &Observed) -> Option<&Seen<SecretFact>> {
    copy(seen).filter(|copy| !seen.deleting && owners(seen).any(|claim| !owns(claim, copy)))
}

/// Whether pods are being replaced. Stored CAs without a copy get one then, so that a manager upgrade writes nothing.
pub(in crate::cluster) fn replaces_pods(seen: &Observed) -> bool {
    let last = conditions::find(&seen.status.conditions, up_to_date::TYPE);
    seen.origin.served().is_some()
        && last.is_some_and(|it| it.reason == up_to_date::NOT_ALL_REPLICAS_UP_TO_DATE.name)
}

/// Whether the StatefulSet shows that its pods trust the CAs in the Secrets. A deletion must not assume that without it.
fn are_trusted(seen: &Observed) -> bool {
    let certificate =
        |ca| seen.secret(&seen.spec.certificate_secret(&seen.origin.name, ca))?.fact.certificate.clone();
    let trusted = seen.control_plane.as_ref().and_then(|set| set.annotation(TRUSTED_CAS));
    trusted.is_some() && trusted == digest_of_cas(seen.storage().cas(), certificate).as_deref()
}

/// Whether a new cluster takes this CA from the copy instead of generating it.
pub fn is_reused(seen: &Observed, ca: CertificateType) -> bool {
    seen.storage().location() == Location::Claims
        && claims::bring_a_database(seen)
        && copy(seen).is_some_and(|copy| has(copy, ca) && starts_from(seen, copy))
}

/// Whether a new cluster starts from the data that the copy was made for. Otherwise old credentials would open it.
fn starts_from(seen: &Observed, copy: &Seen<SecretFact>) -> bool {
    let mut with_data = claims::with_data(seen).filter(|it| fits(it, copy) && !claims::is_unused(it));
    if seen.storage().runs_etcd() {
        // Whatever the spec says, each PVC gets a pod, and one without data waits for the others to add it (H-30).
        return with_data.next().is_some();
    }
    // An empty majority of NATS would delete the streams that it does not know.
    let replicas = if seen.storage().runs_nats() { seen.spec.effective_replicas().max(1) } else { 1 };
    count(with_data.filter(|it| it.ordinal() < Some(replicas)).count()) > replicas / 2
}
