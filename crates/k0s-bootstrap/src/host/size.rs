//! Data that EC2 would refuse. The contract has no limit, so the fields of the infrastructure object have to tell.

use api::reasons::worker_config::{data_secret_available, events};
use api::worker_config::Platform;
use kube::api::{Api, DynamicObject};
use reconcile::{Event, PublishWhen};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::observe::HostFacts;
use super::{Hosts, Spec};

/// The most user data that EC2 accepts. Other clouds accept more.
const EC2_LIMIT: usize = 16 * 1024;

/// Why EC2 gets the data as it is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Verbatim {
    /// Ignition is never compressed, and this one is not in an object store.
    Ignition,
    /// A pool has no other way for other formats.
    LaunchTemplate,
    /// A machine uses neither the secrets manager nor compression, which is off by default.
    Uncompressed,
}

impl Verbatim {
    /// From the spec of an infrastructure machine or pool.
    pub fn of(spec: &Value, is_ignition: bool) -> Option<Self> {
        let (storage, is_pool) = (&spec["ignition"]["storageType"], spec["awsLaunchTemplate"].is_object());
        if is_ignition {
            (storage == "UnencryptedUserData" || (is_pool && storage.is_null())).then_some(Self::Ignition)
        } else if is_pool {
            Some(Self::LaunchTemplate)
        } else {
            (spec["cloudInit"]["insecureSkipSecretsManager"] == true && spec["uncompressedUserData"] != false)
                .then_some(Self::Uncompressed)
        }
    }
}

fn large<S: Spec>(facts: &HostFacts<S>) -> Option<usize> {
    facts.data.as_ref().map(|data| data.size).filter(|size| *size > EC2_LIMIT)
}

impl Hosts {
    /// Reads the infrastructure object only while a host waits for large data. A failure costs only the warning.
    pub async fn verbatim<S: Spec>(&self, facts: &HostFacts<S>) -> Option<Verbatim> {
        large(facts)?;
        let owner = facts.owner.as_ref().filter(|it| !it.joined && !it.deleting && !it.remote)?;
        let reference = &owner.infrastructure;
        let kind = self.infrastructure.resource(reference)?;
        let api = Api::<DynamicObject>::namespaced_with(self.client.clone(), &facts.config.namespace, &kind);
        let found = api.get(&reference.name).await;
        let found =
            found.inspect_err(|error| tracing::debug!(%error, "cannot read the infrastructure")).ok()?;
        Verbatim::of(&found.data["spec"], facts.config.spec.common().ignition().is_some())
    }
}

/// The size of large data, with the remedy if EC2 will refuse it.
pub fn message<S: Spec>(facts: &HostFacts<S>) -> Option<String> {
    let size = format!("the bootstrap data has {} bytes", large(facts)?);
    let remedy = match facts.verbatim {
        None => return Some(size),
        Some(Verbatim::Ignition) => {
            "use ignition.storageType: ClusterObjectStore in the AWSMachineTemplate or AWSMachinePool"
        }
        Some(_) if facts.config.spec.common().platform() == Platform::Windows => {
            "move large files into the image"
        }
        Some(Verbatim::LaunchTemplate) => {
            "a pool has no uncompressedUserData to turn off, so move large files into the image"
        }
        Some(Verbatim::Uncompressed) => "switch to an AWSMachineTemplate with uncompressedUserData: false",
    };
    Some(format!("{size} and is not compressed, but EC2 accepts only {EC2_LIMIT}; {remedy}"))
}

pub fn warning<S: Spec>(facts: &HostFacts<S>) -> Option<Event> {
    let event = Event::warning(events::USER_DATA_TOO_LARGE, facts.verbatim.and_then(|_| message(facts))?);
    Some(Event { publish: PublishWhen::MessageChanged(data_secret_available::TYPE), ..event })
}
