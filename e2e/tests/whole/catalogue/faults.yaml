# The faults of docs/recover/troubleshooting.md. table.rs explains the fields, and user.sh has the functions.
# After each remedy, the test runs `works`.
- cluster: shop
  track: 1
  hosts: 1
  create: create; add_worker
  faults:
  - &scheduler-flag
    name: scheduler-flag
    heading: A mistyped scheduler flag
    cause: |
      configure 'scheduler: {extraArgs: {leader-elekt: "true"}}'
    names: leader-elekt
    unrepaired: a_pod_is_scheduled
    advises: Correct
    remedy: |
      configure 'scheduler: {extraArgs: {leader-elekt: null, leader-elect: "true"}}'
  - <<: *scheduler-flag
    name: scheduler-flag-rollout
    cause: |
      change 'k0sConfig: {spec: {scheduler: {extraArgs: {leader-elekt: "true"}}}}, podTemplate: {metadata: {labels: {team: shop}}}'
  # The controller manager takes its Lease before it finds this out.
  - &node-mask
    name: node-mask
    heading: A node mask that does not fit the pod range
    cause: |
      configure 'controllerManager: {extraArgs: {node-cidr-mask-size: "8"}}'
    names: node-cidr-mask-size
    unrepaired: a_pod_is_scheduled
    advises: Correct
    remedy: |
      configure 'controllerManager: {extraArgs: {node-cidr-mask-size: "24"}}'
  - &worker-profile
    name: worker-profile
    heading: A worker profile that the kubelet would refuse
    cause: |
      add_profile 'imageGCHighThresholdPercent: 70, imageGCLowThresholdPercent: 75'
    names: imageGCLowThresholdPercent
    advises: Correct
    remedy: |
      add_profile 'imageGCHighThresholdPercent: 70, imageGCLowThresholdPercent: 63'
      soon profiles_have 'imageGCLowThresholdPercent":63'
  - name: unknown-field
    heading: A field that k0s does not know
    cause: |
      configure 'network: {kubeProxy: {mod: iptables}}'
    names: kubeProxy.mod
    advises: Correct spec.k0sConfig
    remedy: |
      configure 'network: {kubeProxy: {mod: null, mode: iptables}}'
  - name: api-flag
    heading: A mistyped API server flag
    cause: |
      configure 'api: {extraArgs: {event-tll: 30m}}'
    names: event-tll
    advises: Correct
    remedy: |
      configure 'api: {extraArgs: {event-tll: null, event-ttl: 30m}}'
  - name: ca-deleted
    heading: A deleted CA
    cause: |
      kubectl get secret shop-ca -o yaml | grep -vE '^  (uid|resourceVersion):' >backup.yaml
      kubectl delete secret shop-ca
    names: shop-ca
    advises: Restore the Secret
    remedy: kubectl apply -f backup.yaml
  - name: paused
    heading: A Cluster that was left paused
    cause: |
      kubectl patch clusters.cluster.x-k8s.io shop --type merge -p 'spec: {paused: true}'
    names: aused
    advises: spec.paused
    remedy: |
      kubectl patch clusters.cluster.x-k8s.io shop --type merge -p 'spec: {paused: false}'
  - name: worker-stopped
    heading: k0s is stopped on a worker
    cause: on 0 'systemctl stop k0sworker'
    names: k0sworker
    advises: on the host
    remedy: on 0 'systemctl start k0sworker'

- cluster: trio
  track: 1
  hosts: 1
  create: |
    create 'replicas: 3'; add_worker
    kubectl wait k0smotroncontrolplane/trio --for 'jsonpath={.status.readyReplicas}=3' --timeout 10m
  faults:
  - {<<: *scheduler-flag, name: scheduler-flag-three}

- cluster: demo
  track: 2
  faults:
  - name: storage-class
    heading: A StorageClass that does not exist
    cause: |
      create "storage: {etcd: {persistence: {storageClass: fast-$NAMESPACE}}}"
    names: fast-
    advises: StorageClass
    remedy: |
      default='{.items[?(@.metadata.annotations.storageclass\.kubernetes\.io/is-default-class)].provisioner}'
      kubectl create -f - <<END
      {"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {"name": "fast-$NAMESPACE"},
       "provisioner": "$(kubectl get storageclasses -o "jsonpath=$default")", "volumeBindingMode": "WaitForFirstConsumer"}
      END
  - name: storage-class-typo
    heading: A StorageClass that does not exist
    cause: |
      create 'storage: {etcd: {persistence: {storageClass: fastt}}}'
    names: fastt
    advises: Correct the storage class
    remedy: |
      change 'storage: {etcd: {persistence: {storageClass: null}}}'
  - name: fs-group
    heading: A volume that ignores fsGroup
    cause: |
      create "$(before_etcd 'chown 0:0 /volume; chmod 0755 /volume')"
    names: permission denied
    advises: init container
    remedy: |
      change "$(before_etcd 'chown 0:1001 /volume; chmod 2775 /volume')"
  - name: limit-range
    heading: A LimitRange whose default is too low
    cause: |
      kubectl create -f - <<END
      {"apiVersion": "v1", "kind": "LimitRange", "metadata": {"name": "thrifty"},
       "spec": {"limits": [{"type": "Container", "default": {"memory": "200Mi"}}]}}
      END
      create 'resources: {requests: {memory: null}}'
    names: LimitRange thrifty
    advises: Raise the memory limit
    remedy: |
      change 'resources: {limits: {memory: 2Gi}}'
  - name: quota
    heading: A quota without room
    cause: |
      kubectl create quota share --hard requests.memory=512Mi
      create 'resources: {requests: {memory: 1Gi}}, storage: {etcd: {resources: {requests: {memory: 128Mi}}}}'
    names: "exceeded quota: share"
    advises: quota
    remedy: |
      kubectl patch quota share --type merge -p 'spec: {hard: {requests.memory: 4Gi}}'
  - name: admission-policy
    heading: A policy that demands a label
    cause: |
      require_label team
      create
    names: the label team is required
    advises: podTemplate
    remedy: |
      labelled='podTemplate: {metadata: {labels: {team: shop}}}'
      change "$labelled, storage: {etcd: {$labelled}}"
  - name: large-request
    heading: A request that no node can meet
    cause: |
      create 'resources: {requests: {memory: 512Ti}}'
    names: Insufficient memory
    advises: lower the requests
    remedy: |
      change 'resources: {requests: {memory: 512Mi}}'
  - name: memory-limit
    heading: A memory limit that is too low
    cause: |
      create 'resources: {limits: {memory: 20Mi}}'
    names: OOMKilled
    advises: Raise the memory limit
    remedy: |
      change 'resources: {limits: {memory: 2Gi}}'
  - name: etcd-image
    heading: An etcd image that cannot be pulled
    cause: |
      create "storage: {etcd: {image: '$NOWHERE:5000/etcd:v3.7.1'}}"
    names: 5000/etcd
    advises: spec.storage.etcd.image
    remedy: |
      change 'storage: {etcd: {image: "quay.io/k0sproject/etcd:v3.7.1"}}'
  - name: pod-security
    heading: A namespace with restricted Pod Security
    cause: |
      kubectl label namespace "$NAMESPACE" pod-security.kubernetes.io/enforce=restricted
      create
    names: PodSecurity
    advises: baseline
    remedy: kubectl label namespace "$NAMESPACE" pod-security.kubernetes.io/enforce=baseline --overwrite
  - name: node-port
    heading: A node port that is taken
    cause: |
      kubectl create service nodeport web --tcp 80 --node-port 30070
      create 'service: {type: NodePort, apiPort: 30070, konnectivityPort: 30071}'
    names: "30070"
    advises: Choose another port
    remedy: |
      change 'service: {apiPort: 30072}'
  - name: address-nowhere
    heading: An address that leads nowhere
    cause: |
      create "externalAddress: $NOWHERE"
    names: .250:30443
    advises: Correct the address
    remedy: &balancers-address |
      change "externalAddress: $(kubectl get services -o 'jsonpath={.items[*].status.loadBalancer.ingress[0].ip}')"
  - name: address-foreign
    heading: An address that leads to another cluster
    cause: |
      create "externalAddress: $NODE, service: {apiPort: 6443}"
    names: certificate
    advises: Correct the address
    remedy: *balancers-address
  - name: node-mask-new
    heading: A component that has never worked
    cause: |
      create 'k0sConfig: {spec: {controllerManager: {extraArgs: {node-cidr-mask-size: "8"}}}}'
    names: node-cidr-mask-size
    advises: Correct
    remedy: |
      configure 'controllerManager: {extraArgs: {node-cidr-mask-size: "24"}}'

- cluster: metal
  track: 3
  hosts: 4
  on-machines: true
  create: |
    mv objects/PooledRemoteMachine-metal-host-3.json spare.json
    create
    kubectl wait k0scontrolplane/metal --for 'jsonpath={.status.readyReplicas}=3' --timeout 10m
  faults:
  - {<<: *scheduler-flag, name: scheduler-flag-machines, heading: A mistyped scheduler flag on machines}
  - {<<: *node-mask, name: node-mask-machines, heading: A wrong node mask on machines}
  - {<<: *worker-profile, name: worker-profile-machines}
  - name: controller-stopped
    heading: k0s is stopped on a controller
    cause: on 1 'systemctl stop k0scontroller'
    names: k0scontroller
    advises: on the host
    remedy: on 1 'systemctl start k0scontroller'
  - name: balancer-down
    heading: A load balancer that does not answer
    cause: balancer STOP
    names: ":6443"
    advises: load balancer
    remedy: balancer CONT
  - name: pool-empty
    heading: A pool without a free host
    cause: kubectl scale machinedeployment metal-workers --replicas 1
    names: no free host
    advises: add a PooledRemoteMachine to it
    remedy: kubectl apply -f spare.json

- cluster: yard
  track: 3
  hosts: 1
  create: create
  faults:
  - name: ssh-key
    heading: An SSH key that the host refuses
    cause: |
      ssh-keygen -q -t ed25519 -N '' -f other
      kubectl create secret generic other --from-file value=other
      add_worker '' 'sshKeyRef: {name: other}'
    names: refuses user
    advises: Add the public key
    remedy: |
      on 0 "echo '$(cat other.pub)' >>.ssh/authorized_keys"
    afterwards: remove_worker
  - name: failing-command
    heading: A bootstrap command that fails
    cause: |
      add_worker 'preK0sCommands: [mount-data-disk]'
    names: mount-data-disk
    advises: k0smotron.io/retry-provision
    remedy: |
      on 0 'ln -s /bin/true /usr/local/bin/mount-data-disk'
      kubectl annotate remotemachine yard-worker-0 k0smotron.io/retry-provision=true
    afterwards: remove_worker
  - name: file-missing
    heading: A file whose Secret is missing
    cause: |
      add_worker 'files: [{path: /etc/motd, contentFrom: {secretRef: {name: greeting, key: text}}}]'
    names: greeting
    advises: Create the missing Secret
    remedy: kubectl create secret generic greeting --from-literal text=welcome
    afterwards: remove_worker
  - name: role-label
    heading: A label that stops the kubelet
    cause: |
      add_worker "args: [$WORKER_ARGS, --labels=node-role.kubernetes.io/oven=true]"
    names: node-role.kubernetes.io/oven
    advises: replace the Machine
    remedy: remove_worker; add_worker
    afterwards: remove_worker
  - name: no-cni
    heading: No network plugin
    cause: |
      on 0 'mv /etc/cni/net.d/10-bridge.conflist /root'
      add_worker
    names: cni plugin not initialized
    advises: Install a CNI
    remedy: on 0 'cp /root/10-bridge.conflist /etc/cni/net.d'
    afterwards: remove_worker
  - name: konnectivity-port
    heading: A closed konnectivity port
    cause: |
      on 0 'for chain in OUTPUT PREROUTING; do iptables -t raw -A $chain -p tcp --dport 30132 -j DROP; done'
      add_worker
    names: onnectivity
    advises: let the workers reach port 30132
    remedy: on 0 'iptables -t raw -F'
  - name: drain-blocked
    heading: A PodDisruptionBudget that blocks a drain
    cause: |
      kubectl get machine yard-worker-0 || add_worker
      run Deployment database
      inside create poddisruptionbudget database --selector app=database --min-available 1
      inside rollout status deployment/database
      kubectl delete machine yard-worker-0 --wait=false
    names: disruption budget
    advises: PodDisruptionBudget
    remedy: |
      inside delete poddisruptionbudget database
      kubectl wait machine/yard-worker-0 --for delete --timeout 3m
