//! Keeps the Secrets with SSH keys and host keys until their hosts are clean.
//!
//! A RemoteMachine gives its Secrets a finalizer and a label. This controller watches the Secrets with that label and
//! removes both, so none stays behind when several RemoteMachines go at once, or while no manager runs.

mod needs;
mod plan;

use std::convert::Infallible;
use std::sync::Arc;

use anyhow::Context as _;
use api::RemoteMachine;
use cluster_api::{Cluster, Machine, Validate, ValidationError, cluster_name_label, machine_owner};
use k8s_openapi::api::core::v1::{Namespace, Secret};
use kube::Api;
use kube::api::ObjectMeta;
use reconcile::{Cache, Change, Context, Controller, FieldManager, Key, Plan, Reconcile, Triggers};
use serde::{Deserialize, Serialize};

pub(crate) use needs::{hold, needed_by};
pub use plan::{Observed, User, plan};

use crate::names::KEY_IN_USE;
use crate::pool::versions;

/// A Secret without its data.
#[derive(Clone, Debug, Serialize, Deserialize, kube::Resource)]
#[resource(inherit = Secret)]
pub(crate) struct HeldSecret {
    metadata: ObjectMeta,
}

impl Validate for HeldSecret {
    fn errors(&self) -> Vec<ValidationError> {
        Vec::new()
    }

    fn errors_of_change(&self, _: &Self) -> Vec<ValidationError> {
        Vec::new()
    }
}

pub(crate) fn held(context: &Context) -> Cache<HeldSecret> {
    context.typed(&format!("{KEY_IN_USE}=true"))
}

/// Runs the controller until the context stops.
pub async fn run(context: Context, concurrency: usize) {
    let controller = Arc::new(Keys {
        client: context.client().clone(),
        remotes: context.typed(""),
        machines: context.typed(""),
        clusters: context.typed(""),
    });
    let (secrets, triggers) = (held(&context), Triggers::new().by(&controller.remotes, of_remote));
    reconcile::run(context, controller, secrets, triggers, concurrency).await;
}

fn of_remote(change: &Change<RemoteMachine>) -> Vec<Key> {
    if !change.differs(|remote| (needed_by(&remote.fact), needs::is_locked_out(&remote.fact))) {
        return Vec::new();
    }
    versions(change).flat_map(needed_by).map(|name| Key::new(&*change.key.namespace, name)).collect()
}

struct Keys {
    client: kube::Client,
    /// All of them, because managers with different watch filters may share a key.
    remotes: Cache<RemoteMachine>,
    machines: Cache<Machine>,
    clusters: Cache<Cluster>,
}

impl Keys {
    fn user(&self, namespace: &str, remote: &RemoteMachine) -> User {
        let metadata = &remote.metadata;
        let machine = machine_owner(metadata).and_then(|it| self.machines.get(&Key::new(namespace, it.name)));
        let cluster = cluster_name_label(metadata).and_then(|it| self.clusters.get(&Key::new(namespace, it)));
        if needs::is_locked_out(remote) {
            User::LockedOut
        } else if metadata.deletion_timestamp.is_some()
            || machine.is_some_and(|it| it.deleting())
            || cluster.is_some_and(|it| it.deleting())
        {
            User::Leaving
        } else {
            User::Staying
        }
    }
}

impl Controller for Keys {
    type Kind = HeldSecret;
    type Observed = Observed;
    type Status = ();
    type Action = Infallible;

    const NAME: &'static str = "sshkey";
    const FIELD_MANAGER: FieldManager = FieldManager::new("k0smotron-ssh-key");
    const FINALIZER: Option<&'static str> = None;
    const REPORTS_PAUSE: bool = false;

    async fn observe(&self, reconcile: &Reconcile<HeldSecret>) -> anyhow::Result<Observed> {
        let Key { namespace, name } = &reconcile.key;
        let remotes = reconcile.list_here(&self.remotes, &[]).await?;
        let users = remotes.iter().filter(|remote| needed_by(&remote.fact).contains(name));
        let mut observed = Observed {
            now: reconcile.now,
            secret: reconcile.object.metadata.clone(),
            users: users.map(|remote| self.user(namespace, &remote.fact)).collect(),
            namespace_deleting: false,
        };
        if observed.secret.deletion_timestamp.is_some() && !observed.users.is_empty() {
            let found = Api::<Namespace>::all(self.client.clone()).get(namespace).await;
            let found = found.with_context(|| format!("cannot read namespace {namespace}"))?;
            observed.namespace_deleting = found.metadata.deletion_timestamp.is_some();
        }
        Ok(observed)
    }

    fn plan(&self, observed: &Observed) -> Plan<()> {
        plan(observed)
    }

    async fn act(
        &self,
        _: &Reconcile<HeldSecret>,
        _: &Observed,
        action: &Infallible,
    ) -> anyhow::Result<bool> {
        match *action {}
    }

    /// A key may serve several Clusters, whatever labels it has.
    fn cluster_of(&self, _: &HeldSecret) -> Option<String> {
        None
    }
}
