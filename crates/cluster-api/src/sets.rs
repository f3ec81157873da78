//! MachineDeployment, MachineSet and MachinePool of Cluster API: only what shows which workers exist and which
//! version they want.

use serde::{Deserialize, Serialize};

use crate::{GROUP, VERSION, machine::MachineSpec};

crate::kind! {
    /// A MachineDeployment of Cluster API.
    MachineDeployment { group: GROUP, version: VERSION, kind: "MachineDeployment", plural: "machinedeployments", spec: MachineTemplateSpec, status: ReplicaCounts }
}

crate::kind! {
    /// A MachineSet of Cluster API.
    MachineSet { group: GROUP, version: VERSION, kind: "MachineSet", plural: "machinesets", spec: MachineTemplateSpec, status: ReplicaCounts }
}

crate::kind! {
    /// A MachinePool of Cluster API.
    MachinePool { group: GROUP, version: VERSION, kind: "MachinePool", plural: "machinepools", spec: MachineTemplateSpec, status: ReplicaCounts }
}

/// Desired state of a group of Machines.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase", default)]
pub struct MachineTemplateSpec {
    /// The Cluster that the Machines belong to.
    pub cluster_name: String,
    /// The desired number of Machines.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub replicas: Option<i32>,
    /// Template for each Machine.
    pub template: MachineTemplate,
}

/// Template for the Machines of a group.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(default)]
pub struct MachineTemplate {
    pub spec: MachineSpec,
}

/// Number of Machines in a group.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase", default)]
pub struct ReplicaCounts {
    /// The number of all Machines.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub replicas: Option<i32>,
    /// The versions that their kubelets report.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub versions: Vec<ReportedVersion>,
}

/// A version that kubelets of a group report.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(default)]
pub struct ReportedVersion {
    /// The version's text.
    pub version: String,
}
