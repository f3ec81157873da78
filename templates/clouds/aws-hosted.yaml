# The ClusterClass k0smotron-aws, and a cluster from it: its control plane runs in pods of the management cluster, behind a
# Service of type LoadBalancer, and its workers on EC2 in a new VPC. It needs CLUSTER_TOPOLOGY. docs/providers/aws.md is the guide.
#
#   clusterctl generate cluster my-cluster --from aws-hosted.yaml \
#     --kubernetes-version v1.36.3 --control-plane-machine-count 3 --worker-machine-count 3
#
# Variables without a default:
#   KUBERNETES_VERSION  one that k0s has released
#   AWS_REGION          one with at least three availability zones
#   AWS_AMI_ID          an image of the region with systemd and cloud-init
# Variables with a default:
#   CONTROL_PLANE_MACHINE_COUNT     3, but `generate cluster` passes 1 unless you set it
#   WORKER_MACHINE_COUNT            3, but `generate cluster` passes 0 unless you set it
#   AWS_NODE_MACHINE_TYPE           t3.large
#   AWS_ROOT_VOLUME_GIB             40
#   AWS_SSH_KEY_NAME                none
#   AWS_VPC_CIDR                    10.0.0.0/16; the provider divides it into a private and a public subnet per zone
#   UNHEALTHY_NODE_TIMEOUT_SECONDS  300; a worker that is not Ready for this long is replaced
#   MAX_UNHEALTHY_WORKERS           2, or a share such as 40%; while more are unhealthy, none is replaced
#   K0S_DOWNLOAD_URL                none; a mirror, with {version} and {arch} in its address
#   K0S_INSTALL_DIR                 /usr/local/bin
#   ENABLE_CLOUD_PROVIDER           false; if true, Nodes stay tainted until a cloud controller manager runs
#   POD_CIDR                        ["10.244.0.0/16"]
#   SERVICE_CIDR                    ["10.96.0.0/12"]; neither range may overlap the network of the hosts
#   CONTROL_PLANE_EXTERNAL_ADDRESS  none; a DNS name for the Service, in case its address changes
#   CONTROL_PLANE_CPU_REQUEST       100m; the requests are those of a small cluster in docs/hosted/sizing.md
#   CONTROL_PLANE_MEMORY_REQUEST    1Gi
#   ETCD_CPU_REQUEST                50m
#   ETCD_MEMORY_REQUEST             128Mi
#   ETCD_VOLUME_SIZE                4Gi
#   ETCD_VOLUME_MAX_SIZE            7Gi; the volumes grow to this size by themselves, if their StorageClass allows it
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: AWSClusterTemplate
metadata:
  name: k0smotron-aws
spec:
  template:
    spec:
      sshKeyName: ""
      # The control plane has its own endpoint, which k0smotron writes to the AWSCluster.
      controlPlaneLoadBalancer:
        loadBalancerType: disabled
      network:
        vpc:
          availabilityZoneUsageLimit: 3
        cni:
          cniIngressRules:
          - description: VXLAN
            protocol: udp
            fromPort: 4789
            toPort: 4789
---
apiVersion: controlplane.cluster.x-k8s.io/v1beta2
kind: K0smotronControlPlaneTemplate
metadata:
  name: k0smotron-aws
spec:
  template:
    spec:
      service:
        type: LoadBalancer
        apiPort: 6443
        konnectivityPort: 8132
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: AWSMachineTemplate
metadata:
  name: k0smotron-aws-worker
spec:
  template:
    spec:
      instanceType: t3.large
      iamInstanceProfile: nodes.cluster-api-provider-aws.sigs.k8s.io
      # The class sets it.
      ami:
        id: ami-unset
      rootVolume:
        size: 40
        type: gp3
        encrypted: true
      # Ordinary images cannot fetch their user data from Secrets Manager. It contains only a short-lived join token.
      cloudInit:
        insecureSkipSecretsManager: true
      # EC2 accepts 16 KiB.
      uncompressedUserData: false
      # Keeps the user data from pods that are not in the host's network.
      instanceMetadataOptions:
        httpTokens: required
        httpPutResponseHopLimit: 1
---
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: K0sWorkerConfigTemplate
metadata:
  name: k0smotron-aws-worker
spec:
  template:
    spec: {}
---
# The class and its templates are the same for every cluster. A change reaches all that use it, so give a changed copy a
# new name.
apiVersion: cluster.x-k8s.io/v1beta2
kind: ClusterClass
metadata:
  name: k0smotron-aws
spec:
  infrastructure:
    templateRef:
      apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
      kind: AWSClusterTemplate
      name: k0smotron-aws
    naming:
      template: "{{ .cluster.name }}"
  controlPlane:
    templateRef:
      apiVersion: controlplane.cluster.x-k8s.io/v1beta2
      kind: K0smotronControlPlaneTemplate
      name: k0smotron-aws
    naming:
      template: "{{ .cluster.name }}"
  workers:
    machineDeployments:
    - class: worker
      naming:
        template: "{{ .cluster.name }}-{{ .machineDeployment.topologyName }}"
      bootstrap:
        templateRef:
          apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
          kind: K0sWorkerConfigTemplate
          name: k0smotron-aws-worker
      infrastructure:
        templateRef:
          apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
          kind: AWSMachineTemplate
          name: k0smotron-aws-worker
      deletion:
        nodeVolumeDetachTimeoutSeconds: 300
      healthCheck:
        checks:
          nodeStartupTimeoutSeconds: 1200
          unhealthyNodeConditions:
          - type: Ready
            status: Unknown
            timeoutSeconds: 300
          - type: Ready
            status: "False"
            timeoutSeconds: 300
        remediation:
          triggerIf:
            # When many fail at once, the cause is rarely one that new hosts would mend.
            unhealthyLessThanOrEqualTo: 2
  variables:
  - name: region
    required: true
    schema:
      openAPIV3Schema:
        description: The region of AWS. It cannot be changed.
        type: string
  - name: vpcCIDR
    required: false
    schema:
      openAPIV3Schema:
        description: The address range of the new VPC.
        type: string
        default: 10.0.0.0/16
  - name: sshKeyName
    required: false
    schema:
      openAPIV3Schema:
        description: A key pair of EC2 for the workers. By default they have none.
        type: string
  - name: nodeIngressRules
    required: false
    schema:
      openAPIV3Schema:
        description: More rules for the workers' security group, as in `additionalNodeIngressRules` of an AWSCluster.
        type: array
        items:
          type: object
          x-kubernetes-preserve-unknown-fields: true
  - name: ami
    required: true
    schema:
      openAPIV3Schema:
        description: The ID of an image with systemd and cloud-init.
        type: string
        pattern: ^ami-
  - name: instanceType
    required: false
    schema:
      openAPIV3Schema:
        description: The instance type of the workers.
        type: string
        default: t3.large
  - name: rootVolumeGiB
    required: false
    schema:
      openAPIV3Schema:
        description: The size of a worker's disk.
        type: integer
        minimum: 8
        default: 40
  - name: k0sConfig
    required: true
    schema:
      openAPIV3Schema:
        description: A ClusterConfig of k0s, or part of one. The security groups admit the VXLAN of Calico.
        type: object
        x-kubernetes-preserve-unknown-fields: true
  - name: k0s
    required: false
    schema:
      openAPIV3Schema:
        description: How k0s gets onto the hosts. By default it is downloaded from the releases of k0s.
        type: object
        default: {}
        properties:
          preInstalled:
            description: Whether k0s is already on the hosts.
            type: boolean
            default: false
          downloadURL:
            description: Where hosts download k0s. `{version}` stands for its version, `{arch}` for amd64, arm64 or arm.
            type: string
            pattern: ^((https?|oci)://.*)?$
            default: ""
          installDir:
            description: The directory of the k0s binary.
            type: string
            pattern: ^/
            default: /usr/local/bin
  - name: controllerArgs
    required: false
    schema:
      openAPIV3Schema:
        description: Arguments of `k0s controller`.
        type: array
        items:
          type: string
  - name: workerArgs
    required: false
    schema:
      openAPIV3Schema:
        description: Arguments of `k0s install worker`.
        type: array
        items:
          type: string
  - name: resources
    required: false
    schema:
      openAPIV3Schema:
        description: The field `spec.resources` of the K0smotronControlPlane.
        type: object
        x-kubernetes-preserve-unknown-fields: true
  - name: storage
    required: false
    schema:
      openAPIV3Schema:
        description: The field `spec.storage` of the K0smotronControlPlane.
        type: object
        x-kubernetes-preserve-unknown-fields: true
  - name: backup
    required: false
    schema:
      openAPIV3Schema:
        description: The field `spec.backup` of the K0smotronControlPlane.
        type: object
        x-kubernetes-preserve-unknown-fields: true
  - name: restore
    required: false
    schema:
      openAPIV3Schema:
        description: The field `spec.restore` of the K0smotronControlPlane.
        type: object
        x-kubernetes-preserve-unknown-fields: true
  patches:
  - name: network
    definitions:
    - selector:
        apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
        kind: AWSClusterTemplate
        matchResources:
          infrastructureCluster: true
      jsonPatches:
      - op: add
        path: /spec/template/spec/region
        valueFrom:
          variable: region
      - op: add
        path: /spec/template/spec/network/vpc/cidrBlock
        valueFrom:
          variable: vpcCIDR
  - name: sshKeyName
    enabledIf: "{{ if .sshKeyName }}true{{ end }}"
    definitions:
    - selector:
        apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
        kind: AWSClusterTemplate
        matchResources:
          infrastructureCluster: true
      jsonPatches:
      - op: add
        path: /spec/template/spec/sshKeyName
        valueFrom:
          variable: sshKeyName
  - name: nodeIngressRules
    enabledIf: "{{ if .nodeIngressRules }}true{{ end }}"
    definitions:
    - selector:
        apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
        kind: AWSClusterTemplate
        matchResources:
          infrastructureCluster: true
      jsonPatches:
      - op: add
        path: /spec/template/spec/network/additionalNodeIngressRules
        valueFrom:
          variable: nodeIngressRules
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
        valueFrom:
          variable: ami
      - op: add
        path: /spec/template/spec/instanceType
        valueFrom:
          variable: instanceType
      - op: add
        path: /spec/template/spec/rootVolume/size
        valueFrom:
          variable: rootVolumeGiB
  - name: k0sConfig
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0smotronControlPlaneTemplate
        matchResources:
          controlPlane: true
      jsonPatches:
      - op: add
        path: /spec/template/spec/k0sConfig
        valueFrom:
          variable: k0sConfig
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
        valueFrom:
          variable: k0s.preInstalled
      - op: add
        path: /spec/template/spec/downloadURL
        valueFrom:
          variable: k0s.downloadURL
      - op: add
        path: /spec/template/spec/k0sInstallDir
        valueFrom:
          variable: k0s.installDir
  - name: controllerArgs
    enabledIf: "{{ if .controllerArgs }}true{{ end }}"
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0smotronControlPlaneTemplate
        matchResources:
          controlPlane: true
      jsonPatches:
      - op: add
        path: /spec/template/spec/controlPlaneFlags
        valueFrom:
          variable: controllerArgs
  - name: workerArgs
    enabledIf: "{{ if .workerArgs }}true{{ end }}"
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
        valueFrom:
          variable: workerArgs
  - name: resources
    enabledIf: "{{ if .resources }}true{{ end }}"
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0smotronControlPlaneTemplate
        matchResources:
          controlPlane: true
      jsonPatches:
      - op: add
        path: /spec/template/spec/resources
        valueFrom:
          variable: resources
  - name: storage
    enabledIf: "{{ if .storage }}true{{ end }}"
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0smotronControlPlaneTemplate
        matchResources:
          controlPlane: true
      jsonPatches:
      - op: add
        path: /spec/template/spec/storage
        valueFrom:
          variable: storage
  - name: backup
    enabledIf: "{{ if .backup }}true{{ end }}"
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0smotronControlPlaneTemplate
        matchResources:
          controlPlane: true
      jsonPatches:
      - op: add
        path: /spec/template/spec/backup
        valueFrom:
          variable: backup
  - name: restore
    enabledIf: "{{ if .restore }}true{{ end }}"
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0smotronControlPlaneTemplate
        matchResources:
          controlPlane: true
      jsonPatches:
      - op: add
        path: /spec/template/spec/restore
        valueFrom:
          variable: restore
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata:
  name: "${CLUSTER_NAME}"
  namespace: "${NAMESPACE}"
  labels:
    # The API server refuses to delete the cluster until you remove this label.
    k0smotron.io/deletion-protection: "true"
  annotations:
    k0smotron.io/external-address: ${CONTROL_PLANE_EXTERNAL_ADDRESS:=""}
spec:
  clusterNetwork:
    pods:
      cidrBlocks: ${POD_CIDR:=["10.244.0.0/16"]}
    services:
      cidrBlocks: ${SERVICE_CIDR:=["10.96.0.0/12"]}
    serviceDomain: cluster.local
  topology:
    classRef:
      name: k0smotron-aws
    # +k0s means build 0 of k0s. Write +k0s.1 for the next build.
    version: "${KUBERNETES_VERSION}+k0s"
    controlPlane:
      replicas: ${CONTROL_PLANE_MACHINE_COUNT:=3}
    workers:
      machineDeployments:
      - class: worker
        name: workers
        replicas: ${WORKER_MACHINE_COUNT:=3}
        healthCheck:
          checks:
            nodeStartupTimeoutSeconds: 1200
            unhealthyNodeConditions:
            - type: Ready
              status: Unknown
              timeoutSeconds: ${UNHEALTHY_NODE_TIMEOUT_SECONDS:=300}
            - type: Ready
              status: "False"
              timeoutSeconds: ${UNHEALTHY_NODE_TIMEOUT_SECONDS:=300}
          remediation:
            triggerIf:
              # When many fail at once, the cause is rarely one that new hosts would mend.
              unhealthyLessThanOrEqualTo: ${MAX_UNHEALTHY_WORKERS:=2}
    variables:
    - name: region
      value: "${AWS_REGION}"
    - name: vpcCIDR
      value: "${AWS_VPC_CIDR:=10.0.0.0/16}"
    - name: sshKeyName
      value: ${AWS_SSH_KEY_NAME:=""}
    - name: ami
      value: "${AWS_AMI_ID}"
    - name: instanceType
      value: "${AWS_NODE_MACHINE_TYPE:=t3.large}"
    - name: rootVolumeGiB
      value: ${AWS_ROOT_VOLUME_GIB:=40}
    - name: k0sConfig
      value:
        apiVersion: k0s.k0sproject.io/v1beta1
        kind: ClusterConfig
        spec:
          network:
            # The network of the cloud drops packets from addresses of pods, so they are sent through VXLAN.
            provider: calico
    - name: k0s
      value:
        downloadURL: ${K0S_DOWNLOAD_URL:=""}
        installDir: "${K0S_INSTALL_DIR:=/usr/local/bin}"
    - name: workerArgs
      value:
      - --enable-cloud-provider=${ENABLE_CLOUD_PROVIDER:=false}
    - name: resources
      value:
        requests:
          cpu: "${CONTROL_PLANE_CPU_REQUEST:=100m}"
          memory: "${CONTROL_PLANE_MEMORY_REQUEST:=1Gi}"
    - name: storage
      value:
        type: etcd
        etcd:
          persistence:
            size: "${ETCD_VOLUME_SIZE:=4Gi}"
            maxSize: "${ETCD_VOLUME_MAX_SIZE:=7Gi}"
          resources:
            requests:
              cpu: "${ETCD_CPU_REQUEST:=50m}"
              memory: "${ETCD_MEMORY_REQUEST:=128Mi}"
