//! `CanUpdateMachineSet`: which differences between two MachineSets an update in place removes.
//!
//! The answer follows from the request alone. Cluster API applies its patches to the current objects, and replaces the
//! Machines if any difference remains.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use cluster_api::Bootstrap;
use serde::Deserialize;
use serde_json::{Value, json};

use crate::hook::Hook;
use crate::source::{Source, Template, WithSpec, ours};

#[derive(Deserialize)]
pub struct Request {
    current: Objects,
    desired: Objects,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Objects {
    machine_set: WithSpec<Template<MachineSpec>>,
    /// The template of another provider may have any form.
    bootstrap_config_template: Option<Box<serde_json::value::RawValue>>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct MachineSpec {
    version: Option<String>,
    bootstrap: Bootstrap,
}

impl Objects {
    fn version(&self) -> Option<&str> {
        self.machine_set.spec.template.spec.version.as_deref()
    }

    fn source(&self) -> Option<Source> {
        ours(&self.machine_set.spec.template.spec.bootstrap, "K0sWorkerConfigTemplate")?;
        let template = serde_json::from_str::<WithSpec<Template<Source>>>(
            self.bootstrap_config_template.as_ref()?.get(),
        );
        Some(template.ok()?.spec.template.spec)
    }
}

pub fn answer(request: &Request) -> Value {
    Hook::CanUpdateMachineSet.answer(patches(request).unwrap_or_else(|| json!({})))
}

/// `None` for another bootstrap provider, for a k0s that autopilot cannot install, and for an older minor version, which
/// may not be able to read what the newer one has left on the host. The same for another notation, because a host reports
/// the one with which it was installed (C-89).
fn patches(Request { current, desired }: &Request) -> Option<Value> {
    let notations = [current, desired].map(|it| it.version().map(k0s::Notation::of));
    if matches!(notations, [Some(from), Some(to)] if from != to) {
        return None;
    }
    let (former, source) = (current.source()?, desired.source()?);
    let to = source.target(desired.version()).ok()?.version;
    let from: k0s::Version = former.version(current.version())?.parse().ok()?;
    ((from.major(), from.minor()) <= (to.major(), to.minor())).then(|| {
        json!({
            "machineSetPatch": patch(&json!({"version": desired.version()})),
            "bootstrapConfigTemplatePatch": patch(&json!(source)),
        })
    })
}

fn patch(spec: &Value) -> Value {
    let patch = json!({"spec": {"template": {"spec": spec}}});
    json!({"patchType": "JSONMergePatch", "patch": STANDARD.encode(patch.to_string())})
}

#[cfg(test)]
mod tests {
    use super::*;

    const OURS: &str = "K0sWorkerConfigTemplate";

    fn objects(kind: &str, version: &str, config: &Value) -> Value {
        let bootstrap =
            json!({"configRef": {"apiGroup": "bootstrap.cluster.x-k8s.io", "kind": kind, "name": "t"}});
        json!({
            "machineSet": {"spec": {"template": {"spec": {"version": version, "bootstrap": bootstrap}}}},
            "bootstrapConfigTemplate": {"spec": {"template": {"spec": config}}},
        })
    }

    /// What the patches for the MachineSet and the template set in `spec.template.spec`.
    fn patched(current: &Value, desired: &Value) -> [Option<Value>; 2] {
        let request = json!({"current": current, "desired": desired}).to_string();
        let answer = answer(&serde_json::from_str(&request).unwrap());
        assert_eq!(answer["status"], "Success");
        ["machineSetPatch", "bootstrapConfigTemplatePatch"].map(|name| {
            let text = STANDARD.decode(answer.get(name)?["patch"].as_str().unwrap()).unwrap();
            Some(serde_json::from_slice::<Value>(&text).unwrap()["spec"]["template"]["spec"].take())
        })
    }

    #[test]
    fn c23_version_url_and_checksums_are_patched_and_nothing_else() {
        let current =
            objects(OURS, "v1.35.7+k0s", &json!({"version": "v1.35.7", "downloadSHA256": {"arm": "a"}}));
        let config =
            json!({"downloadURL": "https://h/{version}", "downloadSHA256": {"amd64": "b"}, "args": ["-d"]});
        let of_template = json!({
            "version": null, "downloadURL": "https://h/{version}",
            "downloadSHA256": {"amd64": "b", "arm64": null, "arm": null},
        });
        assert_eq!(
            patched(&current, &objects(OURS, "v1.36.3+k0s", &config)),
            [Some(json!({"version": "v1.36.3+k0s"})), Some(of_template)]
        );
    }

    #[test]
    fn c23_other_providers_and_what_autopilot_cannot_do_get_an_empty_answer() {
        let (old, new, plain) = ("v1.35.7", "v1.36.3", &json!({}));
        let (from, kubeadm) = (objects(OURS, old, plain), "KubeadmConfigTemplate");
        assert!(patched(&from, &objects(OURS, "v1.35.6", plain))[0].is_some());
        for (current, desired) in [
            (objects(kubeadm, old, &json!({"version": 3})), objects(kubeadm, new, plain)),
            (objects(kubeadm, old, plain), objects(OURS, new, plain)),
            (from.clone(), objects(kubeadm, new, plain)),
            (from.clone(), objects(OURS, new, &json!({"downloadURL": "oci://r/k0s@sha256:ab"}))),
            (from.clone(), objects(OURS, new, &json!({"provisioner": {"platform": "windows"}}))),
            (from.clone(), objects(OURS, "", plain)),
            (from.clone(), objects(OURS, "v1.36.3+k0s", plain)),
            (objects(OURS, "v1.35.7+k0s", plain), objects(OURS, "v1.36.3+k0s.2", plain)),
            (from.clone(), objects(OURS, new, &json!({"version": "v1.34.3"}))),
        ] {
            assert_eq!(patched(&current, &desired), [None, None], "{desired}");
        }
    }
}
