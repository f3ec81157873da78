//! What triggers a reconcile: changes of watched objects, and signals from elsewhere.

use kube::Resource;
use tokio::sync::{broadcast, mpsc};
use tokio_util::sync::CancellationToken;

use crate::cache::{AnyCache, Cache, Listed};
use crate::context::Context;
use crate::entry::{Change, Key};
use crate::optional::OptionalKind;
use crate::referred::{Changed, Referred};

/// The objects that must be reconciled.
#[derive(Debug)]
pub enum Triggered {
    /// The objects with these keys.
    These(Vec<Key>),
    /// Changes were missed.
    All,
}

impl From<Key> for Triggered {
    fn from(key: Key) -> Self {
        Self::These(vec![key])
    }
}

type Sender = mpsc::UnboundedSender<Triggered>;
type Start = Box<dyn FnOnce(&Context, &str, &str, Sender) + Send>;

/// What triggers the reconciles of a controller, besides changes of its own kind.
#[derive(Default)]
pub struct Triggers(Vec<Start>);

impl std::fmt::Debug for Triggers {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Triggers({})", self.0.len())
    }
}

impl Triggers {
    /// Nothing besides the controller's own kind.
    pub fn new() -> Self {
        Self::default()
    }

    /// A change of an object triggers its owner, if that has the kind of this controller.
    #[must_use]
    pub fn owned<F: Clone + Send + Sync + 'static>(mut self, cache: &Cache<F>) -> Self {
        let cache = cache.clone();
        self.0.push(Box::new(move |context, group, kind, sender| {
            let (group, kind) = (group.to_owned(), kind.to_owned());
            follow(context, &cache, sender, move |change| owner(change, &group, &kind));
        }));
        self
    }

    /// [`Triggers::by`] for a kind that may not be installed. When it comes or goes, the objects that `concerned` returns
    /// are triggered.
    #[must_use]
    pub fn optional<F: Clone + Send + Sync + 'static>(
        mut self,
        optional: &OptionalKind<F>,
        keys: impl Fn(&Change<F>) -> Vec<Key> + Send + Sync + 'static,
        concerned: impl Fn() -> Vec<Key> + Send + Sync + 'static,
    ) -> Self {
        let changes = optional.changes.clone();
        self.0.push(Box::new(move |context, _, _, sender| {
            pass_on(context, changes.subscribe(), sender, move |changed| match changed {
                Changed::Object(change) => Triggered::These(keys(change)),
                Changed::Anything => Triggered::These(concerned()),
            });
        }));
        self
    }

    /// A change triggers the objects that `keys` returns.
    #[must_use]
    pub fn by<F: Clone + Send + Sync + 'static>(
        mut self,
        cache: &Cache<F>,
        keys: impl Fn(&Change<F>) -> Vec<Key> + Send + Sync + 'static,
    ) -> Self {
        let cache = cache.clone();
        self.0.push(Box::new(move |context, _, _, sender| follow(context, &cache, sender, keys)));
        self
    }

    /// A change of an object of any kind that was referred to triggers the objects that `keys` returns. All objects are
    /// triggered when the CRD of a provider comes or goes, and when a kind has been listed.
    #[must_use]
    pub fn referred<F: Clone + Send + Sync + 'static>(
        mut self,
        referred: &Referred<F>,
        keys: impl Fn(&Change<F>) -> Vec<Key> + Send + Sync + 'static,
    ) -> Self {
        let changes = referred.changes.clone();
        self.0.push(Box::new(move |context, _, _, sender| {
            pass_on(context, changes.subscribe(), sender, move |changed| match changed {
                Changed::Object(change) => Triggered::These(keys(change)),
                Changed::Anything => Triggered::All,
            });
        }));
        self
    }

    /// A change of a Cluster of Cluster API triggers the objects that `keys` returns. Clusters may be watched only
    /// later, when Cluster API is installed. Then all objects are triggered once.
    #[must_use]
    pub(crate) fn clusters(
        mut self,
        keys: impl Fn(&Change<bool>) -> Vec<Key> + Send + Sync + 'static,
    ) -> Self {
        self.0.push(Box::new(move |context, _, _, sender| {
            if let Some(clusters) = context.clusters() {
                return follow(context, &clusters, sender, keys);
            }
            let later = context.clone();
            context.spawn(async move {
                let mut watched = later.clusters_when_watched();
                let Some(Ok(clusters)) = until(later.stop(), watched.wait_for(Option::is_some))
                    .await
                    .map(|known| known.map(|k| k.clone()))
                else {
                    return;
                };
                let Some(clusters) = clusters else { return };
                follow(&later, &clusters, sender.clone(), keys);
                let mut listed = clusters.listed();
                if let Some(Ok(_)) =
                    until(later.stop(), listed.wait_for(|listed| *listed == Listed::Yes)).await
                {
                    // An error means that the controller has ended.
                    let _ = sender.send(Triggered::All);
                }
            });
        }));
        self
    }

    /// Whoever sends a key triggers that object, for example a workload cluster that answers again, or a task that has
    /// ended.
    #[must_use]
    pub fn signal<T: Into<Triggered> + Send + 'static>(
        mut self,
        mut keys: mpsc::UnboundedReceiver<T>,
    ) -> Self {
        self.0.push(Box::new(move |context, _, _, sender| {
            let stop = context.stop().clone();
            context.spawn(async move {
                while let Some(key) = until(&stop, keys.recv()).await.flatten() {
                    if sender.send(key.into()).is_err() {
                        return;
                    }
                }
            });
        }));
        self
    }

    /// Begins to follow all of this.
    pub(crate) fn start<K: Resource<DynamicType = ()>>(
        self,
        context: &Context,
    ) -> mpsc::UnboundedReceiver<Triggered> {
        let (sender, receiver) = mpsc::unbounded_channel();
        self.send_to::<K>(context, &sender);
        receiver
    }

    /// Like `start`, for watches that begin while the controller runs. It gets the receiver as a [`Triggers::signal`].
    pub fn send_to<K: Resource<DynamicType = ()>>(self, context: &Context, sender: &Sender) {
        for start in self.0 {
            start(context, &K::group(&()), &K::kind(&()), sender.clone());
        }
    }
}

/// The controlling owner of a changed object, if it has this kind, or the one whose reference it has just lost.
fn owner<F>(change: &Change<F>, group: &str, kind: &str) -> Vec<Key> {
    let name = change.after.iter().chain(&change.before).find_map(|entry| entry.controller(group, kind));
    name.map(|name| Key::new(&*change.key.namespace, name)).into_iter().collect()
}

fn follow<F: Clone + Send + Sync + 'static>(
    context: &Context,
    cache: &Cache<F>,
    sender: Sender,
    keys: impl Fn(&Change<F>) -> Vec<Key> + Send + 'static,
) {
    pass_on(context, cache.subscribe(), sender, move |change| Triggered::These(keys(change)));
}

fn pass_on<T: Clone + Send + 'static>(
    context: &Context,
    mut changes: broadcast::Receiver<T>,
    sender: Sender,
    triggers: impl Fn(&T) -> Triggered + Send + 'static,
) {
    let stop = context.stop().clone();
    context.spawn(async move {
        loop {
            let triggered = match until(&stop, changes.recv()).await {
                None | Some(Err(broadcast::error::RecvError::Closed)) => return,
                Some(Err(broadcast::error::RecvError::Lagged(_))) => Triggered::All,
                Some(Ok(change)) => match triggers(&change) {
                    Triggered::These(none) if none.is_empty() => continue,
                    some => some,
                },
            };
            if sender.send(triggered).is_err() {
                return;
            }
        }
    });
}

async fn until<T>(stop: &CancellationToken, what: impl Future<Output = T>) -> Option<T> {
    stop.run_until_cancelled(what).await
}
