//! Text in Secrets, as editors, `echo` and PowerShell save it.

/// A value in a Secret, such as an address, a token, a key or a kubeconfig: its [`secret_document`] without blanks and
/// line ends around it. `None` if it is not text.
pub fn secret_text(bytes: &[u8]) -> Option<String> {
    let text = zeroize::Zeroizing::new(secret_document(bytes)?);
    let value = text.trim();
    // In YAML of several lines, the first must stay as indented as the others.
    let before = &text[..text.len() - text.trim_start().len()];
    let is_indented = value.contains('\n') && !value.starts_with("-----");
    let indentation = before.rsplit('\n').next().filter(|_| is_indented).unwrap_or_default();
    Some([indentation, value].concat())
}

/// A text in a Secret whose blanks matter, such as a script: UTF-8 or marked UTF-16, without the byte order mark and
/// with LF for CRLF. `None` if it is not text.
pub fn secret_document(bytes: &[u8]) -> Option<String> {
    let (text, _, is_binary) = encoding_rs::UTF_8.decode(bytes);
    let text = (!is_binary).then_some(zeroize::Zeroizing::new(text.into_owned()))?;
    // `cat a.pem b.pem` leaves a mark at the start of a later line, and CRLF that is written in text mode gets a second CR.
    Some(
        text.trim_start_matches('\u{feff}')
            .replace("\r\r\n", "\n")
            .replace("\r\n", "\n")
            .replace("\n\u{feff}", "\n"),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_is_the_same_however_it_was_saved() {
        for value in ["postgres://u:pä ss@db/k", "-----BEGIN X-----\nAA\n-----END X-----", "  a: 1\n  b: 2"]
        {
            let windows = format!("\u{feff}{} \r\n", value.replace('\n', "\r\n"));
            let saved: [Vec<u8>; 5] = [
                value.into(),
                format!("\n{value}\n\n").into(),
                windows.encode_utf16().flat_map(u16::to_le_bytes).collect(),
                windows.encode_utf16().flat_map(u16::to_be_bytes).collect(),
                windows.into(),
            ];
            for bytes in saved {
                assert_eq!(secret_text(&bytes).as_deref(), Some(value), "{bytes:?}");
            }
        }
        assert_eq!(secret_text(b" \ttoken\r").as_deref(), Some("token"));
    }

    #[test]
    fn a_document_keeps_its_blanks_and_binary_data_is_no_text() {
        assert_eq!(secret_document("\u{feff} a\r\n\u{feff}b \r\n".as_bytes()).as_deref(), Some(" a\nb \n"));
        for bytes in [&b"\x1f\x8b\x08"[..], b"\xff\xfea", b"\xff\xfe\x00\xd8"] {
            assert_eq!(secret_document(bytes), None);
        }
    }
}
