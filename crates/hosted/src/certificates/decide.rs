//! CAs, certificates of etcd and the kubeconfig: which exist and are up to date, and which must be issued.

use api::hosted::CertificateType;
use api::reasons::cluster::certificates_available as reasons;
use cluster_api::Reason;
use jiff::Timestamp;
use k0s::digest;
use serde_json::json;
use workload::keys::{CaState, ISSUED_FOR, KubeconfigState, check_ca, check_expiry, issued};

use super::facts::{ETCD_CERTIFICATES, EtcdCertificate};
use super::of_go;
use crate::desired::Desired;
use crate::observed::facts::{Object, SecretFact};
use crate::observed::labels::{CLUSTER_UID, ClusterMetadata, Component};
use crate::observed::{Observed, go_template};
use crate::resources::{nats, worker_proxy};

/// The CAs of a cluster, and the key pair for service accounts.
pub fn cas(desired: &Desired<'_>) -> Vec<CertificateType> {
    desired.storage.cas()
}

/// Reason and message of condition `CertificatesAvailable` if something is wrong.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Problem {
    pub reason: Reason,
    pub message: String,
}

/// The state of keys and certificates.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Certificates {
    /// CAs to generate.
    pub missing: Vec<CertificateType>,
    /// The running pods trust other CAs than those in the Secrets.
    pub distrusted: bool,
    /// Certificates to issue.
    pub due: Vec<EtcdCertificate>,
    /// The Secret for the proxy on workers must be written.
    pub proxy_due: bool,
    /// So must the one for the sidecars for metrics.
    pub metrics_due: bool,
    /// The Secret for the replicas of NATS, if it must be generated.
    pub nats_due: Option<String>,
    /// The first problem. Pods get no new template until it is solved.
    pub problem: Option<Problem>,
    /// A problem concerns something that pods mount, so a new pod would not work.
    pub unusable: bool,
    /// Digest of the certificates of all CAs, once they exist.
    pub digest: Option<String>,
    /// A message about CAs that expire within months. It changes once a week, and so is reported again (H-13).
    pub expiring: Option<String>,
    /// When the next certificate must be renewed, or the next message is due.
    pub timer: Option<Timestamp>,
}

/// Checks the Secrets. `has_run`: pods have run with the CAs, so none may be generated any more (H-9). `trusted` is the
/// digest of the CAs that the running pods were created with.
pub(crate) fn check(
    desired: &Desired<'_>,
    secret: &dyn Fn(&str) -> Option<Object<SecretFact>>,
    has_run: bool,
    trusted: Option<&str>,
    now: Timestamp,
) -> Certificates {
    let mut all = Certificates::default();
    let (mut etcd, mut signer) = (None, None);
    for purpose in cas(desired) {
        let name = desired.certificate_secret(purpose);
        let own = is_named(desired, purpose);
        let found = secret(&name).map(|found| found.fact);
        let state = check_ca(&name, found.as_ref(), has_run);
        let has_key = state == CaState::Usable;
        match state {
            CaState::Usable => {}
            CaState::Missing | CaState::Lost(_) if own => all.report(
                reasons::INVALID_CERTIFICATE_REF,
                format!(
                    "Secret {name}, named in spec.certificateRefs for {}, does not exist; create it with the keys tls.crt and tls.key",
                    purpose.as_str()
                ),
            ),
            CaState::Missing => all.missing.push(purpose),
            CaState::Lost(message) => all.report(reasons::CA_LOST, message),
            CaState::NoCertificate(message) => all.report(reasons::INVALID_CERTIFICATE_REF, message),
            CaState::NoKey(message) => {
                all.problem.get_or_insert(Problem { reason: reasons::SIGNING_KEY_MISSING, message });
                // No pod mounts the key of the etcd CA (H-10).
                all.unusable |= purpose != CertificateType::Etcd;
            }
        }
        let certificate = found.as_ref().and_then(|found| found.certificate.as_ref());
        let (Some(found), Some(certificate)) = (&found, certificate) else { continue };
        let next = check_expiry(&name, found, now, &mut all.expiring);
        all.sooner(next);
        if purpose == CertificateType::Etcd {
            etcd = Some((certificate.clone(), has_key));
        } else if purpose == CertificateType::Ca && has_key {
            signer = Some(certificate.clone());
        }
    }
    all.digest = digest_of_cas(cas(desired), |ca| secret(&desired.certificate_secret(ca))?.fact.certificate);
    if let (Some(digest), Some(trusted)) = (&all.digest, trusted)
        && digest != trusted
    {
        all.distrusted = true;
        all.report(
            reasons::INVALID_CERTIFICATE_REF,
            "a CA in the cluster's Secrets differs from the CA that the running pods trust; restore the \
             former one"
                .to_owned(),
        );
    }
    if desired.runs_etcd() {
        all.check_etcd_certificates(desired, secret, etcd.as_ref(), now);
    }
    if all.distrusted {
        // Running pods read new certificates, but not the new CAs.
        all.due.clear();
    } else if let Some(ca) = signer {
        if let Some(routing) = desired.spec.routing() {
            let (name, issued_for) =
                (desired.names.worker_proxy(), worker_proxy::issued_for(desired, &routing, &ca));
            all.proxy_due = all.is_due(desired, secret(&name), &issued_for, now);
        }
        if desired.spec.is_monitored() {
            all.metrics_due = all.is_due(desired, secret(&desired.names.metrics_client()), &ca, now);
        }
    }
    all
}

/// The digest of the certificates of these CAs, if each has one.
pub(crate) fn digest_of_cas(
    cas: Vec<CertificateType>,
    certificate: impl Fn(CertificateType) -> Option<String>,
) -> Option<String> {
    let lines = cas.into_iter().map(|ca| Some(format!("{}={}\n", ca.as_str(), certificate(ca)?)));
    lines.collect::<Option<String>>().map(|text| workload::digest(text.as_bytes()))
}

impl Certificates {
    fn sooner(&mut self, at: Option<Timestamp>) {
        self.timer = [self.timer, at].into_iter().flatten().min();
    }

    fn report(&mut self, reason: Reason, message: String) {
        self.unusable = true;
        self.problem.get_or_insert(Problem { reason, message });
    }

    /// Replicas of NATS that run would not trust a new certificate.
    pub(crate) fn check_nats(&mut self, observed: &Observed) {
        let Some(name) = nats::secret_name(&observed.spec, &observed.metadata.name) else { return };
        match observed.secret(&name) {
            None if observed.pods.is_empty() => self.nats_due = Some(name),
            None if go_template::has_go_pods(observed) => {}
            None => self.report(
                reasons::CA_LOST,
                format!(
                    "Secret {name} for NATS is missing; restore it, or hibernate and wake the cluster to \
                     generate a new one"
                ),
            ),
            Some(found) => _ = self.is_ours(&observed.metadata, found),
        }
    }

    fn is_ours(&mut self, metadata: &ClusterMetadata, found: &Object<SecretFact>) -> bool {
        let is_ours = metadata.ownership(found).is_generated();
        if !is_ours {
            self.report(
                reasons::NOT_OURS,
                format!("somebody else has created Secret {}; delete or rename it", found.name),
            );
        }
        is_ours
    }

    /// Whether a certificate that users cannot bring themselves must be issued.
    fn is_due(
        &mut self,
        desired: &Desired<'_>,
        found: Option<Object<SecretFact>>,
        issued_for: &str,
        now: Timestamp,
    ) -> bool {
        let Some(found) = found else { return true };
        self.is_ours(&desired.metadata, &found) && self.has_come(renewal(&found, issued_for), now)
    }

    /// Whether it is time for a renewal. If not, the timer is set for it.
    fn has_come(&mut self, renewal: Option<Timestamp>, now: Timestamp) -> bool {
        let later = renewal.filter(|at| *at > now);
        self.sooner(later);
        later.is_none()
    }

    fn check_etcd_certificates(
        &mut self,
        desired: &Desired<'_>,
        secret: &dyn Fn(&str) -> Option<Object<SecretFact>>,
        ca: Option<&(String, bool)>,
        now: Timestamp,
    ) {
        let lacks_key = ca.is_some_and(|(_, has_key)| !has_key);
        for certificate in ETCD_CERTIFICATES {
            let name = certificate.secret(desired);
            let own = certificate.purpose().is_some_and(|purpose| is_named(desired, purpose));
            match secret(&name) {
                None if own => self.report(
                    reasons::INVALID_CERTIFICATE_REF,
                    format!("Secret {name} does not exist; create it with the keys tls.crt and tls.key"),
                ),
                None => {
                    // Pods mount it, and it cannot be issued without the key.
                    self.unusable |= lacks_key && certificate != EtcdCertificate::Operator;
                    self.due.push(certificate);
                }
                // The Secret of a user is used as it is.
                Some(_) if own => {}
                // Names can collide: Secret `a-apiserver-etcd-client` is needed by the clusters `a` and `a-apiserver`.
                // Those that a spec names may be shared.
                // The controller of another kind, such as an ExternalSecret, brings the certificate of a user.
                Some(found) if found.cluster.is_some() && !desired.metadata.controls(&found) => {
                    let whose = found.controller_name.unwrap_or_default();
                    let message = format!("Secret {name} belongs to {whose}; rename this cluster");
                    self.report(reasons::NOT_OURS, message);
                }
                Some(found) if found.labels.contains_key(CLUSTER_UID) => {
                    if let Some((ca, _)) = ca
                        && self.has_come(renewal(&found, &certificate.issued_for(desired, ca)), now)
                    {
                        self.due.push(certificate);
                    }
                }
                Some(found) if desired.metadata.controls(&found) => {
                    let stays = of_go::stays(desired, certificate, self.digest.as_deref());
                    if !stays || self.has_come(last_third(&found), now) {
                        self.due.push(certificate);
                    }
                }
                Some(_) => {}
            }
        }
        // Without the key of the CA nothing can be issued, and the certificates that exist stay.
        if lacks_key || (ca.is_none() && self.missing.is_empty()) {
            self.due.clear();
        }
    }
}

/// When a certificate must be renewed, which is when a third of its lifetime is left (H-11); `None` if at once.
fn renewal(found: &Object<SecretFact>, issued_for: &str) -> Option<Timestamp> {
    last_third(found)
        .filter(|_| found.annotation(ISSUED_FOR) == Some(&issued(issued_for, &found.fact.digest)))
}

fn last_third(found: &Object<SecretFact>) -> Option<Timestamp> {
    let (from, until) = found.fact.validity?;
    until.checked_sub(until.duration_since(from) / 3).ok()
}

/// A digest of what a kubeconfig is issued for. `ca` is the digest of the CA's certificate.
pub fn kubeconfig_issued_for(desired: &Desired<'_>, server: &str, ca: &str) -> String {
    let spec = desired.spec;
    digest(&json!([
        server,
        ca,
        spec.kubeconfig_user(),
        spec.kubeconfig_groups(),
        spec.kubeconfig_validity_days()
    ]))
}

/// Checks the Secret with the kubeconfig.
pub(crate) fn check_kubeconfig(
    desired: &Desired<'_>,
    found: Option<&Object<SecretFact>>,
    server: &str,
    ca: &str,
    now: Timestamp,
) -> KubeconfigState {
    let Some(found) = found else { return KubeconfigState::Due };
    if !desired.metadata.ownership(found).is_generated() {
        return KubeconfigState::NotOurs;
    }
    let ours = desired.metadata.labels(Component::Kubeconfig);
    let mut labels = desired.spec.kubeconfig_secret_metadata.iter().flat_map(|metadata| &metadata.labels);
    if labels.any(|(key, value)| !ours.contains_key(key) && found.labels.get(key) != Some(value)) {
        return KubeconfigState::Due;
    }
    KubeconfigState::of(
        &found.fact,
        found.annotation(ISSUED_FOR),
        &kubeconfig_issued_for(desired, server, ca),
        now,
    )
}

/// Whether the spec names another Secret than the generated one.
pub(crate) fn is_named(desired: &Desired<'_>, purpose: CertificateType) -> bool {
    desired.certificate_secret(purpose) != desired.names.secret(purpose.as_str())
}

/// Whether the spec names another Secret than the generated one for any purpose.
pub(crate) fn any_is_named(observed: &Observed) -> bool {
    let of_etcd =
        ETCD_CERTIFICATES.iter().filter_map(|it| it.purpose()).filter(|_| observed.storage().runs_etcd());
    let mut all = of_etcd.chain(observed.storage().cas());
    all.any(|it| {
        observed.spec.certificate_secret(&observed.metadata.name, it) != observed.names().secret(it.as_str())
    })
}
