//! The values of flags on which the kubelet exits (C-92).

use std::net::IpAddr;

use crate::flags::is_boolean_value;
use crate::parse_duration;

const BOOLEANS: &str = "anonymous-auth authentication-token-webhook cgroups-per-qos contention-profiling cpu-cfs-quota \
    enable-controller-attach-detach enable-debugging-handlers enable-server exit-on-lock-contention \
    experimental-allocatable-ignore-eviction fail-cgroupv1 fail-swap-on kernel-memcg-notification \
    local-storage-capacity-isolation log-json-split-stream log-text-split-stream make-iptables-util-chains \
    protect-kernel-defaults register-node rotate-certificates rotate-server-certificates runonce seccomp-default \
    serialize-image-pulls";
const INTEGERS: &str = "container-log-max-files event-burst event-qps eviction-max-pod-grace-period healthz-port \
    image-gc-high-threshold image-gc-low-threshold kube-api-burst kube-api-qps max-open-files max-pods maximum-dead-containers \
    maximum-dead-containers-per-container node-status-max-images oom-score-adj pod-max-pids pods-per-core port read-only-port \
    registry-burst registry-qps v";
const DURATIONS: &str = "authentication-token-webhook-cache-ttl authorization-webhook-cache-authorized-ttl \
    authorization-webhook-cache-unauthorized-ttl cpu-cfs-quota-period cpu-manager-reconcile-period \
    eviction-pressure-transition-period file-check-frequency housekeeping-interval http-check-frequency log-flush-frequency \
    minimum-container-ttl-duration minimum-image-ttl-duration node-status-update-frequency runtime-request-timeout \
    streaming-connection-idle-timeout sync-frequency volume-stats-agg-period";
const MAPS: &str = "cpu-manager-policy-options eviction-minimum-reclaim eviction-soft-grace-period kube-reserved qos-reserved \
    system-reserved topology-manager-policy-options";
const CHOICES: [(&str, &[&str]); 7] = [
    ("authorization-mode", &["AlwaysAllow", "Webhook"]),
    ("cpu-manager-policy", &["none", "static"]),
    ("hairpin-mode", &["promiscuous-bridge", "hairpin-veth", "none"]),
    ("logging-format", &["text", "json"]),
    ("memory-manager-policy", &["None", "Static", "BestEffort"]),
    ("topology-manager-policy", &["none", "best-effort", "restricted", "single-numa-node"]),
    ("topology-manager-scope", &["container", "pod"]),
];

/// What the value of this flag must be, if it is something else. `name` has no dashes in front.
pub(crate) fn expected(name: &str, value: &str) -> Option<String> {
    let is_among = |names: &str| names.split(' ').any(|it| it == name);
    let all = |fits: fn(&str) -> bool| value.split(',').map(str::trim).all(|it| it.is_empty() || fits(it));
    let (fits, form) = match name {
        _ if is_among(BOOLEANS) => (is_boolean_value(value), "true or false"),
        // Go also reads 0x10 and 1_000.
        _ if is_among(INTEGERS) => {
            (value.starts_with("0x") || value.replace('_', "").parse::<i64>().is_ok(), "a whole number")
        }
        _ if is_among(DURATIONS) => (parse_duration(value).is_some(), "a duration such as 30s"),
        _ if is_among(MAPS) => (all(|it| it.contains('=')), "items of the form key=value"),
        "eviction-hard" | "eviction-soft" => {
            (all(|it| it.contains('<')), "items such as memory.available<500Mi")
        }
        "feature-gates" => (
            all(|it| it.split_once('=').is_some_and(|(_, is_on)| is_boolean_value(is_on))),
            "items of the form Name=true",
        ),
        "address" | "healthz-bind-address" => (all(|it| it.parse::<IpAddr>().is_ok()), "an IP address"),
        _ => {
            let (_, choices) = CHOICES.iter().find(|(flag, _)| *flag == name)?;
            let fits = value.is_empty() || choices.contains(&value);
            return (!fits).then(|| format!("one of {}", choices.join(", ")));
        }
    };
    (!fits).then(|| form.to_owned())
}
