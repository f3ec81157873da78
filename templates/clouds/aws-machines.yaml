# A cluster on EC2 in a new VPC, with controllers in three availability zones behind a network load balancer. No instance
# has a public address. docs/providers/aws.md is the guide.
#
#   clusterctl generate cluster my-cluster --from aws-machines.yaml \
#     --kubernetes-version v1.36.3 --control-plane-machine-count 3 --worker-machine-count 3
#
# Variables without a default:
#   KUBERNETES_VERSION  one that k0s has released
#   AWS_REGION          one with at least three availability zones
#   AWS_AMI_ID          an image of the region with systemd and cloud-init
# Variables with a default:
#   CONTROL_PLANE_MACHINE_COUNT     3, but `generate cluster` passes 1 unless you set it
#   WORKER_MACHINE_COUNT            3, but `generate cluster` passes 0 unless you set it
#   AWS_CONTROL_PLANE_MACHINE_TYPE  t3.large
#   AWS_CONTROL_PLANE_PROFILE       that of the workers; a cloud controller manager needs more permissions
#   AWS_NODE_MACHINE_TYPE           t3.large
#   AWS_ROOT_VOLUME_GIB             40
#   AWS_SSH_KEY_NAME                none
#   AWS_VPC_CIDR                    10.0.0.0/16; the provider divides it into a private and a public subnet per zone
#   AWS_API_CIDRS                   ["0.0.0.0/0"]; who may reach the API, which must include the management cluster
#   LOST_NODE_TIMEOUT_SECONDS       600; a controller that is dead for this long is replaced
#   UNHEALTHY_NODE_TIMEOUT_SECONDS  300; a worker that is not Ready for this long is replaced
#   MAX_UNHEALTHY_WORKERS           2, or a share such as 40%; while more are unhealthy, none is replaced
#   K0S_DOWNLOAD_URL                none; a mirror, with {version} and {arch} in its address
#   K0S_INSTALL_DIR                 /usr/local/bin
#   ENABLE_CLOUD_PROVIDER           false; if true, Nodes stay tainted until a cloud controller manager runs
#   POD_CIDR                        ["10.244.0.0/16"]
#   SERVICE_CIDR                    ["10.96.0.0/12"]; neither range may overlap the network of the hosts
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata:
  name: "${CLUSTER_NAME}"
  namespace: "${NAMESPACE}"
  labels:
    # The API server refuses to delete the cluster until you remove this label.
    k0smotron.io/deletion-protection: "true"
spec:
  clusterNetwork:
    pods:
      cidrBlocks: ${POD_CIDR:=["10.244.0.0/16"]}
    services:
      cidrBlocks: ${SERVICE_CIDR:=["10.96.0.0/12"]}
    serviceDomain: cluster.local
  controlPlaneRef:
    apiGroup: controlplane.cluster.x-k8s.io
    kind: K0sControlPlane
    name: "${CLUSTER_NAME}"
  infrastructureRef:
    apiGroup: infrastructure.cluster.x-k8s.io
    kind: AWSCluster
    name: "${CLUSTER_NAME}"
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: AWSCluster
metadata:
  name: "${CLUSTER_NAME}"
  namespace: "${NAMESPACE}"
spec:
  region: "${AWS_REGION}"
  sshKeyName: ${AWS_SSH_KEY_NAME:=""}
  controlPlaneLoadBalancer:
    # The default type, classic, has no additional listeners.
    loadBalancerType: nlb
    # Each konnectivity agent must reach the controllers of all zones.
    crossZoneLoadBalancing: true
    # Not every k0s answers /readyz without credentials.
    healthCheckProtocol: TCP
    healthCheck: {intervalSeconds: 5, timeoutSeconds: 4, thresholdCount: 2, unhealthyThresholdCount: 2}
    additionalListeners:
    - port: 8132
      healthCheck: {intervalSeconds: 5, timeoutSeconds: 4, thresholdCount: 2, unhealthyThresholdCount: 2}
    - port: 9443
      healthCheck: {intervalSeconds: 5, timeoutSeconds: 4, thresholdCount: 2, unhealthyThresholdCount: 2}
    # Instances arrive through their NAT gateways, which the provider admits to the API by itself.
    ingressRules:
    - description: Kubernetes API
      protocol: tcp
      fromPort: 6443
      toPort: 6443
      cidrBlocks: ${AWS_API_CIDRS:=["0.0.0.0/0"]}
    - description: konnectivity
      protocol: tcp
      fromPort: 8132
      toPort: 8132
      natGatewaysIPsSource: true
    - description: k0s join API
      protocol: tcp
      fromPort: 9443
      toPort: 9443
      natGatewaysIPsSource: true
  network:
    vpc:
      cidrBlock: "${AWS_VPC_CIDR:=10.0.0.0/16}"
      availabilityZoneUsageLimit: 3
    # The provider opens the API, etcd and the kubelet on the instances, but not the ports of additional listeners.
    additionalControlPlaneIngressRules:
    - description: konnectivity
      protocol: tcp
      fromPort: 8132
      toPort: 8132
      sourceSecurityGroupRoles: [apiserver-lb]
    - description: k0s join API
      protocol: tcp
      fromPort: 9443
      toPort: 9443
      sourceSecurityGroupRoles: [apiserver-lb, controlplane]
    cni:
      cniIngressRules:
      - description: VXLAN
        protocol: udp
        fromPort: 4789
        toPort: 4789
---
apiVersion: controlplane.cluster.x-k8s.io/v1beta2
kind: K0sControlPlane
metadata:
  name: "${CLUSTER_NAME}"
  namespace: "${NAMESPACE}"
spec:
  replicas: ${CONTROL_PLANE_MACHINE_COUNT:=3}
  # +k0s means build 0 of k0s. Write +k0s.1 for the next build.
  version: "${KUBERNETES_VERSION}+k0s"
  # A new version gets new Machines. Each joins before an old one leaves.
  updateStrategy: Recreate
  # The first controller gets the keys of the CAs in its user data, so it is replaced once the cluster is up.
  rollout:
    replaceFirstMachine: true
  k0sConfigSpec:
    downloadURL: ${K0S_DOWNLOAD_URL:=""}
    k0sInstallDir: "${K0S_INSTALL_DIR:=/usr/local/bin}"
    args:
    - --enable-cloud-provider=${ENABLE_CLOUD_PROVIDER:=false}
    # Cluster API reports a Machine as Ready only if it has a Node. A taint keeps ordinary pods off it.
    - --enable-worker
    k0s:
      apiVersion: k0s.k0sproject.io/v1beta1
      kind: ClusterConfig
      spec:
        network:
          # The network of the cloud drops packets from addresses of pods, so they are sent through VXLAN.
          provider: calico
  remediation:
    lostNodeTimeoutSeconds: ${LOST_NODE_TIMEOUT_SECONDS:=600}
  machineTemplate:
    spec:
      deletion:
        nodeVolumeDetachTimeoutSeconds: 300
      infrastructureRef:
        apiGroup: infrastructure.cluster.x-k8s.io
        kind: AWSMachineTemplate
        name: "${CLUSTER_NAME}-controllers"
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: AWSMachineTemplate
metadata:
  name: "${CLUSTER_NAME}-controllers"
  namespace: "${NAMESPACE}"
spec:
  template:
    spec:
      instanceType: "${AWS_CONTROL_PLANE_MACHINE_TYPE:=t3.large}"
      # By default, the provider's profile for controllers has all of the provider's own permissions in the account.
      iamInstanceProfile: "${AWS_CONTROL_PLANE_PROFILE:=nodes.cluster-api-provider-aws.sigs.k8s.io}"
      ami:
        id: "${AWS_AMI_ID}"
      rootVolume:
        size: ${AWS_ROOT_VOLUME_GIB:=40}
        type: gp3
        encrypted: true
      # Ordinary images cannot fetch their user data from Secrets Manager.
      cloudInit:
        insecureSkipSecretsManager: true
      # EC2 accepts 16 KiB.
      uncompressedUserData: false
      # Keeps the user data from pods that are not in the host's network.
      instanceMetadataOptions:
        httpTokens: required
        httpPutResponseHopLimit: 1
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: MachineDeployment
metadata:
  name: "${CLUSTER_NAME}-workers"
  namespace: "${NAMESPACE}"
spec:
  clusterName: "${CLUSTER_NAME}"
  replicas: ${WORKER_MACHINE_COUNT:=3}
  selector:
    matchLabels:
      cluster.x-k8s.io/deployment-name: "${CLUSTER_NAME}-workers"
  template:
    metadata:
      labels:
        cluster.x-k8s.io/deployment-name: "${CLUSTER_NAME}-workers"
    spec:
      clusterName: "${CLUSTER_NAME}"
      version: "${KUBERNETES_VERSION}+k0s"
      deletion:
        nodeVolumeDetachTimeoutSeconds: 300
      bootstrap:
        configRef:
          apiGroup: bootstrap.cluster.x-k8s.io
          kind: K0sWorkerConfigTemplate
          name: "${CLUSTER_NAME}-workers"
      infrastructureRef:
        apiGroup: infrastructure.cluster.x-k8s.io
        kind: AWSMachineTemplate
        name: "${CLUSTER_NAME}-workers"
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: AWSMachineTemplate
metadata:
  name: "${CLUSTER_NAME}-workers"
  namespace: "${NAMESPACE}"
spec:
  template:
    spec:
      instanceType: "${AWS_NODE_MACHINE_TYPE:=t3.large}"
      iamInstanceProfile: nodes.cluster-api-provider-aws.sigs.k8s.io
      ami:
        id: "${AWS_AMI_ID}"
      rootVolume:
        size: ${AWS_ROOT_VOLUME_GIB:=40}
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
  name: "${CLUSTER_NAME}-workers"
  namespace: "${NAMESPACE}"
spec:
  template:
    # Each worker gets the version of its Machine.
    spec:
      downloadURL: ${K0S_DOWNLOAD_URL:=""}
      k0sInstallDir: "${K0S_INSTALL_DIR:=/usr/local/bin}"
      args:
      - --enable-cloud-provider=${ENABLE_CLOUD_PROVIDER:=false}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: MachineHealthCheck
metadata:
  name: "${CLUSTER_NAME}-workers"
  namespace: "${NAMESPACE}"
spec:
  clusterName: "${CLUSTER_NAME}"
  # The workers of all MachineDeployments, such as one for each zone.
  selector:
    matchExpressions:
    - {key: cluster.x-k8s.io/deployment-name, operator: Exists}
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
