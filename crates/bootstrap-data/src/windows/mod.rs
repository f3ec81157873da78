//! Bootstrap data for Windows workers (C-85). In every format it is some files, and one command that runs the install
//! script.

mod script;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use pki::SecretBytes;

use crate::{File, NodeSetup};
pub use script::{Source, Worker};

/// The path of the install script, the same as in the Go implementation.
pub const SCRIPT: &str = r"C:\bootstrap\k0s_install.ps1";
/// cmd.exe and PowerShell read this line alike.
const RUN: &str =
    r"powershell.exe -NoProfile -NonInteractive -ExecutionPolicy Bypass -File C:\bootstrap\k0s_install.ps1";

/// Whether these are the files of a setup for Windows.
pub fn is_windows(files: &[File]) -> bool {
    files.iter().any(|file| has_drive(&file.path) && path(&file.path).eq_ignore_ascii_case(SCRIPT))
}

/// Whether a path begins at the root of a drive.
pub fn has_drive(path: &str) -> bool {
    matches!(path.as_bytes(), [drive, b':', b'/' | b'\\', ..] if drive.is_ascii_alphabetic())
}

/// A path with backslashes. One that begins with a slash is on `C:`.
pub fn path(given: &str) -> String {
    let drive = if given.starts_with('/') { "C:" } else { "" };
    format!("{drive}{}", given.replace("\\/", "\\").replace('/', "\\"))
}

/// A PowerShell expression for this text. It is ASCII, because PowerShell 5.1 reads user data in the host's code page
/// and typographic quotes end a string. It has no `<`, which could begin a tag of EC2's user data.
pub fn quote(text: &str) -> String {
    if text.bytes().all(|byte| matches!(byte, b'\n' | b' '..=b'~') && byte != b'<') {
        return format!("'{}'", text.replace('\'', "''"));
    }
    format!("([Text.Encoding]::UTF8.GetString([Convert]::FromBase64String('{}')))", STANDARD.encode(text))
}

/// A PowerShell array of these texts.
pub fn quote_all<S: AsRef<str>>(texts: impl IntoIterator<Item = S>) -> String {
    format!("@({})", texts.into_iter().map(|text| quote(text.as_ref())).collect::<Vec<_>>().join(", "))
}

/// The PowerShell functions that write files, run programs and manage the task of the install script.
pub fn functions() -> String {
    compact(concat!(include_str!("common.ps1"), include_str!("programs.ps1")))
}

/// The line that writes a file with those functions.
pub fn write_file(file: &File) -> String {
    let private = if is_private(file) { " -Private" } else { "" };
    format!("Write-K0sFile {} '{}'{private}\n", quote(&file.path), STANDARD.encode(file.content.expose()))
}

/// Writes the result of [`Worker::setup`] as a PowerShell script. Cloudbase-Init recognises it by the first line.
pub fn powershell(setup: &NodeSetup) -> SecretBytes {
    format!("#ps1_sysnative\n{}", user_data(setup)).into()
}

/// Like `powershell`, in the tags that EC2 requires.
pub fn powershell_xml(setup: &NodeSetup) -> SecretBytes {
    format!("<powershell>\n{}</powershell>\n", user_data(setup)).into()
}

/// The files are written outside of the transcript, which must not show the token.
fn user_data(setup: &NodeSetup) -> String {
    let files: String = setup.files.iter().map(write_file).collect();
    let common = compact(include_str!("common.ps1"));
    format!("{common}New-K0sFolder C:\\bootstrap\n{files}{RUN}\nexit $LASTEXITCODE\n")
}

fn is_private(file: &File) -> bool {
    file.permissions.bits().trailing_zeros() >= 6
}

/// Our script without comments and indentation, because EC2 accepts only 16 KiB.
fn compact(script: &str) -> String {
    let lines = script.lines().map(str::trim).filter(|line| !line.is_empty() && !line.starts_with('#'));
    lines.flat_map(|line| [line, "\n"]).collect()
}
