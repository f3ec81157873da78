//! Jobs and commands that set nothing but the number of workers.

use std::path::PathBuf;
use std::time::{Duration, Instant};

use anyhow::{Result, anyhow, ensure};
use testbed::cluster::network::NODE_IP;
use testbed::tools::{self, Tool};
use tokio::process::Command;

use crate::ci::job::{self, Lender};
use crate::ci::timeline::{self, Figures, Timeline};
use crate::ci::{output, plug_in_beside, print};
use crate::density::pod::{self, Process};
use crate::kamaji::bed::{Bed, retry};
use crate::ready::bed::NAMESPACE;
use crate::table::as_f64;

/// With more spares than jobs that wait, the keeper would not be starting a cluster during each job.
const SPARES: usize = 2;

pub struct Jobs<'a> {
    pub bed: &'a Bed,
    pub manager: PathBuf,
}

impl Jobs<'_> {
    fn plug_in(&self, args: &[&str]) -> Command {
        let mut command = plug_in_beside(&self.manager, &self.bed.cluster, &self.bed.k0s.version);
        command.args(args);
        command
    }

    /// Jobs in a namespace without a pool, one at a time.
    pub async fn misses(&self, workers: u32, runs: usize) -> Result<Vec<Figures>> {
        let mut all = Vec::new();
        for name in (0..runs).map(|run| format!("miss{workers}-{run}")) {
            let timeline = Timeline::start();
            let mut up = Lender::start(self.plug_in(&["up", &name, &format!("--workers={workers}")]))?;
            let job = async {
                let kubeconfig = up.kubeconfig(&timeline).await?;
                if workers == 0 {
                    job::ask(&kubeconfig, &timeline).await
                } else {
                    job::run(&kubeconfig, &timeline).await
                }
            };
            tokio::select! {
                result = Box::pin(job) => result?,
                end = timeline.follow(&self.bed.admin, &name, timeline::starting) => end.and(Err(anyhow!("its pods are gone")))?,
            }
            all.push(timeline.finish());
            up.end().await?;
            self.bed.delete_clusters().await?;
        }
        Ok(all)
    }

    /// Jobs that each begin as soon as there is a spare, while the keeper refills the pool.
    pub async fn hits(&self, count: usize) -> Result<Vec<Figures>> {
        let mut keeper = self.plug_in(&["pool", "--workers=1", &format!("--size={SPARES}")]).spawn()?;
        self.until_free(SPARES).await?;
        let spares = pod::sample(&self.bed.admin, &self.bed.pods(NAMESPACE).await?).await?;
        let memory: f64 = spares.iter().map(|it| it.sum(Process::pss)).sum();
        print(&format!("A new spare with one worker has {:.0} MiB of PSS.", memory / as_f64(SPARES)));
        let mut all = Vec::new();
        for _ in 0..count {
            self.until_free(1).await?;
            let timeline = Timeline::start();
            let mut up = Lender::start(self.plug_in(&["up", "--workers=1"]))?;
            job::run(&up.kubeconfig(&timeline).await?, &timeline).await?;
            let mut figures = timeline.finish();
            // These are from before the job.
            figures.retain(|what, _| !what.ends_with('*'));
            all.push(figures);
            let notes = up.end().await?;
            ensure!(notes.contains("is taken from the pool"), "a job has missed: {notes}");
        }
        keeper.kill().await?;
        self.bed.delete_clusters().await?;
        Ok(all)
    }

    async fn until_free(&self, count: usize) -> Result<()> {
        let kind = kube::api::GroupVersionKind::gvk("k0smotron.io", "v1beta2", "Cluster");
        let clusters = kube::Api::<kube::api::DynamicObject>::namespaced_with(
            self.bed.admin.clone(),
            NAMESPACE,
            &kube::api::ApiResource::from_gvk(&kind),
        );
        retry(async || {
            let free = clusters
                .list_metadata(&kube::api::ListParams::default().labels("k0smotron.io/spare=free"))
                .await?;
            ensure!(free.items.len() >= count, "the pool has {} spares", free.items.len());
            Ok(())
        })
        .await
    }

    /// The seconds of each command, where the cluster's Service answers and where it does not.
    pub async fn commands(&self) -> Result<[Vec<Figures>; 2]> {
        let (kubectl, archive) = (tools::path(Tool::Kubectl)?, testbed::image::busybox()?);
        let (kubectl, archive) = (kubectl.to_string_lossy(), archive.to_string_lossy());
        let mut both = [Vec::new(), Vec::new()];
        for (name, all) in ["direct", "forwarded"].into_iter().zip(&mut both) {
            let connect = ["connect", name, "--", &kubectl, "get", "--raw=/version"];
            let repeated = [&connect[..], &["describe", name], &["load", name, &archive]];
            let (up, down) = (["up", name, "--ttl=10m", "--workers=1"], ["down", name]);
            for args in [&up[..]].into_iter().chain(repeated.repeat(3)).chain([&down[..]]) {
                let mut command = self.plug_in(args);
                if name == "forwarded" {
                    // Nothing listens there.
                    command
                        .env("HTTPS_PROXY", "http://127.0.0.1:9")
                        .env("NO_PROXY", format!("127.0.0.1,{NODE_IP}"));
                }
                tokio::time::sleep(Duration::from_secs(1)).await;
                let began = Instant::now();
                output(&mut command).await?;
                all.push(Figures::from([(args[0].to_owned(), began.elapsed().as_secs_f64())]));
            }
        }
        Ok(both)
    }
}
