//! Reading command lines of k0s.

/// Flags that have no value, or `=true` or `=false`. For every other flag without `=` the next argument is the value.
const BOOLEANS: [&str; 16] = [
    "--debug",
    "-d",
    "--enable-cloud-provider",
    "--enable-dynamic-config",
    "--enable-k0s-cloud-provider",
    "--enable-metrics-scraper",
    "--enable-worker",
    "--force",
    "--help",
    "--ignore-pre-flight-checks",
    "--init-only",
    "--no-taints",
    "--single",
    "--start",
    "--verbose",
    "-v",
];

pub(crate) fn is_boolean(name: &str) -> bool {
    BOOLEANS.contains(&name)
}

/// Whether Go reads this text as true or false.
pub(crate) fn is_boolean_value(text: &str) -> bool {
    ["1", "t", "T", "true", "TRUE", "True", "0", "f", "F", "false", "FALSE", "False"].contains(&text)
}

/// One flag of a command line.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Flag<'a> {
    /// The name with its dashes.
    pub name: &'a str,
    /// The value after `=` or in the next argument; `None` if there is none.
    pub value: Option<&'a str>,
}

impl Flag<'_> {
    /// Whether this flag of the API server cannot be combined with an authentication configuration of ours.
    pub fn sets_authentication(&self) -> bool {
        matches!(self.name, "anonymous-auth" | "authentication-config") || self.name.starts_with("oidc-")
    }

    /// Whether a boolean flag is true: it has no value, or one that k0s reads as `true`.
    pub fn is_true(&self) -> bool {
        matches!(self.value, None | Some("true" | "t" | "T" | "TRUE" | "True" | "1"))
    }
}

/// The flags among the arguments, in order. Other arguments are skipped, and so is everything after `--`.
pub fn flags<S: AsRef<str>>(arguments: &[S]) -> Vec<Flag<'_>> {
    let mut found = Vec::new();
    let mut rest = arguments.iter().map(AsRef::as_ref);
    while let Some(argument) = rest.next() {
        if argument == "--" {
            break;
        }
        if !argument.starts_with('-') || argument == "-" {
            continue;
        }
        found.push(match argument.split_once('=') {
            Some((name, value)) => Flag { name, value: Some(value) },
            None if argument.starts_with("-c/") => Flag { name: "-c", value: argument.get(2..) },
            None if is_boolean(argument) => Flag { name: argument, value: None },
            None => Flag { name: argument, value: rest.next() },
        });
    }
    found
}

/// Whether these arguments of a controller make it a node too. If a flag is given twice the last one counts, as for
/// k0s.
pub fn is_workerish<S: AsRef<str>>(arguments: &[S]) -> bool {
    let all = flags(arguments);
    ["--enable-worker", "--single"]
        .iter()
        .any(|name| all.iter().rfind(|flag| flag.name == *name).is_some_and(Flag::is_true))
}

/// The configuration file that these arguments name.
pub fn config_file<S: AsRef<str>>(arguments: &[S]) -> Option<&str> {
    flags(arguments).into_iter().rfind(|flag| matches!(flag.name, "--config" | "-c"))?.value
}

/// The directory in which k0s keeps its data when it runs with these arguments.
pub fn data_dir<S: AsRef<str>>(arguments: &[S]) -> &str {
    let given = flags(arguments).into_iter().rfind(|flag| flag.name == "--data-dir");
    given.and_then(|flag| flag.value).filter(|dir| !dir.is_empty()).unwrap_or(crate::names::DATA_DIR)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn some_flags_make_a_controller_a_node_too() {
        let table: [(&[&str], bool); 9] = [
            (&["--enable-worker"], true),
            (&["--enable-worker=true"], true),
            (&["--single"], true),
            (&["--enable-worker=false"], false),
            (&["--labels", "--enable-worker"], false),
            (&["--labels=--enable-worker"], false),
            (&["--debug", "--enable-worker"], true),
            (&["--enable-worker", "--enable-worker=false"], false),
            (&["enable-worker"], false),
        ];
        for (arguments, workerish) in table {
            assert_eq!(is_workerish(arguments), workerish, "{arguments:?}");
        }
    }
}
