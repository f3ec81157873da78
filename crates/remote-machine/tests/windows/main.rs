//! Real PowerShell runs the data of Windows workers, as user data and over real OpenSSH. No Windows takes part.

#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    reason = "a test fails by panicking, its helpers too"
)]

mod host;
mod ssh;
#[path = "../support/mod.rs"]
mod support;
mod user_data;

use bootstrap_data::windows::Worker;
use bootstrap_data::{File, NodeSetup, Permissions};

use host::{Windows, serve_once};

const TOKEN: &str = "secret-join-token";
const PIECES: [&str; 30] = [
    "'",
    "\"",
    "\\",
    "\\\\",
    "\\\"",
    " ",
    "\t",
    "\n",
    "\r\n",
    "$HOME",
    "$(exit 1)",
    "$1",
    "`",
    "‘",
    "’",
    "‚‛",
    "“”",
    "é",
    "日本",
    "🙂",
    "\u{feff}",
    "%PATH%",
    "--%",
    "*",
    "~",
    ";&|",
    "#",
    "'@",
    "</powershell>",
    "a",
];

/// A text of up to five pieces that mean something to PowerShell, cmd.exe or a program's command line.
fn text(seed: u64) -> String {
    let mut dice = fastrand::Rng::with_seed(seed);
    (0..dice.usize(..6)).map(|_| dice.choice(PIECES).unwrap()).collect()
}

/// A worker with such texts in its arguments and files.
fn worker<'a>() -> Worker<'a> {
    let seeds = if testbed::is_long_run() { 0..5000 } else { 0..300 };
    let fixed = ["install", "worker", r"--data-dir=C:\data", ""].into_iter().chain(PIECES);
    Worker {
        files: vec![
            File::new("/etc/k0s.token", Permissions::PRIVATE, TOKEN.to_owned()),
            File::new(
                r"C:\it's $a [1]\’é`.txt",
                Permissions::PUBLIC,
                seeds.clone().map(text).collect::<String>(),
            ),
            File::new("C:/bytes", Permissions::PUBLIC, (0..=255).collect::<Vec<u8>>()),
            File::new("/empty", Permissions::PRIVATE, String::new()),
        ],
        source: Some(serve_once()),
        program: r"C:\Program Files\k0s.exe".to_owned(),
        args: fixed.map(str::to_owned).chain(seeds.map(text)).collect(),
        fail_on_command_error: true,
        ..Worker::default()
    }
}

fn assert_installed(windows: &Windows, setup: &NodeSetup) {
    let (got, meant) = (windows.args("install"), &setup.install.as_ref().unwrap()[1..]);
    assert_eq!(got.iter().zip(meant).find(|(got, meant)| got != meant), None);
    assert_eq!(got.len(), meant.len());
    for file in &setup.files {
        assert!(windows.file(&file.path) == file.content.expose(), "{}", file.path);
    }
    assert!(windows.file(r"C:\bootstrap\k0s_install.ps1").starts_with("\u{feff}".as_bytes()));
    assert_eq!(windows.file(r"C:\run\cluster-api\bootstrap-success.complete"), b"success");
    let acls = windows.state("acls");
    assert!(acls.starts_with(r"C:\bootstrap O:BAD:P(A;OICI;FA;;;SY)(A;OICI;FA;;;BA)"), "{acls}");
    assert!(
        acls.contains(r"C:\etc\k0s.token O:BAD:P(A;;FA;;;SY)(A;;FA;;;BA)") && !acls.contains("bytes"),
        "{acls}"
    );
}
