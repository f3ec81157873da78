# shellcheck shell=dash disable=SC3028
# Joins the workers' pod networks by VXLAN, because many management networks drop packets whose source is not the pod's own
# address. The k0s image has no iproute2 and a kubelet may not list Nodes, so this uses kube-router's binaries and account.

# With a full path, because some busybox builds would run their own applet instead.
in_router() {
  local name="$1" folder
  shift
  for folder in /sbin /usr/sbin /bin; do [ ! -e "/proc/$router/root$folder/$name" ] || break; done
  chroot "/proc/$router/root" "$folder/$name" "$@"
}

# The MAC address of the worker with this name.
mac_of() { printf '02:6b:30:73:%02x:%02x' "$((${1##*-} / 256))" "$((${1##*-} % 256))"; }

add_device() {
  [ ! -e /sys/class/net/overlay ] || return 0
  # Calico drops the standard port. The ID keeps apart clusters that get each other's former addresses.
  in_router ip link add overlay up address "$(mac_of "$HOSTNAME")" type vxlan dstport 8473 nolearning dev eth0 \
    id "$((0x$(sha256sum /run/overlay/ca.crt | cut -c1-6)))" &&
    in_router ip rule add lookup 242
}

# Each worker has the first address of its pod range.
add_peer() {
  in_router bridge fdb replace "$3" dev overlay dst "$2" &&
    in_router ip neighbour replace "${1%/*}" lladdr "$3" dev overlay &&
    in_router ip route replace "$1" via "${1%/*}" dev overlay onlink table 242
}

# Prints the name, pod range and address of each Node, and again when it changes.
nodes() {
  k0s kubectl --kubeconfig /run/overlay/kubeconfig get nodes --watch -o \
    'jsonpath={.metadata.name} {.spec.podCIDR} {.status.addresses[?(@.type=="InternalIP")].address}{"\n"}'
}

follow_nodes() {
  local file name range address
  for file in ca.crt token; do
    in_router cat "/var/run/secrets/kubernetes.io/serviceaccount/$file" >"/run/overlay/$file" || return
  done
  cat >/run/overlay/kubeconfig <<END
current-context: c
contexts: [{name: c, context: {cluster: c, user: c}}]
clusters: [{name: c, cluster: {server: "$(sed -n 's/^ *server: //p' /var/lib/k0s/kubelet.conf)", certificate-authority: ca.crt}}]
users: [{name: c, user: {tokenFile: token}}]
END
  if ! add_device; then
    echo "No VXLAN: pods on other workers are reachable only if the management network forwards their addresses."
    touch /run/overlay/ready
    sleep 60
    return
  fi
  nodes | while read -r name range address _; do
    if [ -z "$address" ] || [ "${name%-*}" != "${HOSTNAME%-*}" ]; then continue; fi
    case ${name##*-} in *[!0-9]* | 0?*) continue ;; esac
    find_router
    if [ "$name" = "$HOSTNAME" ]; then
      in_router ip address replace "${range%/*}/32" dev overlay && touch /run/overlay/ready
    else
      # kube-router may be restarting.
      for _ in 1 2 3; do
        add_peer "$range" "$address" "$(mac_of "$name")" && break
        sleep 1
        find_router
      done
    fi
  done
}

find_router() {
  until router=$(pidof kube-router); do sleep 0.3; done
  router=${router%% *}
}

add_rule() { /var/lib/k0s/bin/iptables -w -C "$@" 2>/dev/null || /var/lib/k0s/bin/iptables -w -A "$@"; }

prepare_for_pods() {
  local range='' config=/etc/cni/net.d/10-kuberouter.conflist
  until [ -n "$range" ]; do
    sleep 0.3
    [ -e /opt/cni/bin ] || continue
    range=$(k0s kubectl --kubeconfig /var/lib/k0s/kubelet.conf get node "$HOSTNAME" -o 'jsonpath={.spec.podCIDR}')
  done
  # kube-router does not masquerade what pods send to other Nodes.
  add_rule POSTROUTING -t nat -s "$range" -o eth0 -j MASQUERADE
  # What kube-proxy has not translated, or not yet, would hang or reach a stranger in the management network.
  if grep -qF 10.243.0.10 /var/lib/k0s/worker-profile.yaml; then
    add_rule POSTROUTING -t mangle -d 10.243.0.0/16 -o eth0 -j DROP
  fi
  # The Node is Ready as soon as this file exists, but pods fail and wait 10 s if kube-router has not added the range yet.
  until set -- /etc/cni/net.d/* && [ -e "$1" ]; do sleep 0.05; done
  [ -e $config ] || exit
  grep -q subnet $config || sed -i "s|\"host-local\"|&,\"subnet\":\"$range\"|" $config
}

overlay() {
  set +e
  mkdir -m 700 /run/overlay
  prepare_for_pods
  while :; do
    find_router
    follow_nodes
    sleep 1
  done
}

