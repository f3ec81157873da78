//! How Machines differ from the spec. What a Machine has no readable record of counts as equal (I-9).

use api::K0sConfigSpec;
use api::records::JOINED_AT;
use cluster_api::names::{
    ANNOTATION_CERTIFICATES_EXPIRY, ANNOTATION_CLONED_FROM_GROUP_KIND, ANNOTATION_CLONED_FROM_NAME,
};
use jiff::{SignedDuration, Timestamp};
use k0s::LeaveLevel;
use kube::ResourceExt;
use membership::Storage;
use serde_json::json;

use super::{content, in_place, node_local};
use crate::adoption::facts::ADOPTED;
use crate::certificates::{self, user_data};
use crate::endpoint::{self, late};
use crate::observed::annotations::{self, CONFIG, CONFIG_HASH, CREATED_FROM, TUNNEL};
use crate::observed::{Observed, OwnMachine, kept};
use crate::resources::server_files;
use crate::{encryption, tunnel};

/// A later release that compares in another way uses another prefix, and then the two do not misread each other.
const HASH_FORMAT: &str = "v1:";
pub const DAY: SignedDuration = SignedDuration::from_hours(24);
/// The default lifetime of the certificates that k0s issues to itself.
pub const CERTIFICATE_LIFETIME: SignedDuration = SignedDuration::from_hours(8760);

/// How one Machine differs from the spec. The texts are those that Cluster API expects in the condition UpToDate.
#[derive(Clone, Debug, Default)]
pub struct Comparison {
    pub version: Option<String>,
    /// URL or checksums of the binary have changed, and nothing else in `k0sConfigSpec` has.
    pub download: bool,
    /// What only a new Machine gets.
    pub others: Vec<String>,
    /// The Machine was created from the present spec, and is outdated all the same.
    pub arrived_outdated: bool,
    /// The Machine's replacement would be outdated at once, too.
    pub repeats: bool,
    /// The Machine's `k0sConfigSpec` cannot be compared.
    pub unknown: bool,
}

impl Comparison {
    pub fn differences(&self) -> Vec<String> {
        let download =
            self.download.then(|| "spec.k0sConfigSpec.downloadURL or downloadSHA256 has changed".to_owned());
        self.version.iter().cloned().chain(download).chain(self.others.iter().cloned()).collect()
    }

    pub fn is_up_to_date(&self) -> bool {
        self.version.is_none() && !self.download && self.others.is_empty()
    }
}

/// The digest of what is written to a host only once. It does not depend on whether defaults are spelled out. The tunnel is
/// compared separately, because its address and port need not be in the spec.
pub fn config_hash(spec: &K0sConfigSpec) -> String {
    let host = spec.host();
    let mut value = json!(K0sConfigSpec { k0s: None, tunneling: None, ..spec.clone() });
    value["k0sInstallDir"] = json!(host.install_dir());
    value["downloadURL"] = json!(host.own_download_url());
    value["provisioner"]["type"] = json!(host.provisioner_type());
    value["provisioner"]["platform"] = json!(host.platform());
    format!("{HASH_FORMAT}{}", workload::digest(k0s::canonical(&value).to_string().as_bytes()))
}

/// Changes whenever anything does from which Machines are made, apart from the content of templates.
pub fn created_from(observed: &Observed) -> String {
    let meta = &observed.object.metadata;
    let cluster = observed.cluster.as_ref().map(|it| json!([it.endpoint(), it.spec.cluster_network]));
    let mut sources = vec![json!(meta.uid), json!(meta.generation), json!(cluster)];
    sources.extend(tunnel::of_new_machines(observed).map(Into::into));
    k0s::digest(&sources.into())
}

/// One for each Machine, in their order.
pub fn compare(observed: &Observed) -> Vec<Comparison> {
    let spec = &observed.object.spec;
    let (hash, source) = (config_hash(&spec.k0s_config_spec), created_from(observed));
    // Until the manifest for the present spec exists, it is not known whether it will be another one.
    let is_known = observed.desired.is_some() && tunnel::blocker(observed).is_none();
    let tunnel = tunnel::of_new_machines(observed);
    let one = |machine: &OwnMachine| {
        let has_other_tunnel = is_known && machine.annotation(TUNNEL) != tunnel.as_deref();
        let mut found = with_spec(observed, machine, &hash, has_other_tunnel);
        // An older k0s that was installed before is updated in place, which needs no replacement.
        let is_curable = spec.updates_in_place() && machine.version() == spec.k0s_version();
        let differs = (found.version.is_some() && !is_curable) || found.download || !found.others.is_empty();
        let is_of_present_spec = machine.annotation(CREATED_FROM) == Some(&source);
        found.repeats = differs && is_of_present_spec;
        // Content and keys change without the spec, so this is no sign of a loop.
        found.others.extend(content::change(observed, machine));
        found.others.extend(encryption::change(observed, machine));
        found.others.extend(user_data::change(observed, machine));
        found.others.extend(certificates::change(observed, machine));
        for (at, why) in rollout_times(observed, machine).into_iter().filter(|(at, _)| *at <= observed.now) {
            found.repeats |= why == Deadline::Certificates
                && !machine.has(ANNOTATION_CERTIFICATES_EXPIRY)
                && at.duration_since(machine.created()) < DAY;
            found.others.push(why.message().to_owned());
        }
        found.arrived_outdated = found.repeats && is_of_present_spec;
        found
    };
    observed.machines.iter().map(one).collect()
}

fn with_spec(observed: &Observed, machine: &OwnMachine, hash: &str, has_other_tunnel: bool) -> Comparison {
    let spec = &observed.object.spec;
    let versions = in_place::other_version(observed, machine).zip(spec.k0s_version());
    let mut found = Comparison {
        version: versions.map(|(is, desired)| format!("Version {is}, {desired} required")),
        ..Comparison::default()
    };
    if let Some((clone, (template, field))) = machine.infrastructure.as_ref().zip(spec.infrastructure_ref()) {
        let differs = |key, desired: &str| clone.annotation(key).is_some_and(|is| is != desired);
        let kind = format!("{}.{}", template.kind, template.api_group);
        if differs(ANNOTATION_CLONED_FROM_NAME, &template.name)
            || differs(ANNOTATION_CLONED_FROM_GROUP_KIND, &kind)
        {
            found.others.push(format!("{field} has changed"));
        }
    }
    match machine.annotation(CONFIG_HASH).filter(|is| is.starts_with(HASH_FORMAT)) {
        None => found.unknown = true,
        Some(is) if is == hash => {}
        Some(is) if with_former_download(&spec.k0s_config_spec, machine).as_deref() == Some(is) => {
            found.download = true;
        }
        Some(_) => found.others.push("spec.k0sConfigSpec has changed".to_owned()),
    }
    if !found.unknown && has_other_tunnel {
        found.others.push("spec.k0sConfigSpec.tunneling has changed".to_owned());
    }
    found.others.extend(late::change(observed, machine));
    found.others.extend(server_files::audit_change(observed, machine));
    if node_local::needs_new_machine(observed, machine) {
        found.others.push(
            "a part of spec.k0sConfigSpec.k0s has changed that k0s reads only from its file".to_owned(),
        );
    }
    found
}

/// The digest that the spec would have with the download of this Machine.
fn with_former_download(spec: &K0sConfigSpec, machine: &OwnMachine) -> Option<String> {
    let K0sConfigSpec { download_url, download_sha256, .. } =
        serde_json::from_str(machine.annotation(CONFIG)?).ok()?;
    Some(config_hash(&K0sConfigSpec { download_url, download_sha256, ..spec.clone() }))
}

/// What makes a Machine outdated by time alone.
#[derive(Clone, Copy, PartialEq)]
pub enum Deadline {
    RolloutAfter,
    Certificates,
}

impl Deadline {
    fn message(self) -> &'static str {
        match self {
            Self::RolloutAfter => "it is older than spec.rollout.after",
            Self::Certificates => "its certificates expire within spec.rollout.before.certificatesExpiryDays",
        }
    }
}

/// When time alone makes a Machine outdated, and why.
pub fn rollout_times(observed: &Observed, machine: &OwnMachine) -> Vec<(Timestamp, Deadline)> {
    let spec = &observed.object.spec;
    let after = spec.rollout.as_ref().and_then(|rollout| Some(rollout.after.as_ref()?.0));
    let after = after.filter(|after| machine.created() < *after).map(|at| (at, Deadline::RolloutAfter));
    after
        .into_iter()
        .chain(replaced_for_expiry(observed, machine).map(|at| (at, Deadline::Certificates)))
        .collect()
}

/// When `certificatesExpiryDays` makes a Machine outdated. The better estimate in `certificates` is not used, because
/// it would replace moved Machines when the manager is upgraded.
pub fn replaced_for_expiry(observed: &Observed, machine: &OwnMachine) -> Option<Timestamp> {
    let days = observed.object.spec.certificates_expiry_days()?;
    let due = certificates_expiry(machine)?.checked_sub(DAY.checked_mul(days)?).ok()?;
    // An adoption replaces nothing at once.
    let adopted = annotations::time(machine.object.annotations(), JOINED_AT).filter(|_| machine.has(ADOPTED));
    adopted.and_then(|at| at.checked_add(DAY).ok()).max(Some(due))
}

/// k0s issues its certificates again at each start, so they expire no sooner than this.
fn certificates_expiry(machine: &OwnMachine) -> Option<Timestamp> {
    let lifetime =
        machine.k0s_config().and_then(|it| it.text("api.ca.certificatesExpireAfter")?.parse().ok());
    annotations::time(machine.object.annotations(), ANNOTATION_CERTIFICATES_EXPIRY)
        .or_else(|| machine.created().checked_add(lifetime.unwrap_or(CERTIFICATE_LIFETIME)).ok())
}

/// Whether a rollout can end: it removes neither the only database nor the endpoint, and a single controller can leave.
pub fn can_be_replaced(observed: &Observed) -> bool {
    let (spec, storage) = (&observed.object.spec, observed.storage());
    let mut versions =
        observed.joined().filter_map(|it| observed.running_version(it)).chain(spec.k0s_version());
    let stops_first = storage.is_etcd() && versions.any(|it| LeaveLevel::of(&it) == LeaveLevel::L2);
    storage != Storage::Local
        && !(stops_first && spec.effective_replicas() == 1)
        && observed.joined().all(|it| endpoint::held_by(observed, it).is_none())
}

/// Whether k0s takes a part of its configuration from the running cluster.
pub fn is_dynamic(observed: &Observed) -> bool {
    kept::is_dynamic(&observed.object.spec.k0s_config_spec)
}
