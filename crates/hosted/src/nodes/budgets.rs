//! PodDisruptionBudgets, so that draining nodes takes away neither the API, nor the quorum of etcd (H-29), nor the only copy
//! of the data (H-155).

use k8s_openapi::api::policy::v1::PodDisruptionBudget;
use kube::ResourceExt as _;
use kube::core::{Selector, SelectorExt as _};
use reconcile::{Effect, ObjectId};

use super::only_copy;
use crate::desired::Desired;
use crate::observed::Observed;
use crate::observed::facts::{BudgetFact, Object};
use crate::observed::members_record::MembersRecord;
use crate::preflight::mode;
use crate::resources::policies;
use crate::resources::template::Template;

/// Applies the budgets that help, and deletes the others.
pub fn effects<Action>(
    observed: &Observed,
    desired: &Desired<'_>,
    record: Option<&MembersRecord>,
    [template, etcd_template]: [Option<&Template>; 2],
) -> Vec<Effect<Action>> {
    let of_etcd = record.and_then(|record| policies::budget_of_etcd(desired, record.members.len()));
    let mut candidates = [(policies::budget_of_control_plane(desired), template), (of_etcd, etcd_template)];
    if only_copy::is_pinned(observed) {
        candidates[usize::from(desired.runs_etcd())].0 =
            policies::budget_of_only_copy(desired, only_copy::removed(observed));
    }
    let is_ours = |budget: &&Object<BudgetFact>| observed.metadata.ownership(budget).is_generated();
    let needed = candidates.into_iter().filter_map(|(object, template)| {
        let (object, template) = (object?, template?);
        let mut others = observed.budgets.iter().filter(|budget| !is_ours(budget));
        // The API server refuses to evict a pod that has two budgets.
        let is_taken = others.any(|other| other.name == object.name_any() || selects(&other.fact, template));
        (!is_taken && !mode::is_down(observed)).then_some(object)
    });
    let needed: Vec<_> = needed.collect();
    let unneeded =
        observed.budgets.iter().filter(is_ours).filter(|budget| {
            !budget.deleting && needed.iter().all(|object| object.name_any() != budget.name)
        });
    let delete = |budget: &Object<BudgetFact>| Effect::Delete {
        what: ObjectId::of::<PodDisruptionBudget>(&observed.metadata.namespace, &budget.name),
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
