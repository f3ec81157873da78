//! Scripts that run with each start of a controller's service, because a host may reboot before they have done their work.

use bootstrap_data::{Command, Phase, Step, quote_posix, quote_systemd};
use k0s::names::{self, CONTROLLER_SERVICE};

use crate::host::setup::Ours;

/// systemd may kill what `ExecStartPre` leaves behind, so the scripts start just after k0s, which is long before its API
/// server runs. `k0s reset` removes the lines with the service.
pub fn add(ours: &mut Ours, scripts: &[String]) {
    if scripts.is_empty() {
        return;
    }
    let each = |line: &dyn Fn(&str) -> String, between| {
        scripts.iter().map(|script| line(script)).collect::<Vec<_>>().join(between)
    };
    let unit = names::systemd_unit(CONTROLLER_SERVICE);
    let run = each(&|script| format!("sh {}", quote_posix(script)), "; ");
    let systemd =
        quote_posix(&each(&|script| format!("ExecStartPost=-/bin/sh {}", quote_systemd(script)), "\n"));
    let openrc = quote_posix(&format!("start_post() {{ {run} || true; }}"));
    let command = format!(
        r"if [ -e {unit} ]; then
  printf '\n[Service]\n%s\n' {systemd} >>{unit} && systemctl daemon-reload
elif grep -qs openrc-run /etc/init.d/{CONTROLLER_SERVICE}; then
  printf '\n%s\n' {openrc} >>/etc/init.d/{CONTROLLER_SERVICE}
else
  {run}
fi"
    );
    ours.before_start(Step { phase: Phase::Start, command: Command::Script(command) });
}
