//! Whether the keyring that was found can read the Secrets in a copy. It is read before the copy, so that nothing useless
//! is uploaded, and again after it, because one step of a rotation may have been under way when the Snapshot was created.

use api::reasons::snapshot::ready::SECRET_UNUSABLE;
use pki::Keyring;

use super::Refusal;
use super::observe::Observed;
use crate::subject::Encryption;

pub fn check(observed: &Observed, before: Option<&Keyring>, now: Option<&Keyring>) -> Result<(), Refusal> {
    let writer = before.map_or(Keyring::PLAIN, |it| it.fact().writer());
    let encryption = observed.subject.as_ref().map_or(Encryption::Off, |it| it.encryption);
    let fault = match now {
        None if before.is_some() || encryption != Encryption::Off => "is missing or damaged",
        Some(_) if encryption == Encryption::Unusable => "does not have the keys of the API servers",
        Some(now) if !now.fact().names.iter().any(|it| it == writer) => "was replaced during the copy",
        _ => return Ok(()),
    };
    let secret = encryption::secret_name(&observed.snapshot.spec.cluster_name);
    let why = format!(
        "Secret {secret} (spec.secretsEncryption) {fault}, so a restore could not read the cluster's Secrets; see the \
         condition SecretsEncrypted of the control plane, and create a new Snapshot"
    );
    Err(Refusal(SECRET_UNUSABLE, why))
}
