# Generated from crates/api; do not edit. UPDATE_CRDS=1 cargo test -p api --test crds
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  labels:
    cluster.x-k8s.io/provider: k0sproject-k0smotron
    cluster.x-k8s.io/v1beta1: v1beta1
    cluster.x-k8s.io/v1beta2: v1beta2
  name: remoteclustertemplates.infrastructure.cluster.x-k8s.io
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
    kind: RemoteClusterTemplate
    listKind: RemoteClusterTemplateList
    plural: remoteclustertemplates
    singular: remoteclustertemplate
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1beta2
    schema:
      openAPIV3Schema:
        description: Template for the RemoteClusters of a ClusterClass.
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
            description: Spec of a template.
            properties:
              template:
                description: Template for each RemoteCluster.
                properties:
                  metadata:
                    description: Labels and annotations of the RemoteClusters.
                    minProperties: 1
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
                  spec:
                    description: Their spec.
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
                required:
                - spec
                type: object
            required:
            - template
            type: object
        type: object
    served: true
    storage: true
  - additionalPrinterColumns:
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    deprecated: true
    deprecationWarning: >-
      infrastructure.cluster.x-k8s.io/v1beta1 RemoteClusterTemplate is deprecated;
      use v1beta2
    name: v1beta1
    schema:
      openAPIV3Schema:
        description: Template for the RemoteClusters of a ClusterClass.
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
            description: Spec of a template.
            properties:
              template:
                description: Template for each RemoteCluster.
                properties:
                  metadata:
                    description: Labels and annotations of the RemoteClusters.
                    minProperties: 1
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
                  spec:
                    description: Their spec.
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
                required:
                - spec
                type: object
            required:
            - template
            type: object
        type: object
    served: true
    storage: false
