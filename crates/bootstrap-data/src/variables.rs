//! Files and commands as Jinja variables, which the user's own template places (`CloudInitVars`, C-87).
//!
//! Templates put a command unquoted into YAML or after `&&`, so each is a short call of the bootstrap script.

use std::ops::Range;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use pki::SecretBytes;

use crate::cloud_config::{HEADER, printable};
use crate::jinja::{self, Piece};
use crate::{
    Command, File, NodeSetup, Permissions, Phase, RenderError, Rendering, ScriptOptions, Step, quote_posix,
    script, user_text,
};

const FILES: &str = "k0smotron_files";
/// Each variable with its stage of the script.
const COMMANDS: [(&str, &str); 3] = [
    ("k0smotron_k0sDownloadCommands", "download"),
    ("k0smotron_k0sInstallCommand", "install"),
    ("k0smotron_k0sStartCommand", "start"),
];

/// Whether a Jinja tag in this text names one of the variables.
pub fn uses_variables(text: &str) -> bool {
    uses(text, FILES) || COMMANDS.iter().any(|(name, _)| uses(text, name))
}

fn uses(text: &str, name: &str) -> bool {
    let is_use =
        |piece| matches!(piece, Piece::Expression(tag) | Piece::Statement(tag) if tag.contains(name));
    text.contains(name) && jinja::pieces(text).into_iter().any(is_use)
}

/// The setup, and the user data: the variables followed by `template`. `download` are the steps that get the k0s binary.
pub fn with_variables(
    mut files: Vec<File>,
    steps: &[Step],
    download: Range<usize>,
    options: ScriptOptions<'_>,
    template: &str,
) -> Result<(NodeSetup, SecretBytes), RenderError> {
    let (path, body) = (options.path(), body(template)?);
    if !is_plain(&path) {
        let why = "with CloudInitVars, workingDir must not contain \": \" or \" #\"; choose another one";
        return Err(RenderError::Custom(why.to_owned()));
    }
    let unfit = files.iter_mut().enumerate().filter(|(_, file)| !fits(file));
    let mut all: Vec<_> = unfit.map(|(index, file)| encode(file, format!("{path}.{index}"))).collect();
    let download = download.start + all.len()..download.end + all.len();
    all.extend_from_slice(steps);
    let staged = script::staged(&files, all, download, options.fail_on_command_error)?;
    if !staged.chars().all(printable) {
        let why = "with CloudInitVars, commands and args must not contain control characters such as CR; remove them";
        return Err(RenderError::Custom(why.to_owned()));
    }
    files.push(File::new(&*path, Permissions::PRIVATE_PROGRAM, staged));

    let mut text = vec![if body.starts_with("#!") { "## template: jinja\n" } else { HEADER }.to_owned()];
    for (name, stage) in COMMANDS {
        let command = Command::run(["/bin/sh", &path, stage]).to_posix();
        text.push(assignment(name, &command, Rendering::Literal));
    }
    let mut entries = Vec::new();
    for (index, file) in files.iter().enumerate() {
        let [path, content] = ["path", "content"].map(|part| format!("k0smotron_{part}{index}"));
        text.push(assignment(&path, &file.path, Rendering::Auto));
        text.push(assignment(&content, file.content.expose_str().unwrap_or_default(), file.rendering));
        entries
            .push(format!("{{'path': {path}, 'content': {content}, 'permissions': '{}'}}", file.permissions));
    }
    text.extend([format!("{{% set {FILES} = [{}] %}}\n", entries.join(", ")), body]);
    let commands = vec![Command::run(["/bin/sh", &path])];
    Ok((NodeSetup { files, commands, ..NodeSetup::default() }, text.concat().into()))
}

/// The template without the line that marks it as one.
fn body(template: &str) -> Result<String, RenderError> {
    let text = jinja::normalized(template);
    let problem = if user_text::is_mime(&text) {
        Some("a MIME message cannot use the variables of CloudInitVars; use a single cloud-config".to_owned())
    } else if uses(&text, FILES) {
        jinja::template_problem(&text, true)
    } else {
        Some(format!(
            "it does not write {FILES}, which the commands need; add a loop over them to write_files"
        ))
    };
    if let Some(why) = problem {
        return Err(RenderError::Custom(why));
    }
    let text = user_text::marked_template(&text).unwrap_or(&text).trim_start_matches('\n');
    Ok(jinja::protected(&unindent_loop(text)))
}

/// The Go implementation's manual indents the loop over the files like its items. cloud-init would add those blanks to
/// the next line, which is then invalid YAML.
fn unindent_loop(text: &str) -> String {
    let mut lines: Vec<_> = text.split_inclusive('\n').collect();
    for at in 1..lines.len() {
        let line = lines[at - 1];
        let tag = line.trim_start_matches(' ');
        let blanks = &line[..line.len() - tag.len()];
        let is_loop = tag.starts_with("{% for ") && tag.contains(FILES) && tag.ends_with(" %}\n");
        if !is_loop || !lines[at].starts_with(&format!("{blanks}- ")) {
            continue;
        }
        let last = format!("{blanks}{{% endfor %}}");
        if let Some(end) = (at..lines.len()).find(|end| lines[*end].trim_end() == last) {
            lines[at - 1] = tag;
            lines[end] = lines[end].trim_start();
        }
    }
    lines.concat()
}

fn assignment(name: &str, text: &str, rendering: Rendering) -> String {
    if rendering.renders(text) {
        let template = jinja::protected(&jinja::normalized(text));
        return format!("{{% set {name} %}}\n{template}{{% endset %}}\n");
    }
    let escaped = text.replace('\\', r"\\").replace('\'', r"\'").replace('\n', r"\n");
    format!("{{% set {name} = '{escaped}' %}}\n")
}

/// Whether YAML reads an unquoted path as it is.
fn is_plain(path: &str) -> bool {
    !path.contains(": ")
        && !path.contains(" #")
        && !path.ends_with([':', ' '])
        && !path.contains(char::is_control)
}

/// Whether a template can write the file with an unquoted path and a YAML block, whose first line sets its indentation.
fn fits(file: &File) -> bool {
    file.content.expose_str().is_some_and(|text| {
        let is_block = text.chars().all(printable) && !text.trim_start_matches('\n').starts_with([' ', '\t']);
        file.rendering.renders(text) || (is_block && is_plain(&file.path))
    })
}

/// Replaces a file by its base64 at another path, and returns the step that decodes it.
fn encode(file: &mut File, at: String) -> Step {
    let [from, to] = [&at, &file.path].map(|path| quote_posix(path));
    let command = Command::Script(format!(
        "mkdir -p \"$(dirname {to})\" && (umask 077; base64 -d <{from} >{to}) && chmod {} {to}",
        file.permissions
    ));
    *file = File::new(at, Permissions::PRIVATE, STANDARD.encode(file.content.expose()));
    Step { phase: Phase::Download, command }
}
