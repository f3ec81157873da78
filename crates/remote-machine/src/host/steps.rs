//! What a bootstrap writes and runs, and how its failures read. Both ways to a host use this.

use std::time::Duration;

use cluster_api::names::BOOTSTRAP_SENTINEL;
use sha2::{Digest as _, Sha256};
use zeroize::Zeroizing;

use super::inspection::{Inspection, RunState};
use super::provision::Job;
use super::redact_lines;
use super::script::{assignments, quote};
use crate::facts::CleanUpFacts;
use crate::failure::{Failure, Reason};

/// Name of the script of `commandsAsScript` in the working directory, the same as in the Go implementation.
const SCRIPT_NAME: &str = "k0s_install.sh";

/// A file for `upload.sh`.
pub(super) struct Upload {
    pub(super) path: String,
    /// The variables of that script, as shell text.
    pub(super) variables: String,
    pub(super) content: Zeroizing<Vec<u8>>,
}

impl Upload {
    fn new(path: &str, content: &[u8], mode: &str, owner: Option<&str>, append: Option<usize>) -> Self {
        // The directory of a private file is private too, if it has to be made.
        let private = u32::from_str_radix(mode, 8).is_ok_and(crate::data::is_private);
        let variables = assignments(&[
            ("T", path),
            ("MODE", mode),
            ("DMODE", if private { "0700" } else { "0755" }),
            ("FOR", owner.unwrap_or_default()),
            ("SUM", &hex::encode(Sha256::digest(content))),
            ("SIZE", &content.len().to_string()),
            ("APPEND", if append.is_some() { "yes" } else { "no" }),
            ("N", &append.unwrap_or_default().to_string()),
        ]);
        Self { path: path.to_owned(), variables, content: content.to_vec().into() }
    }
}

impl Job {
    pub(super) fn steps(&self) -> Vec<String> {
        if self.as_script {
            vec![format!("exec /bin/sh {}\n", quote(&self.script_path()))]
        } else {
            self.payload.steps.clone()
        }
    }

    fn script_path(&self) -> String {
        format!("{}/{SCRIPT_NAME}", self.working_dir)
    }

    /// The files of the data, and a script for each command.
    pub(super) fn uploads(&self) -> Vec<Upload> {
        let mut all = Vec::new();
        for (index, file) in self.payload.files.iter().enumerate() {
            let (mode, append) = (file.permissions.to_string(), file.append.then_some(index));
            all.push(Upload::new(&file.path, file.content.expose(), &mode, file.owner.as_deref(), append));
        }
        for (index, step) in self.steps().iter().enumerate() {
            let path = format!("{}/run/{}/{}.sh", self.working_dir, self.run, index + 1);
            all.push(Upload::new(&path, step.as_bytes(), "0600", None, None));
        }
        if self.as_script {
            let script = format!("#!/bin/sh\nset -e\n{}", self.payload.steps.concat());
            all.push(Upload::new(&self.script_path(), script.as_bytes(), "0700", None, None));
        }
        all
    }

    /// The input of `inspect.sh`.
    pub(super) fn sums(&self) -> String {
        let files = self.payload.files.iter();
        files
            .map(|file| hex::encode(Sha256::digest(file.content.expose())) + " " + &file.path + "\n")
            .collect()
    }

    /// What is known of the k0s on the host. (The clean-up prefers the facts that a bootstrap has stored on the host
    /// itself.)
    pub(super) fn former_facts(&self, found: &Inspection) -> CleanUpFacts {
        let ours =
            found.others.iter().any(|(_, mark, state)| *state == RunState::Partial && self.owner.is(mark));
        match &found.command {
            Some(command) if !ours => CleanUpFacts::of_service(command),
            _ if !ours && found.database.is_none() => CleanUpFacts::default(),
            _ => self.payload.facts.clone(),
        }
    }

    /// The failure that a line of `follow.sh` tells, if any. `tail` is the last output of a command that has ended.
    pub(super) fn failure(&self, line: &str, tail: &str) -> Option<Failure> {
        let (what, [step, first, second]) = position(line);
        let steps = self.steps().len();
        let (reason, message) = match what {
            "at" => {
                let limits = [("command", self.command_limit, first), ("total", self.total_limit, second)];
                let (field, limit, _) =
                    limits.into_iter().find(|(_, limit, used)| Duration::from_secs(*used) > *limit)?;
                let message = format!(
                    "command {step} of {steps} was stopped when the time limit spec.timeouts.{field}Seconds ({} s) was reached",
                    limit.as_secs()
                );
                (Reason::Timeout, message)
            }
            "ran" if line.trim_end().ends_with("sentinel") => return None,
            "ran" => (
                Reason::SentinelMissing,
                format!(
                    "all {steps} commands succeeded, but none of them created {BOOTSTRAP_SENTINEL}; the last command of the bootstrap data must do so"
                ),
            ),
            "ended" => (Reason::CommandFailed, self.ended(step, first, second, tail)),
            _ => (
                Reason::CommandFailed,
                format!("command {step} of {steps} was interrupted (reboot or kill) and is run again"),
            ),
        };
        Some(Failure::new(reason, message))
    }

    fn ended(&self, step: u64, code: u64, seconds: u64, tail: &str) -> String {
        let mut printed = redact_lines(tail, &self.payload.secret_words());
        if printed.is_empty() {
            "it printed nothing".clone_into(&mut printed);
        }
        let ended = format!("exit code {code} after {seconds} s");
        let output = format!("output: {}/run/{}/{step}.out on the host", self.working_dir, self.run);
        match self.steps().len() {
            // The bootstrap script itself prints which phase has failed, and why.
            1 => format!("{printed} ({ended}; {output})"),
            steps => format!("command {step} of {steps} ended with {ended}: {printed} ({output})"),
        }
    }
}

/// A line of `follow.sh`: its first word, then the number of the command and two more.
pub(super) fn position(line: &str) -> (&str, [u64; 3]) {
    let mut words = line.split_whitespace();
    let what = words.next().unwrap_or_default();
    (what, [(); 3].map(|()| words.next().and_then(|word| word.parse().ok()).unwrap_or_default()))
}
