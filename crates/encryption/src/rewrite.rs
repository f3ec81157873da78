//! Rewrites the Secrets of a workload cluster, page by page. For an empty patch, the API server writes a Secret only if
//! it is stored with a former key, so a manager that has restarted simply begins again.

use std::collections::HashMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use futures::{StreamExt as _, TryStreamExt as _, stream};
use k8s_openapi::api::core::v1::Secret;
use kube::api::{ListParams, Patch, PatchParams};
use kube::{Api, ResourceExt as _};
use reconcile::{Key, clock, without_slot};
use serde::{Deserialize, Serialize};
use serde_json::json;
use workload::{PushFailure, Reach, WorkloadCluster};

/// With the largest annotations, a page is still below the limit for answers.
const PAGE: u32 = 100;
/// Requests at a time: enough to share the database's disk flushes, and few beside an API server's other clients.
const AT_ONCE: usize = 8;
/// No page begins after this time, because all else that the control plane needs waits meanwhile.
const TURN: Duration = Duration::from_secs(5);

/// How far a rewrite is.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Progress {
    pub(crate) pass: String,
    pub(crate) next_page: Option<String>,
    pub(crate) is_complete: bool,
    pub(crate) failure: Option<PushFailure>,
}

impl Progress {
    /// The end of a pass.
    pub fn complete(pass: &str) -> Self {
        Self { pass: pass.to_owned(), is_complete: true, ..Self::default() }
    }
}

/// The rewrites of one controller.
#[derive(Debug, Default)]
pub struct Rewrites(Mutex<HashMap<Key, Progress>>);

impl Rewrites {
    /// The progress of a control plane.
    pub fn observe(&self, who: &Key) -> Progress {
        self.lock().get(who).cloned().unwrap_or_default()
    }

    /// Works on a pass for some seconds. The next observation has the outcome.
    pub async fn step(&self, who: &Key, workload: Reach<WorkloadCluster>, pass: &str) {
        let former = Some(self.observe(who)).filter(|it| it.pass == pass).unwrap_or_default();
        let mut progress =
            Progress { pass: pass.to_owned(), next_page: former.next_page, ..Progress::default() };
        if let Err(why) = without_slot(Box::pin(turn(workload, &mut progress))).await {
            let message = format!(
                "{why}; if an admission webhook refuses the write, repair it, and if the Secret's namespace \
                 is missing, create it again"
            );
            progress.failure = Some(PushFailure::after(former.failure, pass, false, message, clock::now()));
        }
        self.lock().insert(who.clone(), progress);
    }

    /// The control plane is gone.
    pub fn forget(&self, who: &Key) {
        self.lock().remove(who);
    }

    fn lock(&self) -> MutexGuard<'_, HashMap<Key, Progress>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

async fn turn(workload: Reach<WorkloadCluster>, progress: &mut Progress) -> anyhow::Result<()> {
    let (workload, began) = (&workload.required()?, clock::instant());
    while !progress.is_complete && began.elapsed() < TURN {
        let (secrets, next_page) = list(workload, progress.next_page.clone()).await.required()?;
        let touched = stream::iter(secrets).map(|secret| touch(workload, secret)).buffer_unordered(AT_ONCE);
        touched.try_collect::<()>().await?;
        (progress.is_complete, progress.next_page) = (next_page.is_none(), next_page);
    }
    Ok(())
}

/// A page of names, and the token for the next one.
async fn list(workload: &WorkloadCluster, token: Option<String>) -> Reach<(Vec<Key>, Option<String>)> {
    let page = workload.ask("list the Secrets", |client| async move {
        let api = Api::<Secret>::all(client);
        let from = |continue_token| ListParams { continue_token, ..ListParams::default().limit(PAGE) };
        match api.list_metadata(&from(token)).await {
            // A token lasts some minutes. Its replacement skips only new Secrets, which have the new key.
            Err(kube::Error::Api(status)) if status.code == 410 => {
                api.list_metadata(&from(status.metadata.and_then(|it| it.continue_))).await
            }
            page => page,
        }
    });
    page.await.map(|page| {
        let names =
            page.iter().map(|it| Key::new(it.namespace().unwrap_or_default(), it.name_any())).collect();
        (names, page.metadata.continue_.filter(|token| !token.is_empty()))
    })
}

async fn touch(workload: &WorkloadCluster, secret: Key) -> anyhow::Result<()> {
    let what = format!("rewrite Secret {secret}");
    let touched = workload.ask(&what, |client| async move {
        let api = Api::<Secret>::namespaced(client, &secret.namespace);
        let patched =
            api.patch_metadata(&secret.name, &PatchParams::default(), &Patch::Merge(json!({}))).await;
        match patched {
            // The answer is also 404 for a Secret that has outlived its namespace.
            Err(kube::Error::Api(status)) if status.code == 404 => {
                api.get_metadata_opt(&secret.name).await?.map_or(Ok(()), |_| Err(kube::Error::Api(status)))
            }
            patched => patched.map(drop),
        }
    });
    touched.await.required()
}
