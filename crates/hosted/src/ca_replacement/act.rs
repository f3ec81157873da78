//! Generates the CAs again.

use anyhow::Context as _;
use api::backup::REPLACE_CAS;
use kube::ResourceExt as _;
use pki::KeyKind;
use workload::keys;

use crate::act::Actor;
use crate::ca_replacement;
use crate::certificates::act::purpose;
use crate::resources::secrets;

impl Actor<'_> {
    pub(crate) async fn replace_cas(&self) -> anyhow::Result<bool> {
        let Self { observed, desired, .. } = *self;
        let mark = ca_replacement::confirmation(observed).context("the StatefulSet is gone")?;
        for ca in ca_replacement::outdated(observed, desired) {
            for pair in keys::generate_cas([purpose(ca)], KeyKind::EcdsaP256, observed.now).await? {
                let mut secret = secrets::ca(desired, ca, &pair);
                secret.annotations_mut().insert(REPLACE_CAS.to_owned(), mark.clone());
                self.write_secret(secret).await?;
            }
        }
        Ok(true)
    }
}
