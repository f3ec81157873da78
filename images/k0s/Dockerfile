# A k0s image whose controllers share their binaries with the others on a node; see docs/shared-binaries.md.
#   docker build --build-arg K0S_IMAGE=quay.io/k0sproject/k0s:v1.36.3-k0s.0 --tag REPOSITORY:v1.36.3-k0s.0 images/k0s
# It only adds files. The entrypoint, the users and k0s itself remain those of the official image.
ARG K0S_IMAGE
FROM ${K0S_IMAGE}
COPY unpack.sh /tmp/unpack.sh
RUN sh /tmp/unpack.sh && rm /tmp/unpack.sh
