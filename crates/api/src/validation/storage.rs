//! Validation of the storage of hosted control planes, and of what depends on where their data is.

use cluster_api::ValidationError;

use super::text;
use crate::DatabaseSize;
use crate::defaults::{Backend, PersistenceType};
use crate::hosted::{ExternalEtcd, HostedControlPlaneSpec, StorageType};

const EXTERNAL: &str = "spec.storage.etcd.external";

pub(super) fn errors(spec: &HostedControlPlaneSpec) -> Vec<ValidationError> {
    let backend = spec.backend();
    let window = spec.rollout.as_ref().and_then(|rollout| Some(rollout.window.as_ref()?.openings()));
    let schedules = [spec.defragmentation_times().filter(|_| backend == Backend::Members), window];
    let mut errors: Vec<_> = schedules.into_iter().filter_map(|it| it?.err()).collect();
    errors.extend(spec.max_size_errors());
    let mut error =
        |path: &str, value: &str, remedy: &str| errors.push(ValidationError::new(path, value, remedy));
    if let Some((_, rule)) = spec.defragmentation().filter(|_| backend == Backend::Members)
        && let Err(why) = DatabaseSize::default().meets(rule)
    {
        error("spec.storage.etcd.defragJob.rule", rule, &why);
    }
    if let Some(why) = spec.loss_by_hibernation().filter(|_| spec.hibernates()) {
        error("spec.hibernate", "true", &format!("{why}; remove it"));
    }
    let on_a_node = matches!(spec.persistence_type(), PersistenceType::HostPath(_));
    if spec.surges() && (on_a_node || matches!(backend, Backend::Sqlite | Backend::Nats)) {
        let remedy = "a second pod is not possible with sqlite, NATS in the pods or a hostPath; remove it";
        error("spec.rollout.surge", "true", remedy);
    }
    match backend {
        Backend::ExternalEtcd(external) => {
            if spec.defragmentation().is_some() {
                let remedy = "an external etcd is defragmented by its owner; set it to false";
                error("spec.storage.etcd.defragJob.enabled", "true", remedy);
            }
            errors.extend(external_etcd(external));
        }
        _ if spec.etcd().is_some_and(|etcd| etcd.external.is_some()) => {
            error(EXTERNAL, "", "requires storage.type etcd");
        }
        _ => {}
    }
    errors
}

fn external_etcd(external: &ExternalEtcd) -> Vec<ValidationError> {
    let (scheme, hint) = match external.secret() {
        Some(_) => ("https://", "with secretName"),
        None => ("http://", "without secretName"),
    };
    let is_address = |rest: &str| {
        !rest.is_empty() && rest.chars().all(|c| c.is_ascii_alphanumeric() || ".-:[]".contains(c))
    };
    let wrong = external
        .endpoints
        .iter()
        .enumerate()
        .filter(|(_, url)| !url.strip_prefix(scheme).is_some_and(is_address));
    let remedy = format!("{hint} it must look like {scheme}etcd.example.com:2379");
    let mut errors: Vec<_> = wrong
        .map(|(index, url)| ValidationError::new(format!("{EXTERNAL}.endpoints[{index}]"), url, &remedy))
        .collect();
    if let Some(name) = external.secret().filter(|name| !text::is_name(name)) {
        errors.push(ValidationError::new(
            format!("{EXTERNAL}.secretName"),
            name,
            "must be the name of a Secret",
        ));
    }
    // The API server cleans the path, so `a/../b` would be the prefix `b`.
    let is_part = |part: &str| {
        !part.trim_matches('.').is_empty()
            && part.chars().all(|c| c.is_ascii_alphanumeric() || "._-".contains(c))
    };
    let prefix = external.prefix.as_deref().unwrap_or_default();
    if !prefix.is_empty() && !prefix.trim_matches('/').split('/').all(is_part) {
        let remedy = "must be names of letters, digits, '.', '_' and '-', with slashes between them";
        errors.push(ValidationError::new(format!("{EXTERNAL}.prefix"), prefix, remedy));
    }
    errors
}

/// Changes after which pods would not find the data.
pub(super) fn errors_of_change(
    spec: &HostedControlPlaneSpec,
    former: &HostedControlPlaneSpec,
) -> Vec<ValidationError> {
    const NOT_MIGRATED: &str = "because the data is not migrated; create a new cluster";
    let error =
        |path: &str, what: &str| vec![ValidationError::new(path, "", format!("{what}, {NOT_MIGRATED}"))];
    match (former.backend(), spec.backend()) {
        _ if spec.storage_type() != former.storage_type() => error("spec.storage.type", "cannot be changed"),
        (Backend::ExternalEtcd(old), Backend::ExternalEtcd(new)) => {
            if old.prefix_of("", "") != new.prefix_of("", "") {
                error(&format!("{EXTERNAL}.prefix"), "cannot be changed")
            } else if old.endpoints.iter().all(|url| !new.endpoints.contains(url)) {
                let remedy = "another etcd would not have the data; if it is the same one, add the new endpoints first, and \
                              then remove the former ones";
                vec![ValidationError::new(format!("{EXTERNAL}.endpoints"), "", remedy)]
            } else {
                Vec::new()
            }
        }
        (Backend::Nats, Backend::Nats) if spec.effective_replicas() != former.effective_replicas() => {
            let remedy = format!(
                "cannot be changed with storage nats; set it back to {}",
                former.effective_replicas()
            );
            vec![ValidationError::new("spec.replicas", spec.effective_replicas(), remedy)]
        }
        (old, new) if old == new => Vec::new(),
        _ if spec.storage_type() == StorageType::Etcd => error(EXTERNAL, "cannot be added or removed"),
        _ => error("spec.storage.kine", "cannot switch between sqlite and a data source"),
    }
}
