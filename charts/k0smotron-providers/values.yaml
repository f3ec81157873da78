# The name of the three provider objects. k0rdent's cluster templates need this one.
name: k0sproject-k0smotron
# The version of the providers, such as v3.0.0. Default: that of the chart.
version: ""
# The repository of the OCI artifact, without a tag. Begin it with http:// for a registry without TLS.
components: ""

# A Secret with clusterctl's variables, and OCI_USERNAME and OCI_PASSWORD for a private registry.
configSecret:
  name: ""
  # Default: the namespace of the release.
  namespace: ""
  # Creates it from `config`.
  create: false
config: {}

# Each takes `manager`, `deployment` and `patches`, as in the spec of a provider object.
bootstrap: {}
controlPlane: {}
infrastructure: {}

proxy:
  # Whether `global.proxy.secretName` applies.
  enabled: true

# k0rdent sets these.
global: {}
  # A mirror with capi/k0smotron and capi/cluster-api-provider-k0sproject-k0smotron-components. It overrides `components`.
  # registry: registry.example.com
  # imagePullSecrets: [{name: mirror}]
  # A Secret with HTTPS_PROXY and NO_PROXY, through which the managers reach workload clusters.
  # proxy: {secretName: proxy}
  # Annotates the Deployments for Reloader.
  # enableProvidersReload: true
