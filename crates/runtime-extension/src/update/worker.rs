//! What a Machine that waits for an update is to get.
//!
//! Cluster API changes neither the Machine nor its config until the update has ended. If that fails and the user corrects
//! the MachineDeployment, it only announces that the Machine will move on to a newer MachineSet. So the k0s of that
//! MachineSet is installed; otherwise each would wait for the other.

use anyhow::Context as _;
use api::{K0sWorkerConfig, K0sWorkerConfigTemplate};
use cluster_api::{Machine, MachineSet, names};
use k0s::Version;
use k8s_openapi::NamespaceResourceScope;
use kube::api::GetParams;
use kube::core::Request;
use kube::{Client, Resource, ResourceExt as _};
use serde::de::DeserializeOwned;

use super::caller::is_name;
use crate::source::{Source, Target, Template, WithSpec, ours};

pub enum Waiting {
    Worker(Box<Worker>),
    /// Nothing can be installed, and nothing has to be. If two MachineSets differ only in the names of their templates,
    /// Cluster API asks for an update whatever we have answered, also for Machines of other providers.
    ForNothing,
    /// Why the update is impossible.
    InVain(String),
}

#[derive(Clone, Debug)]
pub struct Worker {
    /// The name of its Node.
    pub node: String,
    /// The name of its K0sWorkerConfig.
    pub config: String,
    /// What the Machine and that config ask for.
    pub own: Target,
    /// What the MachineSet to which it will move asks for.
    pub next: Option<Target>,
}

impl Worker {
    pub async fn of(client: &Client, machine: &Machine, source: Option<&Source>) -> anyhow::Result<Waiting> {
        let own = match own_target(machine, source) {
            Ok(own) => own,
            Err(waiting) => return Ok(waiting),
        };
        let node =
            machine.node_name().filter(|name| is_name(name)).context("the Machine has no Node")?.to_owned();
        let config = ours(&machine.spec.bootstrap, "K0sWorkerConfig").unwrap_or_default().to_owned();
        Ok(Waiting::Worker(Box::new(Self { node, config, own, next: next_target(client, machine).await? })))
    }

    pub fn target(&self) -> &Target {
        self.next.as_ref().unwrap_or(&self.own)
    }
}

pub fn own_target(machine: &Machine, source: Option<&Source>) -> Result<Target, Waiting> {
    let of_machine = machine.spec.version.as_deref();
    let target = source
        .map_or_else(|| Err("the Machine has no K0sWorkerConfig".to_owned()), |it| it.target(of_machine));
    target.map_err(|why| {
        let kubelet = machine.kubelet_version();
        let numbers = |text: &str| text.parse::<Version>().ok().map(|version| version.numbers());
        match source.map_or(of_machine, |it| it.version(of_machine)) {
            Some(desired) if numbers(desired) != kubelet.and_then(numbers) => Waiting::InVain(why),
            _ => Waiting::ForNothing,
        }
    })
}

/// `None` if the Machine has no K0sWorkerConfig.
pub async fn source_of(client: &Client, machine: &Machine) -> anyhow::Result<Option<Source>> {
    let Some(name) = ours(&machine.spec.bootstrap, "K0sWorkerConfig") else { return Ok(None) };
    Ok(read::<K0sWorkerConfig, WithSpec<Source>>(client, machine, name).await?.map(|config| config.spec))
}

async fn next_target(client: &Client, machine: &Machine) -> anyhow::Result<Option<Target>> {
    let set = async |name: Option<&String>| match name {
        Some(name) => read::<MachineSet, MachineSet>(client, machine, name).await,
        None => Ok(None),
    };
    let owner =
        machine.owner_references().iter().find(|it| it.kind == "MachineSet" && it.controller == Some(true));
    let Some(present) = set(owner.map(|it| &it.name)).await? else { return Ok(None) };
    let Some(next) = set(present.annotations().get(names::ANNOTATION_MOVE_MACHINES_TO)).await? else {
        return Ok(None);
    };
    let spec = &next.spec.template.spec;
    let Some(name) = ours(&spec.bootstrap, "K0sWorkerConfigTemplate") else { return Ok(None) };
    let template = read::<K0sWorkerConfigTemplate, WithSpec<Template<Source>>>(client, machine, name).await?;
    Ok(template.and_then(|it| it.spec.template.spec.target(spec.version.as_deref()).ok()))
}

/// The fields `T` of an object of kind `K` in the namespace of a Machine.
pub async fn read<K, T>(client: &Client, beside: &Machine, name: &str) -> anyhow::Result<Option<T>>
where
    K: Resource<DynamicType = (), Scope = NamespaceResourceScope>,
    T: DeserializeOwned,
{
    if !is_name(name) {
        return Ok(None);
    }
    let request = Request::new(K::url_path(&(), beside.meta().namespace.as_deref()))
        .get(name, &GetParams::default())?;
    match client.request(request).await {
        Err(kube::Error::Api(status)) if status.code == 404 => Ok(None),
        found => found.map(Some).with_context(|| format!("cannot read {} {name}", K::kind(&()))),
    }
}
