//! Which cluster uses which connection to a hosting cluster (H-48).
//!
//! All clusters with the same kubeconfig share one. If its user has rights in single namespaces only, each of these has
//! another one. A connection ends with the last cluster that uses it.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};

use api::HostedCluster;
use api::hosted::KubeconfigRef;
use cluster_api::ValidationError;
use jiff::{SignedDuration, Timestamp};
use reconcile::{Key, Reconcile, Triggered, change_slot};
use tokio::sync::mpsc::UnboundedSender;
use workload::{HostingAccess, References};

use super::connection::{Connection, State, Subscription};
use super::kubeconfig;
use crate::clients::Management;
use crate::clients::hosted::Hosted;
use crate::hosting_cluster::facts::{Hosting, Problem};

/// For so long after its Secret has gone, a connection is kept for a deletion. The deletion of a namespace removes Secret
/// and Cluster in any order, and must not leave the control plane running.
const KEPT_FOR_DELETION: SignedDuration = SignedDuration::from_mins(4);

/// The digest of a kubeconfig, and the namespace if not all are watched.
type Name = (String, Option<String>);

pub(crate) struct HostingClusters {
    management: Arc<Management>,
    kubeconfigs: References,
    wake: UnboundedSender<Triggered>,
    concurrency: usize,
    connections: Mutex<HashMap<Name, Weak<Connection>>>,
    users: Mutex<HashMap<Key, User>>,
}

/// A cluster that is hosted elsewhere.
struct User {
    secret: KubeconfigRef,
    digest: String,
    of_all_namespaces: Subscription,
    of_its_namespace: Option<Subscription>,
    secret_missing_since: Option<Timestamp>,
}

impl HostingClusters {
    pub fn new(
        management: Arc<Management>,
        kubeconfigs: References,
        wake: UnboundedSender<Triggered>,
        concurrency: usize,
    ) -> Self {
        Self {
            management,
            kubeconfigs,
            wake,
            concurrency,
            connections: Mutex::default(),
            users: Mutex::default(),
        }
    }

    /// The hosting cluster if the spec names one, or why it cannot be used. No request is sent there, but the cluster is
    /// reconciled again when the result changes.
    pub async fn of(
        &self,
        reconcile: &Reconcile<HostedCluster>,
    ) -> anyhow::Result<Result<Option<Arc<Hosted>>, Hosting>> {
        let Some(reference) = reconcile.object.spec.hosting_kubeconfig() else { return Ok(Ok(None)) };
        let found = self.connect(reconcile, reference).await;
        if !matches!(found, Ok(Ok(_))) {
            self.management.workloads.hosting_places().set(&reconcile.key, None);
        }
        Ok(found?.map(Some))
    }

    async fn connect(
        &self,
        reconcile: &Reconcile<HostedCluster>,
        reference: &KubeconfigRef,
    ) -> anyhow::Result<Result<Arc<Hosted>, Hosting>> {
        let subscribed = match self.read_kubeconfig(reconcile, reference).await? {
            Ok(text) => self
                .use_kubeconfig(&reconcile.key, reference, &text)
                .await
                .map_err(|why| kubeconfig::refused(reference, &why.to_string())),
            Err(hosting) => Err(hosting),
        };
        if let Err(hosting) = subscribed {
            let is_kept = self.keep_for_deletion(reconcile, &hosting);
            if !is_kept || reconcile.object.metadata.deletion_timestamp.is_none() {
                return Ok(Err(hosting));
            }
        }
        let Some(connection) = self.connection(&reconcile.key) else { return Ok(Err(Hosting::Connecting)) };
        if matches!(connection.state(), State::Ready(_)) {
            change_slot(&connection.permits).await;
        }
        Ok(match connection.state() {
            State::Connecting | State::OnlyNamespaces => Err(Hosting::Connecting),
            State::Failed(problem, message) => Err(Hosting::Unusable(problem, message)),
            State::Ready(hosted) => Ok(hosted),
        })
    }

    pub fn forget(&self, cluster: &Key) {
        self.kubeconfigs.forget(cluster);
        self.management.workloads.hosting_places().set(cluster, None);
        lock(&self.users).remove(cluster);
    }

    async fn read_kubeconfig(
        &self,
        reconcile: &Reconcile<HostedCluster>,
        reference: &KubeconfigRef,
    ) -> anyhow::Result<Result<Vec<u8>, Hosting>> {
        // Its names become a part of a URL.
        if let errors @ [_, ..] = &reference.errors()[..] {
            return Ok(Err(Hosting::Unusable(Problem::Refused, ValidationError::join(errors))));
        }
        let (Management { context, operator, .. }, KubeconfigRef { name, namespace, .. }) =
            (&*self.management, reference);
        self.kubeconfigs.follow_anywhere(&reconcile.key, vec![Key::new(namespace, name)]);
        let watched = &context.scope().namespaces;
        if !watched.is_empty() && !watched.contains(namespace) {
            return Ok(Err(kubeconfig::refused(
                reference,
                "the manager does not watch its namespace; copy it to this one",
            )));
        }
        let guest =
            Some(&*reconcile.key.namespace).filter(|own| operator.cross_namespace_grants && own != namespace);
        let secret = reconcile::read_secret(context.client(), namespace, name).await?;
        // Who had the grant may know that the Secret is gone.
        let was_granted = lock(&self.users).get(&reconcile.key).is_some_and(|user| user.secret == *reference);
        let guest = guest.filter(|_| secret.is_some() || !was_granted);
        Ok(kubeconfig::of(reference, secret, guest))
    }

    async fn use_kubeconfig(
        &self,
        cluster: &Key,
        secret: &KubeconfigRef,
        text: &[u8],
    ) -> Result<(), workload::KubeconfigError> {
        let digest = workload::digest(text);
        if let Some(user) = lock(&self.users).get_mut(cluster).filter(|user| user.digest == digest) {
            (user.secret, user.secret_missing_since) = (secret.clone(), None);
            return Ok(());
        }
        let Management { context, operator, .. } = &*self.management;
        let access = HostingAccess::new(text, operator.allow_hosting_proxy, context.fence()).await?;
        let of_all_namespaces = self.subscribe(cluster, (digest.clone(), None), &access);
        let user = User {
            secret: secret.clone(),
            digest,
            of_all_namespaces,
            of_its_namespace: None,
            secret_missing_since: None,
        };
        lock(&self.users).insert(cluster.clone(), user);
        Ok(())
    }

    /// Whether a cluster without a kubeconfig keeps its connection. If not, it gives that up.
    fn keep_for_deletion(&self, reconcile: &Reconcile<HostedCluster>, hosting: &Hosting) -> bool {
        let mut users = lock(&self.users);
        let user = users
            .get_mut(&reconcile.key)
            .filter(|_| matches!(hosting, Hosting::Unusable(Problem::Missing, _)));
        let since = user.map(|user| *user.secret_missing_since.get_or_insert(reconcile.now));
        let is_kept = since.is_some_and(|since| reconcile.now.duration_since(since) < KEPT_FOR_DELETION);
        if !is_kept {
            users.remove(&reconcile.key);
        }
        is_kept
    }

    fn connection(&self, cluster: &Key) -> Option<Arc<Connection>> {
        let mut users = lock(&self.users);
        let user = users.get_mut(cluster)?;
        let shared = &user.of_all_namespaces.connection;
        if !matches!(shared.state(), State::OnlyNamespaces) {
            user.of_its_namespace = None;
            return Some(shared.clone());
        }
        let subscribe = || {
            self.subscribe(cluster, (user.digest.clone(), Some(cluster.namespace.clone())), &shared.access)
        };
        Some(user.of_its_namespace.get_or_insert_with(subscribe).connection.clone())
    }

    fn subscribe(&self, cluster: &Key, name: Name, access: &HostingAccess) -> Subscription {
        let mut connections = lock(&self.connections);
        let connection = connections.get(&name).and_then(Weak::upgrade).unwrap_or_else(|| {
            let new = Arc::new(Connection::open(
                &self.management,
                access,
                name.1.clone(),
                self.wake.clone(),
                self.concurrency,
            ));
            connections.retain(|_, other| other.strong_count() > 0);
            connections.insert(name, Arc::downgrade(&new));
            new
        });
        Subscription::new(connection, cluster)
    }
}

pub(crate) fn lock<T>(what: &Mutex<T>) -> MutexGuard<'_, T> {
    what.lock().unwrap_or_else(PoisonError::into_inner)
}
