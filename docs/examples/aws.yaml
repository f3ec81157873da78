# A class and a cluster with a hosted control plane and workers on AWS. The management cluster needs the AWS provider,
# and Services of type LoadBalancer that the workers can reach. Set the region and the image.
#
# Checked against the CRDs of the AWS provider 2.13.0; not run in a cloud.
apiVersion: cluster.x-k8s.io/v1beta2
kind: ClusterClass
metadata:
  name: k0smotron-aws
spec:
  infrastructure:
    templateRef:
      apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
      kind: AWSClusterTemplate
      name: k0smotron-aws
  controlPlane:
    templateRef:
      apiVersion: controlplane.cluster.x-k8s.io/v1beta2
      kind: K0smotronControlPlaneTemplate
      name: k0smotron-aws
  workers:
    machineDeployments:
    - class: worker
      bootstrap:
        templateRef:
          apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
          kind: K0sWorkerConfigTemplate
          name: k0smotron-aws-worker
      infrastructure:
        templateRef:
          apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
          kind: AWSMachineTemplate
          name: k0smotron-aws-worker
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: AWSClusterTemplate
metadata:
  name: k0smotron-aws
spec:
  template:
    spec:
      region: eu-central-1
      sshKeyName: ""
      # The control plane has its own endpoint, which k0smotron writes to the AWSCluster. The annotation managed-by
      # would also keep the provider from creating the network; aws-existing-vpc.yaml uses it.
      controlPlaneLoadBalancer:
        loadBalancerType: disabled
      network:
        cni:
          cniIngressRules:
          - description: VXLAN
            protocol: udp
            fromPort: 4789
            toPort: 4789
---
apiVersion: controlplane.cluster.x-k8s.io/v1beta2
kind: K0smotronControlPlaneTemplate
metadata:
  name: k0smotron-aws
spec:
  template:
    spec:
      service:
        type: LoadBalancer
        apiPort: 6443
        konnectivityPort: 8132
      k0sConfig:
        apiVersion: k0s.k0sproject.io/v1beta1
        kind: ClusterConfig
        spec:
          network:
            # The network of the cloud drops packets from addresses of pods, so they are sent through VXLAN.
            provider: calico
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: AWSMachineTemplate
metadata:
  name: k0smotron-aws-worker
spec:
  template:
    spec:
      instanceType: t3.large
      iamInstanceProfile: nodes.cluster-api-provider-aws.sigs.k8s.io
      # Any image with cloud-init and systemd; k0s is downloaded.
      ami:
        id: ami-0123456789abcdef0
      # Ordinary images cannot fetch their user data from Secrets Manager. It contains only a short-lived join token.
      cloudInit:
        insecureSkipSecretsManager: true
      rootVolume:
        size: 30
---
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: K0sWorkerConfigTemplate
metadata:
  name: k0smotron-aws-worker
spec:
  template:
    spec: {}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata:
  name: my-cluster
spec:
  clusterNetwork:
    pods:
      cidrBlocks: [192.168.0.0/16]
    services:
      cidrBlocks: [10.128.0.0/12]
  topology:
    classRef:
      name: k0smotron-aws
    version: v1.36.3+k0s
    workers:
      machineDeployments:
      - class: worker
        name: workers
        replicas: 2
