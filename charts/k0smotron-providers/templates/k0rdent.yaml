{{- /* k0rdent looks these up for a cluster on RemoteMachines. They have the names of its own, which they replace. */}}
{{- if .Capabilities.APIVersions.Has "k0rdent.mirantis.com/v1beta1/ProviderInterface" }}
apiVersion: k0rdent.mirantis.com/v1beta1
kind: ProviderInterface
metadata:
  name: cluster-api-provider-k0sproject-k0smotron
  labels: {cluster.x-k8s.io/provider: infrastructure-k0sproject-k0smotron}
  annotations: {helm.sh/resource-policy: keep}
spec:
  description: Hosts that k0smotron reaches over SSH
  clusterIdentities: [{group: "", version: v1, kind: Secret}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: provider-interface-k0smotron
  labels: {k0rdent.mirantis.com/aggregate-to-manager: "true"}
rules:
- {apiGroups: [infrastructure.cluster.x-k8s.io], resources: [remoteclusters], verbs: [get, list, watch, patch]}
{{- end }}
