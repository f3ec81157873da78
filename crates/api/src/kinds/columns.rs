//! Printer columns, and those that several kinds share.

/// A printer column.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Column {
    /// The column's heading.
    pub name: &'static str,
    /// The column's type: `string`, `integer`, `boolean` or `date`.
    pub type_: &'static str,
    /// The JSON path of its value.
    pub path: &'static str,
    /// 0: always shown. More: only with `-o wide`.
    pub priority: i32,
}

const CLUSTER_LABEL: &str = r".metadata.labels['cluster\.x-k8s\.io/cluster-name']";

pub(super) const fn column(name: &'static str, type_: &'static str, path: &'static str) -> Column {
    Column { name, type_, path, priority: 0 }
}

pub(super) const fn wide(name: &'static str, type_: &'static str, path: &'static str) -> Column {
    Column { name, type_, path, priority: 10 }
}

pub(super) const AGE: Column = column("Age", "date", ".metadata.creationTimestamp");
pub(super) const CLUSTER: Column = column("Cluster", "string", CLUSTER_LABEL);
pub(super) const PAUSED: Column = wide("Paused", "string", ".status.conditions[?(@.type=='Paused')].status");
/// The reason tells a hibernation from an outage.
pub(super) const STATE: Column =
    column("State", "string", ".status.conditions[?(@.type=='Available')].reason");
/// A hosted control plane stays Available and Reconciled while its rollout is stuck, or its backups fail.
pub(super) const STALLED: Column =
    column("Stalled", "string", ".status.conditions[?(@.type=='Stalled')].reason");
pub(super) const BACKUP: Column =
    column("Backup", "string", ".status.conditions[?(@.type=='BackupReady')].reason");
pub(super) const MESSAGE: Column =
    column("Message", "string", ".status.conditions[?(@.type=='Reconciled')].message");
pub(super) const CONFIG_COLUMNS: &[Column] = &[
    CLUSTER,
    column("Ready", "boolean", ".status.initialization.dataSecretCreated"),
    column("Data secret", "string", ".status.dataSecretName"),
    AGE,
];

pub(super) const CONTROL_PLANE_COLUMNS_IN_V1BETA1: &[Column] = &[
    CLUSTER,
    column("API Server Available", "boolean", ".status.ready"),
    wide("Desired", "integer", ".spec.replicas"),
    column("Replicas", "integer", ".status.replicas"),
    column("Ready", "integer", ".status.readyReplicas"),
    column("Updated", "integer", ".status.updatedReplicas"),
    column("Unavailable", "integer", ".status.unavailableReplicas"),
    AGE,
    column("Version", "string", ".spec.version"),
    PAUSED,
];
