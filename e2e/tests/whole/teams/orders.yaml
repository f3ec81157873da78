# A team's namespace with objects that `kubectl get all` misses, or that cannot be created as they were read.
apiVersion: v1
kind: Namespace
metadata: {name: orders}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: coupons.example.com}
spec:
  group: example.com
  names: {kind: Coupon, plural: coupons}
  scope: Namespaced
  versions:
  - {name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: settings, namespace: orders}
data: {edition: old}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: prices, namespace: orders, labels: {lost: "true"}}
data: {tea: "3"}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: robot, namespace: orders, labels: {lost: "true"}}
---
apiVersion: v1
kind: Secret
metadata: {name: robot, namespace: orders, labels: {lost: "true"}, annotations: {kubernetes.io/service-account.name: robot}}
type: kubernetes.io/service-account-token
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data, namespace: orders, labels: {lost: "true"}}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
---
apiVersion: v1
kind: Service
metadata: {name: web, namespace: orders, labels: {lost: "true"}}
spec: {selector: {app: web}, ports: [{port: 80}]}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: web, namespace: orders, labels: {lost: "true"}}
spec: {defaultBackend: {service: {name: web, port: {number: 80}}}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: orders, labels: {lost: "true"}}
spec:
  replicas: 0
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {containers: [{name: web, image: localhost/web:1}]}
---
apiVersion: example.com/v1
kind: Coupon
metadata: {name: spring, namespace: orders, labels: {lost: "true"}}
spec: {percent: 10}
