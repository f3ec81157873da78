//! As much of MIME as users need for cloud-init.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;

use super::ParseError;

/// A part that contains no others.
pub(crate) struct Part {
    headers: String,
    /// The part's decoded content.
    pub(crate) body: String,
}

impl Part {
    pub(crate) fn header(&self, name: &str) -> Option<String> {
        header(&self.headers, name)
    }
}

/// The decoded parts of a message, in order. Parts may contain parts themselves.
pub(crate) fn parts(message: &str) -> Result<Vec<Part>, ParseError> {
    entity(&message.trim_start().replace("\r\n", "\n"))
}

/// The parts of a message or of a part. If it has no headers, it begins with the empty line after them.
fn entity(text: &str) -> Result<Vec<Part>, ParseError> {
    let (headers, body) = match text.strip_prefix('\n') {
        Some(body) => ("", body),
        None => text.split_once("\n\n").unwrap_or((text, "")),
    };
    let kind = header(headers, "content-type").unwrap_or_else(|| "text/plain".to_owned());
    if kind.to_ascii_lowercase().starts_with("multipart/") {
        let boundary = parameter(&kind, "boundary")
            .ok_or_else(|| ParseError::Yaml("the MIME message has no boundary".to_owned()))?;
        let mut found = Vec::new();
        for part in between(body, &boundary) {
            found.extend(entity(&part)?);
        }
        return Ok(found);
    }
    let encoding = header(headers, "content-transfer-encoding").unwrap_or_default().to_ascii_lowercase();
    let decoded = match encoding.as_str() {
        "" | "7bit" | "8bit" | "binary" => body.to_owned(),
        "base64" => {
            let joined: String = body.split_ascii_whitespace().collect();
            let bytes = STANDARD.decode(joined).ok();
            bytes
                .and_then(|bytes| String::from_utf8(bytes).ok())
                .ok_or_else(|| ParseError::Yaml("a MIME part is not valid base64, or not text".to_owned()))?
        }
        other => {
            return Err(ParseError::Yaml(format!(
                "MIME transfer encoding {other:?} is not supported; use base64"
            )));
        }
    };
    Ok(vec![Part { headers: headers.to_owned(), body: decoded }])
}

/// The parts between the lines `--boundary`. Text before the first and after the last of these lines is ignored.
fn between(body: &str, boundary: &str) -> Vec<String> {
    let (open, close) = (format!("--{boundary}"), format!("--{boundary}--"));
    let mut found: Vec<String> = Vec::new();
    let mut inside = false;
    for line in body.lines() {
        if line.trim_end() == close {
            break;
        }
        if line.trim_end() == open {
            inside = true;
            found.push(String::new());
        } else if let Some(part) = found.last_mut().filter(|_| inside) {
            part.push_str(line);
            part.push('\n');
        }
    }
    found
}

/// The value of a header, with its continuation lines.
fn header(headers: &str, desired: &str) -> Option<String> {
    let mut lines = headers.lines().peekable();
    while let Some(line) = lines.next() {
        let Some((name, value)) = line.split_once(':') else { continue };
        if !name.eq_ignore_ascii_case(desired) {
            continue;
        }
        let mut value = value.trim().to_owned();
        while let Some(more) = lines.next_if(|line| line.starts_with([' ', '\t'])) {
            value.push(' ');
            value.push_str(more.trim());
        }
        return Some(value);
    }
    None
}

/// A parameter in the value of a header.
pub(crate) fn parameter(header: &str, desired: &str) -> Option<String> {
    header.split(';').skip(1).find_map(|parameter| {
        let (name, value) = parameter.trim().split_once('=')?;
        let value = value.trim().trim_matches('"');
        (name.trim().eq_ignore_ascii_case(desired) && !value.is_empty()).then(|| value.to_owned())
    })
}
