# Generated from crates/api; do not edit. UPDATE_CRDS=1 cargo test -p api --test crds
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  labels:
    cluster.x-k8s.io/provider: k0sproject-k0smotron
    cluster.x-k8s.io/v1beta1: v1beta1
    cluster.x-k8s.io/v1beta2: v1beta2
    clusterctl.cluster.x-k8s.io/move: ""
  name: pooledremotemachines.infrastructure.cluster.x-k8s.io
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
  group: infrastructure.cluster.x-k8s.io
  names:
    categories:
    - cluster-api
    - k0smotron
    kind: PooledRemoteMachine
    listKind: PooledRemoteMachineList
    plural: pooledremotemachines
    singular: pooledremotemachine
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.machine.address
      name: Address
      type: string
    - jsonPath: .status.reserved
      name: Reserved
      type: string
    - jsonPath: .status.machineRef.name
      name: Remote Machine
      type: string
    - jsonPath: .spec.pool
      name: Pool
      type: string
    - jsonPath: .status.conditions[?(@.type=='Clean')].status
      name: Clean
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    - jsonPath: .status.conditions[?(@.type=='Ready')].reason
      name: State
      type: string
    - jsonPath: .metadata.annotations['k0smotron\.io/last-namespace']
      name: Used By
      type: string
    name: v1beta2
    schema:
      openAPIV3Schema:
        description: An existing host in a pool, from which RemoteMachines take their hosts.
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
            description: A host and its pool.
            properties:
              capacity:
                additionalProperties:
                  anyOf:
                  - type: integer
                  - type: string
                  pattern: >-
                    ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                  x-kubernetes-int-or-string: true
                description: |-
                  Resources of the host, at least `cpu` and `memory`, for autoscalers that start from zero. They are not
                  checked against the host.
                type: object
              failureDomain:
                description: |-
                  Failure domain of the host, such as its rack or site. A Machine gets a host of its own domain if one is free,
                  and a K0sControlPlane spreads its Machines over the domains of its pool.
                maxLength: 256
                minLength: 1
                type: string
              machine:
                description: |-
                  Address of the host, and how to connect to it. These fields are copied to the RemoteMachine that takes the
                  host, so later changes affect only the next one. For a RemoteMachine in another namespace they apply at once.
                properties:
                  address:
                    description: IP address or DNS name of the host.
                    type: string
                    x-kubernetes-validations:
                    - message: address must not contain white space or begin with a dash
                      rule: self.matches('^([^\\s-][^\\s]*)?$')
                    - message: address must have at most 253 characters, the length of the longest host name
                      rule: self.size() <= 253
                    - message: address must be the IP address or DNS name of the host
                      rule: self != ''
                  cleanUpCommands:
                    description: |-
                      Commands that run on the host when its RemoteMachine is deleted, instead of the built-in clean-up. If they
                      leave k0s installed, or if the list is empty, the host stays out of the pool until this object gets the
                      annotation `k0smotron.io/mark-clean: "true"`. Commands that are added while the host is reserved run too, unless
                      its RemoteMachine has some.
                    items:
                      type: string
                    type: array
                  commandsAsScript:
                    default: false
                    description: |-
                      Whether all commands run as one script, so that `cd` and `export` affect the following ones. Default false:
                      each command runs in its own shell.
                    type: boolean
                  hostKeyPolicy:
                    description: |-
                      How the host key of the SSH server is checked. `TrustOnFirstUse` (default): the first key is accepted, and a
                      different one later is not. `Pinned`: the key must be in `hostKeys` or `hostKeysRef`; this is the default if
                      one of them is set. `Insecure`: any key is accepted.
                    enum:
                    - TrustOnFirstUse
                    - Pinned
                    - Insecure
                    type: string
                  hostKeys:
                    description: "Accepted host keys: fingerprints (`SHA256:...`) or public keys (`ssh-ed25519 AAAA...`)."
                    items:
                      type: string
                    type: array
                  hostKeysRef:
                    description: >-
                      Secret in the same namespace with accepted host keys, in the format of
                      `known_hosts`.
                    properties:
                      key:
                        description: Key in the Secret. Default `known_hosts`.
                        type: string
                      name:
                        description: Name of the Secret.
                        minLength: 1
                        type: string
                    required:
                    - name
                    type: object
                  jumpHost:
                    description: >-
                      Connects through this SSH server, which resolves `address` and must allow TCP
                      forwarding to it.
                    properties:
                      address:
                        description: IP address or DNS name.
                        minLength: 1
                        type: string
                      hostKeyPolicy:
                        description: How its host key is checked, as for the machine.
                        enum:
                        - TrustOnFirstUse
                        - Pinned
                        - Insecure
                        type: string
                      hostKeys:
                        description: Accepted host keys.
                        items:
                          type: string
                        type: array
                      hostKeysRef:
                        description: Secret with accepted host keys, in the format of `known_hosts`.
                        properties:
                          key:
                            description: Key in the Secret. Default `known_hosts`.
                            type: string
                          name:
                            description: Name of the Secret.
                            minLength: 1
                            type: string
                        required:
                        - name
                        type: object
                      port:
                        description: Port of its SSH server. Default 22.
                        format: int64
                        maximum: 65535.0
                        minimum: 1.0
                        type: integer
                      sshKeyRef:
                        description: "Secret with the private SSH key. Default: that of the machine."
                        properties:
                          key:
                            description: "Key in the Secret. Default: `value` or `ssh-privatekey`. A passphrase is read from the key `passphrase`."
                            type: string
                          name:
                            description: Name of the Secret.
                            type: string
                        required:
                        - name
                        type: object
                      user:
                        description: User to log in as. Default `root`.
                        type: string
                    required:
                    - address
                    type: object
                  port:
                    default: 22
                    description: Port of its SSH server. Default 22; 0 means 22.
                    type: integer
                    x-kubernetes-validations:
                    - message: port must be between 1 and 65535; 0 means 22
                      rule: self >= 0 && self <= 65535
                  sshKeyRef:
                    description: Secret in the same namespace with the private SSH key.
                    properties:
                      key:
                        description: "Key in the Secret. Default: `value` or `ssh-privatekey`. A passphrase is read from the key `passphrase`."
                        type: string
                      name:
                        description: Name of the Secret.
                        type: string
                    required:
                    - name
                    type: object
                  useSudo:
                    description: |-
                      Whether commands run and files are written with root privileges, through sudo or doas unless `user` is root.
                      Default false.
                    type: boolean
                  user:
                    default: root
                    description: User to log in as. Default `root`.
                    type: string
                    x-kubernetes-validations:
                    - message: user must not contain white space or begin with a dash
                      rule: self.matches('^([^\\s-][^\\s]*)?$')
                  workingDir:
                    default: /etc/k0smotron
                    description: |-
                      Directory on the host for the bootstrap script and the state of the bootstrap. Must be absolute. Default
                      `/etc/k0smotron`.
                    type: string
                    x-kubernetes-validations:
                    - message: workingDir must be an absolute path without a line break
                      rule: self == '' || self.matches('^/[^\\n\\x00]*$')
                required:
                - address
                - sshKeyRef
                type: object
                x-kubernetes-validations:
                - message: hostKeyPolicy Pinned requires hostKeys or hostKeysRef
                  rule: "!has(self.hostKeyPolicy) || self.hostKeyPolicy != 'Pinned' || (has(self.hostKeys) && self.hostKeys.size() > 0) || has(self.hostKeysRef)"
              nodeInfo:
                description: >-
                  Architecture and operating system of the host, for autoscalers that start from
                  zero.
                properties:
                  architecture:
                    description: Processor architecture as Kubernetes names it, e.g. `amd64`.
                    type: string
                  operatingSystem:
                    description: Operating system as Kubernetes names it, e.g. `linux`.
                    type: string
                type: object
              pool:
                description: |-
                  Name of the pool. RemoteMachines with the same `spec.pool` can take this host, if they are in the same namespace
                  or have a PoolGrant.
                type: string
                x-kubernetes-validations:
                - message: pool must name the pool to which the host belongs
                  rule: self != ''
            required:
            - pool
            - machine
            type: object
          status:
            default:
              conditions:
              - lastTransitionTime: "1970-01-01T00:00:00Z"
                message: The controller has not reported on this spec yet.
                reason: NotObserved
                status: "True"
                type: Reconciling
            description: Observed state of a PooledRemoteMachine.
            properties:
              conditions:
                description: Conditions of the PooledRemoteMachine.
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
              machineRef:
                description: >-
                  The RemoteMachine for which the host is reserved. Name and namespace are empty
                  while there is none.
                properties:
                  name:
                    description: Its name.
                    type: string
                  namespace:
                    description: Its namespace.
                    type: string
                  uid:
                    description: Its UID.
                    type: string
                required:
                - name
                - namespace
                type: object
              observedGeneration:
                description: The `metadata.generation` of the spec that this status is based on.
                format: int64
                type: integer
              reserved:
                description: Whether the host is reserved for a RemoteMachine.
                type: boolean
            type: object
        type: object
    served: true
    storage: true
    subresources:
      status: {}
  - additionalPrinterColumns:
    - jsonPath: .spec.machine.address
      name: Address
      type: string
    - jsonPath: .status.reserved
      name: Reserved
      type: string
    - jsonPath: .status.machineRef.name
      name: Remote Machine
      type: string
    - jsonPath: .spec.pool
      name: Pool
      type: string
    - jsonPath: .status.conditions[?(@.type=='Clean')].status
      name: Clean
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    - jsonPath: .status.conditions[?(@.type=='Ready')].reason
      name: State
      type: string
    - jsonPath: .metadata.annotations['k0smotron\.io/last-namespace']
      name: Used By
      type: string
    deprecated: true
    deprecationWarning: >-
      infrastructure.cluster.x-k8s.io/v1beta1 PooledRemoteMachine is deprecated; use
      v1beta2
    name: v1beta1
    schema:
      openAPIV3Schema:
        description: An existing host in a pool, from which RemoteMachines take their hosts.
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
            description: A host and its pool.
            properties:
              capacity:
                additionalProperties:
                  anyOf:
                  - type: integer
                  - type: string
                  pattern: >-
                    ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                  x-kubernetes-int-or-string: true
                description: |-
                  Resources of the host, at least `cpu` and `memory`, for autoscalers that start from zero. They are not
                  checked against the host.
                type: object
              failureDomain:
                description: |-
                  Failure domain of the host, such as its rack or site. A Machine gets a host of its own domain if one is free,
                  and a K0sControlPlane spreads its Machines over the domains of its pool.
                maxLength: 256
                minLength: 1
                type: string
              machine:
                description: |-
                  Address of the host, and how to connect to it. These fields are copied to the RemoteMachine that takes the
                  host, so later changes affect only the next one. For a RemoteMachine in another namespace they apply at once.
                properties:
                  address:
                    description: IP address or DNS name of the host.
                    type: string
                    x-kubernetes-validations:
                    - message: address must not contain white space or begin with a dash
                      rule: self.matches('^([^\\s-][^\\s]*)?$')
                    - message: address must have at most 253 characters, the length of the longest host name
                      rule: self.size() <= 253
                    - message: address must be the IP address or DNS name of the host
                      rule: self != ''
                  commandsAsScript:
                    default: false
                    description: |-
                      Whether all commands run as one script, so that `cd` and `export` affect the following ones. Default false:
                      each command runs in its own shell.
                    type: boolean
                  customCleanUpCommands:
                    description: |-
                      Commands that run on the host when its RemoteMachine is deleted, instead of the built-in clean-up. If they
                      leave k0s installed, or if the list is empty, the host stays out of the pool until this object gets the
                      annotation `k0smotron.io/mark-clean: "true"`. Commands that are added while the host is reserved run too, unless
                      its RemoteMachine has some.
                    items:
                      type: string
                    type: array
                  hostKeyPolicy:
                    description: |-
                      How the host key of the SSH server is checked. `TrustOnFirstUse` (default): the first key is accepted, and a
                      different one later is not. `Pinned`: the key must be in `hostKeys` or `hostKeysRef`; this is the default if
                      one of them is set. `Insecure`: any key is accepted.
                    enum:
                    - TrustOnFirstUse
                    - Pinned
                    - Insecure
                    type: string
                  hostKeys:
                    description: "Accepted host keys: fingerprints (`SHA256:...`) or public keys (`ssh-ed25519 AAAA...`)."
                    items:
                      type: string
                    type: array
                  hostKeysRef:
                    description: >-
                      Secret in the same namespace with accepted host keys, in the format of
                      `known_hosts`.
                    properties:
                      key:
                        description: Key in the Secret. Default `known_hosts`.
                        type: string
                      name:
                        description: Name of the Secret.
                        minLength: 1
                        type: string
                    required:
                    - name
                    type: object
                  jumpHost:
                    description: >-
                      Connects through this SSH server, which resolves `address` and must allow TCP
                      forwarding to it.
                    properties:
                      address:
                        description: IP address or DNS name.
                        minLength: 1
                        type: string
                      hostKeyPolicy:
                        description: How its host key is checked, as for the machine.
                        enum:
                        - TrustOnFirstUse
                        - Pinned
                        - Insecure
                        type: string
                      hostKeys:
                        description: Accepted host keys.
                        items:
                          type: string
                        type: array
                      hostKeysRef:
                        description: Secret with accepted host keys, in the format of `known_hosts`.
                        properties:
                          key:
                            description: Key in the Secret. Default `known_hosts`.
                            type: string
                          name:
                            description: Name of the Secret.
                            minLength: 1
                            type: string
                        required:
                        - name
                        type: object
                      port:
                        description: Port of its SSH server. Default 22.
                        format: int64
                        maximum: 65535.0
                        minimum: 1.0
                        type: integer
                      sshKeyRef:
                        description: "Secret with the private SSH key. Default: that of the machine."
                        properties:
                          key:
                            description: "Key in the Secret. Default: `value` or `ssh-privatekey`. A passphrase is read from the key `passphrase`."
                            type: string
                          name:
                            description: Name of the Secret.
                            type: string
                        required:
                        - name
                        type: object
                      user:
                        description: User to log in as. Default `root`.
                        type: string
                    required:
                    - address
                    type: object
                  port:
                    default: 22
                    description: Port of its SSH server. Default 22; 0 means 22.
                    type: integer
                    x-kubernetes-validations:
                    - message: port must be between 1 and 65535; 0 means 22
                      rule: self >= 0 && self <= 65535
                  sshKeyRef:
                    description: Secret in the same namespace with the private SSH key.
                    properties:
                      key:
                        description: "Key in the Secret. Default: `value` or `ssh-privatekey`. A passphrase is read from the key `passphrase`."
                        type: string
                      name:
                        description: Name of the Secret.
                        type: string
                    required:
                    - name
                    type: object
                  useSudo:
                    description: |-
                      Whether commands run and files are written with root privileges, through sudo or doas unless `user` is root.
                      Default false.
                    type: boolean
                  user:
                    default: root
                    description: User to log in as. Default `root`.
                    type: string
                    x-kubernetes-validations:
                    - message: user must not contain white space or begin with a dash
                      rule: self.matches('^([^\\s-][^\\s]*)?$')
                  workingDir:
                    default: /etc/k0smotron
                    description: |-
                      Directory on the host for the bootstrap script and the state of the bootstrap. Must be absolute. Default
                      `/etc/k0smotron`.
                    type: string
                    x-kubernetes-validations:
                    - message: workingDir must be an absolute path without a line break
                      rule: self == '' || self.matches('^/[^\\n\\x00]*$')
                required:
                - address
                - sshKeyRef
                type: object
                x-kubernetes-validations:
                - message: hostKeyPolicy Pinned requires hostKeys or hostKeysRef
                  rule: "!has(self.hostKeyPolicy) || self.hostKeyPolicy != 'Pinned' || (has(self.hostKeys) && self.hostKeys.size() > 0) || has(self.hostKeysRef)"
              nodeInfo:
                description: >-
                  Architecture and operating system of the host, for autoscalers that start from
                  zero.
                properties:
                  architecture:
                    description: Processor architecture as Kubernetes names it, e.g. `amd64`.
                    type: string
                  operatingSystem:
                    description: Operating system as Kubernetes names it, e.g. `linux`.
                    type: string
                type: object
              pool:
                description: |-
                  Name of the pool. RemoteMachines with the same `spec.pool` can take this host, if they are in the same namespace
                  or have a PoolGrant.
                type: string
                x-kubernetes-validations:
                - message: pool must name the pool to which the host belongs
                  rule: self != ''
            required:
            - pool
            - machine
            type: object
          status:
            description: Observed state of a PooledRemoteMachine.
            properties:
              conditions:
                description: Conditions of the PooledRemoteMachine.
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
              machineRef:
                description: >-
                  The RemoteMachine for which the host is reserved. Name and namespace are empty
                  while there is none.
                properties:
                  name:
                    description: Its name.
                    type: string
                  namespace:
                    description: Its namespace.
                    type: string
                  uid:
                    description: Its UID.
                    type: string
                required:
                - name
                - namespace
                type: object
              observedGeneration:
                description: The `metadata.generation` of the spec that this status is based on.
                format: int64
                type: integer
              reserved:
                description: Whether the host is reserved for a RemoteMachine.
                type: boolean
            type: object
        type: object
    served: true
    storage: false
    subresources:
      status: {}
