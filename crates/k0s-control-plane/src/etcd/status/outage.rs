//! Why the members are not known, and the way back from a lost quorum.

use std::collections::BTreeSet;

use kube::ResourceExt;

use crate::etcd::outage::why_unknown;
use crate::observed::annotations::{self, SKIP_LEAVE};
use crate::observed::{LostQuorum, Observed, OwnMachine};
use crate::restore;

/// The endpoint may have stayed with the leaving controller, and no other one answers at its own address.
pub fn during_leave(observed: &Observed, leaver: &OwnMachine) -> String {
    format!(
        "Machine {} is leaving etcd, and neither the endpoint nor any controller's own address answers: {}; \
         if the endpoint points to that Machine's host, move it to another controller. To release the \
         Machine instead, check that `k0s etcd member-list` on another controller no longer shows it, and \
         annotate it with {SKIP_LEAVE}=true{}",
        leaver.name(),
        why_unknown(observed),
        last_resort(observed)
    )
}

/// A restore loses every write since its Snapshot, so the way back from a controller's own data comes first.
pub fn last_resort(observed: &Observed) -> String {
    let first = if observed.storage().is_etcd() {
        "; if a controller's host still has its data, follow \"Lost quorum\" in docs/recover/controllers.md"
    } else {
        ""
    };
    restore::status::advice(observed).map_or_default(|advice| format!("{first}; {advice}"))
}

/// The steps discard what only the other members have, so they begin with a check that the manager cannot make.
pub fn lost_quorum(observed: &Observed, LostQuorum { survivors }: &LostQuorum) -> String {
    let dangling = annotations::dangling(observed.object.annotations()).map(|(name, _)| name);
    let voters: BTreeSet<_> = observed.possible_voters().map(OwnMachine::name).chain(dangling).collect();
    let mut lost: Vec<_> = voters.into_iter().filter(|name| survivors.iter().all(|it| it != name)).collect();
    if lost.is_empty() {
        lost.push("a member that a failed join has left");
    }
    let state = if survivors.is_empty() {
        format!(
            "may have lost its quorum (an API server reports that etcd is failing, and the hosts of {} \
             cannot be checked directly)",
            lost.join(", ")
        )
    } else {
        format!(
            "has lost its quorum (no answer from {}; surviving: {})",
            lost.join(", "),
            survivors.join(", ")
        )
    };
    let spec = &observed.object.spec.k0s_config_spec;
    let words = spec.words();
    let (file, data) = (k0s::names::rendered_config_path(spec.host().working_dir), k0s::data_dir(&words));
    format!(
        "etcd {state}, so no Machine is created or deleted. Start the lost hosts again if you can. If `k0s \
         kubectl get --raw /readyz/etcd` succeeds on any controller, there is a quorum, and only the \
         network needs repair. Otherwise make sure that the lost hosts stay off, and then: 1. stop k0s on \
         all survivors and copy {data}/etcd; 2. on the survivor that was the last to serve clients, set \
         spec.storage.etcd.extraArgs.force-new-cluster to \"true\" in {file} and start k0s; 3. as soon as \
         its API answers, remove that setting and restart k0s; 4. annotate the other Machines of this \
         control plane with {SKIP_LEAVE}=true and delete them. They are then replaced"
    )
}
