//! Who may use the kubeconfig of a hosting cluster (H-49).

use api::hosted::KubeconfigRef;
use api::records::ALLOW_USE_FROM as GRANT;
use cluster_api::names::SECRET_KEY_VALUE;
use k8s_openapi::api::core::v1::Secret;
use kube::ResourceExt as _;

use crate::hosting_cluster::facts::{Hosting, Problem};

/// The kubeconfig in a Secret. `guest` is the namespace that needs a grant, if one does; without the grant it does not
/// learn whether the Secret exists.
pub(crate) fn of(
    reference: &KubeconfigRef,
    secret: Option<Secret>,
    guest: Option<&str>,
) -> Result<Vec<u8>, Hosting> {
    let KubeconfigRef { name, namespace, key } = reference;
    let grants =
        secret.as_ref().and_then(|secret| secret.annotations().get(GRANT)).map_or("", String::as_str);
    if let Some(guest) = guest
        && !grants.split(',').any(|granted| granted.trim() == guest)
    {
        let message = format!(
            "Secret {namespace}/{name} does not exist or may not be used from this namespace; its owner can allow that: \
             kubectl annotate secret -n {namespace} {name} {GRANT}={guest}"
        );
        return Err(Hosting::Unusable(Problem::NotGranted, message));
    }
    let key = key.as_deref().filter(|key| !key.is_empty()).unwrap_or(SECRET_KEY_VALUE);
    let Some(secret) = secret else {
        let message =
            format!("Secret {namespace}/{name} does not exist; create it with a kubeconfig in key {key}");
        return Err(Hosting::Unusable(Problem::Missing, message));
    };
    let value = secret.data.and_then(|mut data| data.remove(key));
    value
        .map(|value| value.0)
        .ok_or_else(|| refused(reference, &format!("it has no key {key}; add it, or name another one")))
}

pub(crate) fn refused(reference: &KubeconfigRef, why: &str) -> Hosting {
    let KubeconfigRef { name, namespace, .. } = reference;
    Hosting::Unusable(
        Problem::Refused,
        format!("Secret {namespace}/{name} cannot be used as a kubeconfig: {why}"),
    )
}
