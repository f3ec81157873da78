//! What users read when the infrastructure object of the Cluster, of whatever provider, is not as it should be.

use api::reasons::control_plane::{available, reconciled};
use cluster_api::conditions::find;
use reconcile::{Condition, Effect};

use super::observe::Observed;

/// Cluster API creates no worker before the infrastructure is provisioned, and repeats only `Available` in the Cluster.
pub fn not_provisioned(observed: &Observed) -> Option<Condition> {
    let infrastructure = observed.cluster.as_ref()?.infrastructure.as_ref().filter(|it| it.waits_for_us())?;
    let (kind, name) = (&infrastructure.reference.kind, &infrastructure.reference.name);
    let message = if super::plan::awaits_api(observed).is_some() {
        format!(
            "Waiting up to two minutes for the first answer of the API, to mark {kind} {name} as provisioned"
        )
    } else {
        format!(
            "The API answers, but no worker can be created: k0smotron manages {kind} {name} and could not set its {}; \
             see the condition Reconciled of the control plane",
            infrastructure.contract.provisioned_field()
        )
    };
    Some(Condition::new(available::TYPE, false, available::INFRASTRUCTURE_NOT_PROVISIONED, message))
}

/// An object that cannot be read is not written either, so no failed write would tell of it.
pub fn unknown(observed: &Observed) -> Option<Condition> {
    let cluster = observed.cluster.as_ref()?;
    let why = cluster.infrastructure_unknown.as_ref()?;
    let message = format!("spec.infrastructureRef of Cluster {}: {why}", cluster.name);
    Some(Condition::new(reconciled::TYPE, false, reconciled::INFRASTRUCTURE_UNKNOWN, message))
}

/// The providers for AWS, Azure and OpenStack accept only the first endpoint. OpenStack's answer does not name the field.
pub fn endpoint_refused(observed: &Observed, effect: &Effect, error: &kube::Error) -> Option<Condition> {
    let (Effect::Apply(object), kube::Error::Api(answer)) = (effect, error) else { return None };
    let infrastructure = observed.cluster.as_ref()?.infrastructure.as_ref()?;
    // A webhook may deny with 403, which otherwise means missing permissions.
    let is_denied = answer.code == 422 || answer.message.contains("denied the request");
    if !is_denied || object.metadata.uid.as_ref() != Some(&infrastructure.uid) {
        return None;
    }
    let (former, present) = (infrastructure.facts.endpoint.as_ref()?, observed.endpoint()?);
    let message = format!(
        "{} {} refuses to change spec.controlPlaneEndpoint from {former} to {present}; make the API \
         reachable at {former} and set spec.externalAddress and spec.service.apiPort (or the address of its \
         route) to that address. Otherwise, create the cluster again with a stable address. The answer was: \
         {}",
        infrastructure.reference.kind, infrastructure.reference.name, answer.message
    );
    // This can last as long as the cluster, and must not hide errors in the spec.
    let hosted = find(&observed.hosted.as_ref()?.status.conditions, reconciled::TYPE);
    Some(match hosted.filter(|it| it.status == "False") {
        Some(it) => {
            Condition::copied(reconciled::TYPE, false, &*it.reason, format!("{}; {message}", it.message))
        }
        None => Condition::new(reconciled::TYPE, false, reconciled::ENDPOINT_REFUSED, message),
    })
}
