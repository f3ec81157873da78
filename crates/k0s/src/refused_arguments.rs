//! The arguments on which k0s or its kubelet exits, or with which the API server refuses the Node (C-92).
//!
//! The lists have the flags of all releases from 1.30 to 1.37, so that nothing is reported that some release accepts. No
//! text repeats a value that could be a secret.

use crate::args::KUBELET;
use crate::flags::{is_boolean, is_boolean_value};
use crate::install::unquoted;
use crate::node_labels::{is_name, is_word};
use crate::{Flag, Role, flags, has_expansion, is_workerish, kubelet_values, shell_words};

const OF_WORKER: &str = "cidr-range cri-socket d data-dir debug debugListenOn e enable-cloud-provider env feature-gates force \
    ignore-pre-flight-checks iptables-mode kubelet-extra-args kubelet-root-dir l labels logging profile start status-socket \
    taints token-file v verbose";
const OF_CONTROLLER: &str = "api-server-stop-timeout c config disable-components enable-dynamic-config \
    enable-k0s-cloud-provider enable-metrics-scraper enable-worker k0s-cloud-provider-port \
    k0s-cloud-provider-update-frequency kube-controller-manager-extra-args no-taints single";
const COMPONENTS: &str = "applier-manager autopilot control-api coredns csr-approver endpoint-reconciler helm \
    konnectivity-server kube-controller-manager kube-proxy kube-scheduler metrics-server network-provider node-role \
    system-rbac update-prober windows-node worker-config";
const WITH_LOG_LEVEL: &str =
    "containerd etcd konnectivity-server kube-apiserver kube-controller-manager kube-scheduler kubelet";
const OF_KUBELET: &str = "address allowed-unsafe-sysctls anonymous-auth authentication-token-webhook \
    authentication-token-webhook-cache-ttl authorization-mode authorization-webhook-cache-authorized-ttl \
    authorization-webhook-cache-unauthorized-ttl bootstrap-kubeconfig cert-dir cgroup-driver cgroup-root cgroups-per-qos \
    client-ca-file cloud-provider cluster-dns cluster-domain config config-dir container-log-max-files container-log-max-size \
    container-runtime-endpoint containerd containerd-namespace contention-profiling cpu-cfs-quota cpu-cfs-quota-period \
    cpu-manager-policy cpu-manager-policy-options cpu-manager-reconcile-period enable-controller-attach-detach \
    enable-debugging-handlers enable-server enforce-node-allocatable event-burst event-qps eviction-hard \
    eviction-max-pod-grace-period eviction-minimum-reclaim eviction-pressure-transition-period eviction-soft \
    eviction-soft-grace-period exit-on-lock-contention experimental-allocatable-ignore-eviction experimental-mounter-path \
    fail-cgroupv1 fail-swap-on feature-gates file-check-frequency hairpin-mode healthz-bind-address healthz-port \
    hostname-override housekeeping-interval http-check-frequency image-credential-provider-bin-dir \
    image-credential-provider-config image-gc-high-threshold image-gc-low-threshold image-service-endpoint \
    kernel-memcg-notification kube-api-burst kube-api-content-type kube-api-qps kube-reserved kube-reserved-cgroup kubeconfig \
    kubelet-cgroups local-storage-capacity-isolation lock-file log-flush-frequency log-json-info-buffer-size \
    log-json-split-stream log-text-info-buffer-size log-text-split-stream logging-format make-iptables-util-chains manifest-url \
    manifest-url-header max-open-files max-pods maximum-dead-containers maximum-dead-containers-per-container \
    memory-manager-policy minimum-container-ttl-duration minimum-image-ttl-duration node-ip node-labels node-status-max-images \
    node-status-update-frequency oom-score-adj pod-cidr pod-manifest-path pod-max-pids pods-per-core port \
    protect-kernel-defaults provider-id qos-reserved read-only-port register-node register-with-taints registry-burst \
    registry-qps reserved-cpus reserved-memory resolv-conf root-dir rotate-certificates rotate-server-certificates runonce \
    runtime-cgroups runtime-request-timeout seccomp-default serialize-image-pulls streaming-connection-idle-timeout \
    sync-frequency system-cgroups system-reserved system-reserved-cgroup tls-cert-file tls-cipher-suites tls-min-version \
    tls-private-key-file topology-manager-policy topology-manager-policy-options topology-manager-scope v version vmodule \
    volume-plugin-dir volume-stats-agg-period windows-priorityclass windows-service";
/// Flags of the kubelet, and the release that has removed them.
const REMOVED: [(&str, &str); 3] = [
    ("keep-terminated-pod-volumes iptables-drop-bit iptables-masquerade-bit", "1.31"),
    ("cloud-config register-schedulable", "1.34"),
    ("pod-infra-container-image", "1.35"),
];
/// k0s gives it to a controller with a kubelet.
const CONTROLLER_TAINT: &str = "node-role.kubernetes.io/control-plane";

fn has(list: &str, name: &str) -> bool {
    list.split(' ').any(|it| it == name)
}

/// What the host fills in has no form yet.
fn is_final(text: &str) -> bool {
    !has_expansion(text) && !text.contains('{')
}

/// Cause and remedy for each such argument of `k0s install`. Labels have rules of their own.
pub fn refused_arguments(role: Role, arguments: &[String]) -> Vec<String> {
    let all = flags(arguments);
    let values = |name: &'static str| all.iter().filter(move |it| it.name == name).filter_map(|it| it.value);
    let mut refused: Vec<_> = all.iter().filter_map(|flag| of_k0s(role, flag)).collect();
    let is_value =
        |word: &String| all.iter().any(|it| it.value.is_some_and(|value| std::ptr::eq(value, word.as_str())));
    if arguments.iter().any(|it| !it.starts_with('-') && is_final(it) && !is_value(it)) {
        refused.push("k0s exits on a word that is no flag; write values as --flag=value".to_owned());
    }
    if role == Role::Worker || is_workerish(arguments) {
        let is_on = |name| all.iter().rfind(|it| it.name == name).is_some_and(Flag::is_true);
        let is_tainted = role == Role::Controller && !is_on("--no-taints") && !is_on("--single");
        refused.extend(of_taints(values("--taints"), is_tainted));
        let extra = values(KUBELET).flat_map(|text| shell_words(unquoted(text)).unwrap_or_default());
        refused.extend(extra.flat_map(|word| of_kubelet(&word.text)));
    }
    refused.dedup();
    refused
}

fn of_k0s(role: Role, flag: &Flag<'_>) -> Option<String> {
    let (name, bare) = (flag.name, flag.name.trim_start_matches('-'));
    // A short flag may have its value attached.
    let bare = if name.starts_with("--") { bare } else { bare.get(..1)? };
    if is_final(name) && !has(OF_WORKER, bare) && !(role == Role::Controller && has(OF_CONTROLLER, bare)) {
        let name = name.split(' ').next()?;
        let remedy =
            if has(OF_KUBELET, bare) { &format!("move it to {KUBELET}") } else { "correct or remove it" };
        return Some(format!("k0s exits on the unknown flag {name:.64}; {remedy}"));
    }
    let value = flag.value.filter(|it| is_final(it))?;
    let mut items = value.split(',');
    let remedy = match name {
        _ if is_boolean(name) && !is_boolean_value(value) => "use true or false",
        "--cri-socket" if !value.is_empty() && !value.starts_with("remote:") => "begin it with remote:",
        "--iptables-mode" if !value.is_empty() && !has("auto nft legacy", value) => "use auto, nft or legacy",
        "--disable-components" if !value.is_empty() && !items.clone().all(|it| has(COMPONENTS, it)) => {
            "use the names in `k0s controller --help`"
        }
        "--logging" | "-l"
            if !items.all(|it| it.split_once('=').is_some_and(|(of, _)| has(WITH_LOG_LEVEL, of))) =>
        {
            "write each item as component=level, with the names in `k0s worker --help`"
        }
        _ => return None,
    };
    Some(format!("k0s fails with this value of {name}; {remedy}"))
}

/// k0s splits at blanks, and passes each word on as `name=value`.
fn of_kubelet(word: &str) -> Vec<String> {
    let Some((flag, value)) = word.split_once('=') else {
        let why = format!(
            "the kubelet exits on a word without \"=\" in {KUBELET}; write each as --flag=value, also --flag=true"
        );
        return Vec::from_iter(is_final(word).then_some(why));
    };
    let name = flag.trim_start_matches('-').replace('_', "-");
    let why = match &*name {
        "register-with-taints" => return of_taints([value].into_iter(), false),
        "cloud-provider" if is_final(value) && !["", "external"].contains(&value) => {
            "the kubelet exits on this value of --cloud-provider; use external".to_owned()
        }
        _ if let Some((_, release)) = REMOVED.iter().find(|(names, _)| has(names, &name)) => {
            format!("from {release} on, the kubelet exits on the flag --{name}; remove it")
        }
        _ if let Some(form) = kubelet_values::expected(&name, value).filter(|_| is_final(value)) => {
            format!("the kubelet exits on this value of --{name}; use {form}")
        }
        _ if !is_final(flag)
            || has(OF_KUBELET, &name)
            || crate::removed_flags::OF_CADVISOR.contains(&&*name) =>
        {
            return Vec::new();
        }
        _ => format!("the kubelet exits on the unknown flag {flag:.64}; correct or remove it"),
    };
    vec![why]
}

fn of_taints<'a>(lists: impl Iterator<Item = &'a str>, is_tainted: bool) -> Vec<String> {
    let mut observed = Vec::from_iter(is_tainted.then_some((CONTROLLER_TAINT, "NoSchedule")));
    let taints = lists.filter(|list| is_final(list) && !list.is_empty()).flat_map(|list| list.split(','));
    let problem = |taint: &'a str| {
        let (pair, effect) = taint.split_once(':').unwrap_or((taint, ""));
        let (key, value) = pair.split_once('=').unwrap_or((pair, ""));
        let remedy = if !has("NoSchedule PreferNoSchedule NoExecute", effect) {
            "end it with :NoSchedule, :PreferNoSchedule or :NoExecute"
        } else if !is_name(key) || !(value.is_empty() || is_word(value)) {
            "write it as key=value:Effect, with the characters of a label and without blanks"
        } else if observed.contains(&(key, effect)) {
            "the Node has that taint already, so remove it"
        } else {
            observed.push((key, effect));
            return None;
        };
        Some(format!("no Node joins with the taint \"{taint:.320}\"; {remedy}"))
    };
    taints.filter_map(problem).collect()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::*;

    fn refused(role: Role, items: &str) -> String {
        let items: Vec<_> = items.split('|').map(str::to_owned).collect();
        refused_arguments(role, &crate::arg_words(&items)).join("\n")
    }

    #[test]
    fn c92_each_kind_of_mistake_has_its_remedy() {
        for (items, remedy) in [
            ("--taints=gpu=true", "end it with :NoSchedule"),
            ("--taints gpu=true:noschedule", "end it with :NoSchedule"),
            ("--taints=gpu", "end it with :NoSchedule"),
            ("--taints=a:NoSchedule, b:NoSchedule", "without blanks"),
            ("--taints=a=1:NoExecute|--taints=a=2:NoExecute", "already"),
            ("--kubelet-extra-args=--register-with-taints=a=b", "end it with"),
            ("--kubelet-extra-args=--max-pods 10", "without \"=\""),
            ("--kubelet-extra-args=--rotate-certificates", "--flag=true"),
            ("--kubelet-extra-args=--max_pod=1", "unknown flag --max_pod"),
            ("--kubelet-extra-args=--cloud-provider=aws", "use external"),
            ("--kubelet-extra-args=--cloud-config=/a", "from 1.34 on"),
            ("--kubelet-extra-args=--max-pods=many", "--max-pods; use a whole number"),
            ("--kubelet-extra-args=--fail-swap-on=no", "true or false"),
            ("--kubelet-extra-args=--sync-frequency=60", "a duration"),
            ("--kubelet-extra-args=--kube-reserved=cpu:1", "key=value"),
            ("--kubelet-extra-args=--eviction-hard=memory.available=1Gi", "memory.available<500Mi"),
            ("--kubelet-extra-args=--feature-gates=NodeSwap", "Name=true"),
            ("--kubelet-extra-args=--address=localhost", "an IP address"),
            ("--kubelet-extra-args=--cpu-manager-policy=Static", "one of none, static"),
            ("--max-pods=10", "move it to --kubelet-extra-args"),
            ("--enable-worker", "unknown flag --enable-worker"),
            ("--debug|true", "no flag"),
            ("--enable-cloud-provider=", "true or false"),
            ("--cri-socket=unix:///run/crio.sock", "remote:"),
            ("--iptables-mode=nftables", "auto, nft or legacy"),
            ("--logging=debug", "component=level"),
        ] {
            let found = refused(Role::Worker, items);
            assert!(found.contains(remedy) && found.lines().count() == 1, "{items}: {found}");
        }
        assert!(refused(Role::Controller, "--disable-components=core-dns").contains("--disable-components"));
        let own = format!("--enable-worker|--taints={CONTROLLER_TAINT}:NoSchedule");
        assert!(refused(Role::Controller, &own).contains("already"));
        assert_eq!(refused(Role::Controller, &format!("{own}|--no-taints")), "");
    }

    #[test]
    fn c92_what_works_or_is_left_to_the_host_is_not_reported() {
        for items in [
            "--taints=a=b:NoSchedule,a:NoExecute,example.com/c=:PreferNoSchedule|--taints=",
            "--taints=$TAINTS|--taints={{ ds.taints }}|$MORE",
            "--kubelet-extra-args=\"--node-ip=$(hostname -I | cut -d ' ' -f 1) --eviction-hard=memory.available<1Gi\"",
            "--kubelet-extra-args=--provider-id={{ ds.meta_data.id }} --max_pods=1 --cloud-provider=external -v=2",
            "--kubelet-extra-args=--max-pods=$PODS --kube-reserved= --feature-gates=A=true,B=0, --pod-max-pids=-1",
            "--labels a=b|--env A=b|-d|-eA=b|--enable-cloud-provider=false|--cri-socket=remote:unix:///a|-l kubelet=3",
        ] {
            let items = items.replace(" | ", " ; ");
            assert_eq!(refused(Role::Worker, &items), "", "{items}");
        }
        assert_eq!(
            refused(Role::Controller, "--taints=a|-c/etc/k0s.yaml|--disable-components=helm,coredns"),
            ""
        );
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(92), ..ProptestConfig::default() })]

        #[test]
        fn no_text_repeats_a_value_that_could_be_secret(flag in "-{0,2}[a-cé-]{0,6}", glue in "[= |]") {
            let items = format!("{flag}{glue}hunter2|{KUBELET}={flag}{}hunter2", glue.replace('|', " "));
            prop_assert!(!refused(Role::Worker, &items).contains("hunter2"), "{}", items);
        }
    }
}
