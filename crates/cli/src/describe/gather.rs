//! All reads of `describe`: at most fifteen requests in two rounds, however large the cluster is. None goes to the
//! workload cluster.

use std::collections::HashMap;

use anyhow::Result;
use api::kinds::Kind;
use cluster_api::{Machine, MachineDeployment, MachinePool};
use futures::future::{BoxFuture, FutureExt as _, join_all};
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{Event, LimitRange, Pod};
use kube::api::{ApiResource, ListParams};
use serde_json::Value;

use crate::find::{Found, Target, find};
use crate::management::{Management, kind, our_kind, refusal};
use crate::object::{members_of, name, parts_of, text};
use crate::output;

const ASK_FOR_READER: &str =
    "you may not read the cluster's own objects; ask for the ClusterRole k0smotron-reader";

/// What exists of a cluster.
#[derive(Default)]
pub struct Gathered {
    /// The Cluster of Cluster API.
    pub cluster: Option<Value>,
    /// The `k0smotron.io` Cluster.
    pub hosted: Option<Value>,
    /// The name of a `k0smotron.io` Cluster of which only the pods may be read.
    pub hidden: Option<String>,
    /// Everything else.
    pub others: Vec<Value>,
    /// Why some of it could not be read.
    pub unreadable: Vec<String>,
    /// When it was read.
    pub now: jiff::Timestamp,
}

impl Gathered {
    pub fn of_kind(&self, kind: &'static str) -> impl Iterator<Item = &Value> {
        self.others.iter().filter(move |it| it["kind"] == kind)
    }

    /// The control plane that the Cluster of Cluster API names, or else the `k0smotron.io` Cluster.
    pub fn control_plane(&self) -> Option<&Value> {
        let reference = self.cluster.as_ref().map_or(&Value::Null, |it| &it["spec"]["controlPlaneRef"]);
        let is_referred = |it: &&Value| it["kind"] == reference["kind"] && reference["name"] == name(it);
        self.others.iter().find(is_referred).or(self.hosted.as_ref())
    }

    pub fn index(&self) -> Index<'_> {
        Index(self.others.iter().map(|it| ((text(it, "/kind"), name(it)), it)).collect())
    }
}

/// Objects by kind and name.
pub struct Index<'a>(HashMap<(&'a str, &'a str), &'a Value>);

impl<'a> Index<'a> {
    /// The object that a reference names.
    pub fn referred(&self, reference: &'a Value) -> Option<&'a Value> {
        self.0.get(&(text(reference, "/kind"), text(reference, "/name"))).copied()
    }
}

pub async fn gather(management: &Management, target: &Target) -> Result<Gathered> {
    let (found, is_hidden) = match find(management, target).await {
        // The role `view` may read no cluster, but the pods of a hosted one.
        Err(error) if refusal(&error) == Some(403) => {
            (Found { unreadable: Some(error), ..Found::default() }, true)
        }
        found => (found?, false),
    };
    let list =
        |kind: ApiResource, which: ListParams| async move { management.select(&kind, &which).await }.boxed();
    let labelled = |labels: String| ListParams::default().labels(&labels);
    let mut reads: Vec<BoxFuture<Result<Vec<Value>>>> =
        vec![list(kind::<api::Snapshot>(), ListParams::default())];
    if found.hosted.is_some() || is_hidden {
        reads.extend(
            [kind::<Pod>(), kind::<StatefulSet>()].map(|it| list(it, labelled(parts_of(&target.name)))),
        );
        reads.push(list(kind::<Event>(), ListParams::default().fields("type=Warning")));
        // Only their names are needed, so a user who may not list them misses little.
        reads.push(
            list(kind::<LimitRange>(), ListParams::default()).map(|all| Ok(all.unwrap_or_default())).boxed(),
        );
    }
    if let Some(cluster) = &found.cluster {
        // Cluster API repeats the conditions of other providers in its own objects.
        for reference in
            ["/spec/controlPlaneRef", "/spec/infrastructureRef"].iter().filter_map(|it| cluster.pointer(it))
        {
            let Some(kind) = Kind::named(text(reference, "/kind")).map(our_kind) else { continue };
            reads.push(
                async move { Ok(Vec::from_iter(management.get(&kind, text(reference, "/name")).await?)) }
                    .boxed(),
            );
        }
        let members = [
            kind::<MachineDeployment>(),
            kind::<MachinePool>(),
            kind::<Machine>(),
            kind::<api::RemoteMachine>(),
            kind::<api::K0sWorkerConfig>(),
            kind::<api::K0sControllerConfig>(),
        ];
        reads.extend(members.map(|it| list(it, labelled(members_of(&target.name)))));
    }
    let mut gathered =
        Gathered { unreadable: found.unreadable.iter().map(output::cause).collect(), ..Gathered::default() };
    for read in join_all(reads).await {
        match read {
            Ok(objects) => gathered.others.extend(objects),
            Err(error) => gathered.unreadable.push(output::cause(&error)),
        }
    }
    if let Some(error) = found.unreadable.filter(|_| is_hidden) {
        if gathered.of_kind("StatefulSet").next().is_none() {
            return Err(error.context(ASK_FOR_READER));
        }
        gathered.unreadable.push(ASK_FOR_READER.to_owned());
        gathered.hidden = Some(target.name.clone());
    }
    Ok(Gathered { cluster: found.cluster, hosted: found.hosted, now: reconcile::clock::now(), ..gathered })
}
