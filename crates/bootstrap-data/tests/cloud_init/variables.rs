//! Templates that place the variables of CloudInitVars (C-87).

use bootstrap_data::{SENTINEL, with_variables};

use super::*;

/// The loop is indented as users of the Go implementation have learnt it.
const FILES: &str = "write_files:
  {% for file in k0smotron_files %}
  - path: {{ file.path }}
    permissions: '{{ file.permissions }}'
    content: |
      {{ file.content | indent(6) }}
  {% endfor %}
";
const IN_RUNCMD: &str = "runcmd:
  - {{ k0smotron_k0sDownloadCommands }}
  - echo mine >>/order && {{ k0smotron_k0sInstallCommand }} --more
  - {{ k0smotron_k0sStartCommand }}
";
const IN_A_SCRIPT: &str = "  - path: /join.sh
    content: |
      set -eu
      {{ k0smotron_k0sDownloadCommands }}
      echo mine >>/order
      {{ k0smotron_k0sInstallCommand }} --more
      {{ k0smotron_k0sStartCommand }}
runcmd: [sh /join.sh]
";
const CONTENTS: [(&str, &str); 4] = [
    ("/quotes", "it's \"é🙂\" \\n \\\\ \\' $A: #\n\n  {{ .Name }} {% endset %}\n"),
    ("/new/crlf", "a\r\nb"),
    ("/indented", "  a\nb\n"),
    ("/a: #b", "c\n"),
];

/// A text as a file that a template writes, for the judge.
pub fn file_case(text: &str, render: bool) -> Value {
    let text = format!("a{text}z\n");
    let files = vec![File::new("/a", Permissions::PUBLIC, text.clone())];
    let (_, data) = with_variables(files, &[], 0..0, ScriptOptions::default(), FILES).unwrap();
    json!({"place": "file", "name": text, "data": STANDARD.encode(data.expose()), "text": text, "render": render})
}

fn user_data(template: &str) -> String {
    let steps = [
        (Phase::Pre, "RACK=\"it's\"; echo pre >>/order"),
        (Phase::Guard, "if [ -e /refuse ]; then\n  exit 1\nfi"),
        (Phase::Download, "echo download >>/order"),
        (Phase::Install, ">>/order echo install \"$RACK\" 'a: #b' {{ v1.distro }}"),
        (Phase::Start, "echo start >>/order"),
        (Phase::Post, "echo post >>/order"),
        (Phase::Sentinel, SENTINEL),
    ];
    let steps = steps.map(|(phase, text)| Step { phase, command: Command::Script(text.to_owned()) });
    let files = CONTENTS.map(|(path, text)| File::new(path, "0640".parse().unwrap(), text.to_owned()));
    let (_, data) = with_variables(files.to_vec(), &steps, 2..3, ScriptOptions::default(), template).unwrap();
    data.expose_str().unwrap().to_owned()
}

#[tokio::test]
async fn c87_a_host_boots_with_the_variables_in_runcmd_and_in_a_script() {
    let network = Network::scratch().await.unwrap();
    let saved_on_windows =
        format!("\u{feff}## template: jinja\n#cloud-config\n{FILES}{IN_A_SCRIPT}").replace('\n', "\r\n");
    for (name, template) in [("runcmd", [IN_RUNCMD, FILES].concat()), ("script", saved_on_windows)] {
        let options = MachineOptions {
            name: name.to_owned(),
            user_data: Some(user_data(&template)),
            ..MachineOptions::default()
        };
        let host = Machine::start(&network, options).await.unwrap();
        host.wait_for_cloud_init().await.unwrap();
        let output = async |command: &str| host.exec_with_input(command, "").await.unwrap().stdout;
        assert_eq!(
            output("test -e /run/cluster-api/bootstrap-success.complete && cat /order").await,
            "pre\ndownload\nmine\ninstall it's a: #b debian --more\nstart\npost\n"
        );
        for (path, text) in CONTENTS {
            assert_eq!(output(&format!("stat -c %a '{path}'; cat '{path}'")).await, format!("640\n{text}"));
        }
        // cloud-init goes on after a guard has failed, and a template may leave out the download.
        let refused = "rm /order /var/lib/k0smotron/*; touch /refuse
            for stage in install start; do sh /etc/k0s/k0smotron-bootstrap.sh $stage || echo failed; done; cat /order";
        assert_eq!(output(refused).await, "failed\nfailed\npre\npre\n");
        host.remove().await.unwrap();
    }
}
