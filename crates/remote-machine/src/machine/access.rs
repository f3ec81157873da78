//! How the built-in SSH client reaches the host of a RemoteMachine.

use api::remote_machine::{HostKeyPolicy, RemoteMachine, RemoteMachineSpec};
use kube::{Client, ResourceExt as _};

use super::secrets::{host_keys, user_key};
use crate::hop::Hop;
use crate::host::Access;
use crate::ssh::{Jump, Target, Trust, UserKey};

/// How to reach the host; `None` if something that it needs has gone missing since it was observed.
pub(crate) async fn access(client: &Client, remote: &RemoteMachine) -> anyhow::Result<Option<Access>> {
    let spec = &remote.spec;
    let Some(target) = target(client, remote, Hop::Host).await? else { return Ok(None) };
    let keys = keys(client, remote, Hop::Host, spec).await?;
    Ok(keys.map(|(trust, key)| Access { target, trust, key, privileged: spec.needs_sudo() }))
}

/// The way to this hop. It needs only the keys of the hop before it.
pub(super) async fn target(
    client: &Client,
    remote: &RemoteMachine,
    hop: Hop,
) -> anyhow::Result<Option<Target>> {
    let spec = &remote.spec;
    Ok(match (spec.jump_spec(), hop) {
        (None, _) => Some(direct(spec)),
        (Some(jump), Hop::Jump) => Some(direct(&jump)),
        (Some(jump), Hop::Host) => keys(client, remote, Hop::Jump, &jump).await?.map(|(trust, key)| Target {
            via: Some(Box::new(Jump { target: direct(&jump), trust, key })),
            ..direct(spec)
        }),
    })
}

async fn keys(
    client: &Client,
    remote: &RemoteMachine,
    hop: Hop,
    spec: &RemoteMachineSpec,
) -> anyhow::Result<Option<(Trust, UserKey)>> {
    let key = user_key(client, remote, hop, spec).await?;
    let trust = match spec.effective_host_key_policy() {
        HostKeyPolicy::Insecure => Some(Trust::Any),
        HostKeyPolicy::Pinned => host_keys(client, remote, hop, spec).await?.ok().map(Trust::Only),
        HostKeyPolicy::TrustOnFirstUse => {
            remote.annotations().get(hop.known_key()).map(|known| Trust::Only([known.to_owned()].into()))
        }
    };
    Ok(trust.zip(key.ok()))
}

fn direct(spec: &RemoteMachineSpec) -> Target {
    Target {
        address: spec.desired_address().unwrap_or_default().trim_matches(['[', ']']).to_owned(),
        port: spec.effective_port(),
        user: spec.effective_user().to_owned(),
        connect: spec.deadlines().connect,
        via: None,
    }
}
