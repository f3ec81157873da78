# With these defaults, the two charts contain the objects of install.yaml. They are always in the namespace k0smotron.

# all: every controller; those for Cluster API start when that is installed. standalone: only hosted control planes of
# k0smotron.io. To change it, uninstall this chart first, because the selector of the Deployment differs.
mode: all
runtimeExtension:
  # Updates workers in place. Cluster API must be installed, with its feature gates RuntimeSDK and InPlaceUpdates.
  enabled: false

image:
  # Empty values mean those of the release.
  repository: ""
  tag: ""
imagePullSecrets: []
images:
  # Replaces the registry of the default images of k0s and etcd, for new hosted control planes.
  registry: ""
  # A repository of k0s images whose pods share their binaries, for new hosted control planes. If it is empty, a released chart
  # uses the published images. '""' gives new control planes the official image.
  unpackedK0s: ""

# With more than one, a PodDisruptionBudget is added, and the pods prefer different nodes. Only one of them leads.
replicas: 1
# These are merged into the requests and limits of the release.
resources: {}
nodeSelector: {}
# These take precedence over the built-in ones: control plane nodes, and ten seconds on an unreachable node.
tolerations: []
affinity: {}
priorityClassName: ""
networkPolicy:
  enabled: true

# Each field replaces the default one. The defaults meet the Pod Security level restricted. They leave the user to the
# image (65532) or to OpenShift.
podSecurityContext: {}
securityContext: {}

# HTTP_PROXY, HTTPS_PROXY and NO_PROXY of the containers; see docs/install/README.md#proxies.
proxy:
  # Reach workload clusters through httpsProxy. Without this, the variables apply only to sts.url.
  workloadClusters: false
  httpProxy: ""
  httpsProxy: ""
  # Separated by commas.
  noProxy: ""

certManager:
  # cert-manager issues the webhook certificates, whatever webhooks.certs says. Set it for the chart k0smotron-crds first.
  enabled: false
  # An issuer that fills in ca.crt, such as {kind: ClusterIssuer, name: company-ca}. Without one, the chart adds its own CA.
  issuerRef: {}

serviceMonitor:
  # Lets the Prometheus operator scrape the manager, with a ServiceAccount for that purpose.
  enabled: false
  # For the serviceMonitorSelector of your Prometheus.
  labels: {}
  # Empty values mean those of Prometheus.
  interval: ""
  scrapeTimeout: ""
  relabelings: []
  metricRelabelings: []
alerts:
  # A PrometheusRule. The labels are for the ruleSelector of your Prometheus.
  enabled: false
  labels: {}
dashboard:
  # A ConfigMap for Grafana's dashboard sidecar, with grafana_dashboard: "1" and these labels.
  enabled: false
  labels: {}

# The rest is for the manager only. For example: {InPlaceUpdates: true}
featureGates: {}
# Handle only objects with the label cluster.x-k8s.io/watch-filter and this value.
watchFilter: ""
# Handle only these namespaces. The rights of the manager stay the same.
namespaces: []
logLevel: ""
webhooks:
  # self: the manager makes its own certificate. files: it uses the Secret k0smotron-webhook-server-cert.
  certs: self
sts:
  # For backups without stored keys, such as https://sts.eu-west-1.amazonaws.com; see docs/operate/backups.md#backups-without-stored-keys.
  url: ""
  # Empty means sts.amazonaws.com.
  audience: ""
  # PEM. Empty means the public CAs.
  ca: ""
extraArgs: []
extraEnv: []
