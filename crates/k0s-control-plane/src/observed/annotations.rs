//! Annotations that are records of this controller, and those with which users steer it. Records are not kept in the
//! status, because `clusterctl move` drops that.

use std::collections::BTreeMap;

use api::records::{JOINED_AT, LEFT};
use jiff::Timestamp;
use membership::{JoinRecord, Remediation};
use serde_json::{Value, json};

pub use api::records::CONFIG_HASH;
pub use api::records::CREATED_FROM;
pub use api::records::SKIP_ETCD_LEAVE as SKIP_LEAVE;
pub use takeover::machines::CONFIG;

/// Annotation on the control plane: `<name>@<generation>` of the Machine that is being created.
pub const CREATING: &str = "k0smotron.io/creating";
/// Annotation on the control plane: `<name>=<address>,...` of Machines that were released without having joined.
pub const DANGLING: &str = "k0smotron.io/dangling";
/// Annotation on the control plane: the failure domains in which a missing member has got no host, as JSON. The next
/// join ends it.
pub const FAILED_DOMAINS: &str = "k0smotron.io/failed-domains";
/// Annotation on the control plane: the number of controllers that a repair restores while the spec is unusable.
pub const REPAIR_TO: &str = "k0smotron.io/repair-to";
/// Annotation of the control plane, by users: any new value confirms that the Machines in [`DANGLING`] have left no
/// member in etcd.
pub const RETRY_JOIN: &str = "k0smotron.io/retry-join";
/// Annotation of the control plane: the last value of [`RETRY_JOIN`] that was followed.
pub const RETRIED_JOIN: &str = "k0smotron.io/retried-join";
/// Annotation on the control plane, by users: the digest of a new address at which the database of this cluster is.
pub const SAME_DATABASE: &str = "k0smotron.io/same-database";
/// Annotation on the control plane, by users: a new endpoint of the Cluster that the clients of its tunnel may use, as
/// `host:port`.
pub const TUNNEL_ENDPOINT: &str = "k0smotron.io/tunnel-endpoint";
/// Annotation of the control plane, by users: with any value but `false`, outdated Machines are neither replaced nor
/// updated.
pub const PAUSE_ROLLOUT: &str = "k0smotron.io/pause-rollout";
/// Annotation on a Machine that writes an audit log: the digest of `spec.audit.rules`.
pub const AUDIT_RULES: &str = "k0smotron.io/audit-rules";
/// Annotation on a Machine: since when its controller has been dead, or its infrastructure machine gone.
pub const UNHEALTHY_SINCE: &str = "k0smotron.io/unhealthy-since";
/// Annotation on a Machine: the version of k0s for which it got the ports of the Cluster and the health paths. A
/// control plane whose stored Machines lack it gets neither (I-21).
pub const ENDPOINT_SETTINGS: &str = "k0smotron.io/endpoint-settings-for";
/// Annotation on a Machine: the endpoint for which it was set up, as `host:port`. It is written when the Cluster gets
/// another one.
pub const FORMER_ENDPOINT: &str = "k0smotron.io/former-endpoint";
/// Annotation on a Machine: since when it has had bootstrap data and a host.
pub const JOINING_SINCE: &str = "k0smotron.io/joining-since";
/// Annotation of a Machine, by users: its uid, which confirms that it is released without a leave even if it is the
/// last controller.
pub const DISCARD: &str = "k0smotron.io/discard-last-controller";
/// Annotation on a Machine: the digest of the user's node-local configuration for which it needs no change.
pub const NODE_LOCAL_CONFIG: &str = "k0smotron.io/node-local-config";
/// Annotation on a Machine that was due when a manager first saw it: its certificates are not renewed before this time.
pub const RENEWAL_NOT_BEFORE: &str = "k0smotron.io/renewal-not-before";
/// Annotation on a Machine: the metadata and settings that it got from `machineTemplate`, as JSON.
pub const TEMPLATE: &str = "k0smotron.io/machine-template";
/// Annotation on a Machine: its storage and network, which its successors must have too, as JSON.
pub const FIXED: &str = "k0smotron.io/storage-and-network";
/// Annotation on a Machine: identifies the manifest of the tunnel client that it gets. On the Secret with that
/// manifest: its settings, as JSON.
pub const TUNNEL: &str = "k0smotron.io/tunnel";

type Annotations = BTreeMap<String, String>;

/// The name of the Machine that is being created, and the generation of the spec from which.
pub fn creating(annotations: &Annotations) -> Option<(&str, Option<i64>)> {
    let (name, generation) = annotations.get(CREATING)?.split_once('@')?;
    // Users can edit it, and it becomes a part of URLs.
    let is_name = name.starts_with(|first: char| first.is_ascii_alphanumeric())
        && name.chars().all(|letter| letter.is_ascii_alphanumeric() || "-.".contains(letter));
    is_name.then(|| (name, generation.parse().ok()))
}

/// Names and addresses. An address that was not known is empty.
pub fn dangling(annotations: &Annotations) -> impl Iterator<Item = (&str, &str)> {
    let all = annotations.get(DANGLING).into_iter().flat_map(|list| list.split(','));
    all.filter(|one| !one.is_empty()).map(|one| one.split_once('=').unwrap_or((one, "")))
}

/// What is recorded on a Machine. An unreadable time still means that it has joined.
pub fn record(annotations: &Annotations) -> JoinRecord {
    match annotations.get(JOINED_AT).map(String::as_str) {
        Some(LEFT) => JoinRecord::Left,
        Some(time) => JoinRecord::Joined(time.parse().unwrap_or_default()),
        None => time(annotations, JOINING_SINCE).map_or(JoinRecord::None, JoinRecord::Joining),
    }
}

/// Whether a user has set an annotation.
pub fn is_on(annotations: &Annotations, key: &str) -> bool {
    annotations.get(key).is_some_and(|value| value != "false")
}

/// A time that is recorded.
pub fn time(annotations: &Annotations, key: &str) -> Option<Timestamp> {
    annotations.get(key)?.parse().ok()
}

/// The record of a remediation, in the format of Cluster API. One that cannot be read, such as the `true` of the Go
/// implementation, counts as long ago.
pub fn remediation(annotations: &Annotations, key: &str) -> Option<Remediation> {
    let record: Value = serde_json::from_str(annotations.get(key)?).unwrap_or_default();
    Some(Remediation {
        at: record["timestamp"].as_str().and_then(|time| time.parse().ok()).unwrap_or_default(),
        retries: record["retryCount"].as_u64().and_then(|count| count.try_into().ok()).unwrap_or_default(),
    })
}

/// The Machine that the record of a remediation names.
pub fn remediated(annotations: &Annotations, key: &str) -> Option<String> {
    let record: Value = serde_json::from_str(annotations.get(key)?).ok()?;
    record["machine"].as_str().map(str::to_owned)
}

/// What [`remediation`] reads.
pub fn remediation_text(machine: &str, now: &str, retries: u32) -> String {
    json!({ "machine": machine, "timestamp": now, "retryCount": retries }).to_string()
}
