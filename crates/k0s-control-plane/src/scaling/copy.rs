//! A new controller that is like one that has joined (I-32).
//!
//! The last spec without findings would be a worse choice: no controller may ever have started with it, and after an
//! upgrade of the manager there may be none.

use std::sync::Arc;

use api::records::COPY_OF;
use api::{K0sConfigSpec, K0sControlPlaneSpec};
use cluster_api::names::ANNOTATION_CLONED_FROM_NAME;
use kube::ResourceExt;
use kube::api::DynamicObject;
use membership::Facts;
use serde_json::{Value, json};
use workload::keys::on_host::KEYRING;

use crate::observed::annotations::{
    AUDIT_RULES, CONFIG, CONFIG_HASH, CREATED_FROM, ENDPOINT_SETTINGS, FORMER_ENDPOINT, NODE_LOCAL_CONFIG,
    TEMPLATE, UNHEALTHY_SINCE,
};
use crate::observed::{Desired, Observed, Original, OwnMachine};
use crate::resources;

/// Of the controllers whose objects still describe them, preferably a healthy one with the newest version.
pub fn original(observed: &Observed) -> Option<&OwnMachine> {
    let minor = |version: k0s::Version| version.numbers()[1];
    let described = observed.joined().filter(|it| {
        it.k0s_config().is_some()
            && !it.has(FORMER_ENDPOINT)
            && observed.running_version(it).map(minor) == it.version().map(minor)
    });
    described.max_by_key(|it| {
        let is_healthy = !it.has(UNHEALTHY_SINCE) && it.mark().is_none() && !it.object.is_deleting();
        (is_healthy, it.version(), it.created(), it.name())
    })
}

/// The observation with a spec that asks for this Machine, whose K0sControllerConfig has `config`. The template is still
/// that of the user's spec.
pub fn asking_for(observed: &Observed, machine: &OwnMachine, mut config: K0sConfigSpec) -> Option<Observed> {
    let (spec, version) = (&observed.object.spec, machine.version()?);
    // An update in place records version and download only on the Machine.
    if let Some(Ok(recorded)) = machine.annotation(CONFIG).map(serde_json::from_str::<K0sConfigSpec>) {
        (config.download_url, config.download_sha256) = (recorded.download_url, recorded.download_sha256);
    }
    let (host, recorded) = (&machine.object.spec.infrastructure_ref, machine.annotation(TEMPLATE));
    let name = machine.infrastructure.as_ref().and_then(|it| it.annotation(ANNOTATION_CLONED_FROM_NAME));
    let reference = name.map(
        |name| json!({"apiGroup": host.api_group, "kind": format!("{}Template", host.kind), "name": name}),
    );
    let mut template =
        Value::Object(recorded.and_then(|text| serde_json::from_str(text).ok()).unwrap_or_default());
    k0s::merge(&mut template, json!({"spec": {"infrastructureRef": reference}}));
    let names_work = observed.errors.iter().all(|error| !error.path.starts_with("spec.machineNaming"));

    let mut k0s = config.cluster_config().ok()?;
    // Keys follow their Secret, even if the original has none yet.
    if observed.keyring.ring().is_some() {
        KEYRING.name_in(&mut k0s, &config.words());
    }

    let mut asking = observed.clone();
    asking.desired = Some(Desired {
        config: k0s,
        settings_for: machine.annotation(ENDPOINT_SETTINGS).and_then(|text| text.parse().ok()),
        kept_ranges: None,
        version,
    });
    Arc::make_mut(&mut asking.object).spec = K0sControlPlaneSpec {
        k0s_config_spec: config,
        // The policy of the original is among its files.
        audit: None,
        machine_template: serde_json::from_value(template).ok()?,
        machine_naming: spec.machine_naming.clone().filter(|_| names_work),
        ..spec.clone()
    };
    Some(asking)
}

/// The copy has the digest of its original, so the two are outdated by the same specs.
pub fn objects(original: &Original, facts: &Facts, name: &str) -> Option<[DynamicObject; 3]> {
    let [clone, mut config, mut machine] = resources::of_machine(&original.observed, facts, name)?;
    config.annotations_mut().insert(COPY_OF.to_owned(), original.machine.clone());
    let source = original.observed.machine(&original.machine)?;
    let (hash, audit) = (source.annotation(CONFIG_HASH), source.annotation(AUDIT_RULES));
    machine.annotations_mut().extend(audit.map(|it| (AUDIT_RULES.to_owned(), it.to_owned())));
    // Without this record, the copy is accepted as it is.
    machine.annotations_mut().remove(NODE_LOCAL_CONFIG);
    machine
        .annotations_mut()
        .extend(source.annotation(NODE_LOCAL_CONFIG).map(|it| (NODE_LOCAL_CONFIG.to_owned(), it.to_owned())));
    for (key, value) in [(CONFIG_HASH, hash.unwrap_or_default()), (CREATED_FROM, "copy")] {
        machine.annotations_mut().insert(key.to_owned(), value.to_owned());
    }
    Some([clone, config, machine])
}
