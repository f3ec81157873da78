//! The value of the label `cluster.x-k8s.io/control-plane` (I-20).
//!
//! Cluster API selects by the empty value, and health checks that were written for k0smotron by `"true"`. Another value on
//! existing Machines would wake up health checks that have never selected them, so only a user changes it.

use api::reasons::k0s_control_plane::events;
use cluster_api::names::LABEL_CONTROL_PLANE;
use kube::ResourceExt;
use kube::api::DynamicObject;
use reconcile::Event;
use serde_json::Value;

use crate::observed::annotations::TEMPLATE;
use crate::observed::{HealthCheck, Observed, OwnMachine};

pub const VALUES: [&str; 2] = ["", "true"];

/// Group, kind and plural.
pub const HEALTH_CHECKS: (&str, &str, &str) =
    ("cluster.x-k8s.io", "MachineHealthCheck", "machinehealthchecks");

impl HealthCheck {
    pub fn of(object: &DynamicObject) -> Self {
        let spec = &object.data["spec"];
        let expressions = spec["selector"]["matchExpressions"].as_array().into_iter().flatten();
        let listed = expressions
            .filter(|it| it["key"] == LABEL_CONTROL_PLANE)
            .filter_map(|it| it["values"].as_array());
        let values = listed.flatten().chain(spec["selector"]["matchLabels"].get(LABEL_CONTROL_PLANE));
        Self {
            name: object.name_any(),
            cluster: spec["clusterName"].as_str().unwrap_or_default().to_owned(),
            values: values.filter_map(Value::as_str).filter_map(known).collect(),
        }
    }
}

fn known(value: &str) -> Option<&'static str> {
    VALUES.into_iter().find(|known| *known == value)
}

fn of_machine(machine: &OwnMachine) -> Option<&'static str> {
    known(machine.object.labels().get(LABEL_CONTROL_PLANE)?)
}

/// The value for a new Machine.
pub fn value(observed: &Observed) -> &'static str {
    let metadata = observed.object.spec.machine_template.metadata.as_ref();
    let chosen = metadata.and_then(|it| known(it.labels.get(LABEL_CONTROL_PLANE)?));
    let labelled = observed.machines.iter().filter_map(|it| Some((it, of_machine(it)?)));
    match labelled.max_by_key(|(machine, value)| (machine.created(), *value)) {
        // A stored Machine's label may differ from that of its template, so there it counts only once it changes.
        Some((newest, value)) => chosen.filter(|_| chosen != of_its_template(newest)).unwrap_or(value),
        None => chosen.unwrap_or_else(|| first_value(observed)),
    }
}

fn of_its_template(machine: &OwnMachine) -> Option<&'static str> {
    let template: Value = serde_json::from_str(machine.annotation(TEMPLATE)?).ok()?;
    known(template["metadata"]["labels"][LABEL_CONTROL_PLANE].as_str()?)
}

fn first_value(observed: &Observed) -> &'static str {
    /// The providers of these kinds find controllers by the empty value.
    const KINDS: [&str; 4] = ["DockerMachine", "DevMachine", "HCloud", "Hetzner"];
    let in_topology = observed.cluster.as_ref().is_some_and(|it| it.topology_version().is_some());
    let is_needed = |value: &str| observed.health_checks.iter().any(|check| check.values == [value]);
    let host = observed.object.spec.infrastructure_ref();
    let needs_empty =
        is_needed("") || host.is_some_and(|(it, _)| KINDS.iter().any(|kind| it.kind.starts_with(kind)));
    if in_topology && (needs_empty || !is_needed("true")) { "" } else { "true" }
}

/// One for each MachineHealthCheck that knows only the other value.
pub fn warnings(observed: &Observed) -> impl Iterator<Item = Event> {
    observed.health_checks.iter().filter_map(|check| {
        let selected = check.values.first()?;
        let staying = observed.machines.iter().filter(|it| !it.object.is_deleting());
        let actual = staying.filter_map(of_machine).find(|value| !check.values.contains(value))?;
        let message = format!(
            "the selector of MachineHealthCheck {} names the value {selected:?} of the label {LABEL_CONTROL_PLANE}, but \
             the controllers have {actual:?}; select by the existence of the label, or set it to {selected:?} in \
             spec.machineTemplate.metadata.labels (with a ClusterClass, in spec.topology.controlPlane.metadata.labels of \
             the Cluster)",
            check.name
        );
        Some(Event::warning(events::HEALTH_CHECK_MISMATCH, message))
    })
}
