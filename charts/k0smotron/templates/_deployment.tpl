{{- define "k0smotron.changeDeployment" }}
  {{- $values := .values }}
  {{- $pod := .spec.template.spec }}
  {{- $container := first $pod.containers }}

  {{- $released := mustRegexFind ":[^:/]+$" $container.image }}
  {{- $repository := $values.image.repository | default (trimSuffix $released $container.image) }}
  {{- $_ := set $container "image" (printf "%s:%s" $repository ($values.image.tag | default (trimPrefix ":" $released))) }}
  {{- $_ := mergeOverwrite $container.resources ($values.resources | default dict) }}
  {{- $_ := mergeOverwrite $pod.nodeSelector ($values.nodeSelector | default dict) }}
  {{- $_ := set $pod "tolerations" (concat $pod.tolerations ($values.tolerations | default list)) }}

  {{- $_ := set .spec "replicas" (int $values.replicas) }}
  {{- if gt .spec.replicas 1 }}
    {{- $apart := dict "weight" 100 "podAffinityTerm" (dict "topologyKey" "kubernetes.io/hostname" "labelSelector" .spec.selector) }}
    {{- $_ := set $pod "affinity" (dict "podAntiAffinity" (dict "preferredDuringSchedulingIgnoredDuringExecution" (list $apart))) }}
  {{- end }}
  {{- range $field, $value := pick $values "affinity" "priorityClassName" "imagePullSecrets" }}
    {{- if $value }}{{ $_ := set $pod $field $value }}{{ end }}
  {{- end }}

  {{- if eq $container.name "manager" }}
    {{- $gates := list }}
    {{- range $gate, $enabled := $values.featureGates }}{{ $gates = append $gates (printf "%s=%t" $gate $enabled) }}{{ end }}
    {{- $flags := dict
      "feature-gates" (join "," $gates)
      "watch-filter" $values.watchFilter
      "namespace" (join "," $values.namespaces)
      "log-level" $values.logLevel
      "image-registry" $values.images.registry
      "webhook-certs" (ternary "files" "" (eq $values.webhooks.certs "files"))
    }}
    {{- if or $values.watchFilter $values.namespaces }}
      {{- /* The manager would derive the name of its Lease from these, so two would lead during an upgrade that changes
      them. These are the names that it uses without them. */}}
      {{- $leases := dict "all" "d41d8cd98f00b204e9800998ecf8427e" "standalone" "083a7d1ebf6f499af0c1b1bb489b4941" }}
      {{- $_ := set $flags "leader-election-id" (printf "%s.k0smotron.io" (get $leases $values.mode)) }}
    {{- end }}
    {{- range $flag, $value := $flags }}
      {{- if $value }}{{ $_ := set $container "args" (append $container.args (printf "--%s=%s" $flag $value)) }}{{ end }}
    {{- end }}
    {{- $_ := set $container "args" (concat $container.args ($values.extraArgs | default list)) }}
    {{- $_ := set $container "env" (concat $container.env ($values.extraEnv | default list)) }}
  {{- end }}
{{- end }}
