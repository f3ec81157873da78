//! What a Job tells the manager, in its termination message.

use serde::{Deserialize, Serialize};

use crate::{Failure, MAX_SIZE};

/// The snapshot or copy that a Job has written or read. It is empty for other Jobs.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Report {
    /// The checksum of the encrypted file, in hex.
    pub sha256: String,
    /// The size of the encrypted file, which is slightly above that of the database.
    pub size: u64,
    /// The version of the etcd from which the snapshot was just taken.
    pub etcd_version: Option<String>,
}

/// The termination message for a result.
pub fn message(result: &Result<Report, Failure>) -> String {
    serde_json::json!(result).to_string()
}

/// The result in a termination message. It may come from a workload cluster, so its values are checked.
pub fn read_message(message: &str) -> Option<Result<Report, Failure>> {
    let is_word = |text: &str| {
        text.len() <= 64 && text.chars().all(|it| it.is_ascii_alphanumeric() || ".-+".contains(it))
    };
    match serde_json::from_str::<Result<Report, Failure>>(message).ok()? {
        Ok(report) => {
            let words = is_word(&report.sha256) && report.etcd_version.as_deref().is_none_or(is_word);
            (words && report.size <= MAX_SIZE).then_some(Ok(report))
        }
        Err(failure) => Some(Err(Failure::new(failure.cause, failure.detail))),
    }
}
