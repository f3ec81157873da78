# shellcheck shell=sh
# Copies the batch beside this file to the host, and runs it there. Needs only sh and the user's SSH and SCP commands.
# Its termination message is "report" and the report, or the command that has failed and its last output.
nl='
'
cr=$(printf '\r')
on_host() { eval "$SSH"' ${SSH_PORT:+-p "$SSH_PORT"} "$SSH_HOST" "$1"'; }
to_host() { eval "$SCP"' ${SSH_PORT:+-P "$SSH_PORT"} "$1" "$SCP_HOST:$2"'; }
# Logs the output of a command, and prints the termination message for it.
digest() {
  report='' last='' before=''
  while IFS= read -r line || [ -n "$line" ]; do
    # Each terminal adds one, and sudo has its own.
    while [ "${line%"$cr"}" != "$line" ]; do line=${line%"$cr"}; done
    case $line in
      *"k0smotron-report: "*) report="$report$nl${line#*k0smotron-report: }" ;;
      *k0smotron-exit:*) code=${line##*:} ;;
      ?*) printf '%s\n' "$line" >&2; before=$last last=$line ;;
    esac
  done
  if [ -n "$report" ]; then printf 'report%s\n' "$report"
  else printf '%s %s\n%.500s\n%.500s\n' "$1" "${code:-1}" "$before" "$last"; fi
  return "${code:-1}"
}
step() {
  field=$1
  shift
  { ("$@") 2>&1; echo "k0smotron-exit:$?"; } | digest "$field"
}
# scp has no sudo, so the batch goes to a private directory. A pod that was killed may have left one.
make_stage() {
  # With ssh -tt, standard input never ends and is echoed, so the line exits and does not spell the mark of a report.
  message=$(printf '%s\n' "rm -rf $STAGE.* 2> /dev/null; d=\$(mktemp -d $STAGE.XXXXXX) && echo k0smotron-report': '\"\$d\"; exit" |
    step sshCommand on_host sh)
}
main() {
  # The proxy of a service mesh refuses all connections until it is ready.
  pauses=0
  until make_stage; do
    case $message in *onnection\ refused*) [ $((pauses += 1)) -le 10 ] && sleep 3 && continue ;; esac
    return 1
  done
  dir=${message#"report$nl"}
  case $dir in "$STAGE".??????) ;; *) return 1 ;; esac
  message=$(step scpCommand to_host "${0%/*}/batch.sh" "$dir/batch.sh") &&
    message=$(step sshCommand on_host "sh $dir/batch.sh") && return
  case $message in report*) ;; *) on_host "rm -rf $dir" ;; esac
  return 1
}
# The first process of a container ignores signals without a trap, and a trap waits for a command in the foreground.
trap 'exit 143' TERM INT
{
  main
  code=$?
  printf '%s\n' "$message" > "$TERMINATION_LOG"
  exit "$code"
} < /dev/null &
wait $!
