//! New CAs for a hibernated cluster (H-94).
//!
//! The confirmation depends on the CAs that the StatefulSet trusts, and each new Secret is marked with it. So the last
//! write, which changes that trust, also ends the replacement.

use api::backup::REPLACE_CAS;
use api::hosted::CertificateType;

use crate::certificates::{self, Certificates};
use crate::desired::Desired;
use crate::hibernation;
use crate::observed::Observed;
use crate::observed::data_record::{DataPhase, DataRecord};
use crate::resources::template::{EACH_CA, TRUSTED_CAS};
use crate::storage::copies;

/// The value of the annotation that replaces the present CAs.
pub fn confirmation(observed: &Observed) -> Option<String> {
    let trusted = observed.control_plane.as_ref()?.annotation(TRUSTED_CAS)?;
    Some(api::restore::confirmation(&observed.metadata.uid, trusted, 0))
}

/// Whether some CAs are new already. Then no pod may start before all are.
pub fn have_begun(observed: &Observed) -> bool {
    let mut marks = observed.secrets.iter().filter_map(|secret| secret.annotation(REPLACE_CAS));
    hibernation::is_stopped(observed) && marks.any(|mark| Some(mark) == confirmation(observed).as_deref())
}

/// The CAs that are still to be generated.
pub fn outdated(observed: &Observed, desired: &Desired<'_>) -> Vec<CertificateType> {
    let value = confirmation(observed);
    let mark = |ca| observed.secret(&desired.certificate_secret(ca))?.annotation(REPLACE_CAS);
    desired
        .storage
        .cas()
        .into_iter()
        .filter(|ca| !is_of_user(observed, desired, *ca) && mark(*ca) != value.as_deref())
        .collect()
}

fn is_of_user(observed: &Observed, desired: &Desired<'_>, ca: CertificateType) -> bool {
    certificates::is_named(desired, ca)
        || observed.secret(&desired.certificate_secret(ca)).is_some_and(|it| !observed.metadata.controls(it))
}

fn secrets_of_user(observed: &Observed, desired: &Desired<'_>) -> Vec<String> {
    let of_user = desired.storage.cas().into_iter().filter(|ca| is_of_user(observed, desired, *ca));
    of_user.map(|ca| desired.certificate_secret(ca)).collect()
}

/// The digests of a CA's certificate and public key. With the old key, forged certificates would stay valid.
fn digests_of<'a>(observed: &'a Observed, secret: &str) -> impl Iterator<Item = &'a str> + use<'a> {
    let found = observed.secret(secret).into_iter();
    found.flat_map(|it| [it.fact.certificate.as_deref(), it.fact.public_key.as_deref()]).flatten()
}

/// The digests of the trusted CAs, if they are recorded.
fn recorded(observed: &Observed) -> Option<&str> {
    let set = observed.control_plane.as_ref()?;
    set.annotation(EACH_CA)?.strip_prefix(set.annotation(TRUSTED_CAS)?)
}

/// The digest of all CAs does not tell which of the user's have new keys.
fn lacks_digests(observed: &Observed, desired: &Desired<'_>) -> bool {
    recorded(observed).is_none() && !secrets_of_user(observed, desired).is_empty()
}

/// The value of [`EACH_CA`], if it must be written.
pub fn digests_due(
    observed: &Observed,
    desired: &Desired<'_>,
    certificates: &Certificates,
) -> Option<String> {
    let trusted = observed.control_plane.as_ref()?.annotation(TRUSTED_CAS)?;
    let is_due = hibernation::is_desired(observed)
        && !observed.restore.is_paused
        && certificates.digest.as_deref() == Some(trusted)
        && !secrets_of_user(observed, desired).is_empty();
    let cas = is_due.then(|| desired.storage.cas())?.into_iter();
    let each: Vec<_> = cas.flat_map(|ca| digests_of(observed, &desired.certificate_secret(ca))).collect();
    let each = format!(",{}", each.join(","));
    (recorded(observed) != Some(&each)).then(|| format!("{trusted}{each}"))
}

/// Why the CAs cannot be replaced now.
fn blocker(observed: &Observed, desired: &Desired<'_>, certificates: &Certificates) -> Option<String> {
    let is_down =
        hibernation::is_stopped(observed) && observed.pods.is_empty() && observed.etcd_pods.is_empty();
    if copies::are_in_bucket(observed) || observed.control_plane.is_none() {
        return Some("wake the cluster and hibernate it again".to_owned());
    }
    if !is_down || observed.data_phase() == DataPhase::Stopping {
        return Some("wait until all pods have ended".to_owned());
    }
    let former = recorded(observed).unwrap_or_default();
    let mut unchanged = secrets_of_user(observed, desired);
    if certificates.distrusted {
        unchanged
            .retain(|name| digests_of(observed, name).any(|digest| former.split(',').any(|it| it == digest)));
    }
    (!unchanged.is_empty()).then(|| format!("put new keys into your own Secrets {}", unchanged.join(", ")))
}

/// What the replacement does next.
#[derive(Debug)]
pub enum CaStep {
    /// Write this record of the data, which has no final Snapshot.
    Record(Box<DataRecord>),
    GenerateCas,
    /// Record that pods trust the CAs with this digest.
    TrustCas(String),
    /// Wait until the cache shows the new CAs.
    Wait,
}

/// The next step, if the CAs are being replaced.
pub fn next(observed: &Observed, desired: &Desired<'_>, certificates: &Certificates) -> Option<CaStep> {
    let is_asked = hibernation::is_desired(observed)
        && observed
            .metadata
            .annotations
            .get(REPLACE_CAS)
            .is_some_and(|it| Some(it) == confirmation(observed).as_ref());
    if !(have_begun(observed) || (is_asked && blocker(observed, desired, certificates).is_none())) {
        return None;
    }
    // The final Snapshot has the old CAs. Another one is taken afterwards.
    if let Some(record) =
        observed.data_record().filter(|it| it.phase == DataPhase::Stopped && copies::are_here(observed))
    {
        return Some(CaStep::Record(Box::new(record.serving())));
    }
    if !outdated(observed, desired).is_empty() {
        return Some(CaStep::GenerateCas);
    }
    Some(certificates.digest.clone().map_or(CaStep::Wait, CaStep::TrustCas))
}

/// How to replace the CAs. A cluster without backups says so on request, so that a manager upgrade changes no status.
pub fn offer(observed: &Observed, desired: &Desired<'_>, certificates: &Certificates) -> Option<String> {
    let is_of_interest =
        observed.metadata.annotations.contains_key(REPLACE_CAS) || observed.data_record().is_some();
    (is_of_interest && hibernation::is_desired(observed)).then(|| match blocker(observed, desired, certificates) {
        Some(first) => format!("to replace the CAs, first {first}"),
        None if lacks_digests(observed, desired) => format!(
            "the manager cannot tell whether all of the Secrets {} have new keys; to replace the CAs, which locks out all workers, check that and set the annotation {REPLACE_CAS}={}",
            secrets_of_user(observed, desired).join(", "),
            confirmation(observed).unwrap_or_default()
        ),
        None => format!(
            "to replace the CAs, which locks out all workers, set the annotation {REPLACE_CAS}={}",
            confirmation(observed).unwrap_or_default()
        ),
    })
}
