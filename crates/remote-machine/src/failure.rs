//! Why something has failed on a host: a reason and a message for conditions and events.

use std::fmt;

use api::reasons::remote_machine::bootstrap_exec_succeeded as reasons;
use serde::{Deserialize, Serialize};

/// The reason. Conditions and events show its name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Reason {
    /// A required field is not set.
    MissingFields,
    /// The spec has errors.
    UnsupportedField,
    /// The Secret with the SSH key does not exist or does not contain it.
    SSHKeyMissing,
    /// The SSH key cannot be used.
    SSHKeyInvalid,
    /// The host keys that the spec names cannot be read.
    HostKeysInvalid,
    /// The bootstrap data does not exist yet.
    BootstrapSecretMissing,
    /// The bootstrap data has a format that cannot be carried out over SSH.
    UnsupportedBootstrapFormat,
    /// The connection failed or was lost.
    ConnectFailed,
    /// The host refused the user or the key.
    AuthFailed,
    /// The host has another host key than the known one.
    HostKeyMismatch,
    /// The user may not do what a bootstrap needs.
    PrivilegeDenied,
    /// Another manager or another RemoteMachine works on the host at the moment.
    HostBusy,
    /// The host belongs to another RemoteMachine, or runs k0s already.
    HostNotClean,
    /// The host to adopt has no k0s, or not the expected one.
    AdoptionRefused,
    /// A file could not be written.
    UploadFailed,
    /// A command ended with another code than 0.
    CommandFailed,
    /// A time limit was exceeded.
    Timeout,
    /// All commands succeeded, but the file that tells Cluster API of the success is missing.
    SentinelMissing,
    /// The Job of `spec.provisionJob` cannot start, or has no result.
    JobFailed,
    /// The host could not be cleaned.
    CleanUpFailed,
    /// Something that should not happen.
    InternalError,
}

impl Reason {
    /// The reasons that are due to what the Secrets with the keys contain.
    pub(crate) const OF_KEYS: [Self; 5] = [
        Self::AuthFailed,
        Self::HostKeyMismatch,
        Self::HostKeysInvalid,
        Self::SSHKeyInvalid,
        Self::SSHKeyMissing,
    ];

    /// The reason of the condition `BootstrapExecSucceeded`, with its explanation for users.
    pub(crate) fn of_condition(self) -> cluster_api::Reason {
        match self {
            Self::MissingFields => reasons::MISSING_FIELDS,
            Self::UnsupportedField => reasons::UNSUPPORTED_FIELD,
            Self::SSHKeyMissing => reasons::SSH_KEY_MISSING,
            Self::SSHKeyInvalid => reasons::SSH_KEY_INVALID,
            Self::HostKeysInvalid => reasons::HOST_KEYS_INVALID,
            Self::BootstrapSecretMissing => reasons::BOOTSTRAP_SECRET_MISSING,
            Self::UnsupportedBootstrapFormat => reasons::UNSUPPORTED_BOOTSTRAP_FORMAT,
            Self::ConnectFailed => reasons::CONNECT_FAILED,
            Self::AuthFailed => reasons::AUTH_FAILED,
            Self::HostKeyMismatch => reasons::HOST_KEY_MISMATCH,
            Self::PrivilegeDenied => reasons::PRIVILEGE_DENIED,
            Self::HostBusy => reasons::HOST_BUSY,
            Self::HostNotClean => reasons::HOST_NOT_CLEAN,
            Self::AdoptionRefused => reasons::ADOPTION_REFUSED,
            Self::UploadFailed => reasons::UPLOAD_FAILED,
            Self::CommandFailed => reasons::COMMAND_FAILED,
            Self::Timeout => reasons::TIMEOUT,
            Self::SentinelMissing => reasons::SENTINEL_MISSING,
            Self::JobFailed => reasons::JOB_FAILED,
            Self::CleanUpFailed => reasons::CLEAN_UP_FAILED,
            Self::InternalError => reasons::INTERNAL_ERROR,
        }
    }

    /// The reason's name in conditions and events.
    pub fn name(self) -> &'static str {
        self.of_condition().name
    }
}

/// A reason with its message. The message never contains bootstrap data, and the output of commands only without what
/// looks like a secret.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Failure {
    pub reason: Reason,
    /// Cause and remedy.
    pub message: String,
}

impl Failure {
    pub fn new(reason: Reason, message: impl Into<String>) -> Self {
        Self { reason, message: message.into() }
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.reason.name(), self.message)
    }
}

impl std::error::Error for Failure {}
