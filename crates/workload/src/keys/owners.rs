//! Generated CAs get their owner back after a restore (K-38), and kubeconfigs that are kept get their metadata.

use cluster_api::names::SECRET_TYPE;
use k8s_openapi::api::core::v1::Secret;
use reconcile::{Effect, Guard, ObjectId, Tie};
use serde_json::json;

use super::{DesiredKeys, ISSUED_FOR, KeyFacts, Purpose};

/// Annotation: the control plane for which a CA was generated. Without an owner, nothing else tells it from a CA of the
/// user, which may have the same name, type and labels.
pub(super) const GENERATED_FOR: &str = "k0smotron.io/generated-for";

/// The patches that repair the owners of generated CAs, and mark stored ones that lack the mark of a generated CA.
pub fn take_back_cas<Action>(desired: &DesiredKeys, facts: &KeyFacts) -> Vec<Effect<Action>> {
    let owner = &desired.owner;
    let patch = |purpose: Purpose| {
        let name = purpose.secret(&desired.cluster);
        let (meta, _) = facts.0.get(&name)?;
        let what = ObjectId::of::<Secret>(meta.namespace.as_deref().unwrap_or_default(), &name);
        let owners = meta.owner_references.as_deref().unwrap_or_default();
        let mark = |what, name: Option<&str>| Effect::Patch {
            what,
            guard: Guard::Uid(meta.uid.clone().unwrap_or_default()),
            patch: json!({"metadata": {"annotations": {GENERATED_FOR: name}}}),
        };
        if meta.annotations.as_ref().and_then(|all| all.get(GENERATED_FOR)) == Some(&owner.name) {
            // A user has kept it from a cluster of the same name, so it is theirs.
            let is_kept = !desired.in_use && Tie::of(owners, owner) == Tie::Lost;
            return if is_kept { Some(mark(what, None)) } else { reconcile::take_back(what, meta, owner) };
        }
        // A user may have added the control plane as a plain owner.
        let is_ours = owners.iter().any(|it| it.controller == Some(true)) && Tie::of(owners, owner).holds();
        is_ours.then(|| mark(what, Some(&owner.name)))
    };
    Purpose::ALL.into_iter().filter_map(patch).collect()
}

/// The patches that update the metadata of Go's kubeconfigs, which are not issued again for that (T-22).
pub fn mend_kubeconfigs<Action>(desired: &DesiredKeys, facts: &KeyFacts) -> Vec<Effect<Action>> {
    let owner = desired.kubeconfig_owner();
    let patch = |name: String| {
        let (meta, fact) = facts.0.get(&name)?;
        let [labels, annotations] =
            [&meta.labels, &meta.annotations].map(|it| it.clone().unwrap_or_default());
        let is_ours = Tie::of(meta.owner_references.as_deref()?, &owner).holds() && fact.type_ == SECRET_TYPE;
        if !is_ours || fact.validity.is_none() || annotations.contains_key(ISSUED_FOR) {
            return None;
        }
        let what = ObjectId::of::<Secret>(meta.namespace.as_deref().unwrap_or_default(), &name);
        let (mut new_labels, mut new_annotations) =
            (desired.kubeconfig_labels(), desired.annotations.clone());
        new_labels.retain(|key, value| labels.get(key) != Some(value));
        new_annotations.retain(|key, value| key != ISSUED_FOR && annotations.get(key) != Some(value));
        if new_labels.is_empty() && new_annotations.is_empty() {
            return reconcile::take_back(what, meta, &owner);
        }
        let patch = json!({"metadata": {"labels": new_labels, "annotations": new_annotations}});
        Some(Effect::Patch { what, guard: Guard::Uid(meta.uid.clone()?), patch })
    };
    desired.kubeconfig_secrets().into_iter().filter_map(patch).collect()
}
