#!/bin/sh
# A FlexVolume driver that mounts the file /disks/<PV> as ext4. Unlike a CSI driver, it needs neither pods nor images.
# A file system grows before it is mounted: afterwards that needs CAP_SYS_RESOURCE, which machines lack.
set -eu
exec 3>&1 >>/var/log/disks.log 2>&1

case $1 in
  init)
    echo '{"status": "Success", "capabilities": {"attach": false, "supportsMetrics": true, "requiresFSResize": false}}' >&3
    ;;
  mount)
    exec 4>/run/disks.lock
    flock 4
    # Machines have no udev.
    [ -e /dev/loop-control ] || {
      mknod /dev/loop-control c 10 237
      for number in $(seq 0 127); do mknod "/dev/loop$number" b 7 "$number"; done
    }
    disk=/disks/${2##*/}
    if [ "$(stat -c %b "$disk")" = 0 ]; then
      mkfs.ext4 -q -m0 "$disk"
    elif [ -z "$(losetup --associated "$disk")" ]; then
      e2fsck -fp "$disk" || [ $? = 1 ]
      resize2fs "$disk"
    fi
    mount -o loop "$disk" "$2"
    echo '{"status": "Success"}' >&3
    ;;
  *)
    echo '{"status": "Not supported"}' >&3
    exit 1
    ;;
esac
