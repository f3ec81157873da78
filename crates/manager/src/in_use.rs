//! Tells [the policy against uninstalling](crate::bundle::in_use) which CRDs have objects, and whether the manager's
//! namespace has any (P-53). The policy exists only while there are objects, so uninstalling in order leaves nothing of it.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use api::kinds::{Kind, Version};
use futures::{Stream, StreamExt as _, future};
use kube::api::{ApiResource, DeleteParams, DynamicObject, GroupVersionKind, Patch, PatchParams};
use kube::core::PartialObjectMeta;
use kube::runtime::WatchStreamExt as _;
use kube::runtime::watcher::{self, Event};
use kube::{Api, Client};
use reconcile::{Context, Key, clock};
use serde_json::json;
use tokio::sync::watch;

use crate::bundle::in_use::{NAMES, name, objects};
use crate::mode::Mode;

/// The delay after a failure, which is doubled up to the second.
const RETRY: (Duration, Duration) = (Duration::from_secs(1), Duration::from_mins(5));

type Metadata = PartialObjectMeta<DynamicObject>;
/// By the name of its CRD, where the objects of each kind are.
type Uses = BTreeMap<String, Use>;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Use {
    NotListed,
    Nowhere,
    Elsewhere,
    InOwnNamespace,
}

/// Keeps the policy current until the context stops.
pub fn start(context: &Context, mode: Mode, namespace: Option<String>) {
    let (client, stop) = (context.client().clone(), context.stop().clone());
    context.spawn(async move {
        let (client, namespace) = (&client, namespace.as_deref());
        let (uses, changes) =
            watch::channel(mode.kinds().map(|kind| (kind.crd_name(), Use::NotListed)).collect::<Uses>());
        let all = future::join3(
            future::join_all(mode.kinds().map(|kind| follow(client, kind, namespace, &uses))),
            future::join_all(resources().map(|it| notice_deletions(client, it, mode, &uses))),
            keep_current(client, mode, namespace, changes),
        );
        stop.run_until_cancelled(all).await;
    });
}

/// Has its own watch, because the controllers see neither all kinds nor, with a watch filter or `--namespace`, all objects.
async fn follow(client: &Client, kind: &Kind, namespace: Option<&str>, uses: &watch::Sender<Uses>) {
    let of_kind = GroupVersionKind::gvk(kind.group, Version::V1Beta2.name(), kind.kind);
    let resource = ApiResource::from_gvk_with_plural(&of_kind, kind.plural);
    let mut events = Box::pin(events(client, &resource, reconcile::watch_config()));
    let (mut keys, mut is_listed) = (BTreeSet::new(), false);
    while let Some(event) = events.next().await {
        match event {
            Event::Init => (keys, is_listed) = (BTreeSet::new(), false),
            Event::InitDone => is_listed = true,
            Event::InitApply(object) | Event::Apply(object) => drop(keys.insert(Key::of(&object))),
            Event::Delete(object) => drop(keys.remove(&Key::of(&object))),
        }
        if !is_listed {
            continue;
        }
        let first_in = |namespace| keys.range(Key::new(namespace, "")..).next().map(|it| &*it.namespace);
        let now = match namespace {
            _ if keys.is_empty() => Use::Nowhere,
            Some(own) if first_in(own) == Some(own) => Use::InOwnNamespace,
            _ => Use::Elsewhere,
        };
        uses.send_if_modified(|all| all.insert(kind.crd_name(), now) != Some(now));
    }
}

/// Edits are not undone at once, so that two managers of different releases cannot keep each other busy.
async fn notice_deletions(client: &Client, resource: ApiResource, mode: Mode, uses: &watch::Sender<Uses>) {
    let config = reconcile::watch_config().fields(&format!("metadata.name={}", name(mode)));
    let mut events = Box::pin(events(client, &resource, config));
    while let Some(event) = events.next().await {
        if matches!(event, Event::Delete(_) | Event::InitDone) {
            uses.send_modify(|_| ());
        }
    }
}

fn events(
    client: &Client,
    resource: &ApiResource,
    config: watcher::Config,
) -> impl Stream<Item = Event<Metadata>> + use<> {
    let (plural, mut has_warned) = (resource.plural.clone(), false);
    let all = watcher::watcher(Api::all_with(client.clone(), resource), config).default_backoff();
    all.filter_map(move |event| {
        if let Err(error @ watcher::Error::InitialListFailed(_)) = &event
            && !std::mem::replace(&mut has_warned, true)
        {
            tracing::warn!(%error, "cannot list {plural} for the policy against uninstalling; retrying");
        }
        future::ready(event.ok())
    })
}

async fn keep_current(client: &Client, mode: Mode, namespace: Option<&str>, mut uses: watch::Receiver<Uses>) {
    let mut delay = RETRY.0;
    loop {
        let now = uses.borrow_and_update().clone();
        if let Err(error) = write(client, mode, namespace, &now).await {
            tracing::warn!(%error, retry_in = ?delay, "cannot update the policy against uninstalling");
            clock::sleep(delay).await;
            delay = RETRY.1.min(delay * 2);
        } else if uses.changed().await.is_ok() {
            delay = RETRY.0;
        } else {
            return;
        }
    }
}

async fn write(client: &Client, mode: Mode, namespace: Option<&str>, uses: &Uses) -> kube::Result<()> {
    let (name, apis) =
        (name(mode), resources().map(|it| Api::<DynamicObject>::all_with(client.clone(), &it)));
    let stored = [json!(apis[0].get_opt(&name).await?), json!(apis[1].get_opt(&name).await?)];
    let names =
        names(uses, namespace, stored[1]["metadata"]["annotations"][NAMES].as_str().unwrap_or_default());
    for ((api, stored), desired) in apis.iter().zip(stored).zip(objects(mode, &names)) {
        let mut merged = stored.clone();
        k0s::merge(&mut merged, desired.clone());
        if names.is_empty() && !stored.is_null() {
            api.delete(&name, &DeleteParams::default()).await?;
        } else if !names.is_empty() && merged != stored {
            api.patch(&name, &PatchParams::apply("k0smotron-in-use").force(), &Patch::Apply(desired)).await?;
        }
    }
    Ok(())
}

/// What must not be deleted. While a kind is not listed, what may be due to it stays.
fn names(uses: &Uses, namespace: Option<&str>, stored: &str) -> String {
    let stays = |name: &str, it: Use| it == Use::NotListed && stored.split(',').any(|it| it == name);
    let crds = uses
        .iter()
        .filter(|&(crd, &it)| matches!(it, Use::Elsewhere | Use::InOwnNamespace) || stays(crd, it))
        .map(|(crd, it)| (crd.as_str(), *it));
    let namespace =
        namespace.filter(|own| crds.clone().any(|(_, it)| it == Use::InOwnNamespace || stays(own, it)));
    crds.map(|(crd, _)| crd).chain(namespace).collect::<Vec<_>>().join(",")
}

/// In the order of [`objects`].
fn resources() -> [ApiResource; 2] {
    use k8s_openapi::api::admissionregistration::v1::{
        ValidatingAdmissionPolicy, ValidatingAdmissionPolicyBinding,
    };
    [
        ApiResource::erase::<ValidatingAdmissionPolicy>(&()),
        ApiResource::erase::<ValidatingAdmissionPolicyBinding>(&()),
    ]
}

#[cfg(test)]
mod tests {
    use super::Use::{Elsewhere, InOwnNamespace, NotListed, Nowhere};
    use super::*;

    #[test]
    fn p_53_a_name_is_given_up_only_when_its_kinds_are_known_to_have_no_objects() {
        for (a, b, stored, desired) in [
            (Nowhere, Nowhere, "a.io,b.io,own", ""),
            (Elsewhere, Nowhere, "a.io,own", "a.io"),
            (Elsewhere, InOwnNamespace, "", "a.io,b.io,own"),
            (NotListed, NotListed, "", ""),
            (NotListed, Nowhere, "a.io,b.io,own", "a.io,own"),
            (NotListed, Elsewhere, "a.io", "a.io,b.io"),
            (NotListed, Nowhere, "b.io,own", ""),
        ] {
            let uses = Uses::from([("a.io".to_owned(), a), ("b.io".to_owned(), b)]);
            assert_eq!(names(&uses, Some("own"), stored), desired, "{uses:?} after {stored:?}");
        }
    }
}
