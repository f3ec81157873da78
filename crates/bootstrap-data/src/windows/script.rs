//! The install script. It can run again after a reboot or a failure.

use sha2::{Digest as _, Sha256};

use super::{RUN, SCRIPT, compact, functions, is_private, path, quote, quote_all};
use crate::{Command, File, NodeSetup, Permissions, Rendering};

/// Where k0s.exe is downloaded from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Source {
    pub url: String,
    /// The checksum, if it is known.
    pub sha256: Option<String>,
}

/// What makes a Windows host a worker.
#[derive(Clone, Debug, Default)]
pub struct Worker<'a> {
    /// The token and the user's files.
    pub files: Vec<File>,
    /// `None` if k0s.exe is part of the image.
    pub source: Option<Source>,
    /// The path of k0s.exe, or its name if it is in `PATH`.
    pub program: String,
    /// The arguments of k0s, beginning with `install`.
    pub args: Vec<String>,
    /// `preK0sCommands`, in PowerShell.
    pub pre: &'a [String],
    /// `postK0sCommands`, in PowerShell.
    pub post: &'a [String],
    /// The commands of the custom user data, which run last.
    pub custom: &'a [String],
    /// PowerShell expands variables and `$(...)` in the arguments and the URL.
    pub expand: bool,
    /// A failing command of the user ends the script.
    pub fail_on_command_error: bool,
}

impl Worker<'_> {
    /// The files with the install script, and the command that runs it.
    pub fn setup(self) -> NodeSetup {
        let steps = self.steps();
        let mut files = self.files;
        // The id covers the token, so the success of another bootstrap does not count.
        let mut id = Sha256::new_with_prefix(&steps);
        for file in &mut files {
            file.path = path(&file.path);
            id.update(file.content.expose());
        }
        let private = files.iter().filter(|file| is_private(file)).map(|file| file.path.as_str());
        // Without the byte order mark, PowerShell 5.1 reads a script in the host's code page.
        let text = format!(
            "\u{feff}{}$k0smotronId = '{}'\n$k0smotronPrivate = {}\n$k0smotronSteps = {{\n{steps}}}\n{}",
            functions(),
            hex::encode(&id.finalize()[..8]),
            quote_all(private.chain([SCRIPT, r"C:\bootstrap.log"])),
            compact(include_str!("install.ps1")),
        );
        files.push(File {
            rendering: Rendering::Literal,
            ..File::new(SCRIPT, Permissions::PRIVATE_PROGRAM, text)
        });
        let install = Some([vec![self.program], self.args].concat());
        NodeSetup { files, commands: vec![Command::Script(RUN.to_owned())], custom: None, install }
    }

    fn steps(&self) -> String {
        let program = quote(&self.program);
        let download = self.source.as_ref().map(|Source { url, sha256 }| {
            let sum = quote(sha256.as_deref().unwrap_or_default());
            step("phase download", &format!("Save-K0sProgram {} {sum} {program}", self.value(url)))
        });
        let args = self.args.iter().map(|word| self.value(word)).collect::<Vec<_>>().join(", ");
        let install = format!("if (!(Get-K0sService)) {{ Invoke-K0sProgram {program} @({args}) }}");
        let start = format!(
            "if ((Get-K0sService).Status -notin 'Running', 'StartPending') {{ Invoke-K0sProgram {program} start }}"
        );
        [
            self.commands("preK0sCommands", self.pre),
            download.unwrap_or_default(),
            step("phase install", &install),
            step("phase start", &start),
            self.commands("postK0sCommands", self.post),
            self.commands("customUserDataRef", self.custom),
        ]
        .concat()
    }

    fn commands(&self, field: &str, commands: &[String]) -> String {
        let failed = if self.fail_on_command_error {
            "throw $k0smotronError"
        } else {
            r#"Write-Host "$k0smotronPhase failed: $k0smotronError; going on""#
        };
        let one = |(index, command): (usize, &String)| {
            let run = format!("if ($k0smotronError = . Invoke-K0sCommand {}) {{ {failed} }}", quote(command));
            step(&format!("{field}[{index}]"), &run)
        };
        commands.iter().enumerate().map(one).collect()
    }

    fn value(&self, text: &str) -> String {
        if self.expand && text.contains('$') {
            format!("($ExecutionContext.InvokeCommand.ExpandString({}))", quote(text))
        } else {
            quote(text)
        }
    }
}

fn step(name: &str, code: &str) -> String {
    format!("$k0smotronPhase = '{name}'\n{code}\n")
}
