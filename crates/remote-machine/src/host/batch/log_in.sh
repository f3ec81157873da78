# shellcheck shell=sh
# Whether the files of a bootstrap could be written.
command -v base64 > /dev/null || report 1 failed "the host has no base64; install coreutils"
out=$(printf %s "$PATHS" | part "$S_WRITABLE" 2>&1)
has "$out" '^ok$' || report 1 unwritable "${out#failed }"
report 0 'done'
