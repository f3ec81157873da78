//! Certificates and the kubeconfig that Go has issued and never renews (T-8).

use std::net::SocketAddr;

use jiff::{SignedDuration, Timestamp};
use workload::keys::{ISSUED_FOR, KubeconfigState};

use super::facts::EtcdCertificate;
use crate::desired::Desired;
use crate::observed::labels::FromGo;
use crate::observed::{Observed, go_template};

/// Annotation of the Secret with the etcd client certificate: when its predecessor expires, as an RFC 3339 time. Go's
/// pods copy the certificate at their start, so they still have the predecessor.
pub const FORMER_END: &str = "k0smotron.io/former-not-after";

/// For this time after the take-over no pod restarts for its certificates, unless that is urgent.
const GRACE: SignedDuration = SignedDuration::from_hours(7 * 24);
/// Our certificates are backdated by five minutes, and a kubelet may take another one to learn of them.
const UNTIL_MOUNTED: SignedDuration = SignedDuration::from_mins(6);
/// Users get as much notice of what only they can do as of a restart for certificates.
const NOTICE: SignedDuration = SignedDuration::from_hours(60 * 24);

/// Whether a certificate of etcd that Go has issued stays as long as one of ours would. That of the server lacks the name of
/// our client Service, and etcd must have loaded the new one before a conversion. `cas` is the digest of the CAs.
pub fn stays(desired: &Desired<'_>, certificate: EtcdCertificate, cas: Option<&str>) -> bool {
    certificate != EtcdCertificate::EtcdServer
        && desired.metadata.go.as_ref().is_some_and(|go| have_same_cas(go, cas))
}

/// Whether the CAs are still those with which Go has issued its certificates. `cas` is their digest.
fn have_same_cas(go: &FromGo, cas: Option<&str>) -> bool {
    go.authorities.as_deref().zip(cas).is_none_or(|(former, present)| former == present)
}

/// The value of [`FORMER_END`] for the successor of a certificate.
pub fn former_end(
    observed: &Observed,
    desired: &Desired<'_>,
    certificate: EtcdCertificate,
) -> Option<String> {
    let is_copied = certificate == EtcdCertificate::ApiserverEtcdClient && go_template::has_go_pods(observed);
    Some(observed.secret(&certificate.secret(desired)).filter(|_| is_copied)?.fact.validity?.1.to_string())
}

/// What changes the time at which control plane pods restart for their certificates.
pub fn expiry(observed: &Observed, desired: &Desired<'_>) -> Expiry {
    let Some(record) =
        go_template::record(observed.control_plane.as_ref()).filter(|_| go_template::has_go_pods(observed))
    else {
        return Expiry::default();
    };
    let copied = || {
        let secret = observed.secret(&EtcdCertificate::ApiserverEtcdClient.secret(desired))?;
        let renewed = secret.fact.validity?.0.checked_add(UNTIL_MOUNTED).ok()?;
        Some((renewed, secret.annotation(FORMER_END)?.parse().ok()?))
    };
    Expiry { not_before: record.at.checked_add(GRACE).ok(), copied: copied() }
}

/// The state of Go's kubeconfig, if it stays until half of its lifetime is over.
pub fn kubeconfig(observed: &Observed, cas: Option<&str>, server: &str) -> Option<KubeconfigState> {
    let go = observed.metadata.go.as_ref()?;
    let found = observed.secret(&observed.names().secret("kubeconfig"))?;
    let metadata = observed.spec.kubeconfig_secret_metadata.iter();
    let stays = observed.metadata.controls(found)
        && found.annotation(ISSUED_FOR).is_none()
        && have_same_cas(go, cas)
        && observed.spec.kubeconfig.is_none()
        && metadata.flat_map(|it| it.labels.keys()).all(|key| found.labels.contains_key(key))
        // A new address converts the control plane.
        && found.fact.server.as_ref().is_some_and(|it| it == server || (go_template::is_in_control_plane(observed) && !is_former_pod(observed, it)));
    stays.then(|| KubeconfigState::by_age(&found.fact, observed.now))
}

/// For a Service of type ClusterIP, Go writes the address of a pod, which leads nowhere once that pod is gone.
fn is_former_pod(observed: &Observed, server: &str) -> bool {
    let pods = observed.pods.iter().filter_map(|pod| pod.fact.ip.as_ref());
    let mut known = pods.chain(observed.services.iter().flat_map(|service| &service.fact.cluster_ips));
    let address = server.trim_start_matches("https://").parse::<SocketAddr>();
    observed.spec.is_internal() && address.is_ok_and(|it| known.all(|ip| ip.parse() != Ok(it.ip())))
}

/// Whether the certificate that new workers get for Go's proxy needs no renewal yet.
pub fn proxy_lasts(observed: &Observed) -> bool {
    let of_go =
        observed.secret(&observed.names().worker_proxy()).filter(|it| it.annotation(ISSUED_FOR).is_none());
    of_go
        .and_then(|it| it.fact.validity)
        .is_some_and(|(_, until)| until.duration_since(observed.now) > NOTICE)
}

/// Certificates that expire unless the user acts: from when to warn, and the warning.
pub fn warnings(observed: &Observed, desired: &Desired<'_>) -> Vec<(Timestamp, String)> {
    let Some(record) =
        go_template::record(observed.control_plane.as_ref().filter(|set| go_template::is_in(set)))
    else {
        return Vec::new();
    };
    let started = observed
        .pods
        .first()
        .filter(|_| desired.loses_data_with_its_pod())
        .and_then(|it| it.fact.running_since);
    let all = [
        (
            record.proxy_until,
            "the certificate of the API proxy on the workers expires",
            "set the annotation k0smotron.io/restart-at to a new value, so that the manager restarts the \
             pods and renews the certificate",
        ),
        (
            started.and_then(|at| at.checked_add(SignedDuration::from_hours(365 * 24)).ok()),
            "the certificates of k0s expire",
            "restart the container to renew them, but do not delete the pod, which holds the data",
        ),
    ];
    let warning = |(end, what, remedy): (Option<Timestamp>, &str, &str)| {
        Some((end?.checked_sub(NOTICE).ok()?, format!("{what} on {}; {remedy}", end?.strftime("%F"))))
    };
    all.into_iter().filter_map(warning).collect()
}

/// Exceptions for pods of the Go implementation (T-8).
#[derive(Clone, Copy, Debug, Default)]
pub struct Expiry {
    /// Until then only an urgent restart is due.
    pub not_before: Option<Timestamp>,
    /// Pods from before the first time have a copy of a certificate that expires at the second.
    pub copied: Option<(Timestamp, Timestamp)>,
}
