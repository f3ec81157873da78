//! How a Lease shows that a Go manager is active.

use jiff::Timestamp;
use k8s_openapi::api::coordination::v1::Lease;

/// Go's identity is a host name, an underscore and a UUID. Ours ends in plain hexadecimal digits.
pub(crate) fn is_go_identity(holder: &str) -> bool {
    holder.rsplit_once('_').is_some_and(|(_, id)| id.split('-').map(str::len).eq([8, 4, 4, 4, 12]))
}

/// The Go manager that holds this Lease of k0smotron, unless it has expired.
pub fn go_holder(lease: &Lease, now: Timestamp) -> Option<&str> {
    let spec = lease.spec.as_ref()?;
    let age = now.duration_since(spec.renew_time.as_ref()?.0).as_secs();
    let is_held = age < i64::from(spec.lease_duration_seconds?);
    spec.holder_identity.as_deref().filter(|holder| is_held && is_go_identity(holder))
}
