//! Flags on which a newer etcd or kubelet exits (H-165, I-46).

/// The `--experimental-*` flags that have become feature gates of etcd. The others have only lost that prefix.
const ETCD_GATES: [(&str, &str); 6] = [
    ("compact-hash-check-enabled", "CompactHashCheck"),
    ("enable-lease-checkpoint", "LeaseCheckpoint"),
    ("enable-lease-checkpoint-persist", "LeaseCheckpointPersist"),
    ("initial-corrupt-check", "InitialCorruptCheck"),
    ("stop-grpc-service-on-defrag", "StopGRPCServiceOnDefrag"),
    ("txn-mode-write-with-shared-buffer", "TxnModeWriteWithSharedBuffer"),
];

/// Kubernetes 1.37 also removes `containerd` and `containerd-namespace`, but k0s builds its kubelet with these two.
pub(crate) const OF_CADVISOR: [&str; 16] = [
    "application-metrics-count-limit",
    "boot-id-file",
    "container-hints",
    "enable-load-reader",
    "event-storage-age-limit",
    "event-storage-event-limit",
    "global-housekeeping-interval",
    "log-cadvisor-usage",
    "machine-id-file",
    "storage-driver-buffer-duration",
    "storage-driver-db",
    "storage-driver-host",
    "storage-driver-password",
    "storage-driver-secure",
    "storage-driver-table",
    "storage-driver-user",
];

/// Why etcd 3.7 would not start with flags of these names, which have no dashes in front, and the remedy. It has no
/// values, because those can be secret.
pub fn unknown_to_etcd_3_7<'a>(names: impl IntoIterator<Item = &'a str>) -> Option<String> {
    let remedy = |name: &str| {
        let Some(rest) = name.strip_prefix("experimental-") else {
            return matches!(name, "discovery" | "discovery-proxy").then(|| format!("remove --{name}"));
        };
        Some(match ETCD_GATES.iter().find(|(flag, _)| *flag == rest) {
            Some((_, gate)) => {
                format!("replace --{name} with the entry {gate}=<true or false> in --feature-gates")
            }
            None => format!("replace --{name} with --{rest}"),
        })
    };
    let remedies: Vec<_> = names.into_iter().filter_map(remedy).collect();
    (!remedies.is_empty()).then(|| {
        format!("etcd 3.7 does not start with flags that it has removed; {}", remedies.join(", and "))
    })
}

/// The flags in a value of `--kubelet-extra-args` that the kubelet of k0s 1.37 lacks, with their dashes.
pub(crate) fn of_cadvisor(arguments: &str) -> Vec<String> {
    let words = || arguments.split(|it: char| it.is_whitespace() || it == '"' || it == '\'');
    // The kubelet reads `_` as `-`.
    let has = |name: &&str| {
        words()
            .filter_map(|it| it.strip_prefix("--")?.split('=').next())
            .any(|it| it.replace('_', "-") == *name)
    };
    OF_CADVISOR.into_iter().filter(has).map(|name| format!("--{name}")).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn h165_each_removed_flag_of_etcd_is_named_with_its_replacement() {
        let names = ["experimental-corrupt-check-time", "log-level", "experimental-initial-corrupt-check"];
        let why = unknown_to_etcd_3_7(names).unwrap();
        assert!(why.contains("with --corrupt-check-time") && why.contains("InitialCorruptCheck="), "{why}");
        assert!(unknown_to_etcd_3_7(["discovery-proxy"]).unwrap().ends_with("remove --discovery-proxy"));
        assert_eq!(unknown_to_etcd_3_7(["corrupt-check-time", "discovery-srv"]), None);
    }

    #[test]
    fn i46_the_kubelet_of_k0s_keeps_three_flags_of_cadvisor() {
        assert!(
            of_cadvisor("--containerd=/a --containerd-namespace=b --housekeeping-interval=1s").is_empty()
        );
        assert_eq!(
            of_cadvisor("'--machine_id_file=/a --node-labels=a=--boot-id-file --enable-load-reader'"),
            ["--enable-load-reader", "--machine-id-file"]
        );
    }
}
