{{- if .Values.configSecret.create }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ .Values.configSecret.name | required "configSecret.create needs a name; set configSecret.name" | quote }}
  namespace: {{ .Values.configSecret.namespace | default .Release.Namespace | quote }}
data:
  {{- range $variable, $value := .Values.config }}
  {{ $variable | quote }}: {{ toString $value | b64enc | quote }}
  {{- end }}
{{- else if .Values.config }}
{{- fail "config would have no effect; set configSecret.create and configSecret.name, or put the variables into your own Secret" }}
{{- end }}
