//! The way back for hosted control planes.

use api::defaults::{Backend, ETCD_IMAGE};
use api::hosted::ServiceType;
use serde_json::{Value, json};

use super::{OUR_ANNOTATIONS, fill, remove_annotations};
use crate::preflight::hosted::{Hosted, check_hosting, is_converted};
use crate::preflight::inventory::{annotation, is_deleting, list, members, name, owner, text};
use crate::preflight::{Code, Entry, Inventory, Key};

/// Annotation of a StatefulSet, by the Go implementation: the digest of what it has applied last.
const GO_HASH: &str = "k0smotron.io/statefulset-hash";

const CHOOSE_A_TIME: &str = "go back at a time when a restart suits you";
const REPLACE: &str = "move its workloads to another cluster, and delete this one";

pub(super) fn cluster(observed: &Inventory, cluster: &Value, entry: &mut Entry) {
    if is_deleting(cluster) || !check_hosting(observed, cluster, Code::HostingKubeconfig, entry) {
        return;
    }
    let Some(hosted) = Hosted::of(observed, cluster, entry) else { return };
    remove_annotations(cluster, entry);
    fill_from(&hosted, cluster, entry);
    if hosted.control_plane.is_null() || (hosted.etcd.is_null() && hosted.spec.backend() == Backend::Members)
    {
        let remedy = format!("wait until it exists; if the name is too long for Go, {REPLACE}");
        return entry.add(
            Code::UnknownShape,
            "a StatefulSet is missing under the name that Go expects",
            remedy,
        );
    }

    if let Some(prefix) =
        annotation(cluster, api::records::ETCD_PREFIX).filter(|it| !["", name(cluster)].contains(it))
    {
        entry.add(
            Code::UnsupportedByGo,
            format!("Go would not find the data under the etcd prefix {prefix}"),
            REPLACE,
        );
    }
    if let Some(reason) = ["UpgradeBlocked", "InvalidSpec"].into_iter().find(|it| has_reason(cluster, it)) {
        let message = format!("Go would apply a change that is held back as {reason}");
        entry.add(
            Code::InvalidSpec,
            message,
            "revert it while the manager runs; the Cluster's conditions name it",
        );
    }
    for set in hosted.sets() {
        check_selector(&hosted, set, entry);
        if is_converted(set) {
            converted(set, entry);
        }
    }
    check_restart(&hosted, entry);
}

fn has_reason(cluster: &Value, reason: &str) -> bool {
    list(&cluster["reasons"]).any(|it| it == reason)
}

/// Any edit of this spec makes Go restart the pods, so it gets only what its Cluster lacks too.
pub(super) fn control_plane(observed: &Inventory, object: &Value, entry: &mut Entry) {
    remove_annotations(object, entry);
    let cluster = observed.get(&Key::beside(object, "Cluster", owner(object, "Cluster").unwrap_or_default()));
    if cluster.is_object()
        && let Some(hosted) = Hosted::of(observed, &cluster, entry)
    {
        fill_from(&hosted, object, entry);
    }
}

fn fill_from(
    Hosted { cluster, spec, control_plane, etcd, .. }: &Hosted<'_>,
    object: &Value,
    entry: &mut Entry,
) {
    let is_ours = is_converted(control_plane);
    if is_ours || spec.desired_version().is_none() {
        fill(object, "version", &cluster["status"]["version"], entry);
    }
    // For us the default image means the running one. Go would upgrade to it, across any number of minor versions.
    let running = api::records::image_of(&etcd["spec"]["template"]);
    let is_default = ["", ETCD_IMAGE].contains(&text(&object["spec"]["storage"]["etcd"]["image"]));
    if let Some(image) = running.filter(|it| is_default && *it != ETCD_IMAGE) {
        let patch = json!({"spec": {"storage": {"etcd": {"image": image}}}});
        entry.edit(object, format!("set spec.storage.etcd.image to {image}"), patch);
    }
    let is_detected = spec.service_type() != ServiceType::ClusterIp && spec.routing().is_none();
    if is_detected && (is_ours || spec.pinned_address().is_none()) {
        fill(object, "externalAddress", &cluster["status"]["externalAddress"], entry);
    }
}

/// Go computes selectors from the Cluster's present labels. Its Services would then select no pod.
fn check_selector(hosted: &Hosted<'_>, set: &Value, entry: &mut Entry) {
    let mut desired = json!({"app": "k0smotron", "cluster": name(hosted.cluster)});
    for (key, value) in members(&hosted.cluster["metadata"]["labels"]) {
        desired[key] = value.clone();
    }
    let live = &set["spec"]["selector"]["matchLabels"];
    let is_fixed = |key: &str| matches!(key, "component" | "cluster.x-k8s.io/control-plane");
    let mut keys = members(&desired).chain(members(live)).map(|it| it.0);
    let Some(key) = keys.find(|key| !is_fixed(key) && desired[key] != live[key]) else { return };
    let remedy = match live[key].as_str() {
        Some(value) => format!("label the Cluster with {key}={value}"),
        None if key == cluster_api::names::LABEL_CLUSTER_NAME => REPLACE.to_owned(),
        None => format!("remove the label {key} from the Cluster"),
    };
    entry.add(
        Code::DifferentSelector,
        format!("Go would change {key} in the selector of StatefulSet {}", name(set)),
        remedy,
    );
}

fn converted(set: &Value, entry: &mut Entry) {
    let (spec, status) = (&set["spec"], &set["status"]);
    if status["updatedReplicas"].as_i64().unwrap_or(0) != spec["replicas"].as_i64().unwrap_or(1) {
        entry.add(
            Code::RolloutUnderWay,
            format!("StatefulSet {} is replacing its pods", name(set)),
            "let the manager finish",
        );
    }
    // Go writes its template only if its hash differs, and leaves the strategy alone, so the pods would never follow.
    if spec["updateStrategy"]["type"] == "OnDelete" {
        let patch = json!({
            "metadata": {"annotations": {GO_HASH: null}},
            "spec": {"updateStrategy": {"type": "RollingUpdate"}},
        });
        entry.edit(set, format!("set StatefulSet {} to RollingUpdate", name(set)), patch);
    }
}

fn check_restart(hosted: &Hosted<'_>, entry: &mut Entry) {
    let is_ours = is_converted(&hosted.control_plane);
    if is_ours && hosted.spec.backend() == Backend::Nats {
        return entry.add(
            Code::ConvertedDatabase,
            "Go's pods cannot take over from a converted NATS",
            REPLACE,
        );
    }
    let template = &hosted.control_plane["spec"]["template"];
    let unavoidable = if hosted.is_on_empty_dir() { REPLACE } else { CHOOSE_A_TIME };
    let (cause, remedy) = if is_ours {
        ("the control plane is converted".to_owned(), unavoidable)
    } else if let Some(key) = changed_annotation(hosted) {
        (
            format!("the annotation {key} has changed"),
            "give it the value that it has in the pods, or remove it if they lack it",
        )
    } else if let Some(field) = crate::hosted::pending_in_control_plane(&hosted.spec, template).first() {
        (format!("the pods do not reflect {field}"), "revert that change")
    } else if has_reason(hosted.cluster, "PendingChange") {
        ("a change is pending".to_owned(), "revert it while the manager runs")
    } else if owner(hosted.cluster, "K0smotronControlPlane").is_some() && hosted.cluster["isApplied"] == true
    {
        // Only we apply such a Cluster, and only after a change (T-11). Go has a hash of the whole spec in its pods.
        ("its K0smotronControlPlane has changed".to_owned(), unavoidable)
    } else if template["metadata"]["labels"]["app.kubernetes.io/component"].is_null() {
        ("the pods are from an older release than 2.1".to_owned(), unavoidable)
    } else if is_converted(&hosted.etcd) {
        ("etcd is converted".to_owned(), CHOOSE_A_TIME)
    } else {
        return "keeps its CAs, kubeconfig, volumes and pods".clone_into(&mut entry.summary);
    };
    if hosted.is_on_empty_dir() {
        let message = format!("{cause}, so Go would replace the pod and erase the database on its emptyDir");
        entry.add(Code::ConvertedDatabase, message, remedy);
    } else {
        entry.add(Code::RestartUnderGo, format!("{cause}, so Go will restart the pods once"), remedy);
    }
}

fn changed_annotation<'a>(hosted: &'a Hosted<'_>) -> Option<&'a str> {
    let (now, set) = (&hosted.cluster["metadata"]["annotations"], &hosted.control_plane);
    let in_pods = &set["spec"]["template"]["metadata"]["annotations"];
    // What came from the Cluster is on the StatefulSet too, unlike what monitoring or a patch has added.
    let copied = members(in_pods).filter(|(key, _)| annotation(set, key).is_some());
    let mut keys = members(now).chain(copied).map(|it| &**it.0).filter(|key| !OUR_ANNOTATIONS.contains(key));
    // Go copies kubectl's record too, but restarts nothing for it.
    keys.find(|key| !key.ends_with("/last-applied-configuration") && text(&now[key]) != text(&in_pods[key]))
}
