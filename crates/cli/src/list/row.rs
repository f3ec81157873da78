//! What is said about one cluster.

use api::reasons::snapshot::backup_ready;
use api::records::JOINED_AT;
use cluster_api::names::{ANNOTATION_CERTIFICATES_EXPIRY, LABEL_CONTROL_PLANE};
use jiff::{SignedDuration, Timestamp};
use serde::Serialize;
use serde_json::Value;

use super::fleet::is_generated;
use super::state::State;
use crate::describe::{Finding, Gathered, main_finding};
use crate::object::{condition, is_true, items, label, name, text};

/// How long the certificates that k0s issues at its start last by default.
const CERTIFICATE_LIFETIME: SignedDuration = SignedDuration::from_hours(365 * 24);

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Row {
    pub namespace: String,
    pub name: String,
    /// `standalone`, or for Cluster API `hosted` or `machines`, once there is a control plane.
    pub kind: Option<&'static str>,
    pub version: Option<String>,
    pub state: State,
    /// Only a Cluster of Cluster API has Machines.
    pub workers: Option<Workers>,
    pub last_backup: Option<Timestamp>,
    pub backup_is_failing: bool,
    pub certificate_expiry: Option<Timestamp>,
    pub database_size: Option<u64>,
    pub finding: Option<Finding>,
}

#[derive(Clone, Copy, Serialize)]
pub struct Workers {
    pub ready: u64,
    pub desired: u64,
}

impl Workers {
    /// Cluster API recounts when a MachineDeployment or a MachinePool changes, but only at its next resync when a single
    /// Machine does.
    fn of(cluster: &Value, gathered: &Gathered, is_complete: bool) -> Self {
        let has_groups =
            ["MachineDeployment", "MachinePool"].iter().any(|it| gathered.of_kind(it).next().is_some());
        if has_groups || !is_complete {
            let count = |field: &str| cluster["status"]["workers"][field].as_u64().unwrap_or(0);
            return Self { ready: count("readyReplicas"), desired: count("desiredReplicas") };
        }
        let workers = || gathered.of_kind("Machine").filter(|it| label(it, LABEL_CONTROL_PLANE).is_none());
        Self {
            ready: workers().filter(|it| is_true(it, "Ready")).count() as u64,
            desired: workers().count() as u64,
        }
    }
}

impl Row {
    /// `snapshot` is the time of the newest stored Snapshot that has the cluster's name. `is_complete` says that no part
    /// of the cluster is hidden from the user.
    pub fn of(gathered: &Gathered, snapshot: Option<Timestamp>, is_complete: bool) -> Self {
        let [cluster, hosted] =
            [&gathered.cluster, &gathered.hosted].map(|it| it.as_ref().unwrap_or(&Value::Null));
        let root = if cluster.is_null() { hosted } else { cluster };
        let control_plane = gathered.control_plane().unwrap_or(&Value::Null);
        let kind = match text(cluster, "/spec/controlPlaneRef/kind") {
            "K0sControlPlane" => Some("machines"),
            "" if hosted.is_null() => None,
            "" if !is_generated(hosted) => Some("standalone"),
            _ => Some("hosted"),
        };
        let versions = [
            (control_plane, "/status/version"),
            (control_plane, "/spec/version"),
            (cluster, "/spec/topology/version"),
        ];
        let backup = &condition(control_plane, backup_ready::TYPE)["status"];
        let of_secrets = items(hosted, "/status/certificates").iter().filter_map(|it| time(&it["notAfter"]));
        let finding = main_finding(gathered);
        Self {
            namespace: text(root, "/metadata/namespace").to_owned(),
            name: name(root).to_owned(),
            kind,
            version: versions
                .into_iter()
                .map(|(it, path)| text(it, path))
                .find(|it| !it.is_empty())
                .map(str::to_owned),
            state: State::of(gathered, finding.as_ref()),
            workers: cluster.is_object().then(|| Workers::of(cluster, gathered, is_complete)),
            // An older one is that of a former cluster with this name, unless the manager knows that it has moved here.
            last_backup: snapshot
                .filter(|at| backup == "True" || Some(*at) >= time(&root["metadata"]["creationTimestamp"])),
            backup_is_failing: backup == "False",
            certificate_expiry: of_secrets.chain(expiries_of_controllers(gathered)).min(),
            database_size: hosted["status"]["databaseSize"].as_u64(),
            finding,
        }
    }
}

fn time(value: &Value) -> Option<Timestamp> {
    value.as_str()?.parse().ok()
}

/// The manager records an expiry only when k0s has restarted. Until then it follows from the first start.
fn expiries_of_controllers(gathered: &Gathered) -> impl Iterator<Item = Timestamp> {
    let controllers = gathered.of_kind("Machine").filter(|it| label(it, LABEL_CONTROL_PLANE).is_some());
    controllers.filter_map(|machine| {
        let metadata = &machine["metadata"];
        time(&metadata["annotations"][ANNOTATION_CERTIFICATES_EXPIRY]).or_else(|| {
            let start = time(&metadata["annotations"][JOINED_AT])?.min(time(&metadata["creationTimestamp"])?);
            let own = text(machine, "/spec/bootstrap/configRef/name");
            let config = gathered.of_kind("K0sControllerConfig").find(|it| name(it) == own)?;
            let lifetime = text(config, "/spec/k0s/spec/api/ca/certificatesExpireAfter").parse().ok();
            start
                .checked_add(lifetime.filter(SignedDuration::is_positive).unwrap_or(CERTIFICATE_LIFETIME))
                .ok()
        })
    })
}
