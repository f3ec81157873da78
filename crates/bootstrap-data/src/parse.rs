//! Reading cloud-config, for hosts without cloud-init that are reached over SSH. It may come from our bootstrap
//! provider, from another one or from a user.

pub(crate) mod mime;

use std::io::Read as _;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use flate2::read::GzDecoder;
use pki::SecretBytes;
use serde::Deserialize;
use serde_json::Value;

use crate::{Argv, Command, File, NodeSetup, Permissions, Rendering, jinja, user_text};

/// The limit for a decompressed file. A Secret has at most 1 MiB, so a file with a hundred times that can only be meant
/// to exhaust the memory.
const LARGEST: u64 = 100 << 20;

/// Why a text cannot be read. The message never contains a part of it, because it is full of secrets.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ParseError {
    /// The data is not text.
    #[error("the bootstrap data is not UTF-8 text")]
    NoText,
    /// The data is not cloud-config.
    #[error("the bootstrap data is not cloud-config: {0}")]
    Yaml(String),
    /// A field is invalid.
    #[error("{path}: {why}")]
    Field {
        /// The field's path, such as `write_files[2].encoding`.
        path: String,
        /// What is wrong, and the remedy.
        why: String,
    },
    /// A part of a MIME message is not cloud-config.
    #[error("part {index} of the MIME message is {kind}; only cloud-config is supported")]
    Part {
        /// The number of the part, from 1.
        index: usize,
        /// The part's first line, which tells the type.
        kind: String,
    },
    /// The JSON cannot be read.
    #[error("the JSON of the bootstrap data cannot be read: {0}")]
    Json(String),
}

#[derive(Deserialize)]
struct Document {
    write_files: Option<Vec<WriteFile>>,
    runcmd: Option<Vec<Value>>,
}

#[derive(Deserialize)]
struct WriteFile {
    path: String,
    content: Option<String>,
    permissions: Option<Value>,
    encoding: Option<String>,
    owner: Option<String>,
    append: Option<Value>,
}

/// The files and commands of a cloud-config, which may be one or several YAML documents or a MIME message. Keys other
/// than `write_files` and `runcmd` are ignored. Templates are not filled in, but the raw blocks that
/// [`crate::cloud_config`] writes are removed.
pub fn parse(text: &[u8]) -> Result<NodeSetup, ParseError> {
    let text = &pki::secret_document(text).ok_or(ParseError::NoText)?;
    let mut setup = NodeSetup::default();
    if user_text::is_mime(text) {
        let mut parts: Vec<_> = mime::parts(text)?.into_iter().enumerate().collect();
        parts.sort_by_key(|(_, part)| part.header("merge-type").as_deref() != Some(user_text::OURS_FIRST));
        for (index, mime::Part { body: part, .. }) in &parts {
            let kind = part.lines().next().unwrap_or_default();
            if kind.starts_with("#!") || kind.starts_with("#include") || kind.starts_with("#cloud-boothook") {
                return Err(ParseError::Part { index: index + 1, kind: kind.to_owned() });
            }
            documents(part, &mut setup)?;
        }
    } else {
        documents(text, &mut setup)?;
    }
    Ok(setup)
}

fn documents(text: &str, setup: &mut NodeSetup) -> Result<(), ParseError> {
    // In `[echo, y]`, the letter is a word.
    let options = serde_saphyr::options! { legacy_octal_numbers: true, strict_booleans: true };
    let documents: Vec<Option<Document>> =
        serde_saphyr::from_multiple_with_options(text, options).map_err(|why| {
            let why = why.without_snippet().to_string();
            ParseError::Yaml(why.lines().next().unwrap_or_default().to_owned())
        })?;
    for Document { write_files, runcmd } in documents.into_iter().flatten() {
        for entry in write_files.into_iter().flatten() {
            setup.files.push(file(setup.files.len(), entry)?);
        }
        for entry in runcmd.into_iter().flatten() {
            setup.commands.push(command(setup.commands.len(), entry)?);
        }
    }
    Ok(())
}

fn file(index: usize, entry: WriteFile) -> Result<File, ParseError> {
    let WriteFile { path, content, permissions, encoding, owner, append } = entry;
    let error =
        |field: &str, why: String| ParseError::Field { path: format!("write_files[{index}].{field}"), why };
    if path.is_empty() {
        return Err(error("path", "it is empty; give an absolute path".to_owned()));
    }
    let content = content.unwrap_or_default();
    let content = decode(&content, encoding.as_deref()).map_err(|why| error("encoding", why))?;
    let permissions = mode(permissions).map_err(|why| error("permissions", why))?;
    let is_yes = |word: &str| ["y", "yes", "on", "true"].contains(&word.to_ascii_lowercase().as_str());
    let append = append.is_some_and(|value| value == true || value.as_str().is_some_and(is_yes));
    Ok(File { path, content, permissions, owner, append, rendering: Rendering::Auto })
}

/// Reads a file mode as cloud-init does: a text is an octal number, and a number is the mode itself.
fn mode(value: Option<Value>) -> Result<Permissions, String> {
    let text = match value {
        None | Some(Value::Null) => return Ok(Permissions::default()),
        Some(Value::String(text)) => text,
        Some(Value::Number(number)) => format!("{:o}", number.as_u64().unwrap_or(u64::MAX)),
        Some(_) => return Err("it must be a string; write it like \"0644\"".to_owned()),
    };
    text.parse().map_err(|why: crate::PermissionsError| why.to_string())
}

fn decode(content: &str, encoding: Option<&str>) -> Result<SecretBytes, String> {
    let base64 = |text: &str| {
        let joined: String = text.split_ascii_whitespace().collect();
        STANDARD.decode(joined).map_err(|_| "the content is not valid base64".to_owned())
    };
    match encoding.unwrap_or_default().to_ascii_lowercase().as_str() {
        "" | "text/plain" => Ok(content.to_owned().into()),
        "b64" | "base64" => Ok(base64(content)?.into()),
        "gz+b64" | "gz+base64" | "gzip+b64" | "gzip+base64" => {
            let mut unpacked = Vec::new();
            GzDecoder::new(base64(content)?.as_slice())
                .take(LARGEST + 1)
                .read_to_end(&mut unpacked)
                .map_err(|_| "the content cannot be decompressed (gzip)".to_owned())?;
            if unpacked.len() as u64 > LARGEST {
                return Err("the content has more than 100 MiB; download it in a command".to_owned());
            }
            Ok(unpacked.into())
        }
        other => Err(format!("{other:?} is not supported; use b64 or gz+b64, or none for plain text")),
    }
}

fn command(index: usize, entry: Value) -> Result<Command, ParseError> {
    let error = |why: &str| ParseError::Field { path: format!("runcmd[{index}]"), why: why.to_owned() };
    let word = |value: Value| match value {
        Value::String(text) => Ok(text),
        Value::Number(number) => Ok(number.to_string()),
        _ => Err(error("each word must be a string; quote it")),
    };
    match entry {
        Value::String(text) => Ok(Command::Script(jinja::unraw(&text).to_owned())),
        Value::Array(words) if words.is_empty() => Err(error("it is an empty list; name a program")),
        Value::Array(words) => {
            let words = words.into_iter().map(word).collect::<Result<Vec<_>, _>>()?;
            Ok(Command::Run(Argv::new(words)))
        }
        _ => Err(error("it must be a string or a list of strings; quote it")),
    }
}
