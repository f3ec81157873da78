# Controllers for KCPRemediation: each starts k0s only when the spec says so in the ConfigMap mhc-test.
apiVersion: controlplane.cluster.x-k8s.io/v1beta2
kind: K0sControlPlane
metadata:
  name: "${CLUSTER_NAME}"
spec:
  replicas: ${CONTROL_PLANE_MACHINE_COUNT}
  version: "${KUBERNETES_VERSION}+k0s"
  remediation:
    # A controller that may be joining etcd is not deleted before this time has passed, whatever its health check says.
    joinTimeoutSeconds: 90
  k0sConfigSpec:
    preInstalledK0s: true
    args: ${CONTROLLER_WITH_KUBELET_ARGS}
    k0s: ${K0S_CONFIG}
    preK0sCommands: [sh /etc/await-signal.sh]
    files:
    - path: /etc/await-signal.sh
      permissions: "0600"
      content: |
        # The spec provides no CA, and its token gives access to this ConfigMap only.
        request() {
          curl --silent --fail --insecure --max-time 10 --oauth2-bearer '${TOKEN}' "$@" \
            '${SERVER}/api/v1/namespaces/${NAMESPACE}/configmaps/mhc-test'
        }
        until request | grep -q '"signal": *"pass"' &&
          request -X PATCH -H 'Content-Type: application/merge-patch+json' -d '{"data": {"signal": "ack-pass"}}'
        do
          sleep 2
        done
  machineTemplate:
    metadata:
      # The spec selects controllers by this value, which is the default only in a topology.
      labels: {cluster.x-k8s.io/control-plane: ""}
    spec:
      infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: DevMachineTemplate, name: "${CLUSTER_NAME}-controllers"}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: MachineHealthCheck
metadata:
  name: "${CLUSTER_NAME}-controllers"
spec:
  clusterName: "${CLUSTER_NAME}"
  selector:
    matchLabels: {cluster.x-k8s.io/control-plane: "", mhc-test: fail}
  checks:
    nodeStartupTimeoutSeconds: 30
    unhealthyNodeConditions:
    - {type: e2e.remediation.condition, status: "False", timeoutSeconds: 10}
