//! Events that do not repeat a condition.

constants! {
    DELETED_WITHOUT_SNAPSHOT "DeletedWithoutSnapshot" {
        meaning: "The Snapshot before the deletion was not taken, because the database could not be read any more, \
                  or because the attempts have failed and spec.backup.before is not set.",
        next: "The deletion finishes, and earlier Snapshots are kept.",
        remedy: "Check BackupReady before you delete a cluster. With Deletion in spec.backup.before, a \
                 deletion waits however often its Snapshot fails.",
    }
    OFFICIAL_IMAGE "OfficialImage" {
        meaning: "The image with shared binaries cannot be pulled for this version of k0s.",
        next: "The cluster takes the official image, which needs more memory, and tries the other one again with \
               its next version.",
        remedy: "Publish the image for each version that you run; see docs/hosted/sizing.md#the-recommended-k0s-image.",
    }
    CAS_REPLACED "CAsReplaced" {
        meaning: "The cluster has new CAs, as the annotation k0smotron.io/replace-cas asks.",
        next: "The old kubeconfigs and tokens are refused.",
        remedy: "Set spec.hibernate to false, and then replace the workers or join them again.",
    }
    CREATED "Created" {
        meaning: "The controller begins to create the control plane.",
        next: "It creates the Service and the CAs first, and then the pods.",
        remedy: "",
    }
    ENDPOINT_CHANGED "EndpointChanged" {
        meaning: "The API has another address now.",
        next: "The control plane pods restart one at a time, and workers use the old address until they \
               join again.",
        remedy: "If the old address does not work any more, replace the workers.",
    }
    ROLLOUT_STARTED "RolloutStarted" {
        meaning: "The pods of the control plane or of etcd have to restart, because of a change.",
        next: "The controller restarts one pod at a time, and waits until it is Ready before it restarts \
               the next.",
        remedy: "",
    }
    ROLLOUT_FINISHED "RolloutFinished" {
        meaning: "All pods run as the spec asks for.",
        next: "There is nothing to do.",
        remedy: "",
    }
    RESTARTING_POD "RestartingPod" {
        meaning: "The controller restarts a pod; the message tells why.",
        next: "Kubernetes creates the pod again.",
        remedy: "",
    }
    POD_MOVED "PodMoved" {
        meaning: "A pod without data was removed from a node that is down.",
        next: "Kubernetes creates it again on another node.",
        remedy: "",
    }
    CERTIFICATE_RENEWED "CertificateRenewed" {
        meaning: "The controller renews a certificate of etcd.",
        next: "The running pods read the new certificate without a restart.",
        remedy: "",
    }
    CERTIFICATE_RESTART_DUE "CertificateRestartDue" {
        meaning: "A control plane pod restarts within fourteen days, before its certificates expire.",
        next: "The controller restarts it on the day that the message names.",
        remedy: "",
    }
    CA_EXPIRING "CAExpiring" {
        meaning: "A CA expires within 180 days.",
        next: "The controller repeats this event every week, but does not renew the CA.",
        remedy: "Replace the CA before it expires, as \"Lost or expiring CAs\" in docs/operate/keys.md \
                 describes.",
    }
    MEMBER_ADDED "MemberAdded" {
        meaning: "A new member joins etcd, first without a vote.",
        next: "The controller gives it a vote when it has caught up with the others.",
        remedy: "",
    }
    MEMBER_PROMOTED "MemberPromoted" {
        meaning: "A new member of etcd has caught up with the others and has a vote now.",
        next: "There is nothing to do.",
        remedy: "",
    }
    MEMBER_REMOVED "MemberRemoved" {
        meaning: "A member leaves etcd; the message tells why.",
        next: "If it is still needed, it joins again with an empty volume.",
        remedy: "",
    }
    MEMBER_LOST "MemberLost" {
        meaning: "A member of etcd has lost its data.",
        next: "The controller removes it from etcd, and it joins again with an empty volume.",
        remedy: "",
    }
    QUORUM_RECOVERED "QuorumRecovered" {
        meaning: "The data of one member has become that of a new etcd. Writes that only other members had are lost.",
        next: "The controller starts that member and the API servers, and then adds new members.",
        remedy: "",
    }
    DEFRAGMENTED "Defragmented" {
        meaning: "The controller has defragmented a member of etcd.",
        next: "It goes on with the next member, and ends with the leader.",
        remedy: "",
    }
    DEFRAGMENTATION_SKIPPED "DefragmentationSkipped" {
        meaning: "A member of etcd is not defragmented, because the copy of its database may not fit \
                  on its volume.",
        next: "The controller looks again at the next scheduled time.",
        remedy: "Increase spec.storage.etcd.persistence.size.",
    }
    ALARM_DISARMED "AlarmDisarmed" {
        meaning: "The database of etcd had exceeded its quota, and is below it after a defragmentation.",
        next: "It accepts writes again.",
        remedy: "",
    }
    SURGING "Surging" {
        meaning: "The only replica is due for a restart, and a second one starts first.",
        next: "The controller restarts the first pod when the second is Ready, and then removes the \
               second.",
        remedy: "",
    }
    DATA_KEPT "DataKept" {
        meaning: "The cluster is deleted, but its data remains in the external etcd, or a Secret with \
                  its CAs or encryption keys is kept for the remaining data.",
        next: "Another cluster with the same etcd prefix or the same volumes would find that data.",
        remedy: "When nobody needs the data, delete the etcd keys below the prefix, or the PVCs and the \
                 Secret, that the message names.",
    }
    LABELS_REMOVED "LabelsRemoved" {
        meaning: "Generated objects had labels of the Cluster by which a deployment tool could prune them.",
        next: "The controller removes those labels. No pod restarts.",
        remedy: "If a monitor, a backup or a policy selects by them, select by app=k0smotron and cluster=NAME instead.",
    }
    PRUNED "Pruned" {
        meaning: "The controller has deleted objects that are not needed any more.",
        next: "There is nothing to do.",
        remedy: "",
    }
    TIME_IS_OVER "TimeIsOver" {
        meaning: "The time in the annotation k0smotron.io/delete-after is over. A Cluster of Cluster API has \
                  this event and the next two as well.",
        next: "The cluster is deleted.",
        remedy: "",
    }
    INVALID_DELETE_AFTER "InvalidDeleteAfter" {
        meaning: "The annotation k0smotron.io/delete-after is not a duration.",
        next: "The cluster is not deleted until that is corrected.",
        remedy: "Set the annotation to a duration such as 8h. It counts from the cluster's creation.",
    }
    DELETE_AFTER_IGNORED "DeleteAfterIgnored" {
        meaning: "The annotation k0smotron.io/delete-after is on an object that k0smotron does not delete.",
        next: "The cluster is not deleted.",
        remedy: "Remove the annotation. It works only on an unprotected cluster: a standalone \
                 k0smotron.io Cluster, or a Cluster API Cluster with a k0smotron control plane.",
    }
    HOSTING_CLUSTER_ABANDONED "HostingClusterAbandoned" {
        meaning: "The cluster is deleted, but its pods, keys and PVCs may remain in the hosting cluster.",
        next: "Nothing else happens.",
        remedy: "When nobody needs the data, delete the ConfigMap NAME-root-owner and the cluster's PVCs \
                 in the hosting cluster.",
    }
    STARTED_EMPTY "StartedEmpty" {
        meaning: "A user has confirmed that the cluster starts without its lost data.",
        next: "The annotation is removed, and does not apply to a later loss.",
        remedy: "Create the workloads again, and let the workers join again.",
    }
    RESTARTED_EMPTY "RestartedEmpty" {
        meaning: "The database was on an emptyDir, and has been deleted with its pod.",
        next: "The cluster serves an empty database.",
        remedy: "If the data matters from now on, move it to a PVC with `kubectl k0smotron persist`.",
    }
    TAKEN_OVER "TakenOver" {
        meaning: "The manager has taken over a cluster of the Go implementation.",
        next: "Its pods stay as they are until a change reaches them.",
        remedy: "Nothing.",
    }
    CONVERSION_DUE "ConversionDue" {
        meaning: "A certificate expires soon, and the manager cannot renew it while the pods have the Go \
                  implementation's template.",
        next: "Nothing happens by itself.",
        remedy: "For the certificate of the workers' API proxy, give the annotation \
                 k0smotron.io/restart-at a new value. If the database is on an emptyDir, that would \
                 erase it: restart only the container to renew k0s's certificates, and do not delete the \
                 pod.",
    }
    TAKEN_BACK "TakenBack" {
        meaning: "Generated objects had lost their owner, as after a restore from a backup.",
        next: "The controller has made the cluster their owner again.",
        remedy: "Nothing.",
    }
    VOLUMES_CORRECTED "VolumesCorrected" {
        meaning: "PVCs that have never had a volume are deleted, in a cluster that has never served.",
        next: "New PVCs are created as the spec describes them.",
        remedy: "",
    }
    VOLUMES_GROWN "VolumesGrown" {
        meaning: "The volumes with the database have grown by themselves, as maxSize allows.",
        next: "New volumes get that size too. Members of etcd restart one at a time to use the space.",
        remedy: "If the volumes have reached maxSize, raise it before the database fills them.",
    }
    VOLUMES_KEPT "VolumesKept" {
        meaning: "The cluster is deleted, but its PVCs stay, as the spec asks for.",
        next: "Another cluster of the same name does not start before the PVCs are deleted or used \
               again.",
        remedy: "Delete the PVCs when nobody needs their data.",
    }
}
