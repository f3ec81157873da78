//! Writing a setup as cloud-config.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use pki::SecretBytes;
use serde::Serialize;
use serde_json::{Map, Value};
use serde_saphyr::LitString;

use crate::user_text::{self, UserText};
use crate::{Command, File, NodeSetup, Problem, Rendering, jinja, posix};

/// With the first line cloud-init treats the text as a template. It is always there, because files and commands of
/// users may contain instance data.
pub(crate) const HEADER: &str = "## template: jinja\n#cloud-config\n";

/// Why a setup cannot be written.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RenderError {
    /// The path of a file cannot be used.
    #[error(
        "files[{index}].path {path:?} must be absolute, without control characters, and without template delimiters unless it uses instance data"
    )]
    Path {
        /// The place of the file in the list.
        index: usize,
        /// The path.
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
    #[error("files[{index}] ({path}) uses instance data, so it must be plain text")]
    NoText {
        /// The place of the file in the list.
        index: usize,
        /// Its path.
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

/// The keys are written in this order. `runcmd` is last, because the template engine removes the newline at the end of
/// the text, which would change the content of a file.
#[derive(Serialize)]
struct Document<'a> {
    write_files: Vec<Entry<'a>>,
    #[serde(flatten)]
    others: Map<String, Value>,
    runcmd: Vec<Value>,
}

#[derive(Serialize)]
#[serde(untagged)]
enum Entry<'a> {
    Ours(WriteFile<'a>),
    Users(Value),
}

#[derive(Serialize)]
struct WriteFile<'a> {
    path: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    encoding: Option<&'static str>,
    content: Text,
    permissions: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    owner: Option<&'a str>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    append: bool,
}

/// A text with several lines is written as a block.
#[derive(Serialize)]
#[serde(untagged)]
enum Text {
    Line(String),
    Block(LitString),
}

/// Writes a setup as cloud-config.
pub fn cloud_config(setup: &NodeSetup) -> Result<SecretBytes, RenderError> {
    // `install` is only needed to remove k0s from a host, which cloud-init never does.
    let NodeSetup { files, commands, custom, install: _ } = setup;
    let write_files =
        files.iter().enumerate().map(|(index, file)| write_file(index, file)).collect::<Result<_, _>>()?;
    let runcmd =
        commands.iter().enumerate().map(|(index, command)| run(index, command)).collect::<Result<_, _>>()?;
    let document = Document { write_files, others: Map::new(), runcmd };
    match custom.as_ref().map(|custom| user_text::read(&custom.text)).transpose()? {
        None => text(&document),
        Some(UserText::Merged(users)) => {
            let (scripts, after) = (users.files(), users.commands(false));
            let mut document =
                Document { runcmd: [users.commands(true), document.runcmd].concat(), ..document };
            for script in &scripts {
                document.write_files.push(write_file(document.write_files.len(), script)?);
            }
            append(&mut document, users.mapping);
            document.runcmd.extend(after);
            text(&document)
        }
        Some(UserText::Other(kind)) => {
            let text = text(&document)?;
            let custom = custom.as_ref().map(|custom| custom.text.expose()).unwrap_or_default();
            Ok(user_text::multipart(text.expose(), custom, kind))
        }
    }
}

fn text(document: &Document<'_>) -> Result<SecretBytes, RenderError> {
    // Only the contents of files are written as blocks. Folding would change commands, and the template engine removes
    // a newline after the end of a raw block, which may only be at the end of a command.
    let options = serde_saphyr::ser_options! { prefer_block_scalars: false, compact_list_indent: false };
    let yaml = serde_saphyr::to_string_with_options(document, options)
        .map_err(|why| RenderError::Yaml(why.to_string()))?;
    Ok(format!("{HEADER}{yaml}").into())
}

/// Merges the user's cloud-config into ours. Files and commands are added to ours, and other keys are taken as they are
/// (C-13).
fn append(document: &mut Document<'_>, users: Map<String, Value>) {
    for (key, value) in users {
        match (key.as_str(), value) {
            ("write_files", Value::Array(files)) => {
                document.write_files.extend(files.into_iter().map(Entry::Users));
            }
            ("runcmd", Value::Array(commands)) => document.runcmd.extend(commands),
            ("write_files" | "runcmd", Value::Null) => {}
            (_, value) => {
                document.others.insert(key, value);
            }
        }
    }
}

fn write_file(index: usize, file: &File) -> Result<Entry<'_>, RenderError> {
    let File { path, content, permissions, owner, append, rendering } = file;
    let literal = !jinja::has_delimiters(path) || jinja::uses_instance_data(path);
    if !path.starts_with('/') || path.chars().any(char::is_control) || !literal {
        return Err(RenderError::Path { index, path: path.clone() });
    }
    let plain = content.expose_str().filter(|text| text.chars().all(printable));
    let templated = |text: &str| match rendering {
        Rendering::Jinja => true,
        Rendering::Literal => false,
        Rendering::Auto => jinja::uses_instance_data(text),
    };
    let kept = plain.filter(|text| templated(text) || !jinja::has_delimiters(text));
    if kept.is_none() && content.expose_str().map_or(*rendering == Rendering::Jinja, templated) {
        return Err(RenderError::NoText { index, path: path.clone() });
    }
    let (encoding, content) = match kept {
        Some(text) if text.contains('\n') => (None, Text::Block(LitString(text.to_owned()))),
        Some(text) => (None, Text::Line(text.to_owned())),
        None => (Some("b64"), Text::Line(STANDARD.encode(content.expose()))),
    };
    Ok(Entry::Ours(WriteFile {
        path,
        encoding,
        content,
        permissions: permissions.to_string(),
        owner: owner.as_deref(),
        append: *append,
    }))
}

fn run(index: usize, command: &Command) -> Result<Value, RenderError> {
    let text = posix::text(command);
    if text.contains('\0') {
        return Err(RenderError::Nul { index });
    }
    if !jinja::has_delimiters(&text) || jinja::uses_instance_data(&text) {
        return Ok(text.into());
    }
    jinja::raw(&text).map(Value::from).ok_or(RenderError::Template { index })
}

/// Whether a reader of YAML 1.1 returns this character unchanged from a block. That is not so for control characters,
/// unusual line breaks and byte order marks. Contents with such characters are written as base64.
fn printable(letter: char) -> bool {
    matches!(letter, '\t' | '\n' | ' '..='~' | '\u{a0}'..='\u{d7ff}' | '\u{e000}'..='\u{fffd}' | '\u{10000}'..)
        && !matches!(letter, '\u{2028}' | '\u{2029}' | '\u{feff}')
}
