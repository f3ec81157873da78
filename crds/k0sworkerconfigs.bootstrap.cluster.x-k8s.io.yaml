# Generated from crates/api; do not edit. UPDATE_CRDS=1 cargo test -p api --test crds
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  labels:
    cluster.x-k8s.io/provider: k0sproject-k0smotron
    cluster.x-k8s.io/v1beta1: v1beta1
    cluster.x-k8s.io/v1beta2: v1beta2
  name: k0sworkerconfigs.bootstrap.cluster.x-k8s.io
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
  group: bootstrap.cluster.x-k8s.io
  names:
    categories:
    - cluster-api
    - k0smotron
    kind: K0sWorkerConfig
    listKind: K0sWorkerConfigList
    plural: k0sworkerconfigs
    singular: k0sworkerconfig
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .metadata.labels['cluster\.x-k8s\.io/cluster-name']
      name: Cluster
      type: string
    - jsonPath: .status.initialization.dataSecretCreated
      name: Ready
      type: boolean
    - jsonPath: .status.dataSecretName
      name: Data secret
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1beta2
    schema:
      openAPIV3Schema:
        description: Describes how a host becomes a worker node.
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
            description: >-
              Describes how a host becomes a worker node. The bootstrap data is created once;
              later changes do not affect it.
            properties:
              args:
                description: Additional arguments of `k0s install worker`.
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
                description: "The address of the Node. Default: that of the default route. Linux only."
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
              useSystemHostname:
                default: false
                description: >-
                  Whether the Node gets the name of the host instead of the name of the Machine.
                  Default false.
                type: boolean
              version:
                description: "Version of k0s, e.g. `v1.34.1+k0s.0`. Default: the version of the Machine, or else that of the control plane."
                type: string
                x-kubernetes-validations:
                - message: version must look like v1.34.1+k0s.0
                  rule: >-
                    self == '' ||
                    self.matches('^v?[0-9]+\\.[0-9]+\\.[0-9]+(-[0-9A-Za-z.]+)?([-+]k0s(\\.[0-9]+)?)?$')
              workingDir:
                description: "Directory on the host for the join token. Default: the token is stored in `/etc/k0s.token`."
                type: string
                x-kubernetes-validations:
                - message: workingDir must be an absolute path without a line break
                  rule: self == '' || self.matches('^(/|[A-Za-z]:[\\\\/])[^\\n\\x00]*$')
            type: object
          status:
            description: Observed state of a K0sWorkerConfig or K0sControllerConfig.
            properties:
              conditions:
                description: Conditions of the config.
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
              dataSecretName:
                description: Name of the Secret with the bootstrap data.
                type: string
              initialization:
                description: Steps of the initial provisioning that are complete.
                properties:
                  dataSecretCreated:
                    description: The Secret with the bootstrap data exists.
                    type: boolean
                type: object
              observedGeneration:
                description: The `metadata.generation` of the spec that this status is based on.
                format: int64
                type: integer
            type: object
        type: object
    served: true
    storage: true
    subresources:
      status: {}
  - additionalPrinterColumns:
    - jsonPath: .metadata.labels['cluster\.x-k8s\.io/cluster-name']
      name: Cluster
      type: string
    - jsonPath: .status.ready
      name: Ready
      type: boolean
    - jsonPath: .status.dataSecretName
      name: Data secret
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    deprecated: true
    deprecationWarning: bootstrap.cluster.x-k8s.io/v1beta1 K0sWorkerConfig is deprecated; use v1beta2
    name: v1beta1
    schema:
      openAPIV3Schema:
        description: Describes how a host becomes a worker node.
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
            description: >-
              Describes how a host becomes a worker node. The bootstrap data is created once;
              later changes do not affect it.
            properties:
              args:
                description: Additional arguments of `k0s install worker`.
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
                description: "The address of the Node. Default: that of the default route. Linux only."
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
              useSystemHostname:
                default: false
                description: >-
                  Whether the Node gets the name of the host instead of the name of the Machine.
                  Default false.
                type: boolean
              version:
                description: "Version of k0s, e.g. `v1.34.1+k0s.0`. Default: the version of the Machine, or else that of the control plane."
                type: string
                x-kubernetes-validations:
                - message: version must look like v1.34.1+k0s.0
                  rule: >-
                    self == '' ||
                    self.matches('^v?[0-9]+\\.[0-9]+\\.[0-9]+(-[0-9A-Za-z.]+)?([-+]k0s(\\.[0-9]+)?)?$')
              workingDir:
                description: "Directory on the host for the join token. Default: the token is stored in `/etc/k0s.token`."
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
          status:
            description: Observed state of a K0sWorkerConfig or K0sControllerConfig.
            properties:
              conditions:
                description: Conditions of the config.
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
              dataSecretName:
                description: Name of the Secret with the bootstrap data.
                type: string
              initialization:
                description: Steps of the initial provisioning that are complete.
                properties: {}
                type: object
              observedGeneration:
                description: The `metadata.generation` of the spec that this status is based on.
                format: int64
                type: integer
              ready:
                description: The Secret with the bootstrap data exists.
                type: boolean
            type: object
        type: object
    served: true
    storage: false
    subresources:
      status: {}
