//! How a controller leaves the etcd cluster.

use crate::{Feature, Version};

/// How a controller leaves the etcd cluster. That depends on the version of k0s.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum LeaveLevel {
    /// EtcdMember objects cannot be relied on.
    L0,
    /// The leader removes the member at once.
    L1,
    /// The controller stops its etcd while it is still a member, then the leader removes the member.
    L2,
    /// The controller removes its member itself.
    L3,
}

impl LeaveLevel {
    /// The level of a version. Newer minor versions than the known ones have level 3.
    pub fn of(version: &Version) -> Self {
        let levels = [
            (Feature::LeaveRemovesItself, Self::L3),
            (Feature::LeaveStopsTarget, Self::L2),
            (Feature::EtcdMemberReliable, Self::L1),
        ];
        levels
            .into_iter()
            .find(|(feature, _)| feature.in_version(version))
            .map_or(Self::L0, |(_, level)| level)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn how_a_controller_leaves_etcd_depends_on_its_version() {
        let table = [
            (LeaveLevel::L0, &["1.31.5", "1.30.0"][..]),
            (LeaveLevel::L1, &["1.31.6", "1.33.13", "1.34.3", "1.35.0"]),
            (LeaveLevel::L2, &["1.34.4", "1.34.10", "1.35.1", "1.35.4"]),
            (LeaveLevel::L3, &["1.35.5", "1.36.1", "1.37.0-alpha.1"]),
        ];
        for (level, versions) in table {
            for version in versions {
                assert_eq!(LeaveLevel::of(&version.parse().unwrap()), level, "{version}");
            }
        }
    }
}
