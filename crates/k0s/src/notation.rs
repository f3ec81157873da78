//! Cluster API compares versions as texts, so they are written in the notation of `spec.version` (K-18).

use crate::Version;

/// How the suffix of a version is written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Notation {
    /// `v1.36.3`.
    Plain,
    /// `v1.36.3+k0s`, which a kubelet reports by itself.
    Kubelet,
    /// `v1.36.3+k0s.2`.
    Build,
    /// `v1.36.3-k0s.2`.
    Dashed,
}

impl Notation {
    /// The notation of this text.
    pub fn of(version: &str) -> Self {
        if version.contains("+k0s.") {
            Self::Build
        } else if version.contains("-k0s.") {
            Self::Dashed
        } else if version.ends_with("+k0s") {
            Self::Kubelet
        } else {
            Self::Plain
        }
    }

    /// The suffix for this build number, or for a shell expression that yields it.
    pub fn suffix(self, build: impl std::fmt::Display) -> String {
        match self {
            Self::Plain => String::new(),
            Self::Kubelet => "+k0s".to_owned(),
            Self::Build => format!("+k0s.{build}"),
            Self::Dashed => format!("-k0s.{build}"),
        }
    }
}

/// `running` in the notation of `desired`: the text of `desired` itself if both are the same version, otherwise the
/// numbers of `running` with the same kind of suffix (`+k0s.N`, `-k0s.N`, `+k0s` or none).
pub fn in_notation(running: &str, desired: &str) -> String {
    let (Ok(is), Ok(want)) = (Version::parse_lenient(running), Version::parse_lenient(desired)) else {
        return running.to_owned();
    };
    let same_build = want.build().is_none_or(|build| is.completed().build() == Some(build));
    if is.numbers() == want.numbers() && is.prerelease() == want.prerelease() && same_build {
        return desired.to_owned();
    }
    let [major, minor, patch] = is.numbers();
    let prerelease = is.prerelease().map_or_default(|text| format!("-{text}"));
    let suffix = Notation::of(desired).suffix(is.completed().build().unwrap_or_default());
    format!("v{major}.{minor}.{patch}{prerelease}{suffix}")
}

#[cfg(test)]
mod tests {
    use super::in_notation;

    #[test]
    fn k_18_a_version_is_written_in_the_notation_of_the_spec() {
        for (running, desired, expected) in [
            ("v1.36.3-k0s.0", "v1.36.3+k0s", "v1.36.3+k0s"),
            ("v1.36.3+k0s.0", "v1.36.3", "v1.36.3"),
            ("v1.36.3+k0s.0", "v1.36.3+k0s.0", "v1.36.3+k0s.0"),
            ("v1.35.1+k0s.2", "v1.36.3+k0s", "v1.35.1+k0s"),
            ("v1.35.1+k0s.2", "v1.36.3-k0s.0", "v1.35.1-k0s.2"),
            ("v1.36.0-rc.1+k0s.0", "v1.36.0+k0s", "v1.36.0-rc.1+k0s"),
            ("v1.36.3+k0s.1", "v1.36.3+k0s.2", "v1.36.3+k0s.1"),
        ] {
            assert_eq!(in_notation(running, desired), expected, "{running} for {desired}");
        }
    }
}
