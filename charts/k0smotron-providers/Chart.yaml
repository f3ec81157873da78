apiVersion: v2
name: k0smotron-providers
# hack/release replaces the version.
version: 0.0.0-dev
description: The three providers of k0smotron for the Cluster API operator. It also serves as a ProviderTemplate of k0rdent.
# "-0" admits versions with a suffix, such as those of EKS and GKE.
kubeVersion: ">=1.30.0-0"
# k0rdent admits a ClusterTemplate only if a provider chart names its providers and their contracts.
annotations:
  cluster.x-k8s.io/provider: bootstrap-k0sproject-k0smotron, control-plane-k0sproject-k0smotron, infrastructure-k0sproject-k0smotron
  cluster.x-k8s.io/v1beta1: v1beta1
  cluster.x-k8s.io/v1beta2: v1beta2
