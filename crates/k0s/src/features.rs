//! Which version of k0s has which feature.

use crate::Version;

/// A feature that not every supported version has.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Feature {
    /// EtcdMember objects, and load balancing for control planes.
    EtcdMember,
    /// The name of an etcd member can be configured.
    EtcdMemberNamed,
    /// A member can reliably be removed from etcd through its EtcdMember object.
    EtcdMemberReliable,
    /// The lifetime of CAs can be configured (`api.ca`, `storage.etcd.ca`). Also `--init-only`, and no telemetry by
    /// default.
    CaLifetime,
    /// A port in `api.externalAddress` and `konnectivity.externalAddress`.
    ExternalAddressWithPort,
    /// `rawArgs`, `primaryAddressFamily`, `--feature-gates`, and etcd 3.6.
    RawArgs,
    /// Workers of control planes behind an ingress.
    IngressWorkers,
    /// The agents of konnectivity connect to `konnectivity.externalAddress`, which not all earlier versions honour.
    KonnectivityAddress,
    /// Windows workers.
    WindowsWorkers,
    /// k0s applies the CRDs of autopilot directly, not through its folder of manifests.
    AutopilotWithoutFiles,
    /// k0s applies Helm charts and their CRD directly, not through its folder of manifests.
    ChartsWithoutFiles,
    /// A controller that leaves etcd stops its own etcd first; see [`crate::LeaveLevel::L2`].
    LeaveStopsTarget,
    /// A controller that leaves etcd removes itself; see [`crate::LeaveLevel::L3`].
    LeaveRemovesItself,
    /// Patches of components, `--api-server-stop-timeout`, and new names of the files for air-gapped installations.
    Patches,
    /// Anonymous access to single paths can be allowed with an authentication configuration, so the kubelet can probe
    /// `/readyz`.
    AnonymousProbes,
    /// k0s also renews certificates of an etcd CA with another name than its own. Also API ports below 1024 without
    /// privileges.
    AnyEtcdCaName,
    /// etcd 3.5.26 or later, which repairs the member list that etcd 3.6 relies on.
    EtcdRepairsMembers,
    /// etcd 3.6.
    Etcd36,
    /// etcd 3.7.
    Etcd37,
    /// The kubelet exits on most flags of cAdvisor.
    KubeletRefusesCadvisorFlags,
    /// ValidatingAdmissionPolicies in version `v1`.
    AdmissionPolicies,
    /// The kubelet exits on cgroup v1, unless `failCgroupV1` is false.
    KubeletRefusesCgroupV1,
    /// A pre-flight check rejects cgroup v1.
    ChecksCgroupVersion,
    /// containerd 2, and a pre-flight check that rejects drop-ins for containerd 1.
    Containerd2,
    /// kine 0.15 or later, which corrects the NATS driver.
    ReliableNats,
}

/// The first version in a minor version that has the feature: minor, patch, and N of `+k0s.N`. Minor versions after the
/// last row have the feature too. Others without a row do not have it.
pub(crate) type Row = (u32, u32, u32);

impl Feature {
    fn rows(self) -> &'static [Row] {
        match self {
            Self::EtcdMember | Self::AdmissionPolicies => &[(30, 0, 0)],
            Self::EtcdMemberNamed => &[(31, 1, 0)],
            Self::EtcdMemberReliable => &[(31, 6, 0)],
            Self::CaLifetime => &[(33, 0, 0)],
            Self::ExternalAddressWithPort => &[(31, 13, 0), (32, 10, 0), (33, 6, 0), (34, 0, 0)],
            Self::RawArgs | Self::Etcd36 => &[(34, 0, 0)],
            Self::EtcdRepairsMembers => &[(32, 12, 1), (33, 8, 1)],
            Self::ChecksCgroupVersion => &[(35, 4, 0)],
            Self::IngressWorkers => &[(34, 1, 0)],
            Self::KonnectivityAddress | Self::AutopilotWithoutFiles => &[(35, 1, 0)],
            Self::WindowsWorkers => &[(34, 2, 0)],
            Self::KubeletRefusesCgroupV1 => &[(35, 0, 0)],
            Self::LeaveRemovesItself => &[(35, 5, 0), (36, 1, 0)],
            Self::LeaveStopsTarget => &[(34, 4, 0), (35, 1, 0)],
            Self::Patches | Self::ChartsWithoutFiles | Self::Containerd2 | Self::ReliableNats => {
                &[(36, 0, 0)]
            }
            Self::AnonymousProbes => &[(36, 3, 1)],
            Self::AnyEtcdCaName | Self::Etcd37 | Self::KubeletRefusesCadvisorFlags => &[(37, 0, 0)],
        }
    }

    /// Whether this version has it.
    pub fn in_version(self, version: &Version) -> bool {
        // This prerelease is older than the patch of 1.36 that brought the feature.
        let predates_it = self == Self::AnonymousProbes
            && version.numbers() == [1, 37, 0]
            && version.prerelease() == Some("alpha.1");
        is_reached(self.rows(), version) && !predates_it
    }

    /// Whether an update between these versions brings it.
    pub fn arrives(self, from: &Version, to: &Version) -> bool {
        !self.in_version(from) && self.in_version(to)
    }
}

/// Whether a version is among those that these rows describe.
pub(crate) fn is_reached(rows: &[Row], version: &Version) -> bool {
    if version.major() != 1 {
        return version.major() > 1;
    }
    match rows.iter().find(|(minor, ..)| *minor == version.minor()) {
        Some(&(_, patch, build)) => {
            // Prereleases of the first version count as having the feature, unless the table names a build.
            let new_enough =
                build == 0 || version.prerelease().is_none() && version.build().unwrap_or(0) >= build;
            version.patch() > patch || version.patch() == patch && new_enough
        }
        None => rows.last().is_some_and(|(minor, ..)| version.minor() > *minor),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The first version of each row has the feature, the one before it does not, and a later minor version does.
    #[test]
    fn a_feature_exists_from_its_first_version_on() {
        let table = [
            (Feature::EtcdMember, "1.30.0", Some("1.29.9")),
            (Feature::EtcdMemberNamed, "1.31.1", Some("1.31.0")),
            (Feature::EtcdMemberReliable, "1.31.6", Some("1.31.5")),
            (Feature::CaLifetime, "1.33.0", Some("1.32.99")),
            (Feature::ExternalAddressWithPort, "1.31.13", Some("1.31.12")),
            (Feature::ExternalAddressWithPort, "1.32.10", Some("1.32.9")),
            (Feature::ExternalAddressWithPort, "1.33.6", Some("1.33.5")),
            (Feature::ExternalAddressWithPort, "1.34.0", None),
            (Feature::RawArgs, "1.34.0", Some("1.33.13")),
            (Feature::IngressWorkers, "1.34.1+k0s.0", Some("1.34.0")),
            (Feature::KonnectivityAddress, "1.35.1", Some("1.34.10")),
            (Feature::WindowsWorkers, "1.34.2+k0s.0", Some("1.34.1+k0s.3")),
            (Feature::AutopilotWithoutFiles, "1.35.1", Some("1.34.10")),
            (Feature::ChartsWithoutFiles, "1.36.1", Some("1.35.7")),
            (Feature::Patches, "1.36.1", Some("1.35.7")),
            (Feature::AnonymousProbes, "1.36.3+k0s.1", Some("1.36.3+k0s.0")),
            (Feature::AnonymousProbes, "1.36.4", Some("1.36.3-rc.0+k0s.1")),
            (Feature::AnonymousProbes, "1.37.0", Some("1.37.0-alpha.1+k0s.0")),
            (Feature::AnyEtcdCaName, "1.37.0", Some("1.36.9")),
            (Feature::EtcdRepairsMembers, "1.33.8+k0s.1", Some("1.33.8+k0s.0")),
            (Feature::Etcd36, "1.34.1", Some("1.33.13")),
            (Feature::KubeletRefusesCgroupV1, "1.35.1", Some("1.34.10")),
            (Feature::ChecksCgroupVersion, "1.35.4", Some("1.35.3")),
            (Feature::Containerd2, "1.36.1", Some("1.35.7")),
            (Feature::ReliableNats, "1.36.1", Some("1.35.7")),
        ];
        for (feature, first, below) in table {
            let first: Version = first.parse().unwrap();
            assert!(feature.in_version(&first), "{feature:?} in {first}");
            if let Some(below) = below {
                assert!(!feature.in_version(&below.parse().unwrap()), "{feature:?} not in {below}");
            }
            let later = Version::new(1, 38, 0, None);
            assert!(feature.in_version(&later), "{feature:?} in {later}");
        }
    }
}
