#!/bin/sh
# Docker 20.10 requests every capability for a privileged container, and fails if its host lacks one. Test bed hosts
# lack CAP_SYS_RESOURCE, so their containers go without it too, as they would with a newer engine.
set -eu
drop() { sed -i 's/"CAP_SYS_RESOURCE",//g' "$1"; }
previous=
for argument; do
  case $previous in
    --bundle) drop "$argument/config.json" ;;
    --process) drop "$argument" ;;
  esac
  previous=$argument
done
exec /usr/sbin/runc "$@"
