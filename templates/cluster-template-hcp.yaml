# A cluster whose control plane runs in pods of the management cluster, with one worker on a host that is
# reached over SSH.
#
#   clusterctl generate cluster my-cluster --flavor hcp --infrastructure k0smotron --kubernetes-version v1.36.3
#
# Variables without a default:
#   SSH_PRIVATE_KEY         private key for the host in PEM or OpenSSH format, base64 encoded
#   REMOTE_MACHINE_ADDRESS  DNS name or IP address of the host
# Variables with a default:
#   CONTROL_PLANE_MACHINE_COUNT  1; number of control plane pods
#   CONTROL_PLANE_SERVICE_TYPE   NodePort; or ClusterIP or LoadBalancer. The host must be able to reach it
#   POD_CIDR                     ["10.244.0.0/16"]
#   SERVICE_CIDR                 ["10.96.0.0/12"]; neither range may overlap the network of the hosts
#   REMOTE_MACHINE_PORT          22
#   REMOTE_MACHINE_USER          root; other users need sudo without a password, and REMOTE_MACHINE_SUDO=true
#   REMOTE_MACHINE_SUDO          false
#   CONTROL_PLANE_EXTERNAL_ADDRESS  none; a stable DNS name or IP address that leads to the Service. Without it, workers
#                                   must rejoin when the management node with their node port is replaced
# Requests, by default those of a small cluster in docs/hosted/sizing.md:
#   CONTROL_PLANE_CPU_REQUEST     100m
#   CONTROL_PLANE_MEMORY_REQUEST  1Gi
#   ETCD_CPU_REQUEST              50m
#   ETCD_MEMORY_REQUEST           128Mi
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata:
  name: "${CLUSTER_NAME}"
  namespace: "${NAMESPACE}"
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
    kind: RemoteCluster
    name: "${CLUSTER_NAME}"
---
apiVersion: controlplane.cluster.x-k8s.io/v1beta2
kind: K0smotronControlPlane
metadata:
  name: "${CLUSTER_NAME}"
  namespace: "${NAMESPACE}"
spec:
  replicas: ${CONTROL_PLANE_MACHINE_COUNT:=1}
  # +k0s means build 0 of k0s. Write +k0s.1 for the next build.
  version: "${KUBERNETES_VERSION}+k0s"
  service:
    type: ${CONTROL_PLANE_SERVICE_TYPE:=NodePort}
  resources:
    requests:
      cpu: "${CONTROL_PLANE_CPU_REQUEST:=100m}"
      memory: "${CONTROL_PLANE_MEMORY_REQUEST:=1Gi}"
  storage:
    type: etcd
    etcd:
      resources:
        requests:
          cpu: "${ETCD_CPU_REQUEST:=50m}"
          memory: "${ETCD_MEMORY_REQUEST:=128Mi}"
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: RemoteCluster
metadata:
  name: "${CLUSTER_NAME}"
  namespace: "${NAMESPACE}"
spec: {}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Machine
metadata:
  name: "${CLUSTER_NAME}-worker-0"
  namespace: "${NAMESPACE}"
spec:
  clusterName: "${CLUSTER_NAME}"
  version: "${KUBERNETES_VERSION}+k0s"
  bootstrap:
    configRef:
      apiGroup: bootstrap.cluster.x-k8s.io
      kind: K0sWorkerConfig
      name: "${CLUSTER_NAME}-worker-0"
  infrastructureRef:
    apiGroup: infrastructure.cluster.x-k8s.io
    kind: RemoteMachine
    name: "${CLUSTER_NAME}-worker-0"
---
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: K0sWorkerConfig
metadata:
  name: "${CLUSTER_NAME}-worker-0"
  namespace: "${NAMESPACE}"
# The worker gets the version of its Machine.
spec: {}
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: RemoteMachine
metadata:
  name: "${CLUSTER_NAME}-worker-0"
  namespace: "${NAMESPACE}"
spec:
  address: "${REMOTE_MACHINE_ADDRESS}"
  port: ${REMOTE_MACHINE_PORT:=22}
  user: "${REMOTE_MACHINE_USER:=root}"
  useSudo: ${REMOTE_MACHINE_SUDO:=false}
  sshKeyRef:
    name: "${CLUSTER_NAME}-ssh-key"
---
apiVersion: v1
kind: Secret
metadata:
  name: "${CLUSTER_NAME}-ssh-key"
  namespace: "${NAMESPACE}"
  labels:
    # With this label `clusterctl move` also moves the key.
    clusterctl.cluster.x-k8s.io/move: ""
type: Opaque
data:
  value: "${SSH_PRIVATE_KEY}"
