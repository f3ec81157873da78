//! The table of kinds. It contains everything about a kind that is not in its Rust type.
//!
//! The CRDs are generated from it. A kind that is added here gets its file in `crds/`, its place in a bundle and its
//! tests.

mod columns;
mod table;

use serde_json::Value;

use self::columns::CONTROL_PLANE_COLUMNS_IN_V1BETA1;
pub use self::columns::Column;
pub use self::table::KINDS;
use crate::conversion::{Former, Part};

/// The components file of clusterctl that contains a kind. The stand-alone installation contains the `k0smotron.io`
/// kinds only.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Component {
    /// `bootstrap-components.yaml`.
    Bootstrap,
    /// `control-plane-components.yaml`.
    ControlPlane,
    /// `infrastructure-components.yaml`.
    Infrastructure,
}

/// A version of the API.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Version {
    /// Served for existing manifests, and deprecated.
    V1Beta1,
    /// The version of the Rust types, in which objects are stored.
    V1Beta2,
}

impl Version {
    /// All versions. Each kind is served in each of them.
    pub const ALL: [Self; 2] = [Self::V1Beta2, Self::V1Beta1];

    /// The version's name in `apiVersion`.
    pub const fn name(self) -> &'static str {
        match self {
            Self::V1Beta1 => "v1beta1",
            Self::V1Beta2 => "v1beta2",
        }
    }

    /// The version with this name.
    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|version| version.name() == name)
    }
}

/// A kind in v1beta2.
#[derive(Clone, Copy, Debug)]
pub struct Hub {
    /// The schema of `spec`.
    pub spec: fn() -> Value,
    /// The schema of `status`, if it has any fields.
    pub status: Option<fn() -> Value>,
    /// The default of an absent `spec`.
    pub spec_default: Option<fn() -> Value>,
    /// The default of an absent `status`.
    pub status_default: Option<fn() -> Value>,
    /// Printer columns.
    pub columns: &'static [Column],
}

/// A kind.
#[derive(Clone, Copy, Debug)]
pub struct Kind {
    /// API group.
    pub group: &'static str,
    /// Kind. The singular is the same in lower case; the list kind has the suffix `List`.
    pub kind: &'static str,
    /// Plural, as in URLs and in the name of the CRD.
    pub plural: &'static str,
    /// Short names for kubectl.
    pub short_names: &'static [&'static str],
    /// One sentence for `kubectl explain`.
    pub description: &'static str,
    /// The components file that contains it.
    pub component: Component,
    /// Whether the kind has to fulfil the contract of Cluster API; the `k0smotron.io` kinds do not.
    pub contract: bool,
    /// Whether the kind has a `status` subresource.
    pub status: bool,
    /// Whether the kind has a `scale` subresource.
    pub scale: bool,
    /// Whether the kind is a template. Validation rules that compare with the former object do not apply to templates.
    pub template: bool,
    /// Whether `clusterctl move` takes its objects along although they belong to no Cluster.
    pub always_moved: bool,
    /// Validation rules about the whole object: rule and message.
    pub rules: &'static [(&'static str, &'static str)],
    /// The kind's schemas and columns.
    pub hub: Hub,
    /// What is different in v1beta1.
    pub(crate) former: Former,
}

impl Kind {
    /// The kind of this name.
    pub fn named(name: &str) -> Option<&'static Self> {
        KINDS.iter().find(|kind| kind.kind == name)
    }

    /// The value of `apiVersion`.
    pub fn api_version(&self, version: Version) -> String {
        format!("{}/{}", self.group, version.name())
    }

    /// The printer columns. Their paths are those of v1beta2, unless v1beta2 has no such field.
    pub(crate) fn columns(&self, version: Version) -> &'static [Column] {
        let has_own =
            version == Version::V1Beta1 && self.former.contains(&("status", Part::ControlPlaneStatus));
        if has_own { CONTROL_PLANE_COLUMNS_IN_V1BETA1 } else { self.hub.columns }
    }

    /// Name of the CRD, and of its file.
    pub fn crd_name(&self) -> String {
        format!("{}.{}", self.plural, self.group)
    }

    /// Whether the Go implementation has this kind too.
    pub fn is_known_to_go(&self) -> bool {
        !matches!(self.kind, "PoolGrant" | "Snapshot")
    }

    /// Whether the stand-alone installation contains it.
    pub fn standalone(&self) -> bool {
        !self.contract
    }
}
