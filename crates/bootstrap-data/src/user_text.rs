//! User data of the user (C-13). It is merged into ours if cloud-config can express it. Otherwise both become parts of
//! a MIME message, which the providers for Docker and KubeVirt cannot read.

mod config;
mod flaw;
mod merged;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use pki::SecretBytes;

use crate::{RenderError, jinja};
pub(crate) use config::List;
pub use flaw::user_data_flaw;
pub(crate) use merged::Merged;

/// The line between the parts. No line of our YAML begins like this, and the part of the user is base64 or was checked.
const BOUNDARY: &str = "==k0smotron-bootstrap-part==";
/// Tells cloud-init how to merge a part into the former one: lists are appended, and objects are merged.
const MERGE_TYPE: &str = "list(append)+dict(recurse_list)+str()";
/// Tells cloud-init how to merge our part when it is the last one.
pub(crate) const OURS_FIRST: &str = "list(prepend)+dict(recurse_list)+str()";

pub(crate) enum UserText {
    /// Cloud-config and scripts, which are merged into ours.
    Merged(Merged),
    /// Something else, which becomes a part of its own.
    Other(Kind, SecretBytes),
}

#[derive(Clone, Copy)]
pub(crate) enum Kind {
    /// A MIME message with headers.
    Mime,
    /// Compressed data.
    Gzip,
    /// A list of further parts or of their URLs.
    Parts,
    /// Anything else. cloud-init recognises it by its first line.
    Plain,
}

pub(crate) fn read(bytes: &SecretBytes) -> Result<UserText, RenderError> {
    let Some(text) = &pki::secret_document(bytes.expose()) else {
        let kind = if bytes.expose().starts_with(b"\x1f\x8b") { Kind::Gzip } else { Kind::Plain };
        return Ok(UserText::Other(kind, bytes.clone()));
    };
    let other = |kind| UserText::Other(kind, text.trim_start().to_owned().into());
    if is_mime(text) {
        if text.contains(BOUNDARY) {
            let why =
                format!("it contains the MIME boundary {BOUNDARY:?}, which is reserved; choose another one");
            return Err(RenderError::Custom(why));
        }
        return Ok(Merged::of_message(text).map_or_else(|| other(Kind::Mime), UserText::Merged));
    }
    let template = marked_template(text);
    let body = template.unwrap_or(text);
    let begins = |marks: &[&str]| marks.iter().any(|mark| body.trim_start().starts_with(mark));
    Ok(if begins(&["#!"]) && template.is_none() {
        UserText::Merged(Merged::of_script(text.trim_start()))
    } else if begins(&["#include", "#cloud-config-archive"]) {
        other(Kind::Parts)
    } else if begins(&["#!", "#cloud-boothook", "#part-handler", "#cloud-config-jsonp"]) {
        other(Kind::Plain)
    } else {
        // As in the Go implementation, cloud-config needs neither of its first lines.
        let is_template = template.is_some() || jinja::is_template(body);
        let is_marked = body.lines().any(|line| line.starts_with("#!") || line.trim_end() == "#cloud-config");
        let mark = if is_marked && begins(&["#cloud-config", "{"]) { "" } else { "#cloud-config\n" };
        match Merged::of_config(body, is_template) {
            Some(merged) => UserText::Merged(merged),
            None if is_template => UserText::Other(
                Kind::Plain,
                format!("## template: jinja\n{mark}{}", jinja::protected(body)).into(),
            ),
            None => UserText::Other(Kind::Plain, format!("{mark}{body}").into()),
        }
    })
}

/// The rest of a text whose first line marks it as a template.
pub(crate) fn marked_template(text: &str) -> Option<&str> {
    let (first, rest) = text.trim_start().split_once('\n')?;
    first.replace(' ', "").eq_ignore_ascii_case("##template:jinja").then_some(rest)
}

/// Options for YAML 1.1, which cloud-init reads: there `0644` is an octal number.
pub(crate) fn yaml_1_1() -> serde_saphyr::Options {
    serde_saphyr::options! { legacy_octal_numbers: true }
}

pub(crate) fn is_mime(text: &str) -> bool {
    let first = text.trim_start().lines().next().unwrap_or_default().to_ascii_lowercase();
    ["mime-version:", "content-type:"].iter().any(|header| first.starts_with(header))
}

/// A MIME message of both. The later part says how lists are merged, and by default it replaces them. So ours comes last
/// if the user's has parts whose headers we do not write.
pub(crate) fn multipart(ours: &[u8], users: &[u8], kind: Kind) -> SecretBytes {
    const TEXT: &str = "text/plain; charset=\"utf-8\"";
    // cloud-init garbles other characters than ASCII unless they are encoded.
    let ours = |merge| part(TEXT, merge, ours, !ours.is_ascii());
    let parts = match kind {
        Kind::Plain => [ours(None), part(TEXT, Some(MERGE_TYPE), users, true)],
        Kind::Parts => [part(TEXT, None, users, true), ours(Some(OURS_FIRST))],
        Kind::Gzip => [part("application/x-gzip", None, users, true), ours(Some(OURS_FIRST))],
        Kind::Mime => [[users, b"\n"].concat(), ours(Some(OURS_FIRST))],
    };
    let mut text =
        format!("Content-Type: multipart/mixed; boundary=\"{BOUNDARY}\"\nMIME-Version: 1.0\n\n").into_bytes();
    for part in parts {
        text.extend(format!("--{BOUNDARY}\n").bytes().chain(part));
    }
    text.extend(format!("--{BOUNDARY}--\n").bytes());
    text.into()
}

fn part(content_type: &str, merge: Option<&str>, body: &[u8], encode: bool) -> Vec<u8> {
    let merge = merge.map_or_default(|how| format!("Merge-Type: {how}\n"));
    let (encoding, body) = if encode {
        ("base64", STANDARD.encode(body).as_bytes().chunks(76).collect::<Vec<_>>().join(&b'\n'))
    } else {
        ("8bit", body.to_vec())
    };
    let headers = format!("Content-Type: {content_type}\n{merge}Content-Transfer-Encoding: {encoding}\n\n");
    [headers.as_bytes(), &body, b"\n"].concat()
}
