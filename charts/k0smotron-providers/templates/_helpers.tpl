{{- define "providers.version" -}}
{{ .Values.version | default .Chart.AppVersion | required "version is empty, and a chart from a clone has none; set it to the tag of the components" }}
{{- end }}

{{- define "providers.components" -}}
{{- with .Values.global.registry -}}
{{ . }}/capi/cluster-api-provider-k0sproject-k0smotron-components
{{- else -}}
{{- if regexMatch "[^:/]/[^/]*[:@][^/]*$" .Values.components }}
{{- fail "components has a tag or a digest; remove it, and give the tag as version" }}
{{- end -}}
{{ trimPrefix "oci://" .Values.components | required "components is empty; set it to the repository to which you have pushed k0smotron-components.tar.gz" }}
{{- end }}
{{- end }}

{{- /* `spec.deployment` from the global values, and from a provider's own, which take precedence. */}}
{{- define "providers.deployment" }}
  {{- $values := .root.Values }}
  {{- $deployment := deepCopy (.own.deployment | default dict) }}
  {{- $manager := dict "name" "manager" }}
  {{- $others := list }}
  {{- range $deployment.containers }}
    {{- if eq .name "manager" }}{{ $manager = . }}{{ else }}{{ $others = append $others . }}{{ end }}
  {{- end }}
  {{- with $values.global.registry }}
    {{- $_ := merge $manager (dict "imageUrl" (printf "%s/capi/k0smotron:%s" . (include "providers.version" $.root))) }}
  {{- end }}
  {{- with and $values.proxy.enabled ($values.global.proxy).secretName }}
    {{- $secret := . }}
    {{- $env := list (dict "name" "K0SMOTRON_WORKLOAD_PROXY" "value" "true") }}
    {{- range list "HTTP_PROXY" "HTTPS_PROXY" "NO_PROXY" }}
      {{- $env = append $env (dict "name" . "valueFrom" (dict "secretKeyRef" (dict "name" $secret "key" . "optional" true))) }}
    {{- end }}
    {{- /* Of two variables with one name, the operator keeps the later. */}}
    {{- $_ := set $manager "env" (concat $env ($manager.env | default list)) }}
  {{- end }}
  {{- $_ := set $deployment "containers" (prepend $others $manager) }}
  {{- with concat ($values.global.imagePullSecrets | default list) ($deployment.imagePullSecrets | default list) }}
    {{- $_ := set $deployment "imagePullSecrets" (uniq .) }}
  {{- end }}
  {{- toJson $deployment }}
{{- end }}

{{- /* `spec.patches`: a provider's own, and those that follow from the global values. */}}
{{- define "providers.patches" }}
  {{- $global := .root.Values.global }}
  {{- $patches := .own.patches | default list }}
  {{- $target := dict "group" "apps" "kind" "Deployment" }}
  {{- /* The operator merges Deployments, so only an empty list removes former pull secrets. */}}
  {{- if and (hasKey $global "imagePullSecrets") (not $global.imagePullSecrets) (not (.own.deployment).imagePullSecrets) }}
    {{- $patch := list (dict "op" "add" "path" "/spec/template/spec/imagePullSecrets" "value" list) }}
    {{- $patches = append $patches (dict "target" $target "patch" (toJson $patch)) }}
  {{- end }}
  {{- if hasKey $global "enableProvidersReload" }}
    {{- $metadata := dict "annotations" (dict "reloader.stakater.com/auto" (toString $global.enableProvidersReload)) }}
    {{- $patch := dict "apiVersion" "apps/v1" "kind" "Deployment" "metadata" $metadata }}
    {{- $patches = append $patches (dict "target" $target "patch" (toJson $patch)) }}
  {{- end }}
  {{- toJson $patches }}
{{- end }}
