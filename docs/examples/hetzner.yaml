# A cluster with a hosted control plane and workers in Hetzner Cloud. The management cluster needs the Hetzner provider,
# the Secret `hetzner` with an API token in the key `hcloud`, and Services of type LoadBalancer that the workers can
# reach. Set the location and the name of an SSH key of your project.
#
# Written for the Hetzner provider 1.1.8; not run in a cloud.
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
    kind: HetznerCluster
    name: my-cluster
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta1
kind: HetznerCluster
metadata:
  name: my-cluster
  annotations:
    # k0smotron writes the endpoint later. Without this annotation, the provider's webhook demands it now.
    capi.syself.com/allow-empty-control-plane-address: "true"
spec:
  controlPlaneLoadBalancer:
    enabled: false
  # Despite the name, workers are placed in these locations too.
  controlPlaneRegions: [fsn1]
  hcloudNetwork:
    enabled: true
    networkZone: eu-central
    cidrBlock: 10.0.0.0/16
    subnetCidrBlock: 10.0.0.0/24
  sshKeys:
    hcloud:
    - name: my-key
  hetznerSecretRef:
    name: hetzner
    key:
      hcloudToken: hcloud
  # The workload cluster needs a copy of the token only if you run Hetzner's cloud controller manager or CSI driver there.
  skipCreatingHetznerSecretInWorkloadCluster: true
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
        calico:
          # Use the private network. Its MTU is 1450, of which VXLAN takes 50.
          ipAutodetectionMethod: cidr=10.0.0.0/16
          mtu: 1400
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
        kind: HCloudMachineTemplate
        name: my-cluster-workers
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta1
kind: HCloudMachineTemplate
metadata:
  name: my-cluster-workers
spec:
  template:
    spec:
      type: cpx32
      # Any image with cloud-init and systemd; k0s is downloaded.
      imageName: ubuntu-24.04
---
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: K0sWorkerConfigTemplate
metadata:
  name: my-cluster-workers
spec:
  template:
    spec: {}
