//! The Secret with the data.

use std::collections::BTreeMap;

use anyhow::bail;
use bootstrap_data::{NodeSetup, to_json};
use cluster_api::names::{LABEL_CLUSTER_NAME, SECRET_KEY_FORMAT, SECRET_KEY_VALUE, SECRET_TYPE};
use k8s_openapi::ByteString;
use k8s_openapi::api::core::v1::Secret;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;
use kube::Resource as _;
use kube::api::DynamicObject;
use reconcile::{LARGEST_SECRET, ObjectId, Reconcile};
use serde_json::json;
use workload::keys::on_host::ENCRYPTION_KEYS;

use super::act::labels;
use super::content::Data;
use super::observe::{ConfigFacts, HostFacts};
use super::parts::Parts;
use super::token::TokenRecord;
use super::{Hosts, Spec};

/// The key of the Secret with the data as JSON, which RemoteMachines run, and in which the join token is found again.
pub const SETUP_KEY: &str = "setup";

/// Annotation on the Secret of a MachinePool: a digest of the version and the spec that its data stands for.
pub const INPUTS_ANNOTATION: &str = "k0smotron.io/bootstrap-inputs";

/// Annotation on the Secret of a MachinePool: the k0s version among those inputs.
pub const VERSION_ANNOTATION: &str = "k0smotron.io/bootstrap-version";

/// Annotation on the Secret of a MachinePool: the name of the copy for a new version, until the pool refers to it.
pub const NEXT_ANNOTATION: &str = "k0smotron.io/next-data-secret";

/// Annotation on the Secret of a worker: the endpoint to which its join token leads.
pub const ENDPOINT_ANNOTATION: &str = "k0smotron.io/join-token-endpoint";

/// Data that is ready to be stored.
pub struct Rendered {
    pub setup: NodeSetup,
    pub format: &'static str,
    pub text: pki::SecretBytes,
    /// The annotations that only the Secret of a MachinePool has.
    pub of_pool: BTreeMap<String, String>,
    /// The referenced content in it, which a control plane may follow.
    pub content: Option<workload::ContentDigests>,
    /// The value of [`ENCRYPTION_KEYS`].
    pub keys: Option<String>,
}

impl Rendered {
    /// Fails with the largest field if the API server would refuse the Secret.
    pub fn check_size(&self, parts: &Parts<'_>, contents: &Data) -> anyhow::Result<()> {
        let size = self.text.len() + self.format.len() + to_json(&self.setup).len();
        if size <= LARGEST_SECRET {
            return Ok(());
        }
        let spec = &parts.spec;
        let inline = spec.files.iter().enumerate().filter_map(|(index, file)| {
            Some((file.content.as_deref()?.len(), format!("spec.files[{index}].content")))
        });
        let commands = [("pre", spec.pre_k0s_commands), ("post", spec.post_k0s_commands)]
            .map(|(when, all)| (all.iter().map(String::len).sum(), format!("spec.{when}K0sCommands")));
        let referenced = contents.iter().map(|(field, content)| (content.len(), field.clone()));
        let (largest, field) = referenced.chain(inline).chain(commands).max().unwrap_or_default();
        bail!(
            "{field} has {largest} bytes; the bootstrap Secret holds all content in two forms, so it would have {size} \
             bytes, and the limit is {LARGEST_SECRET}; put large files into the host's image, or download them in \
             preK0sCommands"
        )
    }
}

impl Hosts {
    /// Creates the Secret with the data.
    pub async fn store<S: Spec>(
        reconcile: &Reconcile<S::Kind>,
        facts: &HostFacts<S>,
        data: &Rendered,
        token: Option<&TokenRecord>,
    ) -> anyhow::Result<bool> {
        let config = &facts.config;
        let object = data_secret(facts, token, data)?;
        if !reconcile.create(&object).await? {
            bail!(
                "Secret {}/{} exists and has no label {LABEL_CLUSTER_NAME}; create the config with another name",
                config.namespace,
                config.name
            );
        }
        Ok(true)
    }

    /// Replaces the data in the Secret. If this were an apply, the next apply of the token's annotations would remove
    /// the data.
    pub async fn replace<S: Spec>(
        reconcile: &Reconcile<S::Kind>,
        facts: &HostFacts<S>,
        data: &Rendered,
        token: &TokenRecord,
    ) -> anyhow::Result<bool> {
        let Some(former) = &facts.data else { return Ok(false) };
        let DynamicObject { metadata, data: body, .. } = data_secret(facts, Some(token), data)?;
        let patch = json!({
            "metadata": {"labels": metadata.labels, "annotations": metadata.annotations},
            "data": body["data"],
        });
        reconcile.patch(&id(facts), &former.uid, &patch).await
    }
}

/// The config as the owner of its Secret.
pub fn as_owner<S: Spec>(config: &ConfigFacts<S>) -> OwnerReference {
    OwnerReference {
        api_version: S::Kind::api_version(&()).into_owned(),
        kind: S::Kind::kind(&()).into_owned(),
        name: config.name.clone(),
        uid: config.uid.clone(),
        controller: Some(true),
        block_owner_deletion: None,
    }
}

/// The Secret of a config.
pub fn id<S: Spec>(facts: &HostFacts<S>) -> ObjectId {
    ObjectId::of::<Secret>(&facts.config.namespace, &facts.config.name)
}

/// The Secret with the data. It has the name of the config, so that it is found again after `clusterctl move`.
fn data_secret<S: Spec>(
    facts: &HostFacts<S>,
    record: Option<&TokenRecord>,
    data: &Rendered,
) -> anyhow::Result<DynamicObject> {
    let config = &facts.config;
    let mut labels = labels(facts);
    let mut annotations = record.map_or_default(TokenRecord::annotations);
    if let Some(metadata) = config.spec.common().secret_metadata {
        labels.extend(metadata.labels.clone());
        annotations.extend(metadata.annotations.clone());
    }
    annotations.extend(facts.shell_arguments().then(|| (takeover::args::MARK.to_owned(), "true".to_owned())));
    let endpoint = facts.endpoint().filter(|_| S::ROLE == k0s::Role::Worker);
    annotations.extend(endpoint.map(|it| (ENDPOINT_ANNOTATION.to_owned(), it.to_owned())));
    annotations.extend(data.of_pool.clone());
    annotations.extend(
        data.content.as_ref().map(|it| (workload::REFERENCED_CONTENT.to_owned(), json!(it).to_string())),
    );
    annotations.extend(data.keys.clone().map(|fingerprint| (ENCRYPTION_KEYS.to_owned(), fingerprint)));
    let setup = to_json(&data.setup);
    let data = [
        (SECRET_KEY_VALUE, data.text.expose()),
        (SECRET_KEY_FORMAT, data.format.as_bytes()),
        (SETUP_KEY, setup.expose()),
    ];
    let data: BTreeMap<&str, ByteString> =
        data.into_iter().map(|(key, bytes)| (key, ByteString(bytes.to_vec()))).collect();
    let object = json!({
        "apiVersion": "v1",
        "kind": "Secret",
        "metadata": {
            "name": config.name,
            "namespace": config.namespace,
            "labels": labels,
            "annotations": annotations,
            "ownerReferences": [as_owner(config)],
        },
        "type": SECRET_TYPE,
        "data": data,
    });
    Ok(serde_json::from_value(object)?)
}
