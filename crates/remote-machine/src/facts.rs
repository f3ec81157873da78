//! What a clean-up needs to know. It is kept in an annotation of the RemoteMachine, because the Secret with the
//! bootstrap data and the Machine may be gone by then (R-5).

use bootstrap_data::{Command, NodeSetup, windows};
use serde::{Deserialize, Serialize};

/// The value of annotation `k0smotron.io/clean-up`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct CleanUpFacts {
    /// What k0s does on the host.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub role: Option<Role>,
    /// The k0s program.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub k0s: Option<String>,
    /// Arguments with which `k0s reset` finds all directories.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub reset_args: Vec<String>,
    /// Files of the bootstrap data.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub files: Vec<String>,
    /// The host runs Windows.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub windows: bool,
}

/// What k0s does on a host.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Role {
    /// The host runs the control plane.
    Controller,
    /// The host runs pods.
    Worker,
}

impl Role {
    /// The role that follows from the kind of the Machine's bootstrap config.
    pub(crate) fn of_config(kind: &str) -> Option<Self> {
        match kind {
            "K0sControllerConfig" => Some(Self::Controller),
            "K0sWorkerConfig" => Some(Self::Worker),
            _ => None,
        }
    }

    /// The role that `k0s install` or the command line of its service names.
    fn parse(name: &str) -> Option<Self> {
        match name {
            "controller" => Some(Self::Controller),
            "worker" => Some(Self::Worker),
            _ => None,
        }
    }

    /// The role's name, as k0s writes it.
    pub fn name(self) -> &'static str {
        match self {
            Self::Controller => "controller",
            Self::Worker => "worker",
        }
    }
}

/// Options of `k0s install` that `k0s reset` needs too.
pub(crate) const RESET_OPTIONS: [&str; 3] = ["--kubelet-root-dir", "--data-dir", "--cri-socket"];

impl CleanUpFacts {
    /// The facts of bootstrap data. The installation tells them: the setup may name it, and otherwise it is one of the
    /// commands. `config_role` is the role by the Machine's bootstrap config, and is preferred.
    pub fn of(setup: &NodeSetup, config_role: Option<Role>) -> Self {
        let install = setup.install.clone().or_else(|| setup.commands.iter().find_map(install_words));
        let words = install.as_deref().unwrap_or_default();
        Self {
            role: config_role.or_else(|| words.get(2).and_then(|word| Role::parse(word))),
            k0s: words.first().filter(|path| path.starts_with('/') || windows::has_drive(path)).cloned(),
            windows: windows::is_windows(&setup.files),
            reset_args: reset_args(words),
            // A file to which something was appended existed before, so it must not be removed. The host keeps its
            // former content.
            files: setup.files.iter().filter(|file| !file.append).map(|file| file.path.clone()).collect(),
        }
    }

    /// The facts of a k0s that is installed already, from the command line of its service.
    pub(crate) fn of_service(command: &str) -> Self {
        let words = service_words(command);
        Self {
            role: words.get(1).and_then(|word| Role::parse(word)),
            k0s: words.first().cloned(),
            reset_args: reset_args(&words),
            files: Vec::new(),
            windows: false,
        }
    }

    /// Completed by the command line of the service, if the bootstrap data did not show how k0s is installed.
    #[must_use]
    pub(crate) fn or_of_service(self, command: Option<&str>) -> Self {
        match command.map(Self::of_service) {
            Some(service) if self.k0s.is_none() && self.reset_args.is_empty() => {
                Self { role: self.role.or(service.role), files: self.files, ..service }
            }
            _ => self,
        }
    }

    /// Reads the value of the annotation.
    pub fn read(annotation: &str) -> Option<Self> {
        serde_json::from_str(annotation).ok()
    }

    /// The value of the annotation.
    pub fn text(&self) -> String {
        // These are strings and lists, which always have a JSON form.
        serde_json::to_string(self).unwrap_or_default()
    }

    /// The data directory of k0s.
    pub fn data_dir(&self) -> &str {
        self.option("--data-dir").unwrap_or(k0s::names::DATA_DIR)
    }

    /// The directory of the kubelet, if it is not in the data directory; else empty.
    pub(crate) fn kubelet_dir(&self) -> &str {
        self.option("--kubelet-root-dir").unwrap_or_default()
    }

    /// The value of an option of `k0s reset`; the last one counts, as for k0s.
    fn option(&self, name: &str) -> Option<&str> {
        let at = self.reset_args.iter().rposition(|word| word == name)?;
        self.reset_args.get(at + 1).map(String::as_str)
    }
}

/// The words of the command line of a service.
pub(crate) fn service_words(command: &str) -> Vec<String> {
    // systemd writes a blank inside a word as \x20.
    let blank = "\u{1}";
    let command = command.replace(&format!("${{{}}}", k0s::names::KUBELET_VERSION_VARIABLE), "");
    let words = k0s::split_words(&command.replace("\\x20", blank)).unwrap_or_default();
    words.into_iter().map(|word| word.replace(blank, " ")).collect()
}

/// The words of `k0s install ...`, beginning with the program, if a command is or contains that.
fn install_words(command: &Command) -> Option<Vec<String>> {
    let found = |words: &[String]| {
        let at = words.windows(2).position(|pair| {
            pair[1] == "install" && pair[0].rsplit('/').next().is_some_and(|name| name == "k0s")
        })?;
        Some(words[at..].to_vec())
    };
    match command {
        Command::Run(argv) => found(&argv.words),
        Command::Pipe(stages) => stages.iter().find_map(|argv| found(&argv.words)),
        // A line that a shell would expand was not written by our bootstrap provider. Without it the clean-up looks for
        // k0s in PATH.
        Command::Script(text) => {
            text.lines().filter_map(|line| k0s::split_words(line.trim()).ok()).find_map(|words| found(&words))
        }
    }
}

/// The options of [`RESET_OPTIONS`] among these words, whether written `--x=y` or `--x y`.
fn reset_args(words: &[String]) -> Vec<String> {
    let mut args = Vec::new();
    let mut words = words.iter();
    while let Some(word) = words.next() {
        for option in RESET_OPTIONS {
            let value = match word.strip_prefix(option) {
                Some("") => words.as_slice().first().cloned(),
                Some(rest) => rest.strip_prefix('=').map(ToOwned::to_owned),
                None => None,
            };
            if let Some(value) = value.filter(|value| !value.is_empty()) {
                args.extend([option.to_owned(), value]);
            }
        }
    }
    args
}

#[cfg(test)]
mod tests {
    use bootstrap_data::{File, Permissions};

    use super::*;

    #[test]
    fn c89_the_service_of_a_worker_that_reports_another_notation_is_read() {
        let command =
            r"/opt/k0s worker --data-dir=/d --kubelet-extra-args=${K0SMOTRON_KUBELET_VERSION}\x20--v=2";
        let facts = CleanUpFacts::of_service(command);
        assert_eq!((facts.role, facts.data_dir()), (Some(Role::Worker), "/d"));
    }

    fn facts(command: Command) -> CleanUpFacts {
        CleanUpFacts::of(&NodeSetup { commands: vec![command], ..NodeSetup::default() }, None)
    }

    #[test]
    fn program_role_and_directories_come_from_the_install_command() {
        let facts = facts(Command::run([
            "/opt/k0s/k0s",
            "install",
            "worker",
            "--token-file",
            "/etc/k0s.token",
            "--data-dir=/d 1",
            "--kubelet-root-dir",
            "/k.l/'x'",
        ]));
        assert_eq!(facts.role, Some(Role::Worker));
        assert_eq!(facts.k0s.as_deref(), Some("/opt/k0s/k0s"));
        assert_eq!(facts.reset_args, ["--data-dir", "/d 1", "--kubelet-root-dir", "/k.l/'x'"]);
        assert_eq!(facts.data_dir(), "/d 1");
    }

    #[test]
    fn if_a_script_contains_the_install_command_the_setup_names_it() {
        let install =
            ["/opt/k0s/k0s", "install", "worker", "--cri-socket=remote:unix:///x", "--data-dir", "/d"];
        let setup = NodeSetup {
            commands: vec![Command::run(["/bin/sh", "/etc/k0s/script.sh"])],
            install: Some(install.map(str::to_owned).to_vec()),
            ..NodeSetup::default()
        };
        let facts = CleanUpFacts::of(&setup, None);
        assert_eq!((facts.role, facts.k0s.as_deref()), (Some(Role::Worker), Some("/opt/k0s/k0s")));
        assert_eq!(facts.reset_args, ["--cri-socket", "remote:unix:///x", "--data-dir", "/d"]);
    }

    #[test]
    fn the_command_line_of_a_service_tells_how_k0s_is_reset() {
        for command in [
            r"/opt/k0s worker --data-dir=/d\x201 --token-file=/t",
            "/opt/k0s 'worker' '--data-dir=/d 1' '--token-file=/t'",
        ] {
            let facts = CleanUpFacts::of_service(command);
            assert_eq!((facts.role, facts.k0s.as_deref()), (Some(Role::Worker), Some("/opt/k0s")));
            assert_eq!(facts.data_dir(), "/d 1");
        }
    }

    #[test]
    fn an_install_command_in_shell_text_is_found() {
        let facts = facts(Command::Script(
            "set -e\n/usr/local/bin/k0s install worker '--kubelet-root-dir=/a b'\n".into(),
        ));
        assert_eq!(facts.reset_args, ["--kubelet-root-dir", "/a b"]);
    }

    #[test]
    fn the_bootstrap_config_decides_the_role_and_appended_files_are_not_removed() {
        let mut setup = NodeSetup::default();
        setup.files.push(File::new("/etc/k0s.token", Permissions::PRIVATE, b"x".to_vec()));
        setup
            .files
            .push(File { append: true, ..File::new("/etc/hosts", Permissions::PUBLIC, b"x".to_vec()) });
        let facts = CleanUpFacts::of(&setup, Role::of_config("K0sWorkerConfig"));
        assert_eq!(facts.role, Some(Role::Worker));
        assert_eq!(facts.files, ["/etc/k0s.token"]);
        assert_eq!(CleanUpFacts::read(&facts.text()), Some(facts));
    }
}
