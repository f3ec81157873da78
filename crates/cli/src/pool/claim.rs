//! A job takes a spare. Whatever goes wrong, it gets the same cluster by starting one, so nothing here fails.

use std::time::Duration;

use anyhow::{Context as _, Result, bail};
use api::HostedCluster;
use k8s_openapi::api::core::v1::Pod;
use serde_json::Value;

use super::fingerprint::Fingerprint;
use super::spare::{self, PREPARING, STATE, Spare, TAKEN};
use crate::management::{Management, kind};
use crate::object::parts_of;
use crate::up::extend::Age;
use crate::up::recipe::Recipe;
use crate::up::start::Reached;
use crate::{access, connect, load, output};

/// A spare that ends sooner may be deleted by a manager that has not seen the claim yet.
const LEAST_TIME_LEFT: Duration = Duration::from_secs(5);
/// A spare that answers later is no quicker than a new cluster.
const TIMEOUT: Duration = Duration::from_secs(15);

/// A spare with this recipe, which now has `time` to live. The archives that it has already are removed from `archives`.
pub async fn claim(
    management: &Management,
    recipe: &Recipe<'_>,
    manifest: &Value,
    (time, has_command): (Duration, bool),
    archives: &mut Vec<load::Archive>,
) -> Option<(Reached, Age)> {
    let claimed = async {
        let (all, desired) = (spare::list(management, STATE).await?, Fingerprint::of_job(recipe, manifest));
        let (holder, mut lacks_archives) = (spare::new_holder(), false);
        let mut known: Option<(Fingerprint, Option<Vec<usize>>)> = None;
        for spare in all.iter().filter(|it| it.is_free() && it.time_left() > LEAST_TIME_LEFT) {
            let made = spare.fingerprint();
            if !made.differences(&desired).is_empty() {
                continue;
            }
            known.take_if(|(other, _)| *other != made);
            let (_, loaded) = known.get_or_insert_with(|| (made.clone(), made.loaded(&recipe.options.load)));
            lacks_archives |= loaded.is_none();
            let Some(loaded) = loaded else { continue };
            if let Some(reached) = take(management, recipe, spare, &holder, (time, has_command)).await? {
                let kept = archives.drain(..).enumerate().filter(|(at, _)| !loaded.contains(at));
                *archives = kept.map(|(_, it)| it).collect();
                output::note(&format!(
                    "Cluster {} is taken from the pool in namespace {}.",
                    spare.name(),
                    management.namespace
                ));
                return Ok((reached, spare.age));
            }
        }
        if lacks_archives {
            bail!("the pool's spares have images that no --load of this job has");
        }
        let others: Vec<_> =
            all.iter().map(|it| (it.fingerprint().differences(&desired), it.state())).collect();
        bail!(why_not(&others, &management.namespace))
    };
    let missed =
        |why: &anyhow::Error| output::note(&format!("Starting a new cluster: {}.", output::cause(why)));
    claimed.await.inspect_err(missed).ok()
}

/// `None` if another job was quicker, or the spare is broken. An error may be the job's own, so it costs no further spare.
async fn take(
    management: &Management,
    recipe: &Recipe<'_>,
    spare: &Spare,
    holder: &str,
    (time, has_command): (Duration, bool),
) -> Result<Option<Reached>> {
    let Some(hosted) = spare.take(management, holder, time).await? else { return Ok(None) };
    let head_start = if has_command { connect::HEAD_START } else { access::TIMEOUT };
    let reach = async {
        let reached = Reached::of(management, hosted, recipe.options, (has_command, head_start)).await?;
        if let Some(connection) = reached.connection.as_ref().filter(|it| !it.is_direct()) {
            access::client(&connection.kubeconfig)?.apiserver_version().await?;
        }
        anyhow::Ok(reached)
    };
    let (pods, labels) = (kind::<Pod>(), parts_of(spare.name()));
    let checks = async {
        if !spare.is_sound(&management.list(&pods, &labels).await?) {
            return Ok(None);
        }
        reach.await.map(Some)
    };
    let checked =
        tokio::time::timeout(TIMEOUT, Box::pin(checks)).await.ok().context("it does not answer").flatten();
    if !matches!(checked, Ok(Some(_))) {
        output::note(&format!("Spare {} has restarted or does not answer, and is deleted.", spare.name()));
        management.delete(&kind::<HostedCluster>(), &spare.hosted).await?;
    }
    checked.with_context(|| format!("cannot use spare {}", spare.name()))
}

/// `others` has how each cluster of a pool differs from the job's recipe, and its [`STATE`].
fn why_not(others: &[(Vec<&str>, &str)], namespace: &str) -> String {
    if others.iter().any(|(differences, state)| differences.is_empty() && *state == PREPARING) {
        return "the pool's next spare is still being prepared".to_owned();
    }
    let relevant = others.iter().filter(|(differences, state)| differences.is_empty() || *state != TAKEN);
    match relevant.map(|(differences, _)| differences).min_by_key(|it| it.len()) {
        None => format!("no `kubectl k0smotron pool` keeps spares in namespace {namespace}"),
        Some(none) if none.is_empty() => "the pool has no spare left".to_owned(),
        Some(differences) => format!("the pool's spares differ in {}", differences.join(" and ")),
    }
}

#[test]
fn a_miss_names_the_nearest_pool() {
    use spare::FREE;
    assert!(why_not(&[(vec!["--key"], TAKEN)], "ci").ends_with("keeps spares in namespace ci"));
    assert!(why_not(&[(vec!["--key"], FREE), (vec![], TAKEN)], "ci").ends_with("no spare left"));
    assert!(why_not(&[(vec!["a", "b"], FREE), (vec!["--key"], FREE)], "ci").ends_with("differ in --key"));
}

#[test]
fn a_miss_mentions_a_preparation_only_if_the_job_could_use_that_spare() {
    assert!(why_not(&[(vec![], PREPARING)], "ci").ends_with("still being prepared"));
    assert!(why_not(&[(vec![], TAKEN), (vec![], PREPARING)], "ci").ends_with("still being prepared"));
    assert!(why_not(&[(vec!["--key"], PREPARING)], "ci").ends_with("differ in --key"));
}
