# What a user of the Go implementation applies. Each cluster has several traits, because even an idle k0s costs CPU.
# The test adds the version, flags and Cluster API's objects.
apiVersion: controlplane.cluster.x-k8s.io/v1beta2
kind: K0smotronControlPlane
metadata: {name: shop}
spec:
  ingress:
    apiHost: shop-api.gateway.svc.cluster.local
    konnectivityHost: shop-agents.gateway.svc.cluster.local
    port: 8443
    className: traefik
    annotations: {nginx.ingress.kubernetes.io/ssl-passthrough: "true"}
---
# Two replicas get three etcd members. The label replaces k0smotron's own in Go's selectors.
apiVersion: k0smotron.io/v1beta2
kind: Cluster
metadata: {name: trio, labels: {app: billing}}
spec:
  replicas: 2
  service: {type: NodePort, apiPort: 30060, konnectivityPort: 30061}
  storage:
    etcd:
      image: quay.io/k0sproject/etcd:v3.7.1
      autoDeletePVCs: true
      defragJob: {enabled: true, schedule: "0 0 29 2 *", rule: "dbQuotaUsage > 0.8", image: "testbed.local/never-run:1"}
---
apiVersion: k0smotron.io/v1beta2
kind: Cluster
metadata: {name: lite}
spec:
  service: {type: NodePort, apiPort: 30062, konnectivityPort: 30063}
  storage: {type: kine}
  persistence:
    type: pvc
    autoDeletePVCs: true
    persistentVolumeClaim:
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
---
apiVersion: k0smotron.io/v1beta2
kind: JoinTokenRequest
metadata: {name: lite}
spec: {clusterName: lite, expiry: 24h}
---
apiVersion: k0smotron.io/v1beta2
kind: Cluster
metadata: {name: sql}
spec:
  service: {type: ClusterIP}
  storage:
    type: kine
    kine: {dataSourceSecretName: postgres}
---
apiVersion: k0smotron.io/v1beta2
kind: Cluster
metadata: {name: nats}
spec:
  service: {type: LoadBalancer}
  storage: {type: nats}
---
# For 1.10, whose default version of etcd the test bed lacks.
apiVersion: controlplane.cluster.x-k8s.io/v1beta1
kind: K0smotronControlPlane
metadata: {name: blog}
spec:
  service: {type: NodePort, apiPort: 30064, konnectivityPort: 30065}
  etcd: {image: "quay.io/k0sproject/etcd:v3.7.1"}
