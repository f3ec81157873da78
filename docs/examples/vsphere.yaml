# A cluster with a hosted control plane and workers on vSphere. The management cluster needs the vSphere provider, the
# Secret `my-cluster-vcenter` with the keys `username` and `password`, and Services of type LoadBalancer that the workers
# can reach. Set the server, its thumbprint and the names from your inventory.
#
# Checked against the CRDs of the vSphere provider 1.16.1; not run in a cloud.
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
    kind: VSphereCluster
    name: my-cluster
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: VSphereCluster
metadata:
  name: my-cluster
spec:
  server: vcenter.example.com
  # SHA-1 of the server's certificate.
  thumbprint: "01:23:45:67:89:AB:CD:EF:01:23:45:67:89:AB:CD:EF:01:23:45:67"
  identityRef:
    kind: Secret
    name: my-cluster-vcenter
  # The provider's feature gate NodeAntiAffinity assumes a KubeadmControlPlane.
  disableClusterModule: true
---
apiVersion: controlplane.cluster.x-k8s.io/v1beta2
kind: K0smotronControlPlane
metadata:
  name: my-cluster
spec:
  version: v1.36.3+k0s
  service:
    type: LoadBalancer
    apiPort: 6443
    konnectivityPort: 8132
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
        kind: VSphereMachineTemplate
        name: my-cluster-workers
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: VSphereMachineTemplate
metadata:
  name: my-cluster-workers
spec:
  template:
    spec:
      server: vcenter.example.com
      datacenter: my-datacenter
      datastore: my-datastore
      folder: my-folder
      resourcePool: my-pool
      # Any template with systemd, VMware Tools and cloud-init's VMware data source; k0s is downloaded.
      template: ubuntu-24.04
      # A linked clone keeps the disk size of its template.
      cloneMode: fullClone
      diskGiB: 30
      numCPUs: 2
      memoryMiB: 8192
      network:
        devices:
        - networkName: my-network
          dhcp4: true
---
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: K0sWorkerConfigTemplate
metadata:
  name: my-cluster-workers
spec:
  template:
    spec: {}
