//! What was found on a host.

use serde::{Deserialize, Serialize};

use crate::owner::Owner;

/// How far a run is, by the files in its directory.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RunState {
    /// No command was started.
    Empty,
    /// The runner is alive.
    Running,
    /// The runner has ended before all commands had succeeded.
    Partial,
    /// All commands have succeeded.
    Done,
}

/// Facts about a host that go into the status.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct HostFacts {
    /// As Kubernetes names it, such as `linux`.
    pub operating_system: String,
    /// As Kubernetes names it, such as `amd64`.
    pub architecture: String,
    /// The name that the host has for itself.
    pub hostname: String,
    /// The addresses of its network interfaces.
    pub addresses: Vec<String>,
}

/// What the scripts `inspect.sh` and `whose.sh` print.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Inspection {
    /// Facts for the status.
    pub host: HostFacts,
    /// The file that tells Cluster API of a successful bootstrap exists.
    pub sentinel: bool,
    /// Files of k0s services.
    pub services: Vec<String>,
    /// The command line of such a service.
    pub command: Option<String>,
    /// The mark of the host's owner, see [`Owner`].
    pub owner: Option<String>,
    /// There may be a mark, but this user cannot read it.
    pub hidden: bool,
    /// The data directory of k0s is not empty. Only a clean-up looks at it.
    pub data: bool,
    /// The data directory that the bootstrap would use, if it has the database of a cluster.
    pub database: Option<String>,
    /// A directory that the bootstrap would use, and that has the keys or the pods of another kubelet.
    pub kubelet: Option<String>,
    /// When the mark was written, in seconds since 1970.
    pub since: Option<String>,
    /// The script that cleans the host.
    pub clean_up: Option<String>,
    /// The removal of a former k0s was begun for a bootstrap, and has not succeeded.
    pub resetting: bool,
    /// The directory with the state of runs.
    pub runs: Option<String>,
    /// Every file of the bootstrap data exists with the same content.
    pub equal: bool,
    /// The run of this machine and this bootstrap data.
    pub own: Option<RunState>,
    /// Other runs: id, mark of the owner, state.
    pub others: Vec<(String, String, RunState)>,
}

impl Inspection {
    /// The file of a k0s service, or else the directory of a database, whose k0s may run without a service.
    pub(super) fn installed_k0s(&self) -> Option<&String> {
        self.services.first().or(self.database.as_ref())
    }

    /// Whether any RemoteMachine has left a mark.
    pub(super) fn is_marked(&self) -> bool {
        self.owner.is_some() || !self.others.is_empty()
    }

    /// The mark of another owner.
    pub(super) fn foreign_mark(&self, owner: &Owner) -> Option<&String> {
        let runs = self.others.iter().map(|(_, mark, _)| mark);
        self.owner.iter().chain(runs).find(|mark| !owner.is(mark))
    }

    /// The other owner of the host, and since when it has the host, as one word. If it loses the host and gets it
    /// again, the word is another one.
    pub fn present_owner(&self, owner: &Owner) -> String {
        let Some(mark) = self.foreign_mark(owner) else { return "unmarked".to_owned() };
        match &self.since {
            Some(since) if self.owner.as_ref() == Some(mark) => format!("{mark}@{since}"),
            _ => mark.clone(),
        }
    }

    /// Reads the output of a script; `None` if it is not complete.
    pub fn parse(text: &str) -> Option<Self> {
        let mut found = Self::default();
        let mut complete = false;
        for line in text.lines() {
            let (key, value) = line.split_once(' ').unwrap_or((line, ""));
            let value = value.trim().to_owned();
            match key {
                "os" => found.host.operating_system = value.to_ascii_lowercase(),
                "arch" => architecture(&value).clone_into(&mut found.host.architecture),
                "hostname" => found.host.hostname = value,
                "address" => found.host.addresses.push(value),
                "sentinel" => found.sentinel = true,
                "service" => found.services.push(value),
                "command" => found.command = Some(value),
                "owner" => found.owner = Some(value),
                "hidden" => found.hidden = true,
                "data" => found.data = true,
                "database" => found.database = Some(value),
                "kubelet" => found.kubelet = Some(value),
                "since" => found.since = Some(value),
                "clean-up" => found.clean_up = Some(value),
                "resetting" => found.resetting = true,
                "runs" => found.runs = Some(value),
                "equal" => found.equal = value == "yes",
                "own" => found.own = state(&value),
                "other" => {
                    let mut words = value.split_whitespace();
                    if let (Some(id), Some(mark), Some(state)) =
                        (words.next(), words.next(), words.next().and_then(state))
                    {
                        found.others.push((id.to_owned(), mark.to_owned(), state));
                    }
                }
                "end" => complete = true,
                _ => {}
            }
        }
        complete.then_some(found)
    }
}

fn state(word: &str) -> Option<RunState> {
    match word {
        "empty" => Some(RunState::Empty),
        "running" => Some(RunState::Running),
        "partial" => Some(RunState::Partial),
        "done" => Some(RunState::Done),
        _ => None,
    }
}

fn architecture(machine: &str) -> &str {
    match machine {
        "x86_64" => "amd64",
        "aarch64" => "arm64",
        other => other,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_incomplete_answer_is_no_inspection() {
        assert_eq!(Inspection::parse("os Linux\n"), None);
        assert_eq!(Inspection::parse("os Linux\narch x86_64\nend\n").unwrap().host.architecture, "amd64");
    }
}
