# shellcheck shell=bash
# What the commands in faults.yaml can use. They run in a folder whose objects/ has the cluster's template, one object a file.
# Variables: CLUSTER, NAMESPACE, VERSION; HOSTS, their SSH KEY, and the WORKER_ARGS that they need; the image BUSYBOX;
# the address of the management cluster's NODE, and one that leads NOWHERE.

# Repeats a command until it succeeds. The test sets the time limit.
soon() { until "$@"; do sleep 3; done; }

# apply FILE SPEC: applies an object of the template, with more in its spec.
apply() { kubectl patch --local -f "$1" --type merge -p "spec: $2" -o json | kubectl apply -f -; }

# create [SPEC]: the cluster without workers, with more in the spec of its control plane.
create() {
  local file
  for file in objects/*; do
    case $file in
      *ControlPlane-*) soon apply "$file" "{version: $VERSION, ${1:-}}" ;;
      *-worker-0.json) ;;
      *) soon kubectl apply -f "$file" ;;
    esac
  done
}

# change SPEC: edits the control plane.
change() { kubectl patch -f objects/*ControlPlane-* --type merge -p "spec: {$1}"; }

# configure SPEC: edits its k0s configuration.
configure() {
  if [ -e "objects/K0sControlPlane-$CLUSTER.json" ]; then
    change "k0sConfigSpec: {k0s: {spec: {$1}}}"
  else
    change "k0sConfig: {spec: {$1}}"
  fi
}

# add_worker [CONFIG [HOST]]: a Machine on the first host, with more in its K0sWorkerConfig and its RemoteMachine.
add_worker() {
  apply objects/K0sWorkerConfig-* "{version: $VERSION, ${1:-}}"
  apply objects/RemoteMachine-* "{${2:-}}"
  kubectl apply -f objects/Machine-*
}

remove_worker() { kubectl delete machine "$CLUSTER-worker-0"; }

# on NUMBER COMMAND: runs it on a host, counted from 0.
on() {
  local addresses
  read -ra addresses <<<"$HOSTS"
  ssh -n -i "$KEY" -o BatchMode=yes -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o LogLevel=ERROR "root@${addresses[$1]}" "$2"
}

# balancer SIGNAL: sends it to the load balancer in front of the hosts.
balancer() { kill "-$1" "$(cut -d' ' -f1 "${KEY%/*}/pids/haproxy")"; }

# kubectl for the workload cluster, at the address that its users get.
inside() { kubectl --kubeconfig workload --request-timeout 10s "$@"; }
log_in() {
  kubectl get secret "$CLUSTER-kubeconfig" -o 'jsonpath={.data.value}' | base64 -d >workload && inside get --raw /readyz
}

# run KIND NAME: a new Deployment or DaemonSet.
run() {
  inside apply -f - <<END
apiVersion: apps/v1
kind: $1
metadata: {name: $2, labels: {probe: "true"}}
spec:
  selector: {matchLabels: {app: $2}}
  template:
    metadata: {labels: {app: $2}}
    spec:
      terminationGracePeriodSeconds: 0
      containers: [{name: it, image: "$BUSYBOX", command: [sh, -c, "echo serving; sleep 3600"]}]
END
}

# pods_have APP FIELD: whether it has pods, and one of them has this field.
pods_have() { [ -n "$(inside get pods -l "app=$1" -o "jsonpath={.items[*]$2}")" ]; }

# The controller manager creates a pod, and the scheduler gives it a node.
a_pod_is_scheduled() {
  local app=probe-$RANDOM
  soon run Deployment $app
  soon pods_have $app .spec.nodeName
}

all_machines_serve() {
  local machines serving
  machines=$(kubectl get machines -o name | wc -l)
  serving=$(inside logs -l "app=$1" | grep -c serving)
  echo "$serving of $machines Machines run a pod whose log can be read"
  [ "$serving" = "$machines" ]
}

# Every Machine runs a new pod, whose log arrives through konnectivity. Without Machines, the scheduler can only refuse a pod.
works() {
  local app=probe-$RANDOM
  soon log_in
  if [ -z "$(kubectl get machines -o name)" ]; then
    soon run Deployment $app
    soon pods_have $app '.status.conditions[?(@.type=="PodScheduled")]'
  else
    soon run DaemonSet $app
    soon all_machines_serve $app
  fi
  soon inside delete deployments,daemonsets -l probe --wait=false
}

# Succeeds if the workers are offered a profile with this text.
profiles_have() { [[ $(inside get configmaps -n kube-system -l k0s.k0sproject.io/worker-profile -o yaml) == *"$1"* ]]; }

# add_profile VALUES: sets the second worker profile. The first is what hosts of the test bed need.
add_profile() {
  local first
  first=$(kubectl patch --local -f objects/*ControlPlane-* --type merge -p '{}' -o 'jsonpath={..workerProfiles[0]}')
  configure "workerProfiles: [$first, {name: large, values: {failCgroupV1: false, $1}}]"
}

# before_etcd SCRIPT: the part of a spec with which root runs it on etcd's volume, before etcd starts.
before_etcd() {
  echo "storage: {etcd: {podTemplate: {spec: {initContainers: [{name: open-volume, image: '$BUSYBOX', securityContext: {runAsUser: 0},
    command: [sh, -ec, '$1'], volumeMounts: [{name: etcd-data, mountPath: /volume}]}]}}}}"
}

# require_label KEY: refuses the namespace's pods without it. The policy is deleted with the namespace.
require_label() {
  local uid metadata
  uid=$(kubectl get namespace "$NAMESPACE" -o 'jsonpath={.metadata.uid}')
  metadata="{name: $NAMESPACE, ownerReferences: [{apiVersion: v1, kind: Namespace, name: $NAMESPACE, uid: $uid}]}"
  kubectl apply -f - <<END
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: $metadata
spec:
  matchConstraints:
    namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: $NAMESPACE}}
    resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}]
  validations: [{expression: "'$1' in object.metadata.labels", message: the label $1 is required}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: $metadata
spec: {policyName: $NAMESPACE, validationActions: [Deny]}
END
  while kubectl run probe --image "$BUSYBOX" --dry-run=server; do sleep 1; done
}
