//! The command `pool`, whose process is the keeper of some spares (H-173). It is only a cache: the manager does not know it,
//! and a job that finds no spare starts the same cluster itself.

mod claim;
mod decide;
mod deployment;
mod fingerprint;
mod spare;

use std::time::Duration;

use anyhow::{Result, ensure};
use futures::StreamExt as _;
use futures::stream::FuturesUnordered;
use k8s_openapi::api::core::v1::Pod;
use serde_json::Value;
use tokio::time::{Instant, sleep};

use crate::load;
use crate::management::{Management, kind};
use crate::object::{WORKER, parts_of};
use crate::output::{self, Progress};
use crate::signals::Signals;
use crate::up::extend::{self, Age};
use crate::up::recipe::{self, Recipe};
use crate::up::{manifest, patiently, start};
pub use claim::claim;
use decide::{Fact, Policy, Step};
use fingerprint::Fingerprint;
use spare::{FREE, PREPARING, RECIPE, STATE, Spare};

const POLL_INTERVAL: Duration = Duration::from_secs(2);
/// The pause after a start has failed. It doubles with each further failure, up to the second time.
const BACKOFF: (Duration, Duration) = (Duration::from_secs(10), Duration::from_mins(5));

#[derive(clap::Args)]
pub struct Options {
    #[command(flatten)]
    policy: Policy,
    #[command(flatten)]
    recipe: recipe::Options,
    /// Print a Deployment that runs this keeper, instead of running it here
    #[arg(long, requires = "service_account")]
    dry_run: bool,
    /// The name of that Deployment, and of its ConfigMap
    #[arg(long, default_value = "spares", requires = "dry_run", value_parser = manifest::name)]
    name: String,
    /// The ServiceAccount of that Deployment, which needs the permissions of a job
    #[arg(long, requires = "dry_run")]
    service_account: Option<String>,
    /// The image of that Deployment, which needs the plugin and whatever the script runs [default: the plugin's image that
    /// was installed with the manager]
    #[arg(long, requires = "dry_run")]
    keeper_image: Option<String>,
}

pub async fn run(management: &Management, options: &Options) -> Result<()> {
    let recipe = options.recipe.read()?;
    let manifest = manifest::of(&recipe, None, &management.namespace, Some(options.policy.ttl))?;
    if options.dry_run {
        let image = match &options.keeper_image {
            Some(image) => image.clone(),
            None => deployment::default_image(management).await?,
        };
        return output::manifests(&deployment::objects(options, &recipe, &management.namespace, &image)?);
    }
    let fingerprint = Fingerprint::of_keeper(&recipe, &manifest)?;
    let keeper = Keeper { management, options, recipe, fingerprint, id: spare::new_holder() };
    // What fails here would fail for ever.
    load::open(&options.recipe.load)?;
    if options.policy.size == 0 && keeper.list(FREE).await?.is_empty() {
        output::note(&format!(
            "Namespace {} has no spare with this recipe. To delete those of a keeper, repeat its options.",
            management.namespace
        ));
    }
    keeper.tend(0).await?;
    if options.policy.size == 0 {
        return Ok(());
    }
    start::ensure_possible(management, &manifest, &options.recipe).await?;
    output::note(&format!("Keeping {} spares in namespace {}.", options.policy.size, management.namespace));
    let mut signals = Signals::listen()?;
    let ended = tokio::select! {
        ended = Box::pin(keeper.keep()) => ended,
        _ = signals.next() => Ok(()),
    };
    // The free ones stay for the next keeper, or until their time is over.
    for spare in keeper.list(PREPARING).await?.iter().filter(|it| it.is_held_by(&keeper.id)) {
        spare.discard(management, PREPARING, options.policy.ttl).await?;
    }
    ended
}

struct Keeper<'a> {
    management: &'a Management,
    options: &'a Options,
    recipe: Recipe<'a>,
    fingerprint: Fingerprint,
    id: String,
}

impl Keeper<'_> {
    /// Ends only if a file of the recipe has changed, because its spares would no longer be what their label says.
    async fn keep(&self) -> Result<()> {
        let (mut starts, mut warnings) = (FuturesUnordered::new(), Progress::default());
        let (mut pause, mut paused_until) = (BACKOFF.0, Instant::now());
        let mut first_pause = Duration::ZERO;
        loop {
            // A start that ends meanwhile counts twice for this round, which is better than not at all.
            let (starting, wait) = (starts.len(), std::mem::replace(&mut first_pause, POLL_INTERVAL));
            let mut round = Box::pin(async move {
                sleep(wait).await;
                self.tend(starting).await
            });
            let missing = loop {
                let started: Result<()> = tokio::select! {
                    missing = &mut round => break missing,
                    Some(started) = starts.next() => started,
                };
                if let Err(error) = started {
                    output::note(&format!(
                        "Error: {}. The next start is in {pause:?}.",
                        output::cause(&error)
                    ));
                    (paused_until, pause) = (Instant::now() + pause, (pause * 2).min(BACKOFF.1));
                } else {
                    pause = BACKOFF.0;
                }
            };
            match missing {
                Ok(missing) if Instant::now() >= paused_until => {
                    for _ in 0..missing {
                        starts.push(Box::pin(self.fill(self.manifest()?)));
                    }
                }
                Ok(_) => {}
                Err(error) => warnings.show(&format!("Warning: {}", output::cause(&error))),
            }
        }
    }

    async fn list(&self, state: &str) -> Result<Vec<Spare>> {
        spare::list(self.management, &format!("{RECIPE}={},{STATE}={state}", self.fingerprint.label())).await
    }

    /// Extends or discards each free spare, and returns how many to start.
    async fn tend(&self, starting: usize) -> Result<usize> {
        let (management, policy, spares) = (self.management, &self.options.policy, self.list(FREE).await?);
        let names = spares.iter().map(Spare::name).collect::<Vec<_>>().join(",");
        let pods = match &*names {
            "" => Vec::new(),
            _ => {
                management
                    .list(&kind::<Pod>(), &format!("app in (k0smotron,{WORKER}),cluster in ({names})"))
                    .await?
            }
        };
        let fact =
            |it: &Spare| Fact { age: it.age.now(), time_left: it.time_left(), is_sound: it.is_sound(&pods) };
        let (steps, missing) = decide::decide(policy, &spares.iter().map(fact).collect::<Vec<_>>(), starting);
        for (spare, step) in spares.iter().zip(steps) {
            match step {
                Step::Keep => {}
                Step::Extend => spare.extend(management, policy.ttl).await?,
                Step::Discard(why) => {
                    if spare.discard(management, FREE, policy.ttl).await? {
                        output::note(&format!("Spare {} is deleted, because {why}.", spare.name()));
                    }
                }
            }
        }
        Ok(missing)
    }

    /// The manifest of a new spare.
    fn manifest(&self) -> Result<Value> {
        let recipe = self.options.recipe.read()?;
        let mut manifest =
            manifest::of(&recipe, None, &self.management.namespace, Some(self.options.policy.ttl))?;
        ensure!(
            Fingerprint::of_keeper(&recipe, &manifest)? == self.fingerprint,
            "a file of --spec, --prepare or --load has changed; start the keeper again"
        );
        spare::mark(&mut manifest, &self.fingerprint, &self.id);
        Ok(manifest)
    }

    /// Starts a cluster and prepares it. It is deleted unless it becomes a spare.
    async fn fill(&self, manifest: Value) -> Result<()> {
        let (management, time, age) = (self.management, self.options.policy.ttl, Age::begins(Duration::ZERO));
        let spare = Spare { hosted: start::create(management, &manifest).await?, age };
        let prepared = async {
            let reached = start::reach(management, &spare.hosted, &self.options.recipe, true).await?;
            let (pods, labels) = (kind::<Pod>(), parts_of(spare.name()));
            let pods =
                spare::digest_of_pods(spare.name(), &patiently(|| management.list(&pods, &labels)).await?);
            reached.prepare(management, &self.recipe, load::open(&self.options.recipe.load)?).await?;
            anyhow::Ok(pods)
        };
        let prepared = tokio::select! {
            pods = Box::pin(prepared) => pods,
            never = extend::for_ever(management, &spare.hosted, age, time) => match never {},
        };
        let released = async { spare.release(management, &prepared?, time).await }.await;
        // If this fails too, its time to live ends it.
        let is_discarded = spare.discard(management, PREPARING, time).await.unwrap_or_default();
        released?;
        ensure!(!is_discarded, "a policy refuses the labels of spare {}; allow them", spare.name());
        output::note(&format!("Cluster {} is a spare.", spare.name()));
        Ok(())
    }
}
