//! Whether a host may be bootstrapped, and where a bootstrap goes on.

use std::path::Path;

use super::inspection::{Inspection, RunState};
use super::remedy::{not_clean, other_kubelet};
use crate::failure::{Failure, Reason};
use crate::owner::{Named, Owner};

/// What to do on a host.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// Nothing: it was bootstrapped before.
    Done,
    /// Watch the run, which is in progress.
    Follow,
    /// Continue the run at the first command that has not succeeded.
    Resume,
    /// Start from the beginning.
    Begin,
    /// Clean the host, then start from the beginning: this machine has begun a run with other data there, or the user
    /// wants to use the host whatever is on it.
    Redo,
}

/// The verdict follows from the run of this machine and data, then from other runs, then from other traces of k0s.
/// `force` is the present owner from whom the host may be taken, as [`Inspection::present_owner`] names it.
pub fn judge(
    found: &Inspection,
    owner: &Owner,
    brings_files: bool,
    force: Option<&str>,
) -> Result<Verdict, Failure> {
    match found.own {
        // After a reboot the file that tells Cluster API of the success is gone, but nothing is run twice.
        Some(RunState::Done) => return Ok(Verdict::Done),
        Some(RunState::Running) => return Ok(Verdict::Follow),
        Some(RunState::Partial) => return Ok(Verdict::Resume),
        Some(RunState::Empty) | None => {}
    }
    for (id, mark, state) in &found.others {
        match (owner.is(mark), state) {
            (true, RunState::Done) => return Ok(Verdict::Done),
            (true, RunState::Running) => {
                return Err(Failure::new(
                    Reason::HostBusy,
                    format!("run {id} of this machine, with earlier bootstrap data, is still in progress"),
                ));
            }
            (true, RunState::Partial | RunState::Empty) => return Ok(Verdict::Redo),
            (false, RunState::Running) => {
                return Err(Failure::new(
                    Reason::HostBusy,
                    format!("run {id} of {} is in progress", Named(mark)),
                ));
            }
            (false, _) => {}
        }
    }
    if found.sentinel && brings_files && found.equal && !found.services.is_empty() && !found.is_marked() {
        // The Go implementation has bootstrapped the host for this machine, and could not report it. It leaves no mark.
        return Ok(Verdict::Done);
    }
    let used = used(found, owner);
    if found.resetting && used.is_none() {
        return Ok(Verdict::Redo);
    }
    // A reset would remove that directory, even if our own kubelet never starts. One can be forced only for what belongs
    // to a k0s.
    if let Some(dir) = &found.kubelet {
        let is_with_database = found.database.as_ref().is_some_and(|data| Path::new(dir).starts_with(data));
        if used.is_none() || (!found.is_marked() && found.services.is_empty() && !is_with_database) {
            return Err(other_kubelet(dir));
        }
    }
    match used {
        None => Ok(Verdict::Begin),
        Some(_) if force == Some(found.present_owner(owner).as_str()) => Ok(Verdict::Redo),
        Some(what) => Err(not_clean(found, &what)),
    }
}

/// Fails if a former run of this machine may have started a database, which need not be in its usual place. A reset would
/// take a vote from etcd, or destroy the only copy of the data.
pub fn spare_member(found: &Inspection, owner: &Owner) -> Result<(), Failure> {
    if found.installed_k0s().is_none() || !found.others.iter().any(|(_, mark, _)| owner.is(mark)) {
        return Ok(());
    }
    let message = "the bootstrap data has changed, but k0s is already installed on this controller and is not reset; \
                   restore the former data, or delete the Machine to have it replaced";
    Err(Failure::new(Reason::HostNotClean, message))
}

/// Why the host is not free.
fn used(found: &Inspection, owner: &Owner) -> Option<String> {
    if let Some(mark) = found.foreign_mark(owner) {
        return Some(format!("the host belongs to {}", Named(mark)));
    }
    if let Some(service) = found.services.first() {
        return Some(format!("a k0s service ({service}) is installed there"));
    }
    // A first controller would start with it, and serve the Secrets of another cluster.
    Some(format!("{} has the database of a former cluster", found.database.as_ref()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn found(text: &str) -> Inspection {
        Inspection::parse(&format!("uid 0\nos Linux\narch x86_64\nhostname h\n{text}\nend\n")).unwrap()
    }

    fn me() -> Owner {
        Owner::new("ns", "m", "me", None)
    }

    fn judged(text: &str) -> Result<Verdict, Reason> {
        judge(&found(text), &me(), true, None).map_err(|failure| failure.reason)
    }

    #[test]
    fn r2_a_run_that_is_done_is_never_run_again_also_after_a_reboot() {
        for text in ["own done\nsentinel", "own done", "other abc ns/m/me done", "other abc me done"] {
            assert_eq!(judged(text), Ok(Verdict::Done), "{text}");
        }
    }

    #[test]
    fn r2_a_run_that_was_begun_is_watched_or_resumed() {
        assert_eq!(judged("own running"), Ok(Verdict::Follow));
        assert_eq!(judged("own partial\nservice /etc/init.d/k0sworker"), Ok(Verdict::Resume));
    }

    #[test]
    fn a_sentinel_alone_is_stale() {
        assert_eq!(judged("sentinel\nequal no"), Ok(Verdict::Begin));
    }

    #[test]
    fn a_host_that_the_go_implementation_has_bootstrapped_is_not_bootstrapped_again() {
        let text = "sentinel\nequal yes\nservice /etc/systemd/system/k0sworker.service";
        assert_eq!(judged(text), Ok(Verdict::Done));
        // Without files there is nothing by which it could be recognised.
        let failure = judge(&found(text), &me(), false, None).unwrap_err();
        assert_eq!(failure.reason, Reason::HostNotClean);
        assert_eq!(judged(&format!("{text}\nowner ns/other/you")), Err(Reason::HostNotClean));
    }

    #[test]
    fn a_host_of_another_owner_is_refused_unless_forced() {
        for text in [
            "service /etc/systemd/system/k0sworker.service\nequal no",
            "owner ns/other/you",
            "other abc you partial",
            "other abc ns/other/you empty",
        ] {
            assert_eq!(judged(text), Err(Reason::HostNotClean), "{text}");
            let owner = found(text).present_owner(&me());
            assert_eq!(judge(&found(text), &me(), true, Some(&owner)), Ok(Verdict::Redo), "{text}");
            for later in ["owner ns/new/x\nsince 7", "owner ns/other/you\nsince 7"] {
                let failure = judge(&found(later), &me(), true, Some(&owner)).unwrap_err();
                assert_eq!(failure.reason, Reason::HostNotClean, "{text}, then {later}");
            }
        }
        assert_eq!(judged("other abc you running"), Err(Reason::HostBusy));
        assert_eq!(judged("owner ns/m/me"), Ok(Verdict::Begin));
    }

    #[test]
    fn the_refusal_names_the_owner_and_the_command_that_cleans_the_host() {
        let refusal = |text: &str| judge(&found(text), &me(), true, None).unwrap_err().message;
        let owned =
            refusal("owner ns/other/you\nclean-up /var/lib/k0smotron/clean-up.sh\nruns /etc/k0smotron/run");
        assert!(owned.starts_with("the host belongs to RemoteMachine ns/other (uid you)"), "{owned}");
        assert!(owned.contains("run `sh /var/lib/k0smotron/clean-up.sh` as root"), "{owned}");
        let service = refusal("service /etc/init.d/k0sworker\ncommand /opt/k0s worker --data-dir=/d --debug");
        let commands = "`/opt/k0s stop; /opt/k0s reset --data-dir /d; rm -rf /var/lib/k0smotron`";
        assert!(service.contains(commands), "{service}");
        let earlier = refusal("other abc you partial\nruns /etc/my dir/run");
        assert!(earlier.contains("`rm -rf /var/lib/k0smotron '/etc/my dir/run/abc'`"), "{earlier}");
    }

    #[test]
    fn a_former_run_of_the_same_machine_with_other_data_is_cleaned_up_first() {
        assert_eq!(judged("other abc me partial"), Ok(Verdict::Redo));
        // Its files are there.
        assert_eq!(judged("owner ns/m/me\nother abc ns/m/me empty"), Ok(Verdict::Redo));
    }
}
