//! Texts for users.

/// A text of at most `most` bytes. If it is cut, it ends with three dots.
pub fn shortened(text: &str, most: usize) -> String {
    if text.len() <= most {
        return text.to_owned();
    }
    format!("{}...", &text[..text.floor_char_boundary(most.saturating_sub(3))])
}
