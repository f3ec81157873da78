{{ .Subcharts.definitions.Files.Get (printf "%s.yaml" .Values.mode) | replace "managed-by: kustomize" "managed-by: Helm" }}
