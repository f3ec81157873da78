//! The entry of each kind.

use serde_json::{Value, json};

use super::columns::{
    AGE, BACKUP, CLUSTER, CONFIG_COLUMNS, Column, MESSAGE, PAUSED, STALLED, STATE, column, wide,
};
use super::{Component, Hub, Kind};
use crate::{
    control_plane::K0smotronControlPlaneTemplateSpec,
    control_plane::{K0sControlPlaneSpec, K0sControlPlaneStatus, K0sControlPlaneTemplateSpec},
    controller_config::K0sControllerConfigSpec,
    conversion::Part,
    hosted::{HostedClusterStatus, HostedControlPlaneSpec, K0smotronControlPlaneStatus},
    join_token_request::{JoinTokenRequestSpec, JoinTokenRequestStatus},
    pool_grant::PoolGrantSpec,
    pooled_remote_machine::{PooledRemoteMachineSpec, PooledRemoteMachineStatus},
    reasons::control_plane::available,
    remote_cluster::{RemoteClusterSpec, RemoteClusterStatus, RemoteClusterTemplateSpec},
    remote_machine::{
        RemoteMachineSpec, RemoteMachineStatus, RemoteMachineTemplateSpec, RemoteMachineTemplateStatus,
    },
    schema,
    snapshot::{SnapshotSpec, SnapshotStatus},
    worker_config::{ConfigStatus, K0sWorkerConfigSpec, K0sWorkerConfigTemplateSpec},
};

const fn hub(spec: fn() -> Value, status: Option<fn() -> Value>, columns: &'static [Column]) -> Hub {
    Hub { spec, status, spec_default: None, status_default: None, columns }
}

const CONTROL_PLANE: Kind = Kind {
    group: "controlplane.cluster.x-k8s.io",
    kind: "",
    plural: "",
    short_names: &[],
    description: "",
    component: Component::ControlPlane,
    contract: true,
    status: true,
    scale: false,
    template: false,
    always_moved: false,
    rules: &[],
    hub: hub(Value::default, None, &[]),
    former: &[],
};
const BOOTSTRAP: Kind =
    Kind { group: "bootstrap.cluster.x-k8s.io", component: Component::Bootstrap, ..CONTROL_PLANE };
const INFRASTRUCTURE: Kind =
    Kind { group: "infrastructure.cluster.x-k8s.io", component: Component::Infrastructure, ..CONTROL_PLANE };
const STANDALONE: Kind = Kind { group: "k0smotron.io", contract: false, ..CONTROL_PLANE };

/// All kinds.
pub const KINDS: &[Kind] = &[
    Kind {
        kind: "K0sControllerConfig",
        plural: "k0scontrollerconfigs",
        former: &[("spec", Part::Host), ("status", Part::ConfigStatus)],
        description: "Describes how a host becomes a controller.",
        hub: hub(
            schema::structural::<K0sControllerConfigSpec>,
            Some(schema::structural::<ConfigStatus>),
            CONFIG_COLUMNS,
        ),
        ..BOOTSTRAP
    },
    Kind {
        kind: "K0sWorkerConfig",
        plural: "k0sworkerconfigs",
        former: &[("spec", Part::Host), ("status", Part::ConfigStatus)],
        description: "Describes how a host becomes a worker node.",
        hub: hub(
            schema::structural::<K0sWorkerConfigSpec>,
            Some(schema::structural::<ConfigStatus>),
            CONFIG_COLUMNS,
        ),
        ..BOOTSTRAP
    },
    Kind {
        kind: "K0sWorkerConfigTemplate",
        plural: "k0sworkerconfigtemplates",
        former: &[("spec.template.spec", Part::Host)],
        description: "Template for K0sWorkerConfigs, for MachineDeployments and ClusterClasses.",
        template: true,
        hub: hub(schema::structural::<K0sWorkerConfigTemplateSpec>, None, &[AGE]),
        ..BOOTSTRAP
    },
    Kind {
        kind: "K0sControlPlane",
        plural: "k0scontrolplanes",
        former: &[
            ("spec.k0sConfigSpec", Part::Host),
            ("spec.machineTemplate", Part::Machines),
            ("status", Part::ControlPlaneStatus),
        ],
        description: "The control plane of a Cluster API Cluster: k0s controllers that run on Machines.",
        scale: true,
        hub: Hub {
            status_default: Some(
                || json!({"initialization": {"controlPlaneInitialized": false}, "version": ""}),
            ),
            ..hub(
                schema::structural::<K0sControlPlaneSpec>,
                Some(schema::structural::<K0sControlPlaneStatus>),
                &[
                    CLUSTER,
                    wide("Desired", "integer", ".spec.replicas"),
                    column("Replicas", "integer", ".status.replicas"),
                    column("Ready", "integer", ".status.readyReplicas"),
                    column("UpToDate", "integer", ".status.upToDateReplicas"),
                    column("Available", "integer", ".status.availableReplicas"),
                    AGE,
                    column("Version", "string", ".spec.version"),
                    PAUSED,
                    MESSAGE,
                ],
            )
        },
        ..CONTROL_PLANE
    },
    Kind {
        kind: "K0sControlPlaneTemplate",
        plural: "k0scontrolplanetemplates",
        former: &[
            ("spec.template.spec.k0sConfigSpec", Part::Host),
            ("spec.template.spec.machineTemplate", Part::Machines),
        ],
        description: "Template for the K0sControlPlanes of a ClusterClass.",
        template: true,
        hub: hub(schema::structural::<K0sControlPlaneTemplateSpec>, None, &[AGE]),
        ..CONTROL_PLANE
    },
    Kind {
        kind: "K0smotronControlPlane",
        plural: "k0smotroncontrolplanes",
        former: &[("spec", Part::Hosted), ("status", Part::ControlPlaneStatus)],
        description: "The hosted control plane of a Cluster API Cluster: a k0s control plane that runs in pods.",
        scale: true,
        hub: Hub {
            status_default: Some(control_plane_status),
            ..hub(
                schema::structural::<HostedControlPlaneSpec>,
                Some(schema::structural::<K0smotronControlPlaneStatus>),
                &[
                    CLUSTER,
                    wide("Desired", "integer", ".spec.replicas"),
                    column("Replicas", "integer", ".status.replicas"),
                    column("Ready", "integer", ".status.readyReplicas"),
                    column("UpToDate", "integer", ".status.upToDateReplicas"),
                    column("Available", "integer", ".status.availableReplicas"),
                    AGE,
                    column("Version", "string", ".spec.version"),
                    PAUSED,
                    STATE,
                    STALLED,
                    BACKUP,
                    MESSAGE,
                ],
            )
        },
        ..CONTROL_PLANE
    },
    Kind {
        kind: "K0smotronControlPlaneTemplate",
        plural: "k0smotroncontrolplanetemplates",
        former: &[("spec.template.spec", Part::Hosted)],
        description: "Template for the K0smotronControlPlanes of a ClusterClass.",
        template: true,
        hub: hub(schema::structural::<K0smotronControlPlaneTemplateSpec>, None, &[AGE]),
        ..CONTROL_PLANE
    },
    Kind {
        kind: "PoolGrant",
        plural: "poolgrants",
        description: "Lets the RemoteMachines of another namespace take hosts from a pool of this namespace.",
        status: false,
        always_moved: true,
        hub: hub(
            schema::structural::<PoolGrantSpec>,
            None,
            &[
                column("Pool", "string", ".spec.pool"),
                column("For", "string", ".spec.namespace"),
                column("Limit", "integer", ".spec.limit"),
                column("Used Hosts", "string", ".spec.usedHosts"),
                AGE,
            ],
        ),
        ..INFRASTRUCTURE
    },
    Kind {
        kind: "PooledRemoteMachine",
        plural: "pooledremotemachines",
        former: &[("spec.machine", Part::RemoteHost)],
        description: "An existing host in a pool, from which RemoteMachines take their hosts.",
        always_moved: true,
        hub: hub(
            schema::structural::<PooledRemoteMachineSpec>,
            Some(schema::structural::<PooledRemoteMachineStatus>),
            &[
                column("Address", "string", ".spec.machine.address"),
                column("Reserved", "string", ".status.reserved"),
                column("Remote Machine", "string", ".status.machineRef.name"),
                column("Pool", "string", ".spec.pool"),
                column("Clean", "string", ".status.conditions[?(@.type=='Clean')].status"),
                AGE,
                column("State", "string", ".status.conditions[?(@.type=='Ready')].reason"),
                column("Used By", "string", r".metadata.annotations['k0smotron\.io/last-namespace']"),
            ],
        ),
        ..INFRASTRUCTURE
    },
    Kind {
        kind: "RemoteCluster",
        plural: "remoteclusters",
        former: &[("status", Part::RemoteClusterStatus)],
        description: "The infrastructure of a Cluster API Cluster whose hosts exist already.",
        hub: hub(
            schema::structural::<RemoteClusterSpec>,
            Some(schema::structural::<RemoteClusterStatus>),
            &[
                CLUSTER,
                column("Endpoint", "string", ".spec.controlPlaneEndpoint.host"),
                column("Provisioned", "boolean", ".status.initialization.provisioned"),
                AGE,
            ],
        ),
        ..INFRASTRUCTURE
    },
    Kind {
        kind: "RemoteClusterTemplate",
        plural: "remoteclustertemplates",
        description: "Template for the RemoteClusters of a ClusterClass.",
        status: false,
        template: true,
        hub: hub(schema::structural::<RemoteClusterTemplateSpec>, None, &[AGE]),
        ..INFRASTRUCTURE
    },
    Kind {
        kind: "RemoteMachine",
        plural: "remotemachines",
        former: &[("spec", Part::RemoteHost), ("status", Part::RemoteMachineStatus)],
        description: "An existing host that becomes a Machine of Cluster API. It is reached over SSH.",
        hub: hub(
            schema::structural::<RemoteMachineSpec>,
            Some(schema::structural::<RemoteMachineStatus>),
            &[
                CLUSTER,
                column("Address", "string", ".spec.address"),
                column("Pool", "string", ".spec.pool"),
                column("Provisioned", "boolean", ".status.initialization.provisioned"),
                column("Ready", "string", ".status.conditions[?(@.type=='Ready')].status"),
                AGE,
                wide("ProviderID", "string", ".spec.providerID"),
                PAUSED,
            ],
        ),
        ..INFRASTRUCTURE
    },
    Kind {
        kind: "RemoteMachineTemplate",
        plural: "remotemachinetemplates",
        description: "Template for RemoteMachines, for MachineDeployments and ClusterClasses.",
        template: true,
        hub: hub(
            schema::structural::<RemoteMachineTemplateSpec>,
            Some(schema::structural::<RemoteMachineTemplateStatus>),
            &[column("Pool", "string", ".spec.template.spec.pool"), AGE],
        ),
        ..INFRASTRUCTURE
    },
    Kind {
        kind: "Cluster",
        plural: "clusters",
        former: &[("spec", Part::Hosted), ("status", Part::HostedStatus)],
        short_names: &["kmc"],
        description: "A hosted control plane: a k0s control plane that runs in pods.",
        scale: true,
        // Checked at creation only, so that an object that was stored before this rule can still be edited and
        // deleted.
        rules: &[(
            "oldSelf.hasValue() || (self.metadata.name.size() <= 63 && !self.metadata.name.contains('.'))",
            "metadata.name must be a DNS label of at most 63 characters without dots, because Services are named after it",
        )],
        hub: Hub {
            spec_default: Some(standalone_spec),
            ..hub(
                schema::structural::<HostedControlPlaneSpec>,
                Some(schema::structural::<HostedClusterStatus>),
                &[
                    column("Version", "string", ".status.version"),
                    column("Replicas", "integer", ".status.replicas"),
                    column("Ready", "integer", ".status.readyReplicas"),
                    column("Available", "string", ".status.conditions[?(@.type=='Available')].status"),
                    column("Endpoint", "string", ".status.endpoint.host"),
                    AGE,
                    STATE,
                    STALLED,
                    BACKUP,
                    MESSAGE,
                ],
            )
        },
        ..STANDALONE
    },
    Kind {
        kind: "JoinTokenRequest",
        plural: "jointokenrequests",
        former: &[("spec", Part::Token), ("status", Part::TokenStatus)],
        short_names: &["jtr"],
        description: "Requests a token with which nodes join the cluster of a hosted control plane. The token is stored in a \
                      Secret of the same name.",
        // Stored requests have `expiry: 0s` by default, which an apply can drop. The status keeps the token's expiry, so the
        // value may go and come back.
        rules: &[(
            "!oldSelf.hasValue() || !has(oldSelf.value().status) || !has(oldSelf.value().status.tokenID) || \
             oldSelf.value().status.tokenID == '' || self.spec == oldSelf.value().spec || \
             (self.spec.?expiry.orValue('0s') == '0s' && (oldSelf.value().spec.?expiry.orValue('') == '0s' || \
             (!has(oldSelf.value().spec.expiry) && oldSelf.value().status.?expiresAt.orValue('') == 'never')) && \
             self.spec.role == oldSelf.value().spec.role && self.spec.clusterName == oldSelf.value().spec.clusterName)",
            "spec cannot be changed once the token is issued; create a new JoinTokenRequest",
        )],
        hub: hub(
            schema::structural::<JoinTokenRequestSpec>,
            Some(schema::structural::<JoinTokenRequestStatus>),
            &[
                column("Cluster", "string", ".spec.clusterName"),
                column("Role", "string", ".spec.role"),
                column("Ready", "string", ".status.conditions[?(@.type=='JoinTokenSecretCreated')].status"),
                column("Expires", "string", ".status.expiresAt"),
                AGE,
            ],
        ),
        ..STANDALONE
    },
    Kind {
        kind: "Snapshot",
        plural: "snapshots",
        description: "An encrypted copy of a cluster's database in a bucket. Deleting it leaves the bucket alone.",
        always_moved: true,
        hub: hub(
            schema::structural::<SnapshotSpec>,
            Some(schema::structural::<SnapshotStatus>),
            &[
                column("Cluster", "string", ".spec.clusterName"),
                column("Ready", "string", ".status.conditions[?(@.type=='Ready')].status"),
                column("Reason", "string", ".status.conditions[?(@.type=='Ready')].reason"),
                column("Size", "integer", ".spec.stored.size"),
                column("Taken", "string", ".spec.stored.takenAt"),
                AGE,
                wide("Version", "string", ".spec.stored.version"),
                wide("Path", "string", ".spec.stored.path"),
            ],
        ),
        ..STANDALONE
    },
];

/// A Cluster without `spec` gets a Service of type NodePort, but one with an empty `spec` gets type ClusterIP, the
/// default of `spec.service`. The Go implementation does the same.
fn standalone_spec() -> Value {
    json!({"service": {"type": "NodePort"}})
}

/// The status before the controller has written one. It is that of the Go implementation.
fn control_plane_status() -> Value {
    json!({
        "conditions": [{
            "lastTransitionTime": "1970-01-01T00:00:00Z",
            "message": "Waiting for cluster topology to be reconciled",
            "reason": available::CONTROL_PLANE_DOES_NOT_EXIST.name,
            "status": "Unknown",
            "type": available::TYPE,
        }],
        "initialization": {"controlPlaneInitialized": false},
        "version": "",
    })
}
