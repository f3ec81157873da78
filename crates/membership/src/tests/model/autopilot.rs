//! What autopilot does with a Plan, and what a controller does with a signal.

use super::world::{Host, Node, World};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stage {
    Downloading,
    Restart,
    Completed,
    FailedDownload,
}

/// The signal on a ControlNode.
#[derive(Clone, Copy, Debug)]
pub struct Update {
    /// When its Plan was made.
    pub plan: i64,
    pub version: u8,
    pub url: u8,
    pub stage: Stage,
    pub at: i64,
}

#[derive(Clone, Debug)]
pub struct Plan {
    pub ours: bool,
    pub started: i64,
    pub version: u8,
    pub url: u8,
    pub attempt: u32,
    pub targets: Vec<String>,
    /// `None` while it runs.
    pub succeeded: Option<bool>,
}

impl Node {
    pub fn is_updating(&self) -> bool {
        self.update.is_some_and(|it| matches!(it.stage, Stage::Downloading | Stage::Restart))
    }

    /// An update has stopped k0s, and the service manager is about to start it.
    pub fn is_restarting(&self) -> bool {
        self.host == Host::Off && self.update.is_some_and(|it| it.stage == Stage::Restart)
    }
}

impl World {
    pub fn new_plan(&self, ours: bool, attempt: u32) -> Plan {
        let targets = self.nodes.iter().filter(|node| node.runs()).map(|node| node.name.clone()).collect();
        let (version, url) = (self.spec.version, self.spec.url);
        Plan { ours, started: self.now, version, url, attempt, targets, succeeded: None }
    }

    pub fn plan_runs(&self) -> bool {
        self.plan.as_ref().is_some_and(|plan| plan.succeeded.is_none())
    }

    /// Signals the next controller if all targets work. It waits for ever for one that is gone.
    pub fn carry_out_plan(&mut self) {
        let works = self.works();
        let Some(plan) = self.plan.as_mut().filter(|plan| works && plan.succeeded.is_none()) else { return };
        let stage = |node: &Node| node.update.filter(|it| it.plan == plan.started).map(|it| it.stage);
        let mut targets: Vec<_> =
            self.nodes.iter_mut().filter(|node| plan.targets.contains(&node.name)).collect();
        if targets.iter().any(|node| stage(node) == Some(Stage::FailedDownload)) {
            plan.succeeded = Some(false);
            return;
        }
        let is_ready = |node: &Node| node.runs() && matches!(stage(node), None | Some(Stage::Completed));
        if targets.len() < plan.targets.len() || !targets.iter().all(|node| is_ready(node)) {
            return;
        }
        match targets.iter_mut().find(|node| stage(node).is_none()) {
            Some(node) => {
                let Plan { started, version, url, .. } = *plan;
                node.update =
                    Some(Update { plan: started, version, url, stage: Stage::Downloading, at: self.now });
            }
            None => plan.succeeded = Some(true),
        }
    }

    /// A controller follows its signal, even if the Plan is gone.
    pub fn update(&mut self, at: usize) {
        let node = &mut self.nodes[at];
        let Some(mut update) = node.update.filter(|it| it.at < self.now) else { return };
        update.stage = match (update.stage, node.host) {
            (Stage::Downloading, Host::Running) if node.version == update.version => Stage::Completed,
            (Stage::Downloading, Host::Running) if update.url % 2 == 1 => Stage::FailedDownload,
            (Stage::Downloading, Host::Running) => {
                // k0s releases its lease when it stops.
                (node.host, node.version, node.renewed) = (Host::Off, update.version, Some(self.now - 60));
                Stage::Restart
            }
            (Stage::Restart, Host::Off | Host::Running) => {
                node.restart();
                Stage::Completed
            }
            _ => return,
        };
        node.update = Some(Update { at: self.now, ..update });
    }
}
