apiVersion: cluster.x-k8s.io/v1beta2
kind: MachinePool
metadata:
  name: "${CLUSTER_NAME}-pool"
spec:
  clusterName: "${CLUSTER_NAME}"
  replicas: ${WORKER_MACHINE_COUNT}
  template:
    spec:
      clusterName: "${CLUSTER_NAME}"
      version: "${KUBERNETES_VERSION}+k0s"
      bootstrap:
        configRef: {apiGroup: bootstrap.cluster.x-k8s.io, kind: K0sWorkerConfig, name: "${CLUSTER_NAME}-pool"}
      infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: DevMachinePool, name: "${CLUSTER_NAME}-pool"}
---
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: K0sWorkerConfig
metadata:
  name: "${CLUSTER_NAME}-pool"
spec:
  preInstalledK0s: true
  args: ${K0S_WORKER_ARGS}
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: DevMachinePool
metadata:
  name: "${CLUSTER_NAME}-pool"
spec:
  backend:
    docker: {customImage: "${NODE_IMAGE}"}
