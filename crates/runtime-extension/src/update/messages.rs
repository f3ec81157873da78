//! What users read in the condition `Updating` of a Machine. Each change of a text is a write, so none counts the time.

use api::records::ALLOW_UNSAFE_UPDATE;
use cluster_api::shortened;
use jiff::Timestamp;
use k0s::{PLAN_NAME, Signal};

use super::decide::Wait;
use super::observe::Observed;

/// The most that is quoted of a URL or a list.
const LONGEST: usize = 500;

pub fn impossible(why: &str) -> String {
    format!("k0s cannot be updated in place: {why}; to replace the Machine instead, delete it")
}

pub fn of(observed: &Observed, wait: &Wait) -> String {
    let (node, version) = (&observed.worker.node, &observed.worker.target().version);
    let plan = observed.plan.clone().unwrap_or_default();
    let state = plan.shown_state();
    match wait {
        Wait::Progress => match signal(observed).filter(|it| !it.status.is_empty() && !it.has_failed()) {
            Some(signal) if signal.status == "Completed" => {
                format!("waiting for Node {node} to report {version}")
            }
            Some(signal) => format!("autopilot updates k0s to {}: {}", signal.version, signal.status),
            None => format!("autopilot updates k0s to {version}"),
        },
        Wait::Stuck(status) => stuck(observed, status),
        Wait::Failed(next_attempt) => failed(observed, *next_attempt),
        Wait::NoNode => format!("Node {node} does not exist; restart k0s on its host, or delete the Machine"),
        Wait::NotReady => {
            format!("waiting for Node {node} to be Ready; if its host is lost, delete the Machine")
        }
        Wait::Downgrade => impossible(&format!("Node {node} runs a later minor version than {version}")),
        Wait::NoChecksum => format!(
            "there is no binary for the architecture {:?} of Node {node}; add it to downloadSHA256 {}",
            architecture(observed),
            where_to_correct(observed)
        ),
        Wait::NotServed => format!(
            "the control plane does not serve workers of version {}, only {}; upgrade the control plane first",
            version.minor_text(),
            shortened(&observed.served.join(", "), LONGEST)
        ),
        Wait::Survey => format!("checking whether k0s {version} would start on the host"),
        Wait::WouldNotStart(why) => format!(
            "the update is held back: {why}; to update anyway, annotate the Machine with \
             {ALLOW_UNSAFE_UPDATE}={version}. Going back to an older minor version replaces the Machine"
        ),
        Wait::PlanForOtherWorkers => format!(
            "waiting for the update of {}, because autopilot carries out one Plan at a time",
            shortened(&plan.workers.join(", "), LONGEST)
        ),
        Wait::PlanForControllers => format!(
            "waiting for the update of K0sControlPlane {}, because autopilot carries out one Plan at a time; its \
             condition InPlaceUpdate says more",
            observed.control_plane.as_deref().unwrap_or_default()
        ),
        Wait::ForeignPlan => format!(
            "the workload cluster has a Plan that somebody else has created (id {}, {state}); autopilot \
             runs only one Plan at a time, so when that one is no longer needed, run `kubectl delete plan \
             {PLAN_NAME}` there",
            plan.id
        ),
    }
}

fn stuck(observed: &Observed, status: &str) -> String {
    let (node, version) = (&observed.worker.node, &observed.worker.target().version);
    match status {
        "" => format!(
            "autopilot on the host does not answer; if the name of the host is not {node}, set \
             AUTOPILOT_HOSTNAME={node} in the environment of its service k0sworker, and restart that \
             service. Otherwise delete the Machine to replace it"
        ),
        "Cordoning" => format!(
            "Node {node} cannot be drained; check which pods remain on it, and run `kubectl get \
             poddisruptionbudgets -A` in the workload cluster"
        ),
        "Downloading" => format!("the host is still downloading {}", url(observed)),
        _ => format!(
            "k0s has not come back as {version} (autopilot reports {status}), and Node {node} stays \
             cordoned; see the log of k0sworker on the host. If {} is a different version, correct \
             downloadURL, which may contain {{version}}, {}",
            url(observed),
            where_to_correct(observed)
        ),
    }
}

fn failed(observed: &Observed, next_attempt: Timestamp) -> String {
    let (node, version) = (&observed.worker.node, &observed.worker.target().version);
    let plan = observed.plan.clone().unwrap_or_default();
    let cause = match signal(observed).map(|signal| signal.status.as_str()) {
        Some("FailedDownload") => format!(
            "the host cannot download {}, or the file has another checksum, or the directory of k0s is read-only; \
             correct the version, downloadURL or downloadSHA256 {}",
            url(observed),
            where_to_correct(observed)
        ),
        Some("Completed") => format!(
            "autopilot has installed {version}, but Node {node} reports {}; see the log of k0sworker on the host",
            observed.node.as_ref().map_or("", |node| &node.kubelet)
        ),
        _ if plan.description.is_empty() => {
            format!(
                "the autopilot Plan is {}; see `kubectl get plan {PLAN_NAME} -o yaml` in the workload cluster",
                plan.state
            )
        }
        _ => format!("the autopilot Plan is {}: {}", plan.state, plan.description),
    };
    format!("{cause}; the next attempt is at {next_attempt}, or at once after a correction")
}

/// An edit of the present template reaches no Machine that exists.
fn where_to_correct(observed: &Observed) -> String {
    let anew = "in the topology of the Cluster or in a new template for the MachineDeployment";
    match observed.worker.next {
        Some(_) => anew.to_owned(),
        None => format!("{anew}, or for this Machine alone in K0sWorkerConfig {}", observed.worker.config),
    }
}

/// The signal of the present Plan.
fn signal(observed: &Observed) -> Option<&Signal> {
    let plan = observed.plan.as_ref()?;
    observed.node.as_ref()?.signal.as_ref().filter(|signal| signal.plan == plan.id)
}

fn architecture(observed: &Observed) -> &str {
    observed.node.as_ref().map_or("", |node| &node.architecture)
}

/// The URL for the host, without user, password and query, which may be credentials.
fn url(observed: &Observed) -> String {
    let binaries = &observed.worker.target().update.binaries;
    let url = binaries.iter().find(|it| it.architecture == architecture(observed)).map_or("", |it| &it.url);
    let (scheme, rest) = url.split_once("://").unwrap_or_default();
    let (path, query) = rest.split_once(['?', '#']).map_or((rest, ""), |(path, _)| (path, "?..."));
    let (authority, path) = path.split_at(path.find('/').unwrap_or(path.len()));
    let host = authority.rsplit('@').next().unwrap_or_default();
    shortened(&format!("{scheme}://{host}{path}{query}"), LONGEST)
}
