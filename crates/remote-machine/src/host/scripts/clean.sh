# Takes k0s off the host: ROLE, K0S (may be empty), LEAVE; RESET_ARGS as quoted words; DATA_DIR, KUBELET_DIR.
# What the bootstrap noted on the host is nearer to the truth than what the machine's object says by now.
l=$LIMIT
[ -s "$H/facts" ] && . "$H/facts"
LIMIT=${l:-$LIMIT} DATA_DIR=${DATA_DIR%/} KUBELET_DIR=${KUBELET_DIR%/}
# The bootstrap ran there, so relative paths mean the same.
cd /
# Chooses the service that the functions below work on.
choose() { service=$1 unit="/etc/systemd/system/$1.service" script="/etc/init.d/$1"; }
o=$(mktemp 2>/dev/null || echo "/tmp/k0smotron.$$")
trap 'rm -f "$o"; let_go' EXIT
last() { tail -n 1 "$o" 2>/dev/null | cut -c1-256; }
# Processes of k0s that live; a zombie only waits for its parent. One in a container, such as a hosted control plane on
# this worker, has other data.
processes() {
  for p in /proc/[0-9]*; do
    [ "$(cat "$p/comm" 2>/dev/null)" = k0s ] && [ -n "$(born "${p##*/}")" ] || continue
    case $(readlink "$p/ns/pid" 2>/dev/null) in "" | "$(readlink /proc/$$/ns/pid)") printf '%s ' "${p##*/}" ;; esac
  done
}
# Runs a command for $1 seconds at most.
within() ( LIMIT=$1; shift; limited "$@" > "$o" 2>&1 < /dev/null )
of_systemd() { [ -d /run/systemd/system ] && [ -e "$unit" ]; }
# Stops the service, and waits $1 seconds at most.
stop_service() {
  if of_systemd; then within "$1" systemctl stop "$service"
  elif command -v rc-service > /dev/null 2>&1 && [ -e "$script" ]; then within "$1" rc-service "$service" stop
  elif [ -e "$script" ]; then within "$1" "$script" stop
  fi
}
has_failed() { of_systemd && systemctl -q is-failed "$service"; }
kill_unit() { systemctl kill -s KILL "$service" > /dev/null 2>&1; }
# Kills k0s and the programs that it has started: etcd and the API server would outlive it.
kill_k0s() {
  if of_systemd; then kill_unit; return; fi
  for p in $(processes); do kill -KILL "$p" 2>/dev/null; done
  for p in /proc/[0-9]*; do
    case $(readlink "$p/exe" 2>/dev/null) in "$DATA_DIR"/bin/*) kill -KILL "${p##*/}" 2>/dev/null ;; esac
  done
}
# Before k0s v1.31.6 a controller leaves etcd when this service stops. It needs k0s for that, and may try for 180 s.
end_leave_service() {
  choose k0sleave
  [ -e "$unit" ] || [ -e "$script" ] || return 0
  if [ "${LEAVE:-}" = never ]; then seconds=1; else seconds=180; fi
  # After an attempt that has failed, the unit must be active again, or stopping it would do nothing.
  has_failed && within 10 systemctl start "$service"
  if ! stop_service "$seconds" || has_failed; then
    of_systemd && kill_unit && stop_service 10
    # A member that is reset without having left still counts for the quorum.
    [ "${LEAVE:-}" != if-requested ] || fail "the controller could not leave etcd, so k0s goes on running; see the log of service k0sleave"
    echo "remark service k0sleave failed or did not stop within $seconds s"
  fi
  remove_service
}
stop_k0s() {
  # A controller without a quorum can take minutes to stop, and its data is deleted anyway.
  if [ "$ROLE" != controller ] || ! stop_service 15; then
    [ "$ROLE" != controller ] || { echo "remark k0s did not stop within 15 s and was killed"; kill_k0s; }
    stop_service "$LIMIT" || fail "stop the service $service: $(last)"
  fi
  # Not every service manager waits for the end of what it stops.
  n=0
  while [ -n "$(processes)" ] && [ "$n" -lt 50 ]; do n=$((n + 1)); pause; done
}
remove_service() {
  if [ -e "$unit" ]; then
    systemctl disable "$service" > /dev/null 2>&1
    rm -f "$unit"
    systemctl daemon-reload > /dev/null 2>&1
  fi
  # A service that has failed too often would not start after the next installation.
  [ ! -d /run/systemd/system ] || systemctl reset-failed "$service" > /dev/null 2>&1
  if [ -e "$script" ]; then
    rc-update del "$service" > /dev/null 2>&1
    rm -f "$script"
    update-rc.d "$service" remove > /dev/null 2>&1
  fi
}
# `k0s reset` unmounts a disk below the data directory, and leaves what is on it.
remove_from_disks() {
  for p in $(processes); do fail "k0s still runs (process $p), so its data is not removed"; done
  rm -rf "$DATA_DIR/etcd/member" "$DATA_DIR/db/state.db"* "$DATA_DIR/db/jetstream" "${KUBELET_DIR:-$DATA_DIR/kubelet}/pki" > "$o" 2>&1 ||
    fail "remove the data of k0s: $(last)"
}
restore_link() { [ -z "$2" ] || [ -L "$1" ] || ln -s "$2" "$1"; }
nothing_behind_link() {
  [ -z "$2" ] || ! holds "$1" ||
    fail "$1 is a link, which k0s reset does not follow; unmount all volumes below it, or their data would be deleted, and then empty $(readlink -f "$1") yourself"
}
# Of a directory that is a link, `k0s reset` removes the link, and behind it at most the kubelet's directory.
# The link is put back, so that the rest is noticed.
reset_k0s() {
  eval "set -- $RESET_ARGS"
  data_target=$(readlink "$DATA_DIR") kubelet_target=$(readlink "$KUBELET_DIR")
  limited "$k0s" reset "$@" > "$o" 2>&1 < /dev/null
  code=$?
  restore_link "$DATA_DIR" "$data_target"
  restore_link "$KUBELET_DIR" "$kubelet_target"
  [ "$code" = 0 ] || fail "k0s reset ended with exit code $code: $(last)"
  nothing_behind_link "$DATA_DIR" "$data_target"
  nothing_behind_link "$KUBELET_DIR" "$kubelet_target"
}
# Otherwise a disk that is mounted at each boot would hide the database of the next cluster after a reboot.
mount_database_disks() {
  for d in "$DATA_DIR/etcd" "$DATA_DIR/db"; do
    is_absent_disk "$d" || continue
    mount_disk "$d" 60 > "$o" 2>&1 < /dev/null
    code=$?
    # The next attempt finds the disk mounted, and could not tell any more.
    if mounted "$d" && ! is_noted "$(disk_id "$d")"; then
      database_ids "$d" >> "$H/disks" || { umount -l "$d"; fail "cannot write to $H"; }
    fi
    [ "$code" != 0 ] || continue
    rmdir "$d" 2>/dev/null
    case $(options_in_fstab "$d") in *,nofail,*) echo "remark $d is not mounted: $(last)" ;; *) fail "mount $d again: $(last)" ;; esac
  done
}
prove() {
  left=
  for p in $(processes); do left="$left, process $p (k0s)"; done
  for f in /etc/systemd/system/k0scontroller.service /etc/systemd/system/k0sworker.service /etc/init.d/k0scontroller /etc/init.d/k0sworker; do
    [ -e "$f" ] && left="$left, service $f"
  done
  for f in "$DATA_DIR" "$KUBELET_DIR"; do
    [ -n "$f" ] && holds "$f" && left="$left, directory $f"
  done
  [ -z "$left" ] || fail "still on the host: ${left#, }"
}
if [ "$ROLE" = controller ] || [ "$ROLE" = worker ]; then
  k0s=
  for k in "$K0S" "$(command -v k0s 2>/dev/null)" /usr/local/bin/k0s; do
    [ -n "$k" ] && [ -x "$k" ] && { k0s=$k; break; }
  done
  if [ "$ROLE" = controller ]; then
    end_leave_service
    # On a controller that has left already, the etcd commands of k0s never return.
    if [ "${LEAVE:-}" = now ] && [ -n "$k0s" ]; then
      within 30 "$k0s" etcd leave || echo "remark k0s etcd leave ended with exit code $?: $(last)"
    fi
  fi
  choose "k0s$ROLE"
  stop_k0s
  note_kubelet
  spare_other_databases
  if [ -n "$k0s" ] && { [ -e "$unit" ] || [ -e "$script" ] || holds "$DATA_DIR" || holds "$KUBELET_DIR"; }; then
    remove_from_disks
    unmount_volumes
    reset_k0s
  fi
  remove_service
  prove
  remove_remains
  rmdir "$DATA_DIR" 2>/dev/null
  mount_database_disks
  spare_other_databases
  ! has_database || fail "a disk in $DATA_DIR that was not mounted has a database; the next attempt removes it"
fi
