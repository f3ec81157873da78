//! The labels on which a kubelet exits (C-92).

use crate::args::KUBELET;
use crate::{flags, shell_words};

/// The names in Kubernetes' own domains that a kubelet may set, besides those in [`OPEN_DOMAINS`].
const ALLOWED: [&str; 11] = [
    "beta.kubernetes.io/arch",
    "beta.kubernetes.io/instance-type",
    "beta.kubernetes.io/os",
    "failure-domain.beta.kubernetes.io/region",
    "failure-domain.beta.kubernetes.io/zone",
    "kubernetes.io/arch",
    "kubernetes.io/hostname",
    "kubernetes.io/os",
    "node.kubernetes.io/instance-type",
    "topology.kubernetes.io/region",
    "topology.kubernetes.io/zone",
];
const OPEN_DOMAINS: [&str; 2] = ["kubelet.kubernetes.io", "node.kubernetes.io"];
const NODE_LABELS: [&str; 2] = ["--node-labels", "--node_labels"];

/// A label that a kubelet refuses, by its name.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RefusedLabel {
    /// The label is reserved, but Cluster API copies it from a Machine to its Node.
    OfMachine(String),
    /// The label is reserved.
    Reserved(String),
    /// The label's name or its value is not that of a label.
    Malformed(String),
}

/// The refused labels among the arguments of k0s.
pub fn refused_labels(arguments: &[String]) -> Vec<RefusedLabel> {
    let mut refused = Vec::new();
    for list in lists(arguments) {
        // What the host fills in has no form yet, and may contain commas.
        let is_final = !list.contains(['$', '`', '{']);
        for pair in list.split(',').filter(|pair| !pair.is_empty()) {
            let (name, value) = pair.split_once('=').unwrap_or((pair, ""));
            let (name, value) = (name.trim(), value.trim());
            let domain = name.split_once('/').map(|(domain, _)| domain);
            let is_in = |parent: &str| {
                domain
                    .and_then(|it| it.strip_suffix(parent))
                    .is_some_and(|it| it.is_empty() || it.ends_with('.'))
            };
            let is_reserved = (is_in("kubernetes.io") || is_in("k8s.io"))
                && !ALLOWED.contains(&name)
                && !OPEN_DOMAINS.into_iter().any(is_in);
            if domain == Some("node-role.kubernetes.io") || is_in("node-restriction.kubernetes.io") {
                refused.push(RefusedLabel::OfMachine(name.to_owned()));
            } else if is_reserved {
                refused.push(RefusedLabel::Reserved(name.to_owned()));
            } else if is_final && !(is_name(name) && (value.is_empty() || is_word(value))) {
                refused.push(RefusedLabel::Malformed(name.to_owned()));
            }
        }
    }
    refused
}

/// The lists that reach the kubelet. k0s joins all `--labels`, unless the last `--node-labels` replaces them.
fn lists(arguments: &[String]) -> Vec<String> {
    let all = flags(arguments);
    let values = |name| all.iter().filter(move |flag| flag.name == name).filter_map(|flag| flag.value);
    let extra =
        values(KUBELET).flat_map(|text| shell_words(crate::install::unquoted(text)).unwrap_or_default());
    let extra: Vec<_> = extra.map(|word| word.text).collect();
    let last = |name: &str| {
        extra.iter().enumerate().rev().find_map(|(at, word)| match word.strip_prefix(name)? {
            "" => extra.get(at + 1).cloned(),
            rest => rest.strip_prefix('=').map(str::to_owned),
        })
    };
    let [usual, other] = NODE_LABELS.map(last);
    let usual = usual.map_or_else(|| values("--labels").map(str::to_owned).collect(), |list| vec![list]);
    usual.into_iter().chain(other).collect()
}

pub(crate) fn is_name(name: &str) -> bool {
    let Some((domain, name)) = name.split_once('/') else { return is_word(name) };
    let is_part = |part: &str| has_form(part, "-") && !part.contains(char::is_uppercase);
    domain.len() <= 253 && domain.split('.').all(is_part) && is_word(name)
}

pub(crate) fn is_word(text: &str) -> bool {
    text.len() <= 63 && has_form(text, "-_.")
}

fn has_form(text: &str, inside: &str) -> bool {
    let is_plain = |letter: char| letter.is_ascii_alphanumeric();
    text.starts_with(is_plain)
        && text.ends_with(is_plain)
        && text.chars().all(|it| is_plain(it) || inside.contains(it))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::RefusedLabel::{Malformed, OfMachine, Reserved};
    use super::*;

    fn refused(items: &[&str]) -> Vec<RefusedLabel> {
        refused_labels(&crate::arg_words(&items.iter().map(ToString::to_string).collect::<Vec<_>>()))
    }

    #[test]
    fn c92_the_rule_is_that_of_the_kubelet() {
        let of = |label: &str| refused(&[&format!("--labels={label}")]);
        let good =
            "topology.kubernetes.io/zone=a,a.node.kubernetes.io/b,notk8s.io/a=,kubernetes.io=a,,A_b=C.d";
        assert_eq!(of(good), []);
        assert_eq!(of("a={{ ds.x | replace('.', '-') }},b=$(hostname -i)"), []);
        assert_eq!(
            of("a.node-restriction.kubernetes.io/b=$B"),
            [OfMachine("a.node-restriction.kubernetes.io/b".into())]
        );
        for name in
            ["kubernetes.io/role", "topology.kubernetes.io/rack", "mynode.kubernetes.io/a", "a.k8s.io/b"]
        {
            assert_eq!(of(name), [Reserved(name.into())]);
        }
        for (name, value) in
            [("a", "b/c"), ("a", &"b".repeat(64)), ("A.io/b", ""), ("a/b/c", ""), ("a-", "b"), ("", "b")]
        {
            assert_eq!(of(&format!("{name}={value}")), [Malformed(name.into())]);
        }
        let replaced = ["--labels=kubernetes.io/role=a", "--kubelet-extra-args=--node-labels=a=b"];
        assert_eq!(refused(&replaced), []);
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(92), ..ProptestConfig::default() })]

        #[test]
        fn c92_a_role_is_found_in_every_notation_and_among_any_labels(
            before in "([a-z]{1,5}=[a-z0-9]{0,3},){0,3}", role in "[a-z]{1,8}", after in "(=true|=)?(,[a-z]{1,5}=b){0,2}",
        ) {
            let name = format!("node-role.kubernetes.io/{role}");
            for notation in [
                "--labels=@", "--labels @", "--labels|@", "--labels=\"@\"", "--debug --labels '@'", "--labels=@|--labels=a=b",
                "--kubelet-extra-args=--node-labels=@", "--kubelet-extra-args=\"--v=2 --node-labels=@\"",
                "--kubelet-extra-args|'--node-labels=@ --v=2'", "--kubelet-extra-args '--node-labels @'",
                "--kubelet-extra-args=--node_labels=@|--kubelet-extra-args=--v=2",
            ] {
                let items = notation.replace('@', &format!("{before}{name}{after}"));
                prop_assert_eq!(refused(&items.split('|').collect::<Vec<_>>()), [OfMachine(name.clone())], "{}", items);
            }
        }

        #[test]
        fn no_text_without_a_domain_of_kubernetes_is_reserved(text in "[-a-cé=,/. '\"$({}\\\\]{0,24}") {
            let found = refused(&[&format!("--labels={text}"), &format!("--kubelet-extra-args={text}")]);
            prop_assert!(found.iter().all(|it| matches!(it, Malformed(_))));
        }
    }
}
