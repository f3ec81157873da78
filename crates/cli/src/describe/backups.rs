//! Snapshots, and what keeps a cluster from being saved, restored or moved. None of that explains an outage, so it is added
//! after the causes have been chosen.

use api::reasons::cluster::{ready_to_move, restoring};
use api::reasons::snapshot::{backup_ready, ready};
use serde_json::Value;

use super::gather::Gathered;
use super::tree::Part;
use super::why;
use crate::backup::{self, is_stored};
use crate::object::{condition, text};

/// The conditions that only this module reports.
pub const CONDITIONS: [&str; 2] = [backup_ready::TYPE, ready_to_move::TYPE];
/// The newest Ready Snapshot is listed even if it is not among these.
const NEWEST: usize = 3;

pub fn add(gathered: &Gathered, mut cluster: Part) -> Part {
    let control_plane = gathered.control_plane().unwrap_or(&Value::Null);
    // Most clusters sleep without a move ahead, but the final Snapshot matters to all.
    let saves = control_plane["spec"]["hibernate"] == true
        && condition(control_plane, ready_to_move::TYPE)["reason"] != ready_to_move::NOT_PREPARED.name;
    for type_ in [backup_ready::TYPE, restoring::TYPE].into_iter().chain(saves.then_some(ready_to_move::TYPE))
    {
        let shown = condition(control_plane, type_);
        let reason = text(shown, "/reason");
        if shown["status"] == "False" && reason != restoring::RESTORED.name
            || reason == backup_ready::NO_SNAPSHOT_YET.name
        {
            let finding =
                why::finding(shown, api::reasons::find(text(control_plane, "/kind"), type_, reason));
            if !cluster.all_findings().iter().any(|it| it.why.contains(&finding.why)) {
                cluster.findings.push(finding);
            }
        }
    }
    let snapshots = backup::of_cluster(gathered.of_kind("Snapshot"), &cluster.name);
    let newest_ready = snapshots.iter().position(|it| is_stored(it));
    let listed =
        snapshots.iter().enumerate().filter(|(index, _)| *index < NEWEST || Some(*index) == newest_ready);
    cluster.parts.extend(listed.map(|(_, it)| Part::leaf(it, state(it), [])));
    cluster
}

fn state(snapshot: &Value) -> String {
    let (ready, time) = (condition(snapshot, ready::TYPE), backup::time(snapshot));
    match ready["status"].as_str() {
        _ if is_stored(snapshot) => format!("Ready, {time}, {}", backup::size(snapshot)),
        Some("False") => format!("failed, {time}, {}", text(ready, "/reason")),
        Some(_) => backup::step(ready),
        None => format!("requested, {time}"),
    }
}
