//! What the command does next, given the states of the control plane in order.

use api::backup::REINITIALIZE;
use api::reasons::cluster::{reconciled, restoring};
use api::reasons::k0s_control_plane::restoring::WAITING_FOR_MACHINE_DELETION;
use serde_json::{Value, json};

use crate::backup::step;
use crate::object::{condition, is_true, text};

#[derive(Debug, PartialEq, Eq)]
pub enum Next {
    /// With a line of progress, which may be empty.
    Wait(String),
    /// Set the annotation to this value.
    Confirm(String),
    /// The manager leaves it to the user to delete PVCs.
    DeleteVolumes,
    /// The manager leaves it to the user to delete all controller Machines.
    DeleteMachines,
    /// The manager leaves it to the user to delete pods that keep deleted PVCs alive.
    DeletePods,
    /// Nothing has changed, so the request can be withdrawn.
    Refused(String),
    /// Somebody else has changed `spec.restore` or the annotation.
    Withdrawn,
    Done(String),
}

#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
enum Stage {
    /// Cluster API has not copied the variable yet.
    #[default]
    Unobserved,
    Requested,
    Checking,
    Running,
    PodDeletionOffered,
    /// A new PVC gets the name of an old one, so a message that is behind must not delete a second time.
    DeletionOffered,
}

#[derive(Default)]
pub struct Course {
    /// The user wants a migration where the manager offers a copy first.
    pub keeps_identity: bool,
    stage: Stage,
    confirmed: Option<String>,
    /// The last message that was shown, and the part of it that was new.
    told: (String, String),
}

impl Course {
    pub fn next(&mut self, control_plane: &Value, snapshot: &str) -> Next {
        if text(control_plane, "/spec/restore/snapshot") != snapshot {
            return match self.stage {
                Stage::Unobserved => {
                    Next::Wait("Waiting for spec.restore to reach the control plane.".into())
                }
                _ => Next::Withdrawn,
            };
        }
        self.reach(Stage::Requested);
        if is_true(control_plane, "Paused") {
            return Next::Wait("The cluster is paused; the restore continues when it is resumed.".into());
        }
        let available = condition(control_plane, "Available");
        // While a hosting cluster cannot be used, the other conditions stay as they were.
        if available["status"] == "Unknown" && control_plane["spec"]["remoteHostCluster"].is_object() {
            return Next::Wait(step(available));
        }
        let shown = condition(control_plane, restoring::TYPE);
        if shown["observedGeneration"] != control_plane["metadata"]["generation"]
            || shown["status"] == "Unknown"
        {
            let failure = Some(condition(control_plane, "Reconciled"))
                .filter(|it| it["status"] == "False" && it["reason"] != reconciled::DATA_MISSING.name);
            return Next::Wait(failure.map_or_default(step));
        }
        let (reason, message) = (text(shown, "/reason"), text(shown, "/message"));
        let offered = super::asked::confirmation(control_plane, self.keeps_identity);
        // Until the manager sees the annotation, `Restored` is about an earlier restore.
        let has_run = match &self.confirmed {
            Some(confirmed) => offered != Some(confirmed),
            None => self.stage >= Stage::Checking,
        };
        if reason == restoring::RESTORED.name && has_run {
            return Next::Done(self.news(message));
        }
        // A refusal that offers a value is about another Snapshot.
        if reason == restoring::REFUSED.name && offered.is_none() && self.stage <= Stage::Checking {
            return Next::Refused(message.into());
        }
        // Also if an earlier command has confirmed it.
        if reason == restoring::CONFIRMATION_NEEDED.name && self.stage >= Stage::PodDeletionOffered {
            return Next::Withdrawn;
        }
        // While its first controller starts, a restore on machines offers to start over.
        if let Some(value) = offered.filter(|_| !(has_run && shown["status"] == "True")) {
            let is_set = control_plane["metadata"]["annotations"][REINITIALIZE] == value;
            return match self.confirmed.replace(value.into()) {
                _ if is_set => Next::Wait(String::new()),
                Some(former) if former == value => Next::Withdrawn,
                _ => Next::Confirm(value.into()),
            };
        }
        // The command joins a restore that runs already.
        if shown["status"] == "True" && self.confirmed.is_none() {
            self.confirmed =
                control_plane["metadata"]["annotations"][REINITIALIZE].as_str().map(str::to_owned);
        }
        if reason == restoring::WAITING_FOR_VOLUME_DELETION.name && self.reach(Stage::DeletionOffered) {
            return Next::DeleteVolumes;
        }
        if reason == WAITING_FOR_MACHINE_DELETION.name && self.reach(Stage::DeletionOffered) {
            return Next::DeleteMachines;
        }
        if awaits_deletion(control_plane, snapshot) && self.reach(Stage::PodDeletionOffered) {
            return Next::DeletePods;
        }
        if shown["status"] == "True" {
            self.reach(if reason == restoring::CHECKING.name { Stage::Checking } else { Stage::Running });
        }
        Next::Wait(step(&json!({"reason": reason, "message": self.news(message)})))
    }

    /// A warning stands at the beginning of every message of a restore, and the user needs to read it only once.
    fn news(&mut self, message: &str) -> String {
        if self.told.0 != message {
            let mut rest = message;
            for told in self.told.0.split_inclusive("; ").filter(|it| it.ends_with("; ")) {
                rest = rest.strip_prefix(told).unwrap_or(rest);
            }
            self.told = (message.to_owned(), rest.to_owned());
        }
        self.told.1.clone()
    }

    /// Whether the stage is new.
    fn reach(&mut self, stage: Stage) -> bool {
        let is_new = self.stage < stage;
        self.stage = self.stage.max(stage);
        is_new
    }
}

/// Whether the restore of this Snapshot waits for the user to delete PVCs, pods or Machines.
pub fn awaits_deletion(control_plane: &Value, snapshot: &str) -> bool {
    let reason = text(condition(control_plane, restoring::TYPE), "/reason");
    text(control_plane, "/spec/restore/snapshot") == snapshot
        && (reason == restoring::WAITING_FOR_VOLUME_DELETION.name
            || reason == WAITING_FOR_MACHINE_DELETION.name
            || super::asked::names_objects(control_plane))
}
