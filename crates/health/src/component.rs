//! The components that each API server probes on its own host.

use api::reasons::cluster::components_healthy as healthy;
use cluster_api::Reason;
use k0s::{ClusterConfig, Flag};

/// One of them. The controller manager comes first, because nothing needs scheduling without it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Component {
    ControllerManager,
    Scheduler,
}

impl Component {
    pub const ALL: [Self; 2] = [Self::ControllerManager, Self::Scheduler];

    /// The components that k0s runs with these arguments, and that listen where the API server looks for them.
    pub fn probed<S: AsRef<str>>(arguments: &[S], config: &ClusterConfig) -> Vec<Self> {
        let flags = k0s::flags(arguments);
        let is_probed = |component: &Self| {
            let option = format!("--{}-extra-args", component.binary());
            let lists = flags.iter().filter(|flag| flag.name == option).filter_map(|flag| flag.value);
            let passed = lists.flat_map(str::split_whitespace).map(|word| {
                let word = word.trim_start_matches('-');
                let (name, value) = word.split_once('=').unzip();
                Flag { name: name.unwrap_or(word), value }
            });
            !k0s::is_disabled(arguments, component.binary())
                && !config.flags_of(component.section()).chain(passed).any(|flag| component.is_moved_by(flag))
        };
        Self::ALL.into_iter().filter(is_probed).collect()
    }

    fn is_moved_by(self, flag: Flag<'_>) -> bool {
        let port = if self == Self::Scheduler { "10259" } else { "10257" };
        match flag.name {
            "secure-port" => flag.value != Some(port),
            "bind-address" => !matches!(flag.value, Some("127.0.0.1" | "0.0.0.0" | "::")),
            _ => false,
        }
    }

    /// The name of its binary, which k0s also uses in flags and in its log.
    pub fn binary(self) -> &'static str {
        if self == Self::Scheduler { "kube-scheduler" } else { "kube-controller-manager" }
    }

    /// The component's section in the k0s configuration.
    pub(crate) fn section(self) -> &'static str {
        if self == Self::Scheduler { "scheduler" } else { "controllerManager" }
    }

    pub(crate) fn reason(self) -> Reason {
        if self == Self::Scheduler {
            healthy::SCHEDULER_UNHEALTHY
        } else {
            healthy::CONTROLLER_MANAGER_UNHEALTHY
        }
    }
}
