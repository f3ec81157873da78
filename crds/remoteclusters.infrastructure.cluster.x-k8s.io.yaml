# Generated from crates/api; do not edit. UPDATE_CRDS=1 cargo test -p api --test crds
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  labels:
    cluster.x-k8s.io/provider: k0sproject-k0smotron
    cluster.x-k8s.io/v1beta1: v1beta1
    cluster.x-k8s.io/v1beta2: v1beta2
  name: remoteclusters.infrastructure.cluster.x-k8s.io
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
    kind: RemoteCluster
    listKind: RemoteClusterList
    plural: remoteclusters
    singular: remotecluster
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .metadata.labels['cluster\.x-k8s\.io/cluster-name']
      name: Cluster
      type: string
    - jsonPath: .spec.controlPlaneEndpoint.host
      name: Endpoint
      type: string
    - jsonPath: .status.initialization.provisioned
      name: Provisioned
      type: boolean
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1beta2
    schema:
      openAPIV3Schema:
        description: The infrastructure of a Cluster API Cluster whose hosts exist already.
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
            description: Desired state of a RemoteCluster.
            properties:
              controlPlaneEndpoint:
                description: |-
                  Host and port of the API of the cluster. They are copied to the Cluster if that has no endpoint. Only control
                  planes on machines need them, because hosted control planes have their own endpoint.
                minProperties: 1
                properties:
                  host:
                    description: Host name or IP address.
                    maxLength: 512
                    minLength: 1
                    type: string
                  port:
                    description: Port.
                    format: int32
                    maximum: 65535.0
                    minimum: 1.0
                    type: integer
                type: object
            type: object
          status:
            description: Observed state of a RemoteCluster.
            properties:
              conditions:
                description: Conditions of the RemoteCluster.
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
              failureDomains:
                description: Failure domains of the PooledRemoteMachines in this namespace.
                items:
                  description: A failure domain.
                  properties:
                    attributes:
                      additionalProperties:
                        type: string
                      description: Arbitrary attributes.
                      type: object
                    controlPlane:
                      description: Whether control plane Machines can be placed in it.
                      type: boolean
                    name:
                      description: Its name.
                      maxLength: 256
                      minLength: 1
                      type: string
                  required:
                  - name
                  type: object
                maxItems: 100
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              initialization:
                description: Steps of the initial provisioning that are complete.
                minProperties: 1
                properties:
                  provisioned:
                    description: >-
                      The infrastructure is ready, so that Cluster API can create Machines. Stays
                      true from then on.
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
    - jsonPath: .spec.controlPlaneEndpoint.host
      name: Endpoint
      type: string
    - jsonPath: .status.ready
      name: Provisioned
      type: boolean
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    deprecated: true
    deprecationWarning: infrastructure.cluster.x-k8s.io/v1beta1 RemoteCluster is deprecated; use v1beta2
    name: v1beta1
    schema:
      openAPIV3Schema:
        description: The infrastructure of a Cluster API Cluster whose hosts exist already.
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
            description: Desired state of a RemoteCluster.
            properties:
              controlPlaneEndpoint:
                description: |-
                  Host and port of the API of the cluster. They are copied to the Cluster if that has no endpoint. Only control
                  planes on machines need them, because hosted control planes have their own endpoint.
                minProperties: 1
                properties:
                  host:
                    description: Host name or IP address.
                    maxLength: 512
                    minLength: 1
                    type: string
                  port:
                    description: Port.
                    format: int32
                    maximum: 65535.0
                    minimum: 1.0
                    type: integer
                type: object
            type: object
          status:
            description: Observed state of a RemoteCluster.
            properties:
              conditions:
                description: Conditions of the RemoteCluster.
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
              failureDomains:
                description: Failure domains of the PooledRemoteMachines in this namespace.
                items:
                  description: A failure domain.
                  properties:
                    attributes:
                      additionalProperties:
                        type: string
                      description: Arbitrary attributes.
                      type: object
                    controlPlane:
                      description: Whether control plane Machines can be placed in it.
                      type: boolean
                    name:
                      description: Its name.
                      maxLength: 256
                      minLength: 1
                      type: string
                  required:
                  - name
                  type: object
                maxItems: 100
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              initialization:
                description: Steps of the initial provisioning that are complete.
                properties: {}
                type: object
              observedGeneration:
                description: The `metadata.generation` of the spec that this status is based on.
                format: int64
                type: integer
              ready:
                default: false
                description: >-
                  The infrastructure is ready, so that Cluster API can create Machines. Stays
                  true from then on.
                type: boolean
            type: object
        type: object
    served: true
    storage: false
    subresources:
      status: {}
