//! The bootstrap data of a machine: files to write and commands to run.

use std::collections::BTreeMap;

use bootstrap_data::{File, NodeSetup, SCRIPT_NAME, from_json, parse, shell, windows};
use k8s_openapi::ByteString;
use sha2::{Digest as _, Sha256};

use crate::facts::{CleanUpFacts, Role};
use crate::failure::{Failure, Reason};

/// The key of the Secret under which our bootstrap provider also stores the data as JSON.
const SETUP: &str = "setup";

const NO_IGNITION: &str = "the bootstrap data is for Ignition, which only runs at the first boot of a host, but a \
    RemoteMachine is running already; use cloud-config in the bootstrap config, which is carried out over SSH and \
    needs no cloud-init on the host";

const NO_VARIABLES: &str = "the bootstrap data uses the variables of CloudInitVars, but a RemoteMachine renders no \
    Jinja; remove them from the custom user data, and replace the Machine";

const ONLY_THE_SCRIPT: &str = "on Windows, only the install script of the bootstrap data can run, and no file can be \
    appended to; use preK0sCommands and postK0sCommands, and replace the Machine";

/// What a host gets.
#[derive(Clone, Debug)]
pub struct Payload {
    /// Written first.
    pub files: Vec<File>,
    /// Commands as shell text, run after that.
    pub steps: Vec<String>,
    /// What the clean-up will need.
    pub facts: CleanUpFacts,
    /// Digest of the data.
    pub digest: String,
}

impl Payload {
    /// Reads the data of the Secret. Errors never contain any of it.
    pub fn read(data: &BTreeMap<String, ByteString>, role: Option<Role>) -> Result<Self, Failure> {
        let refused = |why: String| Failure::new(Reason::UnsupportedBootstrapFormat, why);
        let format = data
            .get(cluster_api::names::SECRET_KEY_FORMAT)
            .map(|format| pki::secret_text(&format.0).unwrap_or_else(|| "(not text)".to_owned()));
        if format.as_deref() == Some("ignition") {
            return Err(refused(NO_IGNITION.to_owned()));
        }
        let is_readable = |format: &str| {
            matches!(format, "" | "cloud-config")
                || (format.starts_with("powershell") && data.contains_key(SETUP))
        };
        let value = data.get(cluster_api::names::SECRET_KEY_VALUE).map(|it| String::from_utf8_lossy(&it.0));
        if value.is_some_and(|text| text.contains("\n{% set k0smotron_")) {
            return Err(refused(NO_VARIABLES.to_owned()));
        }
        if let Some(format) = format.as_deref().filter(|format| !is_readable(format)) {
            return Err(refused(format!(
                "the bootstrap data has the format {format}, but a host that is reached over SSH needs cloud-config; change spec.provisioner.type of the bootstrap config"
            )));
        }
        let (bytes, read) = match (data.get(SETUP), data.get(cluster_api::names::SECRET_KEY_VALUE)) {
            (Some(setup), _) => (&setup.0, from_json(&setup.0)),
            (None, Some(value)) => {
                other_format(&value.0).map_err(refused)?;
                (&value.0, parse(&value.0))
            }
            (None, None) => {
                return Err(Failure::new(
                    Reason::BootstrapSecretMissing,
                    "the bootstrap Secret has no key \"value\"",
                ));
            }
        };
        let mut setup = read.and_then(with_custom).map_err(|why| refused(why.to_string()))?;
        if setup.files.is_empty() && setup.commands.is_empty() {
            return Err(refused("the bootstrap data contains neither files nor commands".into()));
        }
        let is_windows = windows::is_windows(&setup.files);
        if is_windows {
            if setup.commands.len() > 1 || setup.files.iter().any(|file| file.append) {
                return Err(refused(ONLY_THE_SCRIPT.to_owned()));
            }
            for file in &mut setup.files {
                file.path = windows::path(&file.path);
            }
        }
        let is_absolute =
            |path: &str| if is_windows { windows::has_drive(path) } else { path.starts_with('/') };
        if let Some(file) =
            setup.files.iter().find(|file| !is_absolute(&file.path) || file.path.contains('\n'))
        {
            return Err(refused(format!(
                "the path of file {:?} must be absolute and on one line",
                file.path
            )));
        }
        Ok(Self {
            facts: CleanUpFacts::of(&setup, role),
            steps: setup.commands.iter().map(|command| shell(std::slice::from_ref(command))).collect(),
            files: setup.files,
            digest: hex::encode(Sha256::digest(bytes)),
        })
    }

    /// The id of the run: the same for the same machine and the same data.
    pub fn run_id(&self, machine_uid: &str) -> String {
        let mut hasher = Sha256::new();
        hasher.update(machine_uid.as_bytes());
        hasher.update(b"/");
        hasher.update(self.digest.as_bytes());
        hex::encode(&hasher.finalize()[..8])
    }

    /// The words of private files. They are not shown when a command prints them.
    pub(crate) fn secret_words(&self) -> Vec<&str> {
        /// Shorter words are too common to be secrets.
        const SHORTEST: usize = 12;
        // The bootstrap script is private too, but its words are those of commands, which appear in error messages.
        let private = self
            .files
            .iter()
            .filter(|file| is_private(file.permissions.bits().into()))
            .filter(|file| !file.path.ends_with(SCRIPT_NAME) && file.path != windows::SCRIPT);
        let words = private.filter_map(|file| file.content.expose_str()).flat_map(str::split_whitespace);
        words
            .map(|word| word.trim_matches(|letter| matches!(letter, '"' | '\'' | ',')))
            .filter(|word| word.len() >= SHORTEST)
            .collect()
    }
}

/// Whether only its owner may read a file of this mode.
pub(crate) fn is_private(mode: u32) -> bool {
    mode.trailing_zeros() >= 6
}

/// Adds the user's own cloud-config, as cloud-init would do (C-13).
fn with_custom(mut setup: NodeSetup) -> Result<NodeSetup, bootstrap_data::ParseError> {
    if let Some(custom) = setup.custom.take() {
        let more = parse(custom.text.expose())?;
        setup.files.extend(more.files);
        setup.commands.extend(more.commands);
    }
    Ok(setup)
}

/// Recognises other formats by the data itself, because not every provider names the format in the Secret.
fn other_format(value: &[u8]) -> Result<(), String> {
    let text = String::from_utf8_lossy(value);
    let text = text.trim_start();
    let what = if text.starts_with('{') && text.contains("\"ignition\"") {
        return Err(NO_IGNITION.to_owned());
    } else if text.starts_with("<powershell>") || text.starts_with("#ps1") {
        "PowerShell"
    } else if text.starts_with("#!") {
        "a shell script"
    } else {
        return Ok(());
    };
    Err(format!("the bootstrap data is {what}, but a host that is reached over SSH needs cloud-config"))
}

#[cfg(test)]
mod tests {
    use bootstrap_data::{Command, Permissions, to_json};

    use super::*;

    fn secret(entries: &[(&str, &str)]) -> BTreeMap<String, ByteString> {
        entries
            .iter()
            .map(|(key, value)| ((*key).to_owned(), ByteString(value.as_bytes().to_vec())))
            .collect()
    }

    const CLOUD_CONFIG: &str = "## template: jinja\n#cloud-config\nwrite_files:\n- path: /etc/k0s.token\n  content: secret-token-value\n  permissions: '0600'\nruncmd:\n- /usr/local/bin/k0s install worker --token-file /etc/k0s.token\n- [echo, a b]\n";

    #[test]
    fn cloud_config_becomes_files_and_steps() {
        let payload =
            Payload::read(&secret(&[("value", CLOUD_CONFIG), ("format", "cloud-config")]), None).unwrap();
        assert_eq!(payload.files[0].path, "/etc/k0s.token");
        assert_eq!(payload.steps.len(), 2);
        assert_eq!(payload.steps[1], "echo 'a b'\n");
        assert_eq!(payload.facts.k0s.as_deref(), Some("/usr/local/bin/k0s"));
        assert_eq!(payload.secret_words(), ["secret-token-value"]);
    }

    #[test]
    fn the_json_form_is_preferred_to_cloud_config() {
        let mut setup = NodeSetup { commands: vec![Command::run(["true"])], ..NodeSetup::default() };
        setup.files.push(File::new("/a", Permissions::PUBLIC, b"x".to_vec()));
        let mut data = secret(&[("value", CLOUD_CONFIG)]);
        data.insert("setup".into(), ByteString(to_json(&setup).expose().to_vec()));
        let payload = Payload::read(&data, Some(Role::Worker)).unwrap();
        assert_eq!(payload.steps, ["true\n"]);
        assert_eq!(payload.facts.role, Some(Role::Worker));
    }

    #[test]
    fn r16_formats_that_cannot_be_carried_out_are_refused_without_showing_the_data() {
        for data in [
            secret(&[("value", "x: 1"), ("format", "ignition")]),
            secret(&[("value", "{\"ignition\":{\"version\":\"3.4.0\"}}")]),
            secret(&[("value", "<powershell>\nsecret\n</powershell>")]),
            secret(&[("value", "#!/bin/sh\nsecret")]),
            secret(&[("value", "#cloud-config\nruncmd: [")]),
            secret(&[("value", "#cloud-config\n{}")]),
            secret(&[("value", "#cloud-config\nwrite_files: [{path: relative}]")]),
        ] {
            let failure = Payload::read(&data, None).unwrap_err();
            assert_eq!(failure.reason, Reason::UnsupportedBootstrapFormat, "{failure}");
            assert!(!failure.message.contains("secret"), "{failure}");
        }
        assert_eq!(Payload::read(&secret(&[]), None).unwrap_err().reason, Reason::BootstrapSecretMissing);
    }

    #[test]
    fn r16_ignition_is_refused_with_the_remedy_although_its_setup_could_be_read() {
        let mut data = secret(&[("value", "{}"), ("format", "ignition")]);
        let setup = NodeSetup { commands: vec![Command::run(["true"])], ..NodeSetup::default() };
        data.insert("setup".into(), ByteString(to_json(&setup).expose().to_vec()));
        assert_eq!(Payload::read(&data, None).unwrap_err().message, NO_IGNITION);
    }

    #[test]
    fn c87_variables_and_commands_that_would_not_run_are_refused_with_the_remedy() {
        for (value, message) in [
            ("#cloud-config\n{% set k0smotron_files = [] %}\nruncmd: [a]", NO_VARIABLES),
            ("write_files: [{path: 'c:/bootstrap/k0s_install.ps1'}]\nruncmd: [a, b]", ONLY_THE_SCRIPT),
        ] {
            assert_eq!(Payload::read(&secret(&[("value", value)]), None).unwrap_err().message, message);
        }
    }

    #[test]
    fn the_run_id_depends_on_machine_and_data() {
        let payload = Payload::read(&secret(&[("value", CLOUD_CONFIG)]), None).unwrap();
        assert_eq!(payload.run_id("a"), payload.run_id("a"));
        assert_ne!(payload.run_id("a"), payload.run_id("b"));
        assert_eq!(payload.run_id("a").len(), 16);
    }
}
