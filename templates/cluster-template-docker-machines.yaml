# A cluster whose controllers and workers run in containers of the Docker provider.
#
#   clusterctl generate cluster my-cluster --flavor docker-machines --infrastructure k0smotron \
#     --kubernetes-version v1.36.3 --control-plane-machine-count 3 --worker-machine-count 1
#
# Variables with a default:
#   CONTROL_PLANE_ENDPOINT_PORT  6443
#   CONTROL_PLANE_MACHINE_COUNT  1; three controllers survive the loss of one
#   WORKER_MACHINE_COUNT         0; pods also run on the controllers
#   POD_CIDR                     ["10.244.0.0/16"]
#   SERVICE_CIDR                 ["10.96.0.0/12"]; neither range may overlap the network of the hosts
#   NODE_IMAGE                   kindest/node:v1.36.4; its version does not matter, because k0s brings its own kubelet
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata:
  name: "${CLUSTER_NAME}"
  namespace: "${NAMESPACE}"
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
    kind: DevCluster
    name: "${CLUSTER_NAME}"
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: DevCluster
metadata:
  name: "${CLUSTER_NAME}"
  namespace: "${NAMESPACE}"
spec:
  controlPlaneEndpoint:
    port: ${CONTROL_PLANE_ENDPOINT_PORT:=6443}
  backend:
    docker:
      loadBalancer:
        customHAProxyConfigTemplateRef:
          name: "${CLUSTER_NAME}-load-balancer"
---
# The provider's own configuration forwards only the API. Logs, exec and webhooks also need konnectivity.
apiVersion: v1
kind: ConfigMap
metadata:
  name: "${CLUSTER_NAME}-load-balancer"
  namespace: "${NAMESPACE}"
  labels:
    clusterctl.cluster.x-k8s.io/move: ""
data:
  value: |
    global
      maxconn 2000
    defaults
      mode tcp
      option redispatch
      timeout connect 3s
      timeout client 1h
      timeout server 1h
    listen api
      bind :{{ .FrontendControlPlanePort }}
      {{- range $name, $server := .BackendServers }}
      server {{ $name }} {{ $server.Address }}:6443 weight {{ $server.Weight }} check
      {{- end }}
    listen konnectivity
      bind :8132
      {{- range $name, $server := .BackendServers }}
      server {{ $name }} {{ $server.Address }}:8132 weight {{ $server.Weight }} check
      {{- end }}
    listen join
      bind :9443
      {{- range $name, $server := .BackendServers }}
      server {{ $name }} {{ $server.Address }}:9443 weight {{ $server.Weight }} check
      {{- end }}
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: DevMachineTemplate
metadata:
  name: "${CLUSTER_NAME}"
  namespace: "${NAMESPACE}"
spec:
  template:
    spec:
      backend:
        docker:
          customImage: "${NODE_IMAGE:=kindest/node:v1.36.4}"
---
apiVersion: controlplane.cluster.x-k8s.io/v1beta2
kind: K0sControlPlane
metadata:
  name: "${CLUSTER_NAME}"
  namespace: "${NAMESPACE}"
spec:
  replicas: ${CONTROL_PLANE_MACHINE_COUNT:=1}
  # +k0s means build 0 of k0s. Write +k0s.1 for the next build.
  version: "${KUBERNETES_VERSION}+k0s"
  k0sConfigSpec:
    args:
    # Cluster API reports a Machine as Ready only if it has a Node.
    - --enable-worker
    # Remove this to keep ordinary pods off the controllers.
    - --no-taints
  remediation:
    # A controller that has been dead for this long is replaced. Allow for the longest reboot of your hosts.
    lostNodeTimeoutSeconds: 600
  machineTemplate:
    metadata:
      labels:
        # Only with the empty value does the provider take a deleted controller out of the load balancer early.
        cluster.x-k8s.io/control-plane: ""
    spec:
      deletion:
        nodeVolumeDetachTimeoutSeconds: 300
      infrastructureRef:
        apiGroup: infrastructure.cluster.x-k8s.io
        kind: DevMachineTemplate
        name: "${CLUSTER_NAME}"
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: DevMachineTemplate
metadata:
  name: "${CLUSTER_NAME}-workers"
  namespace: "${NAMESPACE}"
spec:
  template:
    spec:
      backend:
        docker:
          customImage: "${NODE_IMAGE:=kindest/node:v1.36.4}"
---
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: K0sWorkerConfigTemplate
metadata:
  name: "${CLUSTER_NAME}-workers"
  namespace: "${NAMESPACE}"
spec:
  template:
    # Each worker gets the version of its Machine.
    spec: {}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: MachineDeployment
metadata:
  name: "${CLUSTER_NAME}-workers"
  namespace: "${NAMESPACE}"
spec:
  clusterName: "${CLUSTER_NAME}"
  replicas: ${WORKER_MACHINE_COUNT:=0}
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
      bootstrap:
        configRef:
          apiGroup: bootstrap.cluster.x-k8s.io
          kind: K0sWorkerConfigTemplate
          name: "${CLUSTER_NAME}-workers"
      infrastructureRef:
        apiGroup: infrastructure.cluster.x-k8s.io
        kind: DevMachineTemplate
        name: "${CLUSTER_NAME}-workers"
