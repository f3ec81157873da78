# The provider's own configuration passes only the API, and needs 200,000 file descriptors.
apiVersion: v1
kind: ConfigMap
metadata:
  name: load-balancer
data:
  value: |
    global
      maxconn 400
    defaults
      mode tcp
      option redispatch
      timeout connect 3s
      timeout client 1h
      timeout server 1h
    {{- define "controllers" }}
      {{- range $name, $server := .BackendServers }}
      server {{ $name }} {{ $server.Address }} weight {{ $server.Weight }}
      {{- end }}
    {{- end }}
    listen api
      bind :6443
      default-server check port 6443
      {{- template "controllers" . }}
    listen konnectivity
      bind :8132
      default-server check port 8132
      {{- template "controllers" . }}
    listen join
      bind :9443
      default-server check port 9443
      {{- template "controllers" . }}
