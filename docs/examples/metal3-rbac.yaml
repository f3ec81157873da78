# Lets the Metal3 provider read K0sControlPlanes. It finds the Metal3MachineTemplate of a controller through its control
# plane, and ignores `nodeReuse` if it cannot.
#
# Checked against the ServiceAccount of the Metal3 provider 1.13.2; not run in a cloud or on bare metal.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: capm3-k0scontrolplane-reader
rules:
- apiGroups: [controlplane.cluster.x-k8s.io]
  resources: [k0scontrolplanes]
  verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: capm3-k0scontrolplane-reader
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: capm3-k0scontrolplane-reader
subjects:
- kind: ServiceAccount
  name: capm3-manager
  namespace: capm3-system
