//! The field managers of server-side apply.

/// The name of a field manager, as in `managedFields`.
///
/// Server-side apply removes fields that the same manager has applied before and no longer sends. So two controllers
/// that apply parts of the same object need different managers, otherwise each removes the fields of the other.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct FieldManager(&'static str);

impl FieldManager {
    /// The name that the Go implementation used for most objects, so that its fields can be changed and removed.
    pub const OPERATOR: Self = Self::new("k0smotron-operator");

    /// A field manager of k0smotron. Caches recognise them by the beginning of the name.
    ///
    /// # Panics
    /// If the name does not begin with `k0s`. In a constant, the compiler reports that.
    pub const fn new(name: &'static str) -> Self {
        let begins = name.as_bytes();
        assert!(begins.len() > 3 && begins[0] == b'k' && begins[1] == b'0' && begins[2] == b's');
        Self(name)
    }

    pub const fn name(self) -> &'static str {
        self.0
    }

    pub(crate) fn is_ours(name: &str) -> bool {
        name.starts_with("k0s")
    }
}
