# shellcheck shell=sh
# Begins every batch. It is a file in a private directory of the login user. S_* are the scripts that it runs.
exec < /dev/null
HOLDER=
# Ends with an exit code and the lines of the report, of which the first is the outcome.
report() {
  code=$1
  shift
  printf '%s\n' "$@" | sed 's/^/k0smotron-report: /'
  exit "$code"
}
# Whoever may read the pod can read the report, so lines that may have a secret do not leave the host.
discreet() {
  while IFS= read -r line; do
    if printf '%s\n' "$line" | grep -qiE '(token|passw|secret|key|credential)[a-z"]* ?[:=]|-(token|password) |bearer|://[^ ]*@|[a-z0-9+/]{40}|[a-z0-9]{6}\.[a-z0-9]{16}' ||
      printf '%s\n' "${SECRETS:-}" | has_word "$line"; then line='[redacted]'; fi
    printf '%.300s\n' "$line"
  done
}
has_word() {
  while IFS= read -r word; do
    case $1 in *"$word"*) [ -z "$word" ] || return 0 ;; esac
  done
  return 1
}
last_words() { { printf '%s\n' "$1"; printf '%s\n' "$1" | sed -n 's/^failed //p' | head -n 1; } | tail -n 1 | discreet; }
has() { printf '%s\n' "$1" | grep -qE "$2"; }

denied=
if [ "$PRIVILEGED" = yes ] && [ "$(id -u)" != 0 ]; then
  denied='neither sudo nor doas is installed'
  for program in sudo doas; do
    command -v "$program" > /dev/null || continue
    denied=$("$program" -n sh -c : 2>&1) && exec "$program" -n sh "$0"
    denied=${denied:-$program fails}
  done
fi
# It has the secrets of the bootstrap, and the shell has it open.
rm -f "$0"
rmdir "${0%/*}"
[ -z "$denied" ] || report 1 denied "$(last_words "$denied")"
[ "$(uname -s)" = Linux ] || report 1 system "$(uname -s)"
eval "$VARIABLES$S_COMMON"

# Runs script $1 with more variables $2. It gets a process of its own, because the lock names processes, and is no
# argument, which every user of the host could read.
part() {
  K0SMOTRON_PART="${VARIABLES}HOLDER=$HOLDER
${2:-}
$S_COMMON$1" sh -c 'eval "unset K0SMOTRON_PART; $K0SMOTRON_PART"'
}
# The same for a script that must succeed: what it does, the script, its variables, its input in base64.
must() {
  out=$(printf %s "${4:-}" | base64 -d | part "$2" "${3:-}" 2>&1)
  has "$out" '^(ok|ok .*|clean)$' || report 1 failed "$1: $(last_words "$out")"
}
digest() { printf '%s\n' "$1" | grep -v '^address ' | sha256sum | cut -c1-16; }
# Leaves the decision about what was found to the manager.
ask() { report 0 "found $(digest "$1")" "$1"; }
beat() { while [ -n "$(born $$)" ] && echo; do sleep 1; done; }
# Takes the lock until this script ends, and runs $1 before each attempt. A pod that was killed may still have it.
lock() {
  tries=0
  while :; do
    "$1"
    answer=$({ beat | part "$S_LOCK" & } 2> /dev/null | head -n 1)
    case $answer in
      attached) return ;;
      "locked "*) HOLDER=${answer#* }; return ;;
      "busy $OWNER") most=$LIMIT ;;
      busy*) most=3 ;;
      *) report 1 unwritable "the lock file of the host ($answer)" ;;
    esac
    tries=$((tries + 1))
    [ "$tries" -le "$most" ] || report 1 "$answer"
    echo "waiting for the lock of the host"
    sleep 1
  done
}
