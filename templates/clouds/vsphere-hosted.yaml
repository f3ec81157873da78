# A cluster whose control plane runs in pods of the management cluster, behind a Service of type LoadBalancer, with
# workers on vSphere. docs/providers/vsphere.md is the guide.
#
#   clusterctl generate cluster my-cluster --from vsphere-hosted.yaml \
#     --kubernetes-version v1.36.3 --control-plane-machine-count 3 --worker-machine-count 3
#
# Variables without a default:
#   KUBERNETES_VERSION      one that k0s has released
#   VSPHERE_SERVER          DNS name or IP address of the vCenter
#   VSPHERE_TLS_THUMBPRINT  SHA-1 of its certificate, with colons
#   VSPHERE_USERNAME        the account that clones and deletes the virtual machines
#   VSPHERE_PASSWORD        its password
#   VSPHERE_DATACENTER      name or inventory path, like the next five
#   VSPHERE_DATASTORE       for the disks of workers
#   VSPHERE_RESOURCE_POOL   for workers
#   VSPHERE_FOLDER          for all virtual machines
#   VSPHERE_NETWORK         with DHCP
#   VSPHERE_TEMPLATE        with systemd, VMware Tools and cloud-init's VMware data source
# Variables with a default:
#   CONTROL_PLANE_MACHINE_COUNT     3, but `generate cluster` passes 1 unless you set it
#   WORKER_MACHINE_COUNT            3, but `generate cluster` passes 0 unless you set it
#   VSPHERE_WORKER_CPUS             2
#   VSPHERE_WORKER_MEMORY_MIB       8192
#   VSPHERE_DISK_GIB                40; at least the size of the template's disk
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
  controlPlaneRef:
    apiGroup: controlplane.cluster.x-k8s.io
    kind: K0smotronControlPlane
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
kind: K0smotronControlPlane
metadata:
  name: "${CLUSTER_NAME}"
  namespace: "${NAMESPACE}"
spec:
  replicas: ${CONTROL_PLANE_MACHINE_COUNT:=3}
  # +k0s means build 0 of k0s. Write +k0s.1 for the next build.
  version: "${KUBERNETES_VERSION}+k0s"
  service:
    type: LoadBalancer
    apiPort: 6443
    konnectivityPort: 8132
  resources:
    requests:
      cpu: "${CONTROL_PLANE_CPU_REQUEST:=100m}"
      memory: "${CONTROL_PLANE_MEMORY_REQUEST:=1Gi}"
  storage:
    type: etcd
    etcd:
      persistence:
        size: "${ETCD_VOLUME_SIZE:=4Gi}"
        maxSize: "${ETCD_VOLUME_MAX_SIZE:=7Gi}"
      resources:
        requests:
          cpu: "${ETCD_CPU_REQUEST:=50m}"
          memory: "${ETCD_MEMORY_REQUEST:=128Mi}"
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
