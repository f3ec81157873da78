# shellcheck shell=sh disable=SC2154
# What a kubelet, kube-proxy and the CNI leave outside the directories of k0s, and `k0s reset` does not remove (R-61).
# Called before the reset. Its note outlasts an attempt that is cut off. Many hosts have no iptables but that of k0s.
note_kubelet() {
  # Not every k0s embeds its kubelet, but each kubelet that has joined has a certificate.
  [ -e "$DATA_DIR/bin/kubelet" ] || [ -L "${KUBELET_DIR:-$DATA_DIR/kubelet}/pki/kubelet-client-current.pem" ] || return 0
  mkdir -p "$H/remains" || fail "cannot write to $H"
  cp "$DATA_DIR"/bin/xtables-*-multi "$H/remains/" 2>/dev/null
}
# Turns the output of iptables-save into the deletions of the cluster's chains, and of the rules that lead to them. Other
# container engines share the chains CNI-HOSTPORT-*, so those go only with their last user.
deletions() {
  awk '
    function target(  i) { for (i = NF - 1; i > 2; i--) if ($i == "-j" || $i == "-g") return $(i + 1) }
    function ours(c) { return c ~ /^(KUBE-|cali-|FLANNEL-|(OLD_)?CILIUM_)/ || (c in of_pods) || (c ~ /^CNI-HOSTPORT-/ && !shared) }
    /^\*/ { table = $0; chains = rules = shared = 0 }
    /^:/ { chain[++chains] = substr($1, 2) }
    /^-A / {
      rule[++rules] = $0; from[rules] = $2; to[rules] = target()
      if ($0 ~ /name: \\"(mynet|k8s-pod-network|cbr0)\\"/ && to[rules] ~ /^CNI-/) of_pods[to[rules]] = 1
    }
    /^COMMIT/ {
      for (i = 1; i <= chains; i++) if (chain[i] ~ /^CNI-DN-/ && !(chain[i] in of_pods)) shared = 1
      flush = cut = drop = ""
      for (i = 1; i <= chains; i++) if (ours(chain[i])) { flush = flush ":" chain[i] " - [0:0]\n"; drop = drop "-X " chain[i] "\n" }
      for (i = 1; i <= rules; i++)
        if (!ours(from[i]) && (ours(to[i]) || rule[i] ~ / --match-set (inet6:)?kube-router-| --comment "(cali:|KUBE-ROUTER |allow (outbound traffic from pods"|inbound traffic to pods"|outbound node port traffic on ))/))
          cut = cut "-D" substr(rule[i], 3) "\n"
      if (flush cut != "") printf "%s\n%s%s%sCOMMIT\n", table, flush, cut, drop
    }'
}
remove_rules() {
  for tool in "$H"/remains/xtables-*-multi xtables-nft-multi xtables-legacy-multi; do
    for family in iptables ip6tables; do
      rules=$("$tool" "$family-save" 2>/dev/null | deletions)
      [ -z "$rules" ] || printf '%s\n' "$rules" | "$tool" "$family-restore" --noflush --wait > "$o" 2>&1 ||
        fail "cannot remove the firewall rules of the cluster: $(last); reboot the host"
    done
  done
  for table in kube-proxy calico; do nft delete table ip "$table"; nft delete table ip6 "$table"; done 2>/dev/null
  ipset list -n 2>/dev/null | grep -E '^(inet6:)?(KUBE-|kube-router-|cali[46]0)' | while read -r name; do ipset destroy "$name"; done
}
remove_remains() {
  [ -d "$H/remains" ] || return 0
  if grep -qsx kubelet /proc/[0-9]*/comm; then
    echo "remark another kubelet runs on the host, so pod logs and firewall rules stay"
    return
  fi
  remove_rules
  for link in kube-bridge kube-dummy-if kube-ipvs0 kube-tunnel-if vxlan.calico vxlan-v6.calico wireguard.cali wg-v6.cali \
    flannel.1 cilium_host cilium_vxlan; do ip link delete "$link"; done 2>/dev/null
  # The routes of kube-router and of Calico.
  for family in -4 -6; do ip "$family" route flush proto 17 type unicast; ip "$family" route flush proto 80; done 2>/dev/null
  rm -rf /var/log/pods/* /var/log/containers/*_*_*.log /var/log/calico/* /var/lib/calico/* > "$o" 2>&1 || fail "remove the pod logs: $(last)"
  for network in mynet k8s-pod-network cbr0; do rm -rf "/var/lib/cni/networks/$network" "/var/lib/cni/results/$network"-*; done
}
