//! Text that must not be printed.

use std::fmt;

use serde::{Deserialize, Serialize};
use zeroize::ZeroizeOnDrop;

/// A key or a signed URL. `Debug` prints only its length, but it is serialized as it is.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize, ZeroizeOnDrop)]
pub struct Hidden(String);

impl Hidden {
    /// Hides this text.
    pub fn new(text: impl Into<String>) -> Self {
        Self(text.into())
    }

    /// The text itself.
    pub fn expose(&self) -> &str {
        &self.0
    }

    /// A value of a Secret, without what editors and shells add. PowerShell redirects output as UTF-16.
    pub(crate) fn of_secret(bytes: &[u8]) -> Self {
        let text = Self(encoding_rs::UTF_8.decode(bytes).0.into_owned());
        // A line feed that `echo` has appended to UTF-16 is half a letter.
        Self::new(text.0.trim_matches(|it: char| it.is_whitespace() || matches!(it, '\u{feff}' | '\u{fffd}')))
    }
}

impl fmt::Debug for Hidden {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "<{} secret bytes>", self.0.len())
    }
}

#[test]
fn a_value_is_the_same_however_it_was_saved() {
    let utf16 =
        |unit: fn(u16) -> [u8; 2]| Vec::from_iter("\u{feff}k\u{e4}y\r\n".encode_utf16().flat_map(unit));
    for bytes in [
        utf16(u16::to_le_bytes),
        utf16(u16::to_be_bytes),
        [utf16(u16::to_le_bytes), b"\n".into()].concat(),
        "\u{feff}\u{feff}k\u{e4}y\n".into(),
    ] {
        assert_eq!(Hidden::of_secret(&bytes).expose(), "k\u{e4}y", "{bytes:?}");
    }
}
