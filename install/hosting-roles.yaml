# The rights that k0smotron needs in a cluster that hosts control planes for it (spec.remoteHostCluster).
# Bind this one in each namespace with control planes, or in all namespaces.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: k0smotron-hosting
rules:
  - {apiGroups: [""], resources: [secrets, configmaps, services], verbs: [get, list, watch, create, patch, delete]}
  # Only a restore creates PVCs.
  - {apiGroups: [""], resources: [persistentvolumeclaims], verbs: [list, watch, create, patch, delete]}
  - {apiGroups: [""], resources: [pods], verbs: [list, watch, create, delete]}
  - {apiGroups: [""], resources: [pods/portforward], verbs: [get, create]}
  - {apiGroups: [""], resources: [pods/log], verbs: [get]}
  - {apiGroups: [apps], resources: [statefulsets], verbs: [get, list, watch, create, patch, delete]}
  - {apiGroups: [batch], resources: [cronjobs], verbs: [get, delete]}
  # For spec.podSecurity: the IDs that OpenShift assigns. A RoleBinding allows this for its own namespace.
  - {apiGroups: [""], resources: [namespaces], verbs: [get]}
  # For backups and restores.
  - {apiGroups: [batch], resources: [jobs], verbs: [get, list, watch, create, delete]}
  - {apiGroups: [policy], resources: [poddisruptionbudgets], verbs: [list, watch, create, patch, delete]}
  - {apiGroups: [networking.k8s.io], resources: [ingresses, networkpolicies], verbs: [get, list, watch, create, patch, delete]}
  - {apiGroups: [gateway.networking.k8s.io], resources: [tlsroutes], verbs: [get, list, watch, create, patch, delete]}
---
# This one needs a ClusterRoleBinding. Control planes run without it, but nothing then protects data on node-local volumes
# from a drain.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: k0smotron-hosting-cluster-wide
rules:
  # For a namespace that does not exist yet.
  - {apiGroups: [""], resources: [namespaces], verbs: [get, create]}
  # For dead and drained nodes, and for a Service of type NodePort without externalAddress.
  - {apiGroups: [""], resources: [nodes], verbs: [list, watch]}
  # Whether a volume is tied to its node, and whether it honours fsGroup.
  - {apiGroups: [""], resources: [persistentvolumes], verbs: [get]}
  - {apiGroups: [storage.k8s.io], resources: [csidrivers], verbs: [get]}
  # A new cluster gets larger volumes if they could never grow.
  - {apiGroups: [storage.k8s.io], resources: [storageclasses], verbs: [list]}
  # For ingress and gateway: which version of TLSRoute is served.
  - {apiGroups: [apiextensions.k8s.io], resources: [customresourcedefinitions], verbs: [list, watch]}
