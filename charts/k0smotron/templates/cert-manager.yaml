{{- $enabled := (.Values.certManager).enabled | default false }}
{{- /* If the two charts disagreed, the pods would be ready while v1beta1 fails. A parent chart changes both at once. */}}
{{- with (lookup "apiextensions.k8s.io/v1" "CustomResourceDefinition" "" "jointokenrequests.k0smotron.io").metadata }}
  {{- $injected := eq (dig "annotations" "cert-manager.io/inject-ca-from" "" .) "k0smotron/k0smotron-manager" }}
  {{- if and (ne $injected $enabled) (ne (dig "annotations" "meta.helm.sh/release-name" "" .) $.Release.Name) }}
    {{- fail (printf "certManager.enabled is %t here, but %t for the CRDs; give both charts the same value, k0smotron-crds first" $enabled $injected) }}
  {{- end }}
{{- end }}

{{- if $enabled }}
{{- $labels := include "k0smotron.labels" . }}
{{- $issuer := .Values.certManager.issuerRef }}
{{- if $issuer }}
{{- $_ := required "certManager.issuerRef.name is missing; name the issuer, or remove issuerRef" $issuer.name }}
{{- else }}
{{- /* A CA of its own keeps the CA bundles valid while a renewed certificate is on its way into the pods. */}}
{{- $issuer = dict "name" "k0smotron-webhook-authority" }}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata: {name: k0smotron-self-signed, namespace: k0smotron, labels: {{ $labels }}}
spec:
  selfSigned: {}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {name: {{ $issuer.name }}, namespace: k0smotron, labels: {{ $labels }}}
spec:
  isCA: true
  commonName: {{ $issuer.name }}
  duration: 87600h0m0s
  privateKey: {algorithm: ECDSA, rotationPolicy: Never}
  secretName: {{ $issuer.name }}
  issuerRef: {name: k0smotron-self-signed}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata: {name: {{ $issuer.name }}, namespace: k0smotron, labels: {{ $labels }}}
spec:
  ca: {secretName: {{ $issuer.name }}}
{{- end }}

{{- $services := dict "manager" "k0smotron-webhook-service" }}
{{- if .Values.runtimeExtension.enabled }}{{ $_ := set $services "extension-webhook-server" "extension-webhook-service" }}{{ end }}
{{- range $container, $service := $services }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {name: k0smotron-{{ $container }}, namespace: k0smotron, labels: {{ $labels }}}
spec:
  commonName: {{ $service }}.k0smotron.svc
  dnsNames: [{{ $service }}.k0smotron.svc]
  usages: [digital signature, key encipherment, server auth]
  privateKey: {rotationPolicy: Always}
  secretName: k0smotron-{{ $container }}-cert
  issuerRef: {{ toJson $issuer }}
{{- end }}
{{- end }}
