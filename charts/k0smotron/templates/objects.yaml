{{- /* The objects are those that the manager prints. This changes only what values may change.
After `helm upgrade --reuse-values` a newer section of the values is absent, hence the form (.Values.section).field. */ -}}
{{- $objects := list }}
{{- range $bundle := compact (list .Values.mode (and .Values.runtimeExtension.enabled "runtime-extension")) }}
  {{- $text := $.Subcharts.definitions.Files.Get (printf "%s.yaml" $bundle) }}
  {{- range splitList "\n---\n" $text }}
    {{- $repeated := and (ne $bundle $.Values.mode) (contains "\nkind: Namespace\n" .) }}
    {{- if not (or $repeated (contains "\nkind: CustomResourceDefinition\n" .)) }}{{ $objects = append $objects (fromYaml .) }}{{ end }}
  {{- end }}
{{- end }}

{{- range $objects }}
  {{- $_ := set .metadata.labels "app.kubernetes.io/managed-by" "Helm" }}
  {{- /* The namespace of the release exists before the chart is installed, and Helm would refuse to take it over. */}}
  {{- $exists := and (eq .kind "Namespace") (eq .metadata.name $.Release.Namespace) }}
  {{- $unwanted := and (eq .kind "NetworkPolicy") (not $.Values.networkPolicy.enabled) }}
  {{- if ($.Values.certManager).enabled }}{{ $_ := include "k0smotron.useCertManager" . }}{{ end }}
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
