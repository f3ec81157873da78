//! Checks that imports between the layers of a controller point one way, and that its lower layers are pure.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use anyhow::Result;

/// The layers of one controller.
#[derive(Clone, Copy, Debug)]
pub struct Layers {
    /// The Rust path of the module that contains the layers, such as `crate::cluster::`.
    pub root: &'static str,
    /// The modules of each layer, from the lowest.
    pub modules: &'static [&'static [&'static str]],
    /// How many layers, from the lowest, must not be asynchronous.
    pub pure: usize,
}

impl Layers {
    fn layer(self, module: &str) -> Option<usize> {
        let top = module.split('/').next()?;
        self.modules.iter().position(|modules| modules.contains(&top))
    }

    /// Whether the module with this path below the root is in a pure layer.
    pub fn is_pure(self, module: &str) -> bool {
        self.layer(module).is_some_and(|layer| layer < self.pure)
    }

    /// What the module with this path below the root contains and must not.
    pub fn violations(self, module: &str, text: &str) -> Vec<String> {
        let Some(own) = self.layer(module) else { return vec!["no layer".into()] };
        let lines = text.lines().take_while(|line| *line != "mod tests {");
        let code = lines.filter(|line| !line.trim_start().starts_with("//")).collect::<Vec<_>>().join("\n");
        let code = code.replace(&"super::".repeat(module.split('/').count()), self.root);
        let imported = code.split(self.root).skip(1).flat_map(heads);
        let mut found: Vec<_> =
            imported.filter(|head| self.layer(head).is_none_or(|other| other > own)).collect();
        // Nothing can be awaited without this keyword.
        found.extend((own < self.pure && code.contains("async ")).then_some("async "));
        found.into_iter().map(str::to_owned).collect()
    }
}

/// The text of each module in a folder, by its path below that folder.
pub fn modules(folder: &Path, except: &[&str]) -> Result<BTreeMap<String, String>> {
    let (mut paths, mut all) = (vec![folder.to_owned()], BTreeMap::new());
    while let Some(path) = paths.pop() {
        let name = path.strip_prefix(folder)?.to_string_lossy();
        if except.contains(&&*name) {
            continue;
        }
        if path.is_dir() {
            for entry in fs::read_dir(&path)? {
                paths.push(entry?.path());
            }
        } else if let Some(module) = name.strip_suffix(".rs") {
            all.insert(module.trim_end_matches("/mod").to_owned(), fs::read_to_string(&path)?);
        }
    }
    Ok(all)
}

/// The first segment of a path, or of each path in braces.
fn heads(path: &str) -> Vec<&str> {
    let (mut depth, mut starts) = (0, vec![0]);
    for (at, letter) in path.char_indices() {
        depth += i32::from(letter == '{') - i32::from(letter == '}');
        match (depth, letter) {
            (0, _) => break,
            (1, '{' | ',') => starts.push(at + 1),
            _ => {}
        }
    }
    let word = |at: usize| {
        path[at..].trim_start().split(|it: char| !it.is_alphanumeric() && !"_*".contains(it)).next()
    };
    starts.into_iter().filter_map(word).filter(|word| !word.is_empty()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_form_of_a_violation_is_found() {
        let modules: &[&[&str]] = &[&["model"], &["rules"], &["plan", "status"], &["act"]];
        for root in ["crate::", "crate::cluster::"] {
            for (module, code, expected) in [
                ("model/a", "use ROOT::rules::b;", "rules"),
                ("rules/a", "use super::super::{model::{b, c}, plan};", "plan"),
                ("plan", "super::act::b()", "act"),
                ("model/a", "use ROOT::Action;", "Action"),
                ("status/a", "async fn b() {}", "async "),
                ("other", "", "no layer"),
            ] {
                let layers = Layers { root, modules, pure: 3 };
                assert_eq!(layers.violations(module, &code.replace("ROOT::", root)), [expected]);
            }
        }
    }
}
