//! Checks the imports of a controller: those between layers point one way, and the lower layers are pure.
//!
//! A file's layer follows from its name, so `etcd/plan.rs` and `rollout/plan/pods.rs` are in the same one.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use anyhow::Result;

/// The layers of one controller.
#[derive(Clone, Copy, Debug)]
pub struct Layers {
    /// The names of the files and folders of each layer, from the lowest. The innermost name of a path counts.
    /// A name that begins with a slash is a path from the top.
    pub names: &'static [&'static [&'static str]],
    /// The layers of single modules, whatever their names.
    pub exceptions: &'static [(&'static str, usize)],
    /// The layer of a path that has none of these names.
    pub rules: usize,
    /// How many layers, from the lowest, must not be asynchronous.
    pub pure: usize,
}

impl Layers {
    /// The index of the layer of a module.
    pub fn layer(self, path: &str) -> usize {
        let named = |part| self.names.iter().position(|names| names.contains(&part));
        let begins = |name: &&str| name.strip_prefix('/').is_some_and(|top| Path::new(path).starts_with(top));
        let by_top = || self.names.iter().position(|names| names.iter().any(begins));
        let exception = self.exceptions.iter().find(|(module, _)| *module == path).map(|(_, layer)| *layer);
        exception.or_else(|| path.rsplit('/').find_map(named)).or_else(by_top).unwrap_or(self.rules)
    }

    pub fn is_pure(self, module: &str) -> bool {
        self.layer(module) < self.pure
    }

    /// What a module contains and must not.
    pub fn violations(self, modules: &Modules, module: &str) -> Vec<String> {
        let mut found: Vec<_> =
            modules.imports(module).into_iter().filter(|it| self.layer(it) > self.layer(module)).collect();
        // Nothing can be awaited without this keyword.
        found.extend(
            (self.is_pure(module) && modules.code[module].contains("async ")).then(|| "async".to_owned()),
        );
        found
    }
}

/// The modules of a crate.
#[derive(Debug)]
pub struct Modules {
    /// The code of each module without comments and tests, by its path below `src`.
    pub code: BTreeMap<String, String>,
}

impl Modules {
    /// Reads all files of a folder but those of tests, and those with one of these names.
    pub fn read(folder: &Path, except: &[&str]) -> Result<Self> {
        let (mut paths, mut code) = (vec![folder.to_owned()], BTreeMap::new());
        while let Some(path) = paths.pop() {
            let name = path.strip_prefix(folder)?.to_string_lossy();
            if except.contains(&&*name) || path.file_stem().is_some_and(|it| it == "tests") {
                continue;
            }
            if path.is_dir() {
                for entry in fs::read_dir(&path)? {
                    paths.push(entry?.path());
                }
            } else if let Some(module) = name.strip_suffix(".rs") {
                let text = fs::read_to_string(&path)?;
                let lines = text.lines().take_while(|line| *line != "mod tests {");
                let lines: Vec<_> = lines.filter(|line| !line.trim_start().starts_with("//")).collect();
                code.insert(module.trim_end_matches("/mod").to_owned(), lines.join("\n"));
            }
        }
        Ok(Self { code })
    }

    /// The other modules that a module names, in a `use` or in a path.
    pub fn imports(&self, module: &str) -> Vec<String> {
        let code = &self.code[module];
        let trees = code.split("use ").skip(1).filter_map(|rest| Some(rest.split_once(';')?.0));
        let used: Vec<_> = trees.flat_map(leaves).map(|path| absolute(module, &path)).collect();
        // A path in the code may begin with a module that a `use` has brought in.
        let in_code = code.split(|it: char| !it.is_alphanumeric() && !"_:".contains(it)).filter_map(|path| {
            // One that ends so is followed by braces, in a `use`.
            let (first, rest) = path.split_once("::").filter(|_| !path.ends_with("::"))?;
            let imported = used.iter().find(|it| it.rsplit('/').next() == Some(first));
            Some(
                imported
                    .map_or_else(|| absolute(module, path), |it| format!("{it}/{}", rest.replace("::", "/"))),
            )
        });
        let module_of =
            |path: String| self.code.keys().rfind(|known| Path::new(&path).starts_with(known)).cloned();
        // A module that is only brought in counts by the paths that begin with it.
        let items = used.iter().filter(|it| !self.code.contains_key(*it)).cloned();
        let mut all: Vec<_> = items.chain(in_code).filter_map(module_of).filter(|it| it != module).collect();
        all.sort();
        all.dedup();
        all
    }
}

/// The paths of a `use`, without braces.
fn leaves(tree: &str) -> Vec<String> {
    let mut list = tree.replace(" as ", "::").replace([' ', '\n'], "");
    while let Some(open) = list.rfind('{')
        && let Some(length) = list[open..].find('}')
    {
        let start = list[..open].rfind([',', '{']).map_or(0, |at| at + 1);
        let paths: Vec<_> = list[open + 1..open + length]
            .split(',')
            .map(|leaf| [&list[start..open], leaf].concat())
            .collect();
        list.replace_range(start..=open + length, &paths.join(","));
    }
    list.split(',').map(|path| path.trim_end_matches("::self").to_owned()).collect()
}

/// A Rust path as one below `src`. That of another crate leads to no file.
fn absolute(module: &str, path: &str) -> String {
    let mut parts: Vec<_> = module.split('/').collect();
    for part in path.split("::") {
        match part {
            "crate" => parts.clear(),
            "super" => drop(parts.pop()),
            _ => parts.push(part),
        }
    }
    parts.join("/")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_form_of_a_violation_is_found() {
        let layers =
            Layers { names: &[&["facts"], &[], &["plan"], &["act"]], exceptions: &[], rules: 1, pure: 3 };
        for (module, code, expected) in [
            ("a/facts", "use crate::b::Rule;", "b"),
            ("a", "use crate::{a::facts::{X, Y}, b::{self, plan as writes}};", "b/plan"),
            ("a/plan", "super::act::write()", "a/act"),
            ("a", "use crate::b;\nb::plan::step()", "b/plan"),
            ("a", "pub use act::write;", "a/act"),
            ("a/plan", "async fn write() {}", "async"),
        ] {
            let all = ["a", "a/facts", "a/plan", "a/act", "b", "b/plan"];
            let text = |it| if it == module { code } else { "" };
            let modules = Modules { code: all.map(|it| (it.to_owned(), text(it).to_owned())).into() };
            assert_eq!(layers.violations(&modules, module), [expected], "{code}");
        }
    }
}
