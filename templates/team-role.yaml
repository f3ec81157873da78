# What a team needs to run clusters from a ClusterClass, and for `kubectl k0smotron`; see docs/start/teams.md.
#
# Bind it with a RoleBinding in the team's namespace, and never in that of the platform: it reads Secrets. It changes
# no pool, grant or class. The namespace needs install/tenant-policy.yaml, or the team can read the Secrets of all others.
# The commands `persist`, `load` and `up --workers` need more rights on pods.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: k0smotron-team
rules:
- apiGroups: [cluster.x-k8s.io]
  resources: [clusters]
  verbs: [get, list, watch, create, update, patch, delete]
- apiGroups: [k0smotron.io]
  resources: [clusters, snapshots, jointokenrequests]
  verbs: [get, list, watch, create, update, patch, delete]
- apiGroups: [addons.cluster.x-k8s.io]
  resources: [clusterresourcesets]
  verbs: [get, list, watch, create, update, patch, delete]
# Kubeconfigs, and what `manifests` and `mounts` name.
- apiGroups: [""]
  resources: [secrets, configmaps]
  verbs: [get, list, watch, create, update, patch, delete]
# For `sleep` and `wake` on a schedule.
- apiGroups: [batch]
  resources: [cronjobs, jobs]
  verbs: [get, list, watch, create, update, patch, delete]
# A restore is confirmed, and a Snapshot skipped, with an annotation of the control plane.
- apiGroups: [controlplane.cluster.x-k8s.io]
  resources: [k0smotroncontrolplanes, k0scontrolplanes]
  verbs: [get, list, watch, patch]
# To replace a worker, or to choose the one that goes first.
- apiGroups: [cluster.x-k8s.io]
  resources: [machines]
  verbs: [get, list, watch, patch, delete]
# For `down --purge` and `restore --discard-unsaved`.
- apiGroups: [""]
  resources: [persistentvolumeclaims]
  verbs: [get, list, watch, patch, delete]
- apiGroups: [""]
  resources: [pods]
  verbs: [get, list, watch, delete]
# For `connect`, if the API does not answer from the user's computer.
- apiGroups: [""]
  resources: [pods/portforward]
  verbs: [get, create]
# For `list`, `describe` and `support-bundle`.
- apiGroups: [cluster.x-k8s.io]
  resources: [machinedeployments, machinehealthchecks, machinepools, machinesets]
  verbs: [get, list, watch]
- apiGroups: [addons.cluster.x-k8s.io]
  resources: [clusterresourcesetbindings]
  verbs: [get, list, watch]
- apiGroups: [controlplane.cluster.x-k8s.io]
  resources: [k0smotroncontrolplanetemplates, k0scontrolplanetemplates]
  verbs: [get, list, watch]
- apiGroups: [bootstrap.cluster.x-k8s.io]
  resources: [k0scontrollerconfigs, k0sworkerconfigs, k0sworkerconfigtemplates]
  verbs: [get, list, watch]
- apiGroups: [infrastructure.cluster.x-k8s.io]
  resources: [remoteclusters, remoteclustertemplates, remotemachines, remotemachinetemplates]
  verbs: [get, list, watch]
- apiGroups: [apps]
  resources: [deployments, statefulsets]
  verbs: [get, list, watch]
- apiGroups: [""]
  resources: [events, limitranges, pods/log, resourcequotas, services]
  verbs: [get, list, watch]
# A support bundle has logs only if it can search all kinds of k0smotron in its namespace for passwords.
- apiGroups: [infrastructure.cluster.x-k8s.io]
  resources: [pooledremotemachines, poolgrants]
  verbs: [list]
