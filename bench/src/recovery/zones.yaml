# Puts a new pod into the zone that a label of its namespace names, so that the clusters' specs need not.
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata: {name: zones}
spec:
  matchConstraints:
    namespaceSelector:
      matchExpressions: [{key: zone, operator: Exists}]
    resourceRules:
    - {apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}
  reinvocationPolicy: Never
  variables:
  - {name: label, expression: "object.spec.containers[0].name == 'etcd' ? 'etcd-zone' : 'zone'"}
  mutations:
  - patchType: JSONPatch
    jsonPatch:
      expression: >-
        [JSONPatch{
          op: "add", path: "/spec/nodeSelector",
          value: {"topology.kubernetes.io/zone": namespaceObject.metadata.labels[variables.label]}
        }]
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata: {name: zones}
spec: {policyName: zones}
