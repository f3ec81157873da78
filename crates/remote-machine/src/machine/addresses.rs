//! The addresses of a host, and their copy that outlives the status.

use std::net::IpAddr;

use api::remote_machine::{MachineAddress, MachineAddressType};
use reconcile::{Effect, Guard};
use serde_json::json;

use super::act::Action;
use super::objects;
use super::observe::Observed;
use crate::names::REPORTED_ADDRESSES;

/// The addresses of a bootstrapped host, which is not asked again.
pub(super) fn of_provisioned(observed: &Observed) -> Vec<MachineAddress> {
    let found = found(observed);
    if observed.host().is_some() {
        return found;
    }
    let stored = observed.remote.status.as_ref().map(|it| it.addresses.clone()).filter(|it| !it.is_empty());
    // The annotation may have been copied from the manifest of another host.
    stored.or_else(|| recorded(observed).filter(|it| it.first() == found.first())).unwrap_or(found)
}

/// Records them if the host has reported any, which its name shows.
pub(super) fn record(observed: &Observed) -> Option<Effect<Action>> {
    let all = of_provisioned(observed);
    let is_reported = all.iter().any(|one| one.type_ == MachineAddressType::Hostname);
    (is_reported && recorded(observed).as_ref() != Some(&all)).then(|| Effect::Patch {
        what: objects::id(&observed.remote),
        guard: Guard::Uid(observed.uid().to_owned()),
        patch: json!({"metadata": {"annotations": {REPORTED_ADDRESSES: json!(all).to_string()}}}),
    })
}

fn recorded(observed: &Observed) -> Option<Vec<MachineAddress>> {
    serde_json::from_str(observed.annotation(REPORTED_ADDRESSES)?).ok()
}

/// `spec.address` as `ExternalIP` comes first, whatever it is. Then it follows with its proper type, and then
/// what the host says of itself.
pub(super) fn found(observed: &Observed) -> Vec<MachineAddress> {
    let mut all = Vec::new();
    let mut add = |type_: MachineAddressType, address: &str| {
        let address = MachineAddress { type_, address: address.to_owned() };
        if !address.address.is_empty() && address.address.len() <= 256 && !all.contains(&address) {
            all.push(address);
        }
    };
    if let Some(address) = observed.remote.spec.desired_address() {
        add(MachineAddressType::ExternalIp, address);
        match address.trim_matches(['[', ']']).parse::<IpAddr>() {
            Err(_) => add(MachineAddressType::ExternalDns, address),
            Ok(ip) if is_private(ip) => add(MachineAddressType::InternalIp, address),
            Ok(_) => {}
        }
    }
    if let Some(host) = observed.host() {
        for address in &host.addresses {
            add(MachineAddressType::InternalIp, address);
        }
        add(MachineAddressType::Hostname, &host.hostname);
    }
    all
}

fn is_private(ip: IpAddr) -> bool {
    match ip {
        IpAddr::V4(ip) => ip.is_private() || ip.is_loopback() || ip.is_link_local(),
        IpAddr::V6(ip) => ip.is_unique_local() || ip.is_loopback() || ip.is_unicast_link_local(),
    }
}
