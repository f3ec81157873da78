# hack/release adds the version and the CRDs.
apiVersion: v2
name: k0smotron-crds
description: The CustomResourceDefinitions of k0smotron. They stay when this chart is uninstalled.
# "-0" admits versions with a suffix, such as those of EKS and GKE.
kubeVersion: ">=1.30.0-0"
