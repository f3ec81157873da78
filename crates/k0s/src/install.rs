//! Commands that install and start k0s on a host.

use crate::args::{KUBELET, shell_words};
use crate::{is_workerish, names};

const NODE_NAME: &str = "--hostname-override=";

/// Starts the service of a worker with systemd, OpenRC or SysV, whichever the host has.
pub const START_WORKER: &str = "(command -v systemctl > /dev/null 2>&1 && systemctl start k0sworker) || \
(command -v rc-service > /dev/null 2>&1 && rc-service k0sworker start) || \
(command -v service > /dev/null 2>&1 && service k0sworker start) || \
(echo \"unsupported init system: none of systemctl, rc-service, service found\"; exit 1)";

/// The settings that determine the arguments of controllers and workers.
#[derive(Clone, Copy, Debug)]
pub struct NodeArgs<'a> {
    /// The name of the Machine. It becomes a label of the Node and, unless `use_system_hostname` is set, its name.
    /// `None` for hosts of a MachinePool, which share their bootstrap data (C-48).
    pub machine: Option<&'a str>,
    /// The Node gets the name of its host.
    pub use_system_hostname: bool,
    /// The user's arguments, from [`crate::arg_words`].
    pub user: &'a [String],
}

/// The words of `k0s install worker`. They are not quoted.
pub fn install_worker(install_dir: &str, token_path: &str, args: &NodeArgs<'_>) -> Vec<String> {
    let mut words = vec![names::binary(install_dir)];
    words.extend(["install", "worker", "--token-file", token_path].map(str::to_owned));
    let of_node = node_words(args, args.user, true);
    if let Some(name) = overridden_name(&of_node) {
        // Autopilot ignores the flags of the kubelet, and would look for a Node with the name of the host.
        words.extend(["--env".to_owned(), format!("AUTOPILOT_HOSTNAME={name}")]);
    }
    words.extend(of_node);
    words
}

/// The name that [`node_words`] give the Node, if that is not the name of its host. The last flag counts. Its value
/// may be an expression of cloud-init or a shell, with blanks in it.
fn overridden_name(words: &[String]) -> Option<String> {
    let (_, rest) = words.last()?.strip_prefix(KUBELET)?.rsplit_once(NODE_NAME)?;
    let parts = shell_words(rest)?.into_iter().map(|word| word.text).take_while(|it| !it.starts_with('-'));
    Some(parts.collect::<Vec<_>>().join(" ")).filter(|name| !name.is_empty())
}

/// The words of `k0s install controller`. `config_path` is the generated configuration, if there is one. `token_path`
/// is only given for controllers that join a cluster. Without a token k0s starts a new one.
pub fn install_controller(
    install_dir: &str,
    config_path: Option<&str>,
    token_path: Option<&str>,
    control_node: &str,
    args: &NodeArgs<'_>,
) -> Vec<String> {
    let mut words = vec![names::binary(install_dir)];
    let fixed = ["install", "controller", "--force", "--enable-dynamic-config", "--env"];
    words.extend(fixed.map(str::to_owned));
    words.push(format!("AUTOPILOT_HOSTNAME={control_node}"));
    let mut given = args.user.to_vec();
    let has_config = given.iter().any(|word| {
        ["--config", "-c"].contains(&word.as_str())
            || word.starts_with("--config=")
            || word.starts_with("-c=")
    });
    if let Some(path) = config_path.filter(|_| !has_config) {
        given.extend(["--config".to_owned(), path.to_owned()]);
    }
    words.extend(node_words(args, &given, is_workerish(args.user)));
    if let Some(path) = token_path {
        words.extend(["--token-file".to_owned(), path.to_owned()]);
    }
    words
}

/// First the label, then the words of the user in their order, then one `--kubelet-extra-args` with all values, because
/// k0s only uses the last one.
fn node_words(args: &NodeArgs<'_>, given: &[String], node: bool) -> Vec<String> {
    let machine = args.machine.filter(|_| node);
    let mut words: Vec<String> =
        machine.iter().map(|name| format!("--labels=k0smotron.io/machine-name={name}")).collect();
    let mut kubelet: Vec<String> = machine
        .filter(|_| !args.use_system_hostname)
        .iter()
        .map(|name| format!("{NODE_NAME}{name}"))
        .collect();
    let mut given = given.iter();
    while let Some(word) = given.next() {
        let value = if word == KUBELET {
            given.next().map(String::as_str)
        } else {
            word.strip_prefix(KUBELET).and_then(|rest| rest.strip_prefix('='))
        };
        match value {
            Some(value) => kubelet.extend(Some(unquoted(value).to_owned()).filter(|text| !text.is_empty())),
            None if word == KUBELET => {}
            None => words.push(word.clone()),
        }
    }
    if !kubelet.is_empty() {
        words.push(format!("{KUBELET}={}", kubelet.join(" ")));
    }
    words
}

/// The value without a pair of quotes around it. Users needed such quotes for the Go implementation, where a shell
/// reads the arguments.
pub(crate) fn unquoted(value: &str) -> &str {
    ['"', '\''].into_iter().find_map(|quote| value.strip_prefix(quote)?.strip_suffix(quote)).unwrap_or(value)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn words(items: &[&str]) -> Vec<String> {
        items.iter().map(|item| (*item).to_owned()).collect()
    }

    fn controller(dir: &str, config: Option<&str>, token: Option<&str>, user: &[&str]) -> String {
        let user = words(user);
        let args = NodeArgs { machine: Some("m1"), use_system_hostname: false, user: &user };
        install_controller(dir, config, token, "m1", &args).join(" ")
    }

    fn worker(use_system_hostname: bool, user: &[&str]) -> Vec<String> {
        let user = words(user);
        let args = NodeArgs { machine: Some("m1"), use_system_hostname, user: &user };
        install_worker("/usr/local/bin", "/etc/k0s.token", &args)
    }

    #[test]
    fn controllers_are_installed_with_the_commands_of_the_go_implementation() {
        let start = "install controller --force --enable-dynamic-config --env AUTOPILOT_HOSTNAME=m1";
        assert_eq!(controller("", None, None, &[]), format!("k0s {start}"));
        let label = "--labels=k0smotron.io/machine-name=m1";
        let name = "--kubelet-extra-args=--hostname-override=m1";
        let node_too = ["--enable-worker", "--labels=a=b"];
        assert_eq!(
            controller("/usr/local/bin", Some("/etc/k0s.yaml"), None, &node_too),
            format!(
                "/usr/local/bin/k0s {start} {label} --enable-worker --labels=a=b --config /etc/k0s.yaml {name}"
            )
        );
        assert_eq!(
            controller("/usr/local/bin", Some("/opt/k/k0s.yaml"), Some("/opt/k/k0s.token"), &node_too),
            format!(
                "/usr/local/bin/k0s {start} {label} --enable-worker --labels=a=b --config /opt/k/k0s.yaml {name} \
                 --token-file /opt/k/k0s.token"
            )
        );
        assert_eq!(
            controller("/usr/local/bin", Some("/etc/k0s.yaml"), None, &["--single"]),
            format!("/usr/local/bin/k0s {start} {label} --single --config /etc/k0s.yaml {name}")
        );
        assert!(!controller("", Some("/etc/k0s.yaml"), None, &["--config=/my"]).contains("/etc/k0s.yaml"));
    }

    #[test]
    fn workers_are_installed_as_by_the_go_implementation_and_autopilot_gets_the_name_of_their_node() {
        let start = words(&["/usr/local/bin/k0s", "install", "worker", "--token-file", "/etc/k0s.token"]);
        let with = |more: &[&str]| [start.clone(), words(more)].concat();
        let label = "--labels=k0smotron.io/machine-name=m1";
        let given = ["--debug", "--kubelet-extra-args=\"--v=2\""];
        let name = "AUTOPILOT_HOSTNAME=m1";
        let expected =
            with(&["--env", name, label, "--debug", "--kubelet-extra-args=--hostname-override=m1 --v=2"]);
        assert_eq!(worker(false, &given), expected);
        assert_eq!(worker(false, &["--debug", "--kubelet-extra-args", "--v=2"]), expected);
        assert_eq!(worker(true, &given), with(&[label, "--debug", "--kubelet-extra-args=--v=2"]));
        assert_eq!(worker(true, &[]), with(&[label]));
        assert_eq!(
            worker(false, &["--taints=a=b c:NoSchedule"]),
            with(&[
                "--env",
                name,
                label,
                "--taints=a=b c:NoSchedule",
                "--kubelet-extra-args=--hostname-override=m1"
            ])
        );
        for use_system_hostname in [false, true] {
            let given = ["--kubelet-extra-args=--hostname-override={{ v1.local_hostname }} --v=2"];
            assert_eq!(worker(use_system_hostname, &given)[6], "AUTOPILOT_HOSTNAME={{ v1.local_hostname }}");
        }
    }

    #[test]
    fn c48_hosts_of_a_machine_pool_keep_their_names() {
        let args = NodeArgs { machine: None, use_system_hostname: true, user: &[] };
        assert_eq!(install_worker("", "/t", &args).join(" "), "k0s install worker --token-file /t");
    }
}
