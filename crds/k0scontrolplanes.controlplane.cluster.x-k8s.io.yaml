# Generated from crates/api; do not edit. UPDATE_CRDS=1 cargo test -p api --test crds
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  labels:
    cluster.x-k8s.io/provider: k0sproject-k0smotron
    cluster.x-k8s.io/v1beta1: v1beta1
    cluster.x-k8s.io/v1beta2: v1beta2
  name: k0scontrolplanes.controlplane.cluster.x-k8s.io
spec:
  conversion:
    strategy: Webhook
    webhook:
      clientConfig:
        service:
          name: k0smotron-webhook-service
          namespace: k0smotron
          path: /convert
      conversionReviewVersions:
      - v1
      - v1beta1
  group: controlplane.cluster.x-k8s.io
  names:
    categories:
    - cluster-api
    - k0smotron
    kind: K0sControlPlane
    listKind: K0sControlPlaneList
    plural: k0scontrolplanes
    singular: k0scontrolplane
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .metadata.labels['cluster\.x-k8s\.io/cluster-name']
      name: Cluster
      type: string
    - jsonPath: .spec.replicas
      name: Desired
      priority: 10
      type: integer
    - jsonPath: .status.replicas
      name: Replicas
      type: integer
    - jsonPath: .status.readyReplicas
      name: Ready
      type: integer
    - jsonPath: .status.upToDateReplicas
      name: UpToDate
      type: integer
    - jsonPath: .status.availableReplicas
      name: Available
      type: integer
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    - jsonPath: .spec.version
      name: Version
      type: string
    - jsonPath: .status.conditions[?(@.type=='Paused')].status
      name: Paused
      priority: 10
      type: string
    - jsonPath: .status.conditions[?(@.type=='Reconciled')].message
      name: Message
      type: string
    name: v1beta2
    schema:
      openAPIV3Schema:
        description: "The control plane of a Cluster API Cluster: k0s controllers that run on Machines."
        properties:
          apiVersion:
            description: The version of the schema of this object.
            type: string
          kind:
            description: The kind of this object.
            type: string
          metadata:
            type: object
          spec:
            description: Desired state of a control plane on Machines.
            properties:
              audit:
                description: Audit log in `/var/log/k0s-audit` on each host. A change replaces the Machines.
                properties:
                  enabled:
                    description: Whether requests are logged.
                    type: boolean
                  rules:
                    description: |-
                      Rules of an `audit.k8s.io/v1` Policy, at most 16 KiB as JSON. Default: metadata of all requests except health
                      checks and the system's lease renewals.
                    items:
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                    type: array
                required:
                - enabled
                type: object
              backup:
                description: Encrypted snapshots of the database in S3. A change restarts nothing.
                properties:
                  before:
                    description: |-
                      What waits until a Snapshot is stored: `MinorUpgrade` of k0s or of a hosted etcd, and `Deletion` of the control
                      plane. These Snapshots do not count towards `keep`. With `[]`, nothing waits. Default: both, unless the cluster
                      has a time to live or cannot be backed up; a deletion then goes on if its Snapshot keeps failing.
                    items:
                      description: What cannot be taken back without a Snapshot.
                      enum:
                      - MinorUpgrade
                      - Deletion
                      type: string
                    type: array
                  encryptionSecretName:
                    description: |-
                      A Secret in this namespace whose key `identity` holds the output of `age-keygen`. Of several identities, the
                      first encrypts and all decrypt. Keep a copy elsewhere: no snapshot can be restored without it.
                    type: string
                  keep:
                    description: >-
                      How many scheduled and final Snapshots are kept. Older ones are deleted with
                      their files. Default 14.
                    format: int32
                    minimum: 1.0
                    type: integer
                  s3:
                    description: The bucket.
                    properties:
                      bucket:
                        description: Name of the bucket, which must exist.
                        type: string
                      endpoint:
                        description: "URL of the store, e.g. `https://s3.example.com`, without the bucket. A bare host name means HTTPS. Default: AWS."
                        type: string
                      prefix:
                        description: "Files are stored under `<prefix>/<namespace>/<cluster>/`. Default: no prefix."
                        type: string
                      region:
                        description: "Region of the bucket. Default: the one in an endpoint of AWS, else `us-east-1`."
                        type: string
                      secretName:
                        description: |-
                          A Secret in this namespace with the keys `AWS_ACCESS_KEY_ID` and `AWS_SECRET_ACCESS_KEY`, or with `AWS_ROLE_ARN`.
                          Optional keys say how to connect: `AWS_SESSION_TOKEN`, `sessionMinutes`, `ca.crt`, `addressing` (`path` or
                          `virtual`), `proxy`, `machineProxy` and `conditionalWrites`.
                        type: string
                    required:
                    - bucket
                    - secretName
                    type: object
                  schedule:
                    description: |-
                      When Snapshots are taken, as for a CronJob, e.g. `0 */6 * * *`. The first is taken at once, and later
                      ones up to five minutes after their time. Default `@daily`; `""` means on request only.
                    type: string
                  timeZone:
                    description: The time zone of `schedule`, such as `Europe/Oslo`. Default UTC.
                    type: string
                required:
                - encryptionSecretName
                - s3
                type: object
              k0sConfigSpec:
                description: How k0s is installed and configured on each host.
                properties:
                  args:
                    description: Additional arguments of `k0s install controller`, e.g. `--enable-worker`.
                    items:
                      type: string
                    type: array
                  downloadSHA256:
                    additionalProperties:
                      type: string
                    description: |-
                      SHA-256 of the binary for each architecture (`amd64`, `arm64`, `arm`). If any is given, new hosts and updates in
                      place install only a binary that has the checksum for its architecture.
                    type: object
                  downloadURL:
                    description: |-
                      URL from which the binary is downloaded (`https`, `http` or `oci`). In the first two, `{version}` stands for the
                      version and `{arch}` for `amd64`, `arm64` or `arm`. Default: the script at `https://get.k0s.sh` downloads it.
                    type: string
                    x-kubernetes-validations:
                    - message: downloadURL must begin with https://, http:// or oci://
                      rule: self == '' || self.matches('^(https?|oci)://([^\\s]+|[^\\s]*[$`{].*)$')
                  failOnCommandError:
                    description: |-
                      Whether the bootstrap stops if one of `preK0sCommands` and `postK0sCommands` fails. Default: true for
                      RemoteMachines, which show the failure in a condition; false for other hosts.
                    type: boolean
                  files:
                    description: Files that are written to the host before k0s is installed.
                    items:
                      description: A file that is written to the host before k0s starts.
                      properties:
                        content:
                          description: Content of the file. Exactly one of `content` and `contentFrom` must be set.
                          type: string
                        contentFrom:
                          description: >-
                            Secret or ConfigMap with the content. It is read when the bootstrap data is
                            created.
                          properties:
                            configMapRef:
                              description: A key of a ConfigMap (`data` or `binaryData`) in the namespace of the Cluster.
                              properties:
                                key:
                                  description: Key in its data.
                                  type: string
                                name:
                                  description: Name of the object.
                                  type: string
                              required:
                              - name
                              - key
                              type: object
                            secretRef:
                              description: A key of a Secret in the namespace of the Cluster.
                              properties:
                                key:
                                  description: Key in its data.
                                  type: string
                                name:
                                  description: Name of the object.
                                  type: string
                              required:
                              - name
                              - key
                              type: object
                          type: object
                        path:
                          description: Absolute path of the file on the host. Each path can be used once.
                          type: string
                        permissions:
                          description: Permissions as an octal number in quotes, e.g. `"0600"`. Default `"0644"`.
                          type: string
                        rendering:
                          description: |-
                            Whether expressions in `{{ }}` are left unchanged (`Literal`) or replaced by cloud-init (`Jinja`). Default
                            `Auto`: replaced if `content` uses instance data or a raw block.
                          enum:
                          - Auto
                          - Literal
                          - Jinja
                          type: string
                      type: object
                      x-kubernetes-validations:
                      - message: exactly one of content and contentFrom must be given
                        rule: "has(self.contentFrom) ? (!has(self.content) || self.content == '') : has(self.content)"
                    type: array
                  k0s:
                    description: "Configuration of k0s: a ClusterConfig, in which `apiVersion` and `kind` may be left out."
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                  k0sInstallDir:
                    default: /usr/local/bin
                    description: |-
                      Directory on the host to which the binary `k0s` is downloaded, or in which it already is. Default
                      `/usr/local/bin`, which means `/opt/bin` if k0s is downloaded to a host with Ignition variant `flatcar`.
                    type: string
                    x-kubernetes-validations:
                    - message: k0sInstallDir must be an absolute path without a line break
                      rule: self == '' || self.matches('^(/|[A-Za-z]:[\\\\/])[^\\n\\x00]*$')
                  nodeAddress:
                    description: "The address of the API server, etcd and the Node. Default: k0s takes the first interface, whatever the routes are."
                    properties:
                      ipv4:
                        description: >-
                          Up to 256 interface names, IPv4 subnets or IPv4 addresses. Each host uses the
                          first that it has.
                        items:
                          type: string
                        type: array
                      ipv6:
                        description: The same for IPv6.
                        items:
                          type: string
                        type: array
                    type: object
                  postK0sCommands:
                    description: >-
                      Commands that run after k0s has been started, in the same way as
                      `preK0sCommands`.
                    items:
                      type: string
                    type: array
                  preInstalledK0s:
                    description: "Whether the binary `k0s` is already on the host. Default false: it is downloaded."
                    type: boolean
                  preK0sCommands:
                    description: |-
                      Commands that run before k0s is downloaded. Each runs in its own shell, which starts with the working
                      directory and the variables of the previous one.
                    items:
                      type: string
                    type: array
                  provisioner:
                    description: "Format of the bootstrap data. Default: cloud-config for Linux."
                    properties:
                      customUserDataRef:
                        description: >-
                          Secret or ConfigMap with your own user data. It is merged with the generated
                          one, and ignored with Ignition.
                        properties:
                          configMapRef:
                            description: A key of a ConfigMap (`data` or `binaryData`) in the namespace of the Cluster.
                            properties:
                              key:
                                description: Key in its data.
                                type: string
                              name:
                                description: Name of the object.
                                type: string
                            required:
                            - name
                            - key
                            type: object
                          secretRef:
                            description: A key of a Secret in the namespace of the Cluster.
                            properties:
                              key:
                                description: Key in its data.
                                type: string
                              name:
                                description: Name of the object.
                                type: string
                            required:
                            - name
                            - key
                            type: object
                        type: object
                      ignition:
                        description: Settings for type `ignition`.
                        properties:
                          additionalConfig:
                            description: |-
                              A complete Butane document in YAML, or an Ignition config in JSON. It is merged into the generated config. Local
                              files, `boot_device`, `grub` and experimental versions are refused.
                            type: string
                          variant:
                            description: "Butane variant: the operating system of the host."
                            enum:
                            - fcos
                            - flatcar
                            - openshift
                            - r4e
                            - fiot
                            type: string
                          version:
                            description: >-
                              Butane version, e.g. `1.1.0`. It determines the version of the Ignition
                              specification, from 3.0 to 3.5.
                            type: string
                        required:
                        - variant
                        - version
                        type: object
                      platform:
                        default: linux
                        description: >-
                          Operating system of the host. Default `linux`; `windows` is experimental, and
                          only for workers.
                        enum:
                        - linux
                        - windows
                        type: string
                      type:
                        default: cloud-config
                        description: >-
                          Format of the bootstrap data. Default `cloud-config`; `powershell` and
                          `powershell-xml` are for Windows.
                        enum:
                        - cloud-config
                        - ignition
                        - powershell
                        - powershell-xml
                        type: string
                    type: object
                    x-kubernetes-validations:
                    - message: provisioner.type ignition requires provisioner.ignition
                      rule: "!has(self.type) || self.type != 'ignition' || has(self.ignition)"
                    - message: >-
                        provisioner.type powershell and powershell-xml require provisioner.platform
                        windows
                      rule: "!has(self.type) || !self.type.startsWith('powershell') || (has(self.platform) && self.platform == 'windows')"
                  secretMetadata:
                    description: Labels and annotations of the Secret with the bootstrap data.
                    properties:
                      annotations:
                        additionalProperties:
                          type: string
                        description: Annotations to set.
                        type: object
                      labels:
                        additionalProperties:
                          type: string
                        description: Labels to set.
                        type: object
                    type: object
                  shellExpansion:
                    description: |-
                      Whether the host's shell expands `$(...)` and variables in `args` and `downloadURL`. Whoever can set these, also
                      through a ClusterClass variable, can then run commands as root. Default: the manager's
                      `--bootstrap-shell-expansion`, which is false.
                    type: boolean
                  tunneling:
                    description: >-
                      A tunnel through which the management cluster reaches the API server. It needs
                      a K0sControlPlane.
                    properties:
                      clientImage:
                        description: The same for `frpc`. A change replaces the Machines.
                        type: string
                      enabled:
                        default: false
                        description: |-
                          Whether there is a tunnel. Default false. Its client is a pod, so controllers need
                          `--enable-worker` unless the endpoint can be reached too.
                        type: boolean
                      mode:
                        default: tunnel
                        description: How clients use the tunnel. Default `tunnel`.
                        enum:
                        - tunnel
                        - proxy
                        type: string
                      serverAddress:
                        description: |-
                          DNS name or IP address at which hosts reach the server of the tunnel. Default: that of a node of the management
                          cluster, of the load balancer or of the Service, depending on `serviceType`. A change replaces the Machines.
                        type: string
                      serverImage:
                        description: "Image with `frps` in its `PATH`, in version 0.64 or later. Default: the official one."
                        type: string
                      serverNodePort:
                        default: 31700
                        description: |-
                          Port to which the clients of the tunnel connect. Default 31700; with 0, Kubernetes chooses a node port, and other
                          types of Services use 7000. A change replaces the Machines.
                        format: int32
                        type: integer
                        x-kubernetes-validations:
                        - message: serverNodePort must be between 0 and 65535
                          rule: self >= 0 && self <= 65535
                      serviceType:
                        description: Type of the Service that has both ports. Default `NodePort`.
                        enum:
                        - ClusterIP
                        - NodePort
                        - LoadBalancer
                        type: string
                      tunnelingNodePort:
                        default: 31443
                        description: |-
                          Port at which the API server is reached through the tunnel. Default 31443; with 0, Kubernetes chooses a node port,
                          and other types of Services use 6443.
                        format: int32
                        type: integer
                        x-kubernetes-validations:
                        - message: tunnelingNodePort must be between 0 and 65535
                          rule: self >= 0 && self <= 65535
                    type: object
                  useSystemHostname:
                    default: false
                    description: >-
                      Whether the Node gets the name of the host instead of the name of the Machine.
                      Default false.
                    type: boolean
                  workingDir:
                    description: >-
                      Directory on the host for the configuration `k0s.yaml` and the join token
                      `k0s.token`. Default `/etc`.
                    type: string
                    x-kubernetes-validations:
                    - message: workingDir must be an absolute path without a line break
                      rule: self == '' || self.matches('^(/|[A-Za-z]:[\\\\/])[^\\n\\x00]*$')
                type: object
              kubeconfigSecretMetadata:
                description: Labels and annotations of the Secret with the kubeconfig.
                properties:
                  annotations:
                    additionalProperties:
                      type: string
                    description: Annotations to set.
                    type: object
                  labels:
                    additionalProperties:
                      type: string
                    description: Labels to set.
                    type: object
                type: object
              machineNaming:
                description: How the Machines are named.
                properties:
                  template:
                    description: |-
                      Template of the names of new Machines. It must contain `{{ .random }}`, which becomes five characters, and may
                      contain `{{ .cluster.name }}` and `{{ .k0sControlPlane.name }}`. A name of more than 63 characters is cut and ends
                      with the random ones. Default `{{ .k0sControlPlane.name }}-{{ .random }}`.
                    maxLength: 256
                    type: string
                    x-kubernetes-validations:
                    - message: template must contain {{ .random }}, so that each Machine gets a name of its own
                      rule: self == '' || self.matches('[{][{] *[.]random *[}][}]')
                type: object
              machineTemplate:
                description: What the Machines are created from.
                properties:
                  infrastructureRef:
                    description: >-
                      The template of the infrastructure machines, unless `spec.infrastructureRef` is
                      set.
                    properties:
                      apiGroup:
                        description: "Its API group. Default: the group in `apiVersion`."
                        type: string
                      apiVersion:
                        description: >-
                          Its API group and a version. The version that is used is the one that fulfils
                          the contract of Cluster API.
                        type: string
                      fieldPath:
                        description: Has no effect.
                        type: string
                      kind:
                        description: Its kind, e.g. `RemoteMachineTemplate`.
                        type: string
                      name:
                        description: Its name.
                        type: string
                      namespace:
                        description: "Has no effect: the template is in the namespace of the control plane."
                        type: string
                      resourceVersion:
                        description: Has no effect.
                        type: string
                      uid:
                        description: Has no effect.
                        type: string
                    type: object
                    x-kubernetes-map-type: atomic
                  metadata:
                    description: |-
                      Labels and annotations of the Machines, their infrastructure machines and their K0sControllerConfigs. The label
                      `cluster.x-k8s.io/control-plane` may be empty or `"true"`. By default it stays as it is on the existing Machines;
                      in a new cluster it is empty with a ClusterClass, and otherwise `"true"`.
                    properties:
                      annotations:
                        additionalProperties:
                          type: string
                        description: Annotations to set.
                        type: object
                      labels:
                        additionalProperties:
                          type: string
                        description: Labels to set.
                        type: object
                    type: object
                  nodeDeletionTimeout:
                    description: >-
                      How long the deletion of the Node object is tried, unless
                      `spec.deletion.nodeDeletionTimeoutSeconds` is set.
                    type: string
                    x-kubernetes-validations:
                    - message: nodeDeletionTimeout must be a duration such as 90s or 10m; 0s means no limit
                      rule: >-
                        self == '' ||
                        self.matches('^[+]?(0|(([0-9]+[.]?[0-9]*|[.][0-9]+)([nuµμm]?s|m|h))+)$')
                  nodeDrainTimeout:
                    description: >-
                      How long the Node is drained, e.g. `10m`, unless
                      `spec.deletion.nodeDrainTimeoutSeconds` is set.
                    type: string
                    x-kubernetes-validations:
                    - message: nodeDrainTimeout must be a duration such as 90s or 10m; 0s means no limit
                      rule: >-
                        self == '' ||
                        self.matches('^[+]?(0|(([0-9]+[.]?[0-9]*|[.][0-9]+)([nuµμm]?s|m|h))+)$')
                  nodeVolumeDetachTimeout:
                    description: >-
                      How long its volumes may take to detach, unless
                      `spec.deletion.nodeVolumeDetachTimeoutSeconds` is set.
                    type: string
                    x-kubernetes-validations:
                    - message: nodeVolumeDetachTimeout must be a duration such as 90s or 10m; 0s means no limit
                      rule: >-
                        self == '' ||
                        self.matches('^[+]?(0|(([0-9]+[.]?[0-9]*|[.][0-9]+)([nuµμm]?s|m|h))+)$')
                  spec:
                    description: The spec of the Machines.
                    properties:
                      deletion:
                        description: Time limits for the deletion of a Machine, in seconds.
                        properties:
                          nodeDeletionTimeoutSeconds:
                            description: For deleting the Node object.
                            format: int32
                            minimum: 0.0
                            type: integer
                          nodeDrainTimeoutSeconds:
                            description: For draining the Node.
                            format: int32
                            minimum: 0.0
                            type: integer
                          nodeVolumeDetachTimeoutSeconds:
                            description: For detaching its volumes.
                            format: int32
                            minimum: 0.0
                            type: integer
                        type: object
                      infrastructureRef:
                        description: The template of the infrastructure machines.
                        properties:
                          apiGroup:
                            description: Its API group, e.g. `infrastructure.cluster.x-k8s.io`.
                            type: string
                          kind:
                            description: Its kind, e.g. `RemoteMachineTemplate`.
                            type: string
                          name:
                            description: Its name.
                            type: string
                        required:
                        - apiGroup
                        - kind
                        - name
                        type: object
                      readinessGates:
                        description: Further conditions that count for the condition `Ready` of a Machine.
                        items:
                          description: A condition of a Machine that counts for its condition `Ready`.
                          properties:
                            conditionType:
                              description: The type of the condition.
                              maxLength: 316
                              minLength: 1
                              type: string
                            polarity:
                              description: >-
                                Whether the condition must be true (`Positive`, the default) or false
                                (`Negative`).
                              enum:
                              - Positive
                              - Negative
                              type: string
                          required:
                          - conditionType
                          type: object
                        maxItems: 32
                        type: array
                        x-kubernetes-list-map-keys:
                        - conditionType
                        x-kubernetes-list-type: map
                      taints:
                        description: >-
                          Taints of the Nodes. They require the feature gate `MachineTaintPropagation` of
                          Cluster API.
                        items:
                          description: A taint that Cluster API puts on the Node of a Machine.
                          properties:
                            effect:
                              description: Its effect on pods that do not tolerate it.
                              enum:
                              - NoSchedule
                              - PreferNoSchedule
                              - NoExecute
                              type: string
                            key:
                              description: The key of the taint.
                              maxLength: 317
                              minLength: 1
                              type: string
                            propagation:
                              description: >-
                                Whether the taint is kept on the Node (`Always`) or added only once
                                (`OnInitialization`).
                              enum:
                              - Always
                              - OnInitialization
                              type: string
                            value:
                              description: Its value.
                              maxLength: 63
                              minLength: 1
                              type: string
                          required:
                          - key
                          - effect
                          - propagation
                          type: object
                        maxItems: 64
                        type: array
                        x-kubernetes-list-map-keys:
                        - key
                        - effect
                        x-kubernetes-list-type: map
                    type: object
                type: object
                x-kubernetes-validations:
                - message: >-
                    machineTemplate.spec.infrastructureRef is required; name a template of
                    infrastructure machines, such as a RemoteMachineTemplate
                  rule: >-
                    has(self.infrastructureRef) || (has(self.spec) &&
                    has(self.spec.infrastructureRef))
              remediation:
                description: Limits for the replacement of unhealthy Machines.
                properties:
                  joinTimeoutSeconds:
                    description: |-
                      Seconds that a controller may take to join once it has bootstrap data, including the time in which its host is
                      installed and boots. Be generous: a join that is interrupted can block etcd. Default 1200.
                    format: int32
                    minimum: 60.0
                    type: integer
                  lostNodeTimeoutSeconds:
                    description: |-
                      Seconds after which a controller whose lease has expired is replaced without a MachineHealthCheck. If it is set,
                      so is one that has not joined a running cluster within `joinTimeoutSeconds`. Default: never.
                    format: int32
                    minimum: 30.0
                    type: integer
                  maxRetry:
                    description: "How often a replacement that fails is replaced in turn. Default: no limit."
                    format: int32
                    minimum: 0.0
                    type: integer
                  minHealthyPeriodSeconds:
                    description: >-
                      Seconds after which the failure of a replacement no longer counts as a retry.
                      Default 3600.
                    format: int32
                    minimum: 0.0
                    type: integer
                  retryPeriodSeconds:
                    description: Seconds between such retries. Default 0.
                    format: int32
                    minimum: 0.0
                    type: integer
                type: object
              replicas:
                default: 1
                description: |-
                  Number of controllers. Default 1. With etcd, use an odd number: an even one survives no more failures than the
                  odd one below it.
                format: int32
                type: integer
                x-kubernetes-validations:
                - message: replicas must be at least 1; to remove the control plane, delete the Cluster
                  rule: self >= 1
              restore:
                description: |-
                  The Snapshot from which a new cluster starts. A cluster that has served is restored only after the annotation
                  `k0smotron.io/reinitialize` is set to the value that the condition `Restoring` shows.
                properties:
                  snapshot:
                    description: Name of a Snapshot in this namespace.
                    type: string
                type: object
              rollout:
                description: Further causes for replacing Machines.
                properties:
                  after:
                    description: Machines that are older than this time are replaced once it has passed.
                    format: date-time
                    type: string
                  before:
                    description: Machines are replaced before something expires.
                    properties:
                      certificatesExpiryDays:
                        description: |-
                          So many days before their certificates expire. That is their lifetime after the creation of the Machine, unless
                          it has the annotation `machine.cluster.x-k8s.io/certificates-expiry`.
                        format: int32
                        minimum: 7.0
                        type: integer
                    type: object
                  includeNodeLocalConfig:
                    description: |-
                      What follows a change of the part of the k0s configuration that k0s reads only at its start. By default it reaches
                      all controllers, by a restart of k0s where possible, and otherwise by new Machines. With true, every difference
                      replaces Machines. With false, only new Machines get the change.
                    type: boolean
                  includeReferencedContent:
                    description: |-
                      Whether changed content behind `contentFrom` or `customUserDataRef` replaces Machines. The Secret or ConfigMap
                      needs the label `cluster.x-k8s.io/cluster-name`. Default false.
                    type: boolean
                  replaceFirstMachine:
                    description: |-
                      Whether the Machine that initializes or restores the cluster is replaced once, and the others get no key of a CA
                      in their bootstrap data. Set it where the infrastructure keeps user data readable, as clouds do. It has no effect
                      on Machines that exist. Default false.
                    type: boolean
                type: object
              secretsEncryption:
                description: >-
                  Encrypts the cluster's Secrets at rest, with keys in the Secret
                  `<cluster>-encryption`. It cannot be removed.
                properties:
                  keyGeneration:
                    default: 1
                    description: Raise it to rotate the key. It cannot be lowered. Default 1.
                    format: int32
                    minimum: 1.0
                    type: integer
                type: object
              updateStrategy:
                default: InPlace
                description: |-
                  How existing controllers are updated. Default `InPlace`, which changes only the version on the same hosts and
                  otherwise acts like `Recreate`. So does `RecreateDeleteFirst` with fewer than three replicas.
                enum:
                - InPlace
                - Recreate
                - RecreateDeleteFirst
                type: string
              version:
                description: |-
                  Version of k0s, e.g. `v1.36.3+k0s.0`. Without a suffix, `+k0s.0` is used. If it is not set, the controller
                  writes the version of the existing Machines here, or for a new cluster the default of its release.
                type: string
                x-kubernetes-validations:
                - message: version must look like v1.34.1+k0s.0
                  rule: >-
                    self.matches('^v?[0-9]+\\.[0-9]+\\.[0-9]+(-[0-9A-Za-z.]+)?([-+]k0s(\\.[0-9]+)?)?$')
            required:
            - k0sConfigSpec
            - machineTemplate
            type: object
            x-kubernetes-validations:
            - message: >-
                replicas must be 1 with --single, because no other controller can join; use
                --enable-worker --no-taints instead
              optionalOldSelf: true
              rule: >-
                (oldSelf.hasValue() && (oldSelf.value().replicas > 1 &&
                has(self.k0sConfigSpec.args) && has(oldSelf.value().k0sConfigSpec.args) && self.k0sConfigSpec.args ==
                oldSelf.value().k0sConfigSpec.args)) || (!(self.replicas > 1 &&
                has(self.k0sConfigSpec.args) && '--single' in self.k0sConfigSpec.args))
            - message: >-
                UpdateStrategy Recreate strategy is not allowed when the cluster is running in
                single mode; updateStrategy must be InPlace with --single, because no other
                controller can take over the data
              optionalOldSelf: true
              rule: >-
                (oldSelf.hasValue() && (oldSelf.value().updateStrategy != 'InPlace' &&
                has(self.k0sConfigSpec.args) && has(oldSelf.value().k0sConfigSpec.args) &&
                self.k0sConfigSpec.args == oldSelf.value().k0sConfigSpec.args)) || (!(self.updateStrategy !=
                'InPlace' && has(self.k0sConfigSpec.args) && '--single' in self.k0sConfigSpec.args))
            - message: >-
                k0sConfigSpec.provisioner.platform must not be windows, where k0s runs only as
                a worker; use linux
              optionalOldSelf: true
              rule: >-
                (oldSelf.hasValue() && (has(oldSelf.value().k0sConfigSpec.provisioner) &&
                has(oldSelf.value().k0sConfigSpec.provisioner.platform) &&
                oldSelf.value().k0sConfigSpec.provisioner.platform == 'windows')) || (!(has(self.k0sConfigSpec.provisioner)
                && has(self.k0sConfigSpec.provisioner.platform) &&
                self.k0sConfigSpec.provisioner.platform == 'windows'))
          status:
            default:
              initialization:
                controlPlaneInitialized: false
              version: ""
              conditions:
              - lastTransitionTime: "1970-01-01T00:00:00Z"
                message: The controller has not reported on this spec yet.
                reason: NotObserved
                status: "True"
                type: Reconciling
            description: Observed state of a K0sControlPlane.
            properties:
              availableReplicas:
                description: Number of Machines that are Available.
                format: int32
                type: integer
              conditions:
                description: Conditions of the control plane.
                items:
                  description: >-
                    Condition contains details for one aspect of the current state of this API
                    Resource.
                  properties:
                    lastTransitionTime:
                      description: >-
                        lastTransitionTime is the last time the condition transitioned from one status
                        to another.
                      format: date-time
                      type: string
                    message:
                      description: message is a human readable message indicating details about the transition.
                      maxLength: 32768
                      type: string
                    observedGeneration:
                      description: >-
                        observedGeneration represents the .metadata.generation that the condition was
                        set based upon.
                      format: int64
                      minimum: 0.0
                      type: integer
                    reason:
                      description: >-
                        reason contains a programmatic identifier indicating the reason for the
                        condition's last transition.
                      maxLength: 1024
                      minLength: 1
                      pattern: ^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$
                      type: string
                    status:
                      description: status of the condition, one of True, False, Unknown.
                      enum:
                      - "True"
                      - "False"
                      - Unknown
                      type: string
                    type:
                      description: type of condition in CamelCase or in foo.example.com/CamelCase.
                      maxLength: 316
                      pattern: >-
                        ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])$
                      type: string
                  required:
                  - lastTransitionTime
                  - message
                  - reason
                  - status
                  - type
                  type: object
                type: array
              dynamicConfig:
                description: The part of the k0s configuration that was applied in the running cluster.
                properties:
                  agentPort:
                    description: "The node port that the konnectivity agents were given. Only hosted clusters with `portAllocation: Auto` have it."
                    format: int32
                    type: integer
                  childUID:
                    description: UID of the namespace `kube-system` of the cluster in which it was applied.
                    type: string
                  digest:
                    description: Digest of the configuration that was applied.
                    type: string
                required:
                - digest
                type: object
              externalManagedControlPlane:
                description: >-
                  Whether the controllers run without a kubelet, so that their Machines have no
                  Nodes.
                type: boolean
              health:
                description: What the health checks remember.
                properties:
                  failingSince:
                    description: Since when the scheduler or the controller manager has been failing.
                    format: date-time
                    type: string
                  ignored:
                    description: A configuration that k0s rejects.
                    properties:
                      cause:
                        description: The error that k0s reported.
                        type: string
                      digest:
                        description: Its digest.
                        type: string
                    required:
                    - digest
                    - cause
                    type: object
                  lastGoodSettings:
                    description: |-
                      The sections `scheduler`, `controllerManager` and `featureGates` of the k0s configuration with which the components
                      last worked, as JSON.
                    type: string
                  reachedEndpoint:
                    description: The published address at which the manager last reached this cluster.
                    type: string
                  rolledBack:
                    description: Settings that were taken back because they broke a component.
                    properties:
                      cause:
                        description: How the component failed.
                        type: string
                      digest:
                        description: Digest of these settings.
                        type: string
                      hasHelped:
                        description: Whether the components have worked since.
                        type: boolean
                      replacement:
                        description: The settings that are applied in their place, as JSON.
                        type: string
                      revisions:
                        description: The revisions of the replicas on which they failed.
                        items:
                          type: string
                        type: array
                    required:
                    - digest
                    - revisions
                    - hasHelped
                    - cause
                    - replacement
                    type: object
                type: object
              initialization:
                description: Steps of the initial provisioning that are complete.
                minProperties: 1
                properties:
                  controlPlaneInitialized:
                    description: The API has answered and its endpoint is known. Stays true from then on.
                    type: boolean
                type: object
              lastRemediation:
                description: The latest replacement of an unhealthy Machine, as long as its successor exists.
                properties:
                  machine:
                    default: ""
                    description: The name of the unhealthy Machine.
                    type: string
                  retryCount:
                    default: 0
                    description: How many replacements had failed in a row by then.
                    format: int32
                    type: integer
                  time:
                    description: When it was deleted.
                    format: date-time
                    type: string
                type: object
              observedGeneration:
                description: The `metadata.generation` of the spec that this status is based on.
                format: int64
                type: integer
              readyReplicas:
                description: Number of Machines that are Ready.
                format: int32
                type: integer
              replicas:
                description: Number of Machines, including those that are being deleted.
                format: int32
                type: integer
              restore:
                description: What a restore asks of the user. It is present with the condition `Restoring`.
                properties:
                  awaitedDeletions:
                    description: >-
                      The PVCs, pods or controller Machines that the user must delete before the
                      restore continues.
                    items:
                      description: An object in the namespace of the control plane.
                      properties:
                        name:
                          description: Its name.
                          type: string
                        uid:
                          description: Its UID.
                          type: string
                      required:
                      - name
                      - uid
                      type: object
                    type: array
                  confirmation:
                    description: >-
                      The value of the annotation `k0smotron.io/reinitialize` that starts a restore
                      of `spec.restore.snapshot`.
                    type: string
                  confirmationToKeepIdentity:
                    description: |-
                      The value that starts it as a migration instead of a copy: the cluster gets the CAs and Nodes of an original that
                      still exists.
                    type: string
                  observedGeneration:
                    description: The `metadata.generation` of the spec that this is based on.
                    format: int64
                    type: integer
                type: object
              selector:
                description: Label selector of the Machines, as a string.
                type: string
              upToDateReplicas:
                description: Number of Machines that match the spec.
                format: int32
                type: integer
              version:
                description: Lowest version of the Machines, in the notation of `spec.version`.
                type: string
              versions:
                description: Versions of the Machines, oldest first.
                items:
                  description: A version of Kubernetes, and how many replicas run it.
                  properties:
                    replicas:
                      description: How many replicas run it.
                      format: int32
                      type: integer
                    version:
                      description: The version, in the notation of `spec.version`.
                      type: string
                  required:
                  - version
                  - replicas
                  type: object
                type: array
            type: object
        type: object
        x-kubernetes-validations:
        - fieldPath: .spec.secretsEncryption.keyGeneration
          message: >-
            keyGeneration cannot be lowered or removed; keep it, or raise it to rotate the
            key
          rule: >-
            self.?spec.?secretsEncryption.?keyGeneration.orValue(0) >=
            oldSelf.?spec.?secretsEncryption.?keyGeneration.orValue(0) || (has(oldSelf.status) &&
            has(oldSelf.status.conditions) && oldSelf.status.conditions.exists(c, c.reason == 'InvalidSpec'
            || c.reason == 'ChangeRefused'))
    served: true
    storage: true
    subresources:
      scale:
        labelSelectorPath: .status.selector
        specReplicasPath: .spec.replicas
        statusReplicasPath: .status.replicas
      status: {}
  - additionalPrinterColumns:
    - jsonPath: .metadata.labels['cluster\.x-k8s\.io/cluster-name']
      name: Cluster
      type: string
    - jsonPath: .status.ready
      name: API Server Available
      type: boolean
    - jsonPath: .spec.replicas
      name: Desired
      priority: 10
      type: integer
    - jsonPath: .status.replicas
      name: Replicas
      type: integer
    - jsonPath: .status.readyReplicas
      name: Ready
      type: integer
    - jsonPath: .status.updatedReplicas
      name: Updated
      type: integer
    - jsonPath: .status.unavailableReplicas
      name: Unavailable
      type: integer
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    - jsonPath: .spec.version
      name: Version
      type: string
    - jsonPath: .status.conditions[?(@.type=='Paused')].status
      name: Paused
      priority: 10
      type: string
    deprecated: true
    deprecationWarning: controlplane.cluster.x-k8s.io/v1beta1 K0sControlPlane is deprecated; use v1beta2
    name: v1beta1
    schema:
      openAPIV3Schema:
        description: "The control plane of a Cluster API Cluster: k0s controllers that run on Machines."
        properties:
          apiVersion:
            description: The version of the schema of this object.
            type: string
          kind:
            description: The kind of this object.
            type: string
          metadata:
            type: object
          spec:
            description: Desired state of a control plane on Machines.
            properties:
              audit:
                description: Audit log in `/var/log/k0s-audit` on each host. A change replaces the Machines.
                properties:
                  enabled:
                    description: Whether requests are logged.
                    type: boolean
                  rules:
                    description: |-
                      Rules of an `audit.k8s.io/v1` Policy, at most 16 KiB as JSON. Default: metadata of all requests except health
                      checks and the system's lease renewals.
                    items:
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                    type: array
                required:
                - enabled
                type: object
              backup:
                description: Encrypted snapshots of the database in S3. A change restarts nothing.
                properties:
                  before:
                    description: |-
                      What waits until a Snapshot is stored: `MinorUpgrade` of k0s or of a hosted etcd, and `Deletion` of the control
                      plane. These Snapshots do not count towards `keep`. With `[]`, nothing waits. Default: both, unless the cluster
                      has a time to live or cannot be backed up; a deletion then goes on if its Snapshot keeps failing.
                    items:
                      description: What cannot be taken back without a Snapshot.
                      enum:
                      - MinorUpgrade
                      - Deletion
                      type: string
                    type: array
                  encryptionSecretName:
                    description: |-
                      A Secret in this namespace whose key `identity` holds the output of `age-keygen`. Of several identities, the
                      first encrypts and all decrypt. Keep a copy elsewhere: no snapshot can be restored without it.
                    type: string
                  keep:
                    description: >-
                      How many scheduled and final Snapshots are kept. Older ones are deleted with
                      their files. Default 14.
                    format: int32
                    minimum: 1.0
                    type: integer
                  s3:
                    description: The bucket.
                    properties:
                      bucket:
                        description: Name of the bucket, which must exist.
                        type: string
                      endpoint:
                        description: "URL of the store, e.g. `https://s3.example.com`, without the bucket. A bare host name means HTTPS. Default: AWS."
                        type: string
                      prefix:
                        description: "Files are stored under `<prefix>/<namespace>/<cluster>/`. Default: no prefix."
                        type: string
                      region:
                        description: "Region of the bucket. Default: the one in an endpoint of AWS, else `us-east-1`."
                        type: string
                      secretName:
                        description: |-
                          A Secret in this namespace with the keys `AWS_ACCESS_KEY_ID` and `AWS_SECRET_ACCESS_KEY`, or with `AWS_ROLE_ARN`.
                          Optional keys say how to connect: `AWS_SESSION_TOKEN`, `sessionMinutes`, `ca.crt`, `addressing` (`path` or
                          `virtual`), `proxy`, `machineProxy` and `conditionalWrites`.
                        type: string
                    required:
                    - bucket
                    - secretName
                    type: object
                  schedule:
                    description: |-
                      When Snapshots are taken, as for a CronJob, e.g. `0 */6 * * *`. The first is taken at once, and later
                      ones up to five minutes after their time. Default `@daily`; `""` means on request only.
                    type: string
                  timeZone:
                    description: The time zone of `schedule`, such as `Europe/Oslo`. Default UTC.
                    type: string
                required:
                - encryptionSecretName
                - s3
                type: object
              k0sConfigSpec:
                description: How k0s is installed and configured on each host.
                properties:
                  args:
                    description: Additional arguments of `k0s install controller`, e.g. `--enable-worker`.
                    items:
                      type: string
                    type: array
                  customUserDataRef:
                    description: >-
                      Secret or ConfigMap with your own user data. It is merged with the generated
                      one, and ignored with Ignition.
                    properties:
                      configMapRef:
                        description: A key of a ConfigMap (`data` or `binaryData`) in the namespace of the Cluster.
                        properties:
                          key:
                            description: Key in its data.
                            type: string
                          name:
                            description: Name of the object.
                            type: string
                        required:
                        - name
                        - key
                        type: object
                      secretRef:
                        description: A key of a Secret in the namespace of the Cluster.
                        properties:
                          key:
                            description: Key in its data.
                            type: string
                          name:
                            description: Name of the object.
                            type: string
                        required:
                        - name
                        - key
                        type: object
                    type: object
                  downloadSHA256:
                    additionalProperties:
                      type: string
                    description: |-
                      SHA-256 of the binary for each architecture (`amd64`, `arm64`, `arm`). If any is given, new hosts and updates in
                      place install only a binary that has the checksum for its architecture.
                    type: object
                  downloadURL:
                    description: |-
                      URL from which the binary is downloaded (`https`, `http` or `oci`). In the first two, `{version}` stands for the
                      version and `{arch}` for `amd64`, `arm64` or `arm`. Default: the script at `https://get.k0s.sh` downloads it.
                    type: string
                    x-kubernetes-validations:
                    - message: downloadURL must begin with https://, http:// or oci://
                      rule: self == '' || self.matches('^(https?|oci)://([^\\s]+|[^\\s]*[$`{].*)$')
                  failOnCommandError:
                    description: |-
                      Whether the bootstrap stops if one of `preStartCommands` and `postStartCommands` fails. Default: true for
                      RemoteMachines, which show the failure in a condition; false for other hosts.
                    type: boolean
                  files:
                    description: Files that are written to the host before k0s is installed.
                    items:
                      description: A file that is written to the host before k0s starts.
                      properties:
                        content:
                          description: Content of the file. Exactly one of `content` and `contentFrom` must be set.
                          type: string
                        contentFrom:
                          description: >-
                            Secret or ConfigMap with the content. It is read when the bootstrap data is
                            created.
                          properties:
                            configMapRef:
                              description: A key of a ConfigMap (`data` or `binaryData`) in the namespace of the Cluster.
                              properties:
                                key:
                                  description: Key in its data.
                                  type: string
                                name:
                                  description: Name of the object.
                                  type: string
                              required:
                              - name
                              - key
                              type: object
                            secretRef:
                              description: A key of a Secret in the namespace of the Cluster.
                              properties:
                                key:
                                  description: Key in its data.
                                  type: string
                                name:
                                  description: Name of the object.
                                  type: string
                              required:
                              - name
                              - key
                              type: object
                          type: object
                        path:
                          description: Absolute path of the file on the host. Each path can be used once.
                          type: string
                        permissions:
                          description: Permissions as an octal number in quotes, e.g. `"0600"`. Default `"0644"`.
                          type: string
                        rendering:
                          description: |-
                            Whether expressions in `{{ }}` are left unchanged (`Literal`) or replaced by cloud-init (`Jinja`). Default
                            `Auto`: replaced if `content` uses instance data or a raw block.
                          enum:
                          - Auto
                          - Literal
                          - Jinja
                          type: string
                      type: object
                      x-kubernetes-validations:
                      - message: exactly one of content and contentFrom must be given
                        rule: "has(self.contentFrom) ? (!has(self.content) || self.content == '') : has(self.content)"
                    type: array
                  ignition:
                    description: Settings for type `ignition`.
                    properties:
                      additionalConfig:
                        description: |-
                          A complete Butane document in YAML, or an Ignition config in JSON. It is merged into the generated config. Local
                          files, `boot_device`, `grub` and experimental versions are refused.
                        type: string
                      variant:
                        description: "Butane variant: the operating system of the host."
                        enum:
                        - fcos
                        - flatcar
                        - openshift
                        - r4e
                        - fiot
                        type: string
                      version:
                        description: >-
                          Butane version, e.g. `1.1.0`. It determines the version of the Ignition
                          specification, from 3.0 to 3.5.
                        type: string
                    required:
                    - variant
                    - version
                    type: object
                  k0s:
                    description: "Configuration of k0s: a ClusterConfig, in which `apiVersion` and `kind` may be left out."
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                  k0sInstallDir:
                    default: /usr/local/bin
                    description: |-
                      Directory on the host to which the binary `k0s` is downloaded, or in which it already is. Default
                      `/usr/local/bin`, which means `/opt/bin` if k0s is downloaded to a host with Ignition variant `flatcar`.
                    type: string
                    x-kubernetes-validations:
                    - message: k0sInstallDir must be an absolute path without a line break
                      rule: self == '' || self.matches('^(/|[A-Za-z]:[\\\\/])[^\\n\\x00]*$')
                  nodeAddress:
                    description: "The address of the API server, etcd and the Node. Default: k0s takes the first interface, whatever the routes are."
                    properties:
                      ipv4:
                        description: >-
                          Up to 256 interface names, IPv4 subnets or IPv4 addresses. Each host uses the
                          first that it has.
                        items:
                          type: string
                        type: array
                      ipv6:
                        description: The same for IPv6.
                        items:
                          type: string
                        type: array
                    type: object
                  postStartCommands:
                    description: >-
                      Commands that run after k0s has been started, in the same way as
                      `preStartCommands`.
                    items:
                      type: string
                    type: array
                  preInstalledK0s:
                    description: "Whether the binary `k0s` is already on the host. Default false: it is downloaded."
                    type: boolean
                  preStartCommands:
                    description: |-
                      Commands that run before k0s is downloaded. Each runs in its own shell, which starts with the working
                      directory and the variables of the previous one.
                    items:
                      type: string
                    type: array
                  provisioner:
                    description: "Format of the bootstrap data. Default: cloud-config for Linux."
                    properties:
                      platform:
                        description: >-
                          Operating system of the host. Default `linux`; `windows` is experimental, and
                          only for workers.
                        enum:
                        - linux
                        - windows
                        type: string
                      type:
                        description: >-
                          Format of the bootstrap data. Default `cloud-config`; `powershell` and
                          `powershell-xml` are for Windows.
                        enum:
                        - cloud-config
                        - ignition
                        - powershell
                        - powershell-xml
                        type: string
                    type: object
                    x-kubernetes-validations:
                    - message: >-
                        provisioner.type powershell and powershell-xml require provisioner.platform
                        windows
                      rule: "!has(self.type) || !self.type.startsWith('powershell') || (has(self.platform) && self.platform == 'windows')"
                  secretMetadata:
                    description: Labels and annotations of the Secret with the bootstrap data.
                    properties:
                      annotations:
                        additionalProperties:
                          type: string
                        description: Annotations to set.
                        type: object
                      labels:
                        additionalProperties:
                          type: string
                        description: Labels to set.
                        type: object
                    type: object
                  shellExpansion:
                    description: |-
                      Whether the host's shell expands `$(...)` and variables in `args` and `downloadURL`. Whoever can set these, also
                      through a ClusterClass variable, can then run commands as root. Default: the manager's
                      `--bootstrap-shell-expansion`, which is false.
                    type: boolean
                  tunneling:
                    description: >-
                      A tunnel through which the management cluster reaches the API server. It needs
                      a K0sControlPlane.
                    properties:
                      clientImage:
                        description: The same for `frpc`. A change replaces the Machines.
                        type: string
                      enabled:
                        default: false
                        description: |-
                          Whether there is a tunnel. Default false. Its client is a pod, so controllers need
                          `--enable-worker` unless the endpoint can be reached too.
                        type: boolean
                      mode:
                        default: tunnel
                        description: How clients use the tunnel. Default `tunnel`.
                        enum:
                        - tunnel
                        - proxy
                        type: string
                      serverAddress:
                        description: |-
                          DNS name or IP address at which hosts reach the server of the tunnel. Default: that of a node of the management
                          cluster, of the load balancer or of the Service, depending on `serviceType`. A change replaces the Machines.
                        type: string
                      serverImage:
                        description: "Image with `frps` in its `PATH`, in version 0.64 or later. Default: the official one."
                        type: string
                      serverNodePort:
                        default: 31700
                        description: |-
                          Port to which the clients of the tunnel connect. Default 31700; with 0, Kubernetes chooses a node port, and other
                          types of Services use 7000. A change replaces the Machines.
                        format: int32
                        type: integer
                        x-kubernetes-validations:
                        - message: serverNodePort must be between 0 and 65535
                          rule: self >= 0 && self <= 65535
                      serviceType:
                        description: Type of the Service that has both ports. Default `NodePort`.
                        enum:
                        - ClusterIP
                        - NodePort
                        - LoadBalancer
                        type: string
                      tunnelingNodePort:
                        default: 31443
                        description: |-
                          Port at which the API server is reached through the tunnel. Default 31443; with 0, Kubernetes chooses a node port,
                          and other types of Services use 6443.
                        format: int32
                        type: integer
                        x-kubernetes-validations:
                        - message: tunnelingNodePort must be between 0 and 65535
                          rule: self >= 0 && self <= 65535
                    type: object
                  useSystemHostname:
                    default: false
                    description: >-
                      Whether the Node gets the name of the host instead of the name of the Machine.
                      Default false.
                    type: boolean
                  workingDir:
                    description: >-
                      Directory on the host for the configuration `k0s.yaml` and the join token
                      `k0s.token`. Default `/etc`.
                    type: string
                    x-kubernetes-validations:
                    - message: workingDir must be an absolute path without a line break
                      rule: self == '' || self.matches('^(/|[A-Za-z]:[\\\\/])[^\\n\\x00]*$')
                type: object
                x-kubernetes-validations:
                - message: provisioner.type ignition requires the field ignition
                  optionalOldSelf: true
                  rule: >-
                    (oldSelf.hasValue() && (has(oldSelf.value().provisioner) &&
                    has(oldSelf.value().provisioner.type) && oldSelf.value().provisioner.type == 'ignition' &&
                    !has(oldSelf.value().ignition))) || !(has(self.provisioner) && has(self.provisioner.type)
                    && self.provisioner.type == 'ignition' && !has(self.ignition))
              kubeconfigSecretMetadata:
                description: Labels and annotations of the Secret with the kubeconfig.
                properties:
                  annotations:
                    additionalProperties:
                      type: string
                    description: Annotations to set.
                    type: object
                  labels:
                    additionalProperties:
                      type: string
                    description: Labels to set.
                    type: object
                type: object
              machineNaming:
                description: How the Machines are named.
                properties:
                  template:
                    description: |-
                      Template of the names of new Machines. It must contain `{{ .random }}`, which becomes five characters, and may
                      contain `{{ .cluster.name }}` and `{{ .k0sControlPlane.name }}`. A name of more than 63 characters is cut and ends
                      with the random ones. Default `{{ .k0sControlPlane.name }}-{{ .random }}`.
                    maxLength: 256
                    type: string
                    x-kubernetes-validations:
                    - message: template must contain {{ .random }}, so that each Machine gets a name of its own
                      rule: self == '' || self.matches('[{][{] *[.]random *[}][}]')
                type: object
              machineTemplate:
                description: What the Machines are created from.
                properties:
                  infrastructureRef:
                    description: >-
                      The template of the infrastructure machines, unless `spec.infrastructureRef` is
                      set.
                    properties:
                      apiGroup:
                        description: "Its API group. Default: the group in `apiVersion`."
                        type: string
                      apiVersion:
                        description: >-
                          Its API group and a version. The version that is used is the one that fulfils
                          the contract of Cluster API.
                        type: string
                      fieldPath:
                        description: Has no effect.
                        type: string
                      kind:
                        description: Its kind, e.g. `RemoteMachineTemplate`.
                        type: string
                      name:
                        description: Its name.
                        type: string
                      namespace:
                        description: "Has no effect: the template is in the namespace of the control plane."
                        type: string
                      resourceVersion:
                        description: Has no effect.
                        type: string
                      uid:
                        description: Has no effect.
                        type: string
                    type: object
                    x-kubernetes-map-type: atomic
                  metadata:
                    description: |-
                      Labels and annotations of the Machines, their infrastructure machines and their K0sControllerConfigs. The label
                      `cluster.x-k8s.io/control-plane` may be empty or `"true"`. By default it stays as it is on the existing Machines;
                      in a new cluster it is empty with a ClusterClass, and otherwise `"true"`.
                    properties:
                      annotations:
                        additionalProperties:
                          type: string
                        description: Annotations to set.
                        type: object
                      labels:
                        additionalProperties:
                          type: string
                        description: Labels to set.
                        type: object
                    type: object
                  nodeDeletionTimeout:
                    description: >-
                      How long the deletion of the Node object is tried, unless
                      `spec.deletion.nodeDeletionTimeoutSeconds` is set.
                    type: string
                    x-kubernetes-validations:
                    - message: nodeDeletionTimeout must be a duration such as 90s or 10m; 0s means no limit
                      rule: >-
                        self == '' ||
                        self.matches('^[+]?(0|(([0-9]+[.]?[0-9]*|[.][0-9]+)([nuµμm]?s|m|h))+)$')
                  nodeDrainTimeout:
                    description: >-
                      How long the Node is drained, e.g. `10m`, unless
                      `spec.deletion.nodeDrainTimeoutSeconds` is set.
                    type: string
                    x-kubernetes-validations:
                    - message: nodeDrainTimeout must be a duration such as 90s or 10m; 0s means no limit
                      rule: >-
                        self == '' ||
                        self.matches('^[+]?(0|(([0-9]+[.]?[0-9]*|[.][0-9]+)([nuµμm]?s|m|h))+)$')
                  nodeVolumeDetachTimeout:
                    description: >-
                      How long its volumes may take to detach, unless
                      `spec.deletion.nodeVolumeDetachTimeoutSeconds` is set.
                    type: string
                    x-kubernetes-validations:
                    - message: nodeVolumeDetachTimeout must be a duration such as 90s or 10m; 0s means no limit
                      rule: >-
                        self == '' ||
                        self.matches('^[+]?(0|(([0-9]+[.]?[0-9]*|[.][0-9]+)([nuµμm]?s|m|h))+)$')
                  readinessGates:
                    description: Further conditions that count for the condition `Ready` of a Machine.
                    items:
                      description: A condition of a Machine that counts for its condition `Ready`.
                      properties:
                        conditionType:
                          description: The type of the condition.
                          maxLength: 316
                          minLength: 1
                          type: string
                        polarity:
                          description: >-
                            Whether the condition must be true (`Positive`, the default) or false
                            (`Negative`).
                          enum:
                          - Positive
                          - Negative
                          type: string
                      required:
                      - conditionType
                      type: object
                    maxItems: 32
                    type: array
                    x-kubernetes-list-map-keys:
                    - conditionType
                    x-kubernetes-list-type: map
                  spec:
                    description: The spec of the Machines.
                    properties:
                      deletion:
                        description: Time limits for the deletion of a Machine, in seconds.
                        properties:
                          nodeDeletionTimeoutSeconds:
                            description: For deleting the Node object.
                            format: int32
                            minimum: 0.0
                            type: integer
                          nodeDrainTimeoutSeconds:
                            description: For draining the Node.
                            format: int32
                            minimum: 0.0
                            type: integer
                          nodeVolumeDetachTimeoutSeconds:
                            description: For detaching its volumes.
                            format: int32
                            minimum: 0.0
                            type: integer
                        type: object
                      infrastructureRef:
                        description: The template of the infrastructure machines.
                        properties:
                          apiGroup:
                            description: Its API group, e.g. `infrastructure.cluster.x-k8s.io`.
                            type: string
                          kind:
                            description: Its kind, e.g. `RemoteMachineTemplate`.
                            type: string
                          name:
                            description: Its name.
                            type: string
                        required:
                        - apiGroup
                        - kind
                        - name
                        type: object
                    type: object
                  taints:
                    description: >-
                      Taints of the Nodes. They require the feature gate `MachineTaintPropagation` of
                      Cluster API.
                    items:
                      description: A taint that Cluster API puts on the Node of a Machine.
                      properties:
                        effect:
                          description: Its effect on pods that do not tolerate it.
                          enum:
                          - NoSchedule
                          - PreferNoSchedule
                          - NoExecute
                          type: string
                        key:
                          description: The key of the taint.
                          maxLength: 317
                          minLength: 1
                          type: string
                        propagation:
                          description: >-
                            Whether the taint is kept on the Node (`Always`) or added only once
                            (`OnInitialization`).
                          enum:
                          - Always
                          - OnInitialization
                          type: string
                        value:
                          description: Its value.
                          maxLength: 63
                          minLength: 1
                          type: string
                      required:
                      - key
                      - effect
                      - propagation
                      type: object
                    maxItems: 64
                    type: array
                    x-kubernetes-list-map-keys:
                    - key
                    - effect
                    x-kubernetes-list-type: map
                type: object
                x-kubernetes-validations:
                - message: >-
                    machineTemplate.spec.infrastructureRef is required; name a template of
                    infrastructure machines, such as a RemoteMachineTemplate
                  rule: >-
                    has(self.infrastructureRef) || (has(self.spec) &&
                    has(self.spec.infrastructureRef))
              remediation:
                description: Limits for the replacement of unhealthy Machines.
                properties:
                  joinTimeoutSeconds:
                    description: |-
                      Seconds that a controller may take to join once it has bootstrap data, including the time in which its host is
                      installed and boots. Be generous: a join that is interrupted can block etcd. Default 1200.
                    format: int32
                    minimum: 60.0
                    type: integer
                  lostNodeTimeoutSeconds:
                    description: |-
                      Seconds after which a controller whose lease has expired is replaced without a MachineHealthCheck. If it is set,
                      so is one that has not joined a running cluster within `joinTimeoutSeconds`. Default: never.
                    format: int32
                    minimum: 30.0
                    type: integer
                  maxRetry:
                    description: "How often a replacement that fails is replaced in turn. Default: no limit."
                    format: int32
                    minimum: 0.0
                    type: integer
                  minHealthyPeriodSeconds:
                    description: >-
                      Seconds after which the failure of a replacement no longer counts as a retry.
                      Default 3600.
                    format: int32
                    minimum: 0.0
                    type: integer
                  retryPeriodSeconds:
                    description: Seconds between such retries. Default 0.
                    format: int32
                    minimum: 0.0
                    type: integer
                type: object
              replicas:
                default: 1
                description: |-
                  Number of controllers. Default 1. With etcd, use an odd number: an even one survives no more failures than the
                  odd one below it.
                format: int32
                type: integer
                x-kubernetes-validations:
                - message: replicas must be at least 1; to remove the control plane, delete the Cluster
                  rule: self >= 1
              restore:
                description: |-
                  The Snapshot from which a new cluster starts. A cluster that has served is restored only after the annotation
                  `k0smotron.io/reinitialize` is set to the value that the condition `Restoring` shows.
                properties:
                  snapshot:
                    description: Name of a Snapshot in this namespace.
                    type: string
                type: object
              rollout:
                description: Further causes for replacing Machines.
                properties:
                  after:
                    description: Machines that are older than this time are replaced once it has passed.
                    format: date-time
                    type: string
                  before:
                    description: Machines are replaced before something expires.
                    properties:
                      certificatesExpiryDays:
                        description: |-
                          So many days before their certificates expire. That is their lifetime after the creation of the Machine, unless
                          it has the annotation `machine.cluster.x-k8s.io/certificates-expiry`.
                        format: int32
                        minimum: 7.0
                        type: integer
                    type: object
                  includeNodeLocalConfig:
                    description: |-
                      What follows a change of the part of the k0s configuration that k0s reads only at its start. By default it reaches
                      all controllers, by a restart of k0s where possible, and otherwise by new Machines. With true, every difference
                      replaces Machines. With false, only new Machines get the change.
                    type: boolean
                  includeReferencedContent:
                    description: |-
                      Whether changed content behind `contentFrom` or `customUserDataRef` replaces Machines. The Secret or ConfigMap
                      needs the label `cluster.x-k8s.io/cluster-name`. Default false.
                    type: boolean
                  replaceFirstMachine:
                    description: |-
                      Whether the Machine that initializes or restores the cluster is replaced once, and the others get no key of a CA
                      in their bootstrap data. Set it where the infrastructure keeps user data readable, as clouds do. It has no effect
                      on Machines that exist. Default false.
                    type: boolean
                type: object
              secretsEncryption:
                description: >-
                  Encrypts the cluster's Secrets at rest, with keys in the Secret
                  `<cluster>-encryption`. It cannot be removed.
                properties:
                  keyGeneration:
                    default: 1
                    description: Raise it to rotate the key. It cannot be lowered. Default 1.
                    format: int32
                    minimum: 1.0
                    type: integer
                type: object
              updateStrategy:
                default: InPlace
                description: |-
                  How existing controllers are updated. Default `InPlace`, which changes only the version on the same hosts and
                  otherwise acts like `Recreate`. So does `RecreateDeleteFirst` with fewer than three replicas.
                enum:
                - InPlace
                - Recreate
                - RecreateDeleteFirst
                type: string
              version:
                description: |-
                  Version of k0s, e.g. `v1.36.3+k0s.0`. Without a suffix, `+k0s.0` is used. If it is not set, the controller
                  writes the version of the existing Machines here, or for a new cluster the default of its release.
                type: string
                x-kubernetes-validations:
                - message: version must look like v1.34.1+k0s.0
                  rule: >-
                    self.matches('^v?[0-9]+\\.[0-9]+\\.[0-9]+(-[0-9A-Za-z.]+)?([-+]k0s(\\.[0-9]+)?)?$')
            required:
            - k0sConfigSpec
            - machineTemplate
            type: object
            x-kubernetes-validations:
            - message: >-
                replicas must be 1 with --single, because no other controller can join; use
                --enable-worker --no-taints instead
              optionalOldSelf: true
              rule: >-
                (oldSelf.hasValue() && (oldSelf.value().replicas > 1 &&
                has(self.k0sConfigSpec.args) && has(oldSelf.value().k0sConfigSpec.args) && self.k0sConfigSpec.args ==
                oldSelf.value().k0sConfigSpec.args)) || (!(self.replicas > 1 &&
                has(self.k0sConfigSpec.args) && '--single' in self.k0sConfigSpec.args))
            - message: >-
                UpdateStrategy Recreate strategy is not allowed when the cluster is running in
                single mode; updateStrategy must be InPlace with --single, because no other
                controller can take over the data
              optionalOldSelf: true
              rule: >-
                (oldSelf.hasValue() && (oldSelf.value().updateStrategy != 'InPlace' &&
                has(self.k0sConfigSpec.args) && has(oldSelf.value().k0sConfigSpec.args) &&
                self.k0sConfigSpec.args == oldSelf.value().k0sConfigSpec.args)) || (!(self.updateStrategy !=
                'InPlace' && has(self.k0sConfigSpec.args) && '--single' in self.k0sConfigSpec.args))
            - message: >-
                k0sConfigSpec.provisioner.platform must not be windows, where k0s runs only as
                a worker; use linux
              optionalOldSelf: true
              rule: >-
                (oldSelf.hasValue() && (has(oldSelf.value().k0sConfigSpec.provisioner) &&
                has(oldSelf.value().k0sConfigSpec.provisioner.platform) &&
                oldSelf.value().k0sConfigSpec.provisioner.platform == 'windows')) || (!(has(self.k0sConfigSpec.provisioner)
                && has(self.k0sConfigSpec.provisioner.platform) &&
                self.k0sConfigSpec.provisioner.platform == 'windows'))
          status:
            default:
              initialization:
                controlPlaneInitialized: false
              version: ""
              initialized: false
              ready: false
            description: Observed state of a K0sControlPlane.
            properties:
              availableReplicas:
                description: Number of Machines that are Available.
                format: int32
                type: integer
              conditions:
                description: Conditions of the control plane.
                items:
                  description: >-
                    Condition contains details for one aspect of the current state of this API
                    Resource.
                  properties:
                    lastTransitionTime:
                      format: date-time
                      type: string
                    message:
                      maxLength: 32768
                      type: string
                    observedGeneration:
                      format: int64
                      minimum: 0.0
                      type: integer
                    reason:
                      maxLength: 1024
                      minLength: 1
                      pattern: ^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$
                      type: string
                    status:
                      enum:
                      - "True"
                      - "False"
                      - Unknown
                      type: string
                    type:
                      maxLength: 316
                      pattern: >-
                        ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])$
                      type: string
                  required:
                  - lastTransitionTime
                  - message
                  - reason
                  - status
                  - type
                  type: object
                type: array
              dynamicConfig:
                description: The part of the k0s configuration that was applied in the running cluster.
                properties:
                  agentPort:
                    description: "The node port that the konnectivity agents were given. Only hosted clusters with `portAllocation: Auto` have it."
                    format: int32
                    type: integer
                  childUID:
                    description: UID of the namespace `kube-system` of the cluster in which it was applied.
                    type: string
                  digest:
                    description: Digest of the configuration that was applied.
                    type: string
                required:
                - digest
                type: object
              externalManagedControlPlane:
                description: >-
                  Whether the controllers run without a kubelet, so that their Machines have no
                  Nodes.
                type: boolean
              health:
                description: What the health checks remember.
                properties:
                  failingSince:
                    description: Since when the scheduler or the controller manager has been failing.
                    format: date-time
                    type: string
                  ignored:
                    description: A configuration that k0s rejects.
                    properties:
                      cause:
                        description: The error that k0s reported.
                        type: string
                      digest:
                        description: Its digest.
                        type: string
                    required:
                    - digest
                    - cause
                    type: object
                  lastGoodSettings:
                    description: |-
                      The sections `scheduler`, `controllerManager` and `featureGates` of the k0s configuration with which the components
                      last worked, as JSON.
                    type: string
                  reachedEndpoint:
                    description: The published address at which the manager last reached this cluster.
                    type: string
                  rolledBack:
                    description: Settings that were taken back because they broke a component.
                    properties:
                      cause:
                        description: How the component failed.
                        type: string
                      digest:
                        description: Digest of these settings.
                        type: string
                      hasHelped:
                        description: Whether the components have worked since.
                        type: boolean
                      replacement:
                        description: The settings that are applied in their place, as JSON.
                        type: string
                      revisions:
                        description: The revisions of the replicas on which they failed.
                        items:
                          type: string
                        type: array
                    required:
                    - digest
                    - revisions
                    - hasHelped
                    - cause
                    - replacement
                    type: object
                type: object
              initialization:
                description: Steps of the initial provisioning that are complete.
                properties:
                  controlPlaneInitialized:
                    description: The API has answered and its endpoint is known. Stays true from then on.
                    type: boolean
                type: object
              initialized:
                description: The same as `initialization.controlPlaneInitialized`.
                type: boolean
              lastRemediation:
                description: The latest replacement of an unhealthy Machine, as long as its successor exists.
                properties:
                  machine:
                    default: ""
                    description: The name of the unhealthy Machine.
                    type: string
                  retryCount:
                    default: 0
                    description: How many replacements had failed in a row by then.
                    format: int32
                    type: integer
                  time:
                    description: When it was deleted.
                    format: date-time
                    type: string
                type: object
              observedGeneration:
                description: The `metadata.generation` of the spec that this status is based on.
                format: int64
                type: integer
              ready:
                description: Whether a replica is ready.
                type: boolean
              readyReplicas:
                description: Number of Machines that are Ready.
                format: int32
                type: integer
              replicas:
                description: Number of Machines, including those that are being deleted.
                format: int32
                type: integer
              restore:
                description: What a restore asks of the user. It is present with the condition `Restoring`.
                properties:
                  awaitedDeletions:
                    description: >-
                      The PVCs, pods or controller Machines that the user must delete before the
                      restore continues.
                    items:
                      description: An object in the namespace of the control plane.
                      properties:
                        name:
                          description: Its name.
                          type: string
                        uid:
                          description: Its UID.
                          type: string
                      required:
                      - name
                      - uid
                      type: object
                    type: array
                  confirmation:
                    description: >-
                      The value of the annotation `k0smotron.io/reinitialize` that starts a restore
                      of `spec.restore.snapshot`.
                    type: string
                  confirmationToKeepIdentity:
                    description: |-
                      The value that starts it as a migration instead of a copy: the cluster gets the CAs and Nodes of an original that
                      still exists.
                    type: string
                  observedGeneration:
                    description: The `metadata.generation` of the spec that this is based on.
                    format: int64
                    type: integer
                type: object
              selector:
                description: Label selector of the Machines, as a string.
                type: string
              unavailableReplicas:
                description: Number of replicas that are not available.
                format: int32
                type: integer
              updatedReplicas:
                description: Number of Machines that match the spec.
                format: int32
                type: integer
              version:
                description: Lowest version of the Machines, in the notation of `spec.version`.
                type: string
              versions:
                description: Versions of the Machines, oldest first.
                items:
                  description: A version of Kubernetes, and how many replicas run it.
                  properties:
                    replicas:
                      description: How many replicas run it.
                      format: int32
                      type: integer
                    version:
                      description: The version, in the notation of `spec.version`.
                      type: string
                  required:
                  - version
                  - replicas
                  type: object
                type: array
            type: object
        type: object
        x-kubernetes-validations:
        - fieldPath: .spec.secretsEncryption.keyGeneration
          message: >-
            keyGeneration cannot be lowered or removed; keep it, or raise it to rotate the
            key
          rule: >-
            self.?spec.?secretsEncryption.?keyGeneration.orValue(0) >=
            oldSelf.?spec.?secretsEncryption.?keyGeneration.orValue(0) || (has(oldSelf.status) &&
            has(oldSelf.status.conditions) && oldSelf.status.conditions.exists(c, c.reason == 'InvalidSpec'
            || c.reason == 'ChangeRefused'))
    served: true
    storage: false
    subresources:
      scale:
        labelSelectorPath: .status.selector
        specReplicasPath: .spec.replicas
        statusReplicasPath: .status.replicas
      status: {}
