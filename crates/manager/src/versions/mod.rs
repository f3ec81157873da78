//! What a leader does because v1beta1 is served: it waits until conversions work, and it rewrites objects that are still
//! stored in that version.

mod migration;

use std::time::Duration;

use api::kinds::{Kind, Version};
use kube::api::{ApiResource, DynamicObject, ListParams};
use kube::core::GroupVersionKind;
use kube::{Api, ResourceExt};
use prometheus_client::metrics::gauge::Gauge;
use reconcile::{Context, clock};

use crate::mode::Mode;

/// The firewall of some clusters keeps the API server from ever reaching a pod, and v1beta2 works there all the same.
const GRACE_PERIOD: Duration = Duration::from_secs(30);
const OFTEN: Duration = Duration::from_millis(250);
const SELDOM: Duration = Duration::from_mins(1);

/// Returns when controllers may write. A write converts the object if somebody has written it in v1beta1. If that fails, as
/// it does until the Service leads to a new pod, the API server carries out a patch but drops all managed fields, and
/// those who apply the object can no longer remove what they have set.
pub async fn start(context: &Context, mode: Mode) {
    let reachable = Gauge::<i64>::default();
    let help = "1 if the API server could convert our kinds after this process had begun to lead";
    context.metrics().register("k0smotron_conversion_works", help, reachable.clone());
    let mut failure = "the API server has not answered".to_owned();
    let works =
        tokio::time::timeout(GRACE_PERIOD, until_converted(context, mode, OFTEN, &mut failure)).await.is_ok();
    if !works {
        tracing::warn!(
            error = failure,
            "the API server cannot call the conversion webhook, so v1beta1 does not work; let it reach port 9443 of this pod"
        );
    }
    let later = context.clone();
    let rest = async move {
        if !works {
            until_converted(&later, mode, SELDOM, &mut failure).await;
        }
        reachable.set(1);
        // The record in a CRD is about all namespaces.
        if later.scope().namespaces.is_empty() {
            migration::run(&later, mode).await;
        }
    };
    let stop = context.stop().clone();
    context.spawn(async move { stop.run_until_cancelled(rest).await.unwrap_or_default() });
}

async fn until_converted(context: &Context, mode: Mode, interval: Duration, failure: &mut String) {
    for kind in mode.kinds() {
        while let Err(error) = convert_one(context, kind).await {
            *failure = format!("{}: {}", kind.crd_name(), reconcile::error_chain(&error));
            clock::sleep(interval).await;
        }
    }
}

/// Reads an object in both versions, of which only one is the stored one. A list could come from a cache that was filled
/// earlier, so it only provides the name.
async fn convert_one(context: &Context, kind: &Kind) -> kube::Result<()> {
    let namespaces = &context.scope().namespaces;
    let all = namespaces.is_empty().then_some("");
    for namespace in namespaces.iter().map(String::as_str).chain(all) {
        let listed = objects(context, kind, Version::V1Beta2, namespace)
            .list_metadata(&ListParams::default().limit(1))
            .await;
        let object = match listed {
            Err(kube::Error::Api(status)) if status.code == 404 => return Ok(()),
            // After an upgrade of the image alone, the roles do not know this kind either.
            Err(kube::Error::Api(status)) if status.code == 403 && !kind.is_known_to_go() => return Ok(()),
            listed => listed?.items.pop(),
        };
        let Some(object) = object else { continue };
        for version in Version::ALL {
            let api = objects(context, kind, version, &object.namespace().unwrap_or_default());
            api.get_metadata_opt(&object.name_any()).await?;
        }
        break;
    }
    Ok(())
}

/// An empty namespace means all.
fn objects(context: &Context, kind: &Kind, version: Version, namespace: &str) -> Api<DynamicObject> {
    let resource = ApiResource::from_gvk_with_plural(
        &GroupVersionKind::gvk(kind.group, version.name(), kind.kind),
        kind.plural,
    );
    let client = context.client().clone();
    if namespace.is_empty() {
        Api::all_with(client, &resource)
    } else {
        Api::namespaced_with(client, namespace, &resource)
    }
}
