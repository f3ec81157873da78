//! Rewrites objects that may be stored as v1beta1, so that they can be read and deleted without a webhook (P-21).

use std::time::Duration;

use anyhow::Context as _;
use api::kinds::{Kind, Version};
use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use kube::api::{ListParams, Patch, PatchParams};
use kube::{Api, ResourceExt};
use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use reconcile::{Context, Key, clock};
use serde_json::json;

use super::objects;
use crate::mode::Mode;

const STORED: Version = Version::V1Beta2;
/// The pause after an object was rewritten, which leaves the API server and the controllers time for other work.
const PAUSE: Duration = Duration::from_millis(20);
/// The delay after a failure, which is doubled up to the second.
const RETRY: (Duration, Duration) = (Duration::from_secs(5), Duration::from_hours(1));
const PAGE: u32 = 500;

#[derive(Clone, Debug, Hash, PartialEq, Eq, EncodeLabelSet)]
struct OfCrd {
    crd: String,
}

/// Returns when all kinds are migrated.
pub async fn run(context: &Context, mode: Mode) {
    let pending = Family::<OfCrd, Gauge>::default();
    let help = "Objects that may still be stored as v1beta1";
    context.metrics().register("k0smotron_crd_migration_pending", help, pending.clone());
    let of_kind = |kind: &'static Kind| Migration {
        context,
        kind,
        pending: pending.get_or_create_owned(&OfCrd { crd: kind.crd_name() }),
        generation: None,
        left: Vec::new(),
    };
    let (mut unfinished, mut delay): (Vec<_>, _) = (mode.kinds().map(of_kind).collect(), RETRY.0);
    loop {
        for mut migration in std::mem::take(&mut unfinished) {
            if let Err(error) = Box::pin(migration.go_on()).await {
                let (crd, error) = (migration.kind.crd_name(), format!("{error:#}"));
                tracing::warn!(crd, error, retry_in = ?delay, "cannot migrate stored objects yet");
                unfinished.push(migration);
            }
        }
        if unfinished.is_empty() {
            return;
        }
        clock::sleep(delay).await;
        delay = RETRY.1.min(delay * 2);
    }
}

struct Migration<'a> {
    context: &'a Context,
    kind: &'a Kind,
    pending: Gauge,
    /// The generation of the CRD when the objects were listed. With another one, objects may have been stored as
    /// v1beta1 again.
    generation: Option<i64>,
    /// The objects that are not rewritten yet, with their resource versions.
    left: Vec<(Key, Option<String>)>,
}

impl Migration<'_> {
    async fn go_on(&mut self) -> anyhow::Result<()> {
        let (crds, name) =
            (Api::<CustomResourceDefinition>::all(self.context.client().clone()), self.kind.crd_name());
        let Some(crd) = crds.get_opt(&name).await?.filter(is_due).map(|crd| crd.metadata) else {
            return Ok(());
        };
        let mut result = Ok(());
        if self.generation != crd.generation {
            self.left = keys(self.context, self.kind, &mut result).await?;
            // Objects that were left out are listed again at the next attempt.
            self.generation = crd.generation.filter(|_| result.is_ok());
            self.pending.set(i64::try_from(self.left.len())?);
        }
        for (key, listed) in std::mem::take(&mut self.left) {
            if let Err(error) = rewrite(self.context, self.kind, &key, listed.as_deref()).await {
                result = Err(error).with_context(|| format!("cannot rewrite {key}"));
                self.left.push((key, listed));
            } else {
                self.pending.dec();
            }
        }
        result?;
        let status = json!({"storedVersions": [STORED.name()]});
        let patch = json!({"metadata": {"resourceVersion": crd.resource_version}, "status": status});
        crds.patch_status(&name, &PatchParams::default(), &Patch::Merge(patch)).await?;
        tracing::info!(crd = name, "all objects are stored as v1beta2");
        Ok(())
    }
}

fn is_due(crd: &CustomResourceDefinition) -> bool {
    let mut stored = crd.status.iter().flat_map(|status| status.stored_versions.iter().flatten());
    stored.any(|version| version != STORED.name())
        && crd.spec.versions.iter().any(|version| version.storage && version.name == STORED.name())
}

/// With their resource versions. All are listed first, because the token for the next page expires within minutes.
async fn keys(
    context: &Context,
    kind: &Kind,
    left_out: &mut anyhow::Result<()>,
) -> kube::Result<Vec<(Key, Option<String>)>> {
    let (api, mut params, mut all) =
        (objects(context, kind, STORED, ""), ListParams::default().limit(PAGE), Vec::new());
    loop {
        let page = api.list_metadata(&params).await?;
        for object in &page {
            // A rewrite would prune what the CRD lacks (P-44).
            match reconcile::unknown_features(&object.annotations().into(), context.features()).join(",") {
                none if none.is_empty() => all.push((Key::of(object), object.resource_version())),
                unknown => {
                    *left_out =
                        Err(anyhow::anyhow!("{} uses the unknown features {unknown}", Key::of(object)));
                }
            }
        }
        params.continue_token = page.metadata.continue_.filter(|token| !token.is_empty());
        if params.continue_token.is_none() {
            return Ok(all);
        }
    }
}

/// An empty patch is written only if the stored text changes, so a leader that begins again passes quickly over what its
/// predecessor has done.
async fn rewrite(context: &Context, kind: &Kind, key: &Key, listed: Option<&str>) -> kube::Result<()> {
    let api = objects(context, kind, STORED, &key.namespace);
    match api.patch_metadata(&key.name, &PatchParams::default(), &Patch::Merge(json!({}))).await {
        Ok(written) if written.metadata.resource_version.as_deref() != listed => clock::sleep(PAUSE).await,
        Err(kube::Error::Api(status)) if status.code == 404 => {}
        unchanged => drop(unchanged?),
    }
    Ok(())
}
