//! The requests to the API server, from its audit log.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{Seek as _, SeekFrom};
use std::path::Path;

use anyhow::{Context, Result};
use jiff::Timestamp;
use serde::{Deserialize, Serialize};

/// A request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct AuditEntry {
    /// The user: the common name of a client certificate, or a service account.
    pub user: String,
    /// `get`, `list`, `watch`, `create`, `update`, `patch`, `delete`, `deletecollection`.
    pub verb: String,
    /// The API group; empty for the core group.
    pub group: String,
    /// The plural of the kind; empty for other URLs.
    pub resource: String,
    /// `status`, `scale`, ...; empty for the object itself.
    pub subresource: String,
    /// The namespace; empty for cluster-scoped objects.
    pub namespace: String,
    /// The name of the object; empty for collections and for objects that are created with a generated name.
    pub name: String,
    /// The user agent of the client.
    pub user_agent: String,
    /// Path and query of the request.
    pub uri: String,
    /// HTTP status of the answer; 0 if there was none.
    pub code: u16,
    /// When the answer was complete, or when the watch began.
    pub at: Timestamp,
}

impl AuditEntry {
    /// Whether the request could have changed something.
    pub fn is_write(&self) -> bool {
        !matches!(self.verb.as_str(), "get" | "list" | "watch") && !self.is_dry_run()
    }

    fn is_dry_run(&self) -> bool {
        self.uri.contains("dryRun=All")
    }
}

/// Reads an audit log of level Metadata from this byte on. There is one entry for each request, in the order of the log.
pub fn read_audit_log(path: &Path, start: u64) -> Result<Vec<AuditEntry>> {
    let mut file = File::open(path).with_context(|| path.display().to_string())?;
    file.seek(SeekFrom::Start(start))?;
    let text = std::io::read_to_string(file)?;
    let mut observed = BTreeSet::new();
    let mut entries = Vec::new();
    // The API server may be writing the last line, so an incomplete one is ignored.
    let complete = text.rfind('\n').map_or("", |end| &text[..end]);
    // So may it have been when the start was chosen.
    for line in complete.lines().skip_while(|line| !line.starts_with(r#"{"kind":"Event""#)) {
        let event: Event = serde_json::from_str(line).with_context(|| format!("audit log line {line:?}"))?;
        // A watch has two lines: one when it begins and one when it ends.
        if observed.insert(event.audit_id.clone()) {
            entries.push(event.into_entry());
        }
    }
    Ok(entries)
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Event {
    #[serde(rename = "auditID")]
    audit_id: String,
    #[serde(rename = "requestURI")]
    request_uri: String,
    verb: String,
    user: User,
    #[serde(default)]
    user_agent: String,
    #[serde(default)]
    object_ref: ObjectRef,
    #[serde(default)]
    response_status: Status,
    stage_timestamp: Timestamp,
}

#[derive(Deserialize)]
struct User {
    /// A request that failed authentication has none.
    #[serde(default)]
    username: String,
}

#[derive(Default, Deserialize)]
#[serde(rename_all = "camelCase", default)]
struct ObjectRef {
    api_group: String,
    resource: String,
    subresource: String,
    namespace: String,
    name: String,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Status {
    code: u16,
}

impl Event {
    fn into_entry(self) -> AuditEntry {
        let ObjectRef { api_group: group, resource, subresource, namespace, name } = self.object_ref;
        AuditEntry {
            user: self.user.username,
            verb: self.verb,
            group,
            resource,
            subresource,
            namespace,
            name,
            user_agent: self.user_agent,
            uri: self.request_uri,
            code: self.response_status.code,
            at: self.stage_timestamp,
        }
    }
}
