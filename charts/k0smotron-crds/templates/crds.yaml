{{- $text := .Subcharts.definitions.Files.Get (printf "%s.yaml" .Values.mode) | replace "managed-by: kustomize" "managed-by: Helm" }}
{{- if (.Values.certManager).enabled }}
  {{- $text = replace "\n  annotations:\n" "\n  annotations:\n    cert-manager.io/inject-ca-from: k0smotron/k0smotron-manager\n" $text }}
{{- end }}
{{- range splitList "\n---\n" $text }}
  {{- if contains "\nkind: CustomResourceDefinition\n" . }}
---
{{ . }}
  {{- end }}
{{- end }}
