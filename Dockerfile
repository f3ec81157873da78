# Builds the manager image from source; the stage `build` also has the context for images/plugin in /plugin.
# It uses no BuildKit features, so Docker without buildx works too.
# The builder needs Rust, a C compiler, a static C library and CA certificates.
ARG BUILDER=docker.io/library/rust:1.100.1-bookworm

# The workspace with empty crates. It rarely changes, so the compiled dependencies stay in the layer cache.
FROM $BUILDER AS skeleton
COPY . /src
RUN cd /src && \
    find . -type f ! -name 'Cargo.*' ! -name '*.rs' -delete && \
    find . -type f -path '*/src/*' ! -path '*/src/bin/*' ! -name lib.rs ! -name main.rs -delete && \
    find . -type f -path '*/tests/*/*' ! -name main.rs -delete && \
    find . -type d -empty -delete && \
    find . -name lib.rs -exec sh -c 'echo "//! Empty." >"$0"' {} \; -o \
      -name '*.rs' -exec sh -c 'echo "/*! Empty. */ fn main() { }" >"$0"' {} \;

FROM $BUILDER AS build
# A Cargo profile: release, or quick for a trial.
ARG PROFILE=release
WORKDIR /src
# CI jobs copy the plugin to other systems. A static glibc would load the modules that their nsswitch.conf names, and crash.
RUN echo '__attribute__((constructor)) static void only_built_in(void) { \
      __nss_configure_lookup("hosts", "files dns"); __nss_configure_lookup("passwd", "files"); }' | \
    cc -include nss.h -x c -c -fPIE -o /nss.o -
# With an explicit target, the flags do not reach procedural macros, which cannot be linked statically.
ENV RUSTFLAGS="-Ctarget-feature=+crt-static -Clink-arg=/nss.o -Clink-arg=-l:libc.a" CARGO_BUILD_TARGET=host-tuple
COPY --from=skeleton /src .
RUN cargo build --locked --profile "$PROFILE" --package manager --package snapshot --package cli
# The other members of the workspace stay empty, so a change to them compiles nothing.
COPY LICENSE .
COPY crates crates
# Cargo compares file times, and the sources may be older than the empty crates.
RUN find crates -name '*.rs' -exec touch {} + && \
    cargo build --locked --profile "$PROFILE" --package manager --package snapshot --package cli && \
    install -D -t /image target/*/"$PROFILE"/manager target/*/"$PROFILE"/snapshot && \
    install -D -t /plugin target/*/"$PROFILE"/kubectl-k0smotron && \
    install -D -m 644 LICENSE /plugin/licenses/LICENSE && \
    ln -s manager /image/extension-webhook-server && \
    install -D -m 644 /etc/ssl/certs/ca-certificates.crt /image/etc/ssl/certs/ca-certificates.crt && \
    install -D -m 644 LICENSE /image/licenses/LICENSE && \
    echo 'nonroot:x:65532:65532::/:/sbin/nologin' >/image/etc/passwd

FROM scratch
COPY --from=build /image /
USER 65532:65532
ENTRYPOINT ["/manager"]
