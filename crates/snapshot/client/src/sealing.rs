//! Which format a Snapshot's keys get, and whether they fit its manifest.

use api::snapshot::{FORMAT, FORMAT_WITH_KEYRING, Stored};
use pki::Keyring;
use snapshot_format::{Cause, Extension, Failure, Hidden, Identities, Keys, Origin};

/// Returns `sealedKeys` for the Snapshot `name`, and sets the format of its draft.
pub fn seal(
    identities: &Identities,
    name: &str,
    draft: &mut Stored,
    keys: &Keys,
    keyring: Option<&Keyring>,
) -> Result<String, Failure> {
    let extension = keyring.map(|ring| {
        let [keyring, rotation] =
            ring.data().map(|(_, text)| String::from_utf8_lossy(text.expose()).into_owned());
        Extension { keyring: Hidden::new(keyring), rotation, snapshot: origin(name, draft) }
    });
    draft.format = format_of(extension.as_ref());
    identities.seal(keys, extension.as_ref(), &draft.sha256)
}

/// Opens `sealedKeys` of the Snapshot `name`.
pub fn unseal(
    identities: &Identities,
    name: &str,
    stored: &Stored,
) -> Result<(Keys, Option<Keyring>), Failure> {
    let (keys, extension) = identities.open_extended(&stored.sealed_keys, &stored.sha256)?;
    let format = format_of(extension.as_ref());
    if stored.format != format {
        return Err(Failure::new(Cause::Foreign, format!("spec.stored.format was changed from {format}")));
    }
    let Some(Extension { keyring, rotation, snapshot }) = extension else { return Ok((keys, None)) };
    snapshot.check(&origin(name, stored))?;
    let keyring =
        Keyring::parse(keyring.expose().as_bytes(), Some(rotation.as_bytes())).ok_or_else(|| {
            Failure::new(
                Cause::UnknownFormat,
                "this release cannot read the keyring in spec.stored.sealedKeys",
            )
        })?;
    Ok((keys, Some(keyring)))
}

fn format_of(extension: Option<&Extension>) -> i32 {
    extension.map_or(FORMAT, |_| FORMAT_WITH_KEYRING)
}

fn origin(name: &str, stored: &Stored) -> Origin {
    Origin {
        name: name.to_owned(),
        taken_at: stored.taken_at.as_ref().map_or_default(|time| format!("{:.0}", time.0)),
        data_id: stored.data_id.clone(),
        etcd_prefix: stored.etcd_prefix.clone().unwrap_or_default(),
    }
}
