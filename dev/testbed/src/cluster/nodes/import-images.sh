#!/bin/sh
# Imports the archives that are new or have changed.
set -eu
mkdir -p /var/lib/imported/images
for archive in /images/*; do
  stamp=$(stat -c %y "$archive")
  [ "$stamp" != "$(cat "/var/lib/imported$archive" 2>/dev/null)" ] || continue
  ctr --connect-timeout 60s -n k8s.io images import "$archive"
  echo "$stamp" >"/var/lib/imported$archive"
done
