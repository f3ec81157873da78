//! When each kind is done, and when it has failed, for GitOps tools. Something missing that may still be applied, such as a
//! Secret, is no failure. Warnings about backups, disks and single members hold up no deployment.

use cluster_api::conditions::{AVAILABLE, READY, RECONCILED};
pub use cluster_api::kstatus::Summary;
use cluster_api::kstatus::{NOT_OBSERVED, RECONCILING};
use serde_json::{Value, json};

use crate::kinds::Kind;
use crate::reasons;
use crate::reasons::cluster::secrets_encrypted as encrypted;

/// Of a `k0smotron.io` Cluster.
pub const HOSTED: Summary = {
    use reasons::cluster::{
        certificates_available as certificates, config_applied, control_plane_exposed as exposed,
        control_plane_scaling, control_plane_up_to_date as up_to_date, hosting_cluster_reachable as hosting,
        reconciled, restoring,
    };
    Summary {
        done: &[
            RECONCILED,
            AVAILABLE,
            up_to_date::TYPE,
            config_applied::TYPE,
            certificates::TYPE,
            exposed::TYPE,
            hosting::TYPE,
            encrypted::TYPE,
        ],
        busy: &[restoring::TYPE, control_plane_scaling::TYPE],
        harmless: &[
            up_to_date::HIBERNATED,
            up_to_date::OUTSIDE_WINDOW,
            up_to_date::PENDING_CHANGE,
            certificates::SIGNING_KEY_MISSING,
            // They last while the cluster is hibernated or down. An outage shows in `Available`.
            config_applied::PENDING,
            config_applied::WORKLOAD_CLUSTER_UNREACHABLE,
        ],
        failures: &[
            reconciled::INVALID_PATCH,
            reconciled::NOT_TAKEN_OVER,
            reconciled::ROOT_OWNER_LOST,
            reconciled::HOST_TAKEN,
            reconciled::DATA_MISSING,
            reconciled::VOLUMES_OF_FORMER_CLUSTER,
            reconciled::POD_REFUSED,
            reconciled::EXPANSION_NOT_ALLOWED,
            up_to_date::ROLLOUT_STALLED,
            up_to_date::UPGRADE_BLOCKED,
            up_to_date::SNAPSHOT_FAILED,
            config_applied::REJECTED,
            config_applied::CONFIG_ROLLED_BACK,
            config_applied::CONFIG_IGNORED,
            certificates::CA_LOST,
            certificates::NOT_OURS,
            exposed::NODE_PORT_TAKEN,
            hosting::KUBECONFIG_REFUSED,
            restoring::CONFIRMATION_NEEDED,
            restoring::REFUSED,
            restoring::RESTORE_FAILED,
            encrypted::REWRITE_FAILED,
            encrypted::KEYS_UNUSABLE,
        ],
    }
};

/// Of a K0smotronControlPlane, unless it repeats that of its `k0smotron.io` Cluster.
pub const HOSTED_CONTROL_PLANE: Summary = Summary { done: &[AVAILABLE, RECONCILED], busy: &[], ..HOSTED };

/// Of a K0sControlPlane.
pub const CONTROL_PLANE: Summary = {
    use reasons::k0s_control_plane::{reconciled, restoring, rolling_out, scaling_up};
    Summary {
        done: &[RECONCILED, AVAILABLE, encrypted::TYPE],
        busy: &[restoring::TYPE, rolling_out::TYPE, scaling_up::TYPE],
        // The host of a replaced controller may never answer again.
        harmless: &[reconciled::WAITING_FOR_MACHINE_DELETION],
        failures: &[
            reconciled::CHANGE_REFUSED,
            reconciled::ADOPTION_REFUSED,
            reconciled::NOT_TAKEN_OVER,
            reconciled::MIXED_MANAGEMENT,
            reconciled::QUORUM_LOST,
            reconciled::ALL_CONTROLLERS_LOST,
            reconciled::LEGACY_JINJA,
            reconciled::ROLLOUT_LOOP,
            reconciled::ROLLOUT_HALTED,
            reconciled::CANNOT_BE_REMEDIATED,
            reconciled::UPDATE_FAILED,
            reconciled::SNAPSHOT_FAILED,
            reconciled::RESTART_FAILED,
            reconciled::CONFIG_TAKEN_BACK,
            reconciled::HOST_IS_ENDPOINT,
            restoring::CONFIRMATION_NEEDED,
            restoring::REFUSED,
            encrypted::REWRITE_FAILED,
            encrypted::KEYS_UNUSABLE,
        ],
    }
};

/// Of a JoinTokenRequest.
pub const TOKEN: Summary = {
    use reasons::join_token_request::join_token_secret_created as created;
    Summary {
        done: &[created::TYPE],
        busy: &[],
        harmless: &[created::EXPIRED, created::HIBERNATED],
        failures: &[created::ROLE_NOT_ALLOWED, created::CLUSTER_CHANGED, created::NOT_OURS],
    }
};

/// Of a RemoteCluster or a PooledRemoteMachine.
pub const BY_READY: Summary = Summary { done: &[READY, RECONCILED], ..Summary::NONE };

/// Of a Snapshot.
pub const SNAPSHOT: Summary = {
    use reasons::snapshot::ready;
    Summary {
        failures: &[
            ready::CLUSTER_NOT_FOUND,
            ready::NOT_CONFIGURED,
            ready::UNSUPPORTED_STORAGE,
            ready::NO_KUBELET,
            ready::DATABASE_UNAVAILABLE,
            ready::SECRET_UNUSABLE,
            ready::ROLE_UNAVAILABLE,
            ready::JOB_FAILED,
        ],
        ..BY_READY
    }
};

/// Of both bootstrap configs.
pub const CONFIG: Summary = {
    use reasons::worker_config::data_secret_available as data;
    Summary {
        done: &[READY, data::TYPE],
        failures: &[data::DATA_SECRET_GENERATION_FAILED, data::CONTENT_TOO_LARGE, data::LEGACY_JINJA],
        ..Summary::NONE
    }
};

/// Of a RemoteMachine.
pub const REMOTE_MACHINE: Summary = {
    use reasons::remote_machine::bootstrap_exec_succeeded as run;
    Summary {
        done: &[READY, RECONCILED, run::TYPE],
        failures: &[
            run::MISSING_FIELDS,
            run::UNSUPPORTED_FIELD,
            run::SSH_KEY_INVALID,
            run::UNSUPPORTED_BOOTSTRAP_FORMAT,
            run::AUTH_FAILED,
            run::HOST_KEY_MISMATCH,
            run::PRIVILEGE_DENIED,
            run::HOST_NOT_CLEAN,
            run::ADOPTION_REFUSED,
            run::COMMAND_FAILED,
            run::JOB_FAILED,
        ],
        ..Summary::NONE
    }
};

/// kstatus takes an object without a status for done, so a new one is `Reconciling` by the default in its schema.
/// Not the kinds that our controllers leave alone while they have no owner or another manager: nobody would remove it.
pub(crate) fn add_default(kind: &Kind, schema: &mut Value) {
    if kind.template
        || !kind.status
        || ["RemoteCluster", "RemoteMachine", "K0sControllerConfig", "K0sWorkerConfig"].contains(&kind.kind)
    {
        return;
    }
    let conditions = &mut schema["properties"]["status"]["default"]["conditions"];
    let new = json!({
        "lastTransitionTime": "1970-01-01T00:00:00Z", "message": NOT_OBSERVED.meaning, "reason": NOT_OBSERVED.name,
        "status": "True", "type": RECONCILING,
    });
    *conditions = conditions.as_array().into_iter().flatten().cloned().chain([new]).collect();
}
