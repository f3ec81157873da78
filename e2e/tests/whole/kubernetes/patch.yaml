# All that the test bed adds to the output of `clusterctl generate cluster`. Maps are merged, and lists are extended.

# For every host's bootstrap configuration.
host:
  # Hosts have no internet access.
  downloadURL: $DOWNLOADS/k0s-{version}
  # The kernel may have cgroup v1.
  args: [--ignore-pre-flight-checks]
  files:
  - path: /etc/k0s/certs.d/_default/hosts.toml
    content: |
      server = "http://$REGISTRY"
  - path: /etc/k0s/containerd.d/test-bed.toml
    content: |
      version = 3
      [plugins."io.containerd.cri.v1.images".registry]
      config_path = "/etc/k0s/certs.d"
      [plugins."io.containerd.cri.v1.runtime"]
      # Hosts lack CAP_SYS_RESOURCE.
      restrict_oom_score_adj = true

# For the control plane's k0s configuration.
k0s:
  apiVersion: k0s.k0sproject.io/v1beta1
  kind: ClusterConfig
  spec:
    workerProfiles:
    - name: default
      values:
        failCgroupV1: false
        # Hosts see this computer's disk, which may be nearly full.
        evictionHard: {imagefs.available: 1%, nodefs.available: 1%, memory.available: 100Mi}
        imageGCHighThresholdPercent: 100
