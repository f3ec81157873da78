apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata:
  name: "${CLUSTER_NAME}"
spec:
  clusterNetwork:
    pods: {cidrBlocks: [192.168.0.0/16]}
    services: {cidrBlocks: [10.128.0.0/12]}
  topology:
    classRef: {name: k0smotron-docker}
    version: "${KUBERNETES_VERSION}+k0s"
    controlPlane:
      replicas: ${CONTROL_PLANE_MACHINE_COUNT}
    workers:
      machineDeployments:
      - class: worker
        name: workers
        replicas: ${WORKER_MACHINE_COUNT}
    variables:
    - name: nodeImage
      value: "${NODE_IMAGE}"
    - name: k0s
      value: {preInstalled: true}
    - name: k0sConfig
      value: ${K0S_CONFIG}
    - name: controllerArgs
      value: ${K0S_CONTROLLER_ARGS}
    - name: workerArgs
      value: ${K0S_WORKER_ARGS}
---
# No Machine is made from this; see placeholder_test.go.
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: DevMachineTemplate
metadata:
  name: placeholder
spec:
  template:
    spec:
      backend:
        docker: {}
