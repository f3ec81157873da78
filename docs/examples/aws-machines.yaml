# A cluster with three controllers and two workers on EC2. The management cluster needs the AWS provider. Set the region
# and the image.
#
# Checked against the CRDs of the AWS provider 2.13.0; not run in a cloud.
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata:
  name: my-cluster
spec:
  clusterNetwork:
    pods:
      cidrBlocks: [192.168.0.0/16]
    services:
      cidrBlocks: [10.128.0.0/12]
  controlPlaneRef:
    apiGroup: controlplane.cluster.x-k8s.io
    kind: K0sControlPlane
    name: my-cluster
  infrastructureRef:
    apiGroup: infrastructure.cluster.x-k8s.io
    kind: AWSCluster
    name: my-cluster
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: AWSCluster
metadata:
  name: my-cluster
spec:
  region: eu-central-1
  sshKeyName: ""
  controlPlaneLoadBalancer:
    # The default type, classic, has no additional listeners.
    loadBalancerType: nlb
    healthCheckProtocol: TCP
    # Each konnectivity agent must reach the controllers of all zones.
    crossZoneLoadBalancing: true
    # The provider also opens these ports on the instances, for addresses of the VPC.
    additionalListeners:
    - port: 8132
    - port: 9443
    # These replace the default rule, so the API is among them. Instances arrive through their NAT gateways.
    ingressRules:
    - description: Kubernetes API
      protocol: tcp
      fromPort: 6443
      toPort: 6443
      cidrBlocks: [0.0.0.0/0]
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
  name: my-cluster
spec:
  replicas: 3
  version: v1.36.3+k0s
  k0sConfigSpec:
    args:
    # Cluster API reports a Machine as Ready only if it has a Node.
    - --enable-worker
    k0s:
      apiVersion: k0s.k0sproject.io/v1beta1
      kind: ClusterConfig
      spec:
        network:
          # The network of the cloud drops packets from addresses of pods, so they are sent through VXLAN.
          provider: calico
  machineTemplate:
    spec:
      # A controller leaves etcd only after its Node is drained, which may never end if its instance is lost.
      deletion:
        nodeDrainTimeoutSeconds: 600
      infrastructureRef:
        apiGroup: infrastructure.cluster.x-k8s.io
        kind: AWSMachineTemplate
        name: my-cluster-controllers
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: AWSMachineTemplate
metadata:
  name: my-cluster-controllers
spec:
  template:
    spec:
      instanceType: t3.large
      iamInstanceProfile: control-plane.cluster-api-provider-aws.sigs.k8s.io
      # Any image with cloud-init and systemd; k0s is downloaded.
      ami:
        id: ami-0123456789abcdef0
      # Ordinary images cannot fetch their user data from Secrets Manager. That of the first controller contains the
      # keys of the cluster's CAs, so restrict who may call ec2:DescribeInstanceAttribute.
      cloudInit:
        insecureSkipSecretsManager: true
      # Keeps the user data from pods that are not in the host's network.
      instanceMetadataOptions:
        httpTokens: required
        httpPutResponseHopLimit: 1
      # EC2 accepts 16 KiB. Compression leaves room for your own files and commands.
      uncompressedUserData: false
      rootVolume:
        size: 30
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: MachineDeployment
metadata:
  name: my-cluster-workers
spec:
  clusterName: my-cluster
  replicas: 2
  selector:
    matchLabels:
      cluster.x-k8s.io/deployment-name: my-cluster-workers
  template:
    metadata:
      labels:
        cluster.x-k8s.io/deployment-name: my-cluster-workers
    spec:
      clusterName: my-cluster
      version: v1.36.3+k0s
      bootstrap:
        configRef:
          apiGroup: bootstrap.cluster.x-k8s.io
          kind: K0sWorkerConfigTemplate
          name: my-cluster-workers
      infrastructureRef:
        apiGroup: infrastructure.cluster.x-k8s.io
        kind: AWSMachineTemplate
        name: my-cluster-workers
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: AWSMachineTemplate
metadata:
  name: my-cluster-workers
spec:
  template:
    spec:
      instanceType: t3.large
      iamInstanceProfile: nodes.cluster-api-provider-aws.sigs.k8s.io
      ami:
        id: ami-0123456789abcdef0
      cloudInit:
        insecureSkipSecretsManager: true
      rootVolume:
        size: 30
---
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: K0sWorkerConfigTemplate
metadata:
  name: my-cluster-workers
spec:
  template:
    spec: {}
