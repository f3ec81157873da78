//! The managers, and the versions of Kubernetes and Cluster API.

use api::Image;
use serde_json::Value;

use super::inventory::{list, members, namespace, text};
use super::{Code, Entry, Inventory, Key};

/// Prefixes of the labels and annotations with which tools mark what they maintain.
const TOOLS: [(&str, &str); 4] = [
    ("kustomize.toolkit.fluxcd.io/name", "Flux"),
    ("helm.toolkit.fluxcd.io/name", "Flux"),
    ("argocd.argoproj.io/", "Argo CD"),
    ("meta.helm.sh/release-name", "Helm"),
];

/// The Deployment of a manager of either implementation.
pub(crate) struct Manager {
    pub deployment: Value,
    container: Value,
    version: Option<(u32, u32)>,
}

impl Manager {
    pub fn of(deployment: &Value) -> Option<Self> {
        let labels = &deployment["metadata"]["labels"];
        let container = list(&deployment["spec"]["template"]["spec"]["containers"]).find(|it| {
            let is_named = labels["app.kubernetes.io/part-of"] == "k0smotron" && it["name"] == "manager";
            let has_image = Image::of(text(&it["image"])).name.ends_with("/k0smotron");
            (is_named || has_image) && it["command"][0].as_str().is_none_or(|it| it == "/manager")
        })?;
        // Our builds may have any tag, but Go's bundles have no version label.
        let tag = Image::of(text(&container["image"])).tag.and_then(minor);
        let version = minor(text(&labels["app.kubernetes.io/version"])).filter(|it| it.0 >= 3).or(tag);
        Some(Self { deployment: deployment.clone(), container: container.clone(), version })
    }

    pub fn all(observed: &Inventory) -> Vec<Self> {
        observed.all("Deployment").filter_map(|it| Self::of(&it)).collect()
    }

    pub fn is_ours(&self) -> bool {
        self.version >= Some((3, 0))
    }

    pub fn runs(&self) -> bool {
        self.deployment["spec"]["replicas"] != 0
    }

    pub fn how_to_stop(&self) -> String {
        let Key { namespace, name, .. } = Key::of(&self.deployment);
        format!("kubectl scale deployment -n {namespace} {name} --replicas 0")
    }

    fn args(&self) -> impl Iterator<Item = &str> {
        list(&self.container["args"]).map(text)
    }

    fn flag(&self, name: &str) -> Option<&str> {
        let joined = self.args().find_map(|it| it.strip_prefix(name)?.strip_prefix('='));
        let value = joined.or_else(|| self.args().skip_while(|it| *it != name).nth(1))?;
        Some(value.trim_matches('"')).filter(|it| !it.is_empty())
    }

    fn overlaps(&self, other: &Self) -> bool {
        let differs = |flag| self.flag(flag).zip(other.flag(flag)).is_some_and(|(one, other)| one != other);
        let [one, two] = [self, other]
            .map(|it| it.flag("--enable-controller").unwrap_or("all").replace("standalone", "control-plane"));
        // Ours waits for Go whatever their scopes are (T-29).
        let waits = self.is_ours()
            && self.flag("--leader-election-id").is_none()
            && namespace(&self.deployment) == namespace(&other.deployment);
        (one == two || one == "all" || two == "all")
            && (waits || !(differs("--watch-filter") || differs("--namespace")))
    }

    /// Whoever installed it would undo a switch in either direction.
    pub fn check_tools(&self, entry: &mut Entry) {
        let metadata = &self.deployment["metadata"];
        let has = |prefix| {
            members(&metadata["labels"])
                .chain(members(&metadata["annotations"]))
                .any(|(key, _)| key.starts_with(prefix))
        };
        let by_operator = list(&metadata["ownerReferences"])
            .any(|it| text(&it["apiVersion"]).starts_with("operator.cluster.x-k8s.io/"));
        let tool = TOOLS.iter().find(|it| has(it.0)).map(|it| it.1);
        if let Some(tool) = tool.or(by_operator.then_some("the Cluster API operator")) {
            entry.add(
                Code::ManagedInstallation,
                format!("{tool} manages it, and would put this manager back"),
                "switch in that tool's source, or make it release these objects; never let it delete the CRDs",
            );
        }
    }
}

pub(super) fn is_switched(observed: &Inventory) -> bool {
    let managers = Manager::all(observed);
    managers.iter().any(Manager::is_ours) && managers.iter().all(|it| it.is_ours() || !it.runs())
}

fn minor(version: &str) -> Option<(u32, u32)> {
    let mut numbers = version.trim_start_matches('v').split(['.', '-', '+']);
    Some((numbers.next()?.parse().ok()?, numbers.next()?.parse().ok()?))
}

pub(super) fn entries(observed: &Inventory) -> Vec<Entry> {
    let managers = Manager::all(observed);
    let mut entries = vec![management_cluster(observed, &managers)];
    for manager in &managers {
        let mut entry = Entry::of(&manager.deployment);
        entry.summary = format!("has the image {}", text(&manager.container["image"]));
        if !manager.is_ours() {
            check_go(manager, &managers, &mut entry);
        }
        entries.push(entry);
    }
    entries
}

fn management_cluster(observed: &Inventory, managers: &[Manager]) -> Entry {
    let mut entry = Entry::new(Key::new("Installation", "", "k0smotron"));
    if minor(&observed.kubernetes).is_some_and(|it| it < (1, 30)) {
        let message = format!("Kubernetes {} rejects the new CRDs", observed.kubernetes);
        entry.add(Code::KubernetesTooOld, message, "upgrade the management cluster to 1.30 or newer");
    }
    let is_standalone = !managers.is_empty()
        && managers.iter().all(|it| it.flag("--enable-controller") == Some("standalone"));
    if observed.lacks_v1beta2("cluster.x-k8s.io") && !is_standalone {
        entry.add(
            Code::ClusterApiTooOld,
            "Cluster API does not serve v1beta2",
            "upgrade it to 1.11 or newer",
        );
    }
    if observed.lacks_v1beta2("k0smotron.io") || managers.iter().any(|it| it.version == Some((1, 10))) {
        entry.add(
            Code::NoWayBackToV1,
            "objects will be stored as v1beta2, so the way back leads only to 2.1",
            "accept that, or upgrade to 2.1 first; note that 2.1 does not convert v1beta1 templates",
        );
    }
    if managers.is_empty() {
        entry.add(
            Code::UnknownVersion,
            "no manager Deployment was found",
            "check that you run 1.10 to 2.1, and stop it before you switch",
        );
    }
    entry
}

fn check_go(manager: &Manager, all: &[Manager], entry: &mut Entry) {
    match manager.version {
        Some(version) if version < (1, 10) => entry.add(
            Code::GoTooOld,
            "releases before 1.10 cannot be taken over",
            "upgrade to 1.10 or 2.1 first",
        ),
        Some(version) if version <= (2, 1) => {}
        _ => entry.add(
            Code::UnknownVersion,
            "the image tag names no release from 1.10 to 2.1",
            "check that it is one of these; others are untested",
        ),
    }
    manager.check_tools(entry);
    if list(&manager.container["env"]).any(|it| text(&it["name"]).eq_ignore_ascii_case("HTTPS_PROXY")) {
        entry.add(
            Code::Difference,
            "HTTPS_PROXY will not apply to workload clusters",
            "if they need it, give the new manager --workload-proxy",
        );
    }
    // The gate can be in a flag or in the environment.
    if manager.container.to_string().contains("CloudInitVars=true") {
        entry.add(
            Code::Difference,
            "CloudInitVars is on, and the switch does not carry feature gates over",
            "give the new manager --feature-gates=CloudInitVars=true (K0SMOTRON_FEATURE_GATES with clusterctl), and \
             check that your user data writes k0smotron_files",
        );
    }
    if !manager.runs() {
        return;
    }
    let mut others = all.iter().filter(|it| it.runs() && Key::of(&it.deployment) != entry.object);
    if let Some(other) = others.find(|it| it.overlaps(manager)) {
        let message = format!("{} runs the same controllers", Key::of(&other.deployment));
        entry.add(Code::SecondManager, message, format!("stop one of them: {}", manager.how_to_stop()));
    }
    let elects = manager.args().any(|it| matches!(it, "--leader-elect" | "--leader-elect=true"));
    let is_scoped = manager.flag("--watch-filter").or(manager.flag("--namespace")).is_some();
    // clusterctl and the operator upgrade a provider in the namespace that it has.
    let keeps_namespace = namespace(&manager.deployment) == api::crd::NAMESPACE
        || manager.deployment["metadata"]["labels"]["clusterctl.cluster.x-k8s.io"].is_string();
    if is_scoped || !elects || !keeps_namespace {
        entry.add(
            Code::DifferentLease,
            "it does not share a Lease with the new manager",
            format!(
                "give the new one the same --watch-filter and --namespace, and stop this one first: {}",
                manager.how_to_stop()
            ),
        );
    }
}
