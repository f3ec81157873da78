# Starts the runner (standard input) apart from this connection.
locked
cat > "$D/runner.sh"
# "sentinel" stays: a reboot has removed the file that it speaks of, and the steps that are done are not run again.
rm -f "$D/pid" "$D/begun" "$D/ran"
# The time limit of a step must not count from its former attempt.
rm -f "$D"/*.start
[ -e "$D/started" ] || : > "$D/started"
date +%s > "$D/since"
a=$(cat "$D/attempt" 2>/dev/null || echo 0)
echo $((a + 1)) > "$D/attempt"
apart=
command -v setsid > /dev/null 2>&1 && apart=setsid
$apart /bin/sh "$D/runner.sh" "$D" "$STEPS" "$L" "$OWNER" "$RUN" "$SENTINEL" < /dev/null > /dev/null 2>&1 &
n=0
until [ -e "$D/begun" ]; do
  n=$((n + 1))
  [ "$n" -le 50 ] || fail "the runner did not start"
  pause
done
echo "ok $((a + 1))"
