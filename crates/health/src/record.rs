//! Which settings are in force, and when new ones are taken back (H-106).
//!
//! Only the sections that configure the components return. The others hold Helm releases, which k0s would uninstall.

use std::collections::BTreeSet;

use api::health::{HealthStatus, IgnoredConfig, RolledBackSettings};
use jiff::Timestamp;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use serde_json::{Map, Value, json};

use crate::{ANY_REPLICA, Acceptance, Component, Contact, Findings, Trial};

const SECTIONS: [&str; 3] = ["controllerManager", "featureGates", "scheduler"];
/// Larger settings are not recorded, so that the status stays small.
const LARGEST: usize = 32 << 10;

/// The dynamic part of a control plane's k0s configuration, with what its status remembers.
#[derive(Clone, Debug, Default)]
pub struct Config<'a> {
    /// What the spec asks for.
    pub desired: Value,
    /// Values that tell from which versions and specs the replicas were made.
    pub revisions: BTreeSet<String>,
    /// The record in the status.
    pub record: Option<&'a HealthStatus>,
}

impl<'a> Config<'a> {
    /// What the workload cluster should have.
    pub fn in_force(&self) -> Value {
        let mut part = self.desired.clone();
        if let Some(replacement) = self.rolled_back().and_then(|it| sections(&it.replacement))
            && let Value::Object(part) = &mut part
        {
            part.retain(|name, _| !SECTIONS.contains(&name.as_str()));
            part.extend(replacement);
        }
        part
    }

    /// Whether the components are known to work with that.
    pub fn is_proven(&self) -> bool {
        self.record.and_then(|it| it.last_good_settings.as_ref()) == Some(&settings(&self.in_force()))
    }

    /// The next record. `applied` is the digest of [`Self::in_force`], if the workload cluster has that.
    ///
    /// 1. k0s ignores the configuration: the components tell nothing about it.
    /// 2. They work with it, or nothing better is known: its settings are the last good ones.
    /// 3. One fails with its last good settings too: there are none any more, so that no repair is taken back. A
    ///    rollback that has never helped ends.
    /// 4. One fails with other settings: its last good ones take their place. The other component keeps its own.
    pub fn next_record(
        &self,
        applied: Option<&str>,
        findings: Option<&Findings>,
        now: Timestamp,
    ) -> Option<HealthStatus> {
        let mut next = self.record.cloned().unwrap_or_default();
        next.rolled_back = self.rolled_back().cloned();
        next.ignored.take_if(|ignored| applied.is_some_and(|digest| digest != ignored.digest));
        if let Some((address, Some(Contact::Own))) = findings.and_then(|it| it.endpoint.as_ref()) {
            next.reached_endpoint = Some(address.clone());
        }
        if findings.is_some_and(|it| it.first_failure().is_some()) {
            next.failing_since.get_or_insert(Time(now));
        } else if findings.is_some_and(|it| it.trial == Trial::Passed) {
            next.failing_since = None;
        }
        if let Some(findings) = findings.filter(|it| Some(&*it.config) == applied && !it.states.is_empty()) {
            match &findings.acceptance {
                Some(Acceptance::Ignored(cause)) => {
                    next.ignored =
                        Some(IgnoredConfig { digest: findings.config.clone(), cause: cause.clone() });
                }
                Some(Acceptance::Applied) => next.ignored = None,
                None => {}
            }
            if next.ignored.is_none() {
                self.judge(findings, &mut next);
            }
        }
        Some(next).filter(|next| *next != HealthStatus::default())
    }

    fn judge(&self, findings: &Findings, next: &mut HealthStatus) {
        let present = Some(settings(&self.in_force())).filter(|text| text.len() <= LARGEST);
        match (findings.trial, &next.last_good_settings) {
            (Trial::Passed, _) => {
                next.last_good_settings = present;
                next.rolled_back.iter_mut().for_each(|it| it.has_helped = true);
            }
            // A change in the first minute needs a way back too.
            (Trial::Open, None) if next.failing_since.is_none() => next.last_good_settings = present,
            (Trial::Failed(component, failure), Some(good)) => {
                let replacement = self.with_former(component, good);
                if present.as_ref() == Some(&replacement) {
                    next.last_good_settings = None;
                    next.rolled_back.take_if(|it| !it.has_helped);
                    return;
                }
                next.rolled_back = Some(RolledBackSettings {
                    digest: self.digest(),
                    revisions: self.revisions.iter().cloned().collect(),
                    has_helped: false,
                    cause: findings.problem(component, failure, ANY_REPLICA),
                    replacement,
                });
            }
            (Trial::Open | Trial::Failed(..), _) => {}
        }
    }

    /// The settings in force, with the `good` ones in place of those that reach this component.
    fn with_former(&self, component: Component, good: &str) -> String {
        let (in_force, mut mixed) = (self.in_force(), sections(good).unwrap_or_default());
        for section in Component::ALL.into_iter().filter(|it| *it != component).map(Component::section) {
            mixed.remove(section);
            mixed.extend(in_force.get(section).map(|it| (section.to_owned(), it.clone())));
        }
        Some(settings(&mixed.into())).filter(|text| text.len() <= LARGEST).unwrap_or_else(|| good.to_owned())
    }

    /// A replica of another revision may know the flag or have the file, so the settings get another attempt there. They
    /// also get one when a rollout has ended, because the old replicas may have been the ones that failed.
    pub(crate) fn rolled_back(&self) -> Option<&'a RolledBackSettings> {
        let rolled_back = self.record?.rolled_back.as_ref().filter(|it| it.digest == self.digest())?;
        let has_rollout_ended = rolled_back.revisions.len() > 1 && self.revisions.len() == 1;
        let are_known = self.revisions.iter().all(|it| rolled_back.revisions.contains(it));
        (are_known && !has_rollout_ended).then_some(rolled_back)
    }

    /// The paths of the settings in which the spec differs from these.
    pub(crate) fn differences(&self, other: &str) -> Vec<String> {
        let mut paths = Vec::new();
        let [desired, other] = [&*settings(&self.desired), other].map(|text| json!(sections(text)));
        differences(&desired, &other, "", &mut paths);
        paths
    }

    fn digest(&self) -> String {
        k0s::digest(&json!(settings(&self.desired)))
    }
}

fn settings(part: &Value) -> String {
    let present = SECTIONS.into_iter().filter_map(|name| Some((name.to_owned(), part.get(name)?.clone())));
    k0s::sorted(&Value::Object(present.collect())).to_string()
}

fn sections(settings: &str) -> Option<Map<String, Value>> {
    let mut sections: Map<String, Value> = serde_json::from_str(settings).ok()?;
    sections.retain(|name, _| SECTIONS.contains(&name.as_str()));
    Some(sections)
}

fn differences(one: &Value, other: &Value, path: &str, found: &mut Vec<String>) {
    let mut keys: Vec<_> =
        [one, other].into_iter().filter_map(Value::as_object).flat_map(Map::keys).collect();
    keys.sort();
    keys.dedup();
    if keys.is_empty() && one != other {
        found.push(path.to_owned());
    }
    for key in keys {
        differences(&one[key], &other[key], &format!("{path}.{key}"), found);
    }
}
