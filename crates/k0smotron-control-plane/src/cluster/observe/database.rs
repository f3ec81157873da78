//! The credentials for a database of the user: a data source of kine, or the client certificate for an external etcd.

use api::defaults::{Backend, KineSource};
use api::{HostedCluster, HostedControlPlaneSpec};
use jiff::SignedDuration;
use kube::Client;
use reconcile::Entry;

use super::Reader;
use crate::cluster::model::observed::Observed;
use crate::cluster::model::storage::Source;
use crate::cluster::objects::config::{Credentials, ETCD_FILES};
use crate::cluster::rules::storage::{database_in_pod, prefixes};

/// The key with the data source in the Secret of the user.
const SOURCE_KEY: &str = "K0SMOTRON_KINE_DATASOURCE_URL";

/// The Secret with the credentials, and its keys.
pub(super) fn secret_of(spec: &HostedControlPlaneSpec) -> Option<(&str, &[&str])> {
    match (spec.backend(), spec.kine_source()) {
        (Backend::DataSource, KineSource::Secret(name)) => Some((name, &[SOURCE_KEY])),
        (Backend::ExternalEtcd(external), _) => Some((external.secret()?, &ETCD_FILES)),
        _ => None,
    }
}

impl Reader<'_> {
    /// Refuses a new cluster whose data source would lose the database. The observation has only its digest.
    pub(super) async fn check_place(&self, observed: &mut Observed) -> anyhow::Result<()> {
        let (client, namespace) = (self.hosted.management.context.client(), &self.reconcile.key.namespace);
        if database_in_pod::must_be_on_a_volume(observed)
            && let Ok(Some(Credentials::DataSource(source))) =
                read_credentials(client, namespace, &observed.spec).await?
            && let Some(error) = database_in_pod::outside_the_volumes(observed, &source)
        {
            observed.errors.push(error);
            // Its Secret may lack the label by which Secrets are watched.
            observed.retry = observed.now.checked_add(SignedDuration::from_mins(1)).ok();
        }
        Ok(())
    }

    /// Refuses a new cluster whose prefix in an external etcd is taken. The deletion of the other one does not trigger it.
    pub(super) fn check_prefix(&self, observed: &mut Observed) {
        if observed.storage().external_etcd().is_none() || observed.has_run() {
            return;
        }
        let (cluster, clusters) = (&*self.reconcile.object, &self.hosted.management.clusters);
        let terms = prefixes::terms_of_rivals(cluster);
        let terms: Vec<_> = terms.iter().map(String::as_str).collect();
        let rivals = clusters.find(|it: &Entry<HostedCluster>| prefixes::terms(&it.fact), &terms);
        if let Some(error) = prefixes::taken(cluster, rivals.iter().map(|entry| &entry.fact)) {
            observed.errors.push(error);
            observed.retry = observed.now.checked_add(SignedDuration::from_mins(1)).ok();
        }
    }
}

/// What is known of the data source of a spec.
pub(crate) async fn read_source(
    client: &Client,
    namespace: &str,
    spec: &HostedControlPlaneSpec,
) -> anyhow::Result<Source> {
    let credentials = read_credentials(client, namespace, spec).await?;
    Ok(credentials.map_or_else(Source::Missing, |credentials| Source::of(credentials.as_ref())))
}

/// The credentials if the spec needs any, or what is missing.
pub(in crate::cluster) async fn read_credentials(
    client: &Client,
    namespace: &str,
    spec: &HostedControlPlaneSpec,
) -> anyhow::Result<Result<Option<Credentials>, String>> {
    if let (Backend::DataSource, KineSource::Inline(text)) = (spec.backend(), spec.kine_source()) {
        return Ok(Ok(Some(Credentials::DataSource(text.0.clone()))));
    }
    let Some((name, keys)) = secret_of(spec) else { return Ok(Ok(None)) };
    let secret = reconcile::read_secret(client, namespace, name).await?;
    let mut data = secret.and_then(|secret| secret.data).unwrap_or_default();
    let mut values = Vec::new();
    for key in keys {
        let Some(value) = data.remove(*key).filter(|value| !value.0.is_empty()) else {
            return Ok(Err(format!(
                "Secret {name} with key {key} does not exist; create it in namespace {namespace}"
            )));
        };
        values.push(value);
    }
    if spec.backend() != Backend::DataSource {
        return Ok(Ok(Some(Credentials::Etcd(values))));
    }
    let bytes = values.remove(0).0;
    let text = pki::secret_text(&bytes).filter(|text| !text.is_empty());
    // The digest in the pod template is that of the text as it is stored (H-28), so it is trimmed only for k0s.
    let text = text.map(|text| String::from_utf8(bytes).unwrap_or(text)).ok_or_else(|| {
        format!("key {SOURCE_KEY} of Secret {name} is blank or not valid UTF-8; put the data source there")
    });
    Ok(text.map(|text| Some(Credentials::DataSource(text))))
}
