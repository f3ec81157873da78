//! Commands that download the k0s binary to a host.

use k0s::{Binary, Download, names};

use crate::{Argv, Command, posix, quote_expanding, quote_posix};

/// A download to a host.
#[derive(Clone, Copy, Debug)]
pub struct Downloader<'a> {
    pub download: &'a Download,
    /// The directory of the binary, which may not exist yet.
    pub dir: &'a str,
    /// The shell expands variables and command substitutions in the URL.
    pub expand: bool,
}

impl Downloader<'_> {
    /// The commands; none if the binary is part of the image.
    pub fn commands(self) -> Vec<Command> {
        let mut commands = transfer(self.download, self.expand);
        if !commands.is_empty() && self.dir != names::INSTALL_DIR {
            commands.insert(0, Command::run(["mkdir", "-p", self.dir]));
        }
        commands
    }

    /// The download as one command of a bootstrap script, which may run again. By then k0s may run, so that its binary
    /// cannot be written, or it may have been updated. The mark of another bootstrap does not count.
    pub fn once(self) -> Option<Command> {
        let commands: Vec<_> = transfer(self.download, self.expand).iter().map(Command::to_posix).collect();
        let [dir, binary] = [self.dir, &names::binary(self.dir)].map(quote_posix);
        let mark = "\"$k0smotron_state/bootstrap.downloaded.$k0smotron_id\"";
        let text = format!(
            "if [ ! -e {mark} ] || [ ! -x {binary} ]; then\n  mkdir -p {dir} && {} && sync {binary} && touch {mark}\nfi",
            commands.join(" && ")
        );
        (!commands.is_empty()).then_some(Command::Script(text))
    }
}

fn transfer(download: &Download, expand: bool) -> Vec<Command> {
    match download {
        Download::PreInstalled => Vec::new(),
        Download::Script { dir, version } => {
            let fetch = Argv::new(["curl", "-sSfL", "--retry", "5", names::INSTALL_SCRIPT]);
            let mut run = Argv::new(["sh"]).with_env("K0S_INSTALL_PATH", dir);
            if let Some(version) = version {
                run = run.with_env("K0S_VERSION", version.to_string());
            }
            vec![retried(&Command::Pipe(vec![fetch, run]))]
        }
        Download::Fetch { url, to } => {
            vec![fetch(url, to, expand), executable(to)]
        }
        Download::Choose { binaries, to } => {
            // A binary with a wrong checksum must never be where the service would start it.
            let unchecked = format!("{to}.download");
            let cases: Vec<_> = binaries.iter().map(|binary| case(binary, &unchecked, expand)).collect();
            let none = "*) echo \"there is no URL or checksum of k0s for $(uname -m)\" >&2; false ;;";
            let choice = Command::Script(format!("case $(uname -m) in {} {none} esac", cases.join(" ")));
            vec![choice, executable(&unchecked), Command::run(["mv", "-f", &unchecked, to])]
        }
        Download::Oci { reference, to } => vec![
            // oras needs HOME for its credentials, and cloud-init does not set it.
            Command::run(["export", "HOME=/root"]),
            retried(&with_url(&["oras", "blob", "fetch", "--output", to, reference], reference, expand)),
            executable(to),
        ],
    }
}

/// What a host does whose `uname -m` fits this binary.
fn case(binary: &Binary, to: &str, expand: bool) -> String {
    let machines = match binary.architecture {
        "amd64" => "x86_64|amd64",
        "arm64" => "aarch64|arm64",
        _ => "armv*|arm",
    };
    let check = binary.sha256.as_ref().map_or_else(String::new, |sum| {
        let [line, file] = [&format!("{sum}  {to}"), to].map(quote_posix);
        format!(" && {{ printf '%s\\n' {line} | sha256sum -c - || {{ rm -f {file}; false; }}; }}")
    });
    format!("{machines}) {}{check} ;;", fetch(&binary.url, to, expand).to_posix())
}

fn fetch(url: &str, to: &str, expand: bool) -> Command {
    retried(&with_url(&["curl", "-sSfL", "--retry", "5", url, "-o", to], url, expand))
}

/// curl repeats neither a refused connection nor a transfer that breaks off, and the install script repeats nothing.
/// The loop has the exit code of the last attempt.
fn retried(command: &Command) -> Command {
    let attempt = posix::unpiped(command);
    Command::Script(format!(
        "for k0smotron_pause in 0 3 10; do sleep $k0smotron_pause; {attempt} && break; done"
    ))
}

fn with_url(words: &[&str], url: &str, expand: bool) -> Command {
    if !expand {
        return Command::run(words.iter().copied());
    }
    let quoted =
        words.iter().map(|word| if *word == url { quote_expanding(word) } else { quote_posix(word) });
    Command::Script(quoted.collect::<Vec<_>>().join(" "))
}

fn executable(path: &str) -> Command {
    Command::run(["chmod", "+x", path])
}
