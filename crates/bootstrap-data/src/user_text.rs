//! User data of the user (C-13). It is merged into ours if cloud-config can express it. Otherwise both become parts of
//! a MIME message, which the providers for Docker and KubeVirt cannot read.

mod merged;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use pki::SecretBytes;
use serde_json::Value;

use crate::RenderError;
pub(crate) use merged::Merged;

/// The line between the parts. No line of our YAML begins like this, and the part of the user is base64 or was checked.
const BOUNDARY: &str = "==k0smotron-bootstrap-part==";
/// Tells cloud-init how to merge a part into the former one: lists are appended, and objects are merged.
const MERGE_TYPE: &str = "list(append)+dict(recurse_list)+str()";

pub(crate) enum UserText {
    /// Cloud-config and scripts, which are merged into ours.
    Merged(Merged),
    /// Something else, which becomes a part of its own.
    Other(Kind),
}

#[derive(Clone, Copy)]
pub(crate) enum Kind {
    /// A MIME message with headers.
    Mime,
    /// Anything else. cloud-init recognises it by its first line.
    Plain,
}

pub(crate) fn read(text: &SecretBytes) -> Result<UserText, RenderError> {
    let Some(text) = text.expose_str() else {
        return Ok(UserText::Other(Kind::Plain));
    };
    if is_mime(text) {
        if text.contains(BOUNDARY) {
            let why =
                format!("it contains the MIME boundary {BOUNDARY:?}, which is reserved; choose another one");
            return Err(RenderError::Custom(why));
        }
        return Ok(Merged::of_message(text).map_or(UserText::Other(Kind::Mime), UserText::Merged));
    }
    if text.trim().is_empty() {
        return Ok(UserText::Merged(Merged::default()));
    }
    if text.starts_with("#!") {
        return Ok(UserText::Merged(Merged::of_script(text)));
    }
    if ["#include", "#cloud-boothook"].iter().any(|mark| text.starts_with(mark)) {
        return Ok(UserText::Other(Kind::Plain));
    }
    match serde_saphyr::from_str_with_options::<Value>(text, yaml_1_1()) {
        Ok(Value::Object(mapping)) => Ok(UserText::Merged(Merged { mapping, ..Merged::default() })),
        Ok(Value::Null) => Ok(UserText::Merged(Merged::default())),
        _ => Ok(UserText::Other(Kind::Plain)),
    }
}

/// Options for YAML 1.1, which cloud-init reads: there `0644` is an octal number.
pub(crate) fn yaml_1_1() -> serde_saphyr::Options {
    serde_saphyr::options! { legacy_octal_numbers: true }
}

pub(crate) fn is_mime(text: &str) -> bool {
    let first = text.trim_start().lines().next().unwrap_or_default().to_ascii_lowercase();
    ["mime-version:", "content-type:"].iter().any(|header| first.starts_with(header))
}

/// A MIME message of both. The part of the user comes last, so cloud-init merges it into ours.
pub(crate) fn multipart(ours: &[u8], users: &[u8], kind: Kind) -> SecretBytes {
    let mut text = Vec::new();
    let mut line = |bytes: &[u8]| {
        text.extend_from_slice(bytes);
        text.push(b'\n');
    };
    line(format!("Content-Type: multipart/mixed; boundary=\"{BOUNDARY}\"").as_bytes());
    line(b"MIME-Version: 1.0\n");
    line(format!("--{BOUNDARY}").as_bytes());
    line(b"Content-Type: text/plain; charset=\"utf-8\"");
    line(b"Content-Transfer-Encoding: 8bit\n");
    line(ours);
    line(format!("--{BOUNDARY}").as_bytes());
    match kind {
        Kind::Mime => line(users.trim_ascii_start()),
        Kind::Plain => {
            line(b"Content-Type: text/plain; charset=\"utf-8\"");
            line(format!("Merge-Type: {MERGE_TYPE}").as_bytes());
            line(b"Content-Transfer-Encoding: base64\n");
            for piece in STANDARD.encode(users).as_bytes().chunks(76) {
                line(piece);
            }
        }
    }
    line(format!("--{BOUNDARY}--").as_bytes());
    text.into()
}
