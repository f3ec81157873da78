# Generated from crates/api; do not edit. UPDATE_CRDS=1 cargo test -p api --test crds
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  labels:
    cluster.x-k8s.io/provider: k0sproject-k0smotron
  name: jointokenrequests.k0smotron.io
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
  group: k0smotron.io
  names:
    categories:
    - k0smotron
    kind: JoinTokenRequest
    listKind: JoinTokenRequestList
    plural: jointokenrequests
    shortNames:
    - jtr
    singular: jointokenrequest
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.clusterName
      name: Cluster
      type: string
    - jsonPath: .spec.role
      name: Role
      type: string
    - jsonPath: .status.conditions[?(@.type=='JoinTokenSecretCreated')].status
      name: Ready
      type: string
    - jsonPath: .status.expiresAt
      name: Expires
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1beta2
    schema:
      openAPIV3Schema:
        description: >-
          Requests a token with which nodes join the cluster of a hosted control plane.
          The token is stored in a Secret of the same name.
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
              Desired properties of the token. They cannot be changed once the token is
              issued.
            properties:
              clusterName:
                description: Name of the `k0smotron.io` Cluster, in the same namespace.
                maxLength: 63
                minLength: 1
                type: string
              expiry:
                description: |-
                  How long the token is valid, e.g. `1h30m`; with `0s` it never expires. Default `24h` for a worker, and `1h` for a
                  controller.
                type: string
                x-kubernetes-validations:
                - message: expiry must be a duration such as 90m or 1h30m; 0s means never
                  rule: >-
                    self == '' ||
                    self.matches('^[+]?(0|(([0-9]+[.]?[0-9]*|[.][0-9]+)([nuµμm]?s|m|h))+)$')
              role:
                default: worker
                description: |-
                  What joins with the token: a `worker` (default) or a `controller`. A controller token gives access to the
                  private key of the CA, and must be requested in the namespace of the Cluster.
                enum:
                - worker
                - controller
                type: string
            required:
            - clusterName
            type: object
          status:
            default:
              conditions:
              - lastTransitionTime: "1970-01-01T00:00:00Z"
                message: The controller has not reported on this spec yet.
                reason: NotObserved
                status: "True"
                type: Reconciling
            description: Observed state of a JoinTokenRequest.
            properties:
              conditions:
                description: Conditions of the JoinTokenRequest.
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
              deprecated:
                description: Fields that exist only for clients of older API versions.
                properties:
                  v1beta1:
                    description: Fields of v1beta1.
                    properties:
                      clusterUID:
                        description: UID of the Cluster.
                        type: string
                      reconciliationStatus:
                        description: The state in a sentence.
                        type: string
                    type: object
                type: object
              expiresAt:
                description: When the token expires (RFC 3339), or `never`.
                type: string
              observedGeneration:
                description: The `metadata.generation` of the spec that this status is based on.
                format: int64
                type: integer
              tokenID:
                description: "ID of the token: the part before the dot."
                type: string
            type: object
        type: object
        x-kubernetes-validations:
        - message: spec cannot be changed once the token is issued; create a new JoinTokenRequest
          optionalOldSelf: true
          rule: "!oldSelf.hasValue() || !has(oldSelf.value().status) || !has(oldSelf.value().status.tokenID) || oldSelf.value().status.tokenID == '' || self.spec == oldSelf.value().spec || (self.spec.?expiry.orValue('0s') == '0s' && (oldSelf.value().spec.?expiry.orValue('') == '0s' || (!has(oldSelf.value().spec.expiry) && oldSelf.value().status.?expiresAt.orValue('') == 'never')) && self.spec.role == oldSelf.value().spec.role && self.spec.clusterName == oldSelf.value().spec.clusterName)"
    served: true
    storage: true
    subresources:
      status: {}
  - additionalPrinterColumns:
    - jsonPath: .spec.clusterRef.name
      name: Cluster
      type: string
    - jsonPath: .spec.role
      name: Role
      type: string
    - jsonPath: .status.conditions[?(@.type=='JoinTokenSecretCreated')].status
      name: Ready
      type: string
    - jsonPath: .status.expiresAt
      name: Expires
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    deprecated: true
    deprecationWarning: k0smotron.io/v1beta1 JoinTokenRequest is deprecated; use v1beta2
    name: v1beta1
    schema:
      openAPIV3Schema:
        description: >-
          Requests a token with which nodes join the cluster of a hosted control plane.
          The token is stored in a Secret of the same name.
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
              Desired properties of the token. They cannot be changed once the token is
              issued.
            properties:
              clusterRef:
                description: The `k0smotron.io` Cluster.
                properties:
                  name:
                    description: Its name.
                    type: string
                  namespace:
                    description: "Its namespace. Default: that of the request. A Cluster in another one must allow requests from here."
                    type: string
                required:
                - name
                type: object
              expiry:
                description: |-
                  How long the token is valid, e.g. `1h30m`; with `0s` it never expires. Default `24h` for a worker, and `1h` for a
                  controller.
                type: string
                x-kubernetes-validations:
                - message: expiry must be a duration such as 90m or 1h30m; 0s means never
                  rule: >-
                    self == '' ||
                    self.matches('^[+]?(0|(([0-9]+[.]?[0-9]*|[.][0-9]+)([nuµμm]?s|m|h))+)$')
              role:
                default: worker
                description: |-
                  What joins with the token: a `worker` (default) or a `controller`. A controller token gives access to the
                  private key of the CA, and must be requested in the namespace of the Cluster.
                enum:
                - worker
                - controller
                type: string
            required:
            - clusterRef
            type: object
          status:
            description: Observed state of a JoinTokenRequest.
            properties:
              clusterUID:
                description: UID of the Cluster.
                type: string
              conditions:
                description: Conditions of the JoinTokenRequest.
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
              deprecated:
                description: Fields that exist only for clients of older API versions.
                properties:
                  v1beta1:
                    description: Fields of v1beta1.
                    properties: {}
                    type: object
                type: object
              expiresAt:
                description: When the token expires (RFC 3339), or `never`.
                type: string
              observedGeneration:
                description: The `metadata.generation` of the spec that this status is based on.
                format: int64
                type: integer
              reconciliationStatus:
                description: The state in a sentence.
                type: string
              tokenID:
                description: "ID of the token: the part before the dot."
                type: string
            type: object
        type: object
        x-kubernetes-validations:
        - message: spec cannot be changed once the token is issued; create a new JoinTokenRequest
          optionalOldSelf: true
          rule: "!oldSelf.hasValue() || !has(oldSelf.value().status) || !has(oldSelf.value().status.tokenID) || oldSelf.value().status.tokenID == '' || self.spec == oldSelf.value().spec || (self.spec.?expiry.orValue('0s') == '0s' && (oldSelf.value().spec.?expiry.orValue('') == '0s' || (!has(oldSelf.value().spec.expiry) && oldSelf.value().status.?expiresAt.orValue('') == 'never')) && self.spec.role == oldSelf.value().spec.role && self.spec.clusterRef == oldSelf.value().spec.clusterRef)"
    served: true
    storage: false
    subresources:
      status: {}
