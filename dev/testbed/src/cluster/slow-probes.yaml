# Multiplies the probe timeouts of each pod's first container by FACTOR. Commands also run less often, or they would take a whole core.
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata: {name: slow-probes}
spec:
  matchConstraints:
    resourceRules:
    - {apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}
  reinvocationPolicy: Never
  variables:
  - {name: main, expression: "dyn(object.spec.containers[0])"}
  - {name: probes, expression: "['startupProbe', 'readinessProbe', 'livenessProbe'].filter(it, it in variables.main)"}
  mutations:
  - patchType: JSONPatch
    jsonPatch:
      expression: >-
        variables.probes.map(it, JSONPatch{
          op: "add", path: "/spec/containers/0/" + it + "/timeoutSeconds", value: variables.main[it].timeoutSeconds * FACTOR
        }) + variables.probes.filter(it, has(variables.main[it].exec)).map(it, JSONPatch{
          op: "add", path: "/spec/containers/0/" + it + "/periodSeconds", value: variables.main[it].periodSeconds + 3 * FACTOR
        })
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata: {name: slow-probes}
spec: {policyName: slow-probes}
