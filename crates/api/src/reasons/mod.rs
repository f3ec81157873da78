//! What conditions and events can say: one module for each kind, with the types of its conditions and all reasons.
//!
//! Controllers use the constants, for example [`cluster::etcd_healthy::QUORUM_LOST`]. [`ALL`] contains the same for
//! programs that explain a reason to users.

use cluster_api::{Reason, conditions, kstatus, reason};

/// What the conditions and events of one kind can say.
#[derive(Clone, Copy, Debug)]
pub struct KindReasons {
    /// The kind; empty for what every kind can say.
    pub kind: &'static str,
    /// The types of its conditions, in the order in which they are shown.
    pub conditions: &'static [ConditionType],
    /// The reasons of its events, except those that repeat a condition.
    pub events: &'static [Reason],
}

/// A type of condition.
#[derive(Clone, Copy, Debug)]
pub struct ConditionType {
    /// The name of the condition type.
    pub name: &'static str,
    /// What it tells, in one sentence for users.
    pub tells: &'static str,
    /// The reasons that it can have. Some conditions also repeat the reason of another one, which [`Self::tells`] says.
    pub reasons: &'static [Reason],
}

/// Declares a constant for each reason, and `ALL`.
macro_rules! constants {
    ($(
        $constant:ident $name:literal {
            meaning: $meaning:literal, next: $next:literal, remedy: $remedy:literal, $(rank: $rank:ident,)?
        }
    )*) => {
        $(
            #[doc = $meaning]
            pub const $constant: cluster_api::Reason =
                cluster_api::Reason::new($name, $meaning, $next, $remedy)$(.ranked(cluster_api::reason::Rank::$rank))?;
        )*

        /// All of these reasons.
        pub const ALL: &[cluster_api::Reason] = &[$($constant),*];
    };
}

/// Declares one type of condition: its name in `TYPE`, and its reasons.
macro_rules! condition {
    ($type:literal tells: $tells:literal, $($reasons:tt)*) => {
        /// The type of this condition.
        pub const TYPE: &str = $type;

        constants! { $($reasons)* }

        pub(super) const CONDITION: crate::reasons::ConditionType =
            crate::reasons::ConditionType { name: TYPE, tells: $tells, reasons: ALL };
    };
}

/// Declares all that a kind with few reasons can say: a module for each type of condition, the module `events`, and `KIND`
/// for [`ALL`].
macro_rules! reasons {
    (
        $kind:literal
        $(condition $module:ident $type:literal { tells: $tells:literal, $($reasons:tt)* })*
        events { $($events:tt)* }
    ) => {
        $(
            #[doc = $tells]
            pub mod $module {
                condition! { $type tells: $tells, $($reasons)* }
            }
        )*

        /// Events that do not repeat a condition.
        pub mod events {
            constants! { $($events)* }
        }

        pub(super) const KIND: super::KindReasons =
            super::KindReasons { kind: $kind, conditions: &[$($module::CONDITION),*], events: events::ALL };
    };
}

pub mod cluster;
pub mod control_plane;
pub mod controller_config;
pub mod join_token_request;
pub mod k0s_control_plane;
pub mod machine;
mod phrase;
pub mod pod;
pub mod pooled_remote_machine;
pub mod remote_cluster;
pub mod remote_machine;
pub mod remote_machine_template;
pub mod snapshot;
pub mod worker_config;

pub use phrase::Phrase;

/// Everything that conditions and events can say. A reason that is not listed for a kind is one that every kind can
/// have, or repeats a condition of a `k0smotron.io` Cluster.
pub const ALL: &[KindReasons] = &[
    EVERY_KIND,
    cluster::KIND,
    control_plane::KIND,
    join_token_request::KIND,
    snapshot::KIND,
    controller_config::KIND,
    worker_config::KIND,
    k0s_control_plane::KIND,
    machine::KIND,
    remote_machine::KIND,
    pooled_remote_machine::KIND,
    remote_machine_template::KIND,
    remote_cluster::KIND,
    pod::KIND,
];

/// The types of conditions, of ours and of Cluster API, that are False while all is well.
pub const FALSE_WHEN_WELL: [&str; 11] = [
    cluster::restoring::TYPE,
    conditions::PAUSED,
    conditions::DELETING,
    cluster::control_plane_scaling::TYPE,
    k0s_control_plane::scaling_up::TYPE,
    k0s_control_plane::scaling_down::TYPE,
    k0s_control_plane::rolling_out::TYPE,
    k0s_control_plane::in_place_update::TYPE,
    k0s_control_plane::remediating::TYPE,
    join_token_request::expired::TYPE,
    "Updating",
];

/// The entry for a reason in a condition of this type. `kind` is one of [`ALL`].
pub fn find(kind: &str, type_: &str, reason: &str) -> Option<Reason> {
    let kind = match type_ {
        snapshot::backup_ready::TYPE => snapshot::KIND.kind,
        cluster::secrets_encrypted::TYPE => cluster::KIND.kind,
        _ => kind,
    };
    let of_kind = |kind| ALL.iter().filter(move |it| it.kind == kind).flat_map(|it| it.conditions);
    // Some conditions repeat the reason of another one, and control planes those of a `k0smotron.io` Cluster.
    let is_control_plane = [control_plane::KIND.kind, k0s_control_plane::KIND.kind].contains(&kind);
    let repeated = if is_control_plane { cluster::KIND.kind } else { kind };
    let all = || of_kind(kind).chain(of_kind(repeated)).chain(EVERY_KIND.conditions);
    let same_type_first = all().filter(|it| it.name == type_).chain(all());
    same_type_first.flat_map(|it| it.reasons).find(|it| it.name == reason).copied()
}

/// The rank that the tables give to a reason of this name. It is the same in every condition.
pub fn rank(reason: &str) -> Option<reason::Rank> {
    ALL.iter().flat_map(|it| it.conditions).flat_map(|it| it.reasons).find(|it| it.name == reason)?.rank
}

/// The entry for a reason in a condition of an object of Cluster API, if a controller of ours sets it.
pub fn of_ours_in(kind: &str, type_: &str, reason: &str) -> Option<Reason> {
    let conditions =
        ALL.iter().filter(|it| it.kind == kind || it.kind.is_empty()).flat_map(|it| it.conditions);
    conditions.filter(|it| it.name == type_).flat_map(|it| it.reasons).find(|it| it.name == reason).copied()
}

/// What the driver of all controllers says.
const EVERY_KIND: KindReasons = KindReasons {
    kind: "",
    conditions: &[
        ConditionType {
            name: conditions::PAUSED,
            tells: "Whether controllers leave the object alone.",
            reasons: &[reason::PAUSED, reason::UNKNOWN_FEATURE, reason::FEATURE_PRUNED, reason::NOT_PAUSED],
        },
        ConditionType {
            name: conditions::RECONCILED,
            tells: "Whether the controller could do its work; a JoinTokenRequest reports that in \
                    JoinTokenSecretCreated, and a bootstrap config in DataSecretAvailable.",
            reasons: &[reason::APPLY_FAILED, reason::INVALID_SPEC],
        },
        ConditionType {
            name: kstatus::RECONCILING,
            tells: "Present while work on the spec goes on, unless the condition Ready says so; it repeats the condition that is open.",
            reasons: &[kstatus::NOT_OBSERVED],
        },
        ConditionType {
            name: kstatus::STALLED,
            tells: "Present while that work needs a person; it repeats the condition with the cause.",
            reasons: &[reason::INVALID_SPEC],
        },
    ],
    events: &[reason::WATCH_MISSING, reason::RESTORED, reason::RECONCILE_FAILED],
};

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reasons_of_one_name_have_one_rank() {
        for reason in ALL.iter().flat_map(|it| it.conditions).flat_map(|it| it.reasons) {
            assert_eq!(reason.rank, rank(reason.name), "{}", reason.name);
        }
    }

    fn is_camel_case(word: &str) -> bool {
        word.starts_with(|first: char| first.is_ascii_uppercase())
            && word.chars().all(|letter| letter.is_ascii_alphanumeric())
    }

    fn is_sentence(text: &str) -> bool {
        text.starts_with(char::is_uppercase) && text.ends_with('.')
    }

    #[test]
    fn a_reason_is_found_under_its_own_condition_first() {
        let not_ours = find("Cluster", "CertificatesAvailable", "NotOurs");
        assert_eq!(not_ours, Some(cluster::certificates_available::NOT_OURS));
        let repeated = find("K0smotronControlPlane", "Available", "NodePortTaken");
        assert_eq!(repeated, Some(cluster::control_plane_exposed::NODE_PORT_TAKEN));
        assert_eq!(find("RemoteMachine", "Paused", "Paused"), Some(reason::PAUSED));
    }

    #[test]
    fn every_reason_is_explained_and_has_one_meaning_for_each_condition() {
        for kind in ALL {
            let conditions = kind.conditions.iter().map(|condition| (condition.name, condition.reasons));
            for (type_, reasons) in conditions.chain([("Event", kind.events)]) {
                assert!(is_camel_case(type_), "{} {type_}", kind.kind);
                for (index, reason) in reasons.iter().enumerate() {
                    let what = format!("{} {type_} {}", kind.kind, reason.name);
                    assert!(is_camel_case(reason.name), "{what}");
                    assert!(reasons[..index].iter().all(|other| other.name != reason.name), "{what}: twice");
                    assert!(is_sentence(reason.meaning) && is_sentence(reason.next), "{what}");
                    assert!(reason.remedy.is_empty() || is_sentence(reason.remedy), "{what}");
                }
            }
            for (index, condition) in kind.conditions.iter().enumerate() {
                let what = format!("{} {}", kind.kind, condition.name);
                assert!(is_sentence(condition.tells) && !condition.reasons.is_empty(), "{what}");
                let others = &kind.conditions[..index];
                assert!(others.iter().all(|other| other.name != condition.name), "{what}: twice");
            }
        }
    }
}
