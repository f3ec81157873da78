//! Scripts and MIME messages of the user, in the terms of a single cloud-config.
//!
//! cloud-init stores each script of a message as a file, beside the one that it makes of `runcmd`. It runs them in the
//! order of their names, and goes on when one fails.

use std::collections::BTreeMap;

use serde_json::{Map, Value};

use super::config::{Config, List};
use super::yaml_1_1;
use crate::cloud_config::yaml;
use crate::parse::mime::{self, Part};
use crate::{Command, File, Permissions, Rendering, jinja, quote_posix};

/// On the same file system as cloud-init's own scripts, so they may be executed there.
const SCRIPTS: &str = "/var/lib/k0smotron/user-data";
const RUNCMD: &str = "runcmd";
/// Keys that mean something only in a part of a message.
const PART_KEYS: [&str; 3] = ["merge_how", "merge_type", "launch-index"];

#[derive(Default)]
pub(crate) struct Merged {
    pub(crate) config: Config,
    /// Scripts, by the names that cloud-init would give them.
    pub(crate) scripts: BTreeMap<String, String>,
}

impl Merged {
    pub(super) fn of_script(text: &str) -> Self {
        Self { scripts: BTreeMap::from([(default_name(0), text.to_owned())]), ..Self::default() }
    }

    /// JSON, and YAML that cloud-init would not accept, are written again if their values are unambiguous.
    pub(super) fn of_config(text: &str, is_template: bool) -> Option<Self> {
        let config = Config::read(text, is_template).or_else(|| rewritten(&plain_mapping(text)?))?;
        Some(Self { config, ..Self::default() })
    }

    /// `None` if a part might mean something else after the merge.
    pub(super) fn of_message(text: &str) -> Option<Self> {
        let (mut merged, mut mapping, mut bodies) = (Self::default(), Map::new(), String::new());
        for (index, part) in mime::parts(text).ok()?.iter().enumerate() {
            if part.header("launch-index").is_some() {
                return None;
            }
            let kind = part.header("content-type").unwrap_or_default().to_ascii_lowercase();
            let first = part.body.lines().next()?.trim_end();
            match (kind.split(';').next()?.trim(), first) {
                ("" | "text/plain" | "text/x-shellscript", _) if first.starts_with("#!") => {
                    merged.scripts.insert(script_name(index, part)?, part.body.clone());
                }
                ("" | "text/plain", "#cloud-config") | ("text/cloud-config", _) => {
                    Self::add_keys(&mut mapping, part)?;
                    bodies.extend([&part.body, "\n"]);
                }
                _ => return None,
            }
        }
        let joined =
            Config::read(&bodies, false).filter(|_| plain_mapping(&bodies).is_none_or(|all| all == mapping));
        merged.config = joined.or_else(|| rewritten(&mapping))?;
        // The user's `runcmd` could end or change the shell that has to start a later script.
        let depends = merged.config.has(List::Commands) && !merged.commands(false).is_empty();
        (!depends).then_some(merged)
    }

    fn add_keys(mapping: &mut Map<String, Value>, part: &Part) -> Option<()> {
        let merge_type = part.header("merge-type").or_else(|| part.header("x-merge-type"));
        if merge_type.is_some_and(|how| !how.contains("list(append)")) {
            return None;
        }
        for (key, value) in plain_mapping(&part.body)? {
            if PART_KEYS.contains(&key.as_str()) || mapping.insert(key, value).is_some() {
                return None;
            }
        }
        Some(())
    }

    /// The scripts as files.
    pub(crate) fn files(&self) -> Vec<File> {
        let file = |(name, text): (&String, &String)| {
            // cloud-init judges the line endings by the first one.
            let is_dos = text.split_once('\n').is_some_and(|(first, _)| first.ends_with('\r'));
            let text = if is_dos { text.replace("\r\n", "\n") } else { text.clone() };
            let file = File::new(format!("{SCRIPTS}/{name}"), Permissions::PRIVATE_PROGRAM, text);
            File { rendering: Rendering::Literal, ..file }
        };
        self.scripts.iter().map(file).collect()
    }

    /// The commands for the scripts that run before all other commands, or for those that run after them.
    pub(crate) fn commands(&self, before: bool) -> Vec<Command> {
        let names = self.scripts.keys().filter(|name| (name.as_str() < RUNCMD) == before);
        let paths = names.map(|name| quote_posix(&format!("{SCRIPTS}/{name}")));
        paths
            .map(|path| Command::Script(format!("{path} || echo {path} failed with exit code $? >&2")))
            .collect()
    }
}

fn rewritten(mapping: &Map<String, Value>) -> Option<Config> {
    if mapping.is_empty() { Some(Config::default()) } else { Config::read(&yaml(mapping).ok()?, false) }
}

/// Parts are counted from 1, and ours would be the first.
fn default_name(index: usize) -> String {
    format!("part-{:03}", index + 2)
}

/// `None` for a name that cloud-init would change.
fn script_name(index: usize, part: &Part) -> Option<String> {
    let given = [("content-disposition", "filename"), ("content-type", "name")]
        .into_iter()
        .find_map(|(header, name)| mime::parameter(&part.header(header)?, name));
    let name = given.unwrap_or_else(|| default_name(index));
    let plain = name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"._-".contains(&byte));
    (plain && !name.starts_with('.') && name != RUNCMD).then_some(name)
}

/// The keys of a text that can be written again into our template. Delimiters would be rendered there, tags lost, and
/// parsers disagree about words such as `y`.
fn plain_mapping(text: &str) -> Option<Map<String, Value>> {
    let read = |options| serde_saphyr::from_str_with_options::<Map<String, Value>>(text, options).ok();
    let strict = read(serde_saphyr::options! { legacy_octal_numbers: true, strict_booleans: true })?;
    (!jinja::has_delimiters(text) && !text.contains("!!") && read(yaml_1_1())? == strict).then_some(strict)
}
