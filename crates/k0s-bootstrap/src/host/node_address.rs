//! The address that a host uses in its cluster (C-88). The data is made before the host is known, so it has placeholders.

use api::reasons::worker_config::events;
use bootstrap_data::{Command, Phase, Step, quote_posix};
use k0s::{ClusterConfig, Role};
use reconcile::Event;

use super::Spec;
use super::observe::HostFacts;
use super::parts::Parts;

const PLACEHOLDER: &str = "K0SMOTRON_NODE_ADDRESS";
/// Each command may run in a shell of its own.
const FILE: &str = "/run/k0smotron-node-address";

/// Prints the address for a family and its choices. A second interface may get its lease after the bootstrap has begun.
const FIND: &str = r#"k0smotron_address() (
  family=$1; shift
  for _ in $(seq 60); do
    for choice; do
      case $choice in [0-9]* | *:*) by=to ;; *) by=dev ;; esac
      ip -o "-$family" addr show scope global $by "$choice" 2>/dev/null | grep -Ev ' (temporary|deprecated|tentative) ' |
        sed -n '1s|.* inet6* \([^/ ]*\).*|\1|p' | grep . && exit
    done
    sleep 1
  done
  echo "nodeAddress.ipv$family: this host has none of $*; compare the field with the output of: ip addr" >&2
  exit 1
)"#;

fn has_kubelet(role: Role, words: &[String]) -> bool {
    role == Role::Worker || k0s::is_workerish(words)
}

/// The command that finds the addresses, and writes the first into the configuration at this path.
pub fn step(parts: &Parts<'_>, config: Option<&str>) -> Option<Step> {
    let choice = parts.spec.node_address?;
    let mut commands = vec!["k0smotron_all=".to_owned()];
    for (family, items) in [(4, &choice.ipv4), (6, &choice.ipv6)].into_iter().filter(|(_, it)| !it.is_empty())
    {
        let items: Vec<_> = items.iter().map(|it| quote_posix(it)).collect();
        commands.push(format!(
            "k0smotron_all=${{k0smotron_all:+$k0smotron_all,}}$(k0smotron_address {family} {})",
            items.join(" ")
        ));
    }
    commands.push(format!("echo \"$k0smotron_all\" >{FILE}"));
    commands.extend(
        config
            .map(|path| format!("sed -i \"s/{PLACEHOLDER}/${{k0smotron_all%,*}}/g\" {}", quote_posix(path))),
    );
    let script = format!("{FIND}\n{} || exit 1", commands.join(" &&\n"));
    Some(Step { phase: Phase::Guard, command: Command::Script(script) })
}

/// Sets the addresses that the user has left open.
pub fn fill(config: &mut ClusterConfig, own_etcd: bool) {
    for field in ["api.address"].into_iter().chain(own_etcd.then_some("storage.etcd.peerAddress")) {
        if config.text(field).is_none_or(str::is_empty) {
            config.set(field, PLACEHOLDER.into());
        }
    }
}

/// Adds the kubelet's address to the arguments. The address comes first, so that the user's own flag wins.
pub fn with_node_ip(parts: &Parts<'_>, role: Role, words: &[String]) -> Vec<String> {
    let ours = parts.spec.node_address.filter(|_| has_kubelet(role, words));
    ours.map(|_| format!("--kubelet-extra-args=--node-ip={PLACEHOLDER}"))
        .into_iter()
        .chain(words.iter().cloned())
        .collect()
}

/// Quotes one of those arguments so that the shell fills the address in.
pub fn quote(word: &str, quote: fn(&str) -> String) -> String {
    let parts: Vec<_> = word.splitn(2, PLACEHOLDER).map(quote).collect();
    parts.join(&format!("\"$(cat {FILE})\""))
}

/// With two families and no `--node-ip`, k0s resolves the name of the Node, and no DNS knows that of a Machine.
pub fn warning<S: Spec>(facts: &HostFacts<S>) -> Option<Event> {
    let (spec, owner) = (facts.config.spec.common(), facts.owner.as_ref()?);
    let words = spec.words();
    let is_settled = spec.node_address.is_some()
        || spec.use_system_hostname
        || owner.pool
        || words.iter().any(|it| it.contains("--node-ip"));
    let message = "the Cluster is dual-stack, so k0s starts only if the Machine's name resolves to both an IPv4 and \
         an IPv6 address; set nodeAddress.ipv4 and nodeAddress.ipv6";
    (facts.cluster.as_ref()?.dual_stack && has_kubelet(S::ROLE, &words) && !is_settled)
        .then(|| Event::warning(events::NODE_ADDRESS_MISSING, message))
}
