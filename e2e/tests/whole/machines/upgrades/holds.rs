//! Hosts on which the next k0s would not start (K0S-33).

use anyhow::Result;
use e2e::k0s::K0s;
use k0s::{Feature, Version};
use testbed::machine::Machine;

const UNITS: &str = "/etc/systemd/system/k0s*.service";
const DROP_IN: &str = "/etc/k0s/containerd.d/gpu.toml";
const WAIVER: &str = "--ignore-pre-flight-checks";

/// What a user would have on a host. Test hosts need the waiver, so their units lose it while k0s runs.
pub struct Blocker<'a> {
    host: &'a Machine,
    /// What the hold must name.
    pub text: &'static str,
}

impl<'a> Blocker<'a> {
    /// `None` if nothing can stand in the way of this update on this host.
    pub async fn put_on(host: &'a Machine, from: &K0s, to: &K0s) -> Result<Option<Self>> {
        let (from, to): (Version, Version) = (from.version.parse()?, to.version.parse()?);
        let has_cgroup_v1 = host.exec("test -e /sys/fs/cgroup/memory/tasks").await.is_ok();
        let text = if Feature::Containerd2.arrives(&from, &to) {
            host.exec(&format!("mkdir -p {} && echo 'version = 2' >{DROP_IN}", k0s::DROP_INS)).await?;
            DROP_IN
        } else if Feature::ChecksCgroupVersion.arrives(&from, &to) && has_cgroup_v1 {
            "cgroup v1"
        } else {
            return Ok(None);
        };
        host.exec(&format!(
            "sed -i 's/{WAIVER}=true/{WAIVER}=false/' {UNITS} && grep -q -- {WAIVER}=false {UNITS}"
        ))
        .await?;
        Ok(Some(Self { host, text }))
    }

    pub async fn remove(self) -> Result<()> {
        let command = format!("rm -f {DROP_IN} && sed -i 's/{WAIVER}=false/{WAIVER}=true/' {UNITS}");
        self.host.exec(&format!("{command} && systemctl daemon-reload")).await.map(drop)
    }
}
