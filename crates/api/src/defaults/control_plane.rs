//! Effective values of the spec of a K0sControlPlane.

use cluster_api::ContractVersionedObjectReference;
use cluster_api::machine::MachineDeletionSpec;
use k0s::{Storage, Version};

use crate::control_plane::{K0sControlPlaneSpec, MachineSettings, UpdateStrategy};
use crate::duration;

/// The characters of the random part of a name, as Kubernetes generates them.
pub const RANDOM_LETTERS: &[u8] = b"bcdfghjklmnpqrstvwxz2456789";
const NAMING: &str = "{{ .k0sControlPlane.name }}-{{ .random }}";
/// The name of a Machine is the value of a label on its Node.
const LONGEST_NAME: usize = 63;

impl K0sControlPlaneSpec {
    /// Number of controllers. It is at least 1, even in an invalid spec.
    pub fn effective_replicas(&self) -> i32 {
        self.replicas.unwrap_or(1).max(1)
    }

    /// The version as the user wrote it.
    pub fn desired_version(&self) -> Option<&str> {
        self.version.as_deref().filter(|version| !version.is_empty())
    }

    /// The version with its suffix; `None` if it is missing or malformed.
    pub fn k0s_version(&self) -> Option<Version> {
        Some(self.desired_version()?.parse::<Version>().ok()?.completed())
    }

    /// Where the controllers keep their data. If the configuration cannot be read, it is the storage with the strictest
    /// rules for removing a controller, their own etcd.
    pub fn storage(&self) -> Storage {
        let spec = &self.k0s_config_spec;
        spec.cluster_config().map_or(Storage::OwnEtcd, |config| Storage::of(&config, &spec.words()))
    }

    /// The template of the infrastructure machines, and the path of the field that names it.
    pub fn infrastructure_ref(&self) -> Option<(ContractVersionedObjectReference, &'static str)> {
        let template = &self.machine_template;
        if let Some(new) = template.spec.as_ref().and_then(|spec| spec.infrastructure_ref.clone()) {
            let reference =
                ContractVersionedObjectReference { api_group: new.api_group, kind: new.kind, name: new.name };
            return Some((reference, "spec.machineTemplate.spec.infrastructureRef"));
        }
        let old = template.infrastructure_ref.clone()?;
        let of_version = || Some(old.api_version?.split_once('/')?.0.to_owned());
        let reference = ContractVersionedObjectReference {
            api_group: old
                .api_group
                .filter(|group| !group.is_empty())
                .or_else(of_version)
                .unwrap_or_default(),
            kind: old.kind.unwrap_or_default(),
            name: old.name.unwrap_or_default(),
        };
        Some((reference, "spec.machineTemplate.infrastructureRef"))
    }

    /// The settings of the Machines. A time limit in seconds wins over the same one in the older format.
    pub fn machine_settings(&self) -> MachineSettings {
        let mut settings = self.machine_template.spec.clone().unwrap_or_default().settings;
        let (new, old) = (settings.deletion.take().unwrap_or_default(), &self.machine_template.timeouts);
        let limit = |new: Option<i32>, old: &Option<String>| new.or_else(|| seconds(old.as_deref()?));
        let deletion = MachineDeletionSpec {
            node_drain_timeout_seconds: limit(new.node_drain_timeout_seconds, &old.node_drain_timeout),
            node_volume_detach_timeout_seconds: limit(
                new.node_volume_detach_timeout_seconds,
                &old.node_volume_detach_timeout,
            ),
            node_deletion_timeout_seconds: limit(
                new.node_deletion_timeout_seconds,
                &old.node_deletion_timeout,
            ),
        };
        settings.deletion = (deletion != MachineDeletionSpec::default()).then_some(deletion);
        settings
    }

    /// Whether a new version is installed on the hosts that exist.
    pub fn updates_in_place(&self) -> bool {
        self.update_strategy.unwrap_or_default() == UpdateStrategy::InPlace
    }

    /// A warning if an update in place would download k0s from the Internet, although the hosts came with it.
    pub fn download_advice(&self) -> Option<String> {
        let host = self.k0s_config_spec.host();
        (self.updates_in_place() && host.pre_installed_k0s && host.own_download_url().is_none()).then(|| {
            "spec.version: despite preInstalledK0s, an update in place downloads k0s from get.k0sproject.io; if the \
             hosts have no Internet access, set spec.k0sConfigSpec.downloadURL, or use a new image with \
             spec.updateStrategy: Recreate"
                .to_owned()
        })
    }

    /// How many days before their certificates expire Machines are replaced.
    pub fn certificates_expiry_days(&self) -> Option<i32> {
        self.rollout.as_ref()?.before.as_ref()?.certificates_expiry_days
    }

    pub(crate) fn naming_template(&self) -> &str {
        let own = self.machine_naming.as_ref().and_then(|naming| naming.template.as_deref());
        own.filter(|template| !template.is_empty()).unwrap_or(NAMING)
    }

    /// The naming template with its variables replaced. Unknown ones stay, and so make the name invalid.
    pub(crate) fn uncut_machine_name(&self, control_plane: &str, cluster: &str, random: &str) -> String {
        let (mut name, mut rest) = (String::new(), self.naming_template());
        while let Some((before, (variable, after))) =
            rest.split_once("{{").and_then(|(before, after)| Some((before, after.split_once("}}")?)))
        {
            let value = match variable.trim() {
                ".k0sControlPlane.name" => control_plane,
                ".cluster.name" => cluster,
                ".random" => random,
                _ => break,
            };
            name.extend([before, value]);
            rest = after;
        }
        name + rest
    }

    /// Whether [`Self::machine_name`] can have given this name.
    pub fn is_machine_name(&self, control_plane: &str, cluster: &str, name: &str) -> bool {
        let mut parts = (0..name.len()).filter_map(|at| name.get(at..at + 5));
        parts.any(|random| {
            random.bytes().all(|letter| RANDOM_LETTERS.contains(&letter))
                && self.machine_name(control_plane, cluster, random) == name
        })
    }

    /// The name of a new Machine. `random` is five letters or digits.
    pub fn machine_name(&self, control_plane: &str, cluster: &str, random: &str) -> String {
        let name = self.uncut_machine_name(control_plane, cluster, random);
        if name.len() <= LONGEST_NAME {
            return name;
        }
        name.chars().take(LONGEST_NAME.saturating_sub(random.len())).chain(random.chars()).collect()
    }
}

/// Rounds up, because a limit of 0 is no limit.
fn seconds(text: &str) -> Option<i32> {
    let limit = duration::parse(text).filter(|_| !text.is_empty())?;
    Some(i32::try_from(limit.as_nanos().div_ceil(1_000_000_000)).unwrap_or(i32::MAX))
}
