# The source of docs/reference/annotations.md. The test `manual` requires an entry for every name that the code has in the
# domains of k0smotron, k0s and Cluster API.
sections:
- title: Any cluster
  settings:
  - name: k0smotron.io/delete-after
    place: Annotation on a standalone `k0smotron.io` Cluster, or on a Cluster API Cluster with a k0smotron control plane
    value: a duration such as `8h`
    effect: >-
      Deletes the cluster when its [time to live](plugin.md#time-to-live) is over.
      The time counts from creation; an edit to a time that has passed is refused.
  - name: k0smotron.io/deletion-protection
    place: Label on a standalone `k0smotron.io` Cluster, a Cluster API Cluster, a k0smotron control plane, or a single object
    value: '`"true"`, or any other value but `"false"`, which exempts one part of a protected cluster'
    effect: The API server [refuses to delete](../operate/gitops.md#deletion-protection) the object. On a Cluster or a control plane, it covers the cluster's parts and namespace too.
  - name: k0smotron.io/size
    place: Annotation on a Cluster API Cluster of a shipped class with a hosted control plane
    value: "`small`, `medium` or `large`"
    effect: Gives the control plane and etcd pods the [requests](../hosted/sizing.md#requests) of that size. A change restarts them.
  - name: k0smotron.io/external-address
    place: Annotation on a Cluster API Cluster with a K0smotronControlPlane
    value: a DNS name or an IP address
    effect: Serves as `spec.externalAddress` if that is empty. A change restarts the control plane.
  - name: k0smotron.io/encryption-keys
    place: Annotation on a control plane pod, a Machine or its bootstrap Secret
    value: the names of the [encryption keys](../operate/keys.md#encrypting-secrets) that it got
    effect: >-
      Set by the manager. Set it to `identity` only on an adopted Machine, to confirm that its API server has no
      `encryption-provider-config`.
  - name: k0smotron.io/keep-encryption-keys
    place: Annotation on the Secret `<cluster>-encryption`
    value: '`"true"`'
    effect: Keeps the keys when the cluster is deleted. The manager may set it too.
  - name: k0smotron.io/allow-downgrade
    place: Annotation on a K0sControlPlane or a `k0smotron.io` Cluster
    value: the target k0s version
    effect: Allows a rollback to an older minor version. **Kubernetes does not support downgrades; back up first.**
  - name: k0smotron.io/allow-unsafe-update
    place: Annotation on a K0sControlPlane, a worker's Machine or a `k0smotron.io` Cluster
    value: the target k0s version; for hosted etcd, the tag of its new image
    effect: Begins an update that is [held back](../operate/upgrade-clusters.md#updates-that-are-held-back). **k0s or etcd may not start again.**
  - name: k0smotron.io/legacy-jinja
    place: Annotation on a Cluster API Cluster
    value: "`true`"
    effect: New hosts whose bootstrap data has a Jinja tag wait until you [adapt it and remove this annotation](../machines/bootstrap.md#jinja).
  - name: k0smotron.io/shell-arguments
    place: Annotation on a Cluster API Cluster; a take-over from Go sets it
    value: "`true` or `false`"
    effect: A [shell reads](../install/from-go.md#arguments) `args` and `downloadURL` on new hosts, unless `shellExpansion` is `false`.
  - name: k0smotron.io/take-over-now
    place: Annotation on a K0sControlPlane
    value: "`true`"
    effect: Takes it over from Go [in the middle of a change](../install/from-go.md#a-change-under-way), and finishes that change.
  - name: cluster.x-k8s.io/paused
    place: Annotation on any object that k0smotron reconciles
    value: any
    effect: Stops reconciling the object. Only its `Paused` condition is still written.
  - name: k0smotron.io/give-up-features
    place: Annotation on the object that the condition `Paused` names
    value: the features shown in that message
    effect: >-
      After a [rollback](../install/upgrade.md#rolling-back), lets the manager work without these features. **It undoes what they have set up.**
      A manager that records a new feature there removes the annotation.
  - name: cluster.x-k8s.io/watch-filter
    place: Label on any object that k0smotron reconciles
    value: a manager's `--watch-filter`
    effect: A manager with that [flag](flags.md) handles only objects with a matching label.
  - name: cluster.x-k8s.io/cluster-name
    place: Label on a Secret that you supply, such as a [CA](../operate/keys.md)
    value: the cluster's name
    effect: The manager watches Secrets with this label. It reads other Secrets only when it needs them.
  - name: cluster.x-k8s.io/managed-by
    place: Annotation on an infrastructure cluster, such as an AWSCluster or a RemoteCluster
    value: "`k0smotron`, or the name of another manager"
    effect: >-
      The infrastructure provider leaves the object alone. With `k0smotron`, a [K0smotronControlPlane](../hosted/README.md#with-cluster-api) marks it
      as provisioned once the API has an address.
- title: Hosted control planes
  intro: >-
    A K0smotronControlPlane does not pass these annotations on. Set them on the object named here, for example with
    `kubectl annotate clusters.k0smotron.io NAME KEY=VALUE --overwrite`.
  settings:
  - name: k0smotron.io/restart-at
    place: &hosted Annotation on a `k0smotron.io` Cluster
    value: any new string, such as the time
    effect: >-
      Restarts the control plane pods, or the etcd pods if the value starts with `etcd/`. Removing the annotation restarts
      those pods again, and switching between the two forms restarts both sets. The restart waits for the
      [rollout window](../hosted/availability.md). **A cluster with a time to live and sqlite on an emptyDir loses all its data.**
  - name: k0smotron.io/tuned
    place: *hosted
    value: '`"true"`; any other value means no'
    effect: >-
      Selects the [tuned start script](../hosted/sizing.md#tuning) when the pods next get a new template. The manager sets it on new clusters
      to which it gives shared binaries.
  - name: k0smotron.io/check-endpoint
    place: Annotation on a `k0smotron.io` Cluster, a K0smotronControlPlane or a K0sControlPlane
    value: '`"false"`'
    effect: Turns off the [check of its published address](../operate/monitoring.md#the-published-address).
  - name: k0smotron.io/replace-etcd-member
    place: *hosted
    value: an etcd pod name or member ID
    effect: >-
      Replaces the member and **deletes its PVC**; the new member copies the data from the others. A pod name takes effect
      once, so remove the annotation before you use the same name again.
  - name: k0smotron.io/recover-etcd
    place: Annotation on a `k0smotron.io` Cluster, also one that a K0smotronControlPlane owns
    value: the value of `status.etcd.recovery.confirmation`
    effect: >-
      [Restarts an etcd without a quorum](../recover/README.md#a-hosted-etcd-has-lost-its-quorum) from its most advanced member, and then
      **deletes the other members' PVCs**. The value applies to this loss only.
  - name: k0smotron.io/reuse-volumes
    place: *hosted
    value: &true '`"true"`'
    effect: Starts on the PVCs left by a deleted cluster of the same name, with all of that cluster's data.
  - name: k0smotron.io/keep-with-data
    place: Annotation on a generated CA Secret of a hosted control plane
    value: *true
    effect: >-
      Copies the [CAs for kept PVCs](../hosted/storage.md#the-cas-of-kept-data) now, and not only at its next rollout or deletion. The manager
      sets it on the CAs that it generates.
  - name: k0smotron.io/start-empty
    place: *hosted
    value: the token shown in the `DataMissing` message
    effect: >-
      **Gives up the [lost data](../hosted/storage.md#lost-data)** and starts the cluster empty. The token applies to this loss only. The
      manager removes the annotation.
  - name: k0smotron.io/etcd-prefix
    place: *hosted
    value: the name of the cluster that first wrote the data
    effect: >-
      Set by the manager after a [restore under another name](../recover/restore.md#into-a-new-cluster). Copy it to a Cluster that
      reuses those volumes. **With any other value the cluster looks empty.**
  - name: k0smotron.io/grown-size
    place: *hosted
    value: a size such as `4Gi`
    effect: >-
      Set by the manager when the volumes with the database have [grown by themselves](../hosted/storage.md#volumes-that-grow-by-themselves).
      It counts in place of a smaller size in the spec. A new cluster whose storage class cannot expand volumes starts with `4Gi`.
  - name: k0smotron.io/data-volume
    place: *hosted
    value: "`pvc` or `emptyDir`"
    effect: >-
      Set by the manager when it has [chosen a PVC for sqlite](../hosted/storage.md#sqlite), and while it keeps the pod of a database on an
      emptyDir.
  - name: k0smotron.io/keeps-pod
    place: Label on a `k0smotron.io` Cluster
    value: *true
    effect: >-
      A label that the manager sets while it keeps the pod of [a database on an emptyDir](../hosted/storage.md#sqlite-on-an-emptydir). The API server
      then refuses that pod's successor.
  - name: k0smotron.io/disposable
    place: *hosted
    value: *true
    effect: >-
      Set by the manager while the Cluster of Cluster API has a time to live, so that no safeguard for the data slows or blocks it.
  - name: k0smotron.io/skip-route-check
    place: *hosted
    value: *true
    effect: Switches to new [Ingress or Gateway host names](../hosted/networking.md#one-address-for-many-clusters) even though the manager cannot reach them.
  - name: k0smotron.io/take-over
    place: *hosted
    value: the value shown in the `Reconciled` condition
    effect: >-
      Lets a restored Cluster take over its control plane in a [hosting cluster](../hosted/hosting.md). Make sure that the original
      Cluster is gone. The manager removes the annotation.
  - name: k0smotron.io/abandon-hosting-cluster
    place: *hosted
    value: *true
    effect: Finishes a deletion without waiting for the hosting cluster, and leaves the objects there.
  - name: k0smotron.io/allow-use-from
    place: Annotation on a hosting cluster's kubeconfig Secret
    value: namespaces, separated by commas
    effect: Lets clusters in these namespaces use the Secret, and so **run pods in the hosting cluster**.
  - name: k0smotron.io/delete-without-workers
    place: Annotation on a K0smotronControlPlane
    value: *true
    effect: Lets a deletion proceed while the Cluster still has workers, which can then no longer be drained.
  - name: k0smotron.io/cluster-ref-namespace
    place: Annotation on a JoinTokenRequest
    value: the Cluster's namespace
    effect: Holds v1beta1's `spec.clusterRef.namespace` in v1beta2. Keep it when you edit a converted request.
- title: Control planes on machines
  settings:
  - name: k0smotron.io/pause-rollout
    place: &machines Annotation on a K0sControlPlane
    value: &on anything but `"false"`
    effect: Outdated Machines are neither replaced nor updated. Scaling and repair continue.
  - name: k0smotron.io/adoption-report
    place: *machines
    value: *on
    effect: Reports what the [adoption](../machines/adoption.md) of a running cluster would do, and holds it back.
  - name: k0smotron.io/adopt
    place: Annotation on a RemoteMachine or a K0sControlPlane
    value: '`"true"`'
    effect: >-
      The host is [adopted](../machines/adoption.md) instead of bootstrapped. A control plane waits for such Machines instead of founding a
      cluster; the manager sets the annotation there when an adoption begins.
  - name: k0smotron.io/retry-join
    place: *machines
    value: any new string
    effect: >-
      Confirms that failed joins left no member in etcd, so that joining resumes. First run the commands in the
      `DanglingMemberSuspected` message.
  - name: k0smotron.io/same-database
    place: *machines
    value: the digest shown in the message that rejects the change
    effect: >-
      Confirms that a new storage address leads to the same database. **If it does not, the next controller initializes a
      second cluster.**
  - name: k0smotron.io/tunnel-endpoint
    place: *machines
    value: the Cluster's new endpoint as `host:port`
    effect: Lets the [tunnel](../machines/networking.md#clusters-behind-a-nat) clients switch to that endpoint. Check it first; a wrong one cuts off the cluster.
  - name: k0smotron.io/skip-etcd-leave
    place: &controller Annotation on a control plane Machine
    value: *on
    effect: >-
      Releases a deleted Machine without asking its member to leave etcd. **A member that stays still counts towards quorum**,
      so remove it yourself. It never releases the last controller.
  - name: k0smotron.io/discard-last-controller
    place: *controller
    value: the Machine's uid
    effect: >-
      Lets you delete the last controller, and releases it without a leave. **This erases the cluster's data**, unless that
      is in an external database.
  - name: cluster.x-k8s.io/delete-machine
    place: *controller
    value: any
    effect: Prefers this Machine when scaling down.
  - name: cluster.x-k8s.io/remediate-machine
    place: *controller
    value: any
    effect: Treats the Machine as unhealthy, so that it is replaced as soon as that is safe.
  - name: cluster.x-k8s.io/skip-remediation
    place: *controller
    value: any
    effect: Keeps the Machine when a health check fails.
  - name: machine.cluster.x-k8s.io/certificates-expiry
    place: *controller
    value: an RFC 3339 time
    effect: The expiry time used for restarts and rollouts before [certificates](../operate/keys.md) expire. The manager sets it after a restart.
- title: Backups
  settings:
  - name: k0smotron.io/reinitialize
    place: Annotation on a control plane or a standalone `k0smotron.io` Cluster
    value: the one that the condition `Restoring` shows
    effect: >-
      Confirms the [restore](../recover/restore.md) that `spec.restore` asks for. **Everything written since that Snapshot is undone.**
  - name: k0smotron.io/replace-cas
    place: Annotation on a hibernated hosted control plane
    value: the one that the condition `CertificatesAvailable` shows
    effect: >-
      Replaces all [CAs](../operate/keys.md). **Workers must join again, and old kubeconfigs stop working.**
  - name: k0smotron.io/skip-snapshot
    place: Annotation on a control plane
    value: the one that the condition shows, such as `v1.36`, `etcd-3.7` or `deletion`
    effect: >-
      Lets that upgrade or the deletion go on [without its Snapshot](../operate/backups.md#before-an-upgrade-or-a-deletion), once.
  - name: k0smotron.io/snapshot-trigger
    place: Label on a Snapshot
    value: "`scheduled`, `final`, `settings`, or `before-` and an occasion, set by the manager"
    effect: >-
      Lets [retention](../operate/backups.md#retention) delete the Snapshot. Remove it to keep the Snapshot.
  - name: k0smotron.io/keep
    place: Annotation on a Snapshot
    value: "`true` or `false`"
    effect: >-
      Exempts the Snapshot from [retention](../operate/backups.md#retention). A restore sets it on those whose writes it undoes; `false` releases one.
  - name: k0smotron.io/purge
    place: Annotation on a Snapshot
    value: its `metadata.uid`
    effect: >-
      Deletes its files in the store, and then the Snapshot, as `kubectl k0smotron down --purge` does. If the files stay, the manager replaces
      the value with the cause.
- title: Hosts and nodes
  intro: See [Remote machines](../machines/ssh-hosts.md) for SSH, pools and cleanup.
  settings:
  - name: k0smotron.io/retry-provision
    place: &remote Annotation on a RemoteMachine
    value: *true
    effect: Retries a failed bootstrap now. The manager removes the annotation.
  - name: k0smotron.io/force-provision
    place: *remote
    value: *true
    effect: >-
      Uses the host whatever is on it. **An existing k0s is reset, with all its data.** The manager replaces the value with the
      host's current owner, so the permission does not extend to a later owner.
  - name: k0smotron.io/accept-new-host-key
    place: *remote
    value: *true
    effect: Forgets the recorded SSH host key, for example after a reinstall. The manager removes the annotation.
  - name: k0smotron.io/accept-new-jump-host-key
    place: *remote
    value: *true
    effect: Forgets the recorded SSH host key of the jump host. The manager removes the annotation.
  - name: k0smotron.io/skip-clean-up
    place: *remote
    value: *true
    effect: Lets a deletion finish without cleaning the host. k0s and its credentials stay there.
  - name: k0smotron.io/mark-clean
    place: Annotation on a PooledRemoteMachine
    value: *true
    effect: Returns a host that you have cleaned to its pool. The manager removes the annotation.
  - name: k0smotron.io/mark-reinstalled
    place: Annotation on a PooledRemoteMachine
    value: *true
    effect: >-
      Lets any namespace take a host that you have reinstalled, marks it as clean, and forgets its SSH host key. The manager removes the
      annotation.
  - name: k0smotron.io/last-namespace
    place: Annotation on a PooledRemoteMachine
    value: a namespace, written by the manager
    effect: Keeps a used host from other namespaces, unless their PoolGrants pass hosts on.
  - name: k0smotron.io/ssh-host-key
    place: Annotation on a PooledRemoteMachine
    value: a fingerprint, written by the manager
    effect: Pins the first SSH host key seen. Remove it after reinstalling a free host.
  - name: k0smotron.io/jump-host-key
    place: Annotation on a PooledRemoteMachine
    value: a fingerprint, written by the manager
    effect: Pins the first SSH host key seen on the jump host. Remove it from free hosts after reinstalling the jump host.
  - name: k0smotron.io/machine-name
    place: Label on a Node in the workload cluster
    value: a Machine's name
    effect: Links the Node to that Machine. Set it when several Nodes fit (`AmbiguousNode`).
- title: Tenants
  intro: These take effect with the [tenant policy](../operate/access.md#tenants).
  settings:
  - name: k0smotron.io/tenant
    place: Label on a Namespace
    value: *true
    effect: Applies the policy to the hosted control planes in that namespace.
  - name: k0smotron.io/host-suffix
    place: Annotation on a tenant's Namespace
    value: a suffix such as `.shop.example.com`
    effect: Allows host names with that suffix. Without it, the tenant may publish none.

# State that managers keep on objects, and their finalizers.
records:
- jointokenrequests.k0smotron.io/finalizer
- k0s.controlplane.cluster.x-k8s.io/k0s-config
- k0s.controlplane.cluster.x-k8s.io/k0s-config-hash
- k0smotron.io/access
- k0smotron.io/access-expires
- k0smotron.io/addresses
- k0smotron.io/adopted
- k0smotron.io/audit-rules
- k0smotron.io/authorities
- k0smotron.io/authority-digests
- k0smotron.io/bootstrap-inputs
- k0smotron.io/bootstrap-not-undone
- k0smotron.io/bootstrap-version
- k0smotron.io/clean-up
- k0smotron.io/cluster
- k0smotron.io/cluster-spec-hash
- k0smotron.io/cluster-uid
- k0smotron.io/config-correction
- k0smotron.io/config-hash
- k0smotron.io/control-plane-worker-enabled
- k0smotron.io/conversion-dropped-service.
- k0smotron.io/copied-from
- k0smotron.io/copy-of
- k0smotron.io/created-from
- k0smotron.io/creating
- k0smotron.io/dangling
- k0smotron.io/data-mark
- k0smotron.io/dynamic-part
- k0smotron.io/endpoint-settings-for
- k0smotron.io/etcd-upgrade-from
- k0smotron.io/failed-domains
- k0smotron.io/failed-template
- k0smotron.io/features
- k0smotron.io/finalizer
- k0smotron.io/former-endpoint
- k0smotron.io/former-not-after
- k0smotron.io/found-installation
- k0smotron.io/frpc-config
- k0smotron.io/generated-for
- k0smotron.io/handover
- k0smotron.io/host-owner
- k0smotron.io/hosted-as
- k0smotron.io/hosted-backup
- k0smotron.io/in-use
- k0smotron.io/issued-for
- k0smotron.io/join-token-endpoint
- k0smotron.io/join-token-expires
- k0smotron.io/join-token-id
- k0smotron.io/join-token-inputs
- k0smotron.io/joined-at
- k0smotron.io/joining-since
- k0smotron.io/kept-tunnel
- k0smotron.io/kept-ranges
- k0smotron.io/key-in-use
- k0smotron.io/last-failure
- k0smotron.io/last-good-image
- k0smotron.io/last-good-template
- k0smotron.io/leave
- k0smotron.io/leaves-at-shutdown
- k0smotron.io/machine-template
- k0smotron.io/machines-backup
- k0smotron.io/marked-to-leave-at
- k0smotron.io/monitoring-patches
- k0smotron.io/network
- k0smotron.io/next-data-secret
- k0smotron.io/not-clean
- k0smotron.io/pending-clean-up
- k0smotron.io/pod-user
- k0smotron.io/pooled-machine
- k0smotron.io/reached-through
- k0smotron.io/referenced-content
- k0smotron.io/repair-to
- k0smotron.io/reported-addresses
- k0smotron.io/restore
- k0smotron.io/restore-record
- k0smotron.io/restores
- k0smotron.io/restores-from
- k0smotron.io/retried-join
- k0smotron.io/revision
- k0smotron.io/role
- k0smotron.io/served-as
- k0smotron.io/skipped-snapshot
- k0smotron.io/snapshot-before-deletion
- k0smotron.io/snapshot-failed
- k0smotron.io/snapshot-job
- k0smotron.io/snapshot-record
- k0smotron.io/storage-and-network
- k0smotron.io/ca-keys-in-user-data
- k0smotron.io/copied-data
- k0smotron.io/keeps-cluster
- k0smotron.io/token-removed-at
- k0smotron.io/node-local-config
- k0smotron.io/proxy-namespace
- k0smotron.io/renewal-not-before
- k0smotron.io/restart
- k0smotron.io/restarted
- k0smotron.io/survey
- k0smotron.io/survey-requested
- k0smotron.io/stored-form
- k0smotron.io/taken-over
- k0smotron.io/taken-with
- k0smotron.io/template-checked-by-surge
- k0smotron.io/template-data-source
- k0smotron.io/template-endpoint
- k0smotron.io/template-for-new-address
- k0smotron.io/template-inputs
- k0smotron.io/template-lacks-ip-family
- k0smotron.io/template-layout
- k0smotron.io/template-output
- k0smotron.io/template-rendered
- k0smotron.io/token-issued
- k0smotron.io/token-request
- k0smotron.io/tunnel
- k0smotron.io/tunnel-client
- k0smotron.io/unhealthy-since
- k0smotron.io/unpacked-k0s-image
- k0smotron.io/missing-k0s-image
- k0smotron.io/image
- k0smotron.io/claim-templates
- k0smotron.io/pod-refusal
- k0smotron.io/recipe
- k0smotron.io/recipe-parts
- k0smotron.io/spare
- k0smotron.io/spare-pods
- k0smotron.io/claimed-by
- k0smotron.io/update-attempt
- k0smotron.io/update-digest
- k0smotron.io/claims
- k0smotron.io/loan
- k0smotron.io/used-by
- k0smotron.io/volumes-kept-since
- k0sproject.io/cluster-id
- pre-terminate.delete.hook.machine.cluster.x-k8s.io/kcp-cleanup
- remotemachine.k0smotron.io/finalizer

# Names that Cluster API, k0s and the Go implementation define. The page leaves them out.
foreign:
- k0s.k0sproject.io/stack
- cluster.x-k8s.io/cloned-from-groupkind
- cluster.x-k8s.io/cloned-from-name
- cluster.x-k8s.io/control-plane
- cluster.x-k8s.io/control-plane-name
- cluster.x-k8s.io/deployment-name
- cluster.x-k8s.io/drain
- cluster.x-k8s.io/pool-name
- cluster.x-k8s.io/provider
- cluster.x-k8s.io/secret
- clusterctl.cluster.x-k8s.io/block-move
- clusterctl.cluster.x-k8s.io/delete-for-move
- clusterctl.cluster.x-k8s.io/move
- controlplane.cluster.x-k8s.io/remediation-for
- controlplane.cluster.x-k8s.io/remediation-in-progress
- in-place-updates.internal.cluster.x-k8s.io/move-machines-to-machineset
- in-place-updates.internal.cluster.x-k8s.io/update-in-progress
- k0s.k0sproject.io/controller-lease
- k0s.k0sproject.io/last-applied-configuration
- k0s.k0sproject.io/shutdown
- k0s.k0sproject.io/shutdown-on-leave
- k0s.k0sproject.io/stack-checksum
- k0smotron.io/statefulset-hash
- k0sproject.io/autopilot-signal-data
- node.cluster.x-k8s.io/uninitialized
- node.k0sproject.io/role
- runtime.cluster.x-k8s.io/inject-ca-from-secret
- runtime.cluster.x-k8s.io/pending-hooks
- topology.cluster.x-k8s.io/owned
- topology.internal.cluster.x-k8s.io/upgrade-step
- machine.cluster.x-k8s.io/exclude-node-draining
- machine.cluster.x-k8s.io/exclude-wait-for-node-volume-detach
