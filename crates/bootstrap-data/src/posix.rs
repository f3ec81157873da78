//! Quoting for POSIX shells and systemd units.

use crate::jinja::{self, Piece};
use crate::{Argv, Command};

/// The value of this flag is always written in double quotes, as in the Go implementation, so commands of both can be
/// compared.
const KUBELET_ARGS: &str = "--kubelet-extra-args=";

/// Quotes a word for a POSIX shell. Words without special characters stay as they are, `--kubelet-extra-args="..."`
/// gets double quotes, and all others single quotes. A template stays one, and is one word whether or not it is rendered.
pub fn quote_posix(word: &str) -> String {
    if jinja::is_template(word) {
        let quoted = jinja::pieces(word).into_iter().map(|piece| match piece {
            Piece::Expression(tag) | Piece::Statement(tag) => jinja::for_single_quotes(tag),
            other => other.source().replace('\'', r"'\''"),
        });
        return format!("'{}'", quoted.collect::<String>());
    }
    if let Some(value) = word.strip_prefix(KUBELET_ARGS) {
        let mut quoted = format!("{KUBELET_ARGS}\"");
        for letter in value.chars() {
            if matches!(letter, '"' | '$' | '\\' | '`') {
                quoted.push('\\');
            }
            quoted.push(letter);
        }
        quoted.push('"');
        return quoted;
    }
    let plain = |byte: u8| byte.is_ascii_alphanumeric() || b"_@%+=:,./-".contains(&byte);
    if !word.is_empty() && word.bytes().all(plain) {
        return word.to_owned();
    }
    format!("'{}'", word.replace('\'', r"'\''"))
}

/// Quotes a word, except for its variables and command substitutions. `\$` is a dollar sign.
pub fn quote_expanding(mut word: &str) -> String {
    let text =
        |text: &str| if text.is_empty() { String::new() } else { quote_posix(&text.replace(r"\$", "$")) };
    let mut quoted = String::new();
    while let Some((before, expansion, rest)) = k0s::split_at_expansion(word) {
        quoted.extend([text(before), format!("\"{expansion}\"")]);
        word = rest;
    }
    quoted + &text(word)
}

/// Quotes a word for a command line in a systemd unit. `%` and `$` are doubled, because systemd expands them even in
/// quotes.
pub fn quote_systemd(word: &str) -> String {
    let doubled = word.replace('%', "%%").replace('$', "$$");
    let plain = |byte: u8| byte.is_ascii_alphanumeric() || b"_@%+=:,./-$".contains(&byte);
    if !doubled.is_empty() && doubled.bytes().all(plain) {
        return doubled;
    }
    let mut quoted = String::from("\"");
    for letter in doubled.chars() {
        match letter {
            '"' => quoted.push_str("\\\""),
            '\\' => quoted.push_str("\\\\"),
            '\n' => quoted.push_str("\\n"),
            '\t' => quoted.push_str("\\t"),
            other => quoted.push(other),
        }
    }
    quoted.push('"');
    quoted
}

/// A command as shell text.
pub(crate) fn text(command: &Command) -> String {
    match command {
        Command::Script(text) => text.clone(),
        Command::Run(argv) => argv_text(argv),
        Command::Pipe(stages) => stages.iter().map(argv_text).collect::<Vec<_>>().join(" | "),
    }
}

/// Like `text`, but it fails if any program of a pipe fails. A pipe itself has the exit code of its last program, and
/// not every shell has the option `pipefail`. This only works if the programs exchange text.
pub(crate) fn unpiped(command: &Command) -> String {
    let Command::Pipe(stages) = command else { return text(command) };
    let mut input = "";
    let mut steps = Vec::new();
    for (place, stage) in stages.iter().enumerate() {
        let stage = format!("{input}{}", argv_text(stage));
        let last = place + 1 == stages.len();
        steps.push(if last { stage } else { format!("k0smotron_piped=$({stage})") });
        input = "printf '%s\\n' \"$k0smotron_piped\" | ";
    }
    steps.join(" && ")
}

/// Commands as shell text, one after the other.
pub fn shell(commands: &[Command]) -> String {
    commands.iter().flat_map(|command| [text(command), "\n".to_owned()]).collect()
}

fn argv_text(argv: &Argv) -> String {
    let Argv { env, words } = argv;
    let env = env.iter().map(|(name, value)| format!("{name}={}", quote_posix(value)));
    env.chain(words.iter().map(|word| quote_posix(word))).collect::<Vec<_>>().join(" ")
}
