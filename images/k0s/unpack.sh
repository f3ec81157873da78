#!/bin/sh
# Unpacks the binaries that k0s carries, and makes k0s use them in place: unpack.sh [ROOT OF THE IMAGE]
#
# At each start, k0s copies them to /var/lib/k0s/bin, unless a file there has the right size and the modification time of
# k0s itself. It follows symbolic links when it checks that. So k0s stays as it is, and a wrapper creates the links. If
# a link is missing or wrong, k0s makes its copy as usual, and never runs a binary of another version from a volume.
set -eu

root=${1:-}
k0s=/usr/local/bin/k0s
# It precedes k0s in PATH.
wrapper=/usr/local/sbin/k0s
unpacked=/usr/local/lib/k0s
# Hosted control planes do not run the etcd of k0s.
binaries='kube-apiserver kube-controller-manager kube-scheduler konnectivity-server kine'
# The start script of the plugin's workers links these. A k0s that is built without them still makes a control plane.
of_workers='kubelet containerd containerd-shim-runc-v2 runc'

fail() {
  printf 'error: cannot unpack %s: %s. Build from an official image of k0s 1.36 or later.\n' "$k0s" "$1" >&2
  exit 1
}

# The little-endian number in 4 bytes of k0s, which begin this far before its end.
number() {
  tail -c "$1" "$root$k0s" | od -An -v -tu1 -N4 | {
    read -r a b c d
    echo $((a + 256 * (b + 256 * (c + 256 * d))))
  }
}

[ -f "$root$k0s" ] || fail "there is no such file"
[ ! -e "$root$wrapper" ] || fail "$wrapper exists, so this image seems to be unpacked already"
command -v unzip >/dev/null || fail "the image has no unzip"

# A ZIP archive without a comment ends with a record of 22 bytes, which has the size and the offset of its directory.
size=$(wc -c <"$root$k0s")
if [ "$size" -lt 22 ] || [ "$(number 22)" -ne $((0x06054b50)) ]; then
  fail "it does not end with a ZIP archive"
fi
length=$(($(number 10) + $(number 6) + 22))
if [ "$length" -ge "$size" ] || [ "$(number "$length")" -ne $((0x04034b50)) ]; then
  fail "its ZIP archive does not begin where its last record says"
fi

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
# The unzip of BusyBox cannot skip the executable in front of the archive.
tail -c "$length" "$root$k0s" >"$work/payload.zip"

# Each component runs as a user of its own.
umask 022
mkdir -p "$root$unpacked" "$root$unpacked-worker" "$root${wrapper%/*}"
extract() {
  name=$1 file=$root$2/$1
  unzip -p "$work/payload.zip" "$name" >"$file" || fail "$name is missing or damaged in its ZIP archive"
  [ "$(od -An -tx1 -N4 "$file" | tr -d ' ')" = 7f454c46 ] || fail "its ZIP archive has no executable $name"
  chmod 755 "$file"
  touch -r "$root$k0s" "$file"
}
for name in $binaries; do extract "$name" "$unpacked"; done
for name in $of_workers; do
  if unzip -l "$work/payload.zip" | grep -q " $name\$"; then extract "$name" "$unpacked-worker"; fi
done

cat >"$root$wrapper" <<END
#!/bin/sh
# k0s uses these links instead of copying its binaries. They also replace the copies that another image left on a volume.
if [ "\${1-}" = controller ]; then
  { mkdir -p /var/lib/k0s/bin && ln -sf $unpacked/* /var/lib/k0s/bin/; } ||
    echo "\$0: cannot link the shared binaries, so k0s unpacks a copy of its own" >&2
fi
exec $k0s "\$@"
END
chmod 755 "$root$wrapper"
[ -n "$root" ] || [ "$(command -v k0s)" = "$wrapper" ] || fail "${wrapper%/*} does not precede it in PATH"
