{{- /* The labels of objects that the bundles do not have. */}}
{{- define "k0smotron.labels" -}}
{"app.kubernetes.io/name": "k0smotron", "app.kubernetes.io/part-of": "k0smotron", "app.kubernetes.io/managed-by": "Helm"}
{{- end }}

{{- /* Connects an object of a bundle to the Certificates in cert-manager.yaml, which are named after the containers. */}}
{{- define "k0smotron.useCertManager" }}
  {{- if eq .kind "ValidatingWebhookConfiguration" }}
    {{- $_ := merge .metadata (dict "annotations" (dict "cert-manager.io/inject-ca-from" "k0smotron/k0smotron-manager")) }}
  {{- else if eq .kind "ExtensionConfig" }}
    {{- $_ := set .metadata.annotations "runtime.cluster.x-k8s.io/inject-ca-from-secret" "k0smotron/k0smotron-extension-webhook-server-cert" }}
  {{- else if eq .kind "Deployment" }}
    {{- $container := first .spec.template.spec.containers }}
    {{- $_ := set $container "args" (append (without $container.args "--webhook-certs=self") "--webhook-certs=files") }}
    {{- range .spec.template.spec.volumes }}
      {{- /* The Secret is not optional, so that the pod's events say what it is waiting for. */}}
      {{- if eq .name "cert" }}{{ $_ := set . "secret" (dict "secretName" (printf "k0smotron-%s-cert" $container.name)) }}{{ end }}
    {{- end }}
  {{- end }}
{{- end }}
