//! Waits for a Go manager that is still active (T-29).
//!
//! The election alone is not enough: our Lease has another name than Go's if the modes differ, and with `--watch-filter`
//! or `--namespace`. A Lease does not show which objects its holder manages.

use std::time::Duration;

use k8s_openapi::api::coordination::v1::Lease;
use kube::api::ListParams;
use kube::{Api, ResourceExt as _};
use reconcile::{Context, clock};

use crate::mode::Mode;

/// Go renews its Lease at this interval.
const POLL_INTERVAL: Duration = Duration::from_secs(2);

const REMEDY: &str =
    "scale its Deployment to 0, or set --leader-election-id if the two managers have different objects";

/// Returns when the controllers may start. Those of a manager with a narrower scope start beside a Go manager, but take
/// nothing over until that has stopped.
pub async fn give_way(context: &Context, mode: Mode, namespace: &str) {
    let api = Api::<Lease>::namespaced(context.client().clone(), namespace);
    let Some(holder) = active(&api, mode).await else { return };
    let stopped = async move {
        while active(&api, mode).await.is_some() {
            clock::sleep(POLL_INTERVAL).await;
        }
    };
    let scope = context.scope();
    if scope.watch_filter.is_none() && scope.namespaces.is_empty() {
        tracing::warn!(namespace, holder, "a Go manager is active, so no controller starts; {REMEDY}");
        return stopped.await;
    }
    tracing::warn!(namespace, holder, "a Go manager is active, so no cluster is taken over; {REMEDY}");
    context.set_take_over_blocker(Some(format!("a Go manager is active in namespace {namespace}; {REMEDY}")));
    let later = context.clone();
    context.spawn(async move {
        if later.stop().run_until_cancelled(stopped).await.is_some() {
            tracing::info!("the Go manager has stopped");
            later.set_take_over_blocker(None);
        }
    });
}

/// A Go manager that runs a controller of this mode.
async fn active(api: &Api<Lease>, mode: Mode) -> Option<String> {
    let contested: Vec<_> = mode.overlapping().map(|mode| mode.lease("", &[])).collect();
    loop {
        match api.list(&ListParams::default()).await {
            Ok(leases) => {
                let mut rivals = leases.iter().filter(|lease| contested.contains(&lease.name_any()));
                return rivals.find_map(|it| takeover::lease::go_holder(it, clock::now())).map(str::to_owned);
            }
            // A Role that names only our own Lease must keep working.
            Err(kube::Error::Api(status)) if status.code == 403 => {
                tracing::warn!("may not list Leases, so an active Go manager would go unnoticed");
                return None;
            }
            Err(error) => tracing::warn!(%error, "cannot list the Leases yet"),
        }
        clock::sleep(POLL_INTERVAL).await;
    }
}
