//! The script that starts k0s.

use api::defaults::Backend;
use cluster_api::ValidationError;
use serde_json::json;

use super::nats;
use crate::cluster::customise;
use crate::cluster::facts::{Seen, SetFact};
use crate::cluster::labels::Component;
use crate::cluster::wanted::Wanted;

/// Copies the CAs to where k0s expects them. `server.*` are deleted, so that k0s issues them again for the names in the
/// current configuration. k0s issues its other certificates at each start anyway, for one year.
const COPY_CAS: &str = "mkdir -p /var/lib/k0s/pki\n\
    rm -f /var/lib/k0s/pki/server.*\n\
    cp /run/k0smotron/pki/* /var/lib/k0s/pki/\n";

/// k0s creates the folders for its own manifests seconds before it fills them. On a new volume, a pod that leads at once
/// would apply the empty folders, and so delete kube-proxy and CoreDNS from the workload cluster. k0s applies no folder
/// with a file that it cannot read, so there is such a file until k0s has stopped adding its own.
const HOLD: &str = r#"for stack in $stacks; do
  folder=/var/lib/k0s/manifests/$stack
  mkdir -p "$folder" && echo '[k0s has not filled this folder yet' > "$folder/hold.yaml" || continue
  (
    before=
    while sleep 2 && [ -d "$folder" ]; do
      set -- "$folder"/*.yaml
      if [ $# -gt 1 ] && [ "$*" = "$before" ]; then rm "$folder/hold.yaml"; break; fi
      before=$*
    done
  ) &
done
"#;

/// After 305 days k0s needs new certificates (H-12). Deleting the pod would delete its emptyDir with the data, so only
/// the container restarts.
const SECONDS_OF_305_DAYS: &str = "26352000";

/// The script.
fn generated(wanted: &Wanted<'_>) -> String {
    let mut parts = vec![COPY_CAS.to_owned()];
    let stacks = stacks(wanted);
    // With sqlite the manifests are on the same volume as the cluster itself.
    if wanted.spec.backend() != Backend::Sqlite && !stacks.is_empty() {
        parts.push(format!("stacks='{}'\n{HOLD}", stacks.join(" ")));
    }
    if wanted.runs_nats() {
        // k0s runs kine as this user, or as root if the image lacks it.
        parts.push(format!("chown -R kube-apiserver {} || true\n", nats::DATA));
    }
    let limit = if wanted.loses_data_with_its_pod() {
        format!("timeout {SECONDS_OF_305_DAYS} ")
    } else {
        String::new()
    };
    parts.push(format!("exec {limit}k0s \"$@\"\n"));
    parts.concat()
}

/// The command that runs the script. One that a patch has replaced needs the time limit too.
pub fn command(wanted: &Wanted<'_>) -> Vec<String> {
    let script = wanted.script.clone().unwrap_or_else(|| generated(wanted));
    let lacks_limit = wanted.loses_data_with_its_pod() && !script.contains(SECONDS_OF_305_DAYS);
    let limit = ["timeout", SECONDS_OF_305_DAYS].into_iter().filter(|_| lacks_limit);
    limit.chain(["/bin/sh", "-ec", &script]).map(str::to_owned).collect()
}

/// Whether the pods of a StatefulSet have a script that restarts k0s, which is known also while their data source is not.
pub fn restarts_itself(set: &Seen<SetFact>) -> bool {
    set.fact.template.contains(SECONDS_OF_305_DAYS)
}

/// The folders that k0s is going to fill.
fn stacks(wanted: &Wanted<'_>) -> Vec<&'static str> {
    let network: &[_] = match wanted.config.network_provider() {
        "kuberouter" => &["kuberouter"],
        "calico" => &["calico_init", "calico"],
        _ => &[],
    };
    let by_component: [(_, &[_]); 4] = [
        ("coredns", &["coredns"]),
        ("kube-proxy", &["kubeproxy"]),
        ("metrics-server", &["metricserver"]),
        ("network-provider", network),
    ];
    let enabled =
        by_component.into_iter().filter(|(component, _)| !k0s::is_disabled(&wanted.flags, component));
    enabled.flat_map(|(_, folders)| folders).copied().collect()
}

/// The script after its patches, if they change it. In the pod template it has a revision, and rolls out like any other
/// change, which the content of a ConfigMap would not.
pub fn patched(wanted: &Wanted<'_>) -> Result<Option<String>, ValidationError> {
    const KEY: &str = "k0smotron-entrypoint.sh";
    if customise::patches(wanted, customise::ENTRYPOINT).next().is_none() {
        return Ok(None);
    }
    let (name, script) = (format!("kmc-entrypoint-{}-config", wanted.origin.name), generated(wanted));
    let map = wanted.origin.object(
        ("v1", "ConfigMap"),
        &name,
        Component::Entrypoint,
        json!({"data": {KEY: script}}),
    );
    let patched = customise::text(wanted, map, KEY)?;
    // The kubelet would expand variables in it.
    Ok((patched != script).then(|| patched.replace('$', "$$")))
}

#[cfg(test)]
mod tests {
    use std::process::Command;

    use super::HOLD;

    #[test]
    fn a_folder_is_held_until_k0s_has_filled_it() {
        let hold = HOLD.replace("/var/lib/k0s/manifests", ".").replace("sleep 2", "sleep 0.02");
        let script = format!(
            r#"work=$(mktemp -d); cd "$work"; stacks='filled removed empty'
            {hold}
            touch filled/own.yaml; rm -r removed
            for _ in $(seq 500); do [ -e filled/hold.yaml ] || break; sleep 0.02; done
            echo */*; rm -r filled empty; wait; rmdir "$work""#
        );
        let out = Command::new("sh").args(["-ec", &script]).output().unwrap();
        assert_eq!(String::from_utf8_lossy(&out.stdout), "empty/hold.yaml filled/own.yaml\n");
    }
}
