{{- /* The values `controlPlane` and `worker` have the fields that the test bed needs in those specs. */}}
{{- $name := .Release.Name }}
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata: {name: {{ $name }}}
spec:
  clusterNetwork: {pods: {cidrBlocks: [10.244.0.0/16]}, services: {cidrBlocks: [10.96.0.0/12]}}
  controlPlaneRef: {apiGroup: controlplane.cluster.x-k8s.io, kind: K0smotronControlPlane, name: {{ $name }}-cp}
  infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: RemoteCluster, name: {{ $name }}}
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: RemoteCluster
metadata: {name: {{ $name }}}
spec: {}
---
apiVersion: controlplane.cluster.x-k8s.io/v1beta2
kind: K0smotronControlPlane
metadata: {name: {{ $name }}-cp}
spec:
  replicas: 1
  version: {{ .Values.version | replace "+" "-" }}
  service: {type: NodePort, portAllocation: Auto}
  persistence: {type: emptyDir}
  storage: {etcd: {autoDeletePVCs: true}}
  controlPlaneFlags: {{ .Values.controlPlane.controlPlaneFlags | default list | toJson }}
  {{- /* k0rdent's template leaves these keys without a value, and Helm 4 sends them as they are. */}}
  {{- $config := deepCopy .Values.controlPlane.k0sConfig }}
  {{- $_ := set $config.spec "api" (dict "extraArgs" nil) }}
  {{- $_ := set $config.spec "extensions" (dict "helm" nil) }}
  k0sConfig: {{ toJson $config }}
{{- range $index, $address := .Values.addresses }}
{{- $machine := printf "%s-%d" $name $index }}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Machine
metadata: {name: {{ $machine }}}
spec:
  clusterName: {{ $name }}
  bootstrap: {configRef: {apiGroup: bootstrap.cluster.x-k8s.io, kind: K0sWorkerConfig, name: {{ $machine }}}}
  infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: RemoteMachine, name: {{ $machine }}}
---
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: K0sWorkerConfig
metadata:
  name: {{ $machine }}
  annotations: {helm.sh/resource-policy: keep}
spec: {{ merge (dict "version" $.Values.version) $.Values.worker | toJson }}
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: RemoteMachine
metadata: {name: {{ $machine }}}
spec: {address: {{ $address }}, port: 22, user: root, sshKeyRef: {name: {{ $.Values.sshKey }}}}
{{- end }}
