# shellcheck shell=sh
# Cleans a host that has this machine's mark, if its k0s is KNOWN. Any other must be in the state SEEN by the manager.
whose() { found=$(part "$S_WHOSE" "LOCKED=$1" 2> /dev/null); }
only_if_ours() {
  whose "$1"
  { [ "$KNOWN" = yes ] && printf '%s\n' "$found" | grep -qxF "owner $OWNER"; } ||
    [ "$(digest "$found")" = "$SEEN" ] || ask "$found"
}
stop() { only_if_ours no; must "stopping the bootstrap commands" "$S_STOP"; }
has_k0s() { whose yes; has "$found" '^(data$|service )'; }
failures=
user_command() {
  out=$(part "$S_USER" "$2" 2>&1) ||
    failures="$failures; spec.cleanUpCommands[$1] ended with exit code $? ($(last_words "$out"))"
}

lock stop
only_if_ours yes
before=$found left=no
if [ -n "$BUILT_IN" ]; then
  must "cleaning the host" "$S_CLEAN" "$BUILT_IN"
else
  user_commands
  [ -z "$failures" ] || report 1 failed "${failures#; }"
  ! has_k0s || left=yes
  # Before the sweep, which removes the mark that lets a later attempt go on.
  if [ "$MUST_REMOVE" = yes ] && has "$found" '^(service|database) '; then report 1 remains "$found"; fi
  must "cleaning the host" "$S_SWEEP" "BROUGHT=$POOLED K0S_LEFT=$left FILES="
  # What looked like the data of k0s may have been only our own uploads.
  has_k0s || left=no
  ! has "$before" '^resetting$' || left=yes
fi
report 0 "done $left" "$(printf '%s\n' "$out" | sed -n 's/^remark //p' | head -n 8 | discreet)"
