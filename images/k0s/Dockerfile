# The recommended k0s image: its controllers share their binaries with the others on a node, and can run as any user.
# See docs/shared-binaries.md.
#   docker build --build-arg K0S_IMAGE=quay.io/k0sproject/k0s:v1.36.3-k0s.0 --tag REPOSITORY:v1.36.3-k0s.0 images/k0s
# It only adds files. The entrypoint, the users and k0s itself remain those of the official image.
ARG K0S_IMAGE
# The builder needs Rust, a linker, a static C library and CA certificates.
ARG BUILDER=docker.io/library/rust:1.95.0-bookworm

# With `--target shared-binaries` the build ends here, and needs neither the builder nor a network.
FROM ${K0S_IMAGE} AS shared-binaries
COPY unpack.sh /tmp/unpack.sh
RUN sh /tmp/unpack.sh && rm /tmp/unpack.sh

FROM ${BUILDER} AS launcher
WORKDIR /src
# The official image has musl instead of the builder's C library.
ENV RUSTFLAGS="-Ctarget-feature=+crt-static -Cstrip=symbols" CARGO_BUILD_TARGET=host-tuple
COPY launcher .
RUN cargo build --locked --release && install -D -m 755 -t /image target/*/release/k0s-launcher

FROM shared-binaries
COPY --from=launcher /image/k0s-launcher /usr/local/bin/k0s-launcher
