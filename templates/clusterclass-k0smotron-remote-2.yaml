# Clusters whose control plane runs in pods of the management cluster, with workers on hosts of a pool, which are
# reached over SSH. cluster-template-hcp-topology.yaml uses this class.
#
# docs/machines/cluster-classes.md explains the variables. A change of a class reaches every cluster that uses it, so give a
# changed copy a new name.
apiVersion: cluster.x-k8s.io/v1beta2
kind: ClusterClass
metadata:
  name: k0smotron-remote-2
spec:
  infrastructure:
    templateRef:
      apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
      kind: RemoteClusterTemplate
      name: k0smotron-remote-2
    naming:
      template: "{{ .cluster.name }}"
  controlPlane:
    templateRef:
      apiVersion: controlplane.cluster.x-k8s.io/v1beta2
      kind: K0smotronControlPlaneTemplate
      name: k0smotron-remote-2
    naming:
      template: "{{ .cluster.name }}"
  workers:
    machineDeployments:
    - class: worker
      bootstrap:
        templateRef:
          apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
          kind: K0sWorkerConfigTemplate
          name: k0smotron-remote-2-worker
      infrastructure:
        templateRef:
          apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
          kind: RemoteMachineTemplate
          name: k0smotron-remote-2-worker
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
        description: Arguments of `k0s controller`.
        type: array
        items:
          type: string
  - name: service
    required: false
    schema:
      openAPIV3Schema:
        description: The Service of the control plane, as in `spec.service` of a K0smotronControlPlane. Workers must reach it.
        type: object
        # With fixed node ports, the second cluster would find its ports taken.
        default: {type: NodePort, portAllocation: Auto}
        required: [type]
        x-kubernetes-validations:
        - rule: "!has(self.portAllocation) || self.portAllocation != 'Auto' || self.type == 'NodePort'"
          message: portAllocation Auto requires type NodePort; remove portAllocation, or set type to NodePort
        properties:
          type: {type: string, enum: [ClusterIP, NodePort, LoadBalancer]}
          portAllocation: {type: string, enum: [Fixed, Auto]}
          apiPort: {type: integer, minimum: 1, maximum: 65535}
          konnectivityPort: {type: integer, minimum: 1, maximum: 65535}
          labels: {type: object, additionalProperties: {type: string}}
          annotations: {type: object, additionalProperties: {type: string}}
          externalTrafficPolicy: {type: string, enum: [Cluster, Local]}
          loadBalancerClass: {type: string}
          loadBalancerSourceRanges: {type: array, items: {type: string}}
          ipFamilyPolicy: {type: string, enum: [SingleStack, PreferDualStack, RequireDualStack]}
          ipFamilies: {type: array, items: {type: string, enum: [IPv4, IPv6]}}
  - name: storage
    required: false
    schema:
      openAPIV3Schema:
        description: Where the state of the cluster is stored, as in `spec.storage` of a K0smotronControlPlane.
        type: object
        default: {type: etcd}
        x-kubernetes-validations:
        - rule: "self.type != 'kine' || (has(self.kine) && has(self.kine.dataSourceSecretName))"
          message: kine without a database would lose the cluster with its pod; set kine.dataSourceSecretName, or use etcd
        properties:
          type:
            type: string
            enum: [etcd, kine]
            default: etcd
            x-kubernetes-validations:
            - rule: self == oldSelf
              message: the type of storage cannot change in a cluster that exists; set it back
          etcd:
            type: object
            properties:
              image: {type: string}
              args: {type: array, items: {type: string}}
              replicas: {type: integer, enum: [1, 3, 5, 7]}
              autoDeletePVCs: {type: boolean}
              resources: {type: object, x-kubernetes-preserve-unknown-fields: true}
              persistence:
                type: object
                properties:
                  storageClass: {type: string}
                  size: {type: string}
                  maxSize: {type: string}
          kine:
            type: object
            properties:
              dataSourceSecretName: {type: string, minLength: 1}
  - name: domain
    required: false
    schema:
      openAPIV3Schema:
        description: >-
          If it is set, workers and users reach the API at `<name of the Cluster>.<domain>`, which must resolve to the
          Service. Otherwise the address is determined from the Service.
        type: string
        format: hostname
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
        description: The namespace of the pool, if it is not the Cluster's. A PoolGrant there must name the Cluster's namespace.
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
  - name: resources
    required: false
    schema:
      openAPIV3Schema:
        description: Requests and limits of the control plane pods, as in `spec.resources` of the control plane. They replace those of the annotation k0smotron.io/size.
        type: object
        properties:
          requests:
            type: object
            additionalProperties: {type: string, pattern: '^[0-9]+(\.[0-9]+)?([KMGT]i|[mkMGT])?$'}
          limits:
            type: object
            additionalProperties: {type: string, pattern: '^[0-9]+(\.[0-9]+)?([KMGT]i|[mkMGT])?$'}
  - name: image
    required: false
    schema:
      openAPIV3Schema:
        description: The repository of the k0s image, as in `spec.image` of the control plane. By default the manager chooses it.
        type: string
        minLength: 1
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
  - name: podSecurity
    required: false
    schema:
      openAPIV3Schema:
        description: The Pod Security level that the control plane pods pass, as in `spec.podSecurity` of the control plane.
        type: string
        enum: [Baseline, Restricted]
  - name: manifests
    required: false
    schema:
      openAPIV3Schema:
        description: Volumes with manifests that k0s applies in the cluster, as in `spec.manifests` of the control plane.
        type: array
        items:
          type: object
          required: [name]
          x-kubernetes-preserve-unknown-fields: true
          properties:
            name: {type: string, minLength: 1}
  - name: mounts
    required: false
    schema:
      openAPIV3Schema:
        description: Additional volumes of the control plane pods, as in `spec.mounts` of the control plane.
        type: array
        items:
          type: object
          required: [path]
          x-kubernetes-preserve-unknown-fields: true
          properties:
            path: {type: string, pattern: ^/}
  - name: hibernate
    required: false
    schema:
      openAPIV3Schema:
        description: Stops the control plane's pods and keeps its data. `kubectl k0smotron sleep` and `wake` set it.
        type: boolean
  patches:
  - name: k0sConfig
    enabledIf: "{{ if .k0sConfig }}true{{ end }}"
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0smotronControlPlaneTemplate
        matchResources:
          controlPlane: true
      jsonPatches:
      - op: add
        path: /spec/template/spec/k0sConfig
        valueFrom:
          variable: k0sConfig
  - name: controllerArgs
    enabledIf: "{{ if .controllerArgs }}true{{ end }}"
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0smotronControlPlaneTemplate
        matchResources:
          controlPlane: true
      jsonPatches:
      - op: add
        path: /spec/template/spec/controlPlaneFlags
        valueFrom:
          variable: controllerArgs
  - name: manifests
    enabledIf: "{{ if .manifests }}true{{ end }}"
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0smotronControlPlaneTemplate
        matchResources:
          controlPlane: true
      jsonPatches:
      - op: add
        path: /spec/template/spec/manifests
        valueFrom:
          variable: manifests
  - name: mounts
    enabledIf: "{{ if .mounts }}true{{ end }}"
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0smotronControlPlaneTemplate
        matchResources:
          controlPlane: true
      jsonPatches:
      - op: add
        path: /spec/template/spec/mounts
        valueFrom:
          variable: mounts
  - name: backup
    enabledIf: "{{ if .backup }}true{{ end }}"
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0smotronControlPlaneTemplate
        matchResources:
          controlPlane: true
      jsonPatches:
      - op: add
        path: /spec/template/spec/backup
        valueFrom:
          variable: backup
  - name: service
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0smotronControlPlaneTemplate
        matchResources:
          controlPlane: true
      jsonPatches:
      - op: add
        path: /spec/template/spec/service
        valueFrom:
          variable: service
  - name: audit
    enabledIf: "{{ if .audit }}true{{ end }}"
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0smotronControlPlaneTemplate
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
        kind: K0smotronControlPlaneTemplate
        matchResources:
          controlPlane: true
      jsonPatches:
      - op: add
        path: /spec/template/spec/secretsEncryption
        valueFrom:
          variable: secretsEncryption
  - name: podSecurity
    enabledIf: "{{ if .podSecurity }}true{{ end }}"
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0smotronControlPlaneTemplate
        matchResources:
          controlPlane: true
      jsonPatches:
      - op: add
        path: /spec/template/spec/podSecurity
        valueFrom:
          variable: podSecurity
  - name: image
    enabledIf: "{{ if .image }}true{{ end }}"
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0smotronControlPlaneTemplate
        matchResources:
          controlPlane: true
      jsonPatches:
      - op: add
        path: /spec/template/spec/image
        valueFrom:
          variable: image
  # THE PLATFORM'S SETTINGS, for all clusters of this class; see docs/start/teams.md. Set enabledIf to "true", and
  # write fields of the K0smotronControlPlane's spec between the backticks, as JSON.
  #
  # The Cluster's variables of the patches above are merged in, and the platform wins a conflict. Lists are joined, with
  # the platform's items last; those replace items with the same name or path. Fields of the patches below are refused.
  - name: platform
    enabledIf: "false"
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0smotronControlPlaneTemplate
        matchResources:
          controlPlane: true
      jsonPatches:
      # A patch sees only variables, so this replaces the whole spec of the K0smotronControlPlaneTemplate below.
      - op: add
        path: /spec/template/spec
        valueFrom:
          template: |
            {{ $platform := mustFromJson `
            {}
            ` }}

            {{ $spec := dict }}
            {{ with .k0sConfig }}{{ $_ := set $spec "k0sConfig" . }}{{ end }}
            {{ with .controllerArgs }}{{ $_ := set $spec "controlPlaneFlags" . }}{{ end }}
            {{ with .manifests }}{{ $_ := set $spec "manifests" . }}{{ end }}
            {{ with .mounts }}{{ $_ := set $spec "mounts" . }}{{ end }}
            {{ with .backup }}{{ $_ := set $spec "backup" . }}{{ end }}
            {{ with .service }}{{ $_ := set $spec "service" . }}{{ end }}
            {{ with .audit }}{{ $_ := set $spec "audit" . }}{{ end }}
            {{ with .secretsEncryption }}{{ $_ := set $spec "secretsEncryption" . }}{{ end }}
            {{ with .podSecurity }}{{ $_ := set $spec "podSecurity" . }}{{ end }}
            {{ with .image }}{{ $_ := set $spec "image" . }}{{ end }}
            {{ range keys $platform }}
              {{ if has . (list "storage" "externalAddress" "restore" "hibernate" "resources") }}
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
  - name: storage
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0smotronControlPlaneTemplate
        matchResources:
          controlPlane: true
      jsonPatches:
      - op: add
        path: /spec/template/spec/storage
        valueFrom:
          variable: storage
  - name: domain
    enabledIf: "{{ if .domain }}true{{ end }}"
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0smotronControlPlaneTemplate
        matchResources:
          controlPlane: true
      jsonPatches:
      - op: add
        path: /spec/template/spec/externalAddress
        valueFrom:
          template: "{{ .builtin.cluster.name }}.{{ .domain }}"
  - name: k0s.preInstalled
    enabledIf: "{{ if .k0s.preInstalled }}true{{ end }}"
    definitions:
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
        kind: K0smotronControlPlaneTemplate
        matchResources:
          controlPlane: true
      jsonPatches:
      - op: add
        path: /spec/template/spec/restore
        valueFrom:
          variable: restore
  - name: hibernate
    enabledIf: '{{ hasKey . "hibernate" }}'
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0smotronControlPlaneTemplate
        matchResources:
          controlPlane: true
      jsonPatches:
      - op: add
        path: /spec/template/spec/hibernate
        valueFrom:
          variable: hibernate
  # The requests of docs/hosted/sizing.md. Those in the variables `resources` and `storage` win.
  - name: size
    enabledIf: '{{ if dig "metadata" "annotations" "k0smotron.io/size" "" .builtin.cluster }}true{{ end }}'
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0smotronControlPlaneTemplate
        matchResources:
          controlPlane: true
      jsonPatches:
      - op: add
        path: /spec/template/spec/resources
        valueFrom:
          template: |
            {{ $size := index .builtin.cluster.metadata.annotations "k0smotron.io/size" }}
            {{ if eq $size "small" }}requests: {cpu: 100m, memory: 1Gi}
            {{ else if eq $size "medium" }}requests: {cpu: 200m, memory: 1280Mi}
            {{ else if eq $size "large" }}requests: {cpu: 500m, memory: 2560Mi}
            {{ else }}{{ fail "set the annotation k0smotron.io/size to small, medium or large, or remove it" }}
            {{ end }}
      - op: add
        path: /spec/template/spec/storage
        valueFrom:
          template: |
            {{ $size := index .builtin.cluster.metadata.annotations "k0smotron.io/size" }}
            {{ $requests := dict
              "small" (dict "cpu" "50m" "memory" "128Mi")
              "medium" (dict "cpu" "75m" "memory" "192Mi")
              "large" (dict "cpu" "150m" "memory" "384Mi") }}
            {{ if and (eq .storage.type "etcd") (not (dig "etcd" "resources" "" .storage)) }}
            {{ merge .storage (dict "etcd" (dict "resources" (dict "requests" (get $requests $size)))) | toJson }}
            {{ else }}
            {{ toJson .storage }}
            {{ end }}
  - name: resources
    enabledIf: "{{ if .resources }}true{{ end }}"
    definitions:
    - selector:
        apiVersion: controlplane.cluster.x-k8s.io/v1beta2
        kind: K0smotronControlPlaneTemplate
        matchResources:
          controlPlane: true
      jsonPatches:
      - op: add
        path: /spec/template/spec/resources
        valueFrom:
          variable: resources
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: RemoteClusterTemplate
metadata:
  name: k0smotron-remote-2
spec:
  template:
    spec: {}
---
apiVersion: controlplane.cluster.x-k8s.io/v1beta2
kind: K0smotronControlPlaneTemplate
metadata:
  name: k0smotron-remote-2
spec:
  template:
    # Without replicas, which Cluster API would restore after each `kubectl scale`.
    spec: {}
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: RemoteMachineTemplate
metadata:
  name: k0smotron-remote-2-worker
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
  name: k0smotron-remote-2-worker
spec:
  template:
    # Without a version, each worker gets that of its Machine, and an upgrade needs no new template.
    spec: {}
