# Whose the host is: "owner" with the mark of a machine, or nothing. Changes nothing. LOCKED=yes: we hold the lock.
w=
if [ -s "$H/owner" ]; then read -r w < "$H/owner"
else
  # A host without that mark may have marks of runs, with the uid of the machine; it belongs to the one that began last.
  o=$(ls -t "$W"/run/*/owner 2>/dev/null | head -n 1)
  if [ -n "$o" ]; then read -r w < "$o"
  elif [ "$LOCKED" = no ] && [ -s "$L" ]; then
    # A bootstrap of this machine may be about to mark the host. Who then gets the lock looks again.
    read -r l_owner _ l_pid l_born _ < "$L"
    lives "$l_pid" "$l_born" && [ "$l_owner" = "$OWNER" ] && w=$l_owner
  fi
fi
[ -z "$w" ] || echo "owner $w"
for f in "$DATA_DIR" "$KUBELET_DIR"; do [ -n "$f" ] && holds "$f" && echo data; done
[ -e "$H/resetting" ] && echo resetting
has_database && echo "database $DATA_DIR"
# What root has marked others cannot read.
[ -n "$w" ] || [ "$(id -u)" = 0 ] || [ ! -d /var/lib/k0smotron ] || echo hidden
echo end
