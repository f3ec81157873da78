//! What was found on a Windows host, and what follows from it.

use serde::Deserialize;

use crate::failure::{Failure, Reason};
use crate::host::{CleanUp, HostFacts, Verdict};
use crate::owner::{Named, Owner};

/// The answer of `Get-K0sHost`. A record that does not exist is empty.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(super) struct Found {
    pub(super) host: HostFacts,
    /// The sentinel exists.
    pub(super) done: bool,
    /// Why the install script has failed.
    pub(super) failed: String,
    owner: String,
    since: String,
    /// The run whose files are complete.
    run: String,
    /// The clean-up facts of the owner.
    pub(super) facts: String,
    pub(super) service: bool,
    /// The data directory has the kubelet's credentials, with which k0s would ignore a new token.
    joined: bool,
    /// The data directory has any file.
    pub(super) data: bool,
}

impl Found {
    /// The other owner, and since when it has the host, as one word.
    pub(super) fn present_owner(&self, owner: &Owner) -> String {
        if self.owner.is_empty() || owner.is(&self.owner) {
            return "unmarked".to_owned();
        }
        format!("{}@{}", self.owner, self.since)
    }

    pub(super) fn judge(&self, owner: &Owner, run: &str, force: Option<&str>) -> Result<Verdict, Failure> {
        let used = match self.owner.as_str() {
            mark if owner.is(mark) && self.done => return Ok(Verdict::Done),
            mark if owner.is(mark) && self.run == run => return Ok(Verdict::Resume),
            mark if owner.is(mark) => return Ok(Verdict::Redo),
            "" if self.service => "the service k0sworker is installed there".to_owned(),
            "" if self.joined => {
                "the data directory of k0s has the kubelet.conf of a former cluster".to_owned()
            }
            "" => return Ok(Verdict::Begin),
            mark => format!("the host belongs to {}", Named(mark)),
        };
        if force == Some(self.present_owner(owner).as_str()) {
            return Ok(Verdict::Redo);
        }
        let message = format!(
            "{used}; if that is no longer needed, run `k0s.exe stop` and `k0s.exe reset` there and delete the data \
             directory and C:\\bootstrap, or set annotation k0smotron.io/force-provision: \"true\", which resets k0s"
        );
        Err(Failure::new(Reason::HostNotClean, message))
    }

    /// Why this RemoteMachine must not clean the host; `None` if it may.
    pub(super) fn not_ours(&self, job: &CleanUp) -> Option<String> {
        match self.owner.as_str() {
            mark if job.owner.is(mark) => None,
            // The Go implementation leaves no mark.
            "" if job.provisioned && !job.marked && self.service => None,
            "" => Some("nothing on the host belongs to this RemoteMachine".to_owned()),
            mark => Some(format!("the host belongs to {}", Named(mark))),
        }
    }

    pub(super) fn is_in_use(&self) -> bool {
        !self.owner.is_empty() || self.service || self.data
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn r53_a_bootstrap_goes_on_where_it_was_and_takes_a_used_host_only_by_force() {
        let used = Err(Reason::HostNotClean);
        for (found, force, verdict) in [
            (json!({"done": true, "data": true}), None, Ok(Verdict::Begin)),
            (json!({"owner": "ns/m/me", "run": "old", "done": true}), None, Ok(Verdict::Done)),
            (json!({"owner": "ns/m/me", "run": "r", "service": true}), None, Ok(Verdict::Resume)),
            (json!({"owner": "ns/m/me", "run": "old"}), None, Ok(Verdict::Redo)),
            (json!({"owner": "ns/m/me"}), None, Ok(Verdict::Redo)),
            (json!({"service": true}), None, used.clone()),
            (json!({"joined": true}), None, used.clone()),
            (json!({"service": true}), Some("unmarked"), Ok(Verdict::Redo)),
            (json!({"owner": "ns/o/you", "since": "1"}), Some("ns/o/you@1"), Ok(Verdict::Redo)),
            (json!({"owner": "ns/o/you", "since": "2", "done": true}), Some("ns/o/you@1"), used),
        ] {
            let found: Found = serde_json::from_value(found).unwrap();
            let judged = found.judge(&Owner::new("ns", "m", "me", None), "r", force);
            assert_eq!(judged.map_err(|failure| failure.reason), verdict, "{found:?}");
        }
    }
}
