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
const LOOK_AGAIN: Duration = Duration::from_secs(2);

/// Returns when no Go manager in this namespace runs a controller of this mode.
pub async fn until_stopped(context: &Context, mode: Mode, namespace: &str) {
    let api = Api::<Lease>::namespaced(context.client().clone(), namespace);
    let contested: Vec<_> = mode.overlapping().map(|mode| mode.lease("", &[])).collect();
    let mut named = String::new();
    loop {
        match api.list(&ListParams::default()).await {
            Ok(leases) => {
                let mut rivals = leases.iter().filter(|lease| contested.contains(&lease.name_any()));
                let active = rivals
                    .find_map(|it| Some((it.name_any(), takeover::lease::go_holder(it, clock::now())?)));
                let Some((lease, holder)) = active else { return };
                if named != holder {
                    tracing::warn!(
                        lease,
                        namespace,
                        holder,
                        "a Go manager is active, so no controller starts; scale its Deployment to 0, or set \
                         --leader-election-id here if the two manage different objects"
                    );
                    holder.clone_into(&mut named);
                }
            }
            // A Role that names only our own Lease must keep working.
            Err(kube::Error::Api(status)) if status.code == 403 => {
                tracing::warn!(namespace, "may not list Leases, so an active Go manager would go unnoticed");
                return;
            }
            Err(error) => tracing::warn!(%error, "cannot list the Leases yet"),
        }
        clock::sleep(LOOK_AGAIN).await;
    }
}
