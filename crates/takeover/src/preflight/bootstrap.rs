//! Bootstrap configs that are valid, but rely on how Go renders them.

use api::K0sWorkerConfigSpec;
use api::defaults::HostSpec;
use api::shared::File;
use serde::Deserialize as _;
use serde_json::Value;

use super::inventory::annotation;
use super::{Code, Entry, Inventory, Key};

/// Where each kind has the fields that workers and controllers share.
const PLACES: [(&str, &str); 5] = [
    ("K0sWorkerConfig", "spec"),
    ("K0sControllerConfig", "spec"),
    ("K0sWorkerConfigTemplate", "spec.template.spec"),
    ("K0sControlPlane", "spec.k0sConfigSpec"),
    ("K0sControlPlaneTemplate", "spec.template.spec.k0sConfigSpec"),
];

/// `None` for copies, which would repeat the findings of their template or control plane.
pub(super) fn written(object: &Value) -> Option<(&'static str, K0sWorkerConfigSpec)> {
    let (_, path) = PLACES.into_iter().find(|it| object["kind"] == it.0)?;
    let is_copy = annotation(object, "cluster.x-k8s.io/cloned-from-name").is_some()
        || object["metadata"]["labels"]["cluster.x-k8s.io/control-plane"].is_string();
    if path == "spec" && is_copy {
        return None;
    }
    Some((path, K0sWorkerConfigSpec::deserialize(path.split('.').fold(object, |it, field| &it[field])).ok()?))
}

fn source<'a>(object: &Value, file: &'a File) -> Option<(Key, &'a str)> {
    let from = file.content_from.as_ref().filter(|_| file.rendering.is_none())?;
    let secret = from.secret_ref.as_ref().map(|it| ("Secret", it));
    let (kind, it) = secret.or(from.config_map_ref.as_ref().map(|it| ("ConfigMap", it)))?;
    Some((Key::beside(object, kind, &it.name), &it.key))
}

pub(super) fn needed(observed: &Inventory) -> Vec<Key> {
    let mut all = Vec::new();
    for object in PLACES.iter().flat_map(|it| observed.all(it.0)) {
        let files = written(&object).map_or_default(|it| it.1.files);
        all.extend(files.iter().filter_map(|file| Some(source(&object, file)?.0)));
    }
    all
}

pub(super) fn check(observed: &Inventory, object: &Value, entry: &mut Entry) {
    let Some((path, spec)) = written(object) else { return };
    let host = spec.host();
    for field in crate::args::relying_on_shell(host) {
        entry.add(
            Code::ShellSyntax,
            format!("{path}.{field} relies on a shell, which reads it only in clusters that were taken over"),
            format!(
                "in manifests for new clusters, set {path}.shellExpansion and give each flag its own item"
            ),
        );
    }
    let mut add = |field: String, problem: &str, remedy: &str| {
        entry.add(Code::Difference, format!("{path}.{field} {problem}"), remedy);
    };
    for (index, _) in host.args.iter().enumerate().filter(|(_, item)| has_operator(item)) {
        add(
            format!("args[{index}]"),
            "has a shell operator, which k0s will get as text",
            "move the command to preK0sCommands or postK0sCommands",
        );
    }
    for (field, command) in commands(host).filter(|(_, command)| is_for_later_commands(command, host)) {
        let remedy = if command.trim_start().starts_with("set ") {
            "join the commands in one item, or set failOnCommandError instead"
        } else {
            "join the commands in one item"
        };
        add(field, "will not affect later commands, because each runs in a subshell", remedy);
    }
    let mut texts: Vec<_> = commands(host).collect();
    for (index, file) in host.files.iter().enumerate() {
        let field = format!("files[{index}]");
        if source(object, file)
            .is_some_and(|(source, key)| observed.get(&source)["keys"][key]["isTemplate"] == true)
        {
            add(
                field,
                "refers to a Jinja template, which will not be rendered",
                "set rendering: Jinja on the file after the switch, or put its content inline",
            );
        } else if let Some(content) = file.content.as_ref().filter(|_| file.rendering.is_none()) {
            texts.push((field, &**content));
        }
    }
    for (field, text) in texts.into_iter().filter(|(_, text)| bootstrap_data::is_template(text)) {
        if bootstrap_data::template_problem(text, true).is_some() {
            add(field, "is not a complete Jinja template", "end each block in the text where it begins");
        } else if text.replace(' ', "").contains("|indent(") {
            add(
                field,
                "uses Jinja's indent filter",
                "remove the filter if it compensates for the surrounding YAML",
            );
        }
    }
}

fn commands(host: HostSpec<'_>) -> impl Iterator<Item = (String, &str)> {
    let lists = [("preK0sCommands", host.pre_k0s_commands), ("postK0sCommands", host.post_k0s_commands)];
    lists.into_iter().flat_map(|(field, all)| {
        all.iter().enumerate().map(move |(index, it)| (format!("{field}[{index}]"), &**it))
    })
}

/// Whether `;`, `&`, a pipe or a redirection stands outside of quotes, `$(...)` and Jinja's braces.
fn has_operator(item: &str) -> bool {
    let (mut letters, mut quote, mut depth) = (item.chars(), None, 0);
    while let Some(letter) = letters.next() {
        match (letter, quote) {
            ('\\', None | Some('"')) => _ = letters.next(),
            (_, Some(end)) if letter == end => quote = None,
            ('"' | '\'' | '`', None) => quote = Some(letter),
            ('(' | '{', None) => depth += 1,
            (')' | '}', None) => depth -= 1,
            (';' | '&' | '|' | '>' | '<', None) if depth == 0 => {
                return !item.starts_with("--kubelet-extra-args");
            }
            _ => {}
        }
    }
    false
}

/// A heuristic: the command ends in a shell setting or `exit`, or defines a function that another one calls.
fn is_for_later_commands(command: &str, host: HostSpec<'_>) -> bool {
    let last = command
        .rsplit(['\n', ';', '&', '|'])
        .map(str::trim)
        .find(|it| !["", "fi", "}"].contains(it))
        .unwrap_or_default();
    let is_setting = ["set -", "set +", "umask ", "trap ", "exit "].iter().any(|it| last.starts_with(it))
        || last == "exit"
        || (last.starts_with("IFS=") && !last.contains(" read "));
    let mut functions = command.lines().filter_map(|line| line.split_once("()")?.0.split_whitespace().last());
    let calls = |name| {
        commands(host)
            .any(|(_, other)| other != command && other.split([' ', '\n', ';', '(']).any(|it| it == name))
    };
    is_setting || functions.any(calls)
}
