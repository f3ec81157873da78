{{- range $kind, $own := dict "Bootstrap" .Values.bootstrap "ControlPlane" .Values.controlPlane "Infrastructure" .Values.infrastructure }}
{{- $given := dict "root" $ "own" ($own | default dict) }}
---
apiVersion: operator.cluster.x-k8s.io/v1alpha2
kind: {{ $kind }}Provider
metadata:
  name: {{ $.Values.name | quote }}
  namespace: {{ $.Release.Namespace | quote }}
  {{- if $.Values.configSecret.create }}
  {{- /* The operator compares the Secret only when a provider object changes, unless it has --watch-configsecret. */}}
  annotations: {checksum/config: {{ toJson $.Values.config | sha256sum | quote }}}
  {{- end }}
spec:
  version: {{ include "providers.version" $ | quote }}
  fetchConfig:
    oci: {{ printf "%s:%s" (include "providers.components" $) (include "providers.version" $) | quote }}
  {{- with $.Values.configSecret.name }}
  configSecret:
    name: {{ . | quote }}
    namespace: {{ $.Values.configSecret.namespace | default $.Release.Namespace | quote }}
  {{- end }}
  {{- with $given.own.manager }}
  manager: {{ toJson . }}
  {{- end }}
  deployment: {{ include "providers.deployment" $given }}
  {{- with include "providers.patches" $given | fromJsonArray }}
  patches: {{ toJson . }}
  {{- end }}
{{- end }}
