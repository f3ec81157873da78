# A Helm template: a webhook that labels pods, and a test that calls it from the other worker.
{{- $certificate := genSelfSignedCert "app" nil (list "app.default.svc") 1 }}
apiVersion: v1
kind: Secret
metadata: {name: app}
data:
  tls.crt: {{ b64enc $certificate.Cert }}
  tls.key: {{ b64enc $certificate.Key }}
---
apiVersion: v1
kind: Service
metadata: {name: app}
spec:
  selector: {app: app}
  ports: [{port: 443}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: app}
spec:
  selector:
    matchLabels: {app: app}
  template:
    metadata:
      labels: {app: app}
    spec:
      containers:
      - name: app
        image: {{ .Values.image }}
        command: [/agnhost, webhook, --tls-cert-file=/tls/tls.crt, --tls-private-key-file=/tls/tls.key]
        readinessProbe:
          httpGet: {path: /readyz, port: 443, scheme: HTTPS}
          periodSeconds: 1
        volumeMounts: [{name: tls, mountPath: /tls}]
      volumes:
      - name: tls
        secret: {secretName: app}
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata: {name: app}
webhooks:
- name: app.example.test
  admissionReviewVersions: [v1]
  sideEffects: None
  objectSelector:
    matchLabels: {app: test}
  rules: [{apiGroups: [""], apiVersions: [v1], resources: [pods], operations: [CREATE]}]
  clientConfig:
    service: {name: app, namespace: default, path: /add-label}
    caBundle: {{ b64enc $certificate.Cert }}
---
apiVersion: v1
kind: Pod
metadata:
  name: test
  labels: {app: test}
  annotations: {helm.sh/hook: test}
spec:
  restartPolicy: Never
  affinity:
    podAntiAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
      - topologyKey: kubernetes.io/hostname
        labelSelector:
          matchLabels: {app: app}
  containers:
  - name: test
    image: {{ .Values.image }}
    env:
    - name: ADDED
      valueFrom:
        fieldRef: {fieldPath: "metadata.labels['added-label']"}
    command:
    - /busybox
    - sh
    - -ec
    - /agnhost connect --timeout 10s app:443; [ "$ADDED" = yes ]; echo the webhook has labelled this pod
