//! The service with which a controller of k0s before v1.31.6 leaves etcd.
//!
//! These versions cannot reliably be asked through an EtcdMember. The control plane annotates the ControlNode instead,
//! and the host looks at that annotation just before k0s is stopped.

use bootstrap_data::{Command, File, Permissions, Phase, Step, quote_posix};
use k0s::names::CONTROLLER_SERVICE;

use crate::host::setup::Ours;

const SCRIPT: &str = "/etc/bin/k0sleave.sh";

/// Adds the files, and the command that installs the service for the init system of the host.
pub fn add(ours: &mut Ours, working_dir: Option<&str>, binary: &str, data_dir: &str, control_node: &str) {
    let dir = working_dir.filter(|dir| !dir.is_empty()).unwrap_or("/etc/k0s").trim_end_matches('/');
    ours.files.push(File::new(SCRIPT, Permissions::PRIVATE_PROGRAM, script(binary, data_dir, control_node)));
    for (name, text) in
        [("k0sleave.service", systemd()), ("k0sleave-openrc", openrc()), ("k0sleave-sysv", sysv())]
    {
        ours.files.push(File::new(format!("{dir}/{name}"), Permissions::PUBLIC, text));
    }
    let dir = quote_posix(dir);
    let install = format!(
        r"if command -v systemctl >/dev/null 2>&1; then
  cp {dir}/k0sleave.service /etc/systemd/system/ && systemctl daemon-reload && systemctl enable k0sleave
elif command -v rc-service >/dev/null 2>&1; then
  install {dir}/k0sleave-openrc /etc/init.d/k0sleave && rc-update add k0sleave && rc-service k0sleave start
elif command -v service >/dev/null 2>&1; then
  install {dir}/k0sleave-sysv /etc/init.d/k0sleave && update-rc.d k0sleave defaults && service k0sleave start
fi || echo 'cannot install the service k0sleave, so this controller will not leave etcd by itself'"
    );
    ours.start.push(Step { phase: Phase::Unit, command: Command::Script(install) });
}

/// Each command has a time limit, because those of k0s hang on a controller that has left already.
fn script(binary: &str, data_dir: &str, control_node: &str) -> String {
    let [binary, data_dir, control_node] = [binary, data_dir, control_node].map(quote_posix);
    format!(
        r#"#!/bin/sh
# Leaves etcd if the control plane has asked this controller to.
start=$(date +%s)
retry_until() {{
  [ "$(date +%s)" -lt "$((start + $1))" ] || exit 1
  sleep 1
}}
until asked=$(KUBECONFIG={data_dir}/pki/admin.conf timeout 10 {binary} kubectl get controlnode {control_node} \
  --ignore-not-found -o 'jsonpath={{.metadata.annotations.k0smotron\.io/leave}}'); do
  retry_until 30
done
[ "$asked" = true ] || exit 0
until timeout 20 {binary} etcd leave --data-dir {data_dir}; do
  retry_until 150
done
"#
    )
}

/// The unit starts with k0s and stops before it, also if only k0s is stopped, as when a RemoteMachine is cleaned.
fn systemd() -> String {
    format!(
        "[Unit]
Description=Leave etcd before k0s stops
After={CONTROLLER_SERVICE}.service
PartOf={CONTROLLER_SERVICE}.service
ConditionPathExists={SCRIPT}

[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/bin/true
ExecStop={SCRIPT}
TimeoutStopSec=180

[Install]
WantedBy={CONTROLLER_SERVICE}.service
"
    )
}

fn openrc() -> String {
    format!(
        "#!/sbin/openrc-run
description='Leave etcd before k0s stops'
depend() {{ after {CONTROLLER_SERVICE}; }}
start() {{ :; }}
stop() {{ {SCRIPT}; }}
"
    )
}

fn sysv() -> String {
    format!(
        r#"#!/bin/sh
### BEGIN INIT INFO
# Provides:          k0sleave
# Required-Start:    $network
# Required-Stop:     $network
# Should-Stop:       {CONTROLLER_SERVICE}
# Default-Start:     2 3 4 5
# Default-Stop:      0 1 6
# Short-Description: Leave etcd before k0s stops
### END INIT INFO
[ "$1" != stop ] || exec {SCRIPT}
"#
    )
}
