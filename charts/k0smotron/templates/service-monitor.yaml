{{- if (.Values.serviceMonitor).enabled }}
{{- $labels := include "k0smotron.labels" . }}
{{- $scraper := "k0smotron-metrics-scraper" }}
{{- $plain := false }}
{{- range .Values.extraArgs }}
  {{- if has . (list "--insecure-diagnostics" "--insecure-diagnostics=true" "--metrics-secure=false") }}{{ $plain = true }}{{ end }}
{{- end }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: k0smotron
  namespace: k0smotron
  labels: {{ mergeOverwrite (fromJson $labels) (.Values.serviceMonitor.labels | default dict) | toJson }}
spec:
  selector:
    matchLabels: {app.kubernetes.io/name: k0smotron, app.kubernetes.io/component: manager}
  endpoints:
  - port: metrics
    path: /metrics
    {{- /* The label `namespace` of a metric is that of a user's object, not that of the manager. */}}
    honorLabels: true
    {{- range $field, $value := omit .Values.serviceMonitor "enabled" "labels" }}
    {{- if $value }}
    {{ $field }}: {{ toJson $value }}
    {{- end }}
    {{- end }}
    scheme: {{ ternary "http" "https" $plain }}
{{- if not $plain }}
    {{- /* Each process signs its own certificate. That is why it gets a token for metrics only, not that of Prometheus. */}}
    tlsConfig: {insecureSkipVerify: true}
    authorization:
      credentials: {name: {{ $scraper }}, key: token}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: {{ $scraper }}, namespace: k0smotron, labels: {{ $labels }}}
automountServiceAccountToken: false
---
apiVersion: v1
kind: Secret
type: kubernetes.io/service-account-token
metadata:
  name: {{ $scraper }}
  namespace: k0smotron
  labels: {{ $labels }}
  annotations: {kubernetes.io/service-account.name: {{ $scraper }}}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: {{ $scraper }}, labels: {{ $labels }}}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: k0smotron-metrics-reader}
subjects:
- {kind: ServiceAccount, name: {{ $scraper }}, namespace: k0smotron}
{{- end }}
{{- end }}
