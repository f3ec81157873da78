//! Whether a change of the k0s version or of the etcd image may be followed (H-27).

use api::Image;
use api::reasons::cluster::control_plane_up_to_date as up_to_date;
use api::reasons::cluster::control_plane_up_to_date::UPGRADE_BLOCKED;
use api::records::{ALLOW_UNSAFE_UPDATE, image_of};
use cluster_api::conditions;
use jiff::SignedDuration;
use k0s::{UpgradeBlocked, UpgradeFacts, Version};

use crate::desired::Desired;
use crate::hibernation;
use crate::observed::data_record::DataPhase;
use crate::observed::history::ready_versions;
use crate::observed::{Observed, count};
use crate::resources::etcd::{minor, patch};
use crate::resources::template::Template;

/// How long an upgrade waits for the versions of the nodes if the workload cluster does not answer. Then it begins
/// without them, because it may be what repairs the workload cluster.
const NODES_TIMEOUT: SignedDuration = SignedDuration::from_mins(2);

/// Annotation of the StatefulSet of etcd: its former image, until one of a newer minor version has started.
const UNTRIED_FROM: &str = "k0smotron.io/etcd-upgrade-from";

const WAKING: &str = "the cluster wakes up with its former version first, so that the versions of its nodes are known; if \
     the cluster cannot start without another change to the spec, set spec.version back until it runs";

/// The values of `status.upgradeBlockedBy`. The first two outlast their evidence.
const BY_OLD_KUBELETS: &str = "OldKubelets";
const BY_WAKING_UP: &str = "WakingUp";
const BY_OTHER: &str = "Other";

/// Whether the spec asks for the versions that wrote this Snapshot. What ran since does not matter once it is restored.
pub(crate) fn is_way_back(observed: &Observed, desired: &Desired<'_>, snapshot: &str) -> bool {
    observed
        .stored(snapshot)
        .is_some_and(|it| it.was_written_by(&desired.version, minor(&desired.etcd_image)))
}

/// Whether the pods start with such a Snapshot now.
pub(crate) fn starts_over(observed: &Observed, desired: &Desired<'_>) -> bool {
    let record = observed.data_record().filter(|it| it.phase == DataPhase::Starting);
    record.and_then(|it| it.snapshot.as_deref()).is_some_and(|name| is_way_back(observed, desired, name))
}

/// Why the version or the etcd image of the spec is not followed.
pub fn blocked(observed: &Observed, desired: &Desired<'_>) -> Option<String> {
    blocker(observed, desired).map(|(_, message)| message)
}

/// What blocks the upgrade, as a value of `status.upgradeBlockedBy`.
pub(crate) fn blocked_by(observed: &Observed, desired: &Desired<'_>) -> Option<String> {
    blocker(observed, desired).map(|(cause, _)| cause.to_owned())
}

fn blocker(observed: &Observed, desired: &Desired<'_>) -> Option<(&'static str, String)> {
    if starts_over(observed, desired) {
        return None;
    }
    let image = observed.control_plane.as_ref().and_then(|set| set.fact.image());
    let version = |image: &str| Image::of(image).k0s_version();
    let images = observed.pods.iter().map(|pod| &*pod.fact.image);
    let mut running: Vec<Version> = images.chain(image.as_deref()).filter_map(version).collect();
    if observed.pods.is_empty() {
        // A moved cluster has no status until it serves again.
        let moved = || Some(&observed.stored(observed.data_record()?.moved_with.as_deref()?)?.version);
        running.extend(observed.status.version.as_ref().or_else(moved).and_then(|text| text.parse().ok()));
    } else {
        // The pod template may be one of a rollout that has not begun, so it does not count.
        running.truncate(observed.pods.len());
    }
    let recorded = observed.status.version.iter().chain(&observed.status.highest_version);
    let served: Vec<_> =
        ready_versions(observed).chain(recorded.filter_map(|text| text.parse().ok())).collect();
    let allowed =
        observed.metadata.annotations.get(api::records::ALLOW_DOWNGRADE).and_then(|text| text.parse().ok());
    let workload = observed.workload.as_ref().and_then(|workload| workload.yes());
    let kubelet = |(node, text): &(String, String)| {
        Some(k0s::Kubelet { node: node.clone(), version: Version::parse_lenient(text).ok()? })
    };
    let kubelets: Vec<_> = workload.iter().flat_map(|it| &it.kubelets).filter_map(kubelet).collect();
    let facts = UpgradeFacts {
        running: &running,
        served: &served,
        target: &desired.version,
        allow_downgrade: allowed.as_ref(),
        kubelets: &kubelets,
    };
    if let Err(blocked) = k0s::judge_upgrade(&facts) {
        let by_nodes = matches!(blocked, UpgradeBlocked::OldKubelets { .. });
        return Some((if by_nodes { BY_OLD_KUBELETS } else { BY_OTHER }, blocked.to_string()));
    }
    let other = |message| (BY_OTHER, message);
    blocked_by_digest(observed, desired, image.as_deref(), &served)
        .map(other)
        .or_else(|| blocked_by_nodes(observed, desired))
        .or_else(|| blocked_etcd(observed, desired).map(other))
}

/// The last message, if it had this cause. A stored status without `upgradeBlockedBy` has only one of these texts.
fn was_blocked<'a>(observed: &'a Observed, cause: &str, texts: &[&str]) -> Option<&'a String> {
    let blocked = observed.status.conditions.iter().filter(|condition| condition.reason == UPGRADE_BLOCKED);
    blocked.map(|condition| &condition.message).find(|message| match &observed.status.upgrade_blocked_by {
        Some(recorded) => recorded == cause,
        None => texts.iter().any(|text| message.contains(text)),
    })
}

/// The template may wait for the window, so it counts only for members that have no pod.
pub fn blocked_etcd(observed: &Observed, desired: &Desired<'_>) -> Option<String> {
    if let Some(why) = removed_flags(desired) {
        return Some(format!("spec.storage.etcd.args: {why}"));
    }
    let template = observed.etcd.as_ref()?.fact.image();
    let template = template.as_deref();
    let lacks_pods = count(observed.etcd_pods.len()) < observed.etcd.as_ref()?.fact.replicas.max(1);
    let to = minor(&desired.etcd_image)?;
    let of_pods = observed.etcd_pods.iter().map(|pod| &*pod.fact.image);
    // An image that has never started has not touched the data. While a member still has the former one, so does etcd.
    let former = untried_from(observed).into_iter().chain(template).chain(of_pods.clone());
    let is_known = !lacks_pods || untried_from(observed).is_some();
    let is_revert =
        is_known && former.filter_map(minor).any(|from| from == to) && !has_started_above(observed, to);
    let images = of_pods.chain(template.filter(|_| lacks_pods));
    let images = images.filter(|image| !(is_revert && minor(image) > Some(to)));
    if let Some(former) = images.clone().find_map(|image| other_etcd_version(image, &desired.etcd_image)) {
        return Some(format!(
            "the digest in spec.storage.etcd.image is that of version {former}; set the digest of the new version, or \
             remove the digest until the members have restarted"
        ));
    }
    let message = |from: (u32, u32), why| format!("etcd {}.{} to {}.{}: {why}", from.0, from.1, to.0, to.1);
    if let Some(from) =
        images.clone().filter_map(minor).find(|from| *from != to && (from.0, from.1 + 1) != to)
    {
        return Some(message(from, "only the next minor version is supported"));
    }
    if let Some(why) = early_patch(observed, &desired.etcd_image, &images.collect::<Vec<_>>()) {
        return Some(why);
    }
    // If a hibernation has come before the window, the version in the template has never run with the data.
    let all_ready = !lacks_pods && observed.etcd_pods.iter().all(|pod| pod.fact.ready_since.is_some());
    let from = template.and_then(minor).filter(|from| *from < to && observed.has_served() && !all_ready)?;
    Some(message(
        from,
        "all members must be Ready first; if they cannot become Ready without another change to the spec, \
         set the image back",
    ))
}

/// Why the desired etcd would exit on its arguments (H-165).
fn removed_flags(desired: &Desired<'_>) -> Option<String> {
    minor(&desired.etcd_image).filter(|it| desired.runs_etcd() && matches!(it, (3, 7..)))?;
    let flags = desired.spec.etcd()?.args.iter().filter(|word| word.starts_with('-'));
    k0s::unknown_to_etcd_3_7(flags.filter_map(|flag| flag.trim_start_matches('-').split(['=', ' ']).next()))
}

/// A minor version may need a late patch of the one before it. Once it has started there is no way back to that.
fn early_patch(observed: &Observed, desired: &str, running: &[&str]) -> Option<String> {
    let (from, first, risk) = match minor(desired)? {
        // It reads its members from a table in which older patches leave promoted learners and removed members (K0S-34). A
        // single member was never a learner.
        (3, 6) if observed.etcd.as_ref()?.fact.replicas > 1 => {
            (5, 26, "may not start with the member list of")
        }
        (3, 7) => (6, 11, "does not support an upgrade from"),
        _ => return None,
    };
    let is_old = |image: &&&str| minor(image) == Some((3, from)) && patch(image).is_some_and(|it| it < first);
    let (old, tag) = (running.iter().find(is_old)?, Image::of(desired).tag?);
    let is_allowed = observed.metadata.annotations.get(ALLOW_UNSAFE_UPDATE).is_some_and(|it| it == tag);
    (!is_allowed && !has_started_above(observed, (3, from))).then(|| {
        format!(
            "etcd 3.{} {risk} {old}; set spec.storage.etcd.image to 3.{from}.{first} or a later 3.{from} first; to \
             upgrade anyway, set annotation {ALLOW_UNSAFE_UPDATE}: {tag}",
            from + 1
        )
    })
}

fn untried_from(observed: &Observed) -> Option<&str> {
    observed.etcd.as_ref()?.annotation(UNTRIED_FROM)
}

fn has_started_above(observed: &Observed, version: (u32, u32)) -> bool {
    let newer =
        observed.etcd_pods.iter().map(|pod| &pod.fact).filter(|pod| minor(&pod.image) > Some(version));
    // etcd reads its arguments before it opens the data.
    let mut opened =
        newer.filter(|pod| !pod.cause().is_some_and(|it| it.contains("flag provided but not defined")));
    opened.any(|pod| pod.running_since.or(pod.unready_since).is_some() || pod.has_exited())
}

/// Records the way back. A pod that cannot pull its image does not show whether an earlier one could.
pub fn with_way_back(observed: &Observed, mut template: Template) -> Template {
    let former = untried_from(observed).map(str::to_owned).or_else(|| observed.etcd.as_ref()?.fact.image());
    let to = image_of(&template.body).and_then(minor);
    let is_open = |image: &String| {
        minor(image).is_some_and(|from| Some(from) < to && !has_started_above(observed, from))
    };
    template.annotations.remove(UNTRIED_FROM);
    template.annotations.extend(former.filter(is_open).map(|image| (UNTRIED_FROM.to_owned(), image)));
    template
}

/// The version of a running image of etcd, if the desired one has the same digest and claims another version.
fn other_etcd_version<'a>(running: &'a str, desired: &'a str) -> Option<&'a str> {
    let [running, desired] = [running, desired].map(Image::of);
    let version = |image: &Image<'a>| image.tag?.trim_start_matches('v').split('-').next();
    let same_digest = running.digest? == desired.digest?;
    version(&running).filter(|former| same_digest && version(&desired) != Some(former))
}

/// The digest decides what runs. With that of the former version, the pods would only claim to run the new one.
fn blocked_by_digest(
    observed: &Observed,
    desired: &Desired<'_>,
    image: Option<&str>,
    served: &[Version],
) -> Option<String> {
    let digest = Image::of(&desired.image).digest?;
    let running = observed.pods.iter().map(|pod| &*pod.fact.image).chain(image).map(Image::of);
    let mut versions =
        running.filter(|image| image.digest == Some(digest)).filter_map(|image| image.k0s_version());
    let target = Image::of(&desired.image).k0s_version()?;
    let former = versions.find(|version| *version != target && served.contains(version))?;
    Some(format!(
        "the digest in spec.image is that of version {former}; set the digest of version {target}, or remove the digest"
    ))
}

/// Whether an upgrade to another minor version is about to begin, for which the versions of the kubelets must be known.
pub fn needs_kubelets(observed: &Observed, desired: &Desired<'_>) -> bool {
    let runs = observed.status.version.as_ref().and_then(|text| text.parse::<Version>().ok());
    let live = observed.control_plane.as_ref().and_then(|set| set.fact.image());
    let template = live.as_deref().and_then(|image| Image::of(image).k0s_version());
    let minor = |version: &Version| (version.major(), version.minor());
    let target = minor(&desired.version);
    runs.zip(template).is_some_and(|(runs, template)| target > minor(&runs) && minor(&template) != target)
}

/// An upgrade to another minor version cannot be undone. So it does not begin just because the nodes are not known for
/// a moment.
fn blocked_by_nodes(observed: &Observed, desired: &Desired<'_>) -> Option<(&'static str, String)> {
    let why = observed.workload.as_ref().map(|workload| workload.why_not());
    if why == Some(None) || !needs_kubelets(observed, desired) {
        return None;
    }
    // Old nodes that blocked it before still do, until they are known to be updated.
    let old_nodes =
        UpgradeBlocked::OldKubelets { to: desired.version.clone(), nodes: Vec::new() }.to_string();
    let texts = [old_nodes.split_once(": ")?.0, "kubelets more than "];
    if let Some(message) = was_blocked(observed, BY_OLD_KUBELETS, &texts) {
        return Some((BY_OLD_KUBELETS, message.clone()));
    }
    if why.is_none() && wakes_up(observed, desired) {
        return Some((BY_WAKING_UP, WAKING.to_owned()));
    }
    let until = observed.nodes_unknown_since.and_then(|since| since.checked_add(NODES_TIMEOUT).ok());
    let (why, until) = (why??, until.filter(|until| *until > observed.now)?);
    let message = format!(
        "waiting until {} for the versions of the nodes, which the workload cluster does not report: {why}",
        until.strftime("%T")
    );
    Some((BY_OTHER, message))
}

/// Whether no pod has been Ready since a hibernation, and it is too early to doubt that one will be.
fn wakes_up(observed: &Observed, desired: &Desired<'_>) -> bool {
    let deadline = SignedDuration::from_secs(i64::from(desired.spec.progress_deadline_seconds()));
    let mut ages = observed.pods.iter().filter_map(|pod| Some(observed.now.duration_since(pod.created?)));
    let last = conditions::find(&observed.status.conditions, up_to_date::TYPE);
    let was_asleep = last.is_some_and(|last| last.reason == up_to_date::HIBERNATED)
        || was_blocked(observed, BY_WAKING_UP, &["the cluster wakes up with its former version first"])
            .is_some();
    hibernation::is_stopped(observed) || (was_asleep && ages.all(|age| age < deadline))
}
