# The objects of our kinds and the ClusterClasses in the templates, examples and manual of 138be96, with variables filled in.
# Those that an earlier file has are left out. Never edit this file.
---
# docs/availability.md
apiVersion: k0smotron.io/v1beta2
kind: Cluster
metadata: {name: spread}
spec:
  replicas: 3
  topologySpreadConstraints:
  - {maxSkew: 1, topologyKey: topology.kubernetes.io/zone, whenUnsatisfiable: DoNotSchedule}
---
# docs/availability.md
apiVersion: k0smotron.io/v1beta2
kind: Cluster
metadata: {name: on-saturdays}
spec:
  rollout:
    window: {schedule: 0 2 * * SAT, durationMinutes: 120}
---
# docs/availability.md
apiVersion: k0smotron.io/v1beta2
kind: Cluster
metadata: {name: surging}
spec:
  rollout: {surge: true}
---
# docs/availability.md
apiVersion: k0smotron.io/v1beta2
kind: Cluster
metadata: {name: scaled}
spec:
  resources:
    requests: {cpu: 500m, memory: 1Gi}
  storage:
    etcd: {replicas: 3}
---
# docs/customising.md
apiVersion: k0smotron.io/v1beta2
kind: Cluster
metadata: {name: on-own-nodes}
spec:
  podTemplate:
    metadata:
      labels: {team: shop}
    spec:
      nodeSelector: {pool: control-planes}
      tolerations:
      - {key: control-planes, operator: Exists}
      containers:
      - name: controller
        env:
        - {name: HTTPS_PROXY, value: 'http://proxy.example.com:3128'}
---
# docs/customising.md
apiVersion: k0smotron.io/v1beta2
kind: Cluster
metadata: {name: patched}
spec:
  patches:
  - target: {kind: Service, component: control-plane}
    patch: {type: merge, content: 'spec: {sessionAffinity: ClientIP}'}
  - target: {kind: StatefulSet, component: etcd}
    patch: {type: json, content: '[{op: add, path: /spec/template/spec/priorityClassName, value: high}]'}
---
# docs/databases.md
apiVersion: k0smotron.io/v1beta2
kind: Cluster
metadata: {name: on-mysql}
spec:
  replicas: 2
  storage:
    type: kine
    kine: {dataSourceSecretName: on-mysql-database}
---
# docs/databases.md
apiVersion: k0smotron.io/v1beta2
kind: Cluster
metadata: {name: on-nats}
spec:
  replicas: 3
  storage:
    type: nats
    nats:
      persistence: {size: 2Gi}
  persistence: {autoDeletePVCs: true}
---
# docs/databases.md
apiVersion: k0smotron.io/v1beta2
kind: Cluster
metadata: {name: on-shared-etcd}
spec:
  storage:
    type: etcd
    etcd:
      external:
        endpoints: ['https://etcd-0.example.com:2379', 'https://etcd-1.example.com:2379', 'https://etcd-2.example.com:2379']
        secretName: etcd-client
---
# docs/databases.md
apiVersion: k0smotron.io/v1beta2
kind: Cluster
metadata: {name: defragmented}
spec:
  replicas: 3
  storage:
    etcd:
      persistence: {size: 5Gi}
      defragJob: {enabled: true, schedule: 0 3 * * *, rule: dbSizeFree > 100*1024*1024}
---
# docs/examples/aws.yaml
apiVersion: cluster.x-k8s.io/v1beta2
kind: ClusterClass
metadata: {name: k0smotron-aws}
spec:
  infrastructure:
    templateRef: {apiVersion: infrastructure.cluster.x-k8s.io/v1beta2, kind: AWSClusterTemplate, name: k0smotron-aws}
  controlPlane:
    templateRef: {apiVersion: controlplane.cluster.x-k8s.io/v1beta2, kind: K0smotronControlPlaneTemplate, name: k0smotron-aws}
  workers:
    machineDeployments:
    - class: worker
      bootstrap:
        templateRef: {apiVersion: bootstrap.cluster.x-k8s.io/v1beta2, kind: K0sWorkerConfigTemplate, name: k0smotron-aws-worker}
      infrastructure:
        templateRef: {apiVersion: infrastructure.cluster.x-k8s.io/v1beta2, kind: AWSMachineTemplate, name: k0smotron-aws-worker}
---
# docs/examples/aws.yaml
apiVersion: controlplane.cluster.x-k8s.io/v1beta2
kind: K0smotronControlPlaneTemplate
metadata: {name: k0smotron-aws}
spec:
  template:
    spec:
      service: {type: LoadBalancer, apiPort: 6443, konnectivityPort: 8132}
      k0sConfig:
        apiVersion: k0s.k0sproject.io/v1beta1
        kind: ClusterConfig
        spec:
          network: {provider: calico}
---
# docs/examples/aws.yaml
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: K0sWorkerConfigTemplate
metadata: {name: k0smotron-aws-worker}
spec:
  template:
    spec: {}
---
# docs/examples/openstack.yaml
apiVersion: cluster.x-k8s.io/v1beta2
kind: ClusterClass
metadata: {name: k0smotron-openstack}
spec:
  infrastructure:
    templateRef: {apiVersion: infrastructure.cluster.x-k8s.io/v1beta1, kind: OpenStackClusterTemplate, name: k0smotron-openstack}
  controlPlane:
    templateRef: {apiVersion: controlplane.cluster.x-k8s.io/v1beta2, kind: K0smotronControlPlaneTemplate, name: k0smotron-openstack}
  workers:
    machineDeployments:
    - class: worker
      bootstrap:
        templateRef: {apiVersion: bootstrap.cluster.x-k8s.io/v1beta2, kind: K0sWorkerConfigTemplate, name: k0smotron-openstack-worker}
      infrastructure:
        templateRef: {apiVersion: infrastructure.cluster.x-k8s.io/v1beta1, kind: OpenStackMachineTemplate, name: k0smotron-openstack-worker}
---
# docs/hosted.md
apiVersion: k0smotron.io/v1beta2
kind: Cluster
metadata: {name: edge}
spec:
  version: v1.36.3+k0s.0
  service: {type: NodePort}
  storage: {type: etcd}
---
# docs/hosted.md
apiVersion: k0smotron.io/v1beta2
kind: JoinTokenRequest
metadata: {name: edge-worker}
spec: {clusterName: edge, expiry: 24h}
---
# docs/hosted.md
apiVersion: k0smotron.io/v1beta2
kind: Cluster
metadata: {name: on-etcd}
spec:
  replicas: 3
  storage:
    type: etcd
    etcd:
      persistence: {size: 5Gi}
      autoDeletePVCs: true
---
# docs/hosted.md
apiVersion: k0smotron.io/v1beta2
kind: Cluster
metadata: {name: on-sql}
spec:
  replicas: 2
  storage:
    type: kine
    kine: {dataSourceSecretName: on-sql-database}
---
# docs/hosted.md
apiVersion: k0smotron.io/v1beta2
kind: Cluster
metadata: {name: on-sqlite}
spec:
  storage: {type: kine}
  persistence:
    type: pvc
    persistentVolumeClaim:
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 1Gi}
---
# docs/hosted.md
apiVersion: k0smotron.io/v1beta2
kind: Cluster
metadata: {name: pinned}
spec:
  version: v1.36.3+k0s.0
  image: registry.example.com/k0s@sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef
  storage:
    etcd: {image: 'registry.example.com/etcd:v3.7.1'}
  podTemplate:
    spec:
      imagePullSecrets:
      - {name: registry}
---
# docs/hosted.md
apiVersion: k0smotron.io/v1beta2
kind: Cluster
metadata: {name: shop}
spec:
  externalAddress: shop.example.com
  service: {type: LoadBalancer, apiPort: 6443, konnectivityPort: 8132}
---
# docs/hosting.md
apiVersion: k0smotron.io/v1beta2
kind: Cluster
metadata: {name: shop}
spec:
  remoteHostCluster:
    kubeconfigRef: {name: frankfurt, namespace: k0smotron, key: value}
  service: {type: LoadBalancer}
---
# docs/ignition.md
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: K0sWorkerConfigTemplate
metadata: {name: flatcar}
spec:
  template:
    spec:
      provisioner:
        type: ignition
        ignition: {variant: flatcar, version: 1.1.0, additionalConfig: "variant: flatcar\nversion: 1.1.0\npasswd:\n  users:\n    - name: core\n\
            \      ssh_authorized_keys: [ssh-ed25519 AAAA...]\nstorage:\n  filesystems:\n    - {device: /dev/sdb, format: ext4, path: /var/lib/k0s,\
            \ with_mount_unit: true}\n"}
---
# docs/machines.md
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: PooledRemoteMachine
metadata: {name: metal-host-1}
spec:
  pool: default
  machine:
    address: 192.0.2.11
    sshKeyRef: {name: metal-ssh-key}
---
# docs/machines.md
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: PooledRemoteMachine
metadata: {name: metal-host-2}
spec:
  pool: default
  machine:
    address: 192.0.2.12
    sshKeyRef: {name: metal-ssh-key}
---
# docs/machines.md
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: PooledRemoteMachine
metadata: {name: metal-host-3}
spec:
  pool: default
  machine:
    address: 192.0.2.13
    sshKeyRef: {name: metal-ssh-key}
---
# docs/monitoring.md
apiVersion: k0smotron.io/v1beta2
kind: Cluster
metadata: {name: monitored}
spec:
  monitoring: {enabled: true}
---
# docs/network-policies.md
apiVersion: k0smotron.io/v1beta2
kind: Cluster
metadata: {name: guarded}
spec:
  service: {type: LoadBalancer, externalTrafficPolicy: Local}
  networkPolicy:
    enabled: true
    apiFrom:
    - ipBlock: {cidr: 192.0.2.0/24}
    - namespaceSelector:
        matchLabels: {kubernetes.io/metadata.name: argocd}
---
# docs/one-address.md
apiVersion: k0smotron.io/v1beta2
kind: Cluster
metadata: {name: behind-ingress}
spec:
  ingress:
    apiHost: shop-api.clusters.example.com
    konnectivityHost: shop-konnectivity.clusters.example.com
    className: nginx
    annotations: {nginx.ingress.kubernetes.io/ssl-passthrough: 'true'}
---
# docs/one-address.md
apiVersion: k0smotron.io/v1beta2
kind: Cluster
metadata: {name: behind-gateway}
spec:
  gateway:
    parentRefs:
    - {name: clusters, namespace: gateway}
    apiHost: lab-api.clusters.example.com
    konnectivityHost: lab-konnectivity.clusters.example.com
---
# docs/tunnel.md
apiVersion: controlplane.cluster.x-k8s.io/v1beta2
kind: K0sControlPlane
metadata: {name: behind-nat}
spec:
  replicas: 3
  version: v1.36.3+k0s
  machineTemplate:
    spec:
      infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: OpenStackMachineTemplate, name: behind-nat}
  k0sConfigSpec:
    args: [--enable-worker]
    tunneling: {enabled: true, serverAddress: tunnels.example.com, serverNodePort: 0, tunnelingNodePort: 0}
---
# docs/tutorials/edge-sites.md
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: PooledRemoteMachine
metadata: {name: site-a-host-0}
spec:
  pool: site-a
  machine:
    address: 192.0.2.10
    sshKeyRef: {name: site-a-ssh-key}
    hostKeys: ['SHA256:47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU']
---
# docs/tutorials/edge-without-network.md
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: K0sWorkerConfigTemplate
metadata: {name: offline-v1-36-3}
spec:
  template:
    spec:
      version: v1.36.3+k0s.0
      downloadURL: https://files.example.com/k0s-{version}-{arch}
      downloadSHA256: {amd64: 0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef}
      preK0sCommands: ['mkdir -p /var/lib/k0s/images && cd /var/lib/k0s && curl -fsSL -o images.tar https://files.example.com/images-v1.36.3.tar
          && echo "fedcba9876543210fedcba9876543210fedcba9876543210fedcba9876543210  images.tar" | sha256sum -c - && mv images.tar images/']
---
# docs/tutorials/edge-without-network.md
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: RemoteMachineTemplate
metadata: {name: site-a-offline}
spec:
  template:
    spec: {pool: site-a}
---
# docs/tutorials/fleet.md
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: K0sWorkerConfigTemplate
metadata: {name: k0smotron-remote-v2-worker}
spec:
  template:
    spec:
      preK0sCommands: [swapoff -a]
---
# docs/tutorials/two-clouds.md
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: PooledRemoteMachine
metadata: {name: second-cloud-0}
spec:
  pool: second-cloud
  machine:
    address: 192.0.2.10
    user: ubuntu
    useSudo: true
    sshKeyRef: {name: second-cloud-ssh-key}
---
# docs/tutorials/two-clouds.md
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: RemoteMachineTemplate
metadata: {name: second-cloud}
spec:
  template:
    spec: {pool: second-cloud}
---
# docs/tutorials/two-clouds.md
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: K0sWorkerConfigTemplate
metadata: {name: second-cloud}
spec:
  template:
    spec:
      args: [--labels=example.com/cloud=second]
---
# templates/cluster-template-hcp-topology.yaml
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: PooledRemoteMachine
metadata: {name: a-host-0}
spec:
  pool: default
  machine:
    address: 192.0.2.2
    port: 22
    user: root
    useSudo: false
    sshKeyRef: {name: a-ssh-key}
---
# templates/cluster-template-hcp.yaml
apiVersion: controlplane.cluster.x-k8s.io/v1beta2
kind: K0smotronControlPlane
metadata: {name: a}
spec:
  replicas: 1
  version: v1.36.3+k0s
  service: {type: NodePort}
  storage: {type: etcd}
---
# templates/cluster-template-hcp.yaml
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: RemoteCluster
metadata: {name: a}
spec: {}
---
# templates/cluster-template-hcp.yaml
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: K0sWorkerConfig
metadata: {name: a-worker-0}
spec: {version: v1.36.3+k0s.0}
---
# templates/cluster-template-hcp.yaml
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: RemoteMachine
metadata: {name: a-worker-0}
spec:
  address: 192.0.2.3
  port: 22
  user: root
  useSudo: false
  sshKeyRef: {name: a-ssh-key}
---
# templates/cluster-template.yaml
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: RemoteCluster
metadata: {name: a}
spec:
  controlPlaneEndpoint: {host: 192.0.2.1, port: 6443}
---
# templates/cluster-template.yaml
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: RemoteMachineTemplate
metadata: {name: a}
spec:
  template:
    spec: {pool: default, cleanUpPolicy: BestEffort}
---
# templates/cluster-template.yaml
apiVersion: controlplane.cluster.x-k8s.io/v1beta2
kind: K0sControlPlane
metadata: {name: a}
spec:
  replicas: 1
  version: v1.36.3+k0s
  k0sConfigSpec:
    args: [--enable-worker, --no-taints]
  remediation: {lostNodeTimeoutSeconds: 600}
  machineTemplate:
    spec:
      deletion: {nodeDrainTimeoutSeconds: 600, nodeVolumeDetachTimeoutSeconds: 300}
      infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: RemoteMachineTemplate, name: a}
---
# templates/cluster-template.yaml
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: RemoteMachineTemplate
metadata: {name: a-workers}
spec:
  template:
    spec: {pool: default}
---
# templates/cluster-template.yaml
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: K0sWorkerConfigTemplate
metadata: {name: a-workers}
spec:
  template:
    spec: {version: v1.36.3+k0s.0}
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
---
# templates/clusterclass-k0s-remote.yaml
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: RemoteClusterTemplate
metadata: {name: k0s-remote}
spec:
  template:
    spec: {}
---
# templates/clusterclass-k0s-remote.yaml
apiVersion: controlplane.cluster.x-k8s.io/v1beta2
kind: K0sControlPlaneTemplate
metadata: {name: k0s-remote}
spec:
  template:
    spec:
      k0sConfigSpec: {}
      remediation: {lostNodeTimeoutSeconds: 600}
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
---
# templates/clusterclass-k0smotron-docker.yaml
apiVersion: controlplane.cluster.x-k8s.io/v1beta2
kind: K0smotronControlPlaneTemplate
metadata: {name: k0smotron-docker}
spec:
  template:
    spec: {}
---
# templates/clusterclass-k0smotron-remote.yaml
apiVersion: cluster.x-k8s.io/v1beta2
kind: ClusterClass
metadata: {name: k0smotron-remote}
spec:
  infrastructure:
    templateRef: {apiVersion: infrastructure.cluster.x-k8s.io/v1beta2, kind: RemoteClusterTemplate, name: k0smotron-remote}
    naming: {template: '{{ .cluster.name }}'}
  controlPlane:
    templateRef: {apiVersion: controlplane.cluster.x-k8s.io/v1beta2, kind: K0smotronControlPlaneTemplate, name: k0smotron-remote}
    naming: {template: '{{ .cluster.name }}'}
  workers:
    machineDeployments:
    - class: worker
      bootstrap:
        templateRef: {apiVersion: bootstrap.cluster.x-k8s.io/v1beta2, kind: K0sWorkerConfigTemplate, name: k0smotron-remote-worker}
      infrastructure:
        templateRef: {apiVersion: infrastructure.cluster.x-k8s.io/v1beta2, kind: RemoteMachineTemplate, name: k0smotron-remote-worker}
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
  - name: pool
    required: false
    schema:
      openAPIV3Schema: {description: The pool from which workers take their hosts., type: string, minLength: 1, default: default}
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
