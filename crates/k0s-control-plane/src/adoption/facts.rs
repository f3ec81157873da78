//! What is known of a controller that we did not install.

use std::collections::BTreeMap;

use api::records::JOINED_AT;
use api::records::adoption::{ADOPT, INSTALLATION, Installation};
use cluster_api::names::{
    ANNOTATION_CONTROL_PLANE_HOOK as HOOK, SECRET_KEY_CERTIFICATE, SECRET_KEY_PRIVATE_KEY,
};
use k0s::{ControlNodeFact, Version};
use k8s_openapi::api::core::v1::Secret;
use kube::ResourceExt;
use kube::api::ObjectMeta;
use serde::{Deserialize, Serialize};
use workload::Reach;
use workload::keys::Purpose;

use crate::observed::{Observed, OwnMachine, annotations};

/// Annotation on a Machine: [`Adopted`] as JSON.
pub const ADOPTED: &str = "k0smotron.io/adopted";

#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Adopted {
    /// What it ran, with the build that `spec.version` of the Machine omits.
    pub version: String,
    /// The name of its EtcdMember. An address does not identify a member that has left.
    pub member: Option<String>,
}

impl OwnMachine {
    pub fn is_hand_made(&self) -> bool {
        self.object.spec.bootstrap.config_ref.is_none()
    }

    /// A deleted Machine whose stored annotations have our hook must still be released.
    pub fn awaits_adoption(&self) -> bool {
        self.is_hand_made() && !self.has(JOINED_AT) && !(self.object.is_deleting() && self.has(HOOK))
    }

    pub fn adopted(&self) -> Option<Adopted> {
        serde_json::from_str(self.annotation(ADOPTED)?).ok()
    }

    /// The adopted version, if that is what a version without a build stands for.
    pub fn adopted_as(&self, given: &Version) -> Option<Version> {
        let adopted: Version = self.adopted()?.version.parse().ok()?;
        (given.build().is_none() && given.numbers() == adopted.numbers()).then_some(adopted)
    }

    pub fn installation(&self) -> Option<Installation> {
        serde_json::from_str(self.infrastructure.as_ref()?.annotation(INSTALLATION)?).ok()
    }

    /// Whether the Machine's infrastructure provider has told all that it will.
    pub fn is_host_known(&self) -> bool {
        let status = self.object.status.as_ref();
        let provisioned = status.and_then(|it| it.initialization.as_ref()?.infrastructure_provisioned);
        let host = self.infrastructure.as_ref().filter(|it| !it.deleting());
        host.is_some_and(|it| provisioned == Some(true) || it.annotation(INSTALLATION).is_some())
    }
}

/// Without `AUTOPILOT_HOSTNAME`, which takes a restart, a ControlNode has the name of its host. All rules expect that of
/// the Machine, so the observation gets it, and actions go back by [`Observed::autopilot_name`].
pub fn name_control_nodes(observed: &mut Observed) {
    let Observed { workload: Reach::Yes(Some(shown)), machines, adoption, .. } = observed else { return };
    for machine in machines.iter().filter(|it| it.is_hand_made()) {
        if shown.control_nodes.iter().any(|node| node.name == machine.name()) {
            continue;
        }
        let has = |address: &String| machine.addresses().any(|it| it.address.eq_ignore_ascii_case(address));
        let free =
            shown.control_nodes.iter_mut().filter(|node| machines.iter().all(|it| it.name() != node.name));
        let mut fitting: Vec<_> = free.filter(|node| node.addresses.iter().any(has)).collect();
        if fitting.len() > 1 {
            // k0s keeps the objects of former controllers, whose addresses may be in use again.
            fitting.retain(|node| has(&node.name));
        }
        let [node] = &mut fitting[..] else { continue };
        let real = std::mem::replace(&mut node.name, machine.name().to_owned());
        let targets = shown.plan.iter_mut().flat_map(|plan| &mut plan.controllers);
        targets.filter(|(name, _)| *name == real).for_each(|(name, _)| name.clone_from(&node.name));
        adoption.control_nodes.insert(node.name.clone(), real);
    }
}

impl Observed {
    /// The name that the ControlNode of a Machine has in the workload cluster.
    pub fn autopilot_name(&self, machine: &str) -> String {
        self.adoption.control_nodes.get(machine).map_or(machine, String::as_str).to_owned()
    }

    pub fn stored_control_node(&self, machine: &str) -> Option<ControlNodeFact> {
        Some(ControlNodeFact { name: self.autopilot_name(machine), ..self.control_node(machine)?.clone() })
    }
}

/// Annotation of the control plane, by users: with any value but `false`, only report what an adoption would do.
pub const REPORT: &str = "k0smotron.io/adoption-report";

/// The suffix of that Secret.
pub const KUBECONFIG: &str = "kubeconfig";

#[derive(Clone, Default)]
pub struct Facts {
    /// The cluster has no ClusterConfig. It is asked only before a controller joins hosts that were not inspected.
    pub lacks_cluster_config: bool,
    /// The Secrets with keys and the kubeconfig, by their suffix.
    pub secrets: BTreeMap<&'static str, UsersSecret>,
    /// The digest of the CA that the API server trusts. It is read only if no host has shown its own.
    pub trusted: Option<Reach<Option<String>>>,
    /// The names of ControlNodes by those of their Machines, where they differ.
    pub control_nodes: BTreeMap<String, String>,
}

#[derive(Clone)]
pub struct UsersSecret {
    pub meta: ObjectMeta,
    /// The digest of its certificate, or why it holds no key pair.
    pub digest: Result<String, String>,
}

impl UsersSecret {
    pub fn of(suffix: &str, secret: Secret) -> Self {
        let data = secret.data.unwrap_or_default();
        let [public, private] = [SECRET_KEY_CERTIFICATE, SECRET_KEY_PRIVATE_KEY]
            .map(|key| data.get(key).map_or_default(|it| &*it.0));
        let checked = if suffix == Purpose::Sa.suffix() {
            pki::check_service_account(public, private)
        } else {
            pki::Ca::parse(public, Some(private)).map(drop)
        };
        let digest = checked.and_then(|()| pki::certificates_digest(public));
        Self { meta: secret.metadata, digest: digest.map_err(|error| error.to_string()) }
    }
}

impl Observed {
    pub fn is_adopting(&self) -> bool {
        let is_on = |key| annotations::is_on(self.object.annotations(), key);
        let awaits_machines = self.machines.is_empty() && !self.is_initialized();
        self.candidates().next().is_some() || (awaits_machines && (is_on(ADOPT) || is_on(REPORT)))
    }

    pub fn candidates(&self) -> impl Iterator<Item = &OwnMachine> {
        self.machines.iter().filter(|it| it.awaits_adoption())
    }
}
