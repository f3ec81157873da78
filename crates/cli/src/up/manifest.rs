//! The cluster that `up` creates.

use std::time::Duration;

use anyhow::{Result, ensure};
use api::HostedCluster;
use api::time_to_live::DELETE_AFTER;
use cluster_api::names::{LABEL_LIMIT, is_dns_label};
use cluster_api::{Validate as _, ValidationError};
use serde_json::{Value, json};

use super::{Options, lean, worker_pod, workers};

/// How long a cluster outlives a CI job that is killed.
const WITH_A_COMMAND: Duration = Duration::from_mins(10);

impl Options {
    pub(super) fn time_to_live(&self) -> Option<Duration> {
        self.ttl.or((!self.command.is_empty()).then_some(WITH_A_COMMAND)).filter(|time| !time.is_zero())
    }
}

/// A duration as annotations and specs want it, rounded up.
pub fn in_seconds(time: Duration) -> String {
    format!("{}s", time.as_millis().div_ceil(1000))
}

/// Parses the argument.
pub(super) fn name(text: &str) -> Result<String, &'static str> {
    if text.len() > LABEL_LIMIT {
        Err("use at most 63 characters, because Services are named after the cluster")
    } else if !is_dns_label(text) {
        Err("use lower-case letters, digits and hyphens, and no hyphen at the beginning or the end")
    } else {
        Ok(text.to_owned())
    }
}

pub(super) fn of(options: &Options, namespace: &str, seed: u64) -> Result<Value> {
    let name = options.name.clone().unwrap_or_else(|| format!("k0s-{:08x}", seed >> 32));
    let mut metadata = json!({"name": name, "namespace": namespace});
    // sqlite starts fastest and costs least, but a cluster that stays has to survive the drain of its node.
    let storage = if let Some(time) = options.time_to_live() {
        metadata["annotations"] = json!({DELETE_AFTER: in_seconds(time)});
        json!({"type": "kine"})
    } else {
        json!({"type": "etcd", "etcd": {"autoDeletePVCs": true}})
    };
    let mut spec = json!({"storage": storage, "service": {"type": options.expose}});
    if options.expose == "NodePort" {
        spec["service"]["portAllocation"] = json!("Auto");
    }
    if options.restricted {
        spec["podSecurity"] = json!("Restricted");
    }
    if options.workers > 0 {
        ensure!(
            name.len() <= workers::LONGEST_NAME,
            "with --workers the name can have {} characters, because their StatefulSet is named after it",
            workers::LONGEST_NAME
        );
        spec["k0sConfig"] = worker_pod::k0s_config(options.version.as_deref());
        // Without a request like theirs, busy workers on the same node would starve their control plane.
        spec["resources"] = json!({"requests": {"cpu": "100m"}});
        // Workers wait for the endpoints of the Service `kubernetes`, which k0s first writes after ten seconds. The API server
        // writes its pod's address at once, but hosts outside cannot reach that.
        if options.expose == "ClusterIP" {
            spec["controlPlaneFlags"] = json!(["--disable-components=endpoint-reconciler"]);
        }
    }
    ensure!(options.workers > 0 || options.load.is_empty(), "--load needs workers; add --workers 1");
    for (field, value) in [("version", &options.version), ("image", &options.image)] {
        if let Some(value) = value {
            spec[field] = json!(value);
        }
    }
    if options.time_to_live().is_some() {
        lean::apply(&mut spec);
    }
    let manifest =
        json!({"apiVersion": "k0smotron.io/v1beta2", "kind": "Cluster", "metadata": metadata, "spec": spec});
    let errors = serde_json::from_value::<HostedCluster>(manifest.clone())?.errors();
    let message = ValidationError::join(&errors)
        .replace(r#"spec.podSecurity: "Restricted":"#, "--restricted")
        .replace("upgrade with spec.version first", "choose another --version");
    ensure!(errors.is_empty(), "{}", message.replace("spec.", "--"));
    Ok(manifest)
}

#[cfg(test)]
mod tests {
    use clap::Parser as _;

    use super::*;

    fn manifest(arguments: &str) -> Result<Value> {
        let parsed = crate::Arguments::try_parse_from(format!("plug-in up {arguments}").split_whitespace())?;
        let crate::Command::Up(options) = parsed.command else { unreachable!() };
        of(&options, "n", 1)
    }

    #[test]
    fn only_a_cluster_that_stays_gets_a_volume() {
        for (arguments, time, storage) in [
            ("a", json!(null), "etcd"),
            ("--ttl 0", json!(null), "etcd"),
            ("--ttl 1h", json!("3600s"), "kine"),
            ("-- make e2e", json!("600s"), "kine"),
        ] {
            let manifest = manifest(arguments).unwrap();
            assert_eq!(manifest["metadata"]["annotations"][DELETE_AFTER], time, "{arguments}");
            assert_eq!(manifest["spec"]["storage"]["type"], storage, "{arguments}");
        }
    }

    #[test]
    fn node_ports_are_chosen_by_kubernetes_so_that_clusters_do_not_collide() {
        assert_eq!(manifest("--expose NodePort").unwrap()["spec"]["service"]["portAllocation"], "Auto");
    }

    #[test]
    fn only_the_flag_restricts_the_pods() {
        assert_eq!(manifest("--restricted").unwrap()["spec"]["podSecurity"], "Restricted");
        assert_eq!(manifest("a").unwrap()["spec"].get("podSecurity"), None);
    }

    #[test]
    fn coredns_is_patched_only_where_k0s_knows_patches() {
        for (version, patched) in [("", true), ("--version 1.36.1", true), ("--version v1.35.7+k0s.0", false)]
        {
            let manifest = manifest(&format!("--workers 2 {version}")).unwrap();
            assert_eq!(
                manifest.pointer("/spec/k0sConfig/spec/network/coreDNS").is_some(),
                patched,
                "{version}"
            );
        }
    }

    #[test]
    fn bad_input_is_refused_with_its_remedy() {
        for (arguments, remedy) in [
            (&*"a".repeat(64), "at most 63"),
            (&format!("--workers 1 {}", "a".repeat(46)), "45 characters"),
            ("My.Cluster", "lower-case"),
            ("--load app.tar", "--workers 1"),
            ("--ttl 2d", "48h"),
            ("--version latest", "--version"),
            ("--restricted --version v1.35.7+k0s.0", "--restricted"),
        ] {
            let error = manifest(arguments).unwrap_err().to_string();
            assert!(error.contains(remedy), "{error}");
        }
    }
}
