//! PodDisruptionBudgets, so that draining nodes takes neither the API nor the quorum of etcd away (H-29).

use api::HostedCluster;
use k0s::quorum;
use k8s_openapi::api::policy::v1::PodDisruptionBudget;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use kube::ResourceExt as _;
use kube::api::DynamicObject;
use kube::core::{Selector, SelectorExt as _};
use reconcile::{Cache, Change, Effect, Entry, Key, ObjectId};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::facts::Seen;
use super::hibernation;
use super::labels::{CLUSTER_UID, Component};
use super::names::Names;
use super::observe::Observed;
use super::situation::Situation;
use super::template::Template;
use super::wanted::Wanted;

/// What the cache keeps of a PodDisruptionBudget.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct BudgetFact {
    /// The pods that a budget of a user protects.
    pub selector: Option<LabelSelector>,
}

/// Reads one.
#[allow(clippy::unnecessary_wraps)] // the signature that a cache needs
pub fn fact(mut object: DynamicObject) -> anyhow::Result<BudgetFact> {
    let is_generated = object.labels().contains_key(CLUSTER_UID);
    let selector = object.data.pointer_mut("/spec/selector").filter(|_| !is_generated).map(Value::take);
    Ok(BudgetFact { selector: selector.and_then(|selector| serde_json::from_value(selector).ok()) })
}

/// The clusters to reconcile when a budget changes otherwise than in its status.
pub fn concerned(clusters: Cache<HostedCluster>) -> impl Fn(&Change<BudgetFact>) -> Vec<Key> {
    move |change| {
        let changed = change.differs(|budget| (budget.generation(), budget.labels().clone()));
        let Some(budget) = change.entry().filter(|_| changed) else { return Vec::new() };
        if let Some(cluster) = budget.label(CLUSTER_UID).and(budget.label("cluster")) {
            return vec![Key::new(budget.namespace(), cluster)];
        }
        clusters.list(budget.namespace(), &[]).iter().map(|cluster| cluster.key()).collect()
    }
}

/// The budgets that matter to a cluster.
pub fn read(cache: &Cache<BudgetFact>, seen: &Observed) -> Vec<Seen<BudgetFact>> {
    let (namespace, names) = (&seen.origin.namespace, Names::new(&seen.origin.name));
    let own = [names.control_plane(), names.etcd()];
    let mut all: Vec<_> = own.iter().filter_map(|name| cache.get(&Key::new(&**namespace, &**name))).collect();
    if seen.spec.effective_replicas() > 1 || seen.etcd_pods.len() > 1 {
        let of_a_user = |budget: &Entry<BudgetFact>| budget.fact.selector.is_some();
        all.extend(cache.list(namespace, &[]).into_iter().filter(|budget| of_a_user(budget)));
    }
    all.iter().map(|budget| Seen::of(budget)).collect()
}

/// The budget of the control plane. A single pod has none, because that would only block drains.
pub fn of_control_plane(wanted: &Wanted<'_>) -> Option<DynamicObject> {
    let spec = json!({
        "selector": {"matchLabels": wanted.origin.control_plane_selector()},
        "maxUnavailable": 1,
        "unhealthyPodEvictionPolicy": "AlwaysAllow",
    });
    let helps = wanted.spec.effective_replicas() > 1;
    helps.then(|| object(wanted, &wanted.names.control_plane(), Component::ControlPlane, &spec))?
}

/// The budget of an etcd with so many voting members. It counts these and not the replicas of the StatefulSet, which
/// differ while a member is added or replaced.
pub fn of_etcd(wanted: &Wanted<'_>, members: usize) -> Option<DynamicObject> {
    let spec = json!({
        "selector": {"matchLabels": wanted.origin.etcd_selector()},
        "minAvailable": quorum(members).max(members.saturating_sub(1)),
        "unhealthyPodEvictionPolicy": "IfHealthyBudget",
    });
    (members > 1).then(|| object(wanted, &wanted.names.etcd(), Component::Etcd, &spec))?
}

fn object(wanted: &Wanted<'_>, name: &str, component: Component, spec: &Value) -> Option<DynamicObject> {
    let kind = ("policy/v1", "PodDisruptionBudget");
    wanted.spec.has_budgets().then(|| wanted.origin.object(kind, name, component, json!({"spec": spec})))
}

/// Applies the budgets that help, and deletes the others.
pub fn effects<Action>(situation: &Situation<'_>) -> Vec<Effect<Action>> {
    let (seen, wanted) = (situation.seen, &situation.wanted);
    let record = situation.membership.as_ref().and_then(|membership| membership.record.as_ref());
    let candidates = [
        (of_control_plane(wanted), &situation.template),
        (record.and_then(|record| of_etcd(wanted, record.members.len())), &situation.etcd_template),
    ];
    let is_ours = |budget: &&Seen<BudgetFact>| {
        let was_generated = budget.labels.contains_key(CLUSTER_UID)
            && budget.labels.get("cluster") == Some(&seen.origin.name);
        seen.origin.controls(budget) || (budget.controller.is_none() && was_generated)
    };
    let needed = candidates.into_iter().filter_map(|(object, template)| {
        let (object, template) = (object?, template.as_ref()?);
        let mut others = seen.budgets.iter().filter(|budget| !is_ours(budget));
        // The API server refuses to evict a pod that has two budgets.
        let is_taken = others.any(|other| other.name == object.name_any() || selects(&other.fact, template));
        (!is_taken && !hibernation::applies(seen)).then_some(object)
    });
    let needed: Vec<_> = needed.collect();
    let unneeded =
        seen.budgets.iter().filter(is_ours).filter(|budget| {
            !budget.deleting && needed.iter().all(|object| object.name_any() != budget.name)
        });
    let delete = |budget: &Seen<BudgetFact>| Effect::Delete {
        what: ObjectId::of::<PodDisruptionBudget>(&seen.origin.namespace, &budget.name),
        uid: budget.uid.clone(),
    };
    let deletions: Vec<_> = unneeded.map(delete).collect();
    needed.into_iter().map(Effect::apply).chain(deletions).collect()
}

fn selects(budget: &BudgetFact, template: &Template) -> bool {
    let labels = serde_json::from_value(template.body["metadata"]["labels"].clone()).unwrap_or_default();
    let selector = budget.selector.clone().and_then(|selector| Selector::try_from(selector).ok());
    selector.is_some_and(|selector| selector.matches(&labels))
}
