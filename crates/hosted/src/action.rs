//! What a plan asks for besides plain writes.

use api::hosted::{CertificateType, DynamicConfigStatus};

use crate::certificates::facts::EtcdCertificate;
use crate::restore::phases::DesiredJob;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Action {
    /// Generate CAs and issue certificates of etcd, each into its Secret. The CAs of reused data are taken from the copy
    /// that stayed with it.
    MakeKeys {
        /// The CAs that are missing.
        cas: Vec<CertificateType>,
        /// The certificates that are missing or must be renewed.
        certificates: Vec<EtcdCertificate>,
    },
    /// Update the copy of the CAs that stays with kept data.
    KeepCas,
    /// Write a revision of the k0s configuration into the Secret of this name.
    WriteConfig(String),
    /// Issue the certificate of the proxy on workers, and write it with the manifest that contains it.
    WriteWorkerProxy,
    /// Issue the client certificate of the sidecars for metrics.
    WriteMetricsClient,
    /// Generate the certificate of the replicas of NATS into the Secret of this name.
    WriteNatsCertificate(String),
    /// Record the spec as the last valid one.
    RecordSpec,
    /// Issue the kubeconfig.
    WriteKubeconfig,
    /// Apply the dynamic configuration in the workload cluster.
    PushConfig(DynamicConfigStatus),
    /// Add this pod to etcd as a learner.
    AddLearner(String),
    /// Make the learner with this id a voting member of etcd.
    Promote(String),
    /// Move the leadership of etcd away from this pod.
    MoveLeader(String),
    /// Remove the member with this id from etcd.
    Remove(String),
    /// Delete the pod with this name and uid without waiting for its kubelet.
    ForcePod(String, String),
    /// Drop the history of etcd, through the member in this pod.
    Compact(String),
    /// Defragment the member in this pod.
    Defragment(String),
    /// End the alarm with which etcd refuses writes, through the member in this pod.
    Disarm(String),
    /// Create a Job of a restore.
    StartJob(DesiredJob),
    /// Delete the Job with this name and uid.
    RemoveJob(String, String),
    /// Take the missing CAs and encryption keys from this Snapshot. A copy gets new CAs.
    RestoreKeys(String),
    /// Delete the revoked join tokens that a restore has brought back.
    RevokeOldTokens,
    /// Remove what ties a restored copy to its original.
    SeparateCopy,
    /// Generate the CAs again.
    ReplaceCas,
    /// Take this step with the encryption keys.
    ChangeKeyring(encryption::Change),
    /// Go on with this rewrite of the workload cluster's Secrets.
    RewriteSecrets(String),
    /// Make this StatefulSet of the Go implementation ready for our apply.
    PrepareConversion(String),
    /// Delete the Go implementation's CronJob that defragments etcd.
    EndCronJob,
}
