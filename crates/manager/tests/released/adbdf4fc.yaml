# The objects of our kinds and the ClusterClasses in the templates, examples and manual of adbdf4fc, with variables filled in.
# Those that an earlier file has are left out. Never edit this file.
---
# docs/examples/aws-existing-vpc.yaml
apiVersion: controlplane.cluster.x-k8s.io/v1beta2
kind: K0smotronControlPlane
metadata: {name: my-cluster}
spec:
  replicas: 3
  version: v1.36.3+k0s
  resources:
    requests: {cpu: 100m, memory: 1Gi}
  storage:
    etcd:
      persistence: {size: 8Gi}
      resources:
        requests: {cpu: 50m, memory: 128Mi}
  service: {type: LoadBalancer, apiPort: 6443, konnectivityPort: 8132}
  k0sConfig:
    apiVersion: k0s.k0sproject.io/v1beta1
    kind: ClusterConfig
    spec:
      network: {provider: calico}
---
# docs/examples/hetzner.yaml
apiVersion: controlplane.cluster.x-k8s.io/v1beta2
kind: K0smotronControlPlane
metadata: {name: my-cluster}
spec:
  replicas: 3
  version: v1.36.3+k0s
  resources:
    requests: {cpu: 100m, memory: 1Gi}
  storage:
    etcd:
      persistence: {size: 8Gi}
      resources:
        requests: {cpu: 50m, memory: 128Mi}
  service: {type: LoadBalancer, apiPort: 6443, konnectivityPort: 8132}
  k0sConfig:
    apiVersion: k0s.k0sproject.io/v1beta1
    kind: ClusterConfig
    spec:
      network:
        provider: calico
        calico: {ipAutodetectionMethod: cidr=10.0.0.0/16, mtu: 1400}
---
# docs/examples/kubevirt.yaml
apiVersion: controlplane.cluster.x-k8s.io/v1beta2
kind: K0smotronControlPlane
metadata: {name: my-cluster}
spec:
  replicas: 3
  version: v1.36.3+k0s
  resources:
    requests: {cpu: 100m, memory: 1Gi}
  storage:
    etcd:
      persistence: {size: 8Gi}
      resources:
        requests: {cpu: 50m, memory: 128Mi}
  service: {type: LoadBalancer, apiPort: 6443, konnectivityPort: 8132}
  k0sConfig:
    apiVersion: k0s.k0sproject.io/v1beta1
    kind: ClusterConfig
    spec:
      network:
        provider: calico
        calico: {vxlanPort: 4799, mtu: 1350}
---
# docs/examples/openstack.yaml
apiVersion: controlplane.cluster.x-k8s.io/v1beta2
kind: K0smotronControlPlaneTemplate
metadata: {name: k0smotron-openstack}
spec:
  template:
    spec:
      resources:
        requests: {cpu: 100m, memory: 1Gi}
      storage:
        etcd:
          persistence: {size: 8Gi}
          resources:
            requests: {cpu: 50m, memory: 128Mi}
      service: {type: LoadBalancer, apiPort: 6443, konnectivityPort: 8132}
      k0sConfig:
        apiVersion: k0s.k0sproject.io/v1beta1
        kind: ClusterConfig
        spec:
          network:
            provider: calico
            calico: {mtu: 1390}
---
# docs/production.md
apiVersion: k0smotron.io/v1beta2
kind: Cluster
metadata:
  name: shop
  labels: {k0smotron.io/deletion-protection: 'true'}
spec:
  version: v1.36.3+k0s.2
  replicas: 3
  externalAddress: shop.example.com
  service: {type: LoadBalancer, apiPort: 6443, konnectivityPort: 8132}
  resources:
    requests: {cpu: 100m, memory: 1Gi}
  storage:
    etcd:
      persistence: {size: 4Gi, maxSize: 7Gi}
      resources:
        requests: {cpu: 50m, memory: 128Mi}
  backup:
    schedule: 0 */6 * * *
    before: [MinorUpgrade, Deletion]
    encryptionSecretName: backup-key
    s3: {bucket: backups, region: eu-west-1, secretName: backup-store}
---
# docs/remote-machines.md
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: K0sWorkerConfig
metadata: {name: rack-worker}
spec: {}
---
# docs/restricted.md
apiVersion: k0smotron.io/v1beta2
kind: Cluster
metadata: {name: unprivileged}
spec: {version: v1.36.3+k0s.0, podSecurity: Restricted, image: registry.example.com/k0s-unpacked}
---
# docs/storage.md
apiVersion: k0smotron.io/v1beta2
kind: Cluster
metadata: {name: growing}
spec:
  storage:
    etcd:
      persistence: {size: 1Gi, maxSize: 7Gi}
---
# docs/tutorials/fleet.md
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: PooledRemoteMachine
metadata: {name: fleet-host-0}
spec:
  pool: default
  machine:
    address: 192.0.2.30
    sshKeyRef: {name: fleet-ssh-key}
---
# templates/clouds/aws-hosted.yaml
apiVersion: controlplane.cluster.x-k8s.io/v1beta2
kind: K0smotronControlPlaneTemplate
metadata: {name: k0smotron-aws}
spec:
  template:
    spec:
      service: {type: LoadBalancer, apiPort: 6443, konnectivityPort: 8132}
---
# templates/clouds/aws-hosted.yaml
apiVersion: cluster.x-k8s.io/v1beta2
kind: ClusterClass
metadata: {name: k0smotron-aws}
spec:
  infrastructure:
    templateRef: {apiVersion: infrastructure.cluster.x-k8s.io/v1beta2, kind: AWSClusterTemplate, name: k0smotron-aws}
    naming: {template: '{{ .cluster.name }}'}
  controlPlane:
    templateRef: {apiVersion: controlplane.cluster.x-k8s.io/v1beta2, kind: K0smotronControlPlaneTemplate, name: k0smotron-aws}
    naming: {template: '{{ .cluster.name }}'}
  workers:
    machineDeployments:
    - class: worker
      naming: {template: '{{ .cluster.name }}-{{ .machineDeployment.topologyName }}'}
      bootstrap:
        templateRef: {apiVersion: bootstrap.cluster.x-k8s.io/v1beta2, kind: K0sWorkerConfigTemplate, name: k0smotron-aws-worker}
      infrastructure:
        templateRef: {apiVersion: infrastructure.cluster.x-k8s.io/v1beta2, kind: AWSMachineTemplate, name: k0smotron-aws-worker}
      deletion: {nodeDrainTimeoutSeconds: 1800, nodeVolumeDetachTimeoutSeconds: 300}
      healthCheck:
        checks:
          nodeStartupTimeoutSeconds: 1200
          unhealthyNodeConditions:
          - {type: Ready, status: Unknown, timeoutSeconds: 300}
          - {type: Ready, status: 'False', timeoutSeconds: 300}
        remediation:
          triggerIf: {unhealthyLessThanOrEqualTo: 2}
  variables:
  - name: region
    required: true
    schema:
      openAPIV3Schema: {description: The region of AWS. It cannot be changed., type: string}
  - name: vpcCIDR
    required: false
    schema:
      openAPIV3Schema: {description: The address range of the new VPC., type: string, default: 10.0.0.0/16}
  - name: sshKeyName
    required: false
    schema:
      openAPIV3Schema: {description: A key pair of EC2 for the workers. By default they have none., type: string}
  - name: nodeIngressRules
    required: false
    schema:
      openAPIV3Schema:
        description: More rules for the workers' security group, as in `additionalNodeIngressRules` of an AWSCluster.
        type: array
        items: {type: object, x-kubernetes-preserve-unknown-fields: true}
  - name: ami
    required: true
    schema:
      openAPIV3Schema: {description: The ID of an image with systemd and cloud-init., type: string, pattern: ^ami-}
  - name: instanceType
    required: false
    schema:
      openAPIV3Schema: {description: The instance type of the workers., type: string, default: t3.large}
  - name: rootVolumeGiB
    required: false
    schema:
      openAPIV3Schema: {description: The size of a worker's disk., type: integer, minimum: 8, default: 40}
  - name: k0sConfig
    required: true
    schema:
      openAPIV3Schema: {description: 'A ClusterConfig of k0s, or part of one. The security groups admit the VXLAN of Calico.', type: object, x-kubernetes-preserve-unknown-fields: true}
  - name: k0s
    required: false
    schema:
      openAPIV3Schema:
        description: How k0s gets onto the hosts. By default it is downloaded from the releases of k0s.
        type: object
        default: {}
        properties:
          preInstalled: {description: Whether k0s is already on the hosts., type: boolean, default: false}
          downloadURL: {description: 'Where hosts download k0s. `{version}` stands for its version, `{arch}` for amd64, arm64 or arm.', type: string,
            pattern: '^((https?|oci)://.*)?$', default: ''}
          installDir: {description: The directory of the k0s binary., type: string, pattern: ^/, default: /usr/local/bin}
  - name: controllerArgs
    required: false
    schema:
      openAPIV3Schema:
        description: Arguments of `k0s controller`.
        type: array
        items: {type: string}
  - name: workerArgs
    required: false
    schema:
      openAPIV3Schema:
        description: Arguments of `k0s install worker`.
        type: array
        items: {type: string}
  - name: resources
    required: false
    schema:
      openAPIV3Schema: {description: The field `spec.resources` of the K0smotronControlPlane., type: object, x-kubernetes-preserve-unknown-fields: true}
  - name: storage
    required: false
    schema:
      openAPIV3Schema: {description: The field `spec.storage` of the K0smotronControlPlane., type: object, x-kubernetes-preserve-unknown-fields: true}
  - name: backup
    required: false
    schema:
      openAPIV3Schema: {description: The field `spec.backup` of the K0smotronControlPlane., type: object, x-kubernetes-preserve-unknown-fields: true}
  - name: restore
    required: false
    schema:
      openAPIV3Schema: {description: The field `spec.restore` of the K0smotronControlPlane., type: object, x-kubernetes-preserve-unknown-fields: true}
  patches:
  - name: network
    definitions:
    - selector:
        apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
        kind: AWSClusterTemplate
        matchResources: {infrastructureCluster: true}
      jsonPatches:
      - op: add
        path: /spec/template/spec/region
        valueFrom: {variable: region}
      - op: add
        path: /spec/template/spec/network/vpc/cidrBlock
        valueFrom: {variable: vpcCIDR}
  - name: sshKeyName
    enabledIf: '{{ if .sshKeyName }}true{{ end }}'
    definitions:
    - selector:
        apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
        kind: AWSClusterTemplate
        matchResources: {infrastructureCluster: true}
      jsonPatches:
      - op: add
        path: /spec/template/spec/sshKeyName
        valueFrom: {variable: sshKeyName}
  - name: nodeIngressRules
    enabledIf: '{{ if .nodeIngressRules }}true{{ end }}'
    definitions:
    - selector:
        apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
        kind: AWSClusterTemplate
        matchResources: {infrastructureCluster: true}
      jsonPatches:
      - op: add
        path: /spec/template/spec/network/additionalNodeIngressRules
        valueFrom: {variable: nodeIngressRules}
  - name: instances
    definitions:
    - selector:
        apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
        kind: AWSMachineTemplate
        matchResources:
          machineDeploymentClass:
            names: [worker]
      jsonPatches:
      - op: add
        path: /spec/template/spec/ami/id
        valueFrom: {variable: ami}
      - op: add
        path: /spec/template/spec/instanceType
        valueFrom: {variable: instanceType}
      - op: add
        path: /spec/template/spec/rootVolume/size
        valueFrom: {variable: rootVolumeGiB}
  - name: k0sConfig
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0smotronControlPlaneTemplate
        matchResources: {controlPlane: true}
      jsonPatches:
      - op: add
        path: /spec/template/spec/k0sConfig
        valueFrom: {variable: k0sConfig}
  - name: k0s
    definitions:
    - selector:
        apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
        kind: K0sWorkerConfigTemplate
        matchResources:
          machineDeploymentClass:
            names: [worker]
      jsonPatches:
      - op: add
        path: /spec/template/spec/preInstalledK0s
        valueFrom: {variable: k0s.preInstalled}
      - op: add
        path: /spec/template/spec/downloadURL
        valueFrom: {variable: k0s.downloadURL}
      - op: add
        path: /spec/template/spec/k0sInstallDir
        valueFrom: {variable: k0s.installDir}
  - name: controllerArgs
    enabledIf: '{{ if .controllerArgs }}true{{ end }}'
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0smotronControlPlaneTemplate
        matchResources: {controlPlane: true}
      jsonPatches:
      - op: add
        path: /spec/template/spec/controlPlaneFlags
        valueFrom: {variable: controllerArgs}
  - name: workerArgs
    enabledIf: '{{ if .workerArgs }}true{{ end }}'
    definitions:
    - selector:
        apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
        kind: K0sWorkerConfigTemplate
        matchResources:
          machineDeploymentClass:
            names: [worker]
      jsonPatches:
      - op: add
        path: /spec/template/spec/args
        valueFrom: {variable: workerArgs}
  - name: resources
    enabledIf: '{{ if .resources }}true{{ end }}'
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0smotronControlPlaneTemplate
        matchResources: {controlPlane: true}
      jsonPatches:
      - op: add
        path: /spec/template/spec/resources
        valueFrom: {variable: resources}
  - name: storage
    enabledIf: '{{ if .storage }}true{{ end }}'
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0smotronControlPlaneTemplate
        matchResources: {controlPlane: true}
      jsonPatches:
      - op: add
        path: /spec/template/spec/storage
        valueFrom: {variable: storage}
  - name: backup
    enabledIf: '{{ if .backup }}true{{ end }}'
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0smotronControlPlaneTemplate
        matchResources: {controlPlane: true}
      jsonPatches:
      - op: add
        path: /spec/template/spec/backup
        valueFrom: {variable: backup}
  - name: restore
    enabledIf: '{{ if .restore }}true{{ end }}'
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0smotronControlPlaneTemplate
        matchResources: {controlPlane: true}
      jsonPatches:
      - op: add
        path: /spec/template/spec/restore
        valueFrom: {variable: restore}
---
# templates/clouds/aws-machines.yaml
apiVersion: controlplane.cluster.x-k8s.io/v1beta2
kind: K0sControlPlane
metadata: {name: a}
spec:
  replicas: 3
  version: v1.36.3+k0s
  updateStrategy: Recreate
  rollout:
    before: {certificatesExpiryDays: 90}
  k0sConfigSpec:
    downloadURL: ''
    k0sInstallDir: /usr/local/bin
    args: [--enable-cloud-provider=false, --enable-worker]
    k0s:
      apiVersion: k0s.k0sproject.io/v1beta1
      kind: ClusterConfig
      spec:
        network: {provider: calico}
  remediation: {lostNodeTimeoutSeconds: 600}
  machineTemplate:
    spec:
      deletion: {nodeDrainTimeoutSeconds: 600, nodeVolumeDetachTimeoutSeconds: 300}
      infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: AWSMachineTemplate, name: a-controllers}
---
# templates/clouds/aws-machines.yaml
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: K0sWorkerConfigTemplate
metadata: {name: a-workers}
spec:
  template:
    spec:
      downloadURL: ''
      k0sInstallDir: /usr/local/bin
      args: [--enable-cloud-provider=false]
---
# templates/clouds/aws-pool.yaml
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: K0sWorkerConfig
metadata: {name: a-pool}
spec:
  downloadURL: ''
  k0sInstallDir: /usr/local/bin
  args: [--enable-cloud-provider=false]
---
# templates/clouds/vsphere-hosted.yaml
apiVersion: controlplane.cluster.x-k8s.io/v1beta2
kind: K0smotronControlPlane
metadata: {name: a}
spec:
  replicas: 3
  version: v1.36.3+k0s
  service: {type: LoadBalancer, apiPort: 6443, konnectivityPort: 8132}
  resources:
    requests: {cpu: 100m, memory: 1Gi}
  storage:
    type: etcd
    etcd:
      persistence: {size: 4Gi, maxSize: 7Gi}
      resources:
        requests: {cpu: 50m, memory: 128Mi}
---
# templates/clouds/vsphere-machines.yaml
apiVersion: controlplane.cluster.x-k8s.io/v1beta2
kind: K0sControlPlane
metadata: {name: a}
spec:
  replicas: 3
  version: v1.36.3+k0s
  updateStrategy: Recreate
  rollout:
    before: {certificatesExpiryDays: 90}
  k0sConfigSpec:
    downloadURL: ''
    k0sInstallDir: /usr/local/bin
    args: [--enable-cloud-provider=false, --enable-worker, --disable-components=konnectivity-server]
    k0s:
      apiVersion: k0s.k0sproject.io/v1beta1
      kind: ClusterConfig
      spec:
        network:
          controlPlaneLoadBalancing:
            enabled: true
            type: Keepalived
            keepalived:
              vrrpInstances:
              - virtualIPs: [192.0.2.10/32]
                virtualRouterID: 51
                authPass: a
  remediation: {lostNodeTimeoutSeconds: 600}
  machineTemplate:
    spec:
      deletion: {nodeDrainTimeoutSeconds: 600, nodeVolumeDetachTimeoutSeconds: 300}
      infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: VSphereMachineTemplate, name: a-controllers}
---
# templates/clusterclass-k0s-remote-2.yaml
apiVersion: cluster.x-k8s.io/v1beta2
kind: ClusterClass
metadata: {name: k0s-remote-2}
spec:
  infrastructure:
    templateRef: {apiVersion: infrastructure.cluster.x-k8s.io/v1beta2, kind: RemoteClusterTemplate, name: k0s-remote-2}
    naming: {template: '{{ .cluster.name }}'}
  controlPlane:
    templateRef: {apiVersion: controlplane.cluster.x-k8s.io/v1beta2, kind: K0sControlPlaneTemplate, name: k0s-remote-2}
    naming: {template: '{{ .cluster.name }}'}
    machineInfrastructure:
      templateRef: {apiVersion: infrastructure.cluster.x-k8s.io/v1beta2, kind: RemoteMachineTemplate, name: k0s-remote-2-controller}
    deletion: {nodeDrainTimeoutSeconds: 600, nodeVolumeDetachTimeoutSeconds: 300}
  workers:
    machineDeployments:
    - class: worker
      bootstrap:
        templateRef: {apiVersion: bootstrap.cluster.x-k8s.io/v1beta2, kind: K0sWorkerConfigTemplate, name: k0s-remote-2-worker}
      infrastructure:
        templateRef: {apiVersion: infrastructure.cluster.x-k8s.io/v1beta2, kind: RemoteMachineTemplate, name: k0s-remote-2-worker}
      rollout:
        strategy:
          type: RollingUpdate
          rollingUpdate: {maxSurge: 0, maxUnavailable: 1}
      deletion: {nodeDrainTimeoutSeconds: 1800, nodeVolumeDetachTimeoutSeconds: 300}
      healthCheck:
        checks:
          nodeStartupTimeoutSeconds: 0
          unhealthyNodeConditions:
          - {type: Ready, status: Unknown, timeoutSeconds: 10}
        remediation:
          triggerIf: {unhealthyLessThanOrEqualTo: 0}
  variables:
  - name: k0sConfig
    required: false
    schema:
      openAPIV3Schema: {description: 'A ClusterConfig of k0s, or part of one. Addresses and networks are taken from the Cluster.', type: object,
        x-kubernetes-preserve-unknown-fields: true}
  - name: controllerArgs
    required: false
    schema:
      openAPIV3Schema:
        description: Arguments of `k0s install controller`. Cluster API reports a Machine as Ready only if it has a Node, so keep --enable-worker.
          Without --no-taints, ordinary pods stay off the controllers.
        type: array
        default: [--enable-worker, --no-taints]
        items: {type: string}
  - name: tunneling
    required: false
    schema:
      openAPIV3Schema:
        description: A tunnel for hosts that the management cluster cannot reach, as in `spec.k0sConfigSpec.tunneling` of a K0sControlPlane. By
          default there is none.
        type: object
        properties:
          enabled: {type: boolean}
          mode:
            type: string
            enum: [tunnel, proxy]
          serverAddress: {type: string}
          serverNodePort: {type: integer, minimum: 0, maximum: 65535}
          tunnelingNodePort: {type: integer, minimum: 0, maximum: 65535}
          serviceType:
            type: string
            enum: [NodePort, LoadBalancer, ClusterIP]
          serverImage: {type: string}
          clientImage: {type: string}
  - name: controlPlanePool
    required: false
    schema:
      openAPIV3Schema: {description: The pool from which controllers take their hosts., type: string, minLength: 1, default: default}
  - name: k0s
    required: false
    schema:
      openAPIV3Schema:
        description: How k0s gets onto the hosts. By default it is downloaded from the releases of k0s.
        type: object
        default: {}
        properties:
          preInstalled: {description: Whether k0s is already on the hosts., type: boolean}
          downloadURL: {description: 'Where hosts download k0s. `{version}` stands for its version, `{arch}` for amd64, arm64 or arm.', type: string,
            pattern: '^(https?|oci)://'}
          installDir: {description: The directory of the k0s binary. Default /usr/local/bin., type: string, pattern: ^/}
  - name: workerArgs
    required: false
    schema:
      openAPIV3Schema:
        description: Arguments of `k0s install worker`.
        type: array
        items: {type: string}
  - name: pool
    required: false
    schema:
      openAPIV3Schema: {description: The pool from which workers take their hosts., type: string, minLength: 1, default: default}
  - name: backup
    required: false
    schema:
      openAPIV3Schema:
        description: Encrypted snapshots in S3, as in `spec.backup` of the control plane. By default there are none.
        type: object
        required: [encryptionSecretName, s3]
        properties:
          schedule: {type: string}
          timeZone: {type: string}
          keep: {type: integer, minimum: 1}
          before:
            type: array
            items:
              type: string
              enum: [MinorUpgrade, Deletion]
          encryptionSecretName: {type: string, minLength: 1}
          s3:
            type: object
            required: [bucket, secretName]
            properties:
              bucket: {type: string, minLength: 1}
              prefix: {type: string}
              endpoint: {type: string, pattern: '^(https?://|[^/]+(/[^/]+)*/?$)'}
              region: {type: string}
              secretName: {type: string, minLength: 1}
  - name: restore
    required: false
    schema:
      openAPIV3Schema:
        description: The Snapshot from which the cluster starts, as in `spec.restore` of the control plane.
        type: object
        required: [snapshot]
        properties:
          snapshot: {type: string, minLength: 1}
  - name: audit
    required: false
    schema:
      openAPIV3Schema:
        description: The audit log, as in `spec.audit` of the control plane. By default there is none.
        type: object
        required: [enabled]
        properties:
          enabled: {type: boolean}
          rules:
            type: array
            items: {type: object, x-kubernetes-preserve-unknown-fields: true}
  - name: secretsEncryption
    required: false
    schema:
      openAPIV3Schema:
        description: Encrypts Secrets at rest, as in `spec.secretsEncryption` of the control plane. It cannot be removed.
        type: object
        properties:
          keyGeneration: {type: integer, minimum: 1, maximum: 2147483647, default: 1}
  - name: updateStrategy
    required: false
    schema:
      openAPIV3Schema:
        description: How controllers are updated, as in `spec.updateStrategy` of the control plane. RecreateDeleteFirst replaces three or more
          controllers without a free host.
        type: string
        enum: [InPlace, Recreate, RecreateDeleteFirst]
  patches:
  - name: k0sConfig
    enabledIf: '{{ if .k0sConfig }}true{{ end }}'
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0sControlPlaneTemplate
        matchResources: {controlPlane: true}
      jsonPatches:
      - op: add
        path: /spec/template/spec/k0sConfigSpec/k0s
        valueFrom: {variable: k0sConfig}
  - name: controllerArgs
    enabledIf: '{{ if .controllerArgs }}true{{ end }}'
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0sControlPlaneTemplate
        matchResources: {controlPlane: true}
      jsonPatches:
      - op: add
        path: /spec/template/spec/k0sConfigSpec/args
        valueFrom: {variable: controllerArgs}
  - name: tunneling
    enabledIf: '{{ if .tunneling }}true{{ end }}'
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0sControlPlaneTemplate
        matchResources: {controlPlane: true}
      jsonPatches:
      - op: add
        path: /spec/template/spec/k0sConfigSpec/tunneling
        valueFrom: {variable: tunneling}
  - name: controlPlanePool
    definitions:
    - selector:
        apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
        kind: RemoteMachineTemplate
        matchResources: {controlPlane: true}
      jsonPatches:
      - op: add
        path: /spec/template/spec/pool
        valueFrom: {variable: controlPlanePool}
  - name: k0s.preInstalled
    enabledIf: '{{ if .k0s.preInstalled }}true{{ end }}'
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0sControlPlaneTemplate
        matchResources: {controlPlane: true}
      jsonPatches:
      - op: add
        path: /spec/template/spec/k0sConfigSpec/preInstalledK0s
        valueFrom: {variable: k0s.preInstalled}
    - selector:
        apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
        kind: K0sWorkerConfigTemplate
        matchResources:
          machineDeploymentClass:
            names: [worker]
      jsonPatches:
      - op: add
        path: /spec/template/spec/preInstalledK0s
        valueFrom: {variable: k0s.preInstalled}
  - name: k0s.downloadURL
    enabledIf: '{{ if .k0s.downloadURL }}true{{ end }}'
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0sControlPlaneTemplate
        matchResources: {controlPlane: true}
      jsonPatches:
      - op: add
        path: /spec/template/spec/k0sConfigSpec/downloadURL
        valueFrom: {variable: k0s.downloadURL}
    - selector:
        apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
        kind: K0sWorkerConfigTemplate
        matchResources:
          machineDeploymentClass:
            names: [worker]
      jsonPatches:
      - op: add
        path: /spec/template/spec/downloadURL
        valueFrom: {variable: k0s.downloadURL}
  - name: k0s.installDir
    enabledIf: '{{ if .k0s.installDir }}true{{ end }}'
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0sControlPlaneTemplate
        matchResources: {controlPlane: true}
      jsonPatches:
      - op: add
        path: /spec/template/spec/k0sConfigSpec/k0sInstallDir
        valueFrom: {variable: k0s.installDir}
    - selector:
        apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
        kind: K0sWorkerConfigTemplate
        matchResources:
          machineDeploymentClass:
            names: [worker]
      jsonPatches:
      - op: add
        path: /spec/template/spec/k0sInstallDir
        valueFrom: {variable: k0s.installDir}
  - name: workerArgs
    enabledIf: '{{ if .workerArgs }}true{{ end }}'
    definitions:
    - selector:
        apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
        kind: K0sWorkerConfigTemplate
        matchResources:
          machineDeploymentClass:
            names: [worker]
      jsonPatches:
      - op: add
        path: /spec/template/spec/args
        valueFrom: {variable: workerArgs}
  - name: pool
    definitions:
    - selector:
        apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
        kind: RemoteMachineTemplate
        matchResources:
          machineDeploymentClass:
            names: [worker]
      jsonPatches:
      - op: add
        path: /spec/template/spec/pool
        valueFrom: {variable: pool}
  - name: backup
    enabledIf: '{{ if .backup }}true{{ end }}'
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0sControlPlaneTemplate
        matchResources: {controlPlane: true}
      jsonPatches:
      - op: add
        path: /spec/template/spec/backup
        valueFrom: {variable: backup}
  - name: restore
    enabledIf: '{{ if .restore }}true{{ end }}'
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0sControlPlaneTemplate
        matchResources: {controlPlane: true}
      jsonPatches:
      - op: add
        path: /spec/template/spec/restore
        valueFrom: {variable: restore}
  - name: audit
    enabledIf: '{{ if .audit }}true{{ end }}'
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0sControlPlaneTemplate
        matchResources: {controlPlane: true}
      jsonPatches:
      - op: add
        path: /spec/template/spec/audit
        valueFrom: {variable: audit}
  - name: secretsEncryption
    enabledIf: '{{ if .secretsEncryption }}true{{ end }}'
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0sControlPlaneTemplate
        matchResources: {controlPlane: true}
      jsonPatches:
      - op: add
        path: /spec/template/spec/secretsEncryption
        valueFrom: {variable: secretsEncryption}
  - name: updateStrategy
    enabledIf: '{{ if .updateStrategy }}true{{ end }}'
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0sControlPlaneTemplate
        matchResources: {controlPlane: true}
      jsonPatches:
      - op: add
        path: /spec/template/spec/updateStrategy
        valueFrom: {variable: updateStrategy}
---
# templates/clusterclass-k0s-remote.yaml
apiVersion: cluster.x-k8s.io/v1beta2
kind: ClusterClass
metadata: {name: k0s-remote}
spec:
  infrastructure:
    templateRef: {apiVersion: infrastructure.cluster.x-k8s.io/v1beta2, kind: RemoteClusterTemplate, name: k0s-remote}
    naming: {template: '{{ .cluster.name }}'}
  controlPlane:
    templateRef: {apiVersion: controlplane.cluster.x-k8s.io/v1beta2, kind: K0sControlPlaneTemplate, name: k0s-remote}
    naming: {template: '{{ .cluster.name }}'}
    machineInfrastructure:
      templateRef: {apiVersion: infrastructure.cluster.x-k8s.io/v1beta2, kind: RemoteMachineTemplate, name: k0s-remote-controller}
    deletion: {nodeDrainTimeoutSeconds: 600, nodeVolumeDetachTimeoutSeconds: 300}
  workers:
    machineDeployments:
    - class: worker
      bootstrap:
        templateRef: {apiVersion: bootstrap.cluster.x-k8s.io/v1beta2, kind: K0sWorkerConfigTemplate, name: k0s-remote-worker}
      infrastructure:
        templateRef: {apiVersion: infrastructure.cluster.x-k8s.io/v1beta2, kind: RemoteMachineTemplate, name: k0s-remote-worker}
      rollout:
        strategy:
          type: RollingUpdate
          rollingUpdate: {maxSurge: 0, maxUnavailable: 1}
  variables:
  - name: k0sConfig
    required: false
    schema:
      openAPIV3Schema: {description: 'A ClusterConfig of k0s, or part of one. Addresses and networks are taken from the Cluster.', type: object,
        x-kubernetes-preserve-unknown-fields: true}
  - name: controllerArgs
    required: false
    schema:
      openAPIV3Schema:
        description: Arguments of `k0s install controller`. Cluster API reports a Machine as Ready only if it has a Node, so keep --enable-worker.
          Without --no-taints, ordinary pods stay off the controllers.
        type: array
        default: [--enable-worker, --no-taints]
        items: {type: string}
  - name: tunneling
    required: false
    schema:
      openAPIV3Schema:
        description: A tunnel for hosts that the management cluster cannot reach, as in `spec.k0sConfigSpec.tunneling` of a K0sControlPlane. By
          default there is none.
        type: object
        properties:
          enabled: {type: boolean}
          mode:
            type: string
            enum: [tunnel, proxy]
          serverAddress: {type: string}
          serverNodePort: {type: integer, minimum: 0, maximum: 65535}
          tunnelingNodePort: {type: integer, minimum: 0, maximum: 65535}
          serviceType:
            type: string
            enum: [NodePort, LoadBalancer, ClusterIP]
          serverImage: {type: string}
          clientImage: {type: string}
  - name: controlPlanePool
    required: false
    schema:
      openAPIV3Schema: {description: The pool from which controllers take their hosts., type: string, minLength: 1, default: default}
  - name: k0s
    required: false
    schema:
      openAPIV3Schema:
        description: How k0s gets onto the hosts. By default it is downloaded from the releases of k0s.
        type: object
        default: {}
        properties:
          preInstalled: {description: Whether k0s is already on the hosts., type: boolean}
          downloadURL: {description: 'Where hosts download k0s. `{version}` stands for its version, `{arch}` for amd64, arm64 or arm.', type: string,
            pattern: '^(https?|oci)://'}
          installDir: {description: The directory of the k0s binary. Default /usr/local/bin., type: string, pattern: ^/}
  - name: workerArgs
    required: false
    schema:
      openAPIV3Schema:
        description: Arguments of `k0s install worker`.
        type: array
        items: {type: string}
  - name: pool
    required: false
    schema:
      openAPIV3Schema: {description: The pool from which workers take their hosts., type: string, minLength: 1, default: default}
  - name: backup
    required: false
    schema:
      openAPIV3Schema:
        description: Encrypted snapshots in S3, as in `spec.backup` of the control plane. By default there are none.
        type: object
        required: [encryptionSecretName, s3]
        properties:
          schedule: {type: string}
          timeZone: {type: string}
          keep: {type: integer, minimum: 1}
          encryptionSecretName: {type: string, minLength: 1}
          s3:
            type: object
            required: [bucket, secretName]
            properties:
              bucket: {type: string, minLength: 1}
              prefix: {type: string}
              endpoint: {type: string, pattern: '^(https?://|[^/]+(/[^/]+)*/?$)'}
              region: {type: string}
              secretName: {type: string, minLength: 1}
  - name: restore
    required: false
    schema:
      openAPIV3Schema:
        description: The Snapshot from which the cluster starts, as in `spec.restore` of the control plane.
        type: object
        required: [snapshot]
        properties:
          snapshot: {type: string, minLength: 1}
  - name: audit
    required: false
    schema:
      openAPIV3Schema:
        description: The audit log, as in `spec.audit` of the control plane. By default there is none.
        type: object
        required: [enabled]
        properties:
          enabled: {type: boolean}
          rules:
            type: array
            items: {type: object, x-kubernetes-preserve-unknown-fields: true}
  - name: secretsEncryption
    required: false
    schema:
      openAPIV3Schema:
        description: Encrypts Secrets at rest, as in `spec.secretsEncryption` of the control plane. It cannot be removed.
        type: object
        properties:
          keyGeneration: {type: integer, minimum: 1, maximum: 2147483647, default: 1}
  - name: updateStrategy
    required: false
    schema:
      openAPIV3Schema:
        description: How controllers are updated, as in `spec.updateStrategy` of the control plane. RecreateDeleteFirst replaces three or more
          controllers without a free host.
        type: string
        enum: [InPlace, Recreate, RecreateDeleteFirst]
  patches:
  - name: k0sConfig
    enabledIf: '{{ if .k0sConfig }}true{{ end }}'
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0sControlPlaneTemplate
        matchResources: {controlPlane: true}
      jsonPatches:
      - op: add
        path: /spec/template/spec/k0sConfigSpec/k0s
        valueFrom: {variable: k0sConfig}
  - name: controllerArgs
    enabledIf: '{{ if .controllerArgs }}true{{ end }}'
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0sControlPlaneTemplate
        matchResources: {controlPlane: true}
      jsonPatches:
      - op: add
        path: /spec/template/spec/k0sConfigSpec/args
        valueFrom: {variable: controllerArgs}
  - name: tunneling
    enabledIf: '{{ if .tunneling }}true{{ end }}'
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0sControlPlaneTemplate
        matchResources: {controlPlane: true}
      jsonPatches:
      - op: add
        path: /spec/template/spec/k0sConfigSpec/tunneling
        valueFrom: {variable: tunneling}
  - name: controlPlanePool
    definitions:
    - selector:
        apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
        kind: RemoteMachineTemplate
        matchResources: {controlPlane: true}
      jsonPatches:
      - op: add
        path: /spec/template/spec/pool
        valueFrom: {variable: controlPlanePool}
  - name: k0s.preInstalled
    enabledIf: '{{ if .k0s.preInstalled }}true{{ end }}'
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0sControlPlaneTemplate
        matchResources: {controlPlane: true}
      jsonPatches:
      - op: add
        path: /spec/template/spec/k0sConfigSpec/preInstalledK0s
        valueFrom: {variable: k0s.preInstalled}
    - selector:
        apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
        kind: K0sWorkerConfigTemplate
        matchResources:
          machineDeploymentClass:
            names: [worker]
      jsonPatches:
      - op: add
        path: /spec/template/spec/preInstalledK0s
        valueFrom: {variable: k0s.preInstalled}
  - name: k0s.downloadURL
    enabledIf: '{{ if .k0s.downloadURL }}true{{ end }}'
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0sControlPlaneTemplate
        matchResources: {controlPlane: true}
      jsonPatches:
      - op: add
        path: /spec/template/spec/k0sConfigSpec/downloadURL
        valueFrom: {variable: k0s.downloadURL}
    - selector:
        apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
        kind: K0sWorkerConfigTemplate
        matchResources:
          machineDeploymentClass:
            names: [worker]
      jsonPatches:
      - op: add
        path: /spec/template/spec/downloadURL
        valueFrom: {variable: k0s.downloadURL}
  - name: k0s.installDir
    enabledIf: '{{ if .k0s.installDir }}true{{ end }}'
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0sControlPlaneTemplate
        matchResources: {controlPlane: true}
      jsonPatches:
      - op: add
        path: /spec/template/spec/k0sConfigSpec/k0sInstallDir
        valueFrom: {variable: k0s.installDir}
    - selector:
        apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
        kind: K0sWorkerConfigTemplate
        matchResources:
          machineDeploymentClass:
            names: [worker]
      jsonPatches:
      - op: add
        path: /spec/template/spec/k0sInstallDir
        valueFrom: {variable: k0s.installDir}
  - name: workerArgs
    enabledIf: '{{ if .workerArgs }}true{{ end }}'
    definitions:
    - selector:
        apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
        kind: K0sWorkerConfigTemplate
        matchResources:
          machineDeploymentClass:
            names: [worker]
      jsonPatches:
      - op: add
        path: /spec/template/spec/args
        valueFrom: {variable: workerArgs}
  - name: pool
    definitions:
    - selector:
        apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
        kind: RemoteMachineTemplate
        matchResources:
          machineDeploymentClass:
            names: [worker]
      jsonPatches:
      - op: add
        path: /spec/template/spec/pool
        valueFrom: {variable: pool}
  - name: backup
    enabledIf: '{{ if .backup }}true{{ end }}'
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0sControlPlaneTemplate
        matchResources: {controlPlane: true}
      jsonPatches:
      - op: add
        path: /spec/template/spec/backup
        valueFrom: {variable: backup}
  - name: restore
    enabledIf: '{{ if .restore }}true{{ end }}'
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0sControlPlaneTemplate
        matchResources: {controlPlane: true}
      jsonPatches:
      - op: add
        path: /spec/template/spec/restore
        valueFrom: {variable: restore}
  - name: audit
    enabledIf: '{{ if .audit }}true{{ end }}'
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0sControlPlaneTemplate
        matchResources: {controlPlane: true}
      jsonPatches:
      - op: add
        path: /spec/template/spec/audit
        valueFrom: {variable: audit}
  - name: secretsEncryption
    enabledIf: '{{ if .secretsEncryption }}true{{ end }}'
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0sControlPlaneTemplate
        matchResources: {controlPlane: true}
      jsonPatches:
      - op: add
        path: /spec/template/spec/secretsEncryption
        valueFrom: {variable: secretsEncryption}
  - name: updateStrategy
    enabledIf: '{{ if .updateStrategy }}true{{ end }}'
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0sControlPlaneTemplate
        matchResources: {controlPlane: true}
      jsonPatches:
      - op: add
        path: /spec/template/spec/updateStrategy
        valueFrom: {variable: updateStrategy}
---
# templates/clusterclass-k0smotron-docker.yaml
apiVersion: cluster.x-k8s.io/v1beta2
kind: ClusterClass
metadata: {name: k0smotron-docker}
spec:
  infrastructure:
    templateRef: {apiVersion: infrastructure.cluster.x-k8s.io/v1beta2, kind: DevClusterTemplate, name: k0smotron-docker}
    naming: {template: '{{ .cluster.name }}'}
  controlPlane:
    templateRef: {apiVersion: controlplane.cluster.x-k8s.io/v1beta2, kind: K0smotronControlPlaneTemplate, name: k0smotron-docker}
    naming: {template: '{{ .cluster.name }}'}
  workers:
    machineDeployments:
    - class: worker
      bootstrap:
        templateRef: {apiVersion: bootstrap.cluster.x-k8s.io/v1beta2, kind: K0sWorkerConfigTemplate, name: k0smotron-docker-worker}
      infrastructure:
        templateRef: {apiVersion: infrastructure.cluster.x-k8s.io/v1beta2, kind: DevMachineTemplate, name: k0smotron-docker-worker}
  variables:
  - name: k0sConfig
    required: false
    schema:
      openAPIV3Schema: {description: 'A ClusterConfig of k0s, or part of one. Addresses and networks are taken from the Cluster.', type: object,
        x-kubernetes-preserve-unknown-fields: true}
  - name: controllerArgs
    required: false
    schema:
      openAPIV3Schema:
        description: Arguments of `k0s controller`.
        type: array
        items: {type: string}
  - name: service
    required: false
    schema:
      openAPIV3Schema:
        description: The Service of the control plane, as in `spec.service` of a K0smotronControlPlane. Workers must reach it.
        type: object
        default: {type: NodePort, portAllocation: Auto}
        required: [type]
        x-kubernetes-validations:
        - {rule: '!has(self.portAllocation) || self.portAllocation != ''Auto'' || self.type == ''NodePort''', message: 'portAllocation Auto requires
            type NodePort; remove portAllocation, or set type to NodePort'}
        properties:
          type:
            type: string
            enum: [ClusterIP, NodePort, LoadBalancer]
          portAllocation:
            type: string
            enum: [Fixed, Auto]
          apiPort: {type: integer, minimum: 1, maximum: 65535}
          konnectivityPort: {type: integer, minimum: 1, maximum: 65535}
          labels:
            type: object
            additionalProperties: {type: string}
          annotations:
            type: object
            additionalProperties: {type: string}
          externalTrafficPolicy:
            type: string
            enum: [Cluster, Local]
          loadBalancerClass: {type: string}
          loadBalancerSourceRanges:
            type: array
            items: {type: string}
          ipFamilyPolicy:
            type: string
            enum: [SingleStack, PreferDualStack, RequireDualStack]
          ipFamilies:
            type: array
            items:
              type: string
              enum: [IPv4, IPv6]
  - name: storage
    required: false
    schema:
      openAPIV3Schema:
        description: Where the state of the cluster is stored, as in `spec.storage` of a K0smotronControlPlane.
        type: object
        default: {type: etcd}
        x-kubernetes-validations:
        - {rule: self.type != 'kine' || (has(self.kine) && has(self.kine.dataSourceSecretName)), message: 'kine without a database would lose
            the cluster with its pod; set kine.dataSourceSecretName, or use etcd'}
        properties:
          type:
            type: string
            enum: [etcd, kine]
            default: etcd
            x-kubernetes-validations:
            - {rule: self == oldSelf, message: the type of storage cannot change in a cluster that exists; set it back}
          etcd:
            type: object
            properties:
              image: {type: string}
              args:
                type: array
                items: {type: string}
              replicas:
                type: integer
                enum: [1, 3, 5, 7]
              autoDeletePVCs: {type: boolean}
              resources: {type: object, x-kubernetes-preserve-unknown-fields: true}
              persistence:
                type: object
                properties:
                  storageClass: {type: string}
                  size: {type: string}
          kine:
            type: object
            properties:
              dataSourceSecretName: {type: string, minLength: 1}
  - name: domain
    required: false
    schema:
      openAPIV3Schema: {description: 'If it is set, workers and users reach the API at `<name of the Cluster>.<domain>`, which must resolve to
          the Service. Otherwise the address is determined from the Service.', type: string, format: hostname}
  - name: k0s
    required: false
    schema:
      openAPIV3Schema:
        description: How k0s gets onto the hosts. By default it is downloaded from the releases of k0s.
        type: object
        default: {}
        properties:
          preInstalled: {description: Whether k0s is already on the hosts., type: boolean}
          downloadURL: {description: 'Where hosts download k0s. `{version}` stands for its version, `{arch}` for amd64, arm64 or arm.', type: string,
            pattern: '^(https?|oci)://'}
          installDir: {description: The directory of the k0s binary. Default /usr/local/bin., type: string, pattern: ^/}
  - name: workerArgs
    required: false
    schema:
      openAPIV3Schema:
        description: Arguments of `k0s install worker`.
        type: array
        items: {type: string}
  - name: nodeImage
    required: false
    schema:
      openAPIV3Schema: {description: 'The image of the containers that serve as hosts. Its version does not matter, because k0s brings its own
          kubelet.', type: string, minLength: 1, default: 'kindest/node:v1.36.4'}
  - name: backup
    required: false
    schema:
      openAPIV3Schema:
        description: Encrypted snapshots in S3, as in `spec.backup` of the control plane. By default there are none.
        type: object
        required: [encryptionSecretName, s3]
        properties:
          schedule: {type: string}
          timeZone: {type: string}
          keep: {type: integer, minimum: 1}
          encryptionSecretName: {type: string, minLength: 1}
          s3:
            type: object
            required: [bucket, secretName]
            properties:
              bucket: {type: string, minLength: 1}
              prefix: {type: string}
              endpoint: {type: string, pattern: '^(https?://|[^/]+(/[^/]+)*/?$)'}
              region: {type: string}
              secretName: {type: string, minLength: 1}
  - name: restore
    required: false
    schema:
      openAPIV3Schema:
        description: The Snapshot from which the cluster starts, as in `spec.restore` of the control plane.
        type: object
        required: [snapshot]
        properties:
          snapshot: {type: string, minLength: 1}
  - name: resources
    required: false
    schema:
      openAPIV3Schema:
        description: Requests and limits of the control plane pods, as in `spec.resources` of the control plane. They replace those of the annotation
          k0smotron.io/size.
        type: object
        properties:
          requests:
            type: object
            additionalProperties: {type: string, pattern: '^[0-9]+(\.[0-9]+)?([KMGT]i|[mkMGT])?$'}
          limits:
            type: object
            additionalProperties: {type: string, pattern: '^[0-9]+(\.[0-9]+)?([KMGT]i|[mkMGT])?$'}
  - name: image
    required: false
    schema:
      openAPIV3Schema: {description: 'The repository of the k0s image, as in `spec.image` of the control plane. By default the manager chooses
          it.', type: string, minLength: 1}
  - name: audit
    required: false
    schema:
      openAPIV3Schema:
        description: The audit log, as in `spec.audit` of the control plane. By default there is none.
        type: object
        required: [enabled]
        properties:
          enabled: {type: boolean}
          rules:
            type: array
            items: {type: object, x-kubernetes-preserve-unknown-fields: true}
  - name: secretsEncryption
    required: false
    schema:
      openAPIV3Schema:
        description: Encrypts Secrets at rest, as in `spec.secretsEncryption` of the control plane. It cannot be removed.
        type: object
        properties:
          keyGeneration: {type: integer, minimum: 1, maximum: 2147483647, default: 1}
  - name: podSecurity
    required: false
    schema:
      openAPIV3Schema:
        description: The Pod Security level that the control plane pods pass, as in `spec.podSecurity` of the control plane.
        type: string
        enum: [Baseline, Restricted]
  patches:
  - name: k0sConfig
    enabledIf: '{{ if .k0sConfig }}true{{ end }}'
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0smotronControlPlaneTemplate
        matchResources: {controlPlane: true}
      jsonPatches:
      - op: add
        path: /spec/template/spec/k0sConfig
        valueFrom: {variable: k0sConfig}
  - name: controllerArgs
    enabledIf: '{{ if .controllerArgs }}true{{ end }}'
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0smotronControlPlaneTemplate
        matchResources: {controlPlane: true}
      jsonPatches:
      - op: add
        path: /spec/template/spec/controlPlaneFlags
        valueFrom: {variable: controllerArgs}
  - name: service
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0smotronControlPlaneTemplate
        matchResources: {controlPlane: true}
      jsonPatches:
      - op: add
        path: /spec/template/spec/service
        valueFrom: {variable: service}
  - name: storage
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0smotronControlPlaneTemplate
        matchResources: {controlPlane: true}
      jsonPatches:
      - op: add
        path: /spec/template/spec/storage
        valueFrom: {variable: storage}
  - name: domain
    enabledIf: '{{ if .domain }}true{{ end }}'
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0smotronControlPlaneTemplate
        matchResources: {controlPlane: true}
      jsonPatches:
      - op: add
        path: /spec/template/spec/externalAddress
        valueFrom: {template: '{{ .builtin.cluster.name }}.{{ .domain }}'}
  - name: k0s.preInstalled
    enabledIf: '{{ if .k0s.preInstalled }}true{{ end }}'
    definitions:
    - selector:
        apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
        kind: K0sWorkerConfigTemplate
        matchResources:
          machineDeploymentClass:
            names: [worker]
      jsonPatches:
      - op: add
        path: /spec/template/spec/preInstalledK0s
        valueFrom: {variable: k0s.preInstalled}
  - name: k0s.downloadURL
    enabledIf: '{{ if .k0s.downloadURL }}true{{ end }}'
    definitions:
    - selector:
        apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
        kind: K0sWorkerConfigTemplate
        matchResources:
          machineDeploymentClass:
            names: [worker]
      jsonPatches:
      - op: add
        path: /spec/template/spec/downloadURL
        valueFrom: {variable: k0s.downloadURL}
  - name: k0s.installDir
    enabledIf: '{{ if .k0s.installDir }}true{{ end }}'
    definitions:
    - selector:
        apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
        kind: K0sWorkerConfigTemplate
        matchResources:
          machineDeploymentClass:
            names: [worker]
      jsonPatches:
      - op: add
        path: /spec/template/spec/k0sInstallDir
        valueFrom: {variable: k0s.installDir}
  - name: workerArgs
    enabledIf: '{{ if .workerArgs }}true{{ end }}'
    definitions:
    - selector:
        apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
        kind: K0sWorkerConfigTemplate
        matchResources:
          machineDeploymentClass:
            names: [worker]
      jsonPatches:
      - op: add
        path: /spec/template/spec/args
        valueFrom: {variable: workerArgs}
  - name: nodeImage
    definitions:
    - selector:
        apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
        kind: DevMachineTemplate
        matchResources:
          machineDeploymentClass:
            names: [worker]
      jsonPatches:
      - op: add
        path: /spec/template/spec/backend/docker/customImage
        valueFrom: {variable: nodeImage}
  - name: backup
    enabledIf: '{{ if .backup }}true{{ end }}'
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0smotronControlPlaneTemplate
        matchResources: {controlPlane: true}
      jsonPatches:
      - op: add
        path: /spec/template/spec/backup
        valueFrom: {variable: backup}
  - name: restore
    enabledIf: '{{ if .restore }}true{{ end }}'
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0smotronControlPlaneTemplate
        matchResources: {controlPlane: true}
      jsonPatches:
      - op: add
        path: /spec/template/spec/restore
        valueFrom: {variable: restore}
  - name: audit
    enabledIf: '{{ if .audit }}true{{ end }}'
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0smotronControlPlaneTemplate
        matchResources: {controlPlane: true}
      jsonPatches:
      - op: add
        path: /spec/template/spec/audit
        valueFrom: {variable: audit}
  - name: secretsEncryption
    enabledIf: '{{ if .secretsEncryption }}true{{ end }}'
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0smotronControlPlaneTemplate
        matchResources: {controlPlane: true}
      jsonPatches:
      - op: add
        path: /spec/template/spec/secretsEncryption
        valueFrom: {variable: secretsEncryption}
  - name: podSecurity
    enabledIf: '{{ if .podSecurity }}true{{ end }}'
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0smotronControlPlaneTemplate
        matchResources: {controlPlane: true}
      jsonPatches:
      - op: add
        path: /spec/template/spec/podSecurity
        valueFrom: {variable: podSecurity}
  - name: size
    enabledIf: '{{ if dig "metadata" "annotations" "k0smotron.io/size" "" .builtin.cluster }}true{{ end }}'
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0smotronControlPlaneTemplate
        matchResources: {controlPlane: true}
      jsonPatches:
      - op: add
        path: /spec/template/spec/resources
        valueFrom:
          template: |
            {{ $size := index .builtin.cluster.metadata.annotations "k0smotron.io/size" }}
            {{ if eq $size "small" }}requests: {cpu: 100m, memory: 1Gi}
            {{ else if eq $size "medium" }}requests: {cpu: 200m, memory: 1280Mi}
            {{ else if eq $size "large" }}requests: {cpu: 500m, memory: 2560Mi}
            {{ else }}{{ fail "set the annotation k0smotron.io/size to small, medium or large, or remove it" }}
            {{ end }}
      - op: add
        path: /spec/template/spec/storage
        valueFrom:
          template: |
            {{ $size := index .builtin.cluster.metadata.annotations "k0smotron.io/size" }}
            {{ $requests := dict
              "small" (dict "cpu" "50m" "memory" "128Mi")
              "medium" (dict "cpu" "75m" "memory" "192Mi")
              "large" (dict "cpu" "150m" "memory" "384Mi") }}
            {{ if and (eq .storage.type "etcd") (not (dig "etcd" "resources" "" .storage)) }}
            {{ merge .storage (dict "etcd" (dict "resources" (dict "requests" (get $requests $size)))) | toJson }}
            {{ else }}
            {{ toJson .storage }}
            {{ end }}
  - name: image
    enabledIf: '{{ if .image }}true{{ end }}'
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0smotronControlPlaneTemplate
        matchResources: {controlPlane: true}
      jsonPatches:
      - op: add
        path: /spec/template/spec/image
        valueFrom: {variable: image}
  - name: resources
    enabledIf: '{{ if .resources }}true{{ end }}'
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0smotronControlPlaneTemplate
        matchResources: {controlPlane: true}
      jsonPatches:
      - op: add
        path: /spec/template/spec/resources
        valueFrom: {variable: resources}
---
# templates/clusterclass-k0smotron-remote-2.yaml
apiVersion: cluster.x-k8s.io/v1beta2
kind: ClusterClass
metadata: {name: k0smotron-remote-2}
spec:
  infrastructure:
    templateRef: {apiVersion: infrastructure.cluster.x-k8s.io/v1beta2, kind: RemoteClusterTemplate, name: k0smotron-remote-2}
    naming: {template: '{{ .cluster.name }}'}
  controlPlane:
    templateRef: {apiVersion: controlplane.cluster.x-k8s.io/v1beta2, kind: K0smotronControlPlaneTemplate, name: k0smotron-remote-2}
    naming: {template: '{{ .cluster.name }}'}
  workers:
    machineDeployments:
    - class: worker
      bootstrap:
        templateRef: {apiVersion: bootstrap.cluster.x-k8s.io/v1beta2, kind: K0sWorkerConfigTemplate, name: k0smotron-remote-2-worker}
      infrastructure:
        templateRef: {apiVersion: infrastructure.cluster.x-k8s.io/v1beta2, kind: RemoteMachineTemplate, name: k0smotron-remote-2-worker}
      rollout:
        strategy:
          type: RollingUpdate
          rollingUpdate: {maxSurge: 0, maxUnavailable: 1}
      deletion: {nodeDrainTimeoutSeconds: 1800, nodeVolumeDetachTimeoutSeconds: 300}
      healthCheck:
        checks:
          nodeStartupTimeoutSeconds: 0
          unhealthyNodeConditions:
          - {type: Ready, status: Unknown, timeoutSeconds: 10}
        remediation:
          triggerIf: {unhealthyLessThanOrEqualTo: 0}
  variables:
  - name: k0sConfig
    required: false
    schema:
      openAPIV3Schema: {description: 'A ClusterConfig of k0s, or part of one. Addresses and networks are taken from the Cluster.', type: object,
        x-kubernetes-preserve-unknown-fields: true}
  - name: controllerArgs
    required: false
    schema:
      openAPIV3Schema:
        description: Arguments of `k0s controller`.
        type: array
        items: {type: string}
  - name: service
    required: false
    schema:
      openAPIV3Schema:
        description: The Service of the control plane, as in `spec.service` of a K0smotronControlPlane. Workers must reach it.
        type: object
        default: {type: NodePort, portAllocation: Auto}
        required: [type]
        x-kubernetes-validations:
        - {rule: '!has(self.portAllocation) || self.portAllocation != ''Auto'' || self.type == ''NodePort''', message: 'portAllocation Auto requires
            type NodePort; remove portAllocation, or set type to NodePort'}
        properties:
          type:
            type: string
            enum: [ClusterIP, NodePort, LoadBalancer]
          portAllocation:
            type: string
            enum: [Fixed, Auto]
          apiPort: {type: integer, minimum: 1, maximum: 65535}
          konnectivityPort: {type: integer, minimum: 1, maximum: 65535}
          labels:
            type: object
            additionalProperties: {type: string}
          annotations:
            type: object
            additionalProperties: {type: string}
          externalTrafficPolicy:
            type: string
            enum: [Cluster, Local]
          loadBalancerClass: {type: string}
          loadBalancerSourceRanges:
            type: array
            items: {type: string}
          ipFamilyPolicy:
            type: string
            enum: [SingleStack, PreferDualStack, RequireDualStack]
          ipFamilies:
            type: array
            items:
              type: string
              enum: [IPv4, IPv6]
  - name: storage
    required: false
    schema:
      openAPIV3Schema:
        description: Where the state of the cluster is stored, as in `spec.storage` of a K0smotronControlPlane.
        type: object
        default: {type: etcd}
        x-kubernetes-validations:
        - {rule: self.type != 'kine' || (has(self.kine) && has(self.kine.dataSourceSecretName)), message: 'kine without a database would lose
            the cluster with its pod; set kine.dataSourceSecretName, or use etcd'}
        properties:
          type:
            type: string
            enum: [etcd, kine]
            default: etcd
            x-kubernetes-validations:
            - {rule: self == oldSelf, message: the type of storage cannot change in a cluster that exists; set it back}
          etcd:
            type: object
            properties:
              image: {type: string}
              args:
                type: array
                items: {type: string}
              replicas:
                type: integer
                enum: [1, 3, 5, 7]
              autoDeletePVCs: {type: boolean}
              resources: {type: object, x-kubernetes-preserve-unknown-fields: true}
              persistence:
                type: object
                properties:
                  storageClass: {type: string}
                  size: {type: string}
                  maxSize: {type: string}
          kine:
            type: object
            properties:
              dataSourceSecretName: {type: string, minLength: 1}
  - name: domain
    required: false
    schema:
      openAPIV3Schema: {description: 'If it is set, workers and users reach the API at `<name of the Cluster>.<domain>`, which must resolve to
          the Service. Otherwise the address is determined from the Service.', type: string, format: hostname}
  - name: k0s
    required: false
    schema:
      openAPIV3Schema:
        description: How k0s gets onto the hosts. By default it is downloaded from the releases of k0s.
        type: object
        default: {}
        properties:
          preInstalled: {description: Whether k0s is already on the hosts., type: boolean}
          downloadURL: {description: 'Where hosts download k0s. `{version}` stands for its version, `{arch}` for amd64, arm64 or arm.', type: string,
            pattern: '^(https?|oci)://'}
          installDir: {description: The directory of the k0s binary. Default /usr/local/bin., type: string, pattern: ^/}
  - name: workerArgs
    required: false
    schema:
      openAPIV3Schema:
        description: Arguments of `k0s install worker`.
        type: array
        items: {type: string}
  - name: pool
    required: false
    schema:
      openAPIV3Schema: {description: The pool from which workers take their hosts., type: string, minLength: 1, default: default}
  - name: backup
    required: false
    schema:
      openAPIV3Schema:
        description: Encrypted snapshots in S3, as in `spec.backup` of the control plane. By default there are none.
        type: object
        required: [encryptionSecretName, s3]
        properties:
          schedule: {type: string}
          timeZone: {type: string}
          keep: {type: integer, minimum: 1}
          before:
            type: array
            items:
              type: string
              enum: [MinorUpgrade, Deletion]
          encryptionSecretName: {type: string, minLength: 1}
          s3:
            type: object
            required: [bucket, secretName]
            properties:
              bucket: {type: string, minLength: 1}
              prefix: {type: string}
              endpoint: {type: string, pattern: '^(https?://|[^/]+(/[^/]+)*/?$)'}
              region: {type: string}
              secretName: {type: string, minLength: 1}
  - name: restore
    required: false
    schema:
      openAPIV3Schema:
        description: The Snapshot from which the cluster starts, as in `spec.restore` of the control plane.
        type: object
        required: [snapshot]
        properties:
          snapshot: {type: string, minLength: 1}
  - name: resources
    required: false
    schema:
      openAPIV3Schema:
        description: Requests and limits of the control plane pods, as in `spec.resources` of the control plane. They replace those of the annotation
          k0smotron.io/size.
        type: object
        properties:
          requests:
            type: object
            additionalProperties: {type: string, pattern: '^[0-9]+(\.[0-9]+)?([KMGT]i|[mkMGT])?$'}
          limits:
            type: object
            additionalProperties: {type: string, pattern: '^[0-9]+(\.[0-9]+)?([KMGT]i|[mkMGT])?$'}
  - name: image
    required: false
    schema:
      openAPIV3Schema: {description: 'The repository of the k0s image, as in `spec.image` of the control plane. By default the manager chooses
          it.', type: string, minLength: 1}
  - name: audit
    required: false
    schema:
      openAPIV3Schema:
        description: The audit log, as in `spec.audit` of the control plane. By default there is none.
        type: object
        required: [enabled]
        properties:
          enabled: {type: boolean}
          rules:
            type: array
            items: {type: object, x-kubernetes-preserve-unknown-fields: true}
  - name: secretsEncryption
    required: false
    schema:
      openAPIV3Schema:
        description: Encrypts Secrets at rest, as in `spec.secretsEncryption` of the control plane. It cannot be removed.
        type: object
        properties:
          keyGeneration: {type: integer, minimum: 1, maximum: 2147483647, default: 1}
  - name: podSecurity
    required: false
    schema:
      openAPIV3Schema:
        description: The Pod Security level that the control plane pods pass, as in `spec.podSecurity` of the control plane.
        type: string
        enum: [Baseline, Restricted]
  patches:
  - name: k0sConfig
    enabledIf: '{{ if .k0sConfig }}true{{ end }}'
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0smotronControlPlaneTemplate
        matchResources: {controlPlane: true}
      jsonPatches:
      - op: add
        path: /spec/template/spec/k0sConfig
        valueFrom: {variable: k0sConfig}
  - name: controllerArgs
    enabledIf: '{{ if .controllerArgs }}true{{ end }}'
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0smotronControlPlaneTemplate
        matchResources: {controlPlane: true}
      jsonPatches:
      - op: add
        path: /spec/template/spec/controlPlaneFlags
        valueFrom: {variable: controllerArgs}
  - name: service
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0smotronControlPlaneTemplate
        matchResources: {controlPlane: true}
      jsonPatches:
      - op: add
        path: /spec/template/spec/service
        valueFrom: {variable: service}
  - name: storage
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0smotronControlPlaneTemplate
        matchResources: {controlPlane: true}
      jsonPatches:
      - op: add
        path: /spec/template/spec/storage
        valueFrom: {variable: storage}
  - name: domain
    enabledIf: '{{ if .domain }}true{{ end }}'
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0smotronControlPlaneTemplate
        matchResources: {controlPlane: true}
      jsonPatches:
      - op: add
        path: /spec/template/spec/externalAddress
        valueFrom: {template: '{{ .builtin.cluster.name }}.{{ .domain }}'}
  - name: k0s.preInstalled
    enabledIf: '{{ if .k0s.preInstalled }}true{{ end }}'
    definitions:
    - selector:
        apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
        kind: K0sWorkerConfigTemplate
        matchResources:
          machineDeploymentClass:
            names: [worker]
      jsonPatches:
      - op: add
        path: /spec/template/spec/preInstalledK0s
        valueFrom: {variable: k0s.preInstalled}
  - name: k0s.downloadURL
    enabledIf: '{{ if .k0s.downloadURL }}true{{ end }}'
    definitions:
    - selector:
        apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
        kind: K0sWorkerConfigTemplate
        matchResources:
          machineDeploymentClass:
            names: [worker]
      jsonPatches:
      - op: add
        path: /spec/template/spec/downloadURL
        valueFrom: {variable: k0s.downloadURL}
  - name: k0s.installDir
    enabledIf: '{{ if .k0s.installDir }}true{{ end }}'
    definitions:
    - selector:
        apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
        kind: K0sWorkerConfigTemplate
        matchResources:
          machineDeploymentClass:
            names: [worker]
      jsonPatches:
      - op: add
        path: /spec/template/spec/k0sInstallDir
        valueFrom: {variable: k0s.installDir}
  - name: workerArgs
    enabledIf: '{{ if .workerArgs }}true{{ end }}'
    definitions:
    - selector:
        apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
        kind: K0sWorkerConfigTemplate
        matchResources:
          machineDeploymentClass:
            names: [worker]
      jsonPatches:
      - op: add
        path: /spec/template/spec/args
        valueFrom: {variable: workerArgs}
  - name: pool
    definitions:
    - selector:
        apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
        kind: RemoteMachineTemplate
        matchResources:
          machineDeploymentClass:
            names: [worker]
      jsonPatches:
      - op: add
        path: /spec/template/spec/pool
        valueFrom: {variable: pool}
  - name: backup
    enabledIf: '{{ if .backup }}true{{ end }}'
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0smotronControlPlaneTemplate
        matchResources: {controlPlane: true}
      jsonPatches:
      - op: add
        path: /spec/template/spec/backup
        valueFrom: {variable: backup}
  - name: restore
    enabledIf: '{{ if .restore }}true{{ end }}'
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0smotronControlPlaneTemplate
        matchResources: {controlPlane: true}
      jsonPatches:
      - op: add
        path: /spec/template/spec/restore
        valueFrom: {variable: restore}
  - name: audit
    enabledIf: '{{ if .audit }}true{{ end }}'
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0smotronControlPlaneTemplate
        matchResources: {controlPlane: true}
      jsonPatches:
      - op: add
        path: /spec/template/spec/audit
        valueFrom: {variable: audit}
  - name: secretsEncryption
    enabledIf: '{{ if .secretsEncryption }}true{{ end }}'
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0smotronControlPlaneTemplate
        matchResources: {controlPlane: true}
      jsonPatches:
      - op: add
        path: /spec/template/spec/secretsEncryption
        valueFrom: {variable: secretsEncryption}
  - name: podSecurity
    enabledIf: '{{ if .podSecurity }}true{{ end }}'
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0smotronControlPlaneTemplate
        matchResources: {controlPlane: true}
      jsonPatches:
      - op: add
        path: /spec/template/spec/podSecurity
        valueFrom: {variable: podSecurity}
  - name: size
    enabledIf: '{{ if dig "metadata" "annotations" "k0smotron.io/size" "" .builtin.cluster }}true{{ end }}'
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0smotronControlPlaneTemplate
        matchResources: {controlPlane: true}
      jsonPatches:
      - op: add
        path: /spec/template/spec/resources
        valueFrom:
          template: |
            {{ $size := index .builtin.cluster.metadata.annotations "k0smotron.io/size" }}
            {{ if eq $size "small" }}requests: {cpu: 100m, memory: 1Gi}
            {{ else if eq $size "medium" }}requests: {cpu: 200m, memory: 1280Mi}
            {{ else if eq $size "large" }}requests: {cpu: 500m, memory: 2560Mi}
            {{ else }}{{ fail "set the annotation k0smotron.io/size to small, medium or large, or remove it" }}
            {{ end }}
      - op: add
        path: /spec/template/spec/storage
        valueFrom:
          template: |
            {{ $size := index .builtin.cluster.metadata.annotations "k0smotron.io/size" }}
            {{ $requests := dict
              "small" (dict "cpu" "50m" "memory" "128Mi")
              "medium" (dict "cpu" "75m" "memory" "192Mi")
              "large" (dict "cpu" "150m" "memory" "384Mi") }}
            {{ if and (eq .storage.type "etcd") (not (dig "etcd" "resources" "" .storage)) }}
            {{ merge .storage (dict "etcd" (dict "resources" (dict "requests" (get $requests $size)))) | toJson }}
            {{ else }}
            {{ toJson .storage }}
            {{ end }}
  - name: image
    enabledIf: '{{ if .image }}true{{ end }}'
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0smotronControlPlaneTemplate
        matchResources: {controlPlane: true}
      jsonPatches:
      - op: add
        path: /spec/template/spec/image
        valueFrom: {variable: image}
  - name: resources
    enabledIf: '{{ if .resources }}true{{ end }}'
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0smotronControlPlaneTemplate
        matchResources: {controlPlane: true}
      jsonPatches:
      - op: add
        path: /spec/template/spec/resources
        valueFrom: {variable: resources}
