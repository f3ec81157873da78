//! The metrics from which an alert tells that backups have stopped.

use std::collections::HashMap;

use api::Snapshot;
use api::reasons::snapshot::backup_ready;
use cluster_api::conditions::find;
use jiff::Timestamp;
use reconcile::{Cache, Gauge, Metrics};
use snapshot_client::ControlPlane;

use crate::subject::Subject;

const LAST_SUCCESS: Gauge = Gauge(
    "k0smotron_backup_last_success_timestamp_seconds",
    "When the newest Ready Snapshot of a cluster was taken.",
);
const DUE: Gauge = Gauge(
    "k0smotron_backup_due_timestamp_seconds",
    "The first scheduled time after a cluster's last successful Snapshot. Absent during hibernation.",
);

pub fn register<K: ControlPlane>(metrics: &Metrics, control_planes: &Cache<K>, snapshots: &Cache<Snapshot>) {
    for gauge in [LAST_SUCCESS, DUE] {
        let (control_planes, snapshots) = (control_planes.clone(), snapshots.clone());
        metrics.compute(gauge, move |series| {
            let all = snapshots.all();
            let mut by_cluster: HashMap<_, Vec<_>> = HashMap::new();
            for entry in &all {
                by_cluster
                    .entry((entry.namespace(), &*entry.fact.spec.cluster_name))
                    .or_default()
                    .push(&entry.fact);
            }
            for entry in control_planes.all().iter().filter(|it| it.fact.backup().is_some()) {
                let Some(cluster) = entry.fact.cluster_name() else { continue };
                let own = by_cluster.get(&(entry.namespace(), cluster)).into_iter().flatten().copied();
                let last = Subject::of(&entry.fact).last_success(own).map(Snapshot::time);
                let value = if gauge == DUE { due(&entry.fact, last) } else { last };
                if let Some(time) = value {
                    series.add(&[("namespace", entry.namespace()), ("cluster", cluster)], time.as_second());
                }
            }
        });
    }
}

/// Without a success, the condition tells since when there should have been one.
pub fn due(control_plane: &impl ControlPlane, last_success: Option<Timestamp>) -> Option<Timestamp> {
    let schedule = control_plane.backup().filter(|_| !control_plane.hibernates())?.times()?;
    let condition = find(control_plane.conditions(), backup_ready::TYPE);
    schedule.next_after(last_success.or(condition.map(|it| it.last_transition_time.0))?)
}
