//! Kept data keeps its CAs (H-9).
//!
//! Like the encryption keys, they stay in a Secret that the cluster does not own. It is a copy, which the PVCs with the
//! database own. The CAs' own Secrets cannot do that: any namesake would adopt them, and `clusterctl move` leaves behind
//! what a PVC owns. The copy is made while the cluster runs, because a deletion in the foreground waits for no manager.

use api::hosted::CertificateType;
use api::reasons::cluster::control_plane_up_to_date as up_to_date;
use cluster_api::conditions;
use cluster_api::names::{SECRET_KEY_CERTIFICATE, SECRET_KEY_PRIVATE_KEY};
use hosted_storage::Location;

use super::digest_of_cas;
use crate::observed::data_record::{CREATED_FOR, DataPhase};
use crate::observed::facts::{Object, PvcFact, SecretFact};
use crate::observed::labels::CLUSTER_UID;
use crate::observed::{Observed, count};
use crate::resources::secrets::{KEEP_WITH_DATA, kept_entries};
use crate::resources::template::TRUSTED_CAS;
use crate::storage::{claims, retention};

const PAIR: [&str; 2] = [SECRET_KEY_CERTIFICATE, SECRET_KEY_PRIVATE_KEY];

/// The name of the copy. It follows from the PVCs, so a namesake with another storage leaves it alone.
pub fn name(observed: &Observed) -> Option<String> {
    claims::with_data(observed).next().map(|claim| format!("{}-cas", claim.stem()))
}

/// The copy, if it was made for the data in the present PVCs. One of deleted PVCs may not be collected yet.
pub fn copy(observed: &Observed) -> Option<&Object<SecretFact>> {
    let copy = observed.secret(&name(observed)?).filter(|it| !it.deleting)?;
    claims::with_data(observed).any(|claim| fits(claim, copy)).then_some(copy)
}

fn fits(claim: &Object<PvcFact>, copy: &Object<SecretFact>) -> bool {
    let Some(made_by) = copy.labels.get(CLUSTER_UID) else { return false };
    // A restore from a backup keeps only the labels.
    let belongs = owns(claim, copy) || claim.labels.get(CLUSTER_UID) == Some(made_by);
    belongs && !claim.deleting && claim.fact.phase != "Lost"
}

fn owns(claim: &Object<PvcFact>, copy: &Object<SecretFact>) -> bool {
    copy.owners.iter().any(|owner| owner.uid == claim.uid)
}

fn has(copy: &Object<SecretFact>, ca: CertificateType) -> bool {
    kept_entries(ca).iter().all(|entry| copy.fact.digests.contains_key(entry))
}

/// The PVCs that must own the copy.
pub fn owners(observed: &Observed) -> impl Iterator<Item = &Object<PvcFact>> {
    claims::with_data(observed).filter(|claim| {
        (observed.metadata.has_labelled(claim) || is_left_by_restore(observed, claim)) && !claim.deleting
    })
}

/// A restore labels its PVC only at its end. If a deletion comes first, the PVC stays, and may have all the data.
fn is_left_by_restore(observed: &Observed, claim: &Object<PvcFact>) -> bool {
    observed.deleting
        && observed.data_phase() == DataPhase::Replacing
        && claim.annotation(CREATED_FOR).is_some()
        && !claim.labels.contains_key(CLUSTER_UID)
}

/// Whether any PVC that must own the copy stays when the cluster is deleted.
pub fn data_stays(observed: &Observed) -> bool {
    owners(observed).any(|claim| {
        is_left_by_restore(observed, claim) || retention::kept(observed).any(|kept| kept.uid == claim.uid)
    })
}

/// The CAs that the copy must have, if it must change. CAs that users provide outlive the cluster without a copy.
pub fn due(observed: &Observed) -> Option<Vec<CertificateType>> {
    owners(observed).next()?;
    let secret = |ca| observed.secret(&observed.spec.certificate_secret(&observed.metadata.name, ca));
    let all = observed.storage().cas();
    let mut generated: Vec<_> = all.iter().filter_map(|ca| Some((*ca, secret(*ca)?))).collect();
    generated.retain(|(_, it)| {
        observed.metadata.controls(it) && PAIR.iter().all(|key| it.fact.digests.contains_key(key))
    });
    let is_due = if let Some(copy) = copy(observed) {
        let is_copied = |(ca, found): &(CertificateType, &Object<SecretFact>)| {
            let mut entries = kept_entries(*ca).into_iter().zip(PAIR);
            entries.all(|(entry, key)| copy.fact.digests.get(&entry) == found.fact.digests.get(key))
        };
        let copied = || all.iter().filter(|ca| has(copy, **ca));
        let is_current = generated.iter().all(is_copied)
            && copied().count() == generated.len()
            && observed.metadata.has_labelled(copy)
            && owners(observed).all(|claim| owns(claim, copy));
        // Writing the copy replaces its content, so it is left alone while it has a CA whose own Secret is gone: the
        // copy may be all that is left of that CA. A deletion has no later chance to correct the copy, so it writes
        // only CAs that the pods trust.
        !is_current
            && copied().all(|ca| secret(*ca).is_some())
            && (!observed.deleting || are_trusted(observed))
    } else {
        // The first copy is needed only if PVCs with the database outlive the cluster: a successor would otherwise
        // start on that data with new CAs, which the existing nodes and clients do not trust.
        let is_marked = generated.iter().any(|(_, it)| it.annotation(KEEP_WITH_DATA) == Some("true"));
        (is_marked || ((observed.deleting || replaces_pods(observed)) && !generated.is_empty()))
            && observed.storage().location() == Location::Claims
            && !retention::has_lasting_data(observed)
            && data_stays(observed)
    };
    is_due.then(|| generated.into_iter().map(|(ca, _)| ca).collect())
}

/// The copy, if a PVC does not own it yet. While a lost CA keeps it from being written, it would go with the older PVCs.
pub fn lacking_an_owner(observed: &Observed) -> Option<&Object<SecretFact>> {
    copy(observed).filter(|copy| !observed.deleting && owners(observed).any(|claim| !owns(claim, copy)))
}

/// Whether pods are being replaced. Stored CAs without a copy get one then, so that a manager upgrade writes nothing.
pub(crate) fn replaces_pods(observed: &Observed) -> bool {
    let last = conditions::find(&observed.status.conditions, up_to_date::TYPE);
    observed.metadata.served().is_some()
        && last.is_some_and(|it| it.reason == up_to_date::NOT_ALL_REPLICAS_UP_TO_DATE.name)
}

/// Whether the StatefulSet shows that its pods trust the CAs in the Secrets. Without a StatefulSet they count as untrusted.
fn are_trusted(observed: &Observed) -> bool {
    let certificate = |ca| {
        observed
            .secret(&observed.spec.certificate_secret(&observed.metadata.name, ca))?
            .fact
            .certificate
            .clone()
    };
    let trusted = observed.control_plane.as_ref().and_then(|set| set.annotation(TRUSTED_CAS));
    trusted.is_some() && trusted == digest_of_cas(observed.storage().cas(), certificate).as_deref()
}

/// Whether a new cluster takes this CA from the copy instead of generating it.
pub fn is_reused(observed: &Observed, ca: CertificateType) -> bool {
    observed.storage().location() == Location::Claims
        && claims::bring_a_database(observed)
        && copy(observed).is_some_and(|copy| has(copy, ca) && starts_from(observed, copy))
}

/// Whether a new cluster starts from the data that the copy was made for. Otherwise old credentials would open it.
fn starts_from(observed: &Observed, copy: &Object<SecretFact>) -> bool {
    let mut with_data = claims::with_data(observed).filter(|it| fits(it, copy) && !claims::is_unused(it));
    if observed.storage().runs_etcd() {
        // Whatever the spec says, each PVC gets a pod, and one without data waits for the others to add it (H-30).
        return with_data.next().is_some();
    }
    // An empty majority of NATS would delete the streams that it does not know.
    let replicas = if observed.storage().runs_nats() { observed.spec.effective_replicas().max(1) } else { 1 };
    count(with_data.filter(|it| it.ordinal() < Some(replicas)).count()) > replicas / 2
}
