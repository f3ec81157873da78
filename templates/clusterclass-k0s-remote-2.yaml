# Clusters whose controllers and workers run on hosts of pools, which are reached over SSH. The Cluster must set
# spec.controlPlaneEndpoint. cluster-template-topology.yaml uses this class.
#
# docs/machines/cluster-classes.md explains the variables. A change of a class reaches every cluster that uses it, so give a
# changed copy a new name.
apiVersion: cluster.x-k8s.io/v1beta2
kind: ClusterClass
metadata:
  name: k0s-remote-2
spec:
  infrastructure:
    templateRef:
      apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
      kind: RemoteClusterTemplate
      name: k0s-remote-2
    naming:
      template: "{{ .cluster.name }}"
  controlPlane:
    templateRef:
      apiVersion: controlplane.cluster.x-k8s.io/v1beta2
      kind: K0sControlPlaneTemplate
      name: k0s-remote-2
    naming:
      template: "{{ .cluster.name }}"
    machineInfrastructure:
      templateRef:
        apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
        kind: RemoteMachineTemplate
        name: k0s-remote-2-controller
    deletion:
      nodeVolumeDetachTimeoutSeconds: 300
  workers:
    machineDeployments:
    - class: worker
      bootstrap:
        templateRef:
          apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
          kind: K0sWorkerConfigTemplate
          name: k0s-remote-2-worker
      infrastructure:
        templateRef:
          apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
          kind: RemoteMachineTemplate
          name: k0s-remote-2-worker
      # A Machine is deleted before its replacement is created, so that a rollout needs no free host.
      rollout:
        strategy:
          type: RollingUpdate
          rollingUpdate:
            maxSurge: 0
            maxUnavailable: 1
      deletion:
        nodeVolumeDetachTimeoutSeconds: 300
      # It marks a dead worker, so that a rollout takes that one first instead of stopping another.
      healthCheck:
        checks:
          # A Machine may wait for a free host for any time.
          nodeStartupTimeoutSeconds: 0
          unhealthyNodeConditions:
          - {type: Ready, status: Unknown, timeoutSeconds: 10}
        remediation:
          triggerIf:
            # It replaces none, because after an outage that would wipe the hosts that come back last.
            unhealthyLessThanOrEqualTo: 0
  variables:
  - name: k0sConfig
    required: false
    schema:
      openAPIV3Schema:
        description: A ClusterConfig of k0s, or part of one. Addresses and networks are taken from the Cluster.
        type: object
        x-kubernetes-preserve-unknown-fields: true
  - name: controllerArgs
    required: false
    schema:
      openAPIV3Schema:
        description: >-
          Arguments of `k0s install controller`. Cluster API reports a Machine as Ready only if it has a Node, so keep
          --enable-worker. Without --no-taints, ordinary pods stay off the controllers.
        type: array
        default: [--enable-worker, --no-taints]
        items:
          type: string
  - name: tunneling
    required: false
    schema:
      openAPIV3Schema:
        description: >-
          A tunnel for hosts that the management cluster cannot reach, as in `spec.k0sConfigSpec.tunneling` of a
          K0sControlPlane. By default there is none.
        type: object
        properties:
          enabled: {type: boolean}
          mode: {type: string, enum: [tunnel, proxy]}
          serverAddress: {type: string}
          serverNodePort: {type: integer, minimum: 0, maximum: 65535}
          tunnelingNodePort: {type: integer, minimum: 0, maximum: 65535}
          serviceType: {type: string, enum: [NodePort, LoadBalancer, ClusterIP]}
          serverImage: {type: string}
          clientImage: {type: string}
  - name: controlPlanePool
    required: false
    schema:
      openAPIV3Schema:
        description: The pool from which controllers take their hosts.
        type: string
        minLength: 1
        default: default
  - name: k0s
    required: false
    schema:
      openAPIV3Schema:
        description: How k0s gets onto the hosts. By default it is downloaded from the releases of k0s.
        type: object
        default: {}
        properties:
          preInstalled:
            description: Whether k0s is already on the hosts.
            type: boolean
          downloadURL:
            description: Where hosts download k0s. `{version}` stands for its version, `{arch}` for amd64, arm64 or arm.
            type: string
            pattern: ^(https?|oci)://
          installDir:
            description: The directory of the k0s binary. Default /usr/local/bin.
            type: string
            pattern: ^/
  - name: workerArgs
    required: false
    schema:
      openAPIV3Schema:
        description: Arguments of `k0s install worker`.
        type: array
        items:
          type: string
  - name: pool
    required: false
    schema:
      openAPIV3Schema:
        description: The pool from which workers take their hosts.
        type: string
        minLength: 1
        default: default
  - name: poolNamespace
    required: false
    schema:
      openAPIV3Schema:
        description: The namespace of the pools, if it is not the Cluster's. A PoolGrant there must name the Cluster's namespace.
        type: string
        maxLength: 63
        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
  - name: backup
    required: false
    schema:
      openAPIV3Schema:
        description: Encrypted snapshots in S3, as in `spec.backup` of the control plane. By default there are none.
        type: object
        required: [encryptionSecretName, s3]
        properties:
          schedule: {type: string}
          timeZone: {type: string}
          keep: {type: integer, minimum: 1}
          before: {type: array, items: {type: string, enum: [MinorUpgrade, Deletion]}}
          encryptionSecretName: {type: string, minLength: 1}
          s3:
            type: object
            required: [bucket, secretName]
            properties:
              bucket: {type: string, minLength: 1}
              prefix: {type: string}
              endpoint: {type: string, pattern: "^(https?://|[^/]+(/[^/]+)*/?$)"}
              region: {type: string}
              secretName: {type: string, minLength: 1}
  - name: restore
    required: false
    schema:
      openAPIV3Schema:
        description: The Snapshot from which the cluster starts, as in `spec.restore` of the control plane.
        type: object
        required: [snapshot]
        properties:
          snapshot: {type: string, minLength: 1}
  - name: audit
    required: false
    schema:
      openAPIV3Schema:
        description: The audit log, as in `spec.audit` of the control plane. By default there is none.
        type: object
        required: [enabled]
        properties:
          enabled: {type: boolean}
          rules:
            type: array
            items: {type: object, x-kubernetes-preserve-unknown-fields: true}
  - name: secretsEncryption
    required: false
    schema:
      openAPIV3Schema:
        description: Encrypts Secrets at rest, as in `spec.secretsEncryption` of the control plane. It cannot be removed.
        type: object
        properties:
          keyGeneration: {type: integer, minimum: 1, maximum: 2147483647, default: 1}
  - name: updateStrategy
    required: false
    schema:
      openAPIV3Schema:
        description: >-
          How controllers are updated, as in `spec.updateStrategy` of the control plane. RecreateDeleteFirst replaces
          three or more controllers without a free host.
        type: string
        enum: [InPlace, Recreate, RecreateDeleteFirst]
  patches:
  - name: k0sConfig
    enabledIf: "{{ if .k0sConfig }}true{{ end }}"
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0sControlPlaneTemplate
        matchResources:
          controlPlane: true
      jsonPatches:
      - op: add
        path: /spec/template/spec/k0sConfigSpec/k0s
        valueFrom:
          variable: k0sConfig
  - name: controllerArgs
    enabledIf: "{{ if .controllerArgs }}true{{ end }}"
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0sControlPlaneTemplate
        matchResources:
          controlPlane: true
      jsonPatches:
      - op: add
        path: /spec/template/spec/k0sConfigSpec/args
        valueFrom:
          variable: controllerArgs
  - name: backup
    enabledIf: "{{ if .backup }}true{{ end }}"
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0sControlPlaneTemplate
        matchResources:
          controlPlane: true
      jsonPatches:
      - op: add
        path: /spec/template/spec/backup
        valueFrom:
          variable: backup
  - name: tunneling
    enabledIf: "{{ if .tunneling }}true{{ end }}"
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0sControlPlaneTemplate
        matchResources:
          controlPlane: true
      jsonPatches:
      - op: add
        path: /spec/template/spec/k0sConfigSpec/tunneling
        valueFrom:
          variable: tunneling
  - name: audit
    enabledIf: "{{ if .audit }}true{{ end }}"
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0sControlPlaneTemplate
        matchResources:
          controlPlane: true
      jsonPatches:
      - op: add
        path: /spec/template/spec/audit
        valueFrom:
          variable: audit
  - name: secretsEncryption
    enabledIf: "{{ if .secretsEncryption }}true{{ end }}"
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0sControlPlaneTemplate
        matchResources:
          controlPlane: true
      jsonPatches:
      - op: add
        path: /spec/template/spec/secretsEncryption
        valueFrom:
          variable: secretsEncryption
  - name: updateStrategy
    enabledIf: "{{ if .updateStrategy }}true{{ end }}"
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0sControlPlaneTemplate
        matchResources:
          controlPlane: true
      jsonPatches:
      - op: add
        path: /spec/template/spec/updateStrategy
        valueFrom:
          variable: updateStrategy
  # THE PLATFORM'S SETTINGS, for all clusters of this class; see docs/start/teams.md. Set enabledIf to "true", and
  # write fields of the K0sControlPlane's spec between the backticks, as JSON.
  #
  # The Cluster's variables of the patches above are merged in, and the platform wins a conflict. Lists are joined, with
  # the platform's items last; those replace items with the same name or path. Fields of the patches below are refused.
  - name: platform
    enabledIf: "false"
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0sControlPlaneTemplate
        matchResources:
          controlPlane: true
      jsonPatches:
      # A patch sees only variables, so this replaces the whole spec of the K0sControlPlaneTemplate below.
      - op: add
        path: /spec/template/spec
        valueFrom:
          template: |
            {{ $platform := mustFromJson `
            {"remediation": {"lostNodeTimeoutSeconds": 600}}
            ` }}

            {{ $spec := dict "k0sConfigSpec" dict }}
            {{ with .k0sConfig }}{{ $_ := set $spec.k0sConfigSpec "k0s" . }}{{ end }}
            {{ with .controllerArgs }}{{ $_ := set $spec.k0sConfigSpec "args" . }}{{ end }}
            {{ with .backup }}{{ $_ := set $spec "backup" . }}{{ end }}
            {{ with .tunneling }}{{ $_ := set $spec.k0sConfigSpec "tunneling" . }}{{ end }}
            {{ with .audit }}{{ $_ := set $spec "audit" . }}{{ end }}
            {{ with .secretsEncryption }}{{ $_ := set $spec "secretsEncryption" . }}{{ end }}
            {{ with .updateStrategy }}{{ $_ := set $spec "updateStrategy" . }}{{ end }}
            {{ range concat (keys $platform) (keys (default dict $platform.k0sConfigSpec)) }}
              {{ if has . (list "restore" "preInstalledK0s" "downloadURL" "k0sInstallDir") }}
                {{ fail (print . " is set by each Cluster's variables; remove it from the platform's settings") }}
              {{ end }}
            {{ end }}
            {{/* A store is one address, so no part of a team's may stay. */}}
            {{ if dig "backup" "s3" "" $platform }}{{ $_ := unset (get $spec "backup" | default dict) "s3" }}{{ end }}
            {{ template "merge" dict "team" $spec "platform" $platform }}
            {{ toJson $spec }}

            {{/* Sprig's merge would join no lists, and takes the platform's false or "" for unset. */}}
            {{ define "merge" }}
              {{ range $key, $ours := .platform }}
                {{ $theirs := get $.team $key }}
                {{ if and (kindIs "map" $ours) (kindIs "map" $theirs) }}
                  {{ template "merge" dict "team" $theirs "platform" $ours }}
                {{ else if and (kindIs "slice" $ours) (kindIs "slice" $theirs) }}
                  {{ $taken := list }}
                  {{ range $ours }}
                    {{ if kindIs "map" . }}{{ $taken = append $taken (coalesce .path .name) }}{{ end }}
                  {{ end }}
                  {{ $kept := list }}
                  {{ range $theirs }}
                    {{ if not (and (kindIs "map" .) (has (coalesce .path .name) (compact $taken))) }}
                      {{ $kept = append $kept . }}
                    {{ end }}
                  {{ end }}
                  {{ $_ := set $.team $key (concat $kept $ours | default list) }}
                {{ else }}
                  {{ $_ := set $.team $key $ours }}
                {{ end }}
              {{ end }}
            {{ end }}
  - name: controlPlanePool
    definitions:
    - selector:
        apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
        kind: RemoteMachineTemplate
        matchResources:
          controlPlane: true
      jsonPatches:
      - op: add
        path: /spec/template/spec/pool
        valueFrom:
          variable: controlPlanePool
  - name: k0s.preInstalled
    enabledIf: "{{ if .k0s.preInstalled }}true{{ end }}"
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0sControlPlaneTemplate
        matchResources:
          controlPlane: true
      jsonPatches:
      - op: add
        path: /spec/template/spec/k0sConfigSpec/preInstalledK0s
        valueFrom:
          variable: k0s.preInstalled
    - selector:
        apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
        kind: K0sWorkerConfigTemplate
        matchResources:
          machineDeploymentClass: {names: [worker]}
      jsonPatches:
      - op: add
        path: /spec/template/spec/preInstalledK0s
        valueFrom:
          variable: k0s.preInstalled
  - name: k0s.downloadURL
    enabledIf: "{{ if .k0s.downloadURL }}true{{ end }}"
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0sControlPlaneTemplate
        matchResources:
          controlPlane: true
      jsonPatches:
      - op: add
        path: /spec/template/spec/k0sConfigSpec/downloadURL
        valueFrom:
          variable: k0s.downloadURL
    - selector:
        apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
        kind: K0sWorkerConfigTemplate
        matchResources:
          machineDeploymentClass: {names: [worker]}
      jsonPatches:
      - op: add
        path: /spec/template/spec/downloadURL
        valueFrom:
          variable: k0s.downloadURL
  - name: k0s.installDir
    enabledIf: "{{ if .k0s.installDir }}true{{ end }}"
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0sControlPlaneTemplate
        matchResources:
          controlPlane: true
      jsonPatches:
      - op: add
        path: /spec/template/spec/k0sConfigSpec/k0sInstallDir
        valueFrom:
          variable: k0s.installDir
    - selector:
        apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
        kind: K0sWorkerConfigTemplate
        matchResources:
          machineDeploymentClass: {names: [worker]}
      jsonPatches:
      - op: add
        path: /spec/template/spec/k0sInstallDir
        valueFrom:
          variable: k0s.installDir
  - name: workerArgs
    enabledIf: "{{ if .workerArgs }}true{{ end }}"
    definitions:
    - selector:
        apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
        kind: K0sWorkerConfigTemplate
        matchResources:
          machineDeploymentClass: {names: [worker]}
      jsonPatches:
      - op: add
        path: /spec/template/spec/args
        valueFrom:
          variable: workerArgs
  - name: pool
    definitions:
    - selector:
        apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
        kind: RemoteMachineTemplate
        matchResources:
          machineDeploymentClass: {names: [worker]}
      jsonPatches:
      - op: add
        path: /spec/template/spec/pool
        valueFrom:
          variable: pool
  - name: poolNamespace
    enabledIf: "{{ if .poolNamespace }}true{{ end }}"
    definitions:
    - selector:
        apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
        kind: RemoteMachineTemplate
        matchResources:
          controlPlane: true
          machineDeploymentClass: {names: [worker]}
      jsonPatches:
      - op: add
        path: /spec/template/spec/poolNamespace
        valueFrom:
          variable: poolNamespace
  - name: restore
    enabledIf: "{{ if .restore }}true{{ end }}"
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0sControlPlaneTemplate
        matchResources:
          controlPlane: true
      jsonPatches:
      - op: add
        path: /spec/template/spec/restore
        valueFrom:
          variable: restore
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: RemoteClusterTemplate
metadata:
  name: k0s-remote-2
spec:
  template:
    spec: {}
---
apiVersion: controlplane.cluster.x-k8s.io/v1beta2
kind: K0sControlPlaneTemplate
metadata:
  name: k0s-remote-2
spec:
  template:
    spec:
      k0sConfigSpec: {}
      remediation:
        # A controller that has been dead for this long is replaced. Allow for the longest reboot of your hosts.
        lostNodeTimeoutSeconds: 600
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: RemoteMachineTemplate
metadata:
  name: k0s-remote-2-controller
spec:
  template:
    spec:
      pool: default
      # The Machine of a lost host goes, so that it holds up no rollout. When the host comes back, the manager
      # wipes it and returns it to the pool. To rescue its data first, see "Cleanup" in docs/machines/ssh-hosts.md.
      cleanUpPolicy: BestEffort
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: RemoteMachineTemplate
metadata:
  name: k0s-remote-2-worker
spec:
  template:
    spec:
      pool: default
      # The Machine of a lost host goes, so that it holds up no rollout. The host is cleaned when it answers again.
      cleanUpPolicy: BestEffort
---
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: K0sWorkerConfigTemplate
metadata:
  name: k0s-remote-2-worker
spec:
  template:
    # Without a version, each worker gets that of its Machine, and an upgrade needs no new template.
    spec: {}
