# A cluster from the ClusterClass k0smotron-docker: its control plane runs in pods of the management cluster, and its
# workers in containers of the Docker provider. clusterctl adds the class if the namespace does not have it.
#
#   clusterctl generate cluster my-cluster --flavor docker --infrastructure k0smotron \
#     --kubernetes-version v1.36.3 --worker-machine-count 1
#
# Variables with a default:
#   CONTROL_PLANE_MACHINE_COUNT  1; number of control plane pods, at most 10
#   WORKER_MACHINE_COUNT         0
#   POD_CIDR                     ["192.168.0.0/16"]
#   SERVICE_CIDR                 ["10.128.0.0/12"]
# Requests, by default those of a small cluster in docs/sizing.md:
#   CONTROL_PLANE_CPU_REQUEST     100m
#   CONTROL_PLANE_MEMORY_REQUEST  1Gi
#   ETCD_CPU_REQUEST              50m
#   ETCD_MEMORY_REQUEST           128Mi
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata:
  name: "${CLUSTER_NAME}"
  namespace: "${NAMESPACE}"
spec:
  clusterNetwork:
    pods:
      cidrBlocks: ${POD_CIDR:=["192.168.0.0/16"]}
    services:
      cidrBlocks: ${SERVICE_CIDR:=["10.128.0.0/12"]}
    serviceDomain: cluster.local
  topology:
    classRef:
      name: k0smotron-docker
    # Cluster API compares this text with the version of the kubelets, which ends in +k0s without a build number.
    # k0smotron then uses build 0.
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
    - name: resources
      value:
        requests:
          cpu: "${CONTROL_PLANE_CPU_REQUEST:=100m}"
          memory: "${CONTROL_PLANE_MEMORY_REQUEST:=1Gi}"
    - name: storage
      value:
        type: etcd
        etcd:
          resources:
            requests:
              cpu: "${ETCD_CPU_REQUEST:=50m}"
              memory: "${ETCD_MEMORY_REQUEST:=128Mi}"
