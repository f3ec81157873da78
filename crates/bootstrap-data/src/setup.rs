//! The setup of a host: files and commands.

use std::fmt;
use std::str::FromStr;

use pki::SecretBytes;

/// What is done on a host.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NodeSetup {
    /// Files. They are written first.
    pub files: Vec<File>,
    /// Commands. They are run after that.
    pub commands: Vec<Command>,
    /// User data of the user, such as cloud-config.
    pub custom: Option<Custom>,
    /// The words of `k0s install ...`, if no command shows them. They are needed to remove k0s from the host, because
    /// they contain its path and its directories.
    pub install: Option<Vec<String>>,
}

/// A file on the host.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct File {
    /// The absolute path.
    pub path: String,
    /// The content. Many files contain keys and tokens, so all are treated as secrets.
    pub content: SecretBytes,
    /// The mode.
    pub permissions: Permissions,
    /// `user` or `user:group`; `None`: the user who writes the file.
    pub owner: Option<String>,
    /// Append the content if the file exists.
    pub append: bool,
    /// Whether cloud-init may fill in instance data.
    pub rendering: Rendering,
}

impl File {
    /// A file with defaults for everything else.
    pub fn new(path: impl Into<String>, permissions: Permissions, content: impl Into<SecretBytes>) -> Self {
        Self {
            path: path.into(),
            content: content.into(),
            permissions,
            owner: None,
            append: false,
            rendering: Rendering::Auto,
        }
    }
}

/// The mode of a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Permissions(u16);

impl Permissions {
    /// Everybody may read the file. This is the default.
    pub const PUBLIC: Self = Self(0o644);
    /// Only the owner may read the file, for tokens and keys.
    pub const PRIVATE: Self = Self(0o600);
    /// Only the owner may run the file.
    pub const PRIVATE_PROGRAM: Self = Self(0o700);

    pub fn bits(self) -> u16 {
        self.0
    }
}

impl Default for Permissions {
    fn default() -> Self {
        Self::PUBLIC
    }
}

impl fmt::Display for Permissions {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:04o}", self.0)
    }
}

/// A text that is not a mode.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("permissions {0:?} are not an octal number between 0000 and 7777; write them like \"0644\"")]
pub struct PermissionsError(pub String);

impl FromStr for Permissions {
    type Err = PermissionsError;

    /// Reads an octal number, also with the prefix `0` or `0o`.
    fn from_str(text: &str) -> Result<Self, PermissionsError> {
        let digits = text.strip_prefix("0o").unwrap_or(text);
        let octal = !digits.is_empty() && digits.bytes().all(|digit| (b'0'..=b'7').contains(&digit));
        octal
            .then(|| u16::from_str_radix(digits, 8).ok())
            .flatten()
            .filter(|bits| *bits <= 0o7777)
            .map(Self)
            .ok_or_else(|| PermissionsError(text.to_owned()))
    }
}

/// Whether cloud-init treats a text as a template (C-33).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Rendering {
    /// Only if the text uses instance data or a raw block.
    #[default]
    Auto,
    /// Never.
    Literal,
    /// Always.
    Jinja,
}

impl Rendering {
    /// Whether cloud-init renders this text.
    pub fn renders(self, text: &str) -> bool {
        self == Self::Jinja || (self == Self::Auto && crate::is_template(text))
    }
}

/// A command. Ours are words, which are quoted when they are written; those of users are shell text, which is not
/// changed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Command {
    /// A program.
    Run(Argv),
    /// Programs in a pipe.
    Pipe(Vec<Argv>),
    /// Shell text.
    Script(String),
}

impl Command {
    /// A program with its arguments.
    pub fn run<S: Into<String>>(words: impl IntoIterator<Item = S>) -> Self {
        Self::Run(Argv::new(words))
    }

    /// The command as text for a POSIX shell, with quoted words.
    pub fn to_posix(&self) -> String {
        crate::posix::text(self)
    }
}

/// A program with its arguments and environment variables.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Argv {
    /// Names and values of environment variables.
    pub env: Vec<(String, String)>,
    /// The program and its arguments.
    pub words: Vec<String>,
}

impl Argv {
    /// Without environment variables.
    pub fn new<S: Into<String>>(words: impl IntoIterator<Item = S>) -> Self {
        Self { env: Vec::new(), words: words.into_iter().map(Into::into).collect() }
    }

    /// Adds an environment variable.
    #[must_use]
    pub fn with_env(mut self, name: impl Into<String>, value: impl Into<String>) -> Self {
        self.env.push((name.into(), value.into()));
        self
    }
}

/// User data of the user: cloud-config, a script, or anything else that cloud-init accepts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Custom {
    /// The text, unchanged.
    pub text: SecretBytes,
}
