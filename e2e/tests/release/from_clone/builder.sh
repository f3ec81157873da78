#!/usr/bin/env bash
# Fills a folder with what Rust's official image has, and with all crates, because the test's engine has no network.
set -euo pipefail
root=$1
if [ ! -d "$root" ]; then
  partial=$(mktemp -d "$root.XXXXXX")
  unshare --mount debootstrap --variant=minbase --include=gcc,libc6-dev,ca-certificates bookworm "$partial" \
    ${K0SMOTRON_DEBIAN_MIRROR:+"$K0SMOTRON_DEBIAN_MIRROR"}
  chmod 755 "$partial"
  mkdir "$partial"/{.cargo,opt/rust}
  cp -a "$(rustc --print sysroot)"/{bin,lib} "$partial/opt/rust"
  cargo vendor --locked "$partial/opt/crates" | sed "s|$partial||" >"$partial/.cargo/config.toml"
  chmod -R a+rX "$partial/opt"
  mv "$partial" "$root"
fi
