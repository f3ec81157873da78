apiVersion: v2
name: k0smotron
# hack/release replaces the version.
version: 0.0.0-dev
description: k0s control planes in pods, and the k0s providers of Cluster API. Install the chart k0smotron-crds first.
# "-0" admits versions with a suffix, such as those of EKS and GKE.
kubeVersion: ">=1.30.0-0"
dependencies:
- {name: definitions, version: 0.0.0}
