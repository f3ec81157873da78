//! Owner references that must be put back. A restore from a backup drops them, because all uids are new, and garbage
//! collection cannot follow one whose API version is no longer served.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::{ObjectMeta, OwnerReference};
use serde_json::json;

use crate::effect::{Effect, Guard, ObjectId};

/// How the owner references of an object relate to the one that it should have.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Tie {
    /// The object has the desired owner reference.
    Current,
    /// The object names that owner, but with another API version, or not as the controller that it should be.
    Outdated,
    /// The object names neither that owner nor a controller. Only its name and labels can tell whose it is.
    Lost,
    /// The object belongs to a deleted owner of the same name, so garbage collection is about to delete it.
    Predecessor,
    /// The object has another controller.
    Foreign,
}

impl Tie {
    /// Compares the `owners` of an object with the one that it should have.
    pub fn of(owners: &[OwnerReference], desired: &OwnerReference) -> Self {
        let controls = |owner: &OwnerReference| owner.controller == Some(true);
        let is_controlled = owners.iter().any(controls);
        let is_namesake = |it: &OwnerReference| {
            (group(it), &it.kind, &it.name) == (group(desired), &desired.kind, &desired.name)
        };
        match owners.iter().find(|owner| owner.uid == desired.uid) {
            Some(found) if controls(desired) && !controls(found) && is_controlled => Self::Foreign,
            Some(_) if controls(desired) && !is_controlled => Self::Outdated,
            Some(found) if found.api_version != desired.api_version => Self::Outdated,
            Some(_) => Self::Current,
            None if owners.iter().any(is_namesake) => Self::Predecessor,
            None if is_controlled => Self::Foreign,
            None => Self::Lost,
        }
    }

    /// Whether the object names that owner.
    pub fn holds(self) -> bool {
        matches!(self, Self::Current | Self::Outdated)
    }
}

fn group(owner: &OwnerReference) -> &str {
    owner.api_version.split_once('/').map_or("", |(group, _)| group)
}

/// The patch that repairs a reference that is [`Tie::Lost`] or [`Tie::Outdated`]. Other owners stay. The caller must know
/// that the object is its own.
pub fn take_back<Action>(
    what: ObjectId,
    meta: &ObjectMeta,
    desired: &OwnerReference,
) -> Option<Effect<Action>> {
    let owners = meta.owner_references.as_deref().unwrap_or_default();
    if meta.deletion_timestamp.is_some() || !matches!(Tie::of(owners, desired), Tie::Lost | Tie::Outdated) {
        return None;
    }
    let others = owners.iter().filter(|owner| owner.uid != desired.uid);
    let owners: Vec<_> = [desired].into_iter().chain(others).collect();
    Some(Effect::Patch {
        what,
        // The patch replaces the whole list.
        guard: Guard::Version(meta.resource_version.clone().unwrap_or_default()),
        patch: json!({"metadata": {"ownerReferences": owners}}),
    })
}

#[cfg(test)]
mod tests {
    use k8s_openapi::api::core::v1::Secret;

    use super::*;

    fn owner(version: &str, uid: &str, controller: bool) -> OwnerReference {
        let owner = json!({"apiVersion": version, "kind": "Cluster", "name": "c", "uid": uid, "controller": controller});
        serde_json::from_value(owner).unwrap()
    }

    #[test]
    fn only_a_lost_or_outdated_reference_is_written_and_other_owners_stay() {
        let (ours, other) = (owner("a/v2", "1", true), owner("b/v1", "2", false));
        for (owners, tie, written) in [
            (vec![ours.clone()], Tie::Current, None),
            (vec![], Tie::Lost, Some(json!([ours]))),
            (vec![other.clone()], Tie::Lost, Some(json!([ours, other]))),
            (vec![owner("a/v1", "1", true)], Tie::Outdated, Some(json!([ours]))),
            (vec![owner("a/v2", "1", false)], Tie::Outdated, Some(json!([ours]))),
            (vec![owner("a/v1", "0", true)], Tie::Predecessor, None),
            (vec![owner("b/v1", "2", true)], Tie::Foreign, None),
            (vec![owner("a/v2", "1", false), owner("b/v1", "2", true)], Tie::Foreign, None),
        ] {
            assert_eq!(Tie::of(&owners, &ours), tie, "{owners:?}");
            let meta =
                serde_json::from_value(json!({"resourceVersion": "7", "ownerReferences": owners})).unwrap();
            let what = ObjectId::of::<Secret>("n", "s");
            let expected: Option<Effect> = written.map(|owners| Effect::Patch {
                what: what.clone(),
                guard: Guard::Version("7".into()),
                patch: json!({"metadata": {"ownerReferences": owners}}),
            });
            assert_eq!(take_back(what, &meta, &ours), expected);
        }
    }
}
