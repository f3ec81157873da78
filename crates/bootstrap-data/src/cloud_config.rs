//! Writing a setup as cloud-config.

use std::collections::BTreeMap;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use pki::SecretBytes;
use serde::Serialize;
use serde_saphyr::LitString;

use crate::user_text::{self, List, Merged, UserText};
use crate::{Command, File, NodeSetup, Problem, Rendering, jinja, posix};

/// With the first line cloud-init treats the text as a template. It is always there, because files and commands of
/// users may contain instance data.
pub(crate) const HEADER: &str = "## template: jinja\n#cloud-config\n";

/// A template indents its values to the column of its block. The KubeVirt provider writes the document again before it
/// is rendered, with the blocks of files and commands in these columns.
const FILE_COLUMN: usize = 8;
const COMMAND_COLUMN: usize = 6;

/// Why a setup cannot be written.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RenderError {
    /// The path of a file cannot be used.
    #[error(
        "the path {path:?} in files must be absolute, without control characters, and without template delimiters unless it uses instance data"
    )]
    Path {
        /// The place of the file in the list.
        index: usize,
        path: String,
    },
    /// A command contains a NUL character.
    #[error("commands[{index}] contains a NUL character, which is not possible in a command; remove it")]
    Nul {
        /// The place of the command in the list.
        index: usize,
    },
    /// A command cannot be protected from the templates of cloud-init, because it contains the end of a raw block.
    #[error(
        "commands[{index}] contains template delimiters and also the end of a raw block; put it into a file"
    )]
    Template {
        /// The place of the command in the list.
        index: usize,
    },
    /// A file uses instance data, but contains characters that are only possible in base64.
    #[error(
        "file {path} is a Jinja template, so it must be text without control characters; remove them, or set its rendering to Literal"
    )]
    NoText {
        /// The place of the file in the list.
        index: usize,
        path: String,
    },
    /// The user data of the user cannot be used.
    #[error("custom user data: {0}")]
    Custom(String),
    /// The settings of Ignition cannot be used.
    #[error("provisioner.ignition: {}", .0.iter().map(ToString::to_string).collect::<Vec<_>>().join("; "))]
    Ignition(Vec<Problem>),
    /// The serialiser has failed, which is not expected.
    #[error("cannot write YAML: {0}")]
    Yaml(String),
}

/// Writes a setup as cloud-config.
pub fn cloud_config(setup: &NodeSetup) -> Result<SecretBytes, RenderError> {
    match setup.custom.as_ref().map(|custom| user_text::read(&custom.text)).transpose()? {
        None => document(setup, &Merged::default()),
        Some(UserText::Merged(users)) => document(setup, &users),
        Some(UserText::Other(kind, users)) => {
            Ok(user_text::multipart(document(setup, &Merged::default())?.expose(), users.expose(), kind))
        }
    }
}

/// Our files and commands, followed by the user's (C-13).
fn document(setup: &NodeSetup, users: &Merged) -> Result<SecretBytes, RenderError> {
    // `install` is only needed to remove k0s from a host, which cloud-init never does.
    let NodeSetup { files, commands, custom: _, install: _ } = setup;
    let files = [files.as_slice(), &users.files()].concat();
    let commands = [&users.commands(true), commands.as_slice(), &users.commands(false)].concat();
    let yaml = users.config.with_ours(|list, column| {
        let items: Result<String, _> = match list {
            List::Files => {
                files.iter().enumerate().map(|(index, it)| write_file(index, it, column)).collect()
            }
            List::Commands => commands.iter().enumerate().map(|(index, it)| run(index, it, column)).collect(),
        };
        items.map(|items| indented(&items, column))
    })?;
    Ok(format!("{HEADER}{yaml}").into())
}

/// Only the contents of files are written as blocks. Folding would change commands, and the template engine removes a
/// newline after the end of a raw block, which may only be at the end of a command.
pub(crate) fn yaml(value: &impl Serialize) -> Result<String, RenderError> {
    let options = serde_saphyr::ser_options! { prefer_block_scalars: false, compact_list_indent: false };
    serde_saphyr::to_string_with_options(value, options).map_err(|why| RenderError::Yaml(why.to_string()))
}

fn field(key: &str, value: impl Serialize) -> Result<String, RenderError> {
    yaml(&BTreeMap::from([(key, value)]))
}

pub(crate) fn indented(text: &str, by: usize) -> String {
    let blanks = " ".repeat(by);
    text.split_inclusive('\n').flat_map(|line| [if line == "\n" { "" } else { &blanks }, line]).collect()
}

/// A template as a block, the only style in which neither its tags nor their values need escapes. `column` is where
/// its key or dash will be, and `desired` where its lines should begin.
fn template(text: &str, column: usize, desired: usize) -> Option<String> {
    let (text, by) = (jinja::normalized(text), desired.saturating_sub(column).max(2));
    let lines = indented(&jinja::for_block(&text, column + by), by);
    let block = if text.ends_with('\n') { format!("|{by}+\n{lines}") } else { format!("|{by}-\n{lines}\n") };
    text.chars().all(printable).then_some(block)
}

fn write_file(index: usize, file: &File, column: usize) -> Result<String, RenderError> {
    let File { path, content, permissions, owner, append, rendering } = file;
    let bad_path = || RenderError::Path { index, path: path.clone() };
    let no_text = || RenderError::NoText { index, path: path.clone() };
    let is_absolute = path.starts_with('/') || crate::windows::has_drive(path);
    let mut entry = match path {
        _ if !is_absolute || path.chars().any(char::is_control) => return Err(bad_path()),
        _ if jinja::is_template(path) => {
            format!("path: {}", template(path, column + 2, FILE_COLUMN).ok_or_else(bad_path)?)
        }
        _ if jinja::has_delimiters(path) => return Err(bad_path()),
        _ => field("path", path)?,
    };
    let is_plain = |text: &str| text.chars().all(printable) && !jinja::has_delimiters(text);
    // The KubeVirt provider turns a block that begins with white space into invalid YAML.
    let suits_block = |text: &str| text.contains('\n') && !text.starts_with(char::is_whitespace);
    entry += &match content.expose_str() {
        Some(text) if is_plain(text) && suits_block(text) => field("content", LitString(text.to_owned()))?,
        Some(text) if is_plain(text) => field("content", text)?,
        Some(text) if rendering.renders(text) => {
            "content: ".to_owned() + &template(text, column + 2, FILE_COLUMN).ok_or_else(no_text)?
        }
        None if *rendering == Rendering::Jinja => return Err(no_text()),
        _ => field("encoding", "b64")? + &field("content", STANDARD.encode(content.expose()))?,
    };
    entry += &field("permissions", permissions.to_string())?;
    entry.extend(owner.as_ref().map(|owner| field("owner", owner)).transpose()?);
    entry.extend(append.then_some("append: true\n"));
    Ok(format!("- {}", indented(&entry, 2).trim_start()))
}

fn run(index: usize, command: &Command, column: usize) -> Result<String, RenderError> {
    let text = posix::text(command);
    if text.contains('\0') {
        return Err(RenderError::Nul { index });
    }
    let is_template = jinja::is_template(&text);
    if is_template && let Some(block) = template(&text, column, COMMAND_COLUMN) {
        return Ok(format!("- {block}"));
    }
    if !jinja::has_delimiters(&text) || is_template {
        return yaml(&[text]);
    }
    yaml(&[jinja::raw(&text).ok_or(RenderError::Template { index })?])
}

/// Whether a reader of YAML 1.1 returns this character unchanged from a block. That is not so for control characters,
/// unusual line breaks and byte order marks. Contents with such characters are written as base64.
pub(crate) fn printable(letter: char) -> bool {
    matches!(letter, '\t' | '\n' | ' '..='~' | '\u{a0}'..='\u{d7ff}' | '\u{e000}'..='\u{fffd}' | '\u{10000}'..)
        && !matches!(letter, '\u{2028}' | '\u{2029}' | '\u{feff}')
}
