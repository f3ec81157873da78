{{- define "k0smotron.changeDeployment" }}
  {{- $values := .values }}
  {{- $pod := .spec.template.spec }}
  {{- $container := first $pod.containers }}

  {{- $released := mustRegexFind ":[^:/]+$" $container.image }}
  {{- $repository := $values.image.repository | default (trimSuffix $released $container.image) }}
  {{- $_ := set $container "image" (printf "%s:%s" $repository ($values.image.tag | default (trimPrefix ":" $released))) }}
  {{- $_ := mergeOverwrite $container.resources ($values.resources | default dict) }}
  {{- $_ := mergeOverwrite $pod.nodeSelector ($values.nodeSelector | default dict) }}
  {{- /* Kubernetes evicts by the first toleration that matches a taint. */}}
  {{- $_ := set $pod "tolerations" (concat ($values.tolerations | default list) $pod.tolerations) }}
  {{- range $field, $value := $values.podSecurityContext }}{{ $_ := set $pod.securityContext $field $value }}{{ end }}
  {{- range $field, $value := $values.securityContext }}{{ $_ := set $container.securityContext $field $value }}{{ end }}

  {{- $extraEnv := ternary ($values.extraEnv | default list) list (eq $container.name "manager") }}
  {{- with $values.proxy }}
    {{- /* Only commas separate the entries of the variable. */}}
    {{- $direct := regexSplit "[,\\s]" (.noProxy | default "") -1 | compact | join "," }}
    {{- $variables := dict "HTTP_PROXY" .httpProxy "HTTPS_PROXY" .httpsProxy "NO_PROXY" $direct }}
    {{- if .workloadClusters }}{{ $_ := set $variables "K0SMOTRON_WORKLOAD_PROXY" "true" }}{{ end }}
    {{- range $extraEnv }}{{ $_ := unset $variables .name }}{{ end }}
    {{- range $name, $value := $variables }}
      {{- if $value }}{{ $_ := set $container "env" (append $container.env (dict "name" $name "value" $value)) }}{{ end }}
    {{- end }}
  {{- end }}
  {{- $_ := set $container "env" (concat $container.env $extraEnv) }}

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
      "sts-url" ($values.sts).url
      "sts-audience" ($values.sts).audience
      "sts-ca" (($values.sts).ca | default "" | b64enc)
      "image-registry" $values.images.registry
      "unpacked-k0s-image" $values.images.unpackedK0s
      "webhook-certs" (ternary "files" "" (and (eq $values.webhooks.certs "files") (not ($values.certManager).enabled)))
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
  {{- end }}
{{- end }}
