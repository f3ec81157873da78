# Holds the host's lock itself until it ends: what is done here goes on when the connection that asked for the lock is
# cut, and the next attempt must see that.
trap '' HUP PIPE
enter || fail "$e_why"
h_line= h_owner= h_pid= h_born= h_beats=
[ -s "$L" ] && h_line=$(cat "$L") && read -r h_owner _ h_pid h_born h_beats < "$L"
if [ -n "${HOLDER:-}" ] && [ "$h_pid" != "$HOLDER" ]; then
  leave
  fail "another manager has taken the lock of the host"
fi
if [ -z "${HOLDER:-}" ] && works "$h_pid" "$h_born" "$h_beats"; then
  leave
  fail "the host is being worked on for $h_owner"
fi
echo "$OWNER none $$ $(born $$)" > "$L.$$" && mv -f "$L.$$" "$L" || { leave; fail "cannot write $L"; }
leave
# A host of another implementation has no mark. It gets one before anything is undone, because a host without a mark and
# without k0s counts as clean. UNMARKED: nothing is undone.
[ -n "${UNMARKED:-}" ] || adopt
# Gives the lock back to whoever held it for us, if that still lives.
let_go() {
  enter || return
  if [ -s "$L" ] && read -r _ _ p _ < "$L" && [ "$p" = $$ ]; then
    if lives "$h_pid" "$h_born"; then echo "$h_line" > "$L"; else rm -f "$L"; fi
  fi
  leave
  rmdir "${L%/*}" 2>/dev/null
}
trap let_go EXIT
