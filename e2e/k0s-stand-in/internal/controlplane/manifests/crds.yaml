apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: etcdmembers.etcd.k0sproject.io}
spec:
  group: etcd.k0sproject.io
  scope: Cluster
  names: {kind: EtcdMember, listKind: EtcdMemberList, plural: etcdmembers, singular: etcdmember}
  versions:
  - name: v1beta1
    served: true
    storage: true
    subresources: {status: {}}
    additionalPrinterColumns:
    - {name: Peer Address, type: string, jsonPath: .status.peerAddress}
    - {name: Member ID, type: string, jsonPath: .status.memberID}
    - {name: Joined, type: string, jsonPath: '.status.conditions[?(@.type=="Joined")].status'}
    - {name: Reconcile Status, type: string, jsonPath: .status.reconcileStatus}
    schema:
      openAPIV3Schema:
        type: object
        properties:
          apiVersion: {type: string}
          kind: {type: string}
          metadata: {type: object}
          spec:
            type: object
            properties:
              leave: {type: boolean, description: Set to true to make the member leave the etcd cluster}
          status:
            type: object
            properties:
              peerAddress: {type: string}
              memberID: {type: string}
              reconcileStatus: {type: string}
              message: {type: string}
              conditions:
                type: array
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys: [type]
                items:
                  type: object
                  required: [type, status]
                  properties:
                    type: {type: string}
                    status: {type: string, enum: ["True", "False", Unknown]}
                    message: {type: string}
                    lastTransitionTime: {type: string, format: date-time}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: controlnodes.autopilot.k0sproject.io}
spec:
  group: autopilot.k0sproject.io
  scope: Cluster
  names: {kind: ControlNode, listKind: ControlNodeList, plural: controlnodes, singular: controlnode}
  versions:
  - name: v1beta2
    served: true
    storage: true
    subresources: {status: {}}
    schema:
      openAPIV3Schema:
        type: object
        properties:
          apiVersion: {type: string}
          kind: {type: string}
          metadata: {type: object}
          status:
            type: object
            properties:
              k0sVersion: {type: string}
              addresses:
                type: array
                items:
                  type: object
                  required: [type, address]
                  properties: {type: {type: string}, address: {type: string}}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: plans.autopilot.k0sproject.io}
spec:
  group: autopilot.k0sproject.io
  scope: Cluster
  names: {kind: Plan, listKind: PlanList, plural: plans, singular: plan}
  versions:
  - name: v1beta2
    served: true
    storage: true
    subresources: {status: {}}
    additionalPrinterColumns:
    - {name: State, type: string, jsonPath: .status.state}
    - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
    schema:
      openAPIV3Schema:
        type: object
        required: [spec]
        properties:
          spec:
            type: object
            required: [id, timestamp, commands]
            properties:
              id: {type: string}
              timestamp: {type: string}
              commands:
                type: array
                items:
                  type: object
                  properties:
                    airgapupdate: {type: object, x-kubernetes-preserve-unknown-fields: true}
                    k0supdate:
                      type: object
                      required: [version, platforms, targets]
                      properties:
                        version: {type: string}
                        forceupdate: {type: boolean}
                        platforms:
                          type: object
                          additionalProperties:
                            type: object
                            required: [url]
                            properties: {url: {type: string}, sha256: {type: string}}
                        targets:
                          type: object
                          properties:
                            controllers: &group
                              type: object
                              required: [discovery]
                              properties:
                                discovery:
                                  type: object
                                  properties:
                                    static: {type: object, properties: {nodes: {type: array, items: {type: string}}}}
                                    selector: {type: object, properties: {labels: {type: string}, fields: {type: string}}}
                                limits:
                                  type: object
                                  default: {concurrent: 1}
                                  properties: {concurrent: {type: integer, default: 1}}
                            workers: *group
          status: {type: object, x-kubernetes-preserve-unknown-fields: true}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: updateconfigs.autopilot.k0sproject.io}
spec:
  group: autopilot.k0sproject.io
  scope: Cluster
  names: {kind: UpdateConfig, listKind: UpdateConfigList, plural: updateconfigs, singular: updateconfig}
  versions:
  - name: v1beta2
    served: true
    storage: true
    schema:
      openAPIV3Schema:
        type: object
        properties:
          spec: {type: object, x-kubernetes-preserve-unknown-fields: true}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: charts.helm.k0sproject.io}
spec:
  group: helm.k0sproject.io
  scope: Namespaced
  names: {kind: Chart, listKind: ChartList, plural: charts, singular: chart}
  versions:
  - name: v1beta1
    served: true
    storage: true
    subresources: {status: {}}
    schema:
      openAPIV3Schema:
        type: object
        properties:
          spec: {type: object, x-kubernetes-preserve-unknown-fields: true}
          status: {type: object, x-kubernetes-preserve-unknown-fields: true}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: clusterconfigs.k0s.k0sproject.io}
spec:
  group: k0s.k0sproject.io
  scope: Namespaced
  names: {kind: ClusterConfig, listKind: ClusterConfigList, plural: clusterconfigs, singular: clusterconfig}
  versions:
  - name: v1beta1
    served: true
    storage: true
    subresources: {status: {}}
    schema:
      openAPIV3Schema:
        type: object
        properties:
          apiVersion: {type: string}
          kind: {type: string}
          metadata: {type: object}
          spec: {type: object, x-kubernetes-preserve-unknown-fields: true}
          status: {type: object, x-kubernetes-preserve-unknown-fields: true}
