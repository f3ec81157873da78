//! The JSON answers of etcd.

use std::collections::BTreeMap;

use anyhow::Context as _;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::observed::facts::{Object, PodFact};
use crate::observed::members_record::MOST_RECORDED;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Member {
    /// The name of its pod. The peer URL tells it even before the member has started.
    pub name: String,
    /// The member id in hexadecimal digits.
    pub id: String,
    /// A learner receives the data and does not vote yet.
    pub learner: bool,
    /// The member has started at least once.
    pub started: bool,
    pub leader: bool,
}

/// The members of etcd, as etcd lists them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct MemberList {
    /// The id of the etcd cluster in hexadecimal digits.
    pub cluster: String,
    pub members: Vec<Member>,
}

impl MemberList {
    /// From the answers about the members and about the status of one of them, which knows the leader.
    pub(crate) fn read(members: Value, status: &Value) -> anyhow::Result<Self> {
        let list: List = serde_json::from_value(members).context("etcd's list of members cannot be read")?;
        anyhow::ensure!(list.members.len() <= MOST_RECORDED, "etcd lists more than {MOST_RECORDED} members");
        let leader = status["leader"].as_str().unwrap_or_default();
        Ok(Self {
            cluster: hex_id(&list.header.cluster_id),
            members: list.members.into_iter().map(|member| member.read(leader)).collect(),
        })
    }

    /// From the answer at the port for peers, which has the ids as numbers, and names neither cluster nor leader.
    pub(crate) fn read_of_peer(mut members: Value) -> anyhow::Result<Self> {
        for member in members.as_array_mut().into_iter().flatten().filter_map(Value::as_object_mut) {
            let id = member.remove("id").unwrap_or_default();
            member.insert("ID".to_owned(), id.to_string().into());
        }
        Self::read(json!({"header": {}, "members": members}), &Value::Null)
    }
}

/// The error message of etcd in the body of an answer.
pub(crate) fn error_message(body: &str) -> String {
    let json: Value = serde_json::from_str(body).unwrap_or_default();
    json["message"].as_str().or(json["error"].as_str()).unwrap_or(body).to_owned()
}

#[derive(Deserialize)]
struct List {
    header: Header,
    #[serde(default)]
    members: Vec<Listed>,
}

#[derive(Deserialize)]
struct Header {
    #[serde(default)]
    cluster_id: String,
}

#[derive(Default, Deserialize)]
#[serde(rename_all = "camelCase", default)]
struct Listed {
    #[serde(rename = "ID")]
    id: String,
    name: String,
    #[serde(rename = "peerURLs")]
    peer_urls: Vec<String>,
    #[serde(rename = "clientURLs")]
    client_urls: Vec<String>,
    is_learner: bool,
}

impl Listed {
    fn read(self, leader: &str) -> Member {
        let host = self.peer_urls.first().and_then(|url| url.split("://").nth(1)).unwrap_or_default();
        let host = host.split([':', '.']).next().unwrap_or_default().to_owned();
        Member {
            leader: self.id == leader,
            id: hex_id(&self.id),
            learner: self.is_learner,
            // Initial members have names before they start. Only a member that has started announces its client URLs.
            started: !self.client_urls.is_empty(),
            name: if self.name.is_empty() { host } else { self.name },
        }
    }
}

/// The JSON of etcd has ids as decimal text. Its logs and tools, and so our messages, write them in hexadecimal digits.
fn hex_id(decimal: &str) -> String {
    decimal.parse::<u64>().map_or_else(|_| decimal.to_owned(), |id| format!("{id:x}"))
}

/// The reverse of [`hex_id`].
pub(crate) fn decimal_id(hex: &str) -> anyhow::Result<String> {
    let id = u64::from_str_radix(hex, 16).with_context(|| format!("{hex:?} is not the id of a member"))?;
    Ok(id.to_string())
}

/// The facts. All are empty while etcd has a quorum.
#[derive(Clone, Debug, Default)]
pub struct QuorumFacts {
    /// By the names of the pods that have answered; `None` if none was asked.
    pub answers: Option<BTreeMap<String, Answer>>,
    /// If there is no record: the members that each pod knows, by the names of the pods that have answered.
    pub views: BTreeMap<String, Vec<Member>>,
    /// The pods that work on the survivor's volume.
    pub pods: Vec<Object<PodFact>>,
}

/// What a member says of itself.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Answer {
    /// The revision of its last write. A member applies only what a quorum has agreed on, so revisions can be compared.
    pub revision: i64,
    pub has_leader: bool,
    /// etcd has found that the data of some member differs from the others'.
    pub has_corruption_alarm: bool,
}

impl Answer {
    /// From a status, which has numbers as text, or from a hash of the keys, which has only the revision.
    pub fn read(answer: &Value) -> anyhow::Result<Self> {
        let number = |value: &Value| value.as_u64().or_else(|| value.as_str()?.parse().ok());
        let revision = number(&answer["header"]["revision"]).and_then(|it| it.try_into().ok());
        Ok(Self {
            revision: revision.context("etcd does not tell its revision")?,
            has_leader: number(&answer["leader"]).is_some_and(|id| id != 0),
            has_corruption_alarm: answer["errors"].to_string().contains("CORRUPT"),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_list_with_thousands_of_members_is_refused() {
        let read =
            |count| MemberList::read(json!({"header": {}, "members": vec![json!({}); count]}), &Value::Null);
        assert!(read(8).is_ok() && read(2000).is_err());
    }

    #[test]
    fn the_list_for_peers_has_the_same_members() {
        let list = MemberList::read_of_peer(json!([
            {"id": 10_501_334_649_042_878_790_u64, "peerURLs": ["https://e-0.e:2380"], "name": "e-0", "clientURLs": ["any"]},
            {"id": 255, "peerURLs": ["https://e-1.e:2380"], "isLearner": true},
        ]));
        let found =
            list.unwrap().members.into_iter().map(|it| format!("{} {} {}", it.name, it.id, it.learner));
        assert_eq!(found.collect::<Vec<_>>(), ["e-0 91bc3c398fb3c146 false", "e-1 ff true"]);
        assert!(MemberList::read_of_peer(json!({"error": "any"})).is_err());
    }

    #[test]
    fn a_member_that_never_started_gets_its_name_from_its_peer_url() {
        let list: List = serde_json::from_value(json!({
            "header": {"cluster_id": "14841639068965178418"},
            "members": [
                {"ID": "10501334649042878790", "name": "kmc-a-etcd-0", "peerURLs": ["https://kmc-a-etcd-0.kmc-a-etcd:2380"],
                    "clientURLs": ["https://kmc-a-etcd-0.kmc-a-etcd:2379"]},
                {"ID": "255", "peerURLs": ["https://kmc-a-etcd-1.kmc-a-etcd:2380"], "isLearner": true},
            ],
        }))
        .unwrap();
        let members: Vec<_> =
            list.members.into_iter().map(|member| member.read("10501334649042878790")).collect();
        assert_eq!(
            members[0],
            Member {
                name: "kmc-a-etcd-0".into(),
                id: "91bc3c398fb3c146".into(),
                learner: false,
                started: true,
                leader: true
            }
        );
        assert_eq!(
            members[1],
            Member {
                name: "kmc-a-etcd-1".into(),
                id: "ff".into(),
                learner: true,
                started: false,
                leader: false
            }
        );
        assert_eq!(decimal_id("ff").unwrap(), "255");
    }
}
