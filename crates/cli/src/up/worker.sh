set -eu
# A worker has nothing to save, and all its processes end with this one.
trap 'exit 0' TERM
mount -t tmpfs -o mode=755 tmpfs /run
mount --make-rshared /
if [ -e /sys/fs/cgroup/cgroup.controllers ]; then
  # A privileged pod sees all cgroups of its node. A kubelet that used their root would take the pods of the node for
  # leftovers of its own and kill them, so it is confined to the cgroup of this container.
  own=$(sed -n 's/^0:://p' /proc/self/cgroup)
  own=${own%/}
  cd "/sys/fs/cgroup$own"
  # A cgroup that hands on its controllers can have no processes, and a probe may join it at any moment.
  mkdir -p k0s
  controllers=$(sed 's/[^ ][^ ]*/+&/g' cgroup.controllers)
  attempts=50
  until
    for pid in $(cat cgroup.procs); do echo "$pid" >k0s/cgroup.procs 2>/dev/null || true; done
    echo "$controllers" >cgroup.subtree_control
  do
    attempts=$((attempts - 1))
    [ "$attempts" -gt 0 ]
    sleep 0.1
  done
  cd /
  set -- "--kubelet-extra-args=--cgroup-root=${own:-/} --kubelet-cgroups=$own/k0s --runtime-cgroups=$own/k0s"
else
  # With cgroups of version 1 the container sees only its own, but k0s has to be told to accept them.
  set -- --ignore-pre-flight-checks
fi
# k0s would unpack its binaries only after it has joined. It keeps those that have the right size and its own time, so a
# failure here does no harm. The end of its file says how long the ZIP archive is.
unpack() (
  k0s=/usr/local/bin/k0s
  length=$(tail -c 10 "$k0s" | od -An -tu4 -N8 | awk '{ printf "%d", $1 + $2 + 22 }')
  mkdir /var/lib/k0s/bin && cd /var/lib/k0s/bin &&
    tail -c "$length" "$k0s" | unzip -q - kubelet containerd && chmod 750 ./* && touch -r "$k0s" ./*
)
if [ -e /usr/local/lib/k0s-worker/kubelet ]; then
  mkdir -p /var/lib/k0s/bin && ln -sf /usr/local/lib/k0s-worker/* /var/lib/k0s/bin/
elif [ ! -s /etc/k0s-token/token ]; then
  unpack 2>/dev/null || true
fi
until [ -s /etc/k0s-token/token ]; do sleep 0.1; done
overlay &
k0s worker --token-file=/etc/k0s-token/token "$@" &
wait $!
