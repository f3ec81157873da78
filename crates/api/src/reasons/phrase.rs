//! The parts of messages that the plugin acts on. A condition has no other place for them, and plugins meet managers of
//! other releases, so their words never change.

use std::fmt;

/// A detail that the reason of a condition does not tell. The manager prints it, and the plugin asks for it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Phrase {
    /// The image cannot run as a restricted pod.
    NeedsLauncher,
    /// The namespace admits no pods that run as root.
    SetRestricted,
    /// A container has failed. The code and a closing parenthesis follow.
    ExitCode,
    /// The image cannot be pulled, and the manager helps itself.
    OfficialImageFollows,
    /// The Service does not exist yet.
    ServiceIsBeingCreated,
}

impl Phrase {
    /// Whether a message has this detail.
    pub fn is_in(self, message: &str) -> bool {
        message.contains(self.words())
    }

    fn words(self) -> &'static str {
        match self {
            Self::NeedsLauncher => "needs k0s-launcher",
            Self::SetRestricted => "set spec.podSecurity to Restricted",
            Self::ExitCode => "(exit code ",
            Self::OfficialImageFollows => "the cluster takes the official image instead",
            Self::ServiceIsBeingCreated => "the Service is being created",
        }
    }
}

impl fmt::Display for Phrase {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.words())
    }
}
