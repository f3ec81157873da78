# Takes back what we brought. BROUGHT=no: only files that replaced others. FILES: what another implementation brought.
# K0S_LEFT=yes: the program k0s stays, because it is needed to reset the host.
[ -s "$H/facts" ] && . "$H/facts"
there() { [ -e "$1" ] || [ -L "$1" ]; }
# Whether $p has been changed since the upload: it is neither what that put there nor what was there before.
changed() {
  there "$p" || return 1
  if [ -L "$p" ]; then [ ! -L "$old" ] || [ "$(readlink "$p")" != "$(readlink "$old")" ]; return; fi
  [ -f "$p" ] || return 0
  now=$(sha256sum < "$p")
  ! grep -qxF "$now" "$sums" 2>/dev/null && { [ -L "$old" ] || [ "$now" != "$(sha256sum < "$old")" ]; }
}
put_back() {
  p=$(cat "$H/kept/$1.path") old="$H/kept/$1.old" sums="$H/kept/$1.sums"
  d=${p%/*}
  rm -f "$d"/.k0smotron.*
  if there "$old" && changed; then
    # Perhaps a key was revoked there: the old content must not come into force again, nor be lost.
    rm -f "$p.before-k0smotron" && cp -a "$old" "$p.before-k0smotron" || fail "cannot write $p.before-k0smotron"
    echo "remark $p was changed after the bootstrap and stays; what the bootstrap replaced is in $p.before-k0smotron"
  elif there "$old"; then
    { [ -d "$d/" ] || mkdir -p "$d"; } && cp -a "$old" "$d/.k0smotron.$$" || fail "cannot put back $p"
    # Onto a link to a directory the file would be moved into that directory.
    [ ! -L "$p" ] || rm -f "$p"
    mv -f "$d/.k0smotron.$$" "$p" || fail "cannot put back $p"
  elif [ "${K0S_LEFT:-}" = yes ] && [ "$p" = "${K0S:-}" ]; then :
  elif [ "${BROUGHT:-yes}" = yes ]; then rm -f "$p"; fi
  rm -f "$H/kept/$1.path" && rm -rf "$old" "$sums"
}
k=0
while [ -e "$H/kept/$k.path" ]; do k=$((k + 1)); done
while [ "$k" -gt 0 ]; do k=$((k - 1)); put_back "$k"; done
if [ -e "$H/adopted" ] || [ ! -e "$H/owner" ]; then
  printf '%s\n' "${FILES:-}" | while IFS= read -r p; do [ -z "$p" ] || rm -f "$p"; done
fi
rm -f "$W/k0s_install.sh" "$SENTINEL"
rmdir "${SENTINEL%/*}" 2>/dev/null
# What the bootstrap script keeps for itself.
rm -f /var/lib/k0smotron/bootstrap.* /var/log/k0smotron-bootstrap.log
# The working directory may be one that others use too, such as /var: only directories of runs are ours. One that was
# cut off before it got its owner has noted that it was made.
is_run() {
  grep -qsxF "$1" "$1/made" || grep -qsxF "$OWNER" "$1/owner" ||
    { [ -s "$1/owner" ] && { [ -e "$1/started" ] || [ "$(cat "$1/owner")" = "$(cat "$H/owner")" ]; }; }
}
runs() {
  for o in "$W"/run/*/; do
    o=${o%/}
    if is_run "$o"; then printf '%s\n' "$o"; fi
  done
}
made=$(runs | while IFS= read -r o; do cat "$o/made" 2>/dev/null; done)
# The mark of the owner goes last: as long as it is there, a clean-up that was cut off begins again.
runs | while IFS= read -r o; do rm -rf "$o"; done
# With that mark and without the facts of a former k0s, a deletion would reset directories that the machine never used.
[ ! -e "$H/resetting" ] || rm -f "$H/owner"
rm -rf "$H/kept" "$H/disks" "$H/facts" "$H/clean-up.sh" "$H/adopted" "$H/resetting" "$H/remains" "$H"/restart.*
rm -f "$H/owner"
# Deepest first: later entries may be inside earlier ones. What others use is not empty and stays.
printf '%s\n' "$made" | sort -r | while IFS= read -r d; do [ -z "$d" ] || rmdir "$d" 2>/dev/null; done
rmdir /var/lib/k0smotron 2>/dev/null
echo clean
