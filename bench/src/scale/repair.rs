//! Deletes ConfigMaps of settled clusters, and measures how soon the manager has created them again.
//!
//! A burst also saturates the API server. To show what that alone adds, this program repairs equal ConfigMaps itself.
//! A repair lasts from the deletion's event in a watch to the creation's event in the same watch.

use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail};
use futures::future::try_join_all;
use futures::{StreamExt as _, TryStreamExt as _};
use k8s_openapi::api::core::v1::ConfigMap;
use kube::api::{DeleteParams, ObjectMeta, PostParams, WatchEvent, WatchParams};
use kube::{Api, Client, ResourceExt as _};
use tokio::sync::watch;

use crate::environment::REPAIR_NAMESPACE;
use crate::simulated::Place;

/// Number of clusters that are broken in turns, so that one slow repair does not prevent the next samples.
pub const CLUSTERS: u16 = 4;
/// How often each is repaired by a quiet manager.
const ROUNDS: usize = 5;
/// Lets the manager finish what follows a repair.
const PAUSE: Duration = Duration::from_millis(100);
/// The time between deletions in a burst, for each of its clusters. That gives some 25 samples whatever its size.
const INTERVAL_EACH: Duration = Duration::from_millis(4);
/// A quiet manager needs milliseconds.
const TIMEOUT: Duration = Duration::from_mins(1);

/// Seconds of repairs.
#[derive(Default)]
pub struct Times {
    /// Those by the manager.
    pub manager: Vec<f64>,
    /// Those by this program.
    pub control: Vec<f64>,
}

/// The ConfigMaps that are deleted.
pub struct Repairs {
    /// The manager's and ours, in turns.
    subjects: Vec<Subject>,
}

#[derive(Clone)]
struct Subject {
    api: Api<ConfigMap>,
    name: String,
    /// What this program creates again; `None` if that is up to the manager.
    control: Option<ConfigMap>,
}

impl Repairs {
    /// Copies the configuration of each of these clusters, without the labels and the owner.
    pub async fn prepare(admin: &Client, places: &[Place]) -> Result<Self> {
        let (api, mut subjects) = (Api::<ConfigMap>::namespaced(admin.clone(), REPAIR_NAMESPACE), Vec::new());
        for place in places {
            let (theirs, ours) = (format!("kmc-{}-config", place.name), format!("control-{}", place.name));
            let metadata = ObjectMeta { name: Some(ours.clone()), ..ObjectMeta::default() };
            let copy = ConfigMap { metadata, ..api.get(&theirs).await? };
            api.create(&PostParams::default(), &copy).await?;
            subjects.push(Subject { api: api.clone(), name: theirs, control: None });
            subjects.push(Subject { api: api.clone(), name: ours, control: Some(copy) });
        }
        Ok(Self { subjects })
    }

    /// Repairs while nothing else happens.
    pub async fn one_by_one(&self) -> Result<Times> {
        let mut times = Times::default();
        for subject in self.subjects.iter().cycle().take(ROUNDS * self.subjects.len()) {
            let repair = tokio::time::timeout(TIMEOUT, subject.repair()).await;
            let seconds =
                repair.with_context(|| format!("{} is not repaired after {TIMEOUT:?}", subject.name))??;
            times.of(subject).push(seconds);
            tokio::time::sleep(PAUSE).await;
        }
        Ok(times)
    }

    /// Repairs at even intervals during the creation of so many clusters. The last ones may end after it.
    pub async fn during<T>(
        &self,
        clusters: u16,
        burst: impl Future<Output = Result<T>>,
    ) -> Result<(T, Times)> {
        let step = (INTERVAL_EACH * clusters.into()).max(PAUSE) / 2;
        let period = step * self.subjects.len().try_into()?;
        let (running, mut tasks) = (watch::Sender::new(()), Vec::new());
        for (turn, subject) in (1..).zip(&self.subjects) {
            // As tasks, they do not wait while this one decodes the changes of the burst.
            tasks.push(tokio::spawn(subject.clone().repeat(step * turn, period, running.subscribe())));
        }
        let result = burst.await?;
        drop(running);
        let all = tokio::time::timeout(TIMEOUT, try_join_all(tasks)).await;
        let all =
            all.with_context(|| format!("a ConfigMap is not repaired {TIMEOUT:?} after the burst"))??;
        let mut times = Times::default();
        for (subject, seconds) in self.subjects.iter().zip(all) {
            times.of(subject).extend(seconds?);
        }
        Ok((result, times))
    }
}

impl Times {
    fn of(&mut self, subject: &Subject) -> &mut Vec<f64> {
        if subject.control.is_some() { &mut self.control } else { &mut self.manager }
    }
}

impl Subject {
    async fn repeat(
        self,
        first: Duration,
        period: Duration,
        mut running: watch::Receiver<()>,
    ) -> Result<Vec<f64>> {
        let mut ticks = tokio::time::interval_at(tokio::time::Instant::now() + first, period);
        ticks.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Skip);
        let mut seconds = Vec::new();
        loop {
            tokio::select! {
                biased;
                _ = running.changed() => return Ok(seconds),
                _ = ticks.tick() => seconds.push(self.repair().await?),
            }
        }
    }

    async fn repair(&self) -> Result<f64> {
        let Self { api, name, control } = self;
        let params = WatchParams::default().fields(&format!("metadata.name={name}"));
        // Version 0 starts with what exists, so the first event shows that the watch is served.
        let mut events = api.watch_metadata(&params, "0").await?.boxed();
        events.try_next().await?;
        let deletion = async { anyhow::Ok(api.delete(name, &DeleteParams::background()).await.map(drop)?) };
        let repair = async {
            let (mut deleted, mut version) = (None::<Instant>, String::new());
            loop {
                match (events.try_next().await?, deleted) {
                    (Some(WatchEvent::Deleted(object)), _) => {
                        deleted = Some(Instant::now());
                        version = object.resource_version().unwrap_or_default();
                        if let Some(copy) = control {
                            api.create(&PostParams::default(), copy).await?;
                        }
                    }
                    (Some(WatchEvent::Added(_)), Some(at)) => return Ok(at.elapsed().as_secs_f64()),
                    (Some(WatchEvent::Error(error)), _) => bail!("watch {name}: {error:?}"),
                    (Some(WatchEvent::Bookmark(mark)), _) => version = mark.metadata.resource_version,
                    (Some(_), _) => {}
                    // The API server ends a watch after five minutes, and a large burst lasts longer.
                    (None, _) => events = api.watch_metadata(&params, &version).await?.boxed(),
                }
            }
        };
        Ok(tokio::try_join!(deletion, repair)?.1)
    }
}
