//! Finds k0s: `K0S_BINARY` (and `K0S_IMAGE` for pods), or a download whose checksum is verified, or the stand-in.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, ensure};
use testbed::tools;
use testbed::tools::download::{Downloader, Outcome, Published};

use crate::stand_in;

/// The version that the quickstart and the tests use.
pub const VERSION: &str = "v1.36.3+k0s.0";

/// The k0s that is used.
#[derive(Clone, Debug)]
pub struct K0s {
    /// The program, which is a single file.
    pub binary: PathBuf,
    /// Its version.
    pub version: String,
    /// For the stand-in: the folder with the list of files for its image; `None` if k0s is genuine.
    pub bundle: Option<PathBuf>,
    /// An archive with the image for pods (`K0S_IMAGE`); `None` if it is built from the program.
    pub image: Option<PathBuf>,
}

impl K0s {
    /// The first of these possibilities that is available.
    pub fn find(version: &str) -> Result<Self> {
        if let Some(path) = std::env::var_os("K0S_BINARY").filter(|path| !path.is_empty()) {
            return Ok(Self { image: given_image()?, ..Self::given(path.into())? });
        }
        ensure!(
            given_image()?.is_none(),
            "K0S_IMAGE requires K0S_BINARY, the program of the same version for hosts"
        );
        match downloaded(version)? {
            Ok(k0s) => Ok(k0s),
            Err(why) => {
                eprintln!("k0s: using the stand-in, because k0s cannot be downloaded: {why}");
                Self::stand_in(version)
            }
        }
    }

    /// A program that the user provides.
    pub fn given(binary: PathBuf) -> Result<Self> {
        ensure!(binary.is_file(), "K0S_BINARY: {} is not a file", binary.display());
        let version = version_of(&binary)?;
        Ok(Self { binary, version, bundle: None, image: None })
    }

    /// The stand-in for a version. It is built if necessary.
    pub fn stand_in(version: &str) -> Result<Self> {
        let folder = stand_in::bundle(version)?;
        let binary = folder.join(format!("k0s-{version}-{}", tools::architecture()));
        Ok(Self { binary, version: version.to_owned(), bundle: Some(folder), image: None })
    }

    /// Whether this is genuine k0s and not the stand-in.
    pub fn genuine(&self) -> bool {
        self.bundle.is_none()
    }

    /// The environment variable with which another process finds the same k0s.
    pub fn setting(&self) -> String {
        if self.genuine() {
            format!("K0S_BINARY={}", self.binary.display())
        } else {
            "K0SMOTRON_OFFLINE=1".to_owned()
        }
    }

    /// A description with the version.
    pub fn describe(&self) -> String {
        let what = if self.genuine() { "genuine k0s" } else { "the k0s stand-in (e2e/k0s-stand-in)" };
        format!("{what} {}", self.version)
    }
}

fn given_image() -> Result<Option<PathBuf>> {
    let path = std::env::var_os("K0S_IMAGE").filter(|path| !path.is_empty()).map(PathBuf::from);
    if let Some(path) = &path {
        ensure!(path.is_file(), "K0S_IMAGE: {} is not a file", path.display());
    }
    Ok(path)
}

fn version_of(binary: &Path) -> Result<String> {
    let out = Command::new(binary)
        .arg("version")
        .output()
        .with_context(|| format!("cannot run {}", binary.display()))?;
    let text = String::from_utf8_lossy(&out.stdout);
    let version = text.lines().find_map(|line| line.trim().strip_prefix('v').map(|rest| format!("v{rest}")));
    version.with_context(|| format!("`{} version` printed no version but {text:?}", binary.display()))
}

/// The program of the release, downloaded into the cache; or why it cannot be downloaded.
pub(crate) fn downloaded(version: &str) -> Result<Result<K0s, String>> {
    let name = format!("k0s-{version}-{}", tools::architecture());
    let path = tools::cache_dir()?.join("k0s").join(&name);
    let page = format!("https://github.com/k0sproject/k0s/releases/download/{version}").replace('+', "%2B");
    let file = Published {
        url: format!("{page}/{}", name.replace('+', "%2B")),
        sums: Some(format!("{page}/sha256sums.txt")),
    };
    Ok(match Downloader::new().get(&file, &path)? {
        Outcome::Done => Ok(K0s { binary: path, version: version.to_owned(), bundle: None, image: None }),
        Outcome::Unavailable(why) => Err(why),
    })
}
