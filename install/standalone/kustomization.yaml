# Hosted control planes without Cluster API. Apply it with --server-side, because the CRDs are too large for an annotation.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
- install-standalone.yaml
