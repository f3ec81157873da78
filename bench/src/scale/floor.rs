//! The floor of a creation: the manager's objects, keys included, are sent to a new environment that has no manager.

use std::collections::BTreeMap;
use std::time::Instant;

use anyhow::{Context as _, Result, ensure};
use futures::{StreamExt as _, TryStreamExt as _, stream};
use http::Request;
use http::header::CONTENT_TYPE;
use k8s_openapi::api::core::v1::Pod;
use kube::Client;
use testbed::control_plane::AuditEntry;

use super::peer::observed;
use crate::environment::{CONCURRENT, Environment, NAMESPACE};
use crate::ready::by_hand::manifest;

/// The measurements without a manager.
pub struct Floor {
    /// From the first request until all objects exist and all pods are Ready.
    pub seconds: f64,
    /// The number of objects.
    pub objects: usize,
}

/// For each cluster, one request for each of its objects, in the manager's order.
pub struct Recording(BTreeMap<String, Vec<Request<Vec<u8>>>>);

impl Recording {
    /// Reads what the manager has created. That comes from the audit log, so that no new kind is missed.
    pub async fn of(environment: &Environment, count: usize) -> Result<Self> {
        let created = environment.requests()?.into_iter().filter(|it| {
            // Events and our own kinds are of no use without a manager.
            it.code == 201
                && it.is_write()
                && it.namespace == NAMESPACE
                && it.subresource.is_empty()
                && it.resource != "events"
                && it.group != "k0smotron.io"
        });
        let mut requests =
            stream::iter(created).map(|it| repeat(&environment.admin, it)).buffered(CONCURRENT);
        let mut clusters = BTreeMap::<_, Vec<_>>::new();
        while let Some((cluster, request)) = requests.try_next().await? {
            clusters.entry(cluster).or_default().push(request);
        }
        ensure!(
            clusters.len() == count,
            "the audit log has objects of {} clusters, not {count}",
            clusters.len()
        );
        Ok(Self(clusters))
    }

    /// Sends the requests, and waits for this number of pods.
    pub async fn replay(self, admin: &Client, pods: usize) -> Result<Floor> {
        let (objects, start) = (self.0.values().map(Vec::len).sum(), Instant::now());
        let sent = stream::iter(self.0).map(|(cluster, requests)| async move {
            for request in requests {
                admin
                    .request_text(request)
                    .await
                    .with_context(|| format!("create an object of {cluster}"))?;
            }
            anyhow::Ok(())
        });
        // kwok sets a pod to Running and Ready at once.
        let ready = observed::<Pod>(admin, "status.phase=Running", "", pods);
        tokio::try_join!(sent.buffer_unordered(CONCURRENT).try_collect::<()>(), ready)?;
        Ok(Floor { seconds: start.elapsed().as_secs_f64(), objects })
    }
}

/// The name of the cluster, and a request with the same verb that creates the object in its final state.
async fn repeat(admin: &Client, created: AuditEntry) -> Result<(String, Request<Vec<u8>>)> {
    let AuditEntry { uri, name, verb, .. } = &created;
    let path = uri.split('?').next().unwrap_or_default();
    let (path, request) = if verb == "create" {
        (format!("{path}/{name}"), Request::post(uri).header(CONTENT_TYPE, "application/json"))
    } else {
        (path.to_owned(), Request::patch(uri).header(CONTENT_TYPE, "application/apply-patch+yaml"))
    };
    let object = admin.request(Request::get(&path).body(Vec::new())?).await.context(path)?;
    let cluster = name.trim_start_matches("kmc-").split('-').next().unwrap_or_default();
    Ok((cluster.to_owned(), request.body(manifest(&object).to_string().into_bytes())?))
}
