//! With the legacy rules, hosts get what the first release gave them.

use bootstrap_data::Jinja;

use super::*;

fn gives(place: &str, setup: &NodeSetup, text: &str) -> Value {
    let data = STANDARD.encode(Jinja::Legacy.cloud_config(setup).unwrap().expose());
    json!({"place": place, "name": format!("legacy {text}"), "data": data, "text": text, "render": false})
}

pub fn cases() -> Vec<Value> {
    let custom = |text: &str| Some(Custom { text: text.to_owned().into() });
    let file = |text: &str| NodeSetup {
        files: vec![File::new("/a.j2", Permissions::PUBLIC, text.to_owned())],
        custom: custom("write_files:\n- {path: /b, content: b}\n"),
        ..NodeSetup::default()
    };
    let script = |commands: [&str; 2]| {
        let steps =
            commands.map(|text| Step { phase: Phase::Pre, command: Command::Script(text.to_owned()) });
        Jinja::Legacy.with_bootstrap_script(Vec::new(), &steps, ScriptOptions::default()).unwrap()
    };
    let command =
        NodeSetup { commands: vec![Command::Script("echo {{ distro }}".into())], ..NodeSetup::default() };
    let sum = NodeSetup { custom: custom("runcmd: [\"echo {{ 1 + 1 }}\"]"), ..NodeSetup::default() };
    vec![
        gives("file", &file("{{ machine }}"), "{{ machine }}"),
        gives("file", &file("{% raw %}a{% endraw %}"), "{% raw %}a{% endraw %}"),
        gives("file", &file("a\n{{ ds.meta_data.motd | indent(6) }}\n"), "a\none: \"1\"\n two\nthree\n"),
        gives("command", &command, "echo {{ distro }}"),
        gives("command", &sum, "echo 2"),
        gives("script", &script(["echo {{ distro }}", "echo {{ v1.distro }}"]), "{{ distro }}\ndebian\n"),
        gives("script", &script(["echo {% raw %}a{% endraw %}", "true"]), "{% raw %}a{% endraw %}\n"),
    ]
}
