//! Findings, and the report as text and JSON.

use std::fmt;

use api::conversion::with_names_of;
use api::kinds::{Kind, Version};
use cluster_api::ValidationError;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

use super::Key;

/// What a finding means for the switch.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub enum Severity {
    /// The finding must be resolved first.
    Block,
    /// The user should know it.
    Warning,
}

macro_rules! codes {
    ($($severity:ident: $($code:ident),+;)+) => {
        /// The type of a finding. Scripts rely on these names.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
        pub enum Code { $($($code,)+)+ }

        impl Code {
            pub const ALL: &[Self] = &[$($(Self::$code,)+)+];

            /// Whether the finding blocks.
            pub fn severity(self) -> Severity {
                match self { $($(Self::$code)|+ => Severity::$severity,)+ }
            }
        }
    };
}

codes! {
    Block: GoTooOld, KubernetesTooOld, ClusterApiTooOld, SecondManager, UnknownShape, InvalidSpec, RolloutUnderWay,
        BootstrapUnderWay, MissingCA, HostingKubeconfig, MissingGrant, TemplateRollsClusters, UnsupportedByGo,
        ConvertedDatabase, NewTunnel, DifferentSelector, ManagerRunning, NotTakenOver;
    Warning: UnknownVersion, NoWayBackToV1, DifferentLease, ManagedInstallation, NotChecked, CertificateRestart,
        PendingChange, PodPatch, EmptyDirDatabase, NatsRestart, IngressCertificate, KeptTunnel, SurplusMembers,
        NotJoined, InvalidTemplate, ShellSyntax, Difference, RestartUnderGo, Paused;
}

/// Something that is in the way, or worth knowing.
#[derive(Debug, Serialize)]
pub struct Finding {
    pub code: Code,
    /// The severity of that type.
    pub severity: Severity,
    pub message: String,
    pub remedy: String,
}

/// A write that prepares the way back.
#[derive(Debug, Serialize)]
pub struct Edit {
    /// What is written. A StatefulSet is in the hosting cluster of its entry.
    pub object: Key,
    /// The change in words.
    pub message: String,
    /// A merge patch that names the uid.
    pub patch: Value,
}

/// What the report says about one object.
#[derive(Debug, Serialize)]
pub struct Entry {
    #[serde(flatten)]
    pub object: Key,
    /// What it keeps. Only clusters and managers have one.
    pub summary: String,
    pub findings: Vec<Finding>,
    /// What `--apply` writes.
    pub edits: Vec<Edit>,
}

impl Entry {
    pub(crate) fn new(object: Key) -> Self {
        Self { object, summary: String::new(), findings: Vec::new(), edits: Vec::new() }
    }

    pub(crate) fn of(object: &Value) -> Self {
        Self::new(Key::of(object))
    }

    pub(crate) fn add(&mut self, code: Code, message: impl Into<String>, remedy: impl Into<String>) {
        self.findings.push(Finding {
            code,
            severity: code.severity(),
            message: message.into(),
            remedy: remedy.into(),
        });
    }

    /// For the controllers' texts, which have the form "cause; remedy".
    pub(crate) fn quote(&mut self, code: Code, texts: impl IntoIterator<Item = impl ToString>) {
        for text in texts.into_iter().take(ValidationError::MOST).map(|it| it.to_string()) {
            let (message, remedy) = text.rsplit_once("; ").unwrap_or((&text, "correct this field"));
            self.add(code, message, remedy);
        }
    }

    /// An object that cannot be decoded is a finding, and does not end the report.
    pub(crate) fn decode<T: DeserializeOwned>(&mut self, value: &Value) -> Option<T> {
        let decoded = T::deserialize(value);
        decoded
            .map_err(|why| self.add(Code::InvalidSpec, format!("cannot be read: {why}"), "correct the spec"))
            .ok()
    }

    pub(super) fn use_names_of_v1beta1(&mut self) {
        let Some(kind) = Kind::named(&self.object.kind) else { return };
        for text in self.findings.iter_mut().flat_map(|it| [&mut it.message, &mut it.remedy]) {
            *text = with_names_of(Version::V1Beta1, kind, text);
        }
    }

    pub(crate) fn edit(&mut self, object: &Value, message: impl Into<String>, mut patch: Value) {
        patch["metadata"]["uid"] = object["metadata"]["uid"].clone();
        self.edits.push(Edit { object: Key::of(object), message: message.into(), patch });
    }
}

/// The objects about which there is something to say.
#[derive(Debug, Serialize)]
pub struct Report {
    /// The number of findings that block.
    pub blocks: usize,
    /// The number of other findings.
    pub warnings: usize,
    /// One for each such object.
    pub entries: Vec<Entry>,
}

impl Report {
    /// Drops the empty entries, and counts the findings.
    pub fn of(mut entries: Vec<Entry>) -> Self {
        entries.retain(|it| !(it.summary.is_empty() && it.findings.is_empty() && it.edits.is_empty()));
        let count = |severity| {
            entries.iter().flat_map(|it| &it.findings).filter(|it| it.severity == severity).count()
        };
        Self { blocks: count(Severity::Block), warnings: count(Severity::Warning), entries }
    }
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // Blocks come last, where they stay on the screen.
        let mut entries: Vec<_> = self.entries.iter().collect();
        entries.sort_by_key(|entry| entry.findings.iter().map(|it| it.severity == Severity::Block).max());
        // Messages quote fields, in which a line break would forge a finding.
        let mut line = |text: &str| writeln!(f, "{}", text.replace('\n', " "));
        for Entry { object, summary, findings, edits } in entries {
            line(format!("{object}: {summary}").trim_end())?;
            for Finding { code, severity, message, remedy } in findings {
                line(&format!("  {severity:?} {code:?}: {message}"))?;
                line(&format!("    Remedy: {remedy}"))?;
            }
            for edit in edits {
                line(&format!("  Edit: {}", edit.message))?;
            }
        }
        let verdict = if self.blocks == 0 { "You can continue." } else { "Resolve the blocks first." };
        writeln!(f, "\nBlocks: {}, warnings: {}. {verdict}", self.blocks, self.warnings)
    }
}
