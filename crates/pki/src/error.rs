//! Errors about certificates and keys.

/// Why something could not be read, signed or generated. Messages never contain keys.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum PkiError {
    /// The text contains no PEM block with the desired label.
    #[error("the {what} has no PEM block {desired:?}; store the {what} in PEM format")]
    Missing {
        /// Which text, as users call it.
        what: &'static str,
        /// The label.
        desired: &'static str,
    },
    /// The text or one of its blocks cannot be read.
    #[error("{what} cannot be read: {why}")]
    Unreadable {
        /// Which text, as users call it.
        what: &'static str,
        /// The message of the parser.
        why: String,
    },
    /// The private key has a passphrase.
    #[error("the private key is encrypted; store it without a passphrase")]
    Encrypted,
    /// The certificate must not sign others.
    #[error(
        "the certificate of {subject:?} is not a CA certificate (CA is not set in its basic constraints)"
    )]
    NotACa {
        /// The certificate's subject as text.
        subject: String,
    },
    /// The private key belongs to something else.
    #[error("the private key does not belong to the {what}; store the two that were generated together")]
    KeyMismatch {
        /// What it should belong to.
        what: &'static str,
    },
    /// A certificate is needed, and the private key of the CA is missing.
    #[error(
        "the certificate {desired:?} cannot be signed, because the private key of CA {subject:?} is missing; add it as tls.key, or provide the certificate too"
    )]
    SigningKeyMissing {
        /// Subject of the CA.
        subject: String,
        /// Common name of the certificate.
        desired: String,
    },
    /// The CA has expired.
    #[error("CA {subject:?} has expired at {not_after}; a new CA is needed")]
    CaExpired {
        /// Subject of the CA.
        subject: String,
        /// When it has expired.
        not_after: jiff::Timestamp,
    },
    /// A certificate cannot contain this name.
    #[error("a certificate cannot contain {name:?} as {place}")]
    BadName {
        name: String,
        /// What it should be in the certificate.
        place: &'static str,
    },
    /// The cryptographic library has failed, which is not expected.
    #[error("cannot {act}: {why}")]
    Crypto {
        /// What was tried.
        act: &'static str,
        /// The message of the library.
        why: String,
    },
    /// The kubeconfig cannot be read or written.
    #[error("kubeconfig: {0}")]
    Kubeconfig(String),
}

impl PkiError {
    pub(crate) fn crypto(act: &'static str, why: impl std::fmt::Display) -> Self {
        Self::Crypto { act, why: why.to_string() }
    }

    pub(crate) fn unreadable(what: &'static str, why: impl std::fmt::Display) -> Self {
        Self::Unreadable { what, why: why.to_string() }
    }
}
