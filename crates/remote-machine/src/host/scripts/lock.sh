# Holds the host's lock as long as the connection lives (its standard input stays open), unless a run takes it over.
trap '' HUP PIPE INT TERM
enter || fail "$e_why"
# A runner that ends releases the lock before it removes its id. Read in this order, it never looks like another holder.
runner=
running "$D" && runner=$r_pid
o_uid= o_run= o_pid= o_born= o_beats=
[ -s "$L" ] && read -r o_uid o_run o_pid o_born o_beats < "$L"
if works "$o_pid" "$o_born" "$o_beats"; then
  leave
  if [ "$o_uid" = "$OWNER" ] && [ "$o_run" = "$RUN" ] && [ "$runner" = "$o_pid" ]; then
    echo attached
  else
    echo "busy $o_uid"
  fi
  exit 0
fi
lives "$o_pid" "$o_born" && kill -KILL "$o_pid"
echo "$OWNER $RUN $$ $(born $$) beats" > "$L"
leave
echo "locked $$"
# The runner may have taken the lock over and be done with it: nothing is created here.
while read -r _; do touch -c "$L"; done
if enter; then
  [ -s "$L" ] && read -r o_uid o_run o_pid o_born < "$L" && [ "$o_pid" = $$ ] && rm -f "$L"
  leave
fi
rmdir "${L%/*}" 2>/dev/null
