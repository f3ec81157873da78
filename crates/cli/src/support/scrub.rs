//! Removes from messages and logs the texts that were not copied from specs and Secrets, and the users and passwords in URLs.

use aho_corasick::{AhoCorasick, MatchKind};
use anyhow::Result;
use serde_json::Value;

use super::copy::Withheld;

const REMOVED: &str = "<removed>";
/// Shorter texts are parts of too many words.
const SHORTEST: usize = 4;
const SHORTEST_WORD: usize = 6;
/// Fields that Kubernetes fills with names and times. A password that looks like one of those must not destroy them.
const NEVER_QUOTING: [&str; 6] = ["apiVersion", "kind", "name", "uid", "type", "reason"];

pub struct Scrubber {
    texts: AhoCorasick,
    /// The patterns from this index on are names, which stay.
    first_name: usize,
}

impl Scrubber {
    pub fn new(Withheld { of_specs, of_secrets, names }: Withheld) -> Result<Self> {
        let mut patterns: Vec<String> = Vec::new();
        for text in &of_specs {
            patterns.extend(text.lines().map(str::trim).chain(possible_passwords(text)).map(str::to_owned));
        }
        // Files in Secrets, such as bootstrap data, consist mostly of what logs have to show.
        let single_lines = of_secrets.iter().map(|it| it.trim()).filter(|it| !it.contains('\n'));
        patterns.extend(single_lines.map(str::to_owned));
        patterns.extend(
            of_specs.iter().chain(&of_secrets).flat_map(|it| passwords_in_urls(it)).map(str::to_owned),
        );
        patterns.extend(of_secrets.iter().flat_map(|it| encryption_keys(it)).map(str::to_owned));
        patterns.retain(|it| it.len() >= SHORTEST && !names.contains(it));
        let first_name = patterns.len();
        patterns.extend(names.into_iter().filter(|it| !it.is_empty()));
        Ok(Self {
            texts: AhoCorasick::builder().match_kind(MatchKind::Standard).build(patterns)?,
            first_name,
        })
    }

    pub fn text(&self, text: &str) -> String {
        let mut is_removed = vec![false; text.len()];
        for (start, end) in users_in_urls(text).chain(keys_of_snapshots(text)) {
            is_removed[start..end].fill(true);
        }
        let (names, found): (Vec<_>, Vec<_>) =
            self.texts.find_overlapping_iter(text).partition(|it| it.pattern().as_usize() >= self.first_name);
        // For each position, how far the names reach that cover it.
        let mut name_ends = vec![0; text.len()];
        for name in names {
            name_ends[name.range()].iter_mut().for_each(|end| *end = name.end().max(*end));
        }
        for one in found.iter().filter(|it| name_ends[it.start()] < it.end()) {
            is_removed[one.range()].fill(true);
        }
        let mut scrubbed = String::with_capacity(text.len());
        for (at, letter) in text.char_indices() {
            if !is_removed[at] {
                scrubbed.push(letter);
            } else if at == 0 || !is_removed[at - 1] {
                scrubbed.push_str(REMOVED);
            }
        }
        scrubbed
    }

    pub fn value(&self, value: &mut Value) {
        match value {
            Value::String(text) => *text = self.text(text),
            Value::Array(items) => items.iter_mut().for_each(|it| self.value(it)),
            Value::Object(fields) => {
                let quoting = fields
                    .iter_mut()
                    .filter(|(key, it)| !(it.is_string() && NEVER_QUOTING.contains(&key.as_str())));
                quoting.for_each(|(_, it)| self.value(it));
            }
            _ => {}
        }
    }
}

/// Messages shorten and escape what they quote, and the output of a command repeats single arguments. Ordinary words stay,
/// unless they are the value of a flag or of a variable.
fn possible_passwords(text: &str) -> impl Iterator<Item = &str> {
    let words = || text.split_whitespace().map(|it| it.trim_matches(['"', '\'']));
    let assigned = words().filter_map(|it| Some(it.split_once('=')?.1.trim_matches(['"', '\''])));
    let after_flags =
        words().zip(words().skip(1)).filter(|(flag, it)| flag.starts_with('-') && !it.starts_with('-'));
    let parts = words().flat_map(|word| word.split(|it| "=:@/'\"\\,;&?".contains(it)));
    let is_unusual =
        |it: &&str| it.len() >= SHORTEST_WORD && !it.chars().all(|it| it.is_ascii_lowercase() || it == '-');
    let unusual = words().filter(|it| !it.starts_with('-')).chain(parts).filter(is_unusual);
    assigned.chain(after_flags.map(|(_, value)| value)).chain(unusual)
}

/// Where `user:password` begins and ends. Passwords of databases often contain `@` and `/` without escapes.
fn users_in_urls(text: &str) -> impl Iterator<Item = (usize, usize)> {
    text.match_indices("://").filter_map(|(at, separator)| {
        let start = at + separator.len();
        let url = text[start..].split(|it: char| it.is_whitespace() || it == '"').next()?;
        Some((start, start + url.rfind('@')?))
    })
}

/// Where age identities and the parameters of presigned URLs begin and end. They are recognized by their form, because the
/// Secret of a Job is gone long before the logs are.
fn keys_of_snapshots(text: &str) -> impl Iterator<Item = (usize, usize)> {
    ["AGE-SECRET-KEY-", "X-Amz-"].into_iter().flat_map(|mark| text.match_indices(mark)).map(|(start, _)| {
        let length = text[start..].find(|it: char| it.is_whitespace() || "\"'".contains(it));
        (start, length.map_or(text.len(), |length| start + length))
    })
}

fn passwords_in_urls(text: &str) -> impl Iterator<Item = &str> {
    users_in_urls(text).filter_map(|(start, end)| Some(text[start..end].split_once(':')?.1))
}

/// The words that are 32 bytes in base64, like the keys in an EncryptionConfiguration.
fn encryption_keys(file: &str) -> impl Iterator<Item = &str> {
    let words = file.split(|it: char| !it.is_ascii_alphanumeric() && !"+/=".contains(it));
    words.filter(|it| it.len() == 44 && it.ends_with('='))
}
