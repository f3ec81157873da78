//! The writes for clusters that the Go implementation has created.
//!
//! Go's objects have the names of ours, but other content. With our configuration its pods would not find their data at
//! their next start. So until a cluster is taken over, no other operation applies to it.

use std::time::Duration;

use api::reasons::cluster::{available, events as event, reconciled};
use api::records::KUBECONFIG_CA_KEY;
use cluster_api::ValidationError;
use cluster_api::names::LABEL_CLUSTER_NAME;
use k8s_openapi::api::core::v1::ConfigMap;
use reconcile::{Effect, Event, Guard, Plan, PublishWhen, Requeue};
use serde_json::{Value, json};
use takeover::hosted::{KEPT, TAKEN_OVER, TakeOverRecord};

use super::{conversion, kept, recognition};
use crate::action::Action;
use crate::certificates::of_go;
use crate::desired::validation;
use crate::hosting_cluster::facts::Hosting;
use crate::hosting_cluster::root_owner::{TAKE_OVER, root_owner};
use crate::observed::facts::{Object, StatefulSetFact};
use crate::observed::labels::{CLUSTER_UID, Component};
use crate::observed::{Observed, go_template};
use crate::plan::{ClusterPlan, remove, until};
use crate::preflight::extent::Extent;
use crate::resources::inventory::Kind;
use crate::resources::template::{
    self, DATA_SOURCE, ENDPOINT, INPUTS, LAYOUT, NETWORK, TRUSTED_CAS, Template,
};
use crate::resources::{self, customise, service};
use crate::situation::Situation;
use crate::storage::claims;
use crate::{hibernation, hosting_cluster};

/// The plan for a cluster that is still to be taken over.
pub fn plan(observed: &Observed) -> Option<ClusterPlan> {
    if !recognition::is_due(observed) {
        return None;
    }
    let report = |message: &str| hosting_cluster::plan::report(observed, reconciled::NOT_TAKEN_OVER, message);
    let mut plan = match check(observed).and_then(|situation| take_over(&situation)) {
        Ok(effects) => {
            let plan = report("taking the cluster over from the Go implementation");
            let message = "the pods of the Go implementation stay until a change reaches them";
            let events = vec![Event::normal(event::TAKEN_OVER, message)];
            Plan { step: "TakeOver", effects, events, ..plan }
        }
        Err(why) => report(&format!(
            "the cluster is not taken over from the Go implementation, and is left unchanged: {why}"
        )),
    };
    // The deletion of a StatefulSet without an owner triggers nothing.
    plan.requeue = Requeue::In(Duration::from_mins(1));
    Some(plan)
}

/// Everything that stands in the way is found before the first write (T-2).
fn check(observed: &Observed) -> Result<Situation<'_>, String> {
    if let Some(why) = &observed.take_over_blocker {
        return Err(why.clone());
    }
    match (Extent::of(observed), &observed.hosting) {
        (Extent::Obstructed(blocker), _) => return Err(blocker.to_string()),
        (_, Hosting::Unusable(_, why)) => return Err(why.clone()),
        (Extent::WithoutRootOwner, _) => {
            let name = observed.names().root_owner();
            let root = root_owner(observed)
                .ok_or(format!("the hosting cluster has no ConfigMap {name}; restore it"))?;
            return Err(format!(
                "the control plane of ConfigMap {name} in the hosting cluster may belong to another \
                 Cluster, such as the original of a restored one; check the hosting cluster's kubeconfig. \
                 If the control plane belongs to this Cluster, take it over with the annotation \
                 {TAKE_OVER}: {}",
                root.labels.get(CLUSTER_UID).unwrap_or(&root.uid)
            ));
        }
        (Extent::Deletion | Extent::FormerCluster | Extent::TakeOver | Extent::Whole, _) => {}
    }
    if let Some(object) = observed.former.first().or(observed.foreign.first().map(|it| &it.object)) {
        return Err(format!(
            "{object} has a name that this cluster needs, but another owner; delete or rename that object"
        ));
    }
    if let errors @ [_, ..] = &validation::errors(observed)[..] {
        return Err(ValidationError::join(errors));
    }
    let situation = Situation::of(observed).map_err(|errors| ValidationError::join(&errors))?;
    let problem = situation.certificates.problem.as_ref().map(|it| &*it.message);
    match problem.or(observed.source.missing()).or(observed.other_database.as_deref()) {
        Some(why) => Err(why.to_owned()),
        None => Ok(situation),
    }
}

/// The Service comes last, because its label says that all the rest is done.
fn take_over(situation: &Situation<'_>) -> Result<Vec<Effect<Action>>, String> {
    let Situation { observed, desired, certificates, .. } = situation;
    let discovered = situation.discovered().ok_or_else(|| {
        format!(
            "Service {} is missing or has no address; run the Go implementation until it has finished \
             creating the cluster",
            desired.service_name()
        )
    })?;
    let mut service = service::service(desired);
    customise::declared(desired, &mut service).map_err(|error| error.to_string())?;

    let mut effects = vec![Effect::AddFinalizer];
    effects.extend(adopt_kubeconfig(observed));
    if let Some(root) =
        root_owner(observed).filter(|it| observed.metadata.is(&it.uid) && !observed.metadata.has_labelled(it))
    {
        let labels = observed.metadata.labels(Component::ControlPlane);
        effects.push(patch(observed, Kind::ConfigMap, root, json!({"metadata": {"labels": labels}})));
    }
    // Without the label they would count as empty substitutes (H-73).
    effects.extend(
        claims::unlabelled(observed, desired).into_iter().map(|it| resources::plan::label(observed, it)),
    );
    for set in recognition::unclaimed(observed) {
        let mut annotations = json!({
            LAYOUT: KEPT,
            INPUTS: conversion::inputs(observed, desired, set),
            TRUSTED_CAS: certificates.digest,
            ENDPOINT: "",
            TAKEN_OVER: record(situation, set).text(),
        });
        let component = if set.name == desired.names.etcd() {
            // Go may have changed the members since we recorded them.
            let members = observed.config_map(&desired.names.etcd_members());
            effects.extend(members.map(|it| remove::<ConfigMap>(observed, &it.name, &it.uid)));
            Component::Etcd
        } else {
            annotations[ENDPOINT] = discovered.digest().into();
            annotations[NETWORK] = desired.config.network().to_string().into();
            annotations[DATA_SOURCE] = hibernation::data_source(observed).into();
            Component::ControlPlane
        };
        let metadata = json!({"labels": observed.metadata.labels(component), "annotations": annotations});
        let before = json!({"labels": set.labels, "annotations": observed.forgotten.get(&set.name)});
        let mut after = before.clone();
        json_patch::merge(&mut after, &metadata);
        let mut body = kept::patch(set, set.fact.replicas).unwrap_or_default();
        if after != before {
            body["metadata"] = metadata;
        }
        effects.extend((!body.is_null()).then(|| patch(observed, Kind::StatefulSet, set, body)));
    }
    if !certificates.due.is_empty() {
        effects
            .push(Effect::Act(Action::MakeKeys { cas: Vec::new(), certificates: certificates.due.clone() }));
    }
    effects.extend([Effect::Act(Action::RecordSpec), Effect::apply(service)]);
    Ok(effects)
}

/// Gives Go's Secret the label by which Secrets are watched, the CA of a hosting cluster, and an owner if a restore from a
/// backup has left it without one.
fn adopt_kubeconfig(observed: &Observed) -> Option<Effect<Action>> {
    let metadata = &observed.metadata;
    let secret = observed.secret(&observed.names().secret("kubeconfig"))?;
    let is_generated = secret.labels.get("component").is_some_and(|it| it == "cluster");
    let mut body = Value::Null;
    if is_generated && secret.owners.is_empty() {
        body["metadata"]["ownerReferences"] = json!([metadata.owner(&secret.name)]);
    }
    if is_generated && !secret.labels.contains_key(LABEL_CLUSTER_NAME) {
        body["metadata"]["labels"][LABEL_CLUSTER_NAME] = json!(metadata.name);
    }
    if observed.shared_ca.is_some() && secret.fact.digests.get(KUBECONFIG_CA_KEY).is_none() {
        body["data"][KUBECONFIG_CA_KEY] = json!(observed.shared_ca);
    }
    (!body.is_null()).then(|| patch(observed, Kind::Secret, secret, body))
}

fn record(
    Situation { observed, desired, certificates, .. }: &Situation<'_>,
    set: &Object<StatefulSetFact>,
) -> TakeOverRecord {
    let former = go_template::record(Some(set));
    let proxy = desired.spec.routing().and(observed.secret(&desired.names.worker_proxy()));
    let cron_job = desired.spec.defragmentation().filter(|_| set.name == desired.names.etcd());
    TakeOverRecord {
        at: former.as_ref().map_or(observed.now, |it| it.at),
        members: recognition::members(observed),
        authorities: certificates.digest.clone().unwrap_or_default(),
        restart_at: desired.restart_at().0.map(str::to_owned),
        cron_job: cron_job.map(|(schedule, rule)| (schedule.to_owned(), rule.to_owned())),
        proxy_until: proxy.and_then(|it| former.and_then(|it| it.proxy_until).or(Some(it.fact.validity?.1))),
    }
}

/// The write for a StatefulSet that stays kept.
pub(crate) fn resize(
    observed: &Observed,
    set: &Object<StatefulSetFact>,
    replicas: i32,
) -> Option<Effect<Action>> {
    Some(patch(observed, Kind::StatefulSet, set, kept::patch(set, replicas)?))
}

/// What comes before the apply that converts a StatefulSet.
pub(crate) fn prepare(situation: &Situation<'_>) -> Vec<Effect<Action>> {
    let observed = situation.observed;
    let prepare = |(set, template): (&Option<Object<StatefulSetFact>>, &Option<Template>)| {
        let (set, template) = set.as_ref().zip(template.as_ref())?;
        // Somebody may have prepared a converted one for the way back, and then stayed with us.
        let is_due = go_template::is_in(set) || set.fact.go.as_ref()?.rolls_itself;
        (is_due && !template::stays(template))
            .then(|| Effect::Act(Action::PrepareConversion(set.name.clone())))
    };
    let sets = [(&observed.etcd, &situation.etcd_template), (&observed.control_plane, &situation.template)];
    sets.into_iter().filter_map(prepare).collect()
}

/// Removes what a conversion has left, and warns of what needs one.
pub(crate) fn declare(plan: &mut ClusterPlan, situation: &Situation<'_>) {
    let observed = situation.observed;
    if observed.metadata.go.is_none() {
        return;
    }
    if observed.status.template.is_none() {
        // It was available under Go, too.
        plan.events.retain(|it| it.reason != available::AVAILABLE);
    }
    if situation.is_rolled_out() {
        plan.independent.extend(
            kept::leftovers(observed).into_iter().map(|it| remove::<ConfigMap>(observed, &it.name, &it.uid)),
        );
    }
    if kept::cron_job_ends(observed) {
        plan.independent.push(Effect::Act(Action::EndCronJob));
    }
    for (from, message) in of_go::warnings(observed, &situation.desired) {
        if from > observed.now {
            plan.requeue = plan.requeue.or_sooner(until(observed, from));
        } else {
            plan.events
                .push(Event { publish: PublishWhen::New, ..Event::warning(event::CONVERSION_DUE, message) });
        }
    }
}

fn patch<F>(observed: &Observed, kind: Kind, object: &Object<F>, patch: Value) -> Effect<Action> {
    let what = kind.id(&observed.metadata.namespace, &object.name);
    Effect::Patch { what, guard: Guard::Version(object.version.clone()), patch }
}
