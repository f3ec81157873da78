# A cluster with a hosted control plane and workers in a VPC that you manage. The management cluster needs the AWS
# provider, and Services of type LoadBalancer that the workers can reach. Set the region and the four IDs.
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
    kind: K0smotronControlPlane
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
  annotations:
    # The provider creates no network and no security groups. k0smotron writes the endpoint and marks this object ready.
    cluster.x-k8s.io/managed-by: k0smotron
spec:
  region: eu-central-1
  sshKeyName: ""
  controlPlaneLoadBalancer:
    loadBalancerType: disabled
  network:
    vpc:
      id: vpc-0123456789abcdef0
---
apiVersion: controlplane.cluster.x-k8s.io/v1beta2
kind: K0smotronControlPlane
metadata:
  name: my-cluster
spec:
  replicas: 3
  version: v1.36.3+k0s
  # For up to 10 Nodes; see docs/hosted/sizing.md.
  resources:
    requests: {cpu: 100m, memory: 1Gi}
  storage:
    etcd:
      persistence: {size: 8Gi}
      resources:
        requests: {cpu: 50m, memory: 128Mi}
  service:
    type: LoadBalancer
    apiPort: 6443
    konnectivityPort: 8132
  k0sConfig:
    apiVersion: k0s.k0sproject.io/v1beta1
    kind: ClusterConfig
    spec:
      network:
        # The network of the cloud drops packets from addresses of pods, so they are sent through VXLAN.
        provider: calico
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
      # Any image with cloud-init and systemd; k0s is downloaded.
      ami:
        id: ami-0123456789abcdef0
      # It needs a NAT gateway for downloads.
      subnet:
        id: subnet-0123456789abcdef0
      # It must allow UDP 4789 and TCP 10250 among its members.
      additionalSecurityGroups:
      - id: sg-0123456789abcdef0
      # Ordinary images cannot fetch their user data from Secrets Manager. It contains only a short-lived join token.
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
