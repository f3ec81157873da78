//! What the owner of a kept control plane should know.

use api::defaults::Backend;
use api::hosted::{CertificateType, PatchType};

use super::objects::{certificate, pod_keys, proxy_certificate};
use super::{Hosted, is_converted};
use crate::hosted as go;
use crate::preflight::inventory::{date, days_after, list};
use crate::preflight::machines::is_soon;
use crate::preflight::{Code, Entry, Inventory};

const CONVERT: &str = "after the switch, set the annotation k0smotron.io/restart-at at a time that suits you";
/// Parts of Go's pods that ours lack.
const GO_PARTS: [&str; 5] =
    ["certs-init", "dns-check", "entrypoint", "K0SMOTRON_", "/var/lib/k0s/pki/etcd-ca"];

pub(super) fn add(observed: &Inventory, hosted: &Hosted<'_>, entry: &mut Entry) {
    let spec = &hosted.spec;
    let mut pending = Vec::new();
    if !is_converted(&hosted.control_plane) {
        pending = go::pending_in_control_plane(spec, &hosted.control_plane["spec"]["template"]);
        certificates(observed, hosted, entry);
        database(hosted, entry);
    }
    if let Some(members) = hosted.etcd["spec"]["replicas"].as_i64().and_then(|it| i32::try_from(it).ok()) {
        if !is_converted(&hosted.etcd) {
            pending.extend(go::pending_in_etcd(spec, &hosted.etcd["spec"]["template"], members));
        }
        if members > spec.etcd_replicas() && spec.etcd().is_none_or(|it| it.replicas.is_none()) {
            let message = format!(
                "etcd keeps {members} members, although spec.replicas needs only {}",
                spec.etcd_replicas()
            );
            entry.add(
                Code::SurplusMembers,
                message,
                "to choose its size, set spec.storage.etcd.replicas after the switch",
            );
        }
    }
    if !pending.is_empty() {
        let message =
            format!("the pods do not reflect {}, and will not until the conversion", pending.join(", "));
        entry.add(Code::PendingChange, message, "let Go apply the change, or revert it");
    }
    for (index, _) in spec.control_plane_flags.iter().enumerate().filter(|(_, it)| go::expands(it)) {
        let message =
            format!("spec.controlPlaneFlags[{index}] is expanded only in clusters that were taken over");
        entry.add(Code::ShellSyntax, message, "write out the value in manifests for new clusters");
    }
    patches(hosted, entry);
}

fn certificates(observed: &Inventory, hosted: &Hosted<'_>, entry: &mut Entry) {
    let Hosted { cluster, spec, .. } = hosted;
    let client = observed.get(&certificate(cluster, spec, CertificateType::ApiserverEtcdClient));
    let for_etcd = days_after(&client["expires"], -30).filter(|_| spec.backend() == Backend::Members);
    // k0s issues its own certificates for a year at each start (H-12).
    let for_k0s = pod_keys(cluster, spec)
        .into_iter()
        .filter_map(|pod| days_after(&observed.get(&pod)["startedAt"], 305));
    if let Some(due) = for_k0s.chain(for_etcd).min() {
        let message = format!("a restart to renew certificates is due on {}", date(due));
        if !is_soon(observed, due) {
            entry.summary = format!("{}; {message}", entry.summary);
        } else if hosted.is_on_empty_dir() {
            entry.add(
                Code::CertificateRestart,
                message,
                "restart the container yourself; deleting the pod would erase the database",
            );
        } else {
            entry.add(Code::CertificateRestart, message, CONVERT);
        }
    }
    if spec.routing().is_some() {
        let end = days_after(&observed.get(&proxy_certificate(cluster))["expires"], 0);
        let when = end.map_or_else(|| "after a year".to_owned(), |it| format!("on {}", date(it)));
        let message =
            format!("the proxy certificate on the workers expires {when}, unless the cluster is converted");
        entry.add(Code::IngressCertificate, message, CONVERT);
    }
}

fn database(hosted: &Hosted<'_>, entry: &mut Entry) {
    if hosted.is_on_empty_dir() {
        entry.add(
            Code::EmptyDirDatabase,
            "the database is on an emptyDir, so changes wait for k0smotron.io/restart-at, and drains are refused",
            "after the switch, set that annotation, and move the database to a PVC with `kubectl k0smotron persist`",
        );
    }
    if hosted.spec.backend() == Backend::Nats && hosted.spec.effective_replicas() > 1 {
        entry.add(
            Code::NatsRestart,
            "all NATS replicas must stop together for the conversion, so changes wait",
            CONVERT,
        );
    }
}

fn patches(hosted: &Hosted<'_>, entry: &mut Entry) {
    for (index, it) in hosted.spec.patches.iter().enumerate() {
        let content = &it.patch.content;
        let problem = match (&*it.target.kind, &*it.target.component) {
            ("ConfigMap", "entrypoint" | "cluster-config" | "ingress") => {
                "replaces text that was written for Go's pods"
            }
            ("CronJob", _) => "targets a CronJob that the conversion deletes",
            ("StatefulSet", _) if GO_PARTS.iter().any(|part| content.contains(part)) => {
                "names a part that only Go's pods have"
            }
            ("StatefulSet", _) if it.patch.type_ == PatchType::Json && has_index(content) => {
                "relies on the order of a list in Go's pods"
            }
            _ => continue,
        };
        entry.add(
            Code::PodPatch,
            format!("spec.patches[{index}] {problem}"),
            "remove it or rewrite it as a strategic patch; do that before the switch if it would not apply to the new pods",
        );
    }
}

/// The first container is the same in both implementations.
fn has_index(patch: &str) -> bool {
    let Ok(operations) = api::read_yaml(patch) else { return false };
    let mut paths = list(&operations).filter_map(|it| it["path"].as_str());
    paths.any(|path| {
        path.contains("/initContainers/")
            || path.replace("/containers/0", "").split('/').any(|it| it.parse::<u32>().is_ok())
    })
}
