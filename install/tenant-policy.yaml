# An optional policy for management clusters whose tenants create hosted control planes themselves. It applies to
# namespaces with the label k0smotron.io/tenant: "true". It checks the generated objects instead of the specs, so it also
# covers what patches do. The refusal appears in the condition Reconciled, and running pods stay as they are.
# It also covers the provisionJob of RemoteMachines, whose Jobs always have the label below. They report JobFailed.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: k0smotron-tenants
spec:
  failurePolicy: Fail
  matchConstraints:
    objectSelector:
      matchLabels: {app: k0smotron}
    resourceRules:
      - {apiGroups: [apps], apiVersions: [v1], resources: [statefulsets], operations: [CREATE, UPDATE]}
      - {apiGroups: [batch], apiVersions: [v1], resources: [jobs], operations: [CREATE]}
      - {apiGroups: [""], apiVersions: [v1], resources: [services], operations: [CREATE, UPDATE]}
      - {apiGroups: [networking.k8s.io], apiVersions: [v1], resources: [ingresses], operations: [CREATE, UPDATE]}
      - {apiGroups: [gateway.networking.k8s.io], apiVersions: ["*"], resources: [tlsroutes], operations: [CREATE, UPDATE]}
  matchConditions:
    - name: not-being-deleted
      expression: "!has(object.metadata.deletionTimestamp)"
  variables:
    # What runs already is not judged again, so that older clusters are still maintained.
    - name: pod
      expression: >-
        has(object.spec.template) && (oldObject == null || oldObject.spec.template.spec != object.spec.template.spec)
        ? object.spec.template.spec : dyn({})
    - name: containers
      expression: variables.pod.?containers.orValue([]) + variables.pod.?initContainers.orValue([])
    - name: hosts
      expression: >-
        request.kind.kind == 'Ingress'
        ? object.spec.?rules.orValue([]).map(rule, rule.?host.orValue(''))
        : object.spec.?hostnames.orValue([])
    - name: suffix
      expression: namespaceObject.metadata.?annotations[?'k0smotron.io/host-suffix'].orValue('')
  validations:
    - message: pods of tenants may not use the network, the processes or the IPC of their node, nor choose it by name
      expression: >-
        !variables.pod.?hostNetwork.orValue(false) && !variables.pod.?hostPID.orValue(false) &&
        !variables.pod.?hostIPC.orValue(false) && !has(variables.pod.nodeName) &&
        variables.containers.all(c, c.?ports.orValue([]).all(port, !has(port.hostPort)))
    - message: pods of tenants may have only volumes of the types configMap, secret, projected, downwardAPI, emptyDir and PVC
      expression: >-
        variables.pod.?volumes.orValue([]).all(v, has(v.configMap) || has(v.secret) || has(v.projected) ||
        has(v.downwardAPI) || has(v.emptyDir) || has(v.persistentVolumeClaim) || has(v.ephemeral))
    - message: pods of tenants may not have a service account or its token
      expression: >-
        !has(variables.pod.serviceAccountName) && !has(variables.pod.serviceAccount) &&
        (!has(variables.pod.containers) || !variables.pod.?automountServiceAccountToken.orValue(true)) &&
        variables.pod.?volumes.orValue([]).all(v, v.?projected.?sources.orValue([]).all(s, !has(s.serviceAccountToken)))
    - message: containers of tenants may not be privileged or have more capabilities than k0s needs
      expression: >-
        variables.containers.all(c, !c.?securityContext.?privileged.orValue(false) &&
        c.?securityContext.?capabilities.?add.orValue([]).all(name,
        name in ['CHOWN', 'DAC_OVERRIDE', 'FOWNER', 'KILL', 'SETGID', 'SETUID', 'NET_BIND_SERVICE']))
    - message: Services of tenants may not have externalIPs or an externalName
      expression: "!has(object.spec.externalIPs) && !has(object.spec.externalName)"
    - messageExpression: >-
        variables.suffix == '' ? 'this namespace has no annotation k0smotron.io/host-suffix, so it may not have host names'
        : 'host names in this namespace must end in ' + variables.suffix
      expression: variables.hosts.all(host, variables.suffix != '' && host.endsWith(variables.suffix))
    - message: Ingresses of tenants may have no annotations but those for TLS passthrough
      expression: >-
        request.kind.kind != 'Ingress' || object.metadata.?annotations.orValue({}).all(key,
        key.startsWith('k0smotron.io/') || key.endsWith('/ssl-passthrough') || key.endsWith('/backend-protocol'))
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: k0smotron-tenants
spec:
  policyName: k0smotron-tenants
  validationActions: [Deny]
  matchResources:
    namespaceSelector:
      matchLabels: {k0smotron.io/tenant: "true"}
---
# A cluster holds its host names even without routes, so they are also checked where they are asked for.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: k0smotron-tenant-host-names
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - {apiGroups: [k0smotron.io], apiVersions: [v1beta2], resources: [clusters], operations: [CREATE, UPDATE]}
  variables:
    - name: hosts
      expression: >-
        [?object.?spec.?ingress.?apiHost, ?object.?spec.?ingress.?konnectivityHost,
        ?object.?spec.?gateway.?apiHost, ?object.?spec.?gateway.?konnectivityHost]
    - name: held
      expression: "oldObject == null ? [] : oldObject.?status.?routing.?hostNames.orValue([])"
    - name: suffix
      expression: namespaceObject.metadata.?annotations[?'k0smotron.io/host-suffix'].orValue('')
  validations:
    - messageExpression: >-
        variables.suffix == '' ? 'this namespace has no annotation k0smotron.io/host-suffix, so it may not have host names'
        : 'host names in this namespace must end in ' + variables.suffix
      expression: >-
        (oldObject != null && oldObject.?spec == object.?spec) ||
        variables.hosts.all(host, host in variables.held || (variables.suffix != '' && host.endsWith(variables.suffix)))
    # The manager keeps in memory what a hosting cluster sends, so a server of a tenant could exhaust it.
    - message: tenants may use only hosting clusters whose kubeconfig is in the namespace k0smotron
      expression: >-
        (oldObject != null && oldObject.?spec.?remoteHostCluster == object.?spec.?remoteHostCluster) ||
        object.?spec.?remoteHostCluster.?kubeconfigRef.?namespace.orValue('k0smotron') == 'k0smotron'
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: k0smotron-tenant-host-names
spec:
  policyName: k0smotron-tenant-host-names
  validationActions: [Deny]
  matchResources:
    namespaceSelector:
      matchLabels: {k0smotron.io/tenant: "true"}
---
# Cluster API follows `tokenFile` in the Secret <cluster>-kubeconfig. With a server of its own there, a tenant would get the
# token of Cluster API's manager, which reads the Secrets of all namespaces.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: k0smotron-tenant-kubeconfigs
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], resources: [secrets], operations: [CREATE, UPDATE]}
  matchConditions:
    - name: writes-a-kubeconfig
      expression: >-
        object.metadata.name.endsWith('-kubeconfig') && object.?data.?value.hasValue() &&
        (oldObject == null || oldObject.?data.?value != object.?data.?value)
  validations:
    - message: tenants may not write a Secret that Cluster API would take for a kubeconfig; choose a name that does not end in -kubeconfig
      # A bootstrap provider writes a tenant's text under a name that the tenant chooses, and always adds the key `format`.
      expression: "!has(object.data.format) && authorizer.group('').resource('secrets').check('get').allowed()"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: k0smotron-tenant-kubeconfigs
spec:
  policyName: k0smotron-tenant-kubeconfigs
  validationActions: [Deny]
  matchResources:
    namespaceSelector:
      matchLabels: {k0smotron.io/tenant: "true"}
