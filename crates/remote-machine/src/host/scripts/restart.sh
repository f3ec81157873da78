# shellcheck shell=sh
# Restarts the controller, once for the request ID. BEGIN=no: only reports or completes a restart that has begun.
# With CONFIG, that file gets the standard input, and is put back if k0s does not work with it.
cd /
result="$H/restart.result" former="$H/restart.former"
mkdir -p "$H" || fail "cannot write to $H"
if [ "$(head -n 1 "$result" 2>/dev/null)" = "$ID" ]; then sed 1d "$result"; exit; fi
report() { printf '%s\n' "$ID" "$@" > "$result.new" && mv -f "$result.new" "$result"; rm -f "$H/restart.new"; printf '%s\n' "$@"; exit; }
[ "$BEGIN" = yes ] || [ -e "$former" ] || report late
restart() (
  # Without systemd, k0s inherits these.
  trap - HUP PIPE
  umask 022
  if [ -d /run/systemd/system ]; then systemctl reset-failed k0scontroller; systemctl restart k0scontroller
  elif command -v rc-service; then rc-service k0scontroller restart
  else /etc/init.d/k0scontroller restart; fi
) > /dev/null 2>&1 < /dev/null
answers() { "$K0S" kubectl --kubeconfig "$DATA_DIR/pki/admin.conf" --request-timeout=5s get --raw /readyz > /dev/null 2>&1 < /dev/null; }
# Whether k0s has ended, or its programs keep doing so. Knowing that early shortens the outage.
has_failed() {
  [ -d /run/systemd/system ] || return 1
  ! systemctl -q is-active k0scontroller || [ "$(journalctl -q -u k0scontroller -o cat --since "@$SINCE" |
    grep -aE ' component=(etcd|kine|kube-apiserver)( |$)' | grep -acE 'Failed to wait for process|terminated unexpectedly')" -ge 4 ]
}
# k0s gives its API server two minutes. The second look catches one that exits a little after its start.
is_ready() {
  SINCE=$(($(date +%s) - 1))
  while [ "$(date +%s)" -lt $((SINCE + 150)) ] && ! has_failed; do
    if answers && sleep 10 && answers; then return 0; fi
    sleep 1
  done
  return 1
}
# The file keeps its owner and mode, and the clean-up still knows it as ours.
put() {
  cp -p "$CONFIG" "$CONFIG.new" && cat "$1" > "$CONFIG.new" && { sync "$CONFIG.new" 2>/dev/null || sync; } && mv -f "$CONFIG.new" "$CONFIG" || return
  for k in "$H"/kept/*.path; do
    [ "$(cat "$k" 2>/dev/null)" != "$CONFIG" ] || sha256sum < "$CONFIG" >> "${k%.path}.sums"
  done
}
is_valid() { "$K0S" config validate --config "$1" 2>&1 < /dev/null; }
if [ -n "$CONFIG" ]; then
  cat > "$H/restart.new"
  [ "$(sha256sum < "$H/restart.new" | cut -d' ' -f1)" = "$SUM" ] || fail "the configuration has not arrived whole"
  if is_valid "$CONFIG" > /dev/null && ! why=$(is_valid "$H/restart.new"); then report taken-back "invalid $(echo "$why" | tr '\n' ' ')"; fi
  # After a reboot in the middle, the copy is still the last file that has worked.
  [ -e "$former" ] || { cp "$CONFIG" "$former.new" && mv -f "$former.new" "$former"; } || fail "cannot write to $H"
  # The other controllers may have changed since, and the reboot has been a restart.
  if [ "$BEGIN" = no ] && cmp -s "$H/restart.new" "$CONFIG" && is_ready; then rm -f "$former"; report restarted; fi
  put "$H/restart.new" || fail "cannot write $CONFIG"
fi
restart
if is_ready; then rm -f "$former"; report restarted; fi
why=$(service_failure)
[ -n "$CONFIG" ] || report not-ready "$why"
put "$former" || fail "cannot put back $CONFIG"
restart
is_ready
rm -f "$former"
report taken-back "$why"
