//! Downloads files of releases, resumes interrupted downloads, and verifies checksums.
//!
//! If a server cannot be reached, or if no checksum of a file is published, the result is [`Outcome::Unavailable`],
//! and the caller can build the program instead. But a wrong checksum is an error, and so is a download that fails
//! after the server has answered: otherwise a damaged or replaced file would remain unnoticed.

use std::collections::HashMap;
use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};
use std::sync::{Mutex, PoisonError};

use anyhow::{Context, Result, bail, ensure};

/// A published file.
#[derive(Clone, Debug)]
pub struct Published {
    /// The file's official URL.
    pub url: String,
    /// The official URL of its checksum or of a list of checksums, if there is one.
    pub sums: Option<String>,
}

/// The result of a download.
#[derive(Debug, PartialEq, Eq)]
pub enum Outcome {
    /// The file exists, and its checksum is correct.
    Done,
    /// The file cannot be downloaded, for this reason.
    Unavailable(String),
}

/// Time limits and number of attempts.
#[derive(Clone, Copy, Debug)]
pub struct Limits {
    /// Seconds for the request that decides whether a server can be reached.
    pub first_answer: u32,
    /// Seconds without data after which a download is interrupted and resumed.
    pub silence: u32,
    /// How often a download is started or resumed.
    pub tries: u32,
}

/// Downloads files, and remembers which servers can be reached.
#[derive(Debug)]
pub struct Downloader {
    mirror: Option<String>,
    offline: bool,
    pinned: PathBuf,
    limits: Limits,
    servers: Mutex<HashMap<String, Option<String>>>,
}

impl Downloader {
    /// A downloader with the settings of the environment: `K0SMOTRON_OFFLINE` forbids downloads, `K0SMOTRON_RELEASES`
    /// is the URL of a mirror, which has `https://example.org/file` at `<mirror>/example.org/file`.
    pub fn new() -> Self {
        let variable = |name| std::env::var(name).ok().filter(|value| !value.is_empty());
        Self {
            mirror: variable("K0SMOTRON_RELEASES"),
            offline: variable("K0SMOTRON_OFFLINE").is_some(),
            pinned: crate::group::folder().join("checksums.txt"),
            limits: Limits { first_answer: 5, silence: 20, tries: 5 },
            servers: Mutex::default(),
        }
    }

    /// A downloader that uses this mirror, for tests.
    pub fn of_mirror(mirror: &str, pinned: &Path, limits: Limits) -> Self {
        let mirror = Some(mirror.to_owned());
        Self { mirror, offline: false, pinned: pinned.to_owned(), limits, servers: Mutex::default() }
    }

    /// Downloads a file to this path and makes it executable. An interrupted download is resumed.
    pub fn get(&self, file: &Published, to: &Path) -> Result<Outcome> {
        if self.offline {
            return Ok(Outcome::Unavailable("K0SMOTRON_OFFLINE is set".to_owned()));
        }
        if to.exists() {
            return Ok(Outcome::Done);
        }
        let url = self.address(&file.url);
        if let Some(why) = self.unreachable(&url) {
            return Ok(Outcome::Unavailable(why));
        }
        let Some((expected, source)) = self.checksum(file)? else {
            return Ok(Outcome::Unavailable(format!("there is no checksum for {url}")));
        };
        if let Some(folder) = to.parent() {
            fs::create_dir_all(folder).with_context(|| format!("cannot create {}", folder.display()))?;
        }
        let unfinished = PathBuf::from(format!("{}.partial", to.display()));
        self.transfer(&url, &unfinished)?;
        let sum = sha256(&unfinished)?;
        if sum != expected {
            // The file must not be resumed, because its beginning may be wrong.
            fs::remove_file(&unfinished)?;
            bail!(
                "{url} has the SHA-256 checksum\n  {sum}, but according to {source} it must be\n  {expected}"
            );
        }
        fs::set_permissions(&unfinished, fs::Permissions::from_mode(0o755))?;
        fs::rename(&unfinished, to).with_context(|| format!("cannot create {}", to.display()))?;
        Ok(Outcome::Done)
    }

    fn address(&self, official: &str) -> String {
        match &self.mirror {
            Some(mirror) => {
                let rest = official.trim_start_matches("https://");
                format!("{}/{rest}", mirror.trim_end_matches('/'))
            }
            None => official.to_owned(),
        }
    }

    /// Why the server of a file cannot be reached, if so. There is one quick request for each server.
    fn unreachable(&self, url: &str) -> Option<String> {
        let server = url.split('/').take(3).collect::<Vec<_>>().join("/");
        let mut servers = self.servers.lock().unwrap_or_else(PoisonError::into_inner);
        let ask = || {
            let seconds = self.limits.first_answer.to_string();
            let out = curl(&["--head", "--output", "/dev/null", "--max-time", &seconds, url]);
            match out {
                // Any answer shows that the server can be reached.
                Ok(out) if out.status.success() => None,
                Ok(out) => Some(format!("{server} cannot be reached: {}", error_text(&out))),
                Err(error) => Some(format!("{error:#}")),
            }
        };
        servers.entry(server.clone()).or_insert_with(ask).clone()
    }

    /// The expected checksum of a file, and where it comes from. Pinned checksums override published ones, because
    /// they are part of this repository.
    fn checksum(&self, file: &Published) -> Result<Option<(String, String)>> {
        let pins = fs::read_to_string(&self.pinned).unwrap_or_default();
        if let Some(sum) = pinned(&pins, &file.url) {
            return Ok(Some((sum, self.pinned.display().to_string())));
        }
        let Some(list) = file.sums.as_ref().map(|list| self.address(list)) else { return Ok(None) };
        let out = curl(&["--fail", "--retry", "3", "--max-time", "30", &list])?;
        if !out.status.success() {
            const HTTP_ERROR: i32 = 22;
            ensure!(out.status.code() == Some(HTTP_ERROR), "cannot download {list}: {}", error_text(&out));
            return Ok(None);
        }
        let name = file.url.rsplit('/').next().unwrap_or_default().replace("%2B", "+");
        Ok(published(&String::from_utf8_lossy(&out.stdout), &name).map(|sum| (sum, list)))
    }

    fn transfer(&self, url: &str, to: &Path) -> Result<()> {
        // Exit codes of curl.
        const HTTP_ERROR: i32 = 22;
        const NO_RANGES: i32 = 33;
        let target = to.to_str().with_context(|| format!("{} is not UTF-8", to.display()))?;
        let silence = self.limits.silence.to_string();
        let mut last = String::new();
        for _ in 0..self.limits.tries {
            let out = curl(&[
                "--fail",
                "--continue-at",
                "-",
                "--connect-timeout",
                "10",
                "--speed-limit",
                "1",
                "--speed-time",
                &silence,
                "--output",
                target,
                url,
            ])?;
            if out.status.success() {
                return Ok(());
            }
            last = error_text(&out);
            match out.status.code() {
                // A retry would get the same answer.
                Some(HTTP_ERROR) => break,
                Some(NO_RANGES) => fs::remove_file(to)?,
                _ => {}
            }
        }
        bail!("cannot download {url}: {last}")
    }
}

impl Default for Downloader {
    fn default() -> Self {
        Self::new()
    }
}

/// Finds the checksum of a URL in the list of pinned checksums. Its lines have the form `<checksum>  <URL>`.
fn pinned(list: &str, url: &str) -> Option<String> {
    let mut lines = list.lines().filter_map(|line| line.trim().split_once(char::is_whitespace));
    lines.find(|(_, pinned)| pinned.trim() == url).map(|(sum, _)| sum.to_owned())
}

/// Finds the checksum of a file in a published text: either a list in the format of `sha256sum`, or only a checksum.
fn published(list: &str, name: &str) -> Option<String> {
    let is_sum = |word: &str| word.len() == 64 && word.bytes().all(|byte| byte.is_ascii_hexdigit());
    let alone = list.trim();
    if is_sum(alone) {
        return Some(alone.to_lowercase());
    }
    let mut lines = list.lines().filter_map(|line| line.trim().split_once(char::is_whitespace));
    let (sum, _) = lines.find(|(sum, file)| {
        is_sum(sum) && file.trim_start().trim_start_matches('*').rsplit('/').next() == Some(name)
    })?;
    Some(sum.to_lowercase())
}

/// The SHA-256 checksum of a file. `sha256sum` calculates it, because our own code is slow in development builds and
/// these files have hundreds of megabytes.
fn sha256(path: &Path) -> Result<String> {
    let out = Command::new("sha256sum").arg("--").arg(path).output().context("cannot run sha256sum")?;
    ensure!(out.status.success(), "sha256sum: {}", error_text(&out));
    let text = String::from_utf8_lossy(&out.stdout);
    // If the name of the file contains escaped characters, there is a backslash before the checksum.
    let sum = text.split_whitespace().next().unwrap_or_default().trim_start_matches('\\');
    Ok(sum.to_owned())
}

fn curl(args: &[&str]) -> Result<Output> {
    let mut command = Command::new("curl");
    command.args(["--silent", "--show-error", "--location"]).args(args);
    command.output().context("cannot run curl; is it installed?")
}

fn error_text(out: &Output) -> String {
    String::from_utf8_lossy(&out.stderr).trim().trim_start_matches("curl: ").to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    const SUM: &str = "E3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855";

    #[test]
    fn a_checksum_is_found_alone_or_in_a_list() {
        let lower = Some(SUM.to_lowercase());
        assert_eq!(published(&format!("{SUM}\n"), "kubelet"), lower);
        let list = format!("{}  k0s-amd64.exe\n{SUM} *dist/k0s-amd64\n", "0".repeat(64));
        assert_eq!(published(&list, "k0s-amd64"), lower);
        assert_eq!(published(&list, "k0s-arm64"), None);
        assert_eq!(published("<html>404</html>", "kubelet"), None);
    }
}
