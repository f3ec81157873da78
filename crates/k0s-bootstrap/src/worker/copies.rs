//! Gives a MachinePool another Secret for each version, because some providers replace hosts only for a new name (C-30).
//!
//! The Secret with the name of the config stays the original, with all records. The others are copies of its data, so
//! they share its token. A new name is recorded in the same write as the data for the new version. Once the pool has
//! that name, the record goes, so a stored pool that uses the original stays there.

use std::collections::BTreeMap;

use anyhow::{Context as _, ensure};
use api::worker_config::ConfigInitialization;
use api::{ConfigStatus, K0sWorkerConfig, K0sWorkerConfigSpec};
use bootstrap_data::NodeSetup;
use cluster_api::names::{LABEL_CLUSTER_NAME, SECRET_KEY_VALUE};
use k8s_openapi::api::core::v1::Secret;
use reconcile::{Effect, Guard, ObjectId, Reconcile, Tie};
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::decide::Write;
use super::observe::Observed;
use super::pool;
use crate::host::Hosts;
use crate::host::act::{Action, labels};
use crate::host::observe::HostFacts;
use crate::host::secret::{self, INPUTS_ANNOTATION, NEXT_ANNOTATION, VERSION_ANNOTATION, as_owner};

type Facts = HostFacts<K0sWorkerConfigSpec>;

/// A copy that exists.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct CopyFacts {
    uid: String,
    /// The copy has the data of the original, and the config as its owner.
    current: bool,
}

/// How the names of a config's copies begin. The digest keeps them apart from other names, also if they are shortened.
fn prefix(facts: &Facts) -> String {
    let name = &facts.config.name;
    format!("{}-{:.6}-", format!("{name:.200}").trim_end_matches('.'), k0s::digest(&json!(name)))
}

/// The copy that the pool is to use; `None` for the original. After a move, only the pool still has the name.
fn desired(facts: &Facts) -> Option<&String> {
    let pool = facts.owner.as_ref().filter(|owner| owner.pool)?;
    let next = facts.data.as_ref().and_then(|data| data.next.as_ref());
    let name = next.or(facts.status.data_secret_name.as_ref()).or(pool.data_secret.as_ref())?;
    name.starts_with(&prefix(facts)).then_some(name)
}

/// The copies by their names.
pub async fn observe(
    hosts: &Hosts,
    reconcile: &Reconcile<K0sWorkerConfig>,
    facts: &Facts,
) -> anyhow::Result<BTreeMap<String, CopyFacts>> {
    let Some(pool) = facts.owner.as_ref().filter(|owner| owner.pool) else { return Ok(BTreeMap::new()) };
    let (prefix, config) = (prefix(facts), as_owner(&facts.config));
    let original = reconcile.get_here(&hosts.secrets, &config.name).await?;
    let value = original.as_ref().and_then(|it| it.fact.digests.get(SECRET_KEY_VALUE));
    let all = reconcile.list_here(&hosts.secrets, &[(LABEL_CLUSTER_NAME, &pool.cluster)]).await?;
    let copies = all.iter().filter(|it| it.name().starts_with(&prefix)).filter_map(|it| {
        let tie = Tie::of(it.owners(), &config);
        let current = tie == Tie::Current && it.fact.digests.get(SECRET_KEY_VALUE) == value;
        (tie != Tie::Foreign).then(|| (it.name().to_owned(), CopyFacts { uid: it.uid().to_owned(), current }))
    });
    Ok(copies.collect())
}

/// Names the desired copy as soon as it has the data, and never the original in the meantime.
pub fn name_in(status: &mut ConfigStatus, observed: &Observed) {
    let Some(name) = desired(&observed.host) else { return };
    let is_ready = observed.copies.get(name).is_some_and(|copy| copy.current);
    let name = if is_ready { Some(name) } else { observed.host.status.data_secret_name.as_ref() };
    status.initialization = name.map(|_| ConfigInitialization { data_secret_created: Some(true) });
    status.data_secret_name = name.cloned();
}

/// Keeps the desired copy and the records current, and deletes the copies that nothing refers to.
pub fn upkeep(observed: &Observed) -> Vec<Effect<Action<Write>>> {
    let facts = &observed.host;
    let pool = facts.owner.as_ref().filter(|owner| owner.pool);
    let (Some(pool), Some(data)) = (pool, &facts.data) else { return Vec::new() };
    let desired = desired(facts);
    if desired.is_some_and(|name| observed.copies.get(name).is_none_or(|copy| !copy.current)) {
        return vec![Effect::Act(Action::MakeData(Write::Copy))];
    }
    let in_use = [facts.status.data_secret_name.as_ref(), pool.data_secret.as_ref()];
    let version = pool::version(facts).unwrap_or_default();
    let records = [
        // A stored Secret may have current data, and lack this record or have an outdated one.
        (data.inputs == pool::inputs(facts) && data.version.as_ref() != Some(&version))
            .then(|| json!({VERSION_ANNOTATION: version})),
        (data.next.is_some() && in_use == [desired; 2]).then(|| json!({NEXT_ANNOTATION: null})),
    ];
    let records = records.into_iter().flatten().map(|annotations| Effect::Patch {
        what: secret::id(facts),
        guard: Guard::Uid(data.uid.clone()),
        patch: json!({"metadata": {"annotations": annotations}}),
    });
    let unused =
        observed.copies.iter().filter(|(name, _)| desired != Some(name) && !in_use.contains(&Some(name)));
    let delete = unused.map(|(name, copy)| Effect::Delete {
        what: ObjectId::of::<Secret>(&facts.config.namespace, name),
        uid: copy.uid.clone(),
    });
    records.chain(delete).collect()
}

/// The annotations for new data of a pool.
pub async fn records(hosts: &Hosts, facts: &Facts) -> anyhow::Result<BTreeMap<String, String>> {
    let Some(inputs) = pool::inputs(facts) else { return Ok(BTreeMap::new()) };
    let version = pool::version(facts).unwrap_or_default();
    let is_new = match facts.data.as_ref().filter(|data| data.complete).map(|data| &data.version) {
        None => false,
        Some(Some(recorded)) => *recorded != version,
        Some(None) => downloads_another(&hosts.stored_setup(facts).await?, &version),
    };
    let next =
        is_new.then(|| (NEXT_ANNOTATION, format!("{}{:.8}", prefix(facts), k0s::digest(&json!(version)))));
    let all = [(INPUTS_ANNOTATION, inputs), (VERSION_ANNOTATION, version)].into_iter().chain(next);
    Ok(all.map(|(key, value)| (key.to_owned(), value)).collect())
}

/// Whether data without a recorded version names versions of k0s, and this one is not among them.
fn downloads_another(setup: &NodeSetup, version: &str) -> bool {
    let scripts = setup.files.iter().filter_map(|file| file.content.expose_str()).map(str::to_owned);
    let texts: Vec<_> = scripts.chain(setup.commands.iter().map(bootstrap_data::Command::to_posix)).collect();
    let text = texts.join("\n").replace("%2B", "+");
    let words = text.split(|it: char| !it.is_ascii_alphanumeric() && !".+".contains(it));
    let named: Vec<_> = words.filter(|word| word.starts_with("v1.") && word.contains("+k0s.")).collect();
    !named.is_empty() && !named.contains(&version)
}

/// Creates or corrects the desired copy.
pub async fn write(
    hosts: &Hosts,
    reconcile: &Reconcile<K0sWorkerConfig>,
    observed: &Observed,
) -> anyhow::Result<bool> {
    let (facts, config) = (&observed.host, &observed.host.config);
    let Some(name) = desired(facts) else { return Ok(false) };
    let original = reconcile::read_secret(&hosts.client, &config.namespace, &config.name).await?;
    let original = original.with_context(|| format!("Secret {} does not exist any more", config.name))?;
    let mut given = config.spec.secret_metadata.clone().unwrap_or_default();
    given.labels.extend(labels(facts));
    let copy = json!({
        "apiVersion": "v1", "kind": "Secret", "type": original.type_, "data": original.data,
        "metadata": {
            "name": name, "namespace": config.namespace, "ownerReferences": [as_owner(config)],
            "labels": given.labels, "annotations": given.annotations,
        },
    });
    if let Some(found) = observed.copies.get(name) {
        return reconcile.patch(&ObjectId::of::<Secret>(&config.namespace, name), &found.uid, &copy).await;
    }
    let created = reconcile.create(&serde_json::from_value(copy)?).await?;
    ensure!(
        created,
        "Secret {name} is needed for the data of the MachinePool, but belongs to another object; delete it"
    );
    Ok(true)
}
