# A cluster from the ClusterClass k0smotron-remote-2: its control plane runs in pods of the management cluster, and its
# workers on hosts of a pool, which are reached over SSH. clusterctl adds the class if the namespace does not have it.
#
#   clusterctl generate cluster my-cluster --flavor hcp-topology --infrastructure k0smotron \
#     --kubernetes-version v1.36.3 --worker-machine-count 1
#
# Each Machine needs a host. The PooledRemoteMachine at the end is the first one; add one like it for each other host.
#
# Variables without a default:
#   SSH_PRIVATE_KEY                private key for the hosts in PEM or OpenSSH format, base64 encoded
#   POOLED_REMOTE_MACHINE_ADDRESS  DNS name or IP address of the first host
# Variables with a default:
#   CONTROL_PLANE_MACHINE_COUNT  1; number of control plane pods, at most 10
#   WORKER_MACHINE_COUNT         0
#   CLUSTER_SIZE                 small; or medium or large, for the requests in docs/hosted/sizing.md
#   POD_CIDR                     ["10.244.0.0/16"]
#   SERVICE_CIDR                 ["10.96.0.0/12"]; neither range may overlap the network of the hosts
#   POOL_NAME                    default
#   POOLED_REMOTE_MACHINE_PORT   22
#   POOLED_REMOTE_MACHINE_USER   root; other users need sudo without a password, and POOLED_REMOTE_MACHINE_SUDO=true
#   POOLED_REMOTE_MACHINE_SUDO   false
#   CONTROL_PLANE_EXTERNAL_ADDRESS  none; a stable DNS name or IP address that leads to the Service. Without it, workers
#                                   must rejoin when the management node with their node port is replaced
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata:
  name: "${CLUSTER_NAME}"
  namespace: "${NAMESPACE}"
  annotations:
    # Not a variable, which an older copy of the class would refuse.
    k0smotron.io/size: "${CLUSTER_SIZE:=small}"
    k0smotron.io/external-address: ${CONTROL_PLANE_EXTERNAL_ADDRESS:=""}
spec:
  clusterNetwork:
    pods:
      cidrBlocks: ${POD_CIDR:=["10.244.0.0/16"]}
    services:
      cidrBlocks: ${SERVICE_CIDR:=["10.96.0.0/12"]}
    serviceDomain: cluster.local
  topology:
    classRef:
      name: k0smotron-remote-2
    # +k0s means build 0 of k0s. Write +k0s.1 for the next build.
    version: "${KUBERNETES_VERSION}+k0s"
    controlPlane:
      # A count of 1 becomes an empty value. Then `kubectl scale` or an autoscaler decides, and not the topology.
      replicas: ${CONTROL_PLANE_MACHINE_COUNT%1}
      # Cluster API refuses an empty controlPlane.
      metadata:
        labels:
          cluster.x-k8s.io/cluster-name: "${CLUSTER_NAME}"
    workers:
      machineDeployments:
      - class: worker
        name: workers
        replicas: ${WORKER_MACHINE_COUNT:=0}
    variables:
    - name: pool
      value: "${POOL_NAME:=default}"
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
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: PooledRemoteMachine
metadata:
  name: "${CLUSTER_NAME}-host-0"
  namespace: "${NAMESPACE}"
spec:
  pool: "${POOL_NAME:=default}"
  machine:
    address: "${POOLED_REMOTE_MACHINE_ADDRESS}"
    port: ${POOLED_REMOTE_MACHINE_PORT:=22}
    user: "${POOLED_REMOTE_MACHINE_USER:=root}"
    useSudo: ${POOLED_REMOTE_MACHINE_SUDO:=false}
    sshKeyRef:
      name: "${CLUSTER_NAME}-ssh-key"
