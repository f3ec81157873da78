# A cluster from the ClusterClass k0smotron-docker: its control plane runs in pods of the management cluster, and its
# workers in containers of the Docker provider. clusterctl adds the class if the namespace does not have it.
#
#   clusterctl generate cluster my-cluster --flavor docker --infrastructure k0smotron \
#     --kubernetes-version v1.36.3 --worker-machine-count 1
#
# Variables with a default:
#   CONTROL_PLANE_MACHINE_COUNT  1; number of control plane pods, at most 10
#   WORKER_MACHINE_COUNT         0
#   CLUSTER_SIZE                 small; or medium or large, for the requests in docs/hosted/sizing.md
#   POD_CIDR                     ["10.244.0.0/16"]
#   SERVICE_CIDR                 ["10.96.0.0/12"]; neither range may overlap the network of the hosts
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata:
  name: "${CLUSTER_NAME}"
  namespace: "${NAMESPACE}"
  annotations:
    # Not a variable, which an older copy of the class would refuse.
    k0smotron.io/size: "${CLUSTER_SIZE:=small}"
spec:
  clusterNetwork:
    pods:
      cidrBlocks: ${POD_CIDR:=["10.244.0.0/16"]}
    services:
      cidrBlocks: ${SERVICE_CIDR:=["10.96.0.0/12"]}
    serviceDomain: cluster.local
  topology:
    classRef:
      name: k0smotron-docker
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
