# A cluster with a hosted control plane and workers in virtual machines of the management cluster. That cluster needs
# KubeVirt with the Containerized Data Importer, the KubeVirt provider, and Services of type LoadBalancer that its pods
# can reach. Set the image.
#
# Tested with the KubeVirt provider 0.11.2, but without KubeVirt itself; not run in a cloud.
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata:
  name: my-cluster
spec:
  # Neither range may overlap those of the management cluster.
  clusterNetwork:
    pods:
      cidrBlocks: [10.200.0.0/16]
    services:
      cidrBlocks: [10.201.0.0/16]
  controlPlaneRef:
    apiGroup: controlplane.cluster.x-k8s.io
    kind: K0smotronControlPlane
    name: my-cluster
  infrastructureRef:
    apiGroup: infrastructure.cluster.x-k8s.io
    kind: KubevirtCluster
    name: my-cluster
---
apiVersion: infrastructure.cluster.x-k8s.io/v1alpha1
kind: KubevirtCluster
metadata:
  name: my-cluster
# The provider creates a Service for controllers, which stays unused: k0smotron overwrites the endpoint. The annotation
# managed-by avoids that Service, but also turns off the check over SSH that a bootstrap has succeeded.
spec: {}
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
        # The management cluster routes only the addresses of the virtual machines, so pods use VXLAN.
        provider: calico
        calico:
          # Not the port of the management cluster's own overlay, and at least 50 below the MTU of its pods.
          vxlanPort: 4799
          mtu: 1350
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
        kind: KubevirtMachineTemplate
        name: my-cluster-workers
---
apiVersion: infrastructure.cluster.x-k8s.io/v1alpha1
kind: KubevirtMachineTemplate
metadata:
  name: my-cluster-workers
spec:
  template:
    spec:
      virtualMachineTemplate:
        spec:
          runStrategy: Always
          # A containerDisk keeps the size of its image, which leaves little room for k0s and pods.
          dataVolumeTemplates:
          - metadata:
              name: root
            spec:
              # Any image with cloud-init and systemd; k0s is downloaded.
              source:
                http:
                  url: https://images.example.com/ubuntu-24.04.img
              storage:
                accessModes: [ReadWriteOnce]
                resources:
                  requests:
                    storage: 30Gi
          template:
            spec:
              # The provider drains the Node before its virtual machine is evicted.
              evictionStrategy: External
              domain:
                cpu:
                  cores: 2
                memory:
                  guest: 4Gi
                devices:
                  disks:
                  - name: root
                    disk:
                      bus: virtio
              volumes:
              - name: root
                dataVolume:
                  name: root
---
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: K0sWorkerConfigTemplate
metadata:
  name: my-cluster-workers
spec:
  template:
    spec: {}
