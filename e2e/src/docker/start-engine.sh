#!/bin/sh
# Starts the engine, with the network that the Docker provider expects. $1 is the first three bytes of its subnet,
# and $2 the data folder.
set -eu
export PATH="$PATH:/opt/docker/bin:/opt/docker/sbin" DOCKER_HOST=unix:///shared/docker.sock
# The provider mounts it into every container.
mkdir -p /lib/modules
systemctl start containerd
systemd-run --unit=docker --service-type=notify --property=LimitNOFILE=20000 --setenv=PATH="$PATH" \
  /opt/docker/sbin/dockerd --host="$DOCKER_HOST" --containerd=/run/containerd/containerd.sock \
  --data-root="$2" --bridge=none --iptables=false --userland-proxy=false --oom-score-adjust=0
docker network prune --force
docker network create --subnet="$1.0/24" kind
# Containers keep their addresses towards the management cluster.
iptables -t nat -A POSTROUTING -o eth0 ! -d 10.208.0.0/13 -j MASQUERADE
# The pod subnets that node.sh assigns.
for node in $(seq 2 254); do echo "route add 10.242.$node.0/24 via $1.$node"; done | ip -batch -
