# The same objects as in v1beta1.yaml.
apiVersion: k0smotron.io/v1beta2
kind: Cluster
metadata:
  name: etcd
spec:
  version: v1.34.1-k0s.0
  replicas: 3
  controlPlaneFlags: ["--disable-components=metrics-server"]
  service:
    type: LoadBalancer
    annotations:
      load-balancer.example.com/location: fsn1
    labels: {}
  storage:
    etcd:
      args: []
      persistence:
        size: 2Gi
        storageClass: fast
      resources:
        requests: {cpu: 1, memory: 256Mi}
  k0sConfig:
    apiVersion: k0s.k0sproject.io/v1beta1
    kind: ClusterConfig
    spec:
      telemetry: {enabled: false}
      workerProfiles:
      - name: large
        values: {memoryThrottlingFactor: 0.85, maxPods: 250, systemReserved: {}}
---
apiVersion: k0smotron.io/v1beta2
kind: Cluster
metadata:
  name: sql
spec:
  version: v1.34.1+k0s.0
  storage:
    type: kine
    kine:
      dataSourceSecretName: database
  remoteHostCluster:
    kubeconfigRef: {name: hosting, namespace: default}
  persistence:
    type: emptyDir
  manifests:
  - name: cloud-controller
    configMap: {name: cloud-controller}
  mounts: []
---
apiVersion: k0smotron.io/v1beta2
kind: Cluster
metadata:
  name: empty
  labels: {team: platform}
spec: {}
---
apiVersion: k0smotron.io/v1beta2
kind: Cluster
metadata:
  name: bare
  labels: {team: platform}
---
apiVersion: k0smotron.io/v1beta2
kind: JoinTokenRequest
metadata:
  name: worker
  annotations:
    k0smotron.io/cluster-ref-namespace: default
spec:
  clusterName: etcd
  expiry: 1h
---
apiVersion: k0smotron.io/v1beta2
kind: JoinTokenRequest
metadata:
  name: other
  annotations:
    k0smotron.io/cluster-ref-namespace: platform
spec:
  clusterName: sql
  role: worker
---
apiVersion: controlplane.cluster.x-k8s.io/v1beta2
kind: K0smotronControlPlane
metadata:
  name: etcd
spec:
  version: v1.34.1-k0s.0
  replicas: 3
  controlPlaneFlags: ["--disable-components=metrics-server"]
  service:
    type: LoadBalancer
    annotations:
      load-balancer.example.com/location: fsn1
    labels: {}
  storage:
    etcd:
      args: []
      persistence:
        size: 2Gi
        storageClass: fast
      resources:
        requests: {cpu: 1, memory: 256Mi}
  k0sConfig:
    apiVersion: k0s.k0sproject.io/v1beta1
    kind: ClusterConfig
    spec:
      telemetry: {enabled: false}
      workerProfiles:
      - name: large
        values: {memoryThrottlingFactor: 0.85, maxPods: 250, systemReserved: {}}
---
apiVersion: controlplane.cluster.x-k8s.io/v1beta2
kind: K0smotronControlPlane
metadata:
  name: sql
spec:
  version: v1.34.1+k0s.0
  storage:
    type: kine
    kine:
      dataSourceSecretName: database
  remoteHostCluster:
    kubeconfigRef: {name: hosting, namespace: default}
  persistence:
    type: emptyDir
  manifests:
  - name: cloud-controller
    configMap: {name: cloud-controller}
  mounts: []
---
apiVersion: controlplane.cluster.x-k8s.io/v1beta2
kind: K0smotronControlPlaneTemplate
metadata:
  name: etcd
spec:
  template:
    spec:
      version: v1.34.1-k0s.0
      replicas: 3
      controlPlaneFlags: ["--disable-components=metrics-server"]
      service:
        type: LoadBalancer
        annotations:
          load-balancer.example.com/location: fsn1
        labels: {}
      storage:
        etcd:
          args: []
          persistence:
            size: 2Gi
            storageClass: fast
          resources:
            requests: {cpu: 1, memory: 256Mi}
      k0sConfig:
        apiVersion: k0s.k0sproject.io/v1beta1
        kind: ClusterConfig
        spec:
          telemetry: {enabled: false}
          workerProfiles:
          - name: large
            values: {memoryThrottlingFactor: 0.85, maxPods: 250, systemReserved: {}}
---
apiVersion: controlplane.cluster.x-k8s.io/v1beta2
kind: K0smotronControlPlaneTemplate
metadata:
  name: sql
spec:
  template:
    spec:
      version: v1.34.1+k0s.0
      storage:
        type: kine
        kine:
          dataSourceSecretName: database
      remoteHostCluster:
        kubeconfigRef: {name: hosting, namespace: default}
      persistence:
        type: emptyDir
      manifests:
      - name: cloud-controller
        configMap: {name: cloud-controller}
      mounts: []
---
apiVersion: controlplane.cluster.x-k8s.io/v1beta2
kind: K0sControlPlane
metadata:
  name: commands
spec:
  version: v1.34.1+k0s.0
  replicas: 3
  updateStrategy: Recreate
  k0sConfigSpec:
    args: ["--labels=zone=a"]
    preK0sCommands:
    - apt-get update && apt-get install -y open-iscsi
    - |
      echo "it's ${HOSTNAME}" > /etc/motd
    postK0sCommands: []
    provisioner:
      customUserDataRef:
        secretRef: {name: user-data, key: value}
    files:
    - path: /etc/sysctl.d/k0s.conf
      content: "vm.max_map_count = 262144\n"
      permissions: "0644"
  machineTemplate:
    infrastructureRef:
      apiVersion: infrastructure.cluster.x-k8s.io/v1beta1
      kind: RemoteMachineTemplate
      name: edge
      namespace: default
---
apiVersion: controlplane.cluster.x-k8s.io/v1beta2
kind: K0sControlPlane
metadata:
  name: flatcar
spec:
  version: v1.34.1+k0s.0
  k0sConfigSpec:
    k0sInstallDir: /opt/bin
    provisioner:
      type: ignition
      ignition:
        variant: flatcar
        version: 1.1.0
  machineTemplate:
    infrastructureRef:
      apiVersion: infrastructure.cluster.x-k8s.io/v1beta1
      kind: RemoteMachineTemplate
      name: edge
      namespace: default
    spec:
      readinessGates:
      - conditionType: Patched
---
apiVersion: controlplane.cluster.x-k8s.io/v1beta2
kind: K0sControlPlaneTemplate
metadata:
  name: commands
spec:
  template:
    spec:
      k0sConfigSpec:
        args: ["--labels=zone=a"]
        preK0sCommands:
        - apt-get update && apt-get install -y open-iscsi
        - |
          echo "it's ${HOSTNAME}" > /etc/motd
        postK0sCommands: []
        provisioner:
          customUserDataRef:
            secretRef: {name: user-data, key: value}
        files:
        - path: /etc/sysctl.d/k0s.conf
          content: "vm.max_map_count = 262144\n"
          permissions: "0644"
      machineTemplate:
        nodeDrainTimeout: 10m
---
apiVersion: controlplane.cluster.x-k8s.io/v1beta2
kind: K0sControlPlaneTemplate
metadata:
  name: flatcar
spec:
  template:
    spec:
      k0sConfigSpec:
        k0sInstallDir: /opt/bin
        provisioner:
          type: ignition
          ignition:
            variant: flatcar
            version: 1.1.0
---
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: K0sControllerConfig
metadata:
  name: commands
spec:
  version: v1.34.1+k0s.0
  args: ["--labels=zone=a"]
  preK0sCommands:
  - apt-get update && apt-get install -y open-iscsi
  - |
    echo "it's ${HOSTNAME}" > /etc/motd
  postK0sCommands: []
  provisioner:
    customUserDataRef:
      secretRef: {name: user-data, key: value}
  files:
  - path: /etc/sysctl.d/k0s.conf
    content: "vm.max_map_count = 262144\n"
    permissions: "0644"
---
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: K0sControllerConfig
metadata:
  name: flatcar
spec:
  version: v1.34.1+k0s.0
  k0sInstallDir: /opt/bin
  provisioner:
    type: ignition
    ignition:
      variant: flatcar
      version: 1.1.0
---
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: K0sWorkerConfig
metadata:
  name: commands
spec:
  version: v1.34.1+k0s.0
  args: ["--labels=zone=a"]
  preK0sCommands:
  - apt-get update && apt-get install -y open-iscsi
  - |
    echo "it's ${HOSTNAME}" > /etc/motd
  postK0sCommands: []
  provisioner:
    customUserDataRef:
      secretRef: {name: user-data, key: value}
  files:
  - path: /etc/sysctl.d/k0s.conf
    content: "vm.max_map_count = 262144\n"
    permissions: "0644"
---
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: K0sWorkerConfig
metadata:
  name: windows
spec:
  version: v1.34.2+k0s.0
  k0sInstallDir: C:\k0s
  provisioner: {type: powershell, platform: windows}
---
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: K0sWorkerConfigTemplate
metadata:
  name: commands
spec:
  template:
    spec:
      version: v1.34.1+k0s.0
      args: ["--labels=zone=a"]
      preK0sCommands:
      - apt-get update && apt-get install -y open-iscsi
      - |
        echo "it's ${HOSTNAME}" > /etc/motd
      postK0sCommands: []
      provisioner:
        customUserDataRef:
          secretRef: {name: user-data, key: value}
      files:
      - path: /etc/sysctl.d/k0s.conf
        content: "vm.max_map_count = 262144\n"
        permissions: "0644"
---
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: K0sWorkerConfigTemplate
metadata:
  name: flatcar
spec:
  template:
    spec:
      k0sInstallDir: /opt/bin
      provisioner:
        type: ignition
        ignition:
          variant: flatcar
          version: 1.1.0
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: RemoteMachine
metadata:
  name: ssh
spec:
  address: 192.0.2.10
  user: ubuntu
  useSudo: true
  sshKeyRef: {name: ssh-key}
  cleanUpCommands: ["k0s stop", "k0s reset"]
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: RemoteMachine
metadata:
  name: pooled
spec:
  pool: edge
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: PooledRemoteMachine
metadata:
  name: ssh
spec:
  pool: edge
  machine:
    address: 192.0.2.10
    user: ubuntu
    useSudo: true
    sshKeyRef: {name: ssh-key}
    cleanUpCommands: ["k0s stop", "k0s reset"]
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: PooledRemoteMachine
metadata:
  name: plain
spec:
  pool: edge
  machine: {address: edge-2.example.com, port: 2222, sshKeyRef: {name: ssh-key}}
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: RemoteMachineTemplate
metadata:
  name: edge
spec:
  template:
    spec:
      pool: edge
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: RemoteMachineTemplate
metadata:
  name: job
spec:
  template:
    spec:
      pool: edge
      provisionJob:
        sshCommand: tsh ssh
        jobSpecTemplate:
          spec:
            template:
              spec:
                restartPolicy: Never
                containers:
                - name: ssh
                  image: example.com/tsh:1
                  resources: {limits: {cpu: 2}}
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: RemoteCluster
metadata:
  name: endpoint
spec:
  controlPlaneEndpoint:
    host: 192.0.2.1
    port: 6443
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: RemoteCluster
metadata:
  name: empty
  labels: {team: platform}
spec: {}
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: RemoteClusterTemplate
metadata:
  name: empty
  labels: {team: platform}
spec:
  template:
    spec: {}
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: RemoteClusterTemplate
metadata:
  name: labelled
spec:
  template:
    metadata:
      labels: {site: edge}
    spec:
      controlPlaneEndpoint: {host: api.example.com, port: 443}
