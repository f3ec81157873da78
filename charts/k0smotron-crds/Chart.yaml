apiVersion: v2
name: k0smotron-crds
# hack/release replaces the version.
version: 0.0.0-dev
description: The CustomResourceDefinitions of k0smotron. They stay when this chart is uninstalled.
# "-0" admits versions with a suffix, such as those of EKS and GKE.
kubeVersion: ">=1.30.0-0"
dependencies:
- {name: definitions, version: 0.0.0}
