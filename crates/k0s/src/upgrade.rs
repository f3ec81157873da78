//! Whether a control plane may be changed to another version (H-27).

use crate::Version;

/// A kubelet may be this many minor versions older than the API server.
const KUBELET_SKEW: u32 = 3;

/// The kubelet of a node. It must still be supported after an upgrade.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Kubelet {
    /// The name of the node.
    pub node: String,
    /// The version that it reports.
    pub version: Version,
}

/// The facts on which the decision depends.
#[derive(Clone, Copy, Debug)]
pub struct UpgradeFacts<'a> {
    /// The versions of the pods that run, or the one in the status if none does. Empty for a new cluster.
    pub running: &'a [Version],
    /// The versions of which a pod has been Ready. They may have stored data that an older minor version cannot read.
    pub served: &'a [Version],
    /// The version that the user wants.
    pub target: &'a Version,
    /// The value of the annotation `k0smotron.io/allow-downgrade`, if it is a version.
    pub allow_downgrade: Option<&'a Version>,
    /// The kubelets of the workload cluster. Empty if it cannot be reached, because the upgrade may be the repair.
    pub kubelets: &'a [Kubelet],
}

/// Why the version is not changed. The condition has the reason `UpgradeBlocked`.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum UpgradeBlocked {
    /// The change is more than one minor version, or the major version differs.
    #[error(
        "version skip: from {from} to {to} is more than one minor version; upgrade one minor version at a time"
    )]
    VersionSkip {
        /// The version that runs.
        from: Version,
        /// The version that the user wants.
        to: Version,
    },
    /// The target is an older minor version than one of which a pod has been Ready.
    #[error(
        "Kubernetes does not support the downgrade from {from} to {to}; to do it all the same, set annotation k0smotron.io/allow-downgrade: {to}"
    )]
    Downgrade {
        /// The version that runs.
        from: Version,
        /// The version that the user wants.
        to: Version,
    },
    /// Some kubelets are too old for the new version.
    #[error("these nodes are more than {KUBELET_SKEW} minor versions older than {to}: {}; upgrade them first", .nodes.join(", "))]
    OldKubelets {
        /// The version that the user wants.
        to: Version,
        /// Names of the nodes with their versions.
        nodes: Vec<String>,
    },
}

/// Whether the target version may be rolled out. The rules, in order:
///
/// 1. If nothing runs, every version is allowed.
/// 2. Another major version, or a minor version that differs by more than one from that of any pod, is refused.
/// 3. An older minor version than one of which a pod has been Ready is refused, unless the annotation allows this
///    target.
/// 4. A newer minor version is refused while there are nodes that are too old for it.
/// 5. Everything else is allowed: other patch versions and builds, the next minor version, and the way back before a
///    pod of the new minor version has been Ready.
pub fn judge_upgrade(facts: &UpgradeFacts<'_>) -> Result<(), UpgradeBlocked> {
    let UpgradeFacts { running, served, target, allow_downgrade, kubelets } = *facts;
    let far = |from: &&Version| from.major() != target.major() || from.minor().abs_diff(target.minor()) > 1;
    if let Some(from) = running.iter().find(far) {
        return Err(UpgradeBlocked::VersionSkip { from: from.clone(), to: target.clone() });
    }
    let minor = |version: &Version| (version.major(), version.minor());
    let allowed = allow_downgrade.is_some_and(|version| version.completed() == target.completed());
    let above = served.iter().filter(|version| minor(version) > minor(target)).max();
    if let Some(from) = above.filter(|_| !allowed) {
        return Err(UpgradeBlocked::Downgrade { from: from.clone(), to: target.clone() });
    }
    let rises = running.iter().any(|version| minor(version) < minor(target));
    too_old_kubelets(kubelets, target).filter(|_| rises).map_or(Ok(()), Err)
}

/// The objection to this target, if it would not support some of these kubelets.
pub fn too_old_kubelets(kubelets: &[Kubelet], target: &Version) -> Option<UpgradeBlocked> {
    let old: Vec<_> = kubelets
        .iter()
        .filter(|kubelet| kubelet.version.minor().saturating_add(KUBELET_SKEW) < target.minor())
        .map(|kubelet| format!("{} ({})", kubelet.node, kubelet.version))
        .collect();
    (!old.is_empty()).then(|| UpgradeBlocked::OldKubelets { to: target.clone(), nodes: old })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn version(text: &str) -> Version {
        text.parse().unwrap()
    }

    fn judge(
        running: &[&str],
        served: &[&str],
        target: &str,
        allow: Option<&str>,
    ) -> Result<(), UpgradeBlocked> {
        let parse = |texts: &[&str]| texts.iter().map(|text| version(text)).collect::<Vec<_>>();
        judge_upgrade(&UpgradeFacts {
            running: &parse(running),
            served: &parse(served),
            target: &version(target),
            allow_downgrade: allow.map(version).as_ref(),
            kubelets: &[],
        })
    }

    #[test]
    fn h27_other_patch_versions_and_the_next_minor_version_are_allowed() {
        let now = ["v1.35.4+k0s.0"];
        for target in ["v1.35.4+k0s.1", "v1.35.9+k0s.0", "v1.35.1+k0s.0", "v1.36.1+k0s.0", "v1.35.4"] {
            assert_eq!(judge(&now, &now, target, None), Ok(()), "{target}");
        }
        assert_eq!(judge(&[], &[], "v1.31.6", None), Ok(()));
    }

    #[test]
    fn h27_more_than_one_minor_version_is_refused_also_during_a_rollout() {
        let now = ["v1.35.4+k0s.0"];
        for target in ["v1.37.0+k0s.0", "v1.33.0+k0s.0", "v2.0.0"] {
            assert!(
                matches!(judge(&now, &now, target, None), Err(UpgradeBlocked::VersionSkip { .. })),
                "{target}"
            );
        }
        let both = ["v1.36.1+k0s.0", "v1.35.4+k0s.0"];
        assert!(matches!(judge(&both, &both, "v1.37.0", None), Err(UpgradeBlocked::VersionSkip { .. })));
    }

    #[test]
    fn h27_the_way_back_is_open_until_a_pod_of_the_new_minor_version_has_been_ready() {
        let running = ["v1.36.1+k0s.0", "v1.35.4+k0s.0"];
        assert_eq!(judge(&running, &["v1.35.4+k0s.0"], "v1.35.4+k0s.0", None), Ok(()));
        let refusal = judge(&running, &running, "v1.35.4+k0s.0", None).unwrap_err();
        assert!(refusal.to_string().contains("k0smotron.io/allow-downgrade: v1.35.4+k0s.0"), "{refusal}");
        assert_eq!(judge(&running, &running, "v1.35.4+k0s.0", Some("v1.35.4-k0s.0")), Ok(()));
        assert!(judge(&running, &running, "v1.35.4+k0s.0", Some("v1.35.3")).is_err());
    }

    #[test]
    fn h27_old_kubelets_block_the_next_minor_version_and_nothing_else() {
        let kubelets = [
            Kubelet { node: "old".into(), version: version("v1.32.9+k0s") },
            Kubelet { node: "new".into(), version: version("v1.33.1+k0s") },
        ];
        let running = [version("v1.35.4+k0s.0")];
        let judge = |target: &str| {
            judge_upgrade(&UpgradeFacts {
                running: &running,
                served: &running,
                target: &version(target),
                allow_downgrade: None,
                kubelets: &kubelets,
            })
        };
        let refusal = judge("v1.36.1+k0s.0").unwrap_err();
        assert!(
            matches!(&refusal, UpgradeBlocked::OldKubelets { nodes, .. } if nodes.len() == 1),
            "{refusal}"
        );
        assert!(refusal.to_string().contains("old (v1.32.9+k0s.0)"), "{refusal}");
        assert_eq!(judge("v1.35.5+k0s.0"), Ok(()));
    }
}
