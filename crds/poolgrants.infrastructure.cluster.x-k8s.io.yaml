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
  name: poolgrants.infrastructure.cluster.x-k8s.io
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
    kind: PoolGrant
    listKind: PoolGrantList
    plural: poolgrants
    singular: poolgrant
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.pool
      name: Pool
      type: string
    - jsonPath: .spec.namespace
      name: For
      type: string
    - jsonPath: .spec.limit
      name: Limit
      type: integer
    - jsonPath: .spec.usedHosts
      name: Used Hosts
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1beta2
    schema:
      openAPIV3Schema:
        description: >-
          Lets the RemoteMachines of another namespace take hosts from a pool of this
          namespace.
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
              Which namespace may take how many hosts of which pool. A change or a deletion
              affects only new reservations.
            properties:
              limit:
                description: |-
                  How many hosts that namespace may have. Hosts that it has used last count too, unless they are paused, and it
                  gets those again before others. Of several grants for the same pool and namespace, the one with the highest limit applies.
                format: int32
                minimum: 0.0
                type: integer
              namespace:
                description: >-
                  The namespace that may take hosts. Its RemoteMachines name the namespace of
                  this grant in `spec.poolNamespace`.
                pattern: ^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$
                type: string
              pool:
                description: The `spec.pool` of PooledRemoteMachines in the namespace of this grant.
                minLength: 1
                type: string
              usedHosts:
                description: |-
                  Whether used hosts pass between namespaces. A team is root on its hosts, and can leave things that no cleanup
                  finds. `Keep` (default): a used host stays with its namespace until it gets the annotation
                  `k0smotron.io/mark-reinstalled: "true"`. `PassOn`: cleaned hosts pass between all namespaces whose grants have
                  this value.
                enum:
                - Keep
                - PassOn
                type: string
            required:
            - pool
            - namespace
            - limit
            type: object
        type: object
    served: true
    storage: true
  - additionalPrinterColumns:
    - jsonPath: .spec.pool
      name: Pool
      type: string
    - jsonPath: .spec.namespace
      name: For
      type: string
    - jsonPath: .spec.limit
      name: Limit
      type: integer
    - jsonPath: .spec.usedHosts
      name: Used Hosts
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    deprecated: true
    deprecationWarning: infrastructure.cluster.x-k8s.io/v1beta1 PoolGrant is deprecated; use v1beta2
    name: v1beta1
    schema:
      openAPIV3Schema:
        description: >-
          Lets the RemoteMachines of another namespace take hosts from a pool of this
          namespace.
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
              Which namespace may take how many hosts of which pool. A change or a deletion
              affects only new reservations.
            properties:
              limit:
                description: |-
                  How many hosts that namespace may have. Hosts that it has used last count too, unless they are paused, and it
                  gets those again before others. Of several grants for the same pool and namespace, the one with the highest limit applies.
                format: int32
                minimum: 0.0
                type: integer
              namespace:
                description: >-
                  The namespace that may take hosts. Its RemoteMachines name the namespace of
                  this grant in `spec.poolNamespace`.
                pattern: ^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$
                type: string
              pool:
                description: The `spec.pool` of PooledRemoteMachines in the namespace of this grant.
                minLength: 1
                type: string
              usedHosts:
                description: |-
                  Whether used hosts pass between namespaces. A team is root on its hosts, and can leave things that no cleanup
                  finds. `Keep` (default): a used host stays with its namespace until it gets the annotation
                  `k0smotron.io/mark-reinstalled: "true"`. `PassOn`: cleaned hosts pass between all namespaces whose grants have
                  this value.
                enum:
                - Keep
                - PassOn
                type: string
            required:
            - pool
            - namespace
            - limit
            type: object
        type: object
    served: true
    storage: false
