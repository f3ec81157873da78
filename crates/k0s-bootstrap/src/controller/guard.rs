//! Commands that keep a host from initializing a second cluster (K0S-12).
//!
//! k0s does that whenever it starts with neither data nor a token. The second cluster would have the same CA and be
//! behind the same load balancer, so clients could not tell the two apart.

use bootstrap_data::{Command, Phase, Step, quote_posix, quote_systemd};
use k0s::names::{self, CONTROLLER_SERVICE, ETCD_DATABASE, RUN_DIR};

use crate::host::setup::Ours;

/// How long k0s may take to start etcd. It gives up a join after about as long.
const START_SECONDS: u32 = 300;
/// How long `postK0sCommands` wait for that at most. k0s may depend on them, so they run in any case.
const BEFORE_POST_SECONDS: u32 = 60;
const ETCD_GUARD: &str = "k0smotron_etcd_guard";

/// Fails if the endpoint answers with a certificate of the CA of the cluster, for example because the host of the first
/// controller was installed again with its old user data. A host that has run k0s passes: when the bootstrap is
/// repeated, it finds its own API server.
pub fn refuse_running_cluster(endpoint: &str, data_dir: &str, own_etcd: bool) -> Step {
    let pki = format!("{data_dir}/pki");
    let data = quote_posix(&if own_etcd {
        format!("{data_dir}/{ETCD_DATABASE}")
    } else {
        format!("{pki}/admin.conf")
    });
    let pki = quote_posix(&pki);
    let url = quote_posix(&format!("https://{endpoint}/readyz"));
    let refusal = quote_posix(&format!(
        "the cluster already runs at {endpoint}, and this host would initialize a second one; replace its Machine"
    ));
    // Without --capath, curl would trust public CAs too. It asks three times, because a load balancer may pass a
    // request to a controller that is down.
    step(format!(
        r"if ! command -v curl >/dev/null 2>&1; then
  echo 'curl is not installed, so it is not checked whether the cluster already runs'
elif [ ! -e {data} ]; then
  for k0smotron_pause in 0 1 1; do
    sleep $k0smotron_pause
    if curl -gs -o /dev/null --max-time 3 --noproxy '*' --capath {pki} --cacert {pki}/ca.crt {url}; then
      echo {refusal} >&2
      exit 1
    fi
  done
fi"
    ))
}

/// Waits until etcd has data, and makes that data a condition for each later start of the service. The condition is
/// appended to the service's own file, so `k0s reset` removes it. If the API server starts without that data, the user
/// has chosen another storage on the host.
///
/// This is done before `postK0sCommands`, which may fail, and again after them, because they may replace the service.
pub fn require_etcd_data(ours: &mut Ours, data_dir: &str) {
    let function = etcd_guard(data_dir);
    ours.start.push(step(format!("{function}{ETCD_GUARD} {BEFORE_POST_SECONDS} optional")));
    ours.last.push(step(format!("{ETCD_GUARD} {START_SECONDS} required")));
    ours.functions.push_str(&function);
}

/// A shell function. Its arguments are the seconds to wait, and whether etcd must have started by then.
fn etcd_guard(data_dir: &str) -> String {
    let database = format!("{data_dir}/{ETCD_DATABASE}");
    let check = r#"test -e "$0" || { echo "$0 is missing, so k0s would initialize a second cluster; replace this Machine" >&2; exit 1; }"#;
    let check = ["/bin/sh", "-c", check, &database];
    let systemd = quote_posix(&format!("ExecStartPre={}", check.map(quote_systemd).join(" ")));
    let openrc = quote_posix(&format!("start_pre() {{ {}; }}", check.map(quote_posix).join(" ")));
    let database = quote_posix(&database);
    let unit = names::systemd_unit(CONTROLLER_SERVICE);
    format!(
        r#"{ETCD_GUARD}() {{
k0smotron_waited=0
until [ -e {database} ] || [ -e {RUN_DIR}/kube-apiserver.pid ]; do
  if [ "$k0smotron_waited" -ge "$1" ]; then
    echo "k0s has not started etcd within $1 seconds; see the log of the service {CONTROLLER_SERVICE}" >&2
    [ "$2" = optional ] || exit 1
    break
  fi
  sleep 1
  k0smotron_waited=$((k0smotron_waited + 1))
done
if [ ! -e {database} ]; then
  echo 'there is no data of etcd on this host'
elif grep -qs 'a second cluster' {unit} /etc/init.d/{CONTROLLER_SERVICE}; then
  echo 'the service already requires the data of etcd'
elif [ -e {unit} ]; then
  printf '\n[Service]\n%s\n' {systemd} >>{unit} &&
    systemctl daemon-reload
elif grep -qs openrc-run /etc/init.d/{CONTROLLER_SERVICE}; then
  printf '\n%s\n' {openrc} >>/etc/init.d/{CONTROLLER_SERVICE}
else
  echo 'this init system cannot keep k0s from starting without the data of etcd'
fi
}}
"#
    )
}

fn step(text: String) -> Step {
    Step { phase: Phase::Guard, command: Command::Script(text) }
}
