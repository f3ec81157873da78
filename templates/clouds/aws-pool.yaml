# An Auto Scaling group of workers in all zones of a cluster from aws-machines.yaml. Give it that cluster's name and
# version. The AWS provider needs EXP_MACHINE_POOL and EXP_MACHINE_POOL_MACHINES. docs/providers/aws.md is the guide.
#
#   clusterctl generate cluster my-cluster --from aws-pool.yaml --kubernetes-version v1.36.3 --worker-machine-count 3
#
# Variables without a default:
#   KUBERNETES_VERSION  one that k0s has released
#   AWS_AMI_ID          an image of the region with systemd and cloud-init
# Variables with a default:
#   WORKER_MACHINE_COUNT   3, but `generate cluster` passes 0 unless you set it
#   AWS_POOL_MAX_SIZE      10
#   AWS_NODE_MACHINE_TYPE  t3.large
#   AWS_ROOT_VOLUME_GIB    40
#   AWS_SSH_KEY_NAME       none
#   K0S_DOWNLOAD_URL       none; a mirror, with {version} and {arch} in its address
#   K0S_INSTALL_DIR        /usr/local/bin
#   ENABLE_CLOUD_PROVIDER  false; if true, Nodes stay tainted until a cloud controller manager runs
apiVersion: cluster.x-k8s.io/v1beta2
kind: MachinePool
metadata:
  name: "${CLUSTER_NAME}-pool"
  namespace: "${NAMESPACE}"
spec:
  clusterName: "${CLUSTER_NAME}"
  replicas: ${WORKER_MACHINE_COUNT:=3}
  template:
    spec:
      clusterName: "${CLUSTER_NAME}"
      # +k0s means build 0 of k0s. Write +k0s.1 for the next build.
      version: "${KUBERNETES_VERSION}+k0s"
      deletion:
        nodeVolumeDetachTimeoutSeconds: 300
      bootstrap:
        configRef:
          apiGroup: bootstrap.cluster.x-k8s.io
          kind: K0sWorkerConfig
          name: "${CLUSTER_NAME}-pool"
      infrastructureRef:
        apiGroup: infrastructure.cluster.x-k8s.io
        kind: AWSMachinePool
        name: "${CLUSTER_NAME}-pool"
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: AWSMachinePool
metadata:
  name: "${CLUSTER_NAME}-pool"
  namespace: "${NAMESPACE}"
spec:
  minSize: 0
  maxSize: ${AWS_POOL_MAX_SIZE:=10}
  # A new instance starts five minutes before an old one ends. AWS does not check that it has joined.
  refreshPreferences:
    minHealthyPercentage: 100
    maxHealthyPercentage: 110
    instanceWarmup: 300
  awsLaunchTemplate:
    instanceType: "${AWS_NODE_MACHINE_TYPE:=t3.large}"
    iamInstanceProfile: nodes.cluster-api-provider-aws.sigs.k8s.io
    sshKeyName: ${AWS_SSH_KEY_NAME:=""}
    ami:
      id: "${AWS_AMI_ID}"
    rootVolume:
      size: ${AWS_ROOT_VOLUME_GIB:=40}
      type: gp3
      encrypted: true
    # Keeps the user data from pods that are not in the host's network.
    instanceMetadataOptions:
      httpTokens: required
      httpPutResponseHopLimit: 1
---
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: K0sWorkerConfig
metadata:
  name: "${CLUSTER_NAME}-pool"
  namespace: "${NAMESPACE}"
# Each worker gets the version of the pool.
spec:
  downloadURL: ${K0S_DOWNLOAD_URL:=""}
  k0sInstallDir: "${K0S_INSTALL_DIR:=/usr/local/bin}"
  args:
  - --enable-cloud-provider=${ENABLE_CLOUD_PROVIDER:=false}
