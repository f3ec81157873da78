//! The Pod Security level of a hosted control plane, and the user of its pods.

use std::collections::BTreeMap;
use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::HostedControlPlaneSpec;

/// The annotations in which OpenShift assigns IDs to a namespace, as lists of `FIRST/COUNT` or `FIRST-LAST`.
const USERS: &str = "openshift.io/sa.scc.uid-range";
const GROUPS: &str = "openshift.io/sa.scc.supplemental-groups";

/// A level of the Pod Security Standards.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[non_exhaustive]
pub enum PodSecurity {
    /// k0s runs as root with a few capabilities, and starts each component as a user of its own.
    #[default]
    Baseline,
    /// All containers run as one user that is not root, without capabilities.
    Restricted,
}

impl HostedControlPlaneSpec {
    /// Whether the pods must pass the level `restricted`.
    pub fn is_restricted(&self) -> bool {
        self.pod_security == Some(PodSecurity::Restricted)
    }
}

/// The user and the group of a pod. As text they are `USER:GROUP`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PodUser {
    /// `runAsUser`.
    pub user: i32,
    /// `runAsGroup` and `fsGroup`.
    pub group: i32,
}

impl Default for PodUser {
    /// The user `nonroot` of distroless images, which no node gives to a person or a service.
    fn default() -> Self {
        Self { user: 65532, group: 65532 }
    }
}

impl PodUser {
    /// The IDs that OpenShift's default SCC gives to pods in a namespace with these annotations (H-132).
    pub fn assigned_by(annotations: &BTreeMap<String, String>) -> Option<Self> {
        let first = |key: &str| id(annotations.get(key)?.split(['/', '-', ',']).next()?);
        let user = first(USERS)?;
        Some(Self { user, group: first(GROUPS).unwrap_or(user) })
    }

    /// Reads the text.
    pub fn parse(text: &str) -> Option<Self> {
        let (user, group) = text.split_once(':')?;
        Some(Self { user: id(user)?, group: id(group)? })
    }
}

impl fmt::Display for PodUser {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}:{}", self.user, self.group)
    }
}

/// An ID that Kubernetes accepts, and that is not root's.
fn id(text: &str) -> Option<i32> {
    text.trim().parse().ok().filter(|id| *id > 0)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn assigned(users: &str, groups: Option<&str>) -> Option<(i32, i32)> {
        let all = [(USERS, Some(users)), (GROUPS, groups)].into_iter();
        let annotations = all.filter_map(|(key, value)| Some((key.to_owned(), value?.to_owned()))).collect();
        PodUser::assigned_by(&annotations).map(|ids| (ids.user, ids.group))
    }

    #[test]
    fn h_132_a_namespace_assigns_the_first_ids_of_its_ranges() {
        assert_eq!(assigned("1000650000/10000", None), Some((1_000_650_000, 1_000_650_000)));
        assert_eq!(assigned("5000-5999", Some("7000/10,9000/10")), Some((5000, 7000)));
        for unusable in ["", "0/10000", "-5/10", "4294967295/1", "many"] {
            assert_eq!(assigned(unusable, Some("7000/10")), None, "{unusable}");
        }
    }

    #[test]
    fn whatever_is_read_is_not_root_and_survives_being_recorded() {
        let mut seed = 84_u64;
        let mut next = |bound: usize| {
            seed = seed.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
            usize::try_from(seed >> 40).unwrap() % bound
        };
        let pieces = ["0", "1", "65532", "2147483647", "/", "-", ",", ":", " ", "é"];
        let mut found = 0;
        for _ in 0..5000 {
            let text: String = (0..next(5)).map(|_| pieces[next(pieces.len())]).collect();
            let of_namespace = PodUser::assigned_by(&[(USERS.to_owned(), text.clone())].into());
            for ids in of_namespace.into_iter().chain(PodUser::parse(&text)) {
                assert!(ids.user > 0 && ids.group > 0, "{text}");
                assert_eq!(PodUser::parse(&ids.to_string()), Some(ids), "{text}");
                found += 1;
            }
        }
        assert!(found > 100, "{found}");
    }
}
