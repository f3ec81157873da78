//! The table of moved fields.

/// The parts of a kind that differ between the versions, and their paths.
pub(crate) type Former = &'static [(&'static str, Part)];

/// A part of an object in which fields have moved.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Part {
    /// The spec of a hosted control plane.
    Hosted,
    /// How k0s is installed on the host of a worker or a controller.
    Host,
    /// The `machineTemplate` of a K0sControlPlane.
    Machines,
    /// How a host is reached over SSH.
    RemoteHost,
    /// The spec of a JoinTokenRequest.
    Token,
    ConfigStatus,
    ControlPlaneStatus,
    HostedStatus,
    RemoteClusterStatus,
    RemoteMachineStatus,
    TokenStatus,
}

impl Part {
    /// The paths of each moved field within the part: in v1beta1, and in v1beta2.
    pub(super) const fn moves(self) -> &'static [(&'static str, &'static str)] {
        match self {
            Self::Hosted => &[
                ("controllerPlaneFlags", "controlPlaneFlags"),
                ("etcd", "storage.etcd"),
                ("kineDataSourceURL", "storage.kine.dataSourceURL"),
                ("kineDataSourceSecretName", "storage.kine.dataSourceSecretName"),
                ("kubeconfigRef", "remoteHostCluster.kubeconfigRef"),
            ],
            Self::Host => &[
                ("preStartCommands", "preK0sCommands"),
                ("postStartCommands", "postK0sCommands"),
                ("ignition", "provisioner.ignition"),
                ("customUserDataRef", "provisioner.customUserDataRef"),
            ],
            Self::Machines => &[("readinessGates", "spec.readinessGates"), ("taints", "spec.taints")],
            Self::RemoteHost => &[("customCleanUpCommands", "cleanUpCommands")],
            Self::Token => &[("clusterRef.name", "clusterName")],
            Self::ConfigStatus => &[("ready", "initialization.dataSecretCreated")],
            Self::ControlPlaneStatus => &[("updatedReplicas", "upToDateReplicas")],
            Self::HostedStatus => &[
                ("ready", "deprecated.v1beta1.ready"),
                ("reconciliationStatus", "deprecated.v1beta1.reconciliationStatus"),
            ],
            Self::RemoteClusterStatus => &[("ready", "initialization.provisioned")],
            Self::RemoteMachineStatus => &[
                ("ready", "initialization.provisioned"),
                ("failureReason", "deprecated.v1beta1.failureReason"),
                ("failureMessage", "deprecated.v1beta1.failureMessage"),
            ],
            Self::TokenStatus => &[
                ("clusterUID", "deprecated.v1beta1.clusterUID"),
                ("reconciliationStatus", "deprecated.v1beta1.reconciliationStatus"),
            ],
        }
    }
}
