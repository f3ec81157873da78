# The plugin with kubectl and a shell, for CI jobs and for the keeper of a pool; see docs/install/README.md#the-plugin.
# The context has a statically linked kubectl-k0smotron and its licences. Nothing runs in the build, so any machine can
# build it for any platform.
FROM registry.k8s.io/kubectl:v1.36.3 AS kubectl

# Debian, because users' scripts expect /bin/bash and the GNU tools.
FROM docker.io/library/debian:13-slim
COPY --from=kubectl /etc/ssl/certs/ca-certificates.crt /etc/ssl/certs/
COPY --from=kubectl /bin/kubectl /usr/local/bin/
COPY kubectl-k0smotron /usr/local/bin/
COPY licenses /licenses
