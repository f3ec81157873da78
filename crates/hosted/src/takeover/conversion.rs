//! When a kept StatefulSet gets our pod template (T-5, T-7).

use api::hosted::CertificateType;
use k0s::digest;
use serde_json::json;
use takeover::hosted::{self, KEPT};

use crate::certificates;
use crate::desired::Desired;
use crate::observed::facts::{Object, StatefulSetFact};
use crate::observed::{Observed, go_template, labels};
use crate::resources::inputs;
use crate::resources::template::{ENDPOINT, INPUTS};
use crate::storage::volumes;

/// Where the StatefulSet of the control plane stands.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Conversion {
    /// The StatefulSet has our template, or gets it now.
    Done,
    /// Nothing has changed that reaches its pods.
    NotDue,
    /// Something has, but the conversion would do this harm, so it waits for `restart-at`.
    NeedsConsent(String),
    /// All pods of the StatefulSet stop first.
    Stopping,
}

/// The digest of what converts a kept StatefulSet when it changes. It has the effective images and no address, so a
/// manifest without the values that Go has filled in changes nothing.
pub fn inputs(observed: &Observed, desired: &Desired<'_>, set: &Object<StatefulSetFact>) -> String {
    let mut spec = desired.spec.clone();
    (spec.image, spec.version, spec.external_address) = (None, None, None);
    spec.storage.get_or_insert_default().etcd.get_or_insert_default().image = None;
    let plain = Desired { spec: &spec, ..desired.clone() };
    let own = if set.name == desired.names.etcd() {
        let replaced = observed.metadata.annotations.get(labels::REPLACE_MEMBER);
        json!([inputs::etcd(&plain), desired.etcd_image, spec.etcd_replicas(), replaced])
    } else {
        json!([inputs::control_plane(&plain, observed.source.digest()), desired.image])
    };
    let sizes: Vec<_> = growing(observed, desired, set).into_iter().map(|size| size.desired).collect();
    format!("{KEPT}:{}", digest(&json!([own, sizes])))
}

fn growing<'a>(
    observed: &'a Observed,
    desired: &Desired<'_>,
    set: &Object<StatefulSetFact>,
) -> Vec<volumes::Size<'a>> {
    volumes::sizes(observed, desired).into_iter().filter(|it| it.set.name == set.name && it.grows()).collect()
}

/// Whether etcd keeps Go's template. One that wakes up has no pod that would restart.
pub fn etcd_stays(observed: &Observed, desired: &Desired<'_>) -> bool {
    observed.etcd.as_ref().is_some_and(|set| {
        go_template::is_in(set)
            && set.fact.replicas > 0
            && set.annotation(INPUTS) == Some(&inputs(observed, desired, set))
    })
}

/// The conversion of the control plane's StatefulSet. `endpoint` is the digest of its address.
pub fn of_control_plane(observed: &Observed, desired: &Desired<'_>, endpoint: &str) -> Conversion {
    let Some(set) = observed.control_plane.as_ref().filter(|set| go_template::is_in(set)) else {
        return Conversion::Done;
    };
    if set.fact.replicas == 0 {
        let has_stopped = observed.pods.is_empty() && set.fact.current;
        return if has_stopped { Conversion::Done } else { Conversion::Stopping };
    }
    let is_same = set.annotation(INPUTS) == Some(&inputs(observed, desired, set))
        && set.annotation(ENDPOINT) == Some(endpoint);
    let former = go_template::record(Some(set)).and_then(|record| record.restart_at);
    let has_consent = desired.restart_at().0.is_some_and(|value| Some(value) != former.as_deref());
    match harm(desired).filter(|_| !has_consent) {
        Some(harm) if !is_same || observed.holds_address => Conversion::NeedsConsent(harm),
        _ if is_same => Conversion::NotDue,
        _ if has_peers(desired) => Conversion::Stopping,
        _ => Conversion::Done,
    }
}

/// Go's replicas of NATS know each other by a password, and ours by a certificate.
fn has_peers(desired: &Desired<'_>) -> bool {
    desired.runs_nats() && desired.spec.effective_replicas() > 1
}

fn harm(desired: &Desired<'_>) -> Option<String> {
    if desired.loses_data_with_its_pod() {
        Some("the database is on an emptyDir, and is lost with the pod unless `kubectl k0smotron persist` moves it next".to_owned())
    } else if has_peers(desired) {
        Some("all replicas of NATS must stop together, which interrupts the API".to_owned())
    } else if desired.runs_etcd() && certificates::is_named(desired, CertificateType::EtcdServer) {
        Some(format!(
            "new pods reach etcd only if the certificate in Secret {} has the name {}.{}.svc",
            desired.certificate_secret(CertificateType::EtcdServer),
            desired.names.etcd_clients(),
            desired.metadata.namespace
        ))
    } else {
        None
    }
}

/// What the kept pods lack, and how they get it.
pub fn pending(observed: &Observed, desired: &Desired<'_>, conversion: &Conversion) -> Option<String> {
    let remedy = |prefix: &str| {
        format!(
            "kubectl annotate clusters.k0smotron.io -n {} {} --overwrite k0smotron.io/restart-at={prefix}$(date +%s)",
            observed.metadata.namespace, observed.metadata.name
        )
    };
    if let Conversion::NeedsConsent(harm) = conversion {
        return Some(format!(
            "a change needs new pods, but {harm}; to accept that and restart the pods, run: {}",
            remedy("")
        ));
    }
    let message = |set: &Object<StatefulSetFact>, mut fields: Vec<&str>, harm: Option<String>, prefix| {
        fields.extend(growing(observed, desired, set).iter().map(|size| size.field));
        let harm = harm.map_or_default(|harm| format!(", although {harm}"));
        (!fields.is_empty()).then(|| {
            format!(
                "the Go implementation had not applied {} to StatefulSet {}; to apply the change and \
                 restart the pods{harm}, run: {}",
                fields.join(", "),
                set.name,
                remedy(prefix)
            )
        })
    };
    let control_plane = observed.control_plane.as_ref().filter(|_| *conversion == Conversion::NotDue);
    let of_control_plane = control_plane.and_then(|set| {
        message(set, hosted::pending_in_control_plane(desired.spec, &set.fact.template()), harm(desired), "")
    });
    of_control_plane.or_else(|| {
        let set = observed.etcd.as_ref().filter(|_| etcd_stays(observed, desired))?;
        message(
            set,
            hosted::pending_in_etcd(desired.spec, &set.fact.template(), set.fact.replicas),
            None,
            "etcd/",
        )
    })
}
