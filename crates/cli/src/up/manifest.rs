//! The cluster that `up` creates.

use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use api::HostedCluster;
use api::time_to_live::DELETE_AFTER;
use cluster_api::names::{LABEL_LIMIT, is_dns_label};
use cluster_api::{Validate as _, ValidationError};
use serde_json::{Value, json};

use super::recipe::Recipe;
use super::{lean, spec_file, worker_pod, workers};

/// A duration as annotations and specs want it, rounded up.
pub fn in_seconds(time: Duration) -> String {
    format!("{}s", time.as_millis().div_ceil(1000))
}

pub fn name(text: &str) -> Result<String, &'static str> {
    if text.len() > LABEL_LIMIT {
        Err("use at most 63 characters, because Services are named after the cluster")
    } else if !is_dns_label(text) {
        Err("use lower-case letters, digits and hyphens, and no hyphen at the beginning or the end")
    } else {
        Ok(text.to_owned())
    }
}

/// Without a `name` it gets a random one. `time` is its time to live.
pub fn of(recipe: &Recipe<'_>, name: Option<&str>, namespace: &str, time: Option<Duration>) -> Result<Value> {
    let name = name.map_or_else(|| format!("k0s-{:08x}", reconcile::clock::seed() >> 32), str::to_owned);
    ensure!(
        recipe.options.workers == 0 || name.len() <= workers::LONGEST_NAME,
        "with --workers the name can have {} characters, because their StatefulSet is named after it",
        workers::LONGEST_NAME
    );
    let mut metadata = json!({"name": name, "namespace": namespace});
    if let Some(time) = time {
        metadata["annotations"] = json!({DELETE_AFTER: in_seconds(time)});
    }
    let spec = spec(recipe, time.is_some())?;
    let manifest =
        json!({"apiVersion": "k0smotron.io/v1beta2", "kind": "Cluster", "metadata": metadata, "spec": spec});
    let cluster =
        serde_path_to_error::deserialize::<_, HostedCluster>(&manifest).context("cannot use --spec")?;
    let errors = cluster.errors();
    let message = ValidationError::join(&errors);
    ensure!(errors.is_empty() || recipe.spec.is_none(), "{message}");
    let message = message
        .replace(r#"spec.podSecurity: "Restricted":"#, "--restricted")
        .replace("upgrade with spec.version first", "choose another --version");
    ensure!(errors.is_empty(), "{}", message.replace("spec.", "--"));
    Ok(manifest)
}

fn spec(Recipe { options, spec: part, .. }: &Recipe<'_>, is_disposable: bool) -> Result<Value> {
    let part = part.as_ref().unwrap_or(&Value::Null);
    let expose = part["service"]["type"].as_str().unwrap_or(&options.expose);
    // sqlite starts fastest and costs least, but a cluster that stays has to survive the drain of its node.
    let storage = part["storage"]["type"].as_str().unwrap_or(if is_disposable { "kine" } else { "etcd" });
    let mut spec = json!({"storage": {"type": storage}, "service": {"type": expose}});
    if storage == "etcd" {
        spec["storage"]["etcd"] = json!({"autoDeletePVCs": true});
    }
    if !part["persistence"].is_null() || (storage != "etcd" && !is_disposable) {
        spec["persistence"] = json!({"autoDeletePVCs": true});
    }
    if expose == "NodePort" {
        spec["service"]["portAllocation"] = json!("Auto");
    }
    if options.workers > 0 {
        ensure!(
            part["k0sConfig"]["spec"]["network"]["provider"] != "custom",
            "workers are not Ready without a network provider, and --prepare runs only after that; remove \
             network.provider from --spec"
        );
        spec["k0sConfig"] = worker_pod::k0s_config(options.version.as_deref().or(part["version"].as_str()));
        // Without a request like theirs, busy workers on the same node would starve their control plane.
        spec["resources"] = json!({"requests": {"cpu": "100m"}});
        // Workers wait for the endpoints of the Service `kubernetes`, which k0s first writes after ten seconds. The API server
        // writes its pod's address at once, but hosts outside cannot reach that.
        if expose == "ClusterIP" {
            spec["controlPlaneFlags"] = json!(["--disable-components=endpoint-reconciler"]);
        }
    }
    ensure!(options.workers > 0 || options.load.is_empty(), "--load needs workers; add --workers 1");
    if is_disposable && ["storage", "persistence", "replicas"].iter().all(|field| part[field].is_null()) {
        lean::apply(&mut spec);
    }
    spec_file::overlay(&mut spec, part);
    let restricted = options.restricted.then_some("Restricted");
    let flags = json!({"podSecurity": restricted, "version": options.version, "image": options.image});
    spec_file::overlay(&mut spec, &flags);
    Ok(spec)
}

#[cfg(test)]
pub(super) mod tests {
    use clap::Parser as _;

    use super::*;

    pub fn manifest(arguments: &str) -> Result<Value> {
        let parsed = crate::Arguments::try_parse_from(format!("plug-in up {arguments}").split_whitespace())?;
        let crate::Command::Up(options) = parsed.command else { unreachable!() };
        of(&options.recipe.read()?, options.name.as_deref(), "n", options.time_to_live())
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

    fn with_spec(part: &str, arguments: &str) -> Result<Value> {
        let file = tempfile::NamedTempFile::new()?;
        std::fs::write(&file, part)?;
        Ok(manifest(&format!("--spec {} {arguments}", file.path().display()))?["spec"].take())
    }

    #[test]
    fn a_part_of_the_spec_adds_to_what_workers_need_and_flags_win() {
        let part = "version: v1.35.7+k0s.0\ncontrolPlaneFlags: [--debug]\nk0sConfig: {spec: {api: {extraArgs: {v: '4'}}}}";
        let spec = with_spec(part, "--workers 1 --version v1.36.3+k0s.0 -- true").unwrap();
        assert_eq!(spec["controlPlaneFlags"], json!(["--disable-components=endpoint-reconciler", "--debug"]));
        assert_eq!(spec["version"], "v1.36.3+k0s.0");
        assert_eq!(spec["k0sConfig"]["spec"]["api"]["extraArgs"]["v"], "4");
        assert_eq!(spec["k0sConfig"]["spec"]["network"]["podCIDR"], "10.242.0.0/16");
        let error = format!("{:#}", with_spec("replicas: many", "").unwrap_err());
        assert!(error.contains("spec.replicas: invalid type"), "{error}");
    }

    #[test]
    fn other_storage_is_deleted_with_the_cluster_and_stops_in_the_usual_way() {
        let etcd = with_spec("storage: {type: etcd}", "-- true").unwrap();
        assert!(etcd["storage"]["etcd"]["autoDeletePVCs"] == true && etcd["podTemplate"].is_null(), "{etcd}");
        assert_eq!(with_spec("storage: {type: kine}", "a").unwrap()["persistence"]["autoDeletePVCs"], true);
    }

    #[test]
    fn bad_input_is_refused_with_its_remedy() {
        for (arguments, remedy) in [
            (&*"a".repeat(64), "at most 63"),
            (&format!("--workers 1 {}", "a".repeat(46)), "45 characters"),
            ("My.Cluster", "lower-case"),
            ("--load app.tar", "--workers 1"),
            ("--ttl 2w", "30d"),
            ("--version latest", "--version"),
            ("--restricted --version v1.35.7+k0s.0", "--restricted"),
        ] {
            let error = manifest(arguments).unwrap_err().to_string();
            assert!(error.contains(remedy), "{error}");
        }
    }
}
