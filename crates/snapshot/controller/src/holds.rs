//! Keeps what the Snapshot before a deletion needs, because neither garbage collection nor a prune waits for a manager.
//!
//! A label on the control plane makes an admission policy keep what it owns (H-161). The Secrets of `spec.backup` and the
//! ServiceAccount of a role get a finalizer and a label, which [`crate::release`] removes (H-162).

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::Context as _;
use api::backup::{Before, SNAPSHOT_BEFORE_DELETION};
use kube::{Api, ResourceExt as _};
use reconcile::{Cache, Context, Effect, Guard, ObjectId, Plan, Reconcile, Requeue, part_of};
use serde_json::json;
use snapshot_client::before::{Facts, Gate};
use snapshot_client::{ControlPlane, Snapshots};

use crate::release::{Held, HeldAccount, HeldSecret};
use crate::schedule::Scheduled;

/// A Secret is watched only once it has the label.
const LOOK_FOR_SECRET: Requeue = Requeue::In(Duration::from_mins(1));

#[derive(Debug, Default)]
pub struct Holds {
    /// The control plane and its uid, if its label must change, and the new value.
    label: Option<(ObjectId, String, Option<&'static str>)>,
    /// The objects that it needs and that are not held, with their uids if they can be.
    objects: Vec<(ObjectId, Option<String>)>,
}

/// Whether the deletion of a control plane would wait for a Snapshot now.
fn would_wait<K: ControlPlane>(reconcile: &Reconcile<K>, facts: &Facts) -> bool {
    let control_plane = &*reconcile.object;
    let gate = Gate {
        namespace: &reconcile.key.namespace,
        cluster: control_plane.cluster_name().unwrap_or_default(),
        backup: control_plane.backup(),
        is_covered: control_plane.is_covered(),
        annotations: control_plane.annotations(),
        created: control_plane.creation_timestamp().map(|time| time.0),
        conditions: control_plane.conditions(),
        facts,
        now: reconcile.now,
    };
    gate.deletion().is_some()
}

/// The objects that a control plane holds. They follow its label, so that one decision holds and releases everything.
pub fn needed_by<H: Held>(control_plane: &impl ControlPlane) -> BTreeSet<String> {
    let is_labelled = control_plane.labels().contains_key(SNAPSHOT_BEFORE_DELETION);
    let backup = control_plane.backup().filter(|it| is_labelled && it.may_wait_for(Before::Deletion));
    let names = backup.into_iter().flat_map(H::names);
    names.filter(|name| !name.is_empty() && reconcile::is_object_name(name)).map(str::to_owned).collect()
}

pub async fn observe<K: Scheduled>(
    context: &Context,
    snapshots: &Snapshots,
    (secrets, accounts): &(Cache<HeldSecret>, Cache<HeldAccount>),
    is_busy: bool,
    reconcile: &Reconcile<K>,
) -> anyhow::Result<Holds> {
    let (control_plane, namespace) = (&*reconcile.object, &reconcile.key.namespace);
    let waits = would_wait(reconcile, &snapshots.before(control_plane, control_plane.backup()).await);
    let mut holds = Holds::default();
    if waits != control_plane.labels().contains_key(SNAPSHOT_BEFORE_DELETION) {
        let what = ObjectId::of::<K>(namespace, &reconcile.key.name);
        holds.label = control_plane.uid().map(|uid| (what, uid, waits.then_some("true")));
    }
    if waits {
        holds.objects = not_held(context, secrets, reconcile).await?;
        // Most stores need no ServiceAccount, so a missing one is not awaited, and costs no request at rest (S-5).
        if is_busy || !holds.objects.is_empty() {
            let accounts = not_held(context, accounts, reconcile).await?;
            holds.objects.extend(accounts.into_iter().filter(|(_, uid)| uid.is_some()));
        }
    }
    Ok(holds)
}

async fn not_held<K: Scheduled, H: Held>(
    context: &Context,
    held: &Cache<H>,
    reconcile: &Reconcile<K>,
) -> anyhow::Result<Vec<(ObjectId, Option<String>)>> {
    let (namespace, mut all) = (&reconcile.key.namespace, Vec::new());
    for name in needed_by::<H>(&*reconcile.object) {
        if reconcile.get_here(held, &name).await?.is_none() {
            let found =
                Api::<H>::namespaced(context.client().clone(), namespace).get_metadata_opt(&name).await;
            let found = found.with_context(|| format!("cannot read {} {namespace}/{name}", H::kind(&())))?;
            // The API server refuses a new finalizer during a deletion.
            let uid = found.filter(|it| it.metadata.deletion_timestamp.is_none()).and_then(|it| it.uid());
            all.push((ObjectId::of::<H>(namespace, &name), uid));
        }
    }
    Ok(all)
}

impl Holds {
    /// A write that is refused holds up no Snapshot.
    pub fn add_to<K: Scheduled>(&self, plan: &mut Plan<()>) {
        plan.independent.extend(self.label.iter().map(|(what, uid, value)| Effect::Patch {
            what: what.clone(),
            guard: Guard::Uid(uid.clone()),
            patch: json!({"metadata": {"labels": {SNAPSHOT_BEFORE_DELETION: value}}}),
        }));
        for (what, uid) in &self.objects {
            let Some(uid) = uid else {
                plan.requeue = plan.requeue.or_sooner(LOOK_FOR_SECRET);
                continue;
            };
            // An apply, so that clusters with the same Secrets do not conflict.
            let mut part = part_of(what, uid, json!({}));
            part.labels_mut().insert(K::IN_USE.to_owned(), "true".to_owned());
            part.finalizers_mut().push(K::IN_USE.to_owned());
            plan.independent.push(Effect::ApplyAs(K::HOLDER, Box::new(part)));
        }
    }
}
