#!/bin/sh
# Stands in for k0s.exe. It records its arguments and, like k0s, refuses to install or start twice.
cd /opt/state || exit
echo "$1" >>calls
printf '%s\0' "$@" >"args-$1"
if [ -e "fail-$1" ]; then
  echo "Error: bad $(cat /opt/c/etc/k0s.token)" >&2
  exit 3
fi
case $1 in
  install) [ ! -e service ] && touch service ;;
  start) [ ! -e running ] && mkdir -p /opt/c/data && touch running /opt/c/data/kubelet.conf ;;
  reset) [ ! -e running ] && rm -rf service /opt/c/data ;;
esac
