# shellcheck shell=sh
# Why the k0s service fails: "state", "log", "error" and "more" lines, or none of them. Changes nothing.
[ ! -s "$H/owner" ] || echo "owner $(cat "$H/owner")"
# The last words of k0s itself, else of a program that it keeps restarting. A pre-flight check says more than their summary;
# one that --ignore-pre-flight-checks has waived has the level "warning". The scheduler, the controller manager and konnectivity
# never make a Machine unhealthy.
last_error() {
  lines=$(tr -d '\000')
  found=$(printf '%s\n' "$lines" |
    grep -aE '^(Error|panic): |level=fatal|msg="Error: |"command failed|Failed at step|level=error msg="Rejected' |
    grep -avE '^Error: pre-flight| component=(kube-scheduler|kube-controller-manager|konnectivity) ')
  found=$({ printf '%s\n' "$found" | grep -aE '^(Error|panic): ' || printf '%s\n' "$found"; } | tail -n 1)
  printf '%s\n' "$found"
  # An error of several lines follows below "err=<".
  case $found in
    *'err=<"'*) printf '%s\n' "$lines" | grep -aF -A 40 -e "$found" | sed -e 1d -e 's/^/more /' ;;
  esac
}
for s in k0scontroller k0sworker; do
  unit="/etc/systemd/system/$s.service" state=stopped
  if [ -d /run/systemd/system ] && [ -e "$unit" ]; then
    # Older entries are those of a former cluster, or of a failure that is over.
    since=${SINCE:-$(stat -c %Y "$unit")} recent=$(($(date +%s) - 300))
    # Autopilot restarts k0s by letting it exit cleanly, which is no failure.
    case $(systemctl is-active "$s"):$(systemctl show -p Result "$s") in
      active:* | *activating:Result=success) state=running; [ "$since" -gt "$recent" ] || since=$recent ;;
      *activating:*) state=restarting ;;
    esac
    error=$(journalctl -q -u "$s" -o cat --since "@$since" -r | head -n 5000 | tac | last_error)
    # A service that somebody has stopped did not end because of a program that it once restarted.
    case $(systemctl is-active "$s"):$error in inactive:time=*' component='*' stream='*) error= ;; esac
    log="journalctl -u $s"
  elif [ -x "/etc/init.d/$s" ]; then
    ! "/etc/init.d/$s" status > /dev/null 2>&1 || state=running
    log="/var/log/$s.err" error=
    if [ "$state" = stopped ] || [ -n "$(find "$log" -mmin -5)" ]; then error=$(tail -n 200 "$log" | last_error); fi
  else
    continue
  fi
  [ "$state" = running ] && [ -z "$error" ] && continue
  printf 'state %s\nlog %s\nerror %s\n' "$state" "$log" "$error"
done
