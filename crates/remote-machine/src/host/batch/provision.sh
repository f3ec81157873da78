# shellcheck shell=sh
# Bootstraps a host that is unused or has this very run. Any other needs the manager's VERDICT for the state SEEN.
inspect() {
  # A report must fit into the termination message of a pod.
  found=$(printf %s "$SUMS" | part "$S_INSPECT" 2> /dev/null | sed '30,${/^address /d;}')
  has "$found" '^end$' || report 1 failed "cannot inspect the host"
}
is_unused() {
  ! printf '%s\n' "$found" | grep -vxF "owner $OWNER" | grep -qE '^(owner|other|service|database|kubelet|resetting)'
}
start() { must "starting the commands" "$S_START" "" "$RUNNER"; }
begin() { echo "writing files"; upload; start; }
# Prints the line with which the run has ended, or has exceeded a time limit.
last_position() {
  part "$S_FOLLOW" | while read -r what step first second; do
    if [ "$what" = at ] && [ "$first" -le "$LIMIT" ] && [ "$second" -le "$TOTAL" ]; then
      echo "running command $step of $STEPS" >&2
    else
      [ "$what" != at ] || part "$S_STOP" > /dev/null
      echo "$what $step $first $second"
      break
    fi
  done
}
follow() {
  position=$(last_position)
  step=${position#* }
  case $position in
    "ran sentinel"*) ;;
    ended*) report 1 "run $position" "$(part "$S_TAIL" "N=${step%% *}" | discreet)" ;;
    *) report 1 "run $position" ;;
  esac
}

[ "$VERDICT" != look ] || { inspect; ask "$found"; }
lock :
inspect
if has "$found" '^own done$'; then :
elif has "$found" '^own running$' || [ -z "$HOLDER" ]; then follow
elif has "$found" '^own partial$'; then start; follow
elif is_unused; then begin; follow
elif [ "$(digest "$found")" != "$SEEN" ]; then ask "$found"
elif [ "$VERDICT" = begin ]; then begin; follow
elif [ "$VERDICT" = redo ]; then
  must "removing the former k0s" "$S_CLEAN" "$FORMER_K0S"
  inspect
  is_unused || ask "$found"
  begin
  follow
fi
must "marking the run as done" "$S_FINISH"
report 0 'done' "$(printf '%s\n' "$found" | grep -E '^(os |arch |hostname |address |end$)')"
