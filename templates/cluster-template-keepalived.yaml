# Like the default template, but without a load balancer: the controllers share a virtual address, through the keepalived
# of k0s. Their hosts must be in one network that passes VRRP multicast, which most clouds do not. It needs k0s v1.32.
#
#   clusterctl generate cluster my-cluster --flavor keepalived --infrastructure k0smotron \
#     --kubernetes-version v1.36.3 --control-plane-machine-count 3
#
# Each Machine needs a host. The PooledRemoteMachine at the end is the first one; add one like it for each other host.
#
# To upgrade, raise `version` in the K0sControlPlane, and then in the MachineDeployment.
#
# Variables without a default:
#   SSH_PRIVATE_KEY                private key for the hosts in PEM or OpenSSH format, base64 encoded
#   POOLED_REMOTE_MACHINE_ADDRESS  DNS name or IP address of the first host
#   CONTROL_PLANE_ENDPOINT_HOST    an unused IPv4 address in the network of the hosts
#   VRRP_PASSWORD                  up to 8 letters and digits; it tells clusters apart, and is sent in the clear
# Variables with a default:
#   VRRP_ROUTER_ID               51; from 1 to 255, and different for each cluster and router in the network
#   CONTROL_PLANE_MACHINE_COUNT  1; three controllers survive the loss of one
#   WORKER_MACHINE_COUNT         0; pods also run on the controllers
#   POD_CIDR                     ["10.244.0.0/16"]
#   SERVICE_CIDR                 ["10.96.0.0/12"]; neither range may overlap the network of the hosts
#   POOL_NAME                    default
#   POOLED_REMOTE_MACHINE_PORT   22
#   POOLED_REMOTE_MACHINE_USER   root; other users need sudo without a password, and POOLED_REMOTE_MACHINE_SUDO=true
#   POOLED_REMOTE_MACHINE_SUDO   false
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
  # Cluster API copies the endpoint of the RemoteCluster only once. This one also moves a running cluster.
  controlPlaneEndpoint:
    host: "${CONTROL_PLANE_ENDPOINT_HOST}"
    port: 6443
  controlPlaneRef:
    apiGroup: controlplane.cluster.x-k8s.io
    kind: K0sControlPlane
    name: "${CLUSTER_NAME}"
  infrastructureRef:
    apiGroup: infrastructure.cluster.x-k8s.io
    kind: RemoteCluster
    name: "${CLUSTER_NAME}"
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: RemoteCluster
metadata:
  name: "${CLUSTER_NAME}"
  namespace: "${NAMESPACE}"
spec:
  controlPlaneEndpoint:
    host: "${CONTROL_PLANE_ENDPOINT_HOST}"
    port: 6443
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: RemoteMachineTemplate
metadata:
  name: "${CLUSTER_NAME}"
  namespace: "${NAMESPACE}"
spec:
  template:
    spec:
      pool: "${POOL_NAME:=default}"
      # The Machine of a lost host goes, so that it holds up no rollout. When the host comes back, the manager
      # wipes it and returns it to the pool. To rescue its data first, see "Cleanup" in docs/machines/ssh-hosts.md.
      cleanUpPolicy: BestEffort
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
              # The address goes to the interface with the default route, unless you set `interface`.
              - virtualIPs: ["${CONTROL_PLANE_ENDPOINT_HOST}/32"]
                virtualRouterID: ${VRRP_ROUTER_ID:=51}
                authPass: "${VRRP_PASSWORD}"
  remediation:
    # A controller that has been dead for this long is replaced. Allow for the longest reboot of your hosts.
    lostNodeTimeoutSeconds: 600
  machineTemplate:
    spec:
      deletion:
        nodeVolumeDetachTimeoutSeconds: 300
      infrastructureRef:
        apiGroup: infrastructure.cluster.x-k8s.io
        kind: RemoteMachineTemplate
        name: "${CLUSTER_NAME}"
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: RemoteMachineTemplate
metadata:
  name: "${CLUSTER_NAME}-workers"
  namespace: "${NAMESPACE}"
spec:
  template:
    spec:
      pool: "${POOL_NAME:=default}"
      cleanUpPolicy: BestEffort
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
  # A Machine is deleted before its replacement is created, so that a rollout needs no free host.
  rollout:
    strategy:
      type: RollingUpdate
      rollingUpdate:
        maxSurge: 0
        maxUnavailable: 1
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
        kind: RemoteMachineTemplate
        name: "${CLUSTER_NAME}-workers"
---
# It marks a dead worker, so that a rollout takes that one first instead of stopping another.
apiVersion: cluster.x-k8s.io/v1beta2
kind: MachineHealthCheck
metadata:
  name: "${CLUSTER_NAME}-workers"
  namespace: "${NAMESPACE}"
spec:
  clusterName: "${CLUSTER_NAME}"
  selector:
    matchLabels:
      cluster.x-k8s.io/deployment-name: "${CLUSTER_NAME}-workers"
  checks:
    # A Machine may wait for a free host for any time.
    nodeStartupTimeoutSeconds: 0
    unhealthyNodeConditions:
    - {type: Ready, status: Unknown, timeoutSeconds: 10}
  remediation:
    triggerIf:
      # It replaces none, because after an outage that would wipe the hosts that come back last.
      unhealthyLessThanOrEqualTo: 0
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
