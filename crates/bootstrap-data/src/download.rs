//! Commands that download the k0s binary to a host.

use k0s::{Binary, Download, names};

use crate::{Argv, Command, posix, quote_posix};

/// The commands; none if the binary is part of the image.
pub fn download_commands(download: &Download) -> Vec<Command> {
    match download {
        Download::PreInstalled => Vec::new(),
        Download::Script { dir, version } => {
            let fetch = Argv::new(["curl", "-sSfL", "--retry", "5", names::INSTALL_SCRIPT]);
            let mut run = Argv::new(["sh"]).with_env("K0S_INSTALL_PATH", dir);
            if let Some(version) = version {
                run = run.with_env("K0S_VERSION", version.to_string());
            }
            vec![Command::Pipe(vec![fetch, run])]
        }
        Download::Fetch { url, to } => {
            vec![fetch(url, to), executable(to)]
        }
        Download::Choose { binaries, to } => {
            // A binary with a wrong checksum must never be where the service would start it.
            let unchecked = format!("{to}.download");
            let cases: Vec<_> = binaries.iter().map(|binary| case(binary, &unchecked)).collect();
            let none = "*) echo \"there is no URL or checksum of k0s for $(uname -m)\" >&2; false ;;";
            let choice = Command::Script(format!("case $(uname -m) in {} {none} esac", cases.join(" ")));
            vec![choice, executable(&unchecked), Command::run(["mv", "-f", &unchecked, to])]
        }
        Download::Oci { reference, to } => vec![
            // oras needs HOME for its credentials, and cloud-init does not set it.
            Command::run(["export", "HOME=/root"]),
            Command::run(["oras", "blob", "fetch", "--output", to, reference]),
            executable(to),
        ],
    }
}

/// The same as one command of a bootstrap script that runs again after a reboot. By then k0s may run, so that its
/// binary cannot be written, or it may have been updated. `dir` is created, because Flatcar has no `/opt/bin` at first.
pub fn download_once(download: &Download, dir: &str) -> Option<Command> {
    let commands: Vec<_> = download_commands(download).iter().map(posix::unpiped).collect();
    let (dir, marker) = (quote_posix(dir), "\"$k0smotron_state/bootstrap.downloaded\"");
    let text = format!(
        "if [ ! -e {marker} ]; then\n  mkdir -p {dir} && {} && sync && touch {marker}\nfi",
        commands.join(" && ")
    );
    (!commands.is_empty()).then_some(Command::Script(text))
}

/// What a host does whose `uname -m` fits this binary.
fn case(binary: &Binary, to: &str) -> String {
    let machines = match binary.architecture {
        "amd64" => "x86_64|amd64",
        "arm64" => "aarch64|arm64",
        _ => "armv*|arm",
    };
    let check = binary.sha256.as_ref().map_or_else(String::new, |sum| {
        let [line, file] = [&format!("{sum}  {to}"), to].map(quote_posix);
        format!(" && {{ printf '%s\\n' {line} | sha256sum -c - || {{ rm -f {file}; false; }}; }}")
    });
    format!("{machines}) {}{check} ;;", fetch(&binary.url, to).to_posix())
}

fn fetch(url: &str, to: &str) -> Command {
    Command::run(["curl", "-sSfL", "--retry", "5", url, "-o", to])
}

fn executable(path: &str) -> Command {
    Command::run(["chmod", "+x", path])
}
