//! What a ResourceQuota says when it refuses a pod.

use api::quantity::{bytes, is_less};
use serde_json::Value;

use super::facts::main_container;

/// A refusal such as `exceeded quota: a, requested: cpu=2,pods=1, used: cpu=1,pods=3, limited: cpu=2,pods=3`.
#[derive(Clone, Copy)]
pub struct Shortage<'a> {
    requested: &'a str,
    used: &'a str,
    limited: &'a str,
}

impl<'a> Shortage<'a> {
    pub fn parse(refusal: &'a str) -> Option<Self> {
        let (_, rest) = refusal.split_once("exceeded quota")?;
        let list = |name| rest.split_once(name).and_then(|(_, it)| it.split(' ').next()).unwrap_or_default();
        Some(Self { requested: list(" requested: "), used: list(" used: "), limited: list(" limited: ") })
    }

    /// Whether the pod would not even fit alone.
    pub fn is_hopeless(self) -> bool {
        self.exceeded_by(self.requested).next().is_some()
    }

    /// Whether the pods that exist would be admitted again. They outlast a quota that was lowered.
    pub fn admits_present_pods(self) -> bool {
        self.exceeded_by(self.used).next().is_none()
    }

    /// Whether the pods would be admitted once one pod has the `new` template in place of the `old` one. CPU is
    /// compared in whole cores.
    pub fn admits_change(self, old: &Value, new: &Value) -> bool {
        let [old, new] = [old, new].map(|template| &main_container(&template["spec"])["resources"]);
        self.exceeded_by(self.used).all(|(name, used, limit)| {
            let (kind, name) = name.split_once('.').unwrap_or(("requests", name));
            let Some((old, new)) = old[kind][name].as_str().zip(new[kind][name].as_str()) else {
                return false;
            };
            let [used, limit, before, after] =
                [used, limit, old, new].map(|it| u128::from(bytes(it).unwrap_or_default()));
            // Each amount was rounded down.
            is_less(new, old) && used + after <= limit + before + 1
        })
    }

    /// Name, amount and limit of the resources in a list that are above their limits.
    fn exceeded_by(self, list: &'a str) -> impl Iterator<Item = (&'a str, &'a str, &'a str)> {
        let entries = |list: &'a str| list.split(',').filter_map(|entry| entry.split_once('='));
        entries(list).filter_map(move |(name, amount)| {
            let (_, limit) =
                entries(self.limited).find(|(of, limit)| *of == name && is_less(limit, amount))?;
            Some((name, amount, limit))
        })
    }
}
