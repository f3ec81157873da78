//! Feature gates, parsed as the Go implementation parses them (P-11).

use std::collections::BTreeMap;

/// A feature gate. All are disabled by default.
struct Gate {
    name: &'static str,
    /// Why it has no effect, if it has none.
    idle: Option<&'static str>,
}

/// Custom user data gets the files and commands as Jinja variables.
pub const CLOUD_INIT_VARS: &str = "CloudInitVars";

const GATES: [Gate; 2] = [
    Gate { name: CLOUD_INIT_VARS, idle: None },
    Gate {
        name: "InPlaceUpdates",
        idle: Some(
            "a K0sControlPlane is updated in place without it, and workers are as soon as the runtime extension is \
             installed",
        ),
    },
];

/// [`parse`] for the flags and the environment of this process.
pub fn of(flags: &crate::flags::Flags) -> (BTreeMap<&'static str, bool>, Option<String>) {
    parse(&flags.gates(std::env::var("K0SMOTRON_FEATURE_GATES").ok()))
}

/// Whether each gate is enabled, and a warning. If the text is invalid, all gates keep their defaults. A gate without
/// effect stays disabled.
pub fn parse(text: &str) -> (BTreeMap<&'static str, bool>, Option<String>) {
    let defaults: BTreeMap<_, _> = GATES.iter().map(|gate| (gate.name, false)).collect();
    let mut gates = defaults.clone();
    for pair in unquoted(text).split(',').map(str::trim).filter(|pair| !pair.is_empty()) {
        let Some((name, value)) = pair.split_once('=') else {
            return (
                defaults,
                Some(format!("feature gate {pair:?} has no =value; all feature gates keep their defaults")),
            );
        };
        let Some(known) = GATES.iter().map(|gate| gate.name).find(|known| *known == name.trim()) else {
            return (
                defaults,
                Some(format!(
                    "unknown feature gate {:?}; all feature gates keep their defaults",
                    name.trim()
                )),
            );
        };
        match value.trim() {
            "1" | "t" | "T" | "true" | "True" | "TRUE" => gates.insert(known, true),
            "0" | "f" | "F" | "false" | "False" | "FALSE" => gates.insert(known, false),
            other => {
                return (
                    defaults,
                    Some(format!(
                        "feature gate {known}={other:?} is not a boolean; all feature gates keep their defaults"
                    )),
                );
            }
        };
    }
    let mut idle = Vec::new();
    for (name, why) in GATES.iter().filter_map(|gate| Some((gate.name, gate.idle?))) {
        if gates.insert(name, false) == Some(true) {
            idle.push(format!("feature gate {name} stays disabled: {why}"));
        }
    }
    (gates, (!idle.is_empty()).then(|| idle.join("; ")))
}

/// The text without surrounding white space and without surrounding quotes, which stand for an empty value in bundles
/// that clusterctl has installed.
pub fn unquoted(text: &str) -> &str {
    let text = text.trim();
    ['"', '\''].iter().find_map(|quote| text.strip_prefix(*quote)?.strip_suffix(*quote)).unwrap_or(text)
}

#[cfg(test)]
mod tests {
    use super::parse;

    #[test]
    fn p_11_feature_gates_are_parsed_as_in_go() {
        for (text, expected) in [
            ("", None),
            ("\"\"", None),
            (" InPlaceUpdates = f ,CloudInitVars=0", None),
            ("InPlaceUpdates=false,NoSuch=true", Some("NoSuch")),
            ("InPlaceUpdates", Some("has no =value")),
            ("InPlaceUpdates=yes", Some("is not a boolean")),
        ] {
            let warning = parse(text).1.unwrap_or_default();
            assert_eq!(expected.is_some(), !warning.is_empty(), "{text:?}");
            assert!(warning.contains(expected.unwrap_or_default()), "{text:?}: {warning}");
        }
    }

    #[test]
    fn a_gate_without_effect_stays_disabled_and_causes_a_warning() {
        let (gates, warning) = parse(" InPlaceUpdates = t ,CloudInitVars=1");
        assert!(!gates["InPlaceUpdates"] && gates["CloudInitVars"]);
        let warning = warning.unwrap();
        assert!(!warning.contains("CloudInitVars"), "{warning}");
        assert!(
            warning.contains("InPlaceUpdates stays disabled: a K0sControlPlane is updated in place"),
            "{warning}"
        );
    }
}
