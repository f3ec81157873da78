//! When a cluster is deleted by itself (H-67). The annotation has a duration and not a time, so that it suits manifests in
//! git, and does not depend on the clock of whoever writes it.

use std::time::Duration;

use cluster_api::{Reason, shortened};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use k8s_openapi::jiff::Timestamp;

use crate::reasons::cluster::events::{DELETE_AFTER_IGNORED, INVALID_DELETE_AFTER};

/// Annotation on a `k0smotron.io` Cluster or a Cluster of Cluster API: how long after its creation it is deleted.
pub const DELETE_AFTER: &str = "k0smotron.io/delete-after";

/// Annotation of a `k0smotron.io` Cluster: `true` if its Cluster of Cluster API has a time to live.
pub const DISPOSABLE: &str = "k0smotron.io/disposable";

/// The label with which the API server refuses to delete an object, and the parts of a Cluster (H-120). Every value but
/// `false` protects, so that a typo costs no data.
pub const DELETION_PROTECTION: &str = "k0smotron.io/deletion-protection";

/// What follows from the annotation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum TimeToLive {
    /// The cluster stays.
    Unlimited,
    /// The cluster is deleted at this time.
    Until(Timestamp),
    /// The cluster stays although it has the annotation, for this reason.
    Refused(Reason, String),
}

/// Parses a duration on a command line, which may begin with whole days. The error is the remedy.
pub fn parse(text: &str) -> Result<Duration, &'static str> {
    let in_hours = match text.split_once('d') {
        Some((days, rest)) => days.parse::<u32>().ok().map(|days| format!("{}h{rest}", u64::from(days) * 24)),
        None => Some(text.to_owned()),
    };
    let parsed = in_hours.and_then(|text| parse_annotation(&text).ok());
    parsed.ok_or("write a duration in the units d, h, m and s, such as 90m or 30d")
}

/// The annotation has no days, because an older manager would not delete such a cluster.
fn parse_annotation(text: &str) -> Result<Duration, &'static str> {
    let parsed = crate::duration::parse(text).filter(|_| !text.is_empty());
    parsed.ok_or("write a duration in the units h, m and s, such as 90m or 48h")
}

impl TimeToLive {
    /// Whether the cluster is disposable, so that no safeguard for its data may slow or block it.
    pub fn is_limited(&self) -> bool {
        matches!(self, Self::Until(_))
    }

    /// Of a `k0smotron.io` Cluster.
    pub fn of_hosted(meta: &ObjectMeta) -> Self {
        let Some(text) = meta.annotations.as_ref().and_then(|all| all.get(DELETE_AFTER)) else {
            return Self::Unlimited;
        };
        let time = match parse_annotation(text) {
            Ok(Duration::ZERO) => return Self::Unlimited,
            Ok(time) => time,
            Err(remedy) => {
                let message = format!("annotation {DELETE_AFTER}: {:?}: {remedy}", shortened(text, 64));
                return Self::Refused(INVALID_DELETE_AFTER, message);
            }
        };
        if is_protected(meta) {
            return Self::of_protected();
        }
        let mut owners = meta.owner_references.iter().flatten();
        if let Some(owner) =
            owners.find(|it| it.controller == Some(true) || it.kind == "K0smotronControlPlane")
        {
            let remedy = match &*owner.kind {
                "K0smotronControlPlane" => "put it on the Cluster of Cluster API",
                _ => "delete that object",
            };
            return ignored(&format!(
                "{} {} would create this object again; {remedy}",
                owner.kind, owner.name
            ));
        }
        let end = meta.creation_timestamp.as_ref().and_then(|created| created.0.checked_add(time).ok());
        end.map_or(Self::Unlimited, Self::Until)
    }

    /// Of a cluster that has the annotation and is protected.
    pub fn of_protected() -> Self {
        ignored(&format!(
            "the label {DELETION_PROTECTION} protects the cluster; remove the annotation, or it counts again when \
             the label is removed"
        ))
    }

    /// Of a Cluster of Cluster API.
    pub fn of_cluster(cluster: &cluster_api::Cluster) -> Self {
        match (Self::of_hosted(&cluster.metadata), &cluster.spec.control_plane_ref) {
            // Cluster API is about to create the control plane, and it may be that of another provider.
            (Self::Until(_), None) if cluster.has_topology() => Self::Unlimited,
            (Self::Until(_), _) if !crate::has_our_control_plane(cluster) => ignored(
                "the control plane of this Cluster is not one of k0smotron; delete the Cluster yourself",
            ),
            (other, _) => other,
        }
    }
}

fn ignored(why: &str) -> TimeToLive {
    TimeToLive::Refused(DELETE_AFTER_IGNORED, format!("annotation {DELETE_AFTER} is ignored, because {why}"))
}

/// Whether an object has the label that protects its cluster, whose time to live then never ends it.
pub fn is_protected(meta: &ObjectMeta) -> bool {
    meta.labels.as_ref().and_then(|all| all.get(DELETION_PROTECTION)).is_some_and(|it| it != "false")
}

/// Whether a `k0smotron.io` Cluster has a time to live, or its Cluster of Cluster API has one.
pub fn is_disposable(meta: &ObjectMeta) -> bool {
    let is_marked = meta.annotations.as_ref().is_some_and(|all| all.contains_key(DISPOSABLE));
    TimeToLive::of_hosted(meta).is_limited() || (is_marked && !is_protected(meta))
}
