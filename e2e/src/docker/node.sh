#!/bin/sh
# The entrypoint of the node image.
set -eu
mount --make-rshared /
# Pods cannot reach Docker's resolver, which has a loopback address.
cat /etc/resolv.host >/etc/resolv.conf
address=$(hostname -i)
if [ -e /etc/cni/net.d/10-bridge.conflist ]; then
  sed -i "s/NODE/${address##*.}/" /etc/cni/net.d/10-bridge.conflist
fi
exec /sbin/init
