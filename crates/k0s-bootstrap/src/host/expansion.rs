//! What only the host fills in: expansions of its shell (C-32) and templates of cloud-init (C-33).

use bootstrap_data::{Command, Phase, Step, is_template, quote_expanding, quote_posix, template_problem};
use cluster_api::ValidationError;

use super::node_address;
use super::parts::Parts;

/// Lets the shell expand the user's arguments of `k0s install`, and the address of the Node. Returns the words of that command.
pub fn expand_install(parts: &Parts<'_>, steps: &mut [Step]) -> Option<Vec<String>> {
    let needs_shell = parts.shell_expansion || parts.spec.node_address.is_some();
    let step = steps.iter_mut().find(|step| step.phase == Phase::Install && needs_shell)?;
    let Command::Run(argv) = step.command.clone() else { return None };
    let given = &parts.given;
    let for_shell = |word: &String| {
        // These are put together from our values and the user's.
        let is_joined =
            ["--kubelet-extra-args=", "AUTOPILOT_HOSTNAME="].iter().any(|it| word.starts_with(it));
        match given.iter().find(|given| given.text == *word && k0s::has_expansion(word)) {
            _ if !parts.shell_expansion => node_address::quote(word, quote_posix),
            _ if is_joined => node_address::quote(word, quote_expanding),
            Some(given) => given.source.clone().unwrap_or_else(|| quote_expanding(word)),
            None => quote_posix(word),
        }
    };
    step.command = Command::Script(argv.words.iter().map(for_shell).collect::<Vec<_>>().join(" "));
    Some(argv.words)
}

/// What cannot be left to the host. Only configs that need data are checked.
pub fn errors(parts: &Parts<'_>, role: k0s::Role, remote: bool) -> Vec<ValidationError> {
    let mut errors = Vec::new();
    for flag in k0s::flags(&parts.words) {
        let is_needed = match flag.name {
            "--data-dir" => remote || role == k0s::Role::Controller,
            "--kubelet-root-dir" => remote,
            _ => false,
        };
        if parts.shell_expansion && is_needed && flag.value.is_some_and(k0s::has_expansion) {
            let remedy = "k0smotron writes to or cleans up this directory, so it cannot be expanded; write the path itself";
            errors.push(ValidationError::new("spec.args", flag.name, remedy));
        }
    }
    if parts.spec.ignition().is_none() {
        let problems =
            templates(parts).filter_map(|(field, text)| Some((field, template_problem(text, !remote)?)));
        errors.extend(problems.map(|(field, why)| ValidationError::new(field, "", why)));
    }
    errors
}

/// The templates in a spec, each with its field.
fn templates<'a>(parts: &'a Parts<'_>) -> impl Iterator<Item = (String, &'a str)> {
    let spec = &parts.spec;
    let lists = [
        ("args", spec.args),
        ("preK0sCommands", spec.pre_k0s_commands),
        ("postK0sCommands", spec.post_k0s_commands),
    ];
    let mut all = Vec::new();
    for (name, items) in lists {
        let items = items.iter().enumerate().filter(|(_, item)| is_template(item));
        all.extend(items.map(|(index, item)| (format!("spec.{name}[{index}]"), item.as_str())));
    }
    for (index, (part, file)) in parts.files.iter().zip(spec.files).enumerate() {
        let text = file.content.as_deref().filter(|text| part.rendering.renders(text));
        all.extend(text.map(|text| (format!("spec.files[{index}].content"), text)));
    }
    all.into_iter()
}
