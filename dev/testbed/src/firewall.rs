//! Gets the packets of our bridges past Docker's or ufw's rules.
//!
//! Everything else is in nftables tables of our own, but a table cannot accept what another one drops. So these are the
//! only rules in the user's chains. Each names one of our bridges, and none lets another computer open a connection.

use anyhow::Result;

use crate::run::run;

/// Adds the rules for a bridge.
pub fn admit(bridge: &str) -> Result<()> {
    exceptions(&saved(), bridge).iter().try_for_each(|rule| iptables("-I", rule))
}

/// Removes the rules of a bridge.
pub fn dismiss(bridge: &str) -> Result<()> {
    rules_of(bridge).iter().try_for_each(|rule| iptables("-D", rule))
}

/// The rules that exist for a bridge.
pub fn rules_of(bridge: &str) -> Vec<String> {
    ours(&saved(), bridge)
}

fn ours(saved: &str, bridge: &str) -> Vec<String> {
    let is_ours = |rule: &&str| matches!(rule.split(' ').collect::<Vec<_>>()[..], ["INPUT" | "FORWARD", "-i" | "-o", name, ..] if name == bridge);
    let rules = table(saved, "filter").filter_map(|line| line.strip_prefix("-A ")).filter(is_ours);
    rules.map(|rule| format!("{rule} -t filter")).collect()
}

/// Unlike `iptables -S`, this creates no table.
fn saved() -> String {
    run::<&str>("iptables-save", &[]).unwrap_or_default()
}

fn table<'a>(saved: &'a str, name: &str) -> impl Iterator<Item = &'a str> {
    saved
        .lines()
        .skip_while(move |line| line.strip_prefix('*') != Some(name))
        .take_while(|line| *line != "COMMIT")
}

fn exceptions(saved: &str, bridge: &str) -> Vec<String> {
    let may_drop = |chain: &str| {
        table(saved, "filter").any(|line| {
            line.starts_with(&format!(":{chain} DROP")) || line.starts_with(&format!("-A {chain} "))
        })
    };
    [
        ("INPUT", "-i", ""),
        ("FORWARD", "-i", ""),
        ("FORWARD", "-o", " -m conntrack --ctstate RELATED,ESTABLISHED"),
    ]
    .into_iter()
    .filter(|(chain, ..)| may_drop(chain))
    .map(|(chain, direction, condition)| format!("{chain} {direction} {bridge}{condition} -j ACCEPT"))
    .collect()
}

fn iptables(verb: &str, rule: &str) -> Result<()> {
    run("iptables", &["-w", verb].into_iter().chain(rule.split(' ')).collect::<Vec<_>>()).map(drop)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rules_of_the_user_and_of_other_bridges_are_not_ours() {
        let saved = "*filter\n-A FORWARD -i abr -j ACCEPT\n-A FORWARD -i docker0 -j ACCEPT\n\
                     -A ufw-user-input -i abr -j ACCEPT\nCOMMIT\n\
                     *nat\n-A POSTROUTING -m comment --comment a -j MASQUERADE\nCOMMIT\n";
        assert_eq!(ours(saved, "abr"), ["FORWARD -i abr -j ACCEPT -t filter"]);
    }

    #[test]
    fn only_chains_that_may_drop_get_rules() {
        assert!(exceptions("*mangle\n-A FORWARD -j MARK\nCOMMIT\n", "br").is_empty());
        assert_eq!(
            exceptions("*filter\n:INPUT ACCEPT [0:0]\n:FORWARD DROP [0:0]\nCOMMIT\n", "br"),
            ["FORWARD -i br -j ACCEPT", "FORWARD -o br -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT"]
        );
        assert_eq!(exceptions("*filter\n-A INPUT -j REJECT\nCOMMIT\n", "br"), ["INPUT -i br -j ACCEPT"]);
    }
}
