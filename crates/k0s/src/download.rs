//! How the k0s binary gets onto a host.

use std::collections::BTreeMap;

use crate::{Version, names};

/// The architectures for which k0s is released, as Go names them.
pub const ARCHITECTURES: [&str; 3] = ["amd64", "arm64", "arm"];

/// Web servers refuse longer URLs, and placeholders multiply the length.
const LONGEST_URL: usize = 8192;

/// The SHA-256 of the binary for each architecture.
pub type Checksums = BTreeMap<String, String>;

/// A binary of k0s.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Binary {
    /// One of [`ARCHITECTURES`].
    pub architecture: &'static str,
    /// Where hosts download it.
    pub url: String,
    /// The binary's checksum, if that is known.
    pub sha256: Option<String>,
}

/// The binaries at a URL with the placeholders `{version}` and `{arch}`, or else those of the release. If there are
/// checksums, architectures without one are left out, so that nothing is installed unchecked.
pub fn binaries(
    url: Option<&str>,
    checksums: &Checksums,
    version: &Version,
) -> Result<Vec<Binary>, DownloadError> {
    check_length(url.unwrap_or_default())?;
    let known =
        ARCHITECTURES.into_iter().filter(|name| checksums.is_empty() || checksums.contains_key(*name));
    let binary = |architecture| Binary {
        architecture,
        url: match url {
            Some(url) => filled(&filled(url, "{version}", &version.to_string()), "{arch}", architecture),
            None => names::binary_url(version, architecture),
        },
        sha256: checksums.get(architecture).map(|sum| sum.to_ascii_lowercase()),
    };
    Ok(known.map(binary).collect())
}

/// `${arch}` is a variable of the shell, and no placeholder.
fn filled(url: &str, placeholder: &str, value: &str) -> String {
    let variable = format!("${placeholder}");
    url.split(&variable).map(|part| part.replace(placeholder, value)).collect::<Vec<_>>().join(&variable)
}

fn check_length(url: &str) -> Result<(), DownloadError> {
    if url.len() > LONGEST_URL { Err(DownloadError::TooLong(url.len())) } else { Ok(()) }
}

/// How the k0s binary gets onto a host.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Download {
    /// The binary is part of the image.
    PreInstalled,
    /// The install script of k0s downloads it.
    Script {
        /// Directory of the binary.
        dir: String,
        /// The version; `None`: the latest stable one.
        version: Option<Version>,
    },
    /// The binary is downloaded from a URL, whatever version that has.
    Fetch {
        url: String,
        /// Path of the binary.
        to: String,
    },
    /// The one for the architecture of the host is downloaded, and compared with its checksum.
    Choose {
        /// The choice.
        binaries: Vec<Binary>,
        /// Path of the binary.
        to: String,
    },
    /// The binary is a blob of an OCI registry, downloaded by `oras`, which must be part of the image.
    Oci {
        /// The reference with its digest, without the scheme.
        reference: String,
        /// Path of the binary.
        to: String,
    },
}

/// Why a `downloadURL` cannot be used.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DownloadError {
    /// Another scheme, or none.
    #[error("downloadURL {0:?} must begin with http://, https:// or oci://")]
    Scheme(String),
    /// No host, or characters that no URL has.
    #[error(
        "downloadURL {0:?} is not a valid URL; it needs a host after the scheme, and must not contain blanks or control characters"
    )]
    Unparsable(String),
    /// The URL has this many characters.
    #[error("downloadURL has {0} characters; use at most {LONGEST_URL}")]
    TooLong(usize),
    /// The reference has no digest.
    #[error("downloadURL {0:?} must end with a digest: oci://host/path@sha256:...")]
    Digest(String),
    /// Placeholders and checksums are for one version.
    #[error("placeholders in downloadURL, and downloadSHA256, need a version; set spec.version")]
    NoVersion,
}

impl Download {
    /// From the fields of a bootstrap config. An empty `install_dir` means the default one.
    pub fn choose(
        pre_installed: bool,
        download_url: Option<&str>,
        checksums: &Checksums,
        version: Option<&Version>,
        install_dir: &str,
    ) -> Result<Self, DownloadError> {
        let url = download_url.unwrap_or_default();
        // An update in place downloads from it, too.
        check_length(url)?;
        if pre_installed {
            return Ok(Self::PreInstalled);
        }
        let dir = if install_dir.is_empty() { names::INSTALL_DIR } else { install_dir };
        let to = names::binary(dir);
        let choice = |url| {
            let binaries = binaries(url, checksums, version.ok_or(DownloadError::NoVersion)?)?;
            Ok(Self::Choose { binaries, to: to.clone() })
        };
        if url.is_empty() || url == names::INSTALL_SCRIPT {
            let script = Self::Script { dir: dir.to_owned(), version: version.cloned() };
            return if checksums.is_empty() { Ok(script) } else { choice(None) };
        }
        let unparsable = || DownloadError::Unparsable(url.to_owned());
        if crate::has_blanks(url) || url.contains(char::is_control) {
            return Err(unparsable());
        }
        let is_fixed = checksums.is_empty() && !url.contains("{version}") && !url.contains("{arch}");
        let (scheme, rest) = url.split_once("://").ok_or_else(|| DownloadError::Scheme(url.to_owned()))?;
        if rest.is_empty() || rest.starts_with('/') {
            return Err(unparsable());
        }
        match scheme.to_ascii_lowercase().as_str() {
            "http" | "https" if is_fixed => Ok(Self::Fetch { url: url.to_owned(), to }),
            "http" | "https" => choice(Some(url)),
            "oci" if !rest.contains("@sha256:") => Err(DownloadError::Digest(url.to_owned())),
            "oci" => Ok(Self::Oci { reference: rest.to_owned(), to }),
            _ => Err(DownloadError::Scheme(url.to_owned())),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_install_script_is_used_unless_a_url_is_given() {
        let version: Version = "v1.31.2+k0s.0".parse().unwrap();
        let script = Download::Script { dir: "/usr/local/bin".into(), version: Some(version.clone()) };
        for url in [None, Some(""), Some("https://get.k0s.sh")] {
            assert_eq!(Download::choose(false, url, &Checksums::new(), Some(&version), "").unwrap(), script);
        }
        assert_eq!(
            Download::choose(true, Some("x"), &Checksums::new(), None, "").unwrap(),
            Download::PreInstalled
        );
        assert_eq!(
            Download::choose(false, Some("https://h/k0s"), &Checksums::new(), None, "/opt/").unwrap(),
            Download::Fetch { url: "https://h/k0s".into(), to: "/opt/k0s".into() }
        );
        assert_eq!(
            Download::choose(
                false,
                Some("oci://r.example/k0s@sha256:ab"),
                &Checksums::new(),
                None,
                "/usr/local/bin"
            )
            .unwrap(),
            Download::Oci { reference: "r.example/k0s@sha256:ab".into(), to: "/usr/local/bin/k0s".into() }
        );
    }

    #[test]
    fn an_unusable_url_is_refused_with_its_value() {
        for url in ["ftp://h/k0s", "k0s", "https://", "https:///k0s", "https://h/a b", "oci://h/k0s:latest"] {
            let refusal = Download::choose(false, Some(url), &Checksums::new(), None, "").unwrap_err();
            assert!(refusal.to_string().contains(&format!("{url:?}")), "{refusal}");
        }
    }
}
