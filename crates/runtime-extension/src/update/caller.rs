//! Which calls are accepted (P-41).
//!
//! Cluster API does not authenticate itself. But it sends the Machine and its config, so a caller that does not know their
//! version, provider ID and download is told nothing, not even whether they exist.

use cluster_api::{Machine, names};
use kube::{Api, ResourceExt as _};
use serde::Deserialize;
use serde_json::value::RawValue;

use super::worker::source_of;
use crate::Extension;
use crate::hook::Hook;
use crate::source::{Source, WithSpec};

#[derive(Deserialize)]
pub struct Request {
    desired: Desired,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Desired {
    machine: SentMachine,
    /// The config of another provider may have any form.
    bootstrap_config: Option<Box<RawValue>>,
}

#[derive(Deserialize)]
struct SentMachine {
    metadata: Name,
    #[serde(default)]
    spec: SentSpec,
}

#[derive(Deserialize)]
struct Name {
    namespace: String,
    name: String,
}

#[derive(Default, Deserialize)]
struct SentSpec {
    version: Option<String>,
    #[serde(rename = "providerID")]
    provider_id: Option<String>,
}

/// The objects as they are in the management cluster.
pub struct Accepted {
    pub machine: Machine,
    /// `None` if the Machine has no K0sWorkerConfig.
    pub source: Option<Source>,
}

impl Request {
    /// The refusal, which is the same for every cause.
    pub fn refusal(&self) -> String {
        let Name { namespace, name } = &self.desired.machine.metadata;
        format!(
            "refused: Machine {namespace:.63}/{name:.253} does not wait for the hook UpdateMachine, or is not as the \
             request describes it; to update it, change the version of its MachineDeployment"
        )
    }

    fn describes_machine(&self, machine: &Machine) -> bool {
        let sent = &self.desired.machine.spec;
        sent.version == machine.spec.version && sent.provider_id == machine.spec.provider_id
    }

    fn describes_config(&self, source: &Source) -> bool {
        let sent = self
            .desired
            .bootstrap_config
            .as_ref()
            .map(|it| serde_json::from_str::<WithSpec<Source>>(it.get()));
        matches!(sent, Some(Ok(config)) if config.spec == *source)
    }
}

/// `None` if the call is refused.
pub async fn accept(extension: &Extension, request: &Request) -> anyhow::Result<Option<Accepted>> {
    let Name { namespace, name } = &request.desired.machine.metadata;
    if !is_name(namespace) || !is_name(name) {
        return Ok(None);
    }
    let _turn = extension.checks.acquire().await?;
    let found = Api::<Machine>::namespaced(extension.client.clone(), namespace).get_opt(name).await?;
    let Some(machine) = found.filter(|it| waits(it) && request.describes_machine(it)) else {
        return Ok(None);
    };
    let source = source_of(&extension.client, &machine).await?;
    Ok(source.as_ref().is_none_or(|it| request.describes_config(it)).then_some(Accepted { machine, source }))
}

/// Whether Cluster API has asked for the update of this Machine.
pub fn waits(machine: &Machine) -> bool {
    let hooks = machine.annotations().get(names::ANNOTATION_PENDING_HOOKS);
    !machine.is_deleting()
        && hooks.is_some_and(|all| all.split(',').any(|it| it == Hook::UpdateMachine.name()))
}

/// Names become a part of a URL, in which other characters could lead to another object.
pub fn is_name(text: &str) -> bool {
    let is_plain = |letter: char| letter.is_ascii_lowercase() || letter.is_ascii_digit();
    text.len() <= 253
        && text.starts_with(is_plain)
        && text.chars().all(|it| is_plain(it) || it == '-' || it == '.')
}
