//! The findings of all parts together: each is told once, symptoms give way to their cause, and one comes first.

use super::rank::Rank;
use super::tree::Part;
use super::why::Finding;

/// Many conditions report these states of the whole cluster, each in its own words.
const OF_THE_WHOLE: [&str; 4] = ["ConnectionDown", "Hibernated", "Restoring", "PodRefused"];

/// A finding with what matters of its place.
struct Placed {
    kind: String,
    name: String,
    in_control_plane: bool,
    finding: Finding,
}

impl Placed {
    fn names(&self, other: &Self) -> bool {
        let mut words = self.finding.why.split(|it: char| !it.is_alphanumeric() && !"-.".contains(it));
        words.any(|word| word == other.name)
    }

    fn repeats(&self, other: &Self) -> bool {
        let (own, other) = (&self.finding, &other.finding);
        let is_of_the_whole = |it: &Finding| {
            OF_THE_WHOLE.contains(&&*it.reason) || (it.reason == "Paused" && it.why.contains("spec.paused"))
        };
        own.reason == other.reason
            && (own.why == other.why || (is_of_the_whole(own) && is_of_the_whole(other)))
    }

    /// Whether the finding adds nothing to `other`.
    fn follows_from(&self, other: &Self, is_down: bool) -> bool {
        let (own, theirs) = (&self.finding, &other.finding);
        let explains_outage = is_down && other.in_control_plane;
        match own.rank {
            // These repeat another part's finding, with less advice.
            _ if own.reason == "NotCreated" => theirs.reason == "PodRefused",
            _ if own.reason == "BootstrapSecretMissing" => other.kind.ends_with("Config"),
            // A halt repeats the component's error. So does a rollback, unless the component has failed again since.
            Rank::Failure if ["SchedulerUnhealthy", "ControllerManagerUnhealthy"].contains(&&*own.reason) => {
                let problem = own.why.split(';').next().unwrap_or_default();
                (theirs.reason.starts_with("Rollout") && theirs.why.starts_with(problem))
                    || (theirs.reason == "ConfigRolledBack" && theirs.since >= own.since)
            }
            Rank::Failure if own.reason == "Crashing" => {
                theirs.rank == Rank::Failure && other.kind != "Pod" && other.names(self)
            }
            // A message with a command knows more than the pod or the host does.
            Rank::Failure => {
                let has_command = own.why.contains("kubectl ") || own.why.contains('`');
                theirs.rank == Rank::Cause
                    && ["Pod", "RemoteMachine"].contains(&&*other.kind)
                    && self.names(other)
                    && !has_command
            }
            Rank::Endpoint | Rank::Symptom if self.in_control_plane => {
                explains_outage && theirs.rank <= Rank::Failure
            }
            Rank::Progress if self.kind == "Pod" => explains_outage && theirs.rank <= Rank::Failure,
            Rank::Summary => explains_outage && !self.in_control_plane && theirs.rank <= Rank::Outage,
            Rank::Doubt => theirs.rank < Rank::Remark,
            _ => false,
        }
    }
}

pub fn choose(cluster: &mut Part) {
    let (mut all, mut is_down) = (Vec::new(), false);
    visit(cluster, false, &mut |part, in_control_plane| {
        is_down |= is_control_plane(part) && part.state.starts_with("not ");
        let Part { kind, name, findings, .. } = part;
        let placed = |it: &Finding| Placed {
            kind: kind.clone(),
            name: name.clone(),
            in_control_plane,
            finding: it.clone(),
        };
        all.extend(findings.iter().map(placed));
    });
    let mut shown: Vec<usize> = Vec::new();
    let mut same_as = vec![None; all.len()];
    for (index, one) in all.iter().enumerate() {
        // A crash gives way to a condition only if that condition is shown.
        let is_explained = |it: &Placed| all.iter().any(|other| it.follows_from(other, is_down));
        let is_crash = one.finding.reason == "Crashing";
        if all.iter().any(|other| one.follows_from(other, is_down) && !(is_crash && is_explained(other))) {
            continue;
        }
        match shown.iter().map(|at| &all[*at]).find(|first| one.repeats(first)) {
            Some(first) if first.name != one.name => {
                same_as[index] = Some(format!("{} {}", first.kind, first.name));
            }
            Some(_) => {}
            None => shown.push(index),
        }
    }
    // Nothing works without the control plane, so its faults come before those of workers.
    let main = shown.iter().copied().min_by_key(|at| {
        let Placed { in_control_plane, finding, .. } = &all[*at];
        (!(is_down && *in_control_plane && finding.rank.is_fault()), finding.order())
    });
    let mut index = 0;
    visit(cluster, false, &mut |part, _| {
        part.findings.retain_mut(|finding| {
            let at = index;
            index += 1;
            finding.is_main = main == Some(at) && finding.rank < Rank::Remark;
            part.same_as = part.same_as.take().or(same_as[at].take());
            shown.contains(&at)
        });
        part.findings.sort_by_key(Finding::order);
    });
}

fn is_control_plane(part: &Part) -> bool {
    part.kind.ends_with("ControlPlane") || part.api_version.starts_with("k0smotron.io/")
}

/// Calls `each` for all parts in the order in which they are printed, and tells whether they belong to the control plane.
fn visit(part: &mut Part, in_control_plane: bool, each: &mut impl FnMut(&mut Part, bool)) {
    let in_control_plane = in_control_plane || is_control_plane(part);
    each(part, in_control_plane);
    for below in &mut part.parts {
        visit(below, in_control_plane, each);
    }
}
