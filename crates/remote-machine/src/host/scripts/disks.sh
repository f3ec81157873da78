# shellcheck shell=sh disable=SC2030,SC2031 # note_disks keeps the facts to its subshell
# A disk that is mounted at each boot, but not now, may have the database of another cluster. $H/disks lists the disks
# that the bootstrap found empty, the databases that are not known to be this machine's, and when the bootstrap began.
# The options with which /etc/fstab mounts a directory at each boot; nothing if it does not.
options_in_fstab() {
  grep -vs '^[[:space:]]*#' /etc/fstab | while read -r _ point _ options _; do
    case ,$options, in *,noauto,*) ;; *) [ "${point%/}" != "$1" ] || echo ",$options," ;; esac
  done
}
mount_unit() { systemd-escape -p --suffix=mount "$1" 2>/dev/null; }
is_absent_disk() {
  ! mounted "$1" && { [ -n "$(options_in_fstab "$1")" ] || [ "$(systemctl is-enabled "$(mount_unit "$1")" 2>/dev/null)" = enabled ]; }
}
# Waits $2 seconds at most.
mount_disk() (
  # shellcheck disable=SC2034 # `limited` reads it
  LIMIT=$2
  if [ -n "$(options_in_fstab "$1")" ]; then mkdir -p "$1" && limited mount "$1"; else limited systemctl restart "$(mount_unit "$1")"; fi
)
disk_id() { echo "disk $(stat -f -c %i "$1") $(stat -L -c %i "$1")"; }
# Inode and birth outlast a reboot, and tell a database below $1 from a later one at the same path.
database_ids() {
  for i in "$DATA_DIR/etcd/member" "$DATA_DIR/db/state.db" "$DATA_DIR/db/jetstream"; do
    case $i in "$1"/*) [ ! -e "$i" ] || printf '%s\n' "database $(stat -c %i:%W "$i") $i" ;; esac
  done
}
is_noted() { grep -qsxF "$1" "$H/disks"; }
note_disk() { ids=$(database_ids "$1"); printf '%s\n' "${ids:-$(disk_id "$1")}" >> "$H/disks"; }
# Leaves the disks as they are, because the user's commands may format or mount them.
note_disks() (
  . "$H/facts"
  cd / || exit
  DATA_DIR=${DATA_DIR%/}
  echo "began $(date +%s)" >> "$H/disks" || exit
  for d in "$DATA_DIR" "$DATA_DIR/etcd" "$DATA_DIR/db"; do
    if mounted "$d"; then note_disk "$d" || exit
    elif is_absent_disk "$d"; then
      m_made=
      if make_dir "$d" 0755 && mount_disk "$d" 8 > /dev/null 2>&1 < /dev/null && mounted "$d"; then
        note_disk "$d" && umount -l "$d" || exit
      fi
      printf %s "$m_made" | while IFS= read -r m; do rmdir "$m" 2>/dev/null || :; done
    fi
  done
)
is_unseen_disk() { { mounted "$1" || [ -L "$1" ]; } && ! is_noted "$(disk_id "$1")"; }
# Only where the bootstrap could not look, because a clock can be set back. Earlier releases have noted no time.
predates_bootstrap() {
  is_unseen_disk "${1%/*}" || is_unseen_disk "$DATA_DIR" || return 1
  began=$(sed -n 's/^began //p' "$H/disks" 2>/dev/null | head -n 1)
  birth=$(stat -c %W "$1")
  # Not every file system or stat knows the birth. The last change is no earlier.
  [ "$birth" -gt 0 ] 2>/dev/null || birth=$(stat -c %Y "$1")
  [ "$birth" -lt "${began:-0}" ]
}
spare_other_databases() {
  other=$(database_ids "$DATA_DIR" | while IFS= read -r i; do
    if is_noted "$i" || predates_bootstrap "${i#* * }"; then printf '%s ' "${i#* * }"; fi
  done)
  [ -z "$other" ] ||
    fail "${other% } may be another cluster's database, because its disk was not mounted; delete it yourself, or unmount the disk and remove its fstab entry or mount unit"
}
