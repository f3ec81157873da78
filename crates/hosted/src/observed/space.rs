//! How full the database is.

use anyhow::Context as _;
use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// What this process knows about the size of the database.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Space {
    /// The last measurement.
    pub usage: Option<Usage>,
    /// When etcd was last asked for one.
    pub asked: Option<Timestamp>,
    /// When the next one is due.
    pub again: Option<Timestamp>,
    /// When the history of a full etcd was last compacted, and whether there was any.
    pub compacted: Option<(Timestamp, bool)>,
}

/// The database, or that of the fullest etcd member. Sizes are in bytes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Usage {
    /// The size of its file.
    pub size: u64,
    /// The part that a defragmentation would give back.
    pub free: u64,
    /// The size that it can safely reach.
    pub limit: u64,
    /// A larger volume would not raise that limit.
    pub is_limited_by_quota: bool,
    /// etcd refuses writes.
    pub is_full: bool,
}

impl Usage {
    /// Whether it is time to warn. The alert has the same threshold.
    pub fn is_tight(self) -> bool {
        self.is_full || self.is_near_its_limit()
    }

    /// A full etcd is not, once it has room again and only its alarm is left.
    pub fn is_near_its_limit(self) -> bool {
        self.size > self.limit / 10 * 7
    }
}

/// The database of one member.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Database {
    /// The name of its pod.
    pub pod: String,
    /// The size of the database. Versions before 3.6 do not tell their quota, which is 0 then.
    pub size: api::DatabaseSize,
    /// The member is the leader.
    pub leader: bool,
    /// etcd refuses writes, because a member has exceeded its quota.
    pub full: bool,
}

impl Database {
    pub(crate) fn read(pod: &str, status: &Value) -> anyhow::Result<Self> {
        let number = |field: &str| status[field].as_str().and_then(|text| text.parse().ok());
        let (total, in_use) =
            number("dbSize").zip(number("dbSizeInUse")).context("etcd does not tell its size")?;
        Ok(Self {
            pod: pod.to_owned(),
            size: api::DatabaseSize { total, in_use, quota: number("dbSizeQuota").unwrap_or_default() },
            leader: status["leader"] == status["header"]["member_id"],
            full: status["errors"].to_string().contains("NOSPACE"),
        })
    }
}
