//! What work on a host needs from Secrets: the SSH key, the accepted host keys, the bootstrap data.
//!
//! The Secrets are read by name at the moment when they are needed. Their data is not watched, because those of users and of
//! other bootstrap providers have no label that could select them.

use std::collections::{BTreeMap, BTreeSet};

use api::remote_machine::{HostKeyPolicy, RemoteMachine, RemoteMachineSpec};
use k8s_openapi::ByteString;
use kube::{Client, ResourceExt as _};
use reconcile::Key;
use sha2::{Digest as _, Sha256};

use super::RemoteMachines;
use super::observe::Observed;
use crate::data::Payload;
use crate::facts::Role;
use crate::failure::{Failure, Reason};
use crate::hop::Hop;
use crate::key::needed_by;
use crate::names::KEY_IN_USE;
use crate::ssh::{UserKey, pins_of};

impl RemoteMachines {
    /// Digests of the private keys and of the pinned host keys of all hops.
    pub(super) async fn key_digests(
        &self,
        remote: &RemoteMachine,
    ) -> anyhow::Result<[Result<String, Failure>; 2]> {
        let (mut private, mut pinned) = (Vec::new(), Vec::new());
        // The host comes first, because the jump host may have inherited a wrong key from it.
        for (hop, spec) in Hop::all(&remote.spec).into_iter().rev() {
            private
                .push(user_key(&self.client, remote, hop, &spec).await?.map(|key| key.digest().to_owned()));
            pinned.push(host_keys(&self.client, remote, hop, &spec).await?.map(String::from_iter));
        }
        Ok([private, pinned].map(|all| {
            let all: Vec<String> = all.into_iter().collect::<Result<_, Failure>>()?;
            Ok(hex::encode(&Sha256::digest(all.join(" "))[..8]))
        }))
    }

    /// The bootstrap data, or why it cannot be used; `None` while the Machine names none.
    pub(super) async fn payload(
        &self,
        observed: &Observed,
    ) -> anyhow::Result<Option<Result<Payload, Failure>>> {
        let Some(name) = observed.machine.as_ref().and_then(|machine| machine.data_secret.as_deref()) else {
            return Ok(None);
        };
        let role =
            observed.machine.as_ref().and_then(|machine| Role::of_config(machine.config_kind.as_deref()?));
        Ok(Some(match secret(&self.client, &observed.remote, name).await? {
            Some(data) => Payload::read(&data, role),
            None => Err(Failure::new(
                Reason::BootstrapSecretMissing,
                format!("Secret {name} with the bootstrap data of the Machine does not exist"),
            )),
        }))
    }

    /// See [`Observed::unheld`].
    pub(super) async fn unheld(
        &self,
        remote: &RemoteMachine,
    ) -> anyhow::Result<Vec<(String, Option<String>)>> {
        let namespace = remote.metadata.namespace.as_deref().unwrap_or_default();
        let is_held = |finalizers: &[String]| finalizers.iter().any(|one| one == KEY_IN_USE);
        let mut unheld = Vec::new();
        for name in needed_by(remote) {
            if self.held.get(&Key::new(namespace, &*name)).is_none_or(|it| !is_held(it.fact.finalizers())) {
                let found = reconcile::read_secret(&self.client, namespace, &name).await?;
                // A deleted Secret accepts no new finalizer, but must get a lost label back to be released.
                let found =
                    found.filter(|it| it.metadata.deletion_timestamp.is_none() || is_held(it.finalizers()));
                unheld.push((name, found.and_then(|it| it.metadata.uid)));
            }
        }
        Ok(unheld)
    }
}

/// The private key of the user who logs in, or why there is none.
pub(super) async fn user_key(
    client: &Client,
    remote: &RemoteMachine,
    hop: Hop,
    spec: &RemoteMachineSpec,
) -> anyhow::Result<Result<UserKey, Failure>> {
    let path = hop.path();
    let Some(name) = spec.ssh_key_secret() else {
        return Ok(Err(Failure::new(
            Reason::MissingFields,
            "spec.sshKeyRef is not set; name the Secret with the private SSH key",
        )));
    };
    let Some(data) = secret(client, remote, name).await? else {
        return Ok(Err(Failure::new(
            Reason::SSHKeyMissing,
            format!(
                "Secret {name} of {path}.sshKeyRef does not exist; create it with the private SSH key under \"value\""
            ),
        )));
    };
    let desired = spec.ssh_key_ref.as_ref().and_then(|reference| reference.key.as_deref());
    let names: Vec<&str> = desired.map_or_else(|| vec!["value", "ssh-privatekey"], |key| vec![key]);
    let Some(text) = names.iter().find_map(|name| data.get(*name)) else {
        return Ok(Err(Failure::new(
            Reason::SSHKeyMissing,
            format!("Secret {name} of {path}.sshKeyRef has no key {}", names.join(" or ")),
        )));
    };
    let text_of = |key: &str| pki::secret_text(&data.get(key)?.0);
    let (text, certificate) = (pki::secret_text(&text.0).unwrap_or_default(), text_of("ssh-publickey-cert"));
    let key = with_passphrase(data.get("passphrase"), |passphrase| {
        UserKey::parse(&text, passphrase, certificate.as_deref())
    });
    Ok(key.map_err(|error| {
        Failure::new(Reason::SSHKeyInvalid, format!("Secret {name} of {path}.sshKeyRef: {error}"))
    }))
}

/// The fingerprints of the host keys that the spec names; none unless the policy is `Pinned`.
pub(super) async fn host_keys(
    client: &Client,
    remote: &RemoteMachine,
    hop: Hop,
    spec: &RemoteMachineSpec,
) -> anyhow::Result<Result<BTreeSet<String>, Failure>> {
    let path = hop.path();
    if spec.effective_host_key_policy() != HostKeyPolicy::Pinned {
        return Ok(Ok(BTreeSet::new()));
    }
    let invalid = |why: String| Failure::new(Reason::HostKeysInvalid, why);
    let mut known_hosts = None;
    if let Some(reference) = &spec.host_keys_ref {
        let key = reference.key.as_deref().unwrap_or("known_hosts");
        let data = secret(client, remote, &reference.name).await?;
        let Some(text) = data.as_ref().and_then(|data| data.get(key)) else {
            let name = &reference.name;
            return Ok(Err(invalid(format!(
                "Secret {name} of {path}.hostKeysRef does not exist or has no key {key}"
            ))));
        };
        known_hosts =
            pki::secret_document(&text.0).or_else(|| Some(String::from_utf8_lossy(&text.0).into_owned()));
    }
    let address = spec.desired_address().unwrap_or_default();
    let pinned = pins_of(hop, &spec.host_keys, known_hosts.as_deref(), address, spec.effective_port());
    Ok(pinned.map_err(|error| invalid(error.to_string())))
}

async fn secret(
    client: &Client,
    remote: &RemoteMachine,
    name: &str,
) -> anyhow::Result<Option<BTreeMap<String, ByteString>>> {
    let namespace = remote.metadata.namespace.as_deref().unwrap_or_default();
    let found = reconcile::read_secret(client, namespace, name).await?;
    Ok(found.map(|secret| secret.data.unwrap_or_default()))
}

/// Blanks around a passphrase may be part of it, so they are removed only if it does not work with them.
fn with_passphrase<T, E>(
    saved: Option<&ByteString>,
    open: impl Fn(Option<&str>) -> Result<T, E>,
) -> Result<T, E> {
    let Some(ByteString(saved)) = saved else { return open(None) };
    let exact = str::from_utf8(saved).ok().map(|text| text.trim_end_matches('\n'));
    open(exact).or_else(|error| match pki::secret_text(saved) {
        Some(plain) if Some(plain.as_str()) != exact => open(Some(&plain)),
        _ => Err(error),
    })
}

#[test]
fn a_passphrase_works_however_it_was_saved_and_keeps_its_own_blanks() {
    for (saved, right) in [(&b"pw \r\n"[..], "pw"), (b"\xff\xfep\0w\0\r\0\n\0", "pw"), (b" pw \n", " pw ")] {
        let open = |tried: Option<&str>| if tried == Some(right) { Ok(()) } else { Err(()) };
        assert!(with_passphrase(Some(&ByteString(saved.to_vec())), open).is_ok(), "{saved:?}");
    }
}
