# Runs the manager as user 65532, for an image without a numeric USER. It does not suit OpenShift, which assigns the user.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
- target: {kind: Deployment, labelSelector: app.kubernetes.io/name=k0smotron}
  patch: |
    - {op: add, path: /spec/template/spec/containers/0/securityContext/runAsUser, value: 65532}
    - {op: add, path: /spec/template/spec/containers/0/securityContext/runAsGroup, value: 65532}
