//! Validation of `spec.backup`, `spec.restore` and Snapshots.

use cluster_api::{Validate, ValidationError};

use super::text;
use crate::Schedule;
use crate::backup::{Backup, Restore, S3};
use crate::snapshot::{FORMAT, FORMAT_WITH_KEYRING, SnapshotSpec};

const PATH: &str =
    "must be folder names of letters, digits, '.', '_', '=' and '-', separated by single slashes";

pub(super) fn errors(backup: Option<&Backup>, restore: Option<&Restore>) -> Vec<ValidationError> {
    let snapshot = restore.map(|restore| restore.snapshot.as_deref().unwrap_or_default());
    let of_restore = snapshot.and_then(|snapshot| name("spec.restore.snapshot", snapshot, "Snapshot"));
    // A stored spec may have any spec.restore.
    backup.into_iter().flat_map(Backup::errors).chain(of_restore.map(ValidationError::tolerated)).collect()
}

impl Backup {
    /// What is wrong with it as `spec.backup`.
    pub fn errors(&self) -> Vec<ValidationError> {
        let mut errors = store("spec.backup", &self.s3, &self.encryption_secret_name);
        if let Some(schedule) = self.schedule.as_deref().filter(|text| !text.is_empty()) {
            errors.extend(Schedule::read("spec.backup", schedule, self.time_zone.as_deref()).err());
        }
        if let Some(keep @ ..=0) = self.keep {
            errors.push(ValidationError::new("spec.backup.keep", keep, "must be at least 1, or not set"));
        }
        errors
    }
}

impl Validate for SnapshotSpec {
    fn errors(&self) -> Vec<ValidationError> {
        let mut errors = Vec::from_iter(name("spec.clusterName", &self.cluster_name, "Cluster"));
        let Some(stored) = &self.stored else { return errors };
        if ![FORMAT, FORMAT_WITH_KEYRING].contains(&stored.format) {
            let remedy = format!(
                "this release reads only formats {FORMAT} and {FORMAT_WITH_KEYRING}; upgrade k0smotron"
            );
            return vec![ValidationError::new("spec.stored.format", stored.format, remedy)];
        }
        errors.extend(store("spec.stored", &stored.s3, &stored.encryption_secret_name));
        let fields = [
            ("path", &stored.path, is_path(&stored.path)),
            ("sha256", &stored.sha256, text::is_digest(&format!("sha256:{}", stored.sha256))),
            ("version", &stored.version, text::is_version(&stored.version)),
        ];
        errors.extend(fields.into_iter().filter(|(.., is_valid)| !is_valid).map(|(field, value, _)| {
            let remedy =
                "is malformed; delete this Snapshot, and apply the manifest that is stored beside the file";
            ValidationError::new(format!("spec.stored.{field}"), value, remedy)
        }));
        errors
    }

    /// The API server refuses all changes.
    fn errors_of_change(&self, _former: &Self) -> Vec<ValidationError> {
        Vec::new()
    }
}

fn name(path: &str, name: &str, kind: &str) -> Option<ValidationError> {
    (name.len() > 253 || !text::is_name(name))
        .then(|| ValidationError::new(path, name, format!("must be the name of a {kind} in this namespace")))
}

fn store(path: &str, s3: &S3, encryption_secret: &str) -> Vec<ValidationError> {
    let prefix = s3.prefix.as_deref().unwrap_or_default().trim_matches('/');
    let region = s3.effective_region();
    let fields = [
        (
            "bucket",
            &*s3.bucket,
            is_segment(&s3.bucket),
            "must be the name of a bucket, without s3:// or a path",
        ),
        ("prefix", prefix, prefix.is_empty() || is_path(prefix), PATH),
        ("prefix", "", prefix.len() <= 512, "must have at most 512 characters"),
        ("region", region, is_segment(region), "must be a region such as eu-west-1, or not set"),
        // The value is left out, because a URL may contain a password.
        (
            "endpoint",
            "",
            s3.endpoint_url().as_deref().is_none_or(is_endpoint),
            "must be a URL such as https://s3.example.com:9000, without credentials or a query",
        ),
    ];
    let wrong = fields.into_iter().filter(|(_, _, is_valid, _)| !is_valid);
    wrong
        .map(|(field, value, _, remedy)| ValidationError::new(format!("{path}.s3.{field}"), value, remedy))
        .chain(name(&format!("{path}.s3.secretName"), &s3.secret_name, "Secret"))
        .chain(name(&format!("{path}.encryptionSecretName"), encryption_secret, "Secret"))
        .collect()
}

/// Dots alone would lead out of a folder once the path is part of a URL.
fn is_segment(text: &str) -> bool {
    !text.trim_matches('.').is_empty()
        && text.chars().all(|c| c.is_ascii_alphanumeric() || "._=-".contains(c))
}

fn is_path(text: &str) -> bool {
    text.split('/').all(is_segment)
}

fn is_endpoint(text: &str) -> bool {
    let Some(("http" | "https", rest)) = text.split_once("://") else { return false };
    let mut parts = rest.trim_end_matches('/').split('/');
    let authority = parts.next().unwrap_or_default();
    let with_port = authority.rsplit_once(':').filter(|(_, port)| port.parse::<u16>().is_ok());
    let host = with_port.map_or(authority, |(host, _)| host);
    let in_brackets = host.strip_prefix('[').and_then(|host| host.strip_suffix(']'));
    in_brackets.map_or(is_segment(host), |address| address.parse::<std::net::Ipv6Addr>().is_ok())
        && parts.all(is_segment)
}
