//! Removes the join token of a config that is deleted.
//!
//! A config has no finalizer, so its token is remembered while it exists. If it is deleted while no manager
//! runs, the token is left to expire, which takes an hour at most.

use std::collections::HashMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use api::records::JOINED_AT;
use cluster_api::names::ANNOTATION_CONTROL_PLANE_HOOK;
use cluster_api::{Cluster, Machine};
use kube::Api;
use reconcile::{Cache, Context, Key, Primary, clock};
use workload::{Reach, WorkloadClusters};

use super::observe::HostFacts;

/// Attempts to remove a token.
const ATTEMPTS: u32 = 3;
/// The pause after an attempt that failed.
const PAUSE: Duration = Duration::from_secs(20);
/// How often the cache is asked whether a join has ended.
const REQUEUE_AFTER: Duration = Duration::from_secs(1);

/// The tokens of all configs that exist.
#[derive(Default)]
pub struct IssuedTokens(Mutex<HashMap<Key, IssuedToken>>);

struct IssuedToken {
    /// The uid of the config.
    config: String,
    cluster: Key,
    /// The token's Machine or MachinePool.
    owner: Option<Key>,
    hosted: bool,
    id: String,
}

impl IssuedTokens {
    /// Remembers the token that a config has now.
    pub fn remember<S: Default>(&self, config: &Key, observed: &HostFacts<S>) {
        // The Secret of that name may be one of a JoinTokenRequest, which has a token of its own.
        let data = observed.data.as_ref().filter(|data| data.ours);
        let token = data.and_then(|data| data.token.as_ref());
        match (token.filter(|token| token.expires.is_some()), &observed.cluster) {
            (Some(token), Some(_)) => {
                let issued = IssuedToken {
                    config: observed.config.uid.clone(),
                    cluster: observed.cluster_key(),
                    owner: observed.owner.as_ref().map(|it| Key::new(&*config.namespace, &*it.name)),
                    hosted: observed.hosted(),
                    id: token.id.clone(),
                };
                self.lock().insert(config.clone(), issued);
            }
            (None, _) if observed.data.is_some() => {
                self.lock().remove(config);
            }
            // Foreground deletion removes the Secret before its config. A missing Cluster was either deleted, and its
            // tokens with it, or the cache does not have it at the moment.
            _ => {}
        }
    }

    /// Removes the token of a config that no longer exists, in the background. If its Cluster is paused, the token
    /// stays until it expires: `clusterctl move` pauses the Cluster, copies its objects to another management cluster,
    /// where the token is still needed, and deletes them here.
    pub fn revoke<K: Primary>(
        &self,
        config: &Key,
        clusters: &Cache<Cluster>,
        machines: &Cache<Machine>,
        workloads: &WorkloadClusters,
        context: &Context,
    ) {
        let Some(issued) = self.lock().remove(config) else { return };
        if clusters.get(&issued.cluster).is_some_and(|cluster| cluster.fact.paused()) {
            return;
        }
        let stop = context.stop().clone();
        let revoking =
            revoke::<K>(context.clone(), machines.clone(), workloads.clone(), config.clone(), issued);
        context.spawn(async move {
            stop.run_until_cancelled(revoking).await;
        });
    }

    fn lock(&self) -> MutexGuard<'_, HashMap<Key, IssuedToken>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Foreground deletion of a Machine removes its config at once, but the control plane holds the Machine until a join that
/// has begun is complete, and that needs the token (C-35).
async fn until_joined_or_released(machines: &Cache<Machine>, machine: &Key) {
    let joining = || {
        machines.get(machine).filter(|it| {
            it.annotation(ANNOTATION_CONTROL_PLANE_HOOK).is_some() && it.annotation(JOINED_AT).is_none()
        })
    };
    // The cache may not show the deletion yet.
    let mut waits = joining().is_some();
    while waits {
        clock::sleep(REQUEUE_AFTER).await;
        waits = joining().is_some_and(|it| it.deleting());
    }
}

async fn revoke<K: Primary>(
    context: Context,
    machines: Cache<Machine>,
    workloads: WorkloadClusters,
    config: Key,
    issued: IssuedToken,
) {
    let IssuedToken { cluster, id, owner, .. } = &issued;
    if let Some(machine) = owner {
        until_joined_or_released(&machines, machine).await;
    }
    let mut error = String::new();
    for _ in 0..ATTEMPTS {
        match try_to_revoke::<K>(&context, &workloads, &config, &issued).await {
            Ok(Reach::Yes(true)) => {
                tracing::info!(%config, %cluster, id, "removed the join token of a deleted config");
                return;
            }
            Ok(Reach::Yes(false)) => return,
            Ok(Reach::No(why)) => error = why,
            Err(failure) => error = format!("{failure:#}"),
        }
        clock::sleep(PAUSE).await;
    }
    tracing::warn!(
        %config, %cluster, id, error,
        "cannot remove the join token of a deleted config; it will expire"
    );
}

/// `false` if the config still exists.
async fn try_to_revoke<K: Primary>(
    context: &Context,
    workloads: &WorkloadClusters,
    config: &Key,
    issued: &IssuedToken,
) -> anyhow::Result<Reach<bool>> {
    // With `--watch-filter`, a config that is handed over to another manager looks here as if it were deleted.
    if context.scope().watch_filter.is_some() {
        let api: Api<K> = Api::namespaced(context.client().clone(), &config.namespace);
        let found = api.get_metadata_opt(&config.name).await?;
        if found.is_some_and(|found| found.metadata.uid.as_ref() == Some(&issued.config)) {
            return Ok(Reach::Yes(false));
        }
    }
    Ok(match workloads.of(&issued.cluster, issued.hosted).await? {
        Reach::Yes(workload) => workload.delete_token(&issued.id).await.map(|_| true),
        Reach::No(why) => Reach::No(why),
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn observed(ours: bool) -> HostFacts<()> {
        serde_json::from_value(json!({
            "now": "2026-01-01T00:00:00Z",
            "config": {"name": "w1", "namespace": "ns", "uid": "u1"},
            "cluster": {"name": "c1"},
            "data": {"ours": ours, "token": {"id": "abcdef", "expires": "2026-01-01T01:00:00Z"}},
        }))
        .unwrap()
    }

    #[test]
    fn a_token_is_remembered_if_its_secret_goes_before_its_config() {
        let (tokens, config, mut observed) = (IssuedTokens::default(), Key::new("ns", "w1"), observed(true));
        tokens.remember(&config, &observed);
        observed.data = None;
        tokens.remember(&config, &observed);
        assert_eq!(tokens.lock()[&config].id, "abcdef");
    }

    #[test]
    fn the_token_of_a_join_token_request_is_not_taken_for_the_one_of_a_config() {
        let (tokens, config) = (IssuedTokens::default(), Key::new("ns", "w1"));
        tokens.remember(&config, &observed(false));
        assert!(tokens.lock().is_empty());
        tokens.remember(&config, &observed(true));
        assert_eq!(tokens.lock()[&config].id, "abcdef");
    }
}
