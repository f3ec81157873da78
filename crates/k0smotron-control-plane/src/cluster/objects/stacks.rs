//! The part of the start script that keeps k0s from applying its own manifests before it has written all of them.
//!
//! k0s creates the folders of these stacks seconds before it fills them. On a new volume, a pod that leads at once would
//! apply the empty folders, and so delete kube-proxy, CoreDNS and Helm releases from the workload cluster. k0s applies no
//! folder with a file that it cannot read, so each has such a file until it is complete.

use api::defaults::Backend;
use k0s::Feature;

use crate::cluster::model::wanted::Wanted;

/// Most folders are complete when k0s has stopped adding files.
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

/// The folder `helm` gets its CRD first, and the Charts, if there are any, after k0s has read their repositories. Only then
/// does k0s start the scheduler and the controller manager. It does none of that before the CRD exists, so a cluster without
/// the CRD must not wait, and has no Chart to lose.
const HOLD_HELM: &str = r#"folder=/var/lib/k0s/manifests/helm
if mkdir -p "$folder" && echo '[k0s has not filled this folder yet' > "$folder/hold.yaml"; then (
  until [ -e /run/k0s/kube-scheduler.pid ] || [ -e /run/k0s/kube-controller-manager.pid ]; do
    sleep 2
    set -- "$folder"/*.yaml
    [ $# -gt 1 ] || continue
    crd=$(k0s kubectl --kubeconfig /var/lib/k0s/pki/admin.conf --request-timeout=10s \
      get crd charts.helm.k0sproject.io --ignore-not-found -o name) && [ -z "$crd" ] && break
  done
  rm "$folder/hold.yaml"
) & fi
"#;

/// The commands, if the cluster needs any.
pub fn hold(wanted: &Wanted<'_>) -> String {
    // With sqlite the manifests are on the same volume as the cluster itself.
    if wanted.spec.backend() == Backend::Sqlite {
        return String::new();
    }
    let runs = |component: &str| !k0s::is_disabled(&wanted.flags, component);
    let has = |feature: Feature| feature.in_version(&wanted.version);
    let network: &[_] = match wanted.config.network_provider() {
        "kuberouter" => &["kuberouter"],
        "calico" => &["calico_init", "calico"],
        _ => &[],
    };
    let by_component: [(_, &[_]); 5] = [
        ("autopilot", if has(Feature::AutopilotWithoutFiles) { &[] } else { &["autopilot"] }),
        ("coredns", &["coredns"]),
        ("kube-proxy", &["kubeproxy"]),
        ("metrics-server", &["metricserver"]),
        ("network-provider", network),
    ];
    let enabled = by_component.into_iter().filter(|(component, _)| runs(component));
    let stacks = enabled.flat_map(|(_, folders)| folders).copied().collect::<Vec<_>>().join(" ");
    let mut commands = if stacks.is_empty() { String::new() } else { format!("stacks='{stacks}'\n{HOLD}") };
    let end_is_visible = runs("kube-scheduler") || runs("kube-controller-manager");
    if runs("helm") && !has(Feature::ChartsWithoutFiles) && end_is_visible {
        commands.push_str(HOLD_HELM);
    }
    commands
}

#[cfg(test)]
mod tests {
    use std::process::Command;

    use super::{HOLD, HOLD_HELM};

    /// Runs a script in an empty folder, a hundred times as fast.
    fn output(script: &str) -> String {
        let script = script.replace("/var/lib/k0s/manifests", ".").replace("/run/k0s", ".");
        let script = format!(
            r#"work=$(mktemp -d); cd "$work"
            until_gone() {{ for _ in $(seq 500); do [ -e "$1" ] || break; sleep 2; done; }}
            {script}
            wait; rm -r "$work""#
        );
        let out =
            Command::new("sh").args(["-ec", &script.replace("sleep 2", "sleep 0.02")]).output().unwrap();
        String::from_utf8(out.stdout).unwrap()
    }

    #[test]
    fn a_folder_is_held_until_k0s_has_filled_it() {
        let files = output(&format!(
            "stacks='filled removed empty'
            {HOLD}
            touch filled/own.yaml; rm -r removed; until_gone filled/hold.yaml
            echo */*; rm -r filled empty"
        ));
        assert_eq!(files, "empty/hold.yaml filled/own.yaml\n");
    }

    #[test]
    fn charts_are_held_until_the_scheduler_starts_if_their_crd_may_exist() {
        for answer in ["echo found", "return 1"] {
            let files = output(&format!(
                "k0s() {{ rm -f unasked; {answer}; }}
                {HOLD_HELM}
                touch helm/crd.yaml
                for _ in 1 2; do touch unasked; until_gone unasked; done; echo helm/*
                touch kube-scheduler.pid; until_gone helm/hold.yaml; echo helm/*"
            ));
            assert_eq!(files, "helm/crd.yaml helm/hold.yaml\nhelm/crd.yaml\n", "{answer}");
        }
    }

    #[test]
    fn a_new_cluster_gets_the_crd_of_charts_before_the_scheduler_starts() {
        let files = output(&format!(
            "k0s() {{ true; }}
            {HOLD_HELM}
            touch helm/crd.yaml; until_gone helm/hold.yaml; echo helm/*; touch kube-scheduler.pid"
        ));
        assert_eq!(files, "helm/crd.yaml\n");
    }
}
