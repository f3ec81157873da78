# Generated from crates/api; do not edit. UPDATE_CRDS=1 cargo test -p api --test crds
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  labels:
    cluster.x-k8s.io/provider: k0sproject-k0smotron
    cluster.x-k8s.io/v1beta1: v1beta1
    cluster.x-k8s.io/v1beta2: v1beta2
  name: remotemachinetemplates.infrastructure.cluster.x-k8s.io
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
    kind: RemoteMachineTemplate
    listKind: RemoteMachineTemplateList
    plural: remotemachinetemplates
    singular: remotemachinetemplate
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.template.spec.pool
      name: Pool
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1beta2
    schema:
      openAPIV3Schema:
        description: Template for RemoteMachines, for MachineDeployments and ClusterClasses.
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
                description: Template for each RemoteMachine.
                properties:
                  metadata:
                    description: Labels and annotations of the RemoteMachines.
                    properties:
                      annotations:
                        additionalProperties:
                          type: string
                        description: Annotations of the objects.
                        type: object
                      finalizers:
                        description: Finalizers of the objects.
                        items:
                          type: string
                        type: array
                      labels:
                        additionalProperties:
                          type: string
                        description: Labels of the objects.
                        type: object
                      name:
                        description: Has no effect, because Cluster API chooses the name.
                        type: string
                      namespace:
                        description: "Has no effect: the objects are in the namespace of their Cluster."
                        type: string
                    type: object
                  spec:
                    description: Their spec.
                    properties:
                      cleanUpPolicy:
                        description: >-
                          Whether a RemoteMachine can be deleted although its host could not be cleaned
                          up. Default `Required`.
                        enum:
                        - Required
                        - BestEffort
                        - Skip
                        type: string
                      pool:
                        description: "The pool from which hosts are taken: the PooledRemoteMachines with this `spec.pool`."
                        type: string
                      poolNamespace:
                        description: "Namespace of the pool. Default: the same namespace. Another one needs a PoolGrant, and allows no `provisionJob`."
                        pattern: ^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$
                        type: string
                      provisionJob:
                        description: Provisions the hosts by a Job instead of the built-in SSH client.
                        properties:
                          jobSpecTemplate:
                            description: |-
                              Template of the Job. Its first container must contain `sh`, the clients and the credentials. A name is
                              used as a prefix.
                            properties:
                              metadata:
                                description: Standard object's metadata of the jobs created from this template.
                                properties:
                                  annotations:
                                    additionalProperties:
                                      type: string
                                    type: object
                                  finalizers:
                                    items:
                                      type: string
                                    type: array
                                  labels:
                                    additionalProperties:
                                      type: string
                                    type: object
                                  name:
                                    type: string
                                  namespace:
                                    type: string
                                type: object
                              spec:
                                description: Specification of the desired behavior of the job.
                                properties:
                                  activeDeadlineSeconds:
                                    description: >-
                                      Specifies the duration in seconds relative to the startTime that the job may be
                                      continuously active before the system tries to terminate it; value must be
                                      positive integer.
                                    format: int64
                                    type: integer
                                  backoffLimit:
                                    description: Specifies the number of retries before marking this job failed.
                                    format: int32
                                    type: integer
                                  backoffLimitPerIndex:
                                    description: >-
                                      Specifies the limit for the number of retries within an index before marking
                                      this index as failed.
                                    format: int32
                                    type: integer
                                  completionMode:
                                    description: completionMode specifies how Pod completions are tracked.
                                    type: string
                                  completions:
                                    description: >-
                                      Specifies the desired number of successfully finished pods the job should be
                                      run with.
                                    format: int32
                                    type: integer
                                  managedBy:
                                    description: ManagedBy field indicates the controller that manages a Job.
                                    type: string
                                  manualSelector:
                                    description: manualSelector controls generation of pod labels and pod selectors.
                                    type: boolean
                                  maxFailedIndexes:
                                    description: >-
                                      Specifies the maximal number of failed indexes before marking the Job as
                                      failed, when backoffLimitPerIndex is set.
                                    format: int32
                                    type: integer
                                  parallelism:
                                    description: >-
                                      Specifies the maximum desired number of pods the job should run at any given
                                      time.
                                    format: int32
                                    type: integer
                                  podFailurePolicy:
                                    description: Specifies the policy of handling failed pods.
                                    properties:
                                      rules:
                                        description: A list of pod failure policy rules.
                                        items:
                                          description: >-
                                            PodFailurePolicyRule describes how a pod failure is handled when the
                                            requirements are met.
                                          properties:
                                            action:
                                              description: Specifies the action taken on a pod failure when the requirements are satisfied.
                                              type: string
                                            onExitCodes:
                                              description: Represents the requirement on the container exit codes.
                                              properties:
                                                containerName:
                                                  description: Restricts the check for exit codes to the container with the specified name.
                                                  type: string
                                                operator:
                                                  description: >-
                                                    Represents the relationship between the container exit code(s) and the
                                                    specified values.
                                                  type: string
                                                values:
                                                  description: Specifies the set of values.
                                                  items:
                                                    format: int32
                                                    type: integer
                                                  type: array
                                                  x-kubernetes-list-type: set
                                              required:
                                              - operator
                                              - values
                                              type: object
                                            onPodConditions:
                                              description: Represents the requirement on the pod conditions.
                                              items:
                                                description: >-
                                                  PodFailurePolicyOnPodConditionsPattern describes a pattern for matching an
                                                  actual pod condition type.
                                                properties:
                                                  status:
                                                    description: Specifies the required Pod condition status.
                                                    type: string
                                                  type:
                                                    description: Specifies the required Pod condition type.
                                                    type: string
                                                required:
                                                - type
                                                type: object
                                              type: array
                                          required:
                                          - action
                                          type: object
                                        type: array
                                    required:
                                    - rules
                                    type: object
                                  podReplacementPolicy:
                                    description: podReplacementPolicy specifies when to create replacement Pods.
                                    type: string
                                  selector:
                                    description: A label query over pods that should match the pod count.
                                    properties:
                                      matchExpressions:
                                        description: matchExpressions is a list of label selector requirements.
                                        items:
                                          description: >-
                                            A label selector requirement is a selector that contains values, a key, and an
                                            operator that relates the key and values.
                                          properties:
                                            key:
                                              description: key is the label key that the selector applies to.
                                              type: string
                                            operator:
                                              description: operator represents a key's relationship to a set of values.
                                              type: string
                                            values:
                                              description: values is an array of string values.
                                              items:
                                                type: string
                                              type: array
                                          required:
                                          - key
                                          - operator
                                          type: object
                                        type: array
                                      matchLabels:
                                        additionalProperties:
                                          type: string
                                        description: matchLabels is a map of {key,value} pairs.
                                        type: object
                                    type: object
                                    x-kubernetes-map-type: atomic
                                  successPolicy:
                                    description: successPolicy specifies the policy when the Job can be declared as succeeded.
                                    properties:
                                      rules:
                                        description: >-
                                          rules represents the list of alternative rules for the declaring the Jobs as
                                          successful before `.status.succeeded >= .spec.completions`.
                                        items:
                                          description: SuccessPolicyRule describes rule for declaring a Job as succeeded.
                                          properties:
                                            succeededCount:
                                              description: >-
                                                succeededCount specifies the minimal required size of the actual set of the
                                                succeeded indexes for the Job.
                                              format: int32
                                              type: integer
                                            succeededIndexes:
                                              description: >-
                                                succeededIndexes specifies the set of indexes which need to be contained in the
                                                actual set of the succeeded indexes for the Job.
                                              type: string
                                          type: object
                                        type: array
                                    required:
                                    - rules
                                    type: object
                                  suspend:
                                    description: suspend specifies whether the Job controller should create Pods or not.
                                    type: boolean
                                  template:
                                    description: Describes the pod that will be created when executing a job.
                                    properties:
                                      metadata:
                                        description: Standard object's metadata.
                                        properties:
                                          annotations:
                                            additionalProperties:
                                              type: string
                                            type: object
                                          finalizers:
                                            items:
                                              type: string
                                            type: array
                                          labels:
                                            additionalProperties:
                                              type: string
                                            type: object
                                          name:
                                            type: string
                                          namespace:
                                            type: string
                                        type: object
                                      spec:
                                        description: Specification of the desired behavior of the pod.
                                        properties:
                                          activeDeadlineSeconds:
                                            description: >-
                                              Optional duration in seconds the pod may be active on the node relative to
                                              StartTime before the system will actively try to mark it failed and kill associated
                                              containers.
                                            format: int64
                                            type: integer
                                          affinity:
                                            description: If specified, the pod's scheduling constraints
                                            properties:
                                              nodeAffinity:
                                                description: Describes node affinity scheduling rules for the pod.
                                                properties:
                                                  preferredDuringSchedulingIgnoredDuringExecution:
                                                    description: >-
                                                      The scheduler will prefer to schedule pods to nodes that satisfy the affinity
                                                      expressions specified by this field, but it may choose a node that violates one or
                                                      more of the expressions.
                                                    items:
                                                      description: >-
                                                        An empty preferred scheduling term matches all objects with implicit weight 0
                                                        (i.e.
                                                      properties:
                                                        preference:
                                                          description: A node selector term, associated with the corresponding weight.
                                                          properties:
                                                            matchExpressions:
                                                              description: A list of node selector requirements by node's labels.
                                                              items:
                                                                description: >-
                                                                  A node selector requirement is a selector that contains values, a key, and an
                                                                  operator that relates the key and values.
                                                                properties:
                                                                  key:
                                                                    description: The label key that the selector applies to.
                                                                    type: string
                                                                  operator:
                                                                    description: Represents a key's relationship to a set of values.
                                                                    type: string
                                                                  values:
                                                                    description: An array of string values.
                                                                    items:
                                                                      type: string
                                                                    type: array
                                                                required:
                                                                - key
                                                                - operator
                                                                type: object
                                                              type: array
                                                            matchFields:
                                                              description: A list of node selector requirements by node's fields.
                                                              items:
                                                                description: >-
                                                                  A node selector requirement is a selector that contains values, a key, and an
                                                                  operator that relates the key and values.
                                                                properties:
                                                                  key:
                                                                    description: The label key that the selector applies to.
                                                                    type: string
                                                                  operator:
                                                                    description: Represents a key's relationship to a set of values.
                                                                    type: string
                                                                  values:
                                                                    description: An array of string values.
                                                                    items:
                                                                      type: string
                                                                    type: array
                                                                required:
                                                                - key
                                                                - operator
                                                                type: object
                                                              type: array
                                                          type: object
                                                          x-kubernetes-map-type: atomic
                                                        weight:
                                                          description: >-
                                                            Weight associated with matching the corresponding nodeSelectorTerm, in the
                                                            range 1-100.
                                                          format: int32
                                                          type: integer
                                                      required:
                                                      - preference
                                                      - weight
                                                      type: object
                                                    type: array
                                                  requiredDuringSchedulingIgnoredDuringExecution:
                                                    description: >-
                                                      If the affinity requirements specified by this field are not met at scheduling
                                                      time, the pod will not be scheduled onto the node.
                                                    properties:
                                                      nodeSelectorTerms:
                                                        description: Required.
                                                        items:
                                                          description: A null or empty node selector term matches no objects.
                                                          properties:
                                                            matchExpressions:
                                                              description: A list of node selector requirements by node's labels.
                                                              items:
                                                                description: >-
                                                                  A node selector requirement is a selector that contains values, a key, and an
                                                                  operator that relates the key and values.
                                                                properties:
                                                                  key:
                                                                    description: The label key that the selector applies to.
                                                                    type: string
                                                                  operator:
                                                                    description: Represents a key's relationship to a set of values.
                                                                    type: string
                                                                  values:
                                                                    description: An array of string values.
                                                                    items:
                                                                      type: string
                                                                    type: array
                                                                required:
                                                                - key
                                                                - operator
                                                                type: object
                                                              type: array
                                                            matchFields:
                                                              description: A list of node selector requirements by node's fields.
                                                              items:
                                                                description: >-
                                                                  A node selector requirement is a selector that contains values, a key, and an
                                                                  operator that relates the key and values.
                                                                properties:
                                                                  key:
                                                                    description: The label key that the selector applies to.
                                                                    type: string
                                                                  operator:
                                                                    description: Represents a key's relationship to a set of values.
                                                                    type: string
                                                                  values:
                                                                    description: An array of string values.
                                                                    items:
                                                                      type: string
                                                                    type: array
                                                                required:
                                                                - key
                                                                - operator
                                                                type: object
                                                              type: array
                                                          type: object
                                                          x-kubernetes-map-type: atomic
                                                        type: array
                                                    required:
                                                    - nodeSelectorTerms
                                                    type: object
                                                    x-kubernetes-map-type: atomic
                                                type: object
                                              podAffinity:
                                                description: Describes pod affinity scheduling rules (e.g.
                                                properties:
                                                  preferredDuringSchedulingIgnoredDuringExecution:
                                                    description: >-
                                                      The scheduler will prefer to schedule pods to nodes that satisfy the affinity
                                                      expressions specified by this field, but it may choose a node that violates one or
                                                      more of the expressions.
                                                    items:
                                                      description: >-
                                                        The weights of all of the matched WeightedPodAffinityTerm fields are added
                                                        per-node to find the most preferred node(s)
                                                      properties:
                                                        podAffinityTerm:
                                                          description: Required.
                                                          properties:
                                                            labelSelector:
                                                              description: A label query over a set of resources, in this case pods.
                                                              properties:
                                                                matchExpressions:
                                                                  description: matchExpressions is a list of label selector requirements.
                                                                  items:
                                                                    description: >-
                                                                      A label selector requirement is a selector that contains values, a key, and an
                                                                      operator that relates the key and values.
                                                                    properties:
                                                                      key:
                                                                        description: key is the label key that the selector applies to.
                                                                        type: string
                                                                      operator:
                                                                        description: operator represents a key's relationship to a set of values.
                                                                        type: string
                                                                      values:
                                                                        description: values is an array of string values.
                                                                        items:
                                                                          type: string
                                                                        type: array
                                                                    required:
                                                                    - key
                                                                    - operator
                                                                    type: object
                                                                  type: array
                                                                matchLabels:
                                                                  additionalProperties:
                                                                    type: string
                                                                  description: matchLabels is a map of {key,value} pairs.
                                                                  type: object
                                                              type: object
                                                              x-kubernetes-map-type: atomic
                                                            matchLabelKeys:
                                                              description: >-
                                                                MatchLabelKeys is a set of pod label keys to select which pods will be taken
                                                                into consideration.
                                                              items:
                                                                type: string
                                                              type: array
                                                            mismatchLabelKeys:
                                                              description: >-
                                                                MismatchLabelKeys is a set of pod label keys to select which pods will be taken
                                                                into consideration.
                                                              items:
                                                                type: string
                                                              type: array
                                                            namespaceSelector:
                                                              description: A label query over the set of namespaces that the term applies to.
                                                              properties:
                                                                matchExpressions:
                                                                  description: matchExpressions is a list of label selector requirements.
                                                                  items:
                                                                    description: >-
                                                                      A label selector requirement is a selector that contains values, a key, and an
                                                                      operator that relates the key and values.
                                                                    properties:
                                                                      key:
                                                                        description: key is the label key that the selector applies to.
                                                                        type: string
                                                                      operator:
                                                                        description: operator represents a key's relationship to a set of values.
                                                                        type: string
                                                                      values:
                                                                        description: values is an array of string values.
                                                                        items:
                                                                          type: string
                                                                        type: array
                                                                    required:
                                                                    - key
                                                                    - operator
                                                                    type: object
                                                                  type: array
                                                                matchLabels:
                                                                  additionalProperties:
                                                                    type: string
                                                                  description: matchLabels is a map of {key,value} pairs.
                                                                  type: object
                                                              type: object
                                                              x-kubernetes-map-type: atomic
                                                            namespaces:
                                                              description: namespaces specifies a static list of namespace names that the term applies to.
                                                              items:
                                                                type: string
                                                              type: array
                                                            topologyKey:
                                                              description: >-
                                                                This pod should be co-located (affinity) or not co-located (anti-affinity) with
                                                                the pods matching the labelSelector in the specified namespaces, where
                                                                co-located is defined as running on a node whose value of the label with key topologyKey
                                                                matches that of any node on which any of the selected pods is running.
                                                              type: string
                                                          required:
                                                          - topologyKey
                                                          type: object
                                                        weight:
                                                          description: >-
                                                            weight associated with matching the corresponding podAffinityTerm, in the range
                                                            1-100.
                                                          format: int32
                                                          type: integer
                                                      required:
                                                      - podAffinityTerm
                                                      - weight
                                                      type: object
                                                    type: array
                                                  requiredDuringSchedulingIgnoredDuringExecution:
                                                    description: >-
                                                      If the affinity requirements specified by this field are not met at scheduling
                                                      time, the pod will not be scheduled onto the node.
                                                    items:
                                                      description: >-
                                                        Defines a set of pods (namely those matching the labelSelector relative to the
                                                        given namespace(s)) that this pod should be co-located (affinity) or not
                                                        co-located (anti-affinity) with, where co-located is defined as running on a node whose
                                                        value of the label with key <topologyKey> matches that of any node on which a pod
                                                        of the set of pods is running
                                                      properties:
                                                        labelSelector:
                                                          description: A label query over a set of resources, in this case pods.
                                                          properties:
                                                            matchExpressions:
                                                              description: matchExpressions is a list of label selector requirements.
                                                              items:
                                                                description: >-
                                                                  A label selector requirement is a selector that contains values, a key, and an
                                                                  operator that relates the key and values.
                                                                properties:
                                                                  key:
                                                                    description: key is the label key that the selector applies to.
                                                                    type: string
                                                                  operator:
                                                                    description: operator represents a key's relationship to a set of values.
                                                                    type: string
                                                                  values:
                                                                    description: values is an array of string values.
                                                                    items:
                                                                      type: string
                                                                    type: array
                                                                required:
                                                                - key
                                                                - operator
                                                                type: object
                                                              type: array
                                                            matchLabels:
                                                              additionalProperties:
                                                                type: string
                                                              description: matchLabels is a map of {key,value} pairs.
                                                              type: object
                                                          type: object
                                                          x-kubernetes-map-type: atomic
                                                        matchLabelKeys:
                                                          description: >-
                                                            MatchLabelKeys is a set of pod label keys to select which pods will be taken
                                                            into consideration.
                                                          items:
                                                            type: string
                                                          type: array
                                                        mismatchLabelKeys:
                                                          description: >-
                                                            MismatchLabelKeys is a set of pod label keys to select which pods will be taken
                                                            into consideration.
                                                          items:
                                                            type: string
                                                          type: array
                                                        namespaceSelector:
                                                          description: A label query over the set of namespaces that the term applies to.
                                                          properties:
                                                            matchExpressions:
                                                              description: matchExpressions is a list of label selector requirements.
                                                              items:
                                                                description: >-
                                                                  A label selector requirement is a selector that contains values, a key, and an
                                                                  operator that relates the key and values.
                                                                properties:
                                                                  key:
                                                                    description: key is the label key that the selector applies to.
                                                                    type: string
                                                                  operator:
                                                                    description: operator represents a key's relationship to a set of values.
                                                                    type: string
                                                                  values:
                                                                    description: values is an array of string values.
                                                                    items:
                                                                      type: string
                                                                    type: array
                                                                required:
                                                                - key
                                                                - operator
                                                                type: object
                                                              type: array
                                                            matchLabels:
                                                              additionalProperties:
                                                                type: string
                                                              description: matchLabels is a map of {key,value} pairs.
                                                              type: object
                                                          type: object
                                                          x-kubernetes-map-type: atomic
                                                        namespaces:
                                                          description: namespaces specifies a static list of namespace names that the term applies to.
                                                          items:
                                                            type: string
                                                          type: array
                                                        topologyKey:
                                                          description: >-
                                                            This pod should be co-located (affinity) or not co-located (anti-affinity) with
                                                            the pods matching the labelSelector in the specified namespaces, where
                                                            co-located is defined as running on a node whose value of the label with key topologyKey
                                                            matches that of any node on which any of the selected pods is running.
                                                          type: string
                                                      required:
                                                      - topologyKey
                                                      type: object
                                                    type: array
                                                type: object
                                              podAntiAffinity:
                                                description: Describes pod anti-affinity scheduling rules (e.g.
                                                properties:
                                                  preferredDuringSchedulingIgnoredDuringExecution:
                                                    description: >-
                                                      The scheduler will prefer to schedule pods to nodes that satisfy the
                                                      anti-affinity expressions specified by this field, but it may choose a node that violates
                                                      one or more of the expressions.
                                                    items:
                                                      description: >-
                                                        The weights of all of the matched WeightedPodAffinityTerm fields are added
                                                        per-node to find the most preferred node(s)
                                                      properties:
                                                        podAffinityTerm:
                                                          description: Required.
                                                          properties:
                                                            labelSelector:
                                                              description: A label query over a set of resources, in this case pods.
                                                              properties:
                                                                matchExpressions:
                                                                  description: matchExpressions is a list of label selector requirements.
                                                                  items:
                                                                    description: >-
                                                                      A label selector requirement is a selector that contains values, a key, and an
                                                                      operator that relates the key and values.
                                                                    properties:
                                                                      key:
                                                                        description: key is the label key that the selector applies to.
                                                                        type: string
                                                                      operator:
                                                                        description: operator represents a key's relationship to a set of values.
                                                                        type: string
                                                                      values:
                                                                        description: values is an array of string values.
                                                                        items:
                                                                          type: string
                                                                        type: array
                                                                    required:
                                                                    - key
                                                                    - operator
                                                                    type: object
                                                                  type: array
                                                                matchLabels:
                                                                  additionalProperties:
                                                                    type: string
                                                                  description: matchLabels is a map of {key,value} pairs.
                                                                  type: object
                                                              type: object
                                                              x-kubernetes-map-type: atomic
                                                            matchLabelKeys:
                                                              description: >-
                                                                MatchLabelKeys is a set of pod label keys to select which pods will be taken
                                                                into consideration.
                                                              items:
                                                                type: string
                                                              type: array
                                                            mismatchLabelKeys:
                                                              description: >-
                                                                MismatchLabelKeys is a set of pod label keys to select which pods will be taken
                                                                into consideration.
                                                              items:
                                                                type: string
                                                              type: array
                                                            namespaceSelector:
                                                              description: A label query over the set of namespaces that the term applies to.
                                                              properties:
                                                                matchExpressions:
                                                                  description: matchExpressions is a list of label selector requirements.
                                                                  items:
                                                                    description: >-
                                                                      A label selector requirement is a selector that contains values, a key, and an
                                                                      operator that relates the key and values.
                                                                    properties:
                                                                      key:
                                                                        description: key is the label key that the selector applies to.
                                                                        type: string
                                                                      operator:
                                                                        description: operator represents a key's relationship to a set of values.
                                                                        type: string
                                                                      values:
                                                                        description: values is an array of string values.
                                                                        items:
                                                                          type: string
                                                                        type: array
                                                                    required:
                                                                    - key
                                                                    - operator
                                                                    type: object
                                                                  type: array
                                                                matchLabels:
                                                                  additionalProperties:
                                                                    type: string
                                                                  description: matchLabels is a map of {key,value} pairs.
                                                                  type: object
                                                              type: object
                                                              x-kubernetes-map-type: atomic
                                                            namespaces:
                                                              description: namespaces specifies a static list of namespace names that the term applies to.
                                                              items:
                                                                type: string
                                                              type: array
                                                            topologyKey:
                                                              description: >-
                                                                This pod should be co-located (affinity) or not co-located (anti-affinity) with
                                                                the pods matching the labelSelector in the specified namespaces, where
                                                                co-located is defined as running on a node whose value of the label with key topologyKey
                                                                matches that of any node on which any of the selected pods is running.
                                                              type: string
                                                          required:
                                                          - topologyKey
                                                          type: object
                                                        weight:
                                                          description: >-
                                                            weight associated with matching the corresponding podAffinityTerm, in the range
                                                            1-100.
                                                          format: int32
                                                          type: integer
                                                      required:
                                                      - podAffinityTerm
                                                      - weight
                                                      type: object
                                                    type: array
                                                  requiredDuringSchedulingIgnoredDuringExecution:
                                                    description: >-
                                                      If the anti-affinity requirements specified by this field are not met at
                                                      scheduling time, the pod will not be scheduled onto the node.
                                                    items:
                                                      description: >-
                                                        Defines a set of pods (namely those matching the labelSelector relative to the
                                                        given namespace(s)) that this pod should be co-located (affinity) or not
                                                        co-located (anti-affinity) with, where co-located is defined as running on a node whose
                                                        value of the label with key <topologyKey> matches that of any node on which a pod
                                                        of the set of pods is running
                                                      properties:
                                                        labelSelector:
                                                          description: A label query over a set of resources, in this case pods.
                                                          properties:
                                                            matchExpressions:
                                                              description: matchExpressions is a list of label selector requirements.
                                                              items:
                                                                description: >-
                                                                  A label selector requirement is a selector that contains values, a key, and an
                                                                  operator that relates the key and values.
                                                                properties:
                                                                  key:
                                                                    description: key is the label key that the selector applies to.
                                                                    type: string
                                                                  operator:
                                                                    description: operator represents a key's relationship to a set of values.
                                                                    type: string
                                                                  values:
                                                                    description: values is an array of string values.
                                                                    items:
                                                                      type: string
                                                                    type: array
                                                                required:
                                                                - key
                                                                - operator
                                                                type: object
                                                              type: array
                                                            matchLabels:
                                                              additionalProperties:
                                                                type: string
                                                              description: matchLabels is a map of {key,value} pairs.
                                                              type: object
                                                          type: object
                                                          x-kubernetes-map-type: atomic
                                                        matchLabelKeys:
                                                          description: >-
                                                            MatchLabelKeys is a set of pod label keys to select which pods will be taken
                                                            into consideration.
                                                          items:
                                                            type: string
                                                          type: array
                                                        mismatchLabelKeys:
                                                          description: >-
                                                            MismatchLabelKeys is a set of pod label keys to select which pods will be taken
                                                            into consideration.
                                                          items:
                                                            type: string
                                                          type: array
                                                        namespaceSelector:
                                                          description: A label query over the set of namespaces that the term applies to.
                                                          properties:
                                                            matchExpressions:
                                                              description: matchExpressions is a list of label selector requirements.
                                                              items:
                                                                description: >-
                                                                  A label selector requirement is a selector that contains values, a key, and an
                                                                  operator that relates the key and values.
                                                                properties:
                                                                  key:
                                                                    description: key is the label key that the selector applies to.
                                                                    type: string
                                                                  operator:
                                                                    description: operator represents a key's relationship to a set of values.
                                                                    type: string
                                                                  values:
                                                                    description: values is an array of string values.
                                                                    items:
                                                                      type: string
                                                                    type: array
                                                                required:
                                                                - key
                                                                - operator
                                                                type: object
                                                              type: array
                                                            matchLabels:
                                                              additionalProperties:
                                                                type: string
                                                              description: matchLabels is a map of {key,value} pairs.
                                                              type: object
                                                          type: object
                                                          x-kubernetes-map-type: atomic
                                                        namespaces:
                                                          description: namespaces specifies a static list of namespace names that the term applies to.
                                                          items:
                                                            type: string
                                                          type: array
                                                        topologyKey:
                                                          description: >-
                                                            This pod should be co-located (affinity) or not co-located (anti-affinity) with
                                                            the pods matching the labelSelector in the specified namespaces, where
                                                            co-located is defined as running on a node whose value of the label with key topologyKey
                                                            matches that of any node on which any of the selected pods is running.
                                                          type: string
                                                      required:
                                                      - topologyKey
                                                      type: object
                                                    type: array
                                                type: object
                                            type: object
                                          automountServiceAccountToken:
                                            description: >-
                                              AutomountServiceAccountToken indicates whether a service account token should
                                              be automatically mounted.
                                            type: boolean
                                          containers:
                                            description: List of containers belonging to the pod.
                                            items:
                                              description: A single application container that you want to run within a pod.
                                              properties:
                                                args:
                                                  description: Arguments to the entrypoint.
                                                  items:
                                                    type: string
                                                  type: array
                                                command:
                                                  description: Entrypoint array.
                                                  items:
                                                    type: string
                                                  type: array
                                                env:
                                                  description: List of environment variables to set in the container.
                                                  items:
                                                    description: EnvVar represents an environment variable present in a Container.
                                                    properties:
                                                      name:
                                                        description: Name of the environment variable.
                                                        type: string
                                                      value:
                                                        description: >-
                                                          Variable references $(VAR_NAME) are expanded using the previously defined
                                                          environment variables in the container and any service environment variables.
                                                        type: string
                                                      valueFrom:
                                                        description: Source for the environment variable's value.
                                                        properties:
                                                          configMapKeyRef:
                                                            description: Selects a key of a ConfigMap.
                                                            properties:
                                                              key:
                                                                description: The key to select.
                                                                type: string
                                                              name:
                                                                default: ""
                                                                description: Name of the referent.
                                                                type: string
                                                              optional:
                                                                description: Specify whether the ConfigMap or its key must be defined
                                                                type: boolean
                                                            required:
                                                            - key
                                                            type: object
                                                            x-kubernetes-map-type: atomic
                                                          fieldRef:
                                                            description: "Selects a field of the pod: supports metadata.name, metadata.namespace, `metadata.labels['<KEY>']`, `metadata.annotations['<KEY>']`, spec.nodeName, spec.serviceAccountName, status.hostIP, status.podIP, status.podIPs."
                                                            properties:
                                                              apiVersion:
                                                                description: Version of the schema the FieldPath is written in terms of, defaults to "v1".
                                                                type: string
                                                              fieldPath:
                                                                description: Path of the field to select in the specified API version.
                                                                type: string
                                                            required:
                                                            - fieldPath
                                                            type: object
                                                            x-kubernetes-map-type: atomic
                                                          fileKeyRef:
                                                            description: FileKeyRef selects a key of the env file.
                                                            properties:
                                                              key:
                                                                description: The key within the env file.
                                                                type: string
                                                              optional:
                                                                default: false
                                                                description: Specify whether the file or its key must be defined.
                                                                type: boolean
                                                              path:
                                                                description: The path within the volume from which to select the file.
                                                                type: string
                                                              volumeName:
                                                                description: The name of the volume mount containing the env file.
                                                                type: string
                                                            required:
                                                            - key
                                                            - path
                                                            - volumeName
                                                            type: object
                                                            x-kubernetes-map-type: atomic
                                                          resourceFieldRef:
                                                            description: "Selects a resource of the container: only resources limits and requests (limits.cpu, limits.memory, limits.ephemeral-storage, requests.cpu, requests.memory and requests.ephemeral-storage) are currently supported."
                                                            properties:
                                                              containerName:
                                                                description: "Container name: required for volumes, optional for env vars"
                                                                type: string
                                                              divisor:
                                                                anyOf:
                                                                - type: integer
                                                                - type: string
                                                                description: Specifies the output format of the exposed resources, defaults to "1"
                                                                pattern: >-
                                                                  ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                                                x-kubernetes-int-or-string: true
                                                              resource:
                                                                description: "Required: resource to select"
                                                                type: string
                                                            required:
                                                            - resource
                                                            type: object
                                                            x-kubernetes-map-type: atomic
                                                          secretKeyRef:
                                                            description: Selects a key of a secret in the pod's namespace
                                                            properties:
                                                              key:
                                                                description: The key of the secret to select from.
                                                                type: string
                                                              name:
                                                                default: ""
                                                                description: Name of the referent.
                                                                type: string
                                                              optional:
                                                                description: Specify whether the Secret or its key must be defined
                                                                type: boolean
                                                            required:
                                                            - key
                                                            type: object
                                                            x-kubernetes-map-type: atomic
                                                        type: object
                                                    required:
                                                    - name
                                                    type: object
                                                  type: array
                                                  x-kubernetes-list-map-keys:
                                                  - name
                                                  x-kubernetes-list-type: map
                                                envFrom:
                                                  description: List of sources to populate environment variables in the container.
                                                  items:
                                                    description: EnvFromSource represents the source of a set of ConfigMaps or Secrets
                                                    properties:
                                                      configMapRef:
                                                        description: The ConfigMap to select from
                                                        properties:
                                                          name:
                                                            default: ""
                                                            description: Name of the referent.
                                                            type: string
                                                          optional:
                                                            description: Specify whether the ConfigMap must be defined
                                                            type: boolean
                                                        type: object
                                                        x-kubernetes-map-type: atomic
                                                      prefix:
                                                        description: Optional text to prepend to the name of each environment variable.
                                                        type: string
                                                      secretRef:
                                                        description: The Secret to select from
                                                        properties:
                                                          name:
                                                            default: ""
                                                            description: Name of the referent.
                                                            type: string
                                                          optional:
                                                            description: Specify whether the Secret must be defined
                                                            type: boolean
                                                        type: object
                                                        x-kubernetes-map-type: atomic
                                                    type: object
                                                  type: array
                                                image:
                                                  description: Container image name.
                                                  type: string
                                                imagePullPolicy:
                                                  description: Image pull policy.
                                                  type: string
                                                lifecycle:
                                                  description: >-
                                                    Actions that the management system should take in response to container
                                                    lifecycle events.
                                                  properties:
                                                    postStart:
                                                      description: PostStart is called immediately after a container is created.
                                                      properties:
                                                        exec:
                                                          description: Exec specifies a command to execute in the container.
                                                          properties:
                                                            command:
                                                              description: >-
                                                                Command is the command line to execute inside the container, the working
                                                                directory for the command  is root ('/') in the container's filesystem.
                                                              items:
                                                                type: string
                                                              type: array
                                                          type: object
                                                        httpGet:
                                                          description: HTTPGet specifies an HTTP GET request to perform.
                                                          properties:
                                                            host:
                                                              description: Host name to connect to, defaults to the pod IP.
                                                              type: string
                                                            httpHeaders:
                                                              description: Custom headers to set in the request.
                                                              items:
                                                                description: HTTPHeader describes a custom header to be used in HTTP probes
                                                                properties:
                                                                  name:
                                                                    description: The header field name.
                                                                    type: string
                                                                  value:
                                                                    description: The header field value
                                                                    type: string
                                                                required:
                                                                - name
                                                                - value
                                                                type: object
                                                              type: array
                                                            path:
                                                              description: Path to access on the HTTP server.
                                                              type: string
                                                            port:
                                                              anyOf:
                                                              - type: integer
                                                              - type: string
                                                              description: Name or number of the port to access on the container.
                                                              x-kubernetes-int-or-string: true
                                                            scheme:
                                                              description: Scheme to use for connecting to the host.
                                                              type: string
                                                          required:
                                                          - port
                                                          type: object
                                                        sleep:
                                                          description: Sleep represents a duration that the container should sleep.
                                                          properties:
                                                            seconds:
                                                              description: Seconds is the number of seconds to sleep.
                                                              format: int64
                                                              type: integer
                                                          required:
                                                          - seconds
                                                          type: object
                                                        tcpSocket:
                                                          description: Deprecated.
                                                          properties:
                                                            host:
                                                              description: "Optional: Host name to connect to, defaults to the pod IP."
                                                              type: string
                                                            port:
                                                              anyOf:
                                                              - type: integer
                                                              - type: string
                                                              description: Number or name of the port to access on the container.
                                                              x-kubernetes-int-or-string: true
                                                          required:
                                                          - port
                                                          type: object
                                                      type: object
                                                    preStop:
                                                      description: >-
                                                        PreStop is called immediately before a container is terminated due to an API
                                                        request or management event such as liveness/startup probe failure, preemption,
                                                        resource contention, etc.
                                                      properties:
                                                        exec:
                                                          description: Exec specifies a command to execute in the container.
                                                          properties:
                                                            command:
                                                              description: >-
                                                                Command is the command line to execute inside the container, the working
                                                                directory for the command  is root ('/') in the container's filesystem.
                                                              items:
                                                                type: string
                                                              type: array
                                                          type: object
                                                        httpGet:
                                                          description: HTTPGet specifies an HTTP GET request to perform.
                                                          properties:
                                                            host:
                                                              description: Host name to connect to, defaults to the pod IP.
                                                              type: string
                                                            httpHeaders:
                                                              description: Custom headers to set in the request.
                                                              items:
                                                                description: HTTPHeader describes a custom header to be used in HTTP probes
                                                                properties:
                                                                  name:
                                                                    description: The header field name.
                                                                    type: string
                                                                  value:
                                                                    description: The header field value
                                                                    type: string
                                                                required:
                                                                - name
                                                                - value
                                                                type: object
                                                              type: array
                                                            path:
                                                              description: Path to access on the HTTP server.
                                                              type: string
                                                            port:
                                                              anyOf:
                                                              - type: integer
                                                              - type: string
                                                              description: Name or number of the port to access on the container.
                                                              x-kubernetes-int-or-string: true
                                                            scheme:
                                                              description: Scheme to use for connecting to the host.
                                                              type: string
                                                          required:
                                                          - port
                                                          type: object
                                                        sleep:
                                                          description: Sleep represents a duration that the container should sleep.
                                                          properties:
                                                            seconds:
                                                              description: Seconds is the number of seconds to sleep.
                                                              format: int64
                                                              type: integer
                                                          required:
                                                          - seconds
                                                          type: object
                                                        tcpSocket:
                                                          description: Deprecated.
                                                          properties:
                                                            host:
                                                              description: "Optional: Host name to connect to, defaults to the pod IP."
                                                              type: string
                                                            port:
                                                              anyOf:
                                                              - type: integer
                                                              - type: string
                                                              description: Number or name of the port to access on the container.
                                                              x-kubernetes-int-or-string: true
                                                          required:
                                                          - port
                                                          type: object
                                                      type: object
                                                    stopSignal:
                                                      description: >-
                                                        StopSignal defines which signal will be sent to a container when it is being
                                                        stopped.
                                                      type: string
                                                  type: object
                                                livenessProbe:
                                                  description: Periodic probe of container liveness.
                                                  properties:
                                                    exec:
                                                      description: Exec specifies a command to execute in the container.
                                                      properties:
                                                        command:
                                                          description: >-
                                                            Command is the command line to execute inside the container, the working
                                                            directory for the command  is root ('/') in the container's filesystem.
                                                          items:
                                                            type: string
                                                          type: array
                                                      type: object
                                                    failureThreshold:
                                                      description: >-
                                                        Minimum consecutive failures for the probe to be considered failed after having
                                                        succeeded.
                                                      format: int32
                                                      type: integer
                                                    grpc:
                                                      description: GRPC specifies a GRPC HealthCheckRequest.
                                                      properties:
                                                        port:
                                                          description: Port number of the gRPC service.
                                                          format: int32
                                                          type: integer
                                                        service:
                                                          default: ""
                                                          description: >-
                                                            Service is the name of the service to place in the gRPC HealthCheckRequest (see
                                                            https://github.com/grpc/grpc/blob/master/doc/health-checking.md).
                                                          type: string
                                                      required:
                                                      - port
                                                      type: object
                                                    httpGet:
                                                      description: HTTPGet specifies an HTTP GET request to perform.
                                                      properties:
                                                        host:
                                                          description: Host name to connect to, defaults to the pod IP.
                                                          type: string
                                                        httpHeaders:
                                                          description: Custom headers to set in the request.
                                                          items:
                                                            description: HTTPHeader describes a custom header to be used in HTTP probes
                                                            properties:
                                                              name:
                                                                description: The header field name.
                                                                type: string
                                                              value:
                                                                description: The header field value
                                                                type: string
                                                            required:
                                                            - name
                                                            - value
                                                            type: object
                                                          type: array
                                                        path:
                                                          description: Path to access on the HTTP server.
                                                          type: string
                                                        port:
                                                          anyOf:
                                                          - type: integer
                                                          - type: string
                                                          description: Name or number of the port to access on the container.
                                                          x-kubernetes-int-or-string: true
                                                        scheme:
                                                          description: Scheme to use for connecting to the host.
                                                          type: string
                                                      required:
                                                      - port
                                                      type: object
                                                    initialDelaySeconds:
                                                      description: >-
                                                        Number of seconds after the container has started before liveness probes are
                                                        initiated.
                                                      format: int32
                                                      type: integer
                                                    periodSeconds:
                                                      description: How often (in seconds) to perform the probe.
                                                      format: int32
                                                      type: integer
                                                    successThreshold:
                                                      description: >-
                                                        Minimum consecutive successes for the probe to be considered successful after
                                                        having failed.
                                                      format: int32
                                                      type: integer
                                                    tcpSocket:
                                                      description: TCPSocket specifies a connection to a TCP port.
                                                      properties:
                                                        host:
                                                          description: "Optional: Host name to connect to, defaults to the pod IP."
                                                          type: string
                                                        port:
                                                          anyOf:
                                                          - type: integer
                                                          - type: string
                                                          description: Number or name of the port to access on the container.
                                                          x-kubernetes-int-or-string: true
                                                      required:
                                                      - port
                                                      type: object
                                                    terminationGracePeriodSeconds:
                                                      description: >-
                                                        Optional duration in seconds the pod needs to terminate gracefully upon probe
                                                        failure.
                                                      format: int64
                                                      type: integer
                                                    timeoutSeconds:
                                                      description: Number of seconds after which the probe times out.
                                                      format: int32
                                                      type: integer
                                                  type: object
                                                name:
                                                  description: Name of the container specified as a DNS_LABEL.
                                                  type: string
                                                ports:
                                                  description: List of ports to expose from the container.
                                                  items:
                                                    description: ContainerPort represents a network port in a single container.
                                                    properties:
                                                      containerPort:
                                                        description: Number of port to expose on the pod's IP address.
                                                        format: int32
                                                        type: integer
                                                      hostIP:
                                                        description: What host IP to bind the external port to.
                                                        type: string
                                                      hostPort:
                                                        description: Number of port to expose on the host.
                                                        format: int32
                                                        type: integer
                                                      name:
                                                        description: If specified, this must be an IANA_SVC_NAME and unique within the pod.
                                                        type: string
                                                      protocol:
                                                        default: TCP
                                                        description: Protocol for port.
                                                        type: string
                                                    required:
                                                    - containerPort
                                                    type: object
                                                  type: array
                                                  x-kubernetes-list-map-keys:
                                                  - containerPort
                                                  - protocol
                                                  x-kubernetes-list-type: map
                                                readinessProbe:
                                                  description: Periodic probe of container service readiness.
                                                  properties:
                                                    exec:
                                                      description: Exec specifies a command to execute in the container.
                                                      properties:
                                                        command:
                                                          description: >-
                                                            Command is the command line to execute inside the container, the working
                                                            directory for the command  is root ('/') in the container's filesystem.
                                                          items:
                                                            type: string
                                                          type: array
                                                      type: object
                                                    failureThreshold:
                                                      description: >-
                                                        Minimum consecutive failures for the probe to be considered failed after having
                                                        succeeded.
                                                      format: int32
                                                      type: integer
                                                    grpc:
                                                      description: GRPC specifies a GRPC HealthCheckRequest.
                                                      properties:
                                                        port:
                                                          description: Port number of the gRPC service.
                                                          format: int32
                                                          type: integer
                                                        service:
                                                          default: ""
                                                          description: >-
                                                            Service is the name of the service to place in the gRPC HealthCheckRequest (see
                                                            https://github.com/grpc/grpc/blob/master/doc/health-checking.md).
                                                          type: string
                                                      required:
                                                      - port
                                                      type: object
                                                    httpGet:
                                                      description: HTTPGet specifies an HTTP GET request to perform.
                                                      properties:
                                                        host:
                                                          description: Host name to connect to, defaults to the pod IP.
                                                          type: string
                                                        httpHeaders:
                                                          description: Custom headers to set in the request.
                                                          items:
                                                            description: HTTPHeader describes a custom header to be used in HTTP probes
                                                            properties:
                                                              name:
                                                                description: The header field name.
                                                                type: string
                                                              value:
                                                                description: The header field value
                                                                type: string
                                                            required:
                                                            - name
                                                            - value
                                                            type: object
                                                          type: array
                                                        path:
                                                          description: Path to access on the HTTP server.
                                                          type: string
                                                        port:
                                                          anyOf:
                                                          - type: integer
                                                          - type: string
                                                          description: Name or number of the port to access on the container.
                                                          x-kubernetes-int-or-string: true
                                                        scheme:
                                                          description: Scheme to use for connecting to the host.
                                                          type: string
                                                      required:
                                                      - port
                                                      type: object
                                                    initialDelaySeconds:
                                                      description: >-
                                                        Number of seconds after the container has started before liveness probes are
                                                        initiated.
                                                      format: int32
                                                      type: integer
                                                    periodSeconds:
                                                      description: How often (in seconds) to perform the probe.
                                                      format: int32
                                                      type: integer
                                                    successThreshold:
                                                      description: >-
                                                        Minimum consecutive successes for the probe to be considered successful after
                                                        having failed.
                                                      format: int32
                                                      type: integer
                                                    tcpSocket:
                                                      description: TCPSocket specifies a connection to a TCP port.
                                                      properties:
                                                        host:
                                                          description: "Optional: Host name to connect to, defaults to the pod IP."
                                                          type: string
                                                        port:
                                                          anyOf:
                                                          - type: integer
                                                          - type: string
                                                          description: Number or name of the port to access on the container.
                                                          x-kubernetes-int-or-string: true
                                                      required:
                                                      - port
                                                      type: object
                                                    terminationGracePeriodSeconds:
                                                      description: >-
                                                        Optional duration in seconds the pod needs to terminate gracefully upon probe
                                                        failure.
                                                      format: int64
                                                      type: integer
                                                    timeoutSeconds:
                                                      description: Number of seconds after which the probe times out.
                                                      format: int32
                                                      type: integer
                                                  type: object
                                                resizePolicy:
                                                  description: Resources resize policy for the container.
                                                  items:
                                                    description: ContainerResizePolicy represents resource resize policy for the container.
                                                    properties:
                                                      resourceName:
                                                        description: Name of the resource to which this resource resize policy applies.
                                                        type: string
                                                      restartPolicy:
                                                        description: Restart policy to apply when specified resource is resized.
                                                        type: string
                                                    required:
                                                    - resourceName
                                                    - restartPolicy
                                                    type: object
                                                  type: array
                                                resources:
                                                  description: Compute Resources required by this container.
                                                  properties:
                                                    claims:
                                                      description: >-
                                                        Claims lists the names of resources, defined in spec.resourceClaims, that are
                                                        used by this container.
                                                      items:
                                                        description: ResourceClaim references one entry in PodSpec.ResourceClaims.
                                                        properties:
                                                          name:
                                                            description: >-
                                                              Name must match the name of one entry in pod.spec.resourceClaims of the Pod
                                                              where this field is used.
                                                            type: string
                                                          request:
                                                            description: Request is the name chosen for a request in the referenced claim.
                                                            type: string
                                                        required:
                                                        - name
                                                        type: object
                                                      type: array
                                                      x-kubernetes-list-map-keys:
                                                      - name
                                                      x-kubernetes-list-type: map
                                                    limits:
                                                      additionalProperties:
                                                        anyOf:
                                                        - type: integer
                                                        - type: string
                                                        pattern: >-
                                                          ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                                        x-kubernetes-int-or-string: true
                                                      description: Limits describes the maximum amount of compute resources allowed.
                                                      type: object
                                                    requests:
                                                      additionalProperties:
                                                        anyOf:
                                                        - type: integer
                                                        - type: string
                                                        pattern: >-
                                                          ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                                        x-kubernetes-int-or-string: true
                                                      description: Requests describes the minimum amount of compute resources required.
                                                      type: object
                                                  type: object
                                                restartPolicy:
                                                  description: RestartPolicy defines the restart behavior of individual containers in a pod.
                                                  type: string
                                                restartPolicyRules:
                                                  description: >-
                                                    Represents a list of rules to be checked to determine if the container should
                                                    be restarted on exit.
                                                  items:
                                                    description: ContainerRestartRule describes how a container exit is handled.
                                                    properties:
                                                      action:
                                                        description: >-
                                                          Specifies the action taken on a container exit if the requirements are
                                                          satisfied.
                                                        type: string
                                                      exitCodes:
                                                        description: Represents the exit codes to check on container exits.
                                                        properties:
                                                          operator:
                                                            description: >-
                                                              Represents the relationship between the container exit code(s) and the
                                                              specified values.
                                                            type: string
                                                          values:
                                                            description: Specifies the set of values to check for container exit codes.
                                                            items:
                                                              format: int32
                                                              type: integer
                                                            type: array
                                                            x-kubernetes-list-type: set
                                                        required:
                                                        - operator
                                                        type: object
                                                    required:
                                                    - action
                                                    type: object
                                                  type: array
                                                securityContext:
                                                  description: SecurityContext defines the security options the container should be run with.
                                                  properties:
                                                    allowPrivilegeEscalation:
                                                      description: >-
                                                        AllowPrivilegeEscalation controls whether a process can gain more privileges
                                                        than its parent process.
                                                      type: boolean
                                                    appArmorProfile:
                                                      description: appArmorProfile is the AppArmor options to use by this container.
                                                      properties:
                                                        localhostProfile:
                                                          description: localhostProfile indicates a profile loaded on the node that should be used.
                                                          type: string
                                                        type:
                                                          description: type indicates which kind of AppArmor profile will be applied.
                                                          type: string
                                                      required:
                                                      - type
                                                      type: object
                                                    capabilities:
                                                      description: The capabilities to add/drop when running containers.
                                                      properties:
                                                        add:
                                                          description: Added capabilities
                                                          items:
                                                            type: string
                                                          type: array
                                                        drop:
                                                          description: Removed capabilities
                                                          items:
                                                            type: string
                                                          type: array
                                                      type: object
                                                    privileged:
                                                      description: Run container in privileged mode.
                                                      type: boolean
                                                    procMount:
                                                      description: procMount denotes the type of proc mount to use for the containers.
                                                      type: string
                                                    readOnlyRootFilesystem:
                                                      description: Whether this container has a read-only root filesystem.
                                                      type: boolean
                                                    runAsGroup:
                                                      description: The GID to run the entrypoint of the container process.
                                                      format: int64
                                                      type: integer
                                                    runAsNonRoot:
                                                      description: Indicates that the container must run as a non-root user.
                                                      type: boolean
                                                    runAsUser:
                                                      description: The UID to run the entrypoint of the container process.
                                                      format: int64
                                                      type: integer
                                                    seLinuxOptions:
                                                      description: The SELinux context to be applied to the container.
                                                      properties:
                                                        level:
                                                          description: Level is SELinux level label that applies to the container.
                                                          type: string
                                                        role:
                                                          description: Role is a SELinux role label that applies to the container.
                                                          type: string
                                                        type:
                                                          description: Type is a SELinux type label that applies to the container.
                                                          type: string
                                                        user:
                                                          description: User is a SELinux user label that applies to the container.
                                                          type: string
                                                      type: object
                                                    seccompProfile:
                                                      description: The seccomp options to use by this container.
                                                      properties:
                                                        localhostProfile:
                                                          description: >-
                                                            localhostProfile indicates a profile defined in a file on the node should be
                                                            used.
                                                          type: string
                                                        type:
                                                          description: type indicates which kind of seccomp profile will be applied.
                                                          type: string
                                                      required:
                                                      - type
                                                      type: object
                                                    windowsOptions:
                                                      description: The Windows specific settings applied to all containers.
                                                      properties:
                                                        gmsaCredentialSpec:
                                                          description: >-
                                                            GMSACredentialSpec is where the GMSA admission webhook
                                                            (https://github.com/kubernetes-sigs/windows-gmsa) inlines the contents of the GMSA credential spec named
                                                            by the GMSACredentialSpecName field.
                                                          type: string
                                                        gmsaCredentialSpecName:
                                                          description: GMSACredentialSpecName is the name of the GMSA credential spec to use.
                                                          type: string
                                                        hostProcess:
                                                          description: >-
                                                            HostProcess determines if a container should be run as a 'Host Process'
                                                            container.
                                                          type: boolean
                                                        runAsUserName:
                                                          description: The UserName in Windows to run the entrypoint of the container process.
                                                          type: string
                                                      type: object
                                                  type: object
                                                startupProbe:
                                                  description: StartupProbe indicates that the Pod has successfully initialized.
                                                  properties:
                                                    exec:
                                                      description: Exec specifies a command to execute in the container.
                                                      properties:
                                                        command:
                                                          description: >-
                                                            Command is the command line to execute inside the container, the working
                                                            directory for the command  is root ('/') in the container's filesystem.
                                                          items:
                                                            type: string
                                                          type: array
                                                      type: object
                                                    failureThreshold:
                                                      description: >-
                                                        Minimum consecutive failures for the probe to be considered failed after having
                                                        succeeded.
                                                      format: int32
                                                      type: integer
                                                    grpc:
                                                      description: GRPC specifies a GRPC HealthCheckRequest.
                                                      properties:
                                                        port:
                                                          description: Port number of the gRPC service.
                                                          format: int32
                                                          type: integer
                                                        service:
                                                          default: ""
                                                          description: >-
                                                            Service is the name of the service to place in the gRPC HealthCheckRequest (see
                                                            https://github.com/grpc/grpc/blob/master/doc/health-checking.md).
                                                          type: string
                                                      required:
                                                      - port
                                                      type: object
                                                    httpGet:
                                                      description: HTTPGet specifies an HTTP GET request to perform.
                                                      properties:
                                                        host:
                                                          description: Host name to connect to, defaults to the pod IP.
                                                          type: string
                                                        httpHeaders:
                                                          description: Custom headers to set in the request.
                                                          items:
                                                            description: HTTPHeader describes a custom header to be used in HTTP probes
                                                            properties:
                                                              name:
                                                                description: The header field name.
                                                                type: string
                                                              value:
                                                                description: The header field value
                                                                type: string
                                                            required:
                                                            - name
                                                            - value
                                                            type: object
                                                          type: array
                                                        path:
                                                          description: Path to access on the HTTP server.
                                                          type: string
                                                        port:
                                                          anyOf:
                                                          - type: integer
                                                          - type: string
                                                          description: Name or number of the port to access on the container.
                                                          x-kubernetes-int-or-string: true
                                                        scheme:
                                                          description: Scheme to use for connecting to the host.
                                                          type: string
                                                      required:
                                                      - port
                                                      type: object
                                                    initialDelaySeconds:
                                                      description: >-
                                                        Number of seconds after the container has started before liveness probes are
                                                        initiated.
                                                      format: int32
                                                      type: integer
                                                    periodSeconds:
                                                      description: How often (in seconds) to perform the probe.
                                                      format: int32
                                                      type: integer
                                                    successThreshold:
                                                      description: >-
                                                        Minimum consecutive successes for the probe to be considered successful after
                                                        having failed.
                                                      format: int32
                                                      type: integer
                                                    tcpSocket:
                                                      description: TCPSocket specifies a connection to a TCP port.
                                                      properties:
                                                        host:
                                                          description: "Optional: Host name to connect to, defaults to the pod IP."
                                                          type: string
                                                        port:
                                                          anyOf:
                                                          - type: integer
                                                          - type: string
                                                          description: Number or name of the port to access on the container.
                                                          x-kubernetes-int-or-string: true
                                                      required:
                                                      - port
                                                      type: object
                                                    terminationGracePeriodSeconds:
                                                      description: >-
                                                        Optional duration in seconds the pod needs to terminate gracefully upon probe
                                                        failure.
                                                      format: int64
                                                      type: integer
                                                    timeoutSeconds:
                                                      description: Number of seconds after which the probe times out.
                                                      format: int32
                                                      type: integer
                                                  type: object
                                                stdin:
                                                  description: >-
                                                    Whether this container should allocate a buffer for stdin in the container
                                                    runtime.
                                                  type: boolean
                                                stdinOnce:
                                                  description: >-
                                                    Whether the container runtime should close the stdin channel after it has been
                                                    opened by a single attach.
                                                  type: boolean
                                                terminationMessagePath:
                                                  description: "Optional: Path at which the file to which the container's termination message will be written is mounted into the container's filesystem."
                                                  type: string
                                                terminationMessagePolicy:
                                                  description: Indicate how the termination message should be populated.
                                                  type: string
                                                tty:
                                                  description: >-
                                                    Whether this container should allocate a TTY for itself, also requires 'stdin'
                                                    to be true.
                                                  type: boolean
                                                volumeDevices:
                                                  description: volumeDevices is the list of block devices to be used by the container.
                                                  items:
                                                    description: volumeDevice describes a mapping of a raw block device within a container.
                                                    properties:
                                                      devicePath:
                                                        description: >-
                                                          devicePath is the path inside of the container that the device will be mapped
                                                          to.
                                                        type: string
                                                      name:
                                                        description: name must match the name of a persistentVolumeClaim in the pod
                                                        type: string
                                                    required:
                                                    - devicePath
                                                    - name
                                                    type: object
                                                  type: array
                                                  x-kubernetes-list-map-keys:
                                                  - devicePath
                                                  x-kubernetes-list-type: map
                                                volumeMounts:
                                                  description: Pod volumes to mount into the container's filesystem.
                                                  items:
                                                    description: VolumeMount describes a mounting of a Volume within a container.
                                                    properties:
                                                      mountPath:
                                                        description: Path within the container at which the volume should be mounted.
                                                        type: string
                                                      mountPropagation:
                                                        description: >-
                                                          mountPropagation determines how mounts are propagated from the host to
                                                          container and the other way around.
                                                        type: string
                                                      name:
                                                        description: This must match the Name of a Volume.
                                                        type: string
                                                      readOnly:
                                                        description: Mounted read-only if true, read-write otherwise (false or unspecified).
                                                        type: boolean
                                                      recursiveReadOnly:
                                                        description: >-
                                                          RecursiveReadOnly specifies whether read-only mounts should be handled
                                                          recursively.
                                                        type: string
                                                      subPath:
                                                        description: Path within the volume from which the container's volume should be mounted.
                                                        type: string
                                                      subPathExpr:
                                                        description: >-
                                                          Expanded path within the volume from which the container's volume should be
                                                          mounted.
                                                        type: string
                                                    required:
                                                    - mountPath
                                                    - name
                                                    type: object
                                                  type: array
                                                  x-kubernetes-list-map-keys:
                                                  - mountPath
                                                  x-kubernetes-list-type: map
                                                workingDir:
                                                  description: Container's working directory.
                                                  type: string
                                              required:
                                              - name
                                              type: object
                                            type: array
                                            x-kubernetes-list-map-keys:
                                            - name
                                            x-kubernetes-list-type: map
                                          dnsConfig:
                                            description: Specifies the DNS parameters of a pod.
                                            properties:
                                              nameservers:
                                                description: A list of DNS name server IP addresses.
                                                items:
                                                  type: string
                                                type: array
                                              options:
                                                description: A list of DNS resolver options.
                                                items:
                                                  description: PodDNSConfigOption defines DNS resolver options of a pod.
                                                  properties:
                                                    name:
                                                      description: Name is this DNS resolver option's name.
                                                      type: string
                                                    value:
                                                      description: Value is this DNS resolver option's value.
                                                      type: string
                                                  type: object
                                                type: array
                                              searches:
                                                description: A list of DNS search domains for host-name lookup.
                                                items:
                                                  type: string
                                                type: array
                                            type: object
                                          dnsPolicy:
                                            description: Set DNS policy for the pod.
                                            type: string
                                          enableServiceLinks:
                                            description: >-
                                              EnableServiceLinks indicates whether information about services should be
                                              injected into pod's environment variables, matching the syntax of Docker links.
                                            type: boolean
                                          ephemeralContainers:
                                            description: List of ephemeral containers run in this pod.
                                            items:
                                              description: >-
                                                An EphemeralContainer is a temporary container that you may add to an existing
                                                Pod for user-initiated activities such as debugging.
                                              properties:
                                                args:
                                                  description: Arguments to the entrypoint.
                                                  items:
                                                    type: string
                                                  type: array
                                                command:
                                                  description: Entrypoint array.
                                                  items:
                                                    type: string
                                                  type: array
                                                env:
                                                  description: List of environment variables to set in the container.
                                                  items:
                                                    description: EnvVar represents an environment variable present in a Container.
                                                    properties:
                                                      name:
                                                        description: Name of the environment variable.
                                                        type: string
                                                      value:
                                                        description: >-
                                                          Variable references $(VAR_NAME) are expanded using the previously defined
                                                          environment variables in the container and any service environment variables.
                                                        type: string
                                                      valueFrom:
                                                        description: Source for the environment variable's value.
                                                        properties:
                                                          configMapKeyRef:
                                                            description: Selects a key of a ConfigMap.
                                                            properties:
                                                              key:
                                                                description: The key to select.
                                                                type: string
                                                              name:
                                                                default: ""
                                                                description: Name of the referent.
                                                                type: string
                                                              optional:
                                                                description: Specify whether the ConfigMap or its key must be defined
                                                                type: boolean
                                                            required:
                                                            - key
                                                            type: object
                                                            x-kubernetes-map-type: atomic
                                                          fieldRef:
                                                            description: "Selects a field of the pod: supports metadata.name, metadata.namespace, `metadata.labels['<KEY>']`, `metadata.annotations['<KEY>']`, spec.nodeName, spec.serviceAccountName, status.hostIP, status.podIP, status.podIPs."
                                                            properties:
                                                              apiVersion:
                                                                description: Version of the schema the FieldPath is written in terms of, defaults to "v1".
                                                                type: string
                                                              fieldPath:
                                                                description: Path of the field to select in the specified API version.
                                                                type: string
                                                            required:
                                                            - fieldPath
                                                            type: object
                                                            x-kubernetes-map-type: atomic
                                                          fileKeyRef:
                                                            description: FileKeyRef selects a key of the env file.
                                                            properties:
                                                              key:
                                                                description: The key within the env file.
                                                                type: string
                                                              optional:
                                                                default: false
                                                                description: Specify whether the file or its key must be defined.
                                                                type: boolean
                                                              path:
                                                                description: The path within the volume from which to select the file.
                                                                type: string
                                                              volumeName:
                                                                description: The name of the volume mount containing the env file.
                                                                type: string
                                                            required:
                                                            - key
                                                            - path
                                                            - volumeName
                                                            type: object
                                                            x-kubernetes-map-type: atomic
                                                          resourceFieldRef:
                                                            description: "Selects a resource of the container: only resources limits and requests (limits.cpu, limits.memory, limits.ephemeral-storage, requests.cpu, requests.memory and requests.ephemeral-storage) are currently supported."
                                                            properties:
                                                              containerName:
                                                                description: "Container name: required for volumes, optional for env vars"
                                                                type: string
                                                              divisor:
                                                                anyOf:
                                                                - type: integer
                                                                - type: string
                                                                description: Specifies the output format of the exposed resources, defaults to "1"
                                                                pattern: >-
                                                                  ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                                                x-kubernetes-int-or-string: true
                                                              resource:
                                                                description: "Required: resource to select"
                                                                type: string
                                                            required:
                                                            - resource
                                                            type: object
                                                            x-kubernetes-map-type: atomic
                                                          secretKeyRef:
                                                            description: Selects a key of a secret in the pod's namespace
                                                            properties:
                                                              key:
                                                                description: The key of the secret to select from.
                                                                type: string
                                                              name:
                                                                default: ""
                                                                description: Name of the referent.
                                                                type: string
                                                              optional:
                                                                description: Specify whether the Secret or its key must be defined
                                                                type: boolean
                                                            required:
                                                            - key
                                                            type: object
                                                            x-kubernetes-map-type: atomic
                                                        type: object
                                                    required:
                                                    - name
                                                    type: object
                                                  type: array
                                                  x-kubernetes-list-map-keys:
                                                  - name
                                                  x-kubernetes-list-type: map
                                                envFrom:
                                                  description: List of sources to populate environment variables in the container.
                                                  items:
                                                    description: EnvFromSource represents the source of a set of ConfigMaps or Secrets
                                                    properties:
                                                      configMapRef:
                                                        description: The ConfigMap to select from
                                                        properties:
                                                          name:
                                                            default: ""
                                                            description: Name of the referent.
                                                            type: string
                                                          optional:
                                                            description: Specify whether the ConfigMap must be defined
                                                            type: boolean
                                                        type: object
                                                        x-kubernetes-map-type: atomic
                                                      prefix:
                                                        description: Optional text to prepend to the name of each environment variable.
                                                        type: string
                                                      secretRef:
                                                        description: The Secret to select from
                                                        properties:
                                                          name:
                                                            default: ""
                                                            description: Name of the referent.
                                                            type: string
                                                          optional:
                                                            description: Specify whether the Secret must be defined
                                                            type: boolean
                                                        type: object
                                                        x-kubernetes-map-type: atomic
                                                    type: object
                                                  type: array
                                                image:
                                                  description: Container image name.
                                                  type: string
                                                imagePullPolicy:
                                                  description: Image pull policy.
                                                  type: string
                                                lifecycle:
                                                  description: Lifecycle is not allowed for ephemeral containers.
                                                  properties:
                                                    postStart:
                                                      description: PostStart is called immediately after a container is created.
                                                      properties:
                                                        exec:
                                                          description: Exec specifies a command to execute in the container.
                                                          properties:
                                                            command:
                                                              description: >-
                                                                Command is the command line to execute inside the container, the working
                                                                directory for the command  is root ('/') in the container's filesystem.
                                                              items:
                                                                type: string
                                                              type: array
                                                          type: object
                                                        httpGet:
                                                          description: HTTPGet specifies an HTTP GET request to perform.
                                                          properties:
                                                            host:
                                                              description: Host name to connect to, defaults to the pod IP.
                                                              type: string
                                                            httpHeaders:
                                                              description: Custom headers to set in the request.
                                                              items:
                                                                description: HTTPHeader describes a custom header to be used in HTTP probes
                                                                properties:
                                                                  name:
                                                                    description: The header field name.
                                                                    type: string
                                                                  value:
                                                                    description: The header field value
                                                                    type: string
                                                                required:
                                                                - name
                                                                - value
                                                                type: object
                                                              type: array
                                                            path:
                                                              description: Path to access on the HTTP server.
                                                              type: string
                                                            port:
                                                              anyOf:
                                                              - type: integer
                                                              - type: string
                                                              description: Name or number of the port to access on the container.
                                                              x-kubernetes-int-or-string: true
                                                            scheme:
                                                              description: Scheme to use for connecting to the host.
                                                              type: string
                                                          required:
                                                          - port
                                                          type: object
                                                        sleep:
                                                          description: Sleep represents a duration that the container should sleep.
                                                          properties:
                                                            seconds:
                                                              description: Seconds is the number of seconds to sleep.
                                                              format: int64
                                                              type: integer
                                                          required:
                                                          - seconds
                                                          type: object
                                                        tcpSocket:
                                                          description: Deprecated.
                                                          properties:
                                                            host:
                                                              description: "Optional: Host name to connect to, defaults to the pod IP."
                                                              type: string
                                                            port:
                                                              anyOf:
                                                              - type: integer
                                                              - type: string
                                                              description: Number or name of the port to access on the container.
                                                              x-kubernetes-int-or-string: true
                                                          required:
                                                          - port
                                                          type: object
                                                      type: object
                                                    preStop:
                                                      description: >-
                                                        PreStop is called immediately before a container is terminated due to an API
                                                        request or management event such as liveness/startup probe failure, preemption,
                                                        resource contention, etc.
                                                      properties:
                                                        exec:
                                                          description: Exec specifies a command to execute in the container.
                                                          properties:
                                                            command:
                                                              description: >-
                                                                Command is the command line to execute inside the container, the working
                                                                directory for the command  is root ('/') in the container's filesystem.
                                                              items:
                                                                type: string
                                                              type: array
                                                          type: object
                                                        httpGet:
                                                          description: HTTPGet specifies an HTTP GET request to perform.
                                                          properties:
                                                            host:
                                                              description: Host name to connect to, defaults to the pod IP.
                                                              type: string
                                                            httpHeaders:
                                                              description: Custom headers to set in the request.
                                                              items:
                                                                description: HTTPHeader describes a custom header to be used in HTTP probes
                                                                properties:
                                                                  name:
                                                                    description: The header field name.
                                                                    type: string
                                                                  value:
                                                                    description: The header field value
                                                                    type: string
                                                                required:
                                                                - name
                                                                - value
                                                                type: object
                                                              type: array
                                                            path:
                                                              description: Path to access on the HTTP server.
                                                              type: string
                                                            port:
                                                              anyOf:
                                                              - type: integer
                                                              - type: string
                                                              description: Name or number of the port to access on the container.
                                                              x-kubernetes-int-or-string: true
                                                            scheme:
                                                              description: Scheme to use for connecting to the host.
                                                              type: string
                                                          required:
                                                          - port
                                                          type: object
                                                        sleep:
                                                          description: Sleep represents a duration that the container should sleep.
                                                          properties:
                                                            seconds:
                                                              description: Seconds is the number of seconds to sleep.
                                                              format: int64
                                                              type: integer
                                                          required:
                                                          - seconds
                                                          type: object
                                                        tcpSocket:
                                                          description: Deprecated.
                                                          properties:
                                                            host:
                                                              description: "Optional: Host name to connect to, defaults to the pod IP."
                                                              type: string
                                                            port:
                                                              anyOf:
                                                              - type: integer
                                                              - type: string
                                                              description: Number or name of the port to access on the container.
                                                              x-kubernetes-int-or-string: true
                                                          required:
                                                          - port
                                                          type: object
                                                      type: object
                                                    stopSignal:
                                                      description: >-
                                                        StopSignal defines which signal will be sent to a container when it is being
                                                        stopped.
                                                      type: string
                                                  type: object
                                                livenessProbe:
                                                  description: Probes are not allowed for ephemeral containers.
                                                  properties:
                                                    exec:
                                                      description: Exec specifies a command to execute in the container.
                                                      properties:
                                                        command:
                                                          description: >-
                                                            Command is the command line to execute inside the container, the working
                                                            directory for the command  is root ('/') in the container's filesystem.
                                                          items:
                                                            type: string
                                                          type: array
                                                      type: object
                                                    failureThreshold:
                                                      description: >-
                                                        Minimum consecutive failures for the probe to be considered failed after having
                                                        succeeded.
                                                      format: int32
                                                      type: integer
                                                    grpc:
                                                      description: GRPC specifies a GRPC HealthCheckRequest.
                                                      properties:
                                                        port:
                                                          description: Port number of the gRPC service.
                                                          format: int32
                                                          type: integer
                                                        service:
                                                          default: ""
                                                          description: >-
                                                            Service is the name of the service to place in the gRPC HealthCheckRequest (see
                                                            https://github.com/grpc/grpc/blob/master/doc/health-checking.md).
                                                          type: string
                                                      required:
                                                      - port
                                                      type: object
                                                    httpGet:
                                                      description: HTTPGet specifies an HTTP GET request to perform.
                                                      properties:
                                                        host:
                                                          description: Host name to connect to, defaults to the pod IP.
                                                          type: string
                                                        httpHeaders:
                                                          description: Custom headers to set in the request.
                                                          items:
                                                            description: HTTPHeader describes a custom header to be used in HTTP probes
                                                            properties:
                                                              name:
                                                                description: The header field name.
                                                                type: string
                                                              value:
                                                                description: The header field value
                                                                type: string
                                                            required:
                                                            - name
                                                            - value
                                                            type: object
                                                          type: array
                                                        path:
                                                          description: Path to access on the HTTP server.
                                                          type: string
                                                        port:
                                                          anyOf:
                                                          - type: integer
                                                          - type: string
                                                          description: Name or number of the port to access on the container.
                                                          x-kubernetes-int-or-string: true
                                                        scheme:
                                                          description: Scheme to use for connecting to the host.
                                                          type: string
                                                      required:
                                                      - port
                                                      type: object
                                                    initialDelaySeconds:
                                                      description: >-
                                                        Number of seconds after the container has started before liveness probes are
                                                        initiated.
                                                      format: int32
                                                      type: integer
                                                    periodSeconds:
                                                      description: How often (in seconds) to perform the probe.
                                                      format: int32
                                                      type: integer
                                                    successThreshold:
                                                      description: >-
                                                        Minimum consecutive successes for the probe to be considered successful after
                                                        having failed.
                                                      format: int32
                                                      type: integer
                                                    tcpSocket:
                                                      description: TCPSocket specifies a connection to a TCP port.
                                                      properties:
                                                        host:
                                                          description: "Optional: Host name to connect to, defaults to the pod IP."
                                                          type: string
                                                        port:
                                                          anyOf:
                                                          - type: integer
                                                          - type: string
                                                          description: Number or name of the port to access on the container.
                                                          x-kubernetes-int-or-string: true
                                                      required:
                                                      - port
                                                      type: object
                                                    terminationGracePeriodSeconds:
                                                      description: >-
                                                        Optional duration in seconds the pod needs to terminate gracefully upon probe
                                                        failure.
                                                      format: int64
                                                      type: integer
                                                    timeoutSeconds:
                                                      description: Number of seconds after which the probe times out.
                                                      format: int32
                                                      type: integer
                                                  type: object
                                                name:
                                                  description: Name of the ephemeral container specified as a DNS_LABEL.
                                                  type: string
                                                ports:
                                                  description: Ports are not allowed for ephemeral containers.
                                                  items:
                                                    description: ContainerPort represents a network port in a single container.
                                                    properties:
                                                      containerPort:
                                                        description: Number of port to expose on the pod's IP address.
                                                        format: int32
                                                        type: integer
                                                      hostIP:
                                                        description: What host IP to bind the external port to.
                                                        type: string
                                                      hostPort:
                                                        description: Number of port to expose on the host.
                                                        format: int32
                                                        type: integer
                                                      name:
                                                        description: If specified, this must be an IANA_SVC_NAME and unique within the pod.
                                                        type: string
                                                      protocol:
                                                        default: TCP
                                                        description: Protocol for port.
                                                        type: string
                                                    required:
                                                    - containerPort
                                                    type: object
                                                  type: array
                                                  x-kubernetes-list-map-keys:
                                                  - containerPort
                                                  - protocol
                                                  x-kubernetes-list-type: map
                                                readinessProbe:
                                                  description: Probes are not allowed for ephemeral containers.
                                                  properties:
                                                    exec:
                                                      description: Exec specifies a command to execute in the container.
                                                      properties:
                                                        command:
                                                          description: >-
                                                            Command is the command line to execute inside the container, the working
                                                            directory for the command  is root ('/') in the container's filesystem.
                                                          items:
                                                            type: string
                                                          type: array
                                                      type: object
                                                    failureThreshold:
                                                      description: >-
                                                        Minimum consecutive failures for the probe to be considered failed after having
                                                        succeeded.
                                                      format: int32
                                                      type: integer
                                                    grpc:
                                                      description: GRPC specifies a GRPC HealthCheckRequest.
                                                      properties:
                                                        port:
                                                          description: Port number of the gRPC service.
                                                          format: int32
                                                          type: integer
                                                        service:
                                                          default: ""
                                                          description: >-
                                                            Service is the name of the service to place in the gRPC HealthCheckRequest (see
                                                            https://github.com/grpc/grpc/blob/master/doc/health-checking.md).
                                                          type: string
                                                      required:
                                                      - port
                                                      type: object
                                                    httpGet:
                                                      description: HTTPGet specifies an HTTP GET request to perform.
                                                      properties:
                                                        host:
                                                          description: Host name to connect to, defaults to the pod IP.
                                                          type: string
                                                        httpHeaders:
                                                          description: Custom headers to set in the request.
                                                          items:
                                                            description: HTTPHeader describes a custom header to be used in HTTP probes
                                                            properties:
                                                              name:
                                                                description: The header field name.
                                                                type: string
                                                              value:
                                                                description: The header field value
                                                                type: string
                                                            required:
                                                            - name
                                                            - value
                                                            type: object
                                                          type: array
                                                        path:
                                                          description: Path to access on the HTTP server.
                                                          type: string
                                                        port:
                                                          anyOf:
                                                          - type: integer
                                                          - type: string
                                                          description: Name or number of the port to access on the container.
                                                          x-kubernetes-int-or-string: true
                                                        scheme:
                                                          description: Scheme to use for connecting to the host.
                                                          type: string
                                                      required:
                                                      - port
                                                      type: object
                                                    initialDelaySeconds:
                                                      description: >-
                                                        Number of seconds after the container has started before liveness probes are
                                                        initiated.
                                                      format: int32
                                                      type: integer
                                                    periodSeconds:
                                                      description: How often (in seconds) to perform the probe.
                                                      format: int32
                                                      type: integer
                                                    successThreshold:
                                                      description: >-
                                                        Minimum consecutive successes for the probe to be considered successful after
                                                        having failed.
                                                      format: int32
                                                      type: integer
                                                    tcpSocket:
                                                      description: TCPSocket specifies a connection to a TCP port.
                                                      properties:
                                                        host:
                                                          description: "Optional: Host name to connect to, defaults to the pod IP."
                                                          type: string
                                                        port:
                                                          anyOf:
                                                          - type: integer
                                                          - type: string
                                                          description: Number or name of the port to access on the container.
                                                          x-kubernetes-int-or-string: true
                                                      required:
                                                      - port
                                                      type: object
                                                    terminationGracePeriodSeconds:
                                                      description: >-
                                                        Optional duration in seconds the pod needs to terminate gracefully upon probe
                                                        failure.
                                                      format: int64
                                                      type: integer
                                                    timeoutSeconds:
                                                      description: Number of seconds after which the probe times out.
                                                      format: int32
                                                      type: integer
                                                  type: object
                                                resizePolicy:
                                                  description: Resources resize policy for the container.
                                                  items:
                                                    description: ContainerResizePolicy represents resource resize policy for the container.
                                                    properties:
                                                      resourceName:
                                                        description: Name of the resource to which this resource resize policy applies.
                                                        type: string
                                                      restartPolicy:
                                                        description: Restart policy to apply when specified resource is resized.
                                                        type: string
                                                    required:
                                                    - resourceName
                                                    - restartPolicy
                                                    type: object
                                                  type: array
                                                resources:
                                                  description: Resources are not allowed for ephemeral containers.
                                                  properties:
                                                    claims:
                                                      description: >-
                                                        Claims lists the names of resources, defined in spec.resourceClaims, that are
                                                        used by this container.
                                                      items:
                                                        description: ResourceClaim references one entry in PodSpec.ResourceClaims.
                                                        properties:
                                                          name:
                                                            description: >-
                                                              Name must match the name of one entry in pod.spec.resourceClaims of the Pod
                                                              where this field is used.
                                                            type: string
                                                          request:
                                                            description: Request is the name chosen for a request in the referenced claim.
                                                            type: string
                                                        required:
                                                        - name
                                                        type: object
                                                      type: array
                                                      x-kubernetes-list-map-keys:
                                                      - name
                                                      x-kubernetes-list-type: map
                                                    limits:
                                                      additionalProperties:
                                                        anyOf:
                                                        - type: integer
                                                        - type: string
                                                        pattern: >-
                                                          ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                                        x-kubernetes-int-or-string: true
                                                      description: Limits describes the maximum amount of compute resources allowed.
                                                      type: object
                                                    requests:
                                                      additionalProperties:
                                                        anyOf:
                                                        - type: integer
                                                        - type: string
                                                        pattern: >-
                                                          ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                                        x-kubernetes-int-or-string: true
                                                      description: Requests describes the minimum amount of compute resources required.
                                                      type: object
                                                  type: object
                                                restartPolicy:
                                                  description: >-
                                                    Restart policy for the container to manage the restart behavior of each
                                                    container within a pod.
                                                  type: string
                                                restartPolicyRules:
                                                  description: >-
                                                    Represents a list of rules to be checked to determine if the container should
                                                    be restarted on exit.
                                                  items:
                                                    description: ContainerRestartRule describes how a container exit is handled.
                                                    properties:
                                                      action:
                                                        description: >-
                                                          Specifies the action taken on a container exit if the requirements are
                                                          satisfied.
                                                        type: string
                                                      exitCodes:
                                                        description: Represents the exit codes to check on container exits.
                                                        properties:
                                                          operator:
                                                            description: >-
                                                              Represents the relationship between the container exit code(s) and the
                                                              specified values.
                                                            type: string
                                                          values:
                                                            description: Specifies the set of values to check for container exit codes.
                                                            items:
                                                              format: int32
                                                              type: integer
                                                            type: array
                                                            x-kubernetes-list-type: set
                                                        required:
                                                        - operator
                                                        type: object
                                                    required:
                                                    - action
                                                    type: object
                                                  type: array
                                                securityContext:
                                                  description: "Optional: SecurityContext defines the security options the ephemeral container should be run with."
                                                  properties:
                                                    allowPrivilegeEscalation:
                                                      description: >-
                                                        AllowPrivilegeEscalation controls whether a process can gain more privileges
                                                        than its parent process.
                                                      type: boolean
                                                    appArmorProfile:
                                                      description: appArmorProfile is the AppArmor options to use by this container.
                                                      properties:
                                                        localhostProfile:
                                                          description: localhostProfile indicates a profile loaded on the node that should be used.
                                                          type: string
                                                        type:
                                                          description: type indicates which kind of AppArmor profile will be applied.
                                                          type: string
                                                      required:
                                                      - type
                                                      type: object
                                                    capabilities:
                                                      description: The capabilities to add/drop when running containers.
                                                      properties:
                                                        add:
                                                          description: Added capabilities
                                                          items:
                                                            type: string
                                                          type: array
                                                        drop:
                                                          description: Removed capabilities
                                                          items:
                                                            type: string
                                                          type: array
                                                      type: object
                                                    privileged:
                                                      description: Run container in privileged mode.
                                                      type: boolean
                                                    procMount:
                                                      description: procMount denotes the type of proc mount to use for the containers.
                                                      type: string
                                                    readOnlyRootFilesystem:
                                                      description: Whether this container has a read-only root filesystem.
                                                      type: boolean
                                                    runAsGroup:
                                                      description: The GID to run the entrypoint of the container process.
                                                      format: int64
                                                      type: integer
                                                    runAsNonRoot:
                                                      description: Indicates that the container must run as a non-root user.
                                                      type: boolean
                                                    runAsUser:
                                                      description: The UID to run the entrypoint of the container process.
                                                      format: int64
                                                      type: integer
                                                    seLinuxOptions:
                                                      description: The SELinux context to be applied to the container.
                                                      properties:
                                                        level:
                                                          description: Level is SELinux level label that applies to the container.
                                                          type: string
                                                        role:
                                                          description: Role is a SELinux role label that applies to the container.
                                                          type: string
                                                        type:
                                                          description: Type is a SELinux type label that applies to the container.
                                                          type: string
                                                        user:
                                                          description: User is a SELinux user label that applies to the container.
                                                          type: string
                                                      type: object
                                                    seccompProfile:
                                                      description: The seccomp options to use by this container.
                                                      properties:
                                                        localhostProfile:
                                                          description: >-
                                                            localhostProfile indicates a profile defined in a file on the node should be
                                                            used.
                                                          type: string
                                                        type:
                                                          description: type indicates which kind of seccomp profile will be applied.
                                                          type: string
                                                      required:
                                                      - type
                                                      type: object
                                                    windowsOptions:
                                                      description: The Windows specific settings applied to all containers.
                                                      properties:
                                                        gmsaCredentialSpec:
                                                          description: >-
                                                            GMSACredentialSpec is where the GMSA admission webhook
                                                            (https://github.com/kubernetes-sigs/windows-gmsa) inlines the contents of the GMSA credential spec named
                                                            by the GMSACredentialSpecName field.
                                                          type: string
                                                        gmsaCredentialSpecName:
                                                          description: GMSACredentialSpecName is the name of the GMSA credential spec to use.
                                                          type: string
                                                        hostProcess:
                                                          description: >-
                                                            HostProcess determines if a container should be run as a 'Host Process'
                                                            container.
                                                          type: boolean
                                                        runAsUserName:
                                                          description: The UserName in Windows to run the entrypoint of the container process.
                                                          type: string
                                                      type: object
                                                  type: object
                                                startupProbe:
                                                  description: Probes are not allowed for ephemeral containers.
                                                  properties:
                                                    exec:
                                                      description: Exec specifies a command to execute in the container.
                                                      properties:
                                                        command:
                                                          description: >-
                                                            Command is the command line to execute inside the container, the working
                                                            directory for the command  is root ('/') in the container's filesystem.
                                                          items:
                                                            type: string
                                                          type: array
                                                      type: object
                                                    failureThreshold:
                                                      description: >-
                                                        Minimum consecutive failures for the probe to be considered failed after having
                                                        succeeded.
                                                      format: int32
                                                      type: integer
                                                    grpc:
                                                      description: GRPC specifies a GRPC HealthCheckRequest.
                                                      properties:
                                                        port:
                                                          description: Port number of the gRPC service.
                                                          format: int32
                                                          type: integer
                                                        service:
                                                          default: ""
                                                          description: >-
                                                            Service is the name of the service to place in the gRPC HealthCheckRequest (see
                                                            https://github.com/grpc/grpc/blob/master/doc/health-checking.md).
                                                          type: string
                                                      required:
                                                      - port
                                                      type: object
                                                    httpGet:
                                                      description: HTTPGet specifies an HTTP GET request to perform.
                                                      properties:
                                                        host:
                                                          description: Host name to connect to, defaults to the pod IP.
                                                          type: string
                                                        httpHeaders:
                                                          description: Custom headers to set in the request.
                                                          items:
                                                            description: HTTPHeader describes a custom header to be used in HTTP probes
                                                            properties:
                                                              name:
                                                                description: The header field name.
                                                                type: string
                                                              value:
                                                                description: The header field value
                                                                type: string
                                                            required:
                                                            - name
                                                            - value
                                                            type: object
                                                          type: array
                                                        path:
                                                          description: Path to access on the HTTP server.
                                                          type: string
                                                        port:
                                                          anyOf:
                                                          - type: integer
                                                          - type: string
                                                          description: Name or number of the port to access on the container.
                                                          x-kubernetes-int-or-string: true
                                                        scheme:
                                                          description: Scheme to use for connecting to the host.
                                                          type: string
                                                      required:
                                                      - port
                                                      type: object
                                                    initialDelaySeconds:
                                                      description: >-
                                                        Number of seconds after the container has started before liveness probes are
                                                        initiated.
                                                      format: int32
                                                      type: integer
                                                    periodSeconds:
                                                      description: How often (in seconds) to perform the probe.
                                                      format: int32
                                                      type: integer
                                                    successThreshold:
                                                      description: >-
                                                        Minimum consecutive successes for the probe to be considered successful after
                                                        having failed.
                                                      format: int32
                                                      type: integer
                                                    tcpSocket:
                                                      description: TCPSocket specifies a connection to a TCP port.
                                                      properties:
                                                        host:
                                                          description: "Optional: Host name to connect to, defaults to the pod IP."
                                                          type: string
                                                        port:
                                                          anyOf:
                                                          - type: integer
                                                          - type: string
                                                          description: Number or name of the port to access on the container.
                                                          x-kubernetes-int-or-string: true
                                                      required:
                                                      - port
                                                      type: object
                                                    terminationGracePeriodSeconds:
                                                      description: >-
                                                        Optional duration in seconds the pod needs to terminate gracefully upon probe
                                                        failure.
                                                      format: int64
                                                      type: integer
                                                    timeoutSeconds:
                                                      description: Number of seconds after which the probe times out.
                                                      format: int32
                                                      type: integer
                                                  type: object
                                                stdin:
                                                  description: >-
                                                    Whether this container should allocate a buffer for stdin in the container
                                                    runtime.
                                                  type: boolean
                                                stdinOnce:
                                                  description: >-
                                                    Whether the container runtime should close the stdin channel after it has been
                                                    opened by a single attach.
                                                  type: boolean
                                                targetContainerName:
                                                  description: >-
                                                    If set, the name of the container from PodSpec that this ephemeral container
                                                    targets.
                                                  type: string
                                                terminationMessagePath:
                                                  description: "Optional: Path at which the file to which the container's termination message will be written is mounted into the container's filesystem."
                                                  type: string
                                                terminationMessagePolicy:
                                                  description: Indicate how the termination message should be populated.
                                                  type: string
                                                tty:
                                                  description: >-
                                                    Whether this container should allocate a TTY for itself, also requires 'stdin'
                                                    to be true.
                                                  type: boolean
                                                volumeDevices:
                                                  description: volumeDevices is the list of block devices to be used by the container.
                                                  items:
                                                    description: volumeDevice describes a mapping of a raw block device within a container.
                                                    properties:
                                                      devicePath:
                                                        description: >-
                                                          devicePath is the path inside of the container that the device will be mapped
                                                          to.
                                                        type: string
                                                      name:
                                                        description: name must match the name of a persistentVolumeClaim in the pod
                                                        type: string
                                                    required:
                                                    - devicePath
                                                    - name
                                                    type: object
                                                  type: array
                                                  x-kubernetes-list-map-keys:
                                                  - devicePath
                                                  x-kubernetes-list-type: map
                                                volumeMounts:
                                                  description: Pod volumes to mount into the container's filesystem.
                                                  items:
                                                    description: VolumeMount describes a mounting of a Volume within a container.
                                                    properties:
                                                      mountPath:
                                                        description: Path within the container at which the volume should be mounted.
                                                        type: string
                                                      mountPropagation:
                                                        description: >-
                                                          mountPropagation determines how mounts are propagated from the host to
                                                          container and the other way around.
                                                        type: string
                                                      name:
                                                        description: This must match the Name of a Volume.
                                                        type: string
                                                      readOnly:
                                                        description: Mounted read-only if true, read-write otherwise (false or unspecified).
                                                        type: boolean
                                                      recursiveReadOnly:
                                                        description: >-
                                                          RecursiveReadOnly specifies whether read-only mounts should be handled
                                                          recursively.
                                                        type: string
                                                      subPath:
                                                        description: Path within the volume from which the container's volume should be mounted.
                                                        type: string
                                                      subPathExpr:
                                                        description: >-
                                                          Expanded path within the volume from which the container's volume should be
                                                          mounted.
                                                        type: string
                                                    required:
                                                    - mountPath
                                                    - name
                                                    type: object
                                                  type: array
                                                  x-kubernetes-list-map-keys:
                                                  - mountPath
                                                  x-kubernetes-list-type: map
                                                workingDir:
                                                  description: Container's working directory.
                                                  type: string
                                              required:
                                              - name
                                              type: object
                                            type: array
                                            x-kubernetes-list-map-keys:
                                            - name
                                            x-kubernetes-list-type: map
                                          hostAliases:
                                            description: >-
                                              HostAliases is an optional list of hosts and IPs that will be injected into the
                                              pod's hosts file if specified.
                                            items:
                                              description: >-
                                                HostAlias holds the mapping between IP and hostnames that will be injected as
                                                an entry in the pod's hosts file.
                                              properties:
                                                hostnames:
                                                  description: Hostnames for the above IP address.
                                                  items:
                                                    type: string
                                                  type: array
                                                ip:
                                                  description: IP address of the host file entry.
                                                  type: string
                                              required:
                                              - ip
                                              type: object
                                            type: array
                                            x-kubernetes-list-map-keys:
                                            - ip
                                            x-kubernetes-list-type: map
                                          hostIPC:
                                            description: Use the host's ipc namespace.
                                            type: boolean
                                          hostNetwork:
                                            description: Host networking requested for this pod.
                                            type: boolean
                                          hostPID:
                                            description: Use the host's pid namespace.
                                            type: boolean
                                          hostUsers:
                                            description: Use the host's user namespace.
                                            type: boolean
                                          hostname:
                                            description: >-
                                              Specifies the hostname of the Pod If not specified, the pod's hostname will be
                                              set to a system-defined value.
                                            type: string
                                          hostnameOverride:
                                            description: >-
                                              HostnameOverride specifies an explicit override for the pod's hostname as
                                              perceived by the pod.
                                            type: string
                                          imagePullSecrets:
                                            description: >-
                                              ImagePullSecrets is an optional list of references to secrets in the same
                                              namespace to use for pulling any of the images used by this PodSpec.
                                            items:
                                              description: >-
                                                LocalObjectReference contains enough information to let you locate the
                                                referenced object inside the same namespace.
                                              properties:
                                                name:
                                                  default: ""
                                                  description: Name of the referent.
                                                  type: string
                                              type: object
                                              x-kubernetes-map-type: atomic
                                            type: array
                                            x-kubernetes-list-map-keys:
                                            - name
                                            x-kubernetes-list-type: map
                                          initContainers:
                                            description: List of initialization containers belonging to the pod.
                                            items:
                                              description: A single application container that you want to run within a pod.
                                              properties:
                                                args:
                                                  description: Arguments to the entrypoint.
                                                  items:
                                                    type: string
                                                  type: array
                                                command:
                                                  description: Entrypoint array.
                                                  items:
                                                    type: string
                                                  type: array
                                                env:
                                                  description: List of environment variables to set in the container.
                                                  items:
                                                    description: EnvVar represents an environment variable present in a Container.
                                                    properties:
                                                      name:
                                                        description: Name of the environment variable.
                                                        type: string
                                                      value:
                                                        description: >-
                                                          Variable references $(VAR_NAME) are expanded using the previously defined
                                                          environment variables in the container and any service environment variables.
                                                        type: string
                                                      valueFrom:
                                                        description: Source for the environment variable's value.
                                                        properties:
                                                          configMapKeyRef:
                                                            description: Selects a key of a ConfigMap.
                                                            properties:
                                                              key:
                                                                description: The key to select.
                                                                type: string
                                                              name:
                                                                default: ""
                                                                description: Name of the referent.
                                                                type: string
                                                              optional:
                                                                description: Specify whether the ConfigMap or its key must be defined
                                                                type: boolean
                                                            required:
                                                            - key
                                                            type: object
                                                            x-kubernetes-map-type: atomic
                                                          fieldRef:
                                                            description: "Selects a field of the pod: supports metadata.name, metadata.namespace, `metadata.labels['<KEY>']`, `metadata.annotations['<KEY>']`, spec.nodeName, spec.serviceAccountName, status.hostIP, status.podIP, status.podIPs."
                                                            properties:
                                                              apiVersion:
                                                                description: Version of the schema the FieldPath is written in terms of, defaults to "v1".
                                                                type: string
                                                              fieldPath:
                                                                description: Path of the field to select in the specified API version.
                                                                type: string
                                                            required:
                                                            - fieldPath
                                                            type: object
                                                            x-kubernetes-map-type: atomic
                                                          fileKeyRef:
                                                            description: FileKeyRef selects a key of the env file.
                                                            properties:
                                                              key:
                                                                description: The key within the env file.
                                                                type: string
                                                              optional:
                                                                default: false
                                                                description: Specify whether the file or its key must be defined.
                                                                type: boolean
                                                              path:
                                                                description: The path within the volume from which to select the file.
                                                                type: string
                                                              volumeName:
                                                                description: The name of the volume mount containing the env file.
                                                                type: string
                                                            required:
                                                            - key
                                                            - path
                                                            - volumeName
                                                            type: object
                                                            x-kubernetes-map-type: atomic
                                                          resourceFieldRef:
                                                            description: "Selects a resource of the container: only resources limits and requests (limits.cpu, limits.memory, limits.ephemeral-storage, requests.cpu, requests.memory and requests.ephemeral-storage) are currently supported."
                                                            properties:
                                                              containerName:
                                                                description: "Container name: required for volumes, optional for env vars"
                                                                type: string
                                                              divisor:
                                                                anyOf:
                                                                - type: integer
                                                                - type: string
                                                                description: Specifies the output format of the exposed resources, defaults to "1"
                                                                pattern: >-
                                                                  ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                                                x-kubernetes-int-or-string: true
                                                              resource:
                                                                description: "Required: resource to select"
                                                                type: string
                                                            required:
                                                            - resource
                                                            type: object
                                                            x-kubernetes-map-type: atomic
                                                          secretKeyRef:
                                                            description: Selects a key of a secret in the pod's namespace
                                                            properties:
                                                              key:
                                                                description: The key of the secret to select from.
                                                                type: string
                                                              name:
                                                                default: ""
                                                                description: Name of the referent.
                                                                type: string
                                                              optional:
                                                                description: Specify whether the Secret or its key must be defined
                                                                type: boolean
                                                            required:
                                                            - key
                                                            type: object
                                                            x-kubernetes-map-type: atomic
                                                        type: object
                                                    required:
                                                    - name
                                                    type: object
                                                  type: array
                                                  x-kubernetes-list-map-keys:
                                                  - name
                                                  x-kubernetes-list-type: map
                                                envFrom:
                                                  description: List of sources to populate environment variables in the container.
                                                  items:
                                                    description: EnvFromSource represents the source of a set of ConfigMaps or Secrets
                                                    properties:
                                                      configMapRef:
                                                        description: The ConfigMap to select from
                                                        properties:
                                                          name:
                                                            default: ""
                                                            description: Name of the referent.
                                                            type: string
                                                          optional:
                                                            description: Specify whether the ConfigMap must be defined
                                                            type: boolean
                                                        type: object
                                                        x-kubernetes-map-type: atomic
                                                      prefix:
                                                        description: Optional text to prepend to the name of each environment variable.
                                                        type: string
                                                      secretRef:
                                                        description: The Secret to select from
                                                        properties:
                                                          name:
                                                            default: ""
                                                            description: Name of the referent.
                                                            type: string
                                                          optional:
                                                            description: Specify whether the Secret must be defined
                                                            type: boolean
                                                        type: object
                                                        x-kubernetes-map-type: atomic
                                                    type: object
                                                  type: array
                                                image:
                                                  description: Container image name.
                                                  type: string
                                                imagePullPolicy:
                                                  description: Image pull policy.
                                                  type: string
                                                lifecycle:
                                                  description: >-
                                                    Actions that the management system should take in response to container
                                                    lifecycle events.
                                                  properties:
                                                    postStart:
                                                      description: PostStart is called immediately after a container is created.
                                                      properties:
                                                        exec:
                                                          description: Exec specifies a command to execute in the container.
                                                          properties:
                                                            command:
                                                              description: >-
                                                                Command is the command line to execute inside the container, the working
                                                                directory for the command  is root ('/') in the container's filesystem.
                                                              items:
                                                                type: string
                                                              type: array
                                                          type: object
                                                        httpGet:
                                                          description: HTTPGet specifies an HTTP GET request to perform.
                                                          properties:
                                                            host:
                                                              description: Host name to connect to, defaults to the pod IP.
                                                              type: string
                                                            httpHeaders:
                                                              description: Custom headers to set in the request.
                                                              items:
                                                                description: HTTPHeader describes a custom header to be used in HTTP probes
                                                                properties:
                                                                  name:
                                                                    description: The header field name.
                                                                    type: string
                                                                  value:
                                                                    description: The header field value
                                                                    type: string
                                                                required:
                                                                - name
                                                                - value
                                                                type: object
                                                              type: array
                                                            path:
                                                              description: Path to access on the HTTP server.
                                                              type: string
                                                            port:
                                                              anyOf:
                                                              - type: integer
                                                              - type: string
                                                              description: Name or number of the port to access on the container.
                                                              x-kubernetes-int-or-string: true
                                                            scheme:
                                                              description: Scheme to use for connecting to the host.
                                                              type: string
                                                          required:
                                                          - port
                                                          type: object
                                                        sleep:
                                                          description: Sleep represents a duration that the container should sleep.
                                                          properties:
                                                            seconds:
                                                              description: Seconds is the number of seconds to sleep.
                                                              format: int64
                                                              type: integer
                                                          required:
                                                          - seconds
                                                          type: object
                                                        tcpSocket:
                                                          description: Deprecated.
                                                          properties:
                                                            host:
                                                              description: "Optional: Host name to connect to, defaults to the pod IP."
                                                              type: string
                                                            port:
                                                              anyOf:
                                                              - type: integer
                                                              - type: string
                                                              description: Number or name of the port to access on the container.
                                                              x-kubernetes-int-or-string: true
                                                          required:
                                                          - port
                                                          type: object
                                                      type: object
                                                    preStop:
                                                      description: >-
                                                        PreStop is called immediately before a container is terminated due to an API
                                                        request or management event such as liveness/startup probe failure, preemption,
                                                        resource contention, etc.
                                                      properties:
                                                        exec:
                                                          description: Exec specifies a command to execute in the container.
                                                          properties:
                                                            command:
                                                              description: >-
                                                                Command is the command line to execute inside the container, the working
                                                                directory for the command  is root ('/') in the container's filesystem.
                                                              items:
                                                                type: string
                                                              type: array
                                                          type: object
                                                        httpGet:
                                                          description: HTTPGet specifies an HTTP GET request to perform.
                                                          properties:
                                                            host:
                                                              description: Host name to connect to, defaults to the pod IP.
                                                              type: string
                                                            httpHeaders:
                                                              description: Custom headers to set in the request.
                                                              items:
                                                                description: HTTPHeader describes a custom header to be used in HTTP probes
                                                                properties:
                                                                  name:
                                                                    description: The header field name.
                                                                    type: string
                                                                  value:
                                                                    description: The header field value
                                                                    type: string
                                                                required:
                                                                - name
                                                                - value
                                                                type: object
                                                              type: array
                                                            path:
                                                              description: Path to access on the HTTP server.
                                                              type: string
                                                            port:
                                                              anyOf:
                                                              - type: integer
                                                              - type: string
                                                              description: Name or number of the port to access on the container.
                                                              x-kubernetes-int-or-string: true
                                                            scheme:
                                                              description: Scheme to use for connecting to the host.
                                                              type: string
                                                          required:
                                                          - port
                                                          type: object
                                                        sleep:
                                                          description: Sleep represents a duration that the container should sleep.
                                                          properties:
                                                            seconds:
                                                              description: Seconds is the number of seconds to sleep.
                                                              format: int64
                                                              type: integer
                                                          required:
                                                          - seconds
                                                          type: object
                                                        tcpSocket:
                                                          description: Deprecated.
                                                          properties:
                                                            host:
                                                              description: "Optional: Host name to connect to, defaults to the pod IP."
                                                              type: string
                                                            port:
                                                              anyOf:
                                                              - type: integer
                                                              - type: string
                                                              description: Number or name of the port to access on the container.
                                                              x-kubernetes-int-or-string: true
                                                          required:
                                                          - port
                                                          type: object
                                                      type: object
                                                    stopSignal:
                                                      description: >-
                                                        StopSignal defines which signal will be sent to a container when it is being
                                                        stopped.
                                                      type: string
                                                  type: object
                                                livenessProbe:
                                                  description: Periodic probe of container liveness.
                                                  properties:
                                                    exec:
                                                      description: Exec specifies a command to execute in the container.
                                                      properties:
                                                        command:
                                                          description: >-
                                                            Command is the command line to execute inside the container, the working
                                                            directory for the command  is root ('/') in the container's filesystem.
                                                          items:
                                                            type: string
                                                          type: array
                                                      type: object
                                                    failureThreshold:
                                                      description: >-
                                                        Minimum consecutive failures for the probe to be considered failed after having
                                                        succeeded.
                                                      format: int32
                                                      type: integer
                                                    grpc:
                                                      description: GRPC specifies a GRPC HealthCheckRequest.
                                                      properties:
                                                        port:
                                                          description: Port number of the gRPC service.
                                                          format: int32
                                                          type: integer
                                                        service:
                                                          default: ""
                                                          description: >-
                                                            Service is the name of the service to place in the gRPC HealthCheckRequest (see
                                                            https://github.com/grpc/grpc/blob/master/doc/health-checking.md).
                                                          type: string
                                                      required:
                                                      - port
                                                      type: object
                                                    httpGet:
                                                      description: HTTPGet specifies an HTTP GET request to perform.
                                                      properties:
                                                        host:
                                                          description: Host name to connect to, defaults to the pod IP.
                                                          type: string
                                                        httpHeaders:
                                                          description: Custom headers to set in the request.
                                                          items:
                                                            description: HTTPHeader describes a custom header to be used in HTTP probes
                                                            properties:
                                                              name:
                                                                description: The header field name.
                                                                type: string
                                                              value:
                                                                description: The header field value
                                                                type: string
                                                            required:
                                                            - name
                                                            - value
                                                            type: object
                                                          type: array
                                                        path:
                                                          description: Path to access on the HTTP server.
                                                          type: string
                                                        port:
                                                          anyOf:
                                                          - type: integer
                                                          - type: string
                                                          description: Name or number of the port to access on the container.
                                                          x-kubernetes-int-or-string: true
                                                        scheme:
                                                          description: Scheme to use for connecting to the host.
                                                          type: string
                                                      required:
                                                      - port
                                                      type: object
                                                    initialDelaySeconds:
                                                      description: >-
                                                        Number of seconds after the container has started before liveness probes are
                                                        initiated.
                                                      format: int32
                                                      type: integer
                                                    periodSeconds:
                                                      description: How often (in seconds) to perform the probe.
                                                      format: int32
                                                      type: integer
                                                    successThreshold:
                                                      description: >-
                                                        Minimum consecutive successes for the probe to be considered successful after
                                                        having failed.
                                                      format: int32
                                                      type: integer
                                                    tcpSocket:
                                                      description: TCPSocket specifies a connection to a TCP port.
                                                      properties:
                                                        host:
                                                          description: "Optional: Host name to connect to, defaults to the pod IP."
                                                          type: string
                                                        port:
                                                          anyOf:
                                                          - type: integer
                                                          - type: string
                                                          description: Number or name of the port to access on the container.
                                                          x-kubernetes-int-or-string: true
                                                      required:
                                                      - port
                                                      type: object
                                                    terminationGracePeriodSeconds:
                                                      description: >-
                                                        Optional duration in seconds the pod needs to terminate gracefully upon probe
                                                        failure.
                                                      format: int64
                                                      type: integer
                                                    timeoutSeconds:
                                                      description: Number of seconds after which the probe times out.
                                                      format: int32
                                                      type: integer
                                                  type: object
                                                name:
                                                  description: Name of the container specified as a DNS_LABEL.
                                                  type: string
                                                ports:
                                                  description: List of ports to expose from the container.
                                                  items:
                                                    description: ContainerPort represents a network port in a single container.
                                                    properties:
                                                      containerPort:
                                                        description: Number of port to expose on the pod's IP address.
                                                        format: int32
                                                        type: integer
                                                      hostIP:
                                                        description: What host IP to bind the external port to.
                                                        type: string
                                                      hostPort:
                                                        description: Number of port to expose on the host.
                                                        format: int32
                                                        type: integer
                                                      name:
                                                        description: If specified, this must be an IANA_SVC_NAME and unique within the pod.
                                                        type: string
                                                      protocol:
                                                        default: TCP
                                                        description: Protocol for port.
                                                        type: string
                                                    required:
                                                    - containerPort
                                                    type: object
                                                  type: array
                                                  x-kubernetes-list-map-keys:
                                                  - containerPort
                                                  - protocol
                                                  x-kubernetes-list-type: map
                                                readinessProbe:
                                                  description: Periodic probe of container service readiness.
                                                  properties:
                                                    exec:
                                                      description: Exec specifies a command to execute in the container.
                                                      properties:
                                                        command:
                                                          description: >-
                                                            Command is the command line to execute inside the container, the working
                                                            directory for the command  is root ('/') in the container's filesystem.
                                                          items:
                                                            type: string
                                                          type: array
                                                      type: object
                                                    failureThreshold:
                                                      description: >-
                                                        Minimum consecutive failures for the probe to be considered failed after having
                                                        succeeded.
                                                      format: int32
                                                      type: integer
                                                    grpc:
                                                      description: GRPC specifies a GRPC HealthCheckRequest.
                                                      properties:
                                                        port:
                                                          description: Port number of the gRPC service.
                                                          format: int32
                                                          type: integer
                                                        service:
                                                          default: ""
                                                          description: >-
                                                            Service is the name of the service to place in the gRPC HealthCheckRequest (see
                                                            https://github.com/grpc/grpc/blob/master/doc/health-checking.md).
                                                          type: string
                                                      required:
                                                      - port
                                                      type: object
                                                    httpGet:
                                                      description: HTTPGet specifies an HTTP GET request to perform.
                                                      properties:
                                                        host:
                                                          description: Host name to connect to, defaults to the pod IP.
                                                          type: string
                                                        httpHeaders:
                                                          description: Custom headers to set in the request.
                                                          items:
                                                            description: HTTPHeader describes a custom header to be used in HTTP probes
                                                            properties:
                                                              name:
                                                                description: The header field name.
                                                                type: string
                                                              value:
                                                                description: The header field value
                                                                type: string
                                                            required:
                                                            - name
                                                            - value
                                                            type: object
                                                          type: array
                                                        path:
                                                          description: Path to access on the HTTP server.
                                                          type: string
                                                        port:
                                                          anyOf:
                                                          - type: integer
                                                          - type: string
                                                          description: Name or number of the port to access on the container.
                                                          x-kubernetes-int-or-string: true
                                                        scheme:
                                                          description: Scheme to use for connecting to the host.
                                                          type: string
                                                      required:
                                                      - port
                                                      type: object
                                                    initialDelaySeconds:
                                                      description: >-
                                                        Number of seconds after the container has started before liveness probes are
                                                        initiated.
                                                      format: int32
                                                      type: integer
                                                    periodSeconds:
                                                      description: How often (in seconds) to perform the probe.
                                                      format: int32
                                                      type: integer
                                                    successThreshold:
                                                      description: >-
                                                        Minimum consecutive successes for the probe to be considered successful after
                                                        having failed.
                                                      format: int32
                                                      type: integer
                                                    tcpSocket:
                                                      description: TCPSocket specifies a connection to a TCP port.
                                                      properties:
                                                        host:
                                                          description: "Optional: Host name to connect to, defaults to the pod IP."
                                                          type: string
                                                        port:
                                                          anyOf:
                                                          - type: integer
                                                          - type: string
                                                          description: Number or name of the port to access on the container.
                                                          x-kubernetes-int-or-string: true
                                                      required:
                                                      - port
                                                      type: object
                                                    terminationGracePeriodSeconds:
                                                      description: >-
                                                        Optional duration in seconds the pod needs to terminate gracefully upon probe
                                                        failure.
                                                      format: int64
                                                      type: integer
                                                    timeoutSeconds:
                                                      description: Number of seconds after which the probe times out.
                                                      format: int32
                                                      type: integer
                                                  type: object
                                                resizePolicy:
                                                  description: Resources resize policy for the container.
                                                  items:
                                                    description: ContainerResizePolicy represents resource resize policy for the container.
                                                    properties:
                                                      resourceName:
                                                        description: Name of the resource to which this resource resize policy applies.
                                                        type: string
                                                      restartPolicy:
                                                        description: Restart policy to apply when specified resource is resized.
                                                        type: string
                                                    required:
                                                    - resourceName
                                                    - restartPolicy
                                                    type: object
                                                  type: array
                                                resources:
                                                  description: Compute Resources required by this container.
                                                  properties:
                                                    claims:
                                                      description: >-
                                                        Claims lists the names of resources, defined in spec.resourceClaims, that are
                                                        used by this container.
                                                      items:
                                                        description: ResourceClaim references one entry in PodSpec.ResourceClaims.
                                                        properties:
                                                          name:
                                                            description: >-
                                                              Name must match the name of one entry in pod.spec.resourceClaims of the Pod
                                                              where this field is used.
                                                            type: string
                                                          request:
                                                            description: Request is the name chosen for a request in the referenced claim.
                                                            type: string
                                                        required:
                                                        - name
                                                        type: object
                                                      type: array
                                                      x-kubernetes-list-map-keys:
                                                      - name
                                                      x-kubernetes-list-type: map
                                                    limits:
                                                      additionalProperties:
                                                        anyOf:
                                                        - type: integer
                                                        - type: string
                                                        pattern: >-
                                                          ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                                        x-kubernetes-int-or-string: true
                                                      description: Limits describes the maximum amount of compute resources allowed.
                                                      type: object
                                                    requests:
                                                      additionalProperties:
                                                        anyOf:
                                                        - type: integer
                                                        - type: string
                                                        pattern: >-
                                                          ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                                        x-kubernetes-int-or-string: true
                                                      description: Requests describes the minimum amount of compute resources required.
                                                      type: object
                                                  type: object
                                                restartPolicy:
                                                  description: RestartPolicy defines the restart behavior of individual containers in a pod.
                                                  type: string
                                                restartPolicyRules:
                                                  description: >-
                                                    Represents a list of rules to be checked to determine if the container should
                                                    be restarted on exit.
                                                  items:
                                                    description: ContainerRestartRule describes how a container exit is handled.
                                                    properties:
                                                      action:
                                                        description: >-
                                                          Specifies the action taken on a container exit if the requirements are
                                                          satisfied.
                                                        type: string
                                                      exitCodes:
                                                        description: Represents the exit codes to check on container exits.
                                                        properties:
                                                          operator:
                                                            description: >-
                                                              Represents the relationship between the container exit code(s) and the
                                                              specified values.
                                                            type: string
                                                          values:
                                                            description: Specifies the set of values to check for container exit codes.
                                                            items:
                                                              format: int32
                                                              type: integer
                                                            type: array
                                                            x-kubernetes-list-type: set
                                                        required:
                                                        - operator
                                                        type: object
                                                    required:
                                                    - action
                                                    type: object
                                                  type: array
                                                securityContext:
                                                  description: SecurityContext defines the security options the container should be run with.
                                                  properties:
                                                    allowPrivilegeEscalation:
                                                      description: >-
                                                        AllowPrivilegeEscalation controls whether a process can gain more privileges
                                                        than its parent process.
                                                      type: boolean
                                                    appArmorProfile:
                                                      description: appArmorProfile is the AppArmor options to use by this container.
                                                      properties:
                                                        localhostProfile:
                                                          description: localhostProfile indicates a profile loaded on the node that should be used.
                                                          type: string
                                                        type:
                                                          description: type indicates which kind of AppArmor profile will be applied.
                                                          type: string
                                                      required:
                                                      - type
                                                      type: object
                                                    capabilities:
                                                      description: The capabilities to add/drop when running containers.
                                                      properties:
                                                        add:
                                                          description: Added capabilities
                                                          items:
                                                            type: string
                                                          type: array
                                                        drop:
                                                          description: Removed capabilities
                                                          items:
                                                            type: string
                                                          type: array
                                                      type: object
                                                    privileged:
                                                      description: Run container in privileged mode.
                                                      type: boolean
                                                    procMount:
                                                      description: procMount denotes the type of proc mount to use for the containers.
                                                      type: string
                                                    readOnlyRootFilesystem:
                                                      description: Whether this container has a read-only root filesystem.
                                                      type: boolean
                                                    runAsGroup:
                                                      description: The GID to run the entrypoint of the container process.
                                                      format: int64
                                                      type: integer
                                                    runAsNonRoot:
                                                      description: Indicates that the container must run as a non-root user.
                                                      type: boolean
                                                    runAsUser:
                                                      description: The UID to run the entrypoint of the container process.
                                                      format: int64
                                                      type: integer
                                                    seLinuxOptions:
                                                      description: The SELinux context to be applied to the container.
                                                      properties:
                                                        level:
                                                          description: Level is SELinux level label that applies to the container.
                                                          type: string
                                                        role:
                                                          description: Role is a SELinux role label that applies to the container.
                                                          type: string
                                                        type:
                                                          description: Type is a SELinux type label that applies to the container.
                                                          type: string
                                                        user:
                                                          description: User is a SELinux user label that applies to the container.
                                                          type: string
                                                      type: object
                                                    seccompProfile:
                                                      description: The seccomp options to use by this container.
                                                      properties:
                                                        localhostProfile:
                                                          description: >-
                                                            localhostProfile indicates a profile defined in a file on the node should be
                                                            used.
                                                          type: string
                                                        type:
                                                          description: type indicates which kind of seccomp profile will be applied.
                                                          type: string
                                                      required:
                                                      - type
                                                      type: object
                                                    windowsOptions:
                                                      description: The Windows specific settings applied to all containers.
                                                      properties:
                                                        gmsaCredentialSpec:
                                                          description: >-
                                                            GMSACredentialSpec is where the GMSA admission webhook
                                                            (https://github.com/kubernetes-sigs/windows-gmsa) inlines the contents of the GMSA credential spec named
                                                            by the GMSACredentialSpecName field.
                                                          type: string
                                                        gmsaCredentialSpecName:
                                                          description: GMSACredentialSpecName is the name of the GMSA credential spec to use.
                                                          type: string
                                                        hostProcess:
                                                          description: >-
                                                            HostProcess determines if a container should be run as a 'Host Process'
                                                            container.
                                                          type: boolean
                                                        runAsUserName:
                                                          description: The UserName in Windows to run the entrypoint of the container process.
                                                          type: string
                                                      type: object
                                                  type: object
                                                startupProbe:
                                                  description: StartupProbe indicates that the Pod has successfully initialized.
                                                  properties:
                                                    exec:
                                                      description: Exec specifies a command to execute in the container.
                                                      properties:
                                                        command:
                                                          description: >-
                                                            Command is the command line to execute inside the container, the working
                                                            directory for the command  is root ('/') in the container's filesystem.
                                                          items:
                                                            type: string
                                                          type: array
                                                      type: object
                                                    failureThreshold:
                                                      description: >-
                                                        Minimum consecutive failures for the probe to be considered failed after having
                                                        succeeded.
                                                      format: int32
                                                      type: integer
                                                    grpc:
                                                      description: GRPC specifies a GRPC HealthCheckRequest.
                                                      properties:
                                                        port:
                                                          description: Port number of the gRPC service.
                                                          format: int32
                                                          type: integer
                                                        service:
                                                          default: ""
                                                          description: >-
                                                            Service is the name of the service to place in the gRPC HealthCheckRequest (see
                                                            https://github.com/grpc/grpc/blob/master/doc/health-checking.md).
                                                          type: string
                                                      required:
                                                      - port
                                                      type: object
                                                    httpGet:
                                                      description: HTTPGet specifies an HTTP GET request to perform.
                                                      properties:
                                                        host:
                                                          description: Host name to connect to, defaults to the pod IP.
                                                          type: string
                                                        httpHeaders:
                                                          description: Custom headers to set in the request.
                                                          items:
                                                            description: HTTPHeader describes a custom header to be used in HTTP probes
                                                            properties:
                                                              name:
                                                                description: The header field name.
                                                                type: string
                                                              value:
                                                                description: The header field value
                                                                type: string
                                                            required:
                                                            - name
                                                            - value
                                                            type: object
                                                          type: array
                                                        path:
                                                          description: Path to access on the HTTP server.
                                                          type: string
                                                        port:
                                                          anyOf:
                                                          - type: integer
                                                          - type: string
                                                          description: Name or number of the port to access on the container.
                                                          x-kubernetes-int-or-string: true
                                                        scheme:
                                                          description: Scheme to use for connecting to the host.
                                                          type: string
                                                      required:
                                                      - port
                                                      type: object
                                                    initialDelaySeconds:
                                                      description: >-
                                                        Number of seconds after the container has started before liveness probes are
                                                        initiated.
                                                      format: int32
                                                      type: integer
                                                    periodSeconds:
                                                      description: How often (in seconds) to perform the probe.
                                                      format: int32
                                                      type: integer
                                                    successThreshold:
                                                      description: >-
                                                        Minimum consecutive successes for the probe to be considered successful after
                                                        having failed.
                                                      format: int32
                                                      type: integer
                                                    tcpSocket:
                                                      description: TCPSocket specifies a connection to a TCP port.
                                                      properties:
                                                        host:
                                                          description: "Optional: Host name to connect to, defaults to the pod IP."
                                                          type: string
                                                        port:
                                                          anyOf:
                                                          - type: integer
                                                          - type: string
                                                          description: Number or name of the port to access on the container.
                                                          x-kubernetes-int-or-string: true
                                                      required:
                                                      - port
                                                      type: object
                                                    terminationGracePeriodSeconds:
                                                      description: >-
                                                        Optional duration in seconds the pod needs to terminate gracefully upon probe
                                                        failure.
                                                      format: int64
                                                      type: integer
                                                    timeoutSeconds:
                                                      description: Number of seconds after which the probe times out.
                                                      format: int32
                                                      type: integer
                                                  type: object
                                                stdin:
                                                  description: >-
                                                    Whether this container should allocate a buffer for stdin in the container
                                                    runtime.
                                                  type: boolean
                                                stdinOnce:
                                                  description: >-
                                                    Whether the container runtime should close the stdin channel after it has been
                                                    opened by a single attach.
                                                  type: boolean
                                                terminationMessagePath:
                                                  description: "Optional: Path at which the file to which the container's termination message will be written is mounted into the container's filesystem."
                                                  type: string
                                                terminationMessagePolicy:
                                                  description: Indicate how the termination message should be populated.
                                                  type: string
                                                tty:
                                                  description: >-
                                                    Whether this container should allocate a TTY for itself, also requires 'stdin'
                                                    to be true.
                                                  type: boolean
                                                volumeDevices:
                                                  description: volumeDevices is the list of block devices to be used by the container.
                                                  items:
                                                    description: volumeDevice describes a mapping of a raw block device within a container.
                                                    properties:
                                                      devicePath:
                                                        description: >-
                                                          devicePath is the path inside of the container that the device will be mapped
                                                          to.
                                                        type: string
                                                      name:
                                                        description: name must match the name of a persistentVolumeClaim in the pod
                                                        type: string
                                                    required:
                                                    - devicePath
                                                    - name
                                                    type: object
                                                  type: array
                                                  x-kubernetes-list-map-keys:
                                                  - devicePath
                                                  x-kubernetes-list-type: map
                                                volumeMounts:
                                                  description: Pod volumes to mount into the container's filesystem.
                                                  items:
                                                    description: VolumeMount describes a mounting of a Volume within a container.
                                                    properties:
                                                      mountPath:
                                                        description: Path within the container at which the volume should be mounted.
                                                        type: string
                                                      mountPropagation:
                                                        description: >-
                                                          mountPropagation determines how mounts are propagated from the host to
                                                          container and the other way around.
                                                        type: string
                                                      name:
                                                        description: This must match the Name of a Volume.
                                                        type: string
                                                      readOnly:
                                                        description: Mounted read-only if true, read-write otherwise (false or unspecified).
                                                        type: boolean
                                                      recursiveReadOnly:
                                                        description: >-
                                                          RecursiveReadOnly specifies whether read-only mounts should be handled
                                                          recursively.
                                                        type: string
                                                      subPath:
                                                        description: Path within the volume from which the container's volume should be mounted.
                                                        type: string
                                                      subPathExpr:
                                                        description: >-
                                                          Expanded path within the volume from which the container's volume should be
                                                          mounted.
                                                        type: string
                                                    required:
                                                    - mountPath
                                                    - name
                                                    type: object
                                                  type: array
                                                  x-kubernetes-list-map-keys:
                                                  - mountPath
                                                  x-kubernetes-list-type: map
                                                workingDir:
                                                  description: Container's working directory.
                                                  type: string
                                              required:
                                              - name
                                              type: object
                                            type: array
                                            x-kubernetes-list-map-keys:
                                            - name
                                            x-kubernetes-list-type: map
                                          nodeName:
                                            description: NodeName indicates in which node this pod is scheduled.
                                            type: string
                                          nodeSelector:
                                            additionalProperties:
                                              type: string
                                            description: NodeSelector is a selector which must be true for the pod to fit on a node.
                                            type: object
                                            x-kubernetes-map-type: atomic
                                          os:
                                            description: Specifies the OS of the containers in the pod.
                                            properties:
                                              name:
                                                description: Name is the name of the operating system.
                                                type: string
                                            required:
                                            - name
                                            type: object
                                          overhead:
                                            additionalProperties:
                                              anyOf:
                                              - type: integer
                                              - type: string
                                              pattern: >-
                                                ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                              x-kubernetes-int-or-string: true
                                            description: >-
                                              Overhead represents the resource overhead associated with running a pod for a
                                              given RuntimeClass.
                                            type: object
                                          preemptionPolicy:
                                            description: PreemptionPolicy is the Policy for preempting pods with lower priority.
                                            type: string
                                          priority:
                                            description: The priority value.
                                            format: int32
                                            type: integer
                                          priorityClassName:
                                            description: If specified, indicates the pod's priority.
                                            type: string
                                          readinessGates:
                                            description: If specified, all readiness gates will be evaluated for pod readiness.
                                            items:
                                              description: PodReadinessGate contains the reference to a pod condition
                                              properties:
                                                conditionType:
                                                  description: >-
                                                    ConditionType refers to a condition in the pod's condition list with matching
                                                    type.
                                                  type: string
                                              required:
                                              - conditionType
                                              type: object
                                            type: array
                                          resourceClaims:
                                            description: >-
                                              ResourceClaims defines which ResourceClaims must be allocated and reserved
                                              before the Pod is allowed to start.
                                            items:
                                              description: >-
                                                PodResourceClaim references exactly one ResourceClaim, either directly or by
                                                naming a ResourceClaimTemplate which is then turned into a ResourceClaim for the
                                                pod.
                                              properties:
                                                name:
                                                  description: Name uniquely identifies this resource claim inside the pod.
                                                  type: string
                                                resourceClaimName:
                                                  description: >-
                                                    ResourceClaimName is the name of a ResourceClaim object in the same namespace
                                                    as this pod.
                                                  type: string
                                                resourceClaimTemplateName:
                                                  description: >-
                                                    ResourceClaimTemplateName is the name of a ResourceClaimTemplate object in the
                                                    same namespace as this pod.
                                                  type: string
                                              required:
                                              - name
                                              type: object
                                            type: array
                                            x-kubernetes-list-map-keys:
                                            - name
                                            x-kubernetes-list-type: map
                                          resources:
                                            description: >-
                                              Resources is the total amount of CPU and Memory resources required by all
                                              containers in the pod.
                                            properties:
                                              claims:
                                                description: >-
                                                  Claims lists the names of resources, defined in spec.resourceClaims, that are
                                                  used by this container.
                                                items:
                                                  description: ResourceClaim references one entry in PodSpec.ResourceClaims.
                                                  properties:
                                                    name:
                                                      description: >-
                                                        Name must match the name of one entry in pod.spec.resourceClaims of the Pod
                                                        where this field is used.
                                                      type: string
                                                    request:
                                                      description: Request is the name chosen for a request in the referenced claim.
                                                      type: string
                                                  required:
                                                  - name
                                                  type: object
                                                type: array
                                                x-kubernetes-list-map-keys:
                                                - name
                                                x-kubernetes-list-type: map
                                              limits:
                                                additionalProperties:
                                                  anyOf:
                                                  - type: integer
                                                  - type: string
                                                  pattern: >-
                                                    ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                                  x-kubernetes-int-or-string: true
                                                description: Limits describes the maximum amount of compute resources allowed.
                                                type: object
                                              requests:
                                                additionalProperties:
                                                  anyOf:
                                                  - type: integer
                                                  - type: string
                                                  pattern: >-
                                                    ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                                  x-kubernetes-int-or-string: true
                                                description: Requests describes the minimum amount of compute resources required.
                                                type: object
                                            type: object
                                          restartPolicy:
                                            description: Restart policy for all containers within the pod.
                                            type: string
                                          runtimeClassName:
                                            description: >-
                                              RuntimeClassName refers to a RuntimeClass object in the node.k8s.io group,
                                              which should be used to run this pod.
                                            type: string
                                          schedulerName:
                                            description: If specified, the pod will be dispatched by specified scheduler.
                                            type: string
                                          schedulingGates:
                                            description: >-
                                              SchedulingGates is an opaque list of values that if specified will block
                                              scheduling the pod.
                                            items:
                                              description: PodSchedulingGate is associated to a Pod to guard its scheduling.
                                              properties:
                                                name:
                                                  description: Name of the scheduling gate.
                                                  type: string
                                              required:
                                              - name
                                              type: object
                                            type: array
                                            x-kubernetes-list-map-keys:
                                            - name
                                            x-kubernetes-list-type: map
                                          securityContext:
                                            description: >-
                                              SecurityContext holds pod-level security attributes and common container
                                              settings.
                                            properties:
                                              appArmorProfile:
                                                description: appArmorProfile is the AppArmor options to use by the containers in this pod.
                                                properties:
                                                  localhostProfile:
                                                    description: localhostProfile indicates a profile loaded on the node that should be used.
                                                    type: string
                                                  type:
                                                    description: type indicates which kind of AppArmor profile will be applied.
                                                    type: string
                                                required:
                                                - type
                                                type: object
                                              fsGroup:
                                                description: A special supplemental group that applies to all containers in a pod.
                                                format: int64
                                                type: integer
                                              fsGroupChangePolicy:
                                                description: >-
                                                  fsGroupChangePolicy defines behavior of changing ownership and permission of
                                                  the volume before being exposed inside Pod.
                                                type: string
                                              runAsGroup:
                                                description: The GID to run the entrypoint of the container process.
                                                format: int64
                                                type: integer
                                              runAsNonRoot:
                                                description: Indicates that the container must run as a non-root user.
                                                type: boolean
                                              runAsUser:
                                                description: The UID to run the entrypoint of the container process.
                                                format: int64
                                                type: integer
                                              seLinuxChangePolicy:
                                                description: >-
                                                  seLinuxChangePolicy defines how the container's SELinux label is applied to all
                                                  volumes used by the Pod.
                                                type: string
                                              seLinuxOptions:
                                                description: The SELinux context to be applied to all containers.
                                                properties:
                                                  level:
                                                    description: Level is SELinux level label that applies to the container.
                                                    type: string
                                                  role:
                                                    description: Role is a SELinux role label that applies to the container.
                                                    type: string
                                                  type:
                                                    description: Type is a SELinux type label that applies to the container.
                                                    type: string
                                                  user:
                                                    description: User is a SELinux user label that applies to the container.
                                                    type: string
                                                type: object
                                              seccompProfile:
                                                description: The seccomp options to use by the containers in this pod.
                                                properties:
                                                  localhostProfile:
                                                    description: >-
                                                      localhostProfile indicates a profile defined in a file on the node should be
                                                      used.
                                                    type: string
                                                  type:
                                                    description: type indicates which kind of seccomp profile will be applied.
                                                    type: string
                                                required:
                                                - type
                                                type: object
                                              supplementalGroups:
                                                description: >-
                                                  A list of groups applied to the first process run in each container, in
                                                  addition to the container's primary GID and fsGroup (if specified).
                                                items:
                                                  format: int64
                                                  type: integer
                                                type: array
                                              supplementalGroupsPolicy:
                                                description: Defines how supplemental groups of the first container processes are calculated.
                                                type: string
                                              sysctls:
                                                description: Sysctls hold a list of namespaced sysctls used for the pod.
                                                items:
                                                  description: Sysctl defines a kernel parameter to be set
                                                  properties:
                                                    name:
                                                      description: Name of a property to set
                                                      type: string
                                                    value:
                                                      description: Value of a property to set
                                                      type: string
                                                  required:
                                                  - name
                                                  - value
                                                  type: object
                                                type: array
                                              windowsOptions:
                                                description: The Windows specific settings applied to all containers.
                                                properties:
                                                  gmsaCredentialSpec:
                                                    description: >-
                                                      GMSACredentialSpec is where the GMSA admission webhook
                                                      (https://github.com/kubernetes-sigs/windows-gmsa) inlines the contents of the GMSA credential spec named
                                                      by the GMSACredentialSpecName field.
                                                    type: string
                                                  gmsaCredentialSpecName:
                                                    description: GMSACredentialSpecName is the name of the GMSA credential spec to use.
                                                    type: string
                                                  hostProcess:
                                                    description: >-
                                                      HostProcess determines if a container should be run as a 'Host Process'
                                                      container.
                                                    type: boolean
                                                  runAsUserName:
                                                    description: The UserName in Windows to run the entrypoint of the container process.
                                                    type: string
                                                type: object
                                            type: object
                                          serviceAccount:
                                            description: DeprecatedServiceAccount is a deprecated alias for ServiceAccountName.
                                            type: string
                                          serviceAccountName:
                                            description: ServiceAccountName is the name of the ServiceAccount to use to run this pod.
                                            type: string
                                          setHostnameAsFQDN:
                                            description: >-
                                              If true the pod's hostname will be configured as the pod's FQDN, rather than
                                              the leaf name (the default).
                                            type: boolean
                                          shareProcessNamespace:
                                            description: Share a single process namespace between all of the containers in a pod.
                                            type: boolean
                                          subdomain:
                                            description: >-
                                              If specified, the fully qualified Pod hostname will be
                                              "<hostname>.<subdomain>.<pod namespace>.svc.<cluster domain>".
                                            type: string
                                          terminationGracePeriodSeconds:
                                            description: Optional duration in seconds the pod needs to terminate gracefully.
                                            format: int64
                                            type: integer
                                          tolerations:
                                            description: If specified, the pod's tolerations.
                                            items:
                                              description: >-
                                                The pod this Toleration is attached to tolerates any taint that matches the
                                                triple <key,value,effect> using the matching operator <operator>.
                                              properties:
                                                effect:
                                                  description: Effect indicates the taint effect to match.
                                                  type: string
                                                key:
                                                  description: Key is the taint key that the toleration applies to.
                                                  type: string
                                                operator:
                                                  description: Operator represents a key's relationship to the value.
                                                  type: string
                                                tolerationSeconds:
                                                  description: >-
                                                    TolerationSeconds represents the period of time the toleration (which must be
                                                    of effect NoExecute, otherwise this field is ignored) tolerates the taint.
                                                  format: int64
                                                  type: integer
                                                value:
                                                  description: Value is the taint value the toleration matches to.
                                                  type: string
                                              type: object
                                            type: array
                                          topologySpreadConstraints:
                                            description: >-
                                              TopologySpreadConstraints describes how a group of pods ought to spread across
                                              topology domains.
                                            items:
                                              description: >-
                                                TopologySpreadConstraint specifies how to spread matching pods among the given
                                                topology.
                                              properties:
                                                labelSelector:
                                                  description: LabelSelector is used to find matching pods.
                                                  properties:
                                                    matchExpressions:
                                                      description: matchExpressions is a list of label selector requirements.
                                                      items:
                                                        description: >-
                                                          A label selector requirement is a selector that contains values, a key, and an
                                                          operator that relates the key and values.
                                                        properties:
                                                          key:
                                                            description: key is the label key that the selector applies to.
                                                            type: string
                                                          operator:
                                                            description: operator represents a key's relationship to a set of values.
                                                            type: string
                                                          values:
                                                            description: values is an array of string values.
                                                            items:
                                                              type: string
                                                            type: array
                                                        required:
                                                        - key
                                                        - operator
                                                        type: object
                                                      type: array
                                                    matchLabels:
                                                      additionalProperties:
                                                        type: string
                                                      description: matchLabels is a map of {key,value} pairs.
                                                      type: object
                                                  type: object
                                                  x-kubernetes-map-type: atomic
                                                matchLabelKeys:
                                                  description: >-
                                                    MatchLabelKeys is a set of pod label keys to select the pods over which
                                                    spreading will be calculated.
                                                  items:
                                                    type: string
                                                  type: array
                                                maxSkew:
                                                  description: MaxSkew describes the degree to which pods may be unevenly distributed.
                                                  format: int32
                                                  type: integer
                                                minDomains:
                                                  description: MinDomains indicates a minimum number of eligible domains.
                                                  format: int32
                                                  type: integer
                                                nodeAffinityPolicy:
                                                  description: >-
                                                    NodeAffinityPolicy indicates how we will treat Pod's nodeAffinity/nodeSelector
                                                    when calculating pod topology spread skew.
                                                  type: string
                                                nodeTaintsPolicy:
                                                  description: >-
                                                    NodeTaintsPolicy indicates how we will treat node taints when calculating pod
                                                    topology spread skew.
                                                  type: string
                                                topologyKey:
                                                  description: TopologyKey is the key of node labels.
                                                  type: string
                                                whenUnsatisfiable:
                                                  description: >-
                                                    WhenUnsatisfiable indicates how to deal with a pod if it doesn't satisfy the
                                                    spread constraint.
                                                  type: string
                                              required:
                                              - maxSkew
                                              - topologyKey
                                              - whenUnsatisfiable
                                              type: object
                                            type: array
                                            x-kubernetes-list-map-keys:
                                            - topologyKey
                                            - whenUnsatisfiable
                                            x-kubernetes-list-type: map
                                          volumes:
                                            description: List of volumes that can be mounted by containers belonging to the pod.
                                            items:
                                              description: >-
                                                Volume represents a named volume in a pod that may be accessed by any container
                                                in the pod.
                                              properties:
                                                awsElasticBlockStore:
                                                  description: >-
                                                    awsElasticBlockStore represents an AWS Disk resource that is attached to a
                                                    kubelet's host machine and then exposed to the pod.
                                                  properties:
                                                    fsType:
                                                      description: fsType is the filesystem type of the volume that you want to mount.
                                                      type: string
                                                    partition:
                                                      description: partition is the partition in the volume that you want to mount.
                                                      format: int32
                                                      type: integer
                                                    readOnly:
                                                      description: readOnly value true will force the readOnly setting in VolumeMounts.
                                                      type: boolean
                                                    volumeID:
                                                      description: >-
                                                        volumeID is unique ID of the persistent disk resource in AWS (Amazon EBS
                                                        volume).
                                                      type: string
                                                  required:
                                                  - volumeID
                                                  type: object
                                                azureDisk:
                                                  description: >-
                                                    azureDisk represents an Azure Data Disk mount on the host and bind mount to the
                                                    pod.
                                                  properties:
                                                    cachingMode:
                                                      description: "cachingMode is the Host Caching mode: None, Read Only, Read Write."
                                                      type: string
                                                    diskName:
                                                      description: diskName is the Name of the data disk in the blob storage
                                                      type: string
                                                    diskURI:
                                                      description: diskURI is the URI of data disk in the blob storage
                                                      type: string
                                                    fsType:
                                                      default: ext4
                                                      description: fsType is Filesystem type to mount.
                                                      type: string
                                                    kind:
                                                      description: "kind expected values are Shared: multiple blob disks per storage account  Dedicated: single blob disk per storage account  Managed: azure managed data disk (only in managed availability set)."
                                                      type: string
                                                    readOnly:
                                                      default: false
                                                      description: readOnly Defaults to false (read/write).
                                                      type: boolean
                                                  required:
                                                  - diskName
                                                  - diskURI
                                                  type: object
                                                azureFile:
                                                  description: >-
                                                    azureFile represents an Azure File Service mount on the host and bind mount to
                                                    the pod.
                                                  properties:
                                                    readOnly:
                                                      description: readOnly defaults to false (read/write).
                                                      type: boolean
                                                    secretName:
                                                      description: >-
                                                        secretName is the  name of secret that contains Azure Storage Account Name and
                                                        Key
                                                      type: string
                                                    shareName:
                                                      description: shareName is the azure share Name
                                                      type: string
                                                  required:
                                                  - secretName
                                                  - shareName
                                                  type: object
                                                cephfs:
                                                  description: cephFS represents a Ceph FS mount on the host that shares a pod's lifetime.
                                                  properties:
                                                    monitors:
                                                      description: "monitors is Required: Monitors is a collection of Ceph monitors More info: https://examples.k8s.io/volumes/cephfs/README.md#how-to-use-it"
                                                      items:
                                                        type: string
                                                      type: array
                                                    path:
                                                      description: "path is Optional: Used as the mounted root, rather than the full Ceph tree, default is /"
                                                      type: string
                                                    readOnly:
                                                      description: "readOnly is Optional: Defaults to false (read/write)."
                                                      type: boolean
                                                    secretFile:
                                                      description: "secretFile is Optional: SecretFile is the path to key ring for User, default is /etc/ceph/user.secret More info: https://examples.k8s.io/volumes/cephfs/README.md#how-to-use-it"
                                                      type: string
                                                    secretRef:
                                                      description: "secretRef is Optional: SecretRef is reference to the authentication secret for User, default is empty."
                                                      properties:
                                                        name:
                                                          default: ""
                                                          description: Name of the referent.
                                                          type: string
                                                      type: object
                                                      x-kubernetes-map-type: atomic
                                                    user:
                                                      description: "user is optional: User is the rados user name, default is admin More info: https://examples.k8s.io/volumes/cephfs/README.md#how-to-use-it"
                                                      type: string
                                                  required:
                                                  - monitors
                                                  type: object
                                                cinder:
                                                  description: cinder represents a cinder volume attached and mounted on kubelets host machine.
                                                  properties:
                                                    fsType:
                                                      description: fsType is the filesystem type to mount.
                                                      type: string
                                                    readOnly:
                                                      description: readOnly defaults to false (read/write).
                                                      type: boolean
                                                    secretRef:
                                                      description: "secretRef is optional: points to a secret object containing parameters used to connect to OpenStack."
                                                      properties:
                                                        name:
                                                          default: ""
                                                          description: Name of the referent.
                                                          type: string
                                                      type: object
                                                      x-kubernetes-map-type: atomic
                                                    volumeID:
                                                      description: volumeID used to identify the volume in cinder.
                                                      type: string
                                                  required:
                                                  - volumeID
                                                  type: object
                                                configMap:
                                                  description: configMap represents a configMap that should populate this volume
                                                  properties:
                                                    defaultMode:
                                                      description: "defaultMode is optional: mode bits used to set permissions on created files by default."
                                                      format: int32
                                                      type: integer
                                                    items:
                                                      description: >-
                                                        items if unspecified, each key-value pair in the Data field of the referenced
                                                        ConfigMap will be projected into the volume as a file whose name is the key and
                                                        content is the value.
                                                      items:
                                                        description: Maps a string key to a path within a volume.
                                                        properties:
                                                          key:
                                                            description: key is the key to project.
                                                            type: string
                                                          mode:
                                                            description: "mode is Optional: mode bits used to set permissions on this file."
                                                            format: int32
                                                            type: integer
                                                          path:
                                                            description: path is the relative path of the file to map the key to.
                                                            type: string
                                                        required:
                                                        - key
                                                        - path
                                                        type: object
                                                      type: array
                                                    name:
                                                      default: ""
                                                      description: Name of the referent.
                                                      type: string
                                                    optional:
                                                      description: optional specify whether the ConfigMap or its keys must be defined
                                                      type: boolean
                                                  type: object
                                                  x-kubernetes-map-type: atomic
                                                csi:
                                                  description: >-
                                                    csi (Container Storage Interface) represents ephemeral storage that is handled
                                                    by certain external CSI drivers.
                                                  properties:
                                                    driver:
                                                      description: driver is the name of the CSI driver that handles this volume.
                                                      type: string
                                                    fsType:
                                                      description: fsType to mount.
                                                      type: string
                                                    nodePublishSecretRef:
                                                      description: >-
                                                        nodePublishSecretRef is a reference to the secret object containing sensitive
                                                        information to pass to the CSI driver to complete the CSI NodePublishVolume and
                                                        NodeUnpublishVolume calls.
                                                      properties:
                                                        name:
                                                          default: ""
                                                          description: Name of the referent.
                                                          type: string
                                                      type: object
                                                      x-kubernetes-map-type: atomic
                                                    readOnly:
                                                      description: readOnly specifies a read-only configuration for the volume.
                                                      type: boolean
                                                    volumeAttributes:
                                                      additionalProperties:
                                                        type: string
                                                      description: >-
                                                        volumeAttributes stores driver-specific properties that are passed to the CSI
                                                        driver.
                                                      type: object
                                                  required:
                                                  - driver
                                                  type: object
                                                downwardAPI:
                                                  description: >-
                                                    downwardAPI represents downward API about the pod that should populate this
                                                    volume
                                                  properties:
                                                    defaultMode:
                                                      description: "Optional: mode bits to use on created files by default."
                                                      format: int32
                                                      type: integer
                                                    items:
                                                      description: Items is a list of downward API volume file
                                                      items:
                                                        description: >-
                                                          DownwardAPIVolumeFile represents information to create the file containing the
                                                          pod field
                                                        properties:
                                                          fieldRef:
                                                            description: "Required: Selects a field of the pod: only annotations, labels, name, namespace and uid are supported."
                                                            properties:
                                                              apiVersion:
                                                                description: Version of the schema the FieldPath is written in terms of, defaults to "v1".
                                                                type: string
                                                              fieldPath:
                                                                description: Path of the field to select in the specified API version.
                                                                type: string
                                                            required:
                                                            - fieldPath
                                                            type: object
                                                            x-kubernetes-map-type: atomic
                                                          mode:
                                                            description: "Optional: mode bits used to set permissions on this file, must be an octal value between 0000 and 0777 or a decimal value between 0 and 511."
                                                            format: int32
                                                            type: integer
                                                          path:
                                                            description: "Required: Path is  the relative path name of the file to be created."
                                                            type: string
                                                          resourceFieldRef:
                                                            description: "Selects a resource of the container: only resources limits and requests (limits.cpu, limits.memory, requests.cpu and requests.memory) are currently supported."
                                                            properties:
                                                              containerName:
                                                                description: "Container name: required for volumes, optional for env vars"
                                                                type: string
                                                              divisor:
                                                                anyOf:
                                                                - type: integer
                                                                - type: string
                                                                description: Specifies the output format of the exposed resources, defaults to "1"
                                                                pattern: >-
                                                                  ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                                                x-kubernetes-int-or-string: true
                                                              resource:
                                                                description: "Required: resource to select"
                                                                type: string
                                                            required:
                                                            - resource
                                                            type: object
                                                            x-kubernetes-map-type: atomic
                                                        required:
                                                        - path
                                                        type: object
                                                      type: array
                                                  type: object
                                                emptyDir:
                                                  description: emptyDir represents a temporary directory that shares a pod's lifetime.
                                                  properties:
                                                    medium:
                                                      description: medium represents what type of storage medium should back this directory.
                                                      type: string
                                                    sizeLimit:
                                                      anyOf:
                                                      - type: integer
                                                      - type: string
                                                      description: >-
                                                        sizeLimit is the total amount of local storage required for this EmptyDir
                                                        volume.
                                                      pattern: >-
                                                        ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                                      x-kubernetes-int-or-string: true
                                                  type: object
                                                ephemeral:
                                                  description: ephemeral represents a volume that is handled by a cluster storage driver.
                                                  properties:
                                                    volumeClaimTemplate:
                                                      description: Will be used to create a stand-alone PVC to provision the volume.
                                                      properties:
                                                        metadata:
                                                          description: >-
                                                            May contain labels and annotations that will be copied into the PVC when
                                                            creating it.
                                                          properties:
                                                            annotations:
                                                              additionalProperties:
                                                                type: string
                                                              type: object
                                                            finalizers:
                                                              items:
                                                                type: string
                                                              type: array
                                                            labels:
                                                              additionalProperties:
                                                                type: string
                                                              type: object
                                                            name:
                                                              type: string
                                                            namespace:
                                                              type: string
                                                          type: object
                                                        spec:
                                                          description: The specification for the PersistentVolumeClaim.
                                                          properties:
                                                            accessModes:
                                                              description: accessModes contains the desired access modes the volume should have.
                                                              items:
                                                                type: string
                                                              type: array
                                                            dataSource:
                                                              description: "dataSource field can be used to specify either: * An existing VolumeSnapshot object (snapshot.storage.k8s.io/VolumeSnapshot) * An existing PVC (PersistentVolumeClaim) If the provisioner or an external controller can support the specified data source, it will create a new volume based on the contents of the specified data source."
                                                              properties:
                                                                apiGroup:
                                                                  description: APIGroup is the group for the resource being referenced.
                                                                  type: string
                                                                kind:
                                                                  description: Kind is the type of resource being referenced
                                                                  type: string
                                                                name:
                                                                  description: Name is the name of resource being referenced
                                                                  type: string
                                                              required:
                                                              - kind
                                                              - name
                                                              type: object
                                                              x-kubernetes-map-type: atomic
                                                            dataSourceRef:
                                                              description: >-
                                                                dataSourceRef specifies the object from which to populate the volume with data,
                                                                if a non-empty volume is desired.
                                                              properties:
                                                                apiGroup:
                                                                  description: APIGroup is the group for the resource being referenced.
                                                                  type: string
                                                                kind:
                                                                  description: Kind is the type of resource being referenced
                                                                  type: string
                                                                name:
                                                                  description: Name is the name of resource being referenced
                                                                  type: string
                                                                namespace:
                                                                  description: >-
                                                                    Namespace is the namespace of resource being referenced Note that when a
                                                                    namespace is specified, a gateway.networking.k8s.io/ReferenceGrant object is required
                                                                    in the referent namespace to allow that namespace's owner to accept the reference.
                                                                  type: string
                                                              required:
                                                              - kind
                                                              - name
                                                              type: object
                                                            resources:
                                                              description: resources represents the minimum resources the volume should have.
                                                              properties:
                                                                limits:
                                                                  additionalProperties:
                                                                    anyOf:
                                                                    - type: integer
                                                                    - type: string
                                                                    pattern: >-
                                                                      ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                                                    x-kubernetes-int-or-string: true
                                                                  description: Limits describes the maximum amount of compute resources allowed.
                                                                  type: object
                                                                requests:
                                                                  additionalProperties:
                                                                    anyOf:
                                                                    - type: integer
                                                                    - type: string
                                                                    pattern: >-
                                                                      ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                                                    x-kubernetes-int-or-string: true
                                                                  description: Requests describes the minimum amount of compute resources required.
                                                                  type: object
                                                              type: object
                                                            selector:
                                                              description: selector is a label query over volumes to consider for binding.
                                                              properties:
                                                                matchExpressions:
                                                                  description: matchExpressions is a list of label selector requirements.
                                                                  items:
                                                                    description: >-
                                                                      A label selector requirement is a selector that contains values, a key, and an
                                                                      operator that relates the key and values.
                                                                    properties:
                                                                      key:
                                                                        description: key is the label key that the selector applies to.
                                                                        type: string
                                                                      operator:
                                                                        description: operator represents a key's relationship to a set of values.
                                                                        type: string
                                                                      values:
                                                                        description: values is an array of string values.
                                                                        items:
                                                                          type: string
                                                                        type: array
                                                                    required:
                                                                    - key
                                                                    - operator
                                                                    type: object
                                                                  type: array
                                                                matchLabels:
                                                                  additionalProperties:
                                                                    type: string
                                                                  description: matchLabels is a map of {key,value} pairs.
                                                                  type: object
                                                              type: object
                                                              x-kubernetes-map-type: atomic
                                                            storageClassName:
                                                              description: storageClassName is the name of the StorageClass required by the claim.
                                                              type: string
                                                            volumeAttributesClassName:
                                                              description: >-
                                                                volumeAttributesClassName may be used to set the VolumeAttributesClass used by
                                                                this claim.
                                                              type: string
                                                            volumeMode:
                                                              description: volumeMode defines what type of volume is required by the claim.
                                                              type: string
                                                            volumeName:
                                                              description: volumeName is the binding reference to the PersistentVolume backing this claim.
                                                              type: string
                                                          type: object
                                                      required:
                                                      - spec
                                                      type: object
                                                  type: object
                                                fc:
                                                  description: >-
                                                    fc represents a Fibre Channel resource that is attached to a kubelet's host
                                                    machine and then exposed to the pod.
                                                  properties:
                                                    fsType:
                                                      description: fsType is the filesystem type to mount.
                                                      type: string
                                                    lun:
                                                      description: "lun is Optional: FC target lun number"
                                                      format: int32
                                                      type: integer
                                                    readOnly:
                                                      description: "readOnly is Optional: Defaults to false (read/write)."
                                                      type: boolean
                                                    targetWWNs:
                                                      description: "targetWWNs is Optional: FC target worldwide names (WWNs)"
                                                      items:
                                                        type: string
                                                      type: array
                                                    wwids:
                                                      description: "wwids Optional: FC volume world wide identifiers (wwids) Either wwids or combination of targetWWNs and lun must be set, but not both simultaneously."
                                                      items:
                                                        type: string
                                                      type: array
                                                  type: object
                                                flexVolume:
                                                  description: >-
                                                    flexVolume represents a generic volume resource that is provisioned/attached
                                                    using an exec based plugin.
                                                  properties:
                                                    driver:
                                                      description: driver is the name of the driver to use for this volume.
                                                      type: string
                                                    fsType:
                                                      description: fsType is the filesystem type to mount.
                                                      type: string
                                                    options:
                                                      additionalProperties:
                                                        type: string
                                                      description: "options is Optional: this field holds extra command options if any."
                                                      type: object
                                                    readOnly:
                                                      description: "readOnly is Optional: defaults to false (read/write)."
                                                      type: boolean
                                                    secretRef:
                                                      description: "secretRef is Optional: secretRef is reference to the secret object containing sensitive information to pass to the plugin scripts."
                                                      properties:
                                                        name:
                                                          default: ""
                                                          description: Name of the referent.
                                                          type: string
                                                      type: object
                                                      x-kubernetes-map-type: atomic
                                                  required:
                                                  - driver
                                                  type: object
                                                flocker:
                                                  description: flocker represents a Flocker volume attached to a kubelet's host machine.
                                                  properties:
                                                    datasetName:
                                                      description: >-
                                                        datasetName is Name of the dataset stored as metadata -> name on the dataset
                                                        for Flocker should be considered as deprecated
                                                      type: string
                                                    datasetUUID:
                                                      description: datasetUUID is the UUID of the dataset.
                                                      type: string
                                                  type: object
                                                gcePersistentDisk:
                                                  description: >-
                                                    gcePersistentDisk represents a GCE Disk resource that is attached to a
                                                    kubelet's host machine and then exposed to the pod.
                                                  properties:
                                                    fsType:
                                                      description: fsType is filesystem type of the volume that you want to mount.
                                                      type: string
                                                    partition:
                                                      description: partition is the partition in the volume that you want to mount.
                                                      format: int32
                                                      type: integer
                                                    pdName:
                                                      description: pdName is unique name of the PD resource in GCE.
                                                      type: string
                                                    readOnly:
                                                      description: readOnly here will force the ReadOnly setting in VolumeMounts.
                                                      type: boolean
                                                  required:
                                                  - pdName
                                                  type: object
                                                gitRepo:
                                                  description: gitRepo represents a git repository at a particular revision.
                                                  properties:
                                                    directory:
                                                      description: directory is the target directory name.
                                                      type: string
                                                    repository:
                                                      description: repository is the URL
                                                      type: string
                                                    revision:
                                                      description: revision is the commit hash for the specified revision.
                                                      type: string
                                                  required:
                                                  - repository
                                                  type: object
                                                glusterfs:
                                                  description: glusterfs represents a Glusterfs mount on the host that shares a pod's lifetime.
                                                  properties:
                                                    endpoints:
                                                      description: endpoints is the endpoint name that details Glusterfs topology.
                                                      type: string
                                                    path:
                                                      description: path is the Glusterfs volume path.
                                                      type: string
                                                    readOnly:
                                                      description: >-
                                                        readOnly here will force the Glusterfs volume to be mounted with read-only
                                                        permissions.
                                                      type: boolean
                                                  required:
                                                  - endpoints
                                                  - path
                                                  type: object
                                                hostPath:
                                                  description: >-
                                                    hostPath represents a pre-existing file or directory on the host machine that
                                                    is directly exposed to the container.
                                                  properties:
                                                    path:
                                                      description: path of the directory on the host.
                                                      type: string
                                                    type:
                                                      description: "type for HostPath Volume Defaults to \"\" More info: https://kubernetes.io/docs/concepts/storage/volumes#hostpath"
                                                      type: string
                                                  required:
                                                  - path
                                                  type: object
                                                image:
                                                  description: >-
                                                    image represents an OCI object (a container image or artifact) pulled and
                                                    mounted on the kubelet's host machine.
                                                  properties:
                                                    pullPolicy:
                                                      description: Policy for pulling OCI objects.
                                                      type: string
                                                    reference:
                                                      description: "Required: Image or artifact reference to be used."
                                                      type: string
                                                  type: object
                                                iscsi:
                                                  description: >-
                                                    iscsi represents an ISCSI Disk resource that is attached to a kubelet's host
                                                    machine and then exposed to the pod.
                                                  properties:
                                                    chapAuthDiscovery:
                                                      description: chapAuthDiscovery defines whether support iSCSI Discovery CHAP authentication
                                                      type: boolean
                                                    chapAuthSession:
                                                      description: chapAuthSession defines whether support iSCSI Session CHAP authentication
                                                      type: boolean
                                                    fsType:
                                                      description: fsType is the filesystem type of the volume that you want to mount.
                                                      type: string
                                                    initiatorName:
                                                      description: initiatorName is the custom iSCSI Initiator Name.
                                                      type: string
                                                    iqn:
                                                      description: iqn is the target iSCSI Qualified Name.
                                                      type: string
                                                    iscsiInterface:
                                                      default: default
                                                      description: iscsiInterface is the interface Name that uses an iSCSI transport.
                                                      type: string
                                                    lun:
                                                      description: lun represents iSCSI Target Lun number.
                                                      format: int32
                                                      type: integer
                                                    portals:
                                                      description: portals is the iSCSI Target Portal List.
                                                      items:
                                                        type: string
                                                      type: array
                                                    readOnly:
                                                      description: readOnly here will force the ReadOnly setting in VolumeMounts.
                                                      type: boolean
                                                    secretRef:
                                                      description: secretRef is the CHAP Secret for iSCSI target and initiator authentication
                                                      properties:
                                                        name:
                                                          default: ""
                                                          description: Name of the referent.
                                                          type: string
                                                      type: object
                                                      x-kubernetes-map-type: atomic
                                                    targetPortal:
                                                      description: targetPortal is iSCSI Target Portal.
                                                      type: string
                                                  required:
                                                  - iqn
                                                  - lun
                                                  - targetPortal
                                                  type: object
                                                name:
                                                  description: name of the volume.
                                                  type: string
                                                nfs:
                                                  description: "nfs represents an NFS mount on the host that shares a pod's lifetime More info: https://kubernetes.io/docs/concepts/storage/volumes#nfs"
                                                  properties:
                                                    path:
                                                      description: path that is exported by the NFS server.
                                                      type: string
                                                    readOnly:
                                                      description: >-
                                                        readOnly here will force the NFS export to be mounted with read-only
                                                        permissions.
                                                      type: boolean
                                                    server:
                                                      description: server is the hostname or IP address of the NFS server.
                                                      type: string
                                                  required:
                                                  - path
                                                  - server
                                                  type: object
                                                persistentVolumeClaim:
                                                  description: >-
                                                    persistentVolumeClaimVolumeSource represents a reference to a
                                                    PersistentVolumeClaim in the same namespace.
                                                  properties:
                                                    claimName:
                                                      description: >-
                                                        claimName is the name of a PersistentVolumeClaim in the same namespace as the
                                                        pod using this volume.
                                                      type: string
                                                    readOnly:
                                                      description: readOnly Will force the ReadOnly setting in VolumeMounts.
                                                      type: boolean
                                                  required:
                                                  - claimName
                                                  type: object
                                                photonPersistentDisk:
                                                  description: >-
                                                    photonPersistentDisk represents a PhotonController persistent disk attached and
                                                    mounted on kubelets host machine.
                                                  properties:
                                                    fsType:
                                                      description: fsType is the filesystem type to mount.
                                                      type: string
                                                    pdID:
                                                      description: pdID is the ID that identifies Photon Controller persistent disk
                                                      type: string
                                                  required:
                                                  - pdID
                                                  type: object
                                                portworxVolume:
                                                  description: >-
                                                    portworxVolume represents a portworx volume attached and mounted on kubelets
                                                    host machine.
                                                  properties:
                                                    fsType:
                                                      description: >-
                                                        fSType represents the filesystem type to mount Must be a filesystem type
                                                        supported by the host operating system.
                                                      type: string
                                                    readOnly:
                                                      description: readOnly defaults to false (read/write).
                                                      type: boolean
                                                    volumeID:
                                                      description: volumeID uniquely identifies a Portworx volume
                                                      type: string
                                                  required:
                                                  - volumeID
                                                  type: object
                                                projected:
                                                  description: projected items for all in one resources secrets, configmaps, and downward API
                                                  properties:
                                                    defaultMode:
                                                      description: >-
                                                        defaultMode are the mode bits used to set permissions on created files by
                                                        default.
                                                      format: int32
                                                      type: integer
                                                    sources:
                                                      description: sources is the list of volume projections.
                                                      items:
                                                        description: Projection that may be projected along with other supported volume types.
                                                        properties:
                                                          clusterTrustBundle:
                                                            description: >-
                                                              ClusterTrustBundle allows a pod to access the `.spec.trustBundle` field of
                                                              ClusterTrustBundle objects in an auto-updating file.
                                                            properties:
                                                              labelSelector:
                                                                description: Select all ClusterTrustBundles that match this label selector.
                                                                properties:
                                                                  matchExpressions:
                                                                    description: matchExpressions is a list of label selector requirements.
                                                                    items:
                                                                      description: >-
                                                                        A label selector requirement is a selector that contains values, a key, and an
                                                                        operator that relates the key and values.
                                                                      properties:
                                                                        key:
                                                                          description: key is the label key that the selector applies to.
                                                                          type: string
                                                                        operator:
                                                                          description: operator represents a key's relationship to a set of values.
                                                                          type: string
                                                                        values:
                                                                          description: values is an array of string values.
                                                                          items:
                                                                            type: string
                                                                          type: array
                                                                      required:
                                                                      - key
                                                                      - operator
                                                                      type: object
                                                                    type: array
                                                                  matchLabels:
                                                                    additionalProperties:
                                                                      type: string
                                                                    description: matchLabels is a map of {key,value} pairs.
                                                                    type: object
                                                                type: object
                                                                x-kubernetes-map-type: atomic
                                                              name:
                                                                description: Select a single ClusterTrustBundle by object name.
                                                                type: string
                                                              optional:
                                                                description: >-
                                                                  If true, don't block pod startup if the referenced ClusterTrustBundle(s) aren't
                                                                  available.
                                                                type: boolean
                                                              path:
                                                                description: Relative path from the volume root to write the bundle.
                                                                type: string
                                                              signerName:
                                                                description: Select all ClusterTrustBundles that match this signer name.
                                                                type: string
                                                            required:
                                                            - path
                                                            type: object
                                                          configMap:
                                                            description: configMap information about the configMap data to project
                                                            properties:
                                                              items:
                                                                description: >-
                                                                  items if unspecified, each key-value pair in the Data field of the referenced
                                                                  ConfigMap will be projected into the volume as a file whose name is the key and
                                                                  content is the value.
                                                                items:
                                                                  description: Maps a string key to a path within a volume.
                                                                  properties:
                                                                    key:
                                                                      description: key is the key to project.
                                                                      type: string
                                                                    mode:
                                                                      description: "mode is Optional: mode bits used to set permissions on this file."
                                                                      format: int32
                                                                      type: integer
                                                                    path:
                                                                      description: path is the relative path of the file to map the key to.
                                                                      type: string
                                                                  required:
                                                                  - key
                                                                  - path
                                                                  type: object
                                                                type: array
                                                              name:
                                                                default: ""
                                                                description: Name of the referent.
                                                                type: string
                                                              optional:
                                                                description: optional specify whether the ConfigMap or its keys must be defined
                                                                type: boolean
                                                            type: object
                                                            x-kubernetes-map-type: atomic
                                                          downwardAPI:
                                                            description: downwardAPI information about the downwardAPI data to project
                                                            properties:
                                                              items:
                                                                description: Items is a list of DownwardAPIVolume file
                                                                items:
                                                                  description: >-
                                                                    DownwardAPIVolumeFile represents information to create the file containing the
                                                                    pod field
                                                                  properties:
                                                                    fieldRef:
                                                                      description: "Required: Selects a field of the pod: only annotations, labels, name, namespace and uid are supported."
                                                                      properties:
                                                                        apiVersion:
                                                                          description: Version of the schema the FieldPath is written in terms of, defaults to "v1".
                                                                          type: string
                                                                        fieldPath:
                                                                          description: Path of the field to select in the specified API version.
                                                                          type: string
                                                                      required:
                                                                      - fieldPath
                                                                      type: object
                                                                      x-kubernetes-map-type: atomic
                                                                    mode:
                                                                      description: "Optional: mode bits used to set permissions on this file, must be an octal value between 0000 and 0777 or a decimal value between 0 and 511."
                                                                      format: int32
                                                                      type: integer
                                                                    path:
                                                                      description: "Required: Path is  the relative path name of the file to be created."
                                                                      type: string
                                                                    resourceFieldRef:
                                                                      description: "Selects a resource of the container: only resources limits and requests (limits.cpu, limits.memory, requests.cpu and requests.memory) are currently supported."
                                                                      properties:
                                                                        containerName:
                                                                          description: "Container name: required for volumes, optional for env vars"
                                                                          type: string
                                                                        divisor:
                                                                          anyOf:
                                                                          - type: integer
                                                                          - type: string
                                                                          description: Specifies the output format of the exposed resources, defaults to "1"
                                                                          pattern: >-
                                                                            ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                                                          x-kubernetes-int-or-string: true
                                                                        resource:
                                                                          description: "Required: resource to select"
                                                                          type: string
                                                                      required:
                                                                      - resource
                                                                      type: object
                                                                      x-kubernetes-map-type: atomic
                                                                  required:
                                                                  - path
                                                                  type: object
                                                                type: array
                                                            type: object
                                                          podCertificate:
                                                            description: >-
                                                              Projects an auto-rotating credential bundle (private key and certificate chain)
                                                              that the pod can use either as a TLS client or server.
                                                            properties:
                                                              certificateChainPath:
                                                                description: Write the certificate chain at this path in the projected volume.
                                                                type: string
                                                              credentialBundlePath:
                                                                description: Write the credential bundle at this path in the projected volume.
                                                                type: string
                                                              keyPath:
                                                                description: Write the key at this path in the projected volume.
                                                                type: string
                                                              keyType:
                                                                description: The type of keypair Kubelet will generate for the pod.
                                                                type: string
                                                              maxExpirationSeconds:
                                                                description: maxExpirationSeconds is the maximum lifetime permitted for the certificate.
                                                                format: int32
                                                                type: integer
                                                              signerName:
                                                                description: Kubelet's generated CSRs will be addressed to this signer.
                                                                type: string
                                                              userAnnotations:
                                                                additionalProperties:
                                                                  type: string
                                                                description: >-
                                                                  userAnnotations allow pod authors to pass additional information to the signer
                                                                  implementation.
                                                                type: object
                                                            required:
                                                            - keyType
                                                            - signerName
                                                            type: object
                                                          secret:
                                                            description: secret information about the secret data to project
                                                            properties:
                                                              items:
                                                                description: >-
                                                                  items if unspecified, each key-value pair in the Data field of the referenced
                                                                  Secret will be projected into the volume as a file whose name is the key and
                                                                  content is the value.
                                                                items:
                                                                  description: Maps a string key to a path within a volume.
                                                                  properties:
                                                                    key:
                                                                      description: key is the key to project.
                                                                      type: string
                                                                    mode:
                                                                      description: "mode is Optional: mode bits used to set permissions on this file."
                                                                      format: int32
                                                                      type: integer
                                                                    path:
                                                                      description: path is the relative path of the file to map the key to.
                                                                      type: string
                                                                  required:
                                                                  - key
                                                                  - path
                                                                  type: object
                                                                type: array
                                                              name:
                                                                default: ""
                                                                description: Name of the referent.
                                                                type: string
                                                              optional:
                                                                description: optional field specify whether the Secret or its key must be defined
                                                                type: boolean
                                                            type: object
                                                            x-kubernetes-map-type: atomic
                                                          serviceAccountToken:
                                                            description: serviceAccountToken is information about the serviceAccountToken data to project
                                                            properties:
                                                              audience:
                                                                description: audience is the intended audience of the token.
                                                                type: string
                                                              expirationSeconds:
                                                                description: >-
                                                                  expirationSeconds is the requested duration of validity of the service account
                                                                  token.
                                                                format: int64
                                                                type: integer
                                                              path:
                                                                description: >-
                                                                  path is the path relative to the mount point of the file to project the token
                                                                  into.
                                                                type: string
                                                            required:
                                                            - path
                                                            type: object
                                                        type: object
                                                      type: array
                                                  type: object
                                                quobyte:
                                                  description: quobyte represents a Quobyte mount on the host that shares a pod's lifetime.
                                                  properties:
                                                    group:
                                                      description: group to map volume access to Default is no group
                                                      type: string
                                                    readOnly:
                                                      description: >-
                                                        readOnly here will force the Quobyte volume to be mounted with read-only
                                                        permissions.
                                                      type: boolean
                                                    registry:
                                                      description: >-
                                                        registry represents a single or multiple Quobyte Registry services specified as
                                                        a string as host:port pair (multiple entries are separated with commas) which
                                                        acts as the central registry for volumes
                                                      type: string
                                                    tenant:
                                                      description: >-
                                                        tenant owning the given Quobyte volume in the Backend Used with dynamically
                                                        provisioned Quobyte volumes, value is set by the plugin
                                                      type: string
                                                    user:
                                                      description: user to map volume access to Defaults to serivceaccount user
                                                      type: string
                                                    volume:
                                                      description: volume is a string that references an already created Quobyte volume by name.
                                                      type: string
                                                  required:
                                                  - registry
                                                  - volume
                                                  type: object
                                                rbd:
                                                  description: >-
                                                    rbd represents a Rados Block Device mount on the host that shares a pod's
                                                    lifetime.
                                                  properties:
                                                    fsType:
                                                      description: fsType is the filesystem type of the volume that you want to mount.
                                                      type: string
                                                    image:
                                                      description: image is the rados image name.
                                                      type: string
                                                    keyring:
                                                      default: /etc/ceph/keyring
                                                      description: keyring is the path to key ring for RBDUser.
                                                      type: string
                                                    monitors:
                                                      description: monitors is a collection of Ceph monitors.
                                                      items:
                                                        type: string
                                                      type: array
                                                    pool:
                                                      default: rbd
                                                      description: pool is the rados pool name.
                                                      type: string
                                                    readOnly:
                                                      description: readOnly here will force the ReadOnly setting in VolumeMounts.
                                                      type: boolean
                                                    secretRef:
                                                      description: secretRef is name of the authentication secret for RBDUser.
                                                      properties:
                                                        name:
                                                          default: ""
                                                          description: Name of the referent.
                                                          type: string
                                                      type: object
                                                      x-kubernetes-map-type: atomic
                                                    user:
                                                      default: admin
                                                      description: user is the rados user name.
                                                      type: string
                                                  required:
                                                  - image
                                                  - monitors
                                                  type: object
                                                scaleIO:
                                                  description: >-
                                                    scaleIO represents a ScaleIO persistent volume attached and mounted on
                                                    Kubernetes nodes.
                                                  properties:
                                                    fsType:
                                                      default: xfs
                                                      description: fsType is the filesystem type to mount.
                                                      type: string
                                                    gateway:
                                                      description: gateway is the host address of the ScaleIO API Gateway.
                                                      type: string
                                                    protectionDomain:
                                                      description: >-
                                                        protectionDomain is the name of the ScaleIO Protection Domain for the
                                                        configured storage.
                                                      type: string
                                                    readOnly:
                                                      description: readOnly Defaults to false (read/write).
                                                      type: boolean
                                                    secretRef:
                                                      description: >-
                                                        secretRef references to the secret for ScaleIO user and other sensitive
                                                        information.
                                                      properties:
                                                        name:
                                                          default: ""
                                                          description: Name of the referent.
                                                          type: string
                                                      type: object
                                                      x-kubernetes-map-type: atomic
                                                    sslEnabled:
                                                      description: sslEnabled Flag enable/disable SSL communication with Gateway, default false
                                                      type: boolean
                                                    storageMode:
                                                      default: ThinProvisioned
                                                      description: >-
                                                        storageMode indicates whether the storage for a volume should be
                                                        ThickProvisioned or ThinProvisioned.
                                                      type: string
                                                    storagePool:
                                                      description: storagePool is the ScaleIO Storage Pool associated with the protection domain.
                                                      type: string
                                                    system:
                                                      description: system is the name of the storage system as configured in ScaleIO.
                                                      type: string
                                                    volumeName:
                                                      description: >-
                                                        volumeName is the name of a volume already created in the ScaleIO system that
                                                        is associated with this volume source.
                                                      type: string
                                                  required:
                                                  - gateway
                                                  - secretRef
                                                  - system
                                                  type: object
                                                secret:
                                                  description: secret represents a secret that should populate this volume.
                                                  properties:
                                                    defaultMode:
                                                      description: "defaultMode is Optional: mode bits used to set permissions on created files by default."
                                                      format: int32
                                                      type: integer
                                                    items:
                                                      description: >-
                                                        items If unspecified, each key-value pair in the Data field of the referenced
                                                        Secret will be projected into the volume as a file whose name is the key and
                                                        content is the value.
                                                      items:
                                                        description: Maps a string key to a path within a volume.
                                                        properties:
                                                          key:
                                                            description: key is the key to project.
                                                            type: string
                                                          mode:
                                                            description: "mode is Optional: mode bits used to set permissions on this file."
                                                            format: int32
                                                            type: integer
                                                          path:
                                                            description: path is the relative path of the file to map the key to.
                                                            type: string
                                                        required:
                                                        - key
                                                        - path
                                                        type: object
                                                      type: array
                                                    optional:
                                                      description: optional field specify whether the Secret or its keys must be defined
                                                      type: boolean
                                                    secretName:
                                                      description: secretName is the name of the secret in the pod's namespace to use.
                                                      type: string
                                                  type: object
                                                storageos:
                                                  description: >-
                                                    storageOS represents a StorageOS volume attached and mounted on Kubernetes
                                                    nodes.
                                                  properties:
                                                    fsType:
                                                      description: fsType is the filesystem type to mount.
                                                      type: string
                                                    readOnly:
                                                      description: readOnly defaults to false (read/write).
                                                      type: boolean
                                                    secretRef:
                                                      description: >-
                                                        secretRef specifies the secret to use for obtaining the StorageOS API
                                                        credentials.
                                                      properties:
                                                        name:
                                                          default: ""
                                                          description: Name of the referent.
                                                          type: string
                                                      type: object
                                                      x-kubernetes-map-type: atomic
                                                    volumeName:
                                                      description: volumeName is the human-readable name of the StorageOS volume.
                                                      type: string
                                                    volumeNamespace:
                                                      description: volumeNamespace specifies the scope of the volume within StorageOS.
                                                      type: string
                                                  type: object
                                                vsphereVolume:
                                                  description: >-
                                                    vsphereVolume represents a vSphere volume attached and mounted on kubelets host
                                                    machine.
                                                  properties:
                                                    fsType:
                                                      description: fsType is filesystem type to mount.
                                                      type: string
                                                    storagePolicyID:
                                                      description: >-
                                                        storagePolicyID is the storage Policy Based Management (SPBM) profile ID
                                                        associated with the StoragePolicyName.
                                                      type: string
                                                    storagePolicyName:
                                                      description: storagePolicyName is the storage Policy Based Management (SPBM) profile name.
                                                      type: string
                                                    volumePath:
                                                      description: volumePath is the path that identifies vSphere volume vmdk
                                                      type: string
                                                  required:
                                                  - volumePath
                                                  type: object
                                              required:
                                              - name
                                              type: object
                                            type: array
                                            x-kubernetes-list-map-keys:
                                            - name
                                            x-kubernetes-list-type: map
                                          workloadRef:
                                            description: >-
                                              WorkloadRef provides a reference to the Workload object that this Pod belongs
                                              to.
                                            properties:
                                              name:
                                                description: Name defines the name of the Workload object this Pod belongs to.
                                                type: string
                                              podGroup:
                                                description: >-
                                                  PodGroup is the name of the PodGroup within the Workload that this Pod belongs
                                                  to.
                                                type: string
                                              podGroupReplicaKey:
                                                description: >-
                                                  PodGroupReplicaKey specifies the replica key of the PodGroup to which this Pod
                                                  belongs.
                                                type: string
                                            required:
                                            - name
                                            - podGroup
                                            type: object
                                        required:
                                        - containers
                                        type: object
                                    type: object
                                  ttlSecondsAfterFinished:
                                    description: >-
                                      ttlSecondsAfterFinished limits the lifetime of a Job that has finished
                                      execution (either Complete or Failed).
                                    format: int32
                                    type: integer
                                required:
                                - template
                                type: object
                            type: object
                          scpCommand:
                            default: scp
                            description: The `scp` command, which may include options. Default `scp`.
                            type: string
                          sshCommand:
                            default: ssh
                            description: The `ssh` command, which may include options. Default `ssh`.
                            type: string
                        type: object
                        x-kubernetes-validations:
                        - message: provisionJob.jobSpecTemplate requires at least one container
                          rule: "!has(self.jobSpecTemplate) || (has(self.jobSpecTemplate.spec) && has(self.jobSpecTemplate.spec.template.spec) && self.jobSpecTemplate.spec.template.spec.containers.size() > 0)"
                      timeouts:
                        description: Time limits.
                        properties:
                          cleanUpSeconds:
                            description: For one attempt to clean up the host. Default 900.
                            format: int32
                            minimum: 1.0
                            type: integer
                          commandSeconds:
                            description: For one command. Default 1800.
                            format: int32
                            minimum: 1.0
                            type: integer
                          connectSeconds:
                            description: For establishing a connection. Default 15.
                            format: int32
                            minimum: 1.0
                            type: integer
                          totalSeconds:
                            description: For the whole bootstrap. Default 3600.
                            format: int32
                            minimum: 1.0
                            type: integer
                        type: object
                    required:
                    - pool
                    type: object
                type: object
            required:
            - template
            type: object
          status:
            description: "Observed state of a RemoteMachineTemplate: what its hosts offer, for autoscalers that start from zero."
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
                  The smallest `spec.capacity` of each resource in the pool. Empty if a host has none, or if `spec.nodeInfo`
                  differs between hosts.
                type: object
              nodeInfo:
                description: Architecture and operating system of a host.
                properties:
                  architecture:
                    description: Processor architecture as Kubernetes names it, e.g. `amd64`.
                    type: string
                  operatingSystem:
                    description: Operating system as Kubernetes names it, e.g. `linux`.
                    type: string
                type: object
            type: object
        type: object
    served: true
    storage: true
    subresources:
      status: {}
  - additionalPrinterColumns:
    - jsonPath: .spec.template.spec.pool
      name: Pool
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    deprecated: true
    deprecationWarning: >-
      infrastructure.cluster.x-k8s.io/v1beta1 RemoteMachineTemplate is deprecated;
      use v1beta2
    name: v1beta1
    schema:
      openAPIV3Schema:
        description: Template for RemoteMachines, for MachineDeployments and ClusterClasses.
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
                description: Template for each RemoteMachine.
                properties:
                  metadata:
                    description: Labels and annotations of the RemoteMachines.
                    properties:
                      annotations:
                        additionalProperties:
                          type: string
                        description: Annotations of the objects.
                        type: object
                      finalizers:
                        description: Finalizers of the objects.
                        items:
                          type: string
                        type: array
                      labels:
                        additionalProperties:
                          type: string
                        description: Labels of the objects.
                        type: object
                      name:
                        description: Has no effect, because Cluster API chooses the name.
                        type: string
                      namespace:
                        description: "Has no effect: the objects are in the namespace of their Cluster."
                        type: string
                    type: object
                  spec:
                    description: Their spec.
                    properties:
                      cleanUpPolicy:
                        description: >-
                          Whether a RemoteMachine can be deleted although its host could not be cleaned
                          up. Default `Required`.
                        enum:
                        - Required
                        - BestEffort
                        - Skip
                        type: string
                      pool:
                        description: "The pool from which hosts are taken: the PooledRemoteMachines with this `spec.pool`."
                        type: string
                      poolNamespace:
                        description: "Namespace of the pool. Default: the same namespace. Another one needs a PoolGrant, and allows no `provisionJob`."
                        pattern: ^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$
                        type: string
                      provisionJob:
                        description: Provisions the hosts by a Job instead of the built-in SSH client.
                        properties:
                          jobSpecTemplate:
                            description: |-
                              Template of the Job. Its first container must contain `sh`, the clients and the credentials. A name is
                              used as a prefix.
                            properties:
                              metadata:
                                properties:
                                  annotations:
                                    additionalProperties:
                                      type: string
                                    type: object
                                  finalizers:
                                    items:
                                      type: string
                                    type: array
                                  labels:
                                    additionalProperties:
                                      type: string
                                    type: object
                                  name:
                                    type: string
                                  namespace:
                                    type: string
                                type: object
                              spec:
                                properties:
                                  activeDeadlineSeconds:
                                    format: int64
                                    type: integer
                                  backoffLimit:
                                    format: int32
                                    type: integer
                                  backoffLimitPerIndex:
                                    format: int32
                                    type: integer
                                  completionMode:
                                    type: string
                                  completions:
                                    format: int32
                                    type: integer
                                  managedBy:
                                    type: string
                                  manualSelector:
                                    type: boolean
                                  maxFailedIndexes:
                                    format: int32
                                    type: integer
                                  parallelism:
                                    format: int32
                                    type: integer
                                  podFailurePolicy:
                                    properties:
                                      rules:
                                        items:
                                          description: >-
                                            PodFailurePolicyRule describes how a pod failure is handled when the
                                            requirements are met.
                                          properties:
                                            action:
                                              type: string
                                            onExitCodes:
                                              properties:
                                                containerName:
                                                  type: string
                                                operator:
                                                  type: string
                                                values:
                                                  items:
                                                    format: int32
                                                    type: integer
                                                  type: array
                                                  x-kubernetes-list-type: set
                                              required:
                                              - operator
                                              - values
                                              type: object
                                            onPodConditions:
                                              items:
                                                description: >-
                                                  PodFailurePolicyOnPodConditionsPattern describes a pattern for matching an
                                                  actual pod condition type.
                                                properties:
                                                  status:
                                                    type: string
                                                  type:
                                                    type: string
                                                required:
                                                - type
                                                type: object
                                              type: array
                                          required:
                                          - action
                                          type: object
                                        type: array
                                    required:
                                    - rules
                                    type: object
                                  podReplacementPolicy:
                                    type: string
                                  selector:
                                    properties:
                                      matchExpressions:
                                        items:
                                          description: >-
                                            A label selector requirement is a selector that contains values, a key, and an
                                            operator that relates the key and values.
                                          properties:
                                            key:
                                              type: string
                                            operator:
                                              type: string
                                            values:
                                              items:
                                                type: string
                                              type: array
                                          required:
                                          - key
                                          - operator
                                          type: object
                                        type: array
                                      matchLabels:
                                        additionalProperties:
                                          type: string
                                        type: object
                                    type: object
                                    x-kubernetes-map-type: atomic
                                  successPolicy:
                                    properties:
                                      rules:
                                        items:
                                          description: SuccessPolicyRule describes rule for declaring a Job as succeeded.
                                          properties:
                                            succeededCount:
                                              format: int32
                                              type: integer
                                            succeededIndexes:
                                              type: string
                                          type: object
                                        type: array
                                    required:
                                    - rules
                                    type: object
                                  suspend:
                                    type: boolean
                                  template:
                                    properties:
                                      metadata:
                                        properties:
                                          annotations:
                                            additionalProperties:
                                              type: string
                                            type: object
                                          finalizers:
                                            items:
                                              type: string
                                            type: array
                                          labels:
                                            additionalProperties:
                                              type: string
                                            type: object
                                          name:
                                            type: string
                                          namespace:
                                            type: string
                                        type: object
                                      spec:
                                        properties:
                                          activeDeadlineSeconds:
                                            format: int64
                                            type: integer
                                          affinity:
                                            properties:
                                              nodeAffinity:
                                                properties:
                                                  preferredDuringSchedulingIgnoredDuringExecution:
                                                    items:
                                                      description: >-
                                                        An empty preferred scheduling term matches all objects with implicit weight 0
                                                        (i.e.
                                                      properties:
                                                        preference:
                                                          properties:
                                                            matchExpressions:
                                                              items:
                                                                description: >-
                                                                  A node selector requirement is a selector that contains values, a key, and an
                                                                  operator that relates the key and values.
                                                                properties:
                                                                  key:
                                                                    type: string
                                                                  operator:
                                                                    type: string
                                                                  values:
                                                                    items:
                                                                      type: string
                                                                    type: array
                                                                required:
                                                                - key
                                                                - operator
                                                                type: object
                                                              type: array
                                                            matchFields:
                                                              items:
                                                                description: >-
                                                                  A node selector requirement is a selector that contains values, a key, and an
                                                                  operator that relates the key and values.
                                                                properties:
                                                                  key:
                                                                    type: string
                                                                  operator:
                                                                    type: string
                                                                  values:
                                                                    items:
                                                                      type: string
                                                                    type: array
                                                                required:
                                                                - key
                                                                - operator
                                                                type: object
                                                              type: array
                                                          type: object
                                                          x-kubernetes-map-type: atomic
                                                        weight:
                                                          format: int32
                                                          type: integer
                                                      required:
                                                      - preference
                                                      - weight
                                                      type: object
                                                    type: array
                                                  requiredDuringSchedulingIgnoredDuringExecution:
                                                    properties:
                                                      nodeSelectorTerms:
                                                        items:
                                                          description: A null or empty node selector term matches no objects.
                                                          properties:
                                                            matchExpressions:
                                                              items:
                                                                description: >-
                                                                  A node selector requirement is a selector that contains values, a key, and an
                                                                  operator that relates the key and values.
                                                                properties:
                                                                  key:
                                                                    type: string
                                                                  operator:
                                                                    type: string
                                                                  values:
                                                                    items:
                                                                      type: string
                                                                    type: array
                                                                required:
                                                                - key
                                                                - operator
                                                                type: object
                                                              type: array
                                                            matchFields:
                                                              items:
                                                                description: >-
                                                                  A node selector requirement is a selector that contains values, a key, and an
                                                                  operator that relates the key and values.
                                                                properties:
                                                                  key:
                                                                    type: string
                                                                  operator:
                                                                    type: string
                                                                  values:
                                                                    items:
                                                                      type: string
                                                                    type: array
                                                                required:
                                                                - key
                                                                - operator
                                                                type: object
                                                              type: array
                                                          type: object
                                                          x-kubernetes-map-type: atomic
                                                        type: array
                                                    required:
                                                    - nodeSelectorTerms
                                                    type: object
                                                    x-kubernetes-map-type: atomic
                                                type: object
                                              podAffinity:
                                                properties:
                                                  preferredDuringSchedulingIgnoredDuringExecution:
                                                    items:
                                                      description: >-
                                                        The weights of all of the matched WeightedPodAffinityTerm fields are added
                                                        per-node to find the most preferred node(s)
                                                      properties:
                                                        podAffinityTerm:
                                                          properties:
                                                            labelSelector:
                                                              properties:
                                                                matchExpressions:
                                                                  items:
                                                                    description: >-
                                                                      A label selector requirement is a selector that contains values, a key, and an
                                                                      operator that relates the key and values.
                                                                    properties:
                                                                      key:
                                                                        type: string
                                                                      operator:
                                                                        type: string
                                                                      values:
                                                                        items:
                                                                          type: string
                                                                        type: array
                                                                    required:
                                                                    - key
                                                                    - operator
                                                                    type: object
                                                                  type: array
                                                                matchLabels:
                                                                  additionalProperties:
                                                                    type: string
                                                                  type: object
                                                              type: object
                                                              x-kubernetes-map-type: atomic
                                                            matchLabelKeys:
                                                              items:
                                                                type: string
                                                              type: array
                                                            mismatchLabelKeys:
                                                              items:
                                                                type: string
                                                              type: array
                                                            namespaceSelector:
                                                              properties:
                                                                matchExpressions:
                                                                  items:
                                                                    description: >-
                                                                      A label selector requirement is a selector that contains values, a key, and an
                                                                      operator that relates the key and values.
                                                                    properties:
                                                                      key:
                                                                        type: string
                                                                      operator:
                                                                        type: string
                                                                      values:
                                                                        items:
                                                                          type: string
                                                                        type: array
                                                                    required:
                                                                    - key
                                                                    - operator
                                                                    type: object
                                                                  type: array
                                                                matchLabels:
                                                                  additionalProperties:
                                                                    type: string
                                                                  type: object
                                                              type: object
                                                              x-kubernetes-map-type: atomic
                                                            namespaces:
                                                              items:
                                                                type: string
                                                              type: array
                                                            topologyKey:
                                                              type: string
                                                          required:
                                                          - topologyKey
                                                          type: object
                                                        weight:
                                                          format: int32
                                                          type: integer
                                                      required:
                                                      - podAffinityTerm
                                                      - weight
                                                      type: object
                                                    type: array
                                                  requiredDuringSchedulingIgnoredDuringExecution:
                                                    items:
                                                      description: >-
                                                        Defines a set of pods (namely those matching the labelSelector relative to the
                                                        given namespace(s)) that this pod should be co-located (affinity) or not
                                                        co-located (anti-affinity) with, where co-located is defined as running on a node whose
                                                        value of the label with key <topologyKey> matches that of any node on which a pod
                                                        of the set of pods is running
                                                      properties:
                                                        labelSelector:
                                                          properties:
                                                            matchExpressions:
                                                              items:
                                                                description: >-
                                                                  A label selector requirement is a selector that contains values, a key, and an
                                                                  operator that relates the key and values.
                                                                properties:
                                                                  key:
                                                                    type: string
                                                                  operator:
                                                                    type: string
                                                                  values:
                                                                    items:
                                                                      type: string
                                                                    type: array
                                                                required:
                                                                - key
                                                                - operator
                                                                type: object
                                                              type: array
                                                            matchLabels:
                                                              additionalProperties:
                                                                type: string
                                                              type: object
                                                          type: object
                                                          x-kubernetes-map-type: atomic
                                                        matchLabelKeys:
                                                          items:
                                                            type: string
                                                          type: array
                                                        mismatchLabelKeys:
                                                          items:
                                                            type: string
                                                          type: array
                                                        namespaceSelector:
                                                          properties:
                                                            matchExpressions:
                                                              items:
                                                                description: >-
                                                                  A label selector requirement is a selector that contains values, a key, and an
                                                                  operator that relates the key and values.
                                                                properties:
                                                                  key:
                                                                    type: string
                                                                  operator:
                                                                    type: string
                                                                  values:
                                                                    items:
                                                                      type: string
                                                                    type: array
                                                                required:
                                                                - key
                                                                - operator
                                                                type: object
                                                              type: array
                                                            matchLabels:
                                                              additionalProperties:
                                                                type: string
                                                              type: object
                                                          type: object
                                                          x-kubernetes-map-type: atomic
                                                        namespaces:
                                                          items:
                                                            type: string
                                                          type: array
                                                        topologyKey:
                                                          type: string
                                                      required:
                                                      - topologyKey
                                                      type: object
                                                    type: array
                                                type: object
                                              podAntiAffinity:
                                                properties:
                                                  preferredDuringSchedulingIgnoredDuringExecution:
                                                    items:
                                                      description: >-
                                                        The weights of all of the matched WeightedPodAffinityTerm fields are added
                                                        per-node to find the most preferred node(s)
                                                      properties:
                                                        podAffinityTerm:
                                                          properties:
                                                            labelSelector:
                                                              properties:
                                                                matchExpressions:
                                                                  items:
                                                                    description: >-
                                                                      A label selector requirement is a selector that contains values, a key, and an
                                                                      operator that relates the key and values.
                                                                    properties:
                                                                      key:
                                                                        type: string
                                                                      operator:
                                                                        type: string
                                                                      values:
                                                                        items:
                                                                          type: string
                                                                        type: array
                                                                    required:
                                                                    - key
                                                                    - operator
                                                                    type: object
                                                                  type: array
                                                                matchLabels:
                                                                  additionalProperties:
                                                                    type: string
                                                                  type: object
                                                              type: object
                                                              x-kubernetes-map-type: atomic
                                                            matchLabelKeys:
                                                              items:
                                                                type: string
                                                              type: array
                                                            mismatchLabelKeys:
                                                              items:
                                                                type: string
                                                              type: array
                                                            namespaceSelector:
                                                              properties:
                                                                matchExpressions:
                                                                  items:
                                                                    description: >-
                                                                      A label selector requirement is a selector that contains values, a key, and an
                                                                      operator that relates the key and values.
                                                                    properties:
                                                                      key:
                                                                        type: string
                                                                      operator:
                                                                        type: string
                                                                      values:
                                                                        items:
                                                                          type: string
                                                                        type: array
                                                                    required:
                                                                    - key
                                                                    - operator
                                                                    type: object
                                                                  type: array
                                                                matchLabels:
                                                                  additionalProperties:
                                                                    type: string
                                                                  type: object
                                                              type: object
                                                              x-kubernetes-map-type: atomic
                                                            namespaces:
                                                              items:
                                                                type: string
                                                              type: array
                                                            topologyKey:
                                                              type: string
                                                          required:
                                                          - topologyKey
                                                          type: object
                                                        weight:
                                                          format: int32
                                                          type: integer
                                                      required:
                                                      - podAffinityTerm
                                                      - weight
                                                      type: object
                                                    type: array
                                                  requiredDuringSchedulingIgnoredDuringExecution:
                                                    items:
                                                      description: >-
                                                        Defines a set of pods (namely those matching the labelSelector relative to the
                                                        given namespace(s)) that this pod should be co-located (affinity) or not
                                                        co-located (anti-affinity) with, where co-located is defined as running on a node whose
                                                        value of the label with key <topologyKey> matches that of any node on which a pod
                                                        of the set of pods is running
                                                      properties:
                                                        labelSelector:
                                                          properties:
                                                            matchExpressions:
                                                              items:
                                                                description: >-
                                                                  A label selector requirement is a selector that contains values, a key, and an
                                                                  operator that relates the key and values.
                                                                properties:
                                                                  key:
                                                                    type: string
                                                                  operator:
                                                                    type: string
                                                                  values:
                                                                    items:
                                                                      type: string
                                                                    type: array
                                                                required:
                                                                - key
                                                                - operator
                                                                type: object
                                                              type: array
                                                            matchLabels:
                                                              additionalProperties:
                                                                type: string
                                                              type: object
                                                          type: object
                                                          x-kubernetes-map-type: atomic
                                                        matchLabelKeys:
                                                          items:
                                                            type: string
                                                          type: array
                                                        mismatchLabelKeys:
                                                          items:
                                                            type: string
                                                          type: array
                                                        namespaceSelector:
                                                          properties:
                                                            matchExpressions:
                                                              items:
                                                                description: >-
                                                                  A label selector requirement is a selector that contains values, a key, and an
                                                                  operator that relates the key and values.
                                                                properties:
                                                                  key:
                                                                    type: string
                                                                  operator:
                                                                    type: string
                                                                  values:
                                                                    items:
                                                                      type: string
                                                                    type: array
                                                                required:
                                                                - key
                                                                - operator
                                                                type: object
                                                              type: array
                                                            matchLabels:
                                                              additionalProperties:
                                                                type: string
                                                              type: object
                                                          type: object
                                                          x-kubernetes-map-type: atomic
                                                        namespaces:
                                                          items:
                                                            type: string
                                                          type: array
                                                        topologyKey:
                                                          type: string
                                                      required:
                                                      - topologyKey
                                                      type: object
                                                    type: array
                                                type: object
                                            type: object
                                          automountServiceAccountToken:
                                            type: boolean
                                          containers:
                                            items:
                                              description: A single application container that you want to run within a pod.
                                              properties:
                                                args:
                                                  items:
                                                    type: string
                                                  type: array
                                                command:
                                                  items:
                                                    type: string
                                                  type: array
                                                env:
                                                  items:
                                                    description: EnvVar represents an environment variable present in a Container.
                                                    properties:
                                                      name:
                                                        type: string
                                                      value:
                                                        type: string
                                                      valueFrom:
                                                        properties:
                                                          configMapKeyRef:
                                                            properties:
                                                              key:
                                                                type: string
                                                              name:
                                                                default: ""
                                                                type: string
                                                              optional:
                                                                type: boolean
                                                            required:
                                                            - key
                                                            type: object
                                                            x-kubernetes-map-type: atomic
                                                          fieldRef:
                                                            properties:
                                                              apiVersion:
                                                                type: string
                                                              fieldPath:
                                                                type: string
                                                            required:
                                                            - fieldPath
                                                            type: object
                                                            x-kubernetes-map-type: atomic
                                                          fileKeyRef:
                                                            properties:
                                                              key:
                                                                type: string
                                                              optional:
                                                                default: false
                                                                type: boolean
                                                              path:
                                                                type: string
                                                              volumeName:
                                                                type: string
                                                            required:
                                                            - key
                                                            - path
                                                            - volumeName
                                                            type: object
                                                            x-kubernetes-map-type: atomic
                                                          resourceFieldRef:
                                                            properties:
                                                              containerName:
                                                                type: string
                                                              divisor:
                                                                anyOf:
                                                                - type: integer
                                                                - type: string
                                                                pattern: >-
                                                                  ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                                                x-kubernetes-int-or-string: true
                                                              resource:
                                                                type: string
                                                            required:
                                                            - resource
                                                            type: object
                                                            x-kubernetes-map-type: atomic
                                                          secretKeyRef:
                                                            properties:
                                                              key:
                                                                type: string
                                                              name:
                                                                default: ""
                                                                type: string
                                                              optional:
                                                                type: boolean
                                                            required:
                                                            - key
                                                            type: object
                                                            x-kubernetes-map-type: atomic
                                                        type: object
                                                    required:
                                                    - name
                                                    type: object
                                                  type: array
                                                  x-kubernetes-list-map-keys:
                                                  - name
                                                  x-kubernetes-list-type: map
                                                envFrom:
                                                  items:
                                                    description: EnvFromSource represents the source of a set of ConfigMaps or Secrets
                                                    properties:
                                                      configMapRef:
                                                        properties:
                                                          name:
                                                            default: ""
                                                            type: string
                                                          optional:
                                                            type: boolean
                                                        type: object
                                                        x-kubernetes-map-type: atomic
                                                      prefix:
                                                        type: string
                                                      secretRef:
                                                        properties:
                                                          name:
                                                            default: ""
                                                            type: string
                                                          optional:
                                                            type: boolean
                                                        type: object
                                                        x-kubernetes-map-type: atomic
                                                    type: object
                                                  type: array
                                                image:
                                                  type: string
                                                imagePullPolicy:
                                                  type: string
                                                lifecycle:
                                                  properties:
                                                    postStart:
                                                      properties:
                                                        exec:
                                                          properties:
                                                            command:
                                                              items:
                                                                type: string
                                                              type: array
                                                          type: object
                                                        httpGet:
                                                          properties:
                                                            host:
                                                              type: string
                                                            httpHeaders:
                                                              items:
                                                                description: HTTPHeader describes a custom header to be used in HTTP probes
                                                                properties:
                                                                  name:
                                                                    type: string
                                                                  value:
                                                                    type: string
                                                                required:
                                                                - name
                                                                - value
                                                                type: object
                                                              type: array
                                                            path:
                                                              type: string
                                                            port:
                                                              anyOf:
                                                              - type: integer
                                                              - type: string
                                                              x-kubernetes-int-or-string: true
                                                            scheme:
                                                              type: string
                                                          required:
                                                          - port
                                                          type: object
                                                        sleep:
                                                          properties:
                                                            seconds:
                                                              format: int64
                                                              type: integer
                                                          required:
                                                          - seconds
                                                          type: object
                                                        tcpSocket:
                                                          properties:
                                                            host:
                                                              type: string
                                                            port:
                                                              anyOf:
                                                              - type: integer
                                                              - type: string
                                                              x-kubernetes-int-or-string: true
                                                          required:
                                                          - port
                                                          type: object
                                                      type: object
                                                    preStop:
                                                      properties:
                                                        exec:
                                                          properties:
                                                            command:
                                                              items:
                                                                type: string
                                                              type: array
                                                          type: object
                                                        httpGet:
                                                          properties:
                                                            host:
                                                              type: string
                                                            httpHeaders:
                                                              items:
                                                                description: HTTPHeader describes a custom header to be used in HTTP probes
                                                                properties:
                                                                  name:
                                                                    type: string
                                                                  value:
                                                                    type: string
                                                                required:
                                                                - name
                                                                - value
                                                                type: object
                                                              type: array
                                                            path:
                                                              type: string
                                                            port:
                                                              anyOf:
                                                              - type: integer
                                                              - type: string
                                                              x-kubernetes-int-or-string: true
                                                            scheme:
                                                              type: string
                                                          required:
                                                          - port
                                                          type: object
                                                        sleep:
                                                          properties:
                                                            seconds:
                                                              format: int64
                                                              type: integer
                                                          required:
                                                          - seconds
                                                          type: object
                                                        tcpSocket:
                                                          properties:
                                                            host:
                                                              type: string
                                                            port:
                                                              anyOf:
                                                              - type: integer
                                                              - type: string
                                                              x-kubernetes-int-or-string: true
                                                          required:
                                                          - port
                                                          type: object
                                                      type: object
                                                    stopSignal:
                                                      type: string
                                                  type: object
                                                livenessProbe:
                                                  properties:
                                                    exec:
                                                      properties:
                                                        command:
                                                          items:
                                                            type: string
                                                          type: array
                                                      type: object
                                                    failureThreshold:
                                                      format: int32
                                                      type: integer
                                                    grpc:
                                                      properties:
                                                        port:
                                                          format: int32
                                                          type: integer
                                                        service:
                                                          default: ""
                                                          type: string
                                                      required:
                                                      - port
                                                      type: object
                                                    httpGet:
                                                      properties:
                                                        host:
                                                          type: string
                                                        httpHeaders:
                                                          items:
                                                            description: HTTPHeader describes a custom header to be used in HTTP probes
                                                            properties:
                                                              name:
                                                                type: string
                                                              value:
                                                                type: string
                                                            required:
                                                            - name
                                                            - value
                                                            type: object
                                                          type: array
                                                        path:
                                                          type: string
                                                        port:
                                                          anyOf:
                                                          - type: integer
                                                          - type: string
                                                          x-kubernetes-int-or-string: true
                                                        scheme:
                                                          type: string
                                                      required:
                                                      - port
                                                      type: object
                                                    initialDelaySeconds:
                                                      format: int32
                                                      type: integer
                                                    periodSeconds:
                                                      format: int32
                                                      type: integer
                                                    successThreshold:
                                                      format: int32
                                                      type: integer
                                                    tcpSocket:
                                                      properties:
                                                        host:
                                                          type: string
                                                        port:
                                                          anyOf:
                                                          - type: integer
                                                          - type: string
                                                          x-kubernetes-int-or-string: true
                                                      required:
                                                      - port
                                                      type: object
                                                    terminationGracePeriodSeconds:
                                                      format: int64
                                                      type: integer
                                                    timeoutSeconds:
                                                      format: int32
                                                      type: integer
                                                  type: object
                                                name:
                                                  type: string
                                                ports:
                                                  items:
                                                    description: ContainerPort represents a network port in a single container.
                                                    properties:
                                                      containerPort:
                                                        format: int32
                                                        type: integer
                                                      hostIP:
                                                        type: string
                                                      hostPort:
                                                        format: int32
                                                        type: integer
                                                      name:
                                                        type: string
                                                      protocol:
                                                        default: TCP
                                                        type: string
                                                    required:
                                                    - containerPort
                                                    type: object
                                                  type: array
                                                  x-kubernetes-list-map-keys:
                                                  - containerPort
                                                  - protocol
                                                  x-kubernetes-list-type: map
                                                readinessProbe:
                                                  properties:
                                                    exec:
                                                      properties:
                                                        command:
                                                          items:
                                                            type: string
                                                          type: array
                                                      type: object
                                                    failureThreshold:
                                                      format: int32
                                                      type: integer
                                                    grpc:
                                                      properties:
                                                        port:
                                                          format: int32
                                                          type: integer
                                                        service:
                                                          default: ""
                                                          type: string
                                                      required:
                                                      - port
                                                      type: object
                                                    httpGet:
                                                      properties:
                                                        host:
                                                          type: string
                                                        httpHeaders:
                                                          items:
                                                            description: HTTPHeader describes a custom header to be used in HTTP probes
                                                            properties:
                                                              name:
                                                                type: string
                                                              value:
                                                                type: string
                                                            required:
                                                            - name
                                                            - value
                                                            type: object
                                                          type: array
                                                        path:
                                                          type: string
                                                        port:
                                                          anyOf:
                                                          - type: integer
                                                          - type: string
                                                          x-kubernetes-int-or-string: true
                                                        scheme:
                                                          type: string
                                                      required:
                                                      - port
                                                      type: object
                                                    initialDelaySeconds:
                                                      format: int32
                                                      type: integer
                                                    periodSeconds:
                                                      format: int32
                                                      type: integer
                                                    successThreshold:
                                                      format: int32
                                                      type: integer
                                                    tcpSocket:
                                                      properties:
                                                        host:
                                                          type: string
                                                        port:
                                                          anyOf:
                                                          - type: integer
                                                          - type: string
                                                          x-kubernetes-int-or-string: true
                                                      required:
                                                      - port
                                                      type: object
                                                    terminationGracePeriodSeconds:
                                                      format: int64
                                                      type: integer
                                                    timeoutSeconds:
                                                      format: int32
                                                      type: integer
                                                  type: object
                                                resizePolicy:
                                                  items:
                                                    description: ContainerResizePolicy represents resource resize policy for the container.
                                                    properties:
                                                      resourceName:
                                                        type: string
                                                      restartPolicy:
                                                        type: string
                                                    required:
                                                    - resourceName
                                                    - restartPolicy
                                                    type: object
                                                  type: array
                                                resources:
                                                  properties:
                                                    claims:
                                                      items:
                                                        description: ResourceClaim references one entry in PodSpec.ResourceClaims.
                                                        properties:
                                                          name:
                                                            type: string
                                                          request:
                                                            type: string
                                                        required:
                                                        - name
                                                        type: object
                                                      type: array
                                                      x-kubernetes-list-map-keys:
                                                      - name
                                                      x-kubernetes-list-type: map
                                                    limits:
                                                      additionalProperties:
                                                        anyOf:
                                                        - type: integer
                                                        - type: string
                                                        pattern: >-
                                                          ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                                        x-kubernetes-int-or-string: true
                                                      type: object
                                                    requests:
                                                      additionalProperties:
                                                        anyOf:
                                                        - type: integer
                                                        - type: string
                                                        pattern: >-
                                                          ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                                        x-kubernetes-int-or-string: true
                                                      type: object
                                                  type: object
                                                restartPolicy:
                                                  type: string
                                                restartPolicyRules:
                                                  items:
                                                    description: ContainerRestartRule describes how a container exit is handled.
                                                    properties:
                                                      action:
                                                        type: string
                                                      exitCodes:
                                                        properties:
                                                          operator:
                                                            type: string
                                                          values:
                                                            items:
                                                              format: int32
                                                              type: integer
                                                            type: array
                                                            x-kubernetes-list-type: set
                                                        required:
                                                        - operator
                                                        type: object
                                                    required:
                                                    - action
                                                    type: object
                                                  type: array
                                                securityContext:
                                                  properties:
                                                    allowPrivilegeEscalation:
                                                      type: boolean
                                                    appArmorProfile:
                                                      properties:
                                                        localhostProfile:
                                                          type: string
                                                        type:
                                                          type: string
                                                      required:
                                                      - type
                                                      type: object
                                                    capabilities:
                                                      properties:
                                                        add:
                                                          items:
                                                            type: string
                                                          type: array
                                                        drop:
                                                          items:
                                                            type: string
                                                          type: array
                                                      type: object
                                                    privileged:
                                                      type: boolean
                                                    procMount:
                                                      type: string
                                                    readOnlyRootFilesystem:
                                                      type: boolean
                                                    runAsGroup:
                                                      format: int64
                                                      type: integer
                                                    runAsNonRoot:
                                                      type: boolean
                                                    runAsUser:
                                                      format: int64
                                                      type: integer
                                                    seLinuxOptions:
                                                      properties:
                                                        level:
                                                          type: string
                                                        role:
                                                          type: string
                                                        type:
                                                          type: string
                                                        user:
                                                          type: string
                                                      type: object
                                                    seccompProfile:
                                                      properties:
                                                        localhostProfile:
                                                          type: string
                                                        type:
                                                          type: string
                                                      required:
                                                      - type
                                                      type: object
                                                    windowsOptions:
                                                      properties:
                                                        gmsaCredentialSpec:
                                                          type: string
                                                        gmsaCredentialSpecName:
                                                          type: string
                                                        hostProcess:
                                                          type: boolean
                                                        runAsUserName:
                                                          type: string
                                                      type: object
                                                  type: object
                                                startupProbe:
                                                  properties:
                                                    exec:
                                                      properties:
                                                        command:
                                                          items:
                                                            type: string
                                                          type: array
                                                      type: object
                                                    failureThreshold:
                                                      format: int32
                                                      type: integer
                                                    grpc:
                                                      properties:
                                                        port:
                                                          format: int32
                                                          type: integer
                                                        service:
                                                          default: ""
                                                          type: string
                                                      required:
                                                      - port
                                                      type: object
                                                    httpGet:
                                                      properties:
                                                        host:
                                                          type: string
                                                        httpHeaders:
                                                          items:
                                                            description: HTTPHeader describes a custom header to be used in HTTP probes
                                                            properties:
                                                              name:
                                                                type: string
                                                              value:
                                                                type: string
                                                            required:
                                                            - name
                                                            - value
                                                            type: object
                                                          type: array
                                                        path:
                                                          type: string
                                                        port:
                                                          anyOf:
                                                          - type: integer
                                                          - type: string
                                                          x-kubernetes-int-or-string: true
                                                        scheme:
                                                          type: string
                                                      required:
                                                      - port
                                                      type: object
                                                    initialDelaySeconds:
                                                      format: int32
                                                      type: integer
                                                    periodSeconds:
                                                      format: int32
                                                      type: integer
                                                    successThreshold:
                                                      format: int32
                                                      type: integer
                                                    tcpSocket:
                                                      properties:
                                                        host:
                                                          type: string
                                                        port:
                                                          anyOf:
                                                          - type: integer
                                                          - type: string
                                                          x-kubernetes-int-or-string: true
                                                      required:
                                                      - port
                                                      type: object
                                                    terminationGracePeriodSeconds:
                                                      format: int64
                                                      type: integer
                                                    timeoutSeconds:
                                                      format: int32
                                                      type: integer
                                                  type: object
                                                stdin:
                                                  type: boolean
                                                stdinOnce:
                                                  type: boolean
                                                terminationMessagePath:
                                                  type: string
                                                terminationMessagePolicy:
                                                  type: string
                                                tty:
                                                  type: boolean
                                                volumeDevices:
                                                  items:
                                                    description: volumeDevice describes a mapping of a raw block device within a container.
                                                    properties:
                                                      devicePath:
                                                        type: string
                                                      name:
                                                        type: string
                                                    required:
                                                    - devicePath
                                                    - name
                                                    type: object
                                                  type: array
                                                  x-kubernetes-list-map-keys:
                                                  - devicePath
                                                  x-kubernetes-list-type: map
                                                volumeMounts:
                                                  items:
                                                    description: VolumeMount describes a mounting of a Volume within a container.
                                                    properties:
                                                      mountPath:
                                                        type: string
                                                      mountPropagation:
                                                        type: string
                                                      name:
                                                        type: string
                                                      readOnly:
                                                        type: boolean
                                                      recursiveReadOnly:
                                                        type: string
                                                      subPath:
                                                        type: string
                                                      subPathExpr:
                                                        type: string
                                                    required:
                                                    - mountPath
                                                    - name
                                                    type: object
                                                  type: array
                                                  x-kubernetes-list-map-keys:
                                                  - mountPath
                                                  x-kubernetes-list-type: map
                                                workingDir:
                                                  type: string
                                              required:
                                              - name
                                              type: object
                                            type: array
                                            x-kubernetes-list-map-keys:
                                            - name
                                            x-kubernetes-list-type: map
                                          dnsConfig:
                                            properties:
                                              nameservers:
                                                items:
                                                  type: string
                                                type: array
                                              options:
                                                items:
                                                  description: PodDNSConfigOption defines DNS resolver options of a pod.
                                                  properties:
                                                    name:
                                                      type: string
                                                    value:
                                                      type: string
                                                  type: object
                                                type: array
                                              searches:
                                                items:
                                                  type: string
                                                type: array
                                            type: object
                                          dnsPolicy:
                                            type: string
                                          enableServiceLinks:
                                            type: boolean
                                          ephemeralContainers:
                                            items:
                                              description: >-
                                                An EphemeralContainer is a temporary container that you may add to an existing
                                                Pod for user-initiated activities such as debugging.
                                              properties:
                                                args:
                                                  items:
                                                    type: string
                                                  type: array
                                                command:
                                                  items:
                                                    type: string
                                                  type: array
                                                env:
                                                  items:
                                                    description: EnvVar represents an environment variable present in a Container.
                                                    properties:
                                                      name:
                                                        type: string
                                                      value:
                                                        type: string
                                                      valueFrom:
                                                        properties:
                                                          configMapKeyRef:
                                                            properties:
                                                              key:
                                                                type: string
                                                              name:
                                                                default: ""
                                                                type: string
                                                              optional:
                                                                type: boolean
                                                            required:
                                                            - key
                                                            type: object
                                                            x-kubernetes-map-type: atomic
                                                          fieldRef:
                                                            properties:
                                                              apiVersion:
                                                                type: string
                                                              fieldPath:
                                                                type: string
                                                            required:
                                                            - fieldPath
                                                            type: object
                                                            x-kubernetes-map-type: atomic
                                                          fileKeyRef:
                                                            properties:
                                                              key:
                                                                type: string
                                                              optional:
                                                                default: false
                                                                type: boolean
                                                              path:
                                                                type: string
                                                              volumeName:
                                                                type: string
                                                            required:
                                                            - key
                                                            - path
                                                            - volumeName
                                                            type: object
                                                            x-kubernetes-map-type: atomic
                                                          resourceFieldRef:
                                                            properties:
                                                              containerName:
                                                                type: string
                                                              divisor:
                                                                anyOf:
                                                                - type: integer
                                                                - type: string
                                                                pattern: >-
                                                                  ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                                                x-kubernetes-int-or-string: true
                                                              resource:
                                                                type: string
                                                            required:
                                                            - resource
                                                            type: object
                                                            x-kubernetes-map-type: atomic
                                                          secretKeyRef:
                                                            properties:
                                                              key:
                                                                type: string
                                                              name:
                                                                default: ""
                                                                type: string
                                                              optional:
                                                                type: boolean
                                                            required:
                                                            - key
                                                            type: object
                                                            x-kubernetes-map-type: atomic
                                                        type: object
                                                    required:
                                                    - name
                                                    type: object
                                                  type: array
                                                  x-kubernetes-list-map-keys:
                                                  - name
                                                  x-kubernetes-list-type: map
                                                envFrom:
                                                  items:
                                                    description: EnvFromSource represents the source of a set of ConfigMaps or Secrets
                                                    properties:
                                                      configMapRef:
                                                        properties:
                                                          name:
                                                            default: ""
                                                            type: string
                                                          optional:
                                                            type: boolean
                                                        type: object
                                                        x-kubernetes-map-type: atomic
                                                      prefix:
                                                        type: string
                                                      secretRef:
                                                        properties:
                                                          name:
                                                            default: ""
                                                            type: string
                                                          optional:
                                                            type: boolean
                                                        type: object
                                                        x-kubernetes-map-type: atomic
                                                    type: object
                                                  type: array
                                                image:
                                                  type: string
                                                imagePullPolicy:
                                                  type: string
                                                lifecycle:
                                                  properties:
                                                    postStart:
                                                      properties:
                                                        exec:
                                                          properties:
                                                            command:
                                                              items:
                                                                type: string
                                                              type: array
                                                          type: object
                                                        httpGet:
                                                          properties:
                                                            host:
                                                              type: string
                                                            httpHeaders:
                                                              items:
                                                                description: HTTPHeader describes a custom header to be used in HTTP probes
                                                                properties:
                                                                  name:
                                                                    type: string
                                                                  value:
                                                                    type: string
                                                                required:
                                                                - name
                                                                - value
                                                                type: object
                                                              type: array
                                                            path:
                                                              type: string
                                                            port:
                                                              anyOf:
                                                              - type: integer
                                                              - type: string
                                                              x-kubernetes-int-or-string: true
                                                            scheme:
                                                              type: string
                                                          required:
                                                          - port
                                                          type: object
                                                        sleep:
                                                          properties:
                                                            seconds:
                                                              format: int64
                                                              type: integer
                                                          required:
                                                          - seconds
                                                          type: object
                                                        tcpSocket:
                                                          properties:
                                                            host:
                                                              type: string
                                                            port:
                                                              anyOf:
                                                              - type: integer
                                                              - type: string
                                                              x-kubernetes-int-or-string: true
                                                          required:
                                                          - port
                                                          type: object
                                                      type: object
                                                    preStop:
                                                      properties:
                                                        exec:
                                                          properties:
                                                            command:
                                                              items:
                                                                type: string
                                                              type: array
                                                          type: object
                                                        httpGet:
                                                          properties:
                                                            host:
                                                              type: string
                                                            httpHeaders:
                                                              items:
                                                                description: HTTPHeader describes a custom header to be used in HTTP probes
                                                                properties:
                                                                  name:
                                                                    type: string
                                                                  value:
                                                                    type: string
                                                                required:
                                                                - name
                                                                - value
                                                                type: object
                                                              type: array
                                                            path:
                                                              type: string
                                                            port:
                                                              anyOf:
                                                              - type: integer
                                                              - type: string
                                                              x-kubernetes-int-or-string: true
                                                            scheme:
                                                              type: string
                                                          required:
                                                          - port
                                                          type: object
                                                        sleep:
                                                          properties:
                                                            seconds:
                                                              format: int64
                                                              type: integer
                                                          required:
                                                          - seconds
                                                          type: object
                                                        tcpSocket:
                                                          properties:
                                                            host:
                                                              type: string
                                                            port:
                                                              anyOf:
                                                              - type: integer
                                                              - type: string
                                                              x-kubernetes-int-or-string: true
                                                          required:
                                                          - port
                                                          type: object
                                                      type: object
                                                    stopSignal:
                                                      type: string
                                                  type: object
                                                livenessProbe:
                                                  properties:
                                                    exec:
                                                      properties:
                                                        command:
                                                          items:
                                                            type: string
                                                          type: array
                                                      type: object
                                                    failureThreshold:
                                                      format: int32
                                                      type: integer
                                                    grpc:
                                                      properties:
                                                        port:
                                                          format: int32
                                                          type: integer
                                                        service:
                                                          default: ""
                                                          type: string
                                                      required:
                                                      - port
                                                      type: object
                                                    httpGet:
                                                      properties:
                                                        host:
                                                          type: string
                                                        httpHeaders:
                                                          items:
                                                            description: HTTPHeader describes a custom header to be used in HTTP probes
                                                            properties:
                                                              name:
                                                                type: string
                                                              value:
                                                                type: string
                                                            required:
                                                            - name
                                                            - value
                                                            type: object
                                                          type: array
                                                        path:
                                                          type: string
                                                        port:
                                                          anyOf:
                                                          - type: integer
                                                          - type: string
                                                          x-kubernetes-int-or-string: true
                                                        scheme:
                                                          type: string
                                                      required:
                                                      - port
                                                      type: object
                                                    initialDelaySeconds:
                                                      format: int32
                                                      type: integer
                                                    periodSeconds:
                                                      format: int32
                                                      type: integer
                                                    successThreshold:
                                                      format: int32
                                                      type: integer
                                                    tcpSocket:
                                                      properties:
                                                        host:
                                                          type: string
                                                        port:
                                                          anyOf:
                                                          - type: integer
                                                          - type: string
                                                          x-kubernetes-int-or-string: true
                                                      required:
                                                      - port
                                                      type: object
                                                    terminationGracePeriodSeconds:
                                                      format: int64
                                                      type: integer
                                                    timeoutSeconds:
                                                      format: int32
                                                      type: integer
                                                  type: object
                                                name:
                                                  type: string
                                                ports:
                                                  items:
                                                    description: ContainerPort represents a network port in a single container.
                                                    properties:
                                                      containerPort:
                                                        format: int32
                                                        type: integer
                                                      hostIP:
                                                        type: string
                                                      hostPort:
                                                        format: int32
                                                        type: integer
                                                      name:
                                                        type: string
                                                      protocol:
                                                        default: TCP
                                                        type: string
                                                    required:
                                                    - containerPort
                                                    type: object
                                                  type: array
                                                  x-kubernetes-list-map-keys:
                                                  - containerPort
                                                  - protocol
                                                  x-kubernetes-list-type: map
                                                readinessProbe:
                                                  properties:
                                                    exec:
                                                      properties:
                                                        command:
                                                          items:
                                                            type: string
                                                          type: array
                                                      type: object
                                                    failureThreshold:
                                                      format: int32
                                                      type: integer
                                                    grpc:
                                                      properties:
                                                        port:
                                                          format: int32
                                                          type: integer
                                                        service:
                                                          default: ""
                                                          type: string
                                                      required:
                                                      - port
                                                      type: object
                                                    httpGet:
                                                      properties:
                                                        host:
                                                          type: string
                                                        httpHeaders:
                                                          items:
                                                            description: HTTPHeader describes a custom header to be used in HTTP probes
                                                            properties:
                                                              name:
                                                                type: string
                                                              value:
                                                                type: string
                                                            required:
                                                            - name
                                                            - value
                                                            type: object
                                                          type: array
                                                        path:
                                                          type: string
                                                        port:
                                                          anyOf:
                                                          - type: integer
                                                          - type: string
                                                          x-kubernetes-int-or-string: true
                                                        scheme:
                                                          type: string
                                                      required:
                                                      - port
                                                      type: object
                                                    initialDelaySeconds:
                                                      format: int32
                                                      type: integer
                                                    periodSeconds:
                                                      format: int32
                                                      type: integer
                                                    successThreshold:
                                                      format: int32
                                                      type: integer
                                                    tcpSocket:
                                                      properties:
                                                        host:
                                                          type: string
                                                        port:
                                                          anyOf:
                                                          - type: integer
                                                          - type: string
                                                          x-kubernetes-int-or-string: true
                                                      required:
                                                      - port
                                                      type: object
                                                    terminationGracePeriodSeconds:
                                                      format: int64
                                                      type: integer
                                                    timeoutSeconds:
                                                      format: int32
                                                      type: integer
                                                  type: object
                                                resizePolicy:
                                                  items:
                                                    description: ContainerResizePolicy represents resource resize policy for the container.
                                                    properties:
                                                      resourceName:
                                                        type: string
                                                      restartPolicy:
                                                        type: string
                                                    required:
                                                    - resourceName
                                                    - restartPolicy
                                                    type: object
                                                  type: array
                                                resources:
                                                  properties:
                                                    claims:
                                                      items:
                                                        description: ResourceClaim references one entry in PodSpec.ResourceClaims.
                                                        properties:
                                                          name:
                                                            type: string
                                                          request:
                                                            type: string
                                                        required:
                                                        - name
                                                        type: object
                                                      type: array
                                                      x-kubernetes-list-map-keys:
                                                      - name
                                                      x-kubernetes-list-type: map
                                                    limits:
                                                      additionalProperties:
                                                        anyOf:
                                                        - type: integer
                                                        - type: string
                                                        pattern: >-
                                                          ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                                        x-kubernetes-int-or-string: true
                                                      type: object
                                                    requests:
                                                      additionalProperties:
                                                        anyOf:
                                                        - type: integer
                                                        - type: string
                                                        pattern: >-
                                                          ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                                        x-kubernetes-int-or-string: true
                                                      type: object
                                                  type: object
                                                restartPolicy:
                                                  type: string
                                                restartPolicyRules:
                                                  items:
                                                    description: ContainerRestartRule describes how a container exit is handled.
                                                    properties:
                                                      action:
                                                        type: string
                                                      exitCodes:
                                                        properties:
                                                          operator:
                                                            type: string
                                                          values:
                                                            items:
                                                              format: int32
                                                              type: integer
                                                            type: array
                                                            x-kubernetes-list-type: set
                                                        required:
                                                        - operator
                                                        type: object
                                                    required:
                                                    - action
                                                    type: object
                                                  type: array
                                                securityContext:
                                                  properties:
                                                    allowPrivilegeEscalation:
                                                      type: boolean
                                                    appArmorProfile:
                                                      properties:
                                                        localhostProfile:
                                                          type: string
                                                        type:
                                                          type: string
                                                      required:
                                                      - type
                                                      type: object
                                                    capabilities:
                                                      properties:
                                                        add:
                                                          items:
                                                            type: string
                                                          type: array
                                                        drop:
                                                          items:
                                                            type: string
                                                          type: array
                                                      type: object
                                                    privileged:
                                                      type: boolean
                                                    procMount:
                                                      type: string
                                                    readOnlyRootFilesystem:
                                                      type: boolean
                                                    runAsGroup:
                                                      format: int64
                                                      type: integer
                                                    runAsNonRoot:
                                                      type: boolean
                                                    runAsUser:
                                                      format: int64
                                                      type: integer
                                                    seLinuxOptions:
                                                      properties:
                                                        level:
                                                          type: string
                                                        role:
                                                          type: string
                                                        type:
                                                          type: string
                                                        user:
                                                          type: string
                                                      type: object
                                                    seccompProfile:
                                                      properties:
                                                        localhostProfile:
                                                          type: string
                                                        type:
                                                          type: string
                                                      required:
                                                      - type
                                                      type: object
                                                    windowsOptions:
                                                      properties:
                                                        gmsaCredentialSpec:
                                                          type: string
                                                        gmsaCredentialSpecName:
                                                          type: string
                                                        hostProcess:
                                                          type: boolean
                                                        runAsUserName:
                                                          type: string
                                                      type: object
                                                  type: object
                                                startupProbe:
                                                  properties:
                                                    exec:
                                                      properties:
                                                        command:
                                                          items:
                                                            type: string
                                                          type: array
                                                      type: object
                                                    failureThreshold:
                                                      format: int32
                                                      type: integer
                                                    grpc:
                                                      properties:
                                                        port:
                                                          format: int32
                                                          type: integer
                                                        service:
                                                          default: ""
                                                          type: string
                                                      required:
                                                      - port
                                                      type: object
                                                    httpGet:
                                                      properties:
                                                        host:
                                                          type: string
                                                        httpHeaders:
                                                          items:
                                                            description: HTTPHeader describes a custom header to be used in HTTP probes
                                                            properties:
                                                              name:
                                                                type: string
                                                              value:
                                                                type: string
                                                            required:
                                                            - name
                                                            - value
                                                            type: object
                                                          type: array
                                                        path:
                                                          type: string
                                                        port:
                                                          anyOf:
                                                          - type: integer
                                                          - type: string
                                                          x-kubernetes-int-or-string: true
                                                        scheme:
                                                          type: string
                                                      required:
                                                      - port
                                                      type: object
                                                    initialDelaySeconds:
                                                      format: int32
                                                      type: integer
                                                    periodSeconds:
                                                      format: int32
                                                      type: integer
                                                    successThreshold:
                                                      format: int32
                                                      type: integer
                                                    tcpSocket:
                                                      properties:
                                                        host:
                                                          type: string
                                                        port:
                                                          anyOf:
                                                          - type: integer
                                                          - type: string
                                                          x-kubernetes-int-or-string: true
                                                      required:
                                                      - port
                                                      type: object
                                                    terminationGracePeriodSeconds:
                                                      format: int64
                                                      type: integer
                                                    timeoutSeconds:
                                                      format: int32
                                                      type: integer
                                                  type: object
                                                stdin:
                                                  type: boolean
                                                stdinOnce:
                                                  type: boolean
                                                targetContainerName:
                                                  type: string
                                                terminationMessagePath:
                                                  type: string
                                                terminationMessagePolicy:
                                                  type: string
                                                tty:
                                                  type: boolean
                                                volumeDevices:
                                                  items:
                                                    description: volumeDevice describes a mapping of a raw block device within a container.
                                                    properties:
                                                      devicePath:
                                                        type: string
                                                      name:
                                                        type: string
                                                    required:
                                                    - devicePath
                                                    - name
                                                    type: object
                                                  type: array
                                                  x-kubernetes-list-map-keys:
                                                  - devicePath
                                                  x-kubernetes-list-type: map
                                                volumeMounts:
                                                  items:
                                                    description: VolumeMount describes a mounting of a Volume within a container.
                                                    properties:
                                                      mountPath:
                                                        type: string
                                                      mountPropagation:
                                                        type: string
                                                      name:
                                                        type: string
                                                      readOnly:
                                                        type: boolean
                                                      recursiveReadOnly:
                                                        type: string
                                                      subPath:
                                                        type: string
                                                      subPathExpr:
                                                        type: string
                                                    required:
                                                    - mountPath
                                                    - name
                                                    type: object
                                                  type: array
                                                  x-kubernetes-list-map-keys:
                                                  - mountPath
                                                  x-kubernetes-list-type: map
                                                workingDir:
                                                  type: string
                                              required:
                                              - name
                                              type: object
                                            type: array
                                            x-kubernetes-list-map-keys:
                                            - name
                                            x-kubernetes-list-type: map
                                          hostAliases:
                                            items:
                                              description: >-
                                                HostAlias holds the mapping between IP and hostnames that will be injected as
                                                an entry in the pod's hosts file.
                                              properties:
                                                hostnames:
                                                  items:
                                                    type: string
                                                  type: array
                                                ip:
                                                  type: string
                                              required:
                                              - ip
                                              type: object
                                            type: array
                                            x-kubernetes-list-map-keys:
                                            - ip
                                            x-kubernetes-list-type: map
                                          hostIPC:
                                            type: boolean
                                          hostNetwork:
                                            type: boolean
                                          hostPID:
                                            type: boolean
                                          hostUsers:
                                            type: boolean
                                          hostname:
                                            type: string
                                          hostnameOverride:
                                            type: string
                                          imagePullSecrets:
                                            items:
                                              description: >-
                                                LocalObjectReference contains enough information to let you locate the
                                                referenced object inside the same namespace.
                                              properties:
                                                name:
                                                  default: ""
                                                  type: string
                                              type: object
                                              x-kubernetes-map-type: atomic
                                            type: array
                                            x-kubernetes-list-map-keys:
                                            - name
                                            x-kubernetes-list-type: map
                                          initContainers:
                                            items:
                                              description: A single application container that you want to run within a pod.
                                              properties:
                                                args:
                                                  items:
                                                    type: string
                                                  type: array
                                                command:
                                                  items:
                                                    type: string
                                                  type: array
                                                env:
                                                  items:
                                                    description: EnvVar represents an environment variable present in a Container.
                                                    properties:
                                                      name:
                                                        type: string
                                                      value:
                                                        type: string
                                                      valueFrom:
                                                        properties:
                                                          configMapKeyRef:
                                                            properties:
                                                              key:
                                                                type: string
                                                              name:
                                                                default: ""
                                                                type: string
                                                              optional:
                                                                type: boolean
                                                            required:
                                                            - key
                                                            type: object
                                                            x-kubernetes-map-type: atomic
                                                          fieldRef:
                                                            properties:
                                                              apiVersion:
                                                                type: string
                                                              fieldPath:
                                                                type: string
                                                            required:
                                                            - fieldPath
                                                            type: object
                                                            x-kubernetes-map-type: atomic
                                                          fileKeyRef:
                                                            properties:
                                                              key:
                                                                type: string
                                                              optional:
                                                                default: false
                                                                type: boolean
                                                              path:
                                                                type: string
                                                              volumeName:
                                                                type: string
                                                            required:
                                                            - key
                                                            - path
                                                            - volumeName
                                                            type: object
                                                            x-kubernetes-map-type: atomic
                                                          resourceFieldRef:
                                                            properties:
                                                              containerName:
                                                                type: string
                                                              divisor:
                                                                anyOf:
                                                                - type: integer
                                                                - type: string
                                                                pattern: >-
                                                                  ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                                                x-kubernetes-int-or-string: true
                                                              resource:
                                                                type: string
                                                            required:
                                                            - resource
                                                            type: object
                                                            x-kubernetes-map-type: atomic
                                                          secretKeyRef:
                                                            properties:
                                                              key:
                                                                type: string
                                                              name:
                                                                default: ""
                                                                type: string
                                                              optional:
                                                                type: boolean
                                                            required:
                                                            - key
                                                            type: object
                                                            x-kubernetes-map-type: atomic
                                                        type: object
                                                    required:
                                                    - name
                                                    type: object
                                                  type: array
                                                  x-kubernetes-list-map-keys:
                                                  - name
                                                  x-kubernetes-list-type: map
                                                envFrom:
                                                  items:
                                                    description: EnvFromSource represents the source of a set of ConfigMaps or Secrets
                                                    properties:
                                                      configMapRef:
                                                        properties:
                                                          name:
                                                            default: ""
                                                            type: string
                                                          optional:
                                                            type: boolean
                                                        type: object
                                                        x-kubernetes-map-type: atomic
                                                      prefix:
                                                        type: string
                                                      secretRef:
                                                        properties:
                                                          name:
                                                            default: ""
                                                            type: string
                                                          optional:
                                                            type: boolean
                                                        type: object
                                                        x-kubernetes-map-type: atomic
                                                    type: object
                                                  type: array
                                                image:
                                                  type: string
                                                imagePullPolicy:
                                                  type: string
                                                lifecycle:
                                                  properties:
                                                    postStart:
                                                      properties:
                                                        exec:
                                                          properties:
                                                            command:
                                                              items:
                                                                type: string
                                                              type: array
                                                          type: object
                                                        httpGet:
                                                          properties:
                                                            host:
                                                              type: string
                                                            httpHeaders:
                                                              items:
                                                                description: HTTPHeader describes a custom header to be used in HTTP probes
                                                                properties:
                                                                  name:
                                                                    type: string
                                                                  value:
                                                                    type: string
                                                                required:
                                                                - name
                                                                - value
                                                                type: object
                                                              type: array
                                                            path:
                                                              type: string
                                                            port:
                                                              anyOf:
                                                              - type: integer
                                                              - type: string
                                                              x-kubernetes-int-or-string: true
                                                            scheme:
                                                              type: string
                                                          required:
                                                          - port
                                                          type: object
                                                        sleep:
                                                          properties:
                                                            seconds:
                                                              format: int64
                                                              type: integer
                                                          required:
                                                          - seconds
                                                          type: object
                                                        tcpSocket:
                                                          properties:
                                                            host:
                                                              type: string
                                                            port:
                                                              anyOf:
                                                              - type: integer
                                                              - type: string
                                                              x-kubernetes-int-or-string: true
                                                          required:
                                                          - port
                                                          type: object
                                                      type: object
                                                    preStop:
                                                      properties:
                                                        exec:
                                                          properties:
                                                            command:
                                                              items:
                                                                type: string
                                                              type: array
                                                          type: object
                                                        httpGet:
                                                          properties:
                                                            host:
                                                              type: string
                                                            httpHeaders:
                                                              items:
                                                                description: HTTPHeader describes a custom header to be used in HTTP probes
                                                                properties:
                                                                  name:
                                                                    type: string
                                                                  value:
                                                                    type: string
                                                                required:
                                                                - name
                                                                - value
                                                                type: object
                                                              type: array
                                                            path:
                                                              type: string
                                                            port:
                                                              anyOf:
                                                              - type: integer
                                                              - type: string
                                                              x-kubernetes-int-or-string: true
                                                            scheme:
                                                              type: string
                                                          required:
                                                          - port
                                                          type: object
                                                        sleep:
                                                          properties:
                                                            seconds:
                                                              format: int64
                                                              type: integer
                                                          required:
                                                          - seconds
                                                          type: object
                                                        tcpSocket:
                                                          properties:
                                                            host:
                                                              type: string
                                                            port:
                                                              anyOf:
                                                              - type: integer
                                                              - type: string
                                                              x-kubernetes-int-or-string: true
                                                          required:
                                                          - port
                                                          type: object
                                                      type: object
                                                    stopSignal:
                                                      type: string
                                                  type: object
                                                livenessProbe:
                                                  properties:
                                                    exec:
                                                      properties:
                                                        command:
                                                          items:
                                                            type: string
                                                          type: array
                                                      type: object
                                                    failureThreshold:
                                                      format: int32
                                                      type: integer
                                                    grpc:
                                                      properties:
                                                        port:
                                                          format: int32
                                                          type: integer
                                                        service:
                                                          default: ""
                                                          type: string
                                                      required:
                                                      - port
                                                      type: object
                                                    httpGet:
                                                      properties:
                                                        host:
                                                          type: string
                                                        httpHeaders:
                                                          items:
                                                            description: HTTPHeader describes a custom header to be used in HTTP probes
                                                            properties:
                                                              name:
                                                                type: string
                                                              value:
                                                                type: string
                                                            required:
                                                            - name
                                                            - value
                                                            type: object
                                                          type: array
                                                        path:
                                                          type: string
                                                        port:
                                                          anyOf:
                                                          - type: integer
                                                          - type: string
                                                          x-kubernetes-int-or-string: true
                                                        scheme:
                                                          type: string
                                                      required:
                                                      - port
                                                      type: object
                                                    initialDelaySeconds:
                                                      format: int32
                                                      type: integer
                                                    periodSeconds:
                                                      format: int32
                                                      type: integer
                                                    successThreshold:
                                                      format: int32
                                                      type: integer
                                                    tcpSocket:
                                                      properties:
                                                        host:
                                                          type: string
                                                        port:
                                                          anyOf:
                                                          - type: integer
                                                          - type: string
                                                          x-kubernetes-int-or-string: true
                                                      required:
                                                      - port
                                                      type: object
                                                    terminationGracePeriodSeconds:
                                                      format: int64
                                                      type: integer
                                                    timeoutSeconds:
                                                      format: int32
                                                      type: integer
                                                  type: object
                                                name:
                                                  type: string
                                                ports:
                                                  items:
                                                    description: ContainerPort represents a network port in a single container.
                                                    properties:
                                                      containerPort:
                                                        format: int32
                                                        type: integer
                                                      hostIP:
                                                        type: string
                                                      hostPort:
                                                        format: int32
                                                        type: integer
                                                      name:
                                                        type: string
                                                      protocol:
                                                        default: TCP
                                                        type: string
                                                    required:
                                                    - containerPort
                                                    type: object
                                                  type: array
                                                  x-kubernetes-list-map-keys:
                                                  - containerPort
                                                  - protocol
                                                  x-kubernetes-list-type: map
                                                readinessProbe:
                                                  properties:
                                                    exec:
                                                      properties:
                                                        command:
                                                          items:
                                                            type: string
                                                          type: array
                                                      type: object
                                                    failureThreshold:
                                                      format: int32
                                                      type: integer
                                                    grpc:
                                                      properties:
                                                        port:
                                                          format: int32
                                                          type: integer
                                                        service:
                                                          default: ""
                                                          type: string
                                                      required:
                                                      - port
                                                      type: object
                                                    httpGet:
                                                      properties:
                                                        host:
                                                          type: string
                                                        httpHeaders:
                                                          items:
                                                            description: HTTPHeader describes a custom header to be used in HTTP probes
                                                            properties:
                                                              name:
                                                                type: string
                                                              value:
                                                                type: string
                                                            required:
                                                            - name
                                                            - value
                                                            type: object
                                                          type: array
                                                        path:
                                                          type: string
                                                        port:
                                                          anyOf:
                                                          - type: integer
                                                          - type: string
                                                          x-kubernetes-int-or-string: true
                                                        scheme:
                                                          type: string
                                                      required:
                                                      - port
                                                      type: object
                                                    initialDelaySeconds:
                                                      format: int32
                                                      type: integer
                                                    periodSeconds:
                                                      format: int32
                                                      type: integer
                                                    successThreshold:
                                                      format: int32
                                                      type: integer
                                                    tcpSocket:
                                                      properties:
                                                        host:
                                                          type: string
                                                        port:
                                                          anyOf:
                                                          - type: integer
                                                          - type: string
                                                          x-kubernetes-int-or-string: true
                                                      required:
                                                      - port
                                                      type: object
                                                    terminationGracePeriodSeconds:
                                                      format: int64
                                                      type: integer
                                                    timeoutSeconds:
                                                      format: int32
                                                      type: integer
                                                  type: object
                                                resizePolicy:
                                                  items:
                                                    description: ContainerResizePolicy represents resource resize policy for the container.
                                                    properties:
                                                      resourceName:
                                                        type: string
                                                      restartPolicy:
                                                        type: string
                                                    required:
                                                    - resourceName
                                                    - restartPolicy
                                                    type: object
                                                  type: array
                                                resources:
                                                  properties:
                                                    claims:
                                                      items:
                                                        description: ResourceClaim references one entry in PodSpec.ResourceClaims.
                                                        properties:
                                                          name:
                                                            type: string
                                                          request:
                                                            type: string
                                                        required:
                                                        - name
                                                        type: object
                                                      type: array
                                                      x-kubernetes-list-map-keys:
                                                      - name
                                                      x-kubernetes-list-type: map
                                                    limits:
                                                      additionalProperties:
                                                        anyOf:
                                                        - type: integer
                                                        - type: string
                                                        pattern: >-
                                                          ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                                        x-kubernetes-int-or-string: true
                                                      type: object
                                                    requests:
                                                      additionalProperties:
                                                        anyOf:
                                                        - type: integer
                                                        - type: string
                                                        pattern: >-
                                                          ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                                        x-kubernetes-int-or-string: true
                                                      type: object
                                                  type: object
                                                restartPolicy:
                                                  type: string
                                                restartPolicyRules:
                                                  items:
                                                    description: ContainerRestartRule describes how a container exit is handled.
                                                    properties:
                                                      action:
                                                        type: string
                                                      exitCodes:
                                                        properties:
                                                          operator:
                                                            type: string
                                                          values:
                                                            items:
                                                              format: int32
                                                              type: integer
                                                            type: array
                                                            x-kubernetes-list-type: set
                                                        required:
                                                        - operator
                                                        type: object
                                                    required:
                                                    - action
                                                    type: object
                                                  type: array
                                                securityContext:
                                                  properties:
                                                    allowPrivilegeEscalation:
                                                      type: boolean
                                                    appArmorProfile:
                                                      properties:
                                                        localhostProfile:
                                                          type: string
                                                        type:
                                                          type: string
                                                      required:
                                                      - type
                                                      type: object
                                                    capabilities:
                                                      properties:
                                                        add:
                                                          items:
                                                            type: string
                                                          type: array
                                                        drop:
                                                          items:
                                                            type: string
                                                          type: array
                                                      type: object
                                                    privileged:
                                                      type: boolean
                                                    procMount:
                                                      type: string
                                                    readOnlyRootFilesystem:
                                                      type: boolean
                                                    runAsGroup:
                                                      format: int64
                                                      type: integer
                                                    runAsNonRoot:
                                                      type: boolean
                                                    runAsUser:
                                                      format: int64
                                                      type: integer
                                                    seLinuxOptions:
                                                      properties:
                                                        level:
                                                          type: string
                                                        role:
                                                          type: string
                                                        type:
                                                          type: string
                                                        user:
                                                          type: string
                                                      type: object
                                                    seccompProfile:
                                                      properties:
                                                        localhostProfile:
                                                          type: string
                                                        type:
                                                          type: string
                                                      required:
                                                      - type
                                                      type: object
                                                    windowsOptions:
                                                      properties:
                                                        gmsaCredentialSpec:
                                                          type: string
                                                        gmsaCredentialSpecName:
                                                          type: string
                                                        hostProcess:
                                                          type: boolean
                                                        runAsUserName:
                                                          type: string
                                                      type: object
                                                  type: object
                                                startupProbe:
                                                  properties:
                                                    exec:
                                                      properties:
                                                        command:
                                                          items:
                                                            type: string
                                                          type: array
                                                      type: object
                                                    failureThreshold:
                                                      format: int32
                                                      type: integer
                                                    grpc:
                                                      properties:
                                                        port:
                                                          format: int32
                                                          type: integer
                                                        service:
                                                          default: ""
                                                          type: string
                                                      required:
                                                      - port
                                                      type: object
                                                    httpGet:
                                                      properties:
                                                        host:
                                                          type: string
                                                        httpHeaders:
                                                          items:
                                                            description: HTTPHeader describes a custom header to be used in HTTP probes
                                                            properties:
                                                              name:
                                                                type: string
                                                              value:
                                                                type: string
                                                            required:
                                                            - name
                                                            - value
                                                            type: object
                                                          type: array
                                                        path:
                                                          type: string
                                                        port:
                                                          anyOf:
                                                          - type: integer
                                                          - type: string
                                                          x-kubernetes-int-or-string: true
                                                        scheme:
                                                          type: string
                                                      required:
                                                      - port
                                                      type: object
                                                    initialDelaySeconds:
                                                      format: int32
                                                      type: integer
                                                    periodSeconds:
                                                      format: int32
                                                      type: integer
                                                    successThreshold:
                                                      format: int32
                                                      type: integer
                                                    tcpSocket:
                                                      properties:
                                                        host:
                                                          type: string
                                                        port:
                                                          anyOf:
                                                          - type: integer
                                                          - type: string
                                                          x-kubernetes-int-or-string: true
                                                      required:
                                                      - port
                                                      type: object
                                                    terminationGracePeriodSeconds:
                                                      format: int64
                                                      type: integer
                                                    timeoutSeconds:
                                                      format: int32
                                                      type: integer
                                                  type: object
                                                stdin:
                                                  type: boolean
                                                stdinOnce:
                                                  type: boolean
                                                terminationMessagePath:
                                                  type: string
                                                terminationMessagePolicy:
                                                  type: string
                                                tty:
                                                  type: boolean
                                                volumeDevices:
                                                  items:
                                                    description: volumeDevice describes a mapping of a raw block device within a container.
                                                    properties:
                                                      devicePath:
                                                        type: string
                                                      name:
                                                        type: string
                                                    required:
                                                    - devicePath
                                                    - name
                                                    type: object
                                                  type: array
                                                  x-kubernetes-list-map-keys:
                                                  - devicePath
                                                  x-kubernetes-list-type: map
                                                volumeMounts:
                                                  items:
                                                    description: VolumeMount describes a mounting of a Volume within a container.
                                                    properties:
                                                      mountPath:
                                                        type: string
                                                      mountPropagation:
                                                        type: string
                                                      name:
                                                        type: string
                                                      readOnly:
                                                        type: boolean
                                                      recursiveReadOnly:
                                                        type: string
                                                      subPath:
                                                        type: string
                                                      subPathExpr:
                                                        type: string
                                                    required:
                                                    - mountPath
                                                    - name
                                                    type: object
                                                  type: array
                                                  x-kubernetes-list-map-keys:
                                                  - mountPath
                                                  x-kubernetes-list-type: map
                                                workingDir:
                                                  type: string
                                              required:
                                              - name
                                              type: object
                                            type: array
                                            x-kubernetes-list-map-keys:
                                            - name
                                            x-kubernetes-list-type: map
                                          nodeName:
                                            type: string
                                          nodeSelector:
                                            additionalProperties:
                                              type: string
                                            type: object
                                            x-kubernetes-map-type: atomic
                                          os:
                                            properties:
                                              name:
                                                type: string
                                            required:
                                            - name
                                            type: object
                                          overhead:
                                            additionalProperties:
                                              anyOf:
                                              - type: integer
                                              - type: string
                                              pattern: >-
                                                ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                              x-kubernetes-int-or-string: true
                                            type: object
                                          preemptionPolicy:
                                            type: string
                                          priority:
                                            format: int32
                                            type: integer
                                          priorityClassName:
                                            type: string
                                          readinessGates:
                                            items:
                                              description: PodReadinessGate contains the reference to a pod condition
                                              properties:
                                                conditionType:
                                                  type: string
                                              required:
                                              - conditionType
                                              type: object
                                            type: array
                                          resourceClaims:
                                            items:
                                              description: >-
                                                PodResourceClaim references exactly one ResourceClaim, either directly or by
                                                naming a ResourceClaimTemplate which is then turned into a ResourceClaim for the
                                                pod.
                                              properties:
                                                name:
                                                  type: string
                                                resourceClaimName:
                                                  type: string
                                                resourceClaimTemplateName:
                                                  type: string
                                              required:
                                              - name
                                              type: object
                                            type: array
                                            x-kubernetes-list-map-keys:
                                            - name
                                            x-kubernetes-list-type: map
                                          resources:
                                            properties:
                                              claims:
                                                items:
                                                  description: ResourceClaim references one entry in PodSpec.ResourceClaims.
                                                  properties:
                                                    name:
                                                      type: string
                                                    request:
                                                      type: string
                                                  required:
                                                  - name
                                                  type: object
                                                type: array
                                                x-kubernetes-list-map-keys:
                                                - name
                                                x-kubernetes-list-type: map
                                              limits:
                                                additionalProperties:
                                                  anyOf:
                                                  - type: integer
                                                  - type: string
                                                  pattern: >-
                                                    ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                                  x-kubernetes-int-or-string: true
                                                type: object
                                              requests:
                                                additionalProperties:
                                                  anyOf:
                                                  - type: integer
                                                  - type: string
                                                  pattern: >-
                                                    ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                                  x-kubernetes-int-or-string: true
                                                type: object
                                            type: object
                                          restartPolicy:
                                            type: string
                                          runtimeClassName:
                                            type: string
                                          schedulerName:
                                            type: string
                                          schedulingGates:
                                            items:
                                              description: PodSchedulingGate is associated to a Pod to guard its scheduling.
                                              properties:
                                                name:
                                                  type: string
                                              required:
                                              - name
                                              type: object
                                            type: array
                                            x-kubernetes-list-map-keys:
                                            - name
                                            x-kubernetes-list-type: map
                                          securityContext:
                                            properties:
                                              appArmorProfile:
                                                properties:
                                                  localhostProfile:
                                                    type: string
                                                  type:
                                                    type: string
                                                required:
                                                - type
                                                type: object
                                              fsGroup:
                                                format: int64
                                                type: integer
                                              fsGroupChangePolicy:
                                                type: string
                                              runAsGroup:
                                                format: int64
                                                type: integer
                                              runAsNonRoot:
                                                type: boolean
                                              runAsUser:
                                                format: int64
                                                type: integer
                                              seLinuxChangePolicy:
                                                type: string
                                              seLinuxOptions:
                                                properties:
                                                  level:
                                                    type: string
                                                  role:
                                                    type: string
                                                  type:
                                                    type: string
                                                  user:
                                                    type: string
                                                type: object
                                              seccompProfile:
                                                properties:
                                                  localhostProfile:
                                                    type: string
                                                  type:
                                                    type: string
                                                required:
                                                - type
                                                type: object
                                              supplementalGroups:
                                                items:
                                                  format: int64
                                                  type: integer
                                                type: array
                                              supplementalGroupsPolicy:
                                                type: string
                                              sysctls:
                                                items:
                                                  description: Sysctl defines a kernel parameter to be set
                                                  properties:
                                                    name:
                                                      type: string
                                                    value:
                                                      type: string
                                                  required:
                                                  - name
                                                  - value
                                                  type: object
                                                type: array
                                              windowsOptions:
                                                properties:
                                                  gmsaCredentialSpec:
                                                    type: string
                                                  gmsaCredentialSpecName:
                                                    type: string
                                                  hostProcess:
                                                    type: boolean
                                                  runAsUserName:
                                                    type: string
                                                type: object
                                            type: object
                                          serviceAccount:
                                            type: string
                                          serviceAccountName:
                                            type: string
                                          setHostnameAsFQDN:
                                            type: boolean
                                          shareProcessNamespace:
                                            type: boolean
                                          subdomain:
                                            type: string
                                          terminationGracePeriodSeconds:
                                            format: int64
                                            type: integer
                                          tolerations:
                                            items:
                                              description: >-
                                                The pod this Toleration is attached to tolerates any taint that matches the
                                                triple <key,value,effect> using the matching operator <operator>.
                                              properties:
                                                effect:
                                                  type: string
                                                key:
                                                  type: string
                                                operator:
                                                  type: string
                                                tolerationSeconds:
                                                  format: int64
                                                  type: integer
                                                value:
                                                  type: string
                                              type: object
                                            type: array
                                          topologySpreadConstraints:
                                            items:
                                              description: >-
                                                TopologySpreadConstraint specifies how to spread matching pods among the given
                                                topology.
                                              properties:
                                                labelSelector:
                                                  properties:
                                                    matchExpressions:
                                                      items:
                                                        description: >-
                                                          A label selector requirement is a selector that contains values, a key, and an
                                                          operator that relates the key and values.
                                                        properties:
                                                          key:
                                                            type: string
                                                          operator:
                                                            type: string
                                                          values:
                                                            items:
                                                              type: string
                                                            type: array
                                                        required:
                                                        - key
                                                        - operator
                                                        type: object
                                                      type: array
                                                    matchLabels:
                                                      additionalProperties:
                                                        type: string
                                                      type: object
                                                  type: object
                                                  x-kubernetes-map-type: atomic
                                                matchLabelKeys:
                                                  items:
                                                    type: string
                                                  type: array
                                                maxSkew:
                                                  format: int32
                                                  type: integer
                                                minDomains:
                                                  format: int32
                                                  type: integer
                                                nodeAffinityPolicy:
                                                  type: string
                                                nodeTaintsPolicy:
                                                  type: string
                                                topologyKey:
                                                  type: string
                                                whenUnsatisfiable:
                                                  type: string
                                              required:
                                              - maxSkew
                                              - topologyKey
                                              - whenUnsatisfiable
                                              type: object
                                            type: array
                                            x-kubernetes-list-map-keys:
                                            - topologyKey
                                            - whenUnsatisfiable
                                            x-kubernetes-list-type: map
                                          volumes:
                                            items:
                                              description: >-
                                                Volume represents a named volume in a pod that may be accessed by any container
                                                in the pod.
                                              properties:
                                                awsElasticBlockStore:
                                                  properties:
                                                    fsType:
                                                      type: string
                                                    partition:
                                                      format: int32
                                                      type: integer
                                                    readOnly:
                                                      type: boolean
                                                    volumeID:
                                                      type: string
                                                  required:
                                                  - volumeID
                                                  type: object
                                                azureDisk:
                                                  properties:
                                                    cachingMode:
                                                      type: string
                                                    diskName:
                                                      type: string
                                                    diskURI:
                                                      type: string
                                                    fsType:
                                                      default: ext4
                                                      type: string
                                                    kind:
                                                      type: string
                                                    readOnly:
                                                      default: false
                                                      type: boolean
                                                  required:
                                                  - diskName
                                                  - diskURI
                                                  type: object
                                                azureFile:
                                                  properties:
                                                    readOnly:
                                                      type: boolean
                                                    secretName:
                                                      type: string
                                                    shareName:
                                                      type: string
                                                  required:
                                                  - secretName
                                                  - shareName
                                                  type: object
                                                cephfs:
                                                  properties:
                                                    monitors:
                                                      items:
                                                        type: string
                                                      type: array
                                                    path:
                                                      type: string
                                                    readOnly:
                                                      type: boolean
                                                    secretFile:
                                                      type: string
                                                    secretRef:
                                                      properties:
                                                        name:
                                                          default: ""
                                                          type: string
                                                      type: object
                                                      x-kubernetes-map-type: atomic
                                                    user:
                                                      type: string
                                                  required:
                                                  - monitors
                                                  type: object
                                                cinder:
                                                  properties:
                                                    fsType:
                                                      type: string
                                                    readOnly:
                                                      type: boolean
                                                    secretRef:
                                                      properties:
                                                        name:
                                                          default: ""
                                                          type: string
                                                      type: object
                                                      x-kubernetes-map-type: atomic
                                                    volumeID:
                                                      type: string
                                                  required:
                                                  - volumeID
                                                  type: object
                                                configMap:
                                                  properties:
                                                    defaultMode:
                                                      format: int32
                                                      type: integer
                                                    items:
                                                      items:
                                                        description: Maps a string key to a path within a volume.
                                                        properties:
                                                          key:
                                                            type: string
                                                          mode:
                                                            format: int32
                                                            type: integer
                                                          path:
                                                            type: string
                                                        required:
                                                        - key
                                                        - path
                                                        type: object
                                                      type: array
                                                    name:
                                                      default: ""
                                                      type: string
                                                    optional:
                                                      type: boolean
                                                  type: object
                                                  x-kubernetes-map-type: atomic
                                                csi:
                                                  properties:
                                                    driver:
                                                      type: string
                                                    fsType:
                                                      type: string
                                                    nodePublishSecretRef:
                                                      properties:
                                                        name:
                                                          default: ""
                                                          type: string
                                                      type: object
                                                      x-kubernetes-map-type: atomic
                                                    readOnly:
                                                      type: boolean
                                                    volumeAttributes:
                                                      additionalProperties:
                                                        type: string
                                                      type: object
                                                  required:
                                                  - driver
                                                  type: object
                                                downwardAPI:
                                                  properties:
                                                    defaultMode:
                                                      format: int32
                                                      type: integer
                                                    items:
                                                      items:
                                                        description: >-
                                                          DownwardAPIVolumeFile represents information to create the file containing the
                                                          pod field
                                                        properties:
                                                          fieldRef:
                                                            properties:
                                                              apiVersion:
                                                                type: string
                                                              fieldPath:
                                                                type: string
                                                            required:
                                                            - fieldPath
                                                            type: object
                                                            x-kubernetes-map-type: atomic
                                                          mode:
                                                            format: int32
                                                            type: integer
                                                          path:
                                                            type: string
                                                          resourceFieldRef:
                                                            properties:
                                                              containerName:
                                                                type: string
                                                              divisor:
                                                                anyOf:
                                                                - type: integer
                                                                - type: string
                                                                pattern: >-
                                                                  ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                                                x-kubernetes-int-or-string: true
                                                              resource:
                                                                type: string
                                                            required:
                                                            - resource
                                                            type: object
                                                            x-kubernetes-map-type: atomic
                                                        required:
                                                        - path
                                                        type: object
                                                      type: array
                                                  type: object
                                                emptyDir:
                                                  properties:
                                                    medium:
                                                      type: string
                                                    sizeLimit:
                                                      anyOf:
                                                      - type: integer
                                                      - type: string
                                                      pattern: >-
                                                        ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                                      x-kubernetes-int-or-string: true
                                                  type: object
                                                ephemeral:
                                                  properties:
                                                    volumeClaimTemplate:
                                                      properties:
                                                        metadata:
                                                          properties:
                                                            annotations:
                                                              additionalProperties:
                                                                type: string
                                                              type: object
                                                            finalizers:
                                                              items:
                                                                type: string
                                                              type: array
                                                            labels:
                                                              additionalProperties:
                                                                type: string
                                                              type: object
                                                            name:
                                                              type: string
                                                            namespace:
                                                              type: string
                                                          type: object
                                                        spec:
                                                          properties:
                                                            accessModes:
                                                              items:
                                                                type: string
                                                              type: array
                                                            dataSource:
                                                              properties:
                                                                apiGroup:
                                                                  type: string
                                                                kind:
                                                                  type: string
                                                                name:
                                                                  type: string
                                                              required:
                                                              - kind
                                                              - name
                                                              type: object
                                                              x-kubernetes-map-type: atomic
                                                            dataSourceRef:
                                                              properties:
                                                                apiGroup:
                                                                  type: string
                                                                kind:
                                                                  type: string
                                                                name:
                                                                  type: string
                                                                namespace:
                                                                  type: string
                                                              required:
                                                              - kind
                                                              - name
                                                              type: object
                                                            resources:
                                                              properties:
                                                                limits:
                                                                  additionalProperties:
                                                                    anyOf:
                                                                    - type: integer
                                                                    - type: string
                                                                    pattern: >-
                                                                      ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                                                    x-kubernetes-int-or-string: true
                                                                  type: object
                                                                requests:
                                                                  additionalProperties:
                                                                    anyOf:
                                                                    - type: integer
                                                                    - type: string
                                                                    pattern: >-
                                                                      ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                                                    x-kubernetes-int-or-string: true
                                                                  type: object
                                                              type: object
                                                            selector:
                                                              properties:
                                                                matchExpressions:
                                                                  items:
                                                                    description: >-
                                                                      A label selector requirement is a selector that contains values, a key, and an
                                                                      operator that relates the key and values.
                                                                    properties:
                                                                      key:
                                                                        type: string
                                                                      operator:
                                                                        type: string
                                                                      values:
                                                                        items:
                                                                          type: string
                                                                        type: array
                                                                    required:
                                                                    - key
                                                                    - operator
                                                                    type: object
                                                                  type: array
                                                                matchLabels:
                                                                  additionalProperties:
                                                                    type: string
                                                                  type: object
                                                              type: object
                                                              x-kubernetes-map-type: atomic
                                                            storageClassName:
                                                              type: string
                                                            volumeAttributesClassName:
                                                              type: string
                                                            volumeMode:
                                                              type: string
                                                            volumeName:
                                                              type: string
                                                          type: object
                                                      required:
                                                      - spec
                                                      type: object
                                                  type: object
                                                fc:
                                                  properties:
                                                    fsType:
                                                      type: string
                                                    lun:
                                                      format: int32
                                                      type: integer
                                                    readOnly:
                                                      type: boolean
                                                    targetWWNs:
                                                      items:
                                                        type: string
                                                      type: array
                                                    wwids:
                                                      items:
                                                        type: string
                                                      type: array
                                                  type: object
                                                flexVolume:
                                                  properties:
                                                    driver:
                                                      type: string
                                                    fsType:
                                                      type: string
                                                    options:
                                                      additionalProperties:
                                                        type: string
                                                      type: object
                                                    readOnly:
                                                      type: boolean
                                                    secretRef:
                                                      properties:
                                                        name:
                                                          default: ""
                                                          type: string
                                                      type: object
                                                      x-kubernetes-map-type: atomic
                                                  required:
                                                  - driver
                                                  type: object
                                                flocker:
                                                  properties:
                                                    datasetName:
                                                      type: string
                                                    datasetUUID:
                                                      type: string
                                                  type: object
                                                gcePersistentDisk:
                                                  properties:
                                                    fsType:
                                                      type: string
                                                    partition:
                                                      format: int32
                                                      type: integer
                                                    pdName:
                                                      type: string
                                                    readOnly:
                                                      type: boolean
                                                  required:
                                                  - pdName
                                                  type: object
                                                gitRepo:
                                                  properties:
                                                    directory:
                                                      type: string
                                                    repository:
                                                      type: string
                                                    revision:
                                                      type: string
                                                  required:
                                                  - repository
                                                  type: object
                                                glusterfs:
                                                  properties:
                                                    endpoints:
                                                      type: string
                                                    path:
                                                      type: string
                                                    readOnly:
                                                      type: boolean
                                                  required:
                                                  - endpoints
                                                  - path
                                                  type: object
                                                hostPath:
                                                  properties:
                                                    path:
                                                      type: string
                                                    type:
                                                      type: string
                                                  required:
                                                  - path
                                                  type: object
                                                image:
                                                  properties:
                                                    pullPolicy:
                                                      type: string
                                                    reference:
                                                      type: string
                                                  type: object
                                                iscsi:
                                                  properties:
                                                    chapAuthDiscovery:
                                                      type: boolean
                                                    chapAuthSession:
                                                      type: boolean
                                                    fsType:
                                                      type: string
                                                    initiatorName:
                                                      type: string
                                                    iqn:
                                                      type: string
                                                    iscsiInterface:
                                                      default: default
                                                      type: string
                                                    lun:
                                                      format: int32
                                                      type: integer
                                                    portals:
                                                      items:
                                                        type: string
                                                      type: array
                                                    readOnly:
                                                      type: boolean
                                                    secretRef:
                                                      properties:
                                                        name:
                                                          default: ""
                                                          type: string
                                                      type: object
                                                      x-kubernetes-map-type: atomic
                                                    targetPortal:
                                                      type: string
                                                  required:
                                                  - iqn
                                                  - lun
                                                  - targetPortal
                                                  type: object
                                                name:
                                                  type: string
                                                nfs:
                                                  properties:
                                                    path:
                                                      type: string
                                                    readOnly:
                                                      type: boolean
                                                    server:
                                                      type: string
                                                  required:
                                                  - path
                                                  - server
                                                  type: object
                                                persistentVolumeClaim:
                                                  properties:
                                                    claimName:
                                                      type: string
                                                    readOnly:
                                                      type: boolean
                                                  required:
                                                  - claimName
                                                  type: object
                                                photonPersistentDisk:
                                                  properties:
                                                    fsType:
                                                      type: string
                                                    pdID:
                                                      type: string
                                                  required:
                                                  - pdID
                                                  type: object
                                                portworxVolume:
                                                  properties:
                                                    fsType:
                                                      type: string
                                                    readOnly:
                                                      type: boolean
                                                    volumeID:
                                                      type: string
                                                  required:
                                                  - volumeID
                                                  type: object
                                                projected:
                                                  properties:
                                                    defaultMode:
                                                      format: int32
                                                      type: integer
                                                    sources:
                                                      items:
                                                        description: Projection that may be projected along with other supported volume types.
                                                        properties:
                                                          clusterTrustBundle:
                                                            properties:
                                                              labelSelector:
                                                                properties:
                                                                  matchExpressions:
                                                                    items:
                                                                      description: >-
                                                                        A label selector requirement is a selector that contains values, a key, and an
                                                                        operator that relates the key and values.
                                                                      properties:
                                                                        key:
                                                                          type: string
                                                                        operator:
                                                                          type: string
                                                                        values:
                                                                          items:
                                                                            type: string
                                                                          type: array
                                                                      required:
                                                                      - key
                                                                      - operator
                                                                      type: object
                                                                    type: array
                                                                  matchLabels:
                                                                    additionalProperties:
                                                                      type: string
                                                                    type: object
                                                                type: object
                                                                x-kubernetes-map-type: atomic
                                                              name:
                                                                type: string
                                                              optional:
                                                                type: boolean
                                                              path:
                                                                type: string
                                                              signerName:
                                                                type: string
                                                            required:
                                                            - path
                                                            type: object
                                                          configMap:
                                                            properties:
                                                              items:
                                                                items:
                                                                  description: Maps a string key to a path within a volume.
                                                                  properties:
                                                                    key:
                                                                      type: string
                                                                    mode:
                                                                      format: int32
                                                                      type: integer
                                                                    path:
                                                                      type: string
                                                                  required:
                                                                  - key
                                                                  - path
                                                                  type: object
                                                                type: array
                                                              name:
                                                                default: ""
                                                                type: string
                                                              optional:
                                                                type: boolean
                                                            type: object
                                                            x-kubernetes-map-type: atomic
                                                          downwardAPI:
                                                            properties:
                                                              items:
                                                                items:
                                                                  description: >-
                                                                    DownwardAPIVolumeFile represents information to create the file containing the
                                                                    pod field
                                                                  properties:
                                                                    fieldRef:
                                                                      properties:
                                                                        apiVersion:
                                                                          type: string
                                                                        fieldPath:
                                                                          type: string
                                                                      required:
                                                                      - fieldPath
                                                                      type: object
                                                                      x-kubernetes-map-type: atomic
                                                                    mode:
                                                                      format: int32
                                                                      type: integer
                                                                    path:
                                                                      type: string
                                                                    resourceFieldRef:
                                                                      properties:
                                                                        containerName:
                                                                          type: string
                                                                        divisor:
                                                                          anyOf:
                                                                          - type: integer
                                                                          - type: string
                                                                          pattern: >-
                                                                            ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                                                          x-kubernetes-int-or-string: true
                                                                        resource:
                                                                          type: string
                                                                      required:
                                                                      - resource
                                                                      type: object
                                                                      x-kubernetes-map-type: atomic
                                                                  required:
                                                                  - path
                                                                  type: object
                                                                type: array
                                                            type: object
                                                          podCertificate:
                                                            properties:
                                                              certificateChainPath:
                                                                type: string
                                                              credentialBundlePath:
                                                                type: string
                                                              keyPath:
                                                                type: string
                                                              keyType:
                                                                type: string
                                                              maxExpirationSeconds:
                                                                format: int32
                                                                type: integer
                                                              signerName:
                                                                type: string
                                                              userAnnotations:
                                                                additionalProperties:
                                                                  type: string
                                                                type: object
                                                            required:
                                                            - keyType
                                                            - signerName
                                                            type: object
                                                          secret:
                                                            properties:
                                                              items:
                                                                items:
                                                                  description: Maps a string key to a path within a volume.
                                                                  properties:
                                                                    key:
                                                                      type: string
                                                                    mode:
                                                                      format: int32
                                                                      type: integer
                                                                    path:
                                                                      type: string
                                                                  required:
                                                                  - key
                                                                  - path
                                                                  type: object
                                                                type: array
                                                              name:
                                                                default: ""
                                                                type: string
                                                              optional:
                                                                type: boolean
                                                            type: object
                                                            x-kubernetes-map-type: atomic
                                                          serviceAccountToken:
                                                            properties:
                                                              audience:
                                                                type: string
                                                              expirationSeconds:
                                                                format: int64
                                                                type: integer
                                                              path:
                                                                type: string
                                                            required:
                                                            - path
                                                            type: object
                                                        type: object
                                                      type: array
                                                  type: object
                                                quobyte:
                                                  properties:
                                                    group:
                                                      type: string
                                                    readOnly:
                                                      type: boolean
                                                    registry:
                                                      type: string
                                                    tenant:
                                                      type: string
                                                    user:
                                                      type: string
                                                    volume:
                                                      type: string
                                                  required:
                                                  - registry
                                                  - volume
                                                  type: object
                                                rbd:
                                                  properties:
                                                    fsType:
                                                      type: string
                                                    image:
                                                      type: string
                                                    keyring:
                                                      default: /etc/ceph/keyring
                                                      type: string
                                                    monitors:
                                                      items:
                                                        type: string
                                                      type: array
                                                    pool:
                                                      default: rbd
                                                      type: string
                                                    readOnly:
                                                      type: boolean
                                                    secretRef:
                                                      properties:
                                                        name:
                                                          default: ""
                                                          type: string
                                                      type: object
                                                      x-kubernetes-map-type: atomic
                                                    user:
                                                      default: admin
                                                      type: string
                                                  required:
                                                  - image
                                                  - monitors
                                                  type: object
                                                scaleIO:
                                                  properties:
                                                    fsType:
                                                      default: xfs
                                                      type: string
                                                    gateway:
                                                      type: string
                                                    protectionDomain:
                                                      type: string
                                                    readOnly:
                                                      type: boolean
                                                    secretRef:
                                                      properties:
                                                        name:
                                                          default: ""
                                                          type: string
                                                      type: object
                                                      x-kubernetes-map-type: atomic
                                                    sslEnabled:
                                                      type: boolean
                                                    storageMode:
                                                      default: ThinProvisioned
                                                      type: string
                                                    storagePool:
                                                      type: string
                                                    system:
                                                      type: string
                                                    volumeName:
                                                      type: string
                                                  required:
                                                  - gateway
                                                  - secretRef
                                                  - system
                                                  type: object
                                                secret:
                                                  properties:
                                                    defaultMode:
                                                      format: int32
                                                      type: integer
                                                    items:
                                                      items:
                                                        description: Maps a string key to a path within a volume.
                                                        properties:
                                                          key:
                                                            type: string
                                                          mode:
                                                            format: int32
                                                            type: integer
                                                          path:
                                                            type: string
                                                        required:
                                                        - key
                                                        - path
                                                        type: object
                                                      type: array
                                                    optional:
                                                      type: boolean
                                                    secretName:
                                                      type: string
                                                  type: object
                                                storageos:
                                                  properties:
                                                    fsType:
                                                      type: string
                                                    readOnly:
                                                      type: boolean
                                                    secretRef:
                                                      properties:
                                                        name:
                                                          default: ""
                                                          type: string
                                                      type: object
                                                      x-kubernetes-map-type: atomic
                                                    volumeName:
                                                      type: string
                                                    volumeNamespace:
                                                      type: string
                                                  type: object
                                                vsphereVolume:
                                                  properties:
                                                    fsType:
                                                      type: string
                                                    storagePolicyID:
                                                      type: string
                                                    storagePolicyName:
                                                      type: string
                                                    volumePath:
                                                      type: string
                                                  required:
                                                  - volumePath
                                                  type: object
                                              required:
                                              - name
                                              type: object
                                            type: array
                                            x-kubernetes-list-map-keys:
                                            - name
                                            x-kubernetes-list-type: map
                                          workloadRef:
                                            properties:
                                              name:
                                                type: string
                                              podGroup:
                                                type: string
                                              podGroupReplicaKey:
                                                type: string
                                            required:
                                            - name
                                            - podGroup
                                            type: object
                                        required:
                                        - containers
                                        type: object
                                    type: object
                                  ttlSecondsAfterFinished:
                                    format: int32
                                    type: integer
                                required:
                                - template
                                type: object
                            type: object
                          scpCommand:
                            default: scp
                            description: The `scp` command, which may include options. Default `scp`.
                            type: string
                          sshCommand:
                            default: ssh
                            description: The `ssh` command, which may include options. Default `ssh`.
                            type: string
                        type: object
                        x-kubernetes-validations:
                        - message: provisionJob.jobSpecTemplate requires at least one container
                          rule: "!has(self.jobSpecTemplate) || (has(self.jobSpecTemplate.spec) && has(self.jobSpecTemplate.spec.template.spec) && self.jobSpecTemplate.spec.template.spec.containers.size() > 0)"
                      timeouts:
                        description: Time limits.
                        properties:
                          cleanUpSeconds:
                            description: For one attempt to clean up the host. Default 900.
                            format: int32
                            minimum: 1.0
                            type: integer
                          commandSeconds:
                            description: For one command. Default 1800.
                            format: int32
                            minimum: 1.0
                            type: integer
                          connectSeconds:
                            description: For establishing a connection. Default 15.
                            format: int32
                            minimum: 1.0
                            type: integer
                          totalSeconds:
                            description: For the whole bootstrap. Default 3600.
                            format: int32
                            minimum: 1.0
                            type: integer
                        type: object
                    required:
                    - pool
                    type: object
                type: object
            required:
            - template
            type: object
          status:
            description: "Observed state of a RemoteMachineTemplate: what its hosts offer, for autoscalers that start from zero."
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
                  The smallest `spec.capacity` of each resource in the pool. Empty if a host has none, or if `spec.nodeInfo`
                  differs between hosts.
                type: object
              nodeInfo:
                description: Architecture and operating system of a host.
                properties:
                  architecture:
                    description: Processor architecture as Kubernetes names it, e.g. `amd64`.
                    type: string
                  operatingSystem:
                    description: Operating system as Kubernetes names it, e.g. `linux`.
                    type: string
                type: object
            type: object
        type: object
    served: true
    storage: false
    subresources:
      status: {}
