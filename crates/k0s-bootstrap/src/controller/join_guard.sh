# shellcheck shell=sh disable=SC2154
set -f
state=$data/k0smotron-join
kube() { timeout 15 "$k0s" kubectl --kubeconfig "$data/pki/admin.conf" "$@"; }
token() {
  for server in $servers; do kube --server "$server" -n kube-system "$@" && return; done
  return 1
}
report() {
  token patch secret "$secret" -p "{\"data\":{\"$log_key\":\"$(base64 <"$state.cause" | tr -d '\n')\"},\"stringData\":{$revoked,\"$withdrawn_key\":\"$1\"}}"
}
# A setting that a command has edited out of the configuration is not tried, and etcd then only parses the other flags.
has() { grep -qF -e "$1" "$config" || { only=--version && false; }; }
prepare() {
  [ -e "$data/pki/admin.conf" ] && [ -x "$data/bin/etcd" ] ||
    "$k0s" controller --init-only --ignore-pre-flight-checks --data-dir "$data" --config "$config" --token-file "$token_file" ||
    exit 0
}
refuse() {
  (umask 077 && printf '%s\n' "$1" | head -n 1 >"$state.cause")
  for _ in 1 2 3; do report true >/dev/null && break; sleep 5; done
  cat "$state.cause" >&2
  exit 1
}
try_file() { [ -r "$1" ] || { prepare && refuse "keepalived: cannot read $1"; }; }
# etcd checks the flags together, and then exits because of its data directory. With a configuration file it would start.
try_etcd() {
  case $* in '') return ;; *config-file*) only=--version ;; esac
  prepare
  output=$(timeout 20 "$data/bin/etcd" ${only:+"$only"} --advertise-client-urls=https://127.0.0.1:2379 \
    --initial-advertise-peer-urls=https://127.0.0.1:2380 "$@" --log-outputs=stderr --enable-log-rotation=false --data-dir=/dev/null/none 2>&1)
  [ $? = 2 ] || output=$(printf '%s\n' "$output" | sed -n 's/.*failed to verify flags.*"error": *"\(.*\)"}$/\1/p')
  [ -z "$output" ] || refuse "etcd: $output"
}
if [ "${1:-}" = try ]; then try_settings; exit; fi

[ ! -e "$state.over" ] || exit 0
umask 077
exec </dev/null >/dev/null 2>&1
log() {
  if [ -d /run/systemd/system ]; then journalctl -q -u k0scontroller -o cat --since "@$(stat -c %Y "$0")"
  else cat /var/log/k0scontroller.log /var/log/k0scontroller.err; fi
}
of_components() { log | grep -aE ' component=(etcd|kine|konnectivity|kube-apiserver)( |$)'; }
exits() { of_components | grep -acE 'Failed to wait for process|terminated unexpectedly'; }
removals() { of_components | grep -ac 'permanently removed'; }
cause() {
  first=$(of_components | grep -aE 'msg="(Error: |panic: |flag provided|invalid [a-z ]*value|F[0-9]{4} )|command failed|failed to verify flags|level(=|\\":\\")(fatal|panic)' | tail -n 1)
  case $first in
    '') echo 'the API server does not become ready' ;;
    *'err=<"'*) of_components | grep -aF -A 10 -e "$first" | grep -aE 'err=<"|msg="\\t' ;;
    *) printf '%s\n' "$first" ;;
  esac | sed 's,://[^ ]*@,://,g' | cut -c 1-700
}
echo $$ >"$state.watcher"
seen=$(exits) removed=$(removals) strikes=0
while [ ! -e "$state.over" ] && sleep 5 && [ "$(cat "$state.watcher")" = $$ ] && { [ -z "${MAINPID:-}" ] || kill -0 "$MAINPID"; }; do
  if [ -e /run/k0s/kube-apiserver.pid ] && kube get --raw /readyz; then
    : >"$state.over"
  elif [ -e "$state.cause" ]; then
    # The token is gone once the controller has joined, so a member is removed only while the report succeeds.
    report false || continue
    [ -z "$own_etcd" ] || timeout 20 "$k0s" etcd leave --data-dir "$data" || [ "$(removals)" -gt "$removed" ] || continue
    report true && : >"$state.over" && "$k0s" stop
  else
    # Six exits count as a failure, and so does a later start that hangs, but only while the cluster itself works. Each start
    # begins a new count, so one that follows more timeouts gets less time.
    before=$seen seen=$(exits) timeouts=$(log | grep -ac 'health.check timed out')
    if [ "$seen" -gt "$before" ]; then strikes=$((strikes + 3))
    elif [ "$timeouts" -ge 2 ]; then strikes=$((strikes + timeouts))
    else continue; fi
    token get secret "$secret" -o name || strikes=0
    [ "$strikes" -lt 18 ] || cause >"$state.cause"
  fi
done &
