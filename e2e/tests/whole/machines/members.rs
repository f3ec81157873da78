//! etcd's own list of its members. `k0s etcd member-list` hides which are learners, and shows one member for each name.

use std::borrow::Borrow;

use anyhow::{Result, ensure};
use serde_json::Value;
use testbed::machine::Machine;

use crate::support::name;

/// The list of the member on this host, which answers without a quorum too.
pub async fn listed_on(host: &Machine) -> Result<String> {
    const PEER: &str = "/var/lib/k0s/pki/etcd/peer";
    let url = format!("https://{}:2380/members", host.address());
    host.exec(&format!("curl -fsSk --http1.1 -m 10 --cert {PEER}.crt --key {PEER}.key {url}")).await
}

/// Checks on each host that etcd has one voter for each of these Machines, and no other member.
pub async fn are_exactly<H: Borrow<Machine>>(
    machines: &[Value],
    host_of: impl AsyncFn(&Value) -> Result<H>,
) -> Result<()> {
    let mut desired: Vec<_> = machines.iter().map(|it| (name(it), "voter")).collect();
    desired.sort_unstable();
    for machine in machines {
        let listed: Vec<Value> = serde_json::from_str(&listed_on(host_of(machine).await?.borrow()).await?)?;
        let role = |member: &Value| if member["isLearner"] == true { "learner" } else { "voter" };
        let mut found: Vec<_> =
            listed.iter().map(|it| (it["name"].as_str().unwrap_or_default(), role(it))).collect();
        found.sort_unstable();
        ensure!(
            found == desired,
            "etcd on {} has the members {found:?} instead of {desired:?}",
            name(machine)
        );
    }
    Ok(())
}
