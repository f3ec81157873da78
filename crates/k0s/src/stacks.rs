//! Shell commands that keep k0s from applying its own manifests before it has written all of them (K0S-30).
//!
//! k0s creates the folders of these stacks seconds before it fills them. A controller that leads at once, with a database
//! but without the files, would apply the empty folders. That deletes CoreDNS, Helm releases and the CNI, and with Calico's
//! CRDs the users' policies. k0s applies no folder with a file that it cannot read, so each has one until it is complete.

use crate::{Feature, Flag, Version, flags, is_disabled};

/// Most folders are complete when k0s has written to them and then stopped. Files that are there at the start prove
/// nothing: they may be the user's, or those of an interrupted start.
const HOLD: &str = r#"hold() {
  folder=$manifests/$1
  [ ! -e "$folder/.filled" ] && mkdir -p "$folder" && echo '[k0s has not filled this folder yet' > "$folder/hold.yaml"
}
release() { mv "$folder/hold.yaml" "$folder/.filled"; }
crds() { "$k0s" kubectl --kubeconfig "$manifests/../pki/admin.conf" --request-timeout=10s get crd "$@" --ignore-not-found -o name; }
for stack in $stacks; do
  hold "$stack" && first=$(ls -li "$folder"/*.yaml) || continue
  (
    before=
    while sleep 2 && [ -e "$folder/hold.yaml" ]; do
      now=$(ls -li "$folder"/*.yaml) || continue
      if [ "$now" != "$first" ] && [ "$now" = "$before" ]; then release; fi
      before=$now
    done
  ) &
done
"#;

/// The folder `helm` gets its CRD first, and the Charts, if there are any, after k0s has read their repositories. k0s does
/// not get that far before the CRD exists, so a cluster without the CRD must not wait, and has no Chart to lose.
const HOLD_HELM: &str = r#"if hold helm; then (
  until has_charts || [ ! -e "$folder/hold.yaml" ]; do
    sleep 2
    set -- "$folder"/*.yaml
    [ $# -gt 1 ] || continue
    crd=$(crds charts.helm.k0sproject.io) && [ -z "$crd" ] && break
  done
  release
) & fi
"#;

/// The database may come from a cluster with Calico, whose configuration the user has forgotten to repeat. Then its CRDs
/// stay held, so that the policies are still there when that is corrected.
const UNLESS_CALICO: &str = r#"(
  while sleep 20 && [ -e "$manifests/calico_init/hold.yaml" ]; do
    crd=$(crds -l k0s.k0sproject.io/stack=calico_init) || continue
    [ -n "$crd" ] || rm "$manifests/calico_init/hold.yaml"
    break
  done
) &
"#;

/// k0s writes CoreDNS after the Charts.
const AFTER_DNS: &str = r#"[ -e "$manifests/coredns/.filled" ]"#;
/// Without it only time tells: k0s begins with the Charts just after it has started these processes.
const AFTER_A_MINUTE: &str =
    "{ [ -e /run/k0s/kube-scheduler.pid ] || [ -e /run/k0s/kube-controller-manager.pid ]; } && sleep 60";

/// What decides which stacks a controller writes.
#[derive(Clone, Copy, Debug)]
pub struct Stacks<'a> {
    /// The controller's version. Without one, the stacks of all versions are held.
    pub version: Option<&'a Version>,
    /// The controller's arguments.
    pub arguments: &'a [String],
    /// The controller's network provider. Without one, the stacks of all providers are held.
    pub network_provider: Option<&'a str>,
    /// The controller runs an etcd member.
    pub own_etcd: bool,
}

impl Stacks<'_> {
    /// The commands for each start of k0s, which leave watchers in the background. Both paths are quoted for a shell.
    pub fn hold(&self, data_dir: &str, binary: &str) -> String {
        let runs = |component: &str| !is_disabled(self.arguments, component);
        let has = |feature: Feature| self.version.is_some_and(|it| feature.in_version(it));
        let uses = |provider: &str| {
            runs("network-provider") && self.network_provider.is_none_or(|it| it == provider)
        };
        let scraper = flags(self.arguments).into_iter().rfind(|it| it.name == "--enable-metrics-scraper");
        let all = [
            ("autopilot", runs("autopilot") && !has(Feature::AutopilotWithoutFiles)),
            ("coredns", runs("coredns")),
            ("kubeproxy", runs("kube-proxy")),
            ("metricserver", runs("metrics-server")),
            ("kuberouter", uses("kuberouter")),
            ("calico_init", runs("network-provider")),
            ("calico", uses("calico")),
            ("metrics", scraper.as_ref().is_some_and(Flag::is_true)),
            // The CRD of EtcdMembers.
            ("etcd-member", self.own_etcd && self.version.is_none_or(|it| (30..34).contains(&it.minor()))),
            ("etcd", self.own_etcd && self.version.is_none_or(|it| (34..36).contains(&it.minor()))),
        ];
        let stacks: Vec<_> =
            all.iter().filter_map(|(name, is_written)| is_written.then_some(*name)).collect();
        let has_processes = runs("kube-scheduler") || runs("kube-controller-manager");
        let end = if runs("coredns") { Some(AFTER_DNS) } else { has_processes.then_some(AFTER_A_MINUTE) };
        let end = end.filter(|_| runs("helm") && !has(Feature::ChartsWithoutFiles));
        let helm = end.map_or_default(|end| format!("has_charts() {{ {end}; }}\n{HOLD_HELM}"));
        let calico = if runs("network-provider") && !uses("calico") { UNLESS_CALICO } else { "" };
        format!(
            "manifests={data_dir}/manifests k0s={binary} stacks='{}'\n{HOLD}{helm}{calico}",
            stacks.join(" ")
        )
    }

    /// Whether a script has such commands, in any form that a stored pod template may have.
    pub fn are_held_by(script: &str) -> bool {
        script.contains("/hold.yaml")
    }
}

#[cfg(test)]
mod tests {
    use std::process::Command;

    use super::{AFTER_DNS, HOLD, HOLD_HELM, UNLESS_CALICO};

    /// Runs a script in an empty folder, a hundred times as fast.
    fn output(script: &str) -> String {
        let script = format!(
            r#"work=$(mktemp -d); cd "$work"; manifests=. k0s=k0s stacks=coredns
            has_charts() {{ {AFTER_DNS}; }}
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
    fn after_an_interrupted_start_a_partial_folder_stays_held_and_a_complete_one_is_not_held_again() {
        let files = output(&format!(
            "stacks='complete partial rewritten'; mkdir $stacks
            touch complete/.filled partial/a.yaml partial/hold.yaml rewritten/a.yaml rewritten/hold.yaml
            {HOLD}
            touch new; mv new rewritten/a.yaml; until_gone rewritten/hold.yaml; sleep 2
            echo */hold.yaml; rm -r $stacks"
        ));
        assert_eq!(files, "partial/hold.yaml\n");
    }

    #[test]
    fn charts_are_held_until_k0s_has_written_coredns_if_their_crd_may_exist() {
        for answer in ["echo found", "return 1"] {
            let files = output(&format!(
                "k0s() {{ rm -f unasked; {answer}; }}
                {HOLD}{HOLD_HELM}
                touch helm/crd.yaml
                for _ in 1 2; do touch unasked; until_gone unasked; done; echo helm/*
                touch coredns/coredns.yaml; until_gone helm/hold.yaml; echo helm/*"
            ));
            assert_eq!(files, "helm/crd.yaml helm/hold.yaml\nhelm/crd.yaml\n", "{answer}");
        }
    }

    #[test]
    fn with_another_provider_calico_stays_held_only_if_the_database_has_its_crds() {
        for (answer, held) in [("echo found", "hold.yaml\n"), ("true", "")] {
            let files = output(&format!(
                "stacks=calico_init; k0s() {{ mkdir asked 2> /dev/null && return 1; {answer}; }}
                {HOLD}{UNLESS_CALICO}
                wait $!; ls calico_init; rm -r calico_init"
            ));
            assert_eq!(files, held);
        }
    }

    #[test]
    fn a_new_cluster_gets_the_crd_of_charts_at_once() {
        let files = output(&format!(
            "k0s() {{ true; }}
            {HOLD}{HOLD_HELM}
            touch helm/crd.yaml; until_gone helm/hold.yaml; echo helm/*; touch coredns/coredns.yaml"
        ));
        assert_eq!(files, "helm/crd.yaml\n");
    }
}
