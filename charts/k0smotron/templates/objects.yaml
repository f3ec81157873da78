{{- /* The objects are those that the manager prints. This changes only what values may change. */ -}}
{{- $objects := .Files.Get (printf "objects/%s.json" .Values.mode) | fromJsonArray }}
{{- if .Values.runtimeExtension.enabled }}
  {{- range .Files.Get "objects/runtime-extension.json" | fromJsonArray }}
    {{- if ne .kind "Namespace" }}{{ $objects = append $objects . }}{{ end }}
  {{- end }}
{{- end }}

{{- range $objects }}
  {{- $_ := set .metadata.labels "app.kubernetes.io/managed-by" "Helm" }}
  {{- /* The namespace of the release exists before the chart is installed, and Helm would refuse to take it over. */}}
  {{- $exists := and (eq .kind "Namespace") (eq .metadata.name $.Release.Namespace) }}
  {{- $unwanted := and (eq .kind "NetworkPolicy") (not $.Values.networkPolicy.enabled) }}
  {{- if eq .kind "Deployment" }}
    {{- $_ := include "k0smotron.changeDeployment" (dict "spec" .spec "values" $.Values) }}
    {{- if gt (int .spec.replicas) 1 }}
---
{{ dict "apiVersion" "policy/v1" "kind" "PodDisruptionBudget" "metadata" .metadata "spec" (dict "maxUnavailable" 1 "selector" .spec.selector) | toYaml }}
    {{- end }}
  {{- end }}
  {{- if not (or $exists $unwanted) }}
---
{{ toYaml . }}
  {{- end }}
{{- end }}
