# The spec fields, enum values, annotations and labels that are not in FEATURES. The first item of each list has those of
# a20081a3, and never changes. Any other needs a comment that says why an older manager can do no harm with it.
Cluster: &hosted
- >-
  spec spec.audit spec.audit.enabled spec.audit.rules spec.backup spec.backup.encryptionSecretName spec.backup.keep spec.backup.s3
  spec.backup.s3.bucket spec.backup.s3.endpoint spec.backup.s3.prefix spec.backup.s3.region spec.backup.s3.secretName spec.backup.schedule
  spec.backup.timeZone spec.certificateRefs spec.certificateRefs.name spec.certificateRefs.type
  spec.certificateRefs.type=apiserver-etcd-client spec.certificateRefs.type=ca spec.certificateRefs.type=etcd
  spec.certificateRefs.type=etcd-peer spec.certificateRefs.type=etcd-server spec.certificateRefs.type=proxy spec.certificateRefs.type=sa
  spec.controlPlaneFlags spec.externalAddress spec.gateway spec.gateway.annotations spec.gateway.annotations.* spec.gateway.apiHost
  spec.gateway.konnectivityHost spec.gateway.labels spec.gateway.labels.* spec.gateway.parentRefs spec.gateway.parentRefs.group
  spec.gateway.parentRefs.kind spec.gateway.parentRefs.name spec.gateway.parentRefs.namespace spec.gateway.parentRefs.port
  spec.gateway.parentRefs.sectionName spec.gateway.port spec.gateway.proxy spec.gateway.proxy.image spec.gateway.proxy.resources
  spec.gateway.proxy.tolerations spec.hibernate spec.image spec.ingress spec.ingress.annotations spec.ingress.annotations.*
  spec.ingress.apiHost spec.ingress.className spec.ingress.deploy spec.ingress.konnectivityHost spec.ingress.port spec.ingress.proxy
  spec.ingress.proxy.image spec.ingress.proxy.resources spec.ingress.proxy.tolerations spec.joinTokenRequests
  spec.joinTokenRequests.allowedNamespaces spec.k0sConfig spec.kubeconfig spec.kubeconfig.groups spec.kubeconfig.user
  spec.kubeconfig.validityDays spec.kubeconfigSecretMetadata spec.kubeconfigSecretMetadata.annotations
  spec.kubeconfigSecretMetadata.annotations.* spec.kubeconfigSecretMetadata.labels spec.kubeconfigSecretMetadata.labels.* spec.manifests
  spec.monitoring spec.monitoring.enabled spec.monitoring.prometheusImage spec.monitoring.proxyImage spec.mounts
  spec.mounts.awsElasticBlockStore spec.mounts.azureDisk spec.mounts.azureFile spec.mounts.cephfs spec.mounts.cinder spec.mounts.configMap
  spec.mounts.csi spec.mounts.downwardAPI spec.mounts.emptyDir spec.mounts.ephemeral spec.mounts.fc spec.mounts.flexVolume
  spec.mounts.flocker spec.mounts.gcePersistentDisk spec.mounts.gitRepo spec.mounts.glusterfs spec.mounts.hostPath spec.mounts.image
  spec.mounts.iscsi spec.mounts.nfs spec.mounts.path spec.mounts.persistentVolumeClaim spec.mounts.photonPersistentDisk
  spec.mounts.portworxVolume spec.mounts.projected spec.mounts.quobyte spec.mounts.rbd spec.mounts.readOnly spec.mounts.scaleIO
  spec.mounts.secret spec.mounts.storageos spec.mounts.vsphereVolume spec.networkPolicy spec.networkPolicy.apiFrom
  spec.networkPolicy.enabled spec.patches spec.patches.patch spec.patches.patch.content spec.patches.patch.type spec.patches.patch.type=json
  spec.patches.patch.type=merge spec.patches.patch.type=strategic spec.patches.target spec.patches.target.component spec.patches.target.kind
  spec.persistence spec.persistence.autoDeletePVCs spec.persistence.hostPath spec.persistence.persistentVolumeClaim spec.persistence.type
  spec.podDisruptionBudget spec.podDisruptionBudget.enabled spec.podTemplate spec.podTemplate.metadata spec.podTemplate.metadata.annotations
  spec.podTemplate.metadata.annotations.* spec.podTemplate.metadata.labels spec.podTemplate.metadata.labels.* spec.podTemplate.spec
  spec.remoteHostCluster spec.remoteHostCluster.kubeconfigRef spec.remoteHostCluster.kubeconfigRef.key
  spec.remoteHostCluster.kubeconfigRef.name spec.remoteHostCluster.kubeconfigRef.namespace spec.replicas spec.resources spec.restore
  spec.restore.snapshot spec.rollout spec.rollout.after spec.rollout.progressDeadlineSeconds spec.rollout.surge spec.rollout.window
  spec.rollout.window.durationMinutes spec.rollout.window.schedule spec.rollout.window.timeZone spec.secretsEncryption
  spec.secretsEncryption.keyGeneration spec.service spec.service.annotations spec.service.annotations.* spec.service.apiPort
  spec.service.externalTrafficPolicy spec.service.externalTrafficPolicy=Cluster spec.service.externalTrafficPolicy=Local
  spec.service.ipFamilies spec.service.ipFamilies=IPv4 spec.service.ipFamilies=IPv6 spec.service.ipFamilyPolicy
  spec.service.ipFamilyPolicy=PreferDualStack spec.service.ipFamilyPolicy=RequireDualStack spec.service.ipFamilyPolicy=SingleStack
  spec.service.konnectivityPort spec.service.labels spec.service.labels.* spec.service.loadBalancerClass
  spec.service.loadBalancerSourceRanges spec.service.portAllocation spec.service.portAllocation=Auto spec.service.portAllocation=Fixed
  spec.service.type spec.service.type=ClusterIP spec.service.type=LoadBalancer spec.service.type=NodePort spec.serviceAccount spec.storage
  spec.storage.etcd spec.storage.etcd.args spec.storage.etcd.autoDeletePVCs spec.storage.etcd.defragJob spec.storage.etcd.defragJob.enabled
  spec.storage.etcd.defragJob.image spec.storage.etcd.defragJob.rule spec.storage.etcd.defragJob.schedule
  spec.storage.etcd.defragJob.timeZone spec.storage.etcd.external spec.storage.etcd.external.endpoints spec.storage.etcd.external.prefix
  spec.storage.etcd.external.secretName spec.storage.etcd.image spec.storage.etcd.persistence spec.storage.etcd.persistence.size
  spec.storage.etcd.persistence.storageClass spec.storage.etcd.podTemplate spec.storage.etcd.podTemplate.metadata
  spec.storage.etcd.podTemplate.metadata.annotations spec.storage.etcd.podTemplate.metadata.annotations.*
  spec.storage.etcd.podTemplate.metadata.labels spec.storage.etcd.podTemplate.metadata.labels.* spec.storage.etcd.podTemplate.spec
  spec.storage.etcd.replicas spec.storage.etcd.resources spec.storage.etcd.scaleDownDelaySeconds spec.storage.kine
  spec.storage.kine.dataSourceSecretName spec.storage.kine.dataSourceURL spec.storage.nats spec.storage.nats.persistence
  spec.storage.nats.persistence.size spec.storage.nats.persistence.storageClass spec.storage.type spec.storage.type=etcd
  spec.storage.type=kine spec.storage.type=nats spec.topologySpreadConstraints spec.version
# It has no effect.
- spec.storage.nats.persistence.maxSize
JoinTokenRequest:
- >-
  spec spec.clusterName spec.expiry spec.role spec.role=controller spec.role=worker
K0sControlPlane:
- >-
  spec spec.audit spec.audit.enabled spec.audit.rules spec.backup spec.backup.encryptionSecretName spec.backup.keep spec.backup.s3
  spec.backup.s3.bucket spec.backup.s3.endpoint spec.backup.s3.prefix spec.backup.s3.region spec.backup.s3.secretName spec.backup.schedule
  spec.backup.timeZone spec.k0sConfigSpec spec.k0sConfigSpec.args spec.k0sConfigSpec.downloadSHA256 spec.k0sConfigSpec.downloadSHA256.*
  spec.k0sConfigSpec.downloadURL spec.k0sConfigSpec.failOnCommandError spec.k0sConfigSpec.files spec.k0sConfigSpec.files.content
  spec.k0sConfigSpec.files.contentFrom spec.k0sConfigSpec.files.contentFrom.configMapRef
  spec.k0sConfigSpec.files.contentFrom.configMapRef.key spec.k0sConfigSpec.files.contentFrom.configMapRef.name
  spec.k0sConfigSpec.files.contentFrom.secretRef spec.k0sConfigSpec.files.contentFrom.secretRef.key
  spec.k0sConfigSpec.files.contentFrom.secretRef.name spec.k0sConfigSpec.files.path spec.k0sConfigSpec.files.permissions
  spec.k0sConfigSpec.files.rendering spec.k0sConfigSpec.files.rendering=Auto spec.k0sConfigSpec.files.rendering=Jinja
  spec.k0sConfigSpec.files.rendering=Literal spec.k0sConfigSpec.k0s spec.k0sConfigSpec.k0sInstallDir spec.k0sConfigSpec.nodeAddress
  spec.k0sConfigSpec.nodeAddress.ipv4 spec.k0sConfigSpec.nodeAddress.ipv6 spec.k0sConfigSpec.postK0sCommands
  spec.k0sConfigSpec.preInstalledK0s spec.k0sConfigSpec.preK0sCommands spec.k0sConfigSpec.provisioner
  spec.k0sConfigSpec.provisioner.customUserDataRef spec.k0sConfigSpec.provisioner.customUserDataRef.configMapRef
  spec.k0sConfigSpec.provisioner.customUserDataRef.configMapRef.key spec.k0sConfigSpec.provisioner.customUserDataRef.configMapRef.name
  spec.k0sConfigSpec.provisioner.customUserDataRef.secretRef spec.k0sConfigSpec.provisioner.customUserDataRef.secretRef.key
  spec.k0sConfigSpec.provisioner.customUserDataRef.secretRef.name spec.k0sConfigSpec.provisioner.ignition
  spec.k0sConfigSpec.provisioner.ignition.additionalConfig spec.k0sConfigSpec.provisioner.ignition.variant
  spec.k0sConfigSpec.provisioner.ignition.variant=fcos spec.k0sConfigSpec.provisioner.ignition.variant=fiot
  spec.k0sConfigSpec.provisioner.ignition.variant=flatcar spec.k0sConfigSpec.provisioner.ignition.variant=openshift
  spec.k0sConfigSpec.provisioner.ignition.variant=r4e spec.k0sConfigSpec.provisioner.ignition.version
  spec.k0sConfigSpec.provisioner.platform spec.k0sConfigSpec.provisioner.platform=linux spec.k0sConfigSpec.provisioner.platform=windows
  spec.k0sConfigSpec.provisioner.type spec.k0sConfigSpec.provisioner.type=cloud-config spec.k0sConfigSpec.provisioner.type=ignition
  spec.k0sConfigSpec.provisioner.type=powershell spec.k0sConfigSpec.provisioner.type=powershell-xml spec.k0sConfigSpec.secretMetadata
  spec.k0sConfigSpec.secretMetadata.annotations spec.k0sConfigSpec.secretMetadata.annotations.* spec.k0sConfigSpec.secretMetadata.labels
  spec.k0sConfigSpec.secretMetadata.labels.* spec.k0sConfigSpec.shellExpansion spec.k0sConfigSpec.tunneling
  spec.k0sConfigSpec.tunneling.clientImage spec.k0sConfigSpec.tunneling.enabled spec.k0sConfigSpec.tunneling.mode
  spec.k0sConfigSpec.tunneling.mode=proxy spec.k0sConfigSpec.tunneling.mode=tunnel spec.k0sConfigSpec.tunneling.serverAddress
  spec.k0sConfigSpec.tunneling.serverImage spec.k0sConfigSpec.tunneling.serverNodePort spec.k0sConfigSpec.tunneling.serviceType
  spec.k0sConfigSpec.tunneling.serviceType=ClusterIP spec.k0sConfigSpec.tunneling.serviceType=LoadBalancer
  spec.k0sConfigSpec.tunneling.serviceType=NodePort spec.k0sConfigSpec.tunneling.tunnelingNodePort spec.k0sConfigSpec.useSystemHostname
  spec.k0sConfigSpec.workingDir spec.kubeconfigSecretMetadata spec.kubeconfigSecretMetadata.annotations
  spec.kubeconfigSecretMetadata.annotations.* spec.kubeconfigSecretMetadata.labels spec.kubeconfigSecretMetadata.labels.* spec.machineNaming
  spec.machineNaming.template spec.machineTemplate spec.machineTemplate.infrastructureRef spec.machineTemplate.infrastructureRef.apiGroup
  spec.machineTemplate.infrastructureRef.apiVersion spec.machineTemplate.infrastructureRef.fieldPath
  spec.machineTemplate.infrastructureRef.kind spec.machineTemplate.infrastructureRef.name spec.machineTemplate.infrastructureRef.namespace
  spec.machineTemplate.infrastructureRef.resourceVersion spec.machineTemplate.infrastructureRef.uid spec.machineTemplate.metadata
  spec.machineTemplate.metadata.annotations spec.machineTemplate.metadata.annotations.* spec.machineTemplate.metadata.labels
  spec.machineTemplate.metadata.labels.* spec.machineTemplate.nodeDeletionTimeout spec.machineTemplate.nodeDrainTimeout
  spec.machineTemplate.nodeVolumeDetachTimeout spec.machineTemplate.spec spec.machineTemplate.spec.deletion
  spec.machineTemplate.spec.deletion.nodeDeletionTimeoutSeconds spec.machineTemplate.spec.deletion.nodeDrainTimeoutSeconds
  spec.machineTemplate.spec.deletion.nodeVolumeDetachTimeoutSeconds spec.machineTemplate.spec.infrastructureRef
  spec.machineTemplate.spec.infrastructureRef.apiGroup spec.machineTemplate.spec.infrastructureRef.kind
  spec.machineTemplate.spec.infrastructureRef.name spec.machineTemplate.spec.readinessGates
  spec.machineTemplate.spec.readinessGates.conditionType spec.machineTemplate.spec.readinessGates.polarity
  spec.machineTemplate.spec.readinessGates.polarity=Negative spec.machineTemplate.spec.readinessGates.polarity=Positive
  spec.machineTemplate.spec.taints spec.machineTemplate.spec.taints.effect spec.machineTemplate.spec.taints.effect=NoExecute
  spec.machineTemplate.spec.taints.effect=NoSchedule spec.machineTemplate.spec.taints.effect=PreferNoSchedule
  spec.machineTemplate.spec.taints.key spec.machineTemplate.spec.taints.propagation spec.machineTemplate.spec.taints.propagation=Always
  spec.machineTemplate.spec.taints.propagation=OnInitialization spec.machineTemplate.spec.taints.value spec.remediation
  spec.remediation.joinTimeoutSeconds spec.remediation.lostNodeTimeoutSeconds spec.remediation.maxRetry
  spec.remediation.minHealthyPeriodSeconds spec.remediation.retryPeriodSeconds spec.replicas spec.restore spec.restore.snapshot spec.rollout
  spec.rollout.after spec.rollout.before spec.rollout.before.certificatesExpiryDays spec.rollout.includeNodeLocalConfig
  spec.rollout.includeReferencedContent spec.secretsEncryption spec.secretsEncryption.keyGeneration spec.updateStrategy
  spec.updateStrategy=InPlace spec.updateStrategy=Recreate spec.updateStrategy=RecreateDeleteFirst spec.version
K0sControllerConfig:
- >-
  spec spec.args spec.downloadSHA256 spec.downloadSHA256.* spec.downloadURL spec.failOnCommandError spec.files spec.files.content
  spec.files.contentFrom spec.files.contentFrom.configMapRef spec.files.contentFrom.configMapRef.key
  spec.files.contentFrom.configMapRef.name spec.files.contentFrom.secretRef spec.files.contentFrom.secretRef.key
  spec.files.contentFrom.secretRef.name spec.files.path spec.files.permissions spec.files.rendering spec.files.rendering=Auto
  spec.files.rendering=Jinja spec.files.rendering=Literal spec.k0s spec.k0sInstallDir spec.nodeAddress spec.nodeAddress.ipv4
  spec.nodeAddress.ipv6 spec.postK0sCommands spec.preInstalledK0s spec.preK0sCommands spec.provisioner spec.provisioner.customUserDataRef
  spec.provisioner.customUserDataRef.configMapRef spec.provisioner.customUserDataRef.configMapRef.key
  spec.provisioner.customUserDataRef.configMapRef.name spec.provisioner.customUserDataRef.secretRef
  spec.provisioner.customUserDataRef.secretRef.key spec.provisioner.customUserDataRef.secretRef.name spec.provisioner.ignition
  spec.provisioner.ignition.additionalConfig spec.provisioner.ignition.variant spec.provisioner.ignition.variant=fcos
  spec.provisioner.ignition.variant=fiot spec.provisioner.ignition.variant=flatcar spec.provisioner.ignition.variant=openshift
  spec.provisioner.ignition.variant=r4e spec.provisioner.ignition.version spec.provisioner.platform spec.provisioner.platform=linux
  spec.provisioner.platform=windows spec.provisioner.type spec.provisioner.type=cloud-config spec.provisioner.type=ignition
  spec.provisioner.type=powershell spec.provisioner.type=powershell-xml spec.secretMetadata spec.secretMetadata.annotations
  spec.secretMetadata.annotations.* spec.secretMetadata.labels spec.secretMetadata.labels.* spec.shellExpansion spec.tunneling
  spec.tunneling.clientImage spec.tunneling.enabled spec.tunneling.mode spec.tunneling.mode=proxy spec.tunneling.mode=tunnel
  spec.tunneling.serverAddress spec.tunneling.serverImage spec.tunneling.serverNodePort spec.tunneling.serviceType
  spec.tunneling.serviceType=ClusterIP spec.tunneling.serviceType=LoadBalancer spec.tunneling.serviceType=NodePort
  spec.tunneling.tunnelingNodePort spec.useSystemHostname spec.version spec.workingDir
K0sWorkerConfig:
- >-
  spec spec.args spec.downloadSHA256 spec.downloadSHA256.* spec.downloadURL spec.failOnCommandError spec.files spec.files.content
  spec.files.contentFrom spec.files.contentFrom.configMapRef spec.files.contentFrom.configMapRef.key
  spec.files.contentFrom.configMapRef.name spec.files.contentFrom.secretRef spec.files.contentFrom.secretRef.key
  spec.files.contentFrom.secretRef.name spec.files.path spec.files.permissions spec.files.rendering spec.files.rendering=Auto
  spec.files.rendering=Jinja spec.files.rendering=Literal spec.k0sInstallDir spec.nodeAddress spec.nodeAddress.ipv4 spec.nodeAddress.ipv6
  spec.postK0sCommands spec.preInstalledK0s spec.preK0sCommands spec.provisioner spec.provisioner.customUserDataRef
  spec.provisioner.customUserDataRef.configMapRef spec.provisioner.customUserDataRef.configMapRef.key
  spec.provisioner.customUserDataRef.configMapRef.name spec.provisioner.customUserDataRef.secretRef
  spec.provisioner.customUserDataRef.secretRef.key spec.provisioner.customUserDataRef.secretRef.name spec.provisioner.ignition
  spec.provisioner.ignition.additionalConfig spec.provisioner.ignition.variant spec.provisioner.ignition.variant=fcos
  spec.provisioner.ignition.variant=fiot spec.provisioner.ignition.variant=flatcar spec.provisioner.ignition.variant=openshift
  spec.provisioner.ignition.variant=r4e spec.provisioner.ignition.version spec.provisioner.platform spec.provisioner.platform=linux
  spec.provisioner.platform=windows spec.provisioner.type spec.provisioner.type=cloud-config spec.provisioner.type=ignition
  spec.provisioner.type=powershell spec.provisioner.type=powershell-xml spec.secretMetadata spec.secretMetadata.annotations
  spec.secretMetadata.annotations.* spec.secretMetadata.labels spec.secretMetadata.labels.* spec.shellExpansion spec.useSystemHostname
  spec.version spec.workingDir
K0smotronControlPlane: *hosted
# An older manager does not read this kind.
PoolGrant:
- spec spec.limit spec.namespace spec.pool spec.usedHosts spec.usedHosts=Keep spec.usedHosts=PassOn
PooledRemoteMachine:
- >-
  spec spec.capacity spec.capacity.* spec.failureDomain spec.machine spec.machine.address spec.machine.cleanUpCommands
  spec.machine.commandsAsScript spec.machine.hostKeyPolicy spec.machine.hostKeyPolicy=Insecure spec.machine.hostKeyPolicy=Pinned
  spec.machine.hostKeyPolicy=TrustOnFirstUse spec.machine.hostKeys spec.machine.hostKeysRef spec.machine.hostKeysRef.key
  spec.machine.hostKeysRef.name spec.machine.jumpHost spec.machine.jumpHost.address spec.machine.jumpHost.hostKeyPolicy
  spec.machine.jumpHost.hostKeyPolicy=Insecure spec.machine.jumpHost.hostKeyPolicy=Pinned
  spec.machine.jumpHost.hostKeyPolicy=TrustOnFirstUse spec.machine.jumpHost.hostKeys spec.machine.jumpHost.hostKeysRef
  spec.machine.jumpHost.hostKeysRef.key spec.machine.jumpHost.hostKeysRef.name spec.machine.jumpHost.port spec.machine.jumpHost.sshKeyRef
  spec.machine.jumpHost.sshKeyRef.key spec.machine.jumpHost.sshKeyRef.name spec.machine.jumpHost.user spec.machine.port
  spec.machine.sshKeyRef spec.machine.sshKeyRef.key spec.machine.sshKeyRef.name spec.machine.useSudo spec.machine.user
  spec.machine.workingDir spec.nodeInfo spec.nodeInfo.architecture spec.nodeInfo.operatingSystem spec.pool
RemoteCluster:
- >-
  spec spec.controlPlaneEndpoint spec.controlPlaneEndpoint.host spec.controlPlaneEndpoint.port
RemoteMachine:
- >-
  spec spec.address spec.cleanUpCommands spec.cleanUpPolicy spec.cleanUpPolicy=BestEffort spec.cleanUpPolicy=Required
  spec.cleanUpPolicy=Skip spec.commandsAsScript spec.hostKeyPolicy spec.hostKeyPolicy=Insecure spec.hostKeyPolicy=Pinned
  spec.hostKeyPolicy=TrustOnFirstUse spec.hostKeys spec.hostKeysRef spec.hostKeysRef.key spec.hostKeysRef.name spec.jumpHost
  spec.jumpHost.address spec.jumpHost.hostKeyPolicy spec.jumpHost.hostKeyPolicy=Insecure spec.jumpHost.hostKeyPolicy=Pinned
  spec.jumpHost.hostKeyPolicy=TrustOnFirstUse spec.jumpHost.hostKeys spec.jumpHost.hostKeysRef spec.jumpHost.hostKeysRef.key
  spec.jumpHost.hostKeysRef.name spec.jumpHost.port spec.jumpHost.sshKeyRef spec.jumpHost.sshKeyRef.key spec.jumpHost.sshKeyRef.name
  spec.jumpHost.user spec.pool spec.port spec.providerID spec.provisionJob spec.provisionJob.jobSpecTemplate spec.provisionJob.scpCommand
  spec.provisionJob.sshCommand spec.sshKeyRef spec.sshKeyRef.key spec.sshKeyRef.name spec.timeouts spec.timeouts.cleanUpSeconds
  spec.timeouts.commandSeconds spec.timeouts.connectSeconds spec.timeouts.totalSeconds spec.useSudo spec.user spec.workingDir
Snapshot:
- >-
  spec spec.clusterName spec.stored spec.stored.dataID spec.stored.encryptionSecretName spec.stored.endpoint spec.stored.etcdPrefix
  spec.stored.etcdVersion spec.stored.format spec.stored.path spec.stored.s3 spec.stored.s3.bucket spec.stored.s3.endpoint
  spec.stored.s3.prefix spec.stored.s3.region spec.stored.s3.secretName spec.stored.sealedKeys spec.stored.sha256 spec.stored.size
  spec.stored.storage spec.stored.storage=etcd spec.stored.storage=sqlite spec.stored.takenAt spec.stored.version
# An older manager only does not compare them in a restore.
- spec.stored.network spec.stored.network.podCIDR spec.stored.network.provider spec.stored.network.serviceCIDR
names:
# An older manager gives no host to another namespace.
- k0smotron.io/claims k0smotron.io/last-namespace k0smotron.io/mark-reinstalled
- >-
  cluster.x-k8s.io/cluster-name cluster.x-k8s.io/delete-machine cluster.x-k8s.io/managed-by cluster.x-k8s.io/paused
  cluster.x-k8s.io/remediate-machine cluster.x-k8s.io/skip-remediation cluster.x-k8s.io/watch-filter
  jointokenrequests.k0smotron.io/finalizer k0s.controlplane.cluster.x-k8s.io/k0s-config k0s.controlplane.cluster.x-k8s.io/k0s-config-hash
  k0smotron.io/abandon-hosting-cluster k0smotron.io/accept-new-host-key k0smotron.io/accept-new-jump-host-key k0smotron.io/access
  k0smotron.io/addresses k0smotron.io/adopt k0smotron.io/adopted k0smotron.io/adoption-report k0smotron.io/allow-downgrade
  k0smotron.io/allow-use-from k0smotron.io/audit-rules k0smotron.io/authorities k0smotron.io/authority-digests k0smotron.io/bootstrap-inputs
  k0smotron.io/clean-up k0smotron.io/cluster k0smotron.io/cluster-ref-namespace k0smotron.io/cluster-spec-hash k0smotron.io/cluster-uid
  k0smotron.io/config-correction k0smotron.io/config-hash k0smotron.io/control-plane-worker-enabled k0smotron.io/conversion-dropped-service.
  k0smotron.io/copy-of k0smotron.io/created-from k0smotron.io/creating k0smotron.io/dangling k0smotron.io/delete-after
  k0smotron.io/delete-without-workers k0smotron.io/dynamic-part k0smotron.io/encryption-keys k0smotron.io/endpoint-settings-for
  k0smotron.io/etcd-prefix k0smotron.io/etcd-upgrade-from k0smotron.io/external-address k0smotron.io/failed-template k0smotron.io/finalizer
  k0smotron.io/force-provision k0smotron.io/former-endpoint k0smotron.io/former-not-after k0smotron.io/found-installation
  k0smotron.io/frpc-config k0smotron.io/generated-for k0smotron.io/handover k0smotron.io/host-owner k0smotron.io/host-suffix
  k0smotron.io/hosted-as k0smotron.io/issued-for k0smotron.io/join-token-expires k0smotron.io/join-token-id k0smotron.io/join-token-inputs
  k0smotron.io/joined-at k0smotron.io/joining-since k0smotron.io/jump-host-key k0smotron.io/keep k0smotron.io/keep-encryption-keys
  k0smotron.io/kept-ranges k0smotron.io/kept-tunnel k0smotron.io/key-in-use k0smotron.io/last-failure k0smotron.io/last-good-template
  k0smotron.io/leave k0smotron.io/leaves-at-shutdown k0smotron.io/legacy-jinja k0smotron.io/machine-name k0smotron.io/machine-template
  k0smotron.io/mark-clean k0smotron.io/marked-to-leave-at k0smotron.io/monitoring-patches k0smotron.io/network k0smotron.io/not-clean
  k0smotron.io/pause-rollout k0smotron.io/pending-clean-up k0smotron.io/pooled-machine k0smotron.io/reached-through
  k0smotron.io/referenced-content k0smotron.io/reinitialize k0smotron.io/repair-to k0smotron.io/replace-cas k0smotron.io/replace-etcd-member
  k0smotron.io/reported-addresses k0smotron.io/restart-at k0smotron.io/restore k0smotron.io/restore-record k0smotron.io/restores
  k0smotron.io/restores-from k0smotron.io/retried-join k0smotron.io/retry-join k0smotron.io/retry-provision k0smotron.io/reuse-volumes
  k0smotron.io/revision k0smotron.io/role k0smotron.io/same-database k0smotron.io/served-as k0smotron.io/shell-arguments k0smotron.io/size
  k0smotron.io/skip-clean-up k0smotron.io/skip-etcd-leave k0smotron.io/skip-route-check k0smotron.io/snapshot-failed
  k0smotron.io/snapshot-job k0smotron.io/snapshot-record k0smotron.io/snapshot-trigger k0smotron.io/ssh-host-key k0smotron.io/start-empty
  k0smotron.io/storage-and-network k0smotron.io/stored-form k0smotron.io/take-over k0smotron.io/take-over-now k0smotron.io/taken-over
  k0smotron.io/taken-with k0smotron.io/template-checked-by-surge k0smotron.io/template-data-source k0smotron.io/template-endpoint
  k0smotron.io/template-for-new-address k0smotron.io/template-inputs k0smotron.io/template-lacks-ip-family k0smotron.io/template-layout
  k0smotron.io/template-output k0smotron.io/template-rendered k0smotron.io/tenant k0smotron.io/token-issued k0smotron.io/token-request
  k0smotron.io/tunnel k0smotron.io/tunnel-client k0smotron.io/tunnel-endpoint k0smotron.io/unhealthy-since k0smotron.io/unpacked-k0s-image
  k0smotron.io/update-attempt k0smotron.io/update-digest k0smotron.io/used-by k0smotron.io/volumes-kept-since k0sproject.io/cluster-id
  machine.cluster.x-k8s.io/certificates-expiry pre-terminate.delete.hook.machine.cluster.x-k8s.io/kcp-cleanup
  remotemachine.k0smotron.io/finalizer
# Every manager that reads the record knows these.
- >-
  k0smotron.io/allow-unsafe-update k0smotron.io/bootstrap-not-undone k0smotron.io/bootstrap-version k0smotron.io/check-endpoint
  k0smotron.io/deletion-protection k0smotron.io/failed-domains k0smotron.io/features k0smotron.io/give-up-features
  k0smotron.io/join-token-endpoint k0smotron.io/keep-with-data k0smotron.io/last-good-image k0smotron.io/next-data-secret
  k0smotron.io/survey k0smotron.io/survey-requested
# An older manager keeps the image that runs.
- k0smotron.io/missing-k0s-image
# Only the plugin reads them.
- k0smotron.io/recipe k0smotron.io/recipe-parts k0smotron.io/spare k0smotron.io/spare-pods k0smotron.io/claimed-by
# An older manager keeps the pods as they are. Its next template only needs more memory.
- k0smotron.io/tuned
# It only turns off safeguards that an older manager lacks.
- k0smotron.io/disposable
# Only the plugin reads it.
- k0smotron.io/copied-from
# It is on no object of a cluster, and an older manager leaves it as it is.
- k0smotron.io/in-use
# It has an effect only with spec.podSecurity.
- k0smotron.io/pod-user
# It has an effect only with spec.backup.before.
- k0smotron.io/skip-snapshot
# An older manager only does not check it.
- k0smotron.io/data-mark
# It comes only with k0smotron.io/data-volume, which is recorded.
- k0smotron.io/keeps-pod
# An older manager takes only the Snapshots that the spec names, and deletes no data because of these.
- k0smotron.io/hosted-backup k0smotron.io/machines-backup k0smotron.io/skipped-snapshot k0smotron.io/snapshot-before-deletion
# An older manager neither restarts controllers over a login nor replaces them for their files or certificates. A restart that
# has begun ends on the host, and its answer is read again after the next upgrade.
- k0smotron.io/restart k0smotron.io/restarted k0smotron.io/node-local-config k0smotron.io/renewal-not-before
# It comes only with spec.rollout.replaceFirstMachine, which is a feature.
- k0smotron.io/ca-keys-in-user-data
# An older manager has no such policy, and holds the Machine until it also has k0smotron.io/skip-etcd-leave.
- k0smotron.io/keeps-cluster k0smotron.io/discard-last-controller
# An older manager moves the proxy back at its next renewal.
- k0smotron.io/proxy-namespace
# It is on Secrets of a copy, which has the feature k0smotron.io/copied-data.
- k0smotron.io/token-removed-at
# They only repeat what was asked for, or why a pod is refused. An older manager keeps a pod template that has the first.
- k0smotron.io/image k0smotron.io/claim-templates k0smotron.io/pod-refusal
# An older manager keeps the Snapshot and its files.
- k0smotron.io/purge
# Only the plugin reads it.
- k0smotron.io/access-expires
