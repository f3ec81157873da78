# What users wrote for 138be96, and a later build refused or read differently. Only add to this file.
---
apiVersion: controlplane.cluster.x-k8s.io/v1beta2
kind: K0sControlPlane
metadata: {name: sans-as-text}
spec:
  version: v1.36.3+k0s.0
  k0sConfigSpec: {k0s: {spec: {api: {sans: a.example}}}}
  machineTemplate:
    infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: RemoteMachineTemplate, name: a}
---
apiVersion: k0smotron.io/v1beta2
kind: Cluster
metadata: {name: sans-as-text}
spec:
  k0sConfig: {spec: {api: {sans: a.example}}}
---
apiVersion: controlplane.cluster.x-k8s.io/v1beta2
kind: K0sControlPlane
metadata: {name: outside-spec}
spec:
  version: v1.36.3+k0s.0
  k0sConfigSpec: {k0s: {telemetry: {enabled: false}}}
  machineTemplate:
    infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: RemoteMachineTemplate, name: a}
---
apiVersion: k0smotron.io/v1beta2
kind: Cluster
metadata: {name: outside-spec}
spec:
  k0sConfig: {telemetry: {enabled: false}}
---
apiVersion: controlplane.cluster.x-k8s.io/v1beta2
kind: K0sControlPlane
metadata: {name: placeholder}
spec:
  version: v1.36.3+k0s.0
  k0sConfigSpec: {k0s: {spec: {api: {address: OWN_IP}}}, preK0sCommands: [/opt/set-ip.sh]}
  machineTemplate:
    infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: RemoteMachineTemplate, name: a}
---
apiVersion: controlplane.cluster.x-k8s.io/v1beta2
kind: K0sControlPlane
metadata: {name: own-file}
spec:
  version: v1.36.3+k0s.0
  k0sConfigSpec: {k0s: {spec: {api: {address: OWN_IP}}}, args: [--config=/etc/own.yaml]}
  machineTemplate:
    infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: RemoteMachineTemplate, name: a}
---
apiVersion: controlplane.cluster.x-k8s.io/v1beta2
kind: K0sControlPlane
metadata: {name: label-and-port}
spec:
  version: v1.36.3+k0s.0
  k0sConfigSpec: {k0s: {spec: {api: {port: 6443}}}}
  machineTemplate:
    metadata: {labels: {cluster.x-k8s.io/control-plane: ""}}
    infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: RemoteMachineTemplate, name: a}
---
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: K0sWorkerConfig
metadata: {name: jinja}
spec:
  files:
  - {path: /a.j2, content: "{{ machine }}"}
  - {path: /a.pem, content: "a\n{{ ds.meta_data.pem | indent(6) }}\n"}
