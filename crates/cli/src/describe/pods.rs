//! The pods of a hosted control plane. They have no conditions that explain them, so this looks at containers and events.

use api::reasons::pod::ready as reasons;
use cluster_api::Reason;
use jiff::SignedDuration;
use serde_json::Value;

use super::gather::Gathered;
use super::memory;
use super::rank::Rank;
use super::tree::Part;
use super::why::Finding;
use crate::object::{condition, containers, is_deleting, is_true, items, own_container, text};

const NO_VOLUME: &str = "Correct the storage class or the size in the spec, or create the StorageClass or repair its provisioner.";
const IGNORES_FS_GROUP: &str = "The volume ignores fsGroup. Set fsType in its StorageClass or fsGroupPolicy in its CSIDriver, \
     or add the init container from docs/hosted/restricted.md#a-namespace-with-policies.";
/// A probe that has failed for less time than this is a part of a start, or of a restart of etcd.
const USUAL_START: SignedDuration = SignedDuration::from_mins(3);
const USUAL_GAP: SignedDuration = SignedDuration::from_mins(1);
const WOULD_START_EMPTY: &str = "End the pause, or start the manager. It then says how to go on.";

pub fn parts(gathered: &Gathered) -> impl Iterator<Item = Part> {
    let pods = gathered.of_kind("Pod").map(|pod| {
        let state = match (is_deleting(pod), is_true(pod, "Ready")) {
            (true, _) => "Terminating",
            (false, true) => "Ready",
            (false, false) if pod["status"]["phase"] == "Running" => "not Ready",
            (false, false) => text(pod, "/status/phase"),
        };
        let node = Some(text(pod, "/spec/nodeName")).filter(|it| !it.is_empty());
        let state = node.map_or(state.to_owned(), |node| format!("{state}, on {node}"));
        let finding = silent_node(pod)
            .or_else(|| (!is_deleting(pod) && !is_true(pod, "Ready")).then(|| not_ready(gathered, pod)));
        Part::leaf(pod, state, finding)
    });
    let without_pods = gathered.of_kind("StatefulSet").filter_map(|set| {
        let count = |part: &str| set[part]["replicas"].as_i64().unwrap_or(0);
        let refusal =
            last_event(gathered, set, &["FailedCreate"]).filter(|_| count("status") < count("spec"))?;
        let mut finding =
            Finding::new(reasons::NOT_CREATED, text(refusal, "/message"), &refusal["firstTimestamp"]);
        if finding.why.contains("'k0smotron-keeps-pod") {
            finding.remedy = WOULD_START_EMPTY;
        }
        Some(Part::leaf(set, format!("{} of {} pods", count("status"), count("spec")), Some(finding)))
    });
    pods.chain(without_pods)
}

/// The node controller marks the pod as not Ready, but leaves what the kubelet has said about its containers.
fn silent_node(pod: &Value) -> Option<Finding> {
    let ready = condition(pod, "Ready");
    (ready["status"] == "False"
        && is_true(pod, "ContainersReady")
        && ready["reason"] != "ReadinessGatesNotReady")
        .then(|| {
            let why = format!("node {} has stopped reporting", text(pod, "/spec/nodeName"));
            Finding::new(reasons::NODE_SILENT, &why, &ready["lastTransitionTime"])
        })
}

/// The remedy for a crash with these last words, if they tell the cause.
fn remedy(why: &str) -> Option<&'static str> {
    let has = |words: &[&str]| words.iter().any(|it| why.contains(it));
    if has(&["unknown flag", "flag provided", "invalid argument \"", "invalid value \""]) {
        Some("Correct that flag in spec.k0sConfig, spec.controlPlaneFlags or spec.storage.etcd.args.")
    } else if has(&["no space left", "disk is full"]) {
        Some("Enlarge the volume: spec.storage.etcd.persistence.size, or the request in spec.persistence.")
    } else if has(&["honours fsGroup"])
        || (has(&["permission denied"]) && has(&["data directory", "/var/lib/k0s/etcd"]))
    {
        Some(IGNORES_FS_GROUP)
    } else if has(&["OOMKilled"]) {
        Some("Raise the memory limit in spec.resources, or in spec.storage.etcd.resources for etcd.")
    } else {
        None
    }
}

/// The remedy for a container whose image cannot be pulled.
fn image_remedy(container: &Value) -> &'static str {
    match text(container, "/name") {
        "etcd" => "Set spec.storage.etcd.image to an image that the nodes can pull, or remove that field.",
        "controller" | "worker" => reasons::IMAGE_NOT_PULLED.remedy,
        _ => {
            "Correct this container's image where the spec sets it: in spec.monitoring, a podTemplate or a patch."
        }
    }
}

/// The scheduler says only that a PVC is unbound. The cause is in the events of that PVC.
fn failed_volume(gathered: &Gathered, pod: &Value) -> Option<String> {
    let is_its_claim = |name: &Value| {
        items(pod, "/spec/volumes").iter().any(|it| it["persistentVolumeClaim"]["claimName"] == *name)
    };
    let failures = gathered.of_kind("Event").filter(|it| it["reason"] == "ProvisioningFailed");
    let last = failures
        .filter(|it| is_its_claim(&it["involvedObject"]["name"]))
        .max_by_key(|it| text(it, "/lastTimestamp"))?;
    Some(format!("PVC {} gets no volume: {}", text(last, "/involvedObject/name"), text(last, "/message")))
}

fn not_ready(gathered: &Gathered, pod: &Value) -> Finding {
    let scheduled = condition(pod, "PodScheduled");
    if scheduled["status"] == "False" {
        let (why, since) = (text(scheduled, "/message"), &scheduled["lastTransitionTime"]);
        return match failed_volume(gathered, pod).filter(|_| why.contains("PersistentVolumeClaim")) {
            Some(why) => Finding { remedy: NO_VOLUME, ..Finding::new(reasons::UNSCHEDULABLE, &why, since) },
            None => Finding::new(reasons::UNSCHEDULABLE, why, since),
        };
    }
    let since = &condition(pod, "Ready")["lastTransitionTime"];
    for container in containers(pod) {
        let waiting = &container["state"]["waiting"];
        let reason = match text(waiting, "/reason") {
            "ErrImagePull" | "ImagePullBackOff" | "InvalidImageName" | "ErrImageNeverPull" => {
                Reason { remedy: image_remedy(container), ..reasons::IMAGE_NOT_PULLED }
            }
            "CreateContainerConfigError" => reasons::INPUT_MISSING,
            _ => match crash(container, since) {
                Some(mut why) => {
                    if why.contains("OOMKilled") {
                        why =
                            format!("{}{}", why.trim_end(), memory::default_limit(gathered, pod, container));
                    } else if let Some(finding) =
                        memory::shortage(gathered, pod, since).filter(|_| remedy(&why).is_none())
                    {
                        return Finding { why: format!("{}; {}", finding.why, why.trim_end()), ..finding };
                    }
                    let crash = Finding::new(reasons::CRASHING, &why, since);
                    return match remedy(&why) {
                        Some(remedy) => Finding { remedy, ..crash },
                        None => Finding { rank: Rank::Failure, ..crash },
                    };
                }
                None => continue,
            },
        };
        return Finding::new(reason, text(waiting, "/message"), since);
    }
    let has_begun = containers(pod).any(|it| it["state"]["running"].is_object());
    if has_begun {
        return unready(gathered, pod, since);
    }
    let blockers = ["FailedMount", "FailedAttachVolume", "FailedCreatePodSandBox"];
    let (reason, why) = match last_event(gathered, pod, &blockers) {
        Some(event) if event["reason"] == "FailedCreatePodSandBox" => {
            (reasons::NO_SANDBOX, text(event, "/message").to_owned())
        }
        Some(event) => (reasons::INPUT_MISSING, text(event, "/message").to_owned()),
        None => (
            reasons::STARTING,
            format!(
                "the node prepares it, and pulls {} if necessary",
                text(own_container(&pod["spec"]), "/image")
            ),
        ),
    };
    Finding::new(reason, &why, since)
}

/// The finding for a pod that runs. Its probe is quoted only if that has failed for unusually long.
fn unready(gathered: &Gathered, pod: &Value, since: &Value) -> Finding {
    let starting = Finding::new(reasons::STARTING, "it runs, and is not Ready yet", since);
    let lasts = starting.since.map_or_default(|since| gathered.now.duration_since(since));
    if let Some(shortage) = memory::shortage(gathered, pod, since).filter(|_| lasts >= USUAL_GAP) {
        return shortage;
    }
    let has_started = items(pod, "/status/containerStatuses").iter().all(|it| it["started"] == true);
    let failure = last_event(gathered, pod, &["Unhealthy"]).map(|event| text(event, "/message"));
    let failure = failure.filter(|it| {
        if has_started { lasts >= USUAL_GAP && !it.starts_with("Startup") } else { lasts >= USUAL_START }
    });
    // After a timeout the kubelet quotes the command.
    let why = failure.map(|it| match it.split_once(" command ") {
        Some((probe, rest)) if rest.contains("timed out") => format!("{probe} no answer in time"),
        _ => it.trim_end().to_owned(),
    });
    Finding { why: why.unwrap_or(starting.why), ..starting }
}

/// An end before the pod was last Ready is not the cause.
fn crash(container: &Value, not_ready_since: &Value) -> Option<String> {
    let ended = ["/state/terminated", "/lastState/terminated"].iter().find_map(|it| container.pointer(it))?;
    let why = format!(
        "container {} has ended with {} (exit code {}) {}",
        text(container, "/name"),
        text(ended, "/reason"),
        ended["exitCode"],
        reconcile::last_error(text(ended, "/message")).unwrap_or_default()
    );
    let is_past =
        container["state"]["running"].is_object() && ended["finishedAt"].as_str() < not_ready_since.as_str();
    (ended["exitCode"] != 0 && container["ready"] != true && !is_past).then_some(why)
}

fn last_event<'a>(gathered: &'a Gathered, about: &Value, reasons: &[&str]) -> Option<&'a Value> {
    let is_about = |event: &&Value| event["involvedObject"]["uid"] == about["metadata"]["uid"];
    let events =
        gathered.of_kind("Event").filter(is_about).filter(|it| reasons.contains(&text(it, "/reason")));
    events.max_by_key(|it| text(it, "/lastTimestamp"))
}
