//! The objects of a new controller: infrastructure machine, K0sControllerConfig and Machine.

pub mod label;
pub mod server_files;

use std::collections::BTreeMap;

use api::defaults::RANDOM_LETTERS;
use api::records::founder::RESTORES_FROM;
use api::shared::LabelsAndAnnotations;
use api::{K0sConfigSpec, K0sControllerConfig, K0sControllerConfigSpec};
use base64::Engine as _;
use cluster_api::names::{
    ANNOTATION_CLONED_FROM_GROUP_KIND, ANNOTATION_CLONED_FROM_NAME, ANNOTATION_CONTROL_PLANE_HOOK,
    ANNOTATION_PAUSED, ANNOTATION_REMEDIATION_FOR, ANNOTATION_REMEDIATION_IN_PROGRESS, FINALIZER_MACHINE,
    LABEL_CLUSTER_NAME, LABEL_CONTROL_PLANE, LABEL_CONTROL_PLANE_NAME, LABEL_WATCH_FILTER,
};
use cluster_api::{Bootstrap, Cluster, ContractVersionedObjectReference as Reference, Machine, MachineSpec};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;
use kube::api::{ApiResource, DynamicObject, GroupVersionKind};
use kube::{Resource, ResourceExt};
use membership::Facts;
use reconcile::{Effect, Guard, ObjectId};
use serde_json::{Value, json};
use workload::keys;

use crate::action::Action;
use crate::certificates::user_data;
use crate::desired::refused;
use crate::observed::annotations::{
    self, AUDIT_RULES, CONFIG, CONFIG_HASH, CREATED_FROM, ENDPOINT_SETTINGS, FIXED, NODE_LOCAL_CONFIG,
    TEMPLATE, TUNNEL,
};
use crate::observed::{Observed, WORKER_ENABLED};
use crate::rollout::{content, machine_template, node_local, up_to_date};
use crate::scaling::placement;
use crate::tunnel;

/// All annotations of an object together may have 256 KiB.
const LONGEST_RECORD: usize = 100 * 1024;

/// The owner that controls a Machine.
pub fn controller_of(machine: &Machine) -> Option<&OwnerReference> {
    machine.owner_references().iter().find(|owner| owner.controller == Some(true))
}

/// The control plane as the owner that controls an object.
pub fn as_controller(observed: &Observed) -> OwnerReference {
    OwnerReference { controller: Some(true), ..observed.object.owner_ref(&()).unwrap_or_default() }
}

pub fn desired_keys(observed: &Observed, cluster: &Cluster) -> keys::DesiredKeys {
    let metadata = observed.object.spec.kubeconfig_secret_metadata.clone().unwrap_or_default();
    keys::DesiredKeys {
        cluster: cluster.name_any(),
        cluster_uid: cluster.uid().unwrap_or_default(),
        owner: as_controller(observed),
        watch_filter: observed.object.labels().get(LABEL_WATCH_FILTER).cloned(),
        in_use: observed.is_initialized()
            || observed.is_adopting()
            || !observed.machines.is_empty()
            || !observed.others.is_empty(),
        endpoint: cluster.endpoint().cloned(),
        labels: metadata.labels,
        annotations: metadata.annotations,
        route: None,
    }
}

/// A name with five random characters, as Kubernetes generates them.
pub fn new_name(observed: &Observed) -> String {
    let letter = |byte: &u8| char::from(RANDOM_LETTERS[usize::from(*byte) % RANDOM_LETTERS.len()]);
    let random: String = observed.seed.to_le_bytes()[..5].iter().map(letter).collect();
    observed.object.spec.machine_name(&observed.object.name_any(), observed.cluster_name(), &random)
}

/// The objects in the order in which they are created, so that a Machine never lacks what it refers to.
pub fn of_machine(observed: &Observed, facts: &Facts, name: &str) -> Option<[DynamicObject; 3]> {
    let (spec, desired, template) =
        (&observed.object.spec, observed.desired.as_ref()?, observed.template.as_ref().ok()?);
    let version = Some(desired.version.to_string());
    let reference = |of: &ApiResource| Reference {
        api_group: of.group.clone(),
        kind: of.kind.clone(),
        name: name.to_owned(),
    };

    let ApiResource { group, version: api_version, kind, .. } = &template.resource;
    let clone_kind =
        ApiResource::from_gvk(&GroupVersionKind::gvk(group, api_version, kind.trim_end_matches("Template")));
    let body = &template.entry.fact;
    let inherited = serde_json::from_value(body["metadata"].clone()).unwrap_or_default();
    let mut clone = object(observed, &clone_kind, name, inherited, body.get("spec").unwrap_or(&json!({})));
    set(clone.annotations_mut(), ANNOTATION_CLONED_FROM_NAME, template.entry.name());
    set(clone.annotations_mut(), ANNOTATION_CLONED_FROM_GROUP_KIND, format!("{kind}.{group}"));

    let config_kind = ApiResource::erase::<K0sControllerConfig>(&());
    let config = server_files::add_files(observed, &desired.config, desired.spec_of(spec, name));
    let config_spec = K0sControllerConfigSpec { version: version.clone(), config };
    let config = object(observed, &config_kind, name, LabelsAndAnnotations::default(), &json!(config_spec));

    let settings = spec.machine_settings();
    let machine_spec = MachineSpec {
        cluster_name: observed.cluster_name().to_owned(),
        bootstrap: Bootstrap { config_ref: Some(reference(&config_kind)), data_secret_name: None },
        infrastructure_ref: reference(&clone_kind),
        version,
        provider_id: None,
        failure_domain: placement::next_domain(observed, facts),
        deletion: settings.deletion,
        readiness_gates: settings.readiness_gates,
        taints: settings.taints,
    };
    let (machine_kind, machine_spec) =
        (ApiResource::erase::<Machine>(&()), k0s::without_empty(json!(machine_spec))?);
    let mut machine = object(observed, &machine_kind, name, LabelsAndAnnotations::default(), &machine_spec);
    machine.metadata.owner_references = Some(vec![as_controller(observed)]);
    // Cluster API would spend a reconcile on adding it, and reconciles a Machine only once a second.
    machine.metadata.finalizers = Some(vec![FINALIZER_MACHINE.to_owned()]);
    if k0s::is_workerish(&spec.k0s_config_spec.words()) {
        set(machine.labels_mut(), WORKER_ENABLED, "true");
    }
    let annotations = machine.annotations_mut();
    set(annotations, ANNOTATION_CONTROL_PLANE_HOOK, "");
    set(annotations, TEMPLATE, machine_template::record(spec).to_string());
    set(annotations, FIXED, refused::fixed(spec.storage(), &desired.config).to_string());
    set(annotations, CREATED_FROM, up_to_date::created_from(observed));
    let remediation = observed.object.annotations().get(ANNOTATION_REMEDIATION_IN_PROGRESS).cloned();
    let restore = observed.restore.record.run.as_ref().filter(|_| observed.awaits_founder());
    let records = config_records(&spec.k0s_config_spec).into_iter().chain([
        (ANNOTATION_REMEDIATION_FOR, remediation),
        (RESTORES_FROM, restore.map(|run| run.secret(&observed.object))),
        (
            workload::REFERENCED_CONTENT,
            content::references(&observed.object).first().map(|_| content::PENDING.to_owned()),
        ),
        (NODE_LOCAL_CONFIG, Some(node_local::digest(observed))),
        (api::records::CA_KEYS_IN_DATA, user_data::record(observed)),
        (AUDIT_RULES, server_files::audit_record(spec)),
        (keys::on_host::ENCRYPTION_KEYS, observed.keyring.ring().map(pki::KeyringFact::fingerprint)),
        (TUNNEL, tunnel::of_new_machines(observed)),
        (ENDPOINT_SETTINGS, desired.settings_for.as_ref().map(ToString::to_string)),
    ]);
    annotations.extend(records.filter_map(|(key, value)| Some((key.to_owned(), value?))));
    Some([clone, config, machine])
}

/// Makes the Machine that was just created the controller of its config, which the bootstrap provider waits for. Cluster API
/// does that only in its second reconcile, a second later. Our own reference stays, so it still writes the final owners.
pub fn hand_over_config(observed: &Observed) -> Option<Effect<Action>> {
    let (name, _) = annotations::creating(observed.object.annotations())?;
    let machine =
        observed.machine(name).filter(|it| !it.object.is_deleting() && !it.has(ANNOTATION_PAUSED))?;
    let ours = observed.object.owner_ref(&())?;
    let config = machine.config.as_ref().filter(|it| matches!(it.owners(), [only] if *only == ours))?;
    let controller = OwnerReference { controller: Some(true), ..machine.object.owner_ref(&())? };
    Some(Effect::Patch {
        what: ObjectId::of::<K0sControllerConfig>(observed.namespace(), config.name()),
        guard: Guard::Version(config.version().to_owned()),
        patch: json!({ "metadata": { "ownerReferences": [ours, controller] } }),
    })
}

/// The annotations that say with which `k0sConfigSpec` a Machine runs.
pub fn config_records(spec: &K0sConfigSpec) -> [(&'static str, Option<String>); 2] {
    // The k0s configuration is not compared, and may contain the password of a database.
    let mut recorded = K0sConfigSpec { k0s: None, ..spec.clone() };
    // Its presence tells readers that this is v1beta2.
    recorded.provisioner.get_or_insert_default();
    let recorded = Some(json!(recorded).to_string()).filter(|text| text.len() <= LONGEST_RECORD);
    [(CONFIG_HASH, Some(up_to_date::config_hash(spec))), (CONFIG, recorded)]
}

fn set(map: &mut BTreeMap<String, String>, key: &str, value: impl Into<String>) {
    map.insert(key.to_owned(), value.into());
}

/// The control plane is a plain owner, because Cluster API makes the Machine the controller of the other two.
fn object(
    observed: &Observed,
    kind: &ApiResource,
    name: &str,
    inherited: LabelsAndAnnotations,
    spec: &Value,
) -> DynamicObject {
    let control_plane = &observed.object;
    let given = machine_template::metadata(observed);
    let mut object =
        DynamicObject::new(name, kind).within(observed.namespace()).data(json!({ "spec": spec }));
    object.metadata.owner_references = Some(Vec::from_iter(control_plane.owner_ref(&())));
    object.annotations_mut().extend(inherited.annotations.into_iter().chain(given.annotations));
    let labels = object.labels_mut();
    labels.extend(inherited.labels.into_iter().chain(given.labels));
    set(labels, LABEL_CLUSTER_NAME, observed.cluster_name());
    set(labels, LABEL_CONTROL_PLANE, label::value(observed));
    set(labels, LABEL_CONTROL_PLANE_NAME, label_value(&control_plane.name_any()));
    if let Some(filter) = control_plane.labels().get(LABEL_WATCH_FILTER) {
        set(labels, LABEL_WATCH_FILTER, filter);
    }
    object
}

/// A name that is too long for a label is replaced by its FNV-1a hash, in the form that Cluster API looks for.
pub fn label_value(name: &str) -> String {
    if name.len() <= 63 {
        return name.to_owned();
    }
    let hash =
        name.bytes().fold(0x811c_9dc5_u32, |hash, byte| (hash ^ u32::from(byte)).wrapping_mul(0x0100_0193));
    format!("hash_{}_z", base64::engine::general_purpose::URL_SAFE_NO_PAD.encode(hash.to_be_bytes()))
}
