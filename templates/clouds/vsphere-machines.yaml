# A cluster on vSphere whose controllers are spread over the zones of vsphere-zones.yaml, which you apply first. They share
# a virtual address, so their network must span the zones and pass VRRP multicast. docs/providers/vsphere.md is the guide.
#
#   clusterctl generate cluster my-cluster --from vsphere-machines.yaml \
#     --kubernetes-version v1.36.3 --control-plane-machine-count 3 --worker-machine-count 3
#
# Variables without a default:
#   KUBERNETES_VERSION           one that k0s has released
#   VSPHERE_SERVER               DNS name or IP address of the vCenter
#   VSPHERE_TLS_THUMBPRINT       SHA-1 of its certificate, with colons
#   VSPHERE_USERNAME             the account that clones and deletes the virtual machines
#   VSPHERE_PASSWORD             its password
#   VSPHERE_DATACENTER           name or inventory path, like the next five
#   VSPHERE_DATASTORE            for the disks of workers
#   VSPHERE_RESOURCE_POOL        for workers
#   VSPHERE_FOLDER               for all virtual machines
#   VSPHERE_NETWORK              with DHCP
#   VSPHERE_TEMPLATE             with systemd, VMware Tools and cloud-init's VMware data source
#   CONTROL_PLANE_ENDPOINT_HOST  an unused IPv4 address in that network, outside the range of DHCP
#   VRRP_PASSWORD                up to 8 letters and digits; it tells clusters apart, and is sent in the clear
# Variables with a default:
#   CONTROL_PLANE_MACHINE_COUNT       3, but `generate cluster` passes 1 unless you set it
#   WORKER_MACHINE_COUNT              3, but `generate cluster` passes 0 unless you set it
#   VRRP_ROUTER_ID                    51; from 1 to 255, and different for each cluster and router in the network
#   VSPHERE_CONTROL_PLANE_CPUS        2
#   VSPHERE_CONTROL_PLANE_MEMORY_MIB  4096
#   VSPHERE_WORKER_CPUS               2
#   VSPHERE_WORKER_MEMORY_MIB         8192
#   VSPHERE_DISK_GIB                  40; at least the size of the template's disk
#   LOST_NODE_TIMEOUT_SECONDS         600; a controller that is dead for this long is replaced
#   UNHEALTHY_NODE_TIMEOUT_SECONDS    300; a worker that is not Ready for this long is replaced
#   MAX_UNHEALTHY_WORKERS             2, or a share such as 40%; while more are unhealthy, none is replaced
#   K0S_DOWNLOAD_URL                  none; a mirror, with {version} and {arch} in its address
#   K0S_INSTALL_DIR                   /usr/local/bin
#   ENABLE_CLOUD_PROVIDER             false; if true, Nodes stay tainted until a cloud controller manager runs
#   POD_CIDR                          ["10.244.0.0/16"]
#   SERVICE_CIDR                      ["10.96.0.0/12"]; neither range may overlap the network of the hosts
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
    kind: VSphereCluster
    name: "${CLUSTER_NAME}"
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: VSphereCluster
metadata:
  name: "${CLUSTER_NAME}"
  namespace: "${NAMESPACE}"
spec:
  server: "${VSPHERE_SERVER}"
  thumbprint: "${VSPHERE_TLS_THUMBPRINT}"
  identityRef:
    kind: Secret
    name: "${CLUSTER_NAME}-vcenter"
  # The provider's feature gate NodeAntiAffinity assumes a KubeadmControlPlane.
  disableClusterModule: true
  controlPlaneEndpoint:
    host: "${CONTROL_PLANE_ENDPOINT_HOST}"
    port: 6443
  # All zones of this server. Without a selector, the provider publishes none.
  failureDomainSelector: {}
---
# The provider deletes it with the cluster.
apiVersion: v1
kind: Secret
metadata:
  name: "${CLUSTER_NAME}-vcenter"
  namespace: "${NAMESPACE}"
  labels:
    # The Cluster's label does not cover a provider's credentials.
    k0smotron.io/deletion-protection: "true"
type: Opaque
# In a block with a stated indentation, quotes, backslashes and leading spaces stay text.
stringData:
  username: |2-
    ${VSPHERE_USERNAME}
  password: |2-
    ${VSPHERE_PASSWORD}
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
    # k0s balances only the API port, so konnectivity agents would reach just one controller. As nodes, the controllers
    # reach kubelets and pods directly.
    - --disable-components=konnectivity-server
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
              - virtualIPs: ["${CONTROL_PLANE_ENDPOINT_HOST}/32"]
                virtualRouterID: ${VRRP_ROUTER_ID:=51}
                authPass: |2-
                  ${VRRP_PASSWORD}
  remediation:
    lostNodeTimeoutSeconds: ${LOST_NODE_TIMEOUT_SECONDS:=600}
  machineTemplate:
    spec:
      deletion:
        nodeVolumeDetachTimeoutSeconds: 300
      infrastructureRef:
        apiGroup: infrastructure.cluster.x-k8s.io
        kind: VSphereMachineTemplate
        name: "${CLUSTER_NAME}-controllers"
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: VSphereMachineTemplate
metadata:
  name: "${CLUSTER_NAME}-controllers"
  namespace: "${NAMESPACE}"
spec:
  template:
    spec:
      server: "${VSPHERE_SERVER}"
      thumbprint: "${VSPHERE_TLS_THUMBPRINT}"
      datacenter: "${VSPHERE_DATACENTER}"
      # A controller's zone overrides these two.
      datastore: "${VSPHERE_DATASTORE}"
      resourcePool: "${VSPHERE_RESOURCE_POOL}"
      folder: "${VSPHERE_FOLDER}"
      template: "${VSPHERE_TEMPLATE}"
      # A linked clone would keep the disk size of its template.
      cloneMode: fullClone
      diskGiB: ${VSPHERE_DISK_GIB:=40}
      numCPUs: ${VSPHERE_CONTROL_PLANE_CPUS:=2}
      memoryMiB: ${VSPHERE_CONTROL_PLANE_MEMORY_MIB:=4096}
      network:
        devices:
        - networkName: "${VSPHERE_NETWORK}"
          dhcp4: true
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
        kind: VSphereMachineTemplate
        name: "${CLUSTER_NAME}-workers"
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: VSphereMachineTemplate
metadata:
  name: "${CLUSTER_NAME}-workers"
  namespace: "${NAMESPACE}"
spec:
  template:
    spec:
      server: "${VSPHERE_SERVER}"
      thumbprint: "${VSPHERE_TLS_THUMBPRINT}"
      datacenter: "${VSPHERE_DATACENTER}"
      datastore: "${VSPHERE_DATASTORE}"
      resourcePool: "${VSPHERE_RESOURCE_POOL}"
      folder: "${VSPHERE_FOLDER}"
      template: "${VSPHERE_TEMPLATE}"
      # A linked clone would keep the disk size of its template.
      cloneMode: fullClone
      diskGiB: ${VSPHERE_DISK_GIB:=40}
      numCPUs: ${VSPHERE_WORKER_CPUS:=2}
      memoryMiB: ${VSPHERE_WORKER_MEMORY_MIB:=8192}
      network:
        devices:
        - networkName: "${VSPHERE_NETWORK}"
          dhcp4: true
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
