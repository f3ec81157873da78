# The recommended k0s image: its controllers share their binaries with the others on a node, and can run as any user.
# See docs/hosted/sizing.md#the-recommended-k0s-image.
#   docker build --build-arg K0S_IMAGE=quay.io/k0sproject/k0s:v1.36.3-k0s.0 --build-arg BUILDER=docker.io/library/rust:1.100.1-bookworm \
#     --tag REPOSITORY:v1.36.3-k0s.0 images/k0s
# It only adds files. The entrypoint, the users and k0s itself remain those of the official image.
ARG K0S_IMAGE
# The builder needs Rust, a linker, a static C library and CA certificates. Without one, the build needs no network, and
# leaves out the launcher.
ARG BUILDER

FROM ${BUILDER:-$K0S_IMAGE} AS launcher
ARG BUILDER
WORKDIR /src
# The official image has musl instead of the builder's C library.
ENV RUSTFLAGS="-Ctarget-feature=+crt-static -Cstrip=symbols" CARGO_BUILD_TARGET=host-tuple
COPY launcher .
RUN mkdir /image && if [ -z "$BUILDER" ]; then \
      echo 'warning: BUILDER is not set, so the image lacks k0s-launcher, which restricted clusters need' >&2; \
    else \
      cargo build --locked --release && install -m 755 target/*/release/k0s-launcher /image; \
    fi

FROM ${K0S_IMAGE}
COPY unpack.sh /tmp/unpack.sh
RUN sh /tmp/unpack.sh && rm /tmp/unpack.sh
COPY --from=launcher /image/ /usr/local/bin/
