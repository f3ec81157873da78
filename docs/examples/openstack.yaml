# A class and a cluster with a hosted control plane and workers on OpenStack. The management cluster needs the OpenStack
# provider, the Secret `cloud-config` with your clouds.yaml, and Services of type LoadBalancer that the workers can
# reach. Set the external network, the DNS server, the flavor and the image.
#
# Checked against the CRDs of the OpenStack provider 0.14.7; not run in a cloud.
apiVersion: cluster.x-k8s.io/v1beta2
kind: ClusterClass
metadata:
  name: k0smotron-openstack
spec:
  infrastructure:
    templateRef:
      apiVersion: infrastructure.cluster.x-k8s.io/v1beta1
      kind: OpenStackClusterTemplate
      name: k0smotron-openstack
  controlPlane:
    templateRef:
      apiVersion: controlplane.cluster.x-k8s.io/v1beta2
      kind: K0smotronControlPlaneTemplate
      name: k0smotron-openstack
  workers:
    machineDeployments:
    - class: worker
      bootstrap:
        templateRef:
          apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
          kind: K0sWorkerConfigTemplate
          name: k0smotron-openstack-worker
      infrastructure:
        templateRef:
          apiVersion: infrastructure.cluster.x-k8s.io/v1beta1
          kind: OpenStackMachineTemplate
          name: k0smotron-openstack-worker
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta1
kind: OpenStackClusterTemplate
metadata:
  name: k0smotron-openstack
spec:
  template:
    spec:
      identityRef:
        name: cloud-config
        cloudName: openstack
      # The control plane has its own endpoint, which k0smotron writes to the OpenStackCluster.
      disableAPIServerFloatingIP: true
      externalNetwork:
        filter:
          name: public
      managedSubnets:
      - cidr: 10.6.0.0/24
        # Not every cloud gives a subnet a resolver, and hosts need one to download k0s.
        dnsNameservers: [192.0.2.53]
      managedSecurityGroups:
        allowAllInClusterTraffic: true
---
apiVersion: controlplane.cluster.x-k8s.io/v1beta2
kind: K0smotronControlPlaneTemplate
metadata:
  name: k0smotron-openstack
spec:
  template:
    spec:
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
              # Tenant networks often have an MTU of 1450 or 1442, of which VXLAN takes 50.
              mtu: 1390
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta1
kind: OpenStackMachineTemplate
metadata:
  name: k0smotron-openstack-worker
spec:
  template:
    spec:
      flavor: m1.medium
      # Any image with cloud-init and systemd; k0s is downloaded.
      image:
        filter:
          name: ubuntu-24.04
---
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: K0sWorkerConfigTemplate
metadata:
  name: k0smotron-openstack-worker
spec:
  template:
    spec: {}
---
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
  topology:
    classRef:
      name: k0smotron-openstack
    version: v1.36.3+k0s
    controlPlane:
      replicas: 3
    workers:
      machineDeployments:
      - class: worker
        name: workers
        replicas: 2
