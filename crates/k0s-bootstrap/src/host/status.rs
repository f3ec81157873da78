//! The conditions and the status that users and Cluster API read.

use api::ConfigStatus;
use api::reasons::worker_config::{data_secret_available as reasons, join_token_valid, ready};
use api::worker_config::ConfigInitialization;
use cluster_api::ValidationError;
use cluster_api::reason::INVALID_SPEC;
use reconcile::{Condition, ConditionStatus};

use super::Spec;
use super::decide::Wait;
use super::observe::{DataFacts, HostFacts};
use super::secret::INPUTS_ANNOTATION;

pub fn available<S: Spec>(facts: &HostFacts<S>) -> Condition {
    Condition::new(reasons::TYPE, true, reasons::AVAILABLE, super::size::message(facts).unwrap_or_default())
}

/// The data does not exist any more, and is not needed.
pub fn joined<S: Spec>() -> Condition {
    let message = format!("{}; its bootstrap data no longer exists and is not created again", S::JOINED);
    Condition::new(reasons::TYPE, true, reasons::JOINED, message)
}

pub fn occupied<S: Spec>(facts: &HostFacts<S>) -> Condition {
    let message = format!(
        "Secret {} belongs to another object; create the config with another name",
        facts.config.name
    );
    Condition::new(reasons::TYPE, false, reasons::DATA_SECRET_GENERATION_FAILED, message)
}

pub fn invalid(errors: &[ValidationError]) -> Condition {
    Condition::new(reasons::TYPE, false, INVALID_SPEC, ValidationError::join(errors))
}

pub fn generating<S: Spec>(facts: &HostFacts<S>) -> Condition {
    let message = format!("creating the bootstrap data in Secret {}", facts.config.name);
    Condition::new(reasons::TYPE, false, reasons::GENERATING, message)
}

pub fn waiting(wait: Wait) -> Condition {
    let (reason, message) = match wait {
        Wait::Cluster(name) => (reasons::WAITING_FOR_CLUSTER, format!("waiting for Cluster {name}")),
        Wait::Infrastructure => {
            (reasons::WAITING_FOR_INFRASTRUCTURE, "waiting for the infrastructure of the Cluster".to_owned())
        }
        Wait::Endpoint => {
            (reasons::WAITING_FOR_ENDPOINT, "waiting for spec.controlPlaneEndpoint of the Cluster".to_owned())
        }
        Wait::Content(missing) => {
            let missing = missing.iter().map(|one| format!("{}: {} does not exist", one.field, one.what));
            (reasons::WAITING_FOR_CONTENT, missing.collect::<Vec<_>>().join("; "))
        }
        Wait::LessContent(why) => (reasons::CONTENT_TOO_LARGE, why),
        Wait::AdaptedJinja(why) => (reasons::LEGACY_JINJA, why),
        Wait::WorkloadCluster(why) => (reasons::WORKLOAD_CLUSTER_UNREACHABLE, why),
    };
    Condition::new(reasons::TYPE, false, reason, message)
}

/// All conditions; `data` is the one about the bootstrap data.
pub fn conditions<S: Spec>(facts: &HostFacts<S>, data: &Condition) -> Vec<Condition> {
    let available = data.status == ConditionStatus::True;
    let reason = if available { ready::READY } else { ready::NOT_READY };
    // Cluster API would list the note about the size among the problems of a healthy Machine.
    let message = if data.reason == reasons::AVAILABLE.name { "" } else { &data.message };
    let mut all = vec![data.clone(), Condition::new(ready::TYPE, available, reason, message)];
    all.extend(token(facts));
    all
}

/// Whether the join token is valid, if there is one.
fn token<S: Spec>(facts: &HostFacts<S>) -> Option<Condition> {
    let expires = facts.data.as_ref()?.token.as_ref()?.expires?;
    Some(if let Some(changed) = changed_endpoint(facts) {
        changed
    } else if expires > facts.now {
        Condition::new(join_token_valid::TYPE, true, join_token_valid::VALID, "")
    } else {
        let message = format!(
            "the join token expired at {expires}; it is extended as soon as the workload cluster answers"
        );
        Condition::new(join_token_valid::TYPE, false, join_token_valid::EXPIRED, message)
    })
}

/// The address is a part of the token, and the host may have that already (I-40).
pub fn changed_endpoint<S: Spec>(facts: &HostFacts<S>) -> Option<Condition> {
    let (data, present) = (facts.data.as_ref()?, facts.endpoint()?);
    let owner = facts.owner.as_ref().filter(|it| !it.joined && !it.deleting)?;
    data.token.as_ref()?.expires?;
    let former = data.endpoint.as_ref().filter(|it| *it != present)?;
    let remedy = if owner.pool {
        format!(
            "annotate Secret {} with {INPUTS_ANNOTATION}=outdated to regenerate the bootstrap data",
            facts.config.name
        )
    } else {
        format!("replace Machine {}", owner.name)
    };
    let message = format!(
        "the join token points to {former}, but the endpoint of the Cluster is now {present}; {remedy}"
    );
    Some(Condition::new(join_token_valid::TYPE, false, join_token_valid::ENDPOINT_CHANGED, message))
}

/// The status without conditions. It always has both the name of the Secret and `dataSecretCreated`, or neither,
/// because Cluster API reports an error if the name is missing. The name stays when the Secret is lost: Cluster API has
/// copied it, and the next Secret has the same one.
pub fn status<S: Spec>(facts: &HostFacts<S>, data: &Condition) -> ConfigStatus {
    let before = &facts.status;
    // The outdated data of a MachinePool stays in use until it is replaced.
    let usable = |found: &DataFacts| data.status == ConditionStatus::True || found.ours && found.complete;
    let created = facts.data.as_ref().is_some_and(usable);
    let name = if created { Some(facts.config.name.clone()) } else { before.data_secret_name.clone() };
    ConfigStatus {
        observed_generation: facts.config.generation,
        initialization: name.is_some().then_some(ConfigInitialization { data_secret_created: Some(true) }),
        data_secret_name: name,
        conditions: Vec::new(),
    }
}
