//! The record of etcd's members, in the ConfigMap `kmc-<name>-etcd-members`.
//!
//! It says which pods are members while etcd is not asked or does not answer, and tells pods without data how to start.

use std::collections::BTreeMap;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use super::names::ordinal;

/// Far more members than any etcd has. Users can edit the record, and its files grow with the square of this number.
pub const MOST_RECORDED: usize = 32;
/// The limit for the text of the record, because its files repeat each name many times.
const LONGEST_TEXT: usize = 32 * 1024;

/// In place of the uid of a PVC: the member's data was gone before it was first recorded.
pub const NO_CLAIM: &str = "none";

/// Whether the etcd cluster exists already.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Phase {
    /// The initial members are starting together and create the etcd cluster.
    #[default]
    Bootstrapping,
    /// A quorum of the initial members has started. No member that has started once may start as `new` again (H-30).
    Running,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct RecordedMember {
    /// The member's name, which is that of its pod.
    pub name: String,
    /// The member id in hexadecimal digits; empty until etcd has been asked.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub id: String,
    /// The uid of the PVC with its data. If the PVC of that name has another uid, the data is lost.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub claim: String,
    /// For an initial member that has not started yet: the names of all initial members. It needs them to start, which
    /// may be much later than the others if there is no node for it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub starts_with: Vec<String>,
}

/// A learner: a member that receives the data and does not vote yet.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct RecordedLearner {
    pub name: String,
    pub id: String,
    /// When the learner was recorded.
    pub since: Timestamp,
    /// The uid of the PVC with its data, once it has started.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub claim: String,
    /// The uid of its pod, if that existed before this was recorded. (Comparing times would not do: those of Kubernetes
    /// are in whole seconds and come from another clock.)
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub former_pod: String,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct MembersRecord {
    /// Whether the etcd cluster exists already.
    pub phase: Phase,
    /// The id of the etcd cluster in hexadecimal digits.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub cluster: String,
    /// The voters, by ordinal.
    pub members: Vec<RecordedMember>,
    /// The learner, if there is one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub joining: Option<RecordedLearner>,
    /// The uids of PVCs of removed members. etcd never accepts their data again, so they are deleted.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub retired: Vec<String>,
    /// The member that was replaced last because a user asked for it, so that the same request is not followed twice.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replaced: Option<String>,
}

impl MembersRecord {
    /// The record of a new etcd cluster with this many members.
    pub fn of_new_cluster(set: &str, replicas: i32) -> Self {
        let member =
            |ordinal| RecordedMember { name: format!("{set}-{ordinal}"), ..RecordedMember::default() };
        Self { members: (0..replicas).map(member).collect(), ..Self::default() }
    }

    /// Reads a record. One that cannot be read counts as lost.
    pub fn parse(text: &str) -> Option<Self> {
        if text.len() > LONGEST_TEXT {
            return None;
        }
        let record: Self = serde_json::from_str(text).ok()?;
        (record.members.len() <= MOST_RECORDED).then_some(record)
    }

    /// The text of key `members.json`.
    pub fn text(&self) -> String {
        serde_json::to_string(self).unwrap_or_default()
    }

    /// How many replicas the StatefulSet needs at least, so that each member has its pod.
    pub fn pods(&self) -> i32 {
        let names = self
            .members
            .iter()
            .map(|member| &member.name)
            .chain(self.joining.iter().map(|joining| &joining.name));
        names.filter_map(|name| ordinal(name)).map(|ordinal| ordinal + 1).max().unwrap_or_default()
    }

    /// Whether so many members have [`NO_CLAIM`] that the others are no quorum.
    pub fn has_too_few_claims(&self) -> bool {
        self.members.iter().filter(|member| member.claim != NO_CLAIM).count()
            < k0s::quorum(self.members.len())
    }

    /// The files that tell members without data how to start, by the name of their pod. The first line is the state of
    /// the cluster for etcd, the second one its members.
    ///
    /// Initial members may start as `new` also after the others. They cannot create a second cluster, because they are
    /// fewer than half, and because etcd refuses to start a member as `new` that the others have already met.
    pub fn files(&self, peers: &str) -> BTreeMap<String, String> {
        let file = |state: &str, names: Vec<&String>| {
            let url = |name: &&String| format!("{name}=https://{name}.{peers}:2380");
            format!("{state}\n{}\n", names.iter().map(url).collect::<Vec<_>>().join(","))
        };
        let all = || self.members.iter().map(|member| &member.name);
        let initial = |member: &RecordedMember| match self.phase {
            Phase::Bootstrapping => Some(file("new", all().collect())),
            Phase::Running if member.starts_with.is_empty() => None,
            Phase::Running => Some(file("new", member.starts_with.iter().collect())),
        };
        let initial = self.members.iter().filter_map(|member| Some((member.name.clone(), initial(member)?)));
        let learner = self.joining.iter().map(|learner| &learner.name);
        let joining = learner.map(|name| (name.clone(), file("existing", all().chain([name]).collect())));
        initial.chain(joining).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_initial_members_start_together_as_new() {
        let files = MembersRecord::of_new_cluster("kmc-a-etcd", 2).files("kmc-a-etcd");
        let all = "kmc-a-etcd-0=https://kmc-a-etcd-0.kmc-a-etcd:2380,kmc-a-etcd-1=https://kmc-a-etcd-1.kmc-a-etcd:2380";
        assert_eq!(files["kmc-a-etcd-1"], format!("new\n{all}\n"));
        assert_eq!(files.len(), 2);
    }

    #[test]
    fn a_record_with_too_many_members_or_huge_names_counts_as_lost() {
        assert!(MembersRecord::parse(&MembersRecord::of_new_cluster("e", 100).text()).is_none());
        assert!(
            MembersRecord::parse(&MembersRecord::of_new_cluster(&"e".repeat(20_000), 3).text()).is_none()
        );
    }

    /// H-30.
    #[test]
    fn once_running_nothing_starts_as_new() {
        let running = MembersRecord { phase: Phase::Running, ..MembersRecord::of_new_cluster("e", 3) };
        assert!(running.files("p").is_empty());
        let joining = RecordedLearner {
            name: "e-3".into(),
            id: "1".into(),
            since: Timestamp::UNIX_EPOCH,
            claim: String::new(),
            former_pod: String::new(),
        };
        let grown = MembersRecord { joining: Some(joining), ..running };
        assert_eq!(grown.files("p").keys().collect::<Vec<_>>(), ["e-3"]);
        assert!(grown.files("p")["e-3"].starts_with("existing\n"));
        assert_eq!(grown.pods(), 4);
        assert_eq!(MembersRecord::parse(&grown.text()), Some(grown));
    }
}
